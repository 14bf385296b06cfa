"""Escapes terminal control characters and workflow commands in user-supplied text."""

from __future__ import annotations

import os
import re

from .passwords import without_passwords

_SIGNS: dict[int, int | str] = {
    **{code: 0x2400 + code for code in range(0x20) if chr(code) not in "\t\n"},  # ␀ to ␟
    0x7F: 0x2421,  # ␡
    **dict.fromkeys(range(0x80, 0xA0), 0xFFFD),
    # Beginnings and ends of another direction of writing: with them, text shows as another.
    **dict.fromkeys((*range(0x202A, 0x202F), *range(0x2066, 0x206A)), 0xFFFD),
    **dict.fromkeys((0x2028, 0x2029), 0xFFFD),  # lines that end where no line ends
    **dict.fromkeys(range(0xD800, 0xE000), 0xFFFD),  # halves of characters, which nothing encodes
    **{code: f"\\u{code:x}" for code in range(0xDC80, 0xDD00)},  # stray bytes stay apart
}

_COMMAND = re.compile(r"^[^\S\n]*(?=::)|##(?=\[)", re.MULTILINE)
"""The two spellings of a command to GitHub Actions, up to the place for a backslash."""


def plain(text: str) -> str:
    """The text with a sign for each control character, but for tabs and ends of lines.

    In GitHub Actions, a backslash also keeps a line such as `::warning::` from being obeyed.
    The passwords of servers are masked.
    """
    text = without_passwords(text)
    if not (text.isascii() and text.isprintable()):
        text = text.translate(_SIGNS)
    if ("::" in text or "##[" in text) and os.environ.get("GITHUB_ACTIONS") == "true":
        return _COMMAND.sub(r"\g<0>\\", text)
    return text
