"""Checks before the work starts that its files can be written."""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

from quorate.support.errors import UsageError
from quorate.support.outputs import require_replaceable, write_output
from quorate.support.outputs.forms import OutputForm
from quorate.support.passwords import without_passwords

from .observer import notify

DEFAULT_TRACE_DIR = Path("quorate-traces")


class UnwritablePath(UsageError):
    """A location that cannot be written. Fatal only if it is the command's sole output."""


@contextlib.contextmanager
def as_warnings(of: type[UsageError] | tuple[()] = UnwritablePath) -> Iterator[None]:
    """Turn errors of the given type into warnings."""
    try:
        yield
    except of as error:
        notify(f"warning: {error}")


def require_trace_dir(folder: Path | None) -> None:
    """Validate `--trace-dir` before the work starts. An unwritable folder only gets a warning."""
    if folder is not None:
        with as_warnings():
            require_writable(folder, f"--trace-dir {folder}", create=True)


def require_writable(folder: Path, what: str, *, create: bool = False) -> None:
    """Raise UsageError for a path that is not a folder, UnwritablePath for one that takes no files.

    With `create`, the nearest existing parent is tested.
    """
    there = folder.absolute()
    while create and not there.exists():
        there = there.parent
    if not there.is_dir():
        problem = "is not a folder" if there.exists() else "does not exist"
        raise UsageError(f"{what}: {there} {problem}")
    try:
        with tempfile.NamedTemporaryFile(dir=there, prefix=".quorate-"):
            pass
    except OSError as error:
        raise UnwritablePath(f"{what}: cannot write in {there}: {error.strerror}") from None


def _require_file(path: Path, what: str) -> None:
    """Raise UsageError for a path that cannot be a file, UnwritablePath for a protected one."""
    if path.is_dir():
        raise UsageError(f"{what}: is a folder")
    if path.is_file() or not path.exists():  # else a device, or a pipe
        require_writable(path.parent, what)
    if path.exists() and not os.access(path, os.W_OK):
        raise UnwritablePath(f"{what}: the file is not writable")


def require_output(
    path: Path, form: OutputForm, what: str, *, excused: type[UsageError] | tuple[()] = ()
) -> None:
    """Raise UsageError for a file that must stay, and unless that is `excused`, for a bad path."""
    require_replaceable(path, form, what)
    with as_warnings(excused):
        _require_file(path, what)


def write_or_note(path: Path, text: str, form: OutputForm, option: str) -> bool:
    """Write the file of an option and return True. A failure is only noted, to keep the verdict."""
    try:
        write_output(path, without_passwords(text), form)
    except OSError as error:
        notify(f"error: {option} {path}: not written: {error.strerror}")
        return False
    return True
