"""Tells from the source of a step's functions whether it can store into memory that steps share.

Snapshots show only what a step changes when it runs alone. `self.is_busy = self.lock.locked()`
stores an equal value then, and a store under `if self.lock.locked():` does not run at all. So each
store in a function that the step enters counts, whether it runs or not, unless its target is seen
to be the step's own, as in `db.row_factory = Row`. The functions that these name count too.

A call counts as a store if it can change a shared collection or something taken from one, as
`self.queues[key].append(job)` does, or if its object is a variable that no probe has seen bound.
"""

from __future__ import annotations

import ast
import threading
from collections.abc import Callable, Container, Iterator
from contextlib import suppress
from functools import lru_cache, partial
from types import CellType, CodeType, FrameType, FunctionType
from typing import Any, NamedTuple

from quorate.harness.event_loop.scheduler import unscheduled
from quorate.harness.user_errors import is_own
from quorate.language.base.diagnostics import read_source, syntax_nodes, syntax_tree

from ...interleaving.reduction.classes import MISSING, MUTABLE, attributes_of, class_attribute
from ...interleaving.reduction.operands import EMPTY, can_read_frames, slots_of, value_at

_READING = {
    *("get", "keys", "values", "items", "copy", "count", "index", "__getitem__", "__contains__"),
    *("isdisjoint", "issubset", "issuperset", "union", "difference", "intersection"),
}
"""The methods that leave a collection as it is. Any other is taken to change it."""
_FUNCTIONS = ast.FunctionDef, ast.AsyncFunctionDef
_Lookup = Callable[[str], object]


class _Sites(NamedTuple):
    """The objects that a function stores into, calls, and changes by an operator such as `|=`."""

    targets: list[ast.AST]
    callees: list[ast.expr]
    operands: list[ast.expr]


class Stores:
    """Follows the functions of one step. It has the `id` of each `shared` object.

    Objects `of_resources`, such as a connection, have a state that their methods change.
    """

    def __init__(self, shared: Container[int], of_resources: tuple[type, ...]) -> None:
        self._shared = shared
        self._mutable = (*MUTABLE, *of_resources)
        self._frames: set[FrameType] = set()
        self._named: set[tuple[CodeType, int]] = set()
        self._targets: set[ast.AST] = set()
        self._private: set[ast.AST] = set()
        self._has_shared = not can_read_frames()

    @property
    def may_be_shared(self) -> bool:
        """True unless each store so far is known to be private."""
        return self._has_shared or not self._targets <= self._private

    def enter(self, frame: FrameType) -> None:
        """Hear that a function of the program begins, or goes on after a `yield`."""
        self._frames.add(frame)

    def leave(self, frame: FrameType) -> None:
        """Hear that any function returns or yields."""
        if frame in self._frames:
            self._frames.remove(frame)
            self._examine(frame.f_code, partial(_variable, frame))

    def look(self) -> None:
        """Examine the running functions. Their variables may be bound anew in each line."""
        for frame in self._frames:
            self._examine(frame.f_code, partial(_variable, frame))

    def call(self, owner: object, method: str) -> None:
        """Hear of a call of a method."""
        if id(owner) in self._shared and issubclass(type(owner), self._mutable):
            self._has_shared |= method not in _READING

    def _examine(self, code: CodeType, lookup: _Lookup) -> None:
        if self._has_shared:
            return
        if (sites := _sites(code, code.co_filename)) is None:
            self._has_shared = True
            return
        self._targets.update(sites.targets)
        for target in sites.targets:
            self._examine_target(target, lookup)
        for operand in sites.operands:
            self.call(_path(operand, lookup)[-1], "update")
        for callee in sites.callees:
            *owners, function = _path(callee, lookup)
            if isinstance(callee, ast.Attribute):
                self._examine_method(callee, owners)
            self._examine_named(function, owners[-1] if owners else MISSING)

    def _examine_method(self, callee: ast.Attribute, owners: list[object]) -> None:
        for owner in owners:
            self.call(owner, callee.attr)
        if isinstance(callee.value, ast.Name) and callee.attr not in _READING:
            self._targets.add(callee)
            if owners[-1] is not MISSING and owners[-1] is not None:
                self._private.add(callee)

    def _examine_target(self, target: ast.AST, lookup: _Lookup) -> None:
        path = _path(target, lookup)
        if issubclass(type(path[-1]), threading.local):
            self._private.add(target)
        elif any(id(link) in self._shared for link in path if link is not None):
            self._has_shared = True
        elif path[-1] is not MISSING and path[-1] is not None:
            self._private.add(target)

    def _examine_named(self, function: Any, owner: object) -> None:
        """Examine a function that may never run. Of its arguments, only `self` is known."""
        if type(function) is not FunctionType or not is_own(function.__code__.co_filename):
            return
        code = function.__code__
        if (code, id(owner)) in self._named:
            return
        self._named.add((code, id(owner)))
        variables: dict[str, object] = dict.fromkeys(_variables_of(code), MISSING)
        if code.co_argcount and class_attribute(type(owner), code.co_name) is function:
            variables[code.co_varnames[0]] = owner
        scope = function.__globals__ | variables
        self._examine(code, lambda name: scope.get(name, MISSING))


def _path(node: ast.AST, lookup: _Lookup) -> list[object]:
    """The values of `a`, `a.b` and `a.b.c`. Each is MISSING if only running code could tell it."""
    if isinstance(node, ast.Name):
        return [lookup(node.id)]
    if isinstance(node, ast.Subscript):
        return [*_path(node.value, lookup), MISSING]
    if isinstance(node, ast.Call):
        return [*_path(node.func, lookup), MISSING]
    if not isinstance(node, ast.Attribute):
        return [MISSING]
    path = _path(node.value, lookup)
    owner: Any = path[-1]
    if issubclass(type(owner), type):
        return [*path, _plain(class_attribute(owner, node.attr))]
    attributes = attributes_of(owner) or {}
    return [*path, attributes.get(node.attr, _plain(class_attribute(type(owner), node.attr)))]


def _plain(member: Any) -> object:
    """A member of a class, unless it computes its value as a property does."""
    if type(member) in (staticmethod, classmethod):
        return member.__func__
    is_computed = class_attribute(type(member), "__get__") is not MISSING
    return MISSING if is_computed and type(member) is not FunctionType else member


def _variables_of(code: CodeType) -> list[str]:
    """The variables of a function, in the order of their slots."""
    return [*dict.fromkeys((*code.co_varnames, *code.co_cellvars)), *code.co_freevars]


def _variable(frame: FrameType, name: str) -> object:
    """The value of a name in a running frame. `f_locals` would keep a cursor and its lock alive."""
    code = frame.f_code
    if name not in (variables := _variables_of(code)):
        return frame.f_globals.get(name, MISSING)
    value = value_at(slots_of(frame), variables.index(name))
    if type(value) is CellType and name in (*code.co_cellvars, *code.co_freevars):
        with suppress(ValueError):  # It is unbound.
            return value.cell_contents
        return MISSING
    return MISSING if value is EMPTY else value


@lru_cache(maxsize=1024)
def _sites(code: CodeType, file: str) -> _Sites | None:
    """The sites of a function. None if its source cannot be found."""
    sites = _Sites([], [], [])
    if code.co_name.startswith("<"):  # A lambda or a comprehension has no statements.
        return sites
    if (definition := _definition(code, file)) is None:
        return None
    for node in _own_nodes(definition):
        match node:
            case ast.Attribute(ctx=ast.Store() | ast.Del()):
                sites.targets.append(node.value)
            case ast.Subscript(ctx=ast.Store() | ast.Del()):
                sites.targets.append(node.value)
            case ast.Call(func=ast.Name(id="setattr" | "delattr"), args=[target, *_]):
                sites.targets.append(target)
            case ast.Global() | ast.Nonlocal():
                sites.targets.append(node)  # It is never seen to be private.
            case ast.Call():
                sites.callees.append(node.func)
            case ast.AugAssign(target=ast.Name() as operand):
                sites.operands.append(operand)
    return sites


def _definition(code: CodeType, file: str) -> ast.AST | None:
    try:
        with unscheduled():
            nodes = syntax_nodes(syntax_tree(file, read_source(file)))
    except (OSError, SyntaxError, ValueError):
        return None
    for node in nodes:
        if isinstance(node, _FUNCTIONS) and node.name == code.co_name:
            first = node.decorator_list[0] if node.decorator_list else node
            if first.lineno == code.co_firstlineno:
                return node
    return None


def _own_nodes(parent: ast.AST) -> Iterator[ast.AST]:
    """The nodes below one, without those of inner functions, which have their own variables."""
    for node in ast.iter_child_nodes(parent):
        if not isinstance(node, _FUNCTIONS):
            yield node
            yield from _own_nodes(node)
