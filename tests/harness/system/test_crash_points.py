"""Right code of a `System` gets no doubt from the way in which its crashes are simulated."""

import sqlite3
import time
from contextlib import closing
from dataclasses import dataclass

import pytest

from quorate.checkers.code.conformance.crashes.search import CrashTester
from quorate.harness.event_loop.scheduler import AbortKind, AbortReason
from quorate.harness.system import System, host
from quorate.language import Spec, crash, request, require, within
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.tests.harness.system import services
from quorate.tests.harness.system.outcomes import reason, varied


@pytest.fixture(autouse=True)
def few_runs(monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "crashes=9")


class Once(Spec):
    count: int = 0

    @request
    def add(self) -> None:
        require(self.count == 0)
        self.count += 1

    @crash
    def reboot(self) -> None:
        pass


class Till(System):
    code = services.Counter

    @host
    def till(self, folder):
        return self.code(folder)

    def add(self):
        self.till.add()

    def project(self):
        return {"count": self.till.count}


def doubts(result):
    return {omission.kind for omission in result.omissions(beyond=False) if omission.is_doubt}


def crashed(tested, adapter):
    return tested(Once, adapter, stages=["crashes"])


@pytest.mark.slow
def test_a_thread_that_runs_many_lines_has_not_too_many_points(tested):
    result = crashed(tested, varied(Till, threaded=True, code=services.WordyCounter))
    kinds = {omission.kind for omission in result.omissions(beyond=False)}
    assert (reason(result), OmissionKind.TOO_MANY_POINTS in kinds) == ("", False)


class Ledger(System):
    threaded = True

    def setup(self):
        self.disk = {"count": 0}

    @host
    def till(self):
        return services.WordyCounterThatOvershoots(self.disk)

    def add(self):
        self.till.add()

    def project(self):
        return {"count": self.till.count}


@pytest.mark.slow
def test_a_hidden_half_step_after_many_lines_is_found(tested):
    assert "half done" in reason(crashed(tested, Ledger))


class Clocked(Till):
    async def setup(self):
        await self.advance(1e6)
        self.began = time.time()

    def project(self):
        return {"count": self.till.count if time.time() >= self.began else -1}


@pytest.mark.slow
def test_the_state_at_a_write_is_read_with_the_clock_of_the_run(tested):
    result = crashed(tested, Clocked)
    assert (reason(result), OmissionKind.UNJUDGED_FAULT in doubts(result)) == ("", False)


@pytest.mark.slow
def test_a_run_that_the_time_limit_ends_is_not_blamed_on_the_code(tested, monkeypatch):
    ending = AbortReason(AbortKind.OUT_OF_TIME, "it was still running")

    def too_late(self, case, work, **_):
        self._deadline = Deadline(0)
        return None, ending

    monkeypatch.setattr(CrashTester, "run_case", too_late)
    kinds = {omission.kind for omission in crashed(tested, Till).omissions(beyond=False)}
    assert kinds & {OmissionKind.STOPPED, OmissionKind.UNJUDGED_FAULT} == {OmissionKind.STOPPED}


@dataclass(frozen=True)
class Post:
    number: int
    text: str


class Posts(Spec):
    posts: tuple[str, ...] = ()

    @request
    def post(self) -> None:
        within(len(self.posts) < 2)
        self.posts += ("news",)

    @request
    def ping(self) -> None:
        pass

    @request
    def read(self) -> list[Post]:
        return [Post(number, text) for number, text in enumerate(self.posts)]

    @crash
    def reboot(self) -> None:
        pass


class Forum(System):
    concurrent = True
    code = services.Board

    def setup(self):
        self.disk = []

    @host
    def board(self):
        return self.code(self.disk)

    async def post(self):
        await self.board.post("news")

    def ping(self):
        pass

    async def read(self):
        return await self.board.read()

    def project(self):
        return {"posts": self.board.posts}


def test_a_result_may_give_a_record_as_a_tuple(tested):
    assert reason(tested(Posts, Forum, stages=["transitions", "crashes"])) == ""


class Mistyped(Posts):
    @request
    def read(self) -> set[Post]:
        return [Post(number, text) for number, text in enumerate(self.posts)]


class ForumWithRecords(Forum):
    async def read(self):
        return [Post(*entry) for entry in await self.board.read()]


@pytest.mark.slow
def test_a_wrong_return_type_fails_no_result(tested):
    assert reason(tested(Mistyped, ForumWithRecords)) == ""


class BackwardForum(Forum):
    async def read(self):
        return (await self.board.read())[::-1]


def test_a_wrong_result_in_plain_values_fails(tested):
    assert "it returns [Post(number=1" in reason(tested(Posts, BackwardForum))


@pytest.mark.slow
def test_a_read_of_what_a_crash_undoes_is_among_the_first_cases(tested):
    result = tested(Posts, varied(Forum, code=services.BoardWithDirtyReads), stages=["crashes"])
    assert "Meanwhile read() has run" in reason(result)


class PostsWithEdits(Posts):
    @request
    def edit(self) -> bool:
        within(len(self.posts) > 0, "edits of nothing")
        return True


class ForumWithEdits(Forum):
    async def edit(self):
        if await self.board.read():
            return True
        await self.board.post("an edit")
        return False


@pytest.mark.slow
@pytest.mark.parametrize("stage", ["crashes", "overlaps"])
def test_an_order_that_within_leaves_out_is_no_missing_guard(tested, monkeypatch, stage):
    monkeypatch.setenv("QUORATE_COUNTS", "crashes=60,schedules=40")
    result = tested(PostsWithEdits, ForumWithEdits, stages=[stage])
    assert (reason(result), OmissionKind.UNGUARDED_OVERLAP in doubts(result)) == ("", False)


class SpawningTill(Till):
    code = services.LingeringCounter

    def setup(self):
        self.tasks = []

    def add(self):
        self.tasks.append(self.spawn(self.till.add_and_wait))

    def project(self):
        answers = [task.result() for task in self.tasks if task.done() and not task.cancelled()]
        return {"count": self.till.count + len(answers)}


@pytest.mark.slow
def test_a_crash_in_a_spawned_request_comes_before_its_answer(tested):
    result = crashed(tested, SpawningTill)
    assert (reason(result), result.faults.crash_points.get("write")) == ("", 1)


class Twice(Once):
    @request
    def add(self) -> None:
        self.count = min(self.count + 1, 2)


class CounterInSqlite:
    def __init__(self, folder):
        self.path = folder / "counter.db"
        with closing(self.connect()) as db:
            db.execute("CREATE TABLE IF NOT EXISTS coins (value)")

    def connect(self):
        return sqlite3.connect(self.path, isolation_level=None)

    def add(self):
        with closing(self.connect()) as db:
            db.execute("BEGIN IMMEDIATE")
            db.execute("INSERT INTO coins SELECT 1 WHERE (SELECT count(*) FROM coins) < 2")
            db.commit()

    @property
    def count(self):
        with closing(self.connect()) as db:
            return db.execute("SELECT count(*) FROM coins").fetchone()[0]


def test_a_step_may_give_up_waiting_for_one_that_is_held_before_a_crash(tested):
    adapter = varied(Till, threaded=True, concurrent=True, code=CounterInSqlite)
    result = tested(Twice, adapter, stages=["crashes"])
    assert (reason(result), OmissionKind.UNJUDGED_FAULT in doubts(result)) == ("", False)
