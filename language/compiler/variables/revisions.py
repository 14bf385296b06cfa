"""Rewrites a function whose translation has met an obstacle, and starts the unit again.

- A name that may have no value starts as None, and reading that None is a trap.
- A loop whose name is read afterwards gets another, and assigns to the first in each round.
- A change through a computed index of a tuple gets a branch for each position.
- An iterator that the next statement uses up moves into that statement.
"""

from __future__ import annotations

import ast
from typing import NoReturn

from ...base.diagnostics import Code
from ...evaluation.traps import UNBOUND
from ...ir.nodes import Apply, Expr, Op
from ...ir.types import OptionType
from ...syntax.dispatch import is_pure
from ...syntax.facts import SyntaxFact
from ...syntax.forms import TEXT, text_of
from ...syntax.scopes import assigned_in, own_statements, parents_in
from ...syntax.templates import edited, located, noted
from ..core.builder import Builder
from ..core.context import CompileUnit, CrossRoundAnalysis, Retranslate
from ..values.eager_operands import ChecksKeptFromFolding

_LATE = SyntaxFact[str]()
"""A target gives this name its first None, which stands for no value."""
_POSITION = SyntaxFact[bool]()
"""A subscript only picks a position for `by_position`."""


class RewrittenFunctions(dict[ast.FunctionDef, ast.FunctionDef], CrossRoundAnalysis):
    """The latest form of each function that was rewritten."""


def latest(unit: CompileUnit, function: ast.FunctionDef) -> ast.FunctionDef:
    """A function with its revisions."""
    return unit[RewrittenFunctions].get(function, function)


def restart(body: Builder, changes: dict[ast.AST, ast.AST], *first: ast.stmt) -> NoReturn:
    """Replace nodes of the function, put statements in front, and start again."""

    def changed(node: object) -> object:
        if isinstance(node, list):
            return [changed(one) for one in node]
        if not isinstance(node, ast.AST):
            return node
        made = edited(changes.get(node, node))
        if isinstance(node, ast.Assert | ast.Raise):
            TEXT.set(made, text_of(node))
        vars(made).update({name: changed(one) for name, one in ast.iter_fields(made)})
        return made

    original = body.sources.function(body.function)[0]
    revised = edited(body.node, body=changed([*first, *body.node.body]))
    body.unit[RewrittenFunctions][original] = revised
    raise Retranslate


def keep_loop_name(body: Builder, name: str) -> None:
    """Make a name outlive the loops that bind it. Returns if there are none."""
    changes: dict[ast.AST, ast.AST] = {}
    for loop in own_statements(body.node):
        if isinstance(loop, ast.For):
            found = [n for n in ast.walk(loop.target) if isinstance(n, ast.Name) and n.id == name]
            if len(found) == 1 and isinstance(found[0].ctx, ast.Store):
                other = body.new_name(found[0], f"{name}_in_{loop.lineno}_")
                store = located(ast.Assign([edited(found[0])], other), found[0])
                changes[found[0]] = edited(other, ctx=ast.Store())
                changes[loop] = edited(loop, body=[store, *loop.body])
    if changes and name not in body.failed:
        restart(body, changes)


def by_position(body: Builder, node: ast.expr, length: int) -> None:
    """Give each position of `pair[i]` a branch. Returns if the function has no such subscript."""
    for one in parents_in(body.node) if length > 1 else ():
        match one:
            case ast.Subscript(_, index, ast.Load()) if not isinstance(index, ast.Constant):
                if body.span(one) == body.span(node) and is_pure(one) and not _POSITION.get(one):
                    arms = [edited(one, slice=ast.Constant(at)) for at in range(length)]
                    numbers = ast.List([arm.slice for arm in arms], ast.Load())
                    position = noted(edited(one, value=numbers), _POSITION, True)
                    made: ast.expr = arms.pop()
                    for arm in arms:
                        made = ast.IfExp(ast.Compare(position, [ast.Eq()], [arm.slice]), arm, made)
                    restart(body, {one: located(made, one)})


def unbound(body: Builder, node: ast.Name) -> NoReturn:
    """Handle the read of a name that may have no value."""
    name = node.id
    nodes = body.node.body
    keep_loop_name(body, name)
    nested = assigned_in([one for one in nodes if own_statements(one)])
    inner = (one for one in ast.walk(body.node) if one is not body.node)
    other = any(name in (getattr(one, "name", None), _LATE.get(one)) for one in inner)
    given = any(getattr(one, "arg", "") == name for one in ast.walk(body.node.args))
    if name in nested and not (other or given or name in body.failed):
        target = noted(edited(node, ctx=ast.Store()), _LATE, name)
        restart(body, {}, located(ast.Assign([target], ast.Constant(None)), node))
    _refuse(body, node)


def _refuse(body: Builder, node: ast.Name) -> NoReturn:
    advice = f"give it a value before the branch or loop: `{node.id} = None`"
    body.fail(Code.NAME, f"{node.id!r} may have no value here", node, advice)


def note_store(body: Builder, local: str, value: Expr, target: ast.expr) -> None:
    """Keep a None of the author's out of a local in which None stands for no value."""
    if isinstance(target, ast.Name) and _LATE.get(target):
        body.unit[ChecksKeptFromFolding].late[local] = target
    elif local in body.unit[ChecksKeptFromFolding].late and isinstance(value.type, OptionType):
        _refuse(body, body.unit[ChecksKeptFromFolding].late[local])


def present(body: Builder, value: Expr, node: ast.Name) -> Expr:
    """The value of a local that started without one."""
    if body.unit.is_blank(value):
        _refuse(body, node)  # A later store gives it a type, and starts the unit again.
    if not isinstance(value.type, OptionType):
        return value
    # Like an assertion, the read has to survive constant folding.
    body.unit[ChecksKeptFromFolding].late_reads += 1
    label = UNBOUND + node.id
    return Apply(value.type.inner, Op.NARROW, (value,), label=label, span=body.span(node))


def forward(body: Builder, iterator: ast.expr) -> None:
    """Move an iterator to its only use, if that is evaluated next. Returns otherwise."""
    parents = parents_in(body.node)
    match parents.get(iterator):
        case ast.Assign([ast.Name(name) as target]) as store:
            uses = {one for one in parents if getattr(one, "id", "") == name} - {target}
            for _, block in ast.iter_fields(parents[store]):
                if isinstance(block, list) and store in block[:-1]:
                    use = _first(block[block.index(store) + 1])
                    if uses == {use}:
                        restart(body, {store: located(ast.Pass(), store), use: iterator})


def _first(node: ast.AST) -> ast.AST:
    """The operand that is evaluated first, and once."""
    match node:
        case ast.Return(ast.expr() as part) | ast.Assign(_, part) | ast.Expr(part):
            return _first(part)
        case ast.If(part) | ast.Assert(part) | ast.For(_, part) | ast.IfExp(part):
            return _first(part)
        case ast.Compare(part) | ast.BinOp(part) | ast.UnaryOp(_, part):
            return _first(part)
        case ast.BoolOp(_, [part, *_]) | ast.List([part, *_]):
            return _first(part)
        case ast.Call(ast.Name(name), [part, *_]) if name != "print":
            return _first(part)
        case ast.GeneratorExp() | ast.ListComp() | ast.SetComp() | ast.DictComp():
            return _first(node.generators[0].iter)
    return node
