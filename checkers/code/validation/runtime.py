"""Run-time support for translated steps."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from typing import NoReturn

from quorate.language.evaluation.expressions import ExpressionEvaluator, OutOfBoundError
from quorate.language.evaluation.traps import trap_at
from quorate.language.evaluation.updates import ChangeRefusedError, apply_change
from quorate.language.ir.capacity import exceeds
from quorate.language.ir.nodes import Apply, Assign, Change, Mutate, TrapKind
from quorate.language.ir.types import BagType, SeqType, SetType, Type
from quorate.language.values.core import FrozenBag, FrozenMap, Value, order_key
from quorate.language.values.domains import values_of
from quorate.language.values.labels import Trapped
from quorate.language.values.universe import Universe

from .persistent import LargeBag, LargeSet, LongSeq, plain, record, settled, shared

_EMPTY: dict[type, Value] = {SetType: frozenset(), SeqType: (), BagType: FrozenBag()}


def trap(place: tuple[TrapKind, Apply | Assign | Mutate]) -> NoReturn:
    """End the step: an expression has no value."""
    raise Trapped(trap_at(*place))


def at(sequence: Value, index: int, node: Apply | Assign | Mutate) -> Value:
    """The element of a sequence."""
    try:
        return sequence[index]
    except IndexError:
        trap((TrapKind.INDEX, node))


def each(keys: tuple[Value, ...], value: Value) -> Value:
    """A map with one value at every key."""
    return FrozenMap(dict.fromkeys(keys, value))


def domain(kind: Type, universe: Universe) -> Iterator[Value]:
    """The values of a type, in order."""
    return map(shared, values_of(kind, universe))


def ordered(collection: Value) -> Iterable[Value]:
    """The elements in the order in which a loop of the spec meets them."""
    if isinstance(collection, tuple | LongSeq) or len(collection) < 2:
        return collection  # type: ignore[no-any-return]
    return sorted(collection, key=order_key)


def coerced(value: Value, node: Apply, meaning: ExpressionEvaluator) -> Value:
    """The value in another type, where each part has to be looked at."""
    try:
        return shared(meaning.coerced(plain(value), node.args[0].type, node.type))
    except OutOfBoundError:
        trap((TrapKind.BOUND, node))


def put(holder: Value, where: Value, new: Value) -> Value:
    """A map or a sequence with one value changed; `where` is there."""
    if isinstance(holder, tuple | LongSeq):
        items = list(holder)
        items[where] = new
        return settled(tuple(items))
    return holder.with_item(where, new)


def mutated(old: Value, node: Mutate, *args: Value) -> Value:
    """A collection after a change in place."""
    if node.change is Change.CLEAR:
        return _EMPTY[type(node.place.type)]
    try:
        match old:
            case LongSeq():
                return _longer(old, node, args)
            case LargeSet():
                return _larger(old, node, args[0])
            case LargeBag():
                return _fuller(old, node, args[0])
        return settled(apply_change(node.change, node.place.type, old, list(args)))
    except ChangeRefusedError as refused:
        trap((refused.kind, node))


def _longer(old: LongSeq, node: Mutate, args: tuple[Value, ...]) -> Value:
    assert isinstance(node.place.type, SeqType)
    match node.change:
        case Change.APPEND if not exceeds(len(old) + 1, node.place.type.capacity, node.place.var):
            return old.appended(args[0])
        case Change.APPEND:
            raise ChangeRefusedError(TrapKind.BOUND)
        case Change.POP_FIRST:
            return old[1:]
    return old[:-1]


def _larger(old: LargeSet, node: Mutate, argument: Value) -> Value:
    assert isinstance(node.place.type, SetType)
    capacity = node.place.type.capacity
    if node.change in (Change.DISCARD, Change.REMOVE):
        if argument in old:
            return settled(old.without(argument))
        if node.change is Change.REMOVE:
            raise ChangeRefusedError(TrapKind.MISSING)
        return old
    for element in (argument,) if node.change is Change.ADD else argument:
        old = old.with_item(element, True)
    if exceeds(len(old), capacity, node.place.var):
        raise ChangeRefusedError(TrapKind.BOUND)
    return old


def _fuller(old: LargeBag, node: Mutate, element: Value) -> Value:
    """As `apply_change` does with a bag of this one element, and the rest aside."""
    kind = node.place.type
    assert isinstance(kind, BagType)
    before = old.get(element, 0)
    own = apply_change(node.change, kind, FrozenBag({element: before} if before else {}), [element])
    if not own:
        return settled(old.without(element)) if before else old
    new = old.with_item(element, own[element])
    if kind.capacity is not None and len(new) > kind.capacity:
        raise ChangeRefusedError(TrapKind.BOUND)
    return new


FUNCTIONS: dict[str, Callable[..., object]] = {
    one.__name__: one
    for one in (
        trap, at, each, ordered, coerced, put, mutated, record, settled, shared, domain, order_key,
        Counter, FrozenBag, FrozenMap,
    )
}  # fmt: skip
