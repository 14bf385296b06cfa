"""All hosts and runs share one process, whose own state must neither hide a bug nor make one."""

import importlib
import os
from pathlib import Path

import pytest

from quorate.harness.system import System, host
from quorate.language import Spec, crash, request, require
from quorate.support.omissions import OmissionKind
from quorate.tests.harness.system.outcomes import reason
from quorate.tests.harness.system.services import Counter
from quorate.tests.imports import forgetting

CODE = """
SEEN = set()
COUNT = 0
SETTINGS = {"limit": 2}

class Registry:
    def __init__(self):
        self.names = []

REGISTRY = Registry()

class Till:
    known = {}

    def __init__(self):
        global SEEN
        self.own = set()
        START

    def add(self, number):
        global COUNT
        STEP
"""
ADAPTER = """
import till
from quorate.harness.system import System, host

class Adapter(System):
    def setup(self):
        till.SEEN.clear()
        till.Till.known.clear()
        till.REGISTRY = till.Registry()
        till.COUNT = self.count = 0

    @host(crash="reboot")
    def first(self):
        return till.Till()

    @host
    def second(self):
        return till.Till()

    def add(self):
        self.count += 1
        self.WORKER.add(self.count)

    def project(self):
        return {"count": self.count}
"""


class Count(Spec):
    count: int = 0

    @request
    def add(self) -> None:
        require(self.count < 2)
        self.count += 1

    @crash
    def reboot(self) -> None:
        pass


@pytest.mark.parametrize(
    ("step", "start", "worker", "kept"),
    [
        ("SEEN.add(number)", "", "first", ["till.SEEN"]),
        ("COUNT += 1", "", "first", ["till.COUNT"]),
        ("self.known[number] = 1", "", "first", ["till.Till.known"]),
        ("REGISTRY.names.append(number)", "", "first", ["till.REGISTRY"]),
        ("self.own.add(number)", "", "first", []),
        ("SEEN.add(number)", "SEEN = set()", "first", []),
        ("SEEN.add(number)", "SEEN.clear()", "first", []),
        ("SEEN.add(number); SEEN.clear()", "", "first", []),
        ("SEEN.add(number)", "", "second", []),
    ],
)
def test_a_variable_that_outlives_the_crash_of_its_writer_is_a_doubt(
    tested, tmp_path, monkeypatch, step, start, worker, kept
):
    (tmp_path / "till.py").write_text(CODE.replace("STEP", step).replace("START", start))
    (tmp_path / "glue.py").write_text(ADAPTER.replace("WORKER", worker))
    monkeypatch.syspath_prepend(tmp_path)
    with forgetting(tmp_path):
        result = tested(Count, importlib.import_module("glue").Adapter)
    assert reason(result) == ""
    hidden = (x for x in result.omissions(beyond=False) if x.kind is OmissionKind.HIDDEN_STATE)
    assert [x.subject.removeprefix("the memory of ") for x in hidden] == kept


class Daemon(System):
    @host
    def counter(self, folder):
        assert Path.cwd() in (self.home, folder)
        os.chdir(folder)
        return Counter(folder)

    def add(self):
        self.counter.add()

    def project(self):
        return {"count": self.counter.count}


@pytest.mark.parametrize("stage", ["transitions", "crashes"])
def test_each_run_begins_in_the_working_directory(tested, tmp_path, monkeypatch, stage):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(Daemon, "home", tmp_path, raising=False)
    assert reason(tested(Count, Daemon, stages=[stage])) == ""
    assert Path.cwd() == tmp_path


class Interrupted(System):
    @host
    def counter(self, folder):
        self.folders.append(folder)
        raise KeyboardInterrupt

    def add(self): ...


def test_an_interrupt_leaves_no_folder(tested, monkeypatch):
    monkeypatch.setattr(Interrupted, "folders", folders := [], raising=False)
    monkeypatch.setattr("quorate.harness.system.session.SystemSession.close", lambda _: None)
    tested(Count, Interrupted)
    assert folders
    assert not any(folder.exists() for folder in folders)
