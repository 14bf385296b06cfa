"""A process keeps its meaning if a change or a method is reached in an indirect way."""

from textwrap import dedent, indent

import pytest

from quorate.language import SpecErrors, instantiate
from quorate.language.base.failures import UNDECLARED, UNFOLLOWED
from quorate.language.cpython_fallback import under_cpython
from quorate.language.process.unwinding import unwinding
from quorate.tests.depth import quick_cases
from quorate.tests.language.process.coroutines import both_graphs
from quorate.tests.language.process.generated import loaded
from quorate.tests.language.process.test_undone_changes import failures

HEAD = """\
from collections import OrderedDict, defaultdict, deque
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass
from operator import attrgetter
from quorate.language import *
from quorate.tests.language.process.objects import Admin, Line, Mailbox, Tools
"""
CLASS = """
class Example(Spec):
    log: list[int] = [1, 2]
    spare: list[int] = [3, 4, 5]
    seen: list[int] = []
    count: int = 0
"""
SINK = """
@dataclass
class Sink:
    level: int = 0

    async def drain(self, spec):
        await point()
        spec.count = 1

    async def __aenter__(self):
        self.level += 1

    async def __aexit__(self, *unused):
        self.level -= 1

    @contextmanager
    def opened(self, spec):
        yield
"""
LOUD = """
@dataclass
class Loud(Sink):
    async def drain(self, spec):
        await super().drain(spec)
        spec.count += 1

    async def __aenter__(self):
        self.level += 2

    @contextmanager
    def opened(self, spec):
        yield
        spec.count = 2
"""
REPLICA = """
@dataclass
class Replica:
    held: list[int]

    @property
    def entries(self):
        return self.held

    def copy(self):
        return self.held

@dataclass(frozen=True)
class Append:
    entries: tuple[int, ...]
"""
RAISED = """
@contextmanager
def raised(self):
    before = self.count
    self.count += 1
    yield
    self.count = before
"""
TWICE = """
@asynccontextmanager
async def twice(self, last):
    with self.raised():
        for n in range(last):
            await point()
            self.seen.append(n)
        yield
        self.seen.append(n)
"""
SWITCH = """
async def read(self):
    await point()
    return 1
def early(self, n):
    self.seen = [n]
def late(self, n):
    self.seen = [n, n]
@property
def handler(self):
    return self.late if self.count else self.early
"""
ADMIN = "admin: Admin = Admin()"
REPLICATED = "it: Replica = Replica([1, 2])"
GROW = "self.it.held.append(7)"


def loop(source, more=""):
    return f"for n in {source}:\n    await point()\n    self.seen.append(n)\n{indent(more, '    ')}"


def at_once(edit):
    """A loop that calls `add` before any point."""
    wait = "if self.count:\n        await point()\n        break\n    if n == 1:\n        add(7)"
    return f"own = [1, 2]\n{edit}\nfor n in own:\n    self.seen.append(n)\n    {wait}"


BACKWARDS = """
class Backwards(list):
    def __iter__(self):
        return iter(self[::-1])
"""
TWO_TIMES = """
def twice(helper):
    async def wrapper(self):
        for _ in range(2):
            await helper(self)
    return wrapper
"""
WRAPPED = """
@twice
async def inner(self):
    await point()
    self.count += 1
@twice
async def outer(self):
    await self.inner()
"""
IDLE = """
@dataclass
class Idle:
    rounds: int = 0
    async def idle(self):
        await point()
    def __enter__(self): ...
    def __exit__(self, *_): ...
@dataclass
class Busy:
    load: int = 0
    async def idle(self): ...
    def __enter__(self): ...
    def __exit__(self, *_):
        return True
"""


CUT = """
def cut(self, items):
    if len(items) > 3:
        items = items[:3]
    return items
"""
STATIC = "pending = ()\n@staticmethod\ndef get(box): return box.pending"
EITHER = "it = (1, 2)\ndef get(self): return [3] if self.count else self.it"
HOLDER = "class Holder:\n    def __init__(self, held): self.held = held"
COMPUTED = "def get(self): return self.spare if self.count else self.log\nit = property(get)"
YIELDING = """
@asynccontextmanager
async def each(self, items):
    for n in items:
        if n == 1:
            yield
        self.count += n
        await point()
"""
STOPPED = """\
await point()
try:
    await self.first()
except StopIteration:
    self.count = 1
except RuntimeError:
    self.count = 2
"""
COUNTED = """
@dataclass
class Counted:
    reads: int = 0
    def __iter__(self):
        self.reads += 1
        return iter([1])
"""


def later(change):
    return (
        f"await point()\n{loop('self.todo')}",
        f"self.todo = {change}\nawait point()\nself.todo.append(7)",
    )


# The body of a process, that of another one, further members, and definitions above the class.
CASES = {
    "the shorter list": (loop("self.log"), "min(self.log, self.spare, key=len).append(7)"),
    "the shorter local": (
        "a, b = [1, 2], [3, 4, 5]\n" + loop("a", "if n == 1: min(a, b, key=len).append(7)"), ""
    ),
    "a slice of lists": (
        loop("self.rows[0]"), "for row in self.rows[:1]: row.append(7)", "rows = [[1, 2], [3]]"
    ),
    "a namesake of the library": (
        loop("self.log"), "product(self.log)", "", "def product(items):\n    items.append(7)"
    ),
    "a getter": (loop("self.log"), "attrgetter('log')(self).append(7)"),
    "a bound method": (at_once("add = own.append"), ""),
    "an inner function": (at_once("def add(n):\n    own.append(n)"), ""),
    "a key that a look-up adds": (
        loop("self.it"), "self.it[2].append(7)", "it = defaultdict(list, {1: []})"
    ),
    "a list with its own iterator": (loop("self.it"), "pass", "it = Backwards([1, 2])", BACKWARDS),
    "an argument that is passed on": (loop("self.cut(self.log)"), "self.log.append(7)", CUT),
    "a local with the name of a builtin": (
        loop("self.get()"), "self.log.append(7)", "def get(self): all = self.log; return all"
    ),
    "an argument of a static method": (
        loop("self.get(self.it)"), "self.it.pending.append(7)", "it = Mailbox([1, 2])\n" + STATIC
    ),
    "a property without a decorator": (loop("self.it"), "self.count = 1", COMPUTED),
    "a tuple or a new list": (loop("self.get()"), "self.count = 1", EITHER),
    "a block that a loop yields to": (
        "todo = [1, 2]\nasync with self.each(todo):\n    todo.append(3)", "", YIELDING
    ),
    "a StopIteration of a helper": (STOPPED, "", "async def first(self): return next(iter(()))"),
    "one wrapper of two helpers": ("await self.outer()", "", WRAPPED, TWO_TIMES),
    "a receiver that is missing": (
        "await point()\nawait self.all[1].idle()", "", "all = {0: Idle()}", IDLE
    ),
    "an imported method": (loop("self.it.pending"), "self.it.discard()", "it = Mailbox([1, 2])"),
    "one that gets the spec": (loop("self.log"), "self.admin.grow(self)", ADMIN),
    "an operator": (loop("self.it.waiting"), "self.it[2] = 7", "it = Line([1, 2])"),
    "a class method": (loop("self.log"), "Tools.extend(self)"),
    "the end of a range": (
        loop("range(self.limit)"), "self.admin.lower(self)", ADMIN + "\nlimit = 2"
    ),
    "a property": (loop("self.it.entries"), GROW, REPLICATED, REPLICA),
    "a copy that is none": (loop("self.it.copy()"), GROW, REPLICATED, REPLICA),
    "a second __init__": (loop("self.it.held"), "self.it.__init__([8])", REPLICATED, REPLICA),
    "a manager in itself": ("with self.raised(), self.raised():\n    await point()", "", RAISED),
    "through another manager": (
        "async with self.twice(1), self.twice(2):\n    pass", "", RAISED + TWICE
    ),
    "a helper of a subclass": ("await self.it.drain(self)", "", "it: Sink = Loud()", SINK + LOUD),
    "of each element": (
        "while self.all: await self.all.pop().drain(self)", "", "all = [Loud(), Sink()]",
        SINK + LOUD,
    ),
    "its entry": ("async with self.it:\n    await point()", "", "it: Sink = Loud()", SINK + LOUD),
    "its manager": (
        "with self.it.opened(self):\n    await point()", "", "it: Sink = Loud()", SINK + LOUD
    ),
    "a computed function": (
        "self.spare = [self.count]\nself.handler(await self.read())", "self.count = 1", SWITCH
    ),
}  # fmt: skip


def example(folder, body, other="", more="", above="", below=""):
    methods = [dedent(more)]
    for name, text in (("worker", body), ("other", other or "pass")):
        methods.append(f"@process\nasync def {name}(self):\n{indent(text, '    ')}")
    source = HEAD + above + CLASS + indent("\n".join(methods), "    ") + "\n" + below
    return loaded(source, folder).Example


@quick_cases("a tuple or a new list", "through another manager")
@pytest.mark.parametrize("name", CASES)
def test_the_steps_are_those_of_the_coroutines(name, tmp_path):
    real, translated = both_graphs(under_cpython(example(tmp_path, *CASES[name]), {}))
    assert translated == real


@pytest.mark.parametrize(
    ("made", "change"),
    [
        ("deque([1, 2])", "it.append(it.pop())"),
        ("OrderedDict({1: 1, 2: 2})", "it[2] = it.pop(2)"),
        ("{1: 1, 2: 2}", "it[1] = it.pop(1); it[2] = it.pop(2)"),
    ],
)
def test_an_undone_change_of_a_collection_that_lives_in_one_step_is_seen(made, change, tmp_path):
    body = f"it = {made}\nfor n in it:\n    {change}\n    if self.count:\n        await point()"
    assert UNFOLLOWED in failures(under_cpython(example(tmp_path, body), {}))


MADE = "todo: tuple[int, ...] = ()\ndef made(self): return [1, 2]"
OTHER_SOURCES = {
    "a list in place of a tuple": (*later("[1, 2]"), "todo = ()"),
    "a variable in place of a tuple": (*later("self.log"), "todo = ()"),
    "a result in place of a tuple": (*later("self.made()"), MADE),
    "a deque in place of a list": (*later("deque([1, 2])"), "todo = []"),
    "an iteration with an effect": (loop("self.it"), "", "it = Counted()", COUNTED),
}


@quick_cases("a result in place of a tuple")
@pytest.mark.parametrize("name", OTHER_SOURCES)
def test_a_loop_over_another_class_than_the_declared_one_needs_its_iterator(name, tmp_path):
    spec = example(tmp_path, *OTHER_SOURCES[name])
    assert UNDECLARED in failures(under_cpython(spec, {}))
    assert failures(under_cpython(unwinding(spec, cursors=True), {})) <= {"RuntimeError"}


@pytest.mark.parametrize("use", ["await self.it.idle()", "with self.it:\n    await point()"])
def test_an_object_of_an_unrelated_class_does_not_run_the_declared_method(use, tmp_path):
    spec = example(tmp_path, use, "", "it: Idle = Busy()", IDLE)
    assert UNDECLARED in failures(under_cpython(spec, {}))


def test_compiled_code_tests_the_class_of_an_object_that_may_have_several(tmp_path):
    use = "await point()\nawait self.all[-1].idle()"
    parts = use, "self.all.append(Busy())", "all = [Idle()]", IDLE
    assert UNDECLARED in failures(instantiate(example(tmp_path, *parts)).watched())


def test_a_list_in_a_field_that_is_declared_as_a_tuple_is_left_to_cpython(tmp_path):
    above = "@dataclass(frozen=True)\nclass Note:\n    items: tuple[int, ...]"
    body = f"note = Note(self.log)\n{loop('note.items')}"
    with pytest.raises(SpecErrors, match="where a value is declared"):
        instantiate(example(tmp_path, body, "self.log.append(7)", above=above))


@pytest.mark.parametrize(
    ("body", "other", "more"),
    [
        ("for n in self.todo:\n    await point()\n    assert n != 7", "self.it.held.append(7)",
         "todo = [1, 2]\nit = Holder(todo)"),
        ("assert self.it.held(await self.read()) != 2 or self.it.held is abs",
         "self.it.held = bool", "it = Holder(abs)\nasync def read(self): await point(); return 2"),
    ],
)  # fmt: skip
def test_what_a_plain_object_holds_is_followed(body, other, more, tmp_path):
    assert failures(under_cpython(example(tmp_path, body, other, more, HOLDER), {}))


def test_a_helper_that_is_replaced_later_is_not_ignored(tmp_path):
    spec = example(tmp_path, "await self.rest()", "", "async def rest(self): await point()")
    spec.rest = lambda self: None
    with pytest.raises(SpecErrors, match="rest is replaced after the class"):
        instantiate(spec)


def test_a_subclass_below_the_spec_is_not_ignored(tmp_path):
    parts = "await self.it.drain(self)", "self.it = Loud()", "it: Sink = Sink()", SINK, LOUD
    with pytest.raises(SpecErrors, match="Loud overrides this, but is not defined yet"):
        instantiate(example(tmp_path, *parts))


def test_an_exception_of_two_classes_is_not_sent_to_the_wrong_handler(tmp_path):
    inner = "try:\n        raise Both\n    except Busy:\n        await point()\n        raise"
    above = "class Busy(Exception): ...\nclass Both(Busy, KeyError): ..."
    spec = example(tmp_path, f"try:\n    {inner}\nexcept KeyError:\n    pass", above=above)
    with pytest.raises(SpecErrors, match="not clear which `except`"):
        instantiate(spec)
