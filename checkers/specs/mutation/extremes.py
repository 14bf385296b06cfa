"""Mistakes in a call of `max` or `min`: an operand is left out, or the other function is called.

They are made in the syntax. In the IR, the types around a call already rely on its result, and a
call with a key, or on tuples, has become a loop.
"""

from __future__ import annotations

import ast
from bisect import bisect_left
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from quorate.language.base.diagnostics import SpecErrors, read_source, syntax_tree
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Apply, Op, Require, SourceSpan, SpecIR
from quorate.language.ir.verifier import verify
from quorate.language.ir.walk import children
from quorate.language.syntax.source import SourceCache, SourceFile
from quorate.language.syntax.templates import cloned, edited, located
from quorate.support.files import lines_of

_OTHER = {"max": "min", "min": "max"}


@dataclass(frozen=True)
class ExtremeMutation:
    """A mistake in the call at `span`. Without an `operand` to leave out, it calls the other."""

    kind: str
    span: SourceSpan
    operand: int | None = None

    def made_in(self, instance: Instance) -> Instance | None:
        """The instance with the mistake in its steps; None where that has no meaning."""
        with suppress(SpecErrors):
            wrong = instance.with_steps_from(_MutatedSources(self))
            return None if wrong.ir == instance.ir or verify(wrong.ir) else wrong
        return None

    def applied(self, call: ast.Call) -> ast.expr:
        """The syntax that stands for the call."""
        if self.operand is None:
            return edited(call, func=edited(call.func, id=_OTHER[ast.unparse(call.func)]))
        rest = [one for at, one in enumerate(_operands(call)) if at != self.operand]
        if len(rest) == 1 and not isinstance(rest[0], ast.Starred):
            return rest[0]
        return edited(call, args=[located(ast.List(rest, ast.Load()), call)])


def extreme_mutations(ir: SpecIR) -> Iterator[ExtremeMutation]:
    """The mistakes in the calls that the start and the actions evaluate."""
    starts: dict[str, set[tuple[int, int]]] = {}
    for span in _spans((ir.start, *(action.body for action in ir.actions))):
        starts.setdefault(span.file, set()).add((span.line, span.column))
    for path in sorted(starts):
        used = sorted(starts[path])
        for call, span in _calls_in(path):
            at = bisect_left(used, (span.line, span.column))
            if at < len(used) and used[at] < (span.end_line, span.end_column):
                yield from _mutations_of(call, span)


def _mutations_of(call: ast.Call, span: SourceSpan) -> Iterator[ExtremeMutation]:
    name = ast.unparse(call.func)
    operands = _operands(call)
    if len(operands) < 2:
        yield ExtremeMutation(f"{_OTHER[name]} in place of {name}", span)
        return
    for at, one in enumerate(operands):
        yield ExtremeMutation(f"the operand {ast.unparse(one)} is left out", span, at)


def _operands(call: ast.Call) -> list[ast.expr]:
    match call.args:
        case [ast.List(items) | ast.Tuple(items) | ast.Set(items)]:
            return items
    return call.args


def _spans(root: object) -> Iterator[SourceSpan]:
    """The places of all nodes outside bounds and assertions, which are not mutated."""
    todo = [root]
    while todo:
        node = todo.pop()
        is_bound = isinstance(node, Require) and node.beyond
        if not (is_bound or (isinstance(node, Apply) and node.op is Op.CHECK)):
            todo += children(node)
            if (span := getattr(node, "span", None)) and not span.is_empty:
                yield span


def _calls_in(path: str) -> list[tuple[ast.Call, SourceSpan]]:
    try:
        text = read_source(path)
    except OSError:
        return []
    file = SourceFile(path, lines_of(text))
    nodes = ast.walk(syntax_tree(path, text))
    calls = (one for one in nodes if isinstance(one, ast.Call) and _is_extreme(one))
    return [(one, file.span(one)) for one in calls]


def _is_extreme(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id in _OTHER


class _MutatedSources(SourceCache):
    """The functions of a spec, with one mistake."""

    def __init__(self, mistake: ExtremeMutation) -> None:
        super().__init__()
        self._mistake = mistake
        self._mutated: dict[ast.FunctionDef, ast.FunctionDef] = {}

    def function(self, function: Callable[..., Any]) -> tuple[ast.FunctionDef, SourceFile]:
        node, file = super().function(function)
        mistake = self._mistake

        def is_site(one: ast.AST) -> bool:
            return _is_extreme(one) and file.span(one) == mistake.span

        class Mutator(ast.NodeTransformer):
            def visit_Call(self, call: ast.Call) -> ast.AST:
                return mistake.applied(call) if is_site(call) else self.generic_visit(call)

        if node not in self._mutated:
            is_here = any(map(is_site, ast.walk(node)))
            self._mutated[node] = Mutator().visit(cloned(node)) if is_here else node
        return self._mutated[node], file
