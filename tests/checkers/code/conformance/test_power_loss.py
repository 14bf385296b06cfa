"""The crashes of `conform` lose what a node has not synced."""

from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving.conftest import folders_in_memory, intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import when_deep

__all__ = ["folders_in_memory", "intercepted_once", "own_imports", "quorate"]

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("folders_in_memory", "no_lines_are_blamed")]

COUNTER = """
import asyncio, os, tempfile
from pathlib import Path
from quorate.language import Spec, crash, request
from quorate.harness import Control

class Counter(Spec):
    count: int = 0

    @request
    def add(self) -> None:
        self.count = min(eval("2"), self.count + 1)

    @crash
    def reboot(self) -> None:
        pass

def sync(path):
    os.fsync(fd := os.open(path, os.O_RDONLY))
    os.close(fd)

class Node:
    def __init__(self, folder, mistake):
        self.path, self.mistake = Path(folder, "count"), mistake

    async def recover(self):
        self.count = int(self.path.read_text()) if self.path.exists() else 0

    async def add(self):
        count = min(2, self.count + 1)
        await asyncio.to_thread(self.save, count) if "job" in self.mistake else self.save(count)
        self.count = count

    def save(self, count):
        fresh = self.path if "in place" in self.mistake else self.path.with_suffix(".new")
        fresh.write_text(f"{count:02}")
        if "no sync" not in self.mistake:
            sync(fresh)
        fresh.replace(self.path)
        if "folder" not in self.mistake:
            sync(self.path.parent)

class Session:
    def __init__(self, mistake):
        self.folder, self.mistake = tempfile.TemporaryDirectory(), mistake

    async def begin(self, initial):
        self.node = Node(self.folder.name, self.mistake)
        await self.node.recover()

    async def apply(self, label, before, after):
        await (self.node.add() if label.action == "add" else self.begin({}))

    def project(self):
        return {"count": self.node.count}

    def close(self):
        self.folder.cleanup()

class Adapter:
    control, mistake = Control.SCHEDULED, MISTAKE

    def start(self, parameters, flaws):
        return Session(self.mistake)

class Right(Adapter):
    mistake = "job" * ("job" in MISTAKE)

class OnlyKilled(Adapter):
    power_loss = False

class PlainNode(Node):
    def recover(self):
        self.count = int(self.path.read_text()) if self.path.exists() else 0

    def add(self):
        self.save(count := min(2, self.count + 1))
        self.count = count

class PlainSession(Session):
    def begin(self, initial):
        self.node = PlainNode(self.folder.name, self.mistake)
        self.node.recover()

    def apply(self, label, before, after):
        self.node.add() if label.action == "add" else self.begin({})

if "threaded" in MISTAKE:
    Adapter.threaded, Session = True, PlainSession
"""


def conformed(quorate, name):
    options = "--against", f"counter.py:{name}", "--stages", "crashes"
    return quorate("conform", "counter.py", *options, "--workers", 1, "--json", "out.json")


@pytest.mark.parametrize(
    ("mistake", "words"),
    [
        ("no sync", "to count.new (counter.py:36) is lost: the file was not synced"),
        *when_deep(("folder, threaded", "the folder was not synced")),
        *when_deep(("folder, job", "the folder was not synced")),
        *when_deep(("in place", "before the write"), ("in place, job", "before the write")),
    ],
)
def test_a_loss_is_found_told_and_replayed(quorate, mistake, words):
    Path("counter.py").write_text(COUNTER.replace("MISTAKE", repr(mistake)))
    ran = conformed(quorate, "Adapter")
    assert (ran.status, words in " ".join(ran.out.split())) == (1, True), ran.out
    assert quorate("replay", "quorate-traces", "--against", "counter.py:Adapter").status == 1
    assert conformed(quorate, "OnlyKilled").status == ("in place" in mistake)
    ran = conformed(quorate, "Right")
    assert (ran.status, ran.doubts) == (0, {}), ran.out


def test_a_process_that_is_only_killed_dies_between_two_operations_too(quorate):
    Path("counter.py").write_text(COUNTER.replace("MISTAKE", repr("in place")))
    ran = conformed(quorate, "OnlyKilled")
    assert (ran.status, "before the write" in " ".join(ran.out.split())) == (1, True), ran.out


def test_a_threaded_service_loses_what_it_has_not_synced(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "crashes=6")
    Path("counter.py").write_text(COUNTER.replace("MISTAKE", repr("folder, threaded")))
    ran = conformed(quorate, "Adapter")
    assert ran.status == 1, ran
    assert "the folder was not synced" in ran.json["groups"][0]["reason"]


LAZY = """
class Store:
    save = Node.save

    def __init__(self, folder, mistake):
        self.path, self.mistake = Path(folder, "count"), mistake

class LazyNode:
    def __init__(self, store):
        self.store = store

    async def add(self):
        path = self.store.path
        self.store.save(min(2, int(path.read_text()) + 1) if path.exists() else 1)

class LazySession(Session):
    store = None

    async def begin(self, initial):
        if self.store is None or "kept" not in self.mistake:
            self.store = Store(self.folder.name, self.mistake)
        self.node = LazyNode(self.store)

    def project(self):
        return {"count": int(self.store.path.read_text() or 0) if self.store.path.exists() else 0}

Session = LazySession
"""


@pytest.mark.parametrize(
    ("mistake", "status", "doubts", "words"),
    [
        ("no sync", 1, set(), "the file was not synced"),
        ("no sync, kept", 0, {"unwatched_write", "undeclared_hosts"}, "may be another's"),
        ("", 0, set(), ""),
        ("kept", 0, {"undeclared_hosts"}, "another node: add"),
    ],
)
def test_a_restart_need_not_open_the_files_that_it_loses(quorate, mistake, status, doubts, words):
    Path("counter.py").write_text((COUNTER + LAZY).replace("MISTAKE", repr(mistake)))
    ran = conformed(quorate, "Adapter")
    assert (ran.status, set(ran.doubts)) == (status, doubts), ran
    assert words in str([ran.json["groups"], ran.json["doubts"]])


def test_a_kill_does_not_interrupt_a_store_that_survives_it(quorate):
    Path("counter.py").write_text((COUNTER + LAZY).replace("MISTAKE", repr("in place, kept")))
    ran = conformed(quorate, "OnlyKilled")
    assert (ran.status, ran.doubts) == (0, {"undeclared_hosts": ["Node.save"]}), ran
