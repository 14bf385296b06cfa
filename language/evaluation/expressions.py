"""Evaluates IR expressions over frozen values. Kept simple: every engine is tested against it."""

from __future__ import annotations

import operator
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import partial
from typing import assert_never

from ..ir.capacity import OutOfCapacity, admits, exceeds, is_open
from ..ir.nodes import (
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
    TrapKind,
    Var,
)
from ..ir.types import (
    BagType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    cardinality,
    is_tuple,
    paired,
)
from ..ir.unions import holds_member
from ..values.core import FrozenBag, FrozenMap, Value, order_key
from ..values.domains import LISTED, values_of
from ..values.labels import Trapped
from ..values.tuples import Row
from ..values.universe import Universe
from .traps import trap_at


@dataclass(slots=True)
class EvaluationFrame:
    """The environment of a running body. `variables` is shared with inner frames."""

    variables: dict[str, Value]
    after: dict[str, Value] | None
    locals: dict[str, Value]

    def inner(self) -> EvaluationFrame:
        """A nested scope, whose bindings are not visible outside."""
        return EvaluationFrame(self.variables, self.after, dict(self.locals))


_Closure = Callable[[EvaluationFrame], Value]


class OutOfBoundError(Exception):
    """A value does not fit a type; turned into a trap where the node is known."""


class ExpressionEvaluator:
    """Evaluates expressions; raises `Trapped` where one has no value."""

    def __init__(self, universe: Universe) -> None:
        self.universe = universe
        self._closures: dict[int, _Closure] = {}
        self._domains: dict[int, tuple[Value, ...] | None] = {}
        self._kept: list[Expr | Type] = []  # so that no other expression or type gets their id

    def value(self, expr: Expr, frame: EvaluationFrame) -> Value:
        """The value of an expression."""
        closure = self._closures.get(id(expr))
        if closure is None:
            self._kept.append(expr)
            closure = self._closures[id(expr)] = self._closure(expr)
        return closure(frame)

    def domain(self, kind: Type) -> Iterator[Value]:
        """The values of a type. Those of a small one are made only once."""
        if id(kind) not in self._domains:
            self._kept.append(kind)
            is_small = not is_open(kind) and cardinality(kind) <= LISTED
            self._domains[id(kind)] = tuple(values_of(kind, self.universe)) if is_small else None
        listed = self._domains[id(kind)]
        return values_of(kind, self.universe) if listed is None else iter(listed)

    def elements(self, source: Expr, frame: EvaluationFrame) -> Iterator[Value]:
        """The elements of a collection in the order of iteration.

        Sets and bags: the distinct elements in canonical order. Sequences: every position, first
        to last, as Python's `for` does. DOMAIN is enumerated lazily, as it may be large.
        """
        if isinstance(source, Apply) and source.op is Op.DOMAIN:
            assert isinstance(source.type, SetType)
            return self.domain(source.type.element)
        collection = self.value(source, frame)
        if isinstance(collection, tuple):
            return iter(collection)
        return iter(sorted(collection, key=order_key))

    def bound(self, binder: Binder, frame: EvaluationFrame) -> Iterator[Value]:
        """The values a binder takes: those elements of its source that its condition admits.

        The source is evaluated once, the condition when its turn comes.
        """
        for element in self.elements(binder.source, frame):
            if binder.condition is not None:
                inner = frame.inner()
                inner.locals[binder.name] = element
                if not self.value(binder.condition, inner):
                    continue
            yield element

    def _run(self, body: Iterable[Stmt], frame: EvaluationFrame) -> None:
        """The pure statements of a `Do`."""
        for stmt in body:
            match stmt:
                case Bind():
                    frame.locals[stmt.name] = self.value(stmt.value, frame)
                case If():
                    arm = stmt.then if self.value(stmt.condition, frame) else stmt.orelse
                    self._run(arm, frame)
                case For(binder, inner):
                    for element in self.bound(binder, frame):
                        frame.locals[binder.name] = element
                        self._run(inner, frame)
                    frame.locals.pop(binder.name, None)
                case _:
                    raise AssertionError(f"not a pure statement: {stmt!r}")

    def _closure(self, expr: Expr) -> _Closure:
        """An expression as a function, so that its operators are looked up only once."""
        match expr:
            case Apply():
                return self._applied(expr, list(map(self._closure, expr.args)))
            case Local(name=name):
                return lambda frame: frame.locals[name]
            case Var(name=name, after=False):
                return lambda frame: frame.variables[name]
            case Var():
                return partial(_later, expr.name)
            case Const():
                constant = self._constant(expr)
                return lambda _: constant
            case Comprehension():
                return partial(self._comprehension, expr)
            case Do():
                return partial(self._block, expr)
        assert_never(expr)

    def _constant(self, expr: Const) -> Value:
        if isinstance(expr.type, EnumType):
            return self.universe.member(expr.type.name, str(expr.value))
        if isinstance(expr.type, NodeType):
            return self.universe.nodes[expr.type.sort.name][int(expr.value or 0)]
        return expr.value

    def _block(self, expr: Do, frame: EvaluationFrame) -> Value:
        inner = frame.inner()
        self._run(expr.body, inner)
        return self.value(expr.result, inner)

    def _applied(self, expr: Apply, args: list[_Closure]) -> _Closure:
        if simple := _SIMPLE.get(expr.op):
            match args:
                case [first]:
                    return lambda frame: simple(first(frame))
                case [first, second]:
                    return lambda frame: simple(first(frame), second(frame))
            return lambda frame: simple(*[arg(frame) for arg in args])
        match expr.op:
            case Op.FIELD if holds_member(expr.args[0].type):
                return args[0]
            case Op.FIELD:
                return lambda frame: getattr(args[0](frame), expr.name)
            case Op.IS:
                return lambda frame: type(args[0](frame)) is self.universe.records[expr.name]
            case Op.AND | Op.OR:
                decisive = expr.op is Op.OR

                def shortcut(frame: EvaluationFrame) -> bool:
                    for arg in args:
                        if bool(arg(frame)) is decisive:
                            return decisive
                    return not decisive

                return shortcut
            case Op.IF:
                condition, then, orelse = args
                return lambda frame: then(frame) if condition(frame) else orelse(frame)
            case Op.DOMAIN:
                return lambda frame: frozenset(self.elements(expr, frame))
            case Op.COERCE:
                return lambda frame: self._fitted(expr, args[0](frame))
        return lambda frame: self._typed(expr, [arg(frame) for arg in args])

    def result(self, expr: Apply, args: list[Value]) -> Value:
        """The value of an arithmetic or collection operator for given operands."""
        simple = _SIMPLE.get(expr.op)
        return simple(*args) if simple else self._typed(expr, args)

    def _typed(self, expr: Apply, args: list[Value]) -> Value:
        """The operators that need a name, a type or the universe, or that can trap."""
        match expr.op:
            case Op.FLOORDIV | Op.MOD:
                if args[1] == 0:
                    raise Trapped(trap_at(TrapKind.DIVISION, expr))
                return args[0] // args[1] if expr.op is Op.FLOORDIV else args[0] % args[1]
            case Op.CHECK:
                if not args[0]:
                    raise Trapped(trap_at(TrapKind(expr.name), expr))
                return True
            case Op.AT:
                try:
                    return args[0][args[1]]
                except IndexError:
                    raise Trapped(trap_at(TrapKind.INDEX, expr)) from None
            case Op.NARROW:
                if not self._narrows(args[0], expr):
                    raise Trapped(trap_at(TrapKind.NARROW, expr))
                return args[0]
            case Op.COERCE:
                return self._fitted(expr, args[0])
            case Op.RECORD:
                assert isinstance(expr.type, RecordType)
                return self.universe.maker(expr.type.name)(*args)
            case Op.EACH:
                assert isinstance(expr.type, MapType)
                return FrozenMap((k, args[0]) for k in self.domain(expr.type.key))
        raise AssertionError(f"not an operator with a value: {expr.op}")

    def _fitted(self, expr: Apply, value: Value) -> Value:
        try:
            return self.coerced(value, expr.args[0].type, expr.type)
        except OutOfCapacity as short:
            subject = trap_at(TrapKind.BOUND, expr).subject
            raise OutOfCapacity(short.capacity, short.needed, subject) from None
        except OutOfBoundError:
            raise Trapped(trap_at(TrapKind.BOUND, expr)) from None

    def _narrows(self, value: Value, expr: Apply) -> bool:
        source = expr.args[0].type
        if isinstance(source, OptionType):
            return value is not None
        assert isinstance(expr.type, RecordType)
        return type(value) is self.universe.records[expr.type.name]

    def coerced(self, value: Value, source: Type, target: Type) -> Value:
        """A value of type `source` as one of type `target`; raises OutOfBoundError."""
        if isinstance(target, IntType):
            return _fitting(value, target.low <= value and not exceeds(value, target.high))
        if isinstance(source, RecordType) and not is_tuple(source):
            return value  # its fields were checked when it was built
        match source, target:
            case (RecordType(), RecordType()):
                pairs = zip(value, paired(source, target), strict=True)
                return Row(*(self.coerced(item, *pair) for item, pair in pairs))
            case (EnumType(), EnumType("str", members)):
                return _fitting(value, admits(members, value))
            case (OptionType(inner), OptionType(wanted)):
                return None if value is None else self.coerced(value, inner, wanted)
            case (_, OptionType(wanted)):
                return self.coerced(value, source, wanted)
            case (UnionType(), UnionType(variants)):
                classes = [self.universe.records[variant.name] for variant in variants]
                return _fitting(value, type(value) in classes)
            case (SetType(inner), SetType(wanted, capacity)):
                elements = frozenset(self.coerced(item, inner, wanted) for item in value)
                return _fitting(elements, not exceeds(len(elements), capacity))
            case (SeqType(inner), SeqType(wanted, limit)):
                items = tuple(self.coerced(item, inner, wanted) for item in value)
                return _fitting(items, not exceeds(len(items), limit))
            case (MapType(_, inner), MapType(_, wanted)):
                return FrozenMap((k, self.coerced(v, inner, wanted)) for k, v in value.items())
            case (BagType(inner), BagType(wanted, copies, capacity)):
                bag = FrozenBag((self.coerced(k, inner, wanted), n) for k, n in value.items())
                few = all(count <= copies for count in bag.values())
                return _fitting(bag, few and (capacity is None or len(bag) <= capacity))
        return value  # equal types

    def _comprehension(self, expr: Comprehension, frame: EvaluationFrame) -> Value:
        bodies = self._bodies(expr, 0, frame)
        match expr.fold:
            case Fold.ANY:
                return any(bodies)
            case Fold.ALL:
                return all(bodies)
            case Fold.SUM:
                return sum(bodies)
            case Fold.SET:
                return frozenset(bodies)
            case Fold.MIN | Fold.MAX:
                values = list(bodies)
                if values:
                    return min(values) if expr.fold is Fold.MIN else max(values)
                if expr.default is None:
                    raise Trapped(trap_at(TrapKind.EMPTY, expr))
                return self.value(expr.default, frame)
            case Fold.MAP:
                (binder,) = expr.binders
                return FrozenMap(zip(self.elements(binder.source, frame), bodies, strict=True))
        assert_never(expr.fold)

    def _bodies(self, expr: Comprehension, depth: int, frame: EvaluationFrame) -> Iterator[Value]:
        """The body for each binding of the binders from `depth` on, one by one."""
        binder = expr.binders[depth]
        inner = frame.inner()
        for element in self.elements(binder.source, frame):
            inner.locals[binder.name] = element
            if binder.condition is None or self.value(binder.condition, inner):
                if depth + 1 == len(expr.binders):
                    yield self.value(expr.body, inner)
                else:
                    yield from self._bodies(expr, depth + 1, inner)


def _later(name: str, frame: EvaluationFrame) -> Value:
    assert frame.after is not None, "only step properties read the later state"
    return frame.after[name]


def _fitting(value: Value, fits: bool) -> Value:
    if not fits:
        raise OutOfBoundError
    return value


def _size(collection: Value) -> int:
    if isinstance(collection, FrozenBag):
        return sum(collection.values())
    return len(collection)


def _with(mapping: FrozenMap[Value, Value], key: Value, value: Value) -> FrozenMap[Value, Value]:
    return FrozenMap({**mapping, key: value})


_SIMPLE: dict[Op, Callable[..., Value]] = {
    Op.NOT: operator.not_,
    Op.EQ: operator.eq,
    Op.LT: lambda a, b: a < b if type(a) is type(b) is int else order_key(a) < order_key(b),
    Op.LE: lambda a, b: a <= b if type(a) is type(b) is int else order_key(a) <= order_key(b),
    Op.ADD: operator.add,
    Op.SUB: operator.sub,
    Op.MUL: operator.mul,
    Op.NEG: operator.neg,
    Op.MIN: min,
    Op.MAX: max,
    Op.IS_NONE: lambda a: a is None,
    Op.SET: lambda *elements: frozenset(elements),
    Op.RANGE: lambda first, last: frozenset(range(first, last)),
    Op.UNION: operator.or_,
    Op.INTERSECTION: operator.and_,
    Op.DIFFERENCE: operator.sub,
    Op.SUBSET: operator.le,
    Op.QUORUM: lambda part, whole: 2 * _size(part) > _size(whole),
    Op.CONTAINS: lambda collection, element: element in collection,
    Op.SIZE: _size,
    Op.GET: operator.getitem,
    Op.WITH: _with,
    Op.SEQ: lambda *elements: elements,
    Op.TAKE: lambda sequence, count: sequence[:count],
    Op.DROP: lambda sequence, count: sequence[count:],
    Op.CONCAT: operator.add,
    Op.BAG: lambda *elements: FrozenBag(Counter(elements)),
    Op.COUNT: lambda bag, element: bag.get(element, 0),
}
