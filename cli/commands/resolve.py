"""`quorate resolve`: finishes the transactions that crashed nodes have left prepared."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Annotated

import typer

from ...reports.json_objects import as_json
from ...support.plurals import counted
from ...support.results import CommandResult, Status, gravest
from ..terminal.options import JsonOption, path_option, text_option
from ..terminal.outputs import JsonOutput
from ..terminal.screen import publish
from ..terminal.serving import needing_the_runtime
from ..terminal.status import guarded

EPILOG = "Exit status: 0 none is left in doubt, 1 logs contradict each other, 3 some are in doubt."


@guarded()
def command(
    database: Annotated[list[str], text_option("ADDRESS", "A PostgreSQL connection string.")],
    data: Annotated[
        list[Path] | None, path_option("DIR", "The data folder of a node that is not running.")
    ] = None,
    dry_run: Annotated[
        bool, typer.Option("--dry-run", help="Show the outcomes, and change nothing.")
    ] = False,
    json: JsonOption = None,
) -> CommandResult[object]:
    """Commit or roll back prepared transactions, where the nodes' logs determine the outcome."""
    output = JsonOutput(json)
    with needing_the_runtime("postgres"):
        from ...runtime.postgres.resolve import resolve

        found = asyncio.run(resolve(database, data or (), dry_run=dry_run))
    statuses = [one.outcome.status for one in found]
    resolved = statuses.count(Status.HOLDS)
    done = f"{resolved} {'can be ' * dry_run}resolved, {len(found) - resolved} left"
    outcome, covered = (
        counted(len(found), "prepared transaction"),
        counted(len(database), "database"),
    )
    return publish(
        CommandResult(gravest(statuses), outcome, done, found, covered),
        output,
        lambda every: (
            f"database {x.database}  {x.gid}\n  {x.outcome.value}: {x.reason}" for x in every
        ),
        lambda every: {"dry_run": dry_run, "transactions": as_json(every)},
        whole=True,  # a second run could not show the rest
    )
