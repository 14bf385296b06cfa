"""Errors of specs that depend on the order of interchangeable nodes, and what to write instead."""

from __future__ import annotations

import ast
import re
import textwrap
from collections.abc import Sequence
from dataclasses import dataclass

from ..base.diagnostics import Code, Diagnostic, read_source
from ..ir.nodes import SourceSpan
from .order_dependence import SymmetryBreak


def asymmetry_error(found: SymmetryBreak) -> Diagnostic:
    """The error for a place that depends on the order of interchangeable nodes."""
    nodes = " and ".join(sorted(found.sorts))
    trouble = found.trouble
    if trouble is None:
        message = f"whether this has a value may depend on the order of the {nodes}"
        advice = "test first what the value needs: `x is not None and ...`, `i < len(s) and ...`"
        return Diagnostic(Code.ORDER, message, found.span, advice)
    if not trouble.name:
        message = f"whether this is reached may depend on the order of the {nodes}"
        advice = "ask before the loop: `require(all(... for ... in ...))`"
        return Diagnostic(Code.ORDER, message, found.span, advice)
    written = None if found.loop is None else _written(found.loop.span, trouble.span)
    if not trouble.kept or written is None:
        name = re.sub(r"_\d+$", "", trouble.name)  # a second local of that name has a number
        name = "this list" if name == "held" else name  # a local of `compiler/dispatch/blocks.py`
        message = f"{name} may depend on the order of the {nodes}, which are unordered"
        advice = "use a set, any(...), all(...), or the sum, min or max of plain numbers"
        return Diagnostic(Code.ORDER, message, found.span, advice)
    message = f"{written.place} gets one of the {nodes} by their order, and they have none"
    if written.appended:
        message = f"{written.place} gets the {nodes} in an order that they do not have"
        return Diagnostic(Code.ORDER, message, found.span, "keep them in a set: `set[...]`")
    return Diagnostic(Code.ORDER, message, found.span, _instead(written, found.of_step))


@dataclass(frozen=True)
class _LoopSource:
    """A loop that keeps an element in a place: its parts as they stand in the source."""

    place: str
    element: str
    source: str
    tests: tuple[str, ...]
    appended: bool = False


def _instead(written: _LoopSource, of_step: bool) -> str:
    """Advice for a loop that picks the first matching element."""
    test = " and ".join(written.tests)
    some = f"{written.element} for {written.element} in {written.source} if {test}"
    if of_step:
        options = some if test else written.source
        return f"take any of them: `{written.place} = choose({options})`"
    asked = test or "..."
    each = f"{written.element} in {written.source}"
    return (
        f"ask about all of them, `any({asked} for {each})`, or let an action take any one and "
        f"keep it: `self.chosen = choose({some if test else written.source})`"
    )


def _written(loop: SourceSpan | None, change: SourceSpan | None) -> _LoopSource | None:
    """The parts of a loop, up to the statement in which it keeps an element."""
    tree = None if loop is None or change is None else _statement(loop)
    if loop is None or change is None or not isinstance(tree, ast.For):
        return None
    line = change.line - loop.line + 1
    if (found := _kept(tree.body, line, ())) is None:
        return None
    kept, tests = found
    match kept:
        case ast.Assign(targets=[target]) | ast.AnnAssign(target=target):
            appended = False
        case ast.Expr(value=ast.Call(func=ast.Attribute(value=target, attr="append"))):
            appended = True
        case _:
            return None
    place = ast.unparse(target)
    names = (one for one in ast.walk(tree) if isinstance(one, ast.Name))
    flags = {one.id for one in names if isinstance(one.ctx, ast.Store)} - {ast.unparse(tree.target)}
    asked = [test for test in tests if not flags & {getattr(n, "id", "") for n in ast.walk(test)}]
    others = tuple(test for test in map(ast.unparse, asked) if place not in test)
    return _LoopSource(place, ast.unparse(tree.target), ast.unparse(tree.iter), others, appended)


def _statement(span: SourceSpan) -> ast.stmt | None:
    try:
        lines = read_source(span.file).splitlines()[span.line - 1 : span.end_line]
        text = textwrap.dedent("\n".join(lines))
        return ast.parse(text).body[0]
    except (OSError, UnicodeDecodeError, SyntaxError, IndexError):
        return None


def _kept(
    body: Sequence[ast.stmt], line: int, tests: tuple[ast.expr, ...]
) -> tuple[ast.stmt, tuple[ast.expr, ...]] | None:
    """The statement on a line, with the conditions that lead there."""
    for node in body:
        if isinstance(node, ast.If) and node.lineno <= line <= (node.end_lineno or line):
            return _kept(node.body, line, (*tests, *_conjuncts(node.test)))
        if node.lineno == line:
            return node, tests
    return None


def _conjuncts(test: ast.expr) -> list[ast.expr]:
    match test:
        case ast.BoolOp(op=ast.And(), values=values):
            return values
    return [test]
