"""Chooses among the readings of a spelling, and notes where that was a guess."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Mapping, Sequence
from enum import Enum, IntEnum
from typing import Any, TypeVar

from quorate.support.omissions import Omission, OmissionKind
from quorate.support.suggestions import brief

from ..values.core import FrozenBag, Node, Value
from ..values.enums import name_of
from ..values.tuples import field_names, has_fields, is_row
from . import table
from .table import elements, integer, tagged

C = TypeVar("C")

MOST_NOTES = 3
"""The number of spellings that a result names. A long log may have one in every line."""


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


class Ambiguities:
    """The spellings of one input whose reading was a guess.

    A reader raises `error` for an item that does not fit. `bindings` are dicts to which it adds
    while it reads, such as the nodes that names stand for: a rejected reading leaves nothing there.
    Nor does it leave notes, unless the reader `keeps_notes` because it reads no item twice.
    """

    def __init__(
        self, error: type[Exception], *bindings: dict[Any, Any], keeps_notes: bool = False
    ) -> None:
        self.notes: dict[str, str] = {}
        """A sentence for each spelling, with the place where it first occurred."""
        self._error = error
        self._bindings = [*bindings] if keeps_notes else [self.notes, *bindings]
        self._has_undone = False

    def omissions(self) -> list[Omission]:
        """A doubt for each note."""
        return OmissionKind.AMBIGUOUS_VALUE.each(self.notes.values())

    def note(self, item: Any, reading: str, where: str = "") -> None:
        """Note that an item was read in some way, and could have been read in another."""
        if len(self.notes) < MOST_NOTES:
            text = f"{brief(repr(item))} was read {reading}"
            self.notes.setdefault(text, f"{where}: {text}" if where else text)

    def first(self, item: Any, values: Sequence[Value], where: str = "") -> Value:
        """The first of some readings. It is noted unless it is the most like the item."""
        taken = values[0]
        for rival in values[1:]:
            if rival == taken and isinstance(rival, bool) is isinstance(taken, bool):
                continue
            are_siblings = isinstance(taken, Enum) and type(rival) is type(taken)
            if are_siblings or likeness(item, rival) <= likeness(item, taken):
                self.note(item, f"as {_shown(taken)}, but may be {_shown(rival)}", where)
                break
        return taken

    def note_keys(self, name: str, keys: Sequence[Value], where: str = "") -> None:
        """Note different readings of a key. None is plainer, as an object has only strings."""
        if rivals := [key for key in keys if key != keys[0]]:
            self.note(name, f"as {_shown(keys[0])}, but may be {_shown(rivals[0])}", where)

    def put(self, entries: dict[Value, Value], key: Value, value: Value, where: str = "") -> None:
        """Add an entry to a map. Of two values for one key, the last counts."""
        earlier = entries.setdefault(key, value)
        if earlier is not value and earlier != value:
            self.note(key, "as a key with the last of its values", where)
            entries[key] = value

    def attempt(self, read: Callable[[], Value]) -> Value:
        """The result of a reading, which leaves no notes and bindings if it fails."""
        sizes = list(map(len, self._bindings))
        try:
            return read()
        except self._error:
            self._undo(sizes)
            raise

    def _undo(self, sizes: list[int]) -> bool:
        has_grown = sizes != list(map(len, self._bindings))
        for binding, size in zip(self._bindings, sizes, strict=True) if has_grown else ():
            while len(binding) > size:
                binding.popitem()
        return has_grown

    def fitting(self, candidates: Sequence[C], read: Callable[[C], Value]) -> list[tuple[C, Value]]:
        """The candidates that can be read, with their values. Raises the first error if none can.

        The attempts leave no notes and bindings, so the reader has to `take` one of them next.
        """
        found = []
        errors = []
        sizes = list(map(len, self._bindings))
        has_undone = False
        for candidate in candidates:
            try:
                found.append((candidate, read(candidate)))
            except self._error as error:
                errors.append(error)
            has_undone |= self._undo(sizes)
        self._has_undone = has_undone
        if not found:
            raise errors[0]
        return found

    def take(
        self, item: Any, found: Sequence[tuple[C, Value]], read: Callable[[C], Value], where: str
    ) -> Value:
        """The value of the first of the candidates that have just been found `fitting`."""
        value = self.first(item, [value for _, value in found], where)
        return read(found[0][0]) if self._has_undone else value

    def choose(
        self, item: Any, candidates: Sequence[C], read: Callable[[C], Value], where: str = ""
    ) -> Value:
        """The value of the first candidate that can be read. Raises the first error if none can."""
        if len(candidates) == 1:
            return read(candidates[0])
        return self.take(item, self.fitting(candidates, read), read, where)

    def option(
        self,
        item: Any,
        read: Callable[[Any], Value],
        where: str = "",
        preferred: Callable[[Sequence[Any]], Sequence[Any]] = list,
        names: Collection[str] = (),
    ) -> Value:
        """None, or the value that `read` makes of an option's content.

        A name such as `NoOne`, or a tag other than `Some`, counts only if nothing else fits. The
        `names` of the content's records are never such tags.
        """
        if table.is_none(item):
            return None
        try:
            if type(item) is not dict:
                return read(item)
            contents = preferred(table.contents(item))
            if len(contents) == 1 and contents[0] is not item:
                return read(contents[0])  # After `Some`, nothing else will be tried.
            return self.attempt(lambda: self.choose(item, contents, read, where))
        except self._error:
            if table.named_by(item["tag"] if table.is_variant(item) else item, names):
                raise
            if table.means_nothing(item):
                return None
            if not table.is_variant(item) or item["tag"] == "Some":
                raise
            if table.without_payload(item.get("value")):
                self.note(item["tag"], "as the tag None", where)
                return None
            with contextlib.suppress(self._error):
                value = self.choose(item, preferred(table.payloads(item["value"])), read, where)
                if names:  # It may be a record's name that is misspelt.
                    self.note(item["tag"], "as the tag Some", where)
                return value
            raise


def _shown(value: Value) -> str:
    if isinstance(value, Enum):
        return f"{type(value).__name__}.{name_of(value)}"
    return f"the string {value!r}" if isinstance(value, str) else brief(repr(value))
