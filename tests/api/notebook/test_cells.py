"""Specs and code in the cells of a real kernel get the verdicts that they get in a file."""

import itertools
from pathlib import Path

import pytest

pytest.importorskip("ipykernel", reason="ipykernel is not installed")

from quorate.tests.api.notebook.kernel import CellError, started

pytestmark = pytest.mark.slow

IMPORTS = """
import asyncio
from contextlib import suppress
from enum import Enum
from quorate.language import *
"""
PHASE = """
class Phase(Enum):
    IDLE = 1
    BUSY = 2
"""
COUNTER = """
LIMIT = 3

def following(count):
    return count + 1

class Counter(Spec):
    count: int = 0  # the steps so far
    phase: Phase = Phase.IDLE
    greedy: bool = flaw("It ignores the limit.")

    @action
    def step(self) -> None:
        require(self.count < LIMIT or self.greedy)
        self.count = following(self.count)
        self.phase = Phase.BUSY

    @action
    def rest(self) -> None:
        self.phase = Phase.IDLE

@invariant
def small(counter: Counter) -> bool:
    return counter.count <= 3
"""
OFFICE = """
GREETING = "hello"

@record
class Letter:
    text: str

def answer() -> Letter:
    return Letter("bye")

class Tray(Spec):
    letters: set[Letter] = set()

class Rising(Spec):
    level: int = 0

    @action
    def rise(self) -> None:
        self.level += 1

class Office(Spec):
    tray = part(Tray)
    most: int = 1
    rounds: int = most + 1
    done: int = 0

    @process
    async def clerk(self) -> None:
        while self.done < self.rounds:
            self.tray.letters.add(Letter(GREETING))
            await point("read")
            with suppress(KeyError):
                self.tray.letters.remove(answer())
            self.done += 1

    @action
    def post(self, text: str) -> None:
        self.tray.letters.add(Letter(text))

    @refines(Rising)
    def rising(self) -> Rising:
        return Rising(level=self.done)
"""
THREADS = """
import threading

LOCK = threading.Lock()

class Tally:
    count = 0

    def add(self):
        with LOCK:
            seen = self.count
        self.count = seen + 1

def main():
    tally = Tally()
    threads = [threading.Thread(target=tally.add) for _ in range(2)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert tally.count == 2
"""
SERVICES = Path(__file__).parents[1] / "running" / "services"
_modules = (f"module{number}" for number in itertools.count())


@pytest.fixture(scope="module")
def kernel():
    with started() as notebook:
        yield notebook


@pytest.fixture
def notebook(kernel):
    kernel.clear()
    yield kernel
    assert kernel.printed == ""
    assert kernel.value("await __import__('asyncio').sleep(0.001, 'alive')") == "alive"


@pytest.fixture
def counter(notebook):
    notebook.run_apart(IMPORTS + PHASE + COUNTER)
    return notebook


def as_in_a_file(notebook, text, expression):
    """The value of an expression, which is the same in a module and in cells with this text."""
    module = next(_modules)
    notebook.run(f"import importlib, pathlib; pathlib.Path('{module}.py').write_text({text!r})")
    notebook.run("importlib.invalidate_caches()")
    scope = f"vars(importlib.import_module('{module}')) | dict(api=api)"
    expected = notebook.value(f"eval({expression!r}, {scope})")
    notebook.run_apart(text)
    assert notebook.value(expression) == expected
    return expected


def test_a_spec_in_many_cells_is_compiled_like_a_file(notebook):
    found = "(r := api.check(Office, {'most': 2})).outcome, r.evidence.instance.compiled, r.reason"
    untried = "not all was checked that was asked for (untried_value)"
    assert as_in_a_file(notebook, IMPORTS + OFFICE, f"({found})") == ("inconclusive", True, untried)


@pytest.mark.parametrize(
    "options", ["workers=2", "engine='python'", "engine='bmc'", "engine='stateful'"]
)
def test_every_engine_finds_a_flaw(counter, options):
    assert counter.value(f"api.check(Counter, flaws=['greedy'], {options}).outcome") == "violated"


@pytest.mark.parametrize("engine", ["explore", "python"])
@pytest.mark.parametrize(
    "edit",
    [
        "LIMIT = 4",
        "def following(count):\n    return count + 2",
        COUNTER.partition("@invariant")[0].replace("< LIMIT", "<= LIMIT"),
    ],
    ids=["constant", "helper", "class"],
)
def test_a_verdict_follows_an_edit_and_its_undoing(counter, edit, engine):
    outcome = f"api.check(Counter, engine={engine!r}).outcome"
    assert counter.value(outcome) == "holds"
    counter.run(edit)
    assert counter.value(outcome) == "violated"
    counter.run_apart(COUNTER)
    assert counter.value(outcome) == "holds"


def test_a_string_that_an_edit_brings_in_is_tried(notebook):
    notebook.run_apart(IMPORTS + OFFICE)
    notebook.run("""
        @invariant
        def brief(office: Office) -> bool:
            return all(len(letter.text) < 9 for letter in office.tray.letters)
    """)
    notebook.run("NOTE = 'short'\ndef note(): return NOTE")
    assert notebook.value("api.check(Office).evidence.result.verdict.value") == "holds"
    notebook.run("NOTE = 'far too long'")
    assert notebook.value("api.check(Office).outcome") == "violated"


def test_a_class_without_methods_is_read_from_the_cell_that_ran_last(counter):
    cell = "class Late(Counter):\n    first: int = 0\n    count: int = first + {}"
    for start in (9, 0, 9):
        counter.run(cell.format(start))
    assert counter.value("api.check(Late, {'first': 1}).outcome") == "violated"


def test_a_class_that_was_replaced_under_a_spec_is_named(counter):
    counter.run("class Child(Counter): pass")
    counter.run(PHASE)
    with pytest.raises(CellError, match="Counter still uses an earlier definition of Phase"):
        counter.run("api.check(Counter)")
    counter.run(COUNTER)
    with pytest.raises(CellError, match="Child still uses an earlier definition of Counter"):
        counter.run("api.check(Child)")


def test_a_claim_is_only_about_the_spec_that_it_names(counter):
    counter.run_apart(OFFICE)
    counter.run("small")
    assert counter.value("list(api.check(Office).evidence.model.properties)") == ["rising"]
    assert counter.value("list(api.check(Counter).evidence.model.properties)") == ["small"]


def test_a_cell_may_have_magics_and_await(notebook):
    text = COUNTER.replace("count + 1", "count + next(iter({1, 2}))")
    notebook.run(f"{IMPORTS}\n%pwd\nawait asyncio.sleep(0)\n{PHASE}{text}")
    verdict = "str(api.check(Counter, engine='python')).split()[:8]"
    assert notebook.value(verdict) == as_in_a_file(notebook, IMPORTS + PHASE + text, verdict)


def test_an_error_has_its_line_and_caret(counter):
    counter.run("class Wrong(Counter):\n    fair = weak_fairness('stop')")
    with pytest.raises(CellError, match=r"2 \|     fair = weak_fairness\('stop'\)\n +\| +\^"):
        counter.run("api.check(Wrong)")


def test_a_result_shows_its_trace_with_the_comments_of_the_cell(counter):
    shown = counter.run("api.check(Counter, flaws=['greedy'])")["text/html"]
    assert "4. step()" in shown
    assert "the steps so far" in shown
    assert not counter.value("'rich' in __import__('sys').modules")


def test_a_crash_in_scheduled_code_is_blamed_on_the_same_lines(notebook):
    report = "(r := api.conform(Move, against=Adapter, workers=2)).evidence"
    lines = f"list(map(lambda line: line.text, {report}.cause(r.evidence.result.groups[0]).lines))"
    # The kernel's stream waits for a real thread, and complains if virtual time passes meanwhile.
    text = (
        (SERVICES / "two_writes.py").read_text().replace("+= n", "+= n; print(end='', flush=True)")
    )
    blamed = as_in_a_file(notebook, text, lines)
    assert blamed[0] == 'await self.add("left", -1)'
    for result in ("r", "api.replay(r.counterexamples, against=Adapter)"):
        assert "the code diverges at step 2" in notebook.run(result)["text/html"]


def test_threads_race_between_the_lines_of_a_cell(notebook):
    outcome = "(r := api.interleave(main, lines=True, schedules=200, workers=1)).outcome"
    assert as_in_a_file(notebook, THREADS, outcome) == "failed"
    assert "self.count = seen + 1" in notebook.run("r")["text/html"]


def test_a_spec_needs_no_manifest_to_be_mutated_or_reported(counter):
    assert counter.value("len(api.mutate(Counter).evidence.score.noticed)") > 0
    passes = "bool(api.report(Counter, out=None, trials=0, workers=1))"
    assert counter.value(passes)
    counter.run("LIMIT = 4")
    assert not counter.value(passes)
