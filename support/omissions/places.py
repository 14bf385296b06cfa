"""The lines of source that results point at."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field


@dataclass(frozen=True)
class SourceLine:
    """A source location. Project files have relative paths. `text` is the line, if it is quoted."""

    file: str
    line: int
    text: str = field(default="", compare=False)


@dataclass(frozen=True)
class CodeLine:
    """A line of an implementation, with its function and its text. `file` is relative if it can.

    `callers` are the lines whose calls led there, innermost first. If no line is wrong but one is
    absent, this is the function's `def`, and `missing` says what it needs, such as "a check".
    """

    file: str
    line: int
    function: str
    text: str
    callers: tuple[CodeLine, ...] = ()
    missing: str = ""

    def __str__(self) -> str:
        return f"{self.file}:{self.line}, in {self.function}"

    @property
    def source_line(self) -> SourceLine:
        """The place and the text."""
        return SourceLine(self.file, self.line, self.text)

    @property
    def remark(self) -> str:
        """The text of the line, or the sentence on what its function lacks."""
        return f"{self.missing} may be missing in this function" if self.missing else self.text

    def described(self) -> Iterator[str]:
        """Yield a line with the place and the text, and one with the calls if there are any."""
        yield f"{self}: {self.remark}" if self.remark else str(self)
        if self.callers:
            yield f"  called from {', from '.join(map(str, self.callers))}"
