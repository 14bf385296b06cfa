"""Source locations for reports."""

from __future__ import annotations

import contextlib
import linecache
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from types import CodeType

from quorate.language.base.source_maps import original_line, written_in
from quorate.language.base.sources import class_file
from quorate.language.declare.declarations import mark_of
from quorate.support.annotations import annotations_of
from quorate.support.files import from_here, lines_of, read_text
from quorate.support.omissions import Omission, SourceLine
from quorate.traces.display.glossary import class_source

from .model import Model

_NAME = re.compile(r"""\s*name\s*=\s*["']([^"']*)["']""")


def place_of(code: CodeType) -> SourceLine:
    """The line that begins a function, without its decorators."""
    lines = linecache.getlines(code.co_filename)
    line = code.co_firstlineno
    while line < len(lines) and not lines[line - 1].lstrip().startswith(("def ", "async def ")):
        line += 1
    file, line = original_line(code.co_filename, line)
    return SourceLine(from_here(written_in(file)), line)


def entry_in(manifest: Path, family: str, name: str) -> SourceLine:
    """The line of a manifest that names an entry, or line 1 if it is not found."""
    table = ""
    file = from_here(str(manifest.absolute()))
    lines = []
    with contextlib.suppress(OSError, UnicodeDecodeError):
        lines = lines_of(read_text(manifest))
    for number, line in enumerate(lines, start=1):
        if line.lstrip().startswith("["):
            table = line.strip().strip("[]").strip()
        found = _NAME.match(line)
        if table == family and found is not None and found[1] == name:
            return SourceLine(file, number)
    return SourceLine(file, 1)


def actions(model: Model) -> Mapping[str, SourceLine]:
    """The source line of each action."""
    return model.action_places


def actions_in(classes: Sequence[type]) -> Mapping[str, SourceLine]:
    """The source line of each action of some classes, of which the earlier ones override."""
    found = {}
    for owner in reversed(classes):
        for name, function in vars(owner).items():
            mark = mark_of(function)
            if mark is not None and mark.role == "action":
                found[name] = place_of(function.__code__)
    return found


def located(model: Model, omissions: Iterable[Omission]) -> tuple[Omission, ...]:
    """Give each doubt the line of the action, property or variable that is its subject."""
    steps = actions(model)

    def place(subject: str) -> SourceLine | None:
        if subject in model.properties:
            return model.place_of(subject)
        name = re.split(r"\W", subject)[0] if " " not in subject else ""  # `send(to)`, `log[s1]`
        return steps.get(name) or model.declaration_of(name)

    return tuple(
        replace(omission, place=place(omission.subject)) if omission.is_doubt else omission
        for omission in omissions
    )


def declaration_in(spec: type, variable: str) -> SourceLine | None:
    """The line that annotates a variable in a spec's class, or in one of its bases."""
    for owner in spec.__mro__:
        if variable not in annotations_of(owner):
            continue
        with contextlib.suppress(OSError, TypeError, StopIteration):  # a class without source
            lines, first = class_source(owner)
            at = next(n for n, line in enumerate(lines) if line.lstrip().startswith(f"{variable}:"))
            return SourceLine(from_here(class_file(owner)), first + at)
    return None
