"""Findings and doubts as GitHub Actions annotations."""

from __future__ import annotations

import contextlib
import os
import secrets
from collections.abc import Iterator, Sequence
from typing import IO

from quorate.support.escaping import plain
from quorate.support.omissions import SourceLine, limit_lines
from quorate.support.omissions.lists import doubt_text

from .changes import promise_sentences
from .contents import ChangeReview
from .doubts import omissions_of, placed_doubts, unneeded_lines
from .findings import findings
from .judged import JobResult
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


def workflow_commands(judged: Sequence[JobResult], review: ChangeReview | None = None) -> str:
    """A line for each finding and doubt: GitHub Actions reads them from what a step prints."""
    changed = promise_sentences(review, with_models=False) if review else []
    lines = [_command("warning", promise.model, None, text) for text, promise in changed]
    for one in findings(judged):
        text = one.text + f"\ncheck again: {one.command}" * bool(one.command)
        level = "warning" if one.open else "error"
        lines.append(_command(level, one.title, shown(one.places), text))
        for line in one.judged.lines[1:]:
            text = "\n".join(["the mistake may also be here:", *line.described()])
            lines.append(_command("notice", one.title, line.source_line, text))
    for doubt in placed_doubts(judged):
        level = "notice" if doubt.accepted else "warning"
        lines.append(_command(level, doubt.scope, doubt.place, doubt_text(doubt)))
    for job in judged:
        unneeded = unneeded_lines([job])
        lines += [_command("notice", job.model, job.described, text) for text in unneeded]
    if limits := limit_lines(omissions_of(judged)):  # They share one, since GitHub shows only ten.
        lines.append(_command("notice", "Not checked", None, "\n".join(limits)))
    return "".join(lines)


def _command(level: str, title: str, place: SourceLine | None, text: str) -> str:
    facts = {"title": title}
    if place is not None:
        inside = from_root(place) or place
        facts = {"file": inside.file, "line": str(inside.line), **facts}
    told = ",".join(f"{name}={_escaped(value, ':,')}" for name, value in facts.items())
    return f"::{level} {told}::{_escaped(text)}\n"


def _escaped(text: str, more: str = "") -> str:
    """Escape the characters that would end a workflow command or one of its values."""
    return "".join(f"%{ord(c):02X}" if c in f"%\n{more}" else c for c in plain(text))
