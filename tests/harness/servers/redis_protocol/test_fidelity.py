"""Corners in which the relay has to answer as the server does, or to say that it may not."""

import time
from pathlib import Path

import pytest

from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.harness.event_loop.scheduler import DelayChooser, here
from quorate.harness.outside import recording
from quorate.harness.servers.leases import providers
from quorate.harness.servers.redis.commands import Command
from quorate.harness.servers.redis.expiry import SHIFT
from quorate.harness.servers.redis.known import CommandInfo
from quorate.harness.servers.setup.redis import NamedRedis
from quorate.support.omissions import OmissionKind
from quorate.tests.harness.servers.fixtures import scheduled, scheduled_run
from quorate.tests.harness.servers.newest import RELEASES, redis_of

redis = pytest.importorskip("redis")
pytestmark = pytest.mark.usefixtures("intercepted")

EVENTS = "notify-keyspace-events"
LIBRARY = """#!lua name=stats
redis.register_function('getCount', function(keys) return redis.call('incr', keys[1]) end)
redis.register_function{function_name = 'peek', flags = {'no-writes'},
  callback = function(keys, args) return redis.call(args[1], keys[1]) end}"""


@pytest.fixture(params=RELEASES)
def kept(request):
    """The URL of an empty server that the user keeps."""
    url = redis_of(request.param, "corners")
    with redis.from_url(url) as client:
        client.flushall()
    return url


@pytest.fixture
def plain(kept):
    with redis.from_url(kept, decode_responses=True) as client:
        yield client


def named(url, function):
    """Run a function of a client. Return the limits and doubts, as one text for each kind."""

    def program():
        with redis.from_url(url, decode_responses=True, socket_timeout=None) as client:
            function(client)

    with recording() as record:
        scheduled(program)
        return {omission.kind: omission.subject for omission in record.doubts()}


def doubted(url, function):
    return named(url, function).get(OmissionKind.UNCONTROLLED_SERVER, "")


def require(plain, command):
    if not plain.command_list(pattern=command):
        pytest.skip(f"this server has no {command}")


def heard(subscriber, timeout=1):
    messages = iter(lambda: subscriber.get_message(timeout=timeout), None)
    return [(found["channel"], found["data"]) for found in messages if "message" in found["type"]]


@pytest.mark.slow
@pytest.mark.parametrize("offset", [10**6, 10**15 - 1000, SHIFT - 1000, SHIFT + 10**6])
@pytest.mark.parametrize("is_older", [True, False])
def test_a_key_that_the_run_did_not_write_is_never_deleted(kept, plain, offset, is_older):
    deadline = int(time.time()) * 1000 + offset

    def write():
        plain.set("licence", "abc", pxat=deadline)

    def program(client):
        client.set("own", 1, ex=5)
        if not is_older:
            with here.scheduler.loop.servers.really():
                write()
        time.sleep(5000)
        assert client.keys() == ["licence"]

    if is_older:
        write()
    named(kept, program)
    assert plain.pexpiretime("licence") == deadline


def test_a_condition_compares_with_a_real_deadline(kept, plain):
    plain.set("licence", "abc", ex=5000)

    def program(client):
        assert not client.expire("licence", 1, gt=True)
        assert client.expire("licence", 4000, lt=True)
        time.sleep(2)

    assert "outside the run" in doubted(kept, program)
    assert 3000 < plain.ttl("licence") <= 4000


def test_a_flush_with_a_wrong_option_deletes_nothing(kept, plain):
    def program(client):
        with pytest.raises(redis.ResponseError, match="syntax"):
            client.execute_command("FLUSHALL", "LATER")

    plain.set("licence", "abc")
    named(kept, program)
    assert plain.exists("licence")


def test_functions_have_their_flags_and_any_case(kept, plain):
    def program(client):
        client.function_load(LIBRARY)
        assert client.fcall("getcount", 1, "hits") == 1
        assert client.fcall_ro("peek", 1, "hits", "get") == "1"
        with pytest.raises(redis.ResponseError, match="Write commands are not allowed"):
            client.fcall("peek", 1, "hits", "incr")
        with pytest.raises(redis.ResponseError, match="with write flag"):
            client.fcall_ro("getCount", 1, "hits")
        with pytest.raises(redis.ResponseError, match=r"^Function (peek|getCount) already exists"):
            client.function_load(LIBRARY.replace("stats", "other"))
        client.function_delete("stats")
        with pytest.raises(redis.ResponseError, match="not found"):
            client.fcall("getCount", 1, "hits")
        client.function_load(LIBRARY)

    assert "FCALL_RO" in named(kept, program)[OmissionKind.UNDIVIDED_SCRIPT]
    assert plain.function_list() == []


def test_a_fraction_is_written_as_the_server_writes_it(kept, plain):
    script = "redis.call('set', KEYS[1], 0.1)"
    plain.eval(script, 1, "plain")
    named(kept, lambda client: client.eval(script, 1, "relayed"))
    assert plain.get("relayed") == plain.get("plain")


def expiry_by_pattern(client):
    client.config_set(EVENTS, "EA")
    with client.pubsub() as subscriber:
        subscriber.psubscribe("*:expired")
        client.set("session", 1, px=100)
        return heard(subscriber)


def test_any_pattern_hears_events_or_is_a_doubt(redis_database, kept):
    def program(client):
        assert expiry_by_pattern(client) == [("__keyevent@0__:expired", "session")]

    assert not doubted(redis_database, program)
    assert "pattern" in doubted(kept, expiry_by_pattern)


def test_events_are_the_servers_own(kept):
    def program(client):
        client.sadd("set", 1, 2)
        client.set("expired", 1, px=100)
        client.config_set(EVENTS, "EA")
        with client.pubsub() as subscriber:
            subscriber.psubscribe("__key*__:*")
            client.spop("set")
            events = [("__keyevent@0__:spop", "set"), ("__keyevent@0__:expired", "expired")]
            assert heard(subscriber) == events

    assert "SPOP" in doubted(kept, program)


def test_an_expiry_drops_no_other_message(redis_database):
    def program(client):
        client.set("session", 1, px=100)
        with client.pubsub() as subscriber:
            subscriber.psubscribe("*")
            servers = here.scheduler.loop.servers
            with servers.really():  # It is on its way when the key is due.
                servers.open[0].session._keyspace.monitor.call("PUBLISH", "news", 1)
            assert ("news", "1") in heard(subscriber)

    named(redis_database, program)


def test_a_channel_may_begin_like_an_event(redis_database, kept):
    def program(client):
        with client.pubsub() as subscriber:
            subscriber.subscribe("__keys_rotated")
            assert client.publish("__keys_rotated", "now") == 1
            assert heard(subscriber) == [("__keys_rotated", "now")]

    assert not doubted(redis_database, program)
    assert not doubted(kept, program)


@pytest.mark.parametrize("size", [600, 2400])
def test_a_large_scan_has_few_pages_and_names_repeats(kept, plain, size):
    def program(client):
        cursor, keys = client.scan()
        pages = 1
        while cursor:
            cursor, page = client.scan(cursor)
            keys += page
            pages += 1
        assert (len(set(keys)), pages) == (size, 10)

    plain.mset(dict.fromkeys(range(size), 1))
    assert "SCAN" in named(kept, program)[OmissionKind.UNREPEATED_SCAN]


def test_the_order_of_an_unsorted_set_is_a_doubt(kept, plain):
    plain.sadd("set", *(f"name {number}" for number in range(200)))
    plain.rpush("list", "a", "b")
    assert "SORT" in doubted(kept, lambda client: client.sort("set", by="nosort"))
    assert not doubted(kept, lambda client: client.sort("list", by="nosort"))


def deliver(client):
    client.delete("jobs")
    entry = client.xadd("jobs", {"n": 1})
    client.xgroup_create("jobs", "workers", "0")
    client.xreadgroup("workers", "ann", {"jobs": ">"})
    return entry


@pytest.mark.parametrize(
    ("words", "needed", "doubt"),
    [
        ("XINFO STREAM jobs FULL", "xinfo", "XINFO STREAM FULL"),
        ("XCLAIM jobs workers bob 0 0-1 IDLE 200000000", "xclaim", "over a day"),
        ("XREADGROUP GROUP workers bob CLAIM 3600000 STREAMS jobs >", "xnack", "XREADGROUP CLAIM"),
        ("XADD jobs IDMP producer first * n 1", "xidmprecord", "XADD IDMP"),
    ],
)
def test_real_time_in_a_stream_is_a_doubt(kept, plain, words, needed, doubt):
    def program(client):
        deliver(client)
        client.execute_command(*words.split())

    require(plain, needed)
    assert doubt in doubted(kept, program)


@pytest.mark.slow
def test_an_entry_that_is_given_back_can_be_claimed(kept, plain):
    def program(client):
        entry = deliver(client)
        client.execute_command("XNACK", "jobs", "workers", "FAIL", "IDS", 1, entry)
        [pending] = client.xpending_range("jobs", "workers", "-", "+", 1)
        assert pending["time_since_delivered"] == -1
        assert client.xautoclaim("jobs", "workers", "bob", 3_600_000, justid=True) == [entry]

    require(plain, "xnack")
    assert not named(kept, program)


@pytest.mark.slow
@pytest.mark.parametrize(
    "words", ["INCREX a EX 9", "MSETEX 2 a ex ex 1 EX 9", "SET a 1 EX 9 IFNE px GET"]
)
def test_newer_ways_to_expire_follow_virtual_time(kept, plain, words):
    def program(client):
        client.execute_command(*words.split())
        assert client.pttl("a") == 9000
        time.sleep(9)
        assert not client.dbsize()

    require(plain, "increx")
    assert not named(kept, program)


def test_the_commands_of_a_module_are_doubts():
    command = Command(b"", words=[b"ts.add", b"key", b"*", b"1"])
    found = CommandInfo(arity=-4).omissions(command, is_translated=False)
    assert found == (OmissionKind.UNCONTROLLED_SERVER.of("TS.ADD"),)


def as_user(kept, plain, rules):
    plain.execute_command("ACL", "SETUSER", "user", "reset", "on", ">x", "~*", "&*", *rules.split())
    return f"redis://user:x@{kept.partition('@')[2]}"


@pytest.mark.parametrize("release", RELEASES)
def test_events_need_no_right_to_configure(release):
    def program(client):
        with pytest.raises(redis.exceptions.NoPermissionError):
            client.config_set(EVENTS, "Ex")
        with client.pubsub() as subscriber:
            subscriber.subscribe("__keyevent@0__:expired")
            client.set("session", 1, px=100)
            assert heard(subscriber) == [("__keyevent@0__:expired", "session")]

    url = redis_of(release, "with events")
    with redis.from_url(url) as plain:
        plain.config_set(EVENTS, "Ex")
        named(as_user(url, plain, "+@all -@admin"), program)


def test_a_missing_right_is_named(kept, plain):
    url = as_user(kept, plain, "+@all -@dangerous")
    found = scheduled_run(lambda: redis.from_url(url).set("a", 1))
    assert "a command that Quorate needs" in str(found.ending)
    assert "'info'" in str(found.ending)


def outcome(function, *arguments):
    try:
        return function(*arguments)
    except redis.ResponseError as error:
        return type(error)


def send(client, way, text):
    start = ["EVAL", "return redis.call(unpack(ARGV))", 0] if way == "script" else []
    pipeline = client.pipeline(way == "multi").delete("other")
    return pipeline.execute_command(*start, *text.split()).execute()


@pytest.mark.slow
@pytest.mark.parametrize("way", ["plain", "multi", "script"])
@pytest.mark.parametrize(
    "text", ["FLUSHALL", "EXPIRE set 0", "SETEX set 9 a", "SPOP set", "TTL set", "RANDOMKEY"]
)
def test_a_forbidden_command_is_refused_as_by_the_server(kept, plain, way, text):
    url = as_user(kept, plain, f"+@all -@admin -{text.split()[0]}")

    def program():
        with redis.from_url(url) as client:
            client.pipeline().set("other", 1).sadd("set", 1).pexpireat("set", 10**13).execute()
            return outcome(send, client, way, text), client.exists("other"), client.scard("set")

    assert scheduled(program) == program()


def test_a_forbidden_transaction_does_not_begin(kept, plain):
    url = as_user(kept, plain, "+@all -multi")

    def program():
        with redis.from_url(url) as pooled, pooled.client() as client:
            texts = "MULTI", "SET a 1", "DISCARD", "GETDEL a", "EXEC"
            return [outcome(client.execute_command, *text.split()) for text in texts]

    assert scheduled(program) == program()


@pytest.mark.parametrize(
    ("rules", "program"),
    [
        ("resetchannels &news", lambda client: client.publish("news", 1)),
        ("resetchannels &news", lambda client: client.client().execute_command("SUBSCRIBE news")),
        ("-pexpiretime", lambda client: client.pipeline().set("a", 1, ex=5).ttl("a").execute()),
        ("-pexpiretime", lambda client: client.pipeline().expire("a", 5, nx=True).execute()),
        ("-echo", lambda client: client.eval("pcall(redis.call, 'set', 'a', 1)", 0)),
        ("-multi", lambda client: client.set("a", 1, ex=5)),
    ],
)
def test_a_right_that_only_the_relay_needs_is_a_doubt(kept, plain, rules, program):
    url = as_user(kept, plain, f"+@all {rules}")
    assert "permissions" in doubted(url, lambda client: outcome(program, client))


def test_a_full_server_refuses_a_command_as_it_is_queued(kept, plain):
    def program(client):
        assert outcome(client.pipeline().set("a", 1).execute) is redis.OutOfMemoryError

    plain.config_set("maxmemory", 1)
    try:
        named(kept, program)
    finally:
        plain.config_set("maxmemory", 0)


def test_a_setting_that_no_run_gets_is_a_doubt(redis_database):
    with redis.from_url(redis_database) as outside:
        outside.config_set("maxmemory", 10**9)
        try:
            assert "maxmemory" in doubted(redis_database, redis.Redis.dbsize)
        finally:
            outside.config_set("maxmemory", 0)
    assert not doubted(redis_database, redis.Redis.dbsize)


@pytest.mark.slow
@pytest.mark.parametrize("is_older", [True, False])
@pytest.mark.parametrize(
    "text",
    [
        "XPENDING jobs workers - + 9",
        "XREADGROUP GROUP workers bob STREAMS jobs >",
        "XAUTOCLAIM jobs workers bob 9000000 0",
    ],
)
def test_the_deliveries_of_others_keep_their_times(kept, plain, text, is_older):
    idle = 3_600_000 if is_older else 0

    def prepare():
        plain.xclaim("jobs", "workers", "ann", 0, [deliver(plain)], idle=idle)
        plain.xadd("jobs", {"n": 2})

    def is_unchanged():
        [pending] = plain.xpending_range("jobs", "workers", "-", "+", 1)
        return idle <= pending["time_since_delivered"] < idle + 600_000

    def program(client):
        really = here.scheduler.loop.servers.really
        client.dbsize()
        if not is_older:
            with really():
                prepare()
        client.response_callbacks.clear()
        client.execute_command(*text.split())
        with really():
            assert is_unchanged()

    if is_older:
        prepare()
    has_read_idle_time = not text.startswith("XREADGROUP")
    assert ("outside the run" in doubted(kept, program)) == (is_older or has_read_idle_time)
    assert is_unchanged()


@pytest.mark.parametrize(
    ("texts", "doubt"),
    [
        ("EVAL _G.redis.call('set','a',1,'px',50) 0", "_G"),
        ("EVAL loadstring('redis.call(\"time\")')() 0", "loadstring"),
        ("PUBSUB NUMSUB __keyevent@0__:expired", "keyspace events"),
        (
            "XADD jobs * n 2|XREADGROUP GROUP workers bob STREAMS jobs >|XTRIM jobs MAXLEN 0",
            "deleted",
        ),
    ],
)
def test_what_the_translation_misses_is_a_doubt(kept, texts, doubt):
    def program(client):
        deliver(client)
        pipeline = client.pipeline()
        for text in texts.split("|"):
            pipeline.execute_command(*text.split())
        pipeline.execute()

    assert doubt in doubted(kept, program)


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "return server.call('ping')",
        "redis.call = nil",
        "return redis.call('expire', 'a', '007')",
        "return early.call('ping')",
        "return redis.call('ping')",
    ],
)
def test_lua_fails_where_it_fails_in_the_server(kept, body):
    library = "#!lua name=corner\nlocal early = redis redis.register_function('corner', function() "

    def program():
        with redis.from_url(kept) as client:
            client.function_load(f"{library}{body} end)")
            found = outcome(client.fcall, "corner", 0)
            client.function_delete("corner")
            return found, outcome(client.eval, f"local given = ... {body}", 0)

    assert scheduled(program) == program()


@pytest.mark.parametrize(
    "texts",
    [
        "SET a 1|COPY a licence DB 5 DB 0 REPLACE",
        "SUBSCRIBE news|RESET|DEL licence",
        "EVAL _G.redis.call('flushall') 0",
    ],
)
def test_no_run_leaves_a_named_database(request, texts):
    url = redis_of("installed", "named by a test")
    provider = NamedRedis(url.removesuffix("0") + "5")
    providers.append(provider)
    request.addfinalizer(lambda: providers.remove(provider))
    request.addfinalizer(lambda: provider._named._client.close())

    def program():
        with redis.from_url(provider.url, protocol=2).client() as client:
            for text in texts.split("|"):
                client.execute_command(*text.split())

    with redis.from_url(url) as owner:
        owner.set("licence", "abc")
        ending = scheduled_run(program).ending
        assert owner.get("licence") == b"abc"
    assert ending.kind.value == "escaped"


def test_a_schedule_of_an_earlier_release_scans_in_the_same_order(redis_database):
    saved = SavedSchedule.read(Path(__file__).with_name("rules-2.schedule.json")).schedule

    def program():
        with redis.from_url(redis_database, decode_responses=True) as client:
            client.mset({f"k{number}": 1 for number in range(45)})
            return list(client.scan_iter("k*7"))

    assert scheduled(program, DelayChooser(saved)) == ["k37", "k7", "k27", "k17"]
