"""Texts that are nearly right: edited by hand, cut off, or written by a script with a bug."""

from __future__ import annotations

import json
import random
import re
from collections.abc import Callable
from typing import Any

STRANGE: tuple[Any, ...] = (
    None, True, False, 0, 1, -1, 2**70, 1.5, 1e400, "", "node1", "RED", "\ud800", "x" * 300, [], {},
    [[]], [1, 2], {"#map": []}, {"#set": []}, {"#tup": []}, {"#bigint": "9"}, {"#bigint": "x"},
    {"tag": "Some", "value": []}, {"tag": "Put", "value": {}}, {"any_of": []}, {"includes": [1]},
    {"adds": []}, {"length": 1}, {"last": None}, {"#unserializable": "f"},
)  # fmt: skip
PIECES = (
    "(", ")", '"', "::", ":", "[", "]", "{", "}", "=", "\n", "\0", "\u2028", "é", "-",
    "9" * 30, "9" * 5000, "(" * 3000, "[" * 3000,
)  # fmt: skip


def mutated(text: str, others: list[str], chance: random.Random) -> str:
    """A text with a few mistakes in it."""
    for _ in range(chance.choice((1, 1, 2, 4))):
        text = chance.choice(_WAYS)(text, chance.choice(others), chance)
    return text


def _of_value(text: str, other: str, chance: random.Random) -> str:
    """JSON (whole, or of a line) with one value replaced, moved or left out."""
    lines = text.split("\n")
    number = chance.randrange(len(lines))
    for piece, put in ((text, None), (lines[number], number)):
        try:
            item = json.loads(piece)
        except (ValueError, RecursionError):
            continue
        changed = json.dumps(_changed(item, chance))
        return changed if put is None else "\n".join([*lines[:put], changed, *lines[put + 1 :]])
    return _of_words(text, other, chance)


def _changed(item: Any, chance: random.Random) -> Any:
    holders: list[Any] = [[item]]
    for holder in holders:
        inner = holder.values() if isinstance(holder, dict) else holder
        holders += [one for one in inner if isinstance(one, dict | list) and one]
    holder = chance.choice(holders)
    keys = list(holder) if isinstance(holder, dict) else list(range(len(holder)))
    key = chance.choice(keys)
    match chance.randrange(4):
        case 0 if holder is not holders[0]:
            del holder[key]
        case 1:
            source = chance.choice(holders)
            values = list(source.values()) if isinstance(source, dict) else source
            holder[key] = json.loads(json.dumps(chance.choice(values))) if values else None
        case 2 if isinstance(holder, dict):
            holder[str(chance.choice(STRANGE))] = holder.pop(key)
        case _:
            holder[key] = chance.choice(STRANGE)
    return holders[0][0]


def _of_words(text: str, other: str, chance: random.Random) -> str:
    """A word taken out, doubled, or replaced by one from elsewhere."""
    words = re.split(r"(\s+|[()\[\]{},=])", text)
    others = re.split(r"(\s+|[()\[\]{},=])", other)
    at = chance.randrange(len(words))
    words[at] = chance.choice(("", words[at] * 2, chance.choice(others), chance.choice(PIECES)))
    return "".join(words)


def _of_lines(text: str, other: str, chance: random.Random) -> str:
    """Lines taken out, doubled, or taken from elsewhere."""
    lines = text.split("\n")
    others = other.split("\n")
    at = chance.randrange(len(lines))
    lines[at : at + 1] = chance.choice(([], [lines[at]] * 2, [chance.choice(others)]))
    return "\n".join(lines)


def _cut(text: str, other: str, chance: random.Random) -> str:
    """A text that ends early, or goes on as another."""
    at = chance.randrange(len(text) + 1)
    return text[:at] + chance.choice(("", other[chance.randrange(len(other) + 1) :]))


_WAYS: tuple[Callable[[str, str, random.Random], str], ...] = (
    _of_value, _of_value, _of_value, _of_words, _of_words, _of_lines, _cut,
)  # fmt: skip
