"""Finishes the prepared transactions whose outcome the logs of stopped nodes determine."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from itertools import starmap
from pathlib import Path

import msgspec

from quorate.support.results import Status, VerdictEnum

from ..contract import ProtocolError
from ..node.config import ConfigError
from ..node.disk import entries_by_core, require_latest
from ..node.marks import stored_bar
from ..node.service import NodeService, built_in, find
from ..storage import FileLog, StorageError
from .database import DatabaseError, PostgresDatabase
from .records import OWN, CommitStage, LogIdentity, TransactionName
from .transactions import TransactionService

_SECONDS = 30.0


class InDoubtOutcome(VerdictEnum):
    """The fate of a prepared transaction. After the last two it stays prepared."""

    COMMIT = "commit", Status.HOLDS
    ABORT = "abort", Status.HOLDS
    IN_DOUBT = "in doubt", Status.INCONCLUSIVE
    CONTRADICTION = "contradiction", Status.VIOLATED


@dataclass(frozen=True)
class InDoubtTransaction:
    """A prepared transaction of the `database`-th database, counted from 1."""

    database: int
    gid: str
    outcome: InDoubtOutcome
    reason: str


@dataclass(frozen=True)
class TransactionLog:
    """The stage of each transaction in a node's log, by the part of the core."""

    identity: LogIdentity
    stages: Mapping[str, Mapping[str, CommitStage]]

    def stage(self, part: str, name: TransactionName) -> CommitStage | None:
        """The stage at one core."""
        return self.stages.get(part, {}).get(str(name))


async def resolve(
    addresses: Sequence[str], folders: Sequence[Path], *, dry_run: bool = False
) -> list[InDoubtTransaction]:
    """Judge and finish the prepared transactions of some databases. Raises ConfigError.

    The logs stay locked meanwhile, so their nodes cannot start. They are not changed: a node that
    starts later comes to the same outcomes.
    """
    with ExitStack() as locks:
        files = {one: _opened(one, locks) for one in dict.fromkeys(map(Path.resolve, folders))}
        logs: dict[str, TransactionLog] = {}
        for log in starmap(_read, files.items()):
            if logs.setdefault(log.identity.log, log) is not log:
                raise ConfigError(f"two folders hold the log of {log.identity.node}")
        require_latest(files)
        databases: list[PostgresDatabase] = []
        found = []
        number = 0
        try:
            for number, address in enumerate(addresses, 1):
                databases.append(PostgresDatabase(address, _SECONDS, _SECONDS))
                names = {gid: TransactionName.of_gid(gid) for gid in await databases[-1].prepared()}
                judged = ((gid, *judge(name, logs)) for gid, name in names.items() if name)
                found += [InDoubtTransaction(number, *one) for one in judged]
            if not dry_run:
                await _finish(found, databases)
        except DatabaseError as error:
            raise ConfigError(f"database {number}: {error}") from None
        finally:
            for database in databases:
                await database.close()
    return found


async def _finish(
    found: Sequence[InDoubtTransaction], databases: Sequence[PostgresDatabase]
) -> None:
    """Carry out the decisions. One that a database refuses does not hold up the others."""
    decided = [one for one in found if one.outcome.status is Status.HOLDS]
    refused = []
    for one in decided:
        commit = one.outcome is InDoubtOutcome.COMMIT
        try:
            await databases[one.database - 1].finish(one.gid, commit=commit)
        except DatabaseError as error:
            refused.append(
                f"database {one.database}: cannot {one.outcome.value} {one.gid}: {error}"
            )
    if refused:
        done = len(decided) - len(refused)
        raise ConfigError(f"{refused[0]}; {done} resolved, {len(found) - done} left")


def judge(name: TransactionName, logs: Mapping[str, TransactionLog]) -> tuple[InDoubtOutcome, str]:
    """The outcome of a transaction that is still prepared somewhere, and the reason.

    No node forgets a commit while it is prepared anywhere, so a missing record was never written.
    """
    own = [logs[one] for one in sorted(name.logs) if one in logs]
    nodes = {log.stage(part, name): log.identity.node for log in own for part in log.stages}
    if CommitStage.COMMITTED in nodes and CommitStage.ABORTED in nodes:
        committed = nodes[CommitStage.COMMITTED]
        aborted = nodes[CommitStage.ABORTED]
        return InDoubtOutcome.CONTRADICTION, f"{committed} has committed, and {aborted} has aborted"
    if CommitStage.COMMITTED in nodes:
        return InDoubtOutcome.COMMIT, f"{nodes[CommitStage.COMMITTED]} has logged the commit"
    if CommitStage.ABORTED in nodes:
        return InDoubtOutcome.ABORT, f"{nodes[CommitStage.ABORTED]} has logged the abort"
    for log in own:
        me = log.identity
        if me.log in name.participants and log.stage("", name) is None:
            return InDoubtOutcome.ABORT, f"{me.node} has not voted"
        is_prepared = log.stage(me.coordinator, name) is CommitStage.PREPARED
        if me.log == name.coordinator and not is_prepared:
            return InDoubtOutcome.ABORT, f"the coordinator {me.node} has not begun to commit"
    if missing := sorted(name.logs - logs.keys()):
        said = [one + " (the coordinator's)" * (one == name.coordinator) for one in missing]
        return InDoubtOutcome.IN_DOUBT, f"the outcome may be in the log {' or '.join(said)}"
    return InDoubtOutcome.IN_DOUBT, "no node has decided yet: start them, and they will"


def _opened(folder: Path, locks: ExitStack) -> FileLog:
    if not (folder / "log").is_file():
        raise ConfigError(f"{folder} is not the data folder of a node")
    try:
        return locks.enter_context(FileLog(folder / "log"))
    except StorageError as error:
        raise ConfigError(str(error)) from None


def _read(folder: Path, log: FileLog) -> TransactionLog:
    try:
        if reason := stored_bar(log.entries()):
            raise ConfigError(f"{folder}: {reason}. Leave this folder out")
        parts = entries_by_core(log)
        if OWN not in parts:
            raise ConfigError(f"{folder} is not the data folder of a commit protocol")
        identity = msgspec.json.decode(parts.pop(OWN)[-1][1], type=LogIdentity)
        kind = find(identity.protocol) if identity.protocol in built_in() else NodeService
        if identity.version != 1 or not issubclass(kind, TransactionService):
            raise ConfigError(f"cannot read the log of {identity.protocol} in {folder}")
        codec = kind.codec(identity.variant)
        stages = dict[str, dict[str, CommitStage]]()
        for part, entries in parts.items():
            for key, entry in entries:
                if stage := kind.stage(codec.from_entry(key, entry), identity.node, part):
                    stages.setdefault(part, {})[key] = stage
    except (StorageError, ProtocolError, msgspec.DecodeError) as error:
        raise ConfigError(str(error)) from None
    return TransactionLog(identity, stages)
