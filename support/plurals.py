"""Numbers of things, as people read them."""

from __future__ import annotations


def counted(number: float, thing: str, things: str = "") -> str:
    """`1 state`, `12,000 states`; `things` is the plural where it takes more than an s."""
    shown = f"{number:,}" if isinstance(number, int) else f"{number:g}"
    return f"{shown} {thing if number == 1 else things or f'{thing}s'}"
