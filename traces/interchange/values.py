"""Decodes values from other tools, guided by the types of the spec.

Beyond the table of spellings, it knows the names of an export, and takes any name for a node,
which then is that node's throughout. Keys missing from a map get None or an empty collection.
"""

from __future__ import annotations

import contextlib
import re
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from functools import partial
from typing import Any

from quorate.language.ir import types
from quorate.language.ir.nodes import SpecIR
from quorate.language.spellings import table
from quorate.language.spellings.table import folded
from quorate.language.tla_export.vocabulary import TlaNotation
from quorate.language.values.core import FrozenBag, FrozenMap, Node, Value, order_key
from quorate.language.values.domains import values_of
from quorate.language.values.frozen_dicts import CLASSES
from quorate.language.values.tuples import Row
from quorate.language.values.universe import Universe

from ..formatting import show
from ..itf.values import Json, fail, few
from ..trace import TraceError
from .typed import Keyed, TypedReader


class ForeignValueReader(TypedReader):
    """Reads the values of one trace. Names of nodes mean the same in all of it."""

    def __init__(self, ir: SpecIR, universe: Universe) -> None:
        self.renamed: dict[str, dict[str, Node]] = {sort.name: {} for sort in ir.sorts}
        """Names of another tool, by sort, and the nodes that they stand for."""
        super().__init__(universe, *self.renamed.values())
        self._words = TlaNotation(ir)
        self._ir = ir
        self._collecting = False  # names of nodes, whatever their order

    def order_nodes(self, states: Iterable[Mapping[str, Json]]) -> None:
        """Match the names of ordered nodes before decoding; this needs all names at once."""
        ordered = [sort.name for sort in self._ir.sorts if sort.ordered]
        if not ordered:
            return
        scout = ForeignValueReader(self._ir, self.universe)
        scout._collecting = True
        for state in states:
            for variable in self._ir.variables:
                if (name := self.variable(variable.name, state)) is not None:
                    with contextlib.suppress(TraceError):  # raised when the state is read
                        scout.value(state[name], variable.type, "")
        for sort in ordered:
            nodes = table.nodes_in_order(scout.renamed[sort], self.universe.nodes[sort])
            self.renamed[sort].update(nodes)

    def variable(self, name: str, given: Collection[str]) -> str | None:
        """Find a variable's key in a state: its exported name, or a variant of the spec's name."""
        exported = self._words.variables
        if all(one in given for one in exported.values()):
            return exported[name]
        return qualified(name, given)

    # --- The conventions of other tools ---

    def _preferred(self, readings: Sequence[Any]) -> Sequence[Any]:
        """They write no members by value and no list around a payload, and they print keys."""
        return readings[::-1]

    def _aliases(self, kind: types.EnumType) -> Mapping[str, Value]:
        return {self._words.text(x): self.universe.member(kind.name, x) for x in kind.members}

    def _exported(self, kind: types.RecordType) -> Mapping[str, str]:
        return {name: self._words.field(kind, name) for name, _ in kind.fields}

    def _repeated(self, key: Value, earlier: Value, value: Value, where: str) -> None:
        raise TraceError(f"{where}: {show(key)} occurs twice")

    def _node(self, item: Json, sort: types.NodeSort, where: str) -> Node:
        nodes = self.universe.nodes[sort.name]
        name = table.tagged(item, "#unserializable")
        if not isinstance(name, str):
            if table.integer(item) is None:
                raise fail(where, "the name or the number of a node", item)
            name = str(table.integer(item))
        known = self.renamed[sort.name]
        if name in known:
            return known[name]
        free = {node.name: node for node in nodes if node not in known.values()}
        number = re.search(r"[0-9]{1,30}", name)
        alike = [node for node in free.values() if number and node.index + 1 == int(number[0])]
        if name in free:
            known[name] = free[name]
        elif sort.ordered and not self._collecting and not (alike and name.isdigit()):
            raise fail(where, f"one of {', '.join(node.name for node in nodes)}", name)
        elif alike or free:
            known[name] = [*alike, *free.values()][0]
        else:
            raise TraceError(
                f"{where}: {name!r} is one node too many, since the instance has "
                f"{sort.name}={sort.size}; raise that with --set {sort.name}=N"
            )
        return known[name]

    def _option(self, item: Json, inner: types.Type, where: str) -> Value:
        """A name such as `NoOne` is None, although any name could be a node's."""
        if table.is_none(item):
            return None
        if item == "" and isinstance(inner, types.NodeType):
            self.ambiguities.note(item, "as the name of a node, but may be None", where)
        elif table.means_nothing(item) and item != "" and not self._is_name(item, inner):
            self._note_none(item, inner, where)
            return None
        return super()._option(item, inner, where)

    def _note_none(self, item: Json, inner: types.Type, where: str) -> None:
        """TLA+ has no null, so a name that only says so is no guess, unless it may be data."""
        members = self._members(inner).readings(item) if isinstance(inner, types.EnumType) else []
        may_be_text = types.is_string(inner) and item not in table.NONE_TAGS
        if may_be_text or not table.is_name_of_none(item):
            self.ambiguities.note(item, "as None, but may be a value that the spec lacks", where)
        else:
            self.ambiguities.first(item, [None, *members], where)

    def _member(self, item: Json, kind: types.EnumType, where: str) -> Value:
        member = super()._member(item, kind, where)
        self._note_sorts(item, self._members(kind).readings, kind.name, where)
        return member

    def _note_sorts(self, item: Json, read: Callable[[str], Any], sort: str, where: str) -> None:
        """Note a name in capitals that has lost an end such as `_OF_SYNC`, unless that is its sort.

        The name is the item itself, or is directly in it, as a tag is.
        """
        parts = table.row(item) or (item.values() if isinstance(item, dict) else [item])
        for part in parts:
            if (split := table.doubtful_sort(part)) and folded(split[1]) != folded(sort):
                name = split[0]
                if read(name) and read(name) == read(part):
                    rival = "a name that the spec lacks"
                    self.ambiguities.note(part, f"as {name}, but may be {rival}", where)

    def _is_name(self, item: Json, kind: types.Type) -> bool:
        """Return True if a null-like name denotes a real value, such as a vote `No` or a `NoOp`."""
        match kind:
            case types.EnumType(_, members):
                names = set(members)
            case types.NodeType(sort):
                names = {node.name for node in self.universe.nodes[sort.name]}
            case types.RecordType(name):
                names = {name}
            case types.UnionType(variants):
                names = {variant.name for variant in variants}
            case _:
                return False
        given = item["tag"] if table.is_variant(item) else item
        if given in table.NONE_TAGS:
            return given in names
        return table.named_by(given, names, has_sorts=True) is not None

    def _record(self, item: Json, kind: types.RecordType, where: str) -> Value:
        record = super()._record(self._without_extras(item, [kind], where), kind, where)
        self._note_record_sorts(item, [kind], where)
        return record

    def _variant(self, item: Json, variants: Sequence[types.RecordType], where: str) -> Value:
        record = super()._variant(self._without_extras(item, variants, where), variants, where)
        self._note_record_sorts(item, variants, where)
        return record

    def _note_record_sorts(self, item: Json, kinds: Sequence[types.RecordType], where: str) -> None:
        read = partial(table.named_by, names=[kind.name for kind in kinds], has_sorts=True)
        self._note_sorts(item, read, "", where)

    def _without_extras(self, item: Json, kinds: Sequence[types.RecordType], where: str) -> Json:
        """A variant may have more fields than the spec's record, as a state has more variables."""
        if not table.is_variant(item):
            return item
        tag = table.named_by(item["tag"], [kind.name for kind in kinds], has_sorts=True)
        for form in (self._form(kind) for kind in kinds if kind.name == tag):
            given, others = form.split(item.get("value"))
            if others and len(given or ()) == len(form.fields):
                if not table.without_payload(others):
                    self.ambiguities.note(item["tag"], f"without {', '.join(others)}", where)
                return {"tag": item["tag"], "value": given}
        return item

    def _map(self, item: Json, kind: Keyed, where: str) -> Value:
        if isinstance(kind, types.DictType) and isinstance(item, dict) and "held" in item:
            return self._record(item, kind, where)  # An export has the encoding of a dict.
        return super()._map(item, kind, where)

    def _collection(self, item: Json, kind: types.Collection, where: str) -> Value:
        """TLC writes a bag of the numbers or nodes 1 to n as the list of their copies."""
        as_elements = super()._collection
        if not isinstance(kind, types.BagType) or not isinstance(item, list):
            return as_elements(item, kind, where)

        def read(is_counts: bool) -> Value:
            if is_counts:
                return self._counted(item, table.listed_entries(item), kind, where)
            return as_elements(item, kind, where)

        return self.ambiguities.choose(item, [True, False], read, where)

    # --- Values ---

    def _made_record(self, kind: types.RecordType, fields: dict[str, Value], where: str) -> Value:
        if missing := [name for name, _ in kind.fields if name not in fields]:
            raise TraceError(f"{where}: {kind.name} lacks the field {missing[0]}")
        return (Row if types.is_tuple(kind) else self.universe.maker(kind.name))(*fields.values())

    def _made_map(self, kind: Keyed, entries: dict[Value, Value], where: str) -> Value:
        if isinstance(kind, types.DictType):
            return CLASSES[kind.name].of(few(entries, kind.capacity, where))
        missing = [one for one in values_of(kind.key, self.universe) if one not in entries]
        if missing:
            try:
                entries |= dict.fromkeys(missing, self._nothing(kind.value))
            except TypeError:
                raise TraceError(f"{where}: no value for {show(missing[0])}") from None
        return _map(entries)

    def _nothing(self, kind: types.Type) -> Value:
        """Return the default for a key missing from a partial map, or raise TypeError."""
        match kind:
            case types.OptionType():
                return None
            case types.SetType():
                return frozenset()
            case types.SeqType():
                return ()
            case types.BagType():
                return FrozenBag(())
            case types.MapType(key, value):
                return _map(dict.fromkeys(values_of(key, self.universe), self._nothing(value)))
        raise TypeError(kind)

    def _made_collection(self, kind: types.Collection, items: Collection[Value], where: str) -> Any:
        if not isinstance(kind, types.BagType):
            made = frozenset(items) if isinstance(kind, types.SetType) else tuple(items)
            return few(made, kind.capacity, where)
        counts = Counter(items)
        if (most := max(counts.values(), default=0)) > kind.copies:
            raise fail(where, f"at most {kind.copies} copies", most)
        return FrozenBag(few(counts, kind.capacity, where))


def qualified(name: str, names: Iterable[str]) -> str | None:
    """Find the name of Quint that ends in this one, such as `main::A::n` for `a_n` or `n`.

    Of several, it is the one with the fewest modules before that end.
    """
    found: dict[tuple[int, bool], list[str]] = {}
    for one in names:
        parts = one.split("::")
        for at in range(len(parts)):
            if folded("".join(parts[at:])) == folded(name):
                found.setdefault((at, parts[-1] != name), []).append(one)
    alike = found[min(found)] if found else []
    return alike[0] if len(alike) == 1 else None


def _map(entries: Mapping[Value, Value]) -> Value:
    return FrozenMap(sorted(entries.items(), key=lambda entry: order_key(entry[0])))
