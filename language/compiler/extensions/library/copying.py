"""`copy.copy` and `copy.deepcopy`."""

from __future__ import annotations

import ast
import copy

from ....declare.computed import parts_of
from ....declare.records import spelling
from ....ir.nodes import Expr
from ....ir.types import Type
from ...analysis import aliases
from ...core import symbols
from ...core.alias_facts import DEQUE, FROZEN, UNKNOWN, in_variable
from ...core.builder import Builder
from ...core.typing_rules import COLLECTIONS, is_table
from ...dispatch.tables import FUNCTIONS
from ...values import arguments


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
    # A deep copy keeps the sharing among its own parts. The state has none.
    if (table := symbols.constant_named(body, source)) is not None and not _repeats_object(table):
        return aliases.marked(body, value, node, kept)
    path = aliases.path_of(body.unit, value)
    inner = aliases.roots_in(facts - aliases.itself(getattr(value, "name", "")))
    if inner and (path is None or any(not in_variable(at) for at in aliases.positions(path))):
        kept |= {UNKNOWN}
    return aliases.marked(body, value, node, kept)


def _repeats_object(value: object) -> bool:
    """True if a constant holds a mutable object in two places."""
    fixed = tuple, frozenset, range
    parts = (one for one in parts_of(value) if is_table(one) and not isinstance(one, fixed))
    mutable = [x for x in parts if isinstance(x, COLLECTIONS) or spelling(type(x)) == "mutable"]
    return len(set(map(id, mutable))) < len(mutable)
