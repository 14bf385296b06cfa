"""The real coroutines have the last word on a spec with processes."""

import re
from collections.abc import MutableSequence
from pathlib import Path

import pytest

from quorate.cli.explore_server.session import ExploreOptions, ExploreSession
from quorate.language.base.failures import WHY_UNFOLLOWED
from quorate.language.declare.processes import variables_of
from quorate.language.process.places import Places
from quorate.tests.cli.specs import write
from quorate.tests.depth import by_depth, when_deep

HEAD = """\
import asyncio, itertools
from quorate.language import *
from quorate.models.environment import Lock, Semaphore


class Example(Spec):
"""
SKIPPING = """\
    listeners = ["a", "b"]
    told: set[str] = set()

    @action
    def leave(self):
        require("a" in self.listeners)
        self.listeners.remove("a")

    @process
    async def publish(self):
        for name in self.listeners:
            await point("tell")
            self.told.add(name)

    @invariant
    def everyone_told(self):
        return not self.publish.ended() or set(self.listeners) <= self.told
"""
FAILING = """\
    table: dict[int, int] = {}
    closing: bool = False

    @process
    async def worker(self):
        try:
            self.table[0] += 1
        finally:
            self.closing = True
            await point("close")

    @invariant
    def is_open(self):
        return not self.closing

    @invariant
    def is_empty(self):
        return not self.table
"""
CLOSING = FAILING.replace(
    'await point("close")', 'while True:\n                await point("close")'
)
CHAINED = """\
    log: list[int] = [1, 2, 3]
    seen: list[int] = []
    failed: bool = False

    @action
    def drop(self):
        require(len(self.log) == 3)
        self.log.pop(0)

    @process
    async def worker(self):
        try:
            for n in LOOP:
                await point()
                self.seen.append(n)
        except RuntimeError:
            self.failed = True

    @invariant
    def is_calm(self):
        return not self.failed
"""
TWICE = """\
    workers: Nodes = parameter(2)
    lock = Lock()

    @process
    async def worker(self, me: Node):
        while True:
            async with self.lock:
                await point("read")
            async with self.lock:
                await point("write")

    runs = weak_fairness(worker, per="me")
    gets_lock = strong_fairness("worker_acquire", per="me")

    @always_eventually
    def writes(self, me: Node):
        return self.worker.at("write", me)
"""


def checked(quorate, body, *options):
    write(Path.cwd(), "example.py", HEAD + body)
    return quorate("check", "example.py", "--workers", 1, *options)


@pytest.mark.slow
def test_a_loop_sees_the_changes_of_other_steps(quorate):
    ran = checked(quorate, SKIPPING, "--engine", "python", "--confirm", 1, "--json", "-")
    assert (ran.status, ran.violations) == (1, {"everyone_told": 4}), ran


def test_a_wrong_translation_does_not_hold(quorate, monkeypatch):
    monkeypatch.setattr(Places, "is_settled", lambda *_, **__: True)
    ran = checked(quorate, SKIPPING, "--engine", "python", "--confirm", "all", "--json", "-")
    assert ran.status == 3, ran
    assert "publish_tell ends" in ran.json["coroutines"]["difference"]


@pytest.mark.parametrize("engine", ["explore", *when_deep("python", "bmc")])
def test_others_see_the_finally_of_an_uncaught_exception(quorate, engine):
    ran = checked(quorate, FAILING, "--engine", engine, "--property", "is_open", "--json", "-")
    assert (ran.status, ran.violations) == (1, {"is_open": 2}), ran


@pytest.mark.slow
def test_the_exception_fails_the_last_step_of_the_finally(quorate):
    ran = checked(
        quorate, FAILING, "--engine", "python", "--property", "is_empty", "--json", "out.json"
    )
    (error,) = ran.json["spec_errors"]
    assert (error["code"], error["line"], ran.violations) == ("Q601", 13, {"bounds": 2}), ran
    assert error["message"].startswith("KeyError")
    assert "failure='KeyError in line 13" in " ".join(ran.out.split())
    assert "`finally`" in ran.json["not_compiled"]
    (file,) = Path("quorate-traces").iterdir()
    assert quorate("replay", file, "--json", "-").ending[:2] == ("reproduced", "spec")


@pytest.mark.slow
@pytest.mark.parametrize("command", ["review", "measure"])
def test_no_command_sees_a_failure_whose_finally_never_ends(quorate, command):
    write(Path.cwd(), "example.py", HEAD + CLOSING.replace("not self.closing", "True"))
    write(Path.cwd(), "rates.toml", '[rates]\nworker_start = "1 s"\nworker_close = "1 s"\n')
    options = ("--rates", "rates.toml", "--share", "is_empty") if command == "measure" else ()
    ran = quorate(command, "example.py", *options)
    assert (ran.status, "KeyError" in ran.out + ran.err) == (3, False), ran


@pytest.mark.slow
def test_the_stepper_goes_on_into_the_finally(quorate):
    write(Path.cwd(), "example.py", HEAD + FAILING)
    session = ExploreSession(ExploreOptions("example.py", None, (), (), None, Path("traces"), 1))
    assert "worker_failure" in variables_of(session.model.spec)


def test_a_log_through_a_finally_is_not_called_invalid(quorate):
    write(Path.cwd(), "example.py", HEAD + FAILING)
    write(Path.cwd(), "log.ndjson", '{"event": "worker_start"}\n')
    assert quorate("validate", "log.ndjson", "--model", "example.py").status == 3


CHAIN = CHAINED.replace("LOOP", "itertools.chain(self.log, [4])")


@pytest.mark.slow
@pytest.mark.parametrize(("command", "status"), [("check", 0), *when_deep(("review", 3))])
def test_a_change_under_a_chain_is_followed(quorate, command, status):
    write(Path.cwd(), "example.py", HEAD + CHAIN)
    ran = quorate(*command.split(), "example.py")
    assert (ran.status, "cannot be followed" in " ".join(ran.out.split())) == (status, False), ran


@pytest.mark.slow
def test_a_run_with_a_change_under_a_chain_is_replayed(quorate):
    body = CHAIN.replace("not self.failed", "self.seen != [1, 3, 4]")
    ran = checked(quorate, body, "--json", "-")
    assert (ran.status, ran.violations) == (1, {"is_calm": 6}), ran
    assert quorate("replay", "quorate-traces", "--json", "-").ending == ("reproduced", "spec", 5)


def test_an_assertion_with_the_words_of_a_limit_is_a_violation(quorate):
    body = FAILING.replace("self.table[0] += 1", f"assert self.table, {WHY_UNFOLLOWED!r}")
    ran = checked(quorate, body.replace('await point("close")', "pass"))
    assert ran.status == 1, ran


class OfSomeLibrary(MutableSequence, list):
    """Its `__iter__` has no file, and is no business of a spec that loops over a list."""


def test_a_change_under_a_generator_is_no_violation(quorate):
    head = "class Lazy(list):\n    def __iter__(self):\n        yield from self[:]\n\nclass Example"
    body = CHAIN.replace("log: list[int] = [1, 2, 3]", "log = Lazy([1, 2, 3])")
    write(Path.cwd(), "example.py", HEAD.replace("class Example", head) + body)
    ran = quorate("check", "example.py", "--engine", "python")
    assert (ran.status, "cannot be followed" in " ".join(ran.out.split())) == (3, True), ran


@pytest.mark.slow
@pytest.mark.parametrize("made", ["Lock()", "Semaphore(1)"])
@pytest.mark.parametrize("use", ["async with self.lock:", "if await self.lock.acquire():"])
def test_the_advice_for_a_lock_of_asyncio_works(quorate, made, use):
    body = TWICE.replace("Lock()", f"asyncio.{made}").replace("async with self.lock:", use)
    refusal = checked(quorate, body)
    line, ours, theirs = re.search(
        "`(from .*)`, and `(.*)` in place of `(.*)`", refusal.err
    ).groups()
    text = HEAD.replace("from quorate.models.environment import Lock, Semaphore", line)
    write(
        Path.cwd(),
        "pasted.py",
        text + TWICE.replace("Lock()", f"asyncio.{made}").replace(theirs, ours),
    )
    assert quorate("check", "pasted.py", "--engine", "python", "--confirm", "none").status == 0


def test_fairness_of_a_point_covers_every_call(quorate):
    ran = checked(quorate, TWICE, "--engine", "python", "--confirm", "all", "--json", "-")
    real = ran.json["coroutines"]
    assert (ran.status, real["whole"], real["difference"]) == (0, True, ""), ran


def test_no_bound_is_proposed_for_the_permits_of_a_semaphore(quorate):
    body = TWICE.replace("Lock()", "Semaphore(1)")
    ran = checked(quorate, body, "--property", "deadlock", "--json", "-")
    assert (ran.status, "permits" in ran.out) == (0, False), ran


QUEUES = f"""\
from collections import deque
from quorate.language import *


class Example(Spec):
    nodes: Nodes = parameter({by_depth(1, 2)})
    inbox: dict[Node, deque[int]] = each(deque([1, 2]))

    @process
    async def reader(self, me: Node):
        for n in self.inbox[me]:
            await point()
        self.inbox[me].append(self.inbox[me].pop())

    @process
    async def writer(self, me: Node):
        await point(until=lambda: WHEN)
        self.inbox[me].append(self.inbox[me].pop())
"""


@pytest.mark.slow
@pytest.mark.parametrize(("when", "status"), [("True", 2), ("self.reader.ended(me)", 0)])
def test_the_check_names_the_loop_and_the_copy(quorate, tmp_path, when, status):
    write(tmp_path, "example.py", QUEUES.replace("WHEN", when))
    ran = quorate("check", tmp_path / "example.py", "--workers", 1, "--confirm", "all")
    said = " ".join(ran.out.split())
    assert ran.status == status, ran
    assert ("in line 11" in said and "`list(self.inbox[me])`" in said) is bool(status), ran
    assert ("CPython decides" in said) is bool(status), ran
