"""`try`, rewritten into branches one statement at a time.

A `raise` becomes its handler, and a look-up gets a test in front. To leave a loop or a helper, an
exception stores the number of its handler in a local, on which the code after it branches.
"""

from __future__ import annotations

import ast
import inspect
from dataclasses import replace
from functools import partial
from typing import Any, cast

from quorate.language.base.diagnostics import Code
from quorate.language.ir.nodes import Expr, Stmt
from quorate.language.ir.signatures import placeholder
from quorate.language.ir.types import Type
from quorate.language.syntax import scopes, wrappers
from quorate.language.syntax.facts import SyntaxFact
from quorate.language.syntax.imports import global_named
from quorate.language.syntax.nodes import CallInTry, ExceptionExit
from quorate.language.syntax.scopes import assigned_names
from quorate.language.syntax.templates import edited, located, noted, store_to
from quorate.language.syntax.wrappers import ENTRY
from quorate.support.annotations import signature_of

from ...analysis import callees
from ...analysis.effects import effects_of
from ...core.builder import Builder, InlineTarget
from ...core.symbols import require_known
from ...dispatch import hooks
from ...dispatch.tables import BRANCHES, STATEMENTS
from ...functions import assertions, inlining
from . import raising
from .raising import Classes

_UNCAUGHT = (
    AssertionError, AttributeError, NameError, OverflowError, RecursionError,
    TypeError, UnboundLocalError, ZeroDivisionError,
)  # fmt: skip

_CAUGHT = SyntaxFact[Classes]()
"""The exceptions that a handler catches."""


def _classes(body: Builder, handler: ast.ExceptHandler) -> Classes:
    if (known := _CAUGHT.get(handler)) is not None:
        return known
    named: list[Any] = getattr(handler.type, "elts", [handler.type])
    found = tuple(global_named(body.function, one) for one in named)
    valid = all(isinstance(one, type) and issubclass(one, Exception) for one in found)
    hidden = (one for one in _UNCAUGHT if one is not RecursionError or one in found)
    if not valid or any(issubclass(one, found) for one in hidden):
        advice = "name KeyError, IndexError, ValueError, or a class of your own"
        message = "this handler would hide mistakes in the spec"
        body.fail(Code.SUBSET, message, handler.type or handler, advice)
    if handler.name in body.names or handler.name in assigned_names(body.node):
        body.fail(Code.NAME, f"{handler.name!r} is a local too", handler, "use another name")
    return found


def _handler(body: Builder, node: ast.Try, error: type) -> list[ast.stmt]:
    return next(one.body for one in node.handlers if issubclass(error, _classes(body, one)))


def _noting(
    body: Builder, node: ast.Try, flag: ast.Name, inner: list[ast.stmt], *leave: ast.stmt
) -> list[ast.stmt]:
    """Statements inside a `try` whose handlers only note their number and leave."""
    handlers = []
    for number, one in enumerate(node.handlers, 1):
        noting = edited(one, body=[store_to(flag, ast.Constant(number), flag), *leave])
        handlers.append(noted(noting, _CAUGHT, _classes(body, one)))
    return [located(ast.Try(inner, handlers, [], []), inner[0])] if inner else []


def _noted(node: ast.Try, flag: ast.Name, first: ast.stmt, rest: list[ast.stmt]) -> list[ast.stmt]:
    """A statement, and then the handler that it has noted, or else the rest."""
    for number, one in enumerate(node.handlers, 1):
        rest = [ast.If(ast.Compare(flag, [ast.Eq()], [ast.Constant(number)]), one.body, rest)]
    return [store_to(flag, ast.Constant(0), flag), first, *rest]


def opened(body: Builder, node: ast.Try) -> list[ast.stmt]:
    """Statements that mean the same as a `try`, with its first statement taken out of it."""
    made = _finally(body, node) if node.finalbody else _opened(body, node)
    return located(ast.If(ast.Constant(True), made, []), node).body


def _opened(body: Builder, node: ast.Try) -> list[ast.stmt]:
    caught = tuple(one for handler in node.handlers for one in _classes(body, handler))
    if not node.body:
        return node.orelse
    first, *more = node.body
    _refuse_runtime_errors(body, node, caught)
    rest: list[ast.stmt] = [edited(node, body=more)]
    if isinstance(first, ast.FunctionDef) or not raising.may_raise(body, first, caught):
        return [first, *rest]
    head: ast.AST = first
    made = [first, *rest]
    match first:
        case ast.Try(finalbody=[last, *_]):
            message = "an exception cannot pass a `finally` on its way to a handler"
            body.fail(Code.SUBSET, message, last, "move the `finally` to the outer `try`")
        case ast.Try():
            return [edited(node, body=[*opened(body, first), *more])]
        case ast.Expr(ast.Call() as call) if assertions.is_shown(body, call):
            if raising.preconditions(body, first, caught):
                name = ast.unparse(call.func)
                message = f"the arguments of {name} cannot raise an exception that is caught"
                body.fail(Code.SUBSET, message, first, "compute its parts in locals first")
        case ast.Raise():
            return _raised(body, node, first, caught)
        case ast.If(head, yes, no):
            then, orelse = ([edited(node, body=[*arm, *more])] for arm in (yes, no))
            made = [edited(first, body=then, orelse=orelse)]
        case ast.For(iter=head) | ast.While(test=head) | ast.Match(subject=head):
            made = _compound(body, node, first, caught)
        case ast.stmt(value=ast.Call() as call) if callees.helper_of(body, call.func):  # type: ignore[misc]
            head = ast.Tuple([getattr(call.func, "value", ast.Constant(0)), *call.args], ast.Load())
            head.elts += [one.value for one in call.keywords]
            made = _called(body, node, first, call)
    for test, error in reversed(raising.preconditions(body, head, caught)):
        made = [located(ast.If(test, made, _handler(body, node, error)), first)]
    return made


def _refuse_runtime_errors(body: Builder, node: ast.Try, caught: Classes) -> None:
    """Refuse to catch an exception that `@contextmanager` turns into a RuntimeError."""
    for part in entry_of(node):
        if raising.may_raise(body, part, caught):
            message = "a manager that catches an exception here never reaches its `yield`"
            body.fail(Code.SUBSET, message, part, "do this before the `try`")
    if StopIteration not in caught or isinstance(node.body[0], ast.Try):
        return
    owner = partial(wrappers.owner_of, body.shape.spec, body.function.__code__.co_filename)
    own = {None, *(owner(one) for one in node.handlers if StopIteration in _classes(body, one))}
    for part in ast.walk(node.body[0]):
        if owner(part) not in own and raising.may_raise(body, part, (StopIteration,)):
            message = "a StopIteration that leaves a manager becomes a RuntimeError"
            body.fail(Code.SUBSET, message, part, "give `next` a default, or catch it there")


def _raised(body: Builder, node: ast.Try, first: ast.Raise, caught: Classes) -> list[ast.stmt]:
    error = raising.class_of(body.function, first)
    parts = (one for one in ast.walk(first) if one is not first.exc)
    if error is None or not all(raising.is_harmless(body, one) for one in parts):
        message = "inside a `try`, a `raise` names its class and has a message that cannot fail"
        body.fail(Code.SUBSET, message, first, "compute the parts of the message in locals first")
    for name in ast.walk(first):
        if isinstance(name, ast.Name) and name is not first.cause:
            require_known(body, name)
    if not issubclass(error, caught):
        return [first]
    call = first.exc if isinstance(first.exc, ast.Call) else ast.Call(ast.Constant(0), [], [])
    hooks.evaluate_message(body, call)  # only for its errors: a harmless message has no traps
    if not _takes(error, call):
        body.fail(Code.CALL, f"these arguments do not fit {error.__name__}", first)
    return _handler(body, node, error)


def _takes(error: type, call: ast.Call) -> bool:
    """True if the arguments of a call fit the constructor of an exception."""
    if not inspect.isfunction(made := inspect.getattr_static(error, "__init__")):
        return not call.keywords
    try:
        signature_of(made).bind(error, *call.args, **{k.arg or "": k for k in call.keywords})
    except TypeError:
        return False
    return True


def _compound(
    body: Builder, node: ast.Try, first: ast.For | ast.While | ast.Match, caught: Classes
) -> list[ast.stmt]:
    flag = body.new_name(located(ast.Constant(0), first), "raised")
    if isinstance(first, ast.Match):
        repeated = [one.guard for one in first.cases if one.guard]
        cases = [edited(one, body=_noting(body, node, flag, one.body)) for one in first.cases]
        first = edited(first, cases=cases)
    else:
        repeated = [first.test if isinstance(first, ast.While) else first.target]
        turn = _noting(body, node, flag, first.body, ast.Break())
        first = edited(first, body=turn, orelse=_noting(body, node, flag, first.orelse))
    for part in repeated:
        if raising.may_raise(body, part, caught):
            raising.refuse(body, part)
    return _noted(node, flag, first, [edited(node, body=node.body[1:])])


def _called(body: Builder, node: ast.Try, first: ast.stmt, call: ast.Call) -> list[ast.stmt]:
    flag = body.new_name(call, "raised")
    more = node.body[1:]
    parts = ast.iter_child_nodes(call)
    if isinstance(first, ast.AugAssign) or any(effects_of(body, one) for one in parts):
        raising.refuse(body, call)
    if isinstance(first, ast.Return) and not _has_value(body, call):
        more = [edited(first, value=None)]
        first = located(ast.Expr(call), first)
    if isinstance(first, ast.Expr):
        first = located(CallInTry([], call), first)
    elif not isinstance(first, CallInTry):
        value = body.new_name(call)
        more = [edited(first, value=value), *more]
        first = located(CallInTry([edited(value, ctx=ast.Store())], call), first)
    first = edited(first, around=(*getattr(first, "around", ()), (node, flag)))
    return _noted(node, flag, first, [edited(node, body=more)])


def _has_value(body: Builder, call: ast.Call) -> bool:
    target = cast(InlineTarget, callees.helper_of(body, call.func))
    return scopes.has_value(body.sources.function(target.function)[0])


@hooks.call_in_try.register
def attempt(body: Builder, node: CallInTry) -> list[Stmt]:
    """Inline a helper whose exceptions are caught."""

    def prepare(child: Builder) -> None:
        inner = child.node.body
        for around, flag in node.around:
            own = child.new_name(located(ast.Constant(0), child.node), "raised")
            child.names[own.id] = body.names[flag.id]
            inner = _noting(body, around, own, inner, located(ExceptionExit(), child.node))
        child.node = edited(child.node, body=inner)

    call = cast(ast.Call, node.value)
    target = callees.helper_of(body, call.func)
    assert target is not None
    target = replace(target, prepare=prepare)
    if not node.targets:
        return inlining.inline_procedure(body, target, call)
    made, value = inlining.inline_effects(body, target, call)
    return [*made, body.assign_local(cast(ast.Name, node.targets[0]), value, None)]


def _finally(body: Builder, node: ast.Try) -> list[ast.stmt]:
    """The statements with the `finally` at their end, and no `try` around it."""
    last = node.finalbody
    for one in last:
        if scopes.jumps(one) or any(not effect.root for effect in effects_of(body, one)):
            message = "a jump, guard or choice in `finally` could drop an exception"
            body.fail(Code.SUBSET, message, one, "move it behind the `try`")
    inner = edited(node, finalbody=[])
    if any(_leaves(one) for one in ast.iter_child_nodes(inner)):
        message = "a `return`, `break` or `continue` cannot pass a `finally`"
        body.fail(Code.SUBSET, message, last[0], "set a local, and jump behind the `try`")
    return [inner, *last]


def _leaves(node: ast.AST) -> bool:
    """Like `loops.jumps`, without `raise`."""
    if isinstance(node, ast.For | ast.While | ast.Return | ast.Break | ast.Continue):
        return scopes.jumps(node)
    return not isinstance(node, ast.FunctionDef) and any(map(_leaves, ast.iter_child_nodes(node)))


def entry_of(node: ast.Try) -> list[ast.AST]:
    """The code in a manager's `try` that runs before its `yield`."""
    return ENTRY.get(node) or []


@hooks.unused_result.register
def any_value(body: Builder, kind: Type) -> Expr:
    """A value for a result that is never read."""
    if value := placeholder(kind):
        return value
    message = f"{body.node.name}() raises into a `try`, so its result has to be optional"
    body.fail(Code.SUBSET, message, body.node, "declare it as `-> ... | None`")


BRANCHES.add(
    ast.Try, lambda body, node, rest, result: body.block([*opened(body, node), *rest], result)
)
STATEMENTS.add(ast.Try, lambda body, node: body.block(opened(body, node), None)[0])
