"""Proofs for any size: what the manifests call inductive is proved, and a flaw breaks the proof."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator, Mapping
from enum import IntEnum
from typing import Any

import pytest

from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import from_manifest, manifests
from quorate.api.running.instances import build
from quorate.checkers.result import CheckResult, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic.prove import examples
from quorate.checkers.specs.symbolic.prove.engine import prove
from quorate.checkers.specs.symbolic.prove.generalizing import SizeDependentSpec, generalize_sizes
from quorate.language import (
    Instance,
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    each,
    empty,
    flaw,
    instantiate,
    invariant,
    parameter,
    require,
)
from quorate.language.ir.nodes import If, Require, Stmt
from quorate.support.errors import UsageError
from quorate.tests.depth import by_depth, sample, when_deep

pytestmark = pytest.mark.slow

PROVED = (
    "transaction-commit",
    "two-phase-commit",
    "voting",
    "paxos",
    "raft-election",
    "ring-leader-election",
    "lock-service",
    "distributed-lock",
)
FLAWS = [
    ("transaction-commit", "abort_after_yes", "decide_abort"),
    ("transaction-commit", "heuristic_commit", "decide_commit"),
    ("two-phase-commit", "abort_after_yes", "choose_to_abort"),
    ("two-phase-commit", "missing_vote", "tm_commit"),
    ("voting", "ignore_reported", "vote_for"),
    ("voting", "ballot_reuse", "vote_for"),
    ("raft-election", "vote_not_persisted", "restart_server"),
    ("raft-election", "vote_not_recorded", "vote"),
    ("raft-election", "stale_vote_reply_accepted", "become_leader"),
    ("raft-election", "majority_half", "become_leader"),
    ("ring-leader-election", "duplicate_ids", "number_processes"),
    ("ring-leader-election", "no_comparison", "pass_on"),
    ("distributed-lock", "accepts_old_epoch", "accept"),
    ("distributed-lock", "keeps_lock", "grant"),
    ("distributed-lock", "reuses_epoch", "grant"),
]


def named(name: str) -> Model:
    return from_manifest(manifests()[name])


def proved(
    model: Model, flaws: tuple[str, ...] = (), parameters: Mapping[str, Any] | None = None
) -> CheckResult:
    """A proof that begins with the first instance, or with one of other parameters."""
    parameters = parameters or model.instances[0].parameters

    def resized(sizes: Mapping[str, Any]) -> Instance:
        return build(model, {**parameters, **sizes}, flaws)

    return prove(resized({}), resized, properties=model.inductive)


def broken(result: CheckResult) -> set[str]:
    return {one.action for one in result.proof.obligations if one.answer != "proved"}


@pytest.mark.parametrize("name", sample(PROVED, 2))
def test_what_is_called_inductive_is_proved_for_any_size(name: str) -> None:
    result = proved(named(name))
    assert result.verdict is Verdict.HOLDS, result.reason
    assert {one.answer for one in result.proof.obligations} == {"proved"}
    assert all(length > 0 for length in result.claims.witnesses.values())


@pytest.mark.parametrize(("name", "flaw", "step"), by_depth([FLAWS[0], FLAWS[3]], FLAWS))
def test_a_flaw_breaks_the_proof_at_its_action(name: str, flaw: str, step: str) -> None:
    result = proved(named(name), (flaw,))
    assert result.verdict is not Verdict.HOLDS
    assert step in broken(result)


@pytest.mark.parametrize(
    ("name", "step", "conjunct"),
    [
        ("P06-accept-without-check", "phase_2b", "promises-are-kept"),
        *when_deep(
            ("P04-ignore-reported", "phase_2a", "no-other-is-choosable"),
            ("P05-adopt-any", "phase_2a", "no-other-is-choosable"),
            ("P05-adopt-any-two-ballots-is-clean", "phase_2a", "no-other-is-choosable"),
            ("P15-quorum-half", "phase_2b", "Agreement"),
        ),
    ],
)
def test_a_flaw_of_paxos_breaks_the_proof_at_its_action(
    name: str, step: str, conjunct: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also where the instance is too small to show it: the proof is about any number of ballots."""
    monkeypatch.setattr(examples, "SECONDS", 600)  # the machine's speed must not matter
    model = named("paxos")
    entry = model.instance(name)
    result = proved(model, entry.flaws, entry.parameters)
    assert result.verdict is Verdict.VIOLATED
    (trace, *_) = (one.trace for one in result.violations)
    assert (trace.meta.parameters == entry.parameters) is (entry.expected == "violated")
    failed = {
        (one.action, one.property) for one in result.proof.obligations if one.answer == "failed"
    }
    assert (step, conjunct) in failed
    assert {action for action, _ in failed} == {step}


# --- Without a guard: what is proved is so, and what is not so is not proved ---


def guards(body: tuple[Stmt, ...]) -> int:
    return sum(
        1
        if isinstance(s, Require)
        else guards(s.then) + guards(s.orelse)
        if isinstance(s, If)
        else 0
        for s in body
    )


def without(body: tuple[Stmt, ...], left: Iterator[bool]) -> tuple[Stmt, ...]:
    """The body without the guards for which `left` says so."""
    found: list[Stmt] = []
    for stmt in body:
        if isinstance(stmt, Require) and next(left):
            continue
        if isinstance(stmt, If):
            then = without(stmt.then, left)
            orelse = without(stmt.orelse, left)
            stmt = dataclasses.replace(stmt, then=then, orelse=orelse)
        found.append(stmt)
    return tuple(found)


def unguarded(instance: Instance, place: int, guard: int) -> Instance:
    """An instance whose action at `place` lacks one of its guards."""
    actions = list(instance.ir.actions)
    old = actions[place]
    count = guards(old.body)
    body = without(old.body, iter([number == guard for number in range(count)]))
    actions[place] = dataclasses.replace(old, body=body)
    ir = dataclasses.replace(instance.ir, actions=tuple(actions), refinements=())
    return dataclasses.replace(instance, ir=ir, _reference=None)


@pytest.mark.parametrize(
    "name",
    [
        "two-phase-commit",
        *when_deep("distributed-lock", "ring-leader-election"),
    ],
)
def test_a_proof_and_a_search_never_contradict_each_other(name: str) -> None:
    model = named(name)
    parameters = model.instances[0].parameters
    whole = build(model, parameters, ())
    for place, old in sample(enumerate(whole.ir.actions), 2):
        for guard in range(guards(old.body)):

            def resized(
                sizes: Mapping[str, Any], place: int = place, guard: int = guard
            ) -> Instance:
                return unguarded(build(model, {**parameters, **sizes}, ()), place, guard)

            result = prove(resized({}), resized, properties=model.inductive)
            searched = explore(resized({}), properties=model.inductive)
            if not broken(result):
                assert searched.verdict is Verdict.HOLDS, (old.name, guard)
            else:
                assert searched.verdict is Verdict.VIOLATED, (old.name, guard)


# --- Members that have an order ---


class Trust(IntEnum):
    """A level of trust."""

    NONE = 0
    SOME = 5
    FULL = 7


class Guests(Spec):
    """Nobody sees more than the trust in them allows."""

    guests: Nodes
    careless: bool = flaw("trust is lost, and what was seen is not")
    trust: Map[Node, Trust] = each(Trust.NONE)
    seen: Map[Node, Trust] = each(Trust.NONE)

    @action
    def earn(self, guest: Node, trust: Trust) -> None:
        """Trust grows."""
        require(trust > self.trust[guest])
        self.trust[guest] = trust

    @action
    def look(self, guest: Node, secret: Trust) -> None:
        """A guest looks at something."""
        require(secret <= self.trust[guest])
        self.seen[guest] = secret

    @action
    def lose(self, guest: Node) -> None:
        """Trust is lost."""
        require(self.careless and self.trust[guest] >= Trust.SOME)
        self.trust[guest] = Trust.SOME

    @invariant
    def discreet(self) -> bool:
        """Nobody has seen too much."""
        return all(self.seen[guest] <= self.trust[guest] for guest in self.guests)


def test_members_are_ordered_for_any_size() -> None:
    def resized(sizes: Mapping[str, Any]) -> Instance:
        return instantiate(Guests, {"guests": 2, **sizes})

    def flawed(sizes: Mapping[str, Any]) -> Instance:
        return instantiate(Guests, {"guests": 2, **sizes}, ("careless",))

    assert prove(resized({}), resized, properties=["discreet"]).verdict is Verdict.HOLDS
    (broken_one,) = broken(prove(flawed({}), flawed, properties=["discreet"]))
    assert broken_one == "lose"


# --- What cannot be proved is said ---


class Seats(Spec):
    """Guests take seats; there are as many as guests."""

    guests: Nodes
    seats: int = parameter(3, at_least=1, at_most=9)

    seated: Set[Node] = empty()

    @action
    def sit(self, guest: Node) -> None:
        """A guest sits down."""
        require(len(self.seated) < self.seats)
        self.seated.add(guest)

    @invariant
    def few(self) -> bool:
        """There is a seat for everybody who sits."""
        return len(self.seated) <= self.seats


def test_counting_is_refused_with_its_place() -> None:
    def resized(sizes: Mapping[str, Any]) -> Instance:
        return instantiate(Seats, {"guests": 3, "seats": 7, **sizes})

    with pytest.raises((UsageError, SizeDependentSpec), match=r"seats|how many elements"):
        prove(resized({}), resized, properties=["few"])


@pytest.mark.parametrize("ballots", [1, 8])
def test_a_spec_is_compared_with_itself_in_sizes_that_it_allows(ballots: int) -> None:
    """There are at most eight ballots; and of a single one the front end knows which it is."""
    model = named("paxos")

    def resized(sizes: Mapping[str, Any]) -> Instance:
        return build(model, {"acceptors": 3, "values": 2, "ballots": ballots, **sizes}, ())

    found = generalize_sizes(resized({}), resized)
    assert (found.nodes, found.ordered) == (("acceptors", "values"), ("ballots",))


def test_a_property_that_is_no_invariant_is_refused() -> None:
    model = named("two-phase-commit")

    def resized(sizes: Mapping[str, Any]) -> Instance:
        return build(model, {"rms": 3, **sizes}, ())

    with pytest.raises(UsageError, match="proves invariants, and all-commit is not one"):
        prove(resized({}), resized, properties=["all-commit"])
