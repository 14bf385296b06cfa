"""The end of a program's error output, and the quoting of a program's text."""

from __future__ import annotations

import re
import signal

from quorate.support.errors import abridged
from quorate.support.escaping import plain

_KEPT_BYTES = 1 << 16
_SHOWN_LINES = 20
_LONGEST_LINE = 400
_CAUSE = re.compile(
    r"^(panic: |fatal error: |Exception in thread |Caused by: |WARNING: DATA RACE|"
    r"[\w.]*(Error|Exception)\b( \[\w+\])?(:|$))"
    r"|\bpanicked at |\bAssertion .* failed"
)
"""The line with which the runtimes of common languages name the error that ends a program."""
_THREAD_ID = re.compile(r" \(\d+\)(?= panicked at )")


def quoted(text: str | bytes) -> str:
    """A program's text as one short line without control characters."""
    if isinstance(text, bytes):
        text = text.decode(errors="replace")
    return plain(abridged(text.rstrip(), _LONGEST_LINE).replace("\n", " "))


def quoted_lines(text: str) -> str:
    """The first lines of a program's text, each of them quoted."""
    lines = text.strip().split("\n", _SHOWN_LINES)[:_SHOWN_LINES]
    return "\n".join(map(quoted, lines))


def ending(status: int) -> str:
    """Describe how a process has ended."""
    if status >= 0:
        return f"has ended with status {status}"
    return f"was ended by signal {-status} ({signal.strsignal(-status)})"


class ErrorOutput:
    """The last bytes that a program has written to its standard error."""

    def __init__(self) -> None:
        self.size = 0
        """The number of all bytes so far."""
        self._kept = bytearray()

    def add(self, written: bytes) -> None:
        """Take more output, and forget the oldest."""
        self.size += len(written)
        self._kept += written
        del self._kept[:-_KEPT_BYTES]

    def last_lines(self, heading: str) -> list[str]:
        """The end of the output under a heading, indented for a message."""
        lines = self.lines(since=0)[-_SHOWN_LINES:]
        if not lines:
            return [f"  {heading}: none"]
        return [f"  {heading}:", *(f"    {line}" for line in lines)]

    def panic(self, since: int, status: int) -> str:
        """Name the error that has ended the program, from the output after `since` bytes."""
        lines = self.lines(since)
        summary = f"the program {ending(status)}"
        for index in reversed(range(len(lines))):
            if _CAUSE.search(lines[index]):
                cause = _THREAD_ID.sub("", lines.pop(index))
                first = max(0, min(index, len(lines) - _SHOWN_LINES))
                return "\n".join([cause, *lines[first : first + _SHOWN_LINES], summary])
        return "\n".join([summary, *lines[-_SHOWN_LINES:]])

    def lines(self, since: int) -> list[str]:
        """The lines after so many bytes, as far as they are kept."""
        first = max(0, len(self._kept) - (self.size - since))
        return [quoted(line) for line in bytes(self._kept[first:]).split(b"\n") if line.strip()]
