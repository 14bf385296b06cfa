"""`quorate tlc`: takes the place of TLC in a script, or writes a launcher that does."""

from __future__ import annotations

import os
import shlex
from pathlib import Path
from typing import Annotated

import typer

from quorate.support.errors import UsageError
from quorate.support.files import write_whole
from quorate.support.launch import PROGRAM_SUFFIX
from quorate.support.results import Status

from ..terminal.options import path_option
from ..terminal.status import quit_with, tell
from .launcher import is_launcher, scripts

EPILOG = (
    "Exit status: as TLC's. 0 no error, 1 bad command line, 10 assumption or postcondition, "
    "11 deadlock, 12 invariant, 13 property, 14 Assert, 75 or 76 evaluation, 150 module, "
    "151 configuration, 255 not checked."
)


def command(
    arguments: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="ARGUMENTS",
            help="Those of TLC, such as -config Small.cfg -workers auto Spec.tla, or of java.",
        ),
    ] = None,
    launcher: Annotated[
        Path | None, path_option("DIR", "Write DIR/bin/java, for the editor and for scripts.")
    ] = None,
) -> None:
    """Check a TLA+ module with TLC's arguments, output and exit statuses."""
    if launcher is None:
        from .tools import run_tool

        quit_with(run_tool(arguments or []))
    if arguments:
        raise UsageError("--launcher takes a folder, and no other argument")
    _write_launcher(Path(os.path.abspath(launcher)))
    quit_with(Status.HOLDS)


def _write_launcher(home: Path) -> None:
    programs = {home / "bin" / name: text for name, text in scripts().items()}
    for path in programs:
        if os.path.lexists(path) and not is_launcher(str(path)):
            raise UsageError(f"{path} exists, and is no launcher of Quorate's: name another folder")
    try:
        (home / "bin").mkdir(parents=True, exist_ok=True)
        for path, text in programs.items():
            write_whole(path, text)
            path.chmod(0o755)
    except OSError as error:
        raise UsageError(f"cannot write to {home}: {error.strerror}") from None
    tell(f"wrote {', '.join(path.name for path in programs)} to {home / 'bin'}")
    tell(f"For VS Code, set tlaplus.java.home to {home}")
    if PROGRAM_SUFFIX:
        tell(f"For a script, put {home / 'bin'} first on the PATH")
    else:
        tell(f'For a script, run: export PATH={shlex.quote(str(home / "bin"))}:"$PATH"')
