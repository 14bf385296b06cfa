"""`served` on a part of Chubby's runs that is small enough for TLC's search for lassos."""

import pytest

from quorate.benchmarks import tlc
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.invariants.chubby import served
from quorate.language import deliver, instantiate, request, require, timeout, weak_fairness
from quorate.language.tla_export.module import TlcChecks, write_module
from quorate.models.locks.chubby import Chubby
from quorate.models.locks.service import LockClient

pytestmark = pytest.mark.slow

SIZES = {"clients": 2, "max_messages": 8, "lease": 1, "drift": 0, "lock_delay": 1, "writing": False}


class Calm(Chubby):
    """Clients never give up or repeat a request, and call only while the network is empty."""

    @timeout
    def keep_alive(self, client: LockClient) -> None:
        require(not self.network and self.promised[client] == 0)
        super().keep_alive(client)

    @request
    def acquire(self, client: LockClient) -> None:
        require(not self.network and self.token[client] == 0)
        super().acquire(client)

    @timeout
    def acquire_again(self, client: LockClient) -> None:
        require(False)

    @timeout
    def end_grace(self, client: LockClient) -> None:
        require(False)

    # Weaker than Chubby's assumption, which is a strong condition for each of 28 messages.
    messages_arrive = weak_fairness(deliver)


class Keeping(Calm):
    """A holder may renew its session for ever."""

    holders_release = None


CASES = pytest.mark.parametrize(("spec", "holds"), [(Calm, True), (Keeping, False)])


@CASES
def test_waiters_are_served_if_holders_release(spec, holds):
    found = explore(instantiate(spec, SIZES, (), {"served": served}), properties=["served"])
    assert found.verdict is (Verdict.HOLDS if holds else Verdict.VIOLATED)
    assert found.distinct_states == 13_135


@pytest.mark.skipif(tlc.tlc_command() is None, reason=tlc.HOW)
@CASES
def test_tlc_agrees(spec, holds):
    module = write_module(
        instantiate(spec, SIZES, (), {"served": served}).ir, TlcChecks(["served"])
    )
    assert tlc.progress_by_tlc(module, tlc.tlc_command(), 300) is holds
