"""`quorate resolve`: finishes the transactions that crashed nodes have left prepared."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Annotated

import typer

from quorate.api.functions.resolve import ResolutionReport, resolve
from quorate.support.results import CommandResult

from ..terminal.options import JsonOption, path_option, text_option
from ..terminal.outputs import JsonOutput
from ..terminal.screen import show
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
) -> CommandResult[ResolutionReport]:
    """Commit or roll back prepared transactions, where the nodes' logs determine the outcome."""
    output = JsonOutput(json)
    result = resolve(database, data=data, dry_run=dry_run)
    return show(result, output, _details, whole=True)  # a second run could not show the rest


def _details(report: ResolutionReport) -> Iterator[str]:
    for transaction in report.transactions:
        yield f"database {transaction.database}  {transaction.gid}"
        yield f"  {transaction.outcome.value}: {transaction.reason}"
