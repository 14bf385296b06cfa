"""Times `quorate check` beside TLC on the same files, with the same number of workers.

    QUORATE_TLC=tla2tools.jar python -m quorate.benchmarks.tlaplus.speed FOLDER [--workers N]

Quorate runs with an empty cache and then once more, both times with its second opinion. Times are
seconds of the clock and, in brackets, of the processor. Memory is that of all processes together.
Models are grouped by TLC's time in this run. The exit status is 1 unless all answers are equal.
"""

from __future__ import annotations

import argparse
from collections.abc import Sequence
from statistics import median
from typing import NamedTuple

from quorate.support.programs import scratch_folder

from ..tlc import HOW, RECOMMENDED_COLLECTOR, tlc_command
from .agreement import Agreement, compared
from .commands import Run, run_quorate, run_tlc
from .models import add_selection, selected

_GROUPS = {
    "under 10 s": (0, 10),
    "10 to 60 s": (10, 60),
    "one to five minutes": (60, 300),
    "five minutes or more": (300, float("inf")),
}


class Measurement(NamedTuple):
    """The three commands on one model."""

    tlc: Run
    first: Run
    cached: Run

    @property
    def peak_bytes(self) -> int:
        """The peak memory of our two commands."""
        return max(self.first.peak_bytes, self.cached.peak_bytes)


def _print_row(*cells: object) -> None:
    print("| " + " | ".join(map(str, cells)) + " |", flush=True)


def _print_head(*titles: str) -> None:
    _print_row(*titles)
    _print_row(*("---" for _ in titles))


def _speedup(pairs: Sequence[tuple[Run, Run]]) -> str:
    clock = median(tlc.time.clock / ours.time.clock for tlc, ours in pairs)
    processor = median(tlc.time.processor / ours.time.processor for tlc, ours in pairs)
    return f"{clock:.1f} ({processor:.1f})"


def print_medians(measurements: Sequence[Measurement]) -> None:
    """Print the ratios of each group."""
    _print_head("TLC takes", "models", "times as fast, empty cache", "cached", "memory over TLC's")
    for title, (least, most) in _GROUPS.items():
        group = [row for row in measurements if least <= row.tlc.time.clock < most]
        if group:
            first = _speedup([(row.tlc, row.first) for row in group])
            cached = _speedup([(row.tlc, row.cached) for row in group])
            shares = [row.peak_bytes / row.tlc.peak_bytes for row in group if row.tlc.peak_bytes]
            _print_row(title, len(group), first, cached, f"{median(shares):.2f}" if shares else "")


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print."""
    parser = argparse.ArgumentParser("quorate.benchmarks.tlaplus.speed")
    add_selection(parser)
    parser.add_argument("--seconds", type=float, default=1800.0, help="limit of each command")
    parser.add_argument("--workers", type=int, default=1)
    given = parser.parse_args(arguments)
    command = tlc_command(RECOMMENDED_COLLECTOR)
    if command is None:
        parser.error(HOW)
    models = selected(given)
    if not models:
        parser.error("no model is selected")
    options = ["--workers", str(given.workers)]
    measurements = []
    _print_head("model", "states", "TLC", "empty cache", "cached", "TLC's MB", "our MB", "remark")
    for model in models:
        tlc = run_tlc(model, command, given.workers, given.seconds)
        with scratch_folder() as cache:
            first = run_quorate(model, options, cache, given.seconds)
            cached = run_quorate(model, options, cache, given.seconds)
        row = Measurement(tlc, first, cached)
        if all(compared(run.answer, tlc.answer) is Agreement.EQUAL for run in (first, cached)):
            measurements.append(row)
            remark = "" if first.is_compiled else first.not_compiled or "the evaluator searched"
        else:
            remark = "NOT EQUAL: " + "; ".join(str(run.answer) for run in row)
        megabytes = (f"{peak / 1e6:,.0f}" for peak in (tlc.peak_bytes, row.peak_bytes))
        states = f"{tlc.answer.states or 0:,}"
        _print_row(model.name, states, *(run.time for run in row), *megabytes, remark)
    if measurements:
        print(f"\nTLC {measurements[0].tlc.engine}; workers: {given.workers}.")
        print(f"Medians of the {len(measurements)} of {len(models)} models with equal answers:\n")
        print_medians(measurements)
    return 0 if len(measurements) == len(models) else 1


if __name__ == "__main__":
    raise SystemExit(main())
