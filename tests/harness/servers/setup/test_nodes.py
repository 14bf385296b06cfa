"""Free nodes cannot share a database that Quorate has set up."""

import pytest

from quorate.harness.nodes import SocketNode
from quorate.support.errors import UsageError
from quorate.tests.harness.nodes.by_hand import driven

psycopg = pytest.importorskip("psycopg")
redis = pytest.importorskip("redis")


@pytest.mark.parametrize("uses_redis", [False, True])
def test_a_node_gets_one_message(database, redis_database, uses_redis):
    url = database()

    class Node(SocketNode):
        def start(self):
            if uses_redis:
                redis.from_url(redis_database).ping()
            else:
                psycopg.connect(url).close()

        def state(self):
            return {}

    with pytest.raises(UsageError, match="free nodes cannot share"), driven(Node):
        pass
