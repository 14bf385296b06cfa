"""Values of which nothing is known but their type, and all the values that a type has."""

from __future__ import annotations

import itertools
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import Any

import z3

from quorate.language.ir import types
from quorate.language.ir.capacity import is_wide

from .. import bits
from ..bits import Bit
from ..operators import as_bit
from .generalizing import OrderedIntType
from .integers import term_of
from .logic import FirstOrderSignature, forall
from .values import (
    KnownInt,
    LogicMap,
    LogicOption,
    LogicRecord,
    LogicSet,
    LogicUnion,
    MaybeOrdinal,
    Meaning,
    NotFirstOrder,
    OrdinalValue,
    ParamOffset,
    QuantifiedValues,
    SortElement,
    UnboundedInt,
    UnorderedSequence,
    as_tuple,
    describe,
)

_Columns = tuple[z3.ExprRef, ...]
"""The arguments of a relation or function."""

MOST = 9
"""The largest number, counted from the least value, that an ordered type has a name for."""


class FreshSymbolFactory(ABC):
    """Values by type: unknowns, the forms they have, all values.

    `extents` has the values of each ordered parameter, over all declared types; `least` the
    smallest sizes that the spec declares.
    """

    def __init__(
        self,
        logic: FirstOrderSignature,
        extents: Mapping[str, OrderedIntType],
        least: Mapping[str, int] | None = None,
    ) -> None:
        self.logic = logic
        self.extents = extents
        self.least = least or {}

    # --- Ordered values ---

    def within(self, kind: OrderedIntType, term: z3.ExprRef, *, exactly: bool = False) -> Bit:
        """The formula that a point is in its type. The upper bound applies only if `exactly`.

        Raises NotFirstOrder where exactly that cannot be said.
        """
        extent = self.extents[kind.parameter]
        name = kind.parameter
        parts: list[Bit] = []
        if kind.low > extent.low:
            there, least = self.numbered(name, kind.low)
            parts += [there, bits.negation(self.logic.less(name, term, least.term))]
        if kind.above == extent.above - 1:
            parts.append(self.logic.less(name, term, self.logic.largest(name)))
        elif exactly and kind.above < extent.above:
            raise NotFirstOrder(f"values of {name} that end before others do")
        return bits.every(parts)

    def point(self, value: Meaning, kind: OrderedIntType) -> OrdinalValue:
        """A value of an ordered type as a point."""
        match value:
            case KnownInt(number):
                return self.certain(kind.parameter, number)
            case ParamOffset(parameter, above) if parameter == kind.parameter:
                if above == self.extents[parameter].above:
                    return OrdinalValue(parameter, self.logic.largest(parameter))
            case OrdinalValue(parameter, _, 0) if parameter == kind.parameter:
                return value
        raise NotFirstOrder(f"a number that is not known to be one of {kind.parameter}")

    def certain(self, parameter: str, value: int) -> OrdinalValue:
        """A number as a point of a parameter that has it in every size."""
        there, point = self.numbered(parameter, value)
        if there is not True:
            raise NotFirstOrder(f"{value}, which {parameter} has in some sizes only")
        return point

    def numbered(self, parameter: str, value: int) -> tuple[Bit, OrdinalValue]:
        """The condition that a number is a value of a parameter, and the corresponding point."""
        low = self.extents[parameter].low
        if value - low > MOST:
            raise NotFirstOrder(f"{value} among the values of {parameter}")
        there = low <= value and self.logic.there(parameter, value)
        return there, OrdinalValue(parameter, self.logic.number(parameter, low, max(low, value)))

    @abstractmethod
    def chosen(self, condition: Bit, then: Meaning, otherwise: Meaning) -> Meaning:
        """`then` where the condition holds, else `otherwise`."""

    # --- Unknowns ---

    def unknown(self, kind: Any, name: str, columns: _Columns = ()) -> Meaning:
        """A value of a type that depends on `columns`, and of which nothing is known."""
        match kind:
            case types.BoolType():
                return self._symbol(name, columns, z3.BoolSort())
            case types.NodeType(sort):
                term = self._symbol(name, columns, self.logic.sort(sort.name))
                return SortElement(sort.name, term)
            case types.EnumType():
                sort = self.logic.members(kind)[0].sort()
                return SortElement(kind.name, self._symbol(name, columns, sort))
            case OrderedIntType(parameter):
                term = self._symbol(name, columns, self.logic.sort(parameter))
                return OrdinalValue(parameter, term)
            case types.IntType() if is_wide(kind):
                return UnboundedInt(self._symbol(name, columns, z3.IntSort()))
            case types.OptionType(inner):
                present = self._symbol(f"{name}.present", columns, z3.BoolSort())
                return LogicOption(present, self.unknown(inner, f"{name}.value", columns))
            case types.RecordType(_, fields):
                parts = (self.unknown(k, f"{name}.{n}", columns) for n, k in fields)
                return LogicRecord(tuple(parts))
            case types.UnionType(variants):
                return self._unknown_variant(variants, name, columns)
            case types.SetType(element):
                return LogicSet(element, lambda item: self._holds(item, element, name, columns))
            case types.MapType(key, value):
                return LogicMap(key, value, lambda k: self._at(k, key, value, name, columns))
        raise NotFirstOrder(describe(kind))

    def _symbol(self, name: str, columns: _Columns, sort: z3.SortRef) -> z3.ExprRef:
        if not columns:
            return z3.Const(name, sort)
        return z3.Function(name, *(column.sort() for column in columns), sort)(*columns)

    def _unknown_variant(
        self, variants: tuple[types.RecordType, ...], name: str, columns: _Columns
    ) -> LogicUnion:
        cases: dict[int, tuple[Bit, LogicRecord]] = {}
        other: list[Bit] = []
        for place, variant in enumerate(variants):
            last = place == len(variants) - 1
            is_it: Bit = True if last else self._symbol(f"{name}.{place}", columns, z3.BoolSort())
            record = self.unknown(variant, f"{name}.{variant.name}", columns)
            assert isinstance(record, LogicRecord)
            cases[place] = (bits.every((*other, is_it)), record)
            other.append(bits.negation(is_it))
        return LogicUnion(cases)

    def _holds(self, item: Meaning, element: Any, name: str, columns: _Columns) -> Bit:
        """Membership in a set that is an unknown: a relation for each form of its elements."""
        return bits.some(
            bits.both(when, self._symbol(f"{name}{form}", (*columns, *terms), z3.BoolSort()))
            for when, form, terms in self.forms(item, element)
        )

    def _at(self, key: Meaning, kind: Any, value: Any, name: str, columns: _Columns) -> Meaning:
        found: Meaning | None = None
        for when, form, terms in self.forms(key, kind):
            here = self.unknown(value, f"{name}{form}", (*columns, *terms))
            found = here if found is None else self.chosen(when, here, found)
        assert found is not None
        return found

    def forms(self, value: Meaning, kind: Any) -> Iterator[tuple[Bit, str, _Columns]]:
        """The forms a value may have, and when: a name for each, and the terms it is made of."""
        match kind, value:
            case types.BoolType(), _:
                yield as_bit(value), ".true", ()
                yield bits.negation(as_bit(value)), ".false", ()
            case ((types.NodeType() | types.EnumType()), SortElement(_, term)):
                yield True, "", (term,)
            case types.IntType(), _ if is_wide(kind):
                yield True, "", (term_of(value),)
            case OrderedIntType(parameter), KnownInt(number):
                there, point = self.numbered(parameter, number)
                yield there, "", (point.term,)
            case OrderedIntType(), MaybeOrdinal(point, inside):
                yield inside, "", (self.point(point, kind).term,)
            case OrderedIntType(), _:
                yield True, "", (self.point(value, kind).term,)
            case types.OptionType(inner), LogicOption(present, content):
                yield bits.negation(present), ".none", ()
                if content is not None:
                    for when, form, terms in self.forms(content, inner):
                        yield bits.both(present, when), f".some{form}", terms
            case types.RecordType(_, fields), LogicRecord(parts):
                pairs = zip(parts, fields, strict=True)
                of_fields = (tuple(self.forms(p, k)) for p, (_, k) in pairs)
                for combined in itertools.product(*of_fields):
                    when = bits.every(one for one, _, _ in combined)
                    form = "".join(name for _, name, _ in combined)
                    yield when, form, tuple(t for _, _, terms in combined for t in terms)
            case types.UnionType(variants), LogicUnion(cases):
                for place, (is_it, record) in cases.items():
                    for when, form, terms in self.forms(record, variants[place]):
                        yield bits.both(is_it, when), f".{variants[place].name}{form}", terms
            case _:
                raise NotFirstOrder(f"a set or map over {describe(kind)}")

    def fits(self, value: Meaning, kind: Any, *, exactly: bool = False) -> Bit:
        """The formula that a value respects its types' lower bounds, at every key of a map.

        `exactly`: to all values of its types; see `within`.
        """
        match kind, value:
            case types.IntType(), UnboundedInt() if exactly:
                raise NotFirstOrder(f"all {describe(kind)}")
            case OrderedIntType(), OrdinalValue(_, term, 0):
                return self.within(kind, term, exactly=exactly)
            case OrderedIntType(), _:
                raise NotFirstOrder("a number that may be beyond its type")
            case types.OptionType(inner), LogicOption(present, content) if content is not None:
                return bits.implies(present, self.fits(content, inner, exactly=exactly))
            case types.RecordType(_, fields), LogicRecord(parts):
                pairs = zip(parts, fields, strict=True)
                return bits.every(self.fits(p, field, exactly=exactly) for p, (_, field) in pairs)
            case types.UnionType(variants), LogicUnion(cases):
                return bits.every(
                    bits.implies(is_it, self.fits(record, variants[place], exactly=exactly))
                    for place, (is_it, record) in cases.items()
                )
            case types.SetType(element), LogicSet():
                return self._elements_fit(element, value)
            case types.MapType(key, inner), LogicMap():
                return self.for_all(key, lambda k: self.fits(value.get(k), inner))
        return True

    def _elements_fit(self, element: Any, value: LogicSet) -> Bit:
        """The formula that a set's elements respect their type's lower bounds."""
        return bits.every(
            forall(case.variables, bits.implies(value.contains(case.value), case.fits))
            for case in self.cases(element)
        )

    # --- All values ---

    def cases(self, kind: Any, name: str = "", *, exactly: bool = True) -> list[QuantifiedValues]:
        """All values of a type: those of one case or another, as variables run.

        `name` is how they are called in the spec. Where not `exactly`, there may be others.
        """
        match kind:
            case types.BoolType():
                return [QuantifiedValues((), False), QuantifiedValues((), True)]
            case types.NodeType(sort):
                variable = self.logic.variable(self.logic.sort(sort.name), name or sort.name)
                return [QuantifiedValues((variable,), SortElement(sort.name, variable))]
            case types.EnumType():
                sort = self.logic.members(kind)[0].sort()
                variable = self.logic.variable(sort, name or kind.name)
                return [QuantifiedValues((variable,), SortElement(kind.name, variable))]
            case OrderedIntType(parameter):
                variable = self.logic.variable(self.logic.sort(parameter), name or parameter)
                fits = self.within(kind, variable, exactly=exactly)
                return [QuantifiedValues((variable,), OrdinalValue(parameter, variable), fits)]
            case types.IntType() if is_wide(kind):
                variable = self.logic.variable(z3.IntSort(), name or "int")
                return [QuantifiedValues((variable,), UnboundedInt(variable))]
            case types.OptionType(inner):
                present = [
                    QuantifiedValues(case.variables, LogicOption(True, case.value), case.fits)
                    for case in self.cases(inner, name, exactly=exactly)
                ]
                return [QuantifiedValues((), LogicOption(False, None)), *present]
            case types.RecordType(_, fields):
                parts = [self.cases(field, f"{name}.{n}", exactly=exactly) for n, field in fields]
                return self._products(parts)
            case types.UnionType(variants):
                return [
                    replace(case, value=LogicUnion({place: (True, as_tuple(case.value))}))
                    for place, variant in enumerate(variants)
                    for case in self.cases(variant, name, exactly=exactly)
                ]
        raise NotFirstOrder(f"all {describe(kind)}")

    def _products(self, parts: list[list[QuantifiedValues]]) -> list[QuantifiedValues]:
        return [
            QuantifiedValues(
                tuple(v for case in combined for v in case.variables),
                LogicRecord(tuple(case.value for case in combined)),
                bits.every(case.fits for case in combined),
            )
            for combined in itertools.product(*parts)
        ]

    def require_words(self, value: Meaning) -> None:
        """Raise `NotFirstOrder` where a set or map will, once it is asked."""
        match value:
            case UnorderedSequence(members):
                self.require_words(members)
            case LogicSet(element, items=None):
                for case in self.cases(element, exactly=False):
                    value.contains(case.value)
            case LogicMap(key):
                for case in self.cases(key, exactly=False):
                    self.require_words(value.get(case.value))

    # --- Quantifiers ---

    def for_all(self, kind: Any, body: Callable[[Meaning], Bit]) -> Bit:
        """Quantify a body over all values of a type."""
        return bits.every(
            forall(case.variables, bits.implies(case.fits, body(case.value)))
            for case in self.cases(kind)
        )
