"""Code has a history that its spec lacks, and no claim breaks in its state in silence."""

# ruff: noqa: RUF012

from __future__ import annotations

import asyncio
from dataclasses import dataclass

import pytest

from quorate.checkers.code.conformance import CoverageGoal, conform
from quorate.checkers.code.conformance.guards.tester import GuardTester
from quorate.checkers.code.conformance.inputs import ConformanceOptions, explore
from quorate.checkers.code.roles.explored import ExploredRoles
from quorate.harness import Control, StepRefused
from quorate.harness.assumptions import Assumptions
from quorate.harness.lockstep.timeouts import StopReason
from quorate.language import Node, Nodes, Spec, crash, instantiate, invariant, request, require
from quorate.support.limits import NO_DEADLINE
from quorate.tests.depth import when_deep

from .test_guards import (
    SHIPPED,
    Careless,
    Journal,
    Orders,
    Server,
    Shop,
    attached,
    doubts,
    run,
    variant,
    verdicts,
    with_guards,
)

__all__ = ["with_guards"]


class Acks(Spec):
    replicas: Nodes
    acked: set[Node] = set()
    done: bool = False
    told: bool = False

    @request
    def ack(self, replica: Node) -> None:
        self.acked.add(replica)

    @request
    def finish(self) -> None:
        require(len(self.acked) == len(self.replicas))
        self.done = True

    @request
    def tell(self) -> None:
        self.told = self.done

    @invariant
    def everywhere(self) -> bool:
        return not self.told or len(self.acked) == len(self.replicas)


class Counter(Server):
    hidden = ("count",)
    enough = 3

    def __init__(self):
        self.acked = set()
        self.count = 0
        self.done = self.told = False

    def ack(self, replica):
        self.acked.add(replica)
        self.count += 1

    def finish(self):
        self.done |= len(self.acked) == 3 or self.count == self.enough

    def tell(self):
        self.told = self.done


def guard_tester(session, spec=Acks, parameters=None, seed=0):
    instance = instantiate(spec, {"replicas": 3} if parameters is None else parameters)
    graph = explore(instance, None, None).graph
    options = ConformanceOptions(
        CoverageGoal.EDGES, (), False, None, 1, None, None, 10, len, seed=seed
    )
    adapter = attached(session)
    return GuardTester(
        ExploredRoles(graph, Assumptions.of(adapter)), adapter, options, None, 15_000
    )


def finding(tester):
    tester.run(NO_DEADLINE)
    (group,) = tester.coverage().findings
    return [label.action for label in group.trace.labels]


def broken(result):
    found = (x for x in result.omissions(beyond=False) if "was false" in x.subject)
    return [doubt.subject.split()[0] for doubt in found if doubt.is_doubt]


@pytest.mark.slow
@pytest.mark.parametrize("seed", [0, *when_deep(*range(1, 10))])
@pytest.mark.parametrize("enough", [3, 9])
def test_a_step_that_is_counted_again_is_found_and_shrunk(enough, seed):
    tester = guard_tester(variant(Counter, enough=enough), seed=seed)
    assert finding(tester) == [*["ack"] * enough, "finish", "tell"]


def test_allowed_steps_that_break_a_claim_after_a_loop_are_a_divergence():
    def ack(self, replica):
        Counter.ack(self, replica)
        self.told |= self.count == 9

    tester = guard_tester(variant(Counter, ack=ack, enough=-1))
    assert finding(tester) == ["ack"] * 9
    assert tester.coverage().findings[0].doubt is None


def test_a_difference_after_a_loop_is_named():
    def ack(self, replica):
        Counter.ack(self, replica)
        self.done |= self.count == 9

    tester = guard_tester(variant(Counter, ack=ack, enough=-1))
    tester.run(NO_DEADLINE)
    assert tester.coverage().omissions[0].subject == "the code differs from the spec in ack"


class Voucher(Spec):
    paid: int = 0
    is_locked: bool = False
    has_crashed: bool = False

    @crash
    def reboot(self) -> None:
        require(not self.has_crashed)
        self.has_crashed = True

    @request
    def toggle(self) -> None:
        self.is_locked = not self.is_locked

    @request
    def redeem(self) -> None:
        require(self.paid == 0)
        self.paid += 1

    @invariant
    def once(self) -> bool:
        return self.paid <= 1


class Till(Server):
    hidden = ("since",)

    def __init__(self):
        self.paid = 0
        self.is_locked = self.has_crashed = False
        self.since = []

    def reboot(self):
        self.has_crashed = True
        self.since.append("reboot")

    def toggle(self):
        self.is_locked = not self.is_locked
        self.since.append("toggle")

    def redeem(self):
        if not self.paid or self.since == self.forgets_after:
            self.paid += 1
            self.since = []


@pytest.mark.slow
@pytest.mark.parametrize("steps", [["reboot"], ["toggle"] * 2, ["toggle"] * 12])
def test_a_guard_is_asked_for_on_other_ways_and_after_cycles(steps):
    tester = guard_tester(variant(Till, forgets_after=steps), Voucher, {})
    assert finding(tester)[-len(steps) - 2 :] == ["redeem", *steps, "redeem"]


def test_an_interruption_keeps_a_finding(monkeypatch):
    drive = GuardTester._drive
    monkeypatch.setattr(GuardTester, "_drive", lambda *x: drive(*x) and StopReason.INTERRUPTED)
    tester = guard_tester(Counter)
    with pytest.raises(KeyboardInterrupt):
        tester.run(NO_DEADLINE)
    assert tester.coverage().findings


@pytest.mark.slow
def test_a_violation_that_does_not_repeat_is_a_doubt():
    once = iter([True])

    def may_trim(self, segment):
        return segment in self.shipped or next(once, False)

    (guard,) = run(variant(may_trim=may_trim)).guards
    assert guard.because == "nothing_lost broke in only one of two runs"


@pytest.mark.slow
@pytest.mark.parametrize(
    "options", [{"stages": ["guards"]}, {"beyond": True, "stages": ["transitions"]}]
)
def test_a_claim_that_breaks_in_a_partial_refusal_is_named(options):
    def trim(self, segment):
        self.local.discard(segment)
        if segment not in self.shipped:
            raise variant(StepRefused, partly=True)("too late")

    instance = instantiate(Journal, {"segments": 1})
    result = conform(instance, attached(variant(trim=trim)), **options)
    assert broken(result) == ["nothing_lost"]


class KeptOrders(Orders):
    @invariant
    def none_lost(self) -> bool:
        return len(self.placed) <= len(self.packed) + len(self.network)


def test_a_claim_that_breaks_by_a_discarded_message_is_named():
    def pack(self, message):
        Shop.pack(self, message)
        self.network.discard(message)

    assert broken(run(variant(Shop, pack=pack), KeptOrders, {"items": 1})) == ["none_lost"]


@pytest.mark.slow
@pytest.mark.parametrize("trusted", [(), (SHIPPED,)])
def test_a_claim_that_breaks_in_a_skipped_overlap_is_named(trusted, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "schedules=100")

    async def apply(self, label, before, after):
        await asyncio.sleep(0)
        Server.apply(self, label, before, after)

    session = variant(Careless, apply=apply)
    adapter = attached(session, Control.SCHEDULED, trusted=trusted, concurrent=True)
    result = conform(instantiate(Journal, {"segments": 1}), adapter, stages=["overlaps"])
    assert broken(result) == ([] if trusted else ["nothing_lost"])


@dataclass(frozen=True)
class Grant:
    to: Node


class Owner(Spec):
    regions: Nodes
    home: Node | None = None
    grants: set[Grant] = set()

    @request
    def assign(self, region: Node) -> None:
        self.home = region

    @request
    def grant(self) -> None:
        require(self.home is not None)
        self.grants.add(Grant(self.home))

    @invariant
    def few(self) -> bool:
        return len(self.grants) <= 1


class Placer(Server):
    is_careless = False

    def __init__(self):
        self.home = None
        self.grants = set()

    def assign(self, region):
        self.home = region

    def grant(self):
        if self.home is not None or self.is_careless:
            self.grants.add(Grant(self.home))


def test_a_guard_may_keep_a_value_of_another_type_out():
    result = run(Placer, Owner, {"regions": 1})
    assert verdicts(result) == {"grant: self.home is not None": "kept"}
    assert not doubts(result)
    (group,) = run(variant(Placer, is_careless=True), Owner, {"regions": 1}).groups
    assert group.trace.meta.forbidden.action == "grant"


class Quorum(Spec):
    replicas: Nodes
    acked: set[Node] = set()
    done: bool = False

    @request
    def ack(self, replica: Node) -> None:
        self.acked.add(replica)
        self.done = len(self.acked) == len(self.replicas)

    @invariant
    def everywhere(self) -> bool:
        return not self.done or len(self.acked) == len(self.replicas)


def test_a_claim_that_breaks_beyond_a_fixed_size_is_named(monkeypatch):
    def ack(self, replica):
        self.acked.add(replica)
        self.done = len(self.acked) >= 2

    monkeypatch.setenv("QUORATE_COUNTS", "runs=4")
    adapter = attached(variant(Counter, ack=ack, hidden=("count", "told")))
    result = conform(instantiate(Quorum, {"replicas": 2}), adapter, stages=["larger"])
    assert result.agreement.value == "conforms"
    assert broken(result) == ["everywhere"]
