"""Builds one control-flow graph of a process and the helpers that it awaits, from the end back."""

from __future__ import annotations

import ast
import inspect
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any

from ..base.kinds import SourceSpan
from ..declare.members import MISSING
from ..declare.parts import members_of
from . import loops
from .awaits import AwaitHoister, assignment, waits
from .declaration import ProcessMethod, kind_of, point
from .loop_sources import require_snapshot
from .nodes import AwaitNode, BasicBlock, BranchNode, ExceptHandler, FlowNode, LoopHeader
from .source import (
    ParsedFunction,
    ProcessScope,
    Untranslatable,
    binding_field,
    code,
    expression,
    name_of,
    origin,
    rebuilt,
    standing_for,
    within,
)

MOST_STATEMENTS = 20_000
"""Statements of a process with all its helpers written out, at most."""


@dataclass(frozen=True)
class JumpTargets:
    """The targets of the jumps out of a block, and the calls that lead to it."""

    functions: tuple[ParsedFunction, ...]
    calls: tuple[SourceSpan, ...]
    returns: FlowNode
    result: str = ""  # the local for the value of `return`
    breaks: FlowNode | None = None
    continues: FlowNode | None = None
    handlers: tuple[ExceptHandler, ...] = ()
    heads: tuple[FlowNode, ...] = ()
    handling: ast.ExceptHandler | None = None
    body: tuple[ast.stmt, ...] = ()  # of the innermost function


class ControlFlowGraph:
    """The graph of a process in a class. `rebound` are the attributes that some code assigns."""

    def __init__(self, spec: type, main: ParsedFunction, rebound: Callable[[str], bool]) -> None:
        self.spec, self._rebound = spec, rebound
        self.names = ProcessScope(main)
        given = main.node.args
        if given.defaults or given.vararg or given.kwarg or given.kwonlyargs or not given.args:
            advice = "write `self` first, and then plain names with types"
            raise Untranslatable(main.node, "a process cannot have such parameters", advice)
        self.own, *self.parameters = (self.names.of(main, one.arg) for one in given.args)
        for one in given.args:
            if one.arg in main.assigned:
                message = f"{one.arg} names the instance of the process, so it cannot be assigned"
                raise Untranslatable(one, message, "assign to a local with another name")
        self._parts = members_of(spec)
        self.loops: set[str] = set()
        self._awaits, self._size = AwaitHoister(self.names, self._is_stable), 0
        self.end = FlowNode()
        self.entry = FlowNode([self._body({}, JumpTargets((main,), (), self.end))])

    def _is_stable(self, node: ast.expr) -> bool:
        if isinstance(node, ast.Attribute) and name_of(node.value) == self.own:
            computed = isinstance(inspect.getattr_static(self.spec, node.attr, None), property)
            return not (computed or self._rebound(node.attr))
        fixed = isinstance(node, ast.Constant) or name_of(node) in self.parameters
        return fixed or self.names.value(node) is not MISSING

    def _body(self, same: dict[str, ast.expr], context: JumpTargets) -> FlowNode:
        function = context.functions[-1]

        def resolved(node: Any) -> Any:
            match node:
                case ast.Attribute(ast.Attribute(ast.Name(self.own) as own, part), member):
                    if (part, member) in self._parts:
                        node.value, node.attr = own, f"{part}_{member}"
                case ast.Call(ast.Attribute(ast.Call(ast.Name("super"), []), name)):
                    owner = self._owner(name, function.owner, node)
                    holder = self.names.constant(owner.__name__, owner)
                    node.func = standing_for(expression(f"{holder}.{name}"), node.func)
                    node.args.insert(0, expression(self.own))
            return node

        body = rebuilt(self.names.body(function, same), resolved)
        context = replace(context, body=tuple(body))
        return self.block([*body, ast.Return(None)], context.returns, context)

    def _callee(self, node: ast.expr) -> tuple[Any, int]:
        if (found := self.names.value(node)) is MISSING and isinstance(node, ast.Attribute):
            member = inspect.getattr_static(self.spec, node.attr, None)
            return getattr(member, "__func__", member), not isinstance(member, staticmethod)
        return found, 0

    def _owner(self, name: str, behind: type | None, at: ast.AST) -> type:
        classes = self.spec.__mro__
        for owner in classes[classes.index(behind) + 1 if behind else 0 :]:
            if name in vars(owner):
                return owner
        raise Untranslatable(at, f"{self.spec.__name__} has no method {name!r}")

    def block(self, statements: list[ast.stmt], then: FlowNode, context: JumpTargets) -> FlowNode:
        """The first node of some statements."""
        plain: list[ast.stmt] = []
        for one in reversed(statements):
            self._size += 1
            if self._size > MOST_STATEMENTS:
                raise Untranslatable(self.names.main.node, "this process is too large", "split it")
            match one:
                case ast.Pass() | ast.Expr(ast.Constant()) | ast.AnnAssign(value=None):
                    continue
            if waits(one) or loops.jumps(one):
                then, plain = self._statement(one, self._run(plain, then, context), context), []
            else:
                loops.require_end(one)
                plain.insert(0, one)
        return self._run(plain, then, context)

    def _run(self, statements: list[ast.stmt], then: FlowNode, context: JumpTargets) -> FlowNode:
        harmless = ast.Assign | ast.Name | ast.Constant
        parts = (part for one in statements for part in ast.walk(one))
        safe = all(isinstance(part, harmless) or not origin(part) for part in parts)
        handlers = () if safe else context.handlers
        return BasicBlock([then], statements, handlers) if statements else then

    def _statement(self, node: ast.stmt, then: FlowNode, context: JumpTargets) -> FlowNode:
        match node:
            case ast.Break() | ast.Continue():
                target = context.breaks if isinstance(node, ast.Break) else context.continues
                assert target is not None
                return target
            case ast.Return():
                first = loops.returning(node, self.names, context.result)
                return self.block([first], context.returns, context)
            case ast.Raise(None):
                return self._raise_again(node, context)
            case ast.Raise() if not waits(node):
                return BasicBlock([], [node], context.handlers)
            case ast.If(test, body, orelse):
                arms = [self.block(one, then, context) for one in (body, orelse)]
                return self._branch(test, arms, context)
            case ast.Match():
                return self._match(node, then, context)
            case ast.For() | ast.While():
                return self._loop(node, then, context)
            case ast.Try():
                return self._try(node, then, context)
            case ast.With() | ast.AsyncWith() | ast.AsyncFor() | ast.TryStar():
                message = "a process cannot wait in this statement, or jump out of it"
                raise Untranslatable(node, message, "write `try` with `finally`, or a plain loop")
            case ast.Expr(ast.Await(call)) | ast.Assign([ast.Name()], ast.Await(call)):
                if not waits(call):
                    target_name = name_of(getattr(node, "targets", [None])[0])
                    return self._await(call, target_name, then, context)
        return self.block(self._awaits.statement(node), then, context)

    def _branch(self, test: ast.expr, arms: list[FlowNode], context: JumpTargets) -> FlowNode:
        if isinstance(test, ast.Constant):
            return arms[not test.value]
        first, test = self._awaits.test(test)
        if context.handlers and not isinstance(test, ast.Name):
            name = self.names.local("test", "test")
            first.append(assignment(name, expression("True if TEST else False", TEST=test)))
            test = expression(name)
        return self.block(first, BranchNode(arms, statement=ast.If(test, [], [])), context)

    def _match(self, node: ast.Match, then: FlowNode, context: JumpTargets) -> FlowNode:
        for guard in (one.guard for one in node.cases if one.guard):
            risky = ast.Call | ast.Subscript | ast.BinOp
            failing = any(isinstance(one, risky) for one in within(guard))
            if waits(guard) or (context.handlers and failing):
                message = "this guard may wait, or raise an exception inside a `try`"
                raise Untranslatable(guard, message, "test it with an `if` inside the case")
        first, subject = self._awaits.test(node.subject)
        if context.handlers and not isinstance(subject, ast.Name):
            name = self.names.local((origin(node), "subject"), "subject")
            first, subject = [*first, assignment(name, subject)], expression(name)
        cases = [ast.match_case(rebuilt(one.pattern), one.guard, []) for one in node.cases]
        arms = [
            self.block([*self._captures(case), *one.body], then, context)
            for case, one in zip(cases, node.cases, strict=True)
        ]
        last = cases[-1].pattern
        always = isinstance(last, ast.MatchAs) and not last.pattern and not cases[-1].guard
        statement = standing_for(ast.Match(subject, cases), node)
        branch = BranchNode(arms + [then] * (not always), statement=statement)
        return self.block(first, branch, context)

    def _captures(self, case: ast.match_case) -> Iterator[ast.stmt]:
        """Capture into other names, and assign from those: the compiler ends them with a case."""
        for one in () if case.guard else ast.walk(case.pattern):
            if field := binding_field(one):
                name = getattr(one, field)
                setattr(one, field, caught := self.names.local((name, "case"), f"{name}_case"))
                yield assignment(name, expression(caught))

    def _loop(self, node: ast.For | ast.While, then: FlowNode, context: JumpTargets) -> FlowNode:
        if isinstance(node, ast.For) and waits(node.iter):
            first, values = self._awaits.test(node.iter)
            again = ast.For(node.target, values, node.body, node.orelse, lineno=0)
            return self.block([*first, standing_for(again, node)], then, context)
        if not waits(*node.body, getattr(node, "test", None)):
            return self.block(loops.without_jumps(node, self.names, context.result), then, context)
        if isinstance(node, ast.For):
            require_snapshot(node, context.body, self.own, self._callee)
        first, test, taking, rounds, rest = loops.as_while(node, self.names, self._is_stable)
        self.loops.add(rest)
        head = LoopHeader(statement=node, outer=context.heads, rounds=rounds)
        inner = replace(context, breaks=then, continues=head, heads=(*context.heads, head))
        body = self.block(node.body, head, inner)
        arms = [self.block(taking, body, inner), self.block(node.orelse, then, context)]
        head.successors = [self._branch(test, arms, inner)]
        return self.block(first, head, context)

    def _try(self, node: ast.Try, then: FlowNode, context: JumpTargets) -> FlowNode:
        inner = context
        if final := node.finalbody:
            for one in (jump for part in final for jump in loops.jumps(part)):
                if not isinstance(one, ast.Raise):
                    raise Untranslatable(one, "a jump out of `finally`", "move it below the `try`")
            outside = replace(context, handling=None)

            def through(target: Any) -> Any:
                return target and self.block(final, target, outside)

            then = through(then)
            inner = replace(
                context,
                returns=through(context.returns),
                breaks=through(context.breaks),
                continues=through(context.continues),
                handlers=tuple(replace(one, body=through(one.body)) for one in context.handlers),
            )
        bodies = ((h, self.block(h.body, then, replace(inner, handling=h))) for h in node.handlers)
        own = tuple(ExceptHandler(one.type, one.name, body) for one, body in bodies)
        everything = any(one.type is None for one in node.handlers)
        catching = replace(inner, handlers=own if everything else own + inner.handlers)
        return self.block(node.body, self.block(node.orelse, then, inner), catching)

    def _raise_again(self, node: ast.stmt, context: JumpTargets) -> FlowNode:
        """A bare `raise`. The state keeps no exception, so its class has to decide the handler."""
        caught = self._classes(context.handling.type) if context.handling else None
        for handler in context.handlers:
            wanted = self._classes(handler.classes)
            if caught and wanted:
                if not any(issubclass(a, b) or issubclass(b, a) for a in caught for b in wanted):
                    continue
                if not handler.name and all(issubclass(one, wanted) for one in caught):
                    return handler.body
            advice = "raise a new exception, as in `raise Failed from None`"
            raise Untranslatable(node, "it is not clear which `except` takes this `raise`", advice)
        handled = context.handling and context.handling.type
        what = ast.unparse(handled) if handled else "an exception"
        failure = self.names.constant("RuntimeError", RuntimeError)
        (again,) = code(f"raise {failure}({what + ' is raised again'!r})")
        return BasicBlock([], [standing_for(again, node)])

    def _classes(self, node: ast.expr | None) -> tuple[type, ...] | None:
        if node is None:
            return (BaseException,)
        found = tuple(map(self.names.value, node.elts if isinstance(node, ast.Tuple) else [node]))
        return found if all(isinstance(one, type) for one in found) else None

    def _await(self, call: ast.expr, target: str, then: FlowNode, context: JumpTargets) -> FlowNode:
        called, owner, given = MISSING, None, list[ast.expr]()
        if isinstance(call, ast.Call):
            called = self.names.value(call.func)
            match call.func:
                case ast.Attribute(ast.Name(self.own) as own, name):
                    owner, given = self._owner(name, None, call), [own]
                    called = vars(owner)[name]
                    if isinstance(called, ProcessMethod):
                        message = f"{name} is a process, which runs by itself"
                        raise Untranslatable(call, message, "move the common code into a helper")
                case ast.Attribute(inner, name) if self.names.value(inner) in self.spec.__mro__:
                    classes = self.names.value(inner).__mro__
                    owner = next((one for one in classes if name in vars(one)), None)
        if isinstance(called, staticmethod):
            called, given = called.__func__, []
        called = called.function if isinstance(called, ProcessMethod) else called
        if isinstance(call, ast.Call) and called is point:
            then = self.block(code(f"{target} = None" if target else ""), then, context)
            return self._point(call, then, context)
        ours = inspect.iscoroutinefunction(called) and called.__module__.split(".")[0] != "asyncio"
        if not (isinstance(call, ast.Call) and ours and inspect.isfunction(called)):
            advice = (
                "await `point(...)`, an `async def` of the spec, or one defined above the class"
            )
            raise Untranslatable(call, f"a process cannot await `{ast.unparse(call)}`", advice)
        if any(one.python is called for one in context.functions):
            raise Untranslatable(call, f"{called.__name__} awaits itself", "write a loop")
        function = ParsedFunction.read(called, owner, call)
        return self._call(function, call, given, target, then, context)

    def _call(
        self,
        function: ParsedFunction,
        call: ast.Call,
        given: list[ast.expr],
        target: str,
        then: FlowNode,
        context: JumpTargets,
    ) -> FlowNode:
        same, first = dict[str, ast.expr](), []
        arguments = _arguments(function.python, call, given)
        assigns = any(isinstance(one, ast.NamedExpr) for one in ast.walk(call))
        for name, value in arguments.items():
            if not isinstance(value, ast.expr):
                constant = value is None or type(value) in (bool, int, str)
                value = expression(repr(value) if constant else self.names.constant(name, value))
            # The caller's locals cannot change during the call, so they need no second variable.
            may_change = assigns or name in function.assigned
            if isinstance(value, ast.Name | ast.Constant) and not may_change:
                same[name] = value
            else:
                first.append(assignment(self.names.of(function, name), value))
        wanted = f"{function.node.name.strip('_')}_result"
        result = target and self.names.local((function.python, None), wanted)
        then = self.block(code(f"{target} = {result}" if target else ""), then, context)
        place = origin(call)
        assert place is not None
        inner = JumpTargets((*context.functions, function), (*context.calls, place), then, result)
        inner = replace(inner, handlers=context.handlers, heads=context.heads)
        return self.block(first, self._body(same, inner), context)

    def _point(self, call: ast.Call, then: FlowNode, context: JumpTargets) -> FlowNode:
        given, place = _arguments(point, call, []), origin(call)
        assert place is not None
        name = getattr(given["name"], "value", given["name"])
        if not isinstance(name, str) or not (name.isascii() and f"_{name}".isidentifier()):
            raise Untranslatable(call, "the name of a point is one word in quotes", 'write "read"')
        helper = context.functions[-1].node.name.strip("_") if context.calls else ""
        made = AwaitNode([then], name=name, helper=helper, calls=(*context.calls, place))
        match given["until"]:
            case ast.Lambda(arguments, body) if not ast.unparse(arguments):
                made.until = body
            case ast.Attribute(ast.Name(self.own), method) as test if inspect.isfunction(
                getattr(self.spec, method, None)
            ):
                made.until = standing_for(ast.Call(test, [], []), test)
            case ast.expr() as test if getattr(test, "value", test) is not None:
                advice = f"write `until=lambda: {ast.unparse(test)}`"
                message = "the condition has to be evaluated again and again"
                raise Untranslatable(test, message, advice)
        if made.until and any(isinstance(one, ast.NamedExpr) for one in within(made.until)):
            raise Untranslatable(made.until, "`:=` in a condition", "assign it after the point")
        if isinstance(kind := given["kind"], ast.expr):
            made.kind = kind_of(self.names.value(kind))
            if made.kind is None:
                message = "kind is the decorator of a step"
                raise Untranslatable(kind, message, "write `kind=timeout`")
        return made


def _arguments(function: Any, call: ast.Call, given: list[ast.expr]) -> dict[str, Any]:
    """The syntax of each parameter's value, in the order of evaluation, and then the defaults."""
    signature = inspect.signature(function, follow_wrapped=False)
    named = {one.arg or "": one.value for one in call.keywords}
    starred = "" in named or any(isinstance(one, ast.Starred) for one in call.args)
    if starred or any("VAR" in one.kind.name for one in signature.parameters.values()):
        advice = "give each argument a parameter of its own, and take decorators off the helper"
        raise Untranslatable(call, "a process cannot await a call with `*` or `**`", advice)
    try:
        signature.bind(*given, *call.args, **named)
    except TypeError as error:
        raise Untranslatable(call, f"{function.__name__}(): {error}") from None
    found: dict[str, Any] = dict(zip(signature.parameters, (*given, *call.args), strict=False))
    found |= named
    return found | {n: one.default for n, one in signature.parameters.items() if n not in found}
