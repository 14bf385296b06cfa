"""`quorate manual`: print a page of the manual, which is installed with the package."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Annotated

import typer

from quorate.support.errors import UsageError
from quorate.support.installation import ROOT
from quorate.support.results import CommandResult, Status
from quorate.support.suggestions import unknown

from ..terminal.status import guarded, tell

__all__ = ["PAGES", "command", "expanded"]

PAGES = (
    *("docs/**/*.md", "*.md", "*/*.md"),
    *("models/*/*.md", "examples/*/*.md", "checkers/specs/measure/*.md"),
)
"""Patterns for the manual, and for the pages that stand beside their code."""
_MARK = re.compile(r"^<!-- ((?:reference|keys|table): .*) -->$", re.MULTILINE)
_INDEX = "## The manual\n"
_PAGE_HELP = "A name such as start or reference/system, or a path such as docs/start.md."
_FOOTER = """\
The pages are Markdown files in {docs}
Those files lack the entries for names, keys and doubts, which only this command prints.
The projects to copy are in {examples}\
"""


@guarded()
def command(
    page: Annotated[str | None, typer.Argument(metavar="PAGE", help=_PAGE_HELP)] = None,
) -> CommandResult[Path]:
    """Print a page of the manual, or its index and its folder."""
    file = _find(page or "README")
    text = expanded(file.read_text(encoding="utf-8"))
    if page:
        tell(text, nl=False)
    else:
        tell(text[text.index(_INDEX) :])
        tell(_FOOTER.format(docs=ROOT / "docs", examples=ROOT / "examples"))
    return CommandResult(Status.HOLDS, "printed", "a page of the manual", file)


def expanded(page: str) -> str:
    """A page with the entries for which its marks stand. `entries.py` explains the marks."""

    def made(mark: re.Match[str]) -> str:
        from .entries import entries

        return entries(*mark[1].replace(": ", " ", 1).split())

    return _MARK.sub(made, page)


def _find(page: str) -> Path:
    """Look up a page by its name, or as a link or a message spells it. Raises UsageError."""
    files = (file for pattern in PAGES for file in sorted(ROOT.glob(pattern)))
    pages = {_name(file.relative_to(ROOT).as_posix()): file for file in files}
    name = _name(page)
    for candidate in (name, f"reference/{name}", f"{name}/README"):
        if candidate in pages:
            return pages[candidate]
    error = unknown("page", name, pages, only_close=True)
    raise UsageError(f"{error}\n  `quorate manual` prints the index")


def _name(link: str) -> str:
    path = re.sub(r"^(\.\.?/)*(docs/)?", "", link.partition("#")[0])
    return path.removesuffix(".md").rstrip("/")
