"""Pieces of documents that tests execute: fenced text below a mark, `<!-- file: NAME -->`."""

from __future__ import annotations

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
EXAMPLE = tuple(
    ROOT / "docs" / page for page in ("language.md", "attach-your-code.md", "reference/system.md")
)
"""The pages with the files of the lease. A file on a later page replaces an earlier one."""
OUTPUTS = ROOT / "tests/docs/transcripts/outputs.txt"
"""The results of the manual's examples that the manual does not show."""


def block(mark: str, words: str = ".*?", document: Path | None = None) -> tuple[str, str]:
    """The label of a marker in a document, and the fenced block below it."""
    pattern = rf"<!-- {mark}: ({words}) -->\n```\w*\n(.*?)```"
    pages = [document] if document else EXAMPLE
    text = "".join(page.read_text(encoding="utf-8") for page in reversed(pages))
    found = re.search(pattern, text, re.DOTALL)
    assert found is not None
    return found[1], found[2]
