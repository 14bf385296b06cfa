"""The values of a spec as the JSON of a step-by-step adapter, in both directions."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from enum import Enum
from functools import cached_property, lru_cache
from typing import Any

from quorate.language.collections.collections import Nodes
from quorate.language.cpython.machine import SpecMachine
from quorate.language.observable.reported import ReportStyle, as_argument
from quorate.language.observable.reported.of_class import ReportedClass
from quorate.language.observable.reported.protocol import WrongReport
from quorate.language.semantics import is_untyped
from quorate.language.spellings import table
from quorate.language.spellings.ambiguities import Ambiguities
from quorate.language.spellings.matching import Matcher, form_of
from quorate.language.spellings.places import NOWHERE, Place
from quorate.language.values.core import FrozenMap, Node, Value
from quorate.language.values.enums import name_of
from quorate.language.values.reported import Unknown, has_unknown
from quorate.language.values.tuples import has_fields, is_row, rebuilt
from quorate.traces.partial_states import IGNORE
from quorate.traces.plain_values import plain

from ..lockstep.external import ExternalResult
from ..outside import note_omission
from .channel import encode
from .error_output import quoted


class _ResultMatcher(Matcher):
    """A record of a union needs its name, since another variant may have the same fields."""

    def __init__(self, is_variant: Mapping[str, bool]) -> None:
        super().__init__(Ambiguities(WrongReport))
        self._is_variant = is_variant

    def fields_in(self, item: Any, record: Value) -> list[table.Fields]:
        """See `Matcher`."""
        form = form_of(record)
        is_named = self._is_variant.get(form.name) and not (is_row(record) and type(item) is list)
        readings = super().fields_in(item, record)
        return [x for x in form.named(item)[:1] if x in readings] if is_named else readings

    def is_member(self, item: Any, member: Enum) -> bool:
        """A name in lower case comes before another member's value."""
        readings = table.members_in(type(member)).readings(item)
        if item == name_of(member).lower():
            return bool(self.ambiguities.first(item, [member, *readings]) is member)
        if member in readings and table.integer(item) is not None and not isinstance(member, int):
            self.ambiguities.note(item, f"as {name_of(member)}, but may be a number")
        return super().is_member(item, member)

    def is_node(self, item: Any, node: Node) -> bool:
        """A result is not read by its type, so a node's number may be an integer."""
        is_numbered = table.node_number(item) == node.index + 1
        if is_numbered:
            self.ambiguities.note(item, f"as {node}, but may be a number")
        return is_numbered or super().is_node(item, node)


class _StateMatcher(_ResultMatcher):
    """Knows only the usual forms. The type decides about others, such as a node's number."""

    def is_member(self, item: Any, member: Enum) -> bool:
        """See `Matcher`."""
        name = name_of(member)
        return item == name or (item == name.lower() and super().is_member(item, member))

    def is_node(self, item: Any, node: Node) -> bool:
        """See `Matcher`."""
        return bool(item == node.name)


class JsonValues:
    """Writes and reads the values of one instance. Without a `machine`, no type is known.

    A program that asks for `plain` values gets no marks on its collections.
    """

    def __init__(self, machine: SpecMachine | None, *, plain: bool = False) -> None:
        self.is_plain = plain
        self._machine = machine
        self._types: ReportedClass | None = None
        self._is_variant: Mapping[str, bool] = {}
        self._mixed: set[str] = set()
        self._places: dict[str, Place] = {}
        if machine is not None:
            spec_place = Place.within(machine.program)
            for name, rule in machine.rules.actions.items():
                self._places[name] = spec_place.of(rule.declared_result(machine.program))
            hosts = {node.name: (node,) for node in machine.program.hints.nodes}
            self._types = ReportedClass(machine, ReportStyle(hosts=hosts))
            self._is_variant = self._types.declared_records()
            self._mixed = set(filter(self._types.has_variants, self._types.variables))
        self._results = _ResultMatcher(self._is_variant)
        self._states = _StateMatcher(self._is_variant)

    @cached_property
    def constants(self) -> dict[str, Any]:
        """The JSON of the instance's parameters or constants."""
        return {name: self.written(value) for name, value in self.constant_values().items()}

    def constant_values(self) -> Mapping[str, Value]:
        """The parameters or constants themselves."""
        given = self._machine.program.parameters if self._machine else {}
        return {name: frozenset(x) if isinstance(x, Nodes) else x for name, x in given.items()}

    def marked(self, value: Value) -> Any:
        """JSON that marks each collection. A record has a tag unless its type tells its class."""
        return as_argument(value, lambda name: self._is_variant.get(name, True))

    def written(self, value: Value) -> Any:
        """The JSON of a value for the program."""
        return unmarked(self.marked(value)) if self.is_plain else self.marked(value)

    def read(self, variable: str, item: Any, expected: Value) -> Value:
        """The value of a variable, with IGNORE for its hidden parts. Raises WrongReport."""
        if self._types is None or variable not in self._types.variables:
            if self.stands_for(item, expected):
                return expected
            return IGNORE if _is_hidden(item) else item
        if not self._states.stands_for(item, expected):
            return _with_ignore(self._decoded(self._types, variable, item))
        _pass_on(self._states.ambiguities, variable)
        if variable in self._mixed:  # The item may just as well be a value that was not expected.
            with contextlib.suppress(WrongReport):
                self._decoded(self._types, variable, item)
        return expected

    def _decoded(self, types: ReportedClass, variable: str, item: Any) -> Value:
        value = types.decoded(variable, item)
        _pass_on(types.ambiguities(variable), variable)
        return value

    def stands_for(self, item: Any, value: Value, action: str = "") -> bool:
        """True if some JSON is a way to write a value, which may be the result of an action."""
        is_same = self._results.stands_for(item, value, self._places.get(action, NOWHERE))
        _pass_on(self._results.ambiguities, "")
        return is_same


def _pass_on(ambiguities: Ambiguities, variable: str) -> None:
    """Add the guesses to the doubts of the test that is running."""
    if ambiguities.notes:
        for omission in ambiguities.omissions():
            note_omission(omission, variable)
        ambiguities.notes.clear()


class UntypedJsonValues(JsonValues):
    """The values of a spec without types, which are compared with plain data as it is."""

    def __init__(self, semantics: Any = None, *, plain: bool = False) -> None:
        super().__init__(None, plain=plain)
        self._semantics = semantics

    def constant_values(self) -> Mapping[str, Value]:
        """See `JsonValues`."""
        return dict(self._semantics.constants())

    def written(self, value: Value) -> Any:
        """The JSON of a value."""
        return plain(value)

    def read(self, variable: str, item: Any, expected: Value) -> Value:
        """The JSON of a variable, with IGNORE for its hidden parts."""
        return _with_hidden_parts(item)


def json_values(semantics: Any, *, plain: bool) -> JsonValues:
    """The values of a class or of a module."""
    return _json_values(semantics, plain=plain)


@lru_cache(maxsize=8)
def _json_values(semantics: Any, *, plain: bool) -> JsonValues:
    if is_untyped(semantics):
        return UntypedJsonValues(semantics, plain=plain)
    return JsonValues(getattr(semantics, "machine", None), plain=plain)


def unmarked(item: Any) -> Any:
    """The same JSON with lists for sets and tuples, and with objects for maps if keys allow."""
    match item:
        case {"#set": parts} | {"#tup": parts} | [*parts]:
            return list(map(unmarked, parts))
        case {"#map": pairs} if all(isinstance(key, int | str) for key, _ in pairs):
            return {key: unmarked(part) for key, part in pairs}
        case dict():
            return {key: unmarked(part) for key, part in item.items()}
    return item


def _with_hidden_parts(item: Any) -> Any:
    if _is_hidden(item):
        return IGNORE
    if isinstance(item, dict):
        return {key: _with_hidden_parts(part) for key, part in item.items()}
    return list(map(_with_hidden_parts, item)) if isinstance(item, list) else item


class JsonResult(ExternalResult):
    """The result of a step, as the program has written it."""

    def __init__(self, item: Any, values: JsonValues, action: str = "") -> None:
        self._item = item
        self._action = action
        self._values = values

    def stands_for(self, value: Value) -> bool:
        """See `ExternalResult`."""
        return _is_hidden(self._item) or self._values.stands_for(self._item, value, self._action)

    def __repr__(self) -> str:
        return quoted(encode(self._item))


def _is_hidden(item: Any) -> bool:
    return type(item) is dict and "#ignore" in item


def _with_ignore(value: Value) -> Value:
    if not has_unknown(value):
        return value
    if isinstance(value, Unknown):
        return IGNORE
    if isinstance(value, Mapping):
        return FrozenMap({key: _with_ignore(part) for key, part in value.items()})
    if is_row(value) or has_fields(value):
        return rebuilt(type(value), value, _with_ignore)
    return tuple(map(_with_ignore, value))
