"""Claims wait for a busy node, and neither its half-done nor its unseen states raise an alarm."""

from collections import Counter as Counted
from dataclasses import replace
from itertools import pairwise
from random import Random

import pytest

from quorate.checkers.code.nodes.campaign import NodeTester, repeat_schedule, run_campaign
from quorate.checkers.code.nodes.results import NodeResult
from quorate.harness.nodes import PlainNode, simulator
from quorate.harness.nodes.events import EventKind, Request
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.nodes.schedule import NodeStep
from quorate.harness.nodes.simulator import SLOW_WORK, FaultMix, NodeSimulator
from quorate.harness.simulation.faults import NO_FAULTS
from quorate.harness.simulation.session import LINEARIZABLE
from quorate.language import (
    Map,
    Node,
    Nodes,
    Set,
    derives,
    durable,
    each,
    invariant,
    recovers,
    request,
)
from quorate.language.cpython_fallback import under_cpython
from quorate.models.environment import CrashRestart
from quorate.support.errors import UsageError
from quorate.support.limits import NO_DEADLINE
from quorate.traces.partial_states import IGNORE

pytestmark = pytest.mark.slow


class Announcements(CrashRestart):
    replicas: Nodes
    count: Map[Node, int] = durable(each(0))
    double: Map[Node, int] = durable(each(0))
    heard: Map[Node, int] = durable(each(0))
    counted: Set[int] = durable({0})

    @request
    def add(self, replica: Node) -> None:
        self.count[replica] += 1
        self.double[replica] += 2
        self.counted.add(self.count[replica])

    @derives("counted")
    def counts_so_far(self) -> None:
        for replica in self.replicas:
            self.counted.add(self.count[replica])

    @invariant
    def doubled(self) -> bool:
        return all(self.double[replica] == 2 * self.count[replica] for replica in self.replicas)

    @invariant
    def heard_what_was_counted(self) -> bool:
        return all(self.heard[replica] in self.counted for replica in self.replicas)


class Counter(PlainNode):
    """The first replica serves one request at a time, and announces each count that it saves."""

    def start(self):
        self.count = self.stored or 0
        self.double = 2 * self.count
        self.heard = 0
        self.waiting = []

    def request(self, request):
        if self.number == 1:
            self.waiting.append(request)
            if len(self.waiting) == 1:
                self.serve()

    def serve(self):
        self.count += self.waiting[0].action != "read"
        if "answers_early" in self.flaws:
            self.waiting[0].answer(self.count)
        self.work(self.saved)

    def saved(self):
        self.store(self.count)
        self.double = 2 * self.count
        self.send(self.peers[0], self.count)
        self.waiting.pop(0).answer(self.count)
        if self.waiting:
            self.serve()

    def receive(self, sender, count):
        self.heard = count + 100 * ("mishears" in self.flaws)

    def state(self):
        return {"count": self.count, "double": self.double, "heard": self.heard}


class Racy(Counter):
    def request(self, request):
        if self.number == 1:
            count = self.count + (request.action != "read")
            self.work(lambda: self.keep(count, request))

    def keep(self, count, request):
        self.count = count
        self.double = 2 * count
        self.store(count)
        request.answer(count)


class Hasty(Counter):
    """It takes note of its peer's answer, even if its own write has not ended."""

    def serve(self):
        self.send(self.peers[0], "question")
        super().serve()

    def receive(self, sender, message):
        if message == "question":
            self.send(sender, "answer")
        elif message == "answer":
            self.heard = self.count


def attached(node_class, *flaws, **options):
    instance = under_cpython(Announcements, {"replicas": 2}, (), ())
    return NodeTester(
        instance, node_class.system(), NodeOptions(answers="counter", **options), flaws
    )


def test_a_right_node_passes():
    result = run_campaign(attached(Counter), {}, runs=60)
    assert not result.failures
    assert result.coverage.judged == ("doubled", "heard_what_was_counted")
    assert result.happened[SLOW_WORK] > 60
    assert result.is_deterministic


@pytest.mark.parametrize(
    ("node_class", "flaw", "name"),
    [
        (Racy, "", LINEARIZABLE),
        (Counter, "answers_early", LINEARIZABLE),
        (Counter, "mishears", "heard_what_was_counted"),
    ],
)
def test_a_wrong_node_fails_again_in_its_shrunk_run(node_class, flaw, name):
    tester = attached(node_class, flaw)
    (failure,) = run_campaign(tester, {}, runs=100, stops_at_first=True).failures
    assert (failure.name, len(failure.schedule.steps) <= 8) == (name, True)
    (again,) = repeat_schedule(tester, failure.schedule, name).failures
    assert again.history == failure.history


def test_crashes_are_aimed_at_changes_during_work(monkeypatch):
    monkeypatch.setattr(simulator, "_AIMED_AT_WORK", 0)
    tester = attached(Hasty)
    mix = FaultMix(faults=replace(NO_FAULTS, crash=1e-9), requests=8)  # Only aimed ones happen.
    hits = 0
    for seed in range(40):
        with tester.running(seed) as run:
            NodeSimulator(run, tester.world, mix, Random(seed), Counted()).disturb(100, bool)
        for first, second in pairwise(recorded.event for recorded in run.history):
            is_at_once = second.kind is EventKind.CRASH and second.now == first.now
            hits += first.message == "answer" and is_at_once
    assert hits


@pytest.mark.parametrize("options", [{"slow_work": False}, {"needs": ("bounded_delay",)}])
def test_some_options_keep_work_quick(options):
    result = run_campaign(attached(Racy, **options), {}, runs=20)
    assert (result.failures, result.happened[SLOW_WORK]) == ([], 0)
    assert result.answers


def test_work_without_end_gets_a_message():
    class Restless(Counter):
        def start(self):
            super().start()
            self.work(self.start)

    with pytest.raises(UsageError, match="never rests"):
        run_campaign(attached(Restless), {}, runs=1)


class Saving(Announcements):
    @recovers
    def has_counted(self, after: "Saving") -> bool:
        return any(after.count.values())


class Saver(Counter):
    """The end of its only write changes nothing that it reports."""

    def request(self, request):
        self.count = 1
        self.double = 2
        self.work(lambda: self.store(1))


def test_progress_shows_when_the_last_work_ends():
    instance = under_cpython(Saving, {"replicas": 1}, (), ())
    tester = NodeTester(instance, Saver.system(), NodeOptions(timeout=100))
    with tester.running(0) as run:
        run.take(NodeStep(EventKind.REQUEST, "replica1", request=Request(1, "add", {}), slow=50))
        assert tester.settle(run, NodeResult(), NO_DEADLINE) is None
        assert len(run.steps) < 10


class Secretive(Counter):
    """Its count is unknown during a write, and what it hears then was never counted."""

    def request(self, request):
        self.count = IGNORE
        self.work(self.saved)

    def saved(self):
        self.count = 0
        self.heard = 100


def test_a_broken_claim_that_half_done_states_hide_is_named():
    result = run_campaign(attached(Secretive), {}, runs=2)
    assert "heard_what_was_counted" not in result.coverage.judged
    assert "busy" in result.coverage.undefined["heard_what_was_counted"]
