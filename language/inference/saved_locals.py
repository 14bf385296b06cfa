"""The locals that processes keep across points: their types, and objects that they would share."""

from __future__ import annotations

import ast
import typing
from collections.abc import Iterator, Mapping
from types import GenericAlias
from typing import Any

from ..base.diagnostics import Code, Diagnostic
from ..base.kinds import SourceSpan
from ..base.source_maps import original_span
from ..collections.collections import Map
from ..declare.members import DeclaredAttribute
from ..declare.processes import expansion_of
from .expressions import InferenceScope, text_of
from .hints import hint_of
from .library import copied
from .values import (
    DEEPEST,
    NONE,
    AbstractBox,
    AttributeUsage,
    TypeSlot,
    Values,
    box,
    boxes,
    of_hint,
    present,
    union,
)


class SavedProcessLocals:
    """Follows the statements with which generated steps load, save and forget locals.

    None stands for a dead local in the state, but the process itself never reads that None.
    """

    def __init__(self, spec: type, attributes: Mapping[str, TypeSlot]) -> None:
        self._expansion = expansion_of(spec)
        self._attributes = attributes
        tables = self._expansion.tables.values()
        self._locals = {one.variable(name): name for one in tables for name in one.locals}
        self._keys = {one.variable(name): one.parameters for one in tables for name in one.locals}
        self._slots = {name: TypeSlot([], AttributeUsage()) for name in self._locals}
        self._edits = {name: AttributeUsage() for name in self._locals}  # after it is loaded
        self.stored: list[AbstractBox] = []
        """The objects that the step has put into the state so far."""
        self._file = ""
        self._read_from: dict[str, str] = {}  # the place that each local was last given
        self.errors: dict[SourceSpan, Diagnostic] = {}
        self.shared: dict[SourceSpan, Diagnostic] = {}
        """The locals that only CPython can keep, since compiled code would copy their objects."""

    def __contains__(self, variable: str) -> bool:
        return variable in self._slots

    @property
    def slots(self) -> list[TypeSlot]:
        """The values of all locals."""
        return list(self._slots.values())

    @property
    def edits(self) -> list[bool]:
        """For each local, True if a step changes its object in place."""
        return [one.changed for one in self._edits.values()]

    def begin(self, step: Any) -> None:
        """Note that a method with a role is about to run."""
        self._file = step.__code__.co_filename
        self.stored.clear()
        self._read_from.clear()

    def declare(self, one: DeclaredAttribute) -> None:
        """Note the annotation of a local."""
        if one.name not in self._expansion.untyped:
            hint = typing.get_args(one.annotation)[1] if self._keys[one.name] else one.annotation
            self._slots[one.name].add([o for o in of_hint(hint, {}) if o is not NONE])

    def read(self, variable: str) -> Values:
        """The variable as a property sees it."""
        held = union(self._slots[variable].held, [NONE])
        return box(dict, [], held) if self._keys[variable] else held

    def hint(self, one: DeclaredAttribute) -> Any:
        """The annotation of a local's variable: a `Map`, since compiled code copies anyway."""
        held = present(self._slots[one.name].held)
        found = hint_of([*held, NONE]) if held or not self._slots[one.name].held else bool | None
        key = typing.get_args(one.annotation)[:1]
        return GenericAlias(Map, (*key, found)) if key else found

    def assign(self, scope: InferenceScope, node: ast.Assign) -> bool:
        """Run an assignment if it is one of those statements, and say so."""
        target = node.targets[0]
        value = node.value
        if (variable := self._variable(value)) and text_of(target) == self._locals[variable]:
            loaded = copied(self._slots[variable].held, DEEPEST)
            for one in _mutable(loaded):
                one.usage = self._edits[variable]
            scope.store(target, loaded)
            return True
        if variable := self._variable(target):
            if isinstance(value, ast.Name):
                self._save(variable, scope.value(value), node)
            return True
        match value:
            case ast.Constant(None) if isinstance(target, ast.Name):
                return self._place(node).is_empty
        return self._take(scope, node)

    def _take(self, scope: InferenceScope, node: ast.Assign) -> bool:
        """Run an assignment. A local that has the old object of a place is its only holder now."""
        pairs = [(target, node.value) for target in node.targets]
        match node:
            case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)) if len(targets) == len(values):
                pairs = list(zip(targets, values, strict=True))
        names = [(text_of(one), text_of(value)) for one, value in pairs if type(one) is ast.Name]
        self._read_from.update(names)
        places = {text_of(one): one for one, _ in pairs if text_of(one) in self._read_from.values()}
        places = {text: one for text, one in places.items() if not isinstance(one, ast.Name)}
        if not places:
            return False
        old = {text: scope.value(one) for text, one in places.items()}
        values = scope.value(node.value)
        for target in node.targets:
            scope.store(target, values)
        for name, place in self._read_from.items():
            mine = [one for one in scope.names.get(name, ()) if one in old.get(place, ())]
            if mine and not any(one in self.stored for one in _mutable(mine)):
                others = [one for one in scope.names[name] if one not in mine]
                scope.names[name] = others + copied(mine, DEEPEST)
        return True

    def _variable(self, node: ast.expr) -> str:
        """The variable, if this is the entry of the instance that takes the step."""
        whole = node.value if isinstance(node, ast.Subscript) else node
        name = whole.attr if isinstance(whole, ast.Attribute) else ""
        key = ast.unparse(node.slice).strip("()") if isinstance(node, ast.Subscript) else ""
        return name if name in self._slots and key == ", ".join(self._keys[name]) else ""

    def _save(self, variable: str, values: Values, node: ast.stmt) -> None:
        name = self._locals[variable]
        span = self._place(node)
        if variable in self._expansion.loops:
            name = "what this loop runs over"
            snapshots = [one for one in boxes(values) if one.library]
            values = [one for one in values if one not in snapshots] + copied(snapshots, 1)
        for one in _mutable(values) if self._edits[variable].changed else ():
            one.change()  # A later step changes it through this local.
        if shared := [one for one in _mutable(values) if self._is_shared(one)]:
            message = f"{name} would share a mutable object with the state, or with another local"
            advice = "keep a copy, as in `list(...)`, or look it up again after the point"
            found = self.errors if any(map(self._is_copied, shared)) else self.shared
            found.setdefault(span, Diagnostic(Code.ALIAS, message, span, advice))
        if any(one.lazy for one in boxes(values)):
            message = f"{name} is an iterator or a view, which cannot be kept across a point"
            advice = "keep its elements, as in `list(...)`"
            self.errors.setdefault(span, Diagnostic(Code.ALIAS, message, span, advice))
        self._slots[variable].add(values)

    def _is_shared(self, one: AbstractBox) -> bool:
        if one.usage is None or one.usage in self._edits.values():
            return one in self.stored
        return one in self.stored or one.usage.is_changed()

    def _is_copied(self, one: AbstractBox) -> bool:
        """True if the object's variable has a `Set`, `Seq`, `Map` or `Bag`, which are values."""
        homes = (slot.held for slot in self._attributes.values() if slot.usage is one.usage)
        return one.library or any(part.library for held in homes for part in _mutable(held))

    def _place(self, node: ast.stmt) -> SourceSpan:
        return original_span(SourceSpan(self._file, node.lineno, 1, node.lineno, 2))


def _can_change(one: AbstractBox) -> bool:
    frozen = getattr(getattr(one.cls, "__dataclass_params__", None), "frozen", False)
    return not (frozen or issubclass(one.cls, tuple | frozenset))


def _mutable(values: Values, depth: int = 0) -> Iterator[AbstractBox]:
    for one in boxes(values) if depth < DEEPEST else ():
        if _can_change(one):
            yield one
        if not hasattr(one.cls, "__quorate_record__"):  # Its fields are frozen.
            for inner in [slot.held for slot in one.slots] or one.items() or ():
                yield from _mutable(inner, depth + 1)
