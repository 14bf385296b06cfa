"""The speed of campaigns: `python -m quorate.benchmarks.campaigns [FOLDER ...]`.

For each stage it prints the steps a processor second, and how many times faster the steps of the
stage `transitions` run on plain asyncio. That runs the code of a FOLDER without any simulation.
With `--beside QUORATE`, it times whole commands instead, beside that other installation.
Exit status 1 if a campaign does not pass.
"""

from __future__ import annotations

import argparse
import math
import os
import statistics
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from quorate import api
from quorate.api.catalog.imports import fresh_imports
from quorate.api.catalog.manifest import load
from quorate.api.catalog.registry import find
from quorate.support import programs
from quorate.support.processes import ProcessPool

from ..mistakes.planting import planted
from .stages import metering, plain_rate, processor_seconds

COUNTERS = Path(__file__).with_name("counters")
MANIFEST = "manifest.toml"
_DAY = "86400"  # seconds
_SHARED_STAGES = "transitions,larger,crashes,overlaps"  # An earlier release has no `guards`.


class Case(NamedTuple):
    """An implementation of the project in a folder."""

    folder: Path
    implementation: str

    def __str__(self) -> str:
        return f"{self.folder.name}/{self.implementation}"


def cases_in(folders: Sequence[Path]) -> list[Case]:
    """All implementations that the manifests of some folders list."""
    return [
        Case(folder.resolve(), implementation.name)
        for folder in folders
        for implementation in load(folder / MANIFEST).implementations
    ]


def print_stages(case: Case) -> bool:
    """Return True if the campaign has passed. It needs a process of its own."""
    with programs.scratch_folder() as folder, fresh_imports():  # The copy's files are new.
        os.chdir(planted(case.folder, None, folder))
        adapter = find(MANIFEST).adapter(case.implementation)  # A name would be run in a fork.
        with metering() as costs:
            result = api.conform(MANIFEST, against=adapter, workers=1, time_limit=float(_DAY))
        plain = plain_rate(list(costs.sessions.values())) if costs.sessions else math.nan
    print(f"{case}: {result.outcome}; plain asyncio takes {plain:,.0f} steps/s")
    if not result:
        print(f"  {result.reason}")
    for stage, steps in (+costs.steps).items():
        seconds = max(costs.seconds[stage], 0.01)
        rate = f"{steps / seconds:>6,.0f} steps/s  {plain * seconds / steps:5.1f} times"
        print(f"  {stage.value:<12} {steps:>7,} steps {seconds:6.1f} s  {rate}", flush=True)
    return bool(result)


def _timed(quorate: Path, case: Case) -> float:
    """The processor seconds of a whole command, with its verdict shown. NaN unless it passes."""
    options = ["--against", case.implementation, "--workers", "1", "--time-limit", _DAY]
    options += ["--stages", _SHARED_STAGES]
    with programs.scratch_folder() as folder:
        copy = planted(case.folder, None, folder)
        began = processor_seconds()
        ran = programs.run([str(quorate), "conform", MANIFEST, *options], cwd=copy)
        seconds = processor_seconds() - began
    verdict = " ".join((ran.stdout or ran.stderr).split()).partition(case.implementation)
    print(f"  {seconds:6.1f} s  {verdict[0]}{verdict[2].partition(': ')[2][:110]}", flush=True)
    return math.nan if ran.returncode else seconds


def print_ratios(cases: Sequence[Case], other: Path) -> bool:
    """Return True if all campaigns have passed."""
    ratios = []
    for case in cases:
        print(f"{case}, here and then with the other:")
        own = _timed(Path(sys.executable).with_name("quorate"), case)
        ratios.append(own / _timed(other, case))
        print(f"  ratio {ratios[-1]:.2f}")
    passed = [ratio for ratio in ratios if not math.isnan(ratio)]
    if passed:
        print(f"median ratio of {len(passed)}: {statistics.median(passed):.2f}")
    return len(passed) == len(ratios)


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print."""
    parser = argparse.ArgumentParser(prog="quorate.benchmarks.campaigns")
    parser.add_argument("folders", nargs="*", type=Path, help=f"projects with a {MANIFEST}")
    parser.add_argument("--only", default="", help="a part of project/implementation")
    parser.add_argument("--beside", type=Path, metavar="QUORATE", help="another such command")
    given = parser.parse_args(arguments)
    every = cases_in(given.folders or [COUNTERS])
    cases = [case for case in every if given.only in str(case)]
    if not cases:
        parser.error("no implementation is chosen")
    if given.beside:
        return int(not print_ratios(cases, given.beside.absolute()))
    passed = [ended.result() for ended in ProcessPool().run(print_stages, cases)]
    return int(not all(passed))


if __name__ == "__main__":
    raise SystemExit(main())
