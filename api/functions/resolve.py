"""The function behind `quorate resolve`."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from quorate.reports.json_objects import as_json
from quorate.support.plurals import counted
from quorate.support.results import CommandResult, Status, gravest

from .. import arguments
from ..arguments import PathLike
from ..calls import api_function
from ..extras import needing_the_runtime
from ..observer import doing
from ..progress import ProgressCallback
from ..results import Result

if TYPE_CHECKING:
    from quorate.runtime.postgres.resolve import InDoubtTransaction


@dataclass(frozen=True)
class ResolutionReport:
    """The prepared transactions with their outcomes. After a `dry_run`, all are still prepared."""

    transactions: list[InDoubtTransaction]
    dry_run: bool


class ResolvedTransactions(Result[ResolutionReport]):
    """The result of `resolve`."""

    def _document(self) -> dict[str, Any]:
        report = self.evidence
        return {"dry_run": report.dry_run, "transactions": as_json(report.transactions)}


@api_function
def resolve(
    databases: Iterable[str],
    *,
    data: Iterable[PathLike] | PathLike | None = None,
    dry_run: bool = False,
    progress: ProgressCallback | None = None,
) -> Result[ResolutionReport]:
    """Commit or roll back prepared transactions, as `quorate resolve` does.

    `databases` are PostgreSQL connection strings, and `data` the folders of stopped nodes.
    """
    addresses = arguments.names_of("databases", databases)
    if not addresses:
        raise arguments.refusal("databases", databases, "one or more connection strings")
    folders = [arguments.path_of("data", folder) for folder in arguments.one_or_many(data)]
    with needing_the_runtime("postgres"), doing("resolving the transactions"):
        from quorate.runtime.postgres.resolve import resolve as finish_prepared

        # With a factory, the thread keeps the event loop that its owner has set.
        with asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner:
            found = runner.run(finish_prepared(addresses, folders, dry_run=dry_run))
    statuses = [transaction.outcome.status for transaction in found]
    resolved = statuses.count(Status.HOLDS)
    done = "can be resolved" if dry_run else "resolved"
    verdict = CommandResult(
        status=gravest(statuses),
        outcome=counted(len(found), "prepared transaction"),
        reason=f"{resolved} {done}, {len(found) - resolved} left",
        evidence=ResolutionReport(found, dry_run),
        covered=counted(len(addresses), "database"),
    )
    return ResolvedTransactions.of(verdict)
