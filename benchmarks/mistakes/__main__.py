"""Mistakes planted in projects: `python -m quorate.benchmarks.mistakes [FOLDER ...]`.

A project passes `quorate ci`, and has patches in `mistakes/`, whose first line is `kind: ...`. Each
is applied to a copy, on which `quorate ci` runs with its default settings and without a cache. With
`--seeds N` the right code runs instead. Exit status 1 for a missed mistake or a false alarm.
With `--expect-misses`, the mistakes of `missed.txt` have to be missed, and all others found.
`--small-pass` compares `--quick` with the whole campaign. Times of commands are CPU time.
"""

from __future__ import annotations

import argparse
import json
import os
import statistics
import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from quorate.benchmarks.measure import timed
from quorate.support import programs
from quorate.support.system import memory_folder

from .planting import (
    EXAMPLES,
    PROJECTS,
    is_changed,
    known_misses,
    planted,
    projects_in,
)


class Score(NamedTuple):
    """The result for a mistake. `rank` is that of the changed line among the `named`, or 0."""

    kind: str
    is_red: bool
    rank: int
    named: int
    is_expected: bool


class Setup(NamedTuple):
    """The way to run: with further `options` of `ci`.

    `expects_misses` holds the results to the list of known misses.
    """

    expects_misses: bool = False
    options: Sequence[str] = ()


def _ci(
    project: Path, mistake: str | None, *options: str, setup: Setup
) -> tuple[int, list[Any], float]:
    """The exit status, the results for implementations, and the seconds."""
    quorate = str(Path(sys.executable).with_name("quorate"))
    # The speed of the disk changes no result, and its syncs only cost time.
    with programs.scratch_folder(parent=memory_folder()) as folder:
        copy = planted(project, mistake, folder)
        environment = {**os.environ, "TMPDIR": str(folder)}
        command = [quorate, "ci", "--no-cache", "--json", "-", *options, *setup.options]
        ran, elapsed = timed(partial(programs.run, command, cwd=copy, env=environment))
    results = json.loads(ran.stdout or "{}").get("implementations", [])
    return ran.returncode, results, elapsed.processor


def _kind(patch: Path) -> str:
    return patch.read_text(encoding="utf-8").partition("\n")[0].removeprefix("kind:").strip()


def _scored(project: Path, patch: Path, setup: Setup) -> Score:
    text = patch.read_text(encoding="utf-8")
    kind = _kind(patch)
    status, results, seconds = _ci(project, patch.stem, setup=setup)
    first: Any = next((result for result in results if result["standing"] == "surprising"), {})
    named = first.get("places", ())
    rank = next((at for at, place in enumerate(named, 1) if is_changed(place, text, project)), 0)
    stage = (first.get("result") or {}).get("stage") or "-"
    word = "red" if status == 1 else f"status {status}"
    print(
        f"{project.name + '/' + patch.stem:<40} {kind:<11} {word:<9} {stage:<12} {seconds:4.0f} s"
        f"  rank {rank or '-'} of {len(named)}",
        flush=True,
    )
    name = f"{project.name}/{patch.stem}"
    is_expected = is_as_listed(name, status) if setup.expects_misses else status == 1
    return Score(kind, status == 1, rank if status == 1 else 0, len(named), is_expected)


def is_as_listed(name: str, status: int) -> bool:
    """Compare the exit status of `ci` with the list of known misses. An error is no miss."""
    reason = known_misses().get(name)
    if reason is None:
        return status == 1
    if status == 1:
        print(f"{name} is found now: delete its line in benchmarks/mistakes/missed.txt")
    else:
        print(f"{name} is known to be missed: {reason}")
    return status in (0, 3)


def _mistakes(projects: Sequence[Path], only: str, wanted: str, setup: Setup) -> bool:
    patches = [
        (project, x) for project in projects for x in sorted(project.glob(f"mistakes/{only}.patch"))
    ]
    chosen = [(project, patch) for project, patch in patches if wanted in ("", _kind(patch))]
    scores = [_scored(project, patch, setup) for project, patch in chosen]
    kinds = {kind: [x for x in scores if x.kind == kind] for kind, *_ in sorted(scores)}
    for kind, some in (*kinds.items(), ("all", scores)):
        ranks = [score.rank for score in some if score.rank]
        red = sum(score.is_red for score in some)
        print(
            f"{kind:<11} {red} of {len(some)} red, the changed line "
            f"named for {len(ranks)}, and first for {ranks.count(1)}; "
            f"{sum(score.named for score in some)} lines named in all"
        )
    return all(score.is_expected for score in scores)


def _right_code(project: Path, seeds: int, setup: Setup) -> bool:
    ci = partial(_ci, project, None, setup=setup)
    runs = {seed: ci("--seed", str(seed)) for seed in range(seeds)}
    alarms = [f"seed {seed}: status {run[0]}" for seed, run in runs.items() if run[0]]
    whole = statistics.median(seconds for *_, seconds in runs.values())
    own = (sum((x["result"] or {}).get("seconds", 0) for x in run[1]) for run in runs.values())
    told = f"a campaign takes {statistics.median(own):.0f} s, and `quorate ci` {whole:.0f} s"
    print(f"{project.name}: {len(alarms)} alarms in {seeds} seeds; {told}", *alarms, sep="\n  ")
    return not alarms


def _small_pass(projects: Sequence[Path], setup: Setup) -> None:
    """The whole campaign runs only on the mistakes that the small pass has missed."""
    quick = setup._replace(options=(*setup.options, "--quick"))
    shares = []
    found = 0
    found_later = 0
    for project in projects:
        *_, small = _ci(project, None, setup=quick)
        status, _, whole = _ci(project, None, setup=setup)
        shares.append(small / whole)
        print(f"{project.name}: {small:.0f} s of {whole:.0f} s, status {status}", flush=True)
        for patch in sorted(project.glob("mistakes/*.patch")):
            if _scored(project, patch, quick).is_red:
                found += 1
            else:
                found_later += _scored(project, patch, setup).is_red
    share = statistics.median(shares)
    print(f"the small pass finds {found} of {found + found_later}, in {share:.2f} of the time")


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print. Unknown options, such as `--quick`, go to `ci`."""
    parser = argparse.ArgumentParser(prog="quorate.benchmarks.mistakes")
    parser.add_argument("folders", nargs="*", type=Path, help="projects, or folders of projects")
    parser.add_argument("--only", default="*", help="a pattern for the names of mistakes")
    parser.add_argument("--seeds", type=int, default=0, help="run the right code with so many")
    parser.add_argument("--kind", default="", help="only the mistakes of this kind")
    parser.add_argument("--expect-misses", action="store_true", help="those of missed.txt")
    parser.add_argument("--small-pass", action="store_true", help="beside the whole campaign")
    given, options = parser.parse_known_args(arguments)
    setup = Setup(options=options, expects_misses=given.expect_misses)
    folders = [folder.resolve() for folder in given.folders or [EXAMPLES, PROJECTS]]
    projects = projects_in(folders)
    if not projects:
        parser.error("no project has a folder `mistakes`")
    if given.small_pass:
        _small_pass(projects, setup)
        return 0
    if given.seeds:
        passed = [_right_code(project, given.seeds, setup) for project in projects]
        return int(not all(passed))
    return int(not _mistakes(projects, given.only, given.kind, setup))


if __name__ == "__main__":
    raise SystemExit(main())
