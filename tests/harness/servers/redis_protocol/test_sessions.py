"""redis-py in scheduled runs."""

import asyncio
import hashlib
import inspect
import subprocess
import sys
import threading
import time
from contextlib import suppress

import pytest

from quorate.harness.event_loop.schedule import LATE, Schedule, ScheduleDecision
from quorate.harness.event_loop.scheduler import DelayChooser, here
from quorate.harness.outside import recording
from quorate.support.omissions import OmissionKind
from quorate.tests.depth import by_depth
from quorate.tests.harness.servers.fixtures import scheduled, scheduled_run

redis = pytest.importorskip("redis")
pytestmark = pytest.mark.usefixtures("intercepted")

LIBRARY = """#!lua name=leases
redis.register_function('take', function(keys, args)
  return redis.call('set', keys[1], args[1], 'nx', 'px', 5)
end)"""


@pytest.fixture(params=[2, 3], ids=["RESP2", "RESP3"])
def run(request, redis_database):
    """Runs a plain or an async function of a client at once."""
    options = {"protocol": request.param, "decode_responses": True, "socket_timeout": None}

    def run(function, url=redis_database):
        def plain():
            with redis.Redis.from_url(url, **options) as client:
                return function(client)

        async def awaiting():
            async with redis.asyncio.Redis.from_url(url, **options) as client:
                return await function(client)

        return scheduled(awaiting if inspect.iscoroutinefunction(function) else plain)

    return run


def requests():
    return [entry.trip.request for entry in here.scheduler.loop.servers.log if entry.trip]


def omitted():
    return {omission.kind for request in requests() for omission in request.omissions}


def heard(subscriber, timeout=1):
    messages = iter(lambda: subscriber.get_message(timeout=timeout), None)
    return [(message["type"], message["channel"], message["data"]) for message in messages]


@pytest.mark.slow
def test_a_key_expires_by_virtual_time_alone(run):
    @run
    def _(client):
        client.set("lease", 1, px=2)
        client.eval("for turn = 1, 2e6 do end", 0)
        time.sleep(0.001)
        assert client.pttl("lease") == 1
        time.sleep(0.001)
        assert client.dbsize() == 0
        assert client.time()[0] == int(time.time())


@pytest.mark.slow
@pytest.mark.parametrize("wait", [9, 10])
def test_expiry_aborts_a_transaction_that_watches(run, wait):
    @run
    def _(client):
        client.set("lease", 1, ex=10)
        with client.pipeline() as transaction, suppress(redis.WatchError):
            transaction.watch("lease")
            time.sleep(wait)
            transaction.multi()
            transaction.set("done", 1).execute()
        assert client.exists("done") == (wait == 9)


def test_a_lock_is_extended_and_lost(run):
    @run
    async def _(client):
        began = time.time()
        lock = client.lock("lock", timeout=10)
        await lock.acquire()
        await lock.extend(5)
        async with client.lock("lock", sleep=1):
            assert round(time.time() - began) == 15
            with pytest.raises(redis.exceptions.LockNotOwnedError):
                await lock.release()


def test_blocked_clients_wake_in_order_or_time_out(run):
    @run
    async def _(client):
        began = time.time()

        async def pop(start):
            await asyncio.sleep(start)
            popped = await client.blpop("jobs", 600)
            return popped and popped[1], round(time.time() - began)

        cancelled = asyncio.create_task(pop(0))
        waiting = asyncio.gather(pop(2), pop(1), pop(3))
        await asyncio.sleep(50)
        cancelled.cancel()
        await asyncio.sleep(50)
        await client.rpush("jobs", "a", "b")
        assert await waiting == [("b", 100), ("a", 100), (None, 603)]


def test_a_client_with_the_port_of_the_server_does_not_hide_it(run):
    @run
    def _(client):
        pool = client.connection_pool
        here.scheduler.loop.network.ports = pool.connection_kwargs["port"] - 1
        client.set("key", 1)
        pool.disconnect()
        assert client.get("key") == "1"


def test_streams_follow_virtual_time(run):
    @run
    def _(client):
        began = int(time.time()) * 1000
        client.xgroup_create("jobs", "group", mkstream=True)
        assert not client.xread({"jobs": "$"}, block=40_000)
        threading.Timer(60, client.xadd, ["jobs", {"*": "*"}], {"maxlen": 5}).start()
        assert client.xreadgroup("group", "first", {"jobs": ">"}, block=0)
        time.sleep(29.999)
        assert not client.xautoclaim("jobs", "group", "second", 30_000, justid=True)
        time.sleep(0.001)
        [claimed] = client.xautoclaim("jobs", "group", "second", 30_000, justid=True)
        assert claimed == f"{began + 100_000}-0"
        time.sleep(2)
        assert not client.xclaim("jobs", "group", "third", 2001, [claimed])
        [pending] = client.xpending_range("jobs", "group", "-", "+", 9, idle=2000)
        assert (pending["time_since_delivered"], pending["times_delivered"]) == (2000, 1)


def test_subscribers_hear_messages_and_expiry(run):
    @run
    def _(client):
        client.config_set("notify-keyspace-events", "Kgx")
        client.set("lease", 1, ex=600)
        with client.pubsub() as subscriber:
            subscriber.subscribe("news")
            subscriber.psubscribe("__keyspace@0__:*")
            assert client.pubsub_numsub("news") == [("news", 1)]
            assert client.eval("return redis.call('publish', 'news', 'one')", 0) == 1
            assert heard(subscriber)[2:] == [("message", "news", "one")]
            assert heard(subscriber, 700) == [("pmessage", "__keyspace@0__:lease", "expired")]
            subscriber.unsubscribe()
            assert heard(subscriber) == [("unsubscribe", "news", 1)]
            assert client.publish("news", "two") == 0


def test_each_run_may_load_a_library(run):
    @run
    def _(client):
        client.function_load(LIBRARY)
        assert client.fcall("take", 1, "lease", "a")
        assert not client.fcall("take", 1, "lease", "b")
        time.sleep(0.005)
        assert client.fcall("take", 1, "lease", "b")
        with pytest.raises(redis.ResponseError, match="already exists"):
            client.function_load(LIBRARY)


def test_scripts_and_functions_from_before_the_run_are_translated(run, redis_server):
    text = "return redis.call('pttl', KEYS[1])"
    with redis.Redis.from_url(redis_server) as plain:
        digest = plain.script_load(text)
        plain.function_load(LIBRARY, replace=True)

    def program(client):
        client.fcall("take", 1, "early", "a")
        assert client.evalsha(digest, 1, "early") == 5
        client.delete("early")
        client.script_flush()
        with pytest.raises(redis.exceptions.NoScriptError):
            client.evalsha(digest, 1, "early")
        assert client.register_script(text)(["early"]) == -2

    run(program, redis_server)


def test_only_a_change_is_a_commit(run):
    @run
    def _(client):
        for _ in range(2):
            client.set("a", "b c", nx=True, ex=5)
            client.eval("redis.call('sadd', KEYS[1], 1)", 1, "set")
            client.pipeline().get("a").zadd("jobs", {"job": 1}).execute()
        client.bzpopmin("jobs", 1)
        client.zpopmin("jobs")
        assert [request.commits for request in requests()] == [1, 1, 1, 0, 0, 0, 1, 0]
        assert [(request.text, request.outcome) for request in requests()[1:3]] == [
            ("EVAL <script: SADD> set", "nil"),
            ("MULTI; GET a; ZADD jobs 1 job; EXEC", "['b c', 1]"),
        ]


def test_order_is_the_same_on_another_server(run, redis_server):
    names = [f"name{number}" for number in range(30)]

    def program(client):
        here.scheduler.entropy.seed(1)
        client.sadd("set", *names)
        client.hset("hash", mapping={name: name * 20 for name in names})
        found = [client.keys(), client.randomkey(), client.spop("set"), [*client.sscan_iter("set")]]
        assert [*client.hscan_iter("hash")] == [*client.hgetall("hash").items()]
        found.append(client.hvals("hash"))
        client.mset(dict.fromkeys(names, 1))
        assert sum(client.delete(key) for key in client.scan_iter("name*")) == 30
        assert omitted() == {OmissionKind.SERVER_ORDER, OmissionKind.UNREPEATED_SCAN}
        client.eval("redis.call('hrandfield', 'hash')", 0)
        assert "HRANDFIELD" in str(requests()[-1].omissions)
        client.flushall()
        return found

    assert run(program) == run(program, redis_server)


def test_a_kept_database_gets_real_times_back_and_others_are_spared(run, redis_server):
    with redis.Redis.from_url(redis_server) as plain:
        plain.set("old", 1, ex=2000)
        deadline = plain.pexpiretime("old")

        def program(client):
            client.set("new", 1, ex=5000)
            client.xadd("jobs", {"a": 1})
            client.xgroup_create("jobs", "group", 0)
            client.xreadgroup("group", "first", {"jobs": ">"})
            time.sleep(3000)
            assert client.pexpiretime("old") == deadline

        run(program, redis_server)
        run(lambda client: client.flushall(), f"{redis_server}?db=9")
        assert plain.pexpiretime("old") == deadline
        assert 1000 < plain.ttl("new") <= 2000
        [pending] = plain.xpending_range("jobs", "group", "-", "+", 9)
        assert 3e6 <= pending["time_since_delivered"] < 4e6
        plain.flushdb()


@pytest.mark.parametrize(
    "words",
    [
        ("SWAPDB", 0, 1),
        ("CONFIG", "SET", "masterauth", "hunter2"),
        ("EVAL", "redis.call('select', 1)", 0),
    ],
)
def test_a_command_that_reaches_beyond_the_run_is_refused(redis_database, words):
    found = scheduled_run(lambda: redis.Redis.from_url(redis_database).execute_command(*words))
    assert "within one run" in str(found.ending)
    assert "hunter2" not in str(found.ending)


@pytest.mark.parametrize("password", [None, "hunter2"])
def test_a_wrong_password_is_the_programs_error(run, password):
    @run
    def _(client):
        client.connection_pool.connection_kwargs["password"] = password
        with pytest.raises(redis.AuthenticationError):
            client.get("a")
        assert not any("hunter2" in request.text + request.outcome for request in requests())


@pytest.mark.parametrize("reloads", [False, True])
def test_a_script_has_to_be_loaded(run, request, reloads):
    text = f"return 1 -- {request.node.name}"
    digest = hashlib.sha1(text.encode()).hexdigest()

    def forgetful(client):
        with pytest.raises(redis.exceptions.NoScriptError):
            client.evalsha(digest, 0)
        if reloads:
            assert client.evalsha(client.script_load(text), 0) == 1

    assert run(lambda client: (client.register_script(text)(), len(requests()))) == (1, 1)
    run(forgetful)
    run(forgetful)
    if not reloads:
        run(lambda client: client.script_load(text))
        inherited = run(lambda client: client.evalsha(digest, 0) and omitted())
        assert inherited == {OmissionKind.EARLIER_RUN, OmissionKind.UNDIVIDED_SCRIPT}


def test_the_seed_decides_the_order(redis_database):
    def program():
        with redis.Redis.from_url(redis_database) as client:
            client.mset(dict.fromkeys("abcdefgh", 1))
            return client.keys()

    orders = [scheduled(program, DelayChooser(Schedule(seed=seed))) for seed in (1, 1, 2)]
    assert orders[0] == orders[1] != orders[2]


class LateMessages(DelayChooser):
    def event(self, event):
        return ScheduleDecision(event.key, LATE, 2) if "message" in event.text else None


def test_a_message_is_delayed_or_named(redis_database):
    async def awaiting():
        async with redis.asyncio.from_url(redis_database) as client, client.pubsub() as subscriber:
            await subscriber.subscribe("news")
            await subscriber.get_message(timeout=1)
            await client.publish("news", 1)
            return [bool(await subscriber.get_message(timeout=1.5)) for _ in range(2)]

    def blocking():
        with redis.from_url(redis_database) as client, client.pubsub() as subscriber:
            subscriber.subscribe("news")
            client.publish("news", 1)

    with recording() as record:
        assert scheduled(awaiting) == [True, False]
        assert scheduled(awaiting, LateMessages(Schedule())) == [False, True]
        assert not record.doubts()
        scheduled(blocking)
        assert [note.kind for note in record.doubts()] == [OmissionKind.PROMPT_MESSAGES]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("local n = 0 local function f() n = n + 1 return n end", [1, 2]),
        ("local f do local t = {} f = function() t[#t + 1] = 0 return #t end end", [1, 2]),
        ("local f = (function(n) return function() n = n + 1 return n end end)(0)", [1, 2]),
        ("local N = 'end' local function f() local t = {N} return #t end -- local x", [1, 1]),
        ("local f = function(t) table.sort(t, function() end) local u return 0 end", [0, 0]),
    ],
)
def test_state_in_a_library_lasts_for_one_run(run, code, expected):
    def program(client):
        client.function_load(f"#!lua name=counter\n{code}\nredis.register_function('count', f)")
        assert [client.fcall("count", 0) for _ in expected] == expected
        assert omitted() == {OmissionKind.UNDIVIDED_SCRIPT}

    run(program)
    run(program)


@pytest.mark.slow
def test_polling_without_sleep_sees_an_expiry(redis_database):
    def program():
        with redis.from_url(redis_database) as client:
            client.set("lease", 1, ex=1)
            assert any(client.set("lease", token, nx=True) for token in range(500))
            assert omitted() == {OmissionKind.UNCONTROLLED_SERVER}

    scheduled(program)


@pytest.mark.parametrize("pause", by_depth([0], [0, 0.001]))
def test_async_polling_is_slowed_unless_it_sleeps(redis_database, pause):
    async def program():
        async with redis.asyncio.from_url(redis_database) as client:
            await client.set("lease", 1, px=500)
            while await client.exists("lease"):
                await asyncio.sleep(pause)
            assert len(requests()) < 510
            assert bool(omitted()) == (not pause)

    scheduled(program)


KILLED_RUN = """
import os, redis
from quorate.support.keeper import family
from quorate.tests.harness.servers.fixtures import intercepting, scheduled
url = input()
family()
if os.fork():
    assert os.wait()[1] == 0
else:
    def program():
        client = redis.from_url(url)
        client.config_set("notify-keyspace-events", "Ex")
        client.set("left", 1, ex=5000)
        client.function_load("#!lua name=left\\nredis.register_function('f', function() end)")
        os._exit(0)
    with intercepting():
        scheduled(program)
"""


@pytest.mark.parametrize("is_killed", by_depth([False], [False, True]))
def test_the_setting_for_events_is_restored(redis_server, is_killed):
    name = "notify-keyspace-events"

    def program():
        with redis.from_url(redis_server) as client:
            client.config_set(name, "Ex")
            assert set(client.config_get(name)[name]) == set("ExKl")

    with redis.from_url(redis_server) as plain:
        plain.config_set(name, "lK")
        if is_killed:
            command = [sys.executable, "-P", "-c", KILLED_RUN]
            subprocess.run(command, input=redis_server, text=True, check=True, timeout=200)
            assert 4000 < plain.ttl("left") <= 5001
            assert "quorate" not in str(plain.function_list())
            plain.delete("left")
        else:
            scheduled(program)
        assert plain.config_get(name) == {name: "lK"}
        plain.config_set(name, "")
