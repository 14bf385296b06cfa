"""Evaluates expressions on abstract values."""

from __future__ import annotations

import ast
import builtins
import copy
import dataclasses
from contextlib import AbstractContextManager
from enum import Enum
from functools import cached_property
from itertools import combinations, combinations_with_replacement, permutations, product
from types import FunctionType
from typing import Any, Protocol

from ..values.core import Node
from ..values.tuples import field_names, is_record_class
from . import library
from .hints import has_gap, hint_of
from .values import (
    NONE,
    AbstractBox,
    KnownObject,
    Values,
    box,
    boxes,
    elements,
    item,
    iterator,
    keyed,
    of_value,
    present,
    row,
    tagged,
    union,
)

_TUPLES = (product, permutations, combinations, combinations_with_replacement)
_Unpacking = tuple[ast.Tuple | ast.List, Values]


@dataclasses.dataclass(frozen=True)
class AbstractSelf:
    """The spec. For `super()`, methods are looked up `behind` a class."""

    behind: type | None = None


@dataclasses.dataclass(frozen=True)
class BoundMethod:
    """A function of the author's, or a built-in method by name, with its first argument."""

    function: FunctionType | str
    receiver: Any
    owner: type | None = None


@dataclasses.dataclass(frozen=True)
class AbstractClosure:
    """A function's syntax, and the scope in which it is defined."""

    node: ast.FunctionDef | ast.Lambda
    scope: InferenceScope


class InferenceContext(Protocol):
    """The program around a function: see `program.Program`."""

    def read(self, name: str, behind: type | None = None) -> Values:
        """An attribute of the spec."""

    def member(self, found: Any, receiver: Any, owner: type | None) -> Values:
        """A method of the author's, or the value of a property."""

    def write(self, name: str, values: Values, owner: type | None) -> None:
        """Assign to an attribute of the spec."""

    def annotate(self, name: str, scope: InferenceScope, annotation: ast.expr) -> None:
        """Note `self.name: annotation = ...`."""

    def kept(self, scope: InferenceScope, node: ast.Assign) -> bool:
        """Run an assignment if it loads, saves or forgets a local of a process, and say so."""

    def last_block(self) -> AbstractContextManager[None]:
        """Within it runs a block that ends with `return`."""

    def hinted(self, scope: InferenceScope, annotation: ast.expr | None, values: Values) -> Values:
        """The values of a local or result, completed by its annotation."""

    def call(
        self, called: Values, args: list[Values], named: library.Named | None = None
    ) -> Values:
        """Call each alternative."""


@dataclasses.dataclass(eq=False)
class InferenceScope:
    """The names at one point of a function. `names` also has narrowed paths, by their text."""

    program: InferenceContext
    outer: dict[str, Any]
    owner: type | None
    names: dict[str, Values]
    # For `kind, x = m`, by the first name: the target, and the tuples that `m` may still be.
    unpacked: dict[str, _Unpacking] = dataclasses.field(default_factory=dict)

    def fork(self) -> InferenceScope:
        """A copy for a branch."""
        return dataclasses.replace(self, names=dict(self.names), unpacked=dict(self.unpacked))

    def value(self, node: ast.expr | None) -> Values:
        """Evaluate an expression, with its effects."""
        match node:
            case None:
                return [NONE]
            case ast.Constant(value):
                return [type(value)]
            case ast.Name(name) if name in self.names:
                return self.names[name]
            case ast.Name(name):
                return of_value(self.outer.get(name, getattr(builtins, name, dataclasses.MISSING)))
            case ast.Attribute() | ast.Subscript() | ast.Call() if text_of(node) in self.names:
                return self.names[text_of(node)]
            case ast.Attribute(inner, name):
                return self.attribute(self.value(inner), name)
            case ast.Subscript(inner, ast.Slice()):
                whole = present(self.value(inner))
                parts = (library.copy(o, []) if isinstance(o, AbstractBox) else [o] for o in whole)
                return union(*parts)
            case ast.Subscript(inner, key):
                return library.subscript(self.value(inner), self.value(key), _literal(key))
            case ast.Call():
                return self._call(node)
            case ast.Starred(inner):
                return elements(self.value(inner))
            case ast.NamedExpr(target, inner):
                self.store(target, self.value(inner))
                return self.names[target.id]
            case ast.Lambda():
                return [AbstractClosure(node, self)]
            case ast.JoinedStr():
                return [str]
        return self._operation(node)

    def _operation(self, node: ast.expr) -> Values:
        match node:
            case ast.BinOp(left, operator, right):
                return library.binary(operator, self.value(left), self.value(right))
            case ast.UnaryOp(operator, operand):
                found = present(self.value(operand))
                return [bool] if isinstance(operator, ast.Not) else found
            case ast.Compare(left, operators, others):
                sought, whole, *_ = map(self.value, (left, *others))
                for one in boxes(whole) if isinstance(operators[0], ast.In | ast.NotIn) else ():
                    for slot in one.slots[:1]:
                        slot.seek(sought)
                return [bool]
            case ast.BoolOp(operator, operands):
                *early, last = map(self.value, operands)
                kept = map(present, early) if isinstance(operator, ast.Or) else early
                return union(*kept, last)
            case ast.IfExp(test, then, orelse):
                self.value(test)
                yes = self.fork().assume(test, True)
                no = self.fork().assume(test, False)
                return union(yes.value(then), no.value(orelse))
        return self._display(node)

    def _display(self, node: ast.expr) -> Values:
        match node:
            case ast.Tuple(items) if not any(isinstance(one, ast.Starred) for one in items):
                return row(*map(self.value, items), tag=self.tag(items[0]) if items else None)
            case ast.Tuple(items) | ast.List(items) | ast.Set(items):
                cls = {ast.Tuple: tuple, ast.List: list, ast.Set: set}[type(node)]
                return box(cls, union(*map(self.value, items)))
            case ast.Dict(keys, values):
                return library.merged(union(*map(self._entry, keys, values)))
            case ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.GeneratorExp():
                inner = self.fork()
                for loop in node.generators:
                    inner.store(loop.target, elements(inner.value(loop.iter)))
                    for test in loop.ifs:
                        inner.value(test)
                        inner.assume(test, True)
                if isinstance(node, ast.DictComp):
                    return box(dict, inner.value(node.key), inner.value(node.value))
                if isinstance(node, ast.GeneratorExp):
                    return iterator(inner.value(node.elt))
                return box(set if isinstance(node, ast.SetComp) else list, inner.value(node.elt))
        return []

    def _entry(self, key: ast.expr | None, value: ast.expr) -> Values:
        if isinstance(key, ast.Constant) and isinstance(key.value, str):
            return keyed({key.value: self.value(value)})
        return box(dict, self.value(key), self.value(value)) if key else self.value(value)

    def attribute(self, values: Values, name: str) -> Values:
        """Read an attribute of each alternative."""
        return union(*(self._attribute(one, name) for one in present(values)))

    def _attribute(self, one: Any, name: str) -> Values:
        if isinstance(one, AbstractSelf):
            return self.program.read(name, one.behind)
        if isinstance(one, KnownObject):
            known = one.value
            if isinstance(getattr(type(known), name, None), cached_property):
                known = copy.copy(known)  # It would fill the cache of an initial value.
            return of_value(getattr(known, name, dataclasses.MISSING))
        cls = one.cls if isinstance(one, AbstractBox) else one
        if is_record_class(cls) and isinstance(one, AbstractBox) and name in field_names(cls):
            return one.field(name)
        if isinstance(cls, type) and issubclass(cls, Enum) and name in ("name", "value"):
            return union(*(of_value(getattr(member, name)) for member in cls))
        if isinstance(cls, type) and issubclass(cls, Node):
            return [str if name == "name" else int]
        return self.program.member(getattr(cls, name, None), one, None) or [BoundMethod(name, one)]

    def _call(self, node: ast.Call) -> Values:
        match node:
            case ast.Call(ast.Name("super")):
                return [AbstractSelf(self.owner)]
            case ast.Call(ast.Name("getattr"), [inner, ast.Constant(str(name)), *default]):
                return union(self.attribute(self.value(inner), name), *map(self.value, default))
            case ast.Call(ast.Attribute(inner, "get"), [ast.Constant(str(name)), *default]):
                if found := library.subscript(self.value(inner), [str], name):
                    return union(found, self.value(default[0] if default else None))
            case ast.Call(function, [inner, ast.Constant(int(length))]) | ast.Call(
                function, [inner], [ast.keyword("repeat" | "r", ast.Constant(int(length)))]
            ) if any(getattr(one, "value", None) in _TUPLES for one in self.value(function)):
                return box(list, row(*[elements(self.value(inner))] * length))
        called = self.value(node.func)
        args = list[Values]()
        for one in node.args:
            if not isinstance(one, ast.Starred):
                args.append(self.value(one))
                continue
            whole = self.value(one.value)
            length = max((len(each.items() or ()) for each in boxes(whole)), default=0)
            args += [item(whole, at) for at in range(length or 1)]
        named = {one.arg or "": self.value(one.value) for one in node.keywords}
        if node.args and text_of(node.func).rpartition(".")[2] in ("require", "within"):
            self.assume(node.args[0], True)
        return self.program.call(called, args, named)

    def assume(self, test: ast.expr, holds: bool) -> InferenceScope:
        """Drop the alternatives that the outcome of a test rules out."""
        match test:
            case ast.UnaryOp(ast.Not(), inner):
                self.assume(inner, not holds)
            case ast.BoolOp(operator, operands) if isinstance(operator, ast.And) == holds:
                for one in operands:
                    self.assume(one, holds)
            case ast.Compare(left, [operator], [ast.Constant(None)]):
                if isinstance(operator, ast.IsNot | ast.NotEq) == holds:
                    self.narrow(left, present(self.value(left)))
            case ast.Compare(left, [ast.Eq() | ast.Is() | ast.NotEq() as operator], [right]):
                self.select(left, right, holds != isinstance(operator, ast.NotEq))
            case ast.Compare(left, [ast.In() | ast.NotIn() as operator], [right]):
                found = self.value(left)
                vague = Any in union(found, elements(found)) or has_gap(hint_of(found))
                if isinstance(operator, ast.In) == holds and vague and isinstance(left, ast.Name):
                    self.narrow(left, elements(self.value(right)))
            case ast.Compare(ast.Constant(int()), _, [ast.Name() as middle, _]):
                self.narrow(middle, self.value(middle) or [int])
            case ast.Call(ast.Name("isinstance"), [inner, classes]):
                self.narrow(inner, self.instances(self.value(inner), classes, holds))
            case ast.Name() | ast.Attribute() | ast.Subscript() | ast.NamedExpr() if holds:
                self.narrow(test, present(self.value(test)))
        return self

    def tag(self, node: ast.expr) -> object:
        """The value of a literal string or a named constant; None for anything else."""
        found: object = None
        match node:
            case ast.Constant(str(text)):
                found = text
            case ast.Name(name) if name not in self.names:
                found = self.outer.get(name)
            case ast.Attribute(ast.Name(name), member) if name not in self.names:
                found = getattr(self.outer.get(name), member, None)
        return found if isinstance(found, str | int | Enum) else None

    def select(self, first: ast.expr, tag: ast.expr, holds: bool) -> None:
        """Narrow a tuple, or the names that it was unpacked to, by a test of its first item."""
        match first:
            case ast.Subscript(whole, ast.Constant(0)):
                self.narrow(whole, tagged(self.value(whole), self.tag(tag), holds))
            case ast.Name(name) if name in self.unpacked:
                target, values = self.unpacked[name]
                self.store(target, tagged(values, self.tag(tag), holds) or values)

    def narrow(self, node: ast.expr, values: Values) -> None:
        """Note the alternatives that are left for an expression."""
        self.names[text_of(node.target if isinstance(node, ast.NamedExpr) else node)] = values

    def instances(self, values: Values, classes: ast.expr, holds: bool = True) -> Values:
        """The alternatives for which `isinstance` has this outcome."""
        named = (n for n in ast.walk(classes) if isinstance(n, ast.Name | ast.Attribute))
        found = union(*map(self.value, named))
        known = [one.value for one in found if isinstance(one, KnownObject)]
        if not known or not all(isinstance(one, type) for one in known):
            return values

        def fits(one: Any) -> bool:
            return any(cls in known for cls in getattr(getattr(one, "cls", one), "__mro__", ()))

        return [one for one in values if one is Any or fits(one) == holds]

    def store(self, target: ast.expr, values: Values) -> None:
        """Assign to a target of any form."""
        text = text_of(target)
        for path in [one for one in self.names if one.startswith((f"{text}.", f"{text}["))]:
            del self.names[path]
        self.names.pop(text, None)
        match target:
            case ast.Name(name):
                self.names[name] = values
                known = self.unpacked.items()
                self.unpacked = {k: one for k, one in known if name not in _names(one[0])}
            case ast.Tuple(targets) | ast.List(targets):
                stars = [isinstance(one, ast.Starred) for one in targets]
                for one, part in zip(targets, unpacked(values, stars), strict=True):
                    self.store(one.value if isinstance(one, ast.Starred) else one, part)
                if (names := _names(target)) and all(map(str.isidentifier, names)):
                    self.unpacked[names[0]] = target, values
            case ast.Attribute(inner, name):
                for whole in self.value(inner):
                    if isinstance(whole, AbstractSelf):
                        self.program.write(name, values, self.owner)
                    elif isinstance(whole, AbstractBox):
                        whole.change()
                        whole.set_fields([(name, values)])
            case ast.Subscript(inner, key):
                keys = self.value(key)
                values = elements(values) if isinstance(key, ast.Slice) else values
                for whole in boxes(self.value(inner)):
                    whole.set_fields([(_literal(key), values)])
                    at = [values if _literal(key) == name else [] for name in whole.names]
                    whole.change(*[keys][: whole.is_dict], [] if any(at) else values, *at)


def _names(target: ast.Tuple | ast.List) -> list[str]:
    return [text_of(one.value if isinstance(one, ast.Starred) else one) for one in target.elts]


def unpacked(values: Values, stars: list[bool]) -> list[Values]:
    """The values for the targets of an unpacking, of which one may be starred."""
    length = None if any(stars) else len(stars)
    return [
        box(list, elements(values))
        if star
        else item(values, at - len(stars) * any(stars[:at]), length)
        for at, star in enumerate(stars)
    ]


def text_of(node: ast.expr) -> str:
    """A key that is the same for two mentions of a path. It is cheaper than `ast.unparse`."""
    match node:
        case ast.Name(name):
            return name
        case ast.Constant(value):
            return repr(value)
        case ast.Attribute(inner, name):
            return f"{text_of(inner)}.{name}"
        case ast.Subscript(inner, key) | ast.Call(ast.Attribute(inner, "get"), [key]):
            return f"{text_of(inner)}[{text_of(key)}]"
    return str(id(node))


def _literal(node: ast.expr) -> object:
    match node:
        case ast.UnaryOp(ast.USub(), ast.Constant(int(number))):
            return -number
    return node.value if isinstance(node, ast.Constant) else None
