"""A step pauses between two requests, while its lease runs out and a rival takes it."""

import asyncio

import pytest

from quorate.api import conform
from quorate.harness import Control
from quorate.language import Node, Nodes, Spec, invariant, request, timeout
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.harness.servers.fixtures import database, intercepted

__all__ = ["database", "intercepted"]

psycopg = pytest.importorskip("psycopg")
pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("intercepted", "no_lines_are_blamed")]
SCHEMA = "CREATE TABLE lease AS SELECT '' AS holder, '-infinity'::timestamptz AS until"
TAKE = (
    "UPDATE lease SET holder = %(me)s, until = now() + '1 day'"
    " WHERE holder = %(me)s OR until <= now()"
)
MINE = " WHERE holder = %(me)s AND until > now()"
CHECK = f"SELECT FROM lease{MINE}"
END = "UPDATE lease SET until = '-infinity'"
IMPATIENT = "SET idle_in_transaction_session_timeout = '10s'"


class Lease(Spec):
    clients: Nodes
    holder: Node | None = None

    @request
    def take(self, client: Node) -> bool:
        if self.holder is None:
            self.holder = client
        return self.holder == client

    @request
    def give_back(self, client: Node) -> None:
        if self.holder == client:
            self.holder = None

    @timeout
    def run_out(self) -> None:
        self.holder = None


class Session:
    def __init__(self, url, give_back):
        self.url = url
        self.statements = {"take": ["SELECT now()", TAKE], "give_back": give_back}
        self.nodes = {}

    async def apply(self, label, before, after):
        if label.action == "run_out":
            return await asyncio.sleep(90_000)
        client = dict(label.parameters)["client"]
        self.nodes[client.name] = client
        async with asyncio.timeout(5), await psycopg.AsyncConnection.connect(self.url) as db:
            for statement in self.statements[label.action]:
                if not (rows := (await db.execute(statement, {"me": client.name})).rowcount):
                    break
        return bool(rows) if label.action == "take" else None

    def project(self):
        with psycopg.connect(self.url) as db:
            row = db.execute("SELECT holder FROM lease WHERE until > now()").fetchone()
        return {"holder": row and self.nodes[row[0]]}

    def close(self):
        pass


@pytest.mark.parametrize(
    ("give_back", "status"),
    [
        ([CHECK, END], 1),
        ([IMPATIENT, CHECK, END + MINE], 0),
        *when_deep(([CHECK, END + MINE], 0), ([f"{CHECK} FOR UPDATE", END], 0)),
    ],
)
def test_a_lease_is_given_back_after_it_has_run_out(database, give_back, status):
    url = database(SCHEMA)

    class Adapter:
        control = Control.SCHEDULED

        def start(self, parameters, flaws):
            return Session(url, give_back)

    options = {"stages": ["overlaps"], "schedules": by_depth(12, 80), "time_limit": 600}
    result = conform(Lease, {"clients": 2}, against=Adapter(), workers=1, **options)
    assert result.status == status, str(result)
    assert ("run_out() and take(" in " ".join(str(result).split())) == bool(status)


class SoundLease(Lease):
    is_damaged: bool = False

    @invariant
    def sound(self) -> bool:
        return not self.is_damaged


class DamagedByPause(Session):
    is_damaged = False

    async def apply(self, label, before, after):
        try:
            return await super().apply(label, before, after)
        except psycopg.Error:
            self.is_damaged = True
            raise

    def project(self):
        return {**super().project(), "is_damaged": self.is_damaged}


class HangsAfterPause(DamagedByPause):
    """The rival of a paused step never ends."""

    busy = 0
    has_paused = False

    async def apply(self, label, before, after):
        if self.has_paused:
            self.is_damaged = True
            await asyncio.Event().wait()
        self.busy += label.action != "run_out"
        result = await Session.apply(self, label, before, after)
        self.busy -= label.action != "run_out"
        self.has_paused |= label.action == "run_out" and self.busy > 0
        return result


class DamagedOnTheWay(DamagedByPause):
    """Any later step mends the damage of the first, so no overlap ends with it."""

    steps = 0

    async def apply(self, label, before, after):
        self.steps += 1
        self.is_damaged = self.steps == 1
        return await Session.apply(self, label, before, after)


@pytest.mark.parametrize("session", [DamagedByPause, DamagedOnTheWay, *when_deep(HangsAfterPause)])
def test_a_claim_that_breaks_outside_the_judged_overlaps_is_named(database, session):
    url = database(SCHEMA)

    class Adapter:
        control = Control.SCHEDULED

        def start(self, parameters, flaws):
            return session(url, [IMPATIENT, CHECK, END + MINE])

    options = {"stages": ["overlaps"], "schedules": 12, "time_limit": 600}
    result = conform(SoundLease, {"clients": 2}, against=Adapter(), workers=1, **options)
    assert "sound was false in the code's own state" in [x.subject for x in result.doubts]
