"""Fair background work is demanded after crashes, but not of a loop that waits for an answer."""

from dataclasses import dataclass
from types import SimpleNamespace
from typing import Literal

import pytest

from quorate.checkers.code.conformance.runner.background import BackgroundFollower
from quorate.checkers.code.judge import Judge
from quorate.checkers.code.judge.background import BackgroundJudge
from quorate.checkers.code.judge.choices import ChoiceJudge
from quorate.checkers.code.judge.nearest import nearest_first
from quorate.checkers.code.judge.timers import TimeJudge
from quorate.language import Spec, action, choose, invariant, require, step_property, weak_fairness
from quorate.language.cpython_fallback import under_cpython
from quorate.language.observable import observable
from quorate.tests.checkers.code.conformance.transitions.test_background import (
    ADAPTER,
    AT_START,
    MARK_FIRST,
    ONE_BY_ONE,
    SLEEP,
    SPEC,
    WAKE,
    WOKEN,
    conform,
    intercepted_once,
    own_imports,
    quorate,
    replayed,
)

__all__ = ["conform", "intercepted_once", "own_imports", "quorate"]

pytestmark = pytest.mark.slow

PLACES = '        self.rows[order] = "pending"\n'


def kinds(ran):
    return [doubt["kind"] for doubt in ran.json["doubts"]]


def test_work_must_go_on_after_a_crash_that_changes_no_state(conform):
    is_dirty = (SLEEP, f"{WAKE}{SLEEP}")
    assert conform([is_dirty, WOKEN[1]], "--stages", "transitions").status == 0
    ran = conform([is_dirty], "--stages", "transitions")
    assert ran.status == 1, ran
    assert "is fair" in ran.json["groups"][0]["reason"]


def test_a_loop_must_go_on_after_its_first_work(conform):
    spec = SPEC.replace("        self.sent.add(order)", "        self.published.remove(order)")
    spec = spec.replace("parameter(2)", "parameter(1)")
    forgets = 'self.rows[order] = "sent"', "del self.rows[order]; self.broker.published.clear()"
    ends = SLEEP, f"{SLEEP}            if self.is_done:\n                return\n"
    start = AT_START, f"        self.is_done = False\n{AT_START}"
    for is_done, status in (False, 0), (True, 1):
        notes = "in batch:", f"in batch:\n            self.is_done = {is_done}"
        ran = conform([forgets, ends, start, notes], "--stages", "transitions", spec=spec)
        assert ran.status == status, ran


@pytest.mark.parametrize(("most", "status"), [(99, 0), (2, 1)])
def test_work_is_demanded_in_larger_instances(conform, quorate, most, status):
    ignores = "in self.rows.items() if", f"in list(self.rows.items())[:{most}] if"
    ran = conform([ignores], "--stages", "larger")
    assert ran.status == status, ran
    if status:
        assert "never takes publish" in ran.json["groups"][0]["reason"]
        assert replayed(quorate).status == 1


@pytest.mark.parametrize(("send", "status"), [(ONE_BY_ONE, 0), (MARK_FIRST, 1)])
def test_work_in_a_restart_is_judged_like_any_other(conform, send, status):
    recovers = f"        batch = [x for x in self.rows if self.rows[x] == 'pending']\n{send}"
    ran = conform([("        while True", f"{recovers}        while True")], "--stages", "crashes")
    assert (ran.status, kinds(ran)) == (status, []), ran


BODY = "        self.broker.bodies.add(order)\n"
WAITS = "        await asyncio.sleep(0.001)\n"
JOINS = 'if status == "pending"', 'if status == "pending" and x in self.broker.bodies'
WITH_BODIES = ADAPTER.replace(
    "self.published = set()", "self.published, self.bodies = set(), set()"
)


@pytest.mark.parametrize(
    ("writes", "status"), [(BODY + WAITS + PLACES, 0), (PLACES + WAITS + BODY, 1)]
)
def test_half_a_step_must_not_stall_the_loop(conform, quorate, writes, status):
    ran = conform([(PLACES, writes), JOINS], "--stages", "crashes", adapter=WITH_BODIES)
    assert ran.status == status, ran
    if status:
        assert "never takes publish" in ran.json["groups"][0]["reason"]
        assert replayed(quorate).status == 1


CLEARS_LATE = (
    ("            self.placed.clear()\n", ""),
    ('== "pending"])\n', '== "pending"])\n            self.placed.clear()\n'),
)


@pytest.mark.parametrize(("changes", "status"), [((), 0), (CLEARS_LATE, 1)])
def test_an_overlap_must_not_lose_a_wake_up(conform, quorate, changes, status):
    ran = conform([*WOKEN, *changes], "--stages", "transitions,overlaps")
    assert ran.status == status, ran
    if status:
        assert "overlap, and then the code's background work never" in str(ran.json["groups"])
        assert replayed(quorate).status == 1


@pytest.mark.parametrize(("most", "status"), [(2, 0), (1, 1)])
def test_a_restart_must_find_all_that_an_overlap_has_left(conform, most, status):
    ran = conform([*WOKEN, ("in batch:", f"in batch[:{most}]:")], "--stages", "crashes")
    assert ran.status == status, ran
    if status:
        assert "Meanwhile place" in ran.json["groups"][0]["reason"]


PAUSES = SPEC.replace("parameter(2)", "parameter(1)\n    is_paused: bool = False").replace(
    """    @action
    def publish(self, order: Node) -> None:
        require(order in self.pending)
""",
    """    @request
    def pause(self) -> None:
        self.is_paused = True

    @request
    def resume(self) -> None:
        self.is_paused = False

    @action
    def publish(self, order: Node) -> None:
        require(order in self.pending and not self.is_paused)
""",
)
WITH_PAUSES = ADAPTER.replace(
    "self.published = set()", "self.published, self.is_paused = set(), False"
).replace(
    "    @background",
    """    async def pause(self):
        await latency()
        self.broker.is_paused = True

    async def resume(self):
        await latency()
        self.broker.is_paused = False
        self.shop.placed.set()

    @background""",
)
UNLESS_PAUSED = """        for order in batch:
            await asyncio.sleep(0.001)
            if not self.broker.is_paused:
                {gap}
                self.broker.published.add(order)
                self.rows[order] = "sent"
"""


@pytest.mark.parametrize(("gap", "status"), [("pass", 0), ("await asyncio.sleep(0.01)", 1)])
def test_a_loop_must_not_act_on_a_check_that_a_request_has_made_false(conform, gap, status):
    adapter = WITH_PAUSES.replace("state | {", 'state | {"is_paused": self.broker.is_paused, ')
    changes = *WOKEN, (ONE_BY_ONE, UNLESS_PAUSED.format(gap=gap))
    ran = conform(changes, "--stages", "transitions,overlaps", spec=PAUSES, adapter=adapter)
    assert ran.status == status, ran


def test_no_work_is_due_that_another_hidden_order_forbids():
    class Pump(Spec):
        is_paused: bool = False
        is_full: bool = False

        @action
        def fill(self) -> None:
            require(not (self.is_paused or self.is_full))
            self.is_full = True

        fills = weak_fairness(fill)

    judge = TimeJudge(under_cpython(Pump, {}), SimpleNamespace(automatic=("fill",)))
    running = False, False
    paused = True, False
    assert judge.begin_in(running)
    assert [label.action for label in judge.due] == ["fill"]
    assert judge.begin_in(running, paused)
    assert judge.due == []


@pytest.mark.parametrize(("shown", "broken"), [(8, []), (-1, ["is_slow"])])
def test_no_step_property_is_judged_across_more_steps_than_were_searched(shown, broken):
    class Counter(Spec):
        count: int = 0

        @action
        def tick(self) -> None:
            require(self.count < max(shown, 2))
            self.count += 1

        @step_property
        def is_slow(self, after) -> bool:
            return 0 <= after.count - self.count <= 1

    judge = TimeJudge(under_cpython(Counter, {}), SimpleNamespace(automatic=("tick",)))
    judge.searched = 5
    assert judge.begin_in((0,))
    assert not judge.follow({"count": shown})
    assert judge.broken({"count": shown}, is_explained=False, may_be_far=judge.is_cut) == broken


@dataclass(frozen=True)
class Job:
    is_running: bool = True
    worker: int | None = None
    left: int | None = 0
    last: int | None = None


def test_a_round_that_gives_each_job_another_worker_is_explained():
    """A job with the wrong worker differs less from the code's than one that waits."""

    class Jobs(Spec):
        jobs: dict[int, Job] = {number: Job(worker=number) for number in range(8)}  # noqa: RUF012

        @action
        def expire(self, job: Literal[0, 1, 2, 3, 4, 5, 6, 7]) -> None:
            require(self.jobs[job].left == 0)
            self.jobs[job] = Job(False, None, None, self.jobs[job].worker)

        @action
        def assign(self, job: Literal[0, 1, 2, 3, 4, 5, 6, 7]) -> None:
            require(not self.jobs[job].is_running)
            worker = choose(set(range(8)) - {other.worker for other in self.jobs.values()})
            require(worker != self.jobs[job].last)
            self.jobs[job] = Job(True, worker, 2, self.jobs[job].last)

    adapter = SimpleNamespace(_in_background=lambda: ("expire", "assign"))
    judge = ChoiceJudge(under_cpython(Jobs, {}), adapter)
    shown = {"jobs": {job: Job(True, (3 * job + 5) % 8, 2, job) for job in range(8)}}
    assert BackgroundJudge(judge).explains([judge.begun(judge.starts[0])], shown)


def test_a_request_is_no_query_once_the_loop_has_enabled_it(conform):
    archives = """
    @request
    def archive(self, order: Node) -> bool:
        if order not in self.sent:
            return False
        self.archived.add(order)
        return True

    @crash"""
    spec = SPEC.replace("\n    @crash", archives).replace(
        "(2)", "(1)\n    archived: set[Node] = set()"
    )
    spec = spec.replace(
        "require(order not in self.pending | self.sent)\n",
        "if order in self.pending | self.sent:\n            return\n",
    )
    method = """
    def archive(self, order):
        if self.rows.get(order) != "sent":
            return False
        self.archived.add(order)
        return True

    @background"""
    adapter = ADAPTER.replace("\n    @background", method)
    adapter = adapter.replace("self.rows = {}", "self.rows, self.archived = {}, set()")
    adapter = adapter.replace("state | {", 'state | {"archived": self.archived, ')
    changes = *WOKEN, (PLACES, f"{PLACES}{WAITS}"), ('raise ValueError("placed already")', "return")
    ran = conform(changes, "--stages", "transitions,crashes", spec=spec, adapter=adapter)
    assert (ran.status, ran.json["groups"]) == (0, []), ran


def test_the_search_for_an_explanation_does_not_count_as_a_hang(conform, monkeypatch):
    searches = []
    take = BackgroundFollower.take
    onward = BackgroundJudge._onward

    def noting_take(follower, *args, **options):
        searches.append([follower.runner.calls])
        return take(follower, *args, **options)

    def noting_onward(judge, progress):
        calls = searches[-1][0]
        before = calls.number
        yield from onward(judge, progress)
        searches[-1].append(calls.number > before)

    monkeypatch.setattr(BackgroundFollower, "take", noting_take)
    monkeypatch.setattr(BackgroundJudge, "_onward", noting_onward)
    assert conform([], "--stages", "transitions").status == 0
    assert {is_excused for _, *steps in searches for is_excused in steps} == {True}


def test_an_action_property_is_not_judged_across_background_work():
    class Stairs(Spec):
        floor: int = 0

        @action
        def climb(self) -> None:
            require(self.floor < 1)
            self.floor += 1

        @step_property
        def one_at_a_time(self, after) -> bool:
            return after.floor <= self.floor + 1

        @invariant
        def below_the_roof(self) -> bool:
            return self.floor < 3

    def broken(background, floor):
        judge = Judge(observable(under_cpython(Stairs, {})), background=background)
        return judge.broken([{"floor": 0}, {"floor": 1}], {"floor": floor})

    assert broken((), 2) == ["one_at_a_time"]
    assert (broken(["climb"], 2), broken(["climb"], 3)) == ([], ["below_the_roof"])


WORKER = """
import threading

class Worker:
    def __init__(self, rows, published, lock):
        self.rows, self.published, self.lock = rows, published, lock
        self.placed = threading.Event()
        self.placed.set()
        threading.Thread(target=self.relay, daemon=True).start()

    def place(self, order):
        if order in self.rows:
            raise ValueError("placed already")
        self.rows[order] = "pending"
        self.placed.set()

    def relay(self):
        while self.placed.wait():
            self.placed.clear()
            for order in list(self.rows):
                with self.lock:
                    self.published.add(order)
                self.rows[order] = "sent"
"""
OF_WORKER = """
import threading
from shop import Worker
from quorate.harness.system import System, background, host

class Adapter(System):
    concurrent = threaded = True
    refusals = (ValueError,)

    def setup(self):
        self.rows, self.published, self.lock = {}, set(), threading.Lock()

    @host
    def worker(self):
        return Worker(self.rows, self.published, self.lock)

    def place(self, order):
        self.worker.place(order)

    @background("publish", "mark")
    def relay(self):
        pass

    def project(self):
        state = {x: {y for y in self.rows if self.rows[y] == x} for x in ("pending", "sent")}
        with self.lock:
            return state | {"published": set(self.published)}
"""


def test_a_look_may_wait_for_a_lock_that_a_paused_worker_holds(conform):
    code = "import asyncio", f"import asyncio\n{WORKER}"
    spec = SPEC.replace("parameter(2)", "parameter(1)")
    ran = conform([code], "--stages", "transitions,crashes", spec=spec, adapter=OF_WORKER)
    assert (ran.status, kinds(ran)) == (0, []), ran


COUNTS = """
from quorate.language import *

class Counter(Spec):
    most: int = parameter(2)
    count: int = 0

    @action
    def add(self) -> None:
        within(self.count < self.most, "higher counts")
        self.count += 1

    @request
    def reset(self) -> None:
        self.count = 0

    @invariant
    def is_natural(self) -> bool:
        return self.count >= 0
"""
COUNTER = """
class Counter:
    count = 0

    def add_batch(self):
        self.count += 3

    def reset(self):
        self.count = 0
"""
OF_COUNTER = """
from shop import Counter
from quorate.harness.system import System, background, host

class Adapter(System):
    @host
    def counter(self):
        return Counter()

    def reset(self):
        self.counter.reset()

    @background("add")
    def work(self):
        self.counter.add_batch()

    def project(self):
        return {"count": self.counter.count}
"""


@pytest.mark.parametrize(
    ("stages", "doubts"), [("transitions", ["reset"]), ("transitions,larger", [])]
)
def test_a_larger_instance_shows_what_a_batch_has_jumped_over(conform, stages, doubts):
    code = "import asyncio", f"import asyncio\n{COUNTER}"
    ran = conform([code], "--stages", stages, spec=COUNTS, adapter=OF_COUNTER)
    assert [x["subject"] for x in ran.json["doubts"] if x["subject"] != "add"] == doubts


WITH_CALLS = SPEC.replace("    sent:", "    asked: set[Node] = set()\n    sent:").replace(
    """    @action
    def publish(self, order: Node) -> None:
        require(order in self.pending)
""",
    """    @action
    def ask(self, order: Node) -> None:
        require(order in self.pending - self.asked)
        self.asked.add(order)

    relay_asks = weak_fairness(ask)

    @action
    def publish(self, order: Node) -> None:
        require(order in self.asked)
        self.asked.remove(order)
""",
)
ANSWERS = (
    ADAPTER.replace("self.rows, self.broker)", "self.rows, self.calls.stub(self.broker))")
    .replace(
        '    @background("publish",',
        """    async def publish(self, order):
        await self.calls.first(self.broker, "publish", lambda asked: asked == order).answer()

    @background("ask",""",
    )
    .replace("state | {", 'state | {"asked": {x.args[0] for x in self.calls.open(self.broker)}, ')
)


@pytest.mark.parametrize(("fairness", "status"), [("relay_publishes", 0), ("# ", 1)])
def test_a_loop_may_wait_for_an_answer_that_is_fair(conform, fairness, status):
    spec = WITH_CALLS.replace("relay_publishes", fairness).replace("pass\n", "self.asked = set()\n")
    ran = conform([], "--stages", "transitions", spec=spec, adapter=ANSWERS)
    assert ran.status == status, ran


def test_the_guards_of_a_loop_without_a_trigger_are_its_own(conform):
    adapter = ADAPTER.replace("self.fire(self.shop.relay)", "pass")
    ran = conform(WOKEN, "--stages", "transitions,guards", adapter=adapter)
    assert (ran.status, kinds(ran)) == (0, []), ran


RECOVERS = """
from quorate.language import *

class Outbox(Spec):
    file: bool = False
    is_writing: bool = False
    row: bool = False

    @request
    def place(self) -> None:
        require(not self.file)
        self.file = self.is_writing = True

    @action
    def commit(self) -> None:
        require(self.is_writing)
        self.is_writing = False
        self.row = True

    @action
    def tidy(self) -> None:
        require(self.file and not (self.row or self.is_writing))
        self.file = False

    @crash
    def reboot(self) -> None:
        self.is_writing = False

    @invariant
    def row_has_file(self) -> bool:
        return self.file or not self.row
"""
STORE = """
class Store:
    def __init__(self, disk):
        self.disk = disk
        self.is_writing = False
        disk["file"] = disk["row"]

    async def place(self):
        if not self.disk["file"]:
            self.disk["file"] = self.is_writing = True
            await asyncio.sleep(0.001)
            self.disk["row"], self.is_writing = True, False
"""
OF_STORE = """
from shop import Store
from quorate.harness.system import System, background, host

class Adapter(System):
    def setup(self):
        self.disk = dict(file=False, row=False)

    @host
    def store(self):
        return Store(self.disk)

    async def place(self):
        await self.store.place()

    @background("commit", "tidy")
    def work(self):
        pass

    def project(self):
        return self.disk | {"is_writing": self.store.is_writing}
"""


@pytest.mark.parametrize(
    ("stages", "doubts"), [("transitions,crashes", []), ("transitions", ["undriven_action"])]
)
def test_work_of_a_recovery_is_left_to_the_crashes(conform, stages, doubts):
    code = "class Shop:", f"{STORE}\nclass Shop:"
    ran = conform([code], "--stages", stages, spec=RECOVERS, adapter=OF_STORE)
    assert kinds(ran) == doubts, ran


def test_a_few_steps_are_found_beside_endless_ones_that_look_nearer():
    shown = {"answer": 1, "request": 0}

    def onward(state):
        answer, noise, request = state
        if noise or not request:
            yield answer, noise + 1, request
        if not noise:
            yield (1, 0, 0) if request else (0, 0, 1)

    def distance(state, measure):
        return measure({"answer": state[0], "request": state[2]}, shown)

    assert ((1, 0, 0), 0) in nearest_first([(0, 0, 0)], onward, distance)
