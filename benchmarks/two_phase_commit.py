"""The explorer on two-phase commit, against the yardstick, in one run.

    python -m quorate.benchmarks.two_phase_commit [--rms N] [--rounds N]

Runs take turns, so that what else the machine does falls on all alike; the best of each counts. How
much faster two workers are than one is told three ways, and needs an idle machine: by the best runs
and by the medians in this process, and by the medians of processes of their own, as users have them
(memory that a process has not had before costs time, which two workers share).
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
from collections.abc import Sequence
from statistics import mean, median

from quorate.checkers.specs.explorer import explore
from quorate.language import instantiate
from quorate.models.atomic_commit.two_phase import TwoPhaseCommit
from quorate.support.programs import SupervisedProcess

from .baselines import yardstick
from .measure import StateCounts, explored, prepare

KNOWN = {
    3: StateCounts(288, 1146, 11),
    5: StateCounts(8832, 58146, 17),
    9: StateCounts(10_340_352, 123_558_402, 29),
}
"""Distinct and generated states and depth, by resource managers: TLC's (rms=9: an independent
search's)."""


def main(arguments: Sequence[str] | None = None) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rms", type=int, default=9, choices=sorted(KNOWN))
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args(arguments)
    search(options.rms, options.rounds)
    processes(options.rms, options.rounds)
    machine(options.rms, options.rounds)
    memory(options.rms)


def search(rms: int, rounds: int) -> None:
    """States per second of yardstick and explorer, with one worker and with two."""
    instance = instantiate(TwoPhaseCommit, {"rms": rms})
    prepare(instance, [])
    prepare(instance, None)
    seconds: dict[str, list[float]] = {"yardstick": [], "one": [], "two": [], "checked": []}
    for _ in range(rounds):
        by_hand = yardstick.run(rms, KNOWN[rms].distinct)
        assert StateCounts(by_hand.distinct, by_hand.generated, by_hand.depth) == KNOWN[rms]
        seconds["yardstick"].append(by_hand.seconds)
        for name, workers in (("one", 1), ("two", 2)):
            seconds[name].append(explored(instance, KNOWN[rms], [], workers).seconds)
        seconds["checked"].append(explored(instance, KNOWN[rms], None, 1).seconds)
    known = KNOWN[rms]
    distinct = known.distinct
    print(
        f"two-phase commit, rms={rms}: {distinct:,} distinct, {known.generated:,} generated, "
        f"{known.depth} deep"
    )
    rate = {name: distinct / min(times) for name, times in seconds.items()}
    medians = median(seconds["one"]) / median(seconds["two"])
    print(f"  yardstick, by hand        {rate['yardstick']:>12,.0f} states/s")
    print(f"  explorer, one worker      {rate['one']:>12,.0f} states/s", end="")
    print(f"  {rate['one'] / rate['yardstick']:.2f} of the yardstick")
    print(f"  explorer, two workers     {rate['two']:>12,.0f} states/s", end="")
    print(f"  {rate['two'] / rate['one']:.2f} times one, on {os.cpu_count()} cores", end="")
    print(f" (medians: {medians:.2f})")
    print(f"  one, refinement checked   {rate['checked']:>12,.0f} states/s")


def processes(rms: int, rounds: int) -> None:
    """Measure the speed-up of two workers, with each search in a fresh process."""
    seconds: dict[int, list[float]] = {1: [], 2: []}
    for _ in range(rounds):
        for workers, times in seconds.items():
            times.append(float(_apart("seconds_apart", rms, workers)[0]))
    one = median(seconds[1])
    two = median(seconds[2])
    print(
        f"  in processes of their own {one / two:.2f} times one (medians: {one:.2f}, {two:.2f} s)"
    )


def seconds_apart(rms: int, workers: int) -> tuple[float]:
    """Seconds of one search: for `processes`."""
    instance = instantiate(TwoPhaseCommit, {"rms": rms})
    return (explored(instance, KNOWN[rms], [], workers).seconds,)


def _command(function: str, *numbers: int) -> list[str]:
    """The command that calls a function of this module, and prints the tuple that it returns."""
    module = "quorate.benchmarks.two_phase_commit"
    return [sys.executable, "-c", f"from {module} import {function}; print(*{function}{numbers})"]


def _apart(function: str, *numbers: int) -> list[str]:
    """Call a function of this module in a fresh process."""
    return subprocess.check_output(_command(function, *numbers), text=True).split()


def machine(rms: int, rounds: int) -> None:
    """Measure the speed-up of two independent processes: the upper bound for two workers."""
    command = _command("seconds_of_one", rms, rounds)

    def at_once(count: int) -> float:
        running = [
            SupervisedProcess(command, stdout=subprocess.PIPE, text=True) for _ in range(count)
        ]
        return max(float(process.communicate()[0]) for process in running)

    alone = at_once(1)
    both = at_once(2)
    print(f"  two processes at once     {2 * alone / both:.2f} times the work of one")


def seconds_of_one(rms: int, rounds: int) -> tuple[float]:
    """The mean of some searches with one worker: for `machine`, which runs several at once."""
    instance = instantiate(TwoPhaseCommit, {"rms": rms})
    prepare(instance, [])
    return (mean(explored(instance, KNOWN[rms], [], 1).seconds for _ in range(rounds)),)


def memory(rms: int) -> None:
    """Bytes a state at the peak, as the engine counts and as the system sees the process grow."""
    for workers in (1, 2):
        engine, grown = map(int, _apart("one_search", rms, workers))
        states = KNOWN[rms].distinct
        print(f"  memory, workers={workers}: {engine / states:.1f} bytes a state by its own count,")
        print(f"    {grown / states:.1f} bytes a state of growth of the process")


def one_search(rms: int, workers: int) -> tuple[int, int]:
    """Engine bytes of a search, and by how much the peak of the process grew."""
    small = instantiate(TwoPhaseCommit, {"rms": 3})
    before = explore(small, properties=[], workers=workers).peak_memory_bytes
    result = explore(instantiate(TwoPhaseCommit, {"rms": rms}), properties=[], workers=workers)
    return result.resources.engine_bytes, result.peak_memory_bytes - before


if __name__ == "__main__":
    main()
