"""Tuples, dataclasses, strings and enumerations mean what they do in plain Python."""

from __future__ import annotations

import pickle
import sys
from textwrap import indent
from types import ModuleType

import pytest

from quorate.checkers.code.validation.patterns import PatternParser
from quorate.checkers.code.validation.persistent import shared
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic.bmc import search
from quorate.language import Instance, SpecErrors
from quorate.language.ir.text.printer import print_ir
from quorate.language.ir.verifier import verify
from quorate.tests.depth import quick_cases
from quorate.tests.generated.sources import instance_of
from quorate.tests.language.ir.parser import parse_ir
from quorate.traces.formatting import show
from quorate.traces.itf.values import ValueCodec

SOURCE = """
from collections import deque
from dataclasses import dataclass, field, replace
from enum import Enum, StrEnum
from typing import *
from quorate.language import *
Small = Annotated[int, between(0, 3)]
IDLE = "idle"
class Color(Enum):
    RED = "r"
    GREEN = "g"
    def other(self):
        return Color.GREEN if self is Color.RED else Color.RED
class Role(StrEnum):
    LEADER = "leader"
    IDLE = "idle"
@dataclass(frozen=True, order=True, slots=True)
class Stamp:
    time: Small
    late: bool = False
    @property
    def double(self):
        return 2 * self.time
    def after(self, by=1) -> "Stamp":
        return replace(self, time=self.time + by)
    @classmethod
    def first(cls):
        return cls(0)
class Vote(NamedTuple):
    term: Small
    value: Literal["x", "y"] | None = None
class Point(NamedTuple):
    x: Small
    y: Small
@dataclass(frozen=True)
class Message:
    term: Small
    def weight(self):
        return 1
@dataclass(frozen=True)
class Append(Message):
    entries: tuple[Small, ...] = ()
    seen: frozenset[Small] = field(default_factory=frozenset)
    def weight(self):
        return 5 + len(self.entries)
@dataclass
class Site:
    clock: Small = 0
    log: list[Small] = field(default_factory=list)
    seen: set[Small] = field(default_factory=set)
    vote: Small | None = None
    def tick(self):
        self.clock += 1
        return self.clock
    def add(self, x):
        self.log.append(x)
        self.seen.add(x)
class Txn(TypedDict):
    began: Small
    writes: dict[Small, bool]
ORIGIN = Point(0, 0)
class Generated(Spec):
    nodes: Nodes
    out: Annotated[int, between(-1, 999)] = -1
    right: Annotated[int, between(-1, 999)] = -1
    x: Small = 1
    y: Small = 2
    pair: tuple[Small, Small] = (1, 2)
    deep: Tuple[bool, tuple[Small, Optional[Small]]] = (True, (3, None))
    maybe: tuple[Small, bool] | None = None
    edges: set[tuple[Small, Small]] = {(0, 1), (1, 2)}
    log: List[tuple[Small, bool]] = [(2, True), (1, False)]
    path: tuple[Small, ...] = (3, 1)
    queue: deque[Small] = deque([1, 2])
    fixed: FrozenSet[Small] = frozenset({1})
    grid: list[list[Small]] = [[0] * 2 for _ in range(2)]
    stamp: Stamp = Stamp(1)
    vote: Vote = Vote(1, "x")
    point: Point = Point(1, 2)
    wire: set[Message] = {Message(1), Append(2, (1, 1))}
    color: Color = Color.RED
    role: Role = Role.IDLE
    word: str = IDLE
    phase: Literal["idle", "busy", 'a "b" %20'] = "busy"
    words: set[str] = {"x", ""}
    tape: list[int | str] = [0, "x", 4]
    site: Site = Site(1)
    spare: Site | None = Site(2)
    sites: dict[bool, Site] = {False: Site(), True: Site(2, [1])}
    ring: Annotated[list[Site], at_most(2)] = [Site(), Site(1)]
    txn: Txn = {"began": 1, "writes": {}}
    def total(self, first, *others: int):
        return 10 * first + sum(others)
    def both(self) -> tuple[int, int]:
        return self.y, self.x + 7
    @invariant
    def agrees(self):
        return self.out == self.right
"""

TUPLES = [
    "self.total(*self.pair, 3) + self.total(1)",
    "t = ()\nfor a in self.path:\n t += (a,)\nlen(t)",
    "self.pair = self.path\nself.pair[0] == 3 and self.path[1:] not in self.edges",
    "a, b = self.pair\n10 * a + b",
    "self.x, self.y = self.y, self.x\n10 * self.x + self.y",
    "self.x, self.queue[self.x] = 0, 3\nself.queue[0]",
    "a, b = self.x, self.y\na, b = b, a + b\n10 * a + b",
    "f, (a, b) = self.deep\nf and a == 3 and b is None",
    "a, b = self.both()\n10 * a + b",
    "a, *rest = self.x, self.y, 3\na + sum(rest)",
    "*rest, a = self.path\n10 * a + rest[0]",
    "a, b = self.log.pop(0)\na",
    "self.maybe, self.x = None, 0\nself.maybe is None",
    "self.grid[0][1] = 3\nself.grid[0], self.grid[1] = self.grid[1], self.grid[0]\nself.grid[1][1]",
    "self.pair[-1] + self.pair[self.x] + len(self.pair)",
    "self.pair[::-1] == (2, 1)",
    "self.pair + (3,) == (1, 2, 3)",
    "(self.x, self.y) in self.edges and (self.x, self.y + 5) not in self.edges",
    "self.edges.add((self.y + 1, 0))\nsum(a * 2 + b for a, b in self.edges)",
    "self.edges = {(b, a + 1) for a, b in self.edges}\n(2, 2) in self.edges",
    "t = 0\nfor a, f in self.log:\n    a += 1\n    t = t * 4 + a\nt",
    "t = 0\nfor a in (self.y, self.x, self.y):\n    t = t * 4 + a\nt",
    "self.pair < (1, 3) and self.pair <= (1, 2) and not self.pair < (1, 2)",
    "(self.y, 0) > self.pair >= (0, 9)",
    "self.y in self.pair and self.pair in ((0, 0), (1, 2))",
    "self.maybe = (self.x, True)\nself.maybe == (1, True)",
    "self.deep == (True, (3, None))",
    "self.path += (self.y,)\nself.path == (3, 1, 2)",
    "self.path = (*self.path[1:], 0)\nself.path[0]",
    "self.path = ()\nself.path == ()",
    "self.fixed |= {self.y}\nlen(self.fixed)",
    "match self.deep:\n case (False, _): t = 0\n case (_, (a, None)): t = a\n case _: t = 9\nt",
    "match self.x, self.maybe:\n case _, (a, _): t = a\n case 1, *_: t = 7\n case _: t = 9\nt",
    "match self.path:\n case [a]: t = a\n case [3, *r]: t = 5 + r[0]\n case _: t = 9\nt",
]
RECORDS = [
    "Point(*self.pair).y",
    "self.stamp = self.stamp.after(by=2)\nself.stamp.double",
    "Stamp.first() < self.stamp < Stamp(1, True) and not self.stamp > Stamp(1)",
    "self.vote = self.vote._replace(value=None)\nself.vote == Vote(1)",
    "term, value = self.vote\nterm == self.vote[0] and value == 'x'",
    "self.point == self.pair and self.point != (1, 9) and ORIGIN < self.point < (1, 3)",
    "self.pair = Point(3, 0)\nself.pair[0]",
    "self.point in self.edges and Point(3, 3) not in self.edges",
    "match self.point:\n case Point(0, _): t = 0\n case (a, b): t = b\nt",
    "sum(m.weight() * m.term for m in self.wire)",
    "self.wire.add(Append(0, self.path))\nsum(isinstance(m, Message) for m in self.wire)",
    "Append(2, (1, 1)) in self.wire and Append(1) not in self.wire",
]
STRINGS = [
    "list(Color)[1] is Color.GREEN",
    "Color(self.color.other().value) is Color.GREEN and self.role not in self.words",
    "self.tape.append(self.phase)\nsum(m for m in self.tape if isinstance(m, int))",
    "self.tape[1] == 'x' and self.tape[0] != 'x' and 4 in self.tape and not self.tape[0]",
    "match self.tape[2]:\n case 'x' | str(): t = 1\n case int(n): t = n\n case _: t = 9\nt",
    "sum(1 for w in self.words if w)",
    "self.word = self.phase\nself.word == 'busy'",
    "self.phase = self.word\nself.phase == IDLE",
    "self.phase = 'idle' if self.x == 1 else 'busy'\nself.phase in ('idle', 'other')",
    "self.words.add(self.phase)\n'busy' in self.words and self.word not in self.words",
    "self.phase < self.word <= 'idle'",
    "t = 'b'\nif self.x == 1:\n t = 'a'\n(t, 2) < ('b', 0)",
    "match self.phase:\n case 'idle' | 'x': t = 1\n case 'busy': t = 2\n case _: t = 3\nt",
    "self.role == self.word and self.role != 'leader'",
    "self.word = self.color.other().name\nself.word == 'GREEN' and self.color.value == 'r'",
    "for c in Color:\n self.color = c\nself.color is Color.RED.other()",
    "len(Color) + sum(c is self.color for c in Color)",
]
CHANGES = [
    "for k in self.sites:\n self.sites[k].seen.add(self.sites[True].clock)\n0",
    "s = self.ring[1]\nself.ring.pop(0)\ns.clock",
    "s = self.site\ns.vote = 1\nfor x in self.path:\n s.log.append(s.vote)\nsum(s.log)",
    "self.txn == {'began': 1, 'writes': {}}",
    "self.site.clock += 1\nself.site == Site(2)",
    "self.sites[True].log.append(3)\nself.ring[-1].seen |= {2}\nsum(self.sites[True].log)",
    "self.site.clock, self.ring[0].clock = 3, self.site.clock\nself.ring[0].clock",
    "if self.spare:\n self.spare.clock = 0\n self.spare.log = [1]\nself.spare == Site(0, [1])",
    "s = self.sites[True]\ns.clock = 3\ns.log.pop()\nself.sites[True].clock + len(s.log)",
    "s = self.site\nself.site.clock = 3\ns.clock",
    "s = self.site\nself.site = Site(3)\ns.clock",
    "t = self.site.log\nself.site.log.append(1)\nlen(t)",
    "t = self.site.log\nself.site.log = [1]\nlen(t)",
    "self.site.clock + 10 * self.site.tick() + 100 * self.site.clock",
    "self.ring[1].add(2)\nlen(self.ring[1].seen)",
    "for s in self.sites.values():\n s.tick()\nsum(s.clock for s in self.sites.values())",
    "for i in range(2):\n self.ring[i].clock += 1\nself.ring[1].clock",
    "s = Site()\ns.clock = 2\ns.add(1)\nself.site = s\nself.site.clock + len(self.site.log)",
    "s = self.ring.pop()\ns.clock += 1\nself.ring.append(s)\nself.ring[1].clock",
    "self.txn['writes'][2] = True\nself.txn['began'] += 1\nlen(self.txn['writes'])",
    "self.txn = {'writes': {1: True}, 'began': 0}\nt = self.txn\nt['began'] = 3\nself.txn['began']",
    "t = Txn(began=2, writes={})\nt['began'] = 1\nt == self.txn",
]
TABLES = {"changes": CHANGES, "tuples": TUPLES, "records": RECORDS, "strings": STRINGS}


def step(name: str, body: str, right: int = 0) -> str:
    """An action that stores the value of the body's last line."""
    *lines, last = body.splitlines()
    numeric = last if type(right) is int else f"1 if ({last}) else 0"
    lines = ["require(self.out == -1)", *lines, f"self.out = {numeric}", f"self.right = {+right}"]
    return f"    @action\n    def {name}(self):\n" + indent("\n".join(lines), " " * 8) + "\n"


def plainly(body: str) -> int:
    """The result in an ordinary class, whose attributes are built-in values."""
    module = sys.modules["plainly"] = ModuleType("plainly")
    exec(SOURCE.replace("(Spec)", "") + step("go", body), vars(module))
    made = module.Generated()
    made.go()
    return made.out


def instance(bodies: list[str]) -> Instance:
    steps = [step(f"go{at}", body, plainly(body)) for at, body in enumerate(bodies)]
    return instance_of(SOURCE + "".join(steps), 1)


@quick_cases("strings")
@pytest.mark.parametrize("table", TABLES)
def test_every_engine_computes_what_plain_python_does(table: str) -> None:
    made = instance(TABLES[table])
    assert not verify(made.ir)
    assert parse_ir(print_ir(made.ir)) == made.ir
    (first,) = made.reference().initial_states()
    steps = made.reference().successors(first)
    assert steps == made.evaluator().successors(first)
    for body, taken in zip(TABLES[table], steps, strict=True):
        assert taken.target[0] == taken.target[1], body
    assert explore(made, once=True).verdict is Verdict.HOLDS
    assert not search(made, max_depth=1).violations


def test_values_are_shown_as_in_python_and_survive_files() -> None:
    made = instance([])
    (state,) = made.reference().initial_states()
    codec = ValueCodec(made.universe)
    shown = {}
    for variable, value in zip(made.ir.variables, state, strict=True):
        shown[variable.name] = show(value)
        item = codec.encode(value, variable.type)
        for again in (
            codec.decode(item, variable.type, ""),
            codec.recognise(codec.describe(value), ""),
            PatternParser(made.universe).read(item, variable.type, "").value,
            pickle.loads(pickle.dumps(value)),
            shared(value),
        ):
            assert (again, show(again)) == (value, show(value))
    assert shown["deep"] == "(True, (3, None))"
    assert shown["vote"] == "Vote(term=1, value='x')"


SMALL = """
from dataclasses import field
from quorate.language import *
NAMES = [f"n{i}" for i in range(2)]
class Generated(Spec):
    "A docstring is no value."
    nodes: Nodes
    leader: Node
    word: "str"
    log: list[bool] = field(default_factory=list)
    @start
    def begin(self, node: Node, word: str):
        self.log.append(word == "a")
        self.leader, self.word = node, word
    @action
    def move(self, node: Node):
        within(self.log[0], "nor is this")
        self.leader = node
    @invariant
    def unshared(self):
        return len(self.log) == 1
"""


def test_parameters_of_start_choose_among_nodes_and_named_strings() -> None:
    made = instance_of(SMALL, 2)
    states = made.reference().initial_states()
    assert states == made.evaluator().initial_states()
    assert [word for _, word, _ in states] == ["a", "n0", "n1"] * 2
    assert not verify(made.ir)
    assert parse_ir(print_ir(made.ir)) == made.ir
    assert explore(made, symmetry=True, once=True).distinct_states == 3
    assert not search(made, max_depth=1).violations


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        ('word == "a"', "self.leader == node", "'leader' may have no value"),
        ("word: str)", "word: str, n: int)", "too many values|bounds"),
    ],
)
def test_an_unclear_start_is_refused(old: str, new: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        instance_of(SMALL.replace(old, new))
