"""Real clusters: the store of the guide, Raft's, etcd and ZooKeeper."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
from itertools import count
from pathlib import Path

import pytest

from quorate.checkers.code.stress.schedule import draw, only
from quorate.integrations.zookeeper.ensemble import missing
from quorate.tests.checkers.code.stress.runs import (
    NODES,
    crash,
    events,
    isolate,
    strike,
    troubles,
    wait_for,
)
from quorate.tests.cli.goldens import assert_golden
from quorate.tests.depth import by_depth, when_deep

pytestmark = pytest.mark.usefixtures("quorate")

LOG_STORE = """
import json, os, sys
from http.server import BaseHTTPRequestHandler, HTTPServer

log = open("log", "a+b", buffering=0)
log.seek(0)
*lines, rest = log.read().split(b"\\n")
log.truncate(log.tell() - len(rest))
print("torn" * bool(rest), flush=True)
data = dict(map(json.loads, lines))

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        _, key, value = self.path.split("/")
        if value:
            log.write(json.dumps([key, value]).encode() + b"\\n")
            data[key] = value
        self.wfile.write(b"HTTP/1.0 200\\r\\n\\r\\n" + data.get(key, "null").encode())

HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
"""
LOG_TARGET = """
client = { read = { path = "/{key}/" }, write = { path = "/{key}/{value}" } }

[nodes]
count = 1
command = ["{python}", "{here}/log.py", "{port.p}"]
ports = ["p"]
torn = "log"
"""
SPY = """
import os, sys
def note(event, given):
    if event in ("socket.connect", "socket.bind", "socket.sendto") and type(given[1]) is tuple:
        assert given[1][0] == "127.0.0.1", os.mkdir(os.environ["SPY"] + "/elsewhere")
        os.makedirs(f"{os.environ['SPY']}/{os.getpid()}", exist_ok=True)
sys.addaudithook(note)
"""


def seed_that_crashes(node):
    def first(seed):
        return next(draw(only({"crash": 1}), NODES, 1.0, seed))

    return next(
        x for x in count() if first(x).nodes == (node,) and first(x).at > 1 < first(x).lasts
    )


@pytest.mark.slow
@pytest.mark.usefixtures("guide")
@pytest.mark.parametrize("repeat", by_depth([["--only=1"]], [["--only=1"], []]))
def test_the_mistake_in_the_guide_is_found(quorate, repeat, request):
    words = ["--faults=crash=1", f"--seed={seed_that_crashes('n1')}", "--set=rate=100", *repeat]
    ran = quorate("stress", "store.toml", *words, "--time-limit=300", "--json=out.json")
    found = json.loads(Path("out.json").read_text())
    assert (ran.status, found["verdict"]) == (1, "violated")
    assert [one["text"] for one in found["fewest"]["faults"]] == ["crash n1"]
    assert "cannot be ordered" in ran.out
    outline = re.findall(r"(?m)^(?!only these)\S.*", ran.out)  # the details are never the same
    steady = re.sub(r"(with 1 fault|seed)\W.*", r"\1…", "\n".join(outline))
    if repeat:
        assert_golden(request, "stress", f"{steady}\n")
    assert quorate(*re.search("history: +quorate (.*)", ran.out)[1].split()).status == 1
    assert len(found["successes"]) == found["operations"]["ok"]
    assert max(memory or 0 for _, memory, _ in found["usage"]["n2"]) > 1 << 20  # It may be down.
    page = re.search('application/json">(.*)</script>', Path(found["report"]).read_text())
    drawn = json.loads(page[1])[-1]
    assert drawn["faults"][0][0] == pytest.approx(1000 * found["faults"][0]["start"], abs=500)
    assert len(drawn["operations"]) == found["operations"]["invoke"]


@pytest.mark.usefixtures("guide")
def test_without_the_mistake_nothing_is_found_and_all_stays_on_loopback(tmp_path, monkeypatch):
    """The spy in each process would stop any other address before it is used."""
    store = Path("store.py")
    store.write_text(store.read_text().replace("None if value else cache.get(key)", "None"))
    (spy := tmp_path / "spy").mkdir()
    (tmp_path / "sitecustomize.py").write_text(SPY)
    variables = {"SPY": spy, "PYTHONPATH": tmp_path, "http_proxy": "http://127.0.0.2:9"}
    for name, value in variables.items():
        monkeypatch.setenv(name, str(value))
    command = [Path(sys.executable).with_name("quorate"), "stress", "store.toml", "--json=-"]
    command += ["--faults=crash=1,partition=1,reset=2,pause=1", "--set=lasts=0.2", "--set=rate=60"]
    with subprocess.Popen([*command, "--time-limit=600"], stdout=subprocess.PIPE) as process:
        try:
            wait_for(
                lambda: any(x.read_text().count('"ok"') > 100 for x in Path().rglob("*.jsonl"))
            )
        finally:
            process.terminate()
        found = json.load(process.stdout)
    assert (process.returncode, found["verdict"]) == (3, "interrupted")
    assert len(users := [one.name for one in spy.iterdir()]) >= 4
    assert "elsewhere" not in users


@pytest.mark.slow
def test_torn_writes_cost_a_correct_log_nothing():
    Path("log.py").write_text(LOG_STORE)
    Path("log.toml").write_text(LOG_TARGET)
    for _ in range(20):  # A busy machine may not let the node write in time.
        faults = [crash("n1", 0.3 + at, 0.1, torn=True) for at in range(by_depth(1, 10))]
        found = strike("log.toml", faults, faults[-1].at + 0.5, "patience=60")
        assert not troubles(found)
        if noticed := (found.folder / "n1.log").read_text().count("torn"):
            break
    assert 0 < noticed <= sum(one.torn for one in found.injected)  # A cut may fall between lines.


@pytest.mark.slow
def test_a_run_ends_at_its_limit_and_says_if_it_showed_nothing(quorate):
    Path("log.py").write_text(LOG_STORE.replace("1.0 200", "1.0 500"))
    Path("log.toml").write_text(LOG_TARGET)
    ran = quorate("stress", "log.toml", "--time-limit=2.5")
    assert (ran.status, ran.out[:15]) == (3, "showed nothing:")


@pytest.mark.slow
@pytest.mark.parametrize("name", ["raft", *when_deep("etcd", "zookeeper")])
def test_a_cluster_survives_a_kill_and_a_partition(name):
    if reason := {"etcd": not shutil.which("etcd") and "no etcd", "zookeeper": missing()}.get(name):
        pytest.skip(reason)
    faults = [crash("n1", 0.6, 0.3, torn=True), isolate("n2", 1.4, 0.7)]
    found = strike(name, faults, 2.5, "rate=60", "patience=120")
    assert found.judgement, found.judgement
    assert not troubles(found)
    assert found.lost == []
    assert name != "raft" or found.validated.verdict == "valid", found.validated
    assert name != "raft" or {x.kind.name for x in found.validated.doubts} == {"UNLOGGED_STATE"}
    assert [one["f"] for one in events(found) if one["process"] == "nemesis"] == [
        *("crash", "end-crash", "partition", "end-partition")
    ]


@pytest.mark.slow
def test_the_event_logs_show_a_flaw_of_raft(quorate):
    words = "--flaw=vote_not_recorded", "--only=none", "--set=rate=10", "--time-limit=600"
    ran = quorate("stress", "raft", *words)
    assert (ran.status, ran.out.splitlines()[0]) == (
        1,
        "violated: the event logs do not fit the spec",
    )
    assert "None in the log" in ran.out
