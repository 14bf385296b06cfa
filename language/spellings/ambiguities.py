"""Chooses among the readings of a spelling, and notes where that was a guess."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, IntEnum
from typing import Any, Generic, TypeVar

from quorate.support.omissions import Omission, OmissionKind
from quorate.support.suggestions import brief

from ..roles.no_value import NameReadings
from ..values.core import FrozenBag, Node, Value
from ..values.enums import name_of
from ..values.tuples import field_names, has_fields, is_row
from . import table
from .table import elements, integer, tagged

C = TypeVar("C")

MOST_NOTES = 3
"""The number of spellings that a result names. A long log may have one in every line."""
_FREE_CHOICES = 1_000
_CHOICES_PER_CHARACTER = 4
"""With these, the time for an item is linear, although its readings multiply at each level."""


class Likeness(IntEnum):
    """The distance between a spelling and one of its readings."""

    EXACT = 0
    """The item is the value itself, has its exact name, or has ITF's tag for its kind."""
    TEXT = 1
    """The item is a string, and is read as that."""
    USUAL = 2
    FOREIGN = 3
    """The item has the form of another kind, as a string has for a record."""


def likeness(item: Any, value: Value) -> Likeness:
    """The likeness of a reading, as far as its outermost level shows."""
    if isinstance(item, set | frozenset):
        item = {"#set": item}
    for tag, kind in (("#set", set | frozenset), ("#tup", tuple | list), ("#map", Mapping)):
        if tagged(item, tag) is not item:
            return Likeness.EXACT if isinstance(value, kind) else Likeness.FOREIGN
    if isinstance(value, Enum | Node):
        if isinstance(item, str) and item in (name_of(value), getattr(value, "value", None)):
            return Likeness.EXACT
        return Likeness.USUAL if elements(item) is None else Likeness.FOREIGN
    if isinstance(value, str):
        return Likeness.TEXT if item == value else Likeness.USUAL
    if value is None or isinstance(value, int):
        return Likeness.EXACT if item is value or integer(item) is not None else Likeness.USUAL
    return Likeness.USUAL if _has_usual_form(item, value) else Likeness.FOREIGN


def _has_usual_form(item: Any, value: Value) -> bool:
    """False for a scalar, an object as a sequence, and a list as a numbered map or one field."""
    if isinstance(item, Mapping):
        return is_row(value) or not isinstance(value, tuple | list)
    if isinstance(value, Mapping) and not isinstance(value, FrozenBag):
        return not any(isinstance(key, int | Enum) for key in value)
    items = elements(item)
    if items is not None and has_fields(value):
        fields = [getattr(value, name) for name in field_names(value)]
        is_only_field = len(fields) == 1 and isinstance(fields[0], tuple | frozenset | list | set)
        return len(items) == len(fields) and not (is_only_field and elements(*items) is None)
    return items is not None


def are_same(value: Value, other: Value) -> bool:
    """True for equal values, if no bool is taken for a number, and no named tuple for another."""
    if value is other or value != other:
        return value is other
    if isinstance(value, Mapping):
        entries = {key: (key, part) for key, part in other.items()}
        return all(are_same(entry, entries[entry[0]]) for entry in value.items())
    if isinstance(value, frozenset):
        own = {element: element for element in other}
        return all(are_same(element, own[element]) for element in value)
    if isinstance(value, tuple):
        names = {type(x).__name__ for x in (value, other) if hasattr(x, "_asdict")}
        return len(names) < 2 and all(map(are_same, value, other))
    return isinstance(value, bool) is isinstance(other, bool)


@dataclass(slots=True)
class Reading(Generic[C]):
    """A candidate that fits, its value, and the notes and bindings that go with it."""

    candidate: C
    value: Value
    added: Sequence[tuple[dict[Any, Any], Any, Any]]


class _TooManyChoices(Exception):
    """Ends all nested choices. The outermost raises the reader's error instead."""


class Ambiguities:
    """The spellings of one input whose reading was a guess.

    A reader raises `error` for an item that does not fit. `bindings` are dicts to which it adds
    while it reads, such as the nodes that names stand for. A rejected reading leaves nothing there,
    and no notes.
    """

    def __init__(self, error: type[Exception], *bindings: dict[Any, Any]) -> None:
        self.notes: dict[str, str] = {}
        """A sentence for each spelling, with the place where it first occurred."""
        self.guesses = 0
        """The number of guesses. A cache must not keep a value that has raised it."""
        self.readings = NameReadings()
        """The names of a module for which null has stood."""
        self._error = error
        self._bindings = [self.notes, *bindings]
        self._outermost: list[Any] = []  # the item, during a choice
        self._choices_left = 0
        self._is_at_rival = False

    def omissions(self) -> list[Omission]:
        """A doubt for each note."""
        return [*OmissionKind.AMBIGUOUS_VALUE.each(self.notes.values()), *self.readings.doubts()]

    def note(self, item: Any, reading: str, where: str = "") -> None:
        """Note that an item was read in some way, and could have been read in another."""
        self.guesses += 1
        if len(self.notes) < MOST_NOTES:
            text = f"{brief(repr(item))} was read {reading}"
            self.notes.setdefault(text, f"{where}: {text}" if where else text)

    def has_noted(self, item: Any) -> bool:
        """True if a note names an item."""
        return any(text.startswith(f"{brief(repr(item))} was read ") for text in self.notes)

    def first(self, item: Any, values: Sequence[Value], where: str = "") -> Value:
        """The first of some readings. It is noted unless it is the most like the item."""
        taken = values[0]
        for rival in values[1:]:
            if are_same(rival, taken):
                continue
            are_siblings = isinstance(taken, Enum) and type(rival) is type(taken)
            if are_siblings or likeness(item, rival) <= likeness(item, taken):
                self.note(item, f"as {shown(taken)}, but may be {shown(rival)}", where)
                break
        return taken

    def note_keys(self, name: str, keys: Sequence[Value], where: str = "") -> None:
        """Note different readings of a key. None is plainer, as an object has only strings."""
        if rivals := [key for key in keys if key != keys[0]]:
            self.note(name, f"as {shown(keys[0])}, but may be {shown(rivals[0])}", where)

    def put(self, entries: dict[Value, Value], key: Value, value: Value, where: str = "") -> None:
        """Add an entry to a map. Of two values for one key, the last counts."""
        earlier = entries.setdefault(key, value)
        if earlier is not value and earlier != value:
            self.note(key, "as a key with the last of its values", where)
            entries[key] = value

    def fitting(
        self,
        item: Any,
        candidates: Sequence[C],
        read: Callable[[C], Value],
        where: str = "",
        *,
        is_ranked: bool = False,
        may_be_none: bool = False,
    ) -> list[Reading[C]]:
        """The readings of the candidates that fit. Raises the first error, unless `may_be_none`.

        They leave no notes and bindings until the reader decides to `keep` one. If the list
        `is_ranked`, that will be the first, so the others need not be searched for rivals.
        """
        is_outermost = not self._outermost
        if is_outermost:
            self._outermost = [item]
            self._choices_left = _FREE_CHOICES
        try:
            self._count_choice()
            found, errors = self._tried(candidates, read, is_ranked)
        except (_TooManyChoices, RecursionError) as error:
            if not is_outermost:
                raise
            problem = "the value has too many readings: write each record in it with its name"
            if isinstance(error, RecursionError):
                problem = "the value is nested too deeply"
            raise self._error(f"{where}: {problem}" if where else problem) from None
        finally:
            if is_outermost:
                self._outermost = []
        if not found and not may_be_none:
            raise errors[0]
        return found

    def _count_choice(self) -> None:
        self._choices_left -= 1
        if self._choices_left == 0 and self._outermost[0] is not None:  # Measure it once, late.
            self._choices_left = _CHOICES_PER_CHARACTER * len(repr(self._outermost[0]))
            self._outermost = [None]
        if self._choices_left <= 0:
            raise _TooManyChoices

    def _tried(
        self, candidates: Sequence[C], read: Callable[[C], Value], is_ranked: bool
    ) -> tuple[list[Reading[C]], list[Exception]]:
        found: list[Reading[C]] = []
        errors = []
        sizes = list(map(len, self._bindings))
        was_at_rival = self._is_at_rival
        for candidate in candidates:
            self._is_at_rival = was_at_rival or (is_ranked and bool(found))
            try:
                value = read(candidate)
            except self._error as error:
                errors.append(error)
                continue
            finally:
                added = self._undone(sizes)
                self._is_at_rival = was_at_rival
            found.append(Reading(candidate, value, added))
            if is_ranked and was_at_rival:
                break
        return found, errors

    def _undone(self, sizes: list[int]) -> list[tuple[dict[Any, Any], Any, Any]]:
        added = []
        for binding, size in zip(self._bindings, sizes, strict=True):
            while len(binding) > size:
                added.append((binding, *binding.popitem()))
        return added

    def keep(self, reading: Reading[C]) -> Value:
        """The value of a reading. Its notes and bindings now count."""
        for binding, key, entry in reversed(reading.added):
            binding[key] = entry
        return reading.value

    def take(self, item: Any, found: Sequence[Reading[C]], where: str = "") -> Value:
        """Keep the first of some readings. It is noted unless it is the most like the item."""
        self.keep(found[0])
        return self.first(item, [reading.value for reading in found], where)

    def attempt(
        self, item: Any, candidates: Sequence[C], read: Callable[[C], Value], where: str = ""
    ) -> Value:
        """The value of the first candidate that fits. If none does, nothing is left behind."""
        return self.take(item, self.fitting(item, candidates, read, where, is_ranked=True), where)

    def choose(
        self, item: Any, candidates: Sequence[C], read: Callable[[C], Value], where: str = ""
    ) -> Value:
        """The same as `attempt`, and quicker, for a caller that tries nothing else after it."""
        if len(candidates) == 1:
            return read(candidates[0])
        return self.attempt(item, candidates, read, where)

    def option(
        self,
        item: Any,
        read: Callable[[Any], Value],
        where: str = "",
        preferred: Callable[[Sequence[Any]], Sequence[Any]] = list,
        names: Collection[str] = (),
    ) -> Value:
        """None, or the value that `read` makes of an option's content.

        A name such as `NoOne` and an unknown tag count only if nothing else fits, and are guesses:
        `NOT_LEADER` and `Err` may be values that the spec lacks. The `names` of the content's
        records are neither.
        """
        if table.is_none(item):
            return None
        try:
            if type(item) is not dict:
                return read(item)
            contents = preferred(table.contents(item))
            if contents[0] is not item:  # After `Some`, nothing else will be tried.
                return self.choose(item, contents, read, where)
            return self.attempt(item, contents, read, where)
        except self._error:
            is_variant = table.is_variant(item)
            name = item["tag"] if is_variant else item
            if table.named_by(name, names) or name in table.SOME_TAGS:
                raise
            is_empty = name in table.NONE_TAGS or table.means_nothing(item)
            if is_empty or (is_variant and table.without_payload(item.get("value"))):
                self.note(item, "as None, but may be a value that the spec lacks", where)
                return None
            if not is_variant:
                raise
            with contextlib.suppress(self._error):
                value = self.choose(item, preferred(table.payloads(item["value"])), read, where)
                self.note(name, "as the tag Some", where)
                return value
            raise


def shown(value: Value) -> str:
    """A reading, as a note names it."""
    if isinstance(value, Enum):
        return f"{type(value).__name__}.{name_of(value)}"
    return f"the string {value!r}" if isinstance(value, str) else brief(repr(value))
