"""Code that has no translation is refused at the author's line, with what to write instead."""

import re
from textwrap import dedent, indent

import pytest

from quorate.language import SpecErrors, UsageError, instantiate, process
from quorate.language.cpython_fallback import under_cpython
from quorate.tests.language.process.generated import loaded

HEAD = """\
import asyncio, heapq
from dataclasses import dataclass
from quorate.language import *

@dataclass
class Job:
    tries: int = 0

class Example(Spec):
    log: list[int] = []
    queue: Seq[int] = []
    jobs: list[Job] = [Job()]
    count: int = 0

    @action
    def change(self):
        self.log, self.queue, self.jobs[0].tries = [1], [1], 1

    async def read(self, log=None):
        await point()
        return self.count + len(log or [])

    def counts(self):
        yield self.count

    def push(self, heap):
        heapq.heappush(heap, 2)

    async def grow(self, todo):
        await point()
        self.push(todo)

    @process
    async def worker(self, me: bool):
"""
# The line with the comment is blamed, in those words.
REFUSED = [
    "queue = self.queue\nawait point()  # queue would share\nself.count = len(queue)",
    "for n in (m for m in self.log):  # an iterator cannot be kept\n    await point()",
    "for n in self.counts():\n    await point()  # is an iterator",
    "pairs = enumerate(self.log)\nfor n in pairs:\n    await point()  # is an iterator",
    "later = self.counts()\nawait point()  # later is an iterator\nself.count = sum(later)",
    "await self.missing()  # has no method 'missing'",
    "me and (seen := 1)\nawait point()  # seen may have no value\nself.count = seen",
    "f = lambda: 1\nawait point()  # f is a function\nself.count = f()",
    "try:\n    1 / 0\nexcept Exception as e:\n    await point()  # an exception\n    print(e)",
    "try:\n    await point()\nfinally:\n    return  # a jump out of `finally`",
    "while True:  # never reaches a point\n    self.count = 1 - self.count",
    "await point()\nwhile True:  # never reaches a point\n    if False:\n        await point()",
    "await asyncio.sleep(1)  # cannot await `asyncio.sleep(1)`",
    "await self.worker(me)  # worker is a process",
    "self.log = [await self.read() for _ in range(2)]  # write a `for` loop",
    "async with self.log:  # use `Lock` or `Semaphore`\n    pass",
    "await point(until=self.count > 0)  # write `until=lambda: self.count > 0`",
    "await point(f'a{me}')  # one word in quotes",
    "await point('ended')  # is the end of a process",
    "await point(kind=3)  # the decorator of a step",
    "await self.read(1, 2)  # too many positional arguments",
    "point()  # without `await`",
    "self.read()  # without `await`",
]
SHARING = [
    "log = self.log\nawait point()  # log would share a mutable object\nlog.append(1)",
    "jobs = list(self.jobs)\nawait point()  # jobs would share\njobs[0].tries = 2",
    "mine = [1]\nself.log = mine\nawait point()  # mine would share\nmine.append(2)",
    "a = b = [1]\nawait point()  # b would share\na.append(2)\nself.count = len(b)",
    "a = self.log\nself.log = []\nself.log = a\nawait point()  # a would share\na.append(2)",
]
ACCEPTED = [
    "todo = [1]\nfor n in todo:\n    await self.grow(todo)",
    "log = list(self.log)\nawait point()\nlog.append(1)\nself.log = log",
    "log = self.log\nself.count = len(log)\nawait point()",
    "mine = [1]\nif me:\n    self.log = mine\n    return\nawait point()\nself.log = mine",
    "mine = [1]\nself.count = await self.read(mine) + len(mine)",
    "for n in self.queue:\n    await point()\n    self.count = n",
    "for n in sorted(self.log):\n    await point()",
    "todo = [1]\nfor n in todo:\n    await self.read(todo)\ntodo.append(2)",
    "for n in list(self.counts()):\n    await point()",
]


def example(body, folder, more=""):
    source = HEAD + indent(body, " " * 8) + "\n" + indent(dedent(more), "    ")
    return loaded(source, folder).Example, source.splitlines()


def require_refusal(spec, lines, builds=(instantiate, lambda one: under_cpython(one, {}))):
    ((line, words),) = [(at, one.split("# ")[1]) for at, one in enumerate(lines, 1) if "# " in one]
    for build in builds:
        with pytest.raises(SpecErrors) as raised:
            build(spec)
        (found,) = raised.value.diagnostics
        assert words in f"{found.message} {found.advice}"
        assert (found.span.line, found.span.file[-3:]) == (line, ".py")


@pytest.mark.filterwarnings("ignore:'return' in a 'finally' block")
@pytest.mark.parametrize("body", REFUSED, ids=lambda one: re.search("# (.*)", one)[1])
def test_a_process_is_refused(body, tmp_path):
    require_refusal(*example(body, tmp_path))


@pytest.mark.slow
@pytest.mark.parametrize("body", SHARING, ids=lambda one: re.search("# (.*)", one)[1])
def test_a_local_that_shares_an_object_is_left_to_cpython(body, tmp_path):
    spec, lines = example(body, tmp_path)
    require_refusal(spec, lines, [instantiate])
    assert under_cpython(spec, {}).processes


@pytest.mark.parametrize(
    "more",
    [
        "@invariant\ndef safe(self):\n    return self.worker.at('raed', True)  # it has ended",
        "@process\nasync def other(self, n: int):  # n needs a type with a few values\n    pass",
        "@process\nasync def other(self, n: bool):  # cannot be assigned\n    n = True",
        "other_pc = 0\n@process\nasync def other(self):  # needs the name other_pc\n    pass",
        "async def read(self):\n    await self.read()  # read awaits itself",
        "@action\ndef step(self):\n    self.read()  # without `await`",
    ],
)
def test_a_class_is_refused(more, tmp_path):
    require_refusal(*example("await point('read')\nawait self.read()", tmp_path, more))


def test_a_process_in_a_plain_mixin_is_refused(tmp_path):
    mixin = "class Mixin:\n    @process\n    async def run(self):  # ignored\n        pass\n"
    source = f"from quorate.language import *\n{mixin}class Example(Mixin, Spec): ...\n"
    require_refusal(loaded(source, tmp_path).Example, source.splitlines())


@pytest.mark.slow
@pytest.mark.parametrize("body", ACCEPTED)
def test_copies_and_snapshots_are_compiled(body, tmp_path):
    assert instantiate(example(body, tmp_path)[0]).compiled


def test_the_decorator_needs_an_async_def():
    with pytest.raises(UsageError, match="right above an `async def`"):
        process(lambda self: None)
    with pytest.raises(UsageError, match='"restart" or "end"'):
        process(on_crash="resume")
