"""Loops, managers and locals as engineers write them take the steps of the real coroutines."""

from textwrap import dedent, indent

import pytest

from quorate.language import SpecErrors, instantiate
from quorate.language.cpython_fallback import under_cpython
from quorate.language.process.unwinding import unwinding
from quorate.tests.depth import quick_cases
from quorate.tests.language.process.coroutines import FAILS, both_graphs
from quorate.tests.language.process.generated import loaded

HEAD = """\
from collections import OrderedDict, defaultdict, deque
from contextlib import asynccontextmanager, contextmanager, suppress
from dataclasses import dataclass, field
from itertools import chain, islice, pairwise
from quorate.language import *
from quorate.models.environment import Lock, Semaphore

class Busy(Exception): ...

@dataclass
class Plan:
    steps: list[int] = field(default_factory=list)

    def add(self, step):
        self.steps.append(step)

    def keys(self):
        return sorted(self.steps)

class Ordered(Plan):
    def __iter__(self):
        return iter(sorted(self.steps))

@dataclass
class Gauge:
    level: int = 0

    def __enter__(self):
        self.level += 1
        return self.level

    def __exit__(self, *unused):
        self.level -= 1

class Example(Spec):
    log: list[int] = [1, 2, 3]
    seen: list[int] = []
    count: int = 0
"""
# The body of a process, a step of another one, further members, and True if it is compiled.
VISIT = "\n    await point()\n    self.seen.append(n)"
TABLE = "table: dict[int, int] = {1: 1, 2: 2}"
LOCKED = "\n    n = self.count\n    await point()\n    self.count = n + 1"
HELD = """
    @asynccontextmanager
    async def held(self, step):
        await point('take', until=lambda: self.count == 0)
        self.count = step
        try:
            yield step + 1
        except Busy:
            self.log = []
        finally:
            await point('give')
            self.count = 0
        self.seen = [step]
"""
COUNTED = """
    @contextmanager
    def counted(self):
        self.count += 1
        try:
            yield
        finally:
            self.count -= 1
"""
READ = """
    async def read(self):
        await point('read')
        if self.count:
            raise Busy
        return self.log[0]
"""
FORMS = {
    "an element is removed": (f"for n in self.log:{VISIT}", "self.log.remove(1)", "", True),
    "an element is added": (f"for _, n in enumerate(self.log):{VISIT}", "self.log.append(4)", "", True),
    "backwards": (f"for n in reversed(self.log):{VISIT}", "del self.log[:2]", "", True),
    "a slice": (f"for n in islice(self.log, 1, 3):{VISIT}", "self.log.insert(0, 4)", "", True),
    "the list is replaced": (
        f"for n in self.log:{VISIT}",
        "self.log.append(4)\nself.log = [9]\nself.log.append(5)",
        "",
        False,
    ),
    "an entry is changed": (
        f"for n in self.rows[0]:{VISIT}", "self.rows[0].pop(0)", "rows: list[list[int]] = [[1, 2]]", True
    ),
    "a value is changed": (f"for n in self.table.values():{VISIT}", "self.table[2] = 5", TABLE, True),
    "a key is added": (f"for n in self.table:{VISIT}", "self.table[3] = 5", TABLE, False),
    "a deque is rotated": (
        f"for n in self.ring:{VISIT}", "self.ring.rotate()", "ring: deque[int] = deque([1, 2])", True
    ),
    "a Seq gives a snapshot": (
        f"for n in self.queue:{VISIT}", "self.queue.pop(0)", "queue: Seq[int] = [1, 2]", True
    ),
    "a Seq is looked up": (
        f"queue = self.queues.get(True)\nfor _, n in enumerate(queue, self.count):{VISIT}",
        "self.queues[True].pop(0)",
        "queues: Map[bool, Seq[int]] = each([1, 2])",
        True,
    ),
    "a helper returns the list": (
        f"for n in self.all():{VISIT}", "self.log.pop(0)", "def all(self):\n    return self.log", False
    ),
    "a method changes a local": (
        f"plan = Plan([1])\nfor n in plan.steps:{VISIT}\n    if n == 1:\n        plan.add(2)", "", "", True
    ),
    "an alias changes a local": (
        f"a = [1]\nb = a\nfor n in a:{VISIT}\n    if n == 1:\n        b.append(2)", "", "", False
    ),
    "a local Seq is changed": (
        f"a = Seq([1])\nfor n in a:{VISIT}\n    if n == 1:\n        a.append(2)", "", "", True
    ),
    "the class body shares the list": (f"for n in self.a:{VISIT}", "self.b.pop(0)", "a = b = [1, 2]", False),
    "a method is named like the view of a dict": (
        f"for n in self.plan.keys():{VISIT}", "self.plan.add(0)", "plan = Plan([1, 2])", True
    ),
    "a local shares the list": (
        "log = self.log\nawait point()\nlog.append(5)", "self.log.pop(0)", "", False
    ),
    "only a local changes the list": (
        "rows = self.rows\nawait point()\nrows.append(5)",
        "self.count = len(self.rows)",
        "rows: list[int] = []",
        False,
    ),
    "an item is popped": (
        "plan = self.plans.pop()\nawait point()\nplan.add(1)\nself.plans.append(plan)",
        "self.plans.append(Plan())",
        "plans: list[Plan] = [Plan()]",
        True,
    ),
    "a buffer is swapped": (
        f"batch, self.log = self.log, []\nfor n in batch:{VISIT}", "self.log.append(4)", "", True
    ),
    "a buffer is replaced": (
        "batch = self.log\nself.log = []\nawait point()\nself.seen.extend(batch)",
        "self.log.append(4)",
        "",
        True,
    ),
    "a result is assigned in a try": (
        "try:\n    n = await self.read()\n    ok = True\nexcept Busy:\n    ok = False\n"
        "await point()\nif ok:\n    self.seen.append(n)",
        "self.count = 1",
        READ,
        True,
    ),
    "a result is missing": (
        "with suppress(Busy):\n    n = await self.read()\nawait point()\nn += 1\nself.count = n",
        "self.count = 1",
        READ,
        True,
    ),
    "an exception is read": (
        "try:\n    self.seen.append(self.log[2])\n    if self.seen[0] > 3:\n        await point()\n"
        "    self.count = self.log[3]\n"
        "except IndexError as error:\n    self.count = len(error.args)",
        "self.log.pop()",
        "",
        False,
    ),
    "a lock": (f"async with self.lock:{LOCKED}", f"async with self.lock:{LOCKED}", "lock = Lock()", True),
    "a lock for each key": (
        f"for key in (False, True):\n  async with self.locks[key], self.slots:{LOCKED}\n    break",
        "await self.locks[False].acquire()\nawait point()\nself.locks[False].release()",
        "locks: dict[bool, Lock] = each(Lock())\nsize: int = parameter(2)\nslots = Semaphore(size)",
        True,
    ),
    "a manager that waits": (
        "for n in (1, 2, 3):\n  async with self.held(n) as m:\n    await point()\n"
        "    if m == 2: continue\n    if m == 3: raise Busy\n    return\nself.count = 9",
        "async with self.held(5):\n    pass",
        HELD,
        True,
    ),
    "a point in a with": (
        "with self.counted(), self.gauge as n:\n    await point()\n    self.seen.append(n)",
        "with self.counted(), self.gauge:\n    await point()",
        dedent(COUNTED) + "gauge = Gauge()",
        True,
    ),
}  # fmt: skip


def example(folder, body, other="", more=""):
    methods = [dedent(more)]
    for name, text in (("worker", body), ("other", other or "pass")):
        methods.append(f"@process\nasync def {name}(self):\n{indent(text, '    ')}")
    return loaded(HEAD + indent("\n".join(methods), "    ") + "\n", folder).Example


@quick_cases("a deque is rotated", "a method is named like the view of a dict")
@pytest.mark.parametrize("name", FORMS)
def test_a_form_steps_as_its_coroutine(name, tmp_path):
    *parts, is_compiled = FORMS[name]
    spec = example(tmp_path, *parts)
    real, translated = both_graphs(under_cpython(spec, {}))
    assert translated == real
    fails = name in ("a key is added", "a deque is rotated", "a result is missing")
    assert any(after == FAILS for _, _, after in real) is fails
    if is_compiled:
        real, translated = both_graphs(instantiate(spec))
        assert translated == real
    else:
        with pytest.raises(SpecErrors):
            instantiate(spec)


@pytest.mark.slow
@pytest.mark.parametrize(("other", "fails"), [("self.plan.add(0)", True), ("pass", False)])
def test_a_change_under_an_authors_iterator_is_not_guessed(other, fails, tmp_path):
    spec = example(tmp_path, f"for n in self.plan:{VISIT}", other, "plan = Ordered([1, 2])")
    real, translated = both_graphs(under_cpython(spec, {}))
    assert {one for one in translated if one[2] != FAILS} <= set(real)
    assert any(after == FAILS for _, _, after in translated) is fails


LOCK_OF = "locks = {}\ndef lock_of(self, key)%s:\n    return self.locks.setdefault(key, Lock())"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("head", "more"),
    [
        ("lock = self.locks.setdefault(1, Lock())\nasync with lock", "locks: dict[int, Lock] = {}"),
        ("async with self.locks.setdefault(1, Lock())", "locks = {}"),
        ("async with self.locks[1]", "locks = defaultdict(Lock)"),
        ("async with self.locks[1]", "locks: dict[int, Lock] = defaultdict(Lock)"),
        ("async with self.lock_of(1)", LOCK_OF % " -> Lock"),
        ("lock: Lock = self.lock_of(1)\nasync with lock", LOCK_OF % ""),
    ],
)
def test_a_lock_may_be_made_when_it_is_first_needed(head, more, tmp_path):
    spec = example(tmp_path, f"{head}:{LOCKED}", f"{head}:{LOCKED}", more)
    real, translated = both_graphs(under_cpython(spec, {}))
    assert translated == real
    assert all(after != FAILS for _, _, after in real)


def test_a_manager_of_an_unknown_class_asks_for_an_annotation(tmp_path):
    with pytest.raises(SpecErrors, match=r"the class of `self.lock_of\(1\)` is not declared"):
        instantiate(example(tmp_path, f"async with self.lock_of(1):{LOCKED}", more=LOCK_OF % ""))


@pytest.mark.slow
@pytest.mark.parametrize(
    "head",
    [
        "for n in self.log",
        "for n in choose([[1], [2, 1]])",
        "for n in chain(self.log, self.both())",
        "todo = sorted(self.log)\ntodo.append(4)\nfor n in todo",
    ],
)
def test_a_loop_over_what_nothing_changes_keeps_only_the_rest(head, tmp_path):
    spec = example(tmp_path, f"{head}:{VISIT}", more="def both(self):\n    return self.log + [1]")
    assert under_cpython(spec, {}).processes[0].locals == ("n", "n_left")


@pytest.mark.slow
@pytest.mark.parametrize("failure", ["raise Busy", "self.log[7] = 1", "assert self.count == 5"])
def test_an_uncaught_exception_runs_each_finally(failure, tmp_path):
    body = f"async with self.lock:\n  try:\n    {failure}\n  finally:\n    await point()\n    self.count = 1"
    spec = example(tmp_path, body, "async with self.lock:\n    self.count = 2", "lock = Lock()")
    real, translated = both_graphs(under_cpython(unwinding(spec), {}))
    assert translated == real
    assert any(after == FAILS for _, _, after in real)
