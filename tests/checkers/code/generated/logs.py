"""Lets a server log the lines that it runs and the states that it reaches, and reads that log.

The log is a file that all forks append to. It is opened on import and written by built-in functions
alone, so it adds no line to the code's work, and no point at which the code could be crashed.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace

from .designs import COUNT, Design
from .search import predicate_of
from .servers import END_OF_STEP

LOG = Path("server.log")

_HEAD = f"""\
import functools
import os

log_file = open(os.path.join(os.path.dirname(__file__), "{LOG}"), "a", buffering=1)
log = functools.cache(functools.partial(print, file=log_file, sep=";"))
"""
_IN_METHOD = " " * 8


def with_logging(text: str, design: Design) -> str:
    """A server's text, for the top of a file, that logs the variables of `design`."""
    values = ", ".join(f"self.{name}" for name in (COUNT, *design.sets))
    lines = (_HEAD + text.replace(END_OF_STEP, f"log({values})")).splitlines()
    return "".join(f"{_logging(line, number)}\n" for number, line in enumerate(lines, 1))


def _logging(line: str, number: int) -> str:
    if not line.startswith(_IN_METHOD):
        return line
    if line.endswith(":"):
        return re.sub(r"^ +(if|while|async with) ", rf"\g<0>log({number}) or ", line)
    return re.sub(r"^ +", rf"\g<0>log({number}); ", line)


def logging_lines(text: str) -> set[int]:
    """The lines that log their number when they run."""
    return set(map(int, re.findall(r"\blog\((\d+)\)", text)))


@dataclass(frozen=True)
class Log:
    lines: frozenset[int]
    violations: dict[str, dict]
    """Each claim that was false after a step, with such a state."""


def read_log(design: Design) -> Log:
    entries = set(LOG.read_text(encoding="utf-8").splitlines())
    lines = set(filter(str.isdigit, entries))
    violations = {}
    for entry in sorted(entries - lines):
        violations |= _broken(design, entry)
    return Log(frozenset(map(int, lines)), violations)


def _broken(design: Design, entry: str) -> dict[str, dict]:
    count, *texts = entry.replace("frozenset", "").split(";")
    sets = [set(re.findall(r"\w+", text)) for text in texts]
    values = {COUNT: int(count), **dict(zip(design.sets, sets, strict=True))}
    state = SimpleNamespace(**values)
    items = set().union(*sets)
    if len(items) < len(design.items):
        items.add("an item that is in no set")
    return {
        claim.name: values
        for claim in design.claims
        if not all(predicate_of(claim.condition)(state, item) for item in items)
    }
