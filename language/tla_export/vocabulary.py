"""The TLA+ notation and names for a spec's values.

| type | in TLA+ |
| --- | --- |
| bool, int | as is |
| enumeration | a string, the member's name |
| node | a model value of the sort's constant; a number from 1 where nodes have an order |
| option | the model value `None`, or the inner value |
| record | a record; in unions, and without fields, with a field more that has its name |
| set, sequence | as is; sequences begin at 1 |
| map | a function |
| bag | a bag of the module `Bags`: a function from elements to copies |

TLC refuses to compare, say, a number with a string. So where two records of a union have fields of
the same names and of types that do not compare, those of the second have other names.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial, reduce
from typing import TypeVar

from ..ir.nodes import SpecIR
from ..ir.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeSort,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    is_tuple,
)
from ..ir.walk import types_of
from .library import NAMES
from .names import KEYWORDS, TlaIdentifiers, distinct, free
from .terms import FieldAccess, InfixOp, SetOrTuple, Term, TlaApply, TlaCall, TlaName, TlaRecord

NONE = TlaName("None")
T = TypeVar("T")


class TlaNotation:
    """The names of one module.

    Records look as they do in the spec `within`, which is that of a module with an instance of this
    one. `used` are the operators of the library that it needs, `definitions` the sets that it
    names, `has_order` the sorts whose nodes are taken in some order, though they are
    interchangeable, `beyond` the numbers that TLC cannot read.
    """

    def __init__(self, spec: SpecIR, within: SpecIR | None = None) -> None:
        self.names = TlaIdentifiers()
        self.names.defined.update(NAMES)
        self.used: set[str] = set()
        self.has_order: set[str] = set()
        self.beyond: set[int] = set()
        self.definitions: list[tuple[str, Term]] = []
        self._sets: dict[object, str] = {}
        kinds = set(types_of(within or spec))
        own = kinds if within is None else types_of(spec)
        self.has_none = any(isinstance(kind, OptionType) for kind in own)
        if self.has_none:
            self.names.define(NONE.text)
        self.sorts = {sort.name: self.names.define(sort.name) for sort in spec.sorts}
        self.variables = {v.name: self.names.define(v.name) for v in spec.variables}
        self.types = {v.name: v.type for v in spec.variables}
        records = {kind.name for kind in kinds if isinstance(kind, RecordType)}
        unions = {kind for kind in kinds if isinstance(kind, UnionType)}
        members = {name for kind in kinds if isinstance(kind, EnumType) for name in kind.members}
        printable = (name for name in members | records if name.isascii() and name.isprintable())
        plain = {name: name for name in printable if not {*name} & {*'"\\@`'}}
        self._texts = plain | distinct(sorted({*members, *records} - set(plain)), plain)
        enums = {kind.name for kind in kinds if isinstance(kind, EnumType)}
        named = {*enums, *records, *self.sorts}
        self.names.expect({*named, *(f"{name}_position" for name in named)})
        self._variants = {variant.name for union in unions for variant in union.variants}
        shapes = (kind for kind in kinds if isinstance(kind, RecordType))
        self._fields = {_key(k): distinct([name for name, _ in k.fields], KEYWORDS) for k in shapes}
        taken = {field for fields in self._fields.values() for field in fields.values()}
        self.tag = free("type", taken)
        for union in sorted(unions, key=lambda union: [_key(v) for v in union.variants]):
            self._keep_apart(union, taken | {self.tag})

    def library(self, name: str, *arguments: Term) -> Term:
        """An operator of the library, applied."""
        self.used.add(name)
        return TlaCall(name, arguments)

    def set_named(self, wanted: str, elements: Term, of: Type | NodeSort) -> TlaName:
        """The module's definition of a set or an order of values, made where there is none yet."""
        if (wanted, of) not in self._sets:
            self._sets[wanted, of] = self.names.define(wanted)
            self.definitions.append((self._sets[wanted, of], elements))
        return TlaName(self._sets[wanted, of])

    def text(self, name: str) -> str:
        """The string for a member of an enumeration, or for the name of a record."""
        return self._texts[name]

    def literal(self, name: str) -> TlaName:
        """That string as a term."""
        return TlaName(f'"{self.text(name)}"')

    def field(self, kind: RecordType, name: str) -> str:
        """The TLA+ name of a record's field."""
        return self._fields[_key(kind)][name]

    def part(self, kind: RecordType, whole: Term, name: str) -> Term:
        """A field of a record, or an item of a tuple."""
        if is_tuple(kind):
            return TlaApply(whole, TlaName(str(int(name[1:]) + 1)))
        return FieldAccess(whole, self.field(kind, name))

    def record(self, kind: RecordType, values: Iterable[Term]) -> Term:
        """The record that has these values."""
        if is_tuple(kind):
            return SetOrTuple("<<", tuple(values), ">>")
        return TlaRecord(self.tagged(kind, values, self.literal(kind.name)))

    def records(self, kind: RecordType, sets: Iterable[Term]) -> Term:
        """The set of the records whose fields are in these sets."""
        if is_tuple(kind):
            return _product(list(sets))
        tags = SetOrTuple("{", (self.literal(kind.name),), "}")
        return TlaRecord(self.tagged(kind, sets, tags), " :")

    def tagged(self, kind: RecordType, parts: Iterable[T], name: T) -> tuple[tuple[str, T], ...]:
        """The fields of a record with something for each, and for its name where that is one."""
        fields = zip(self._fields[_key(kind)].values(), parts, strict=True)
        tag = ((self.tag, name),) if kind.name in self._variants or not kind.fields else ()
        return (*tag, *fields)

    def _keep_apart(self, union: UnionType, taken: set[str]) -> None:
        """Rename fields by which TLC could not compare two records of a union."""
        for position, later in enumerate(union.variants):
            for earlier in union.variants[:position]:
                ours = self._fields[_key(later)]
                theirs = self._fields[_key(earlier)]
                if set(ours.values()) != set(theirs.values()):
                    continue
                kinds = {theirs[field]: inner for field, inner in earlier.fields}
                for field, inner in later.fields:
                    if not _compare(inner, kinds[ours[field]]):
                        ours[field] = free(f"{ours[field]}_{later.name}", taken)


def _key(kind: RecordType) -> tuple[str, ...]:
    """Identify a record: the ends of a chain of refinements may use one name for two."""
    return kind.name, *(field for field, _ in kind.fields)


def _product(sets: list[Term]) -> Term:
    """The tuples whose items are in these sets. An inner product has a name, so it stays nested."""
    if len(sets) < 2:
        places = InfixOp("..", TlaName("1"), TlaName(str(len(sets))))
        items = sets[0] if sets else TlaName("BOOLEAN")
        return SetOrTuple("[", (InfixOp("->", places, items),), "]")
    return reduce(partial(InfixOp, "\\X"), sets)


def _compare(one: Type, other: Type) -> bool:
    """True if TLC can compare values of the two types."""
    match one, other:
        case (NodeType(sort), _) | (_, NodeType(sort)) if not sort.ordered:
            return True
        case (OptionType(inner), _):
            return _compare(inner, other)
        case (_, OptionType(inner)):
            return _compare(one, inner)
        case (SetType(inner), SetType(another)) | (SeqType(inner), SeqType(another)):
            return _compare(inner, another)
        case (MapType(key, inner), MapType(same, another)):
            return key == same and _compare(inner, another)
    return one == other or any(
        isinstance(one, family) and isinstance(other, family)
        for family in (BoolType, EnumType, IntType | NodeType, UnionType, BagType)
    )
