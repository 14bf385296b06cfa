"""Steps that combine constructs do what CPython does, or are refused."""

from __future__ import annotations

import pytest

from quorate.language import SpecErrors
from quorate.language.ir.verifier import verify
from quorate.tests.language.data.test_value_kinds import assert_kind_agrees, spec

CLASSES = """
import abc, contextlib, dataclasses, functools, enum, heapq, statistics
from collections import defaultdict
from itertools import groupby
from typing import Any
@dataclass
class Sum:
    n: int
    def plus(self, n): return self.n + n
    def setdefault(self, k): self.n += k; return 1
    def __getitem__(self, k): return 7
    def __isub__(self, k): self.n -= k; return self
    def __add__(self, o): return Sum(self.n + o.n)
@dataclass(frozen=True)
class Due:
    at: int
    tag: int
    def __lt__(self, o): return self.at < o.at
@dataclass
class Two:
    a: Sum | None
    b: Sum
class Fare(enum.Enum):
    BUS = 2
    CAB = 5
    def __init__(self, n): self.both = 2 * n
@dataclass(frozen=True)
class Order(abc.ABC):
    n: int
    @abc.abstractmethod
    def run(self, world) -> int: ...
class Up(Order):
    def run(self, world): world.out.append(self.n); return 1
class Down(Order):
    def run(self, world): world.out.append(-self.n); return 2
class Peer:
    def __init__(self, n: int): self.n = n
class Guarded:
    def __init__(self, n: int): self.n = n
    n = property(lambda self: 3, lambda self, n: None)
@dataclass
class Base:
    n: int
class Late(Base):
    def __post_init__(self): self.n += 1
@dataclass(frozen=True)
class Cached:
    n: int
    @functools.cache
    def __len__(self): return 0
SHARED = [1]
@dataclass
class Line:
    items: list[int] = dataclasses.field(default_factory=lambda: SHARED)
    def __iter__(self): return self.items
class Clash:
    def __init__(self, self_n: int): self.n = 0; self.m = self_n
@dataclass
class Hidden:
    n: int
    k = 0
    def __post_init__(self): self.k = self.n
"""
INT = "int = 0"
TAGGED = 'list[tuple] = [("a", 1)]'
MANAGED = f"""{INT}
    @contextlib.contextmanager
    def held(self):
        try: yield
        finally: self.v += 1"""
SUMS = "list[Sum] = [Sum(2), Sum(1)]"
DUES = "list[Due] = [Due(1, 3), Due(1, 1), Due(0, 2)]"
PEERS = "list[Peer] = [Peer(1), Peer(1)]"
CURRENT = f"{PEERS}\n    cur: Peer | None = None"
TURNING = f"""{INT}
    @property
    def row(self): return [self.v]
    def turn(self): self.v += 1; return self.v"""
RENEWING = """list[list[int]] = [[1]]
    @property
    def rows(self): return self.v
    def renew(self): self.v[0] = [5]; return 0"""
ORDERS = "list[Order] = [Up(1), Down(2)]"
RUN = "m = V[i]; k = m.run(self); self.out.append(k)"
BOX = "V = [('b', {i})]; "

ACCEPTED = [
    (INT, "def sum(xs): return 9\nself.put(int(statistics.mean([i, 4])))"),
    (TAGGED, "V.append(('b', frozenset({i}))); self.put(len(set(V)), +(V[1][1] == {1}))"),
    (TAGGED, "V.append(('b', {i})); self.put(len({m[0] for m in V}))"),
    (INT, "if i: self.put(3 // 0)"),
    (SUMS, "self.put(V[0].setdefault(i))"),
    (RENEWING, "self.put(self.rows[0][self.renew()])"),
    (RENEWING, "a = V; self.put(a[0][self.renew()])"),
    (TURNING, "self.put(self.row.count(self.turn()))"),
    (SUMS, "self.put(V[0].plus(V.pop(0).n))"),
    (SUMS, "k = 0; self.put(V[k].plus(k := 1))"),
    (ORDERS, RUN),
    (TAGGED, "V = [('b', Fare.BUS), ('c', Fare.CAB)]; self.put(V[i][1].both)"),
    (TAGGED, BOX + "V.append(('c', None)); self.put(sum(V[i][1] or {9}))"),
    (TAGGED, BOX + "s = V[0][1] | {4}; s |= {7}; self.put(len(s), len(V[0][1]))"),
    ("Two = Two(None, Sum(1))", "a = V.a if V.a else V.b; a.n = i; self.put(+(V.a is None))"),
    (MANAGED, "with self.held(): i = 9\nself.put(i)"),
    (INT, "c = {3: 0, i: 0}; c = {k + 1: 0 for k in c}; self.out = list(c)"),
    (INT, "self.put(int(max(i, 0.5) ** 40 % 7), int(statistics.mean([i]) ** 40 % 7))"),
    ("dict[int, int] = {2: 1, 0: 1}", "self.out = list(reversed(V))"),
    (SUMS, "t = V[0]; t += Sum(i); self.put(t.n)"),
    (SUMS, "t = V[0]; V[0] += Sum(i); self.put(V[0].n)"),
    ('list[tuple] = [("a", Due(0, 1)), ("b", 1)]', "self.put(V[0][1].tag)"),
]
REFUSED = [
    (PEERS, "self.put(dataclasses.astuple(V[0])[0])", "astuple"),
    (
        f"{INT}\n    def __init__(self): self.x = [Sum(1)]; self.y = self.x[0]",
        "self.y.n = self.x[0].n + 1",
        "Python has one object",
    ),
    (TAGGED, "V.append(('b', {i})); self.put(len(set(V)))", "no hash"),
    (PEERS, "V[0].n += 1; p = Peer(i)\nfor k in range(2): V[k] = p", "Python has one object"),
    (INT, "self.put(Late(i).n)", "never calls"),
    (INT, "self.put(+bool(Cached(i)))", "has a decorator"),
    (INT, "self.put(len(Line().items))", "the same object"),
    (INT, "self.put(sum(Line([i])))", "must return an iterator"),
    (
        f"{INT}\n    @functools.cached_property\n    def d(self): return defaultdict(int)",
        "self.put(self.d[i])",
        "cannot be cached",
    ),
    (SUMS, "a = V[0]; V[0] -= 1; a.n = i", "Q203"),
    (
        "list[Peer] = []\n    x = [Peer(1)]",
        "p = V.pop(); p.n += 1; V.append(self.x[0])",
        "two places",
    ),
    (f"{INT}\n    x = y = []", "self.x.append(i); self.put(len(self.y))", "the class body"),
    (f"{INT}\n    x = [[0]] * 2", "self.x[0][0] = i", "the class body"),
    (INT, "self.put(Guarded(i).n)", "a field and a property"),
    (TAGGED, BOX + "s: set[int] = V[0][1]; s |= {7}", "from a mixed value"),
    (TAGGED, BOX + "s: set[int] = V[0][1]; d = {0: s}; d[0] -= {1}", "Q203"),
    (TAGGED, "V = [('b', [{i}])]\nfor s in V[0][1]: s |= {7}", "from a mixed value"),
    (f"{TAGGED}\n    w: Any = 0", BOX + "self.w = V[0][1]; self.w |= {7}", "from a mixed value"),
    (TAGGED, "V.append(('b', list(V[0][1])))", "no such collection"),
    (TAGGED, "a, b = V[0][1]", "no such collection"),
    (TAGGED, "V.append(('b', (Pair(1, 2), 1)))", "give each field a type"),
    (ORDERS, f"{RUN}\ncls = Up if i else Down; cls = 0", r"(?s)\A(?!.*Q202).*call the class"),
    ("dict[int, int] = defaultdict(int)", "V = defaultdict(lambda: 5)", "Q401"),
    (
        "dict[int, dict[int, int]] = {0: defaultdict(int), 1: defaultdict(lambda: 5)}",
        "pass",
        "same default",
    ),
    (INT, "self.put(math.gcd(2, i)); import math", "Q201"),
    (TAGGED, "s = {i}; V.append(('b', s)); s.add(7)", "Q203"),
    (SUMS, "self.put(+(V[0] is V[-1])); V.append(V[0])", "compares an object that line"),
    ("list[Sum] = [Sum(1)] * 2", "self.put(+(V[0] is V[1]))", "the class body"),
    (CURRENT, "if self.cur: self.cur.n += 1\nelse: self.cur = V[0]", "changes an object that line"),
    (CURRENT, "V[0].n += 1; p = Peer(i); V.append(p); self.cur = p", "changes an object that line"),
    (SUMS, "a = V[i]; b = min(V, key=lambda s: s.n); V.pop(1); a.n = 3; self.put(b.n)", "Q203"),
    (DUES, "self.put(heapq.nlargest(2, V)[0].tag)", "layout of a heap"),
    (DUES, "self.put(+(V[:1] <= V[1:]))", "one order"),
    (PEERS, "self.out = [1 for _, g in groupby(V)]", "all of its fields"),
    ("Peer = Peer(1)", "match Peer(i):\n case V: self.put(1)", "all of its fields"),
    (INT, "self.put(Clash(i).m)", "reserved"),
    (INT, "V = math.inf if i else 0", "write `float` in place"),
    (f"{INT}\n    a = [1]; b = [{{1}}]", "for t in (self.a, self.b): t.pop()", "a loop for each"),
    ("Hidden = Hidden(1)", "self.put(V.k)", "no field"),
]


@pytest.mark.slow
@pytest.mark.parametrize(("declared", "body"), ACCEPTED)
def test_a_step_does_what_plain_python_does(declared: str, body: str) -> None:
    made = spec(declared, body, classes=CLASSES)
    assert not verify(made.ir)
    assert_kind_agrees(made)


@pytest.mark.parametrize(
    "move", ["if self.cur: V.append(self.cur)\nself.cur = V.pop(0)", "self.cur = V[0]; del V[0]"]
)
def test_an_object_that_only_moves_can_change_later(move: str) -> None:
    assert len(spec(CURRENT, move, "self.cur.n += 1", classes=CLASSES).ir.actions) == 2


@pytest.mark.parametrize(("declared", "body", "reason"), REFUSED)
def test_a_step_that_would_differ_is_refused(declared: str, body: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        spec(declared, body, classes=CLASSES)
