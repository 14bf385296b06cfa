"""The reference holds the IR against the class under CPython, and says where they differ."""

from __future__ import annotations

import sys
from dataclasses import replace

import pytest

from quorate.checkers.specs.explorer import explore
from quorate.language import Instance
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.reference import ReferenceSemantics
from quorate.tests.generated.sources import instance_of

pytestmark = pytest.mark.usefixtures("cpython_may_differ")

NAMES_THE_VALUE = sys.version_info < (3, 14)
SOURCE = """
from typing import Annotated
from quorate.language import *
class Generated(Spec):
    nodes: Nodes = parameter()
    n: Annotated[int, between(0, 3)] = 0
    log: Seq[int] = empty()
    @action
    def go(self):
        within(self.n < 2)
        self.n += 1
    @invariant
    def small(self):
        return self.n < 2
"""


def mistranslated(right: str, wrong: str) -> ReferenceSemantics:
    """The reference of a compiler that has read `wrong` where the class says `right`."""
    assert right in SOURCE
    own = instance_of(SOURCE).reference()
    other = instance_of(SOURCE.replace(right, wrong))
    return ReferenceSemantics(IREvaluator(other.ir, other.universe), lambda: own.machine)


def ask_everything(reference: ReferenceSemantics, state: tuple) -> None:
    reference.initial_states()
    reference.successors(state)
    reference.cut(state)
    reference.holds("small", state)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("right", "wrong", "difference"),
    [
        ("+= 1", "+= 1", ""),
        ("= 0\n", "= 1\n", "the start"),
        ("+= 1", "+= 2", "go()"),
        ("within(self.n < 2)", "within(self.n < 1)", "go()"),
        ("self.n += 1", "assert self.n == 0; self.n += 1", "go()"),
        ("return self.n < 2", "return self.n < 1", "small"),
    ],
)
@pytest.mark.parametrize("log", [(), (7,)], ids=["reachable", "unreachable"])
def test_a_mistake_of_the_compiler_is_noted(right, wrong, difference, log) -> None:
    reference = mistranslated(right, wrong)
    ask_everything(reference, (1, log))
    assert reference.difference == difference


def test_a_guard_is_no_bound() -> None:
    reference = mistranslated("within", "require")
    ask_everything(reference, (2, ()))
    assert reference.difference == "a `within`"


def test_a_result_says_that_its_counterexample_differs_under_cpython() -> None:
    def notes(instance: Instance) -> list[str]:
        return [one for one in explore(instance).not_checked if "not confirmed by CPython" in one]

    assert notes(instance_of(SOURCE)) == []
    wrong = instance_of(SOURCE.replace("+= 1", "+= 2"))
    (note,) = notes(replace(wrong, _reference=mistranslated("+= 1", "+= 2")))
    assert "go() differs" in note


@pytest.mark.parametrize(
    ("statement", "words"),
    [
        ("self.n += 7", "n would be 7"),
        ("self.n = self.log[4]", "log has 0 elements: there is no index 4"),
        ("self.n = {1: 2}[self.n]", "has no key 0"),
        ("self.log.remove(self.n)", "0 is not in list" if NAMES_THE_VALUE else "not in list"),
        ("self.n = self.log.index(2)", "2 is not in list" if NAMES_THE_VALUE else "not in list"),
        ("self.n, _ = self.log", "not enough values to unpack"),
        ("self.n = next(one for one in self.log if one)", "StopIteration in line"),
    ],
)
def test_a_trap_has_the_values_that_cpython_saw(statement, words) -> None:
    reference = instance_of(SOURCE.replace("self.n += 1", statement)).reference()
    (step,) = reference.successors((0, ()))
    assert words in step.target.message


@pytest.mark.parametrize(
    ("statement", "words"),
    [
        ("self.n = heapq.heappop(self.heap)", "heap is empty: there is nothing to pop"),
        ("self.n = self.queue.popleft()", "queue is empty: there is nothing to pop"),
        ("del self.log[0]", "list assignment index out of range"),
    ],
)
def test_taking_from_an_empty_list_says_so(statement, words) -> None:
    more = "    heap: list[int] = []\n    queue: deque[int] = deque()\n    @action"
    source = SOURCE.replace("self.n += 1", statement).replace("    @action", more)
    reference = instance_of(f"import heapq\nfrom collections import deque{source}").reference()
    (step,) = reference.successors(*reference.initial_states())
    assert words in step.target.message
