"""The finding of a missing guard is shown and replayed, whatever the types of the state."""

import pytest

from quorate import api
from quorate.tests.cli.conftest import own_imports

pytestmark = pytest.mark.slow

__all__ = ["own_imports"]

SPEC = """
from dataclasses import dataclass

from quorate.language import Node, Nodes, Spec, invariant, request, require


@dataclass
class Entry:
    copies: int


class Shelf(Spec):
    books: Nodes
    entries: dict[Node, Entry] = {}
    lent: dict[Node, bool] = {}

    @request
    def buy(self, book: Node) -> None:
        require(book not in self.entries)
        self.entries[book] = Entry(1)

    @request
    def lend(self, book: Node) -> None:
        require(book in self.entries and self.entries[book].copies > 0)
        self.entries[book].copies -= 1
        self.lent[book] = True

    @invariant
    def never_negative(self) -> bool:
        return all(entry.copies >= 0 for entry in self.entries.values())
"""
ADAPTER = """
from shelf import Entry

from quorate.harness import Control


class Session:
    def __init__(self):
        self.entries = {}
        self.lent = {}

    def apply(self, label, before, after):
        book = dict(label.parameters)["book"]
        assert all(isinstance(entry, Entry) for entry in after["entries"].values())
        if label.action == "buy":
            self.entries.setdefault(book, Entry(1))
        elif book in self.entries:
            self.entries[book].copies -= 1
            self.lent[book] = True

    def project(self):
        return vars(self)

    def close(self): ...


class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
"""


@pytest.fixture
def project(tmp_path, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    monkeypatch.chdir(tmp_path)
    (tmp_path / "shelf.py").write_text(SPEC)
    (tmp_path / "adapter.py").write_text(ADAPTER)
    (tmp_path / "pyproject.toml").write_text('[tool.quorate]\nmanifests = ["."]\n')


@pytest.mark.usefixtures("project")
def test_dicts_and_dataclasses_keep_their_form():
    result = api.conform("shelf.py", {"books": 1}, against="adapter.py:Adapter")
    assert "lacks the guard `lend: self.entries[book].copies > 0`" in result.reason
    (path,) = result.evidence.saved
    assert api.replay(path, against="adapter.py:Adapter", fixed=True).status == 1


LENDING = """
def lend(entries, book):
    entries[book].copies -= 1
"""


@pytest.mark.usefixtures("project")
@pytest.mark.parametrize("plays", [(), ("lend",)])
def test_a_refusal_by_the_adapter_tests_no_guard(plays, tmp_path):
    adapter = ADAPTER.replace("in self.entries:", "in self.entries and self.entries[book].copies:")
    adapter = adapter.replace("self.entries[book].copies -= 1", "lend(self.entries, book)")
    (tmp_path / "lending.py").write_text(LENDING)
    (tmp_path / "adapter.py").write_text(f"from lending import lend{adapter}    plays = {plays}\n")
    result = api.conform("shelf.py", {"books": 1}, against="adapter.py:Adapter")
    assert [guard.verdict.value for guard in result.evidence.result.guards] == ["played"]
    assert "needed guard" not in result.reason
    doubts = [doubt for doubt in result.doubts if doubt.kind.name == "UNTESTED_GUARD"]
    assert len(doubts) == (0 if plays else 1)


DOOR = """
from quorate.language import Spec, crash, invariant, request, require

class Door(Spec):
    mode: str = "locked"
    has_key: bool = False
    is_open: bool = False

    @request
    def unlock(self, fully: bool) -> None:
        require(self.mode == "locked")
        self.mode = "free" if fully else "chained"
        self.has_key = self.has_key or fully

    @request
    def push(self) -> None:
        require(self.mode == "free")
        self.is_open = True

    @request
    def jam(self) -> None:
        require(self.mode == "free")
        self.mode = "jammed"

    @crash
    def fail(self) -> None:
        self.mode = "down"

    @invariant
    def safe(self) -> bool:
        return self.has_key or not self.is_open
"""
LATCH = """
def unlock(door, fully):
    if door["mode"] == "locked":
        door["mode"] = "free" if fully else "chained"
        door["has_key"] |= fully

def push(door):
    door["is_open"] |= door["mode"] == "free"

def jam(door):
    if door["mode"] == "free":
        door["mode"] = "jammed"

def fail(door):
    door["mode"] = "down"
"""
PORTER = """
import latch
from quorate.harness import Control, StepRefused

class Session:
    def __init__(self):
        self.door = dict(mode="locked", has_key=False, is_open=False)

    def apply(self, label, before, after):
        if label.action == "push" and self.door["mode"] == "{mode}":
            raise StepRefused
        getattr(latch, label.action)(self.door, **dict(label.parameters))

    def project(self):
        return self.door

    def close(self): ...

class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
"""


@pytest.mark.usefixtures("project")
@pytest.mark.parametrize(("mode", "doubts"), [("chained", 1), ("down", 0), ("jammed", 0)])
def test_a_part_of_a_guard_in_the_adapter_is_named_if_it_matters(mode, doubts, tmp_path):
    (tmp_path / "door.py").write_text(DOOR)
    (tmp_path / "latch.py").write_text(LATCH)
    (tmp_path / "adapter.py").write_text(PORTER.format(mode=mode))
    result = api.conform("door.py", against="adapter.py:Adapter")
    assert [guard.verdict.value for guard in result.evidence.result.guards] == ["kept"]
    assert [x.kind.name for x in result.doubts].count("UNTESTED_GUARD") == doubts
