"""Source locations for reports."""

from __future__ import annotations

import linecache
import re
from pathlib import Path
from types import CodeType

from ...language.base.source_maps import original_line
from ...language.declare.parts import written_in
from ...reports.judged import SourceLine
from ...support.files import from_here

_NAME = re.compile(r"""\s*name\s*=\s*["']([^"']*)["']""")


def place_of(code: CodeType) -> SourceLine:
    """The line that begins a function, without its decorators."""
    lines = linecache.getlines(code.co_filename)
    line = code.co_firstlineno
    while line < len(lines) and not lines[line - 1].lstrip().startswith(("def ", "async def ")):
        line += 1
    file, line = original_line(code.co_filename, line)
    return SourceLine(relative(written_in(file)), line)


def relative(file: str) -> str:
    """Make a project file's path relative to the current folder; leave other paths unchanged."""
    return from_here(file)


def entry_in(manifest: Path, family: str, name: str) -> SourceLine:
    """The line of a manifest that names an entry, or line 1 if it is not found."""
    table, file = "", relative(str(manifest.absolute()))
    for number, line in enumerate(linecache.getlines(str(manifest)), start=1):
        if line.lstrip().startswith("["):
            table = line.strip().strip("[]").strip()
        found = _NAME.match(line)
        if table == family and found is not None and found[1] == name:
            return SourceLine(file, number)
    return SourceLine(file, 1)
