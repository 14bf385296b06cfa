"""Maelstrom's services are as weak as its documents allow and no weaker; and its names."""

from __future__ import annotations

import asyncio
import gc
import json
import os
import shlex
import sys
import threading
from contextlib import closing
from itertools import islice
from pathlib import Path
from random import Random
from unittest.mock import Mock

import pytest

from quorate.api.catalog.targets import find_target, with_settings
from quorate.checkers.code.histories import check_history
from quorate.checkers.code.stress.maelstrom import MaelstromRouter
from quorate.checkers.code.stress.maelstrom_services import MaelstromServices
from quorate.checkers.code.stress.schedule import draw
from quorate.tests.checkers.code.stress.runs import strike, troubles
from quorate.tests.checkers.code.stress.test_maelstrom import NODE

pytestmark = pytest.mark.usefixtures("quorate")
COUNTER = shlex.join([sys.executable, "-IS", str(Path(__file__).with_name("counter_node.py"))])


class Asker:
    def __init__(self, service, seed):
        self.service = service
        self.now = 0.0
        self.services = MaelstromServices(Random(seed), lambda: self.now)

    def __call__(self, node, kind, *values, key="x", **more):
        names = ("from", "to") if kind == "cas" else ("value",)
        request = {"type": kind, "key": key, **dict(zip(names, values, strict=False)), **more}
        reply = self.services.answer(self.service, node, request)
        return reply.get("value") if kind == "read" else reply["type"] != "error"


def history(service, seed):
    ask = Asker(service, seed)
    random = Random(seed)
    for _ in range(14):
        node, key, f = (random.choice(x) for x in ("abc", "xy", ["read", "read", "write", "cas"]))
        values = [random.randrange(3) for _ in range({"read": 0, "write": 1, "cas": 2}[f])]
        value = values if f == "cas" else next(iter(values), None)
        event = {"process": node, "f": f, "key": key, "value": value}
        yield event | {"type": "invoke"}
        result = ask(node, f, *values, key=key)
        read = {"value": result} if f == "read" else {}
        yield event | {"type": "fail" if result is False else "ok"} | read


@pytest.mark.slow
@pytest.mark.parametrize(
    ("service", "linearizable", "sequential"),
    [("lin-kv", True, True), ("seq-kv", False, True), ("lww-kv", False, False)],
)
def test_each_store_keeps_its_promise_and_no_more(service, linearizable, sequential):
    histories = [[*history(service, seed)] for seed in range(40)]
    for is_sequential, holds in ((False, linearizable), (True, sequential)):
        results = [
            check_history(one, "cas-register", sequential=is_sequential) for one in histories
        ]
        assert any(results) or not holds  # A few histories show too little to pass.
        assert any(result.verdict.status == 1 for result in results) != holds


def test_a_write_to_seq_kv_can_take_place_in_the_past():
    def last_read(ask):
        ask("n0", "write", 1)
        while not ask("n1", "cas", 1, 2):
            pass
        ask("n0", "write", 1)
        ask("n1", "write", "new", key="y")
        return ask("n1", "read")

    assert {last_read(Asker("seq-kv", seed)) for seed in range(20)} == {1, 2}


def test_lww_kv_agrees_in_the_end_but_not_always_on_the_later_write():
    def last_reads(ask):
        for value in (1, 2):
            ask("n0", "write", value)
            ask.now += 0.001
        ask.now += 1
        return frozenset(ask("n0", "read") for _ in range(30))

    assert {last_reads(Asker("lww-kv", x)) for x in range(20)} == {frozenset([1]), frozenset([2])}


def test_lww_kv_has_a_doubt_only_where_maelstroms_is_weaker():
    ask = Asker("lww-kv", 0)
    assert ask("n0", "write", 1)
    assert ask("n1", "write", 1)
    assert not ask.services.doubts()
    assert ask("n0", "cas", 0, 1, key="y", create_if_not_exists=True)
    assert "create_if_not_exists" in str(*ask.services.doubts())


def counting(words, patience):
    settings = "rate=300", f"patience={patience}", "timeout=5"
    return strike(None, [], 0.3, *settings, maelstrom=f"{COUNTER} {words}", workload="g-counter")


@pytest.mark.slow
def test_a_counter_in_seq_kv_must_write_before_it_reads():
    assert "was acknowledged" in counting("seq-kv", 0.5).complaints[0]
    assert not troubles(counting("seq-kv sync", 60))


@pytest.mark.slow
def test_the_collector_does_not_end_the_reading_of_a_node():
    router = MaelstromRouter(["n0"], 0, complaints := Mock())
    stdin = os.pipe()
    stdout = os.pipe()
    greeted = threading.Event()

    async def greet():
        greeted.set()

    life = router.serve("n0", os.fdopen(stdin[1], "wb"), os.fdopen(stdout[0], "rb"), greet)
    done = threading.Event()
    asyncio.run_coroutine_threadsafe(life, router.loop).add_done_callback(lambda _: done.set())
    del life
    with closing(router), os.fdopen(stdin[0]), os.fdopen(stdout[1], "wb", 0) as node:
        assert greeted.wait(60)
        router.run(asyncio.sleep(0))
        gc.collect()
        node.write(b"no message\n")
        assert done.wait(60)
    complaints.assert_called_once()


@pytest.mark.slow
def test_the_doubt_reaches_the_verdict():
    assert any("never merge" in str(one) for one in counting("lww-kv", 0.3).omissions)


def test_a_seed_strikes_the_same_positions_under_either_name():
    def positions(*settings):
        target = with_settings(find_target(None, NODE, None), ["nodes=11", *settings], ())
        faults = islice(draw(target.faults, target.nodes, 1, 5), 50)
        return target.nodes[0], [
            (x.kind, x.at, {*map(target.nodes.index, x.nodes)}) for x in faults
        ]

    assert positions() == ("n0", positions("first_node=1")[1])
    assert positions("first_node=1")[0] == "n1"


@pytest.mark.slow
def test_a_node_that_counts_from_one_keeps_its_names(quorate, monkeypatch):
    monkeypatch.setattr("quorate.checkers.code.stress.search.FIRST_CHECK", 0.1)
    monkeypatch.setattr("quorate.checkers.code.stress.search._AFTER", 0.5)
    words = "stress", "--maelstrom", f"{NODE} n3", "--workload", "echo", "--json", "-"
    found = json.loads(quorate(*words, "--only", "none").out)
    assert found["nodes"] == ["n1", "n2", "n3"]
    assert "first_node=1" in found["commands"][0]
    assert "there is no n3" in quorate(*words, "--set", "first_node=0").err
