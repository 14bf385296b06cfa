"""The outcomes of a program under the reduced search, and under the search that skips nothing."""

import gc
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from functools import partial
from itertools import islice

from quorate.checkers.code.interleaving.enumeration import ChoiceRecorder, ThreadEnumeration
from quorate.checkers.code.interleaving.reduction.enumeration import (
    ReducedEnumeration,
    recorded_run,
)
from quorate.checkers.code.interleaving.running import run
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import AbortKind
from quorate.harness.event_loop.threaded.threads import as_program
from quorate.support.processes import ProcessPool


def in_a_fork(work):
    def prepared(_):
        gc.disable()
        gc.freeze()
        return work()

    (finished,) = ProcessPool().run(prepared, [None])
    return finished.result()


class Outcomes:
    """Runs the `main` of a source, which hands over a function that describes its state."""

    def __init__(self, source, *, lines):
        self.code = compile(source, "/program/generated.py", "exec")
        self.plain = Schedule(lines=lines)
        self.found = set()
        self.runs = 0

    def run(self, chooser, within=nullcontext):
        names = {"__name__": "generated"}
        exec(self.code, names)
        states = []

        @contextmanager
        def observed(loop):
            try:
                with within(loop):
                    yield
            finally:
                with loop.threads.peeking():
                    states.append(repr(names["state"]()))

        found = run(as_program(names["main"]), chooser, patience=5000, limit=100, within=observed)
        assert found.ending is None or found.ending.kind is AbortKind.STUCK, found.ending
        self.found.add((states[0], found.ending and tuple(sorted(found.ending.details))))
        self.runs += 1
        gc.collect(0)
        return replace(found, ending=None)  # Both searches are to go on after a deadlock.

    def reduce(self, most=None):
        """Return True if the search has ended."""
        orders = ReducedEnumeration()
        list(islice(orders.runs(partial(recorded_run, self.run, self.plain)), most))
        assert not orders.obstacle, orders.obstacle
        return orders.is_exhausted

    def enumerate(self, most=None):
        """Return True if the search has ended."""

        def attempt(schedule):
            recorder = ChoiceRecorder(schedule)
            return self.run(recorder), recorder.choices

        orders = ThreadEnumeration(self.plain, bound=1000)
        list(islice(orders.runs(attempt), most))
        return bool(orders.coverage and orders.coverage.is_exhausted)
