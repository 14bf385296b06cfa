"""Prints tables in Markdown, a row at a time."""

from __future__ import annotations


def print_row(*cells: object) -> None:
    """Print a row, in which None is an empty cell."""
    print("| " + " | ".join("" if cell is None else str(cell) for cell in cells) + " |", flush=True)


def print_head(*titles: str) -> None:
    """Begin a table."""
    print_row(*titles)
    print_row(*("---" for _ in titles))
