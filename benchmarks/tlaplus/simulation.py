"""Times `quorate tlc -simulate` beside TLC, with the same arguments and for the same time.

Neither reports its steps. TLC's "states checked" are all successors by each action that it has
drawn, repeated ones too, and its mean length of a run is rounded at every run. So the steps are the
runs that a checker reports, times the mean length of those that it writes in a second, short call.
They are divided by the time of the whole command. Deadlock is not checked: it only ends a run.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path
from statistics import fmean, median
from typing import NamedTuple

from quorate.support.programs import scratch_folder

from .commands import QUORATE, copied_folder, quorate_variables, timed_command, tlc_variables
from .models import Model
from .tables import print_head, print_row

_GRACE = 120  # seconds in which a checker has to start, and to end when its time is over
_SAMPLE_RUNS = 200  # for each worker
_SAMPLE_SECONDS = 10
_PREFIX = "sampled_run"


class Plan(NamedTuple):
    """The settings of both checkers."""

    workers: int
    depth: int
    seconds: int


class Call(NamedTuple):
    """The end of one command, and the steps of each run that it has written."""

    status: int | None
    output: str
    seconds: float
    lengths: list[int]

    @property
    def failure(self) -> str:
        """The reason why the command has not simulated until its limit, if there is one."""
        if self.status is None:
            return "it did not stop"
        if error := re.search(r"(?m)^Error: (.*)", self.output):
            return error[1]
        return f"status {self.status}" if self.status else ""


class Simulation(NamedTuple):
    """The work of one checker on one model."""

    states: int = 0
    runs: int = 0
    length: float = 0
    seconds: float = 1
    failure: str = ""

    @classmethod
    def of(cls, timed: Call, sample: Call) -> Simulation:
        """The figures of the timed command, with the mean length of the sample's runs."""
        if failure := timed.failure or sample.failure:
            return cls(failure=failure)
        counts = re.findall(r"Progress: (\d+) states checked, (\d+) traces generated", timed.output)
        if not (counts and any(sample.lengths)):
            return cls(failure="it has finished no run with a step")
        states, runs = counts[-1]
        return cls(int(states), int(runs), fmean(sample.lengths), timed.seconds)

    @property
    def rate(self) -> float:
        """Steps a second."""
        return self.runs * self.length / self.seconds


class Comparison(NamedTuple):
    """Both checkers on one model."""

    model: Model
    tlc: Simulation
    ours: Simulation

    @property
    def speedup(self) -> float:
        """Our steps a second over TLC's."""
        return self.ours.rate / self.tlc.rate

    @property
    def failures(self) -> str:
        """The reasons why there is no ratio."""
        both = {"TLC": self.tlc.failure, "Quorate": self.ours.failure}
        return "; ".join(f"{name}: {failure}" for name, failure in both.items() if failure)


def _steps_in(run: Path) -> int:
    """The steps that change the state. TLC takes the others too, but does not write them."""
    states = re.findall(rb"(?ms)^STATE_\d+ ==(.*?)\n\n", run.read_bytes())
    return sum(state != after for state, after in pairwise(states))


def called(model: Model, command: Sequence[str], plan: Plan, *settings: str) -> Call:
    """Run `-simulate` with its `settings` and an empty cache."""
    with scratch_folder() as scratch:
        folder = copied_folder(model, scratch)
        shutil.copyfile(model.cfg, folder / "Simulated.cfg")
        words = [*command, "-simulate", *settings, "-deadlock", "-config", "Simulated.cfg"]
        words += ["-workers", str(plan.workers), "-depth", str(plan.depth), model.module.name]
        variables = tlc_variables(scratch, f"-Dtlc2.TLC.stopAfter={plan.seconds}")
        variables |= quorate_variables(scratch / "cache")
        (status, output, _), time = timed_command(words, folder, variables, plan.seconds + _GRACE)
        lengths = [_steps_in(run) for run in folder.glob(f"{_PREFIX}_*")]
    return Call(status, output, time.clock, lengths)


def simulated(model: Model, command: Sequence[str], plan: Plan) -> Simulation:
    """Measure one checker."""
    timed = called(model, command, plan)
    if timed.failure:
        return Simulation(failure=timed.failure)
    short = plan._replace(seconds=_SAMPLE_SECONDS)
    sample = called(model, command, short, f"num={_SAMPLE_RUNS},file={_PREFIX}")
    return Simulation.of(timed, sample)


def _print_comparison(row: Comparison) -> None:
    if row.failures:
        print_row(row.model.name, *[None] * 5, f"NOT COMPARED: {row.failures}")
        return
    both = row.tlc, row.ours
    rates = (f"{one.rate:,.0f}" for one in both)
    lengths = " and ".join(f"{one.length:.1f}" for one in both)
    states = " and ".join(f"{one.states / one.seconds:,.0f}" for one in both)
    print_row(row.model.name, *rates, f"{row.speedup:.1f}", lengths, states, None)


def print_summary(rows: Sequence[Comparison]) -> None:
    """Print the ratios of the drawn models, and those of the named ones."""
    print_head("-simulate", "models", "times the steps a second", "at worst")
    for title, is_named in (("drawn", False), ("named", True)):
        if group := [row for row in rows if row.model.is_named == is_named]:
            worst = min(group, key=lambda row: row.speedup)
            middle = f"{median(row.speedup for row in group):.1f}"
            print_row(title, len(group), middle, f"{worst.speedup:.1f}, on {worst.model.name}")


def compare(models: Sequence[Model], command: Sequence[str], plan: Plan) -> bool:
    """Measure and print. True if both checkers have simulated every model until the limit."""
    rates = "TLC's steps/s", "our steps/s", "times as fast"
    print_head("model", *rates, "steps of a run", "states checked/s", "remark")
    rows = []
    for model in models:
        tlc = simulated(model, command, plan)
        row = Comparison(model, tlc, simulated(model, [QUORATE, "tlc"], plan))
        _print_comparison(row)
        if not row.failures:
            rows.append(row)
    if rows:
        print(f"\nWorkers: {plan.workers}; depth: {plan.depth}; seconds: {plan.seconds}.")
        print(f"Medians of the {len(rows)} of {len(models)} models that both have simulated:\n")
        print_summary(rows)
    return len(rows) == len(models)
