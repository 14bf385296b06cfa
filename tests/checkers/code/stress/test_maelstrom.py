"""Maelstrom's protocol. With QUORATE_MAELSTROM set to a clone, also its own nodes and codes."""

from __future__ import annotations

import asyncio
import math
import os
import re
import shlex
import shutil
import sys
from pathlib import Path

import pytest

from quorate.api.catalog.targets import find_target, with_settings
from quorate.checkers.code.stress.maelstrom import DEFINITE, MaelstromRouter, grid
from quorate.checkers.code.stress.run import StressSettings, _StressRun, run
from quorate.checkers.code.stress.schedule import ScheduledFault
from quorate.support.limits import Deadline
from quorate.tests.checkers.code.stress.runs import crash, isolate, strike, troubles
from quorate.tests.depth import when_deep

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("quorate")]
NODE = shlex.join([sys.executable, "-IS", str(Path(__file__).with_name("node.py"))])
CLONE = Path(os.environ.get("QUORATE_MAELSTROM", "none")).absolute()
needs_clone = pytest.mark.skipif(not CLONE.exists(), reason="QUORATE_MAELSTROM names no clone")
NAMES = "n0", "n1", "n2"
LOSS = ScheduledFault(1, "loss", 0, math.inf, amount=0.3)


def struck(words, workload, faults=(LOSS,), patience=60):
    settings = "rate=300", f"patience={patience}", "timeout=5"
    return strike(None, faults, 0.4, *settings, maelstrom=f"{NODE} {words}", workload=workload)


@pytest.mark.parametrize(
    ("words", "workload"),
    [("", "lin-kv"), ("", "broadcast"), ("- counter", "g-counter"), *when_deep(("", "echo"))],
)
def test_a_correct_node(words, workload):
    found = struck(words, workload, [LOSS, isolate("n1", 0.1, 9, NAMES)])
    assert not troubles(found)


@pytest.mark.parametrize(
    ("words", "workload", "complaint"),
    [
        ("short", "echo", 'was answered "Please ec"'),
        ("silent", "broadcast", "acknowledged message"),
        *when_deep(("silent counter", "g-counter", "was acknowledged")),
    ],
)
def test_a_mistake_is_found(words, workload, complaint):
    assert complaint in struck(words, workload, patience=0.5).complaints[0]


@pytest.mark.parametrize(("code", "wrong"), [(13, False), (14, True), *when_deep((1000, False))])
def test_only_a_definite_error_says_that_nothing_happened(code, wrong):
    settings = "rate=300", "patience=60"
    found = strike(None, [], 0.4, *settings, maelstrom=f"{NODE} {code}")
    assert found.violated == wrong


def test_a_system_that_never_comes_back_has_shown_nothing():
    once = shlex.join(["sh", "-c", f"mkdir ran && exec {NODE}; sleep 600"])
    settings = "nodes=1", "rate=1000", "patience=0.1", "timeout=0.2"
    found = once_only(once, "echo", [crash("n0", 0.2, 0.01)], 2, settings)
    assert found.nothing


def test_nodes_that_had_no_time_to_agree_have_shown_nothing(monkeypatch):
    recover = _StressRun._recover
    monkeypatch.setattr(_StressRun, "_recover", lambda self, _: recover(self, Deadline(0.5)))
    found = once_only(f"{NODE} silent", "broadcast", [], 0.4, ["rate=1000", "patience=60"])
    assert found.nothing
    assert not found.violated


def once_only(command, workload, faults, seconds, settings):
    target = with_settings(find_target(None, command, workload), settings, ())
    return run(StressSettings(target, 0, Deadline(600)), faults, Path(), seconds)


def test_a_restarted_node_is_greeted_again():
    found = strike(None, [crash("n1", 0.1, 0.1)], 0.4, "patience=60", maelstrom=NODE)
    assert not troubles(found)


def test_a_line_that_is_no_message(quorate):
    ran = quorate("stress", "--maelstrom", f"{NODE} chatty")
    assert ran.status == 2
    assert "is no message" in ran.err


def test_messages_are_lost_overtaken_and_cut_off():
    router = MaelstromRouter(["n1", "n2"], 0, print)
    arrived = []
    router._deliver = lambda message: arrived.append(message["body"])

    async def send(fault):
        arrived.clear()
        await router.switch(fault, on=True)
        for number in range(200):
            router._send("n1", {"src": "c1", "dest": "n2", "body": number})
        await router.switch(fault, on=False)
        await asyncio.sleep(0.25 * (fault.kind == "slow"))
        return arrived

    try:
        assert 100 < len(router.run(send(LOSS))) < 180
        assert not router.run(send(isolate("n1", 0, 1)))
        assert len(router.run(send(ScheduledFault(1, "duplicate", 0, 1, amount=0.3)))) > 220
        router.run(send(ScheduledFault(1, "slow", 0, 1, amount=0.3)))
        assert arrived != sorted(arrived) == [*range(200)]
    finally:
        router.close()


def test_the_topology_is_a_grid():
    assert [*map("".join, grid("abcde").values())] == ["bd", "ace", "b", "ae", "bd"]


@needs_clone
def test_the_definite_errors_are_maelstroms():
    table = re.findall(
        r"^\| (\d+) \| \S+ \| ✓", (CLONE / "doc/protocol.md").read_text(), re.MULTILINE
    )
    assert tuple(map(int, table)) == DEFINITE


@needs_clone
@pytest.mark.parametrize(
    ("demo", "workload"),
    [
        ("python/echo.py", "echo"),
        ("python/broadcast.py", "broadcast"),
        ("js/echo.js", "echo"),
        ("js/gossip.js", "broadcast"),
        ("js/crdt_pn_counter.js", "g-counter"),
        ("js/multi_key_txn.js", "txn-list-append"),
        ("ruby/lin_kv_proxy.rb", "lin-kv"),
        ("ruby/datomic_list_append.rb", "txn-list-append"),
    ],
)
def test_maelstroms_own_nodes(demo, workload):
    program = {"python": sys.executable, "js": "node", "ruby": "ruby"}[demo.split("/")[0]]
    if not shutil.which(program):
        pytest.skip(f"{program} is not installed")
    command = shlex.join([program, str(CLONE / "demo" / demo)])
    faults = [LOSS, isolate("n1", 0.3, 0.6, NAMES)]
    found = strike(None, faults, 1.5, maelstrom=command, workload=workload)
    assert not troubles(found)
