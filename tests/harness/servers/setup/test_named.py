"""On a server that the user names, Quorate touches only what it has made."""

import asyncio
from contextlib import closing

import pytest

from quorate.harness.event_loop.drivers.redis_py import note_unscheduled_writes
from quorate.harness.servers.contract import Unschedulable
from quorate.harness.servers.leases import providers
from quorate.harness.servers.redis.ownership import WrittenKeys
from quorate.harness.servers.setup import cluster
from quorate.harness.servers.setup.redis import NamedRedis, _Target, claimed
from quorate.support.errors import UsageError
from quorate.tests.harness.servers.fixtures import scheduled_run
from quorate.tests.harness.servers.newest import redis_of

psycopg = pytest.importorskip("psycopg")
redis = pytest.importorskip("redis")


def test_only_our_unused_databases_are_dropped(modest):
    with psycopg.connect(modest, autocommit=True) as link:

        def present():
            listed = {name for (name,) in link.execute("SELECT datname FROM pg_database")}
            return [name for name in names if name in listed]

        with cluster.claimed(modest) as claim:
            alike = f"quorate_{'0' * 20}_a"
            names = [alike, f"{claim}_a", f"{cluster._new_claim()}_left"]
            for name in names:
                link.execute(f"CREATE DATABASE {name}")
            with cluster.claimed(modest):
                pass
            assert present() == names[:2]
        assert present() == [alike]


def test_a_wrong_password_is_not_repeated(modest):
    with pytest.raises(UsageError, match="authentication failed") as raised:  # noqa: SIM117
        with cluster.claimed(modest.replace("%2F", "wrong")):
            pass
    assert "wrong" not in str(raised.value)


def test_a_redis_database_has_to_be_empty_and_the_last_user_deletes_what_was_written(redis_server):
    url = redis_server[:-1] + "11"
    with redis.from_url(url) as client, closing(_Target(url).connect()) as link:
        call = link.call
        client.set("theirs", 1)
        with pytest.raises(UsageError, match="has keys"), claimed(url):
            pass
        assert client.delete("theirs")
        with claimed(url):
            WrittenKeys(call, "11").note([b"SET", b"ours", b"theirs"], call)
            client.mset({"ours": 1, "theirs": 1})
            with claimed(url):
                pass
            assert client.dbsize() == 2
        assert client.keys() == [b"theirs"]
        assert client.delete("theirs")
        with client.pubsub() as elsewhere:
            elsewhere.subscribe("quorate:claim:11:elsewhere")
            elsewhere.get_message(timeout=30)
            with pytest.raises(UsageError, match="another machine"), claimed(url):
                pass


@pytest.fixture
def named():
    """The provider of a database on a server that the user has, and another program's client."""
    provider = NamedRedis(redis_of("installed", "named by a test").removesuffix("0") + "6")
    providers.append(provider)
    note_unscheduled_writes()
    with closing(provider._named.connect()) as other:
        yield provider, other
        other.call("FLUSHDB")
    providers.remove(provider)
    for target in provider._named, provider._asked:
        if target._client is not None:
            target._client.close()


def write_in_many_ways(url, *, computes):
    with redis.from_url(url) as client:
        client.set("plain", "cart")
        client.get("cart")
        client.pipeline().sadd("set", 1).sunionstore("union", "set", "cart").execute()
        client.eval("redis.call('set', KEYS[1], 1)", 1, "declared")
        if computes:
            client.eval("redis.call('set', 'job:' .. ARGV[1], 1)", 0, 7)


async def write_later(url):
    async with redis.asyncio.from_url(url) as client:
        await client.rpush("awaited", 1)


def test_a_scheduled_run_deletes_the_keys_of_runs_and_stops_at_another(intercepted, named):
    provider, other = named

    def program():
        write_in_many_ways(provider.url, computes=True)

    for _ in range(2):
        assert scheduled_run(program).ending is None
    assert other.call("DBSIZE") == 5
    other.call("SET", "cart", 3)
    assert "the key 'cart'" in str(scheduled_run(program).ending)
    assert other.call("KEYS", "*") == [b"cart"]


def test_so_does_a_session_that_is_not_scheduled(named):
    provider, other = named
    write_in_many_ways(provider.url, computes=False)
    asyncio.run(write_later(provider.url))
    with provider.in_place():
        assert other.call("DBSIZE") == 0
        write_in_many_ways(provider.url, computes=False)
        other.call("SET", "cart", 3)
    with pytest.raises(Unschedulable, match="the key 'cart' in database 6"), provider.in_place():
        pass
    assert other.call("KEYS", "*") == [b"cart"]
