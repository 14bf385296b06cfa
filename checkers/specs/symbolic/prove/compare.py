"""Values of first-order logic compared and merged."""

from __future__ import annotations

import itertools
import math
from dataclasses import replace

import z3

from quorate.language.ir.nodes import Op
from quorate.language.ir.types import NodeType

from .. import bits
from ..bits import Bit
from ..operators import as_bit
from . import counting
from .integers import term_of
from .logic import exists, forall
from .unknowns import FreshSymbolFactory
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
    SetCardinality,
    SortElement,
    SortSize,
    UnboundedInt,
    UnorderedSequence,
    as_set,
)

_PlainNumber = OrdinalValue | KnownInt | ParamOffset


class LogicValueComparer(FreshSymbolFactory):
    """Values by type, with equality, order and choice."""

    most_counted = 0
    """The most different elements of a set that a formula has asked for."""

    # --- Comparison ---

    def equal(self, first: Meaning, second: Meaning) -> Bit:
        """The formula that two values are equal."""
        match first, second:
            case SortElement(_, term), SortElement(_, other):
                return _same_term(term, other)
            case (UnboundedInt(), _) | (_, UnboundedInt()):
                return _same_term(term_of(first), term_of(second))
            case (MaybeOrdinal() as loose, other) | (other, MaybeOrdinal() as loose):
                return bits.both(loose.inside, self.equal(loose.point, self._beside(loose, other)))
            case _ if isinstance(first, _PlainNumber) and isinstance(second, _PlainNumber):
                return self._same_point(first, second)
            case (SetCardinality(), _) | (_, SetCardinality()) | (SortSize(), _) | (_, SortSize()):
                return bits.both(self._as_many(first, second), self._as_many(second, first))
            case LogicOption(there, one), LogicOption(also, other):
                if one is None or other is None:
                    return bits.negation(bits.either(there, also))
                inside = bits.implies(there, self.equal(one, other))
                return bits.both(bits.same(there, also), inside)
            case LogicRecord(fields), LogicRecord(others):
                pairs = zip(fields, others, strict=True)
                return bits.every(self.equal(a, b) for a, b in pairs)
            case LogicUnion(cases), LogicUnion(others):
                return bits.some(
                    bits.every((is_it, others[p][0], self.equal(record, others[p][1])))
                    for p, (is_it, record) in cases.items()
                    if p in others
                )
            case LogicSet(element, one_has), LogicSet(_, other_has):
                return self.for_all(element, lambda x: bits.same(one_has(x), other_has(x)))
            case UnorderedSequence(one), UnorderedSequence(other):
                if () not in (one.items, other.items):
                    raise NotFirstOrder("the order of a sequence")
                return bits.both(self.is_empty(one), self.is_empty(other))
            case LogicMap(key), LogicMap():
                return self.for_all(key, lambda k: self.equal(first.get(k), second.get(k)))
        return bits.same(as_bit(first), as_bit(second))

    def _same_point(self, first: Meaning, second: Meaning) -> Bit:
        if isinstance(first, OrdinalValue) and isinstance(second, OrdinalValue):
            if first.parameter == second.parameter and first.offset == second.offset:
                return _same_term(first.term, second.term)
            raise NotFirstOrder("two ordered values of which one has a number added")
        if isinstance(second, OrdinalValue):
            return self._same_point(second, first)
        if isinstance(first, OrdinalValue) and isinstance(second, KnownInt):
            there, point = self.numbered(first.parameter, second.value - first.offset)
            return bits.both(there, _same_term(first.term, point.term))
        if isinstance(first, OrdinalValue) and isinstance(second, ParamOffset):
            extent = self.extents[first.parameter]
            if second == ParamOffset(first.parameter, extent.above + first.offset):
                return _same_term(first.term, self.logic.largest(first.parameter))
        not_below = bits.negation(self.less(first, second))
        return bits.both(not_below, bits.negation(self.less(second, first)))

    def less(self, first: Meaning, second: Meaning) -> Bit:
        """The formula for `<` in an ordered type."""
        match first, second:
            case KnownInt(value), KnownInt(other):
                return value < other
            case (UnboundedInt(), _) | (_, UnboundedInt()):
                return term_of(first) < term_of(second)
            case MaybeOrdinal(point, inside, high), _:
                below = self.less(point, self._beside(first, second))
                return bits.chosen(inside, below, bits.negation(high))
            case _, MaybeOrdinal(point, inside, high):
                return bits.chosen(inside, self.less(self._beside(second, first), point), high)
            case (SetCardinality() | SortSize(), _) | (_, SetCardinality() | SortSize()):
                return bits.negation(self._as_many(first, second))
            case SortElement(sort, term), SortElement(_, other):
                return self._earlier(sort, term, other)
            case OrdinalValue(), OrdinalValue():
                return self._before(first, second)
            case OrdinalValue(parameter, term, offset), KnownInt(value):
                there, point = self.numbered(parameter, value - offset)
                if value - offset < self.extents[parameter].low:
                    return False
                return bits.implies(there, self.logic.less(parameter, term, point.term))
            case KnownInt(value), OrdinalValue(parameter, term, offset):
                there, point = self.numbered(parameter, value - offset)
                if value - offset < self.extents[parameter].low:
                    return True
                return bits.both(there, self.logic.less(parameter, point.term, term))
            case OrdinalValue(parameter, term, offset), ParamOffset(of, above) if of == parameter:
                return self._before_end(parameter, term, above - offset)
            case ParamOffset(of, above), OrdinalValue(parameter, term, offset) if of == parameter:
                return bits.negation(self._before_end(parameter, term, above - offset + 1))
            case KnownInt(value), ParamOffset(parameter, above):
                return self._reaches(parameter, above, value + 1)
            case ParamOffset(parameter, above), KnownInt(value):
                return bits.negation(self._reaches(parameter, above, value))
            case ParamOffset(parameter, above), ParamOffset(other, more) if parameter == other:
                return above < more
        raise NotFirstOrder("numbers of different kinds compared")

    def _beside(self, loose: MaybeOrdinal, other: Meaning) -> OrdinalValue:
        """A number that meets a temporary one, as a value of the same parameter."""
        return self.point(other, self.extents[loose.point.parameter])

    def _chosen_loose(self, condition: Bit, then: MaybeOrdinal, other: Meaning) -> MaybeOrdinal:
        if not isinstance(other, MaybeOrdinal):
            other = MaybeOrdinal(self._beside(then, other), True, False)
        return MaybeOrdinal(
            self._beside(then, self.chosen(condition, then.point, other.point)),
            bits.chosen(condition, then.inside, other.inside),
            bits.chosen(condition, then.above, other.above),
        )

    def _earlier(self, sort: str, first: z3.ExprRef, second: z3.ExprRef) -> Bit:
        """Compare nodes by rank, or members of an enumeration by position."""
        kind = first.sort()
        if kind.kind() != z3.Z3_DATATYPE_SORT:
            return self.logic.less(sort, first, second)
        members = [kind.constructor(place)() for place in range(kind.num_constructors())]
        return bits.some(
            bits.both(_same_term(first, one), _same_term(second, other))
            for one, other in itertools.combinations(members, 2)
        )

    def _before(self, first: OrdinalValue, second: OrdinalValue) -> Bit:
        if first.parameter == second.parameter:
            match second.offset - first.offset:
                case 0:
                    return self.logic.less(first.parameter, first.term, second.term)
                case 1:
                    return bits.negation(self.logic.less(first.parameter, second.term, first.term))
        raise NotFirstOrder("two ordered values of which one has a number added")

    def _before_end(self, parameter: str, term: z3.ExprRef, above: int) -> Bit:
        """The formula that a point is below its parameter plus an offset."""
        match above - self.extents[parameter].above:
            case 0:
                return self.logic.less(parameter, term, self.logic.largest(parameter))
            case more if more > 0:
                return True
        raise NotFirstOrder(f"{parameter} where there are values above it")

    def _reaches(self, parameter: str, above: int, value: int) -> Bit:
        """The formula that a parameter plus an offset is at least a given number."""
        extent = self.extents[parameter]
        last = value + extent.above - above  # a value of the parameter, if it is so
        return last <= extent.low or self.numbered(parameter, last)[0]

    # --- How many ---

    def _as_many(self, first: Meaning, second: Meaning) -> Bit:
        """The formula for `>=` when one operand is a count."""
        return self._not_negative(counting.computed(Op.SUB, (first, second)))

    def _not_negative(self, count: SetCardinality) -> Bit:
        """The formula for `count >= 0`. It is exact in every size, so it may also be negated."""
        of = count.of
        if (count.times, count.sizes) < (0, 0):
            opposite = replace(count, times=-count.times, sizes=-count.sizes, plus=-count.plus - 1)
            return bits.negation(self._not_negative(opposite))
        if not (count.times or count.sizes):
            return count.plus >= 0
        common = math.gcd(count.times, count.sizes)
        times = count.times // common
        sizes = count.sizes // common
        plus = count.plus // common
        if not times and -plus <= self.least.get(count.sort, 1):
            return True
        if of is not None and (times, sizes) == (1, 0) and (count.exact or -plus <= 1):
            return self._at_least(of, -plus)
        if of is not None and _is_of(of, count.sort):
            others = LogicSet(of.element, lambda x: bits.negation(of.contains(x)))
            match times, sizes, plus:
                case 1, -1, _:
                    return bits.negation(self._at_least(others, plus + 1))
                case 2, -1, -1:
                    return self.has_quorum(of)
                case 2, -1, 0:
                    return bits.negation(self.has_quorum(others))
        raise NotFirstOrder(counting.OUTSIDE)

    def _at_least(self, of: LogicSet, number: int) -> Bit:
        """The formula that a set has this many different elements."""
        if number <= 1:
            return number <= 0 or bits.negation(self.is_empty(of))
        if number > counting.MOST + 1:
            raise NotFirstOrder(counting.OUTSIDE)
        self.most_counted = max(self.most_counted, number)

        def is_not_first(one: Meaning) -> Bit:
            rest = LogicSet(
                of.element, lambda x: bits.both(of.contains(x), bits.negation(self.equal(x, one)))
            )
            return bits.negation(bits.both(of.contains(one), self._at_least(rest, number - 1)))

        return bits.negation(self.for_all(of.element, is_not_first))

    def has_quorum(self, nodes: LogicSet) -> Bit:
        """The formula for a majority: all members of one of the axioms' quorums are in the set."""
        sort = nodes.element.sort.name
        logic = self.logic
        quorum = logic.variable(logic.quorums(sort), "quorum")
        node = logic.variable(logic.sort(sort), sort)
        inside = nodes.contains(SortElement(sort, node))
        all_inside = forall([node], bits.implies(logic.member(sort, quorum, node), inside))
        return exists([quorum], all_inside)

    def is_empty(self, of: LogicSet) -> Bit:
        """The formula that a set is empty."""
        if of.items is not None:
            return not of.items
        return self.for_all(of.element, lambda item: bits.negation(of.contains(item)))

    # --- Merging ---

    def chosen(self, condition: Bit, then: Meaning, otherwise: Meaning) -> Meaning:
        """`then` where the condition holds, else `otherwise`."""
        if isinstance(condition, bool):
            return then if condition else otherwise
        if then is otherwise:
            return then
        match then, otherwise:
            case SortElement(sort, term), SortElement(_, other):
                return SortElement(sort, _chosen_term(condition, term, other))
            case OrdinalValue(parameter, term, offset), OrdinalValue():
                if offset != otherwise.offset or parameter != otherwise.parameter:
                    raise NotFirstOrder("two ordered values of which one has a number added")
                merged = _chosen_term(condition, term, otherwise.term)
                return OrdinalValue(parameter, merged, offset)
            case (UnboundedInt(), _) | (_, UnboundedInt()):
                return UnboundedInt(_chosen_term(condition, term_of(then), term_of(otherwise)))
            case MaybeOrdinal(), _:
                return self._chosen_loose(condition, then, otherwise)
            case _, MaybeOrdinal():
                return self._chosen_loose(bits.negation(condition), otherwise, then)
            case OrdinalValue(parameter), KnownInt(value):
                return self.chosen(condition, then, self.certain(parameter, value))
            case KnownInt(value), OrdinalValue(parameter):
                return self.chosen(condition, self.certain(parameter, value), otherwise)
            case LogicOption(there, one), LogicOption(also, other):
                present = bits.chosen(condition, there, also)
                if one is None or other is None:
                    return LogicOption(present, other if one is None else one)
                return LogicOption(present, self.chosen(condition, one, other))
            case LogicRecord(), LogicRecord():
                return self._chosen_tuple(condition, then, otherwise)
            case LogicUnion(), LogicUnion():
                return self._chosen_variants(condition, then, otherwise)
            case LogicSet(element, has), LogicSet(_, other_has):
                return LogicSet(element, lambda x: bits.chosen(condition, has(x), other_has(x)))
            case UnorderedSequence(one), UnorderedSequence(other):
                return UnorderedSequence(as_set(self.chosen(condition, one, other)))
            case LogicMap(key, value, get), LogicMap(_, _, other_get):
                return LogicMap(key, value, lambda k: self.chosen(condition, get(k), other_get(k)))
            case KnownInt() | ParamOffset() | SortSize(), _ if then == otherwise:
                return then
            case KnownInt(), KnownInt():
                return UnboundedInt(_chosen_term(condition, term_of(then), term_of(otherwise)))
        if isinstance(then, bool | z3.BoolRef) and isinstance(otherwise, bool | z3.BoolRef):
            return bits.chosen(condition, then, otherwise)
        raise NotFirstOrder("a number that depends on the state")

    def _chosen_tuple(
        self, condition: Bit, then: LogicRecord, otherwise: LogicRecord
    ) -> LogicRecord:
        pairs = zip(then.fields, otherwise.fields, strict=True)
        return LogicRecord(tuple(self.chosen(condition, a, b) for a, b in pairs))

    def _chosen_variants(
        self, condition: Bit, then: LogicUnion, otherwise: LogicUnion
    ) -> LogicUnion:
        cases: dict[int, tuple[Bit, LogicRecord]] = {}
        for place in {*then.cases, *otherwise.cases}:
            # Where only one side has the variant, its record stands for both.
            one, first = then.cases.get(place) or (False, otherwise.cases[place][1])
            two, second = otherwise.cases.get(place) or (False, first)
            merged = self._chosen_tuple(condition, first, second)
            cases[place] = bits.chosen(condition, one, two), merged
        return LogicUnion(cases)


def _is_of(of: LogicSet, sort: str) -> bool:
    """True if a set's elements are nodes of the sort."""
    return isinstance(of.element, NodeType) and of.element.sort.name == sort


def _same_term(first: z3.ExprRef, second: z3.ExprRef) -> Bit:
    if first.eq(second):
        return True
    if _is_member(first) and _is_member(second):
        return False
    return first == second


def _is_member(term: z3.ExprRef) -> bool:
    """True if a term is a constant member of an enumeration."""
    in_enum = term.sort().kind() == z3.Z3_DATATYPE_SORT
    return bool(in_enum and term.decl().kind() == z3.Z3_OP_DT_CONSTRUCTOR)


def _chosen_term(condition: z3.BoolRef, then: z3.ExprRef, otherwise: z3.ExprRef) -> z3.ExprRef:
    return then if then.eq(otherwise) else z3.If(condition, then, otherwise)
