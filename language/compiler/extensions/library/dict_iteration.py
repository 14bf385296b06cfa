"""Loops over dicts and maps.

`for k, v in d.items()` becomes `for k in d: v = d[k]`, so that the analyses see each round use its
own entry. That means the same as long as the loop changes no other entry, which is checked here.
Python itself fails when a dict gains or loses a key during a loop over it.
"""

from __future__ import annotations

import ast
from dataclasses import replace
from functools import lru_cache

from quorate.language.base.diagnostics import Code
from quorate.language.ir import dicts
from quorate.language.ir.analysis.definedness import reads
from quorate.language.ir.nodes import Apply, Bind, Const, Expr, For, Local, Op, Stmt, Var
from quorate.language.ir.types import DictType, RecordType
from quorate.language.ir.walk import bare, find, locals_bound, statements_of
from quorate.language.schema.tables import SpecFeature
from quorate.language.syntax.templates import edited, noted, written

from ...analysis import aliases
from ...changes import dict_loops
from ...core import ir_paths
from ...core.alias_facts import SAME
from ...core.builder import Builder
from ...dispatch import hooks
from ...values import dict_reads


@hooks.dict_loop.register
def over_keys(
    body: Builder, node: ast.For, whole: Expr, source: ast.expr, view: str, live: bool
) -> ast.For:
    """A loop over a view of a dict as one over its keys. Notes what `check` has to look for."""
    values = view in ("values", "items")
    live = live and isinstance(whole.type, DictType)
    if values or live:
        body.shape.resolver.features.add(SpecFeature.DICTS)
        text = ast.unparse(source)
        walked = (dict_loops.IteratedDict(one, text, values, live) for one in _owners(body, whole))
        body.unit[dict_loops.IteratedDicts].setdefault(body.span(node), []).extend(walked)
    return _rewritten(node, source, view)


def _owners(body: Builder, whole: Expr) -> list[Expr]:
    """The paths through which a dict can be changed."""
    path = aliases.path_of(body.unit, whole) or whole
    root = ir_paths.path_of(path)[0]
    if isinstance(root, Var) or SAME not in aliases.facts_of(body.unit, root):
        return [whole, path]
    shared = set(body.shape.variables) & aliases.variables_shared(body.unit, whole)
    return [whole, *(Var(body.shape.variables[name].type, name) for name in sorted(shared))]


@lru_cache(maxsize=1024)
def _rewritten(node: ast.For, source: ast.expr, view: str) -> ast.For:
    made = edited(node, iter=source)
    if view not in ("values", "items"):
        return made
    key = written("_key", node.target)
    target = node.target
    template = "T = V"
    match view, node.target:
        case "items", ast.Tuple([ast.Name() as key, target]):
            pass
        case "items", _:
            template = "T = K, V"
    entry = noted(written("D[K]", node.iter, D=source, K=key), dict_reads.PRESENT, True)
    made.target = written("K = 0", node.target, K=key).targets[0]
    made.body = [written(template, node.target, T=target, K=key, V=entry), *node.body]
    return made


@hooks.check_dict_loops.register
def check(body: Builder, root: object) -> None:
    """Refuse the loops of a unit that change their dict, other than at the key of the round."""
    for loop in find(root, For):
        for walked in body.unit[dict_loops.IteratedDicts].get(loop.span, ()):
            for stmt in statements_of(loop.body):
                if _disturbs(stmt, loop, walked):
                    message = f"this may change {walked.text} while a loop runs over it"
                    advice = f"run over a copy of the keys: `for key in list({walked.text}):`"
                    body.sink.error(Code.ALIAS, message, stmt.span or loop.span, advice)
                    return


def _disturbs(stmt: Stmt, loop: For, walked: dict_loops.IteratedDict) -> bool:
    name, steps, value = ir_paths.store_of(stmt)
    root, path = ir_paths.path_of(walked.whole)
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
    if reads(values[0]) & locals_bound(loop.body[at:]):
        return expr
    return _origin(values[0], replace(loop, body=loop.body[:at]))
