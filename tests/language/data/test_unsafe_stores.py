"""The compiler lists the stores that may share or convert an object, and no others."""

import random

import pytest

from quorate.language import instantiate
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.evaluation.traps import UNSAFE
from quorate.language.ir.capacity import OutOfCapacity
from quorate.language.retries import with_capacity
from quorate.language.values.labels import Trap
from quorate.tests.checkers.specs.cpython.specs import source
from quorate.tests.depth import by_depth, quick_cases
from quorate.tests.generated.sources import loaded

BEFORE = """
from typing import Any, Sequence
@dataclass
class Job:
    tries: int = 0
@dataclass
class Box:
    items: list[int] = field(default_factory=list)
@dataclass(frozen=True)
class Message:
    items: list[int]
@dataclass(frozen=True)
class Entries:
    items: Sequence[int]
@record
class Frozen:
    items: Seq[int]
DEFAULT = [1]
"""
GO = "\nstep go(n: Node, m: Node): "
LISTS = "a: list[int] = []\nb: list[int] = []\nstep change(): self.a.append(1)"
KEYED = """a: dict[Node, list[int]] = each([])
b: dict[Node, list[int]] = each([])
c: list[list[int]] = []
step change(n: Node): self.a[n].append(1)"""
JOBS = "q: list[Job] = []\nr: list[Job] = []\nj: Job = Job()\nstep change(): self.q[0].tries += 1"
HELPERS = """
def twice(self):
    job = Job()
    return [job, job]
def kept(self):
    job = Job()
    self.q.append(job)
    return job"""
VOTES = (
    "d: dict[int, set[Node]] = {}\ns: set[Node] = set()\nt: int = 0\nstep change(): self.s.clear()"
)
GOT = "got = self.d.get({}, set()); got.add(n); {}; self.d[{}] = got"
OR_NEW = "got = self.d.get({}) or set(); got.add(n); {}; self.d[{}] = got"
BUMP = "\ndef bump(self):\n    self.t += 1\n    return set()"
EACH = "\n    for {}: self.r.append({})\n    {}"
SETS = "a: set[Node] = set()\nf: frozenset[Node] = frozenset()\nstep change(): self.a.clear()"
SHARES = "a: list[int] = []\nb: list[int] = []\nstep share(): self.b = self.a"


def steps(declarations, *bodies):
    return [declarations + GO + one for one in bodies]


UNSAFE_SPECS = [
    *steps(LISTS, "self.b = self.a", "self.b = DEFAULT", "self.a = self.b = []"),
    *steps(LISTS, "x = []; self.a = x; self.b = x", "self.b = choose([self.a, []])"),
    *steps(LISTS + "\nm: list[Message] = []", "self.m.append(Message(self.a))"),
    *steps(LISTS + "\nm: Any = 0", "self.m = self.a"),
    *steps(LISTS + "\nm: Sequence[int] = []", "self.m = self.a"),
    *steps(LISTS + "\nm: Sequence[int] = ()", "self.m = self.a"),
    *steps(LISTS + "\nm: list[Entries] = []", "self.m.append(Entries(self.a))"),
    *steps(LISTS + "\nm: Map[Node, list[int]] = each([])", "self.a = self.m[n]"),
    *steps(KEYED, "self.b[n] = self.a[n]; self.a[m] = []", "self.b = dict(self.a)"),
    *steps(KEYED, "self.b.update(self.a)", "self.c = [[]] * 2", "self.c.insert(0, self.a[n])"),
    *steps(KEYED, "x = self.a[n]; self.a[n] = []; self.b[n] = x; self.b[m] = x"),
    *steps(KEYED, "self.b[n] = self.a[n]; n = m; self.a[n] = []"),
    *steps(KEYED, "self.c = copy.deepcopy([self.a[n], self.a[n]])"),
    *steps(JOBS, "self.r = self.q[1:]", "self.j = self.q[-1]; self.q.pop(0)"),
    *steps(JOBS, "self.q = self.q[:-1] + self.q[0:]", "self.j = self.q[1]; self.q = self.q[1:]"),
    *steps(JOBS, "self.q = [*self.q, self.q[0]]", "x = Job(); self.q.extend([x, x])"),
    *steps(JOBS, "x = list(self.q); x.append(self.q[0]); self.q = x"),
    *steps(JOBS, "x = Job(); self.j = x; y = [self.j, x]; self.j = Job(); self.q = y"),
    *steps(JOBS + HELPERS, "self.q = self.twice()", "self.j = self.kept()"),
    *steps(KEYED, "self.a = {**self.a, n: self.a[m]}", "x = []; self.a = {n: x, m: x}"),
    *steps(KEYED, "x = []; y = [x, x]; self.c = y"),
    *steps("a: list[int] = []\nb = {0: a}", "self.a.append(len(self.b[0]))"),
    *steps(SHARES, "self.a += [1]", "x = self.a; x[0] = 1", "x = self.a; self.a = []; x.append(1)"),
    *steps("a: list[int] = []", "self.a = (1,)", "self.a = deque([1])"),
    *steps("a: tuple[int, ...] = ()", "self.a = sorted(self.a)"),
    *steps("a: list[list[int]] = []", "self.a.append((1,))"),
    *steps("a: Box = Box()", "self.a = Box((1,))"),
    *steps(SETS, "self.a = self.f", "self.f = {n}"),
    *steps("a: list[int] = []\nb: list[int] = a", "self.a.append(1)"),
    *steps("a: dict[Node, list[Job]] = each([Job()] * 2)", "self.a[n][0].tries = 1"),
    *steps(VOTES, GOT.format("self.t", "self.t += 1", "self.t"), GOT.format(0, "pass", 1)),
    *steps(VOTES, OR_NEW.format("self.t", "self.t += 1", "self.t")),
    *steps(VOTES, "self.d[0] = self.d.get(1, set())", "self.d[0] = self.d.get(0, self.s)"),
    *steps(VOTES + BUMP, "self.d[self.t] = self.d.get(self.t, self.bump())"),
    *steps(VOTES, GOT.format("len(self.d)", "pass", "len(self.d)")),
    *steps(VOTES, "k = 0; " + GOT.format("k + 1", "require((k := 1) > 0)", "k + 1")),
    *steps(VOTES, "got = self.d.get(0, self.s); self.d[0] = got", "self.d = self.d | {0: self.s}"),
    *steps(VOTES, "x = set(); self.d = self.d | {0: x, 1: x}", "self.d = {**self.d, 0: self.d[1]}"),
    *steps(KEYED, "x = self.a; self.a = self.a | {n: []}; self.b = x"),
    *steps(JOBS + HELPERS + "\nd: dict[int, Job] = {}", "self.d = {**self.d, 0: self.kept()}"),
    *steps(KEYED, "self.c[0], self.c[1], self.c[-2] = self.c[1], self.c[-2], self.c[0]"),
    *steps(KEYED, "self.a[n] = self.a[m]; self.a[m] = self.a[n]"),
    *steps(JOBS, EACH.format("j in self.q", "j", "self.q.pop()")),
    *steps(JOBS, EACH.format("i in range(2)", "self.q[0]", "self.q.clear()")),
    *steps(JOBS, EACH.format("i in range(-1, 1)", "self.q[i]", "self.q.clear()")),
    *steps(JOBS, EACH.format("i in [0, 0]", "self.q[i]", "self.q.clear()")),
    *steps(JOBS, EACH.format("i in range(2)", "self.q[i // 2]", "self.q.clear()")),
    *steps(JOBS, "self.q += list(self.q); self.q = copy.deepcopy(self.q)[1:]"),
    *steps(JOBS, "self.q.append(self.q[0]); x = copy.deepcopy(self.q); self.q = []; self.r = x"),
    "a: list[int] = ()",
    "a: dict[Node, set[int]] = each(frozenset())",
]
HARMLESS_SPECS = [
    *steps("a: dict[Node, Sequence[int]] = each(())", "self.a[n] = (*self.a[m], 1)"),
    *steps("a: set[Entries] = set()", "self.a.add(Entries((1,)))"),
    *steps("a: set[Sequence[int]] = set()", "self.a.add((1,))"),
    *steps(LISTS, "self.b = list(self.a)", "self.b = [*self.a[-2:], 1]", "self.b += (1,)"),
    *steps(LISTS, "self.a, self.b = self.b, self.a", "x = self.a; self.a = []; self.b = x"),
    *steps(LISTS + "\nu: list[Node] = []\nv: list[Node] = []", "self.u = self.v"),
    *steps(LISTS + "\nm: list[Message] = []", "x = self.m.pop(0); self.a = x.items"),
    *steps(LISTS + "\nm: set[Frozen] = set()", "self.a = choose(self.m).items"),
    *steps(LISTS + "\nm: Map[Node, list[int]] = each([])", "self.m[n] = self.a"),
    *steps(SHARES, "self.a = self.a + [1]", "x = list(self.a); x.append(1); self.a = x"),
    *steps(KEYED, "self.b[n] = self.a[n]; self.a[n] = []", "self.b[n] = self.a.pop(n)"),
    *steps(KEYED, "self.b[n], self.a[n] = self.a[n], []", "self.b.update({n: []})"),
    *steps(KEYED, "\n    for k in self.nodes: self.b[k] = self.a[k]; self.a[k] = []"),
    *steps(KEYED, "self.c = copy.deepcopy(self.c[:1])", "self.c = self.c[:1] + self.c[2:]"),
    *steps(JOBS, "self.j = self.q[0]; self.q = self.q[1:]", "self.j = self.q[0]; del self.q[0]"),
    *steps(JOBS, "self.r.extend(self.q); self.q.clear()", "self.r = [*self.r, Job()]"),
    *steps(JOBS, "i = choose(range(len(self.q))); self.q = self.q[:i] + self.q[i + 1 :]"),
    *steps(JOBS, "i = choose(range(len(self.q))); self.q = [*self.q[:i], *self.q[i + 1 :]]"),
    *steps(JOBS, "self.q = [*self.q[1:], self.q[0]]", "x = Job(); y = Job(); self.q += [x, y]"),
    *steps(JOBS, "self.r = [copy.copy(x) for x in self.q]"),
    *steps(JOBS, "self.q = [x for i, x in enumerate(self.q) if i != 1]"),
    *steps(LISTS + "\nm: Box = Box()", "x = self.m; self.a = x.items; x.items = []"),
    *steps("UNREAD = [1]\na: list[int] = UNREAD", "self.a.append(1)"),
    *steps(VOTES, *(GOT.format(key, "pass", key) for key in ("self.t", "self.t + 1"))),
    *steps(VOTES, OR_NEW.format("self.t", "pass", "self.t")),
    *steps(VOTES, "self.d[self.t] = self.d.get(self.t, set()); self.d[self.t].add(n)"),
    *steps(VOTES, "self.d = self.d | {self.t: set()}", "self.d = {**self.d, self.t: {n}}"),
    *steps(KEYED, "self.a[n], self.a[m] = self.a[m], self.a[n]"),
    *steps(KEYED, "x = self.c[0]; self.c[0] = self.c[-1]; self.c[-1] = x"),
    *steps(JOBS, EACH.format("j in self.q", "j", "self.q.clear()")),
    *steps(JOBS, "i = choose(range(len(self.q))); self.r.append(self.q.pop(i))"),
    SETS + "\nstep go(members: Set[Node]): self.a = members",
    *steps(SETS, "self.a = set()", "self.a = self.nodes", "self.f |= {n}", "self.a |= self.f"),
    *steps("a: dict[Node, list[Job]] = each([])", "self.a[n] = list(self.a[m]) + [Job()]"),
]


def unsafe(body):
    with loaded(source(body, BEFORE)) as spec:
        return list(instantiate(spec, {"nodes": 2}).shape.unsafe)


@quick_cases("body45", "body58")
@pytest.mark.parametrize("body", UNSAFE_SPECS)
def test_a_store_that_may_share_or_convert_is_listed(body):
    assert unsafe(body)


@pytest.mark.slow
@pytest.mark.parametrize("body", HARMLESS_SPECS)
def test_a_harmless_store_is_not_listed(body):
    assert unsafe(body) == []


@pytest.mark.parametrize(
    ("declarations", "target", "value"),
    [
        (LISTS, "self.b", "self.a"),
        (JOBS, "self.r", "self.q[1:]"),
        (JOBS, "self.j", "self.q[0]"),
        (KEYED, "self.b", "self.a"),
        (LISTS + "\nm: Message = Message([])", "self.m", "Message(self.a)"),
    ],
)
def test_the_advised_copy_makes_a_store_harmless(declarations, target, value):
    (store,) = unsafe(f"{declarations}{GO}{target} = {value}")
    advised = store.advice.split("`")[1]
    assert value in advised
    assert unsafe(f"{declarations}{GO}{target} = {advised}") == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("taken", "store", "traps"),
    [
        ("min(self.q, key=lambda one: one.tries)", "self.r.append(x)", [False]),
        ("choose(self.q)", "self.r.append(x)", [False, False, True]),
        ("choose(self.q)", "self.j = x", [False, False, True]),
        ("choose(self.q)", "self.r.append(x); self.j = x", [True] * 3),
        ("choose(self.q)", "\n    for _ in range(2): self.r.append(x)", [True] * 3),
    ],
)
def test_a_removed_record_traps_only_if_an_equal_one_went_in_its_place(taken, store, traps):
    jobs = JOBS.replace("q: list[Job] = []", "q: list[Job] = [Job(1), Job(0), Job(0)]")
    body = f"{jobs}\nstep go():\n    x = {taken}; self.q.remove(x); {store}"
    with loaded(source(body, BEFORE)) as spec:
        instance = instantiate(spec, {"nodes": 2}).watched()
        steps = with_capacity(instance, lambda: first_steps(instance))
    found = [
        UNSAFE in getattr(one.target, "message", "") for one in steps if one.label.action == "go"
    ]
    assert sorted(found) == traps


def first_steps(instance):
    evaluator = instance.evaluator()
    return list(evaluator.successors(evaluator.initial_states()[0]))


HEAD = """a: dict[Node, list[int]] = each([])
b: list[int] = []
c: list[list[int]] = [[], []]
box: Box = Box()
step change(): self.b.append(1)
@action
def go(self, n: Node, m: Node):
    x, y = [1], self.box
"""
PLACES = "self.a[n]", "self.a[m]", "self.b", "self.c[0]", "self.c[-1]", "y.items", "x"
STATEMENTS = [
    *["{P} = {Q}", "{P} = []", "{P} = {Q}; {Q} = []", "{P}, {Q} = {Q}, []"] * 2,
    *("x = {Q}", "{P} = list({Q})", "{P}, {Q} = {Q}, {P}", "{P} = self.c.pop()", "n = m"),
    *("self.c.append({Q})", "self.c = self.c[1:]", "self.c = self.c[:1] + self.c[-1:]"),
    *("self.c = [{P}, {Q}]", "self.box = Box({Q})", "self.c.clear()", "del self.c[0]"),
    *("{P} = self.a.pop(m)", "self.c.pop(0)", "self.c.insert(0, {Q})", "y = self.box"),
    *("self.c = self.c[:-1]", "self.box.items = {Q}", "{P} = self.box.items"),
    *("x = {P}; {P} = {Q}; {Q} = x", "{P}, {Q}, self.a[m] = {Q}, self.a[m], {P}", "{P} = x"),
    *("x = self.a.get(n, []); x.append(1); self.a[n] = x", "x = self.a.get(n, {Q}); {P} = x"),
    *("self.a = self.a | {{n: []}}", "self.a = {{**self.a, m: {Q}}}", "self.a.clear()"),
    *("x = self.c[-1]; self.c.remove(x); {P} = x", "x = self.c[0]; self.c.remove(x); {P} = x"),
    *(
        "self.a[n] = self.a.get(m, [])",
        "self.a[n] = self.a.get(n, {Q})",
        "self.c.remove(x); {P} = x",
    ),
    *("x = self.a.get(n) or []; x.append(1); {P} = x", "self.a[n] = self.a.get(n, [])"),
]
LOOPS = "for n in sorted(self.nodes): ", "for x in self.c: ", "for x in list(self.c): "


def random_step(seed):
    chance = random.Random(seed)
    lines = []
    for _ in range(chance.randint(1, 3)):
        first, second = chance.sample(PLACES, 2)
        head = chance.choice(["", "", "", "", "", "if n == m: ", *LOOPS])
        lines.append(f"    {head}{chance.choice(STATEMENTS).format(P=first, Q=second)}")
    return HEAD + "\n".join(lines)


def shares_in_python(text, n, m):
    """Run the step on a plain object, and look for one list in two places."""
    scope = {}
    exec(text, scope)
    live = type("Plain", (), {"nodes": [0, 1], "b": [], "c": [[], []], "a": {0: [], 1: []}})()
    live.box = scope["Box"]()
    try:
        scope["go"](live, n, m)
    except (IndexError, KeyError, ValueError):
        return False
    lists = [*live.a.values(), live.b, *live.c, live.box.items]
    return len(set(map(id, lists))) < len(lists)


@pytest.mark.slow
def test_a_step_that_leaves_a_list_in_two_places_traps():
    trapped = clean = 0
    for body in map(random_step, range(by_depth(40, 1500))):
        with loaded(source(body, BEFORE)) as spec:
            try:
                watched = instantiate(spec, {"nodes": 2}).watched().evaluator()
                successors = watched.successors(watched.initial_states()[0])
            except (SpecErrors, OutOfCapacity):
                continue
        plain = "from dataclasses import *\nNode = int\n" + BEFORE.partition("@record")[0]
        plain += body.partition("@action\n")[2]
        for step in successors:
            if step.label.action == "go":
                nodes = (node.index for _, node in step.label.parameters)
                traps = isinstance(step.target, Trap)
                assert traps or not shares_in_python(plain, *nodes), body
                trapped += traps and UNSAFE in step.target.message
                clean += not traps
    assert min(trapped, clean) > 10
