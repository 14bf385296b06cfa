"""Finds the guard that names the values of a parameter, where the step does not begin with it.

A parameter without bounds cannot take every value of its type, so it takes those that its guard
admits when the step begins. The rule is about the text of a step, and the plain engine and the
compiler both apply it from here:

1. Every way through the step passes the same guard. A handler may return without it if it has
   changed nothing.
2. The code ahead of the guard does not change what the guard reads, except by sending and receiving
   other messages. A message counts as another if it has another class, a field such as `m.hop + 1`,
   or a constant where the step has tested for a different one. Otherwise the step might take the
   message that it has just sent.
3. An int is not compared with anything ahead of its guard.

A failure that comes before the step has looked into its message counts even if no message is in
flight. Compiled code therefore tries the expressions there that may fail ahead of the guard. Where
it cannot, as for an `assert`, in a loop or behind a change, the spec runs under CPython.
"""

from __future__ import annotations

import ast
import builtins
import copy
import inspect
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, is_dataclass, replace
from itertools import dropwhile, takewhile
from types import FunctionType, UnionType
from typing import Any, NamedTuple

from quorate.support.annotations import annotations_of

from ..base.sources import root_of
from .declarations import choose, is_quorum, require, within
from .parts import members_of

SyntaxReader = Callable[[FunctionType], list[ast.stmt]]
"""Gives the statements of a function; none if its source is not known."""

_DEEPEST = 6  # helpers within helpers
_UNKNOWN = "<unknown>"  # in place of a name that has no value at the beginning of the step
_PURE_FUNCTIONS = (
    *(abs, all, any, bool, dict, enumerate, frozenset, int, isinstance, is_quorum, len, list),
    *(max, min, range, replace, reversed, set, sorted, str, sum, tuple, zip),
)
_PURE_METHODS = {*dir(tuple), *dir(frozenset), *dir(str), "get", "items", "keys", "values"}
_BEGINS_WITH_TEST = ast.If | ast.IfExp | ast.While | ast.Assert | ast.BoolOp
_MAY_SKIP_ALL = ast.For | ast.Try | ast.Match | ast.Lambda


class LateGuard(NamedTuple):
    """A `test` of a parameter, which can be made after the `leading` statements of the step.

    It has one of the forms `p in c`, `p == v` and `a <= p < b`. In the first, `c` may be an entry
    that the parameter itself selects, as in `m in self.inbox[m.to]`.

    `follows_assertion`: the step may meet an `assert` or a `raise` before it has looked into the
    parameter, or for a value that an earlier test has named. Such a failure counts even where the
    guard admits nothing.
    """

    parameter: str
    leading: int
    test: ast.Compare
    follows_assertion: bool

    def collection(self, entries: Callable[[ast.expr, str], str]) -> str:
        """The text of an iterable with the values, in which the parameter does not occur.

        `entries` gets a list or dict as the guard has it, and a text that stands for it. It returns
        the text for its elements or values.
        """
        last = self.test.comparators[-1]
        match self.test.ops:
            case [ast.Eq()]:
                return f"[{ast.unparse(last)}]"
            case [lower, upper]:
                start = f"({ast.unparse(self.test.left)}) + {int(isinstance(lower, ast.Lt))}"
                return f"range({start}, ({ast.unparse(last)}) + {int(isinstance(upper, ast.LtE))})"
        loops: list[str] = []

        def spelled(node: ast.expr) -> str:
            if self.parameter not in names_read(node):
                return f"({ast.unparse(node)})"
            if isinstance(node, ast.Attribute):
                return f"{spelled(node.value)}.{node.attr}"
            assert isinstance(node, ast.Subscript)
            owner = spelled(node.value)
            if self.parameter not in names_read(node.slice):
                return f"{owner}[{ast.unparse(node.slice)}]"
            entry = f"_entry{len(loops)}"
            loops.append(f"for {entry} in {entries(node.value, owner)}")
            return entry

        inner = spelled(last)
        return f"(_item {' '.join(loops)} for _item in {inner})" if loops else inner

    @property
    def selects_entry(self) -> bool:
        """True if the parameter selects the collection that it has to be in."""
        return self.parameter in names_read(self.test.comparators[-1])


def late_guard(
    spec: type, step: Any, parameter: str, read: SyntaxReader, *, is_int: bool
) -> LateGuard | None:
    """The late guard of a parameter; None if it has none, or if the step begins with its guard."""
    code = getattr(step, "__code__", None)
    if code is None or parameter not in code.co_varnames[1 : code.co_argcount]:
        return None
    try:
        return _GuardSearch(spec, step, parameter, read, is_int).result()
    except _NoGuardError:
        return None


class _NoGuardError(Exception):
    """The step may happen, or is meant to fail, for a value that no guard names."""


@dataclass
class _Frame:
    """A call, with the values of its locals in terms of the step's own names."""

    function: FunctionType
    values: dict[str, ast.expr]
    depth: int = 0
    is_certain: bool = True  # False in a loop or an operand, where a guard may not run
    has_returned: bool = False  # on some way without the guard


class _Addition(NamedTuple):
    """A value that is added to a variable. `facts` are tests that are true at that place."""

    variable: str
    value: ast.expr
    facts: tuple[ast.expr, ...]


@dataclass
class _Effects:
    """The effects of the code ahead of a guard. The sets hold names of variables."""

    read: set[str] = field(default_factory=set)
    stored: set[str] = field(default_factory=set)
    shrunk: set[str] = field(default_factory=set)
    added: list[_Addition] = field(default_factory=list)
    aliased: set[str] = field(default_factory=set)  # may have been given another name
    iterated: set[str] = field(default_factory=set)  # only their elements have got a name
    changes_alias: bool = False
    leaks_spec: bool = False  # code that was not read can reach every variable
    branches: bool = False  # by `choose` or `within`

    @property
    def changes(self) -> bool:
        """True if the state may have changed."""
        known = self.stored or self.shrunk or self.added
        return bool(known) or self.changes_alias or self.leaks_spec


class _GuardSearch:
    """Follows each way through a step and its helpers, as far as the guard of a parameter."""

    def __init__(
        self, spec: type, step: FunctionType, parameter: str, read: SyntaxReader, is_int: bool
    ) -> None:
        self._spec = spec
        self._step = step
        self._parameter = parameter
        self._read = read
        self._is_int = is_int
        self._parts = members_of(spec)
        self._arguments = step.__code__.co_varnames[: step.__code__.co_argcount]
        self._effects = _Effects()
        self._reads_parameter = False  # on every way to this place
        self._is_compared = False  # as in `m in self.dropped`, which names further values
        self._follows_assertion = False
        self._facts: tuple[ast.expr, ...] = ()
        self._is_late = False
        self._leading_locals: set[str] = set()
        self._leading_variables: set[str] = set()
        self._tests: dict[str, ast.Compare] = {}

    def result(self) -> LateGuard | None:
        """The guard, if all ways have the same one."""
        frame = _Frame(self._step, {name: _name(name) for name in self._arguments})
        body = self._read(self._step)
        leading = self._leading(frame, body)
        if not self._block(frame, body[leading:]):
            self._end_without_guard()
        if len(self._tests) != 1 or not self._is_late:
            return None
        (test,) = self._tests.values()
        return LateGuard(self._parameter, leading, test, self._follows_assertion)

    def _leading(self, frame: _Frame, body: list[ast.stmt]) -> int:
        """Pass the guards and locals that need no parameter from this one on, and count them."""
        unbound = set(self._arguments[self._arguments.index(self._parameter) :])
        for count, statement in enumerate(body):
            is_simple = isinstance(statement, ast.Expr | ast.Assign | ast.AnnAssign | ast.Assert)
            if not is_simple or names_read(statement) & unbound:
                return count
            self._scan(frame, statement)
            if self._effects.changes or self._effects.branches:
                return count
            self._is_late = False
            self._follows_assertion = False
            if not isinstance(statement, ast.Expr | ast.Assert):
                self._leading_locals |= _assigned(statement)
            self._leading_variables = set(self._effects.read)
            frame.values |= {name: _name(name) for name in self._leading_locals}
        return len(body)

    def _end_without_guard(self) -> None:
        """A handler may ignore a message without receiving it, since that changes nothing."""
        if self._is_int or self._effects.changes:
            raise _NoGuardError

    def _block(self, frame: _Frame, body: Sequence[ast.stmt]) -> bool:
        """Follow statements. Return True if no way gets to their end without the guard."""
        for statement in body:
            if self._statement(frame, statement):
                return True
            self._is_late |= not isinstance(getattr(statement, "value", None), ast.Constant)
            self._is_late |= self._effects.changes
        return False

    def _statement(self, frame: _Frame, statement: ast.stmt) -> bool:
        match statement:
            case ast.Expr(ast.Call() as call):
                return self._call(frame, call)
            case ast.Assign([ast.Name(name)], value) | ast.AnnAssign(
                ast.Name(name), _, ast.expr() as value
            ):
                return self._assign(frame, name, value)
            case ast.Assign([ast.Tuple(targets)], ast.Tuple(items)) if len(targets) == len(items):
                values = [self._resolved(frame, item) for item in items]
                self._scan(frame, statement)
                for target, value in zip(targets, values, strict=True):
                    if isinstance(target, ast.Name):
                        frame.values[target.id] = value
                return False
            case ast.If(test, then, otherwise):
                self._scan(frame, test, is_test=True)
                return self._arms(frame, statement, [then, otherwise])
            case ast.Match(subject, cases):
                self._scan(frame, subject)
                self._reads_parameter |= self._is_parameter(self._resolved(frame, subject))
                for case in cases:
                    _forget(frame, case.pattern)
                    self._scan(frame, case.guard or case.pattern, is_test=True)
                is_total = ast.unparse(cases[-1].pattern).isidentifier() and not cases[-1].guard
                is_total &= isinstance(cases[-1].pattern, ast.MatchAs)
                arms = [case.body for case in cases]
                return self._arms(frame, statement, arms if is_total else [*arms, []])
        if self._filter(frame, statement):
            return False
        _forget(frame, statement)
        self._scan(frame, statement)
        if not frame.depth and any(isinstance(part, ast.Return) for part in ast.walk(statement)):
            self._end_without_guard()
        return isinstance(statement, ast.Return | ast.Raise)

    def _assign(self, frame: _Frame, name: str, value: ast.expr) -> bool:
        if not isinstance(value, ast.Call):
            self._scan(frame, value)
        elif self._call(frame, value):
            return True
        frame.values[name] = self._resolved(frame, value)
        return False

    def _arms(self, frame: _Frame, statement: ast.stmt, arms: list[list[ast.stmt]]) -> bool:
        self._is_late = True
        before = frame.values
        has_read = self._reads_parameter
        ends = []
        reads = []
        facts = self._facts
        for arm in arms:
            frame.values = dict(before)
            if isinstance(statement, ast.If) and arm is statement.body:
                self._facts += tuple(conjuncts(self._resolved(frame, statement.test)))
            self._reads_parameter = has_read
            ends.append(self._block(frame, arm))
            self._facts = facts
            reads.append(self._reads_parameter)
        self._reads_parameter = all(reads)
        frame.values = before
        _forget(frame, statement)
        return all(ends)

    def _call(self, frame: _Frame, call: ast.Call, *, is_operand: bool = False) -> bool:
        """Follow a call. Return True if it does not return without the guard."""
        called, receiver = self._callee(frame, call.func)
        is_certain = frame.is_certain and not is_operand
        if called is require and call.args:
            return self._require(frame, call.args[0], is_certain)
        is_guard = called is within
        for argument in (*call.args, *call.keywords):
            if not (isinstance(called, FunctionType) and self._is_spec(frame, argument)):
                self._scan(frame, argument, is_test=is_guard or called is len)
        if is_guard or called is choose:
            self._effects.branches = True
        elif any(called is function for function in _PURE_FUNCTIONS):
            pass
        elif isinstance(called, FunctionType):
            values = self._bound(frame, called, receiver, call)
            return self._enter(_Frame(called, values, frame.depth + 1, is_certain))
        elif isinstance(call.func, ast.Attribute):
            self._method(frame, call.func, call.args)
        else:
            self._scan(frame, call.func)
            self._effects.changes_alias = True
        return False

    def _enter(self, inner: _Frame) -> bool:
        body = self._read(inner.function) if inner.depth <= _DEEPEST else []
        inner.is_certain &= not inspect.isgeneratorfunction(inner.function)
        self._effects.leaks_spec |= not body
        return self._block(inner, body) and not inner.has_returned

    def _bound(
        self, frame: _Frame, called: FunctionType, receiver: list[ast.expr], call: ast.Call
    ) -> dict[str, ast.expr]:
        """The values of a helper's parameters, as far as the call shows them."""
        names = called.__code__.co_varnames[: called.__code__.co_argcount]
        given = {keyword.arg: keyword.value for keyword in call.keywords if keyword.arg}
        for name, argument in zip(names, (*receiver, *call.args), strict=False):
            if isinstance(argument, ast.Starred):
                break
            given[name] = argument
        unnamed = (node for node in (*receiver, *call.args) if node not in given.values())
        self._effects.leaks_spec |= any(self._is_spec(frame, node) for node in unnamed)
        return {name: self._resolved(frame, node) for name, node in given.items()}

    def _method(self, frame: _Frame, method: ast.Attribute, arguments: list[ast.expr]) -> None:
        """Note the effect of a method of a collection or a record."""
        variable = self._variable(self._resolved(frame, method.value))
        self._scan(frame, method.value, is_test=method.attr not in _PURE_METHODS)
        if method.attr in _PURE_METHODS:
            return
        if variable and method.attr in ("discard", "remove"):
            self._effects.shrunk.add(variable)
        elif variable and method.attr in ("add", "append") and arguments:
            value = self._resolved(frame, arguments[0])
            self._effects.added.append(_Addition(variable, value, self._facts))
        else:
            self._store(frame, method.value)
            self._effects.changes_alias = True  # A method of a record may change its arguments.

    def _store(self, frame: _Frame, target: ast.expr) -> None:
        if variable := self._variable(self._resolved(frame, target)):
            self._effects.stored.add(variable)
        else:
            self._effects.changes_alias = True
            self._scan_children(frame, target, is_test=False)

    def _scan(self, frame: _Frame, node: ast.AST, *, is_test: bool = False) -> None:
        """Note the effects of code in which no guard counts. A test gives no object a new name."""
        match node:
            case ast.Call():
                self._call(frame, node, is_operand=True)
                return
            case ast.AugAssign(target):
                self._store(frame, target)
            case ast.Attribute() | ast.Subscript() if not isinstance(node.ctx, ast.Load):
                self._store(frame, node)
            case ast.Name():
                self._effects.leaks_spec |= self._is_spec(frame, node)
                _forget(frame, node)
            case ast.NamedExpr() | ast.comprehension():
                is_test = False
            case (
                ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.GeneratorExp() | ast.Lambda()
            ):
                frame = replace(frame, values=dict(frame.values))
                self._effects.leaks_spec |= any(type(n) is ast.NamedExpr for n in ast.walk(node))
                _forget(frame, node)
            case ast.Return():
                frame.has_returned = True
            case ast.Assert() | ast.Raise() | ast.Compare() if self._is_int:
                self._refuse_test_of_int(frame, node)
        self._scan_children(frame, node, is_test=is_test)
        if isinstance(node, ast.Assert | ast.Raise):
            self._follows_assertion |= self._is_compared or not self._reads_parameter
        elif isinstance(node, ast.Compare) and not self._reads_parameter:
            operands = self._resolved(frame, [node.left, *node.comparators])
            self._is_compared |= any(map(self._is_parameter, operands))

    def _scan_children(self, frame: _Frame, node: ast.AST, *, is_test: bool) -> None:
        if isinstance(node, ast.Attribute | ast.Subscript):
            resolved = self._resolved(frame, node)
            self._reads_parameter |= self._is_parameter(getattr(resolved, "value", node))
            if name := self._member(resolved):
                member = inspect.getattr_static(self._spec, name, None)
                self._effects.read.add(name)
                if isinstance(function := getattr(member, "fget", member), FunctionType):
                    values = {function.__code__.co_varnames[0]: _name(self._arguments[0])}
                    self._enter(_Frame(function, values, frame.depth + 1, is_certain=False))
                elif not is_test:
                    self._effects.aliased.add(name)
                return
        reads = [self._reads_parameter]
        for child in ast.iter_child_nodes(node):
            is_source = child is getattr(node, "iter", None)
            if is_source and (variable := self._whole_variable(frame, child)):
                self._effects.read.add(variable)
                self._effects.iterated.add(variable)
            else:
                self._scan(frame, child, is_test=is_test)
            if isinstance(child, ast.expr):
                reads.append(self._reads_parameter)
        if isinstance(node, _BEGINS_WITH_TEST):
            self._reads_parameter = reads[1]
        elif isinstance(node, _MAY_SKIP_ALL) or hasattr(node, "generators"):
            self._reads_parameter = reads[0]

    def _whole_variable(self, frame: _Frame, node: ast.AST) -> str:
        resolved = self._resolved(frame, node)
        return self._member(resolved) and self._variable(resolved)

    def _filter(self, frame: _Frame, statement: ast.stmt) -> bool:
        """Note `self.s -= ...` or `self.s = {x for x in self.s if ...}`. False for other code."""
        value: ast.expr
        match statement:
            case ast.AugAssign(ast.Attribute() as target, ast.Sub(), value):
                pass
            case ast.Assign([ast.Attribute() as target], ast.SetComp(item, [loop]) as value):
                pairs = (item, loop.target), (target, loop.iter)
                if any(ast.unparse(left) != ast.unparse(right) for left, right in pairs):
                    return False
            case _:
                return False
        if variable := self._whole_variable(frame, target):
            self._scan(frame, value)
            self._effects.shrunk.add(variable)
        return bool(variable)

    def _refuse_test_of_int(self, frame: _Frame, node: ast.AST) -> None:
        """CPython follows comparisons for all ints at once, and so finds failures behind them."""
        if not isinstance(node, ast.Compare):
            if self._is_late:
                raise _NoGuardError
        elif any(
            self._is_parameter(self._resolved(frame, operand))
            for operand in (node.left, *node.comparators)
        ):
            raise _NoGuardError

    def _require(self, frame: _Frame, condition: ast.expr, is_certain: bool) -> bool:
        for conjunct in conjuncts(condition):
            if isinstance(conjunct, ast.Constant) and not conjunct.value:
                return True
            test = self._test(self._resolved(frame, conjunct)) if is_certain else None
            if test is not None and self._is_unchanged(test):
                self._tests[ast.unparse(test)] = test
                self._is_late |= self._parameter in names_read(test.comparators[-1])
                return True
            self._scan(frame, conjunct, is_test=True)
            if is_certain and not frame.depth:
                self._facts += (self._resolved(frame, conjunct),)
            self._is_late = True
        return False

    def _test(self, condition: ast.expr) -> ast.Compare | None:
        """A condition in one of the forms of `LateGuard`, if it names the values."""
        match condition:
            case ast.Compare(left, [ast.Eq()], [right]) if not self._is_parameter(left):
                is_right = self._is_parameter(right)
                return self._test(ast.Compare(right, [ast.Eq()], [left])) if is_right else None
            case ast.Compare(left, [ast.Eq()], [ast.Subscript(queue, ast.Constant(0))]):
                head = ast.Subscript(queue, ast.Slice(None, ast.Constant(1)), ast.Load())
                return self._test(ast.Compare(left, [ast.In()], [head]))
            case ast.Compare(subject, [ast.Eq()], ends):
                pass
            case ast.Compare(subject, [ast.In()], [collection]):
                ends = [root_of(collection)]
            case ast.Compare(_, [_, _, _, *_]):
                return self._outer_ends(condition)
            case ast.Compare(low, [ast.Lt() | ast.LtE(), ast.Lt() | ast.LtE()], [subject, high]):
                ends = [low, high] if self._is_int else [subject]
            case _:
                return None
        if _UNKNOWN in names_read(condition) or any(self._parameter in names_read(x) for x in ends):
            return None
        return condition if self._is_parameter(subject) else None

    def _outer_ends(self, chain: ast.Compare) -> ast.Compare | None:
        """`0 <= i < n` for `0 <= i < j < n`."""
        *inner, last = chain.comparators
        is_rising = all(isinstance(op, ast.Lt | ast.LtE) for op in chain.ops)
        if not is_rising or not any(map(self._is_parameter, inner)):
            return None
        self._is_late = True
        ops = [chain.ops[0], chain.ops[-1]]
        return self._test(ast.Compare(chain.left, ops, [_name(self._parameter), last]))

    def _is_unchanged(self, test: ast.Compare) -> bool:
        """True if the code so far cannot have made a test true, but by sending a message."""
        effects = self._effects
        self._effects = own = _Effects()
        frame = _Frame(self._step, {name: _name(name) for name in self._arguments})
        is_late = self._is_late
        self._scan_children(frame, test, is_test=False)
        self._is_late = is_late
        self._effects = effects
        if own.changes or own.branches or effects.leaks_spec:
            return False
        variables = own.read
        collection = test.comparators[-1]
        is_local = bool(names_read(test) & self._leading_locals)
        if is_local:
            variables |= self._leading_variables
        is_new = isinstance(test.ops[0], ast.In) and not self._variable(collection)
        aliased = effects.aliased
        if not (variables == {self._member(collection)} and self._takes_values()):
            aliased = aliased | effects.iterated
        if effects.changes_alias and (is_local or is_new or variables & aliased):
            return False
        added = [addition for addition in effects.added if addition.variable in variables]
        if variables & effects.stored:
            return False
        if not added and not variables & effects.shrunk:
            return True
        is_plain = isinstance(test.ops[0], ast.In) and not is_local and self._is_mailbox(collection)
        return is_plain and all(map(self._is_another, added))

    def _is_mailbox(self, node: ast.expr) -> bool:
        """True for a variable, or for an entry of it that parameters select."""
        if self._member(node):
            return True
        if isinstance(node, ast.Subscript):
            keys = names_read(node.slice)
            return bool(keys) and keys <= set(self._arguments[1:]) and self._is_mailbox(node.value)
        return isinstance(node, ast.Attribute) and self._is_mailbox(node.value)

    def _is_another(self, addition: _Addition) -> bool:
        """True if a value that the step adds cannot be the one that it goes on to take."""
        taken = self._classes()
        for fact in addition.facts:
            match fact:
                case ast.Call(ast.Name("isinstance"), [subject, ast.Name(name)]):
                    tested = self._step.__globals__.get(name)
                    if self._is_parameter(subject) and isinstance(tested, type):
                        taken = (tested,)
        match addition.value:
            case ast.Tuple(items):
                parts = {f"[{index}]": item for index, item in enumerate(_unstarred(items))}
            case ast.Call(ast.Name(name), arguments, keywords):
                sent = self._step.__globals__.get(name)
                parts = {f".{keyword.arg}": keyword.value for keyword in keywords}
                if isinstance(sent, type) and is_dataclass(sent):
                    if taken and set(taken).isdisjoint(sent.__mro__):
                        return True
                elif sent is not replace and not hasattr(sent, "_fields"):
                    return False
                pairs = zip(
                    getattr(sent, "__match_args__", ()), _unstarred(arguments), strict=False
                )
                parts |= {f".{key}": argument for key, argument in pairs}
            case _:
                return False
        return any(
            _differs(self._parameter + key, part, addition.facts) for key, part in parts.items()
        )

    def _takes_values(self) -> bool:
        """True if the parameter is a frozen record, which no other name can change."""
        options = [getattr(cls, "__dataclass_params__", None) for cls in self._classes()]
        return bool(options) and all(option and option.frozen for option in options)

    def _classes(self) -> tuple[type, ...]:
        """The classes in the parameter's annotation; none if it has anything else."""
        hint = annotations_of(self._step).get(self._parameter)
        hint = self._step.__globals__.get(hint) if isinstance(hint, str) else hint
        found = hint.__args__ if isinstance(hint, UnionType) else (hint,)
        classes = tuple(cls for cls in found if isinstance(cls, type))
        return classes if len(classes) == len(found) else ()

    def _callee(self, frame: _Frame, node: ast.expr) -> tuple[object, list[ast.expr]]:
        """The function that is called, if it is known, and the spec if it is a method."""
        function = frame.function
        code = function.__code__
        match node:
            case ast.Name(name) if name not in _locals(function):
                return function.__globals__.get(name, getattr(builtins, name, None)), []
            case ast.Attribute(ast.Call(ast.Name("super")), name):
                bases = dropwhile(lambda c: function not in vars(c).values(), self._spec.__mro__)
                found = (vars(base)[name] for base in list(bases)[1:] if name in vars(base))
                inherited = next(found, None)
                self._effects.leaks_spec |= inherited is None
                return inherited, [_name(code.co_varnames[0])]
            case ast.Attribute(owner, name):
                if member := self._member(self._resolved(frame, node)):
                    method = inspect.getattr_static(self._spec, member, None)
                    if isinstance(method, staticmethod):
                        return method.__func__, []
                    return method, [root_of(node)]
                scope = self._callee(frame, owner)[0]
                if inspect.ismodule(scope) or isinstance(scope, type):
                    return getattr(scope, name, None), []
        return None, []

    def _resolved(self, frame: _Frame, node: Any) -> Any:
        """An expression in terms of the names that the step has after its leading statements."""
        if isinstance(node, list):
            return [self._resolved(frame, item) for item in node]
        if isinstance(node, ast.Lambda | ast.NamedExpr) or hasattr(node, "generators"):
            return _name(_UNKNOWN)
        if isinstance(node, ast.Name):
            if node.id in frame.values:
                return frame.values[node.id]
            is_local = node.id in (*_locals(frame.function), *_locals(self._step))
            is_same = frame.function.__globals__.get(node.id) is self._step.__globals__.get(node.id)
            return node if is_same and not is_local else _name(_UNKNOWN)
        if not isinstance(node, ast.AST):
            return node
        made = copy.copy(node)
        for name, value in ast.iter_fields(node):
            setattr(made, name, self._resolved(frame, value))
        match made:
            case ast.Attribute(ast.Attribute(spec, part) as owner, name):
                if self._member(owner) and (part, name) in self._parts:
                    return ast.Attribute(spec, f"{part}_{name}", ast.Load())
        return made

    def _is_parameter(self, node: ast.AST) -> bool:
        return isinstance(node, ast.Name) and node.id == self._parameter

    def _is_spec(self, frame: _Frame, node: ast.AST) -> bool:
        value = frame.values.get(node.id) if isinstance(node, ast.Name) else None
        return isinstance(value, ast.Name) and value.id == self._arguments[0]

    def _member(self, node: ast.expr) -> str:
        """The `x` of `self.x`."""
        match node:
            case ast.Attribute(ast.Name(owner), name) if owner == self._arguments[0]:
                return name
        return ""

    def _variable(self, node: ast.expr) -> str:
        """The `x` of `self.x[i].y`, unless it is a property."""
        while isinstance(node, ast.Attribute | ast.Subscript):
            if name := self._member(node):
                member = inspect.getattr_static(self._spec, name, None)
                return "" if isinstance(member, property) else name
            node = node.value
        return ""


def _unstarred(items: list[ast.expr]) -> Iterator[ast.expr]:
    return takewhile(lambda item: not isinstance(item, ast.Starred), items)


def _differs(own: str, value: ast.expr, facts: Sequence[ast.expr]) -> bool:
    """True if a value cannot equal a field of the parameter, which has the text `own`."""
    match value:
        case ast.BinOp(left, ast.Add() | ast.Sub(), ast.Constant(int(step))):
            return step != 0 and ast.unparse(left) == own
        case ast.Constant(sent):
            for fact in facts:
                match fact:
                    case ast.Compare(left, [ast.Eq()], [ast.Constant(taken)]):
                        if ast.unparse(left) == own and taken != sent:
                            return True
    return False


def _name(name: str) -> ast.expr:
    return ast.Name(name, ast.Load())


def names_read(node: ast.AST) -> set[str]:
    """The names in a piece of syntax."""
    return {part.id for part in ast.walk(node) if isinstance(part, ast.Name)}


def _locals(function: FunctionType) -> tuple[str, ...]:
    code = function.__code__
    return *code.co_varnames, *code.co_cellvars, *code.co_freevars


def _assigned(node: ast.AST) -> set[str]:
    found = set()
    for part in ast.walk(node):
        match part:
            case (
                ast.Name(name, ast.Store() | ast.Del())
                | ast.arg(name)
                | ast.MatchAs(_, str(name))
                | ast.MatchStar(str(name))
            ):
                found.add(name)
    return found


def _forget(frame: _Frame, node: ast.AST) -> None:
    frame.values |= dict.fromkeys(_assigned(node), _name(_UNKNOWN))


def conjuncts(test: ast.expr) -> Iterator[ast.expr]:
    """The operands of nested `and`s."""
    if isinstance(test, ast.BoolOp) and isinstance(test.op, ast.And):
        for part in test.values:
            yield from conjuncts(part)
    else:
        yield test
