"""Escapes terminal control characters in user-supplied text."""

from __future__ import annotations

_SIGNS = {
    **{code: 0x2400 + code for code in range(0x20) if chr(code) not in "\t\n"},  # ␀ to ␟
    0x7F: 0x2421,  # ␡
    **dict.fromkeys(range(0x80, 0xA0), 0xFFFD),
    # Beginnings and ends of another direction of writing: with them, text shows as another.
    **dict.fromkeys((*range(0x202A, 0x202F), *range(0x2066, 0x206A)), 0xFFFD),
    **dict.fromkeys((0x2028, 0x2029), 0xFFFD),  # lines that end where no line ends
    **dict.fromkeys(range(0xD800, 0xE000), 0xFFFD),  # halves of characters, which nothing encodes
}


def plain(text: str) -> str:
    """The text with a sign for each control character, but for tabs and ends of lines."""
    return text if text.isascii() and text.isprintable() else text.translate(_SIGNS)
