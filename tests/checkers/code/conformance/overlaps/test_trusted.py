"""Scheduled runs keep to `trusted`, and tell the adapter's exceptions from the code's."""

from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import when_deep

__all__ = ["intercepted_once", "own_imports", "quorate"]

pytestmark = pytest.mark.usefixtures("no_lines_are_blamed")

PROJECT = """
import asyncio
from pathlib import Path
from quorate.language.base.kinds import Kind
from quorate.language import Spec, crash, request, require
from quorate.harness import Control, Host

class Door(Spec):
    is_open: bool = False

    @request
    def open(self) -> None:
        require(not self.is_open)
        self.is_open = eval("True")

    @request
    def shut(self) -> None:
        require(self.is_open)
        self.is_open = False

    @request
    def knock(self) -> None:
        pass

    @crash
    def reboot(self) -> None:
        pass

class Code:
    is_open = False

    async def take(self, action):
        if action != "knock":
            if self.is_open == (action == "open"):
                Path("forbidden").mkdir(exist_ok=True)
            self.is_open = action == "open"
        await asyncio.sleep(0)

class Session:
    def __init__(self):
        self.code, self.busy, self.most = Code(), 0, 0

    async def apply(self, label, before, after):
        if label.action == "reboot":
            return Host("door").crash()
        self.busy += 1
        self.most = max(self.most, self.busy)
        # apply
        with Host("door"):
            await self.code.take(label.action)
        self.busy -= 1

    def project(self):
        # project
        return {"is_open": self.code.is_open}

    def close(self):
        # close
        pass

class Adapter:
    control, concurrent, power_loss = Control.SCHEDULED, True, False
    trusted = ("open", "shut")

    def start(self, parameters, flaws):
        return Session()
"""
TRUSTED = '("open", "shut")'


def conformed(quorate, old, new, stages, *more):
    Path("door.py").write_text(PROJECT.replace(old, new))
    options = "--stages", stages, "--workers", 1, "--schedules", 40, *more
    return quorate("conform", "door.py", "--against", "door.py:Adapter", *options)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("trusted", "is_asked"),
    [
        ('("open", "shut: self.is_open")', False),
        ('("open",)', True),
        *when_deep(("Kind.REQUEST", False)),
    ],
)
def test_a_trusted_step_comes_only_where_the_spec_allows_it(quorate, trusted, is_asked):
    ran = conformed(quorate, TRUSTED, trusted, "crashes,overlaps")
    assert ran.status == 0, ran.out + ran.err
    assert Path("forbidden").exists() is is_asked


@pytest.mark.slow
def test_the_overlaps_that_trust_rules_out_are_named(quorate):
    ran = conformed(quorate, TRUSTED, '("open",)', "overlaps", "--json", "-")
    assert ran.omissions("trusted_order") == ["open"]


def test_a_trusted_step_that_may_have_happened_unseen_is_not_retried(quorate):
    ran = conformed(quorate, "# project", "return {}", "crashes", "--json", "-")
    assert ran.json["crashes_within_steps"] > 0
    assert not Path("forbidden").exists()


@pytest.mark.slow
@pytest.mark.parametrize("method", ["apply", "project", *when_deep("close")])
def test_an_exception_of_the_adapter_is_no_race(quorate, method):
    ran = conformed(quorate, f"# {method}", "assert self.most < 2", "overlaps")
    assert ran.status == 2, ran.out
    assert "the adapter raised AssertionError" in ran.out + ran.err


ALONE = PROJECT.replace("class Session:", "class Session(Code):").replace("Code(), 0", "self, 0")


@pytest.mark.slow
@pytest.mark.parametrize("method", ["apply", "project"])
def test_an_exception_of_a_session_that_is_itself_the_code_is_a_race(quorate, method):
    project = ALONE.replace(f"# {method}", "assert self.most < 2")
    ran = conformed(quorate, PROJECT, project, "overlaps", "--json", "-")
    assert ran.status == 1, ran.out + ran.err
    assert ran.divergence == ("raised", "knock", 3)
    assert "AssertionError" in ran.json["groups"][0]["reason"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "behind",
    [
        "import hypothesis",
        "import importlib.util",
        "from lock import lock",
        "def turn(): pass",
        *when_deep("import socket"),
    ],
)
def test_a_session_with_anything_behind_it_is_an_adapter(quorate, behind):
    Path("lock.py").write_text("class Lock:\n    def turn(self): pass\nlock = Lock()")
    project = behind + ALONE.replace("# apply", "assert self.most < 2")
    ran = conformed(quorate, PROJECT, project, "overlaps")
    assert ran.status == 2, ran.out + ran.err
    assert "the adapter raised AssertionError" in ran.out + ran.err


WORKER = """
import asyncio
from quorate.language import Spec, action, require
from quorate.harness import Control, StepRefused

class Outbox(Spec):
    sent: int = 0

    @action
    def send(self) -> None:
        require(self.sent < 2)
        self.sent += eval("1")

class Session:
    sent = 0

    async def pump(self):
        while self.sent < 2:
            self.call = asyncio.get_running_loop().create_future()
            await self.call
            await asyncio.to_thread(int)
            self.sent += 1

    async def begin(self, initial):
        self.task = asyncio.create_task(self.pump())

    def apply(self, label, before, after):
        if self.call.done():
            # refusal
            raise StepRefused("nothing is being sent")
        self.call.set_result(None)

    def project(self):
        return {"sent": self.sent}

    def close(self):
        self.task.cancel()

class Adapter:
    control, concurrent = Control.SCHEDULED, True

    def start(self, parameters, flaws):
        return Session()
"""


@pytest.mark.slow
@pytest.mark.parametrize(("refusal", "status"), [("", 0), ("self.task.cancel()", 1)])
def test_a_worker_may_refuse_its_next_step_only_while_it_is_busy(quorate, refusal, status):
    ran = conformed(quorate, PROJECT, WORKER.replace("# refusal", refusal), "overlaps")
    assert ran.status == status, ran.out + ran.err
