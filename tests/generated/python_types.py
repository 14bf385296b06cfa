"""Templates for wild specs: tuples, dataclasses, NamedTuples, strings and enumerations."""

from __future__ import annotations

import re
from typing import Any

from quorate.tests.generated import library

HEADER = """
from dataclasses import dataclass, field, replace
from enum import Enum
from typing import Literal, NamedTuple, TypedDict
class Hue(Enum):
    RED = "b"
    BLUE = "a"
class Spot(NamedTuple):
    at: Small
    word: Literal["a", "c"] = "a"
@dataclass
class Cell:
    at: Small = 0
    seen: set[Node] = field(default_factory=set)
    def swap(self, to):
        old, self.at = self.at, to
        return old
class Slip(TypedDict):
    on: bool
    at: Small
@dataclass(frozen=True, order=True)
class Mark:
    at: Small
    on: bool = False
    def moved(self, to):
        return replace(self, at=to)
"""

KINDS = {
    "tuple[Small, Small] = (0, 1)": (
        "V = (SMALL, V[0])", "V = V[::-1]", "V = (INT, SMALL)", "p, q = V; V = q, SMALL",
        "?V < (INT, INT)", "?V[INT] == 1", "?INT in V",
    ),
    "set[tuple[Node, Small]] = field(default_factory=set)": (
        "V.add((NODE, SMALL))", "V = {(p, SMALL) for p, q in V if q != INT}",
        "p, q = choose(V); V.remove((p, q))", "?(NODE, INT) in V",
    ),
    "tuple[Small, ...] = (1,)": (
        "V = (V + (SMALL,))[-2:]", "V = ()", "p, *ps = V; V = (*ps, p)", "?V == (INT,)",
    ),
    "Spot = Spot(0)": (
        "V = V._replace(at=INT)", "V = Spot(SMALL, WORD)", "p, w = V; V = Spot(SMALL, w)",
        "?V <= (INT, WORD)", "?V == (INT, WORD)",
    ),
    "Mark = Mark(0)": ("V = V.moved(SMALL)", "V = Mark(SMALL, BOOL)", "?V > Mark(INT, BOOL)"),
    'str = "c"': ("V = WORD", "V = choose(('a', 'b'))", "?V < WORD", "?V in ('a', WORD)", "?not V"),
    'frozenset[Literal["", "a", "c"]] = frozenset()': ("V |= {WORD}", "V -= {WORD}", "?WORD in V"),
    'int | str = "c"': ("V = WORD", "V = SMALL", "?V == WORD", "?isinstance(V, int) and V > INT"),
    "Map[Node, Cell] = each(Cell())": (
        "V[NODE].at = INT", "c = V[NODE]; c.seen.add(NODE); c.at = SMALL", "V[NODE] = Cell(SMALL)",
        "p = V[NODE].swap(SMALL); V[NODE].swap(p)", "?V[NODE] == V[NODE]", "?NODE in V[NODE].seen",
    ),
    'Slip = {"on": False, "at": 0}': (
        "V['at'] = INT", "V = {'on': BOOL, 'at': SMALL}", "?V['on'] or V['at'] > INT",
    ),
    "Hue = Hue.RED": ("V = choose(Hue)", "?V.value == WORD", "?any(h is V and BOOL for h in Hue)"),
}  # fmt: skip
"""Declarations, each with statements and, after `?`, conditions on such a variable `V`."""


def filled(made: Any, declaration: str, *, condition: bool) -> str:
    """A statement or a condition on the variable `typed`, with parts from a `Wild`."""
    templates = (KINDS | library.KINDS)[declaration]
    options = [one for one in templates if one.startswith("?") is condition]
    return completed(made, made.one(*options).removeprefix("?"))


def completed(made: Any, text: str) -> str:
    """A template with its holes filled by a `Wild`."""
    parts = {
        "V": lambda: "self.typed",
        "INT": lambda: made.int_(0),
        "SMALL": lambda: made.small(1),
        "BOOL": lambda: f"({made.int_(0)} > 0)",
        "NODE": lambda: made.node(0),
        "WORD": lambda: f"('a' if {made.int_(0)} > 0 else {made.one('c', 'c', '')!r})",
    }
    return re.sub(rf"\b({'|'.join(parts)})\b", lambda found: parts[found[0]](), text)
