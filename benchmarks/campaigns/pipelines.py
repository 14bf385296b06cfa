"""Times `quorate ci`, and then `quorate report`, on built-in models, beside another installation.

`python -m quorate.benchmarks.campaigns.pipelines QUORATE MODEL...`

It also times the same work without any code, which no campaign can go below.
"""

from __future__ import annotations

import argparse
import json
import os
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import chdir, contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path

import quorate.models
from quorate.api.catalog.configuration import CiConfiguration
from quorate.api.catalog.manifest import Manifest
from quorate.api.catalog.registry import manifests
from quorate.api.judging.project import judge_cases
from quorate.api.judging.protocols import contents_of
from quorate.api.judging.specs import cases_of
from quorate.support import programs
from quorate.support.processes import ProcessPool

from .stages import processor_seconds

COMMANDS = "ci", "report"
_OWN = Path(sys.executable).with_name("quorate")
_CODE_TIME = 900  # seconds: enough for each campaign to do all its work


def _seconds(work: Callable[[], object]) -> float:
    began = processor_seconds()
    work()
    return processor_seconds() - began


@contextmanager
def _new_project(command: Path) -> Iterator[None]:
    """Enter an empty folder, with a cache that has only the explorer's kernels."""
    with programs.scratch_folder() as folder, chdir(folder):
        os.environ["QUORATE_CACHE"] = str(folder / "cache")
        programs.run([str(command), "check", "transaction-commit", "--engine", "explore"])
        yield


def _run(command: Path, name: str) -> None:
    ran = programs.run([str(command), name, "--quiet"])
    print(f"  {name}: {' '.join((ran.stdout or ran.stderr).split())[:100]}", flush=True)


def _of_commands(chosen: Sequence[Manifest], command: Path) -> list[float]:
    """The processor seconds of each of the `COMMANDS`, on the installation's own manifests."""
    asking = "import quorate.models; print(quorate.models.__path__[0])"
    theirs = Path(programs.run([str(command.with_name("python")), "-c", asking]).stdout.strip())
    ours = quorate.models.__path__[0]
    files = [str(theirs / manifest.path.relative_to(ours)) for manifest in chosen]
    settings = f"manifests = {json.dumps(files)}\ncode_time = {_CODE_TIME}\nworkers = 1\n"
    with _new_project(command):
        Path("pyproject.toml").write_text(f"[tool.quorate]\n{settings}")
        return [_seconds(partial(_run, command, name)) for name in COMMANDS]


def _without_code(chosen: Sequence[Manifest]) -> list[float]:
    """The processor seconds of the same work on the specs alone."""
    bare = [replace(manifest, implementations=(), lifts=()) for manifest in chosen]
    configuration = CiConfiguration((), workers=1)
    with _new_project(_OWN):
        checks = _seconds(partial(judge_cases, cases_of(bare), configuration))
        return [checks, _seconds(partial(contents_of, bare, configuration))]


def main(arguments: Sequence[str] | None = None) -> None:
    """Measure and print."""
    known = manifests()
    parser = argparse.ArgumentParser(prog="quorate.benchmarks.campaigns.pipelines")
    parser.add_argument("other", type=Path, metavar="QUORATE", help="another such command")
    parser.add_argument("models", nargs="+", choices=known, metavar="MODEL")
    given = parser.parse_args(arguments)
    chosen = [known[name] for name in given.models]
    print("here, and then with the other:")
    own = _of_commands(chosen, _OWN)
    other = _of_commands(chosen, given.other.absolute())
    (bare,) = (ended.result() for ended in ProcessPool().run(_without_code, [chosen]))
    for name, here, there, least in zip(COMMANDS, own, other, bare, strict=True):
        print(f"{name}: {here:.0f} s against {there:.0f} s, ratio {here / there:.2f}", end="; ")
        print(f"without code {least:.0f} s, ratio {least / there:.2f}")


if __name__ == "__main__":
    main()
