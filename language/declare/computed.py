"""Initial values and constants that read parameters, as in `slots: list[int] = [0] * size`.

The class body runs with stand-ins. Such a value is then replaced by its source, which is evaluated
for each instance. Any other use of a parameter in a class body is refused.
"""

from __future__ import annotations

import ast
import contextlib
import dataclasses
import dis
from collections import Counter, deque
from collections.abc import Collection, Iterator, Mapping
from enum import Flag
from functools import cached_property
from types import CodeType
from typing import Any

from quorate.support.errors import UsageError

from ..base.diagnostics import MisplacedStatement, read_source
from ..base.sources import class_statement
from ..collections.collections import Nodes
from ..collections.frozen import UniformMap
from ..ir.types import DictType, MapType, NodeType, OptionType, SetType, Type
from ..values.core import Node
from ..values.tuples import field_names, has_fields
from .declarations import FlawDeclaration, ParameterDeclaration
from .records import compares_fields

_DECLARED = ParameterDeclaration, FlawDeclaration


@dataclasses.dataclass(frozen=True)
class ComputedDefault:
    """The source of an initial value, and the values of the names in it."""

    text: str
    outer: dict[str, Any]
    own: dict[str, Any]  # of the class body

    def __get__(self, spec: object, owner: type) -> Any:
        if spec is None:
            return self
        return self.value({name: getattr(spec, name) for name in self._parameters()})

    def _parameters(self) -> Iterator[str]:
        for name, one in self.own.items():
            if isinstance(one, ComputedDefault):
                yield from one._parameters()
            elif isinstance(one, _DECLARED):
                yield name

    def value(self, parameters: Mapping[str, Any]) -> Any:
        """Evaluate it as the class body would with these parameters."""
        own = dict(self.own)
        for name, one in self.own.items():
            if isinstance(one, ComputedDefault):
                own[name] = one.value(parameters)
            elif isinstance(one, _DECLARED):
                if name not in parameters:
                    raise ValueError(f"{name} is not a parameter of this spec")
                own[name] = parameters[name]
        return eval(self.text, dict(self.outer), own)

    def sizes(self) -> set[str]:
        """The names whose size it may depend on, other than by having an entry for each node."""
        node = ast.parse(self.text, mode="eval").body
        match node:
            case ast.DictComp(
                ast.Name(key),
                ast.expr() as value,
                [ast.comprehension(ast.Name(name), ast.Name(), [])],
            ) if key == name and not names_read(value, [key]):
                node = value
            case ast.Call(ast.Name("set" | "frozenset"), [ast.Name()]):
                node = ast.Constant(None)
        earlier = (one for one in self.own.values() if isinstance(one, ComputedDefault))
        return names_read(node, self.own).union(*(one.sizes() | set(one.own) for one in earlier))

    def advice(self, name: str) -> str:
        """The same value, set by `@start`."""
        return start_advice(name, ast.parse(self.text, mode="eval").body, self.own)

    def as_property(self, name: str) -> str:
        """Advice to compute the same value in a method."""
        value = _in_method(ast.parse(self.text, mode="eval").body, self.own)
        return f"write `@property` above `def {name}(self): return {value}`"


class CachedProperty(property):
    """Replaces a `cached_property`. The front end refuses the uses that could tell them apart."""


def start_advice(name: str, value: ast.expr, own: Collection[str]) -> str:
    """Advice to move an initial value into a method."""
    line = f"self.{name} = {_in_method(value, own)}"
    return f"declare {name} without a value, and write `{line}` in a `@start` method"


def _in_method(value: ast.expr, own: Collection[str]) -> str:
    for one in _free(value):
        one.id = f"self.{one.id}" if one.id in own else one.id
    return ast.unparse(value)


def _free(node: ast.AST) -> Iterator[ast.Name]:
    """The names that running a piece of a class body reads."""
    match node:
        case ast.Name(ctx=ast.Load()):
            yield node
        case ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.GeneratorExp():
            bound = {getattr(n, "id", "") for one in node.generators for n in ast.walk(one.target)}
            first = set(_free(node.generators[0].iter))
            for child in ast.iter_child_nodes(node):
                yield from (one for one in _free(child) if one in first or one.id not in bound)
        case _:
            for child in ast.iter_child_nodes(node):
                if not (isinstance(node, ast.FunctionDef) and child in node.body):
                    yield from _free(child)


def names_read(node: ast.AST, names: Collection[str]) -> set[str]:
    """Those of some names that a piece of a class body reads."""
    return {one.id for one in _free(node) if one.id in names}


def defer(cls: type) -> None:
    """Replace the values that a new class has computed from its parameters."""
    for name, one in list(vars(cls).items()):
        if isinstance(one, cached_property):
            setattr(cls, name, CachedProperty(one.func))
    declared = {name for name, one in vars(cls).items() if isinstance(one, _DECLARED)}
    if declared and (statement := class_statement(cls)):
        body, frame = statement
        steps = dis.get_instructions(body)
        if any(step.opname == "LOAD_NAME" and step.argval in declared for step in steps):
            _defer(cls, body, {**frame.f_builtins, **frame.f_globals, **frame.f_locals})


def _class_at(path: str, line: int) -> ast.ClassDef | None:
    try:
        tree = ast.parse(read_source(path))
    except (OSError, ValueError, SyntaxError):
        return None
    classes = (one for one in ast.walk(tree) if isinstance(one, ast.ClassDef))
    starts = {one: min([one.lineno, *(d.lineno for d in one.decorator_list)]) for one in classes}
    around = (one for one, start in starts.items() if start <= line <= (one.end_lineno or 0))
    return max(around, key=lambda one: one.lineno, default=None)


def _stored(node: ast.stmt) -> list[str]:
    match node:
        case ast.AnnAssign(ast.Name(name), value=ast.expr()):
            return [name]
        case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.ClassDef(name):
            return [name]
        case ast.Assign(targets):
            return [n.id for one in targets for n in ast.walk(one) if isinstance(n, ast.Name)]
    return []


def _has_walrus(node: ast.stmt) -> bool:
    """True if the value of an assignment sets another name with `:=`."""
    value = getattr(node, "value", None)
    return value is not None and any(isinstance(one, ast.NamedExpr) for one in ast.walk(value))


def _defer(cls: type, code: CodeType, outer: dict[str, Any]) -> None:
    found = _class_at(code.co_filename, code.co_firstlineno)
    if found is None:
        raise UsageError(f"{cls.__name__} computes with parameters, so it must be in a file")
    for name, value in deferred(found, code.co_filename, vars(cls), outer).items():
        setattr(cls, name, value)


def deferred(
    found: ast.ClassDef,
    path: str,
    values: Mapping[str, Any],
    outer: dict[str, Any],
    given: Collection[str] = (),
) -> dict[str, ComputedDefault]:
    """The sources of the values in a class body that read parameters, except the `given` names."""
    own: dict[str, Any] = {}
    made: dict[str, ComputedDefault] = {}
    for node in found.body:
        plain = _stored(node) or isinstance(node, ast.AnnAssign | ast.Pass)
        plain = plain or (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant))
        if not plain or own.keys() & _stored(node) or _has_walrus(node):
            message = "a class body that computes with parameters must set each name once"
            advice = "move this statement into a `@start` method"
            raise MisplacedStatement(f"{message}: {advice}", path, node.lineno)
        varying = [n for n, one in own.items() if isinstance(one, (ComputedDefault, *_DECLARED))]
        replaced = _stored(node) and all(name in given for name in _stored(node))
        if not replaced and (read := names_read(node, varying)):
            if advice := _misuse(values, node, read):
                message = f"only the value of a variable or constant can use {min(read)} here"
                raise MisplacedStatement(f"{message}: {advice}", path, node.lineno)
            assert isinstance(node, ast.Assign | ast.AnnAssign)
            assert node.value is not None
            scopes = (
                {n: one[n] for n in sorted(names_read(node.value, one))} for one in (outer, own)
            )
            made[_stored(node)[0]] = ComputedDefault(ast.unparse(node.value), *scopes)
        own |= {name: made.get(name, values.get(name)) for name in _stored(node)}
    return made


def _misuse(values: Mapping[str, Any], node: ast.stmt, read: set[str]) -> str:
    """Advice for a statement that reads parameters, unless it gives a name its value."""
    match node:
        case ast.AnnAssign() if names_read(node.annotation, read):
            return f'write a bound in quotes, as in `between(0, "{min(read)} - 1")`'
        case ast.AnnAssign(ast.Name(name), value=ast.expr() as value) | ast.Assign(
            [ast.Name(name)], value
        ):
            if isinstance(values.get(name), _DECLARED) and isinstance(value, ast.Call):
                return "give a number, and relate the parameters in an `@assume` method"
            return ""
    return f"read `self.{min(read)}` inside a method"


def advice_at(path: str, line: int) -> str:
    """Advice for a line of a class body that has failed, if it uses a parameter."""
    found = _class_at(path, line)
    own = list[str]()
    parameters = False
    for node in found.body if found else ():
        if isinstance(node, ast.AnnAssign | ast.Assign):
            name = ast.unparse(node.target if isinstance(node, ast.AnnAssign) else node.targets[0])
            if node.value and node.lineno <= line <= (node.end_lineno or 0):
                used = parameters and names_read(node.value, own)
                return start_advice(name, node.value, own) if used else ""
            parameters |= any(word in ast.unparse(node) for word in ("parameter(", "Nodes"))
            own.append(name)
        own += _stored(node)
    return ""


def strings_in(values: list[Any], parameters: Mapping[str, Any]) -> frozenset[str]:
    """The strings in those of some initial values that are computed."""
    found: set[str] = set()
    for value in values:
        if isinstance(value, ComputedDefault):
            with contextlib.suppress(Exception):  # It is reported with its variable.
                found.update(one for one in parts_of(value.value(parameters)) if type(one) is str)
    return frozenset(found)


def uniform(value: Any, kind: Type) -> Any:
    """A value in a form that names no single node. Raises ValueError if it has none."""
    parts = [one for one in parts_of(value) if type(one).__hash__ is None]
    if len(set(map(id, parts))) < len(parts):
        raise ValueError("it has one mutable object in several places (use a comprehension)")
    match kind:
        case OptionType(SetType() as inner):
            return uniform(value, inner)
        case DictType(key=NodeType(sort)) | MapType(key=NodeType(sort)):
            if isinstance(value, UniformMap):
                return UniformMap(uniform(value.value, kind.value))
            if type(value) is dict and value and set(value) == set(Nodes.of(sort)):
                first, *others = value.values()
                if all(are_alike(one, first) for one in others):
                    return UniformMap(uniform(first, kind.value))
        case SetType(NodeType(sort)) if isinstance(value, Collection):
            if set(value) == set(Nodes.of(sort)):
                return set(value)
    if holds_nodes(value):
        raise ValueError("it tells nodes apart")
    return value


def are_alike(one: Any, other: Any) -> bool:
    """`==`, but by all fields for records that compare in another way."""
    if all(compares_fields(type(part)) for part in parts_of(one)):
        return bool(one == other)
    return all(
        type(a) is type(b)
        and (
            has_fields(a)
            or (len(a) == len(b) if isinstance(a, list | tuple | dict | deque) else a == b)
        )
        for a, b in zip(parts_of(one), parts_of(other), strict=False)
    )


def shares_object(value: Any, every: list[Any]) -> bool:
    """True if an object with an identity in a value, or a mutable part of it, is in two places."""
    counts = Counter(id(part) for part in parts_of(every))
    objects = (one for one in parts_of(value) if not compares_fields(type(one)))
    return any(
        counts[id(part)] > 1 and (part is one or type(part).__hash__ is None)
        for one in objects
        for part in parts_of(one)
    )


def holds_nodes(value: Any) -> bool:
    """True if there is a node in a value."""
    return any(isinstance(one, Node) for one in parts_of(value))


def parts_of(value: Any) -> Iterator[Any]:
    """A value and all that it holds, at any depth."""
    yield value
    inner: Collection[Any] = ()
    if isinstance(value, UniformMap):
        inner = [value.value]
    elif has_fields(value) and not isinstance(value, Node):
        inner = [getattr(value, name) for name in field_names(value)]
    elif isinstance(value, Mapping):
        inner = [*value, *value.values()]
    elif isinstance(value, Collection) and not isinstance(value, str | Flag):
        # A character, like a member of a Flag, is its own only element.
        inner = value
    for one in inner:
        yield from parts_of(one)
