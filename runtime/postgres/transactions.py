"""Transactions across databases, for any commit protocol.

A transaction's statements run first, and the protocol begins only when all have succeeded. So a
node that has nothing pending for a decided transaction never will, and once that is true of all
its nodes, they forget it: whatever a late message then makes a core decide touches no database.
"""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import AsyncIterator, Callable, Collection, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager, suppress
from dataclasses import dataclass, field
from functools import partial
from time import monotonic
from typing import Annotated, Any, TypedDict

import msgspec

from ..contract import LocalError, Persist, RecordCodec
from ..node.config import ConfigError, NodeSettings
from ..node.disk import LogPartition
from ..node.driver import HostedCore, Line
from ..node.node import NodeRuntime
from ..node.request import HttpError, HttpRequest
from ..node.service import NodeService, route
from .database import Connection, DatabaseError, PostgresDatabase, SqlStatement
from .records import MOST_PARTICIPANTS, OWN, CommitStage, LogIdentity, TransactionName

_Statements = Annotated[list[SqlStatement], msgspec.Meta(min_length=1)]


@dataclass(frozen=True)
class CommitSettings(NodeSettings):
    """The settings of a node that commits transactions."""

    database: str = ""  # a connection string, in which {node} is the node's name
    lock_seconds: float = 1.0
    max_transactions: int = 32  # open in the database
    max_result_bytes: int = 1 << 20


class _TransactionBody(msgspec.Struct, forbid_unknown_fields=True):
    statements: Annotated[
        dict[str, _Statements], msgspec.Meta(min_length=1, max_length=MOST_PARTICIPANTS)
    ]


class _PrepareOrder(msgspec.Struct):
    variant: str
    statements: _Statements


class _WorkDone(msgspec.Struct):
    log: str
    results: msgspec.Raw


@dataclass
class _LocalTransaction:
    """A transaction in this node's database, from its statements until it is finished."""

    connection: Connection | None
    """None once the transaction is no longer open."""
    began: float = field(default_factory=monotonic)
    is_busy: bool = False
    """True while it is being prepared or finished."""
    finished: asyncio.Event = field(default_factory=asyncio.Event)


class _Pending(TypedDict):
    log: str | None
    pending: list[str]


class TransactionService(NodeService):
    """The routes and the database. A subclass hosts its cores, and then calls `attach`.

    The core without a part speaks for the database. Outcomes are read from the cores' records.
    """

    settings_type = CommitSettings
    identity: LogIdentity

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        assert isinstance(node.settings, CommitSettings)
        self.settings = settings = node.settings
        node.identity.may_lose_data = True  # A transaction names its logs; no other may answer.
        self.stages: dict[TransactionName, dict[str, CommitStage]] = {}
        """The transactions that are not forgotten, and their stages by the part of each core."""
        self._works: dict[str, _LocalTransaction] = {}
        self._working = 0
        self._outcomes: dict[str, asyncio.Future[bool]] = {}
        self._refusals: dict[str, str] = {}
        """The database's reasons for the latest works that it did not prepare."""
        self._unfinished: dict[TransactionName, str] = {}
        """Its reasons for the decisions that it has not carried out."""
        self._database = None
        self._swept = monotonic()
        self._trouble = settings.database and "it has not answered yet"
        if address := settings.database.replace("{node}", node.name):
            limits = settings.lock_seconds, settings.request_seconds
            try:
                self._database = PostgresDatabase(
                    address, *limits, self._admit, settings.max_result_bytes
                )
            except DatabaseError as error:
                raise ConfigError(f"database: {error}") from None

    # For subclasses to define

    @staticmethod
    def codec(variant: str) -> RecordCodec[Any]:
        """The codec of the cores' records."""
        raise NotImplementedError

    @staticmethod
    def stage(record: Any, node: str, part: str) -> CommitStage | None:
        """The stage that a record of one of a node's cores stands for, if any."""
        raise NotImplementedError

    async def begin(self, name: TransactionName, participants: tuple[str, ...]) -> None:
        """Start the protocol as its coordinator. The decision goes to `decided`."""
        raise NotImplementedError

    def forget(self, name: TransactionName) -> bool:
        """Drop a decided transaction from the cores and the log, unless one still needs it."""
        raise NotImplementedError

    def urge(self, name: TransactionName, reached: Collection[str]) -> None:
        """Learn that a transaction is undecided after a round in which these nodes answered."""

    # For subclasses to call

    def attach(self, variant: str, coordinator: HostedCore[Any]) -> None:
        """Read the cores' records from now on. All nodes must run the same `variant`."""
        node = self.node
        part = coordinator.name.partition("/")[2]
        new = LogIdentity(secrets.token_hex(4), node.name, node.config.protocol, variant, part)
        stored = LogPartition(node.driver.disk, OWN).entries()
        self.identity = msgspec.json.decode(stored[-1][1], type=LogIdentity) if stored else new
        if self.identity.version != new.version:
            raise ConfigError(f"{node.config.data} was written by a later release")
        if self.identity.variant != variant:
            raise ConfigError(f"{node.config.data} was used with {self.identity.variant}")
        if self.identity.database and not self._database:
            raise ConfigError(f"{node.config.data} belongs to a database: give --set database=...")
        if not stored:
            self._store(new)
        for part, hosted in node.cores.items():
            hosted.describe = partial(self._describe, part)
            hosted.admits = self._admits
            for record in hosted.journal.load():
                self._note(part, record)

    def decided(self, transaction: str, *, commit: bool) -> None:
        """Answer the client of a transaction, if it waits here."""
        if (outcome := self._outcomes.get(transaction)) and not outcome.done():
            outcome.set_result(commit)

    async def vote(self, transaction: str, cast: Callable[[bool], object]) -> None:
        """Prepare a transaction in the database, and `cast` the vote."""
        name = TransactionName.parse(transaction)
        assert name is not None
        async with self.voting(name) as yes:
            if "" not in self.stages.get(name, {}):  # else it has aborted meanwhile
                with suppress(LocalError):  # and may even be forgotten
                    cast(yes)

    @asynccontextmanager
    async def voting(self, name: TransactionName) -> AsyncIterator[bool]:
        """Prepare a transaction. It is rolled back unless the block gets a yes into the log."""
        work = self._works.get(name.work)
        database = self._database
        if work is None or work.connection is None or database is None:
            yield False
            return
        connection = work.connection
        work.connection = None
        work.is_busy = True
        yes = False
        try:
            with self._warning(partial(self._refused, name.work)):
                await database.prepare(connection, name.gid(self.identity.log))
                yes = True
            yield yes
        finally:
            work.is_busy = False
            self.node.driver.spawn(self._settle(name))

    # The node's life

    async def start(self) -> None:
        """See `NodeService`. The database need not be up."""
        self.node.driver.spawn(self._sweep())
        self.node.driver.spawn(self._compare())

    def is_ready(self) -> bool:
        """True if the database, if there is one, has answered lately and finishes transactions."""
        return not self._problem()

    def _problem(self) -> str:
        patience = self.settings.request_seconds + self.node.config.timeout
        if self._database and monotonic() - self._swept > patience:
            return self._trouble or "it does not answer"
        stuck = (f"cannot finish {name}: {why}" for name, why in self._unfinished.items())
        return self._trouble or next(stuck, "")

    def status(self) -> dict[str, Any]:
        """The numbers of transactions, and the `problem` of a node that is not ready."""
        return {
            "log": self.identity.log,
            "open": len(self._works),
            "undecided": len(self._undecided()),
            "remembered": len(self.stages),
            **({"problem": f"database: {problem}"} if (problem := self._problem()) else {}),
        }

    # The coordinator

    @route("POST", "/transactions")
    async def transact(self, request: HttpRequest) -> object:
        """Run `statements`, a list for each node, and commit them in all databases or in none."""
        # In one order everywhere, two transactions cannot wait for each other in two databases.
        orders = dict(sorted(request.read(_TransactionBody).statements.items()))
        if unknown := sorted(orders.keys() - {self.node.name, *self.node.config.peers}):
            raise HttpError(400, f"no node {unknown[0][:80]!r}")
        work = secrets.token_hex(8)
        asked = []
        answers = {}
        try:
            for peer, statements in orders.items():
                asked.append(peer)
                answers[peer] = await self._order(peer, work, statements)
            logs = tuple(one.log for one in answers.values())
            name = TransactionName(work, self.identity.log, logs)
            commit = await self._decision(name, tuple(orders))
        finally:
            ended = self.node.driver.spawn(self._ask_all(asked, f"/peer/jobs/{work}/end", dict))
        said = await asyncio.shield(ended)
        if not commit:
            reasons = [
                f"{x}: {said[x]['refusal']}" for x in asked if said.get(x, {}).get("refusal")
            ]
            reason = "; ".join(reasons) or "a node could not prepare, or did not vote in time"
            raise HttpError(409, f"aborted: {reason}")
        results = {peer: one.results for peer, one in answers.items()}
        return {"transaction": str(name), "results": results}

    async def _order(self, peer: str, work: str, statements: list[SqlStatement]) -> Any:
        order = _PrepareOrder(self.identity.variant, statements)
        try:
            async with asyncio.timeout(self.settings.request_seconds / 2):
                return await self.node.ask(peer, f"/peer/jobs/{work}", order, _WorkDone)
        except TimeoutError:
            raise HttpError(503, f"aborted: {peer} did not answer in time") from None
        except HttpError as error:
            status = 503 if error.status in (503, 504) else 409
            raise HttpError(status, f"aborted: {peer}: {error}") from None

    async def _decision(self, name: TransactionName, participants: tuple[str, ...]) -> bool:
        outcome = self._outcomes[str(name)] = asyncio.Future[bool]()
        try:
            await self.begin(name, participants)
            return await outcome
        finally:
            del self._outcomes[str(name)]

    async def _ask_all(self, peers: Collection[str], path: str, kind: Any) -> dict[str, Any]:
        """The answers of those that answer within the node's timeout."""
        answers = {}

        async def ask(peer: str) -> None:
            with suppress(HttpError, TimeoutError):
                async with asyncio.timeout(self.node.config.timeout):
                    answers[peer] = await self.node.ask(peer, path, {}, kind)

        await asyncio.gather(*map(ask, peers))
        return answers

    # The participant

    @route("POST", "/peer/jobs/{}")
    async def work(self, request: HttpRequest, work: str) -> object:
        """For nodes only: run statements, and leave their transaction open."""
        order = _from_peer(request).read(_PrepareOrder)
        if order.variant != self.identity.variant:
            raise HttpError(409, f"it runs {self.identity.variant}, not {order.variant}")
        if self._database is None:
            raise HttpError(409, "it has no database")
        if len(self._works) + self._working >= self.settings.max_transactions:
            raise HttpError(503, "too many transactions are open")
        self._working += 1
        try:
            connection, results = await self._database.work(order.statements)
        except DatabaseError as error:
            raise HttpError(503 if error.passing else 409, str(error)) from None
        finally:
            self._working -= 1
        self._works[work] = _LocalTransaction(connection)
        return {"log": self.identity.log, "results": results}

    @route("POST", "/peer/jobs/{}/end")
    async def end(self, request: HttpRequest, work: str) -> object:
        """For nodes only: roll a transaction back if it is open, and wait until it is finished."""
        _from_peer(request)
        if known := self._works.get(work):
            await self._roll_back(work)
            await known.finished.wait()
        return {"refusal": self._refusals.pop(work, None)}

    @route("POST", "/peer/pending")
    async def pending(self, request: HttpRequest) -> object:
        """For nodes only: the transactions that are open, undecided or prepared here."""
        _from_peer(request)
        # In this order, a transaction on its way from one to the next is not missed.
        works = [*self._works, *(one.work for one in self._undecided())]
        self.node.driver.disk.must_force = True  # A decision that was logged lazily must stay.
        self.node.driver.guarded(self.node.driver.commit)
        try:
            works += [one.work for one in await self._prepared()]
        except DatabaseError:
            return {"log": None, "pending": []}
        return {"log": self.identity.log, "pending": works}

    async def _roll_back(self, work: str) -> None:
        known = self._works.get(work)
        if known and known.connection and self._database:
            del self._works[work]
            connection = known.connection
            known.connection = None
            known.finished.set()
            await self._database.roll_back(connection)

    async def _settle(self, name: TransactionName) -> None:
        """Carry out the log's decision. Without a record, this node has never voted yes."""
        await self.node.has_entered.wait()  # An older copy of the folder may lack the record.
        self.node.driver.commit()
        work = self._works.get(name.work)
        stage = self.stages.get(name, {}).get("")
        if not self._database or (work and work.is_busy) or (stage and not stage.is_final):
            return
        if work and work.connection:
            await self._roll_back(name.work)
            return
        if work:
            work.is_busy = True
        with self._warning(partial(self._unfinished.__setitem__, name)):
            gid = name.gid(self.identity.log)
            await self._database.finish(gid, commit=stage is CommitStage.COMMITTED)
            self._unfinished.pop(name, None)
        if work := self._works.pop(name.work, None):
            work.finished.set()

    async def _prepared(self) -> list[TransactionName]:
        gids = await self._database.prepared() if self._database else []
        names = ((gid, TransactionName.of_gid(gid)) for gid in gids)
        return [name for gid, name in names if name and gid == name.gid(self.identity.log)]

    async def _sweep(self) -> None:
        """Finish what a crash of this node, its database or a coordinator has left behind."""
        while True:
            oldest = monotonic() - self.settings.request_seconds
            for work in [work for work, one in self._works.items() if one.began < oldest]:
                await self._roll_back(work)
            names = []
            with self._warning(partial(setattr, self, "_trouble")):
                names = await self._prepared()
                self._unfinished = {x: why for x, why in self._unfinished.items() if x in names}
                if self._database:
                    await self._database.require_usable()
                self._trouble = ""
            self._swept = monotonic()
            for name in names:
                if name.work not in self._works:
                    await self._settle(name)
            await asyncio.sleep(self.node.config.timeout)

    # Records

    async def _compare(self) -> None:
        """Forget the transactions that no node needs, and urge those that are stuck."""
        node = self.node
        while True:
            stuck = self._undecided()
            await asyncio.sleep(node.config.timeout * node.driver.random.uniform(1, 2))
            if not self.stages:
                continue
            decided = self.stages.keys() - self._undecided()
            answers = await self._ask_all(
                [node.name, *node.config.peers], "/peer/pending", _Pending
            )
            logs = {one["log"] for one in answers.values()}
            pending = {work for one in answers.values() for work in one["pending"]}
            for name in decided:
                if name.logs <= logs and name.work not in pending and self.forget(name):
                    del self.stages[name]
                    node.driver.events.add({"event": "Forget", "transaction": str(name)})
            for name in stuck & self._undecided():
                self.urge(name, answers)

    def _undecided(self) -> set[TransactionName]:
        stages = self.stages.items()
        return {name for name, parts in stages if not all(one.is_final for one in parts.values())}

    def _describe(self, part: str, _: object, effects: Sequence[object]) -> Iterator[Line]:
        for record in (one.record for one in effects if isinstance(one, Persist)):
            if noted := self._note(part, record):
                name, stage = noted
                if stage.is_final and not part and name.work in self._works:
                    self.node.driver.spawn(self._settle(name))
                votes = not part and self.identity.log in name.participants
                place = name.participants.index(self.identity.log) + 1 if votes else 0
                yield {"event": stage.value, "transaction": str(name), "participant": place}

    def _note(self, part: str, record: Any) -> tuple[TransactionName, CommitStage] | None:
        name = TransactionName.parse(record.transaction)
        stage = self.stage(record, self.node.name, part)
        if name is None or stage is None:
            return None
        self.stages.setdefault(name, {})[part] = stage
        return name, stage

    def _admits(self, message: Any) -> bool:
        """A node that has lost its log must not say that it has never heard of a transaction."""
        name = TransactionName.parse(message.transaction)
        return name is not None and self.identity.log in name.logs

    def _admit(self, database: str) -> None:
        """In another database, a prepared transaction would seem to be finished."""
        if self.identity.database is None:
            self._store(msgspec.structs.replace(self.identity, database=database))
            self.node.driver.guarded(self.node.driver.commit)
        elif self.identity.database != database:
            raise DatabaseError(f"{self.node.config.data} belongs to another database")

    def _store(self, identity: LogIdentity) -> None:
        self.identity = identity
        partition = LogPartition(self.node.driver.disk, OWN)
        partition.append("identity", msgspec.json.encode(identity), forced=True)

    def _refused(self, work: str, reason: str) -> None:
        self._refusals[work] = reason
        if len(self._refusals) > self.settings.max_transactions:  # Its coordinator may be gone.
            del self._refusals[next(iter(self._refusals))]

    @contextmanager
    def _warning(self, note: Callable[[str], None]) -> Iterator[None]:
        try:
            yield
        except DatabaseError as error:
            self.node.warn(f"database: {error}")
            note(str(error))


def _from_peer(request: HttpRequest) -> HttpRequest:
    if not request.forwarded:
        raise HttpError(403, "this route is for nodes; clients use /transactions")
    return request
