"""Writes out a `while` that chooses.

Engines repeat the rest of a step for each way through a branch with a choice. Skipping rounds by a
flag would double those ways in every round; nesting each round in the one before does not.
"""

from __future__ import annotations

import ast
from collections.abc import Collection

from ...base.diagnostics import Code
from ...ir.nodes import Bind, Const, For, If, Stmt
from ...ir.walk import has_choice, locals_bound
from ..core.builder import Builder
from ..core.typing_rules import most_elements
from ..dispatch import hooks

MOST_PATHS = 128
DEEPEST = 24

Block = tuple[Stmt, ...]


@hooks.unrolled.register
def unrolled(body: Builder, loop: For, flags: Collection[str], node: ast.While) -> Block:
    """The rounds of a loop over `range(n)`, which ends by setting one of the flags."""
    rounds = most_elements(loop.binder.source.type)
    paths = _paths(loop.body, flags)
    most = max(n for n in range(DEEPEST + 2) if paths**n <= MOST_PATHS)
    if rounds > most:
        advice = "take one round in each step: write `if` for `while`"
        if most > 1:
            advice = f"write `while_limit = {most - 1}` in the class, or {advice}"
        message = f"{rounds - 1} rounds are too many for a loop with these choices"
        body.fail(Code.SIZE, message, node.test, advice)
    name = loop.binder.name
    kind = loop.binder.type
    later: Block = ()
    for number in reversed(range(rounds)):
        later = (Bind(name, kind, Const(kind, number)), *_followed(loop.body, later, flags))
    return later


def _followed(block: Block, later: Block, flags: Collection[str]) -> Block:
    match block:
        case (*_, Bind(name)) if name in flags:
            return block
        case (*first, If(test, then, orelse) as last) if not locals_bound(last).isdisjoint(flags):
            yes, no = (_followed(arm, later, flags) for arm in (then, orelse))
            return (*first, If(test, yes, no, last.span))
    return (*block, *later)


def _paths(block: Block, flags: Collection[str]) -> int:
    """The number of copies that a round needs of the next one."""
    count = 1
    for stmt in block:
        match stmt:
            case Bind(name) if name in flags:
                return 0
            case If() if has_choice((stmt,)) or not locals_bound(stmt).isdisjoint(flags):
                count *= _paths(stmt.then, flags) + _paths(stmt.orelse, flags)
            case For(binder, inner) if has_choice(inner):
                rounds = min(most_elements(binder.source.type), MOST_PATHS)
                count *= sum(_paths(inner, flags) ** n for n in range(rounds + 1))
    return count
