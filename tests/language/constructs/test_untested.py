"""An option or a union that is used without a test fails exactly where plain Python does."""

from __future__ import annotations

import sys
from textwrap import indent
from types import ModuleType

import pytest

from quorate.language import SpecErrors
from quorate.language.ir.verifier import verify
from quorate.language.values.labels import Trap
from quorate.tests.generated.sources import instance_of

SOURCE = """
from dataclasses import dataclass, replace
from typing import Annotated
from quorate.language import *
Small = Annotated[int, between(0, 3)]
WORD = "ab"
@dataclass(frozen=True)
class Put:
    pos: Small
    size: Small
    def end(self):
        return self.pos + self.size
@dataclass(frozen=True)
class Cut:
    pos: Small
@dataclass
class Box:
    n: Small
def ignore(x: Small) -> int:
    return 1
def same(x: Small) -> Small:
    return x
def position(x: Put) -> int:
    return x.pos
class Generated(Spec):
    out: int = -1
    nodes: Nodes = parameter(1)
    n: Small | None = {0}
    pair: tuple[Small, Small] | None = {1}
    cut: Cut | None = {2}
    op: Put | Cut = {3}
    some: list[Small] | None = {4}
    box: Box | None = {5}
    word: str | None = {6}
    items: list[Small] = [1, 2]
    seen: set[Small] = {{1}}
    table: dict[Small, Small] = {{1: 2}}
    both: tuple[Small, Small] = (0, 0)
"""
FULL = SOURCE.format(1, (1, 2), "Cut(1)", "Put(1, 2)", [1], "Box(1)", "'ab'")
EMPTY = SOURCE.format(None, None, None, "Cut(1)", None, None, None)

USES = [
    "a, b = self.pair; 1",
    "self.pair[1]",
    "len(self.pair)",
    "self.cut.pos",
    "self.n + 1",
    "self.n * 0",
    "-self.n",
    "self.n += 1; self.n",
    "x = 1; x += self.n; x",
    "int(self.n < 9)",
    "int(self.pair < (2, 2))",
    "max(self.n, 0)",
    "max(self.both, self.pair)[1]",
    "min(self.pair, self.both)[1]",
    "a, _ = self.both; if a == 0: a, _ = 2, self.cut.pos > 0; a",
    "len(range(self.n))",
    "self.items[self.n]",
    "self.items[self.n] = 0; 1",
    "self.table[self.n]",
    "self.table.get(self.n) + 1",
    "sum(self.some)",
    "d = self.table if self.n else None; sum(d.values())",
    "int(1 in self.some)",
    "len(self.word.upper())",
    "ignore(self.n)",
    "ignore(self.cut.pos)",
    "int(same(self.n) is None)",
    "int(self.cut.pos is None)",
    "int(self.cut.pos == 7 and False)",
    "(self.cut.pos, 1)[1]",
    "int(self.seen == {self.n})",
    "self.seen.discard(self.n); len(self.seen)",
    "self.seen.remove(self.n); len(self.seen)",
    "self.seen -= {self.n}; len(self.seen)",
    "self.items.count(self.n)",
    "self.table.pop(self.n, 0)",
    "self.box.n = 2; self.box.n",
    "self.some.append(self.items.pop()); len(self.some)",
    "x = self.some; x += [1]; len(self.some)",
    "self.items.insert(self.n, 1); 1",
    "int(None in list([self.n]))",
    "int(hasattr(self.op, 'size'))",
    "getattr(self.cut, 'pos', 3)",
    "self.op.size",
    "self.op.end()",
    "position(self.op)",
    "replace(self.op, pos=2).pos",
    "replace(self.op, size=2).pos",
    "replace(self.cut, pos=2).pos",
    "int(type(self.op) is Put)",
    "int(type(self.cut) in (Put, Cut))",
    "int(type(self.op) != type(self.cut))",
    "self.op.size if type(self.op) is not Cut else 0",
]
STORES = [
    "self.n",
    "self.items.append(self.n); 1",
    "self.seen.add(self.n); 1",
    "self.seen = {0, self.n}; 1",
    "self.seen |= {self.n}; 1",
    "x = [self.n]; self.items = x; 1",
    "self.table[self.n] = 1; 1",
    "self.table = {0: 0} | {self.n: 1}; 1",
    "self.both = self.n, 1; 1",
    "self.op = Cut(self.n); 1",
]


def step(name: str, body: str) -> str:
    """An action that stores the value of the body's last part."""
    *lines, last = body.split("; ")
    lines = ["require(self.out == -1)", *lines, f"self.out = {last}"]
    return f"    @action\n    def {name}(self):\n" + indent("\n".join(lines), " " * 8) + "\n"


def plainly(source: str, body: str) -> int | None:
    """The result in an ordinary class; None if it raises."""
    module = sys.modules["plainly"] = ModuleType("plainly")
    exec(source.replace("(Spec)", "") + step("go", body), vars(module))
    made = module.Generated()
    try:
        made.go()
    except (TypeError, AttributeError, LookupError, AssertionError):
        return None
    return made.out


@pytest.mark.parametrize("source", [FULL, EMPTY], ids=["values", "none"])
def test_a_step_traps_where_python_raises_or_none_is_stored(source: str, request) -> None:
    if source is EMPTY:  # CPython stores None anywhere.
        request.getfixturevalue("cpython_may_differ")
    bodies = USES + STORES
    made = instance_of(source + "".join(step(f"go{at}", one) for at, one in enumerate(bodies)), 1)
    assert not verify(made.ir)
    wanted = [None if source is EMPTY and one in STORES else plainly(source, one) for one in bodies]
    for engine in (made.reference(), made.evaluator()):
        steps = engine.successors(engine.initial_states()[0])
        for body, right, taken in zip(bodies, wanted, steps, strict=True):
            assert (None if isinstance(taken.target, Trap) else taken.target[0]) == right, body


def test_a_receiver_fails_before_a_guard_in_its_argument() -> None:
    never = "    def never(self):\n        require(self.out == 5)\n        return 1\n"
    engine = instance_of(EMPTY + never + step("go", "self.some.count(self.never())"), 1).evaluator()
    (taken,) = engine.successors(engine.initial_states()[0])
    assert taken.target.message.startswith("`self.some` is None in line")


@pytest.mark.parametrize(
    ("body", "reason"),
    [
        ("try: x = self.cut.pos + self.table[3]; except KeyError: x = 0; x", "cannot be caught"),
        ("for i, x in enumerate(self.some): self.some.pop(); 1", "changes what it runs over"),
        (
            "d = {n: 1 for n in self.nodes} if self.n else None; sum(d.values())",
            "assert d is not None",
        ),
        ("self.cut = self.op; 1", r"assert isinstance\(self.op, Cut\)"),
    ],
)
def test_what_cannot_be_checked_is_refused(body: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        instance_of(EMPTY + step("go", body), 1)
