"""Loops with `break`, `continue`, `return` or `else`, and `while`.

A loop of the IR always runs to its end. A jump sets a flag that skips the remaining rounds, and a
branch after the loop picks the code that follows. Values that a jump takes out of the loop wait in
options, because the IR reads no local that may be unbound.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache

from ..base.diagnostics import Code
from ..ir.nodes import Apply, Bind, Expr, For, If, Local, Op, Stmt
from ..ir.types import BOOL, OptionType, Type
from ..ir.walk import find, has_choice, locals_bound, rewritten
from . import assertions, construct, searches, sequencing, statements, worklists
from .context import Body, Skip
from .effects import CHOICE, effects_of
from .expressions import expression
from .flow import Flow
from .scopes import assigned_in
from .unrolling import unrolled

WHILE_LIMIT, CHOOSING_LIMIT = 32, 6
"""The default `while_limit`, and the one for loops that choose, which are written out."""

MOST_ROUNDS = 5_000
"""The largest `while_limit`."""

_TRUE, _FALSE = construct.truth(True), construct.truth(False)


class _Finish(ast.Break):
    """The end of a `while` whose test is false. Unlike `break`, it leads to the `else`."""


@dataclass
class Loop:
    """A loop under translation, with a flag for each way out of it.

    `carried` maps the names that are read after a `break` to the locals that take them there.
    """

    node: ast.For | ast.While
    result: str | None
    returned: str
    broken: str
    finished: str
    carried: dict[str, str] = field(default_factory=dict)
    flow: Flow | None = None  # of the current pass through the body


@lru_cache(maxsize=8192)
def jumps(node: ast.AST, inside: bool = False) -> bool:
    """True if a statement may skip the ones after it. `inside` ignores jumps within a loop."""
    match node:
        case ast.Return():
            return True
        case ast.Break() | ast.Continue():
            return not inside
        case ast.For() | ast.While():
            left = any(jumps(one, True) for one in node.body)
            return left or any(jumps(one, inside) for one in node.orelse)
        case ast.If() | ast.Match() | ast.match_case() | ast.Try() | ast.ExceptHandler():
            return any(jumps(one, inside) for one in ast.iter_child_nodes(node))
    return assertions.always_fails(node) and not inside


def is_plain(body: Body, node: ast.For | ast.While) -> bool:
    """True if a loop has no jumps, or if `loop` is already taking care of them."""
    if isinstance(node, ast.While):
        return False
    return _is_current(body, node) or not (node.orelse or any(map(jumps, node.body)))


def _is_current(body: Body, node: ast.For) -> bool:
    return body.loop is not None and body.span(body.loop.node) == body.span(node)


def begin_pass(body: Body, node: ast.For, flow: Flow) -> None:
    """Make jumps hand their facts to the end of this pass."""
    if body.loop is not None and _is_current(body, node):
        body.loop.flow = flow


def jump(body: Body, node: ast.Break | ast.Continue) -> list[Stmt]:
    """Translate `break` or `continue`. The caller skips the rest of the round."""
    current = body.loop
    assert current is not None
    assert current.flow is not None
    out: list[Stmt] = []
    if isinstance(node, _Finish):
        out.append(Bind(current.finished, BOOL, _TRUE, body.span(node)))
    elif isinstance(node, ast.Break):
        for name, local in current.carried.items():
            read = sequencing.located(ast.Name(name, ast.Load()), node)
            out.append(statements._bind(body, local, expression(body, read), read))
        out.append(Bind(current.broken, BOOL, _TRUE, body.span(node)))
    current.flow.leave(False)
    return out


def returned(body: Body, node: ast.stmt) -> list[Stmt]:
    """The statement with which a `return` leaves the innermost loop, if there is one."""
    return [] if body.loop is None else [Bind(body.loop.returned, BOOL, _TRUE, body.span(node))]


def loop(
    body: Body, node: ast.For | ast.While, rest: Sequence[ast.stmt], result: str | None
) -> tuple[list[Stmt], bool]:
    """Translate a loop and the statements after it. True if every way through them jumps."""
    unit, outer = body.unit, body.loop
    flags = [unit.fresh(name) for name in ("returned", "broken", "finished")]
    current = Loop(node, outer.result if outer else result, flags[0], flags[1], flags[2])
    current.carried = {name: unit.fresh(name) for name in _carried(body, node)}
    earlier, errors = frozenset(unit.names), body.errors
    plain = _counted(body, node) if isinstance(node, ast.While) else node
    body.loop = current
    try:
        *before, made = statements.statement(body, sequencing.edited(plain, orelse=[]))
    finally:
        body.loop = outer
    if body.errors > errors:
        raise Skip
    assert isinstance(made, For)
    worklists.refuse_skipped_failures(body, node)
    before += worklists.rehearsal(body, node)
    used = [flag for flag in flags if flag in locals_bound(made.body)]
    arms, ended = _arms(body, current, used, rest, result)
    search = searches.as_search(made, used[0], earlier) if len(used) == 1 else None
    if search is None or isinstance(node, ast.While):
        return [*before, *_flagged(body, current, made, used, arms)], ended
    found, then = search
    if (made.span, made.binder.name) in unit.loose_loops:
        unit.loose_binders.add(made.binder.name)
    if used[0] not in arms:
        return [*before, If(found, then, (), made.span), *arms[""]], ended
    return [*before, If(found, (*then, *arms[used[0]]), tuple(arms[""]), made.span)], ended


def _is_endless(node: ast.For | ast.While) -> bool:
    return isinstance(node, ast.While) and getattr(node.test, "value", None) == 1


def _carried(body: Body, node: ast.For | ast.While) -> list[str]:
    """The names that a loop binds and later code reads, if `else` or `while True` allow that."""
    if not node.orelse and not _is_endless(node):
        return []
    first: dict[str, ast.expr_context] = {}
    later = (n for n in ast.walk(body.node) if isinstance(n, ast.Name))
    for name in sorted(later, key=lambda name: name.lineno):
        if name.lineno > (node.end_lineno or 0):
            first.setdefault(name.id, name.ctx)
    return [
        name
        for name in assigned_in([sequencing.edited(node, orelse=[])])
        if isinstance(first.get(name), ast.Load)
        and getattr(body.names.get(name), "name", "") not in body.unit.defined
    ]


def limit_of(body: Body, node: ast.expr, usual: int) -> int:
    """The `while_limit` of the spec."""
    shape = body.shape
    limit = shape.parameters.get("while_limit", getattr(shape.spec, "while_limit", usual))
    if "while_limit" in shape.variables or type(limit) is not int or not 0 < limit <= MOST_ROUNDS:
        message = f"while_limit must be a constant from 1 to {MOST_ROUNDS:,}"
        advice = "write `while_limit = 200` in the class, without a type"
        body.fail(Code.DECLARATION, message, node, advice)
    return limit


def _counted(body: Body, node: ast.While) -> ast.For:
    """A `while` as a loop over its rounds, and one more in which the test has to be false."""
    usual = CHOOSING_LIMIT if CHOICE in effects_of(body, node) else WHILE_LIMIT
    shape, limit = body.shape, limit_of(body, node.test, usual)
    assertions.instrument(body)
    shape.while_limits[body.file.path, node.lineno] = limit
    number = sequencing.new_name(body, node.test, "round")
    check = assertions.Limit(ast.Compare(number, [ast.Lt()], [ast.Constant(limit)]))
    source = ast.Call(ast.Name("range", ast.Load()), [ast.Constant(limit + 1)], [])
    turn = ast.If(node.test, [check, *node.body], [_Finish()])
    return sequencing.located(ast.For(ast.Name(number.id, ast.Store()), source, [turn], []), node)


def _arms(
    body: Body, current: Loop, used: list[str], rest: Sequence[ast.stmt], result: str | None
) -> tuple[dict[str, list[Stmt]], bool]:
    """The code after a loop, by the flag that leads there. The key "" is for all other cases."""
    node, unit = current.node, body.unit
    arms = {current.returned: returned(body, node)} if current.returned in used else {}
    ways = {} if _is_endless(node) else {"": [*node.orelse, *rest]}
    if current.broken in used and (node.orelse or _is_endless(node)):
        ways = {current.broken: list(rest), **ways}
    flow, all_ended = Flow(body), True
    for flag, nodes in ways.items():
        flow.enter({})
        arms[flag] = []
        for name, local in current.carried.items() if flag else ():
            target = sequencing.located(ast.Name(name, ast.Store()), node)
            value = Local(unit.type_of(local, BOOL), local)
            arms[flag].append(statements._assign_local(body, target, value, None))
        following, ended = statements.block(body, nodes, result)
        arms[flag] += following
        all_ended &= ended
        flow.leave(ended)
    flow.join()
    return arms or {"": assertions.no_result(result)}, all_ended


def _flagged(
    body: Body, current: Loop, made: For, used: list[str], arms: dict[str, list[Stmt]]
) -> list[Stmt]:
    """The loop with its flags, and the branch that follows it."""
    out: list[Stmt] = [Bind(flag, BOOL, _FALSE, made.span) for flag in used]
    tests: dict[str, Expr] = {flag: Local(BOOL, flag) for flag in used}
    going = [construct.negation(test) for test in tests.values()]
    leaving = dict.fromkeys(current.carried.values(), current.broken)
    leaving[current.result or ""] = current.returned
    kinds = {one.name: one.type for one in find(made, Bind) if one.name in leaving}
    for name, kind in kinds.items():
        option = kind if isinstance(kind, OptionType) else OptionType(kind)
        kept = Local(option, body.unit.fresh("kept"))
        out.append(Bind(kept.name, option, construct.none(option), made.span))
        made = _redirected(made, name, kept)
        value = kept if option is kind else Apply(kind, Op.NARROW, (kept,), span=made.span)
        arms[leaving[name]].insert(0, Bind(name, kind, value, made.span))
        if option is not kind:  # It shows the analyses that the value is there.
            tests[leaving[name]] = construct.negation(Apply(BOOL, Op.IS_NONE, (kept,)))
    if isinstance(current.node, ast.While) and has_choice(made.body):
        out += unrolled(body, made, used, current.node)
    elif going:
        inner = made.body
        match inner:
            case (If(test, then, ()),):  # the form that `ir/analysis/order_conditions.py` knows
                going, inner = [*going, test], then
        turn = If(construct.junction(Op.AND, going), inner, (), made.span)
        out.append(replace(made, body=(turn,)))
    else:
        out.append(made)
    _, after = arms.popitem()
    for flag, arm in reversed(arms.items()):
        after = [If(tests[flag], tuple(arm), tuple(after), made.span)] if arm or after else []
    return [*out, *after]


def _redirected(made: For, name: str, kept: Local) -> For:
    """The loop with its stores to a local going to an option instead."""

    def stored(bind: Bind) -> Bind:
        if bind.name != name:
            return bind
        return Bind(kept.name, kept.type, _as(bind.value, kept.type), bind.span)

    return rewritten(made, Bind, stored)


def _as(value: Expr, kind: Type) -> Expr:
    return value if value.type == kind else Apply(kind, Op.COERCE, (value,), span=value.span)
