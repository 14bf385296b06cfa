"""Events a second through the pipe: `python -m quorate.benchmarks.nodes.pipe [COMMAND]`.

A campaign on a Raft is recorded. Its events then go to a new process of the same program in three
ways, so the program does the same work in each. Processor time is that of both processes.
"""

from __future__ import annotations

import argparse
import gc
import json
import os
import subprocess
import time
from collections import defaultdict
from collections.abc import Callable, Sequence
from contextlib import closing
from pathlib import Path
from statistics import median
from typing import Any

from quorate.api.running.nodes import guides_of, tester_of
from quorate.checkers.code.nodes.campaign import RUNS, run_campaign
from quorate.harness.nodes.events import ClusterSetup, NodeEvent, Reaction
from quorate.harness.programs import Program
from quorate.harness.programs.cluster import ProgramCluster
from quorate.support.programs import SupervisedProcess, scratch_folder

from ..measure import ElapsedTime

RAFT = Path(__file__).parents[2] / "tests" / "harness" / "programs" / "raft.js"
RecordedRuns = list[tuple[ClusterSetup, list[NodeEvent]]]


class RecordingProgram(Program):
    """A program that keeps the events of its `runs`, and copies its input to a file."""

    def __init__(self, command: Sequence[str], file: Path) -> None:
        super().__init__(["sh", "-c", 'tee "$0" | "$@"', file, *command])
        self.runs: RecordedRuns = []

    def open(self, setup: ClusterSetup) -> ProgramCluster:
        """See `NodeSystem`."""
        cluster = super().open(setup)
        handle = cluster.handle
        events: list[NodeEvent] = []
        self.runs.append((setup, events))

        def record(event: NodeEvent) -> Reaction:
            events.append(event)
            return handle(event)

        cluster.handle = record  # type: ignore[method-assign]
        return cluster


def bare_loop(command: Sequence[str], questions: Sequence[dict[str, Any]]) -> None:
    """Write a line, read a line, and put its messages into inboxes. It checks nothing."""
    inboxes = defaultdict(list)
    with SupervisedProcess(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdin
        assert process.stdout
        for question in questions:
            process.stdin.write(f"{json.dumps(question)}\n".encode())
            process.stdin.flush()
            for sent in json.loads(process.stdout.readline()).get("send") or ():
                inboxes[sent.get("to")].append(sent)
            if question["type"] == "reset":
                inboxes.clear()


def clusters_alone(command: Sequence[str], runs: RecordedRuns) -> None:
    """Hand the events to Quorate's clusters, with their time limits and checks of each answer."""
    with Program(command) as program:
        for setup, events in runs:
            with closing(program.open(setup)) as cluster:
                for event in events:
                    cluster.handle(event)


def _timed(work: Callable[[], None]) -> ElapsedTime:
    clock = time.perf_counter()
    processor = sum(os.times()[:4])
    work()
    return ElapsedTime(time.perf_counter() - clock, sum(os.times()[:4]) - processor)


def main(words: Sequence[str] | None = None) -> None:
    """Print the medians of some rounds, in each of which the three ways take turns."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", nargs="*", default=["node", str(RAFT)])
    parser.add_argument("--runs", type=int, default=RUNS)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args(words)
    guides = guides_of("raft", searches=False)

    def campaign(program: Program) -> None:
        with tester_of("raft", program) as tester:
            result = run_campaign(tester, guides, runs=options.runs)
        assert result.is_deterministic, "the same events need a program that repeats its runs"

    with scratch_folder() as folder:
        recording = RecordingProgram(options.command, folder / "input")
        campaign(recording)
        questions = list(map(json.loads, (folder / "input").read_bytes().splitlines()))
    ways = {
        "bare loop": lambda: bare_loop(options.command, questions),
        "Quorate's pipe": lambda: clusters_alone(options.command, recording.runs),
        "whole campaign": lambda: campaign(Program(options.command)),
    }
    gc.freeze()  # The recording would slow down every collection.
    rounds = [{name: _timed(work) for name, work in ways.items()} for _ in range(options.rounds)]
    gc.unfreeze()
    _print_table(sum(len(events) for _, events in recording.runs), rounds)


def _print_table(events: int, rounds: Sequence[dict[str, ElapsedTime]]) -> None:
    print(f"| {events:,} events | a second | a processor second |\n| --- | --- | --- |")
    for name in rounds[0]:
        cells = []
        for kind in ElapsedTime._fields:
            seconds = median(getattr(times[name], kind) for times in rounds)
            bare = median(getattr(times["bare loop"], kind) for times in rounds)
            cells.append(f"{events / seconds:,.0f} ({bare / seconds:.0%})")
        print(f"| {name} | {' | '.join(cells)} |")


if __name__ == "__main__":
    main()
