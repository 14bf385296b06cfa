"""`quorate resolve`: finishes the transactions that crashed nodes have left prepared."""

from __future__ import annotations

import asyncio
from dataclasses import asdict
from pathlib import Path
from typing import Annotated

import typer

from ...support.plurals import counted
from ...support.results import Status
from ..running.serving import needing_the_runtime
from ..terminal.options import JsonOption, path_option, text_option
from ..terminal.outputs import JsonOutput
from ..terminal.screen import show, verdict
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
) -> Status:
    """Commit or roll back prepared transactions, where the nodes' logs determine the outcome."""
    output = JsonOutput(json)
    with needing_the_runtime("postgres"):
        from ...runtime.postgres.resolve import Resolution, resolve

        found = asyncio.run(resolve(database, data or (), dry_run=dry_run))
    outcomes = [one.outcome for one in found]
    left = outcomes.count(Resolution.IN_DOUBT) + outcomes.count(Resolution.CONTRADICTION)
    status = Status.INCONCLUSIVE if left else Status.HOLDS
    status = Status.VIOLATED if Resolution.CONTRADICTION in outcomes else status
    if not output.on_stdout:
        done = f"{len(found) - left} {'can be ' * dry_run}resolved, {left} left"
        each = [f"database {x.database}  {x.gid}\n  {x.outcome.value}: {x.reason}" for x in found]
        first = verdict(counted(len(found), "prepared transaction"), status, done)
        show([first, *each], whole=True)  # a second run could not show the rest
    listed = [asdict(one) | {"outcome": one.outcome.value} for one in found]
    output.write({"dry_run": dry_run, "transactions": listed})
    return status
