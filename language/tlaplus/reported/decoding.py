"""Reads what nodes report as values of TLA+, by the shape of each place."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from enum import Enum
from functools import cached_property
from itertools import repeat
from typing import Any

from quorate.support.suggestions import brief, suggestion

from ...observable.reported.protocol import ReportStyle, WrongReport
from ...observable.reported.scalars import is_misspelt, payload_text
from ...spellings import table
from ...spellings.ambiguities import Ambiguities
from ...values.core import Node, Value
from ...values.reported import UNKNOWN, has_unknown
from ...values.tla import (
    ModelNode,
    PlainMember,
    TlaFunction,
    TlaRecord,
    TlaSequence,
    TlaSet,
    TlaString,
    entries_of,
    tla_function,
)
from ...values.tuples import field_names, has_fields, is_row
from ..core.values import type_letter_of
from .shapes import NOTHING, OPEN, Shape

_MOST_NAMED = 8  # values in a message
_NO_VALUE: Any = object()


@dataclass
class Vocabulary:
    """The names of a module and a cluster. `public` converts the evaluator's values."""

    style: ReportStyle
    public: Callable[[Value], Value]
    names: Mapping[str, Value]
    """The model values and the strings of the whole module."""
    payloads: Mapping[str, Sequence[Node]]
    """The sets of payloads, with the members that the configuration gives them."""
    no_value: Sequence[str] | None = None
    """The names that the manifest declares to mean "no value"."""
    admitted: dict[tuple[str, Value], None] = field(default_factory=dict)
    """The payloads that this run has reported, each with its set."""

    def is_none(self, name: str) -> bool:
        """True for a name for which null certainly stands."""
        return table.is_name_of_none(name) if self.no_value is None else name in self.no_value

    @cached_property
    def nodes(self) -> list[tuple[str, Node]]:
        """The nodes that run, each under its own name and that of its host."""
        hosts = self.style.hosts.items()
        return [(name, x) for host, nodes in hosts for x in nodes for name in (x.name, host)]


class VariableReader:
    """Has the `whole` decoder of a variable, and what all its decoders have in common."""

    def __init__(self, name: str, shape: Shape, vocabulary: Vocabulary) -> None:
        self.name = name
        self.vocabulary = vocabulary
        self.ambiguities = Ambiguities(WrongReport, vocabulary.admitted)
        self.decoders: list[ShapeDecoder] = []
        self.whole = ShapeDecoder(shape, self)
        self.entry = ShapeDecoder(shape.applied(), self)


class ShapeDecoder:
    """Reads the values of one place. Its methods raise WrongReport."""

    def __init__(self, shape: Shape, variable: VariableReader) -> None:
        self.shape = shape
        self._variable = variable
        self._vocabulary = vocabulary = variable.vocabulary
        self._is_open = shape.is_open or shape == NOTHING
        scalars = [(name, vocabulary.public(x)) for name, x in sorted(shape.scalars, key=repr)]
        self._values = dict.fromkeys(value for _, value in scalars)
        self._nodes = {
            name: node
            for name, node in vocabulary.nodes
            if node in self._values or (_is_numbered(node) and (shape.has_numbers or self._is_open))
        }
        self._names = {name: value for name, value in scalars if name}
        self._names |= {name: _value_of(node) for name, node in self._nodes.items()}
        self._seen: set[Value] = set()
        self._further: set[str] = set()
        variable.decoders.append(self)

    def _inner(self, shape: Shape | None) -> ShapeDecoder:
        own = shape or NOTHING
        return ShapeDecoder(own.joined(OPEN) if self._is_open else own, self._variable)

    @cached_property
    def _members(self) -> ShapeDecoder:
        return self._inner(self.shape.members)

    @cached_property
    def _items(self) -> ShapeDecoder:
        return self._inner(self.shape.items)

    @cached_property
    def _columns(self) -> list[ShapeDecoder]:
        return list(map(self._inner, self.shape.columns))

    @cached_property
    def _keys(self) -> ShapeDecoder:
        return self._inner(self.shape.keys)

    @cached_property
    def _results(self) -> ShapeDecoder:
        return self._inner(self.shape.results)

    @cached_property
    def _records(self) -> dict[table.RecordForm, dict[str, ShapeDecoder]]:
        return {
            table.RecordForm("record", fields): {x: self._inner(fields[x]) for x in fields}
            for fields in self.shape.records.values()
        }

    def decode(self, report: Any, initial: Value = None) -> Value:
        """The value of a report. A function takes the keys that it lacks from the `initial` one."""
        kind = type(report)
        if kind is int and self.shape.has_numbers and not self.shape.payloads:
            return report
        if kind in self._vocabulary.style.hidden or report is UNKNOWN:
            return UNKNOWN
        if kind is dict and "#ignore" in report:
            return UNKNOWN
        if isinstance(report, Enum | Node):
            is_named = isinstance(report, Node) or self._named(report.name) is not _NO_VALUE
            return self.decode(report.name if is_named else report.value)  # type: ignore[union-attr]
        if (value := self._scalar(report)) is not _NO_VALUE:
            self._seen.add(value)
            return value
        if has_fields(report) or (is_row(report) and hasattr(report, "_fields")):
            report = {name: getattr(report, name) for name in field_names(report)}
        try:
            if readers := list(self._readers(report)):
                ambiguities = self._variable.ambiguities
                return ambiguities.choose(report, readers, lambda read: read(report, initial))
        except WrongReport:
            if not self.shape.payloads:
                raise
        if self.shape.payloads:
            return self._payload(report, sorted(self.shape.payloads))
        return self._foreign(report)

    def last_element(self, report: Any) -> Value:
        """The last element of a compacted prefix, whose fields may be missing."""
        if self.shape.items is None and not self._is_open:
            raise WrongReport(f"expected {self._expected()}, found a compacted sequence")
        items = self._items
        if type(report) is dict and items._records and "#ignore" not in report:
            form, given, _ = items._closest_record(report)
            report = {name: UNKNOWN for name in form.fields if name not in given} | report
        return _part(items, report, None, ".last")

    # Scalars

    def _scalar(self, report: Any) -> Value:
        """A value that the module has in this place; `_NO_VALUE` for any other report."""
        if isinstance(report, bool):
            return report if self.shape.has_booleans or self._is_open else _NO_VALUE
        if report is None or (report == "" and report not in self._values):
            return self._nothing(report)
        if (number := table.integer(report)) is not None:
            return self._number(number)
        return self._named(report)

    def _named(self, report: Any) -> Value:
        if type(report) is str and report in self._names:
            return self._names[report]
        return _NO_VALUE if self.shape.payloads else _looked_up(report, self._names)

    def _number(self, number: int) -> Value:
        if number in self._values:
            return number
        sets = (self._vocabulary.payloads[name] for name in self.shape.payloads)
        if any(_is_numbered(members[0]) for members in sets):
            return _NO_VALUE
        if self.shape.has_numbers:
            return number
        if self.shape.payloads:
            return _NO_VALUE
        if nodes := [node for node in self._nodes.values() if not _is_numbered(node)]:
            index = number - self._vocabulary.style.first_number
            is_clear = len({node.sort for node in nodes}) == 1
            return next((_value_of(x) for x in nodes if is_clear and x.index == index), _NO_VALUE)
        return number if self._is_open or int in map(type, self._values) else _NO_VALUE

    def _nothing(self, report: str | None) -> Value:
        """The value with a name such as `Nil`. One such as `NotFound` is a guess."""
        certain, possible = self._names_of_nothing
        names = certain or possible
        if not names:
            return _NO_VALUE
        value = self._names[names[0]]
        if not certain or any(self._names[name] != value for name in names):
            self._variable.ambiguities.note(report, f"as {names[0]}, but may be another value")
        return value

    @cached_property
    def _names_of_nothing(self) -> tuple[list[str], list[str]]:
        vocabulary = self._vocabulary
        possible = filter(table.means_nothing, self._names) if vocabulary.no_value is None else ()
        return list(filter(vocabulary.is_none, self._names)), list(possible)

    def _payload(self, report: Any, sets: Sequence[str]) -> Value:
        """A new member of some sets of payloads. Data of another kind becomes a model value."""
        example = _value_of(self._vocabulary.payloads[sets[0]][0])
        value: Value
        if type(report) is int and type(example) is int:
            value = report
        elif isinstance(report, str) and isinstance(example, str):
            value = TlaString(report)
        elif isinstance(report, str) and report.isidentifier() and not type_letter_of(report):
            value = ModelNode(report)
        else:
            value = ModelNode(payload_text(report))
        self._vocabulary.admitted.update(((name, value), None) for name in sets)
        return value

    def _foreign(self, report: Any) -> Value:
        """A name that the module's steps never put here. Its claims may still speak of it."""
        known = self._vocabulary.names
        if self._is_open and report is None:
            name = next(filter(self._vocabulary.is_none, known), "null")
            self._variable.ambiguities.note(report, f"as {name}, but may be another value")
            return known.get(name, ModelNode(name))
        if not isinstance(report, str) or not (self._is_open or self._own_names):
            raise self._wrong(report)
        value = _looked_up(report, known)
        if self._is_open:
            return self._new_name(report) if value is _NO_VALUE else value
        self._further.add(report)
        if value is not _NO_VALUE:
            return value
        for name in self._own_names:
            if is_misspelt(table.folded(report), table.folded(name)):
                raise self._wrong(report, suggestion(report, [name], cutoff=0))
        has_strings = any(isinstance(own, str) for own in self._values)
        return TlaString(report) if has_strings else ModelNode(report)

    def _new_name(self, report: str) -> Value:
        """A name in a place of unknown shape. If it is a payload, it must equal that elsewhere."""
        sets = sorted(self._vocabulary.payloads)
        if self._own_names or not sets:
            self._variable.ambiguities.note(report, "as a new name, but may be one of the module's")
        return self._payload(report, sets) if sets else TlaString(report)

    @cached_property
    def _own_names(self) -> list[str]:
        """The names in a place that is not just for nodes, such as those of roles."""
        if self._nodes and not self.shape.has_numbers:
            return []
        names = {repr(x).strip('"'): None for x in self._values if not isinstance(x, int)}
        return [name for name in names if not self._vocabulary.is_none(name)]

    def doubt(self) -> str:
        """Names the values that have never occurred, if names of the code's own have."""
        missing = [name for name in self._own_names if self._names.get(name) not in self._seen]
        if not self._further or not missing:
            return ""
        further = brief(", ".join(map(repr, sorted(self._further))))
        never = " or ".join(missing)
        return (
            f"`{self._variable.name}` has been {further}, which the spec lacks, and never {never}"
        )

    # Collections

    def _readers(self, report: Any) -> Iterator[Callable[[Any, Value], Value]]:
        """Yield a reader for each form that a report may have, the most literal first."""
        shape = self.shape
        is_set = isinstance(report, set | frozenset) or table.tagged(report, "#set") is not report
        is_list = table.elements(report) is not None
        is_map = not is_list and table.entries(report) is not None
        has_forms = bool(shape.members or shape.items or shape.keys or shape.records)
        is_unknown = self._is_open and not has_forms and report is not None
        # `<<>>` is also the empty function, which makes no sequence of this place.
        has_items = shape.items is not None and not (shape.keys and shape.items == NOTHING)
        if is_map and shape.records:
            yield self._record
        if is_map and (shape.keys or (self._is_open and not shape.records)):
            yield self._function
        if not is_set and ((has_items and (is_list or is_map)) or (is_list and is_unknown)):
            yield self._sequence
        if is_list and (shape.members or is_unknown or (is_set and self._is_open)):
            yield self._set
        if is_list and shape.keys and not (is_set or has_items):
            yield self._function

    def _set(self, report: Any, _: Value) -> Value:
        members = [_part(self._members, x, None, "[...]") for x in table.elements(report) or ()]
        return UNKNOWN if any(map(has_unknown, members)) else TlaSet(members)

    def _sequence(self, report: Any, _: Value) -> Value:
        items = table.sequence(report)
        if items is None:
            raise self._wrong(report)
        decoders = self._columns if len(items) == len(self._columns) else repeat(self._items)
        numbered = enumerate(zip(decoders, items, strict=False), 1)
        return TlaSequence(_part(decoder, x, None, f"[{at}]") for at, (decoder, x) in numbered)

    def _closest_record(self, report: Any) -> tuple[table.RecordForm, table.Fields, table.Fields]:
        """The kind of record that fits best, with its fields and the other keys of the report."""
        splits = ((form, *form.split(report)) for form in self._records)
        found = [(form, given or {}, others) for form, given, others in splits]
        return min(found, key=lambda x: len(x[2]) + len(x[0].fields) - len(x[1]))

    def _record(self, report: Any, initial: Value) -> Value:
        form, given, others = self._closest_record(report)
        if others or len(given) < len(form.fields):
            missing = [name for name in form.fields if name not in given]
            problems = [f"no field is called {brief(repr(name))}" for name in others]
            raise self._wrong(report, [*problems, *(f"`{x}` is missing" for x in missing)][0])
        old = initial if isinstance(initial, TlaRecord) else {}
        decoders = self._records[form].items()
        return TlaRecord((x, _part(own, given[x], old.get(x), f".{x}")) for x, own in decoders)

    def _function(self, report: Any, initial: Value) -> Value:
        is_known = self.shape.has_fixed_keys and isinstance(initial, TlaFunction | TlaSequence)
        old = entries_of(initial) if is_known else TlaFunction()
        given: dict[Value, Value] = {}
        for name, part in self._pairs(report, old):
            key = self._key(name)
            value = _part(self._results, part, old.get(key), f"[{name}]")
            self._variable.ambiguities.put(given, key, value)
        return UNKNOWN if any(map(has_unknown, given)) else tla_function((old | given).items())

    def _pairs(self, report: Any, old: TlaFunction) -> table.Pairs:
        """The entries of an object, or of a list whose keys are the initial ones or numbers."""
        values = table.elements(report)
        if values is None:
            return table.entries(report) or ()
        if not values or len(values) == len(old):
            return list(zip(old, values, strict=False))
        if old and all(type(key) is int for key in old):
            return list(enumerate(values, min(old)))
        if old or self.shape.start is None:
            raise self._wrong(report, "give an object with the keys")
        return list(enumerate(values, self.shape.start))

    def _key(self, name: Any) -> Value:
        """The value of a key, which JSON can only write as a string."""
        text, *others = table.keys(name)
        if (value := self._keys._scalar(text)) is not _NO_VALUE:
            return value
        for reading in others:
            if not isinstance(reading, str):
                with suppress(WrongReport):
                    return self._keys.decode(reading)
        try:
            return self._keys.decode(text)
        except WrongReport as error:
            raise WrongReport(f"a key is wrong: {error}") from None

    # Messages

    def _wrong(self, report: Any, advice: str = "") -> WrongReport:
        found = "null" if report is None else brief(repr(report))
        return WrongReport(f"expected {self._expected()}, found {found}{advice and '; '}{advice}")

    def _expected(self) -> str:
        shape = self.shape
        values = [x for x in self._values if not (shape.has_numbers and type(x) is int)]
        forms = list(map(repr, values[:_MOST_NAMED]))
        kinds = {
            "another name": values[_MOST_NAMED:],
            "a number": shape.has_numbers,
            "true or false": shape.has_booleans,
            "a set": shape.members,
            "a sequence": shape.items,
            "a function": shape.keys,
        }
        forms += [words for words, applies in kinds.items() if applies]
        forms += [f"a record with {', '.join(fields)}" for fields in shape.records.values()]
        return " or ".join(forms) or "plain data"


def _part(decoder: ShapeDecoder, report: Any, initial: Value, step: str) -> Value:
    try:
        return decoder.decode(report, initial)
    except WrongReport as error:
        raise error.inside(step) from None


def _looked_up(report: Any, names: Mapping[str, Value]) -> Value:
    """The value whose name a report is, in any case; `_NO_VALUE` unless there is just one."""
    if (name := table.named_by(report, names)) is not None:
        return names[name]
    if not isinstance(report, str):
        return _NO_VALUE
    alike = {value for own, value in names.items() if table.folded(own) == table.folded(report)}
    return alike.pop() if len(alike) == 1 else _NO_VALUE


def _is_numbered(node: Node) -> bool:
    return isinstance(node, PlainMember) and type(node.value) is int


def _value_of(node: Node) -> Value:
    return node.value if isinstance(node, PlainMember) else node
