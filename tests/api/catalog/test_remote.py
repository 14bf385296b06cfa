"""Adapters in a process of their own: calls, answers, and what is raised there."""

from __future__ import annotations

import io
import pickle
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from quorate.api.catalog import registry
from quorate.api.catalog.built_in import CORPUS
from quorate.api.catalog.releases import remote
from quorate.api.catalog.releases.remote import RemoteAdapter, RemoteAdapterError
from quorate.api.remote_server import _AdapterServer, serve
from quorate.api.running.instances import build
from quorate.api.running.replay import load
from quorate.checkers.code.conformance import conform
from quorate.harness import Control
from quorate.harness.replay import follow
from quorate.implementations.raft.log import RaftLog
from quorate.support.errors import UsageError
from quorate.support.programs import SupervisedProcess
from quorate.traces import Outcome


@pytest.fixture(autouse=True)
def outside_the_checkout(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """In the checkout, each new process would read all our manifests as those of its project."""
    monkeypatch.chdir(tmp_path)


def answers(*calls: tuple[str, tuple[Any, ...]]) -> list[tuple[Any, Exception | None]]:
    """The replies of the served `raft` adapter."""
    asked = io.BytesIO(b"".join(map(pickle.dumps, calls)))
    told = io.BytesIO()
    serve("raft", "raft", asked, told)
    told.seek(0)
    return [pickle.load(told) for _ in calls]


def test_calls_are_answered_in_their_order_and_what_is_raised_is_an_answer() -> None:
    start = ("start", ({"servers": 2, "values": 1}, ()))
    found = answers(("control", ()), start, ("copy", (1,)), ("close", (1,)), ("project", (1,)))
    started = 1, ("effects", "tears")
    assert [answer for answer, _ in found] == [Control.IN_PROCESS, started, 2, None, None]
    assert [type(error) for _, error in found] == [type(None)] * 4 + [RemoteAdapterError]


def test_an_exception_says_if_it_comes_from_the_code(monkeypatch: pytest.MonkeyPatch) -> None:
    start = ("start", ({"servers": 2, "values": 1}, ()))
    monkeypatch.setattr(_AdapterServer, "keep", lambda self, session: RaftLog.term_at(None, 1))
    found = answers(start, ("project", (9,)))
    assert [getattr(error, "by_code", None) for _, error in found] == [True, False]


@pytest.mark.slow
def test_a_trace_is_reproduced_there_as_it_is_here(tmp_path: Path) -> None:
    loaded = load(CORPUS / "raft" / "R01-vote-not-persisted.itf.json")
    remote = RemoteAdapter("raft", "raft", tmp_path)
    for flaws, outcome in ((None, Outcome.REPRODUCED), ((), Outcome.STATE_MISMATCH)):
        here = follow(
            loaded.trace, loaded.model.adapter("raft"), ir=loaded.instance.ir, flaws=flaws
        )
        there = follow(loaded.trace, remote, ir=loaded.instance.ir, flaws=flaws)
        assert (there.outcome, there.differences) == (here.outcome, here.differences)
        assert there.outcome is outcome


@pytest.mark.slow
def test_sessions_are_copied_there(tmp_path: Path) -> None:
    model = registry.find("raft")
    parameters = {"servers": 2, "values": 1, "max_log": 0}
    instance = build(model, {**parameters, "max_term": 1, "max_crashes": 0}, ())
    found = conform(instance, RemoteAdapter("raft", "raft", tmp_path), beyond=True)
    assert found.transitions.driven == found.transitions.edges > 20
    assert found.forbidden.attempts > 0


@pytest.mark.slow
def test_modules_in_the_folder_come_first(tmp_path: Path) -> None:
    (tmp_path / "pysyncobj.py").write_text("raise ImportError('this one')", encoding="utf-8")
    with pytest.raises(UsageError, match="this one"):
        RemoteAdapter("pysyncobj", "pysyncobj", tmp_path)


@pytest.mark.slow
def test_a_process_that_has_ended_is_an_error(tmp_path: Path) -> None:
    remote = RemoteAdapter("raft", "raft", tmp_path)
    session = remote.start({"servers": 2, "values": 1}, ()).fork()
    remote._process.stop()
    with pytest.raises(RemoteAdapterError, match="has ended"):
        session.project()


def test_a_process_whose_adapter_hangs_is_ended(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(remote, "GRACE", 0.01)
    words = [sys.executable, "-c", "import time; time.sleep(600)"]
    process = SupervisedProcess(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    remote._end(process)
    assert process.returncode == -signal.SIGKILL


@pytest.mark.slow
def test_torn_and_half_refused_steps_are_judged_there_as_here(tmp_path):
    model = registry.find("two-phase-commit-system")
    name = "two-phase-commit"
    instance = build(model, {"participants": 1, "max_crashes": 1}, ())
    here, there = (
        conform(instance, adapter, beyond=True, max_states=30)
        for adapter in (model.adapter(name), RemoteAdapter(model.name, name, tmp_path))
    )
    assert here.forbidden.halfway
    assert (there.forbidden.halfway, there.faults.crashes) == (
        here.forbidden.halfway,
        here.faults.crashes,
    )
