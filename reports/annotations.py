"""Findings as GitHub Actions annotations."""

from __future__ import annotations

import contextlib
import os
import secrets
from collections.abc import Iterable, Iterator
from typing import IO

from ..support.escaping import plain
from .findings import ReportedFinding, findings
from .judged import Judged
from .repository import from_root, shown


def in_github() -> bool:
    """Return True when running in GitHub Actions."""
    return os.environ.get("GITHUB_ACTIONS") == "true"


@contextlib.contextmanager
def without_commands(stream: IO[str]) -> Iterator[None]:
    """Stop GitHub Actions from interpreting output inside the block as workflow commands."""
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
    """Escape the characters that would end a workflow command or one of its values."""
    return "".join(f"%{ord(c):02X}" if c in f"%\n{more}" else c for c in plain(text))
