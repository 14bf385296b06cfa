"""An outbox whose relay is a background loop. One spec serves every batch size and order."""

from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write

__all__ = ["intercepted_once", "own_imports", "quorate"]

SPEC = """
from quorate.language import *

class Outbox(Spec):
    orders: Nodes = parameter(2)
    pending: set[Node] = set()
    published: set[Node] = set()
    sent: set[Node] = set()

    @request
    def place(self, order: Node) -> None:
        require(order not in self.pending | self.sent)
        self.pending.add(order)

    @action
    def publish(self, order: Node) -> None:
        require(order in self.pending)
        self.published.add(order)

    @action
    def mark(self, order: Node) -> None:
        require(order in self.pending and order in self.published)
        self.pending.remove(order)
        self.sent.add(order)

    @crash
    def reboot(self) -> None:
        pass

    relay_publishes = weak_fairness(publish)
    relay_marks = weak_fairness(mark)

    @invariant
    def only_published_is_sent(self) -> bool:
        return self.sent <= self.published
"""
CODE = """
import asyncio

class Shop:
    def __init__(self, rows, broker):
        self.rows = rows
        self.broker = broker
        self.lock = asyncio.Lock()
        self.placed = asyncio.Event()
        self.task = asyncio.create_task(self.relay())

    async def place(self, order):
        if order in self.rows:
            raise ValueError("placed already")
        self.rows[order] = "pending"
        self.placed.set()

    async def relay(self):
        while True:
            await asyncio.sleep(5)
            await self.send([x for x, status in self.rows.items() if status == "pending"])

    async def send(self, batch):
        for order in batch:
            await self.broker.publish(order)
            self.rows[order] = "sent"
"""
ADAPTER = """
from shop import Shop
from quorate.harness.system import System, background, host, latency

class Broker:
    def __init__(self):
        self.published = set()

    async def publish(self, order):
        await latency()
        self.published.add(order)
        await latency()

class Adapter(System):
    concurrent = True
    refusals = (ValueError,)

    def setup(self):
        self.rows = {}
        self.broker = Broker()

    @host
    def shop(self):
        return Shop(self.rows, self.broker)

    async def place(self, order):
        await self.shop.place(order)

    @background("publish", "mark")
    def relay(self):
        self.fire(self.shop.relay)

    def project(self):
        state = {x: {y for y in self.rows if self.rows[y] == x} for x in ("pending", "sent")}
        return state | {"published": self.broker.published}
"""
ONE_BY_ONE = """        for order in batch:
            await self.broker.publish(order)
            self.rows[order] = "sent"
"""
MARK_FIRST = """        for order in batch:
            self.rows[order] = "sent"
            await self.broker.publish(order)
"""
ALL_AT_ONCE = """        await asyncio.gather(*map(self.broker.publish, batch))
        self.rows.update(dict.fromkeys(batch, "sent"))
"""
SLEEP = "            await asyncio.sleep(5)\n"
WAKE = "            await self.placed.wait()\n            self.placed.clear()\n"
AT_START = "        self.task ="
WOKEN = (SLEEP, WAKE), (AT_START, f"        self.placed.set()\n{AT_START}")
SENT = []
HARMLESS = {
    "as written": [],
    "a batch of one": [("in batch:", "in batch[:1]:")],
    "the newest first": [("in batch:", "in batch[::-1]:")],
    "merged writes": [(ONE_BY_ONE, ALL_AT_ONCE)],
    "every third round": [(SLEEP, SLEEP * 3)],
    "woken by the request": WOKEN,
}


@pytest.fixture
def conform(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=12,crashes=40,schedules=60,guard_steps=200")

    def run(changes, *words, spec=SPEC, adapter=ADAPTER):
        code = CODE
        for old, new in changes:
            assert old in code
            code = code.replace(old, new)
        write(Path(), "shop.py", code)
        write(Path(), "adapter.py", adapter)
        path = write(Path(), "outbox.py", spec)
        against = "--against", "adapter.py:Adapter"
        return quorate("conform", path, *against, "--workers", 1, "--json", "-", *words)

    return run


def replayed(quorate):
    return quorate("replay", "quorate-traces", "--against", "adapter.py:Adapter")


@pytest.mark.parametrize(
    "change",
    [x if x == "merged writes" else pytest.param(x, marks=pytest.mark.slow) for x in HARMLESS],
)
def test_a_harmless_change_needs_no_other_spec(conform, change):
    ran = conform(HARMLESS[change])
    assert (ran.status, ran.json["doubts"]) == (0, []), ran


@pytest.mark.slow
def test_a_batch_of_ten_is_explained(conform):
    words = "--set", "orders=10", "--stages", "larger", "--max-states", 100
    waits = "        if len(batch) < 10:\n            return\n"
    sends = f"{waits}{ALL_AT_ONCE}        SENT.append(batch)\n"
    changes = (
        (ONE_BY_ONE, sends),
        ("import asyncio", f"import asyncio\nfrom {__name__} import SENT"),
    )
    SENT.clear()
    ran = conform(changes, *words, spec=SPEC.replace("    relay_", "    # relay_"))
    assert SENT
    assert (ran.json["groups"], "undecided_step" in str(ran.json["doubts"])) == ([], False)


@pytest.mark.parametrize("trigger", [(), WOKEN])
def test_each_section_needs_an_explanation(conform, quorate, trigger):
    ran = conform([(ONE_BY_ONE, MARK_FIRST), *trigger], "--stages", "transitions")
    assert ran.status == 1, ran
    assert replayed(quorate).status == 1
    conform([*trigger], "--stages", "transitions")
    assert replayed(quorate).status == 0


UNDER_LOCK = "        async with self.lock:\n" + MARK_FIRST.replace("        ", "            ", 1)
UNDER_LOCK = UNDER_LOCK.replace("\n            self", "\n                self")
UNDER_LOCK = UNDER_LOCK.replace("\n            await", "\n                await")


@pytest.mark.parametrize(("stage", "status"), [("transitions", 0), ("crashes", 1)])
@pytest.mark.slow
def test_only_a_crash_shows_what_a_lock_hides(conform, stage, status):
    ran = conform([(ONE_BY_ONE, UNDER_LOCK)], "--stages", stage)
    assert ran.status == status, ran


@pytest.mark.slow
def test_a_request_comes_in_the_gaps_of_the_loop(conform):
    marks_all = ALL_AT_ONCE.replace("fromkeys(batch", "fromkeys(self.rows")
    assert conform([(ONE_BY_ONE, marks_all)], "--stages", "transitions").status == 0
    assert conform([(ONE_BY_ONE, marks_all)], "--stages", "overlaps").status == 1


@pytest.mark.slow
def test_a_fair_action_must_be_taken(conform):
    waits_for_two = [("in batch:", "in batch if batch[1:] else ():")]
    ran = conform(waits_for_two, "--stages", "transitions")
    assert ran.status == 1, ran
    assert "is fair" in ran.json["groups"][0]["reason"]


@pytest.mark.slow
def test_a_loop_that_does_nothing_is_a_doubt(conform):
    unfair = SPEC.replace("    relay_", "    # relay_")
    ran = conform([("in batch:", "in ():")], "--stages", "transitions", spec=unfair)
    assert "undriven_action" in ran.doubts, ran


@pytest.mark.slow
def test_a_loop_must_rest_if_the_spec_leaves_it_no_work(conform):
    forgets = [
        (
            "        for order",
            "        if not batch:\n            self.rows.clear()\n        for order",
        )
    ]
    ran = conform(forgets, "--stages", "guards")
    assert ran.status in (1, 3), ran
    assert "forbidden_change" in ran.doubts


@pytest.mark.slow
def test_a_request_keeps_its_guard_beside_the_loop(conform, quorate):
    ran = conform([("if order in self.rows", "if False"), *WOKEN], "--stages", "guards")
    assert [doubt["kind"] for doubt in ran.json["doubts"]] == ["forbidden_change"], ran
    assert conform(WOKEN, "--stages", "guards").json["doubts"] == []


@pytest.mark.slow
def test_a_wrong_result_is_no_choice(conform):
    spec = SPEC.replace("order: Node) -> None:", "order: Node) -> int:", 1)
    spec = spec.replace("pending.add(order)", "pending.add(order)\n        return len(self.sent)")
    adapter = ADAPTER.replace("await self.shop.place", "return await self.shop.place")
    for result, status in ("list(self.rows.values()).count('sent')", 0), ("0", 1):
        returns = "self.placed.set()", f"return {result}"
        ran = conform([returns], "--stages", "transitions", spec=spec, adapter=adapter)
        assert ran.status == status, ran


@pytest.mark.slow
def test_work_within_a_request_is_not_played(conform):
    ran = conform(WOKEN, "--stages", "transitions")
    assert ran.json["evidence"]["played"] == []


@pytest.mark.slow
def test_a_request_must_still_work_after_time_has_passed(conform):
    stale = "self.stale = False; asyncio.get_running_loop().call_later(20, self.age)"
    age = "    def age(self):\n        self.stale = True\n\n"
    loses = [
        (AT_START, f"        {stale}\n{AT_START}"),
        (
            "    async def relay",
            f"{age}    async def relay",
        ),
        ("        if order in", "        if self.stale:\n            return\n        if order in"),
    ]
    assert conform(loses[:2], "--stages", "transitions").status == 0
    assert conform(loses, "--stages", "transitions").status in (1, 3)


@pytest.mark.parametrize(
    ("declaration", "message"),
    [
        ('@background("publish", "marc")', "did you mean"),
        ('@background("publish", "mark", "reboot")', "cannot be in `@background`"),
        ("@background", "needs the names of actions"),
    ],
)
def test_a_wrong_declaration_is_named(conform, declaration, message):
    ran = conform([], adapter=ADAPTER.replace('@background("publish", "mark")', declaration))
    assert ran.status == 2
    assert message in str(ran)
