"""`quorate init`: write a small project that works."""

from __future__ import annotations

import shlex
from pathlib import Path
from typing import Annotated

import typer

from ...support.errors import UsageError
from ...support.results import Status
from ..catalog.schema import schema_text
from ..scaffolding.project import plan_scaffold, write
from ..terminal.options import path_argument
from ..terminal.status import guarded, tell

_NEXT = """\
  quorate check election                      the design holds
  quorate check election --flaw forgetful     without a disk: two leaders
  quorate conform election                    the code does what the spec does
  quorate explore election                    take the steps in a browser
"""
_MISTAKES = """\
  In specs/election.py, delete the `require` of `stand`. `check` finds it.
  In specs/server.py, delete the line with `await self.save`. `conform` does.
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
) -> Status:
    """Write a small project: spec, asyncio code, adapter, manifest, test and workflow."""
    if schema:
        if folder is not None:
            raise UsageError("--schema prints the schema, and takes no folder")
        tell(schema_text(), nl=False)
        return Status.HOLDS
    plan = plan_scaffold(folder or Path())
    write(plan)
    here = plan.folder.samefile(".")
    tell(f"Wrote an example{'' if here else f' into {plan.folder}'}:", bold=True)
    for one in plan.files:
        tell(f"  {one.name:<31}{one.about}")
    for note in plan.notes:
        tell(f"Note: {note}.", fg="yellow")
    tell("\nTry:", bold=True)
    if not here:
        dashed = str(plan.folder).startswith("-")
        tell(f"  cd {'./' * dashed}{shlex.quote(str(plan.folder))}")
    tell(_NEXT)
    tell("Then plant a mistake:", bold=True)
    tell(_MISTAKES)
    return Status.HOLDS
