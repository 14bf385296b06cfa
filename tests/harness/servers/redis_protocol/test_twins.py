"""The relay against plain connections to a real server."""

import asyncio
import functools
import itertools
import time
from contextlib import ExitStack
from random import Random
from urllib.parse import urlsplit

import pytest

from quorate.harness.servers.protocols import known_servers
from quorate.harness.servers.redis import resp
from quorate.harness.servers.redis.server import RedisServer
from quorate.tests.depth import by_depth, sample
from quorate.tests.harness.servers.fixtures import scheduled
from quorate.tests.harness.servers.newest import RELEASES, redis_of
from quorate.tests.harness.servers.redis_protocol import generated
from quorate.tests.harness.servers.redis_protocol.generated import connect

redis = pytest.importorskip("redis")
pytestmark = pytest.mark.usefixtures("intercepted")

TICK = 1000  # seconds, so that real time is rounded away
COMMANDS = """
set K 1|set K 1 ex S|set K 2 nx px M|set K 3 exat AT get|set K 4 xx pxat PAT|set K 5 keepttl
setex K S 6|psetex K M 7|getex K ex S|getex K pxat PAT|getex K persist|persist K|getset K 8
expire K S|expire K S gt|pexpire K M lt|expireat K AT nx|pexpireat K PAT xx|expire K -1
ttl K|pttl K|ttl K|pttl K|expiretime K|pexpiretime K|get K|incr K|del K|rename K K|copy K K replace
set K 1 ex 0|set K 1 ex S px M|set K 1 ex S keepttl|expire K soon|setex K -1 1|ttl|nonsense K
sadd K m|smembers K|spop K|spop K 2|srandmember K -2|sunion K K|sscan K 0|keys a|dbsize
hset K f 1|hgetall K|hvals K|xadd K 1-* * *|xpending K g - + 1|publish K 1|expire K 0 gt
"""
SCRIPTS = "return redis.pcall(unpack(ARGV))", "redis.setresp(3) return redis.pcall(unpack(ARGV))"


def ask(client, *words):
    client.link.sendall(resp.encode(*words))
    return client.receive()


def play(client, seed, wait):
    """The frames that answer some commands, each plain, in MULTI or in Lua."""
    chance = Random(seed)
    client.call("FLUSHDB")
    answers = []
    for turn in range(1, 100):
        if chance.random() < 0.3:
            wait(100 * TICK)
        now = int(time.time())
        left = (100 * chance.randrange(4) + turn) * TICK  # No two deadlines are equal.
        values = {"S": left, "M": left * 1000, "AT": now + left, "PAT": (now + left) * 1000}
        form = chance.choice(COMMANDS.strip().replace("\n", "|").split("|")).split()
        words = [chance.choice("ab") if word == "K" else values.get(word, word) for word in form]
        match chance.choice(["plain", "multi", *SCRIPTS]):
            case "plain":
                answer = ask(client, *words)
            case "multi":
                answers += [ask(client, "MULTI"), ask(client, *words)]
                answer = ask(client, "EXEC").removeprefix(b"*1\r\n")
            case script:
                answer = ask(client, "EVAL", script, 0, *words)
        if answer.startswith(b":") and (number := resp.decode(answer)) > TICK / 2:
            seconds = number / 1000 if form[0].startswith("p") else number
            answer = round((seconds - now if form[0].endswith("time") else seconds) / TICK)
        answers.append((form, answer))
    client.call("FLUSHDB")
    return answers


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(12, 300)))
@pytest.mark.parametrize("release", RELEASES)
def test_virtual_time_is_like_bringing_deadlines_forward(
    redis_database, monkeypatch, release, seed
):
    redis_server = redis_of(release)
    parts = urlsplit(redis_server)  # Only a driver's connections are recognized by themselves.
    monkeypatch.setitem(known_servers, (parts.hostname, parts.port), RedisServer)
    version = 2 + seed % 2

    def bring_forward(seconds):
        for key in plain.call("KEYS", "*"):
            if (deadline := plain.call("PEXPIRETIME", key)) > 0:
                plain.call("PEXPIREAT", key, deadline - seconds * 1000)

    def relayed():
        url = redis_database if release == "installed" else redis_server
        with connect(url, version) as client:
            return play(client, seed, time.sleep)

    with connect(redis_server, version) as plain:
        assert scheduled(relayed) == play(plain, seed, bring_forward)


CLIENTS = [
    "watch a|multi|incr a|exec",
    "set a 5 nx ex 9000|expire a 8000 gt|del a",
    "multi|blpop a 0|set a 1 ex 9000|exec",
    "watch a|multi|discard|get a",
    "sadd a 1|spop a|smembers a",
]


@pytest.mark.parametrize("pair", sample(itertools.combinations_with_replacement(CLIENTS, 2), 2))
def test_two_clients_in_every_order(redis_server, redis_database, pair):
    scripts = [script.split("|") for script in pair]
    turns = [0] * len(scripts[0]) + [1] * len(scripts[1])
    orders = sorted(set(itertools.permutations(turns)))

    def answers(url):
        found = []
        with ExitStack() as stack:
            clients = [stack.enter_context(connect(url)) for _ in pair]
            for order in orders:
                commands = [iter(script) for script in scripts]
                found += [ask(clients[turn], *next(commands[turn]).split()) for turn in order]
                found += [ask(clients[0], "GET", "a"), ask(clients[0], "DEL", "a")]
        return found

    assert scheduled(lambda: answers(redis_database)) == answers(redis_server)


MANAGED = "on >secret ~* &* +@all -@admin +client|list +client|unblock +client|kill"
LIBRARY = """#!lua name=twin
redis.register_function('any', function(keys, words) return redis.pcall(unpack(words)) end)"""
WAYS = [[], [], "MULTI", ["FCALL", "any", 0], *(["EVAL", script, 0] for script in SCRIPTS)]


@functools.cache
def prepared(release):
    """A server's grammar, and its URL for each user."""
    url = redis_of(release, "twin")
    with connect(url) as client:
        client.call("CONFIG", "SET", "hz", 500)  # It looks at timeouts so many times a second.
        client.call("ACL", "SETUSER", "managed", *MANAGED.split())
        client.call("FUNCTION", "LOAD", LIBRARY)
        managed = f"redis://managed:secret@{url.partition('@')[2]}"
        return generated.documents(client), {"default": url, "managed": managed}


def sent(client, way, words):
    """A pipeline with one command. Answers are left as the driver's parser gives them."""
    client.response_callbacks.clear()
    pipeline = client.pipeline(transaction=way == "MULTI")
    return pipeline.execute_command(*([] if way == "MULTI" else way), *words)


def blocking_answers(url, steps, **options):
    answers = []
    with redis.from_url(url, **options) as client:
        for way, words in steps:
            try:
                answers += sent(client, way, words).execute(raise_on_error=False)
            except redis.ResponseError as error:
                answers.append(error)
    return answers


async def async_answers(url, steps, **options):
    answers = []
    async with redis.asyncio.from_url(url, **options) as client:
        for way, words in steps:
            try:
                answers += await sent(client, way, words).execute(raise_on_error=False)
            except redis.ResponseError as error:
                answers.append(error)
    return answers


@pytest.mark.slow
@pytest.mark.parametrize("round_", range(by_depth(1, 12)))
@pytest.mark.parametrize("user", ["default", "managed"])
@pytest.mark.parametrize("protocol", [2, 3])
@pytest.mark.parametrize("driver", ["blocking", "async"])
@pytest.mark.parametrize("release", RELEASES)
def test_generated_commands_get_the_servers_answers(release, driver, protocol, user, round_):
    grammar, urls = prepared(release)
    seed = f"{driver} {protocol} {user} {round_}"
    chance = Random(seed)
    commands = generated.Commands(grammar, seed).sequence(120)
    steps = [([], ["FLUSHDB"]), *((chance.choice(WAYS), words) for words in commands)]
    play = blocking_answers if driver == "blocking" else async_answers
    program = functools.partial(play, urls[user], steps, protocol=protocol)

    plain = program() if driver == "blocking" else asyncio.run(program())
    relayed = scheduled(program)

    assert sum(isinstance(answer, Exception) for answer in plain) < len(steps) / 2
    for (way, words), expected, found in zip(steps, plain, relayed, strict=True):
        expected = generated.comparable(words, expected)
        assert generated.comparable(words, found) == expected, (way, words)
