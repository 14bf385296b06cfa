"""A run that cannot fail the code still ends in the judge, or else its steps are named."""

import asyncio
from contextlib import nullcontext

import pytest

from quorate.checkers.code.conformance import conform
from quorate.checkers.code.conformance.overlaps.search import OverlapTester
from quorate.checkers.code.conformance.runner.cases import OverlapCase
from quorate.harness import Control, Host, StepRefused, outside
from quorate.language import Spec, crash, invariant, request, require, step_property
from quorate.language.cpython_fallback import under_cpython
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once

from ..guards.test_guard_histories import broken
from ..guards.test_guards import attached, variant

__all__ = ["intercepted_once"]


@pytest.fixture(autouse=True)
def few_runs(monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "crashes=30,schedules=20")


class Books(Spec):
    debit: int = 0
    credit: int = 0

    @request
    def book(self) -> None:
        require(self.debit < 2)
        self.debit += 1
        self.credit += 1

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def balanced(self) -> bool:
        return self.debit == self.credit


class Clerk:
    def __init__(self, disk):
        self.disk = disk
        self.lock = asyncio.Lock()

    async def book(self):
        if self.lock.locked():
            self.when_busy()
        async with self.lock:
            if self.disk["debit"] >= 2:
                return self.when_full()
            await asyncio.sleep(0.01)
            await self.write()
            return await asyncio.sleep(0.01)

    async def write(self):
        self.disk["debit"] += 1
        self.disk["credit"] += 1

    def when_busy(self): ...

    def when_full(self): ...


class Office:
    has_host = True

    def __init__(self):
        self.disk = {"debit": 0, "credit": 0}
        self.clerk = self.code(self.disk)

    async def apply(self, label, before, after):
        if label.action == "reboot":
            if self.has_host:
                Host("office").crash()
            self.clerk = self.code(self.disk)
            return
        with Host("office") if self.has_host else nullcontext():
            await self.clerk.book()

    def project(self):
        return dict(self.disk)

    def close(self): ...


def adapter_of(*, has_host=True, **methods):
    session = variant(Office, code=variant(Clerk, **methods), has_host=has_host)
    return attached(session, Control.SCHEDULED, concurrent=True)


def passed(spec=Books, stage="crashes", **changes):
    result = conform(under_cpython(spec, {}), adapter_of(**changes), stages=[stage])
    assert not result.divergences
    return result


def named(result, kind="UNJUDGED_STATE"):
    return [omission.subject for omission in result.left_out if omission.kind.name == kind]


@pytest.mark.slow
@pytest.mark.parametrize("damage", [0, 1])
@pytest.mark.parametrize("refuses", [False, True])
def test_a_crash_is_judged_although_the_second_step_waits_or_is_refused(refuses, damage):
    def when_busy(self):
        self.disk["credit"] -= 5 * damage
        if refuses:
            raise StepRefused("busy")

    result = passed(when_busy=when_busy)
    assert broken(result) == ["balanced"] * damage
    assert bool(named(result)) == bool(damage)


@pytest.mark.slow
def test_a_void_crash_of_a_guessed_node_is_only_named():
    result = passed(when_busy=lambda self: self.disk.update(credit=-5), has_host=False)
    assert (broken(result), named(result)) == ([], ["book", "reboot"])


@pytest.mark.slow
def test_a_void_crash_whose_recovery_fails_is_named():
    def recover(self, disk):
        Clerk.__init__(self, disk)
        assert not disk.pop("is_dirty", False)

    result = passed(when_busy=lambda self: self.disk.update(is_dirty=True), __init__=recover)
    assert named(result) == ["book", "reboot"]


class CrashesOnlyAtFirst(Books):
    @crash
    def reboot(self) -> None:
        require(self.credit == 0)


async def in_two_writes(self):
    self.disk["debit"] += 1
    await asyncio.sleep(0.01)
    self.disk["credit"] += 1


@pytest.mark.slow
@pytest.mark.parametrize(("write", "doubts"), [(Clerk.write, []), (in_two_writes, ["book"])])
def test_a_step_is_struck_although_no_crash_can_follow_it(write, doubts):
    result = passed(CrashesOnlyAtFirst, write=write)
    assert named(result, "UNJUDGED_FAULT") == doubts
    assert bool(broken(result)) == bool(named(result)) == bool(doubts)
    assert all(x.is_doubt for x in result.left_out if x.kind.name == "UNJUDGED_FAULT")


class Register(Spec):
    debit: int = 0
    credit: int = 0

    @request
    def book(self) -> None:
        self.debit = 1

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def booked_once(self) -> bool:
        return self.debit < 2


@pytest.mark.slow
@pytest.mark.parametrize("answers_early", [False, True])
def test_a_lost_write_that_a_second_request_has_confirmed_is_named(answers_early):
    async def book(self):
        if not (answers_early and self.lock.locked()):
            async with self.lock if answers_early else nullcontext():
                await asyncio.sleep(0.01)
                self.disk["debit"] = 1

    doubts = [x for x in passed(Register, book=book).left_out if x.kind.name == "EXCUSED_WRITE"]
    assert [(x.subject, x.is_doubt) for x in doubts] == [("`debit` in book", True)] * answers_early


class GrowingBooks(Books):
    @step_property
    def grows(self, after) -> bool:
        return self.debit <= after.debit


@pytest.mark.slow
@pytest.mark.parametrize(("amounts", "claims"), [((-1, 1), ["grows"]), ((1, 2), [])])
def test_the_way_to_a_case_with_random_delays_is_judged(amounts, claims):
    assert broken_on_the_way(amounts) == claims


@pytest.mark.slow
@pytest.mark.parametrize(
    ("amounts", "claims"), [((5, 4), ["grows"]), ((5, 2), ["grows"]), ((5, 6), [])]
)
def test_an_action_property_starts_from_the_state_of_the_code(amounts, claims):
    assert broken_on_the_way(amounts) == claims


@pytest.mark.parametrize(("amounts", "subjects"), [((1, None), ["book"]), ((1, 2), [])])
def test_a_step_after_which_a_claim_has_no_value_is_named(amounts, subjects):
    assert [limit.subject for limit in record_of_way(amounts).limits()] == subjects


def broken_on_the_way(amounts):
    return list(record_of_way(amounts).broken_claims())


def record_of_way(amounts):
    async def book(self):
        amount = amounts[bool(self.disk["debit"])]
        self.disk.update(debit=amount, credit=amount)

    instance = under_cpython(GrowingBooks, {})
    tester = OverlapTester(instance, adapter_of(book=book), ())
    (start,) = instance.evaluator().initial_states()
    labels, states = zip(
        *tester._paths.taken(start, tester._paths.walk(start, ["book"], 2)), strict=True
    )
    with outside.recording() as record:
        tester._apart(tester._fair, OverlapCase((start, *states), labels, (labels[:1],)))
    return record
