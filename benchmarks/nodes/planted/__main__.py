"""Times the search for mistakes in free nodes: `python -m quorate.benchmarks.nodes.planted`.

Each patch is applied to a new project of `quorate init --nodes python-full`, or to a copy of the
project in `--folder`. The campaigns of `campaigns.txt` then run until one fails, first the one that
the patch names. They have one worker and no time limit, so that only the seed decides.

The time is that of the processor for whole commands, but without shrinking. A miss counts with all
its time. Exit status 1 for a miss or a false alarm.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import sys
from collections.abc import Sequence
from functools import partial
from itertools import product, starmap
from pathlib import Path
from typing import NamedTuple

from quorate.benchmarks.measure import timed
from quorate.benchmarks.mistakes.planting import apply_patch
from quorate.support import programs
from quorate.support.processes import ProcessPool
from quorate.support.results import Status

_ROOT = Path(__file__).parents[3]
_QUORATE = """
from quorate.checkers.code.nodes.repeating import FailureShrinker
from quorate.cli.main import main
FailureShrinker.shrunk = lambda shrinker: shrinker._best
main()
"""
_OPTIONS = "--fail-fast", "--workers", "1", "--time-limit", "3600"


class Trial(NamedTuple):
    """A patch at one seed, for the Quorate in the folder `version`."""

    patch: Path
    seed: int
    version: Path


class Score(NamedTuple):
    """The exit status of the last campaign, and the processor seconds of all."""

    status: int
    seconds: float

    def __str__(self) -> str:
        mark = {Status.HOLDS: "-", Status.VIOLATED: " "}.get(Status(self.status), "?")
        return f"{self.seconds:6.1f}{mark}"


def _version(commit: str, scratch: Path) -> Path:
    """A folder that has Quorate at a commit, or else as it is now, for `PYTHONPATH`."""
    package = scratch / (commit or "now") / "quorate"
    package.parent.mkdir()
    if commit:
        archive = str(package.with_suffix(".tar"))
        programs.run(["git", "archive", "-o", archive, commit], cwd=_ROOT).check_returncode()
        package.mkdir()
        programs.run(["tar", "-xf", archive], cwd=package).check_returncode()
        programs.run([sys.executable, "-m", "compileall", "-q", "-x", "tests", str(package)])
    else:
        package.symlink_to(_ROOT)
    return package.parent


def _quorate(version: Path, arguments: Sequence[str], project: Path) -> int:
    environment = {**os.environ, "PYTHONPATH": str(version)}
    command = [sys.executable, "-c", _QUORATE, *arguments]
    return programs.run(command, cwd=project, env=environment).returncode


def scored(options: Sequence[str], trial: Trial) -> Score:
    """Run the campaigns on a patch, up to the first that does not pass."""
    folder = trial.patch.parents[1]
    named = re.findall(r"(?m)^Campaign: (.*)", trial.patch.read_text(encoding="utf-8"))
    listed = (folder / "campaigns.txt").read_text(encoding="utf-8").splitlines()
    seconds = 0.0
    with programs.scratch_folder() as project:
        if (folder / "pyproject.toml").exists():
            shutil.copytree(folder, project, dirs_exist_ok=True)
            apply_patch(trial.patch, project)
        else:
            _quorate(trial.version, ["init", "--nodes", "python-full"], project)
            apply_patch(trial.patch, project / "specs")
        for campaign in dict.fromkeys((*named, *listed)):
            words = ["conform", *campaign.split(), *_OPTIONS, "--seed", str(trial.seed), *options]
            status, elapsed = timed(partial(_quorate, trial.version, words, project))
            seconds += elapsed.processor
            if status:
                break
    return Score(status, seconds)


def _print_totals(scores: dict[Trial, Score], versions: Sequence[Path], seeds: range) -> None:
    each_find = []
    for version in versions:
        own = {
            trial: score
            for trial, score in scores.items()
            if trial.version == version and trial.patch.parent.name == "mistakes"
        }
        found = [trial.seed for trial in own if own[trial].status == Status.VIOLATED]
        each_find.append(sum(score.seconds for score in own.values()) / max(len(found), 1))
        counts = ", ".join(str(found.count(seed)) for seed in seeds)
        told = f"{counts} of {len(own) // len(seeds)} found, {each_find[-1]:.1f} s for each find"
        print(f"{version.name}: {told}")
    if each_find[1:] and each_find[1]:
        print(f"the time for each find is {each_find[0] / each_find[1]:.2f} of the earlier one")


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print. Unknown options, such as `--runs`, go to `conform`."""
    parser = argparse.ArgumentParser(prog="quorate.benchmarks.nodes.planted")
    parser.add_argument("--only", default="*/*", help="a pattern, such as 'mistakes/reads_*'")
    parser.add_argument("--jobs", type=int, default=1, help="campaigns at a time")
    parser.add_argument("--folder", type=Path, default=Path(__file__).parent)
    parser.add_argument("--seeds", type=int, default=5, help="for each patch")
    parser.add_argument("--beside", default="beb47df8", help="an earlier commit, or '' for none")
    given, options = parser.parse_known_args(arguments)
    pattern = given.only if "/" in given.only else f"*/{given.only}"
    patches = sorted(given.folder.resolve().glob(f"{pattern}.patch"))
    if not patches or given.seeds < 1:
        parser.error("no patch or seed is chosen")
    seeds = range(given.seeds)
    scores: dict[Trial, Score] = {}
    with programs.scratch_folder() as scratch:
        versions = [_version(commit, scratch) for commit in dict.fromkeys(("", given.beside))]
        trials = list(starmap(Trial, product(patches, seeds, versions)))
        print("seconds at each seed; after a pass `-`, and after another status than 1 `?`")
        for ended in ProcessPool(given.jobs, ordered=True).run(partial(scored, options), trials):
            patch, seed, version = ended.task
            scores[ended.task] = ended.result()
            if (seed, version) == (seeds[-1], versions[-1]):
                rows = ("".join(str(scores[Trial(patch, s, v)]) for s in seeds) for v in versions)
                print(f"{patch.parent.name}/{patch.stem:<42}", " | ".join(rows), flush=True)
    _print_totals(scores, versions, seeds)
    wanted = {"mistakes": Status.VIOLATED, "safe": Status.HOLDS}
    own = (trial for trial in trials if trial.version == versions[0])
    return int(any(scores[trial].status != wanted[trial.patch.parent.name] for trial in own))


if __name__ == "__main__":
    raise SystemExit(main())
