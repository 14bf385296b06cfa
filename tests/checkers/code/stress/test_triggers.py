"""Aimed faults wait for an event of the nodes' logs, and nothing overtakes them."""

from __future__ import annotations

import json
from collections import Counter
from contextlib import ExitStack
from dataclasses import replace
from itertools import islice, permutations, takewhile
from pathlib import Path

import pytest

from quorate.api.catalog.targets import find_target
from quorate.benchmarks.known_flaws.__main__ import known_flaws
from quorate.checkers.code.stress import search
from quorate.checkers.code.stress.cluster import TcpCluster
from quorate.checkers.code.stress.nemesis import InjectedFault
from quorate.checkers.code.stress.run import StressRunResult, StressSettings
from quorate.checkers.code.stress.schedule import ScheduledFault, draw_aimed, moved_to, only
from quorate.checkers.code.stress.triggers import EventLogFollower, FaultTriggers
from quorate.implementations.raft.options import RaftFlaw
from quorate.implementations.two_phase_commit.options import TwoPhaseFlaw
from quorate.implementations.zab.options import ZabFlaw
from quorate.support.limits import Deadline
from quorate.tests.checkers.code.stress.runs import NODES, events, strike


def aimed(event="", kind="crash", *, spares=0, at=0.0):
    return ScheduledFault(1, kind, at, 0.1, ("n1",), origin="n1", event=event, spares=spares)


def add(path, *lines):
    with path.open("a") as log:
        log.writelines(x if isinstance(x, str) else json.dumps(x) + "\n" for x in lines)


def test_the_kinds_of_events(tmp_path):
    log = tmp_path / "a.log"
    follower = EventLogFollower(tmp_path, "*.log")
    add(log, {"event": "Vote", "state": {"term": 1, "role": "follower"}}, "text\n[1]\n{}\n")
    add(log, {"event": "Vote", "state": {"term": 1, "role": "leader"}}, '{"event": "a, b')
    follower.find_files()
    assert [*follower.events()] == [["Vote"], ["Vote", "Vote:role"]]
    add(log, '"}\n')
    log.rename(tmp_path / "b.log")
    follower.find_files()
    assert [*follower.events()] == [["a__b"]]
    (tmp_path / "b.log").write_text("")
    assert [*follower.events()] == []
    add(tmp_path / "b.log", {"event": "Start", "state": 3})
    assert [*follower.events()] == [["Start"]]


class Rig:
    """The triggers of a cluster that is never started."""

    def __init__(self, cluster):
        self.nodes = cluster.nodes
        self.network = cluster.network
        self.triggers = FaultTriggers(cluster)
        self.run = cluster.network.run
        for node in NODES:
            self.log(node)
        self.run(self.triggers.switch(on=True))

    def log(self, node, *names):
        add(self.nodes[node].place.data / "events.ndjson", *({"event": one} for one in names))

    def passes(self, *link):
        async def ask():
            return not self.network.is_cut(link)

        return self.run(ask())


@pytest.fixture
def rig(tmp_path):
    with ExitStack() as stack:
        yield Rig(TcpCluster(find_target("raft", None, None), tmp_path, stack))


@pytest.mark.parametrize("spares", [0, 2])
def test_links_are_held_from_the_event_to_the_fault(rig, spares):
    rig.log("n2", "Vote")
    rig.run(rig.triggers.arm(aimed("Vote", spares=spares)))
    rig.log("n2", "Other")
    assert rig.passes("n2", "n1")
    rig.log("n2", "Vote")
    assert not rig.passes("n1", "n2")
    assert [rig.passes("n2", "n3") for _ in range(3)] == [True] * spares + [False] * (3 - spares)
    assert rig.passes("n1", "n3")
    assert rig.triggers.alarm.wait(120)
    assert [*map(str, rig.triggers.due)] == ["crash n2 after Vote at n2"]
    rig.run(rig.triggers.release("n2"))
    assert rig.passes("n2", "n1")


def test_no_link_is_held_while_nobody_injects(rig):
    rig.run(rig.triggers.arm(aimed("Vote")))
    rig.run(rig.triggers.switch(on=False))
    rig.log("n1", "Vote")
    assert rig.passes("n1", "n2")
    assert not rig.triggers.due


@pytest.mark.slow
def test_rare_events_get_as_many_faults_of_each_kind_as_common_ones(rig):
    round_ = ["Common"] * 50 + ["Rare", "Also"]
    struck = Counter()
    rig.log("n1", *round_)
    for at, kind in enumerate(["crash", "pause", "pause"] * 6):
        rig.run(rig.triggers.arm(aimed(kind=kind, at=at)))
        rig.log("n1", *round_)
        assert not rig.passes("n1", "n2")
        struck[rig.triggers.due.pop().event, kind] += 1
        rig.run(rig.triggers.release("n1"))
    assert struck == {(x, kind): n for x in round_ for kind, n in (("crash", 2), ("pause", 4))}


def test_a_fault_is_the_same_whichever_node_had_its_event_before():
    faults = [*islice(draw_aimed(only({"aimed": 1}), NODES, 1, 0), 100)]
    assert {one.origin in one.nodes for one in faults} == {True, False}
    for fault in faults:
        for first, second in permutations(NODES, 2):
            moved = moved_to(fault, second, NODES)
            assert moved_to(moved_to(fault, first, NODES), second, NODES) == moved
            assert (second in moved.nodes) == (fault.origin in fault.nodes)


def test_a_seed_keeps_the_timed_faults_of_the_first_release():
    setup = StressSettings(find_target("raft", None, None), 1, Deadline(0))
    timed = islice((one for one in search.schedule_of(setup) if not one.origin), 4)
    assert [(one.number, round(one.at, 3), str(one)) for one in timed] == [
        (1, 0.185, "delay n2 by 15 ms"),
        (2, 2.02, "crash n1 (torn)"),
        (3, 2.057, "delay n1 by 111 ms"),
        (4, 2.454, "delay n1 by 225 ms"),
    ]


def test_aimed_faults_are_shrunk_and_repeated(quorate, monkeypatch):
    """The system fails under the timed fault 2 together with the aimed fault 2."""
    seen = []

    def run(_, faults, folder, seconds=None):
        faults = takewhile(lambda one: one.at < 20, faults)
        seen.append([replace(x, event=x.event or "Vote:term") if x.origin else x for x in faults])
        fails = {"2", "2@Vote:term"} <= {one.label for one in seen[-1]}
        (folder / "history.jsonl").touch()
        injected = [InjectedFault(one, 0, 1) for one in seen[-1]]
        return StressRunResult(folder, complaints=["wrong"] * fails, injected=injected)

    monkeypatch.setattr(search, "run", run)
    again = quorate("stress", "raft", "--time-limit", "900", "--json", "-").json["commands"][1]
    assert {*again.split()[-1].split(",")} == {"2", "2@Vote:term"}
    shrunk = next(one for one in seen if {x.label for x in one} == {"2", "2@Vote:term"})
    assert quorate(*again.split()[1:]).status == 1
    assert seen[-1] == shrunk


def test_a_repeated_fault_whose_event_never_comes_is_a_doubt(tmp_path, monkeypatch):
    monkeypatch.setattr(search, "run", lambda *_: StressRunResult(tmp_path))
    setup = StressSettings(find_target("raft", None, None), 0, Deadline(0))
    found = search.search(setup, tmp_path, {(1, "Vote")})
    assert [*map(str, found.first.omissions)] == ["faults that were never injected: 1@Vote"]


STORE = """
import json, sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        file = Path(self.path[1:])
        value = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if value:
            Path("new").write_bytes(value)
            Path("new").replace(file)
            with open("steps.jsonl", "a") as log:
                print(json.dumps({"event": "Saved", "value": int(value)}), file=log)
        value = file.read_bytes() if file.exists() else b"null"
        self.wfile.write(b"HTTP/1.0 200\\r\\n\\r\\n" + value)
    do_POST = do_GET

HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
"""
TARGET = """
clients = 1
timeout = 60
nodes = { count = 1, command = ["{python}", "{here}/store.py", "{port.http}"], ports = ["http"] }
client.read = { path = "/{key}" }
client.write = { method = "POST", path = "/{key}", body = "{value}" }
"""


@pytest.mark.slow
def test_a_users_node_dies_between_its_step_and_its_answer(quorate):
    Path("store.py").write_text(STORE)
    Path("store.toml").write_text(TARGET)
    refused = quorate("stress", "store.toml", "--faults", "aimed")
    assert (refused.status, "without [events]" in refused.err) == (2, True)
    Path("store.toml").write_text(TARGET + 'events = { files = "*.jsonl" }')
    found = strike("store.toml", [aimed("Saved", at=0.1)], 1)
    assert (found.violated, found.validated, found.fault_counts["aimed"]) == (False, None, 1)
    own = [one for one in events(found) if one["process"] != "nemesis"]
    unknown = next(one for one in own if one["type"] == "info")
    lines = (found.folder / "events.ndjson").read_text().splitlines()
    saved = [json.loads(one)["value"] for one in lines]
    assert (unknown["f"], unknown["value"] in saved) == ("write", True)


@pytest.mark.parametrize(
    ("target", "kind"), [("raft", RaftFlaw), ("zab", ZabFlaw), ("two-phase-commit", TwoPhaseFlaw)]
)
def test_the_benchmark_has_each_flaw_once(target, kind):
    named = [flaw for one in known_flaws() if one.target == target for flaw in one.flaws]
    assert len(named) == len({*named})
    assert {one.value for one in kind} <= {*named}
