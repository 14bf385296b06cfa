"""Output targets: validated before the work starts, and written atomically.

A failed write is reported, but affects neither the other outputs nor the exit status.
"""

from __future__ import annotations

import functools
import json
import sys
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.api.folders import UnwritablePath, require_output
from quorate.support.errors import UsageError
from quorate.support.escaping import plain
from quorate.support.omissions import Omission, omission_keys
from quorate.support.outputs import forms, standard_stream, write_output
from quorate.support.passwords import without_passwords

from .interrupts import answered
from .observer import say
from .spec_errors import collecting_spec_errors, take_spec_errors
from .stages import erase
from .status import result_is_in, tolerating_closed_output

if TYPE_CHECKING:
    from quorate.api.results import Result


class OutputTarget:
    """The target of an option such as `--json`: None for none, `-` for stdout, else a file.

    Raises UsageError where it cannot be written, but only warns where that is `excused`. A file
    that is no earlier output of this `form` is never excused.
    """

    def __init__(
        self,
        target: str | None,
        option: str,
        form: forms.OutputForm,
        *,
        excused: type[UsageError] | tuple[()] = (),
    ) -> None:
        self._option = option
        self.wanted = target is not None
        self._form = form
        self.on_stdout = target == "-" or (
            target is not None and standard_stream(Path(target)) == 1
        )
        self._path = None if target is None or self.on_stdout else Path(target)
        if self._path is not None:
            require_output(self._path, form, f"{option} {target}", excused=excused)

    def write_text(self, text: str) -> bool:
        """Write the text. On failure, report the error and return False."""
        answered()
        if self.on_stdout:
            erase()
            with tolerating_closed_output():
                sys.stdout.write(plain(text) if sys.stdout.isatty() else without_passwords(text))
        elif self._path is not None:
            try:
                write_output(self._path, without_passwords(text), self._form)
            except OSError as error:
                say(f"error: {self._option} {self._path}: not written: {error.strerror}")
                return False
            result_is_in(str(self._path))
        return True


class JsonOutput(OutputTarget):
    """The target of `--json`."""

    def __init__(
        self, target: str | None, *, excused: type[UsageError] | tuple[()] = UnwritablePath
    ) -> None:
        super().__init__(target, "--json", forms.RESULT, excused=excused)

    def write(self, document: dict[str, Any], omissions: Iterable[Omission] = ()) -> bool:
        """Write the one object with its doubts and limits, as `write_text` does."""
        whole = document | take_spec_errors() | omission_keys(omissions)
        return self.write_text(json.dumps(whole, indent=2) + "\n")

    def write_result(self, result: Result[object]) -> None:
        """Write the object of a function's result, if it is wanted."""
        if self.wanted:
            self.write(result.document(), result.omissions)
        answered()


def with_spec_errors(command: Callable[..., None]) -> Callable[..., None]:
    """Make a command write its JSON object even if an error in the spec has left it no result."""

    @functools.wraps(command)
    def run(**given: Any) -> None:
        with collecting_spec_errors() as unwritten:
            try:
                command(**given)
            finally:
                if unwritten and given.get("json"):
                    JsonOutput(given["json"], excused=UsageError).write({"verdict": "error"})
                    with tolerating_closed_output():
                        sys.stdout.flush()

    return run
