"""On a server that the user names, Quorate touches only what it has made."""

import pytest

from quorate.harness.servers.setup import cluster
from quorate.harness.servers.setup.redis import claimed
from quorate.support.errors import UsageError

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


def test_a_redis_database_has_to_be_empty_and_the_last_user_leaves_it_so(redis_server):
    url = redis_server[:-1] + "11"
    with redis.from_url(url) as client:
        client.set("theirs", 1)
        with pytest.raises(UsageError, match="has keys"), claimed(url):
            pass
        assert client.delete("theirs")
        with claimed(url):
            client.set("ours", 1)
            with claimed(url):
                pass
            assert client.keys() == [b"ours"]
        assert not client.keys()
        with client.pubsub() as elsewhere:
            elsewhere.subscribe("quorate:claim:11:elsewhere")
            elsewhere.get_message(timeout=30)
            with pytest.raises(UsageError, match="another machine"), claimed(url):
                pass
