"""Times a campaign on a Raft behind a pipe, here and in another installation.

`python -m quorate.benchmarks.nodes.turns PYTHON [COMMAND]`

The campaigns take turns after each run, so that a change in the machine's speed hits all alike.
Processor time is that of Quorate and the program. A third campaign does not count the time in which
it decodes and judges states, which gives the most that a faster monitor could reach.

The other Python runs this file too, so it imports only what older versions have.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import time
from collections.abc import Sequence
from contextlib import ExitStack
from typing import NamedTuple

from quorate.api.running.nodes import guides_of, tester_of
from quorate.benchmarks.nodes.pipe import RAFT
from quorate.checkers.code.nodes.campaign import RUNS, run_campaign
from quorate.checkers.code.nodes.claims import ClaimMonitor
from quorate.harness.nodes.events import RecordedEvent
from quorate.harness.programs import Program
from quorate.support.programs import SupervisedProcess


class Cost(NamedTuple):
    """The events of a campaign, and its processor seconds."""

    events: float
    seconds: float

    @property
    def rate(self) -> float:
        """The events of one second."""
        return self.events / self.seconds


class MonitorClock:
    """Adds up the `seconds` that a monitor takes to see events."""

    def __init__(self) -> None:
        self.seconds = 0.0

    def watch(self, monitor: ClaimMonitor) -> None:
        """Time each event from now on."""
        see = monitor.see

        def timed(recorded: RecordedEvent) -> str | None:
            began = time.thread_time()
            broken = see(recorded)
            self.seconds += time.thread_time() - began
            return broken

        monitor.see = timed  # type: ignore[method-assign]


def _wait_for_turn(*_: object) -> None:
    print(flush=True)
    sys.stdin.readline()


def _campaign(command: Sequence[str], runs: int, *, counts_monitor: bool) -> None:
    """Print an empty line at the end of each turn, and at last the cost."""
    guides = guides_of("raft", searches=False)
    clock = MonitorClock()
    sys.stdin.readline()
    began = sum(os.times()[:4])
    with tester_of("raft", Program(command)) as tester:
        if not counts_monitor:
            clock.watch(tester.monitor)
        result = run_campaign(tester, guides, runs=runs, shrinks=False, on_progress=_wait_for_turn)
    print(result.events, sum(os.times()[:4]) - began - clock.seconds, flush=True)


def _in_turns(commands: dict[str, list[str]]) -> dict[str, Cost]:
    costs: dict[str, Cost] = {}
    with ExitStack() as stack:
        pipe = subprocess.PIPE
        workers = {
            name: stack.enter_context(SupervisedProcess(words, stdin=pipe, stdout=pipe, bufsize=0))
            for name, words in commands.items()
        }
        while len(costs) < len(workers):
            for name, worker in workers.items():
                assert worker.stdin
                assert worker.stdout
                if name in costs:
                    continue
                worker.stdin.write(b"\n")
                if (line := worker.stdout.readline()) != b"\n":
                    assert line, f"the campaign `{name}` has failed"
                    costs[name] = Cost(*map(float, line.split()))
    return {name: costs[name] for name in commands}


def main(words: Sequence[str] | None = None) -> None:
    """Print the events a processor second, and their ratio to those of the other installation."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("python", help="the interpreter of another installation")
    parser.add_argument("command", nargs="*", default=["node", str(RAFT)])
    parser.add_argument("--runs", type=int, default=RUNS)
    parser.add_argument("--worker", choices=("whole", "unjudged"), help=argparse.SUPPRESS)
    options = parser.parse_args(words)
    if options.worker:
        _campaign(options.command, options.runs, counts_monitor=options.worker == "whole")
        return

    def worker(python: str, kind: str) -> list[str]:
        flags = [f"--runs={options.runs}", f"--worker={kind}"]
        return [python, "-P", __file__, *flags, "--", python, *options.command]

    costs = _in_turns(
        {
            "the other": worker(options.python, "whole"),
            "here": worker(sys.executable, "whole"),
            "here, if judging were free": worker(sys.executable, "unjudged"),
        }
    )
    print("| campaign | events | a processor second | ratio |\n| --- | --- | --- | --- |")
    for name, cost in costs.items():
        ratio = cost.rate / costs["the other"].rate
        print(f"| {name} | {cost.events:,.0f} | {cost.rate:,.0f} | {ratio:.2f} |")


if __name__ == "__main__":
    main()
