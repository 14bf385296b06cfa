"""The simulator judges what clients have seen."""

from pathlib import Path

import pytest

from quorate.checkers.histories import check_history
from quorate.cli.catalog.layers import select
from quorate.cli.catalog.registry import find
from quorate.cli.running.instances import build
from quorate.implementations.simulation import simulate
from quorate.tests.cli.conftest import Quorate, own_imports, quorate
from quorate.tests.depth import by_depth

__all__ = ["own_imports", "quorate"]

TWICE = """
from dataclasses import replace
from quorate.implementations import raft, sessions
from quorate.implementations.raft.adapter import RaftSession


class Twice(raft.Raft):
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


@pytest.mark.parametrize("name", ["raft", "multi-paxos", "sharded-store"])
def test_correct_cores_show_their_clients_a_linearizable_history(name: str) -> None:
    model, settings = select(find(name), None, None)
    instance, answers = build(model, settings.parameters, ()), 0
    for seed in range(by_depth(2, 40)):
        clients = simulate(instance, model.adapter(name), seed=seed, events=500).clients
        assert clients is not None
        assert not clients.events or check_history(clients.events, clients.model)
        answers += sum(one["type"] == "ok" for one in clients.events)
    assert answers > 5


def test_a_command_that_is_applied_twice_is_seen_by_clients_alone(quorate: Quorate) -> None:
    Path("twice.py").write_text(TWICE, encoding="utf-8")
    ran = quorate("check", "raft", "--engine", "simulate", "--against", "twice.py:adapter")
    assert ran.status == 1
    assert "violated: clients-see-linearizable" in ran.out
    assert "cannot be ordered" in ran.out
