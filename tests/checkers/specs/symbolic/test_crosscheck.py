"""The explorer has its say about every "holds" of a solver."""

from __future__ import annotations

from typing import Annotated

import pytest

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import PropertyVerdict, Verdict
from quorate.checkers.specs.symbolic import bmc, crosscheck, induction, steps
from quorate.checkers.specs.symbolic.expressions import ExpressionEncoder
from quorate.checkers.specs.symbolic.system import SmtPredicate, SmtTransitionSystem
from quorate.language import (
    Set,
    Spec,
    action,
    at_most,
    between,
    empty,
    instantiate,
    invariant,
    require,
    witness,
)
from quorate.support.limits import LimitReached

engines = pytest.mark.parametrize("engine", [bmc.search, induction.prove])


class Replies(Spec):
    replies: Annotated[Set[int | None], at_most(2)] = empty()

    @action
    def reply(self, late: bool) -> None:
        self.replies.add(None if late else 1)

    @invariant
    def answered(self) -> bool:
        return None not in self.replies

    @invariant
    def positive(self) -> bool:
        return all(one is None or one == 1 for one in self.replies)


class Dropped(Replies):
    @action
    def drop(self) -> None:
        self.replies.remove(1)


@pytest.mark.slow
@engines
def test_a_set_of_optional_ints_can_hold_none(engine):
    (found,) = engine(instantiate(Replies)).violations
    assert (found.property, len(found.trace)) == ("answered", 2)


@pytest.mark.slow
@engines
def test_a_result_says_how_far_the_explorer_agrees(engine):
    found = engine(instantiate(Replies), properties=["positive"])
    assert found.verdict is Verdict.HOLDS
    assert found.assumptions == ("the explorer agrees on all 4 states",)


@pytest.mark.slow
@engines
def test_an_explorer_that_stops_early_does_not_agree_on_all_states(engine, monkeypatch):
    monkeypatch.setattr(crosscheck, "STATES", 1)
    (line,) = engine(instantiate(Replies), properties=["positive"]).assumptions
    assert line.startswith("the explorer agrees on ")
    assert "all" not in line


class Answered(Replies):
    @witness
    def any_reply(self) -> bool:
        return 1 in self.replies


def test_a_witness_that_only_the_explorer_finds_is_an_internal_error(monkeypatch):
    monkeypatch.setattr(SmtTransitionSystem, "predicate", lambda *_: SmtPredicate(False, ()))
    with pytest.raises(InternalDisagreement, match="decides any_reply"):
        bmc.search(instantiate(Answered), properties=["any_reply"])


@pytest.mark.slow
@engines
def test_a_wrong_encoding_is_an_internal_error(engine, monkeypatch):
    monkeypatch.setattr(SmtTransitionSystem, "predicate", lambda *_: SmtPredicate(True, ()))
    with pytest.raises(InternalDisagreement, match="decides answered"):
        engine(instantiate(Replies))


@engines
def test_an_exception_that_only_the_explorer_meets_is_the_verdict(engine, monkeypatch):
    monkeypatch.setattr(ExpressionEncoder, "trap", lambda *_: None)
    found = engine(instantiate(Dropped), properties=["positive"])
    assert (found.verdict, found.reason) == (Verdict.ERROR, "replies has no 1 to remove")
    assert found.properties == {"positive": PropertyVerdict.INCONCLUSIVE}
    assert found.violations[0].trace.meta.trap.label.action == "drop"


class Even(Spec):
    n: Annotated[int, between(0, 9)] = 0

    @action
    def skip(self) -> None:
        require(self.n != 8)
        self.n += 2

    @invariant
    def small(self) -> bool:
        return self.n <= 9

    @invariant
    def not_five(self) -> bool:
        return self.n != 5


def test_a_step_that_may_leave_a_bound_is_shown(monkeypatch):
    monkeypatch.setattr(steps, "REACH_STATES", 2)
    found = induction.prove(instantiate(Even), properties=["small"])
    assert found.verdict is Verdict.INCONCLUSIVE
    assert found.proof.counterexamples[0].message.endswith("need not be reachable:\n  n = 9")


def test_a_failed_induction_keeps_its_step_when_the_time_runs_out(monkeypatch):
    def late(*_):
        raise LimitReached

    monkeypatch.setattr(steps, "_seconds", late)
    found = induction.prove(instantiate(Even), properties=["not_five"])
    assert [one.trace.states for one in found.proof.counterexamples] == [((3,), (5,))]
