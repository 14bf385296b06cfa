"""Deadlocks and waits at the bounds of a model, and progress through a refinement."""

from __future__ import annotations

from enum import Enum
from typing import Annotated

import pytest

from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import resolve_settings
from quorate.checkers.result import PropertyVerdict, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic import bmc
from quorate.language import (
    Node,
    Nodes,
    Set,
    Spec,
    action,
    always_possible,
    between,
    constraint,
    crash,
    empty,
    eventually_always,
    instantiate,
    leads_to,
    parameter,
    refines,
    request,
    require,
    weak_fairness,
    within,
)
from quorate.language.declare.temporal import left_out_of
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.bounds import without_bounds
from quorate.language.ir.verifier import verify
from quorate.tests.reference_progress import Answer, Runs
from quorate.tests.reference_search import reference_search


class Ticks(Spec):
    """Counts up to `end`, where it stops and waits in vain. The model ends at 2."""

    by_within: bool = parameter(False)
    end: int = parameter(3)
    n: Annotated[int, between(0, 3)] = 0

    @action
    def tick(self) -> None:
        within(not self.by_within or self.n < 2, "larger numbers")
        require(self.n < self.end)
        self.n += 1

    ticks = weak_fairness(tick)

    @constraint
    def small(self) -> bool:
        return self.by_within or self.n <= 2

    def stopped(self) -> bool:
        return self.n == self.end

    @leads_to(when=stopped)
    def never_told(self) -> bool:
        return False

    @leads_to(when=stopped)
    def told_at_once(self) -> bool:
        return self.n == self.end


@pytest.mark.slow
@pytest.mark.parametrize("by_within", [False, True])
@pytest.mark.parametrize(("end", "stuck"), [(2, True), (3, False)])
def test_both_bounds_agree_about_deadlocks_and_waits(by_within: bool, end: int, stuck: bool):
    instance = instantiate(Ticks, {"by_within": by_within, "end": end})
    for partial_order in (False, True):
        found = explore(instance, properties=[], deadlock=True, partial_order=partial_order)
        assert found.verdict is (Verdict.VIOLATED if stuck else Verdict.HOLDS)
    unbounded = IREvaluator(without_bounds(instance.ir), instance.universe)
    assert len(reference_search(instance.reference(), unbounded=unbounded).deadlocks) == stuck
    if not stuck:
        found = explore(instance)
        assert found.reason.startswith("never_told: the claim starts waiting ")
        assert found.properties["told_at_once"] is PropertyVerdict.HOLDS
        assert Runs(instance).answers() == {"never_told": Answer.CUT, "told_at_once": Answer.HOLDS}


class Rationed(Ticks):
    """The environment need not tick: its bound hides no wait, and past it the type ends."""

    @request
    def tick(self) -> None:
        within(self.n < self.end, "more ticks")
        self.n += 1

    ticks = None

    def stopped(self) -> bool:
        return self.n > self.end


@pytest.mark.parametrize("end", [2, 3])
def test_a_budget_is_no_deadlock_and_begins_no_wait(end: int):
    assert (
        explore(instantiate(Rationed, {"by_within": True, "end": end}), deadlock=True).verdict
        is Verdict.HOLDS
    )


class Shift(Enum):
    DAY = 1
    NIGHT = 2


class Service(Spec):
    users: Nodes
    asked: Set[Node] = empty()
    served: Set[Node] = empty()

    @action
    def ask(self, user: Node) -> None:
        self.asked.add(user)

    @action
    def serve(self, user: Node) -> None:
        require(user in self.asked)
        self.served.add(user)

    serves = weak_fairness(serve, per="user")

    def waits(self, user: Node) -> bool:
        return user in self.asked

    @leads_to(when="waits")
    def answered(self, user: Node, shift: Shift) -> bool:
        return any(one == user for one in self.served)

    @always_possible()
    def all_served(self) -> bool:
        return self.served == self.users


class Desk(Spec):
    """Serves in two steps, without any fairness."""

    clients: Nodes
    stage: dict[Node, int] = {}  # noqa: RUF012

    @action
    def arrive(self, user: Node) -> None:
        self.stage.setdefault(user, 0)

    @action
    def work(self, user: Node) -> None:
        require(self.stage.get(user, 2) < 2)
        self.stage[user] += 1

    @refines(Service)
    def service(self) -> Service:
        served = {user for user in self.stage if self.stage[user] == 2}
        return Service(users=self.clients, asked=set(self.stage), served=served)


class Diligent(Desk):
    works = weak_fairness("work")


class Idle(Desk):
    arrivals = weak_fairness("arrive")


class Branch(Idle):
    """Takes over the claims of what it refines from what that refines."""

    @refines(Diligent)
    def desk(self) -> Diligent:
        return Diligent(clients=self.clients, stage=self.stage)


@pytest.mark.parametrize(
    ("spec", "name", "holds"),
    [
        (Diligent, "service.answered", True),
        (Idle, "service.answered", False),
        (Branch, "desk.service.answered", False),
    ],
)
def test_a_refinement_checks_the_abstract_claims_under_its_own_fairness(spec, name, holds):
    instance = instantiate(spec, {"clients": 2})
    verify(instance.ir)
    found = explore(instance, symmetry=True)
    assert found.properties[name] is (PropertyVerdict.HOLDS if holds else PropertyVerdict.VIOLATED)
    assert Runs(instance).answers()[name] is (Answer.HOLDS if holds else Answer.VIOLATED)
    if spec is Idle:
        assert [one.property for one in bmc.search(instance, max_depth=4).violations] == [name]


def test_asking_for_a_refinement_asks_for_its_claims():
    settings = resolve_settings(
        find(f"{__name__}:Idle"), set_=["clients=2"], properties=["service"]
    )
    assert settings.properties == ("service", "service.answered")


def test_a_refinement_names_what_it_leaves_out():
    rest = "all_served (always possible); serves (fairness)"
    assert left_out_of(Idle, "service") == f"service leaves out of Service: {rest}"
    assert left_out_of(Desk, "service").endswith(
        f": answered (progress: Desk declares no fairness); {rest}"
    )
    assert not instantiate(Desk, {"clients": 1}).ir.properties


class Flap(Spec):
    up: bool = True

    @crash
    def fail(self) -> None:
        self.up = False

    @action
    def toggle(self) -> None:
        self.up = not self.up

    fails = weak_fairness(fail)

    @eventually_always(faults_stop=True)
    def stays_down(self) -> bool:
        return not self.up


def test_a_lasso_explains_fairness_by_the_steps_that_it_shows():
    (found,) = explore(instantiate(Flap)).violations
    assert found.trace.meta.note.splitlines()[2:] == [
        "  fails: step 1, toggle(), has the same effect as fail(), and so counts for it",
        "  faults have stopped: the loop needs none",
    ]
