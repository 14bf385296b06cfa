"""Shows what the code has printed and logged in a failing run."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from quorate.traces.display.fitting import Line, clipped

from ..terminal.detail import is_verbose
from ..terminal.screen import window

_LINES = 8  # at the end, so that the run still fits on the screen


def output_section(printed: Sequence[str], indent: str = "") -> Iterator[Line]:
    """The output under a heading, if there is any. Without `-v`, only its end is shown."""
    shown = printed if is_verbose() else printed[-_LINES:]
    if shown:
        part = "the end of what" if len(shown) < len(printed) else "what"
        yield f"{indent}{part} the code printed in this run"
    for line in shown:
        quoted = f"{indent}  | {line}"
        yield quoted if is_verbose() else clipped(quoted, window().width)
