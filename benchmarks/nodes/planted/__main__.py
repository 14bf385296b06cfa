"""Scores free nodes on planted mistakes: `python -m quorate.benchmarks.nodes.planted`.

Each patch is applied to a new project of `quorate init --nodes python-full`. Its campaigns then
run with its own settings, until one fails. Exit status 1 for a miss or a false alarm.
"""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from quorate.benchmarks.mistakes.planting import apply_patch
from quorate.support import programs
from quorate.support.processes import ProcessPool
from quorate.support.results import Status

_QUORATE = str(Path(sys.executable).with_name("quorate"))
_CAMPAIGNS = ("my-raft", "server"), ("my-raft-members", "single"), ("my-raft-members", "joint")


class Score(NamedTuple):
    """The exit status of the last campaign on a patch, and its words."""

    status: int
    text: str


def scored(options: Sequence[str], patch: Path) -> Score:
    """Run the campaigns on a patch, up to the first that does not pass."""
    with programs.scratch_folder() as folder:
        programs.run([_QUORATE, "init", "--nodes", "python-full"], cwd=folder).check_returncode()
        apply_patch(patch, folder / "specs")
        for model, code in _CAMPAIGNS:
            command = [_QUORATE, "conform", model, "--against", code, "--fail-fast", "--json", "-"]
            ran = programs.run([*command, *options], cwd=folder)
            if ran.returncode:
                return Score(ran.returncode, f"{code}: {_failure(ran.stdout) or ran.stderr}")
    return Score(0, "passed")


def _failure(output: str) -> str:
    result = json.loads(output or "{}")
    named = (f"{each['name']} in run {each['run']}" for each in result.get("failures", ()))
    return ", ".join(named) or str(result.get("reason", ""))


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print. Unknown options, such as `--seed` and `--runs`, go to `conform`."""
    parser = argparse.ArgumentParser(prog="quorate.benchmarks.nodes.planted")
    parser.add_argument("--only", default="*", help="a pattern for the names of patches")
    parser.add_argument("--jobs", type=int, default=1, help="patches at a time")
    parser.add_argument("--folder", type=Path, default=Path(__file__).parent)
    given, options = parser.parse_known_args(arguments)
    mistakes = sorted(given.folder.resolve().glob(f"mistakes/{given.only}.patch"))
    variations = sorted(given.folder.resolve().glob(f"safe/{given.only}.patch"))
    if not (mistakes or variations):
        parser.error("no patch is chosen")
    statuses = {}
    for ended in ProcessPool(given.jobs).run(partial(scored, options), [*mistakes, *variations]):
        score = ended.result()
        statuses[ended.task] = score.status
        print(f"{ended.task.parent.name + '/' + ended.task.stem:<50} {score.text}", flush=True)
    found = sum(statuses[patch] == Status.VIOLATED for patch in mistakes)
    passed = sum(statuses[patch] == Status.HOLDS for patch in variations)
    print(f"{found} of {len(mistakes)} mistakes found, {passed} of {len(variations)} others passed")
    return int(found + passed < len(statuses))


if __name__ == "__main__":
    raise SystemExit(main())
