"""The locals that processes keep across points: their types, and objects that they would share."""

from __future__ import annotations

import ast
import typing
from collections.abc import Iterator
from types import GenericAlias
from typing import Any

from ..base.diagnostics import Code, Diagnostic
from ..base.kinds import SourceSpan
from ..base.source_maps import original_span
from ..declare.members import DeclaredAttribute
from ..declare.processes import expansion_of
from ..process.loop_sources import sources
from ..runtime.collections import Map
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

    def __init__(self, spec: type) -> None:
        self._expansion = expansion_of(spec)
        tables = self._expansion.tables.values()
        self._locals = {one.variable(name): name for one in tables for name in one.locals}
        self._keys = {one.variable(name): one.parameters for one in tables for name in one.locals}
        self._slots = {name: TypeSlot([], AttributeUsage()) for name in self._locals}
        self._loops = {self._locals.get(name) for name in self._expansion.loops}
        self.stored: list[AbstractBox] = []
        """The objects that the step has put into the state so far."""
        self._file = ""
        self.errors: dict[SourceSpan, Diagnostic] = {}

    def __contains__(self, variable: str) -> bool:
        return variable in self._slots

    @property
    def slots(self) -> list[TypeSlot]:
        """The values of all locals."""
        return list(self._slots.values())

    def begin(self, step: Any) -> None:
        """Note that a method with a role is about to run."""
        self._file = step.__code__.co_filename
        self.stored.clear()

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
        target, value = node.targets[0], node.value
        if (variable := self._variable(value)) and text_of(target) == self._locals[variable]:
            scope.store(target, copied(self._slots[variable].held, DEEPEST))
            return True
        if variable := self._variable(target):
            if isinstance(value, ast.Name):
                self._save(variable, scope.value(value), node)
            return True
        match value:
            case ast.Constant(None) if isinstance(target, ast.Name):
                return self._place(node).is_empty
            case ast.List([ast.Starred(iterated)]) if text_of(target) in self._loops:
                self._require_snapshot(scope, iterated, node)
        return False

    def _require_snapshot(self, scope: InferenceScope, iterated: ast.expr, node: ast.stmt) -> None:
        advice = f"loop over a copy, such as `list({ast.unparse(iterated)})`, or write a `while`"
        for source in sources(iterated):
            found, is_view = boxes(scope.value(source)), source is not iterated
            if any(_is_state(o) for o in found if not o.library or (o.is_dict and is_view)):
                message = f"other steps may change `{ast.unparse(source)}` while this loop waits"
                self._refuse(node, message, advice)
            elif any(one.lazy for one in found):
                self._refuse(node, "an iterator cannot be kept across a point", advice)

    def _variable(self, node: ast.expr) -> str:
        """The variable, if this is the entry of the instance that takes the step."""
        whole = node.value if isinstance(node, ast.Subscript) else node
        name = whole.attr if isinstance(whole, ast.Attribute) else ""
        key = ast.unparse(node.slice).strip("()") if isinstance(node, ast.Subscript) else ""
        return name if name in self._slots and key == ", ".join(self._keys[name]) else ""

    def _save(self, variable: str, values: Values, node: ast.stmt) -> None:
        if any(_is_state(one) or one in self.stored for one in _mutable(values)):
            name = self._locals[variable]
            message = f"{name} would share a mutable object with the state, or with another local"
            advice = "keep a copy, as in `list(...)`, or look it up again after the point"
            self._refuse(node, message, advice)
        elif any(one.lazy for one in boxes(values)):
            message = f"{self._locals[variable]} is an iterator or a view, which cannot be kept"
            self._refuse(node, message, "keep its elements, as in `list(...)`")
        self._slots[variable].add(values)

    def _place(self, node: ast.stmt) -> SourceSpan:
        return original_span(SourceSpan(self._file, node.lineno, 1, node.lineno, 2))

    def _refuse(self, node: ast.stmt, message: str, advice: str) -> None:
        span = self._place(node)
        self.errors.setdefault(span, Diagnostic(Code.ALIAS, message, span, advice))


def _is_state(one: AbstractBox) -> bool:
    return _can_change(one) and one.usage is not None and one.usage.is_changed()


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
