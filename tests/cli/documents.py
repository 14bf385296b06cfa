"""Pieces of documents that tests execute: fenced text below a mark, `<!-- file: NAME -->`."""

from __future__ import annotations

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
EXAMPLE = (ROOT / "docs/language.md", ROOT / "docs/attach-your-code.md")
OUTPUTS = ROOT / "tests/docs/transcripts/outputs.txt"
"""The results of the manual's examples that the manual does not show."""


def block(mark: str, words: str = ".*?", document: Path | None = None) -> tuple[str, str]:
    """The label of a marker in a document, and the fenced block below it."""
    pattern = rf"<!-- {mark}: ({words}) -->\n```\w*\n(.*?)```"
    pages = [document] if document else EXAMPLE
    found = re.search(pattern, "".join(one.read_text(encoding="utf-8") for one in pages), re.DOTALL)
    assert found is not None
    return found[1], found[2]
