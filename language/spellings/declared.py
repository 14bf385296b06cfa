"""Reads plain data by an annotation and the table of spellings, as objects for a spec's actions."""

from __future__ import annotations

import contextlib
from collections import Counter, OrderedDict
from collections.abc import Mapping, Sequence
from enum import Enum, IntEnum
from functools import partial
from typing import Any

from ..collections.collections import Bag, Set
from ..cpython.declared_types import (
    DeclaredCollection,
    DeclaredEnum,
    DeclaredInt,
    DeclaredMap,
    DeclaredRecord,
    DeclaredType,
    DeclaredUnion,
)
from ..values.core import Node
from . import table
from .ambiguities import Ambiguities, Likeness, likeness
from .matching import Matcher


class Unfit(Exception):
    """An item is no value of a type."""


class _Leniency(IntEnum):
    NONE = 0
    MISSING_FIELDS = 1
    OTHER_FIELDS = 2


class DeclaredReader(Matcher):
    """Reads the values of one history. A node stands for its name, or for any one other value."""

    keeps_order = False

    def __init__(self) -> None:
        self.aliases: dict[Node, Any] = {}
        """The item for which each node stands, once it is in use."""
        super().__init__(Ambiguities(Unfit, self.aliases))
        self._known: dict[DeclaredType, Any] = {}
        self._leniency = _Leniency.NONE
        self._is_argument = False

    def is_member(self, item: Any, member: Enum) -> bool:
        """A recorder writes a member's name, and that of a flag without members is None."""
        return (item is None and member.name is None) or super().is_member(item, member)

    def is_node(self, item: Any, node: Node) -> bool:
        """See `Matcher`."""
        if self.aliases.get(node, node.name) == node.name:
            return table.is_model_value(item, node.name)
        return not isinstance(item, bool) and self.aliases[node] == _as_alias(item)

    def order_aliases(self, nodes: Sequence[Node], found: Mapping[Node, Any]) -> None:
        """Give ordered nodes, by number, to the aliases that a first pass has `found`."""
        names = [found[node] for node in nodes if node in found]
        if all(found[node] == node.name for node in nodes if node in found):
            return
        is_uniform = len(set(map(type, nodes))) == 1
        are_plain = all(isinstance(name, int | str) for name in names)
        order = table.nodes_in_order(names, nodes) if is_uniform and are_plain else {}
        if order and all(order[self.aliases[x]] == x for x in nodes if x in self.aliases):
            self.aliases.update({node: name for name, node in order.items()})
        else:
            self.ambiguities.note(
                names, f"as the first ordered {nodes[0].sort.name}, in this order"
            )

    def read(self, item: Any, kind: DeclaredType, where: str, *, is_argument: bool = False) -> Any:
        """The object for an item. Raises Unfit, which has a message if the type is not the reason.

        In an argument, if nothing else fits, a record may lack fields, which are null then, or have
        others.
        """
        self._where = where
        self._is_argument = is_argument
        for leniency in _Leniency if is_argument else [_Leniency.NONE]:
            self._leniency = leniency
            try:
                return self.ambiguities.attempt(item, [kind], partial(self._value, item))
            except Unfit as error:
                if error.args:
                    raise
        raise Unfit

    def _value(self, item: Any, kind: DeclaredType) -> Any:
        found = item
        match kind:
            case DeclaredInt():
                found = table.integer(item)
            case DeclaredEnum() if not kind.has(item):
                return (
                    self._node(item, kind.members)
                    if is_of_nodes(kind)
                    else self._member(item, kind)
                )
            case DeclaredUnion():
                return self._union(item, kind)
            case DeclaredRecord():
                found = self._record(item, kind)
            case DeclaredCollection():
                found = self._collection(item, kind)
            case DeclaredMap():
                found = self._map(item, kind)
        if not kind.has(found):
            raise Unfit
        return found

    def _member(self, item: Any, kind: DeclaredEnum) -> Any:
        if kind not in self._known:
            self._known[kind] = table.Members(kind.members)
        if not (readings := self._known[kind].readings(item)):
            raise Unfit
        return self.ambiguities.first(item, readings, self._where)

    def _node(self, item: Any, nodes: Sequence[Node]) -> Node:
        alias = _as_alias(item)
        if (name := table.model_value(item)) in [node.name for node in nodes]:
            alias = name
        own = [node for node in nodes if self.aliases.get(node, node.name) == alias]
        if item is None or isinstance(item, bool) or item != item:
            raise Unfit
        if not (own or isinstance(alias, int | float | str) or self._leniency is max(_Leniency)):
            raise Unfit
        for node in own or [node for node in nodes if node not in self.aliases]:
            self.aliases[node] = alias
            return node
        raise Unfit

    def _union(self, item: Any, kind: DeclaredUnion) -> Any:
        if not kind.has(None):
            return self._variant(item, kind.variants)
        variants = [x for x in kind.variants if getattr(x, "members", None) != (None,)]
        if item is None or (table.is_none(item) and not kind.has(item)):
            return None
        read = partial(self._variant, variants=variants)
        if type(item) is dict and kind.has(item):  # It is a dict, whatever its keys.
            with contextlib.suppress(Unfit):
                return self.ambiguities.attempt(item, [item], read)
        names = [x.cls.__name__ for x in variants if isinstance(x, DeclaredRecord)]
        found = self.ambiguities.option(item, read, self._where, names=names)
        if isinstance(found, Node) and table.means_nothing(item):
            self.ambiguities.note(item, "as the name of a node, but may be None", self._where)
        return found

    def _variant(self, item: Any, variants: Sequence[DeclaredType]) -> Any:
        """An argument is of the first variant by `_rank`, and an answer of the most alike."""
        if len(variants) == 1:
            return self._value(item, variants[0])
        ordered = sorted(variants, key=partial(_rank, item))
        found = self.ambiguities.fitting(item, ordered, partial(self._value, item))
        sure = [x for x in found if not isinstance(x.value, Node) or x.value.name == item]
        if self._is_argument:
            sure.sort(key=lambda reading: likeness(item, reading.value) is Likeness.FOREIGN)
        else:
            sure.sort(key=lambda reading: likeness(item, reading.value))
        return self.ambiguities.take(item, sure or found, self._where)

    def _record(self, item: Any, kind: DeclaredRecord) -> Any:
        if kind not in self._known:
            name = "" if kind.cls is tuple else kind.cls.__name__
            self._known[kind] = table.RecordForm(name, kind.fields)
        form: table.RecordForm = self._known[kind]

        def read(given: table.Fields) -> Any:
            if len(given) < len(kind.fields) and self._leniency < _Leniency.MISSING_FIELDS:
                raise Unfit
            parts = (self._value(given.get(name), inner) for name, inner in kind.fields.items())
            return kind.made(tuple(parts))

        if readings := form.readings(item):
            return self.ambiguities.choose(item, readings, read, self._where)
        if self._leniency < _Leniency.OTHER_FIELDS or not isinstance(item, dict):
            raise Unfit
        others = ", ".join(str(key) for key in item if key not in kind.fields)
        if others:
            self.ambiguities.note(kind.cls.__name__, f"without {others}", self._where)
        return read(item)

    def _collection(self, item: Any, kind: DeclaredCollection) -> Any:
        if kind.cls is Bag:
            return self._bag(item, kind)
        is_sequence = kind.cls not in (Set, set, frozenset)
        items = table.sequence(item) if is_sequence else table.elements(item)
        if items is None:
            raise Unfit
        if is_sequence and table.is_unordered(item):
            self.ambiguities.note(item, "as a sequence in this order", self._where)
        return kind.cls(tuple(self._value(part, kind.element) for part in items))

    def _bag(self, item: Any, kind: DeclaredCollection) -> Bag[Any]:
        if (items := table.elements(item)) is not None:
            counts = [(self._value(part, kind.element), 1) for part in items]
        elif (pairs := table.entries(item)) is not None:
            copies = DeclaredInt(0, kind.copies)
            counts = [(self._key(key, kind.element), self._value(n, copies)) for key, n in pairs]
        else:
            raise Unfit
        bag: Bag[Any] = Bag()
        bag._items = dict(Counter(element for element, count in counts for _ in range(count)))
        return bag

    def _map(self, item: Any, kind: DeclaredMap) -> Any:
        def read(pairs: table.Pairs) -> Any:
            entries: dict[Any, Any] = {}
            for name, part in pairs:
                key = self._key(name, kind.key)
                self.ambiguities.put(entries, key, self._value(part, kind.value), self._where)
            return entries

        if kind.cls is OrderedDict and (pairs := table.ordered_entries(item)) is not None:
            return OrderedDict(read(pairs))
        if (pairs := table.entries(item)) is not None:
            return read(pairs)
        if (pairs := table.listed_entries(item)) is None:
            raise Unfit
        if is_of_nodes(kind.key) and len(pairs) == kind.key.count:
            nodes = zip(kind.key.values(), pairs, strict=True)
            return {node: self._value(part, kind.value) for node, (_, part) in nodes}
        if pairs and not isinstance(kind.key, DeclaredInt):
            raise Unfit
        return self.ambiguities.choose(item, table.numberings(pairs), read, self._where)

    def _key(self, name: Any, kind: DeclaredType) -> Any:
        """A key that is known as a node's number is not a new name."""
        known = self.aliases.values()
        readings = sorted(table.keys(name), key=lambda key: key is name or key not in known)
        if len(readings) == 1:
            return self._value(name, kind)
        found = self.ambiguities.fitting(name, readings, partial(self._value, kind=kind))
        if isinstance(kind, DeclaredUnion):
            keys = [x.value for x in found if not isinstance(x.value, Node | None)]
            self.ambiguities.note_keys(name, keys, self._where)
        return self.ambiguities.keep(found[0])


def is_of_nodes(kind: DeclaredType) -> bool:
    """True for the type of a node."""
    return isinstance(kind, DeclaredEnum) and all(isinstance(x, Node) for x in kind.members)


def _rank(item: Any, kind: DeclaredType) -> tuple[bool, bool, int]:
    """A variant that has an item as it is comes first, or the record with most of its fields.

    Nodes are last, as they take any item.
    """
    fields = kind.fields if isinstance(kind, DeclaredRecord) and type(item) is dict else ()
    return not kind.has(item), is_of_nodes(kind), -sum(name in item for name in fields)


def _as_alias(item: Any) -> Any:
    number = table.integer(item)
    return table.tagged(item, "#unserializable") if number is None else number
