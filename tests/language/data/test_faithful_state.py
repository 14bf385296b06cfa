"""A spec starts, and keeps its values, as CPython would have it; otherwise it is refused."""

from __future__ import annotations

from textwrap import indent

import pytest

from quorate.language import Instance, SpecErrors
from quorate.language.retries import with_capacity
from quorate.support.errors import UsageError
from quorate.tests.generated.sources import instance_of

SOURCE = """
from collections import deque
from contextlib import contextmanager
from dataclasses import dataclass
from quorate.language import *
class Base(Spec): ...
{before}
class Generated(Base):
    nodes: Nodes
    x: int = 0
{members}
    @action
    def go(self):
{body}
"""


def made(members: str, body: str = "pass", before: str = "", **given: int) -> Instance:
    parts = {"members": indent(members, " " * 4), "body": indent(body, " " * 8)}
    return instance_of(SOURCE.format(before=before, **parts), 1, **given)


def differs(instance: Instance) -> bool:
    reference = instance.reference()
    with_capacity(instance, lambda: instance.reference().successors(*reference.initial_states()))
    return bool(instance.difference)


def after_a_step(instance: Instance) -> int:
    found = set()
    for semantics in (instance.reference(), instance.evaluator()):
        (first,) = semantics.initial_states()
        found |= {step.target[0] for step in semantics.successors(first)}
    (x,) = found
    return x


# --- Context managers ---

MANAGER = "d: dict[int, int] = {0: 1}\n@contextmanager\ndef held(self, k):\n"
WITH = "with self.held(1): self.x += 1"
SOMETIMES = " if k: t = k\n yield\n if k: self.x += t"


@pytest.mark.parametrize(
    ("manager", "body", "reason"),
    [
        (" try: self.x = self.d[k]; yield\n except KeyError: pass", WITH, "never reaches"),
        (" try: yield self.d[k]\n except KeyError: pass", WITH, "never reaches"),
        (
            " yield\n self.x = next(n for n in range(k) if n)",
            f"try:\n {WITH}\nexcept StopIteration: pass",
            "becomes a RuntimeError",
        ),
        (" if k: t = k\n yield\n self.x = t", f"for _ in range(2):\n {WITH}", "on every path"),
    ],
)
def test_a_manager_that_may_fail_unseen_is_refused(manager: str, body: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        made(MANAGER + manager, body)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("manager", "body", "x"),
    [
        (" try: self.x = 2; yield\n except KeyError: pass", f"{WITH}; self.x = self.d[1]", 3),
        (" try: yield\n except StopIteration: pass", f"{WITH}; self.x = next(iter(self.e))", 1),
        (SOMETIMES, WITH, 2),
        (" if k: t = k\n else: t = 0\n yield\n self.x += t", f"for _ in range(2):\n {WITH}", 4),
    ],
)
def test_other_managers_stay(manager: str, body: str, x: int) -> None:
    assert after_a_step(made(f"e: list[int] = []\n{MANAGER}{manager}", body)) == x


# --- `__init__` ---

INIT = "def __init__(self): self.x = 4"
DOUBLE = "@start\ndef double(self): self.x *= 2"


@pytest.mark.parametrize(
    ("members", "before"),
    [(f"{INIT}\n{DOUBLE}", ""), (INIT, f"class Base(Spec):\n{indent(DOUBLE, ' ')}")],
)
def test_init_runs_before_other_start_methods(members: str, before: str) -> None:
    assert after_a_step(made(members, before=before)) == 8


def test_an_init_that_would_be_lost_is_refused() -> None:
    with pytest.raises(SpecErrors, match="__init__ would be ignored"):
        made("", before=f"class Plain:\n {INIT}\nclass Base(Plain, Spec): ...")
    with pytest.raises(SpecErrors, match="the language's own"):
        made(f"{INIT}\ndef _init_(self): self.x = 7")


# --- Objects that are shared from the start ---

ROWS = "ROWS = [[0]]\nclass Base(Spec): z = [[0]]"


@pytest.mark.slow
@pytest.mark.parametrize(
    "start",
    [
        "self.y = [[0]] * 2",
        "self.y = self.z = [[0]]",
        "row = [0]; self.y = {k: row for k in range(2)}",
        "self.y = ROWS; self.z = ROWS",
    ],
)
def test_an_unannotated_variable_cannot_start_shared(start: str) -> None:
    with pytest.raises(SpecErrors, match="Python has one object"):
        made(f"def __init__(self): {start}", "self.y[0].append(len(self.z))\nself.z = [[1]]", ROWS)


@pytest.mark.parametrize(
    "start", ["self.y = [None] * 2", "self.y = [None]; self.v = self.w = None"]
)
def test_none_is_not_shared(start: str) -> None:
    body = "self.y[0] = [1]; self.y[0].append(2); self.v = [1]; self.w = [2]; self.v.append(3)"
    assert not differs(made(f"v = None; w = None\ndef __init__(self): {start}", body))


@pytest.mark.usefixtures("cpython_may_differ")
def test_cpython_tells_the_copies_of_an_annotated_variable() -> None:
    instance = made(
        "y: list[list[int]]\ndef __init__(self): self.y = [[0]] * 2", "self.y[0][0] = 1"
    )
    assert differs(instance)


# --- The classes of unannotated variables ---


@pytest.mark.parametrize(
    ("initial", "body"),
    [
        ("()", "self.y = sorted({*self.y, 1})"),
        ("[]", "self.y = deque([1])"),
        ("{1}", "self.y = frozenset(self.y)"),
        ("[[1]]", "self.y.extend([(2, 3)])"),
        ("{0: [1]}", "self.y[0] = (2, 3)"),
    ],
)
def test_an_unannotated_variable_keeps_its_classes(initial: str, body: str) -> None:
    with pytest.raises(SpecErrors, match="where y holds a"):
        made(f"y = {initial}", body)


def test_a_change_in_place_keeps_the_class() -> None:
    body = "self.y.extendleft([2]); self.y.reverse(); self.y += (3,); self.x = self.y[1]"
    assert after_a_step(made("y = deque([1])", body)) == 2


# --- Values that an instance sets ---


@pytest.mark.parametrize(
    ("members", "body", "reason"),
    [
        ("m = k\nm += 1", "self.x = self.m", "set each name once"),
        ("k += 1", "self.x = self.k", "set each name once"),
        ("m = (n := k) + 1", "self.x = self.n", "set each name once"),
        ("m = k + 1", "self.x = Generated.m", "reads `Generated.m`"),
        ("", "self.x = getattr(Generated, 'k')", "through a class"),
        ("m = k + 1", "self.x = read(Generated)", "through a class"),
    ],
)
def test_no_use_keeps_the_written_value(members: str, body: str, reason: str) -> None:
    with pytest.raises((SpecErrors, UsageError), match=reason):
        made(f"k = 2\n{members}", body, "def read(cls): return cls.m", k=5)


# --- Members that Python does not let a step set ---


def test_an_operator_in_place_does_not_assign_to_a_property() -> None:
    record = "@dataclass\nclass Sum:\n n: int\n def __iadd__(self, k): self.n += k; return self"
    with pytest.raises(SpecErrors, match="assigns to the property p"):
        made("y: Sum = Sum(0)\n@property\ndef p(self): return self.y", "self.p += 1", record)


def test_a_field_needs_a_slot() -> None:
    record = "class Slim:\n __slots__ = ('m',)\n def __init__(self): self.n = 1"
    with pytest.raises(SpecErrors, match="no slot for its field n"):
        made("", "self.x = Slim().n", record)


@pytest.mark.parametrize("value", ["[None] * (self.x + 1)", "deepcopy(ROWS)"])
def test_new_objects_do_not_start_shared(value: str) -> None:
    start = f"def __init__(self): self.y = {value}"
    body = "self.y[0] = [1]; self.y[0].append(2)"
    assert not differs(made(start, body, "from copy import deepcopy\nROWS = [[0], [1]]"))


def test_a_deep_copy_keeps_the_sharing_in_a_constant() -> None:
    start = "def __init__(self): self.y = deepcopy(ROWS)"
    with pytest.raises(SpecErrors, match="Python has one object"):
        made(start, "self.y[0].append(2)", "from copy import deepcopy\nROWS = [[0]] * 2")


@pytest.mark.parametrize(("first", "later"), [("range(2)", "[1]"), ("[1]", "range(0, 4, 2)")])
def test_an_unannotated_variable_holds_no_range(first: str, later: str) -> None:
    with pytest.raises(SpecErrors, match="in place of a range"):
        made(f"y = {first}", f"self.y = {later}")


def test_a_store_that_changes_the_class_is_noted() -> None:
    assert made("y: list[int] = []", "self.y = [1]").shape.converted == set()
    noted = made("y: list[int] = []", "self.y = (1, 2)").shape.converted
    assert noted == {"line 14 stores a tuple as a list"}
