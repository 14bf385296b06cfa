"""The place of an exception is a line of the user's code, and says whose exception it is."""

import importlib
from pathlib import Path

import pytest

from quorate.harness import Control, coroutines, event_loop, lockstep
from quorate.harness.user_errors import is_users, raised_by_code
from quorate.tests.checkers.code.conformance.conftest import replay_names_no_cause
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["intercepted_once", "own_imports", "quorate", "replay_names_no_cause"]

SPEC = """
from quorate.language import Spec, request, require

class Door(Spec):
    open: bool = False

    @request
    def push(self) -> None:
        require(not self.open)
        self.open = True
"""

CODE = """
import functools, json

def logged(method):
    return functools.wraps(method)(lambda *args: method(*args))

class Server:
    open = False
    def fail(self): {}["row"]
    def parse(self): json.loads("{")
    def tell(self, send): send()
    def load(self): import no_such_module
    def connect(self): raise ConnectionRefusedError
    @logged
    def take(self, one): ...

    def several(self):
        try:
            self.fail()
        except KeyError as error:
            return ExceptionGroup("tasks", [error])

    def push(self):
        assert not self.open, "it is open"
        self.open = True
"""

ADAPTER = """
import json
from quorate.harness import Control

def helper(): {}["row"]

class Helper:
    def fail(self): {}["row"]

class Adapter:
    control, fails = Control.IN_PROCESS, ""

    def start(self, parameters, flaws):
        self.server = Server()
        self.at("start")
        return self

    def at(self, method):
        if method in self.fails.split():
            self.server.fail()

    def send(self): {}["row"]
    def begin(self, initial): self.at("begin")
    def project(self): return self.at("project") or {"open": self.server.open}
    def close(self): self.at("close")

    def apply(self, label, before, after):
        self.at("apply")
        self.server.push()

    def call(self, server): CALL
"""


@pytest.mark.slow
@pytest.mark.parametrize("package", [coroutines, lockstep, event_loop])
def test_code_that_only_calls_adapters_is_not_blamed(package):
    assert not is_users(package.__file__)
    assert is_users(__file__)


def write(call="pass", *, apart=True):
    Path("door.py").write_text(SPEC)
    Path("door_code.py").write_text(CODE)
    code = "from door_code import Server" if apart else CODE
    Path("door_adapter.py").write_text(code + ADAPTER.replace("CALL", call))


@pytest.fixture
def blamed(quorate, monkeypatch):
    """Tells if an exception of a call in the adapter is the code's."""

    def blame(call, *, apart, control=Control.IN_PROCESS):
        write(call, apart=apart)
        monkeypatch.syspath_prepend(Path.cwd())
        module = importlib.import_module("door_adapter")
        adapter = module.Adapter()
        adapter.control = control
        with pytest.raises(Exception) as raised:  # noqa: PT011
            adapter.call(module.Server())
        return raised_by_code(raised.value, adapter)

    return blame


@pytest.mark.slow
@pytest.mark.parametrize("apart", [True, False])
@pytest.mark.parametrize(
    ("call", "by_code"),
    [
        ("server.fail()", True),
        ("server.parse()", True),
        ("raise server.several()", True),
        ("server.connect()", True),
        ("server.fail(1)", False),
        ("server.take()", False),
        ("server.missing()", False),
        ("server.tell(self.send)", False),
        ("server.load()", False),
        ("json.loads('{')", False),
        ("helper()", False),
    ],
)
def test_the_innermost_frame_of_either_side_decides(blamed, call, by_code, apart):
    assert blamed(call, apart=apart) is by_code


@pytest.mark.slow
@pytest.mark.parametrize("apart", [True, False])
@pytest.mark.parametrize("call", ["Helper().fail()", "import numpy; numpy.full(-1, 0)"])
def test_an_adapter_without_other_code_tests_its_own_file_or_a_library(blamed, call, apart):
    assert blamed(call, apart=apart) is not apart


@pytest.mark.parametrize(("call", "apart"), [("server.connect()", True), ("server.fail()", False)])
def test_the_client_of_another_process_is_part_of_the_adapter(blamed, call, apart):
    assert not blamed(call, apart=apart, control=Control.PROCESS_NETWORK)


def conformed(quorate, control, fails, *options):
    write()
    with Path("door_adapter.py").open("a") as file:
        file.write(f"Adapter.control, Adapter.fails = Control.{control}, {fails!r}")
    options = "--against", "door_adapter.py:Adapter", "--json", "-", *options
    return quorate("conform", "door.py", *options)


@pytest.mark.slow
@pytest.mark.parametrize("control", ["IN_PROCESS", "SCHEDULED"])
@pytest.mark.parametrize("fails", ["start", "begin", "apply", "project", "close", "apply close"])
@pytest.mark.usefixtures("replay_names_no_cause")
def test_an_exception_in_the_code_is_a_divergence_that_replays(quorate, control, fails):
    ran = conformed(quorate, control, fails)
    (group,) = ran.json["groups"]
    assert (ran.status, group["outcome"]) == (1, "raised")
    assert "KeyError: 'row' (door_code.py:9, in fail)" in group["reason"]
    assert quorate("replay", group["trace"], "--against", "door_adapter.py:Adapter").status == 1


def test_an_exception_on_a_forbidden_step_may_be_meant_as_a_refusal(quorate):
    ran = conformed(quorate, "IN_PROCESS", "", "--beyond")
    assert ran.status == 1
    assert "raise StepRefused for it" in ran.json["groups"][0]["reason"]
