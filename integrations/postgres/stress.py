"""Transfers between two databases in a fault run: the commands, the client and the workload."""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterable, Iterator, Mapping, Sequence
from http.client import HTTPConnection
from itertools import count
from pathlib import Path
from random import Random
from typing import Any

from quorate.checkers.code.histories.history import Operation
from quorate.checkers.code.stress import (
    Calls,
    ClientCall,
    Endpoint,
    NodeClusterView,
    Refused,
    Workload,
)
from quorate.harness.servers.setup.throwaway import postgres_programs as programs
from quorate.support.errors import UsageError
from quorate.support.plurals import counted

try:
    import psycopg
except ImportError:
    raise UsageError(
        "this needs psycopg: pip install 'quorate-protocol-checker[postgres]'"
    ) from None

Last = Mapping[str, Sequence[Operation]]

# The accounts in each database, and the money that each begins with.
ACCOUNTS = 8
BALANCE = 100

TOTAL = 2 * ACCOUNTS * BALANCE

_PASSWORD = secrets.token_hex(16)
# A killed server leaves its System V segment behind, unless that is marked for removal.
_SERVER = """
test -d pg || { rm -rf new; "$0/initdb" -D new -U postgres -A scram-sha-256 --pwfile=password \
    --no-sync --no-locale -E UTF8 --wal-segsize=1 >/dev/null && mv new pg; } || exit
rm -f pg/postmaster.pid
( (until id=$(awk 'NR == 7 {print $2}' pg/postmaster.pid 2>/dev/null) && test -n "$id"
   do sleep 0.05; done; ipcrm -m "$id") & )
exec "$0/postgres" -D pg -h 127.0.0.1 -p "$1" -k '' -c max_prepared_transactions=64 \
    -c shared_buffers=8MB -c max_wal_size=16MB -c min_wal_size=2MB -c jit=off \
    -c dynamic_shared_memory_type=mmap -c log_min_messages=log -c log_checkpoints=off
"""
_TABLES = (
    "CREATE TABLE IF NOT EXISTS accounts (id int PRIMARY KEY, balance int CHECK (balance >= 0))",
    "CREATE TABLE IF NOT EXISTS transfers (id int PRIMARY KEY)",
    f"INSERT INTO accounts SELECT generate_series(1, {ACCOUNTS}), {BALANCE} ON CONFLICT DO NOTHING",
)
_MOVE = (
    "WITH noted AS (INSERT INTO transfers VALUES ($1)) "
    "UPDATE accounts SET balance = balance + $3 WHERE id = $2"
)
_SUM = "SELECT sum(balance) FROM (SELECT balance FROM accounts ORDER BY id FOR SHARE) AS locked"
_AUDIT = (
    "SELECT (SELECT sum(balance) FROM accounts), (SELECT count(*) FROM pg_prepared_xacts), "
    "ARRAY(SELECT id FROM transfers)"
)


def server(folder: Path, port: int) -> list[str]:
    """The command of a throwaway server on loopback, to be run in the folder and not as root."""
    if (found := programs()) is None:
        raise UsageError("PostgreSQL is not installed (Debian: postgresql)")
    (folder / "password").write_text(_PASSWORD)
    # An inherited PGDATA or PGOPTIONS is meant for somebody's real server.
    return ["env", "-i", "PATH=/usr/bin:/bin", "sh", "-c", _SERVER, str(found), str(port)]


def address(port: int, folder: Path | None = None) -> str:
    """The connection string of such a server. With a folder, the password goes in a file there."""
    known = f"host=127.0.0.1 hostaddr=127.0.0.1 port={port} user=postgres dbname=postgres"
    known += " sslmode=disable gssencmode=disable"
    if folder is None:
        return f"{known} password={_PASSWORD}"
    (folder / "pgpass").touch(0o600)
    (folder / "pgpass").write_text(f"*:*:*:*:{_PASSWORD}\n")
    return psycopg.conninfo.make_conninfo(known, passfile=str(folder / "pgpass"))


def database_command(place: NodeClusterView) -> list[str]:
    """A database."""
    return server(place.data, place.port("sql"))


def own_database(place: NodeClusterView) -> list[str]:
    """Each of the first two nodes has a database, and any others only coordinate."""
    if len(place.nodes()) < 2:
        raise UsageError("transfers need at least 2 nodes")
    own = [one.port("sql") for one in place.nodes("db") if one.index == place.index]
    return [f"--set=database={address(port, place.data)}" for port in own]


class TransferClient:
    """Asks a node, except for `audit`, which reads the databases directly."""

    def __init__(self, node: Endpoint) -> None:
        self._link = HTTPConnection(node.host, node.ports["http"], timeout=node.timeout)
        self._ports = [node.others[name]["sql"] for name in ("db1", "db2")]

    def create(self) -> None:
        """Create the accounts, unless they exist."""
        tables = [{"sql": one} for one in _TABLES]
        self._commit(tables, tables)

    def transfer(self, number: int, source: int, target: int, amount: int) -> int:
        """Move money from an account of the first database to one of the second, or back."""
        moves = [number, source, -amount], [number, target, amount]
        self._commit(*([{"sql": _MOVE, "parameters": one, "count": 1}] for one in moves))
        return number

    def read(self) -> list[int]:
        """The sum in each database. The locks make the two sums those of one moment."""
        results = self._commit([{"sql": _SUM}], [{"sql": _SUM}])
        return [one[0]["rows"][0][0] for one in results.values()]

    def audit(self) -> list[Any]:
        """For each database: its sum, its number of prepared transactions, and its transfers."""
        found = []
        for port in self._ports:
            with psycopg.connect(address(port), connect_timeout=2, autocommit=True) as link:
                found.append(link.execute(_AUDIT).fetchone())
        return found

    def close(self) -> None:
        """Close the connection."""
        self._link.close()

    def _commit(self, first: object, second: object) -> Any:
        body = json.dumps({"statements": {"n1": first, "n2": second}})
        self._link.request("POST", "/transactions", body)
        answer = self._link.getresponse()
        said = json.loads(answer.read())
        if answer.status != 200:
            raise (RuntimeError if answer.status in (500, 504) else Refused)(said["error"])
        return said["results"]


class TransferWorkload(Workload):
    """Every read sees the same sum. In the end each transfer is in both databases or in neither."""

    needs = ("transfer", "read")

    def __init__(self) -> None:
        self._numbers = count(1)

    def first(self) -> Iterable[ClientCall]:
        """Create the accounts."""
        return [ClientCall("create")]

    def calls(self, client: int, random: Random) -> Calls:
        """Some transfers would overdraw an account, and abort."""
        while True:
            accounts = random.randint(1, ACCOUNTS), random.randint(1, ACCOUNTS)
            amount = random.choice((-1, 1)) * random.randint(1, BALANCE // 5)
            transfer = ClientCall("transfer", value=(next(self._numbers), *accounts, amount))
            yield ClientCall("read") if random.random() < 0.15 else transfer

    def last(self) -> Iterable[ClientCall]:
        """A read through the node, and one past it."""
        return [ClientCall("read"), ClientCall("audit")]

    def wrong(self, operations: Sequence[Operation]) -> Iterator[str]:
        """Reads that see another sum."""
        for one in operations:
            if one.f == "read" and one.outcome == "ok" and sum(one.result) != TOTAL:
                yield f"a read saw {one.result[0]} + {one.result[1]}, which is not {TOTAL}"
                return

    def unsettled(self, operations: Sequence[Operation], last: Last) -> Iterator[str]:
        """Transfers that are half done, lost, done although refused, or still in doubt."""
        if not last:
            yield "no read succeeds"
            return
        (first, held, here), (second, more, there) = _audit(last).result
        refused = {x.value[0] for x in operations if x.f == "transfer" and x.outcome == "fail"}
        if first + second != TOTAL:
            yield f"the databases hold {first} + {second}, which is not {TOTAL}"
        if halves := {*here} ^ {*there}:
            yield f"transfer {min(halves)} is in one database only"
        if done := refused & {*here, *there}:
            yield f"transfer {min(done)} was refused, but has happened"
        if lost := self.lost(operations, last):
            yield f"transfer {lost[0].value[0]} was acknowledged, but is missing"
        if held + more:
            yield f"{counted(held + more, 'transaction is', 'transactions are')} still prepared"

    def lost(self, operations: Sequence[Operation], last: Last) -> Sequence[Operation] | None:
        """Acknowledged transfers that a database lacks."""
        audit = _audit(last)
        both = {*audit.result[0][2]} & {*audit.result[1][2]}
        acknowledged = (x for x in operations if x.f == "transfer" and x.answered < audit.call)
        return [x for x in acknowledged if x.outcome == "ok" and x.value[0] not in both]


def _audit(last: Last) -> Operation:
    return max((reads[-1] for reads in last.values()), key=lambda one: one.call)
