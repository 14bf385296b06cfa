"""Runs all steps and properties of a spec on abstract values, until its attributes are stable."""

from __future__ import annotations

import ast
import contextlib
import contextvars
import inspect
from collections.abc import Iterable, Iterator
from typing import Any

from quorate.support.annotations import type_parameters

from ..declare.computed import ComputedDefault
from ..declare.declarations import mark_of
from ..declare.members import MISSING, DeclaredAttribute, evaluated, type_variables, unmarked_start
from ..declare.parts import members_of
from ..syntax.source import SourceCache, SourceError
from ..syntax.wrappers import is_helper
from . import library
from .expressions import AbstractClosure, AbstractSelf, BoundMethod, InferenceScope
from .hints import has_gap, hint_of
from .saved_locals import SavedProcessLocals
from .statements import CallTypeInference
from .values import (
    NONE,
    AttributeUsage,
    KnownObject,
    TypeSlot,
    Values,
    bare_fields,
    keyed,
    of_hint,
    of_value,
    row,
    stored_boxes,
    union,
)

MOST_CALLS = 20_000
"""Calls of helpers that are followed from one step, at most."""


class TypeInference:
    """The values of a spec's attributes, and the results of its helpers."""

    def __init__(self, spec: type, attributes: Iterable[DeclaredAttribute]) -> None:
        self.spec = spec
        self.sources = SourceCache()
        self.sources.parts = frozenset(members_of(spec))
        self.sources.helpers = tuple(n for n in dir(spec) if is_helper(getattr(spec, n, None)))
        self.slots: dict[str, TypeSlot] = {}
        self.usages: dict[str, AttributeUsage] = {}
        self.started: dict[str, DeclaredAttribute] = {}  # those that only `@start` declares
        self.used: set[str] = set()  # names that occur other than as a target in `@start`
        self.results: dict[tuple[str, int], Values] = {}  # by module and line
        self.fields: dict[tuple[type, str], TypeSlot] = {}
        self._context = contextvars.Context()
        self._context.run(bare_fields.set, self.fields)
        self.locals = SavedProcessLocals(spec, self.slots)
        self._context.run(stored_boxes.set, self.locals.stored if self.locals.slots else None)
        self._bound = type_variables(spec)
        self._active: list[ast.AST] = []
        self._calls = 0
        self._starting = False
        self._hints: dict[ast.expr, Any] = {}
        for one in sorted(attributes, key=lambda one: isinstance(one.value, ComputedDefault)):
            self._context.run(self._declare, one)

    def _declare(self, one: DeclaredAttribute) -> None:
        if one.name in self.locals:
            self.locals.declare(one)
            return
        usage = self.usages[one.name] = AttributeUsage()
        slot = self.slots[one.name] = TypeSlot([], usage)
        slot.add(of_hint(one.annotation, self._bound.get(one.owner, {})), declared=True)
        slot.add(self._initial(one.value))

    def _initial(self, value: Any) -> Values:
        if not isinstance(value, ComputedDefault):
            return [] if value is MISSING else of_value(value)
        names = {name: self.read(name) for name in value.own}
        scope = InferenceScope(self, value.outer, None, names)
        return scope.value(ast.parse(value.text, mode="eval").body)

    def settle(self) -> None:
        """Run the methods that have a role, `@start` first, until they add nothing."""
        marks = {name: mark_of(getattr(self.spec, name, None)) for name in dir(self.spec)}
        roots = sorted((mark.role != "start", name) for name, mark in marks.items() if mark)
        if unmarked_start(self.spec):
            roots.insert(0, (False, "init"))
        before = None
        while before != (before := self._gains()):
            self.results.clear()
            for later, name in roots:
                self._starting = not later
                self.locals.begin(getattr(self.spec, name))
                self.enter(self.read(name))

    def _gains(self) -> list[int]:
        slots = (*self.slots.values(), *self.fields.values(), *self.locals.slots)
        usages = [one.usage for one in slots if one.usage]
        changed = [one.changed for one in usages if self.locals.slots]
        return [*(one.gains for one in usages), *changed, *self.locals.edits]

    def enter(self, function: Values) -> None:
        """Call a function with the arguments that its annotations give."""
        self._calls = 0
        self._active = []
        with contextlib.suppress(RecursionError):  # The front end reports deep nesting.
            self._context.run(self.call, function, [])

    def read(self, name: str, behind: type | None = None) -> Values:
        """An attribute of the spec."""
        self.used.add(name)
        if name in self.slots:
            return self.slots[name].held
        if name in self.locals:
            return self.locals.read(name)
        classes = self.spec.__mro__
        for owner in classes[classes.index(behind) + 1 if behind else 0 :]:
            if name in vars(owner):
                found = vars(owner)[name]
                return self.member(found, AbstractSelf(), owner) or self._initial(found)
        return []

    def member(self, found: Any, receiver: Any, owner: type | None) -> Values:
        """A method of the author's, or the value of a property."""
        if isinstance(found, staticmethod):
            return [KnownObject(found.__func__)]
        if isinstance(found, property):
            return self.call(self.member(found.fget, receiver, owner), [])
        found = getattr(found, "__wrapped__", found)
        return [BoundMethod(found, receiver, owner)] if is_helper(found) else []

    def write(self, name: str, values: Values, owner: type | None) -> None:
        """Assign to an attribute of the spec."""
        self._start(name, owner, MISSING)
        if not self._starting:
            self.used.add(name)
        if name in self.slots:
            self.usages[name].changed = True
            self.slots[name].add(values)

    def kept(self, scope: InferenceScope, node: ast.Assign) -> bool:
        """Run an assignment if it loads, saves or forgets a local of a process, and say so."""
        return bool(self.locals.slots) and self.locals.assign(scope, node)

    @contextlib.contextmanager
    def last_block(self) -> Iterator[None]:
        """Within it runs a block that ends with `return`. In a step, no other sees its stores."""
        before = len(self.locals.stored)
        yield
        if len(self._active) == 1:
            del self.locals.stored[before:]

    def annotate(self, name: str, scope: InferenceScope, annotation: ast.expr) -> None:
        """Note `self.name: annotation = ...`."""
        self._start(name, scope.owner, self._hint(scope, annotation))

    def _start(self, name: str, owner: type | None, hint: Any) -> None:
        if self._starting and name not in self.slots and not hasattr(self.spec, name):
            self.started[name] = DeclaredAttribute(name, owner or self.spec, hint, MISSING)
            self._declare(self.started[name])

    def _hint(self, scope: InferenceScope, annotation: ast.expr) -> Any:
        if annotation not in self._hints:
            self._hints[annotation] = MISSING
            with contextlib.suppress(Exception):  # The front end reports it.
                self._hints[annotation] = evaluated(ast.unparse(annotation), scope.outer, {})
        return self._hints[annotation]

    def hinted(self, scope: InferenceScope, annotation: ast.expr | None, values: Values) -> Values:
        """The values of a local or result, with those of its annotation if they are incomplete."""
        if annotation is None or not has_gap(hint_of(values)):
            return values
        bound = self._bound.get(scope.owner or object, {})
        said = of_hint(self._hint(scope, annotation), bound)
        vague = len(self._active) > 1 and hint_of(said) in (Any, tuple[Any, ...])
        return values if vague else union(values, said)

    def call(
        self, called: Values, args: list[Values], named: library.Named | None = None
    ) -> Values:
        """Call each alternative."""
        return union(*(self._call(one, args, named or {}) for one in called))

    def _call(self, called: Any, args: list[Values], named: library.Named) -> Values:
        match called:
            case AbstractClosure():
                return self._run(called, args, named)
            case BoundMethod(str(name), receiver):
                return library.method(receiver, name, args, named)
            case BoundMethod(function, receiver, owner):
                return self.call(self._opened(function, owner), [[receiver], *args], named)
            case KnownObject(value) if is_helper(inner := getattr(value, "__wrapped__", value)):
                return self.call(self._opened(inner, None), args, named)
            case KnownObject(value):
                return library.function(value, args, named, self.call)
        return []

    def _opened(self, function: Any, owner: type | None) -> Values:
        try:
            node, _ = self.sources.function(function)
            enclosed = inspect.getclosurevars(function).nonlocals if function.__closure__ else {}
        except (SourceError, ValueError):
            return []
        names = {name: of_value(value) for name, value in enclosed.items()}
        variables = type_parameters(function, owner)
        outer = function.__globals__ | variables if variables else function.__globals__
        return [AbstractClosure(node, InferenceScope(self, outer, owner, names))]

    def _run(self, called: AbstractClosure, args: list[Values], named: library.Named) -> Values:
        node = called.node
        scope = called.scope.fork()
        self._calls += 1
        if self._active.count(node) > 1 or self._calls > MOST_CALLS:
            return []
        self._active.append(node)
        self._bind(scope, node.args, args, named)
        if isinstance(node, ast.Lambda):
            found = scope.value(node.body)
        else:
            run = CallTypeInference()
            # A `match` at the end usually covers all variants.
            ends = run.block(scope, node.body) and not isinstance(node.body[-1], ast.Match)
            found = run.yielded or union(run.returned, [NONE] * ends)
            found = self.hinted(scope, node.returns, found)
            key = scope.outer.get("__name__", ""), node.lineno
            self.results.setdefault(key, []).extend(found)
        self._active.pop()
        return found

    def _bind(
        self, scope: InferenceScope, taken: ast.arguments, args: list[Values], named: library.Named
    ) -> None:
        places = [*taken.posonlyargs, *taken.args]
        given = dict(zip((one.arg for one in places), args, strict=False)) | named
        defaults = dict(zip(taken.kwonlyargs, taken.kw_defaults, strict=True))
        defaults.update(zip(reversed(places), reversed(taken.defaults), strict=False))
        for one in (*places, *taken.kwonlyargs):
            if one.arg not in given:
                given[one.arg] = scope.value(defaults[one]) if one in defaults else []
            scope.names[one.arg] = self.hinted(scope, one.annotation, given[one.arg])
        if taken.kwarg:
            own = {one.arg for one in (*places, *taken.kwonlyargs)}
            rest = {name: one for name, one in named.items() if name and name not in own}
            scope.names[taken.kwarg.arg] = named.get("") or keyed(rest)
        if taken.vararg:
            scope.names[taken.vararg.arg] = row(*args[len(places) :])
