"""A step-by-step adapter in JavaScript, under the commands that take adapters."""

import shutil
from pathlib import Path

import pytest

from quorate.harness import StepRefused
from quorate.harness.programs import Program
from quorate.language.base.kinds import Kind
from quorate.language.values.labels import Label
from quorate.support.errors import UsageError
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import when_deep
from quorate.tests.harness.programs.driving import HERE, needs_node, puppet

__all__ = ["own_imports", "quorate"]
pytestmark = [pytest.mark.slow, needs_node]

SPEC = """
from dataclasses import dataclass
from enum import Enum
from quorate.language import *

class Phase(Enum):
    IDLE = 0
    HOLDING = 1

@dataclass(frozen=True)
class Granted:
    client: Node

@dataclass(frozen=True)
class Released:
    client: Node

class Lock(Spec):
    clients: Nodes = parameter(2)
    most: int = parameter(2)
    steals: bool = flaw("a client takes a lock that is held")
    holder: Node | None = None
    token: int = 0
    phase: Map[Node, Phase] = each(Phase.IDLE)
    replies: set[Granted | Released] = set()

    @request
    def acquire(self, client: Node) -> int:
        require(self.holder is None or self.steals)
        within(self.token < self.most)
        self.holder = client
        self.phase[client] = Phase.HOLDING
        self.token += 1
        self.replies.add(Granted(client))
        return self.token

    @request
    def release(self, client: Node) -> None:
        require(self.holder == client)
        self.holder = None
        self.phase[client] = Phase.IDLE
        self.replies.add(Released(client))

    @invariant
    def exclusive(self) -> bool:
        return sum(self.phase[client] is Phase.HOLDING for client in self.clients) <= 1
"""
MANIFEST = """
[model]
name = "own-lock"
spec = "lock:Lock"
title = "A lock"

[[instances]]
name = "small"
parameters = {}

[[implementations]]
name = "server"
build = ["cp", "lock.js", "built.js"]
command = ["node", "built.js"]
"""


@pytest.fixture
def run(quorate):
    Path("lock.py").write_text(SPEC)
    shutil.copy(HERE / "lock.js", ".")

    def against(mistake, *words):
        return quorate(*words, "--against", f"exec:node lock.js {mistake}")

    return against


@pytest.mark.parametrize(("variant", "workers"), [("", 2), *when_deep(("", 1), ("hides", 2))])
def test_right_code_conforms(run, variant, workers):
    ran = run(variant, "conform", "lock.py", "--beyond", "--workers", workers)
    assert ran.status == 0, ran


@pytest.mark.parametrize(
    ("mistake", "outcome", "reason"),
    [
        ("old_token", "state_mismatch", "it returns 0"),
        *when_deep(
            ("throws", "raised", "RangeError: no such lease"),
            ("wrong_reply", "state_mismatch", "differ in replies"),
            ("steals", "unexpected_effect", "the spec does not allow acquire"),
        ),
    ],
)
def test_a_mistake_is_a_divergence_that_replays(run, mistake, outcome, reason):
    ran = run(mistake, "conform", "lock.py", "--beyond", "--json", "-")
    group = ran.json["groups"][0]
    assert (ran.status, group["outcome"]) == (1, outcome)
    assert reason in group["reason"]
    assert run(mistake, "replay", group["trace"]).status == 1
    assert run("hides", "replay", group["trace"]).status == 0


@pytest.mark.parametrize(
    ("mistake", "problem"),
    [("wrong_type", "wrong `holder`: expected a node"), *when_deep(("logs", "is not JSON"))],
)
def test_a_fault_of_the_protocol_is_one_message_from_all_workers(run, mistake, problem):
    ran = run(mistake, "conform", "lock.py", "--workers", 2)
    assert ran.status == 2
    assert problem in ran.err
    assert ran.err.count("it was sent:") == 1


@pytest.mark.usefixtures("run")
def test_ci_builds_and_tests_the_program_anew(quorate):
    Path("manifest.toml").write_text(MANIFEST)
    Path("pyproject.toml").write_text("[tool.quorate]\nmanifests = ['.']")
    assert quorate("ci").status == 0
    code = Path("lock.js")
    code.write_text(code.read_text().replace("token += 1", "token += 2"))
    ran = quorate("ci")
    assert ran.status == 1
    assert "token" in ran.out


def test_sessions_that_are_open_together_share_nothing():
    acquire = Label("acquire", Kind.REQUEST, (("client", "a"),))
    with Program(["node", HERE / "lock.js"]) as program:
        sessions = [program.start({}, ()) for _ in range(2)]
        for session in sessions:
            session.begin({"phase": {}})
        for session in sessions:
            assert session.apply(acquire, {}, {}).stands_for(1)
        with pytest.raises(StepRefused, match="the lock is held"):
            sessions[0].apply(acquire, {}, {})


@pytest.mark.parametrize(
    ("answer", "problem"),
    [({}, 'without a "state"'), ({"state": {"tokn": 1}}, "did you mean 'token'")],
)
def test_a_projection_needs_a_state_of_known_variables(answer, problem):
    silent = dict.fromkeys(("start", "begin"), "answer = {}")
    hello = "answer.update(mode='steps', options={'trusted': ['release']})"
    with puppet(hello=hello, project=f"answer = {answer}", **silent) as program:
        assert program.trusted == ["release"]
        session = program.start({}, ())
        session.begin({"token": 1})
        with pytest.raises(UsageError, match=problem):
            session.project()
