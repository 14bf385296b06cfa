"""`quorate export`: an instance of a spec as a TLA+ module, traces in the forms of other tools."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Annotated

import typer

from quorate.api.functions.export import OF_TRACES, TLA, ExportReport, export
from quorate.api.results import Result
from quorate.support.escaping import plain

from ..terminal.detail import Verbosity, detailed
from ..terminal.options import (
    FlawOption,
    InstanceOption,
    PropertyOption,
    SetOption,
    parse_path,
    path_option,
    text_option,
)
from ..terminal.outputs import OutputTarget
from ..terminal.screen import present
from ..terminal.status import guarded, tolerating_closed_output

_TO_HELP = (
    "tla: a module and a configuration for TLC. mermaid: a sequence diagram. "
    "shiviz: a log with vector clocks. tlc: the format of TLC's -dumpTrace json."
)


@guarded(doing="exporting")
def command(
    what: Annotated[
        str, typer.Argument(metavar="MODEL|TRACE", help="A model for tla, a trace for the others.")
    ],
    to: Annotated[str, text_option("FORM", _TO_HELP)],
    instance: InstanceOption = None,
    set_: SetOption = None,
    flaw: FlawOption = None,
    property_: PropertyOption = None,
    out: Annotated[
        Path | None,
        path_option("PATH", "Folder for tla (default: .), else file (default: stdout)."),
    ] = None,
    model: Annotated[
        str | None, text_option("MODEL", "The trace's spec, for types; tlc needs it.", "--model")
    ] = None,
) -> Result[ExportReport]:
    """Write a model or a trace in another tool's format."""
    result = export(
        what if to == TLA else parse_path(what),
        set_,
        to=to,
        instance=instance,
        flaws=flaw,
        properties=property_,
        out=out,
        model=model,
    )
    report = result.evidence
    if result.omissions:  # Scripts read the names of the files from stdout.
        with detailed(Verbosity.FULL):  # It has no -v with which to ask for the limits.
            present(result, lambda _: (), sys.stderr, whole=True)
    if to == TLA:
        with tolerating_closed_output():
            sys.stdout.write(plain("".join(f"{path}\n" for path in report.files)))
    elif not report.files:
        OutputTarget("-", "--out", OF_TRACES[to]).write_text(report.text)
    return result
