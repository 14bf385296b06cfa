"""Free nodes cannot share a database that Quorate has set up."""

import pytest

from quorate import api
from quorate.harness import postgres_url
from quorate.harness.nodes import PlainNode, SocketNode
from quorate.language import Map, Node, Nodes, Spec, each, invariant, request
from quorate.support.errors import UsageError
from quorate.tests.harness.nodes.by_hand import driven

pytestmark = pytest.mark.slow

psycopg = pytest.importorskip("psycopg")
redis = pytest.importorskip("redis")


@pytest.mark.parametrize("uses_redis", [False, True])
def test_a_node_gets_one_message(database, redis_database, uses_redis):
    url = database()

    class Server(SocketNode):
        def start(self):
            if uses_redis:
                redis.from_url(redis_database).ping()
            else:
                psycopg.connect(url).close()

        def state(self):
            return {}

    with pytest.raises(UsageError, match="free nodes cannot share"), driven(Server):
        pass


class Jobs(Spec):
    servers: Nodes
    asked: Map[Node, bool] = each(False)
    done: Map[Node, bool] = each(False)

    @request
    def work(self, server: Node) -> None:
        self.asked[server] = True
        self.done[server] = True

    @invariant
    def only_if_asked(self) -> bool:
        return all(self.asked[server] or not self.done[server] for server in self.servers)


@pytest.mark.usefixtures("postgres")
@pytest.mark.parametrize("writes", [False, True])
def test_a_plain_node_may_only_read(writes, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "jobs.sql").write_text("CREATE TABLE jobs (name text)")
    url = postgres_url(schema=tmp_path / "jobs.sql")

    class Server(PlainNode):
        def start(self):
            self.asked = bool(self.stored)
            self.done = link.execute("SELECT FROM jobs WHERE name = %s", [self.name]).rowcount > 0

        def request(self, request):
            self.store(True)
            self.asked = self.done = True
            if writes:
                link.execute("INSERT INTO jobs VALUES (%s)", [self.name])

        def state(self):
            return {"asked": self.asked, "done": self.done}

    def conform():
        return api.conform(Jobs, against=Server, parameters={"servers": 2}, runs=4)

    with psycopg.connect(url, autocommit=True) as link:
        if writes:
            with pytest.raises(UsageError, match="a node writes to the database of `postgres_url`"):
                conform()
        else:
            result = conform()
            assert not result.counterexamples
            assert "a fresh database of `postgres_url` for each run" in str(result.omissions)
