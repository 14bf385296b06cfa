"""Builds one control-flow graph of a process and the helpers that it awaits, from the end back."""

from __future__ import annotations

import ast
import contextlib
import inspect
from collections import deque
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from quorate.support.annotations import signature_of

from ..base.kinds import SourceSpan
from ..base.origin import ENVIRONMENT
from ..base.sources import in_notebook
from ..declare.class_tests import has_other_method
from ..declare.members import MISSING
from ..declare.parts import members_of
from ..declare.processes import CURSOR, FAILURE, UNWINDING, InlinedHelper
from ..syntax.wrappers import generator_of
from . import loops, managers
from .awaits import AwaitHoister, assignment, has_effects, limit, waits
from .call_graph import descendants, overriding
from .declaration import ProcessMethod, kind_of, point
from .nodes import (
    AwaitNode,
    BasicBlock,
    BranchNode,
    ClassTest,
    ExceptHandler,
    FlowNode,
    FunctionEntry,
    LoopEntry,
    LoopHeader,
    LoopRound,
)
from .places import Mentions, Places
from .source import (
    ParsedFunction,
    ProcessScope,
    Untranslatable,
    binding_field,
    bound_in,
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
    body: tuple[ast.stmt, ...] = ()  # of all these functions, with the values of their parameters
    suspended: tuple[Any, ...] = ()  # the context managers that wait at their `yield`
    # In a context manager: the node for a `yield`, from that statement and what follows it.
    yielding: Callable[[ast.Yield, FlowNode, JumpTargets], FlowNode] | None = None


class ControlFlowGraph:
    """The graph of a process in a class. `rebound` are the attributes that some code assigns."""

    def __init__(
        self, spec: type, main: ParsedFunction, rebound: Callable[[str], bool], spec_code: Mentions
    ) -> None:
        self.spec = spec
        self._rebound = rebound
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
        self._places = Places(spec, self.names, self.own, spec_code)
        stores = (one for one in spec_code.nodes if type(getattr(one, "ctx", 0)) is ast.Store)
        self._fields = {one.attr for one in stores if isinstance(one, ast.Attribute)}
        self._may_stop = bool(spec_code.of_local("next") or spec_code.of_local("StopIteration"))
        self.loops: set[str] = set()
        self.inlined: list[InlinedHelper] = []
        self.has_finally = self.waits_in_finally = self.has_limits = False
        self._awaits = AwaitHoister(self.names, self._is_stable, self._is_method)
        self._size = 0
        self.end = FlowNode()
        self.entry = FlowNode([self._body({}, JumpTargets((main,), (), self.end))])

    def _is_stable(self, node: ast.expr) -> bool:
        if isinstance(node, ast.Attribute) and name_of(node.value) == self.own:
            computed = isinstance(inspect.getattr_static(self.spec, node.attr, None), property)
            return not (computed or self._rebound(node.attr))
        fixed = isinstance(node, ast.Constant) or name_of(node) in self.parameters
        return fixed or self.names.value(node) is not MISSING

    def _is_method(self, node: ast.Attribute) -> bool:
        """False for a property, a variable or a field, which may give another function later."""
        member = inspect.getattr_static(self.spec, node.attr, print)
        if name_of(node.value) == self.own:
            return not (member is None or type(member) is property)
        known = (hasattr(one, node.attr) for one in (self.spec, list, dict, set, deque))
        return any(known) or node.attr not in self._fields

    def _body(self, same: dict[str, ast.expr], context: JumpTargets) -> FlowNode:
        function = context.functions[-1]
        given = signature_of(function.python, follow_wrapped=False).parameters

        def resolved(node: Any) -> Any:
            match node:
                case ast.Attribute(ast.Attribute(ast.Name(self.own) as own, part), member):
                    if (part, member) in self._parts:
                        node.value = own
                        node.attr = f"{part}_{member}"
                case ast.Call(ast.Attribute(ast.Call(ast.Name("super"), []), name)):
                    owner = self._owner(name, function.owner, node)
                    holder = self.names.constant(owner.__name__, owner)
                    node.func = standing_for(expression(f"{holder}.{name}"), node.func)
                    first = next(iter(given), "")
                    itself = same.get(first) or expression(self.names.of(function, first))
                    node.args.insert(0, rebuilt(itself))
                    vars(node)["receiver"] = True
            return node

        body = rebuilt(self.names.body(function, same), resolved)
        context = replace(context, body=(*context.body, *body))
        first = self.block([*body, ast.Return(None)], context.returns, context)
        own = frozenset(self.names.of(function, one) for one in function.assigned - {*given})
        return FunctionEntry([first], locals=own)

    def _owner(self, name: str, behind: type | None, at: ast.AST) -> type:
        """The class that gives the spec a method, or that gives it to `super()` in `behind`."""
        is_plain = behind is not None and behind not in self.spec.__mro__
        whole = [behind, *descendants(behind)] if behind and is_plain else [self.spec]
        orders = (one.__mro__[one.__mro__.index(behind) + 1 if behind else 0 :] for one in whole)
        owner, *others = {next((o for o in order if name in vars(o)), None) for order in orders}
        if others:
            message = "the method of this `super()` depends on the subclass"
            raise Untranslatable(at, message, f"name the class: `Base.{name}(self)`")
        if owner is None:
            raise Untranslatable(at, f"{whole[0].__name__} has no method {name!r}")
        return owner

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
                with self.names.inside(context.functions[-1]):
                    then = self._statement(one, self._run(plain, then, context), context)
                plain = []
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
            case ast.With() | ast.AsyncWith():
                return self._with(node, then, context)
            case ast.Expr(ast.Yield(value) as pause) if context.yielding and not waits(value):
                return context.yielding(pause, then, context)
            case ast.AsyncFor() | ast.TryStar():
                message = "a process cannot wait in this statement, or jump out of it"
                raise Untranslatable(node, message, "write a plain `try`, or a plain loop")
            case ast.Expr(ast.Await(call)) | ast.Assign([ast.Name()], ast.Await(call)):
                if not waits(call):
                    target_name = name_of(getattr(node, "targets", [None])[0])
                    arm = partial(self._await, target_name, then, context)
                    return self._dispatched(call, context, arm)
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
            first = [*first, assignment(name, subject)]
            subject = expression(name)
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
            context = replace(context, body=(*context.body, *first))
            return self.block([*first, standing_for(again, node)], then, context)
        if not waits(*node.body, getattr(node, "test", None)):
            return self.block(loops.without_jumps(node, self.names, context.result), then, context)
        if isinstance(node, ast.For):
            lowering = loops.LoopLowering(
                node, self.names, self._places, context.body, context.calls
            )
            lowered = lowering.lowered(self._is_stable, getattr(self.spec, CURSOR, None))
            self.loops |= lowering.held
            noted = lowering.noted
        else:
            lowered = loops.LoweredLoop([], node.test, [])
            noted = []
        first, test, taking, rounds, checks, limits, entry = lowered
        self.has_limits |= bool(limits or entry or noted)
        head = LoopHeader(statement=node, outer=context.heads, rounds=rounds)
        inner = replace(context, breaks=then, continues=head, heads=(*context.heads, head))
        body = self.block(node.body, head, inner)
        arms = [self.block(taking, body, inner), self.block(node.orelse, then, context)]
        checked = self.block([*checks], self._branch(test, arms, inner), inner)
        head.successors = [self.block([*limits], checked, replace(inner, handlers=()))]
        head.successors = [LoopRound(head.successors, noted=noted)] if noted else head.successors
        begun = LoopEntry([head], noted=noted) if noted else head
        checked = self.block([*entry], begun, replace(context, handlers=()))
        return self.block(first, checked, context)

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
            self.has_finally = True
            self.waits_in_finally |= waits(*final)
            handlers = (*context.handlers, *self._uncaught(context))
            inner = replace(
                context,
                returns=through(context.returns),
                breaks=through(context.breaks),
                continues=through(context.continues),
                handlers=tuple(replace(one, body=through(one.body)) for one in handlers),
            )
        bodies = ((h, self.block(h.body, then, replace(inner, handling=h))) for h in node.handlers)
        own = tuple(ExceptHandler(one.type, one.name, body) for one, body in bodies)
        everything = any(one.type is None for one in node.handlers)
        catching = replace(inner, handlers=own if everything else own + inner.handlers)
        return self.block(node.body, self.block(node.orelse, then, inner), catching)

    def _uncaught(self, context: JumpTargets) -> Iterator[ExceptHandler]:
        """A last handler that keeps the failure while the `finally` blocks run, if one is due."""
        if hasattr(self.spec, UNWINDING) and not any(one.first for one in context.handlers):
            noting, raising = getattr(self.spec, UNWINDING)()
            caught, kept = (self.names.local((UNWINDING, one), one) for one in ("error", FAILURE))
            constant = self.names.constant
            first = code(f"{kept} = {constant('failure_of', noting)}({caught})")
            last = BasicBlock([], code(f"raise {constant('error_of', raising)}({kept})"))
            yield ExceptHandler(
                expression(constant("BaseException", BaseException)), caught, last, (*first,)
            )

    def _with(
        self, node: ast.With | ast.AsyncWith, then: FlowNode, context: JumpTargets
    ) -> FlowNode:
        item, *more = node.items
        manager = item.context_expr
        is_async = isinstance(node, ast.AsyncWith)
        body: list[ast.stmt] = (
            [standing_for(type(node)(more, node.body), node)] if more else node.body
        )
        if waits(item):
            advice = "await it in a statement of its own, and keep the result in a local"
            raise Untranslatable(manager, "`await` cannot stand in the head of a `with`", advice)
        if isinstance(manager, ast.Call):
            if self.names.value(manager.func) is contextlib.suppress and not is_async:
                return self.block(managers.suppressing(manager, body), then, context)
            if generator_of(self._callee(manager, context)[0], is_async=is_async):
                single = standing_for(type(node)([item], body), node)
                return self._dispatched(
                    manager, context, partial(self._managed, single, then, context)
                )
        assigned = set().union(*map(bound_in, node.body))
        cls = self._places.class_of(manager, context.body)
        if cls is MISSING:
            message = f"the class of `{ast.unparse(manager)}` is not declared"
            raise Untranslatable(manager, message, "give it to a local first: `lock: Lock = ...`")
        managers.refuse_asyncio_lock(cls, manager)
        for one in (cls, *descendants(cls)):
            managers.require_manager(one, manager, is_async=is_async)
        first, place = self._places.pinned(manager, context.body, assigned, "manager")
        around = managers.entering(place, item.optional_vars, body, is_async=is_async)
        inside = self.block(around, then, context)
        if not is_async:  # `__exit__` is not awaited, so no other test sees whose it is.
            leaving = standing_for(ast.Attribute(place, "__exit__", ast.Load()), manager)
            call = standing_for(ast.Call(leaving, [], []), manager)
            return self.block(first, self._dispatched(call, context, lambda *_: inside), context)
        return self.block(first, inside, context)

    def _managed(
        self, node: Any, then: FlowNode, context: JumpTargets, call: ast.Call, cls: type | None
    ) -> FlowNode:
        """A `with` of one call of a function under `@contextmanager` or its like.

        The block takes the place of the `yield`. Each way out of it resumes a copy of the manager
        that ends where this way leads.
        """
        called, owner, given = self._callee(call, context, cls)
        generator = generator_of(called, is_async=isinstance(node, ast.AsyncWith))
        if generator is None:
            raise Untranslatable(call, "a subclass has no such manager", "decorate its method too")
        function = ParsedFunction.read(generator, owner, call)
        arguments = _arguments(generator, call, given)
        target = node.items[0].optional_vars
        assigned = set().union(*map(bound_in, node.body))

        own = self._leaving(call, context)

        def copy(end: FlowNode, yielding: Any, outer: JumpTargets = own) -> FlowNode:
            entered = replace(outer, yielding=yielding)
            return self._call(function, call, arguments, "", end, entered, assigned)

        def failure(what: str, at: JumpTargets) -> FlowNode:
            (made,) = code(f"raise {self.names.constant('RuntimeError', RuntimeError)}({what!r})")
            return BasicBlock([], [standing_for(made, call)], at.handlers)

        def resumed(end: Any, pause: ast.Yield, outer: JumpTargets = own) -> Any:
            found = []

            def again(other: ast.Yield, after: FlowNode, at: JumpTargets) -> FlowNode:
                found.extend([(after, at.handlers)] * (origin(other) == origin(pause)))
                return failure("generator didn't stop", context)

            return end and copy(end, again, outer) and found[0]

        def block(pause: ast.Yield, _: FlowNode, at: JumpTargets) -> FlowNode:
            after, handlers = resumed(then, pause)
            jumps = {}
            if own is not context:  # `contextlib` passes on an exception of the block as it is.
                _, handlers = resumed(then, pause, context)
            for name in ("returns", "breaks", "continues"):
                jumps[name] = (resumed(getattr(context, name), pause) or [None])[0]
            value = pause.value or ast.Constant(None)
            stores: list[ast.stmt] = [ast.Expr(value)] * isinstance(value, ast.Call)
            if target:
                stores = [ast.Assign([target], value, lineno=0)]
            inner = replace(context, handlers=handlers, suspended=(*at.suspended, function.python))
            return self.block([*stores, *node.body], after, replace(inner, **jumps))

        return copy(failure("generator didn't yield", context), block)

    def _raise_again(self, node: ast.stmt, context: JumpTargets) -> FlowNode:
        """A bare `raise`. The state keeps no exception, so its class has to decide the handler."""
        caught = self._classes(context.handling.type) if context.handling else None
        for handler in (one for one in context.handlers if not one.first):
            wanted = self._classes(handler.classes)
            if caught and wanted:
                below = (*caught, *(sub for one in caught for sub in descendants(one)))
                if not any(issubclass(a, b) or issubclass(b, a) for a in below for b in wanted):
                    continue
                if not handler.name and all(issubclass(one, wanted) for one in caught):
                    return handler.body
            advice = "raise a new exception, as in `raise Failed from None`"
            raise Untranslatable(node, "it is not clear which `except` takes this `raise`", advice)
        handled = context.handling and context.handling.type
        what = ast.unparse(handled) if handled else "an exception"
        failure = self.names.constant("RuntimeError", RuntimeError)
        (again,) = code(f"raise {failure}({what + ' is raised again'!r})")
        last = tuple(one for one in context.handlers if one.first)
        return BasicBlock([], [standing_for(again, node)], last)

    def _classes(self, node: ast.expr | None) -> tuple[type, ...] | None:
        if node is None:
            return (BaseException,)
        found = tuple(map(self.names.value, node.elts if isinstance(node, ast.Tuple) else [node]))
        return found if all(isinstance(one, type) for one in found) else None

    def _callee(
        self, call: ast.Call, context: JumpTargets, cls: type | None = None
    ) -> tuple[Any, type | None, list[ast.expr]]:
        """The function that is called, the class that defines it, and the object that it gets.

        `cls` is the class of that object, unless it has the declared one.
        """
        called = self.names.value(call.func)
        owner = None
        given = list[ast.expr]()
        match call.func:
            case ast.Attribute(ast.Name(self.own) as own, name):
                owner = self._owner(name, None, call)
                given = [own]
                called = vars(owner)[name]
                if isinstance(called, ProcessMethod):
                    message = f"{name} is a process, which runs by itself"
                    raise Untranslatable(call, message, "move the common code into a helper")
            case ast.Attribute(inner, name) if isinstance(self.names.value(inner), type):
                classes = self.names.value(inner).__mro__
                owner = next((one for one in classes if name in vars(one)), None)
            case ast.Attribute(inner, name) if called is MISSING:
                classes = getattr(cls or self._places.class_of(inner, context.body), "__mro__", ())
                if owner := next((one for one in classes if name in vars(one)), None):
                    called = vars(owner)[name]
                    given = [inner]
        if name_of(call.func) and inspect.isfunction(called):
            home = context.functions[-1].python.__globals__
            self._note_inlined(home, name_of(call.func), called, call)
        elif owner is not None:
            name = call.func.attr  # type: ignore[attr-defined]
            self._note_inlined(vars(owner), name, vars(owner)[name], call)
        if isinstance(called, staticmethod):
            called = called.__func__
            given = []
        return called.function if isinstance(called, ProcessMethod) else called, owner, given

    def _note_inlined(self, home: Mapping[str, Any], name: str, found: Any, at: ast.Call) -> None:
        if home.get(name) is found:
            message = f"{name} is replaced after the class whose process awaits it"
            advice = "define it once, or override it in a subclass"
            if in_notebook(found):
                advice = "run the cell of the class again"
            error = Untranslatable(at, message, advice)
            self.inlined.append(InlinedHelper(home, name, found, error.diagnostic))

    def _dispatched(
        self, call: Any, context: JumpTargets, arm: Callable[[Any, type | None], FlowNode]
    ) -> FlowNode:
        """A call, with an `arm` for each class whose method its object may have."""
        own = getattr(getattr(call, "func", None), "value", None)
        is_method = isinstance(own, ast.expr) and isinstance(call.func, ast.Attribute)
        cls = self._places.class_of(own, context.body) if own and is_method else MISSING
        if not own or cls in (MISSING, self.spec):
            return arm(call, None)
        self._places.require_defined(cls, call.func)
        first = list[ast.stmt]()
        call = rebuilt(call)
        if has_effects(call.func.value):
            first, call.func.value = self._places.pinned(call.func.value, context.body, (), "own")

        def confirmed(one: type) -> FlowNode:
            return self._confirmed(call.func, one, arm(rebuilt(call), one), context)

        others = overriding(cls, call.func.attr, self.spec)
        classes = [one for one in (*others, cls) if hasattr(one, call.func.attr)]
        if not classes:
            return arm(call, None)
        found = confirmed(classes.pop())
        for one in reversed(classes):
            names = (self.names.constant(o.__name__, o) for o in (isinstance, one))
            test = expression("{}(OWN, {})".format(*names), OWN=rebuilt(call.func.value))
            found = self._branch(standing_for(test, call), [confirmed(one), found], context)
        return self.block(first, found, context)

    def _confirmed(
        self, method: ast.Attribute, cls: type, then: FlowNode, context: JumpTargets
    ) -> FlowNode:
        """Look up an object, which may raise, and test that its method is that of a class."""
        self.has_limits = True
        name = self.names.constant
        given = f"OWN, {name(cls.__name__, cls)}, {method.attr!r}"
        test = f"{name('has_other_method', has_other_method)}({given})"
        found = ClassTest([then], [limit(test, self.names, method, OWN=rebuilt(method.value))])
        if not any(isinstance(one, ast.Subscript) for one in ast.walk(method)):
            return found
        unused = self.names.local((origin(method), "unused"), "unused")
        return ClassTest([found], [assignment(unused, rebuilt(method.value))], context.handlers)

    def _await(
        self, target: str, then: FlowNode, context: JumpTargets, call: ast.expr, cls: type | None
    ) -> FlowNode:
        is_call = isinstance(call, ast.Call)
        called, owner, given = self._callee(call, context, cls) if is_call else (MISSING, None, [])  # type: ignore[arg-type]
        if isinstance(call, ast.Call) and called is point:
            then = self.block(code(f"{target} = None" if target else ""), then, context)
            return self._point(call, then, context)
        managers.refuse_asyncio_lock(owner, call)
        ours = inspect.iscoroutinefunction(called) and called.__module__.split(".")[0] != "asyncio"
        if not (isinstance(call, ast.Call) and ours and inspect.isfunction(called)):
            advice = (
                "await `point(...)`, an `async def` of the spec, or one defined above the class"
            )
            raise Untranslatable(call, f"a process cannot await `{ast.unparse(call)}`", advice)
        function = ParsedFunction.read(called, owner, call)
        if called.__name__ == "__aexit__":  # It does not look at the exception.
            arguments = {called.__code__.co_varnames[0]: given[0]}
        else:
            arguments = _arguments(called, call, given)
        inner = replace(self._leaving(call, context), yielding=None)
        return self._call(function, call, arguments, target, then, inner)

    def _leaving(self, call: ast.expr, context: JumpTargets) -> JumpTargets:
        """The context of a call. A `StopIteration` leaves a coroutine as a `RuntimeError`."""
        caught = (self._classes(one.classes) or () for one in context.handlers)
        differ = (issubclass(StopIteration, one) != issubclass(RuntimeError, one) for one in caught)
        if not (any(differ) and self._may_stop):
            return context
        stop, error = (self.names.constant(o.__name__, o) for o in (StopIteration, RuntimeError))
        (made,) = code(f"raise {error}('coroutine raised StopIteration')")
        raising = BasicBlock([], [standing_for(made, call)], context.handlers)
        handlers = ExceptHandler(expression(stop), None, raising), *context.handlers
        return replace(context, handlers=handlers)

    def _call(
        self,
        function: ParsedFunction,
        call: ast.expr,
        arguments: dict[str, Any],
        target: str,
        then: FlowNode,
        context: JumpTargets,
        assigned: Collection[str] = (),
    ) -> FlowNode:
        """A function in the place of a call. The caller's locals `assigned` change meanwhile."""
        if any(one.python is function.python for one in context.functions):
            raise Untranslatable(call, f"{function.node.name} awaits itself", "write a loop")
        running = (*(one.python for one in context.functions), *context.suspended)
        depth = sum(one.__code__ is function.python.__code__ for one in running)
        function = replace(function, depth=depth)
        same = dict[str, ast.expr]()
        first = list[ast.stmt]()
        receiver = getattr(getattr(call, "func", None), "value", None)
        receiver = vars(call)["args"][0] if hasattr(call, "receiver") else receiver  # of `super()`
        assigns = any(isinstance(one, ast.NamedExpr) for one in ast.walk(call))
        for name, value in arguments.items():
            if not isinstance(value, ast.expr):
                constant = value is None or type(value) in (bool, int, str)
                value = expression(repr(value) if constant else self.names.constant(name, value))
            # The caller's locals cannot change during the call, so they need no second variable.
            may_change = assigns or name in function.assigned or name_of(value) in assigned
            if isinstance(value, ast.Name | ast.Constant) and not may_change:
                same[name] = value
            elif not may_change and (id(value) == id(receiver) or self._is_lock(value, context)):
                before, same[name] = self._places.pinned(value, context.body, assigned, name)
                first += before
            else:
                first.append(assignment(self.names.of(function, name), value))
        wanted = f"{function.node.name.strip('_')}_result"
        result = target and self.names.local((function.python, None), wanted)
        then = self.block(code(f"{target} = {result}" if target else ""), then, context)
        place = origin(call)
        assert place is not None
        inner = JumpTargets((*context.functions, function), (*context.calls, place), then, result)
        inner = replace(inner, handlers=context.handlers, heads=context.heads)
        inner = replace(inner, suspended=context.suspended)
        inner = replace(inner, body=(*context.body, *first), yielding=context.yielding)
        return self.block(first, self._body(same, inner), context)

    def _is_lock(self, node: ast.expr, context: JumpTargets) -> bool:
        return hasattr(self._places.class_of(node, context.body), "__aenter__")

    def _point(self, call: ast.Call, then: FlowNode, context: JumpTargets) -> FlowNode:
        given = _arguments(point, call, [])
        place = origin(call)
        assert place is not None
        name = getattr(given["name"], "value", given["name"])
        if not isinstance(name, str) or not (name.isascii() and f"_{name}".isidentifier()):
            raise Untranslatable(call, "the name of a point is one word in quotes", 'write "read"')
        helper = context.functions[-1].node.name.strip("_") if context.calls else ""
        # A point of a lock is shown at the author's line.
        own = sum(not one.python.__module__.startswith(ENVIRONMENT) for one in context.functions)
        calls = (*context.calls, place)[: own or None]
        made = AwaitNode([then], name=name, helper=helper, calls=calls)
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
    signature = signature_of(function, follow_wrapped=False)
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
