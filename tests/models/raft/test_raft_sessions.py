"""Client sessions: a command that comes again is executed once."""

from __future__ import annotations

from typing import Any

import pytest

from quorate.invariants.raft_options import executed_once
from quorate.language import Node
from quorate.language.base.failures import ActionDisabled
from quorate.models.raft.sessions import RaftSessions


def alone(**given: Any) -> tuple[RaftSessions, Node, Any]:
    """A server that leads by itself, and a client's command."""
    bounds = {"max_term": 3, "max_log": 3, "max_messages": 1, "max_executions": 3, **given}
    spec = RaftSessions(servers=1, values=1, **bounds)
    (server,) = spec.servers
    spec.time_out(server)
    return spec, server, next(iter(spec.values))


def test_a_command_that_was_executed_is_answered_from_the_session() -> None:
    spec, server, value = alone()
    spec.client_request(server, value)
    assert spec.executed[server][value] == 1
    with pytest.raises(ActionDisabled):
        spec.client_request(server, value)
    assert len(spec.log[server]) == 1


def test_a_command_that_is_twice_in_the_log_is_executed_once() -> None:
    spec, server, value = alone()
    spec.client_request(server, value)
    spec.log[server].append(spec.log[server][0])
    assert not spec.committed_twice()
    spec.commit_index[server] = 2
    spec.execute(server, 1, 2)
    assert spec.executed[server][value] == 1
    assert spec.committed_twice()


def test_a_crash_loses_the_state_machine_and_the_log_brings_it_back() -> None:
    spec, server, value = alone()
    spec.client_request(server, value)
    spec.crash_node(server)
    assert spec.executed[server][value] == 0
    spec.restart_node(server)
    spec.time_out(server)
    spec.client_request(server, value)
    assert (spec.commit_index[server], spec.executed[server][value]) == (2, 1)


def test_the_flaw_executes_again() -> None:
    spec, server, value = alone(no_client_dedup=True)
    spec.client_request(server, value)
    spec.client_request(server, value)
    assert spec.executed[server][value] == 2
    assert not executed_once(spec)
