"""Finds the statements that may take an element from a collection over which a process loops.

Without one, no change can be undone, and the loop sees every change by comparing the elements.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import NamedTuple

from ...base.diagnostics import read_source, syntax_nodes, syntax_tree
from ...declare.processes import WaitingLoop
from ...ir import dicts
from ...ir.nodes import Assign, Bind, Binder, Expr, Local, Mutate, SourceSpan, Stmt
from ...ir.walk import rewritten, statements_of
from ...schema.shape import UnsafeStore

_REMOVING = {"pop", "popleft", "popitem", "remove", "clear", "move_to_end"}
_ADDING = {"append", "appendleft", "extend", "extendleft"}


class CompiledLoop(NamedTuple):
    """A loop with the values of its two tests."""

    loop: WaitingLoop
    is_running: Expr
    is_changed: Expr

    def removals(self, body: Iterable[Stmt]) -> Iterator[tuple[UnsafeStore, Expr]]:
        """The stores of a step that are unsafe if a test is true before or after them."""
        loop = self.loop
        what = f"may change a collection while the loop in line {loop.line} waits"
        advice = f"loop over `list({loop.text})`"
        hidden = {"rotate", *(_ADDING if loop.may_overflow else ())}  # They may change nothing.
        stores = (one for one in statements_of(body) if isinstance(one, Assign | Mutate))
        for one in (one for one in stores if one.place.var in loop.variables):
            span = None if one.place.var == loop.keys else one.span
            store = UnsafeStore(one.place.var, span, what, advice)
            if span is None or not hidden.isdisjoint(done := set(_operations(span))):
                yield store, self.is_running
            elif not _REMOVING.isdisjoint(done):
                yield store, self.is_changed


def apart(test: Expr) -> Expr:
    """A test whose locals have names that no step has."""

    def renamed(node: Binder | Bind | Local) -> Binder | Bind | Local:
        return replace(node, name=f"waiting_loop__{node.name}")

    forms = test, dicts.unencoded(test)
    made, plain = (rewritten(one, Binder | Bind | Local, renamed) for one in forms)
    dicts.remember(made, plain)
    return made


def _operations(span: SourceSpan) -> Iterator[str]:
    """The attributes that some lines name, and the methods that their statements amount to."""
    for node in syntax_nodes(syntax_tree(span.file, read_source(span.file))):
        if isinstance(node, ast.Delete | ast.AugAssign | ast.Attribute) and (
            node.lineno <= span.end_line and span.line <= (node.end_lineno or node.lineno)
        ):
            match node:
                case ast.Attribute(attr=name):
                    yield name
                case ast.Delete() | ast.AugAssign(op=ast.Mult()):
                    yield "remove"
                case ast.AugAssign():
                    yield "extend"
