"""Two-phase and three-phase commit on a real PostgreSQL server with two databases."""

import asyncio
import json
import re
import shutil
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from types import SimpleNamespace

import pytest

from quorate.runtime.node.cluster import LocalCluster
from quorate.runtime.postgres.database import PostgresDatabase, SqlStatement
from quorate.tests.cli.conftest import quorate
from quorate.tests.cli.goldens import assert_golden
from quorate.tests.depth import when_deep
from quorate.tests.runtime.node.nodes import PATIENCE, eventually, health

__all__ = ["quorate"]

PATIENT = ["--timeout=600", "--set=request_seconds=120", "--set=lock_seconds=120"]
SESSIONS = "FROM pg_stat_activity WHERE datname = 'n1'"
CUT_OFF = f"SELECT pg_terminate_backend(pid, 9000) {SESSIONS}"


@pytest.fixture
def server(running):
    for name in ("n1", "n2"):
        running.run(name, "DELETE FROM t")
    return running


@contextmanager
def nodes_of(protocol, server, folder, *options):
    """n1 and n2 have the databases. n3 has none. No timer expires."""
    cluster = LocalCluster(
        protocol, dict.fromkeys(("n1", "n2", "n3")), folder, [*PATIENT, *options]
    )
    for node in cluster.nodes[:2]:
        node.arguments.append(f"--set=database={server.address('{node}')}")
    with cluster:
        for node in cluster.nodes:
            eventually(lambda node=node: is_connected(node))
        yield cluster.nodes


def is_connected(node):
    found = health(node)
    return found.get("ready") and all(found["peers"].values())


def insert(node, first, second=None):
    statements = {
        name: [{"sql": "INSERT INTO t VALUES ($1) RETURNING x", "parameters": [number]}]
        for name, number in (("n1", first), ("n2", second or first))
    }
    return node.request("POST", "/transactions", {"statements": statements}, timeout=100)


@contextmanager
def held_up(server, nodes, number):
    """A transaction for which n1 has voted, while the PREPARE of n2 waits for the block to end."""
    with ThreadPoolExecutor() as pool, server.connect("n2") as gate:
        gate.execute("SELECT pg_advisory_lock(1)")
        answer = pool.submit(insert, nodes[2], number)
        eventually(lambda: health(nodes[0]).get("undecided"))
        eventually(lambda: server.run("n2", "SELECT 1 FROM pg_locks WHERE NOT granted"))
        yield answer


def kill(*nodes):
    for node in nodes:
        node.process.kill()
        node.process.wait()


def resolve(quorate, server, nodes, *more):
    words = [word for name in ("n1", "n2") for word in ("--database", server.address(name))]
    words += [word for node in nodes for word in ("--data", node.data)]
    ran = quorate("resolve", *words, *more, "--json", "-")
    return ran.status, ran.out and [one["outcome"] for one in json.loads(ran.out)["transactions"]]


def check_requests(server, nodes):
    status, said = insert(nodes[2], 1)
    assert (status, said["results"]["n2"]) == (200, [{"count": 1, "rows": [[1]]}])
    assert server.having(1) == ["n1", "n2"]
    assert "duplicate key" in insert(nodes[2], 2, 1)[1]["error"]
    for (status, said), name in ((insert(nodes[2], 3, 13), "n2"), (insert(nodes[0], 13, 3), "n1")):
        assert (status, said["error"]) == (
            409,
            f"aborted: {name}: division by zero (SQLSTATE 22012)",
        )
    wrong = {
        "COMMIT": 400,
        "/* */ END": 400,
        "INSERT INTO t VALUES (4); COMMIT": 409,
        "SELECT generate_series(1, 20000)": 409,
    }
    for text, status in wrong.items():
        body = {"statements": {"n1": [{"sql": text}]}}
        assert nodes[0].request("POST", "/transactions", body)[0] == status
    missed = [{"sql": "DELETE FROM t WHERE x = 7", "count": 1}]
    for name, status in (("n1", 409), ("n3", 409), ("n4", 400)):
        assert (
            nodes[0].request("POST", "/transactions", {"statements": {name: missed}})[0] == status
        )
    assert nodes[0].request("POST", "/peer/pending")[0] == 403
    assert server.run("n1", "SELECT x FROM t") == server.run("n2", "SELECT x FROM t") == [1]
    assert not server.prepared()


def crash(server, nodes, quorate):
    """Leave 6 committed but for n1's database, and 5 prepared in both and undecided."""
    with held_up(server, nodes, 6) as answer:
        server.run("postgres", "ALTER DATABASE n1 ALLOW_CONNECTIONS false")
        server.run("postgres", CUT_OFF)
    assert answer.result()[0] == 200
    server.run("postgres", "ALTER DATABASE n1 ALLOW_CONNECTIONS true")
    with held_up(server, nodes, 5):
        kill(nodes[2])
    eventually(lambda: health(nodes[1]).get("undecided"))
    assert resolve(quorate, server, nodes)[0] == 2  # The logs of running nodes may change.
    kill(*nodes)
    assert resolve(quorate, server, []) == (3, ["in doubt"] * 3)
    assert server.having(6) == ["n2"]
    assert resolve(quorate, server, nodes[1:2]) == (3, ["commit", "in doubt", "in doubt"])
    assert server.having(6) == ["n1", "n2"]
    assert resolve(quorate, server, nodes[:2]) == (3, ["in doubt"] * 2)
    assert resolve(quorate, server, nodes[2:], "--dry-run") == (0, ["abort"] * 2)
    assert server.prepared() == ["n1", "n2"]


def restart(nodes):
    for node in nodes:
        node.arguments.append("--timeout=0.2")
        node.start()


def forget_all(nodes):
    eventually(lambda: all(health(one).get("remembered") == 0 for one in nodes))


@pytest.mark.parametrize(
    ("protocol", "setting", "needed"),
    [
        ("three-phase-commit", "quorum=true", 2),
        *when_deep(
            ("three-phase-commit", "quorum=false", 3),
            *(("two-phase-commit", f"presumption={x}", 3) for x in ("nothing", "abort", "commit")),
        ),
    ],
)
def test_resolve_and_restarts_finish_a_crash(
    server, quorate, tmp_path, protocol, setting, needed, request
):
    with nodes_of(protocol, server, tmp_path, f"--set={setting}") as nodes:
        check_requests(server, nodes)
        crash(server, nodes, quorate)
        words = "--database", server.address("n1"), "--data", nodes[2].data
        ran = quorate("resolve", *words)
        assert (ran.status, server.prepared()) == (0, ["n2"])
        told = re.sub(r"(database \d+  ).*(\n  \w+: ).*", r"\1NAME\2REASON", ran.out)
        assert_golden(request, "resolve", told)
        restart(nodes[:needed])
        eventually(lambda: not server.prepared())
        restart(nodes[needed:])
        forget_all(nodes)
    assert server.having(5) == []


@pytest.mark.slow
def test_an_older_copy_does_not_roll_back_a_vote_that_it_has_forgotten(server, quorate, tmp_path):
    with nodes_of("two-phase-commit", server, tmp_path) as nodes:
        restored, *peers = nodes
        copy = shutil.copytree(restored.data, tmp_path / "copy")
        with held_up(server, nodes, 6) as answer:
            server.run("postgres", "ALTER DATABASE n1 ALLOW_CONNECTIONS false")
            server.run("postgres", CUT_OFF)
        assert answer.result()[0] == 200
        kill(restored)
        server.run("postgres", "ALTER DATABASE n1 ALLOW_CONNECTIONS true")
        shutil.rmtree(restored.data)
        shutil.copytree(copy, restored.data)
        for peer in peers:  # The database answers sooner than they do.
            peer.process.send_signal(signal.SIGSTOP)
        restored.start()
        eventually(lambda: server.run("postgres", f"SELECT 1 {SESSIONS}"))
        time.sleep(0.5)
        for peer in peers:
            peer.process.send_signal(signal.SIGCONT)
        assert restored.process.wait(PATIENCE) == 2
    assert server.prepared() == ["n1"]
    assert resolve(quorate, server, [restored])[0] == 2
    never_started = SimpleNamespace(data=copy)
    assert resolve(quorate, server, [never_started, *peers])[0] == 2
    assert resolve(quorate, server, peers) == (0, ["commit"])
    assert server.having(6) == ["n1", "n2"]


def test_a_client_leaves_nothing_in_the_session(server):
    changes = (
        "SELECT pg_advisory_lock(7), set_config('search_path', 'x', false), "
        "set_config('lock_timeout', '0', false), set_config('role', 'pg_monitor', false)"
    )
    state = (
        "SELECT pg_backend_pid(), current_user, current_setting('search_path'), "
        "current_setting('lock_timeout'), count(*) FROM pg_locks WHERE locktype = 'advisory'"
    )

    async def states():
        database = PostgresDatabase(server.address("n1"), 60, 60)
        seen = []
        for text in (state, changes, state):
            connection, results = await database.work([SqlStatement(text)])
            await database.prepare(connection, "own")
            await database.finish("own", commit=True)
            seen.append(results)
        await database.close()
        return seen

    before, _, after = asyncio.run(states())
    assert after == before
