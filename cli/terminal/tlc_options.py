"""Advice for a command line that is written as for TLC."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

_IN_QUORATE = {
    "-config": "--cfg",
    "-workers": "--workers",
    "-simulate": "--engine swarm",
    "-depth": "--max-depth",
    "-seed": "--seed",
    "-coverage": "-v",
    "-deadlock": "--no-deadlock",
}


def tlc_advice(words: Sequence[str]) -> list[str]:
    """A line for each word of a refused command that has another spelling here."""
    lines = []
    for before, word in pairwise(words):
        if word in _IN_QUORATE:
            lines.append(f"For TLC's {word}, write {_IN_QUORATE[word]}")
        elif word.endswith(".cfg") and (before.endswith(".tla") or before == "--config"):
            lines.append(f"To name the configuration, write --cfg {word}")
    return lines
