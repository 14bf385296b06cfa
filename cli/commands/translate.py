"""`quorate translate`: writes the translation of a PlusCal algorithm into its module."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Annotated

import typer

from quorate.api.functions.translate import TranslationReport, translate
from quorate.support.results import CommandResult

from ..terminal.options import JsonOption, text_option
from ..terminal.outputs import JsonOutput
from ..terminal.screen import show
from ..terminal.status import guarded

EPILOG = "Exit status: 0 the translation is current, 2 an error, which leaves the file as it was."


@guarded()
def command(
    module: Annotated[Path, typer.Argument(metavar="FILE", help="A module with an algorithm.")],
    options: Annotated[
        str | None, text_option("WORDS", "Options of PlusCal, such as 'wf label'.")
    ] = None,
    json: JsonOption = None,
) -> CommandResult[TranslationReport]:
    """Write the translation of a PlusCal algorithm into its module. The former is kept as .old."""
    output = JsonOutput(json)
    return show(translate(module, options=options or ()), output, _details, whole=True)


def _details(report: TranslationReport) -> Iterator[str]:
    for name, line in report.added_labels:
        yield f"added the label {name} in line {line}"
