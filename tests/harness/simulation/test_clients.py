"""The simulator judges what clients have seen."""

from pathlib import Path

import pytest

from quorate.api.catalog.layers import select_layer
from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.code.histories import check_history
from quorate.checkers.result import Verdict
from quorate.harness.sessions import NodeUnderTest
from quorate.harness.simulation import simulate
from quorate.implementations import multi_paxos, raft
from quorate.implementations.multi_paxos.adapters.cluster import PaxosClientHistory
from quorate.implementations.raft.adapters.clients import RaftClientHistory
from quorate.tests.cli.conftest import Quorate, own_imports, quorate
from quorate.tests.depth import by_depth, quick_cases

__all__ = ["own_imports", "quorate"]

TWICE = """
from dataclasses import replace
from quorate.harness import sessions
from quorate.implementations import raft
from quorate.implementations.raft.adapter import RaftSession


class Twice(raft.RaftCore):
    def handle(self, event):
        effects = super().handle(event)
        again = [replace(one, index=0) for one in effects if isinstance(one, raft.Apply)]
        return (*effects, *again)


class Session(RaftSession):
    def recover(self, name, log):
        core, effects = super().recover(name, log)
        core.__class__ = Twice
        return core, effects


adapter = sessions.InProcess(Session)
"""


@quick_cases("sharded-store")
@pytest.mark.parametrize("name", ["raft", "multi-paxos", "sharded-store"])
def test_correct_cores_show_their_clients_a_linearizable_history(name: str) -> None:
    model, settings = select_layer(find(name), None, None)
    instance = build(model, settings.parameters, ())
    answers = 0
    for seed in range(by_depth(2, 40)):
        clients = simulate(instance, model.adapter(name), seed=seed, events=500).clients
        assert clients is not None
        assert not clients.events or check_history(clients.events, clients.model)
        answers += sum(one["type"] == "ok" for one in clients.events)
    assert answers > 5


@pytest.mark.slow
def test_a_command_that_is_applied_twice_is_seen_by_clients_alone(quorate: Quorate) -> None:
    Path("twice.py").write_text(TWICE, encoding="utf-8")
    ran = quorate("check", "raft", "--engine", "simulate", "--against", "twice.py:adapter")
    assert ran.status == 1
    assert "violated: clients-see-linearizable" in ran.out
    assert "cannot be ordered" in ran.out


def test_a_site_that_loses_its_disk_without_a_crash_counts_from_the_start() -> None:
    clients = PaxosClientHistory()
    site = NodeUnderTest("a", object())
    first, second = (multi_paxos.Command(name, 1, "add") for name in "xy")
    log = multi_paxos.Execute(1, first), multi_paxos.Execute(2, second)
    clients.see(site, multi_paxos.Submit(first), log[:1])
    site.core = object()
    clients.see(site, multi_paxos.Submit(second), log)
    assert [one["value"] for one in clients.events if one["type"] == "ok"] == [1, 2]


def test_a_stale_read_is_seen_though_an_earlier_try_was_not_answered() -> None:
    clients = RaftClientHistory()
    old = NodeUnderTest("old", object())
    new = NodeUnderTest("new", object())
    clients.see(old, raft.ReadRequest(1), ())
    clients.answer(clients.call("add-and-get", 1), clients.execute(new, 1))
    clients.see(old, raft.ReadRequest(1), (raft.ReadReady(1),))
    assert check_history(clients.events, clients.model).verdict is Verdict.VIOLATED


@pytest.mark.slow
def test_a_history_that_is_not_judged_is_mentioned(quorate: Quorate) -> None:
    words = "check", "raft", "--engine", "simulate", "--against", "raft", "--seeds", "1"
    for options, is_mentioned in (((), False), (("--property", "ElectionSafety"), True)):
        left_out = quorate(*words, *options, "--json", "-").omissions("out_of_scope")
        assert any("clients-see-linearizable" in subject for subject in left_out) is is_mentioned
