"""Mistakes in code: who notices that it does not follow its spec any more."""

from __future__ import annotations

import importlib
import sys
import threading
from dataclasses import replace
from pathlib import Path

import pytest

from quorate.checkers.code.mutation.checks import (
    RUNS,
    MutantCheck,
    MutantConformanceCheck,
    select,
    turns,
)
from quorate.checkers.code.mutation.sources import source_mutants
from quorate.checkers.code.mutation.testing import MutantUnitTestCheck
from quorate.checkers.code.mutation.trials import MutationTarget, judge_code_mutants, with_importers
from quorate.checkers.specs.mutation.judging import MutantVerdict
from quorate.harness.evidence.modules import implementation_modules
from quorate.language import instantiate
from quorate.tests.checkers.specs.test_mutation import Ballot
from quorate.tests.depth import when_deep
from quorate.tests.imports import forgetting

BOX = """
import copy
from quorate.harness import Control, StepRefused

class Box:
    def __init__(self, voters):
        self.voters, self.yes, self.passed = voters, set(), False

    def apply(self, label, before, after):
        if label.action == "say_yes":
            self.say_yes(dict(label.parameters)["voter"])
        else:
            self.count()

    def say_yes(self, voter):
        self.yes.add(voter)

    def count(self):
        if 2 * len(self.yes) <= self.voters:
            raise StepRefused("too few")
        self.passed = True

    def project(self):
        return {"said_yes": frozenset(self.yes), "passed": self.passed}

    def fork(self):
        return copy.deepcopy(self)

    def close(self):
        self.closed = True

    def never(self):
        self.yes.clear()

class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Box(parameters["voters"])
"""


@pytest.fixture
def code(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> MutationTarget:
    (tmp_path / "ballot_box.py").write_text(BOX)
    monkeypatch.syspath_prepend(str(tmp_path))
    monkeypatch.delitem(sys.modules, "ballot_box", raising=False)
    importlib.import_module("ballot_box")
    instance = instantiate(Ballot, {"voters": 4})
    stretch = MutantConformanceCheck(
        "four", lambda: importlib.import_module("ballot_box").Adapter(), instance
    )
    return MutationTarget(("ballot_box",), (stretch,))


@pytest.mark.slow
def test_who_notices_a_mistake_in_code(code: MutationTarget) -> None:
    found: dict[tuple[str, str], MutantVerdict] = {
        (one.place.text, one.mistake): one for one in judge_code_mutants(code)
    }
    left_out = "an update is left out"
    assert found["self.yes.add(voter)", left_out].noticed == ("four",)
    assert found["self.passed = True", left_out].noticed == ("four",)
    half = found["2 * len(self.yes) <= self.voters", "`<`, not `<=`"]
    assert half.noticed == ("steps beyond four",)
    assert found["self.closed = True", left_out].hint == "the code passes all the same"
    assert found["self.yes.clear()", left_out].hint == "no run gets there"


TESTS = """
import ballot_box

def test_a_box_can_be_closed():
    box = ballot_box.Box(1)
    box.close()
    assert box.closed
"""


@pytest.fixture
def pytest_without_plugins(monkeypatch: pytest.MonkeyPatch) -> None:
    """The installed plugins take most of the time of a new pytest."""
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")


@pytest.mark.slow
@pytest.mark.usefixtures("pytest_without_plugins")
def test_the_codes_own_tests_notice_a_mistake(code: MutationTarget, tmp_path: Path) -> None:
    file = tmp_path / "test_box.py"
    file.write_text(TESTS)
    tests = MutantUnitTestCheck.of((str(file),), patience=600)
    wrong = {
        one.place.text: one.code
        for one in source_mutants(str(tmp_path / "ballot_box.py"))
        if one.mistake == "an update is left out"
    }
    noticed = tests.notice("ballot_box", wrong["self.closed = True"])
    assert noticed.startswith("tests in ")
    assert noticed.endswith("test_box.py")
    assert tests.notice("ballot_box", wrong["self.yes.clear()"]) == ""


@pytest.mark.slow
@pytest.mark.usefixtures("pytest_without_plugins")
def test_tests_that_fail_by_themselves_are_refused(tmp_path: Path) -> None:
    (tmp_path / "test_box.py").write_text("def test_nothing():\n    assert False\n")
    with pytest.raises(ValueError, match="tests fail on the unmutated code: 1 failed"):
        MutantUnitTestCheck.of((str(tmp_path),), patience=600)


@pytest.mark.slow
def test_tests_are_asked_where_no_run_notices(
    code: MutationTarget, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(MutantUnitTestCheck, "notice", lambda *_: "tests in some")
    found = {one.place.text: one.noticed for one in judge_code_mutants(code)}
    assert found["self.closed = True"] == ("tests in some",)
    assert found["self.passed = True"] == ("four",)


@pytest.mark.slow
def test_several_processes_find_what_one_finds(code: MutationTarget) -> None:
    (stretch,) = code.checks
    assert isinstance(stretch, MutantConformanceCheck)
    anew = replace(code, checks=(replace(stretch),))
    alone = list(judge_code_mutants(anew, most=5))
    assert list(judge_code_mutants(code, most=5, workers=2)) == alone
    assert len(alone) > 2


@pytest.mark.slow
def test_code_that_has_something_of_a_mistaken_module_is_imported_anew(
    code: MutationTarget, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "keeper.py").write_text("from ballot_box import Box\n")
    (tmp_path / "stranger.py").write_text("Box = None\n")
    for name in ("keeper", "stranger"):
        monkeypatch.delitem(sys.modules, name, raising=False)
        importlib.import_module(name)
    found = with_importers(code.modules)
    assert {"ballot_box", "keeper"} <= found
    assert "stranger" not in found


@pytest.mark.slow
def test_flaws_register_again_with_the_mutant(code: MutationTarget, tmp_path: Path) -> None:
    (tmp_path / "polling").mkdir()
    (tmp_path / "polling/flaws.py").write_text("import ballot_box as b\nb.Flawed = b.Adapter\n")
    importlib.invalidate_caches()
    importlib.import_module("polling.flaws")
    part = replace(code.checks[0], adapter=lambda: importlib.import_module("ballot_box").Flawed())
    try:
        assert list(judge_code_mutants(replace(code, checks=(part,)), most=1))
    finally:
        del sys.modules["polling.flaws"]


class Some(MutantCheck):
    """A part of a course that is nothing but a name."""

    def __init__(self, spec: str, quick: bool) -> None:
        self._of = spec, quick

    @property
    def spec(self) -> str:
        return self._of[0]

    @property
    def quick(self) -> bool:
        return self._of[1]

    def prepare(self) -> None: ...

    def require(self) -> None: ...

    def apart(self) -> str:
        return ""


def test_where_too_many_runs_reach_a_line_each_spec_has_its_turn() -> None:
    quick = [Some("b", True) for _ in range(RUNS)]
    course = [*quick, *(Some("a", False) for _ in range(RUNS)), Some("b", False)]
    breadth = [*(99 for _ in quick), *range(RUNS), 0]
    chosen = select(course, range(len(course)), turns(course, breadth))
    left_out = [part for part in course if part not in chosen]
    assert left_out == [course[RUNS]]  # the narrowest of a


def test_code_that_does_not_follow_its_spec_is_refused(code: MutationTarget) -> None:
    three = instantiate(Ballot, {"voters": 3})
    box = importlib.import_module("ballot_box")
    box.Box.count = lambda self: None
    stretch = MutantConformanceCheck("three", box.Adapter, three)
    with pytest.raises(ValueError, match="does not follow three"):
        list(judge_code_mutants(MutationTarget(code.modules, (stretch,))))


@pytest.mark.slow
def test_sessions_that_cannot_be_copied_get_forbidden_steps_too(code: MutationTarget) -> None:
    box = importlib.import_module("ballot_box")
    del box.Box.fork
    (stretch,) = code.checks
    stretch.prepare()
    stretch.require()
    assert stretch.apart() == ""
    box.Box.count = lambda self: setattr(self, "passed", True)
    assert stretch.apart() == "steps beyond four"


@pytest.mark.slow
def test_code_that_blocks_on_forbidden_steps_is_mutated_without_them(
    code: MutationTarget, monkeypatch: pytest.MonkeyPatch
) -> None:
    box = importlib.import_module("ballot_box")
    released = threading.Event()
    del box.Box.fork
    box.StepRefused = lambda reason: released.wait() and ValueError(reason)
    monkeypatch.setattr("quorate.checkers.code.mutation.checks.STEP", 0.1)
    (stretch,) = code.checks
    try:
        stretch.require()
        assert stretch.apart() == ""
    finally:
        released.set()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("package", "statement"),
    [("from . import box", "import urn"), *when_deep(("", "import urn.box"))],
)
def test_modules_that_are_reached_through_their_package_are_mutated(
    code: MutationTarget, tmp_path: Path, package: str, statement: str
) -> None:
    (tmp_path / "urn").mkdir()
    (tmp_path / "urn/__init__.py").write_text(package)
    (tmp_path / "urn/box.py").write_text(BOX)
    (tmp_path / "urn_adapter.py").write_text(f"{statement}\nmade = lambda: urn.box.Adapter()\n")
    importlib.invalidate_caches()
    part = replace(code.checks[0], adapter=lambda: importlib.import_module("urn_adapter").made())
    with forgetting(tmp_path):
        modules = implementation_modules(importlib.import_module("urn_adapter"))
        (first,) = judge_code_mutants(MutationTarget(modules, (part,)), most=1)
    assert first.place.file.endswith("box.py")
    assert first.noticed


def test_updates_in_coroutines_are_left_out_too(tmp_path: Path) -> None:
    (tmp_path / "save.py").write_text("async def save(db):\n    db.n += 1\n    await db.sync()\n")
    found = [one.place.text for one in source_mutants(str(tmp_path / "save.py"))]
    assert found == ["db.n += 1", "await db.sync()"]
