"""The state of a node that is down, and the variables that a crash in its restart may change."""

import asyncio

import pytest

from quorate.checkers.code.conformance import conform
from quorate.harness import Control, Host
from quorate.language import Spec, crash, invariant, request, require, restart, within
from quorate.language.cpython_fallback import under_cpython
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once

from ..guards.test_guards import attached, variant

pytestmark = pytest.mark.slow

__all__ = ["intercepted_once"]


@pytest.fixture(autouse=True)
def few_runs(monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "crashes=60")


class Books(Spec):
    debit: int = 0
    credit: int = 0
    filed: int = 0
    is_up: bool = True

    @request
    def book(self) -> None:
        require(self.is_up and not self.debit)
        self.debit = 1
        self.credit = 1

    @crash
    def stop(self) -> None:
        require(self.is_up)
        self.is_up = False

    @restart
    def recover(self) -> None:
        require(not self.is_up)
        self.is_up = True
        self.filed = self.debit

    @invariant
    def balanced(self) -> bool:
        return self.debit == self.credit


class OneCrash(Books):
    has_crashed: bool = False

    @crash
    def stop(self) -> None:
        within(not self.has_crashed)
        self.has_crashed = True
        self.is_up = False


class Clerk:
    def __init__(self, disk):
        self.disk = disk

    async def book(self):
        await asyncio.sleep(0.01)
        self.disk.update(debit=1, credit=1)

    async def recover(self):
        await asyncio.sleep(0.01)
        self.disk.update(credit=self.disk["debit"], filed=self.disk["debit"])


class Office:
    def __init__(self):
        self.disk = {"debit": 0, "credit": 0, "filed": 0}
        self.is_up = True
        self.is_booking = False

    async def apply(self, label, before, after):
        if label.action == "stop":
            Host("office").crash()
            self.is_up = False
            return
        self.is_booking = label.action == "book"
        with Host("office"):
            await getattr(self.code(self.disk), label.action)()
        self.is_up = True
        self.is_booking = False

    def project(self):
        if self.is_shy and self.is_booking and not self.is_up:
            raise OSError("the file is torn")
        return {**self.disk, "is_up": self.is_up}

    def close(self): ...


def named(spec=Books, *, is_shy=False, **methods):
    session = variant(Office, code=variant(Clerk, **methods), is_shy=is_shy)
    adapter = attached(session, Control.SCHEDULED)
    result = conform(under_cpython(spec, {}), adapter, stages=["crashes"])
    assert result.faults.crashes
    assert not result.divergences
    kinds = "UNJUDGED_STATE", "EXCUSED_WRITE", "UNDECIDED_STEP"
    found = (x for x in result.left_out if x.kind.name in kinds)
    return [(x.subject, x.detail, x.is_doubt) for x in found]


def test_atomic_code_has_nothing_named():
    assert named() == []


def test_a_claim_that_is_false_until_the_restart_is_named_but_no_doubt():
    async def book(self):
        self.disk["debit"] = 1
        await asyncio.sleep(0.01)
        self.disk["credit"] = 1

    assert named(book=book) == [("book", "balanced is false until the restart", False)]


def test_an_adapter_need_not_show_a_state_until_the_restart():
    assert named(is_shy=True) == [("stop", "no state could be judged before the restart", False)]


async def in_two_writes(self):
    if self.disk["filed"] == self.disk["debit"]:
        return
    was_cut_off = self.disk["filed"] < 0
    self.disk["filed"] = -1
    await asyncio.sleep(0.01)
    self.disk["filed"] = 0 if was_cut_off else self.disk["debit"]


def test_a_variable_that_a_crash_in_the_restart_loses_is_a_doubt():
    assert named(recover=in_two_writes) == [("`filed` in recover", "", True)]


def test_it_is_only_named_if_the_spec_has_no_second_crash():
    detail = "`filed` was not compared, as the spec has no second crash"
    assert named(OneCrash, recover=in_two_writes) == [("recover", detail, False)]


class Counting(Books):
    @restart
    def recover(self) -> None:
        require(not self.is_up)
        within(self.filed < 4)
        self.is_up = True
        self.filed += 1


def test_a_restart_that_counts_twice_is_no_doubt():
    async def recover(self):
        self.disk["filed"] += 1
        await asyncio.sleep(0.01)

    assert not any(is_doubt for _, _, is_doubt in named(Counting, recover=recover))
