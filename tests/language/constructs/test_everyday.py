"""Everyday uses of Python's library, special methods and decorators mean what CPython says."""

from __future__ import annotations

import logging
from textwrap import indent

import pytest

from quorate.language import Instance, SpecErrors
from quorate.tests.generated.plain_lists import ACTION, HEAD, assert_twin_agrees, first_steps
from quorate.tests.generated.sources import instance_of

MODULE = """
import abc, enum, logging
from dataclasses import asdict, dataclass
log = logging.getLogger("everyday")
@functools.total_ordering
@dataclass(frozen=True)
class Stamp:
    a: int
    b: int = 0
    def pack(self): return 6 // self.a
    def __lt__(self, other):
        if not isinstance(other, Stamp):
            return NotImplemented
        return self.pack() < other.pack()
    def __add__(self, other):
        return Stamp(self.a + other.a) if isinstance(other, Stamp) else NotImplemented
    def __call__(self, xs): return xs[self.a] + self.b
class Late(Exception): ...
class Step(abc.ABC):
    @abc.abstractmethod
    def run(self, xs): ...
class Take(Step):
    def __init__(self, n: int): self.n = n
    def run(self, xs): xs.append(self.n)
    def check(self, i):
        if i > self.n: raise Late
    def grow(self): self.n += 1
STEPS = [Take(3), Take(4)]
def grouped(xs):
    out = defaultdict(set)
    for x in xs: out[x % 2].update([x])
    return out
def down(n):
    if n > 0:
        yield n
        yield from down(n - 1)
        yield -n
Loose = collections.namedtuple("Loose", "n level")
Level = enum.IntEnum("Level", "LOW HIGH")
def counted(by):
    def decorate(function):
        @functools.wraps(function)
        def wrapper(self, k):
            self.out.append(by)
            return function(self, k) + by
        return wrapper
    return decorate
def doubled(function):
    @functools.wraps(function)
    def wrapper(self, k): return 2 * function(self, k)
    return wrapper
def loose(function):
    @functools.wraps(function)
    def wrapper(*args): return function(*args)
    return wrapper
def nameless(function):
    def wrapper(self, k): return function(self, k)
    return wrapper
"""
WRAPPED = """
@doubled
def plain(self, k): return k + 1
@counted(1)
@doubled
@counted(2)
def pushed(self, k): return self.xs.pop(k)
@doubled
def popped(self, k): return self.xs.pop(k)
"""
GROUP = "g = choose(list(combinations(self.ss, 2)))"
KEPT = "kept: Take = Take(0)\n@action\ndef later(self): self.kept.grow()"
MANAGER = "@contextlib.contextmanager\ndef tx(self):\n yield\n self.out.append(9)\n"
SEARCH = "with self.tx():\n  for x in self.xs:\n   if x == i: break\n  else: "


def made(*bodies: str, members: str = "") -> Instance:
    head = HEAD.replace("class Generated", MODULE + "class Generated") + indent(members, " " * 4)
    actions = (ACTION.format(at, indent(body, " " * 8)) for at, body in enumerate(bodies))
    return instance_of(head + "\n" + "".join(actions), 1)


@pytest.mark.parametrize(
    "body",
    [
        "self.out = [x or 7 for x in [None] + [i, 1][i:] + [None]] + [len({None} | self.ss)]",
        "d = defaultdict(set); d[i] = {'a'}; d[1].update(['b']); self.out = [len(d[i])]",
        "d = grouped(self.xs[i:]); n = len(d[i]); self.out = [n, len(d)]",
        "t = [Stamp(4), Stamp(5, 1), Stamp(i, 2)]; self.out = [max(t).b, min(t).b]",
        "t = sorted([Stamp(i, 2), Stamp(4), Stamp(5, 1)][:i + 1]); self.out = [s.b for s in t]",
        "self.out = [max({Stamp(i), Stamp(2 * i)}).a if i < 3 else (Stamp(i) + Stamp(1)).a]",
        "s = Stamp(i, 1); self.out = [s(self.xs), [s][0](self.dq)]",
        "log.warning('%d', self.xs[i]); logging.debug(f'{i}'); self.out = [i]",
        "self.out = list(heapq.merge(self.xs[i:], [i, 1, 3]))",
        "self.out = list(heapq.merge(*self.rows, [i, 3], key=self.odd, reverse=True))",
        "self.out = [*down(i), int(any(x < -2 for x in down(i)))]",
        "try:\n for s in STEPS: s.check(i)\nexcept Late: self.out = [1]",
        "STEPS[i].run(self.out); self.out += [s.n for s in STEPS[i:]]",
        "d = {'a': i}\nif i > 1: d['b'] = 1\ns = Stamp(**d); self.out = [s.a, s.b]",
    ],
)
def test_a_body_means_what_it_means_to_python(body: str) -> None:
    assert_twin_agrees(made(body))


def test_wrappers_run_around_their_own_functions() -> None:
    body = "t = [self.plain(i), self.popped(i), self.pushed(i)]; self.out += t"
    assert_twin_agrees(made(body, members=WRAPPED))


def test_a_loop_in_a_with_may_break_and_have_an_else() -> None:
    assert_twin_agrees(made(SEARCH + "self.out = [i]", members=MANAGER))


def test_a_dict_from_a_record_makes_a_record_unless_its_keys_are_wrong() -> None:
    changes = "if i < 0: del d['a']\nif i > 3: d['c'] = 0"
    instance = made(f"s = Stamp(i, 1); d = asdict(s)\n{changes}\nt = Stamp(**d)")
    for semantics in (instance.reference(), instance.evaluator()):
        assert list(map(bool, first_steps(semantics))) == [-1 < i < 4 for i in range(-2, 5)]


def test_a_union_over_a_chosen_combination_needs_no_order() -> None:
    instance = made(f"{GROUP}; self.out = sorted(set().union(*({{x}} for x in g)))")
    for semantics in (instance.reference(), instance.evaluator()):
        assert {tuple(one[0]) for one in first_steps(semantics)} == {(1, 2), (1, 8), (2, 8)}


def test_a_logger_speaks_like_print(caplog: pytest.LogCaptureFixture) -> None:
    instance = made("log.error('got %d', i)")
    reference = instance.reference()
    (start,) = reference.initial_states()
    with caplog.at_level(logging.DEBUG):
        heard = [reference.printed(start, step.label) for step in reference.successors(start)]
    assert "got 4\n" in heard
    assert not caplog.records


@pytest.mark.parametrize(
    ("body", "members", "reason"),
    [
        ("t = [None] + i", "", r"list\[None\] and int"),
        ("d = grouped(self.xs); e = d; n = len(e[i]); self.out = [len(d)]", "", "another name"),
        ("t = Stamp(i) + 1", "", "NotImplemented may be reached|not a record"),
        ("t = sorted([(Stamp(i), 1), (Stamp(1), 0)])", "", "one order"),
        ("s = Stamp(i)\ntry: t = s(self.xs)\nexcept IndexError: pass", "", "cannot be caught"),
        ("log.info('%d', self.xs.pop())", "", "cannot have effects"),
        ("log.setLevel(1)", "", "only write to a logger"),
        ("t = list(heapq.merge(self.xs, key=lambda x: 6 // x))", "", "cannot fail"),
        ("t = list(heapq.merge(self.ss, self.xs))", "", "order of a set"),
        ("for x in heapq.merge(self.xs, [1]): self.xs.pop()", "", "Q20"),
        ("t = Loose(i, Level.LOW)\n" + "u = t.level is Level.LOW\n" * 2, "", r"Loose\(NamedTuple"),
        ("self.kept = STEPS[0]", KEPT, "two places"),
        ("STEPS[i].grow()", "", "Q20"),
        ("s = STEPS[i]; s.n = 1", "", "Q20"),
        ("t = Stamp(**self.xs)", "", "name the fields"),
        (f"{GROUP}; self.out = [*g]", "", "order of a set"),
        ("for _ in range(2):\n " + SEARCH + "continue", MANAGER, "a jump leaves the block"),
        ("import graphlib; graphlib.TopologicalSorter().prepare()", "", r"Sorter\(\) is outside"),
        ("t = self.f(i)", "@loose\ndef f(self, k): return k", r"def wrapper\(self, k\)"),
        ("t = self.f(i)", "@nameless\ndef f(self, k): return k", "functools.wraps"),
    ],
)
def test_a_near_miss_gives_one_error(body: str, members: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason) as caught:
        made(body, members=members)
    assert len(caught.value.diagnostics) == 1


FLAWED = """
import abc
from dataclasses import dataclass
from typing import Literal
@dataclass(frozen=True)
class Times:
    k: int
    def __call__(self, v): return self.k * v
    def __lt__(self, other): return self.k // 100 < other.k // 100
@dataclass(frozen=True, order=True)
class Rising:
    a: int
class Falling(Rising):
    def __lt__(self, other): return -self.a < -other.a
class Job(abc.ABC):
    cost = 1
    @abc.abstractmethod
    def run(self): ...
class Idle(Job):
    def __init__(self, n: int): self.n = n
class Work(Job):
    def __init__(self, n: int): self.n = n
    def run(self): pass
JOBS = [Work(1)]
JOBS[0].cost = 2
def put(xs, k): xs.append(k)
class Config:
    def __init__(self): self.put = put
CONFIG = Config()
OPS = {0: operator.add, 1: operator.sub}
def ranged(n):
    yield from [n, 7]
    if n > 2: yield from ranged(n - 1)
def narrowed(function):
    @functools.wraps(function)
    def wrapper(self, k: bool): function(self, k)
    return wrapper
"""
STORES = """
dd: defaultdict[int, int] = defaultdict(int)
ee: defaultdict[int, int] = defaultdict(int)
def blocked(self):
    require(len(self.out) > 99)
    return 1
def noted(self, k):
    self.out.append(k)
    return k
"""
FILLED = "d = defaultdict(int); d[i] += 1\n"


def flawed(body: str, members: str = "") -> Instance:
    head = HEAD.replace("class Generated", f"import operator{FLAWED}class Generated")
    head += indent(STORES + members, " " * 4)
    return instance_of(head + "\n" + ACTION.format(0, indent(body, " " * 8)), 1)


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "t = Times(len(self.out))(self.noted(3)); self.out.append(t)",
        "ts = [Times(1), Times(2)]; t = ts[len(self.out) % 2](self.noted(3)); self.out.append(t)",
        "t = OPS[len(self.out) % 2](self.noted(3), 1); self.out.append(t)",
        "if i > 1: t = OPS[i](self.blocked(), 1)",
        "self.out = list(ranged(i))",
        "CONFIG.put(self.out, i)",
        FILLED + "self.dd = d; t = self.dd[1]",
        "for k in range(2):\n " + FILLED + " t = d[k]; self.dd = d",
        FILLED + "if i: self.dd = d\nelse: t = d[1]",
    ],
)
def test_operands_and_stores_keep_the_order_of_python(body: str) -> None:
    assert_twin_agrees(flawed(body))


@pytest.mark.parametrize(
    ("body", "members", "reason"),
    [
        (FILLED + "self.dd = d; t = d[1]", "", "another name"),
        (FILLED + "self.dd = d; t = self.dd[1]; self.out = [len(d)]", "", "another name"),
        (FILLED + "for k in range(2): t = d[k]; self.dd = d", "", "another name"),
        (FILLED + "h = {0: d}; t = d[1]; self.out = [len(h[0])]", "", "another name"),
        (FILLED + "self.dd = self.ee = d; t = self.dd[1]", "", "another name"),
        (f"{GROUP}; t = {{self.noted(x) for x in g}}", "", "order of a set"),
        (f"{GROUP}; self.out = [min(Times(x) for x in g).k]", "", "order of a set"),
        (f"def sum(xs): return xs[0]\n{GROUP}; self.out = [sum(g)]", "", "order of a set"),
        ("t = max({Falling(i), Falling(1)})", "", "one order"),
        ("t = Idle(i)", "", "define `run`"),
        ("self.out = [JOBS[0].cost]", "", "make cost a field"),
        ("pass", "@action\n@narrowed\ndef step(self, k: Literal[0, 2]): pass", "k: Literal"),
    ],
)
def test_what_the_translation_would_lose_is_refused(body: str, members: str, reason: str) -> None:
    with pytest.raises(SpecErrors, match=reason):
        flawed(body, members)
