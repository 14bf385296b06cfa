"""Loops with `break`, `continue`, `return` or `else`, and `while`.

A loop of the IR always runs to its end. A jump sets a flag that skips the remaining rounds, and a
branch after the loop picks the code that follows. Values that a jump takes out of the loop wait in
options, because the IR reads no local that may be unbound.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence
from dataclasses import replace

from ...base.attributes import replaced
from ...ir.nodes import Apply, Bind, Binder, Expr, For, If, Local, Op, Stmt
from ...ir.signatures import element_type
from ...ir.types import BOOL, Type
from ...ir.walk import find, has_choice, locals_bound, rewritten
from ...syntax import scopes
from ...syntax.nodes import LoopLimitCheck
from ...syntax.scopes import assigned_in
from ...syntax.templates import edited, located
from ..analysis import aliases, loop_elements, narrowing
from ..analysis.aliases import note_element
from ..analysis.effects import CHOICE, effects_of
from ..analysis.flow import BranchFlow
from ..analysis.ordering import OrderTracker
from ..changes import loop_sources
from ..core import construct, symbols
from ..core.builder import Builder, Result
from ..core.context import LoopContext, OutOfScopeName, SkipStatement
from ..core.typing_rules import most_elements, with_none
from ..dispatch import hooks
from ..dispatch.tables import BRANCHES, STATEMENTS
from ..functions import assertions, returns, searches
from ..values import targets
from ..variables import local_variables
from ..variables.widening import passes

_TRUE = construct.truth(True)
_FALSE = construct.truth(False)


class _NormalLoopExit(ast.Break):
    """The end of a `while` whose test is false. Unlike `break`, it leads to the `else`."""


@STATEMENTS.entry(ast.For, ast.While)
def _statement(body: Builder, node: ast.For | ast.While) -> list[Stmt]:
    """A loop. It is plain if it has no jumps, or if `loop` is already taking care of them."""
    if isinstance(node, ast.For) and (
        _is_current(body, node) or not (node.orelse or any(map(scopes.jumps, node.body)))
    ):
        return _plain_for(body, node)
    return loop(body, node, (), None)[0]


def _is_current(body: Builder, node: ast.For) -> bool:
    return body.loop is not None and body.span(body.loop.node) == body.span(node)


def begin_pass(body: Builder, node: ast.For, flow: BranchFlow) -> None:
    """Make jumps hand their facts to the end of this pass."""
    current = body.loop
    if current is None or not _is_current(body, node):
        return

    def leave(jump: ast.stmt) -> None:
        if isinstance(jump, ast.Break) and not isinstance(jump, _NormalLoopExit):
            current.unlinked_at_break |= flow.restore_links()
        flow.leave(False)

    current.leave = leave


@BRANCHES.entry(ast.Break, ast.Continue)
def _jump(body: Builder, node: ast.Break | ast.Continue, *_: object) -> tuple[list[Stmt], bool]:
    """Translate `break` or `continue`. The caller skips the rest of the round."""
    current = body.loop
    assert current is not None
    assert current.leave is not None
    out: list[Stmt] = []
    if isinstance(node, _NormalLoopExit):
        out.append(Bind(current.finished, BOOL, _TRUE, body.span(node)))
    elif isinstance(node, ast.Break):
        for name, local in current.carried.items():
            read = located(ast.Name(name, ast.Load()), node)
            out.append(body.store_local(local, body.expression(read), read))
        out.append(Bind(current.broken, BOOL, _TRUE, body.span(node)))
    current.leave(node)
    return out, True


def loop(
    body: Builder, node: ast.For | ast.While, rest: Sequence[ast.stmt], result: str | None
) -> tuple[list[Stmt], bool]:
    """Translate a loop and the statements after it. True if every way through them jumps."""
    unit = body.unit
    outer = body.loop
    flags = [unit.fresh(name) for name in ("returned", "broken", "finished")]
    current = LoopContext(node, outer.result if outer else result, flags[0], flags[1], flags[2])
    current.carried = {name: unit.fresh(name) for name in _carried(body, node)}
    earlier = frozenset(unit.names)
    errors = body.errors
    plain = _counted(body, node) if isinstance(node, ast.While) else node
    with replaced(body, "loop", current):
        *before, made = body.statement(edited(plain, orelse=[]))
    if body.errors > errors:
        raise SkipStatement
    assert isinstance(made, For)
    if check := body.states[loop_sources.LoopChecks].get(node.lineno):
        before += check(node)
    used = [flag for flag in flags if flag in locals_bound(made.body)]
    arms, ended = _arms(body, current, used, rest, result)
    search = searches.as_search(made, used[0], earlier) if len(used) == 1 else None
    if search is None or isinstance(node, ast.While):
        return [*before, *_flagged(body, current, made, used, arms)], ended
    found, then = search
    if (made.span, made.binder.name) in unit[OrderTracker].loose_loops:
        unit[OrderTracker].loose_binders.add(made.binder.name)
    if used[0] not in arms:
        return [*before, If(found, then, (), made.span), *arms[""]], ended
    return [*before, If(found, (*then, *arms[used[0]]), tuple(arms[""]), made.span)], ended


def _is_endless(node: ast.For | ast.While) -> bool:
    return isinstance(node, ast.While) and getattr(node.test, "value", None) == 1


def _carried(body: Builder, node: ast.For | ast.While) -> list[str]:
    """The names that a loop binds and later code reads, if `else` or `while True` allow that."""
    if not node.orelse and not _is_endless(node):
        return []
    first: dict[str, ast.expr_context] = {}
    later = (n for n in ast.walk(body.node) if isinstance(n, ast.Name))
    for name in sorted(later, key=lambda name: name.lineno):
        if name.lineno > (node.end_lineno or 0):
            first.setdefault(name.id, name.ctx)
    read = (n for n in assigned_in([edited(node, orelse=[])]) if isinstance(first.get(n), ast.Load))
    return [n for n in read if getattr(body.names.get(n), "name", "") not in body.unit.defined]


def _counted(body: Builder, node: ast.While) -> ast.For:
    """A `while` as a loop over its rounds, and one more in which the test has to be false."""
    usual = symbols.CHOOSING_LIMIT if CHOICE in effects_of(body, node) else symbols.WHILE_LIMIT
    shape = body.shape
    limit = symbols.limit_of(body, node.test, usual)
    shape.while_limits[body.file.path, node.lineno] = limit
    number = body.new_name(node.test, "round")
    check = LoopLimitCheck(ast.Compare(number, [ast.Lt()], [ast.Constant(limit)]))
    source = ast.Call(ast.Name("range", ast.Load()), [ast.Constant(limit + 1)], [])
    turn = ast.If(node.test, [check, *node.body], [_NormalLoopExit()])
    return located(ast.For(ast.Name(number.id, ast.Store()), source, [turn], []), node)


def _arms(
    body: Builder, current: LoopContext, used: list[str], rest: Sequence[ast.stmt], result: Result
) -> tuple[dict[str, list[Stmt]], bool]:
    """The code after a loop, by the flag that leads there. The key "" is for all other cases."""
    node = current.node
    unit = body.unit
    arms = {current.returned: returns.returned(body, node)} if current.returned in used else {}
    exits = {} if _is_endless(node) else {"": [*node.orelse, *rest]}
    if current.broken in used and (node.orelse or _is_endless(node)):
        exits = {current.broken: list(rest), **exits}
    flow = BranchFlow(body)
    all_ended = True
    for flag, nodes in exits.items():
        flow.enter({})
        if flag == current.broken or current.broken not in exits:
            aliases.unlink(unit, current.unlinked_at_break)
        arms[flag] = []
        for name, local in current.carried.items() if flag else ():
            target = located(ast.Name(name, ast.Store()), node)
            value = Local(unit.type_of(local, BOOL), local)
            arms[flag].append(body.assign_local(target, value, None))
        following, ended = body.block(nodes, result)
        arms[flag] += following
        all_ended &= ended
        flow.leave(ended)
    flow.join()
    return arms or {"": assertions.no_result(result)}, all_ended


def _flagged(
    body: Builder, current: LoopContext, made: For, used: list[str], arms: dict[str, list[Stmt]]
) -> list[Stmt]:
    """The loop with its flags, and the branch that follows it."""
    out: list[Stmt] = [Bind(flag, BOOL, _FALSE, made.span) for flag in used]
    tests: dict[str, Expr] = {flag: Local(BOOL, flag) for flag in used}
    going = [construct.negation(test) for test in tests.values()]
    leaving = dict.fromkeys(current.carried.values(), current.broken)
    leaving[current.result or ""] = current.returned
    kinds = {one.name: one.type for one in find(made, Bind) if one.name in leaving}
    for name, kind in kinds.items():
        option = with_none(kind)
        kept = Local(option, body.unit.fresh("kept"))
        out.append(Bind(kept.name, option, construct.none(option), made.span))
        made = _redirected(made, name, kept)
        value = kept if option is kind else Apply(kind, Op.NARROW, (kept,), span=made.span)
        arms[leaving[name]].insert(0, Bind(name, kind, value, made.span))
        if option is not kind:  # It shows the analyses that the value is there.
            tests[leaving[name]] = construct.negation(Apply(BOOL, Op.IS_NONE, (kept,)))
    if isinstance(current.node, ast.While) and has_choice(made.body):
        out += hooks.unrolled(body, made, used, current.node)
    elif going:
        inner = made.body
        match inner:
            case (If(test, then, ()),):  # the form that `ir/analysis/order_conditions.py` knows
                going = [*going, test]
                inner = then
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


def _plain_for(body: Builder, node: ast.For) -> list[Stmt]:
    bound = scopes.names_in(node.target)
    source = body.source_of(node.iter)
    watch = loop_sources.LoopMutationCheck(body, node, source)
    turn = hooks.loop_element(body, node, source)
    names = dict(body.names)
    taken = dict(body.unit.names)
    ruled_out = set(body.unit.ruled_out)
    statements: list[Stmt] = []
    for _ in passes(body, node, most_elements(source.type), names):
        body.unit.names = dict(taken)
        body.unit.ruled_out = set(ruled_out)
        local = Local(element_type(source.type), body.unit.fresh("_".join(bound)))
        body.names = dict(names)
        statements = []
        targets.bind(body, node.target, local, statements)
        flow = BranchFlow(body)
        begin_pass(body, node, flow)
        flow.enter({})
        body.narrowed = narrowing.stable(body, node)
        note_element(body.unit, local.name, local.type, source)
        statements += local_variables.rebindable(body, bound, node.body)
        with loop_elements.each_round(body.unit, turn):
            statements += body.block(node.body, None)[0]
        for name, before in names.items():  # An inner loop or case may have taken the name.
            if (now := body.names[name]) != before and not symbols.is_stand_in(body, name):
                gone = isinstance(now, OutOfScopeName)
                names[name] = now if gone else OutOfScopeName(node.lineno)
        flow.leave(False)
        flow.enter({})
        flow.leave(False)
        flow.join()
    # A local that is first bound inside has no value after the loop.
    body.names = {**names, **dict.fromkeys(bound, OutOfScopeName(node.lineno))}
    for name in bound:
        narrowing.forget(body, name)
    aliases.note_rebound(body.unit, local.name)
    binder = Binder(local.name, local.type, source)
    made = For(binder, tuple(statements), body.span(node))
    watch.finish(made)
    return [made]


BRANCHES.add(ast.For, loop)
BRANCHES.add(ast.While, loop)
