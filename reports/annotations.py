"""Findings beside the lines that they are about, as GitHub shows them in a pull request."""

from __future__ import annotations

import contextlib
import os
import secrets
from collections.abc import Iterable, Iterator
from typing import IO

from ..language.plain import plain
from .findings import ReportedFinding, findings
from .judged import Judged
from .repository import from_root, shown


def in_github() -> bool:
    """Whether this is a step of a job of GitHub Actions."""
    return os.environ.get("GITHUB_ACTIONS") == "true"


@contextlib.contextmanager
def without_commands(stream: IO[str]) -> Iterator[None]:
    """What is printed within is text, though a line of it look like a command to the job."""
    if not in_github():
        yield
        return
    token = secrets.token_hex(16)
    stream.write(f"::stop-commands::{token}\n")
    yield
    stream.write(f"::{token}::\n")


def workflow_commands(judged: Iterable[Judged]) -> str:
    """A line for each finding: GitHub Actions reads them from what a step prints."""
    return "".join(f"{line}\n" for line in map(_command, findings(judged)))


def _command(finding: ReportedFinding) -> str:
    facts = {"title": finding.title}
    place = shown(finding.places)
    if place is not None:
        inside = from_root(place) or place
        facts = {"file": inside.file, "line": str(inside.line), **facts}
    told = ",".join(f"{name}={_escaped(value, ':,')}" for name, value in facts.items())
    lines = [finding.text, *([f"check again: {finding.command}"] if finding.command else [])]
    return f"::{'warning' if finding.open else 'error'} {told}::{_escaped(chr(10).join(lines))}"


def _escaped(text: str, more: str = "") -> str:
    """Text in which nothing ends a command, or a value of it."""
    return "".join(f"%{ord(c):02X}" if c in f"%\n{more}" else c for c in plain(text))
