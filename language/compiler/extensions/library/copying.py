"""`copy.copy` and `copy.deepcopy`."""

from __future__ import annotations

import ast
import copy

from quorate.language.declare.computed import parts_of
from quorate.language.declare.records import spelling
from quorate.language.ir.capacity import parts
from quorate.language.ir.nodes import Apply, Expr, Op
from quorate.language.ir.types import Type
from quorate.language.ir.walk import inner_types

from ...analysis import aliases
from ...checks.sharing import may_be_twice
from ...core import symbols
from ...core.alias_facts import DEQUE, FROZEN, UNKNOWN
from ...core.builder import Builder
from ...core.typing_rules import COLLECTIONS, is_table, without_none
from ...dispatch.tables import FUNCTIONS
from ...values import arguments

_ARRANGING = Op.RECORD, Op.SEQ, Op.TAKE, Op.DROP, Op.COERCE


@FUNCTIONS.entry(copy.copy, copy.deepcopy)
def _copied(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    source = arguments.given(body, node, "x")["x"]
    value = body.expression(source)
    facts = aliases.facts_of(body.unit, value)
    kept = facts & {FROZEN, DEQUE}
    if not aliases.holds_live(value.type):
        return value
    if body.called(node) is copy.copy:
        return aliases.copy_of(body, value, node, kept)
    # A deep copy keeps the sharing among its own parts. The state has only what this step made.
    if (table := symbols.constant_named(body, source)) is not None and not _repeats_object(table):
        return aliases.marked(body, value, node, kept)
    return aliases.marked(body, value, node, kept | {UNKNOWN} if _may_repeat(body, value) else kept)


def _may_repeat(body: Builder, value: Expr) -> bool:
    """True if a value may hold a mutable object in two places."""
    unit = body.unit
    own = aliases.itself(getattr(value, "name", ""))
    if not aliases.roots_in(aliases.facts_of(unit, value) - own):
        return False
    if aliases.state_path(body, value):
        inside = (part for one in inner_types(without_none(value.type)) for part in parts(one))
        return any(may_be_twice(unit, part) for part in inside)
    if isinstance(value, Apply) and value.op in _ARRANGING and aliases.mark_of(unit, value) is None:
        held = [one for one in value.args if aliases.roots_in(aliases.facts_of(unit, one))]
        return len(held) != 1 or _may_repeat(body, held[0])
    return any(map(aliases.holds_live, inner_types(without_none(value.type))))


def _repeats_object(value: object) -> bool:
    """True if a constant holds a mutable object in two places."""
    fixed = tuple, frozenset, range
    parts = (one for one in parts_of(value) if is_table(one) and not isinstance(one, fixed))
    mutable = [x for x in parts if isinstance(x, COLLECTIONS) or spelling(type(x)) == "mutable"]
    return len(set(map(id, mutable))) < len(mutable)
