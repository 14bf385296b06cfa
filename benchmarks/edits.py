"""Times `quorate check` on a large spec: at first, after an edit of one action, and once more.

    python -m quorate.benchmarks.edits [--against QUORATE] [OPTIONS OF CHECK]
    python -m quorate.benchmarks.edits --spec MCRaft.tla --edit Raft.tla OLD NEW

The spec is the built-in Raft, or a file in either language, whose folder is copied. Each check has
one worker and its second opinion. Times are seconds of the clock and, in brackets, of the
processor, for all processes together.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

from quorate.support.installation import ROOT
from quorate.support.programs import scratch_folder

from .measure import timed

_RAFT = ROOT / "models/raft/spec.py"
_RAFT_EDIT = (
    "spec.py",
    "current_term[server] < self.max_term",
    "current_term[server] != self.max_term",
)


def _replace(file: Path, old: str, new: str) -> None:
    text = file.read_text(encoding="utf-8")
    if old not in text:
        raise SystemExit(f"{file.name} does not contain {old!r}")
    file.write_text(text.replace(old, new, 1), encoding="utf-8")


def _copy(spec: Path, folder: Path) -> None:
    shutil.copytree(spec.parent, folder, copy_function=shutil.copyfile)
    if spec == _RAFT:
        _replace(folder / "spec.py", "from ..environment", "from quorate.models.environment")
        _replace(folder / "manifest.toml", '["raft"]', '["quorate.invariants.raft"]')
        for name in "spec.py", "flaws.py":
            _replace(folder / name, "from ...language", "from quorate.language")


def _check(command: Sequence[str], folder: Path) -> str:
    environment = os.environ | {"QUORATE_CACHE": str(folder.parent / "cache")}
    run = partial(subprocess.run, capture_output=True, text=True, check=False)
    ran, elapsed = timed(partial(run, command, cwd=folder, env=environment))
    if ran.returncode != 0:
        raise SystemExit(f"{' '.join(command)}: {ran.stderr or ran.stdout}")
    return f"{elapsed} for {json.loads(ran.stdout)['distinct_states']:,} states"


def _lines(quorate: Path, spec: Path, edit: Sequence[str], options: list[str]) -> Iterator[str]:
    command = [str(quorate.absolute()), "check", spec.name, "--workers=1", "--json=-", *options]
    with scratch_folder() as scratch:
        folder = scratch / "copy_of_spec"
        _copy(spec, folder)
        yield f"empty cache  {_check(command, folder)}"
        name, old, new = edit
        _replace(folder / name, old, new)
        yield f"edited       {_check(command, folder)}"
        yield f"cached       {_check(command, folder)}"


def main(arguments: Sequence[str] | None = None) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser("quorate.benchmarks.edits")
    parser.add_argument("--spec", type=Path, default=_RAFT)
    parser.add_argument("--edit", nargs=3, metavar=("FILE", "OLD", "NEW"), default=_RAFT_EDIT)
    parser.add_argument("--against", type=Path, help="the command of another installation")
    given, options = parser.parse_known_args(arguments)
    for quorate in filter(None, (Path(sys.executable).with_name("quorate"), given.against)):
        print(quorate)
        for line in _lines(quorate, given.spec, given.edit, options):
            print(f"  {line}", flush=True)


if __name__ == "__main__":
    main()
