"""The table of spellings, with a function or class for each kind of value.

Each takes apart one level of an item, which is JSON or Python's own data. It returns None, or no
readings, for an item that is not of its kind. Readings come in order of precedence.
`docs/reference/formats.md` has the usual ones for users.
"""

from __future__ import annotations

import contextlib
import json
import math
import re
import string
from collections import deque
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from enum import Enum, Flag
from functools import lru_cache, reduce
from operator import or_
from typing import Any

from ..roles.words import NEGATIONS, NONE, NONE_SYNONYMS
from ..values.core import Node, Value
from ..values.enums import name_of
from .tlc_text import parsed

Pairs = Sequence[Sequence[Any]]
Fields = Mapping[Any, Any]

_INTEGER = re.compile(r"-?[0-9]{1,4000}")  # Python refuses to convert many more digits.
_WORDS = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|[0-9]+")
_OF_SORT = re.compile(r"_OF_[A-Z_][A-Z0-9_]*$")
_SEPARATOR = re.compile(r"(?<=[0-9])[-_ ](?=[0-9])|(?<![^\W_])-(?=[0-9])|([-_ ])")
_LONGEST_NAME = 1000
_MOST_NUMBERS_IN_KEY = 1000
_LISTS = list, tuple, deque

NONE_TAGS = ("None", "Nothing")
"""The tags of the empty option in Quint and Quorate."""
SOME_TAGS = ("Some", "Just")


def tagged(item: Any, tag: str) -> Any:
    """The content of a form of ITF such as `{"#set": content}`, or else the item itself."""
    return item[tag] if type(item) is dict and len(item) == 1 and tag in item else item


# --- Numbers ---


def integer(item: Any) -> int | None:
    """Reads `3`, `3.0` and `{"#bigint": "3"}`."""
    if type(item) is int:
        return item
    if isinstance(item, int):
        return None if isinstance(item, bool) else int(item)
    if isinstance(item, float):
        return int(item) if item.is_integer() else None
    digits = tagged(item, "#bigint")
    return int(digits) if digits is not item and _INTEGER.fullmatch(str(digits)) else None


def is_infinity(item: Any) -> bool:
    """True for `Infinity`, `"Infinity"` and `"inf"`."""
    return item in (math.inf, "inf", "Infinity")


# --- Names ---


def folded(name: str) -> str:
    """A name without the conventions of a language: `tm_state`, `tmState` and `TM-STATE`.

    Numbers stay as they are: `-1` is not `1`, and `v1_1` is not `v11`.
    """
    return _SEPARATOR.sub(lambda found: "" if found[1] else "-", name).casefold()


def model_value(item: Any, *, has_sorts: bool = False) -> str | None:
    """Reads `"a"` and Apalache's `"a_OF_T"`, `"ModelValue_a"` and `{"#unserializable": "a"}`.

    `OUT_OF_SYNC` is a name of its own, unless the input is known to be one that `has_sorts`.
    """
    text = tagged(item, "#unserializable")
    if not isinstance(text, str) or len(text) > _LONGEST_NAME:
        return None
    if has_sorts or not text.isupper():
        text = _OF_SORT.sub("", text)
    return text.removeprefix("ModelValue_")


def doubtful_sort(item: Any) -> tuple[str, str] | None:
    """The name and the sort in `OUT_OF_SYNC`, which may as well be a name of its own."""
    text = tagged(item, "#unserializable")
    if not isinstance(text, str) or len(text) > _LONGEST_NAME or not text.isupper():
        return None
    found = _OF_SORT.search(text)
    return (text[: found.start()], found[0].removeprefix("_OF_")) if found else None


def is_model_value(item: Any, name: str) -> bool:
    """True if an item is a name, as it is or as a model value."""
    if item == name:
        return True
    text = tagged(item, "#unserializable")
    return isinstance(text, str) and name in text and name in (text, model_value(text))


def matching_name(name: str, names: Iterable[str]) -> str | None:
    """Find the matching name: exactly, or uniquely when case and underscores are ignored."""
    wanted = folded(name)
    alike = [other for other in names if folded(other) == wanted]
    if name in alike:
        return name
    return alike[0] if len(alike) == 1 else None


def named_by(item: Any, names: Collection[str], *, has_sorts: bool = False) -> str | None:
    """The one name for which a string or a model value stands."""
    if isinstance(item, str) and item in names:
        return item
    if (bare := model_value(item, has_sorts=has_sorts)) is None:
        return None
    return matching_name(tagged(item, "#unserializable"), names) or matching_name(bare, names)


class Members:
    """Reads the members of an enumeration or a `Literal`, and the truth values.

    A member goes by its name, by its value, or by either in another case. The name may be a model
    value, or the tag of a variant without payload. A flag is also `"R|W"` or `["R", "W"]`.
    """

    def __init__(self, members: Iterable[Value], aliases: Mapping[str, Value] = {}) -> None:
        """`aliases` are the names in TLA+. With them, the input is from a tool that has sorts."""
        self._has_sorts = bool(aliases)
        self._exact: dict[str, Value] = {}
        self._values: dict[Hashable, list[Value]] = {}
        self._lower: dict[str, list[Value]] = {}
        self._folded: dict[str, list[Value]] = {}
        self._folded_values: dict[str, list[Value]] = {}
        self._flag: Any = None
        for member in members:
            value = member.value if isinstance(member, Enum) else member
            self._values.setdefault(_comparable(value), []).append(member)
            if isinstance(value, str):
                self._folded_values.setdefault(folded(value), []).append(member)
            if isinstance(member, Enum | str):
                self._add_name(name_of(member) if isinstance(member, Enum) else member, member)
            if isinstance(member, Flag):
                self._flag = type(member)
                self._folded_values.setdefault("none", [self._flag(0)])
            for name, other in getattr(type(member), "__members__", {}).items():
                if other is member:
                    self._add_name(name, member)
        for name, member in aliases.items():
            self._add_name(name, member)

    def _add_name(self, name: str, member: Value) -> None:
        self._exact[name] = member
        self._lower.setdefault(name.lower(), []).append(member)
        self._folded.setdefault(folded(name), []).append(member)

    def readings(self, item: Any) -> list[Value]:
        """The member with exactly this name; else the one with this value, then similar names."""
        if found := self._spelled(item):
            return found
        name = item["tag"] if is_variant(item) and without_payload(item.get("value")) else item
        if isinstance(name, str) and (found := self._spelled(name)):
            return found
        if (bare := model_value(name, has_sorts=self._has_sorts)) is not None:
            return self._spelled(bare)
        return []

    def _spelled(self, item: Any) -> list[Value]:
        if isinstance(item, str) and item in self._exact:
            return [self._exact[item]]
        found: list[Value] = []
        with contextlib.suppress(RecursionError):  # No member has such a value.
            found = self._values.get(_comparable(item), [])
        if isinstance(item, str):
            alike = self._lower.get(item.lower()) or self._folded.get(folded(item), [])
            found = [*dict.fromkeys(found + alike)] or self._folded_values.get(folded(item), [])
        return found or (self._combinations(item) if self._flag else [])

    def _combinations(self, item: Any) -> list[Value]:
        if (bits := integer(item)) is not None:
            is_known = bits >= 0 and not bits & ~sum(bit.value for bit in self._flag)
            return [self._flag(bits)] if is_known else []
        names = item.split("|") if isinstance(item, str) and "|" in item else item
        names = () if names is None else names
        if not isinstance(names, _LISTS) or not all(isinstance(name, str) for name in names):
            return []
        parts = [self.readings(name) for name in names]
        if any(len(part) != 1 for part in parts):
            return []
        return [reduce(or_, (part[0] for part in parts), self._flag(0))]


@lru_cache(maxsize=256)
def members_in(cls: type[Enum]) -> Members:
    """The reader of an enumeration."""
    empty = [cls(0)] if issubclass(cls, Flag) else []
    return Members(dict.fromkeys([*cls.__members__.values(), *empty]))


def _comparable(value: Any) -> Hashable:
    """A key that is the same for a member's value and its JSON. True differs from 1."""
    if isinstance(value, str):
        return value
    if isinstance(value, bytes):
        return value.decode(errors="surrogateescape")
    if (number := integer(value)) is not None:
        return number
    if isinstance(value, _LISTS):
        return tuple(map(_comparable, value))
    if isinstance(value, Mapping):
        return frozenset(map(_comparable, value.items()))
    return type(value), repr(value)


# --- Nodes ---


def node_number(item: Any) -> int | None:
    """Reads a node's number, which is an integer or its digits."""
    return int(item) if isinstance(item, str) and _INTEGER.fullmatch(item) else integer(item)


def node(item: Any, nodes: Sequence[Node], first: int = 1) -> Node | None:
    """Reads a node's name, also as a model value, or its number counted from `first`.

    A number does not count if the nodes are of several sets, as `client1` and `server1` are.
    """
    if (number := node_number(item)) is not None:
        is_known = 0 <= number - first < len(nodes)
        return nodes[number - first] if is_known and are_of_one_set(nodes) else None
    return next((own for own in nodes if is_model_value(item, own.name)), None)


def are_of_one_set(nodes: Sequence[Node]) -> bool:
    """True if the names of some nodes differ only in their numbers."""
    return len({own.name.rstrip(string.digits) for own in nodes}) == 1


def nodes_in_order(names: Collection[Any], nodes: Sequence[Node]) -> dict[Any, Node]:
    """Map another system's numbered names to ordered nodes; empty if the numbering is ambiguous.

    They count from 1, or else from 0, or else in any steps if all nodes occur.
    """
    numbered = {}
    for name in names:
        if numbers := re.findall(
            r"(?:^-)?[0-9]{1,30}", model_value(str(name), has_sorts=True) or ""
        ):
            numbered[int(numbers[-1])] = name
    if len(numbered) != len(names):
        return {}
    for order in (range(1, len(nodes) + 1), range(len(nodes)), sorted(numbered)):
        if len(order) == len(nodes) and all(number in order for number in numbered):
            return {name: nodes[order.index(number)] for number, name in numbered.items()}
    return {}


# --- Options ---


def is_variant(item: Any) -> bool:
    """True for `{"tag": ..., "value": ...}`, or for the tag alone."""
    return type(item) is dict and "tag" in item and len(item) == 1 + ("value" in item)


def without_payload(item: Any) -> bool:
    """Return True if a variant's payload is empty, in any tool's notation.

    Quint has an empty tuple there, Apalache a unit of its own, itf-py null.
    """
    if isinstance(item, str):
        return item.endswith("_OF_UNIT")
    if isinstance(item, dict) and item.get("tag") == "UNIT":
        return set(item) <= {"tag", "value"}
    return item in (None, {}, [], (), {"#tup": []}, {"#tup": ()})


def is_none(item: Any) -> bool:
    """True for `null`, and for a variant with the tag `None` or `Nothing` and no payload."""
    if type(item) is not dict or item.get("tag") not in NONE_TAGS:
        return item is None
    return is_variant(item) and without_payload(item.get("value"))


def means_nothing(item: Any) -> bool:
    """True for `""` or a name such as `NoOne`. It may be None if it is no other value."""
    if is_variant(item) and without_payload(item.get("value")):
        item = item["tag"]
    words = _WORDS.findall(model_value(item, has_sorts=True) or "")
    if not words or words[-1].isdigit():
        return bool(item == "")
    return words[0].lower() in NEGATIONS or is_name_of_none(words[0])


def is_name_of_none(item: Any) -> bool:
    """True for a name that says "no value" and nothing more, as `Nil` does and `NotFound` not."""
    name = model_value(item["tag"] if is_variant(item) else item) or ""
    return folded(name) in NONE_SYNONYMS or any(map(NONE.fullmatch, (name, folded(name))))


def contents(item: Any) -> list[Any]:
    """The readings of an option's value: the item itself, or the `payloads` of the tag `Some`."""
    is_some = type(item) is dict and item.get("tag") in SOME_TAGS and "value" in item
    return payloads(item["value"]) if is_some else [item]


def payloads(payload: Any) -> list[Any]:
    """The readings of a single payload: Quorate puts a list around it, and Quint does not."""
    is_wrapped = isinstance(payload, list | tuple) and len(payload) == 1
    return [payload[0], payload] if is_wrapped else [payload]


# --- Collections ---


def row(item: Any) -> Sequence[Any] | None:
    """Reads the parts of a tuple: a list, or `#tup`."""
    parts = tagged(item, "#tup")
    return parts if isinstance(parts, _LISTS) else None


def elements(item: Any) -> Collection[Any] | None:
    """Reads a set, or a bag with repeats: a list, `#set` or `#tup`. Go writes null if empty."""
    if item is None or type(item) is list:
        return item or ()
    items = tagged(item, "#set")
    if items is not item:
        return items if isinstance(items, _LISTS) else None
    return item if isinstance(item, set | frozenset) else row(item)


def sequence(item: Any) -> Collection[Any] | None:
    """Reads a sequence: the `elements` in their order, or a map with the keys 1 to n."""
    if (items := elements(item)) is not None:
        return items
    if (pairs := entries(item)) is None:
        return None
    by_place = {node_number(key): part for key, part in pairs}
    places = range(1, len(pairs) + 1)
    return [by_place[place] for place in places] if by_place.keys() == set(places) else None


def is_unordered(item: Any) -> bool:
    """True for a set with several elements, whose order as a sequence is a guess."""
    is_set = isinstance(item, set | frozenset) or tagged(item, "#set") is not item
    return is_set and len(elements(item) or ()) > 1


def entries(item: Any) -> Pairs | None:
    """Reads a map, or a bag with its numbers of copies: an object, or `#map`."""
    pairs = tagged(item, "#map")
    if pairs is item:
        return list(item.items()) if isinstance(item, dict | Mapping) else None
    if not isinstance(pairs, _LISTS):
        return None
    for pair in pairs:
        if not isinstance(pair, _LISTS) or len(pair) != 2:
            return None
    return pairs


def listed_entries(item: Any) -> Pairs | None:
    """Reads a map from a list of its values, whose keys count from 1. Null is empty."""
    parts = () if item is None else row(item)
    return None if parts is None else list(enumerate(parts, 1))


def numberings(listed: Pairs) -> list[Pairs]:
    """The readings of `listed_entries` whose keys are integers: from 1, and from 0."""
    return [listed, [(key - 1, part) for key, part in listed]]


def ordered_entries(item: Any) -> Pairs | None:
    """Reads an `OrderedDict` from a list of pairs."""
    return entries({"#map": list(map(row, item))}) if isinstance(item, _LISTS) else None


def keys(name: Any) -> Sequence[Any]:
    """The readings of a key. An object has it as a string, with JSON or TLC's notation in it."""
    return _keys_in(name) if type(name) is str else (name,)


@lru_cache(maxsize=4096)
def _keys_in(text: str) -> Sequence[Any]:
    found: list[Any] = [text]
    if text != text.strip():
        return found
    with contextlib.suppress(ValueError, RecursionError):
        found.append(json.loads(text))
    if (printed := parsed(text, _MOST_NUMBERS_IN_KEY)) not in found:
        found.append(printed)
    return found


# --- Records ---


class _OnlyField(list[Any]):
    """A list that is taken for a record's only field. Doing so again might never end."""


class RecordForm:
    """Reads the fields of one class of records. A reading may lack some of them.

    A tuple of fixed length has no `name`. `exported` has the names of the fields in TLA+. With it,
    the input is from a tool that has sorts.
    """

    def __init__(
        self, name: str, fields: Iterable[Any], exported: Mapping[str, str] | None = None
    ) -> None:
        self.name = name
        self._has_sorts = exported is not None
        self.fields = dict.fromkeys(fields).keys()
        self._has_one_field = bool(name) and len(self.fields) == 1
        self._exported = {own: other for own, other in (exported or {}).items() if own != other}

    def readings(self, item: Any) -> list[Fields]:
        """The readings of an item that is known to be of this class."""
        if type(item) is dict and self.name:
            if item.keys() <= self.fields and "tag" not in item:
                return [item]
            if item.get("tag") == self.name and is_variant(item) and "tag" not in self.fields:
                return self.named(item)
        found = self.named(item) + self.unnamed(item)
        is_new = self._has_one_field and type(item) is not _OnlyField
        if is_new and (parts := row(item)) is not None:
            found.append(dict.fromkeys(self.fields, _OnlyField(parts)))
        return found

    def untyped_readings(self, item: Any) -> list[Fields]:
        """The readings where no type can choose. An item then stands for one record of a class."""
        return [] if isinstance(item, str) else self.named(item)[:1] + self.unnamed(item)

    def unnamed(self, item: Any) -> list[Fields]:
        """Reads an object with the fields in any case, or a list of them in order."""
        if not self.fields and without_payload(item):
            return [{}]
        if self._has_one_field and type(item) is _OnlyField:
            return []
        if (parts := row(item)) is not None:
            is_whole = len(parts) == len(self.fields)
            return [dict(zip(self.fields, parts, strict=True))] if is_whole else []
        given, others = self.split(item)
        return [given] if given is not None and not others else []

    def named(self, item: Any) -> list[Fields]:
        """Reads a variant, the name alone, a list that begins with it, or an object that has it."""
        if is_variant(item) and self.is_name(item["tag"]):
            return self._payload(item["value"]) if "value" in item else [{}]
        if self.is_name(item):
            return [{}, *self._payload([])] if self._has_one_field else [{}]
        if parts := row(item):
            first, *rest = parts
            is_whole = len(rest) == len(self.fields) and self.is_name(first)
            return self._payload(rest) if is_whole else []
        given, others = self.split(item)
        is_named = others and all(map(self.is_name, others.values()))
        return [given] if given is not None and is_named else []

    def is_name(self, item: Any) -> bool:
        """True if an item is the name of the class."""
        if not self.name or item == self.name:
            return bool(self.name)
        return named_by(item, (self.name,), has_sorts=self._has_sorts) is not None

    def _payload(self, payload: Any) -> list[Fields]:
        """The fields by name or in order, the value of the only one, or nothing."""
        if type(payload) is dict and payload.keys() == self.fields:
            return [payload]
        found = self.unnamed(payload)
        if self._has_one_field:
            return [*found, dict.fromkeys(self.fields, payload)]
        return found or ([{}] if without_payload(payload) else [])

    def split(self, item: Any) -> tuple[Fields | None, Fields]:
        """The fields in an object, and its other entries. None if the item is no object."""
        if not self.name or not isinstance(item, dict | Mapping):
            return None, {}
        if not self._exported and item.keys() <= self.fields:
            return item, {}
        others = dict(item)
        given = {}
        for name in self.fields:
            key = self._exported.get(name)
            if key not in others or key is None:
                free = (key for key in others if isinstance(key, str) and key not in self.fields)
                key = name if name in others else matching_name(name, free)
            if key is not None:
                given[name] = others.pop(key)
        return given, others


@lru_cache(maxsize=1024)
def record_form(name: str, fields: tuple[str, ...]) -> RecordForm:
    """The form of a class, for a reader that meets it again and again."""
    return RecordForm(name, fields)


def variants(item: Any, forms: Sequence[RecordForm]) -> Iterator[list[tuple[RecordForm, Fields]]]:
    """The readings of a union of records, in groups. The first group in which one fits counts.

    A record is told by its name, else by having exactly these fields, else by being the only one
    that has more. A record with a wrong value in it is not a part of another.
    """
    if is_variant(item) and (own := [form for form in forms if form.name == item["tag"]]):
        forms = own
    elif type(item) is dict and (own := [form for form in forms if form.fields == item.keys()]):
        yield [(form, item) for form in own]
    named = [(form, given) for form in forms for given in form.named(item)]
    yield named
    unnamed = [(form, given) for form in forms for given in form.unnamed(item)]
    whole = [(form, given) for form, given in unnamed if len(given) == len(form.fields)]
    yield whole if whole or named else unnamed
