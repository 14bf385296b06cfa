"""Loops over dicts and maps.

`for k, v in d.items()` becomes `for k in d: v = d[k]`, so that the analyses see each round use its
own entry. That means the same as long as the loop changes no other entry, which is checked here.
Python itself fails when a dict gains or loses a key during a loop over it.
"""

from __future__ import annotations

import ast
import copy
from dataclasses import replace
from functools import lru_cache

from ..base.diagnostics import Code
from ..ir import dicts
from ..ir.analysis.definedness import reads
from ..ir.nodes import Apply, Assign, Bind, Const, Expr, For, Key, Local, Mutate, Op, Stmt, Var
from ..ir.types import DictType, RecordType, strings
from ..ir.walk import find, locals_bound, statements_of
from . import aliases, dict_changes, tables
from .context import Body, Walked
from .dict_reads import VIEWS, written


def by_key(body: Body, node: ast.For) -> ast.For:
    """A loop over a dict as a loop over its keys. Any other loop stays as it is."""
    source, view, live = node.iter, "", True
    match source:
        case ast.Call(ast.Name("list" | "tuple"), [inner], []):
            source, live = inner, False
    match source:
        case ast.Call(ast.Attribute(inner, name), [], []) if name in VIEWS:
            source, view = inner, name
    if not view and "dict" not in body.shape.resolver.features:
        return node
    whole = None if tables.named(body, source) else dict_changes.peek(body, source)
    if whole is None:
        return node
    values, live = view in ("values", "items"), live and isinstance(whole.type, DictType)
    if values or live:
        body.shape.resolver.features.add("dict")
        walked = (Walked(one, ast.unparse(source), values, live) for one in _owners(body, whole))
        body.unit.walked.setdefault(body.span(node), []).extend(walked)
    return _rewritten(node, source, view)


def _owners(body: Body, whole: Expr) -> list[Expr]:
    """The paths through which a dict can be changed."""
    path = aliases.path_of(body.unit, whole) or whole
    root = path_of(path)[0]
    if isinstance(root, Var) or aliases.SAME not in aliases.facts_of(body.unit, root):
        return [whole, path]
    shared = aliases.variables_shared(body.unit, whole) & set(body.shape.variables)
    return [whole, *(Var(body.shape.variables[name].type, name) for name in sorted(shared))]


@lru_cache(maxsize=1024)
def _rewritten(node: ast.For, source: ast.expr, view: str) -> ast.For:
    made = copy.copy(node)
    made.iter = source
    if view not in ("values", "items"):
        return made
    key, target, template = written("_key", node.target), node.target, "T = V"
    match view, node.target:
        case "items", ast.Tuple([ast.Name() as key, target]):
            pass
        case "items", _:
            key, target, template = written("_key", node.target), node.target, "T = K, V"
    entry = copy.copy(written("D[K]", node.iter, D=source, K=key))
    entry.present = True
    made.target = written("K = 0", node.target, K=key).targets[0]
    made.body = [written(template, node.target, T=target, K=key, V=entry), *node.body]
    return made


def check(body: Body, root: object) -> None:
    """Refuse the loops of a unit that change their dict, other than at the key of the round."""
    for loop in find(root, For) if body.unit.walked else ():
        for walked in body.unit.walked.get(loop.span, ()):
            for stmt in statements_of(loop.body):
                if _disturbs(stmt, loop, walked):
                    message = f"this may change {walked.text} while a loop runs over it"
                    advice = f"run over a copy of the keys: `for key in list({walked.text}):`"
                    body.sink.error(Code.ALIAS, message, stmt.span or loop.span, advice)
                    return


def path_of(expr: Expr) -> tuple[Expr, list[Expr]]:
    """The root of an expression, and the keys, indexes and field names that lead on from it."""
    steps: list[Expr] = []
    while isinstance(expr, Apply) and expr.op in (Op.GET, Op.AT, Op.FIELD, Op.NARROW, Op.COERCE):
        named = [Const(strings([expr.name]), expr.name)] if expr.op is Op.FIELD else []
        steps[:0] = named or expr.args[1:]
        expr = expr.args[0]
    return expr, steps


def bare(expr: Expr) -> Expr:
    """An expression without conversions around it."""
    while isinstance(expr, Apply) and expr.op is Op.COERCE:
        expr = expr.args[0]
    return expr


def store_of(stmt: Stmt) -> tuple[str, list[Expr], Expr | None]:
    """The name that a statement changes, as in `reads`, the steps from it, and the stored value."""
    if isinstance(stmt, Assign | Mutate):
        steps = [one.key if isinstance(one, Key) else one.index for one in stmt.place.steps]
        return f"self.{stmt.place.var}", steps, stmt.value if isinstance(stmt, Assign) else None
    if not isinstance(stmt, Bind):
        return "", [], None
    steps, value = [], bare(stmt.value)
    while isinstance(value, Apply) and value.op is Op.WITH:
        root, before = path_of(value.args[0])
        if not (isinstance(root, Local) and root.name == stmt.name and before == steps):
            break
        steps, value = [*steps, value.args[1]], bare(value.args[2])
    return stmt.name, steps, value


def _disturbs(stmt: Stmt, loop: For, walked: Walked) -> bool:
    name, steps, value = store_of(stmt)
    root, path = path_of(walked.whole)
    if walked.values and any(name in reads(step) for step in path):
        return True
    if name not in reads(root):
        return False
    for ours, theirs in zip(map(bare, path), map(bare, steps), strict=False):
        named = isinstance(ours, Const) and isinstance(ours.value, str)
        if named and isinstance(theirs, Const) and getattr(ours, "value", None) != theirs.value:
            return False
    if len(steps) <= len(path):
        return True
    deeper = value is None or len(steps) > len(path) + 1
    own = Local(loop.binder.type, loop.binder.name)
    if _is_key(bare(steps[len(path)]), own, loop):
        return walked.live and not deeper and value is not None and dicts.is_absent(value)
    inserts = getattr(walked.whole.type, "family", "") == "defaultdict"
    return walked.values or inserts or not deeper


def _is_key(expr: Expr, own: Local, loop: For) -> bool:
    """True if an expression is the key of the round, or a local that is set to nothing else."""
    if isinstance(expr, Apply) and expr.op is Op.RECORD and isinstance(own.type, RecordType):
        fields = [Apply(kind, Op.FIELD, (own,), name) for name, kind in own.type.fields]
        return [_origin(arg, loop) for arg in expr.args] == fields
    return _origin(expr, loop) == own


def _origin(expr: Expr, loop: For) -> Expr:
    expr = bare(expr)
    if isinstance(expr, Apply) and expr.op is Op.FIELD:
        return replace(expr, args=(_origin(expr.args[0], loop),))
    if not isinstance(expr, Local):
        return expr
    values = [one.value for one in loop.body if isinstance(one, Bind) and one.name == expr.name]
    once = sum(one.name == expr.name for one in find(loop.body, Bind)) == 1
    if not (once and values):
        return expr
    at = next(at for at, one in enumerate(loop.body) if getattr(one, "name", "") == expr.name)
    return (
        _origin(values[0], replace(loop, body=loop.body[:at]))
        if not reads(values[0]) & locals_bound(loop.body[at:])
        else expr
    )
