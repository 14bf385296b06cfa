"""`quorate init`: write a small project that works."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Annotated

import typer
from rich.text import Text

from ...api.catalog.schema import schema_text
from ...support.errors import UsageError
from ...support.results import CommandResult, Status
from ...traces.display.fitting import Line
from ..scaffolding.project import ProjectScaffold, plan_scaffold, write
from ..terminal.options import path_argument
from ..terminal.screen import heading, present
from ..terminal.status import guarded, tell

_NEXT = """\
  quorate check election                      the design holds
  quorate check election --flaw forgetful     a lost vote gives two leaders
  quorate conform election                    the code does what the spec does
  quorate explore election                    take the steps in a browser\
"""
_MISTAKES = """\
  In specs/election.py, delete the `require` of `stand`. `check` finds it.
  In specs/server.py, delete the line with `await self.save`. `conform` finds it.
  With --watch, each runs again when you save.\
"""


@guarded()
def command(
    folder: Annotated[
        Path | None, path_argument("[FOLDER]", "A new or existing folder. Default: this one.")
    ] = None,
    schema: Annotated[
        bool, typer.Option("--schema", help="Only print the JSON schema of manifests.")
    ] = False,
) -> CommandResult[object]:
    """Write a small project: spec, asyncio code, adapter, manifest, test and workflow."""
    if schema:
        if folder is not None:
            raise UsageError("--schema prints the schema, and takes no folder")
        tell(schema_text(), nl=False)
        return CommandResult(Status.HOLDS, "printed", "the schema of manifests", None)
    plan = plan_scaffold(folder or Path())
    write(plan)
    into = "" if plan.folder.samefile(".") else f" into {plan.folder}"
    result = CommandResult(Status.HOLDS, f"Wrote an example{into}:", "", plan)
    present(result, _details, whole=True)
    return result


def _details(plan: ProjectScaffold) -> Iterator[Line]:
    yield from (f"  {file.name:<31}{file.about}" for file in plan.files)
    yield from (Text(f"Note: {note}.", "yellow") for note in plan.notes)
    yield heading("Try:")
    if not plan.folder.samefile("."):
        here = "./" if str(plan.folder).startswith("-") else ""
        yield Text(f"  cd {here}{shlex.quote(str(plan.folder))}", no_wrap=True)
    yield from (_NEXT, heading("Then plant a mistake:"), _MISTAKES)
