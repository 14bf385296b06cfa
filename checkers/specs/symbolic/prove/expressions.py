"""Translates the expressions of a size-independent spec to first-order logic."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any, TypeGuard

import z3

from quorate.language.ir import types
from quorate.language.ir.capacity import is_wide
from quorate.language.ir.nodes import (
    Apply,
    Bind,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    For,
    If,
    Local,
    Op,
    Stmt,
    Var,
)
from quorate.support.watchdog import raise_if_interrupted

from .. import bits
from ..bits import Bit
from ..operators import as_bit
from . import counting, integers
from .compare import LogicValueComparer
from .generalizing import LIMIT, OrderedIntType, SizeDependentType
from .logic import exists
from .loops import LoopUpdateKind, effects
from .unknowns import MOST
from .values import (
    KnownInt,
    LogicMap,
    LogicNumber,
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
    SetCardinality,
    SortElement,
    SortSize,
    UnboundedInt,
    UnorderedSequence,
    as_set,
    as_tuple,
)

_OF_TWO_SETS = Op.SUBSET, Op.QUORUM, Op.UNION, Op.INTERSECTION, Op.DIFFERENCE
_OF_SETS = Op.SET, Op.SEQ, Op.RANGE, Op.CONCAT, Op.CONTAINS, Op.SIZE, *_OF_TWO_SETS


@dataclass(frozen=True)
class LogicScope:
    """The environment of locals and state variables.

    It never changes: sets and maps read it when they are asked, which may be after later steps.
    """

    variables: Mapping[str, Meaning]
    after: Mapping[str, Meaning] | None = None
    locals: Mapping[str, Meaning] = field(default_factory=dict)

    def binding(self, name: str, value: Meaning) -> LogicScope:
        """A copy with one local bound."""
        return replace(self, locals={**self.locals, name: value})

    def storing(self, name: str, value: Meaning) -> LogicScope:
        """A copy with one state variable set."""
        return replace(self, variables={**self.variables, name: value})


class LogicExpressionEncoder:
    """Translates expressions. Raises `NotFirstOrder` for one that the logic cannot express."""

    def __init__(self, meanings: LogicValueComparer) -> None:
        self.meanings = meanings

    def bit(self, expr: Expr, frame: LogicScope) -> Bit:
        """The meaning of an expression that is true or false."""
        return as_bit(self.value(expr, frame))

    def value(self, expr: Expr, frame: LogicScope) -> Meaning:
        """The meaning of an expression; an interrupt is heard."""
        raise_if_interrupted()
        try:
            return self._value(expr, frame)
        except NotFirstOrder as outside:
            if outside.span is None:
                outside.span = expr.span
            raise

    def _value(self, expr: Expr, frame: LogicScope) -> Meaning:
        match expr:
            case Const(kind, value):
                return self._literal(kind, value)
            case Local(_, name):
                return frame.locals[name]
            case Var(_, name, after):
                if after:
                    assert frame.after is not None, "only step properties read the later state"
                    return frame.after[name]
                return frame.variables[name]
            case Apply():
                return self._apply(expr, frame)
            case Comprehension():
                return self._comprehension(expr, frame)
            case Do(_, body, result):
                return self.value(result, self.run(body, frame))

    def _literal(self, kind: Any, value: Any) -> Meaning:
        match kind:
            case types.BoolType():
                return bool(value)
            case types.EnumType(name, members):
                return SortElement(name, self.meanings.logic.members(kind)[members.index(value)])
            case types.NodeType(sort):
                return SortElement(sort.name, z3.FreshConst(self.meanings.logic.sort(sort.name)))
            case types.OptionType():
                return LogicOption(False, None)
            case SizeDependentType():
                raise NotFirstOrder("a number that depends on the instance's sizes")
            case OrderedIntType(parameter, _, above) if value == LIMIT:
                is_number = parameter in self.meanings.extents
                return ParamOffset(parameter, above) if is_number else SortSize(parameter, above)
            case types.IntType() | OrderedIntType():
                return KnownInt(int(value))
        raise NotFirstOrder("a literal of this type")

    def run(self, body: tuple[Stmt, ...], frame: LogicScope) -> LogicScope:
        """The frame after the statements of a `Do`, which change only locals."""
        for stmt in body:
            match stmt:
                case Bind(name, _, value):
                    frame = frame.binding(name, self.value(value, frame))
                case If(condition, then, orelse):
                    frame = self._branch(self.bit(condition, frame), then, orelse, frame)
                case For():
                    frame = self._loop(stmt, frame)
                case _:
                    raise AssertionError(f"not a pure statement: {stmt!r}")
        return frame

    def _loop(self, given: For, frame: LogicScope) -> LogicScope:
        """The frame after a loop whose rounds are independent."""
        loop, changed = effects(given, frame.locals)
        after = {name: self._looped(loop, frame, name, one) for name, one in changed.items()}
        return replace(frame, locals={**frame.locals, **after})

    def _looped(self, loop: For, frame: LogicScope, name: str, effect: LoopUpdateKind) -> Meaning:
        """A local after a loop, from what single rounds make of its value before."""
        binder = loop.binder
        grows = effect is LoopUpdateKind.GROWS
        source = self._source(binder, frame)

        def joined(old: Meaning, part: Callable[[Meaning], Any]) -> Meaning:
            """The new value of the part `old` of the local."""

            def changes(inner: LogicScope) -> Bit:
                return bits.same(part(self.run(loop.body, inner).locals[name]), grows)

            def at_key(key: Meaning) -> Meaning:
                assert isinstance(old, LogicMap)
                runs = bits.both(source.contains(key), self._condition(binder, frame, key))
                new = part(self.run(loop.body, frame.binding(binder.name, key)).locals[name])
                return self.meanings.chosen(runs, new.get(key), old.get(key))

            match old:
                case LogicRecord((held,)):
                    return LogicRecord((joined(held, lambda whole: part(whole).fields[0]),))
                case LogicMap() if effect is LoopUpdateKind.BY_KEY:
                    return replace(old, get=at_key)
                case LogicMap(get=get):
                    return replace(old, get=lambda k: joined(get(k), lambda v: part(v).get(k)))
                case UnorderedSequence(members):
                    new = joined(members, lambda whole: part(whole).members)
                    return UnorderedSequence(as_set(new))
                case LogicSet(element, has):
                    return LogicSet(
                        element, lambda x: as_bit(joined(has(x), lambda v: part(v).contains(x)))
                    )
            return bits.chosen(self._some((binder,), frame, changes), grows, as_bit(old))

        return joined(frame.locals[name], lambda whole: whole)

    def _branch(
        self, condition: Bit, then: tuple[Stmt, ...], orelse: tuple[Stmt, ...], frame: LogicScope
    ) -> LogicScope:
        if isinstance(condition, bool):
            return self.run(then if condition else orelse, frame)
        one, other = (self.run(arm, frame).locals for arm in (then, orelse))
        return replace(frame, locals=self.merged(condition, one, other))

    def merged(
        self, condition: Bit, then: Mapping[str, Meaning], otherwise: Mapping[str, Meaning]
    ) -> Mapping[str, Meaning]:
        """Merge two branches. A name bound in only one is never read after the other."""
        found = {**otherwise, **then}
        for name in then.keys() & otherwise.keys():
            found[name] = self.meanings.chosen(condition, then[name], otherwise[name])
        return found

    # --- Operators ---

    def _apply(self, expr: Apply, frame: LogicScope) -> Meaning:
        match expr.op:
            case Op.AND | Op.OR:
                joined = bits.every if expr.op is Op.AND else bits.some
                return joined(self.bit(arg, frame) for arg in expr.args)
            case Op.IF:
                condition = self.bit(expr.args[0], frame)
                if isinstance(condition, bool):
                    return self.value(expr.args[1 if condition else 2], frame)
                then, otherwise = (self.value(arg, frame) for arg in expr.args[1:])
                return self.meanings.chosen(condition, then, otherwise)
            case Op.CHECK:  # see `asserted.py`
                return True
            case Op.DOMAIN:
                kind = element_of(expr.type)
                fits = self.meanings.fits
                return LogicSet(kind, lambda x: fits(x, kind, exactly=True), whole=True)
            case Op.LT | Op.LE if any(map(_is_extreme, expr.args)):
                first, second = expr.args if expr.op is Op.LT else reversed(expr.args)
                return bits.same(self._below(first, frame, second, frame), expr.op is Op.LT)
        args = [self.value(arg, frame) for arg in expr.args]
        if expr.op in integers.OPERATORS and any(isinstance(arg, UnboundedInt) for arg in args):
            return integers.computed(expr.op, args)
        if expr.op in counting.OPERATORS and any(
            isinstance(arg, SetCardinality | SortSize) for arg in args
        ):
            return counting.computed(expr.op, args)
        return self._strict(expr, args)

    def _strict(self, expr: Apply, args: list[Meaning]) -> Meaning:
        """Apply an operator whose arguments have all been translated."""
        match expr.op:
            case Op.NOT:
                return bits.negation(as_bit(args[0]))
            case Op.EQ:
                return self.meanings.equal(args[0], args[1])
            case Op.LT:
                return self.meanings.less(args[0], args[1])
            case Op.LE:
                return bits.negation(self.meanings.less(args[1], args[0]))
            case Op.COERCE:
                return self._coerced(args[0], expr.args[0].type, expr.type)
            case Op.RECORD:
                return self.record(expr, args)
            case Op.ADD | Op.SUB:
                return self.sum_of(expr, args)
            case Op.FIELD | Op.IS | Op.IS_NONE | Op.NARROW:
                return self.part(expr, args)
            case Op.GET | Op.WITH | Op.EACH:
                return self.on_map(expr, args)
            case op if op in _OF_SETS:
                return self.on_set(expr, args)
        raise NotFirstOrder(f"the operator {expr.op.value}")

    def _below(self, first: Expr, one: LogicScope, second: Expr, other: LogicScope) -> Bit:
        """The formula for `<` of ints, of which a minimum or maximum is compared by its items."""
        if _is_extreme(first):
            every = first.fold is Fold.MAX
            return self._items(first, one, lambda x, at: self._below(x, at, second, other), every)
        if _is_extreme(second):
            every = second.fold is Fold.MIN
            return self._items(second, other, lambda x, at: self._below(first, one, x, at), every)
        return self.meanings.less(self.value(first, one), self.value(second, other))

    def _items(
        self,
        expr: Comprehension,
        frame: LogicScope,
        test: Callable[[Expr, LogicScope], Bit],
        every: bool,
    ) -> Bit:
        """That `every` item of a fold passes a test, or else some; without any, its default."""
        decided = self._some(
            expr.binders, frame, lambda inner: bits.same(test(expr.body, inner), not every)
        )
        found = bits.same(decided, not every)
        if expr.default is None:
            return found
        there = self._some(expr.binders, frame, lambda _: True)
        return bits.chosen(there, found, test(expr.default, frame))

    def sum_of(self, expr: Apply, args: list[Meaning]) -> Meaning:
        """ADD, SUB of a known number."""
        first, second = args
        if expr.op is Op.ADD and isinstance(first, KnownInt):
            first, second = second, first
        sign = 1 if expr.op is Op.ADD else -1
        match first, second:
            case OrdinalValue(), KnownInt(value):
                return replace(first, offset=first.offset + sign * value)
            case ParamOffset(), KnownInt(value):
                return replace(first, above=first.above + sign * value)
            case KnownInt(), KnownInt(value):
                return KnownInt(first.value + sign * value)
        raise NotFirstOrder("arithmetic")

    def part(self, expr: Apply, args: list[Meaning]) -> Meaning:
        """FIELD, IS, IS_NONE, NARROW."""
        source: Any = expr.args[0].type
        match expr.op, args[0]:
            case Op.FIELD, LogicRecord(fields):
                return fields[[name for name, _ in source.fields].index(expr.name)]
            case Op.IS_NONE, LogicOption(present):
                return bits.negation(present)
            case Op.NARROW, LogicOption(_, inner):
                if inner is None:
                    raise NotFirstOrder("the value of an option that is None")
                return inner
            case Op.IS, LogicUnion(cases):
                place = source.tag(expr.name)
                return cases[place][0] if place in cases else False
            case Op.NARROW, LogicUnion(cases):
                kind: Any = expr.type
                place = source.tag(kind.name)
                if place not in cases:
                    return self.meanings.unknown(kind, f"nothing of {kind.name}")
                return cases[place][1]
        raise NotFirstOrder(f"the operator {expr.op.value}")

    def _coerced(self, value: Meaning, source: Any, target: Any) -> Meaning:
        match source, target:
            case _ if source == target:
                return value
            case types.OptionType(inner), types.OptionType(wanted):
                assert isinstance(value, LogicOption)
                if value.inner is None:
                    return value
                return LogicOption(value.present, self._coerced(value.inner, inner, wanted))
            case _, types.OptionType(wanted):
                return LogicOption(True, self._coerced(value, source, wanted))
            case types.EnumType(_, ours), types.EnumType(_, theirs) if set(ours) <= set(theirs):
                result = self._literal(target, ours[0])
                for text in ours[1:]:
                    found = self.meanings.equal(value, self._literal(source, text))
                    result = self.meanings.chosen(found, self._literal(target, text), result)
                return result
            case types.RecordType(name), types.UnionType():
                place: Any = target.tag(name)
                return LogicUnion({place: (True, as_tuple(value))})
            case types.UnionType(variants), types.UnionType():
                assert isinstance(value, LogicUnion)
                places = {place: target.tag(variants[place].name) for place in value.cases}
                return LogicUnion({t: value.cases[p] for p, t in places.items() if t is not None})
            case types.SetType(inner), types.SetType(wanted) if inner == wanted:
                return value
            case types.SetType(types.IntType()), types.SetType(wanted) if is_wide(wanted):
                return replace(as_set(value), element=wanted, whole=False)
            case types.SeqType(inner), types.SeqType(wanted):
                return UnorderedSequence(self._image(as_set(value), inner, wanted))
            case types.MapType(_, inner), types.MapType(key, wanted):
                assert isinstance(value, LogicMap)
                return LogicMap(key, wanted, lambda k: self._coerced(value.get(k), inner, wanted))
        if isinstance(value, LogicNumber):
            return value  # its bounds are looked at where it is stored
        raise NotFirstOrder("a change of type")

    def _image(self, members: LogicSet, source: Any, target: Any) -> LogicSet:
        """The elements of a set as values of another type."""
        if source == target:
            return members

        def coerced(item: Meaning) -> Meaning:
            return self.fitted(self._coerced(item, source, target), target)

        if members.items is not None:
            return self._written(target, map(coerced, members.items))
        equal = self.meanings.equal
        return LogicSet(
            target, lambda x: self._any(members, "", lambda one: equal(x, coerced(one)))
        )

    def _written(self, element: Any, given: Iterable[Meaning]) -> LogicSet:
        """The set of some values."""
        items = tuple(self.fitted(one, element) for one in given)
        equal = self.meanings.equal
        return LogicSet(element, lambda x: bits.some(equal(x, one) for one in items), items=items)

    def record(self, expr: Apply, args: list[Meaning]) -> Meaning:
        """RECORD: numbers become points of the fields' types."""
        kind: Any = expr.type
        pairs = zip(args, kind.fields, strict=True)
        return LogicRecord(tuple(self.fitted(checked(arg)[1], field) for arg, (_, field) in pairs))

    def fitted(self, value: Meaning, kind: Any) -> Meaning:
        """A value as one of the type of the place where it is stored."""
        match kind, value:
            case OrderedIntType(), _ if isinstance(value, LogicNumber):
                return self.meanings.point(value, kind)
            case types.IntType(), _ if is_wide(kind):
                return UnboundedInt(integers.term_of(value))
            case types.OptionType(inner), LogicOption(present, content) if content is not None:
                return LogicOption(present, self.fitted(content, inner))
        return value

    def on_map(self, expr: Apply, args: list[Meaning]) -> Meaning:
        """GET, WITH, EACH."""
        if expr.op is Op.EACH:
            kind: Any = expr.type
            value = self.fitted(args[0], kind.value)
            return LogicMap(kind.key, kind.value, lambda _: value)
        table = args[0]
        assert isinstance(table, LogicMap)
        if expr.op is Op.GET:
            return table.get(args[1])
        return self.with_value(table, args[1], args[2])

    def with_value(self, table: LogicMap, key: Meaning, value: Meaning) -> LogicMap:
        """A map with another value at a key."""
        new = self.fitted(value, table.value)

        def get(k: Meaning) -> Meaning:
            return self.meanings.chosen(self.meanings.equal(k, key), new, table.get(k))

        return LogicMap(table.key, table.value, get)

    def on_set(self, expr: Apply, args: list[Meaning]) -> Meaning:
        """The operators of sets."""
        kind: Any = expr.type
        match expr.op, args:
            case Op.SET, _:
                return self._written(kind.element, args)
            case Op.SEQ, _:
                return UnorderedSequence(self._written(kind.element, args))
            case Op.RANGE, _:
                return self._range(expr, args)
            case Op.CONCAT, [UnorderedSequence(members), more]:
                return UnorderedSequence(united(members, as_set(more)))
            case Op.CONTAINS, [LogicSet() | UnorderedSequence() as collection, item]:
                return as_set(collection).contains(item)
            case Op.SIZE, [UnorderedSequence(members)]:
                return _zero_unless(bits.negation(self.meanings.is_empty(members)))
            case Op.SIZE, [LogicSet() as members]:
                return SetCardinality(members)
            case Op.QUORUM, [LogicSet() as first, LogicSet() as second]:
                return self._quorum(first, second)
            case Op.UNION, [LogicSet() as first, LogicSet() as second]:
                return united(first, second)
            case Op.SUBSET, [LogicSet(element, one), LogicSet(_, other)]:
                return self.meanings.for_all(element, lambda x: bits.implies(one(x), other(x)))
            case Op.INTERSECTION, [LogicSet(element, one), LogicSet(_, other)]:
                return LogicSet(element, lambda x: bits.both(one(x), other(x)))
            case Op.DIFFERENCE, [LogicSet(element, one), LogicSet(_, other)]:
                return LogicSet(element, lambda x: bits.both(one(x), bits.negation(other(x))))
        raise NotFirstOrder(f"the operator {expr.op.value} of something other than a set")

    def _range(self, expr: Apply, args: list[Meaning]) -> Meaning:
        first, last = args
        element = element_of(expr.type)
        match first, last, element:
            case KnownInt(start), KnownInt(stop), types.IntType() if stop - start <= MOST:
                return self._written(element, map(KnownInt, range(start, stop)))
        loose = any(isinstance(end, MaybeOrdinal) for end in args)
        if loose or not isinstance(element, OrderedIntType):
            raise NotFirstOrder("a range of numbers that are not ordered values of a parameter")
        extent = self.meanings.extents[element.parameter]
        if element.low < extent.low or element.above > extent.above:
            raise NotFirstOrder(f"a range beyond all values of {element.parameter}")

        def contains(x: Meaning) -> Bit:
            above = bits.negation(self.meanings.less(x, first))
            return bits.both(above, self.meanings.less(x, last))

        return LogicSet(element, contains)

    def _quorum(self, part: LogicSet, whole: LogicSet) -> Bit:
        of_all = whole.whole and part.element == whole.element
        if not of_all or not isinstance(part.element, types.NodeType):
            raise NotFirstOrder("a quorum of something other than all nodes")
        return self.meanings.has_quorum(part)

    # --- Comprehensions ---

    def _comprehension(self, expr: Comprehension, frame: LogicScope) -> Meaning:
        some = partial(self._some, expr.binders, frame)
        body = expr.body
        match expr.fold:
            case Fold.ANY:
                return some(lambda inner: self.bit(body, inner))
            case Fold.ALL:
                return bits.negation(some(lambda inner: bits.negation(self.bit(body, inner))))
            case Fold.SET:
                return self._set(expr, frame)
            case Fold.MAP:
                (binder,) = expr.binders
                kind: Any = expr.type

                def get(key: Meaning) -> Meaning:
                    value = self.value(body, frame.binding(binder.name, key))
                    return self.fitted(value, kind.value)

                return LogicMap(kind.key, kind.value, get)
            case Fold.SUM:
                return self._count(expr, frame)
        raise NotFirstOrder(f"{expr.fold.value}(...) over a set")

    def _count(self, expr: Comprehension, frame: LogicScope) -> SetCardinality:
        """A sum. If each node of a set adds 0 or 1, it is the size of a subset."""
        binder, *more = expr.binders
        positive = partial(self._is_positive, expr.body)
        kind = binder.source.type
        of_nodes = isinstance(kind, types.SetType) and isinstance(kind.element, types.NodeType)
        if more or not of_nodes or not _is_zero_or_one(expr.body):
            return _zero_unless(self._some(expr.binders, frame, positive))
        source = self._source(binder, frame)

        def counts(x: Meaning) -> Bit:
            admitted = bits.both(source.contains(x), self._condition(binder, frame, x))
            return bits.both(admitted, positive(frame.binding(binder.name, x)))

        return SetCardinality(LogicSet(source.element, counts))

    def _is_positive(self, expr: Expr, frame: LogicScope) -> Bit:
        """That a term of a count is above 0. No other may cancel it out."""
        match expr:
            case Apply(op=Op.IF, args=(test, *arms)):
                positive = (self._is_positive(arm, frame) for arm in arms)
                return bits.chosen(self.bit(test, frame), *positive)
            case Const(_, int(value)) if value >= 0:
                return value > 0
        raise NotFirstOrder("sum(...) over a set")

    def _set(self, expr: Comprehension, frame: LogicScope) -> LogicSet:
        element = element_of(expr.type)
        (first, *more) = expr.binders
        body = expr.body
        if not more and isinstance(body, Local) and body.name == first.name:
            source = self._source(first, frame)

            return LogicSet(
                element, lambda x: bits.both(source.contains(x), self._condition(first, frame, x))
            )

        def contains(x: Meaning) -> Bit:
            return self._some(
                expr.binders,
                frame,
                lambda inner: self.meanings.equal(x, self.fitted(self.value(body, inner), element)),
            )

        return LogicSet(element, contains)

    def _source(self, binder: Binder, frame: LogicScope) -> LogicSet:
        return as_set(self.value(binder.source, frame))

    def _condition(self, binder: Binder, frame: LogicScope, element: Meaning) -> Bit:
        if binder.condition is None:
            return True
        return self.bit(binder.condition, frame.binding(binder.name, element))

    def _some(
        self, binders: tuple[Binder, ...], frame: LogicScope, body: Callable[[LogicScope], Bit]
    ) -> Bit:
        """Quantify the body existentially over the binders."""
        if not binders:
            return body(frame)
        first = binders[0]
        rest = binders[1:]

        def holds(value: Meaning) -> Bit:
            admitted = self._condition(first, frame, value)
            if admitted is False:
                return False
            return bits.both(admitted, self._some(rest, frame.binding(first.name, value), body))

        return self._any(self._source(first, frame), first.name, holds)

    def _any(self, source: LogicSet, name: str, test: Callable[[Meaning], Bit]) -> Bit:
        """That some element of a set passes a test. `name` is its name in the spec."""
        if source.items is not None:
            return bits.some(map(test, source.items))

        def holds(case: QuantifiedValues) -> Bit:
            there = source.contains(case.value)
            passed = False if there is False else test(case.value)
            return exists(case.variables, bits.every((case.fits, there, *bits.parts(passed))))

        cases = self.meanings.cases(source.element, name, exactly=source.whole)
        return bits.some(holds(case) for case in cases)


def _is_extreme(expr: Expr) -> TypeGuard[Comprehension]:
    return isinstance(expr, Comprehension) and expr.fold in (Fold.MIN, Fold.MAX)


def _zero_unless(positive: Bit) -> SetCardinality:
    """A number of which the logic knows only if it is above 0."""
    return SetCardinality(LogicSet(types.BOOL, lambda _: positive), exact=False)


def _is_zero_or_one(expr: Expr) -> bool:
    if isinstance(expr, Apply) and expr.op is Op.IF:
        return all(map(_is_zero_or_one, expr.args[1:]))
    return isinstance(expr, Const) and expr.value in (0, 1)


def checked(value: Meaning) -> tuple[Bit, Meaning]:
    """A value that goes into a variable or a record: a condition for it to fit, and the value."""
    match value:
        case MaybeOrdinal(point, inside):
            return inside, point
        case LogicOption(present, MaybeOrdinal(point, inside)):
            return bits.implies(present, inside), LogicOption(present, point)
    return True, value


def united(first: LogicSet, second: LogicSet) -> LogicSet:
    """The elements of either."""
    items = None if first.items is None or second.items is None else first.items + second.items
    return LogicSet(
        first.element, lambda x: bits.either(first.contains(x), second.contains(x)), items=items
    )


def element_of(kind: Any) -> Any:
    """The element type of a set type."""
    if not isinstance(kind, types.SetType):
        raise NotFirstOrder("a collection that is not a set")
    return kind.element
