"""A run says what it did not test, and never holds a client's mistake against the system."""

from __future__ import annotations

import json
import shutil
import socket
from importlib.util import find_spec
from pathlib import Path

import pytest

from quorate.api.catalog.targets import find_target
from quorate.checkers.code.histories.history import Operation
from quorate.checkers.code.stress import ClientCall, Refused, WrongAnswer, summary
from quorate.checkers.code.stress.clients import CallTally
from quorate.checkers.code.stress.coverage import rare_operations, too_few_successes
from quorate.checkers.code.stress.run import StressRunResult, StressSettings, run
from quorate.checkers.code.stress.schedule import ScheduledFault
from quorate.checkers.code.stress.workloads import WORKLOADS
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind, Variant
from quorate.tests.checkers.code.stress.runs import crash, isolate, strike
from quorate.tests.depth import when_deep

pytestmark = pytest.mark.usefixtures("quorate")

CLIENT = """
import threading

data, lock = {}, threading.Lock()

class Client:
    def __init__(self, node): pass
    def read(self, key): return data.get(key)
    def write(self, key, value): data[key] = value

class NoCas(Client):
    def cas(self, key, old, new): return False

class Mute(Client):
    def read(self, key): data.get(key)

class Unsure(Client):
    def cas(self, key, old, new): return None

class Later(Client):
    async def write(self, key, value): data[key] = value

class Returns(Client):
    def write(self, key, value): return OSError("down")

class Zero(Client):
    def read(self, key): return data.get(key, 0)

class Hangs(Client):
    def __init__(self, node): self.number = node.client
    def read(self, key):
        if 0 < self.number < 5: threading.Event().wait()
        return data.get(key)

class Declines(Client):
    def write(self, key, value):
        if value % 3: data[key] = value
        return {"ok": bool(value % 3)}

class InPlace(Client):
    def txn(self, steps):
        with lock:
            for at, (f, key, value) in enumerate(steps):
                if f == "r": steps[at] = f, key, [*data.get(key, ())]
                else: data.setdefault(key, []).append(value)
        return steps

class Used(Client):  # with the data of an earlier run
    def txn(self, steps): return [(f, key, value or [7001]) for f, key, value in steps]
    def add(self, amount): pass
    def broadcast(self, message): pass
    def read(self): return 5000

class UsedSet(Used):
    def read(self): return [5000]
"""
# The data is in the client. n2 only connects to some ports, and keeps sending to the last.
PEER = """
import socket, sys, threading, time
name, own, side, *ports = sys.argv[1:]
held = []
def accept(port):
    server = socket.create_server(("127.0.0.1", int(port)))
    while True:
        held.append(server.accept())
for port in [own] + [side] * (name == "n1"):
    threading.Thread(target=accept, args=[port]).start()
while name == "n2" and ports:
    try:
        held.append(link := socket.create_connection(("127.0.0.1", int(ports[0]))))
        ports.pop(0)
    except OSError:
        time.sleep(0.02)
while name == "n2":
    time.sleep(0.01)
    link.send(b".")
"""


def target(client="Client", ports=(), count=1, more="", side=0):
    Path("node.py").write_text(PEER)
    Path("client.py").write_text(CLIENT)
    words = ["{python}", "-IS", "{here}/node.py", "{node}", "{port.p}", str(side), *ports]
    Path("t.toml").write_text(
        f'rate = 400\nclient = {{ python = "client.py:{client}" }}\n{more}\n[nodes]\n'
        f'count = {count}\ncommand = {json.dumps(words)}\nports = ["p"]\ntorn = "no.*"\n'
    )
    return "t.toml"


def doubts(found):
    return [str(one) for one in found.omissions if one.is_doubt]


def suspicions(found):
    return [one.subject for one in found.omissions if one.kind.name == "SUSPECT_CLIENT"]


def is_violated(found):
    """False also if a stalled machine has left too few calls, which is a doubt of its own."""
    kinds = {one.kind for one in found.omissions}
    return found.violated and OmissionKind.RARE_OPERATION not in kinds


@pytest.fixture
def side():
    """A port that is not the run's, and that nobody else gets meanwhile."""
    with socket.socket() as held:
        held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        held.bind(("127.0.0.1", 0))
        yield str(held.getsockname()[1])


def test_a_lost_transaction_is_shown_with_all_its_steps(tmp_path):
    steps = [("append", key, 100 + key) for key in range(5)]
    found = StressRunResult(tmp_path, lost=[Operation(0, "txn", None, steps, 0, 1, 1, "ok", steps)])
    found.history.touch()
    line = dict(summary.facts(found, None))["lost"]
    assert line == f"1 acknowledged write, such as txn({json.dumps(steps)})"


OWN_WORKLOADS = """
from quorate.checkers.code.stress import ClientCall, Workload

class Unjudged(Workload):
    def calls(self, client, random):
        while True:
            yield ClientCall("write", client, 1)

class Unread(Unjudged):
    model = "register"
"""


def strike_with(workload):
    Path("own.py").write_text(OWN_WORKLOADS)

    def is_busy(found):
        return "succeeded" not in found.nothing

    return strike(target(), [], 0.5, workload=f"own.py:{workload}", until=is_busy)


@pytest.mark.slow
def test_a_workload_without_any_check_shows_nothing():
    headline = summary.headline(strike_with("Unjudged"))
    assert headline == "showed nothing: the workload has no model and no check of its own"


@pytest.mark.slow
def test_a_workload_that_never_reads_what_it_writes_is_a_doubt():
    assert Variant.NO_EFFECT_SEEN.of() in strike_with("Unread").omissions


def test_partitions_of_nodes_that_meet_at_a_fixed_port_show_nothing(side):
    found = strike(target(ports=[side], count=2, side=side), [isolate("n2", 0, 9)], 0.5)
    assert summary.headline(found).startswith("showed nothing: no byte passed a link between nodes")
    assert "faults that hit no process, connection or message: partition" in doubts(found)
    assert not summary.fault_document(found.injected[0])["struck"]


@pytest.mark.slow
def test_a_second_connection_past_the_proxies_and_a_node_without_links_are_doubts(side):
    name = target(ports=[side, "{n1.p}"], count=3, side=side)
    said = "n1 and n2 talk past the proxies; no byte passed a link between n3 and the other nodes"
    found = strike(
        name, [isolate("n2", 0, 99)], 0.7, until=lambda x: not x.nothing and said in doubts(x)
    )
    assert (found.verdict, found.injected[0].struck) == ("no violation found", True)


@pytest.mark.slow
def test_operations_faults_and_patterns_that_came_to_nothing_are_doubts():
    name = target("NoCas", more='events = { files = "*.log", validate = ["--model=raft"] }')
    reset = ScheduledFault(1, "reset", 0.05, 0, ("n1",))
    found = strike(name, [reset, crash("n1", 0.1, 0.01, torn=True)], 0.6)
    said = "\n".join(doubts(found))
    assert "no cas succeeded in" in said
    assert '`torn = "no.*"` matches no file of n1' in said
    assert '`files = "*.log"` matches no file of n1' in said
    assert [one.struck for one in found.injected] == [False, True]


@pytest.mark.parametrize(
    ("tally", "doubt"),
    [
        (CallTally(100, 90, 9.9, 9.9), None),
        (CallTally(9, 9, 1, 1), None),
        (CallTally(100, 0, 9.9), "no write succeeded in 100 calls"),
        (CallTally(3, 3, 9.9, 9.9), "write succeeded in only 3 of 3 calls"),
        (CallTally(900, 40, 9.9, 9.9), "write succeeded in only 40 of 900 calls"),
        (CallTally(100, 50, 9.9, 2), "no write succeeded after 2.0 of 10.0 s"),
    ],
)
def test_hardly_a_write(tally, doubt):
    calls = {"read": CallTally(500, 500, 9.9, 9.9), "write": tally}
    assert [*map(str, rare_operations(calls, 0, 10))] == [doubt] * bool(doubt)
    assert bool(too_few_successes(calls, ["read", "write"])) == (not tally.succeeded)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("client", "said"),
    [
        ("Unsure", "`cas` returned None at n1; expected is true or false"),
        ("Later", "`write` returned <coroutine"),
        ("Zero", "`read` returned 0 at n1; expected is null"),
        *when_deep(("Returns", "errors must be raised")),
    ],
)
def test_a_wrong_answer_is_an_error_in_the_client(quorate, client, said):
    ran = quorate("stress", target(client), "--faults=none", "--time-limit=600")
    assert (ran.status, said in " ".join(ran.err.split())) == (2, True), ran.err


@pytest.mark.slow
def test_clients_that_hang_are_a_doubt():
    found = strike(target("Hangs"), [], 0.6, "timeout=0.03")
    assert any("of 5 clients hung in one call" in one for one in doubts(found))


@pytest.mark.slow
def test_the_last_reads_do_not_make_up_for_a_dead_second_half(tmp_path):
    setup = StressSettings(find_target(target(), None, None), 0, Deadline(600))
    # On a stalled machine, the crash may come only in the second half of a short run.
    runs = (run(setup, [crash("n1", 0.3, 99)], tmp_path, seconds) for seconds in (1.2, 10))
    assert any(one.verdict == "showed nothing" for one in runs)


@pytest.mark.slow
def test_a_client_may_fill_the_steps_in_place():
    assert not strike(target("InPlace"), [], 0.3, workload="txn-list-append").violated


def test_transactions_on_a_store_that_is_not_empty_get_no_verdict():
    with pytest.raises(UsageError, match="never been written"):
        strike(target("Used"), [], 0.3, workload="txn-list-append")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("client", "workload", "text"),
    [
        ("Declines", "lin-kv", "one write counted as done, but was answered {'ok': False}"),
        ("Used", "g-counter", "the very first read is wrong"),
        *when_deep(("UsedSet", "broadcast", "the very first read is wrong")),
    ],
)
def test_a_violation_that_the_target_may_have_caused_says_so(client, workload, text):
    found = strike(target(client), [], 0.5, workload=workload, until=is_violated)
    assert [one[: len(text)] for one in suspicions(found)] == [text]


@pytest.mark.slow
def test_an_event_log_that_stays_empty_is_a_doubt():
    name = target(more='events = { files = "e.log" }')
    Path(name).write_text(Path(name).read_text() + 'files = { "e.log" = "" }\n')
    assert '`files = "e.log"` matches only empty files of n1' in doubts(strike(name, [], 0.2))


@pytest.mark.slow
def test_a_client_that_never_reads_a_value_is_suspected():
    found = strike(target("Mute"), [], 0.3, until=is_violated)
    assert suspicions(found) == ["no read has returned a value"]


@pytest.mark.parametrize(
    ("workload", "f", "wrong"),
    [
        ("lin-kv", "cas", [None, "FAIL", 7, {"swapped": 0}, [], object()]),
        ("lin-kv", "read", ["", "b'5'", [5], {"value": 5}, True]),
        ("echo", "echo", [None, {"echo": "x"}]),
        ("broadcast", "read", [{"messages": []}, "1,2", [[1], [2]]]),
        ("g-counter", "read", ["many", [3], {"value": 3}]),
    ],
)
def test_the_forms_of_answers(workload, f, wrong):
    for one in wrong:
        with pytest.raises(WrongAnswer):
            WORKLOADS[workload]().answer(ClientCall(f), one)


@pytest.mark.parametrize(("workload", "f"), [("broadcast", "broadcast"), ("g-counter", "add")])
def test_false_acknowledges_nothing(workload, f):
    with pytest.raises(Refused):
        WORKLOADS[workload]().answer(ClientCall(f), False)


REDIS = """
import redis

SWAP = "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return false end " \\
       "redis.call('SET', KEYS[1], ARGV[2]) return true"

class Client:
    def __init__(self, node): self.link = redis.Redis(node.host, node.ports["redis"], retry=None)
    def read(self, key): return self.link.get(key)
    def write(self, key, value): self.link.set(key, value)
    def cas(self, key, old, new): return self.link.eval(SWAP, 1, key, old, new)
"""


@pytest.mark.slow
@pytest.mark.skipif(not (shutil.which("redis-server") and find_spec("redis")), reason="no Redis")
def test_a_healthy_redis_is_not_blamed_for_the_none_of_a_script(quorate):
    Path("client.py").write_text(REDIS)
    Path("t.toml").write_text(
        'client = { python = "client.py:Client" }\n[nodes]\ncount = 1\nports = ["redis"]\n'
        'command = ["redis-server", "--bind", "{host}", "--port", "{port.redis}"]\n'
    )
    ran = quorate("stress", "t.toml", "--faults=none", "--time-limit=600")
    assert (ran.status, "`cas` returned None" in ran.err) == (2, True)
