"""The simulated cell shows its cores' state, and the adapters refuse what they cannot drive."""

import pytest

from quorate.harness.adapter import StepRefused
from quorate.implementations import locks, raft
from quorate.implementations.locks.adapters.chubby import CellSession
from quorate.implementations.locks.adapters.service import LockProgressSession
from quorate.implementations.locks.client import LockTimer
from quorate.runtime.contract import Clock, Received


class Prompt(CellSession):
    """A cell whose messages arrive in order."""

    under_way = ()

    def send(self, sender, to, message):
        self.under_way = [*self.under_way, (to, Received(sender, message))]

    def after(self, name, timer):
        self.run_out(name, timer)
        while self.under_way:
            self.feed(*self.under_way.pop(0))

    def trusting(self):
        return {node.name for node, ticks in self.state()["trusted"].items() if ticks}


def test_the_cell_shows_sessions_and_trust_and_replaces_an_expired_client():
    cell = Prompt({"clients": 2}, ())
    cell.after("replica1", raft.RaftTimer.ELECTION)
    for name in cell.names:
        cell.after(name, LockTimer.KEEP_ALIVE)
    assert cell.state()["sessions"] == {"client1", "client2"}
    cell.feed("client1", Clock(1))
    assert cell.trusting() == {"client1"}
    cell.feed("client1", Clock(1000))
    assert not cell.trusting()
    cell.after("client1", LockTimer.GRACE)
    new = cell.sites["client1"].core
    assert (new.status, new.session) == (locks.Status.SAFE, 3)


def test_a_cell_needs_sequencers():
    with pytest.raises(StepRefused, match="needs sequencers"):
        Prompt({"clients": 2, "sequencers": False}, ())


def test_a_grant_has_the_token_that_the_service_proposes():
    session = LockProgressSession({"clients": 2, "max_token": 2}, ())
    session.ask("client1")
    with pytest.raises(StepRefused, match="next lease"):
        session.grant("client1", 2)
