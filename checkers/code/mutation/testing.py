"""Runs an implementation's own tests on a mutant; they cover code that spec runs cannot reach."""

from __future__ import annotations

import os
import re
import subprocess
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from types import CodeType

from quorate.support import programs

from . import import_hook

TESTS = "tests in "
"""Prefix of a detecting check's name when it is a test file."""

_PYTEST = ("pytest", "-x", "-q", "-p", "no:cacheprovider")
_FAILED = re.compile(r"^(?:FAILED|ERROR) ([^\s:]+)", re.MULTILINE)


@dataclass(frozen=True)
class MutantUnitTestCheck:
    """Paths of tests that pass on the unmutated code. May be empty."""

    paths: Sequence[str]
    patience: float

    @classmethod
    def of(cls, paths: Sequence[str], patience: float) -> MutantUnitTestCheck:
        """Time the tests on the unmutated code. Raises ValueError if they fail.

        A mutant gets ten times as long, plus `patience` seconds.
        """
        started = time.perf_counter()
        if paths and (ran := _run(paths, None, {})).returncode:
            last = (ran.stdout + ran.stderr).strip().rpartition("\n")[2]
            raise ValueError(f"the tests fail on the unmutated code: {last}")
        return cls(paths, patience + 10 * (time.perf_counter() - started))

    def notice(self, name: str, code: CodeType, scratch: str | None = None) -> str:
        """Name the tests that fail with a mutated module; empty if all pass.

        Temporary files are created under `scratch`.
        """
        if not self.paths:
            return ""
        with TemporaryDirectory(dir=scratch) as folder:
            import_hook.write(file := Path(folder, "module"), name, code)
            # Keep a mutant's failures out of the user's Hypothesis database.
            settings = {import_hook.PLANTED: str(file), "HYPOTHESIS_STORAGE_DIRECTORY": folder}
            try:
                ran = _run(self.paths, self.patience, settings)
            except subprocess.TimeoutExpired:
                return f"{TESTS}{self.paths[0]}, which do not end"
        if not ran.returncode:
            return ""
        failed = _FAILED.search(ran.stdout)
        return TESTS + (failed[1] if failed else self.paths[0])


def _run(
    paths: Sequence[str], seconds: float | None, settings: dict[str, str]
) -> subprocess.CompletedProcess[str]:
    """Run pytest, then kill every process that it left behind."""
    plugin = ("-p", import_hook.__name__) if settings else ()
    words = [sys.executable, "-m", *_PYTEST, *plugin, *paths]
    return programs.run(words, seconds, env={**os.environ, **settings})
