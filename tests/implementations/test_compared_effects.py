"""The adapters notice a core that withholds an effect, and leave its refusals to the core."""

import pytest

from quorate import api
from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.checkers.code.conformance.tested_guards import GuardVerdict
from quorate.implementations import locks
from quorate.implementations.counters import shared
from quorate.implementations.leader_election import bully
from quorate.implementations.locks import service
from quorate.implementations.locks.adapters.chubby import MasterSession
from quorate.implementations.sharding import core as shards
from quorate.support.omissions import OmissionKind
from quorate.tests.implementations.conforming import pair

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("model", "settings", "core", "effect"),
    [
        ("shared-counter", "clients=1 max_crashes=0", shared.CounterClient, shared.Written),
        ("sharding", "nodes=2 max_moves=1 max_crashes=0", shards.ShardServer, shards.Written),
        ("lock-service", "clients=1 max_token=1", service.LeaseHolder, locks.Acquired),
        ("bully", "nodes=2", bully.BullyElector, bully.Watch),
    ],
)
def test_a_withheld_effect_is_a_divergence(model, settings, core, effect, monkeypatch):
    handle = core.handle

    def without_effect(self, event):
        return tuple(one for one in handle(self, event) if not isinstance(one, effect))

    monkeypatch.setattr(core, "handle", without_effect)
    found = conform(*pair(model, settings), stages=["transitions"])
    assert found.agreement is ConformanceVerdict.DIVERGED


@pytest.mark.usefixtures("shared_interception")
def test_a_refusal_by_the_base_class_of_a_core_is_that_of_the_code(monkeypatch):
    monkeypatch.delenv("QUORATE_COUNTS", raising=False)
    ring = pair("chang-roberts", "processes=2 max_crashes=0")
    found = conform(*ring, stages=["transitions", "guards"])
    verdicts = {guard.name: guard.verdict for guard in found.guards}
    assert verdicts["wake: not self.awake[process]"] is GuardVerdict.KEPT


def test_the_slips_of_clocks_are_no_doubt_but_a_hidden_lease_is(monkeypatch, tmp_path):
    state = MasterSession.state

    def without_lease(self):
        return {name: value for name, value in state(self).items() if name != "promised"}

    monkeypatch.setattr(MasterSession, "state", without_lease)
    parameters = {"clients": 1, "max_failovers": 0}
    result = api.conform(
        "chubby", parameters, stages=["transitions"], quick=True, trace_dir=tmp_path
    )
    hidden = (one for one in result.omissions if one.kind is OmissionKind.HIDDEN_STATE)
    assert {one.subject: one.is_doubt for one in hidden} == {"promised": True, "slips": False}
