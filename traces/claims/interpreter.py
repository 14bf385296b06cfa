"""Runs a claim on the spec's objects, and keeps only the reads that decide its value.

It follows the author's `and`, `or`, `all`, `any`, counts, loops and helpers. CPython does every
operation, and runs each function that has other statements; all that those read is then a reason.
"""

from __future__ import annotations

import ast
import builtins
import contextlib
import copy
import inspect
from collections import ChainMap
from collections.abc import Callable, Iterable, Iterator, KeysView, Sequence
from dataclasses import dataclass, field, replace
from functools import cache, lru_cache
from itertools import islice
from types import CodeType, FunctionType, MethodType
from typing import Any

from quorate.language.collections.collections import Map
from quorate.language.cpython.guards import body_of, may_change, mutating_names
from quorate.language.cpython.library import in_order
from quorate.language.cpython.machine import SpecMachine
from quorate.language.cpython.object_structure import attributes_of
from quorate.language.cpython.rules import only_asserts
from quorate.language.cpython.snapshots import Snapshot
from quorate.language.declare.parts import members_of
from quorate.language.values.tuples import field_names, is_row
from quorate.support.annotations import signature_of

from . import reasons as why
from .reasons import Access, BoundValue, Reasons, StatePart, TracedValue

_MOST_OPERATIONS = 100_000
_FOLLOWED = (
    *(ast.Return, ast.Assert, ast.If, ast.For, ast.Continue, ast.Break, ast.Pass),
    *(ast.Assign, ast.AnnAssign, ast.AugAssign, ast.Expr),
)
_NOT_FOLLOWED = ast.NamedExpr, ast.Yield, ast.YieldFrom, ast.Await
_MUTATORS = mutating_names(())


class _TooLong(BaseException):
    """A claim takes too many operations to follow, as one does that filters an endless iterator."""


class _Jump(Exception):
    """A `return` with its value, a `break` or a `continue`."""

    def __init__(self, statement: ast.stmt, value: TracedValue | None = None) -> None:
        self.statement = statement
        self.value = value or TracedValue(None)


@dataclass(frozen=True)
class _Frame:
    """A call. `passed` has the reasons for which it did not return some constants earlier."""

    function: FunctionType
    locals: dict[str, TracedValue]
    mutates: bool
    passed: list[tuple[set[object], Reasons]] = field(default_factory=list)

    def nested(self) -> _Frame:
        return replace(self, locals=dict(self.locals))


def reasons_against(machine: SpecMachine, name: str, states: Sequence[Snapshot]) -> Reasons | None:
    """The reasons for which a claim is false of a state or a step; None if it is not false."""
    function = machine.rules.claims[name].function
    for follows in (True, False):
        with machine.entered():
            interpreter = _ClaimInterpreter(machine, states, follows=follows)
            if interpreter.refutes(function):
                return tuple(interpreter.trail)
    return None


class _ClaimInterpreter:
    """One evaluation. `trail` has the reasons for the way that it has taken so far."""

    def __init__(self, machine: SpecMachine, states: Sequence[Snapshot], *, follows: bool) -> None:
        self._machine = machine
        self._view = machine.objects.view
        self._files = machine.files if follows else set()
        self._specs = [machine.objects.live(one)[0] for one in states]
        self._states = {id(one): at for at, one in enumerate(self._specs)}
        self._members = members_of(machine.program.spec)
        self._operations = 0
        self._used: list[StatePart | BoundValue] = []  # those that were dropped, too
        self.trail: list[StatePart | BoundValue] = []

    def refutes(self, claim: Callable[..., Any]) -> bool:
        """True if the claim is false, or one of its assertions fails."""
        try:
            with self._watching():
                found = self._apply(TracedValue(claim), list(map(TracedValue, self._specs)), {})
                return not self._is_true(found) and not only_asserts(claim)
        except AssertionError:
            return True
        except (Exception, _TooLong):  # noqa: BLE001 - then CPython runs all of it
            return False

    @contextlib.contextmanager
    def _watching(self) -> Iterator[None]:
        """Within it, a variable that CPython reads is a reason."""
        cls = self._machine.objects.cls
        variables = self._machine.program.variables
        get = cls.__getattribute__

        def watched(spec: object, name: str) -> Any:
            if (at := self._states.get(id(spec))) is not None:
                every = name in ("__dict__", "__getstate__")
                self._note(StatePart(at, one) for one in variables if every or one == name)
            return get(spec, name)

        cls.__getattribute__ = watched
        try:
            yield
        finally:
            del cls.__getattribute__

    # -- reasons -----------------------------------------------------------------------------------

    def _note(self, reasons: Iterable[StatePart | BoundValue]) -> None:
        reasons = tuple(reasons)
        self.trail += reasons
        self._used += reasons

    def _use(self, found: TracedValue) -> Any:
        self._note(found.exact)
        return found.value

    def _is_true(self, found: TracedValue) -> bool:
        self._note(why.truth(found))
        return bool(found.value)

    def _cut(self, start: int) -> Reasons:
        """Take the latest reasons off the trail."""
        found = tuple(self.trail[start:])
        del self.trail[start:]
        return found

    # -- calls and statements ----------------------------------------------------------------------

    def _apply(
        self, called: TracedValue, given: list[TracedValue], named: dict[str, TracedValue]
    ) -> TracedValue:
        function = called.value
        if isinstance(function, FunctionType) and function.__code__.co_filename in self._files:
            if body := _followed(function.__code__):
                self._use(called)
                return self._enter(function, body, given, named)
        elif len(given) == 1 and not named and (found := self._built_in(function, given[0])):
            return found.given(called.exact)
        keywords = {name: self._use(one) for name, one in named.items()}
        return TracedValue(self._use(called)(*map(self._use, given), **keywords))

    def _enter(
        self,
        function: FunctionType,
        body: list[ast.stmt],
        given: list[TracedValue],
        named: dict[str, TracedValue],
    ) -> TracedValue:
        bound = signature_of(function, follow_wrapped=False).bind(*given, **named)
        bound.apply_defaults()
        frame = _Frame(function, {}, any(may_change(one, _MUTATORS) for one in body))
        start = len(self._used)
        result = TracedValue(None)
        try:
            for name, one in bound.arguments.items():
                argument = one if isinstance(one, TracedValue) else TracedValue(one)
                self._bind(ast.Name(name), argument, frame)
            self._block(body, frame)
        except _Jump as jump:
            result = jump.value
        finally:
            for constants, reasons in frame.passed:
                if any(one is not result.value for one in constants):
                    self.trail += reasons
            if frame.mutates:  # Any read may have gone into an object that was changed.
                self.trail += why.places(self._used[start:])
        return result

    def _block(self, body: list[ast.stmt], frame: _Frame) -> None:
        for statement in body:
            start = len(self.trail)
            self._statement(statement, frame)
            self._passed(start, _exits([statement]), frame)

    def _passed(self, start: int, exits: set[object] | None, frame: _Frame) -> None:
        """Set aside the reasons of code that has gone on, and could only have returned `exits`."""
        reasons = why.places(self._cut(start))
        if exits is None:
            self.trail += reasons
        else:
            frame.passed.append((exits, reasons))

    def _statement(self, node: ast.stmt, frame: _Frame) -> None:
        match node:
            case ast.Return(value):
                raise _Jump(node, self._value(value, frame) if value else None)
            case ast.Break() | ast.Continue():
                raise _Jump(node)
            case ast.Assert(test):
                if not self._is_true(self._value(test, frame)):
                    raise AssertionError
            case ast.If(test, body, otherwise):
                self._block(body if self._is_true(self._value(test, frame)) else otherwise, frame)
            case ast.For():
                self._loop(node, frame)
            case ast.Assign(targets, value):
                found = self._value(value, frame)
                for target in targets:
                    self._bind(target, found, frame)
            case ast.AnnAssign(target, _, ast.expr() as value):
                self._bind(target, self._value(value, frame), frame)
            case ast.AugAssign(target, operator, value):
                own = {"left": self._value(target, frame), "right": self._value(value, frame)}
                names = {name: self._use(one) for name, one in own.items()}
                exec(_in_place(operator), names)
                self._bind(target, TracedValue(names["left"]), frame)
            case ast.Expr(value):
                self._use(self._value(value, frame))

    def _loop(self, node: ast.For, frame: _Frame) -> None:
        """Run a loop. One that only searches rests on the iterations that leave it."""
        whole = self._value(node.iter, frame)
        may_grow = frame.mutates and type(whole.value) is list and not whole.place
        source = TracedValue(None, whole.exact) if may_grow else self._elements(whole)
        exits = None if frame.mutates else _exits(node.body, frame.locals.keys())
        self._note(source.reasons if exits is not None else (*source.reasons, *source.rest))
        left: list[tuple[Exception, Reasons]] = []
        for element in map(TracedValue, whole.value) if may_grow else source.parts or ():
            start = len(self.trail)
            inner = frame if exits is None else frame.nested()
            self._note(self._iteration(node.target, element, inner))
            try:
                self._block(node.body, inner)
            except Exception as jump:
                statement = getattr(jump, "statement", None)
                if isinstance(statement, ast.Break):
                    return
                if not isinstance(statement, ast.Continue):
                    if exits is None:
                        raise
                    left.append((jump, self._cut(start)))
            self._passed(start, exits, frame)
        if left:
            first = left[0][0]
            self._note(why.covering(one for jump, one in left if type(jump) is type(first)))
            raise first
        self._note(source.rest)
        for name in _stored([node]) if exits is not None else ():
            frame.locals.pop(name, None)  # Its last value is not known.
        self._block(node.orelse, frame)

    def _iteration(self, target: ast.expr, element: TracedValue, frame: _Frame) -> Reasons:
        """Bind a loop's variables, and return the reasons for which it has this iteration."""
        self._bind(target, element._replace(reasons=()), frame)
        bound = ((name, frame.locals[name]) for name in _stored([target]))
        return *element.reasons, *(BoundValue(n, one.value) for n, one in bound if not one.place)

    def _bind(self, target: ast.expr, found: TracedValue, frame: _Frame) -> None:
        match target:
            case ast.Name(name):
                may_grow = frame.mutates and found.parts is not None
                frame.locals[name] = TracedValue(self._use(found)) if may_grow else found
            case ast.Tuple(targets) | ast.List(targets):
                parts = found.parts if type(found.value) is tuple else None
                known = found.reasons + found.rest if parts else found.exact
                for one, part in zip(targets, parts or map(TracedValue, found.value), strict=True):
                    self._bind(one, part.given(known), frame)
            case ast.Subscript(whole, key):
                owner, index = (self._use(self._value(one, frame)) for one in (whole, key))
                owner[index] = self._use(found)
            case _:
                raise NotImplementedError

    # -- expressions -------------------------------------------------------------------------------

    def _value(self, node: ast.expr, frame: _Frame) -> TracedValue:
        """Evaluate an expression. Its reasons count only once the value is used."""
        self._count()
        start = len(self.trail)
        found = self._expression(node, frame)
        return found.given(self._cut(start))

    def _count(self, operations: int = 1) -> None:
        self._operations += operations
        if self._operations > _MOST_OPERATIONS:
            raise _TooLong

    def _expression(self, node: ast.expr, frame: _Frame) -> TracedValue:
        match node:
            case ast.Name(name):
                return frame.locals.get(name) or TracedValue(_globals(frame.function)[name])
            case ast.Attribute():
                return self._attribute(*self._owner(node, frame))
            case ast.Subscript(whole, key) if not isinstance(key, ast.Slice):
                return self._item(self._value(whole, frame), self._use(self._value(key, frame)))
            case ast.BoolOp():
                return self._either(node, frame)
            case ast.UnaryOp(ast.Not(), operand):
                return TracedValue(not self._is_true(self._value(operand, frame)))
            case ast.IfExp(test, body, otherwise):
                taken = body if self._is_true(self._value(test, frame)) else otherwise
                return self._value(taken, frame)
            case ast.Compare(left, [operator], [right]):
                return self._compare(self._value(left, frame), operator, self._value(right, frame))
            case ast.Call(_, given, named) if all(one.arg for one in named) and not any(
                isinstance(one, ast.Starred) for one in given
            ):
                return self._call(node, frame)
            case ast.GeneratorExp() | ast.ListComp() | ast.SetComp():
                return self._comprehension(node, frame)
            case ast.Lambda() | ast.DictComp() | ast.Compare():
                names = {one.id for one in ast.walk(node) if isinstance(one, ast.Name)}
                own = {name: self._use(one) for name, one in frame.locals.items() if name in names}
                return TracedValue(eval(_compiled(node), {**_globals(frame.function), **own}))
        code, operands = _operation(node)
        values = {name: self._use(self._value(one, frame)) for name, one in operands.items()}
        return TracedValue(eval(code, values))

    def _owner(self, node: ast.Attribute, frame: _Frame) -> tuple[TracedValue, str]:
        """The object and the name of an attribute. A part or process stands for a prefix."""
        match node.value:
            case ast.Attribute(whole, part) if (part, node.attr) in self._members:
                if id((spec := self._value(whole, frame)).value) in self._states:
                    return spec, f"{part}_{node.attr}"
        return self._value(node.value, frame), node.attr

    def _attribute(self, owner: TracedValue, name: str) -> TracedValue:
        whole = owner.value
        at = self._states.get(id(owner.value))
        if at is not None and name in self._machine.program.variables:
            value = object.__getattribute__(whole, name)
            return TracedValue(value, owner.exact, StatePart(at, name))
        declared = inspect.getattr_static(type(whole), name, None)
        if type(declared) is property:
            return self._apply(TracedValue(declared.fget), [owner], {})
        if owner.place and at is None and name in _fields(whole):
            return owner.inner(getattr(whole, name), Access.FIELD, name)
        return TracedValue(getattr(self._use(owner), name))

    def _item(self, owner: TracedValue, key: Any) -> TracedValue:
        whole = owner.value
        is_index = why.is_sequence(whole) and type(key) is int and key >= 0
        if owner.place and (is_index or why.is_mapping(whole)):
            return owner.inner(whole[key], Access.KEY, self._view(key))
        return TracedValue(self._use(owner)[key])

    def _either(self, node: ast.BoolOp, frame: _Frame) -> TracedValue:
        """Evaluate `and` or `or`. Among bools, the operand that ends it decides it alone."""
        start = len(self.trail)
        deciding = isinstance(node.op, ast.Or)
        are_bools = True
        for operand in node.values:
            found = self._value(operand, frame)
            are_bools &= type(found.value) is bool
            own = len(self.trail)
            if self._is_true(found) is deciding:
                del self.trail[start if are_bools else own : own]
                break
        return found

    def _compare(self, left: TracedValue, operator: ast.cmpop, right: TracedValue) -> TracedValue:
        value = eval(_comparison(operator), {"left": left.value, "right": right.value})
        is_lookup = why.is_set(right.value) or why.is_mapping(right.value)
        if isinstance(operator, ast.In | ast.NotIn) and right.place and is_lookup:
            has = value is isinstance(operator, ast.In)
            self._use(left)
            self._use(self._element(right, left.value, Access.HAS if has else Access.LACKS))
        else:
            self._note(one for side in why.compared(left, operator, right) for one in side)
        return TracedValue(value)

    def _call(self, node: ast.Call, frame: _Frame) -> TracedValue:
        owner = TracedValue(None)
        name = ""
        if isinstance(node.func, ast.Attribute):
            owner, name = self._owner(node.func, frame)
        given = [self._value(one, frame) for one in node.args]
        named = {str(one.arg): self._value(one.value, frame) for one in node.keywords}
        if not name:
            return self._apply(self._value(node.func, frame), given, named)
        if owner.place and why.is_mapping(owner.value) and not named:
            if name == "get":
                key, *default = map(self._use, given)
                return owner.inner(owner.value.get(key, *default), Access.KEY, self._view(key))
            if name in ("keys", "values", "items"):
                return self._entries(owner, name)
        method = getattr(owner.value, name)
        if isinstance(method, MethodType) and method.__self__ is owner.value:
            return self._apply(TracedValue(method.__func__), [owner, *given], named)
        return self._apply(self._attribute(owner, name), given, named)

    # -- collections -------------------------------------------------------------------------------

    def _element(self, whole: TracedValue, value: Any, access: Access = Access.HAS) -> TracedValue:
        """An element of a set, or a key of a mapping, that has a place."""
        if isinstance(whole.value, Map):  # Its keys never change.
            return TracedValue(value, whole.reasons)
        return TracedValue(value, whole.inner(value, access, self._view(value)).exact)

    def _elements(self, whole: TracedValue) -> TracedValue:
        """A collection with its `parts`."""
        value = whole.value
        place = whole.place
        if whole.parts is not None:
            return whole
        # The first witness must be the same in every process.
        items = in_order(value) if type(value) in (set, frozenset) else value
        if place and why.is_sequence(value):
            parts = [whole.inner(one, Access.KEY, at) for at, one in enumerate(value)]
            parts = [one.given(filter(None, [one.place])) for one in parts]  # It has to be there.
        elif place and (why.is_set(value) or why.is_mapping(value)):
            parts = [self._element(whole, one) for one in items]
        else:
            parts = [TracedValue(one) for one in islice(items, _MOST_OPERATIONS + 1)]
            self._count(len(parts))
            return TracedValue(value, whole.exact, parts=tuple(parts))
        rest = () if isinstance(value, Map) else (place,)
        return TracedValue(value, whole.reasons, parts=tuple(parts), rest=rest)

    def _entries(self, mapping: TracedValue, name: str) -> TracedValue:
        """`keys()`, `values()` or `items()` of a mapping that has a place."""
        keys = self._elements(mapping)
        parts = []
        for key in keys.parts or ():
            value = self._item(mapping, key.value)
            pair = TracedValue((key.value, value.value), parts=(TracedValue(key.value), value))
            part = {"keys": TracedValue(key.value), "values": value, "items": pair}[name]
            parts.append(part.given((*key.reasons, BoundValue("", key.value))))
        return keys._replace(value=getattr(mapping.value, name)(), parts=tuple(parts))

    def _comprehension(
        self, node: ast.GeneratorExp | ast.ListComp | ast.SetComp, frame: _Frame
    ) -> TracedValue:
        start = len(self.trail)
        parts = list[TracedValue]()
        failure = None
        try:
            for inner, reasons in self._iterations(node.generators, frame, ()):
                part = self._value(node.elt, inner)
                self._note(part.reasons)
                is_one = isinstance(node.elt, ast.Constant) and part.value == 1
                parts.append(part._replace(least=() if is_one else part.least).given(reasons))
        except Exception as error:  # A generator may never be asked for that element.
            if not isinstance(node, ast.GeneratorExp):
                raise
            failure = error
        made = TracedValue(None, parts=tuple(parts), rest=why.places(self._cut(start)))
        if isinstance(node, ast.GeneratorExp):
            return made._replace(value=_generator(parts, failure))
        return _collected(list if isinstance(node, ast.ListComp) else set, made)

    def _iterations(
        self, loops: list[ast.comprehension], frame: _Frame, outer: Reasons
    ) -> Iterator[tuple[_Frame, Reasons]]:
        """Yield the locals for each element of a comprehension, and why it has that element."""
        if not loops:
            yield frame, outer
            return
        source = self._elements(self._value(loops[0].iter, frame))
        self._note((*source.reasons, *source.rest))
        for element in source.parts or ():
            start = len(self.trail)
            inner = frame.nested()
            self._note(self._iteration(loops[0].target, element, inner))
            if all(self._is_true(self._value(test, inner)) for test in loops[0].ifs):
                own = *outer, *source.reasons, *self.trail[start:]
                yield from self._iterations(loops[1:], inner, own)

    def _built_in(self, function: object, given: TracedValue) -> TracedValue | None:
        """A built-in function that needs only some elements of its argument; else None."""
        if function is bool:
            return TracedValue(self._is_true(given))
        if not (given.place or given.parts is not None):
            return None
        if function is len:
            return why.length(given)
        if not any(function is one for one in (all, any, sum, list, set)):
            return None
        whole = self._elements(given)
        parts = whole.parts or ()
        if function is all or function is any:
            if deciding := [one for one in parts if bool(one.value) is (function is any)]:
                reasons = why.covering(map(why.truth, deciding))
                return TracedValue(function is any, (*whole.reasons, *reasons))
            return TracedValue(function is all, (*whole.reasons, *why.places(self._all(whole))))
        self._all(whole)
        if function is not sum:
            return _collected(function, whole)
        total = sum(one.value for one in parts)
        if all(type(one.value) is bool or one.least is not None for one in parts):
            return why.count(whole, total, (one for one in parts if one.value))
        return TracedValue(total, whole.exact)

    def _all(self, whole: TracedValue) -> Reasons:
        """The reasons for all elements. Raises what a generator raises after the last."""
        start = len(self.trail)
        self._use(whole)
        if inspect.isgenerator(whole.value):
            list(whole.value)
        return self._cut(start)


def _generator(parts: list[TracedValue], failure: Exception | None) -> Iterator[Any]:
    yield from (one.value for one in parts)
    if failure is not None:
        raise failure


def _collected(kind: Any, whole: TracedValue) -> TracedValue:
    """A list or a set of the parts of a value."""
    parts = whole.parts or ()
    value = kind(one.value for one in parts)
    if kind is set:
        first = {one.value: one for one in reversed(parts)}
        parts = tuple(
            one.given(why.places(one.exact)) for one in map(first.__getitem__, in_order(value))
        )
    return TracedValue(value, whole.reasons, parts=parts, rest=why.places(whole.exact))


def _fields(value: Any) -> Iterable[str]:
    return field_names(value) if is_row(value) else attributes_of(value)


def _globals(function: FunctionType) -> ChainMap[str, Any]:
    """The names that a function sees besides its locals."""
    code = function.__code__
    cells = (one.cell_contents for one in function.__closure__ or ())
    closure = dict(zip(code.co_freevars, cells, strict=True))
    return ChainMap(closure, function.__globals__, vars(builtins))


@lru_cache(maxsize=1024)
def _followed(code: CodeType) -> list[ast.stmt]:
    """The statements of a function; none if CPython has to run it."""
    body = body_of(code)
    if code.co_flags & (inspect.CO_VARARGS | inspect.CO_VARKEYWORDS) or "super" in code.co_names:
        return []
    for node in (one for statement in body for one in ast.walk(statement)):
        is_other = isinstance(node, ast.stmt) and not isinstance(node, _FOLLOWED)
        if is_other or isinstance(node, _NOT_FOLLOWED):
            return []
    return body


def _stored(nodes: Iterable[ast.AST]) -> list[str]:
    names = (one for node in nodes for one in ast.walk(node) if isinstance(one, ast.Name))
    return [one.id for one in names if isinstance(one.ctx, ast.Store)]


def _exits(body: list[ast.stmt], known: KeysView[str] | None = None) -> set[object] | None:
    """The constants that some statements may return; None if they may have another effect.

    The body of a loop may also `continue`, and assign to names that are not `known` before it.
    """
    found: set[object] = set()
    for node in (one for statement in body for one in ast.walk(statement)):
        match node:
            case ast.Return(ast.Constant(bool() as constant)):
                found.add(constant)
            case ast.Continue() if known is not None:
                pass
            case ast.Assign() if known is not None and known.isdisjoint(_stored([node])):
                pass
            case ast.stmt() if not isinstance(node, ast.If | ast.For | ast.Assert | ast.Pass):
                return None
    return found


@lru_cache(maxsize=4096)
def _compiled(node: ast.expr) -> CodeType:
    return compile(ast.fix_missing_locations(ast.Expression(node)), "<claim>", "eval")


@cache
def _comparison(operator: ast.cmpop) -> CodeType:
    left, right = (ast.Name(name, ast.Load()) for name in ("left", "right"))
    return _compiled(ast.Compare(left, [operator], [right]))


@cache
def _in_place(operator: ast.operator) -> CodeType:
    step = ast.AugAssign(ast.Name("left", ast.Store()), operator, ast.Name("right", ast.Load()))
    return compile(ast.fix_missing_locations(ast.Module([step], [])), "<claim>", "exec")


@lru_cache(maxsize=4096)
def _operation(node: ast.expr) -> tuple[CodeType, dict[str, ast.expr]]:
    """The code of an operation on names, and the operand that each name stands for."""
    operands: dict[str, ast.expr] = {}

    def named(one: Any) -> Any:
        if isinstance(one, list):
            return list(map(named, one))
        if one is node or isinstance(
            one, ast.Starred | ast.Slice | ast.keyword | ast.FormattedValue
        ):
            made = copy.copy(one)
            vars(made).update((name, named(inner)) for name, inner in ast.iter_fields(one))
            return made
        if not isinstance(one, ast.expr) or isinstance(one, ast.Constant):
            return one
        operands[name := f"_{len(operands)}"] = one
        return ast.Name(name, ast.Load())

    return _compiled(named(node)), operands
