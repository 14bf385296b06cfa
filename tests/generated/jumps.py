"""Generated control flow: jumps, `while`, assertions, and effects inside expressions.

Templates have holes in capitals. The host spec fills CHANGE, READ and ASK, which use its state.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from textwrap import indent

from quorate.tests.generated.ir.names import Below

PRELUDE = """\
acc = held = 0
best = None
def bump(by=1):
    CHANGE
    return (READ + by) % 3
def first(least):
    for at in range(3):
        if at > least and ASK:
            return at
def sure(given):
    if given != 5:
        return given
    raise ValueError(given)
def down(k):
    return 0 if k <= 0 else (down(k - 1) + READ) % 3
def some():
    for at in range(2):
        if ASK:
            yield at
    yield 2
def risky(given):
    if given == 1:
        raise OSError(given)
    return given % 3
calls = 0
def tally():
    nonlocal calls
    calls = (calls + 1) % 3
    return calls
shifted = lambda k: k + acc
BLOCK"""

LEAVES = {
    "INT": ("READ", "READ", "acc", "held", "1", "2", "(best or 0)", "bump()"),
    "TEST": ("ASK", "ASK", "READ", "acc", "best", "best is None", "all(v for v in some())"),
    "BLOCK": (
        "CHANGE", "CHANGE", "acc = INT % 3", "acc = held = INT % 3", "best = INT % 3",
        "if TEST: JUMP", "if TEST: JUMP", "print(f'{acc}')", "require(TEST or TEST)",
        "assert TEST or TEST or not acc, f'{held}'",
    ),
}  # fmt: skip
NESTED = {
    "INT": (
        "(INT + INT)", "(INT or INT)", "(INT and INT)", "(INT if TEST else INT)", "bump(INT)",
        "(held := INT % 3)", "(first(INT) or 0)", "sure(INT)", "max(INT, INT)", "choose([1, 0])",
        "down(READ)", "sum(some())", "tally()", "shifted(INT)",
    ),
    "TEST": ("(TEST and TEST)", "(TEST or TEST)", "(not TEST)", "INT < INT <= INT", "bool(INT)"),
    "BLOCK": (
        "BLOCK\nBLOCK", "BLOCK\nBLOCK", "if TEST:\n    BLOCK\nelse:\n    BLOCK",
        "if TEST:\n    BLOCK\n    JUMP", "for _ in range(INT % 3):\n    ROUND\n    ROUND",
        "for one in self.nodes:\n    if OF:\n        BLOCK\n        break\nelse:\n    BLOCK",
        "for one in self.nodes:\n    if OF: continue\n    ROUND",
        "for one in self.nodes:\n    if OF: return",
        "while acc < 2 and TEST:\n    acc += 1\n    ROUND\nelse:\n    BLOCK",
        "try:\n    BLOCK\n    held = risky(READ)\nexcept OSError:\n    BLOCK\nelse:\n    BLOCK",
        "try:\n    for _ in range(2):\n        ROUND\n        risky(acc)\nexcept OSError: JUMP",
        "try:\n    if TEST: raise OSError\n    CHANGE\nexcept OSError:\n    BLOCK",
        "try: acc = [2, 0][acc + held]\nexcept IndexError: acc = 1\nfinally: held = acc",
        "while True:\n    held += 1\n    if held > 1: break\n    ROUND",
    ),
}  # fmt: skip


def statements(below: Below, host: Mapping[str, Callable[[], str]], depth: int) -> str:
    """A block for an action. `host` also fills OF, a test of the node `one`."""

    def filled(text: str, depth: int, looping: bool) -> str:
        def hole(found: re.Match[str]) -> str:
            pad, name = found.groups("")
            if name in host:
                return indent(host[name](), pad)
            if name == "JUMP":
                return pad + ("return", "break", "continue")[below(3 if looping else 1)]
            kind = "BLOCK" if name == "ROUND" else name
            nested = depth > 0 and below(4) > 0 if kind == "BLOCK" else depth > -2 and below(3) == 2
            options = (NESTED if nested else LEAVES)[kind]
            inner = filled(options[below(len(options))], depth - 1, looping or name == "ROUND")
            return indent(inner, pad)

        return re.sub(r"(?m)(^ +)?\b([A-Z]{2,})\b", hole, text)

    return filled(PRELUDE, depth, False)


SPEC = """
from typing import Annotated
from quorate.language import *
Small = Annotated[int, between(0, 2)]
class Generated(Spec):
    while_limit = 3
    nodes: Nodes
    x: Small = 0
    q: Annotated[Seq[Small], at_most(2)] = [1, 0]
    up: Set[Node] = empty()
    @property
    def size(self):
        return len(self.q)
    @action
    def go(self, n: Node):
{}
        self.x = (self.x + acc + 2 * held + (best or 0)) % 3
    @action
    def other(self, n: Node):
        self.up.add(n)
        self.x = choose(range(3))
"""
HOST = {
    "CHANGE": (
        "self.x = (self.x + 1) % 3", "self.q = [*self.q, self.x][-2:]", "self.up.discard(n)",
        "self.x = self.q.pop(0) if self.q else 1", "if self.q: self.q.append(self.q.pop(0))",
    ),
    "READ": ("self.x", "self.size", "len(self.up)"),
    "ASK": ("self.q", "self.up", "n in self.up", "self.x == 1"),
    "OF": ("one in self.up", "one == n", "one not in self.up and self.x"),
}  # fmt: skip


def jumping_source(below: Below) -> str:
    """A module whose spec `Generated` is mostly control flow."""
    host = {name: lambda of=of: of[below(len(of))] for name, of in HOST.items()}
    return SPEC.format(indent(statements(below, host, 3), " " * 8))
