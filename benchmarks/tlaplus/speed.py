"""Times Quorate beside TLC on the same files, with the same number of workers.

    QUORATE_TLC=tla2tools.jar python -m quorate.benchmarks.tlaplus.speed FOLDER [--workers N]
    QUORATE_TLC=tla2tools.jar python -m quorate.benchmarks.tlaplus.speed CLONES --listed

With `--listed`, the models are those of `inputs.toml`, and the folder has a clone of each
repository as OWNER/NAME. The program prints the commands of git for those that are missing.

Quorate runs with an empty cache and its second opinion. Times are seconds of the clock and, in
brackets, of the processor. Memory is that of all processes together. If TLC does not end in time,
both are timed to the last depth that it has finished. Models are grouped by TLC's time in this run.
`simulation.py` says how `-simulate` is measured. The exit status is 1 if two answers differ.
"""

from __future__ import annotations

import argparse
import math
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from statistics import median
from typing import NamedTuple

from quorate.support.errors import UsageError
from quorate.support.programs import scratch_folder

from ..tlc import HOW, RECOMMENDED_COLLECTOR, tlc_command
from . import inputs, simulation
from .agreement import Agreement, compared
from .commands import Run, run_quorate, run_tlc
from .models import Model, Outcome, add_selection, has_wanted_name, selected
from .tables import print_head, print_row

_GROUPS = {"10 s or more": (10, math.inf), "5 to 10 s": (5, 10), "under 5 s": (0, 5)}
_ALLOWED = 1.2, 1.0
"""The default command may take so many times the evaluator's time, and so many seconds more."""


class Measurement(NamedTuple):
    """The commands on one model. `again` is from the cache, and `alone` without compiled code."""

    name: str
    tlc: Run
    first: Run
    again: Run | None
    alone: Run | None
    is_named: bool = False
    is_reduced: bool = False

    @property
    def speedup(self) -> float:
        """TLC's time over ours. It is a lower bound if TLC was stopped, and an upper if we were."""
        return self.tlc.time.clock / self.first.time.clock

    @property
    def is_comparable(self) -> bool:
        """True if the answers are equal, or if a checker was stopped and nothing contradicts it."""
        ours = self.first.answer.outcome
        if ours is Outcome.TIMEOUT:
            return True
        if self.tlc.levels:  # TLC has found nothing in them, and an early end is no speed.
            return ours in (Outcome.INCONCLUSIVE, Outcome.SUCCESS)
        if self.tlc.answer.outcome is Outcome.TIMEOUT:
            return ours not in (Outcome.REFUSED, Outcome.CRASHED)
        if self.is_reduced or self.first.has_dropped_symmetry:  # The counts differ.
            return ours is self.tlc.answer.outcome
        runs = filter(None, (self.first, self.again))
        return all(compared(run.answer, self.tlc.answer) is Agreement.EQUAL for run in runs)

    @property
    def remark(self) -> str:
        """The things that a reader has to know about the times."""
        if not self.is_comparable:
            return f"NOT EQUAL: {self.tlc.answer}; {self.first.answer}"
        remarks = []
        if self.tlc.answer.outcome is Outcome.TIMEOUT:
            remarks.append(f"to depth {self.tlc.levels}" if self.tlc.levels else "TLC was stopped")
        if self.first.has_dropped_symmetry:
            remarks.append("without symmetry")
        if self.first.answer.outcome is Outcome.TIMEOUT:
            remarks.append("QUORATE WAS STOPPED")
        elif not self.first.is_compiled:
            remarks.append(self.first.not_compiled or "the evaluator searched")
        return "; ".join(remarks)


def _groups(measurements: Sequence[Measurement]) -> dict[str, list[Measurement]]:
    drawn = [row for row in measurements if not row.is_named]
    groups = {
        title: [row for row in drawn if least <= row.tlc.time.clock < most]
        for title, (least, most) in _GROUPS.items()
    }
    groups["named"] = [row for row in measurements if row.is_named]
    return {title: group for title, group in groups.items() if group}


def print_summary(measurements: Sequence[Measurement]) -> None:
    """Print the ratios of each group, and the cases in which compiling has cost most."""
    print_head("TLC takes", "models", "times as fast", "at worst", "memory over TLC's")
    for title, group in _groups(measurements).items():
        worst = min(group, key=lambda row: row.speedup)
        sampled = [row for row in group if row.tlc.peak_bytes]
        shares = [row.first.peak_bytes / row.tlc.peak_bytes for row in sampled]
        middle = f"{median(row.speedup for row in group):.1f}"
        memory = f"{median(shares):.2f}" if shares else None
        print_row(title, len(group), middle, f"{worst.speedup:.1f}, on {worst.name}", memory)
    factor, seconds = _ALLOWED
    timed = [(row, row.alone) for row in measurements if row.alone]
    late = [
        r.name for r, alone in timed if r.first.time.clock > factor * alone.time.clock + seconds
    ]
    if timed:
        print(f"\nOver a fifth and a second slower than the evaluator: {', '.join(late) or 'none'}")


def _measured(model: Model, command: Sequence[str], given: argparse.Namespace) -> Measurement:
    tlc = run_tlc(model, command, given.workers, given.seconds)
    if given.reduce:  # A reduced search is not cut to TLC's depth, which makes a lower bound.
        tlc = replace(tlc, levels=0)
    depth = ["--max-depth", str(tlc.levels)] if tlc.levels else []
    options = ["--workers", str(given.workers), *depth, *(["--reduce"] if given.reduce else [])]
    with scratch_folder() as cache:
        first = run_quorate(model, options, cache, given.seconds)
        again = run_quorate(model, options, cache, given.seconds) if given.cached else None
    alone = None
    if given.evaluator:
        with scratch_folder() as cache:  # A later end would not change the comparison.
            alone = run_quorate(model, ["--engine", "python", *depth], cache, first.time.clock)
    return Measurement(model.name, tlc, first, again, alone, model.is_named, given.reduce)


def _compare_searches(
    models: Sequence[Model], command: Sequence[str], given: argparse.Namespace
) -> bool:
    """Measure and print. True if all answers agree."""
    measurements = []
    times = "TLC", "empty cache", "cached", "evaluator"
    print_head("model", "states", *times, "TLC's MB", "our MB", "remark")
    for model in models:
        row = _measured(model, command, given)
        if row.is_comparable:
            measurements.append(row)
        runs = row.tlc, row.first, row.again, row.alone
        megabytes = (f"{run.peak_bytes / 1e6:,.0f}" for run in (row.tlc, row.first))
        states = f"{row.first.answer.states or 0:,}"
        print_row(row.name, states, *(run and run.time for run in runs), *megabytes, row.remark)
    if measurements:
        print(f"\nTLC {measurements[0].tlc.engine}; workers: {given.workers}.")
        print(f"Medians of the {len(measurements)} of {len(models)} models whose answers agree:\n")
        print_summary(measurements)
    return len(measurements) == len(models)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("quorate.benchmarks.tlaplus.speed")
    add_selection(parser)
    add = parser.add_argument
    add("--listed", type=Path, nargs="?", const=inputs.LIST, help="a list; by default inputs.toml")
    add("--group", nargs="+", choices=inputs.GROUPS, help="take only these groups of the list")
    add("--seconds", type=float, default=300.0, help="limit of each search")
    add("--workers", type=int, default=1)
    add(
        "--reduce", action="store_true", help="let Quorate reduce, so that only verdicts must agree"
    )
    add("--cached", action="store_true", help="check once more, from the cache")
    add("--evaluator", action="store_true", help="time the evaluator alone too")
    add("--simulate", action="store_true", help="time -simulate on every model")
    add("--simulate-seconds", type=int, default=60, help="duration of each simulation")
    add("--depth", type=int, default=100, help="most steps of a random run")
    return parser


def _models(given: argparse.Namespace, scratch: Path) -> list[Model]:
    """The models of a command line. The files of listed ones are written to `scratch`."""
    if given.listed:
        groups = given.group or inputs.GROUPS
        listed = [one for one in inputs.read(given.listed) if one.group in groups]
        wanted = [one for one in listed if has_wanted_name(one.name, given)]
        models = inputs.extracted(wanted, given.folder, scratch)
    elif given.group:
        raise UsageError("--group needs --listed")
    else:
        models = selected(given)
    if not models:
        raise UsageError("no model is selected")
    return [replace(model, is_simulated=True) for model in models] if given.simulate else models


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print."""
    parser = _parser()
    given = parser.parse_args(arguments)
    command = tlc_command(RECOMMENDED_COLLECTOR)
    if command is None:
        parser.error(HOW)
    if given.simulate_seconds < 1:  # TLC would never stop.
        parser.error("--simulate-seconds must be at least 1")
    with scratch_folder() as scratch:
        try:
            models = _models(given, scratch)
        except UsageError as error:
            parser.error(str(error))
        agrees = True
        if searched := [model for model in models if not model.is_simulated]:
            agrees &= _compare_searches(searched, command, given)
            print()
        if simulated := [model for model in models if model.is_simulated]:
            plan = simulation.Plan(given.workers, given.depth, given.simulate_seconds)
            agrees &= simulation.compare(simulated, command, plan)
    return 0 if agrees else 1


if __name__ == "__main__":
    raise SystemExit(main())
