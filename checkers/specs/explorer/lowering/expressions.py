"""Expressions to values; conditions to jumps."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import assert_never

from quorate.language.evaluation.traps import may_overflow
from quorate.language.ir.nodes import (
    EFFECT,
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
from quorate.language.ir.signatures import max_size
from quorate.language.ir.type_text import shown
from quorate.language.ir.types import (
    BOOL,
    EnumType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    SetType,
    Type,
    UnionType,
    cardinality,
)
from quorate.language.ir.walk import locals_bound, locals_read, state_read, state_written

from ..states.layout import (
    DENSE_LIMIT,
    ArrayLayout,
    BitLayout,
    LayoutError,
    ScalarLayout,
    ValueLayout,
    enumerable,
    layout_of,
)
from . import collections, numbers, sequences, shapes
from .access import (
    LlvmValue,
    MemoryLocation,
    copied,
    item_place,
    part_named,
    read,
    structure,
    temporary,
    write,
)
from .coercion import coerce
from .context import LoweringContext, adapted, local_slot, most_elements, result_layout, set_local
from .llvm_builder import Bit, Word
from .order import equal, from_ordinal, ordinal
from .restriction import is_variant, nonempty, packed_literal, restricted, variants
from .rewriting import conjunction, conjuncts

ENUMERATION_LIMIT = 2**24
"""Values of a type that compiled code runs through, at most."""

LISTED = 4096
"""The corresponding limit for types without ordinals, such as sets with a capacity."""


def lower(cx: LoweringContext, expr: Expr) -> LlvmValue:
    """The value of an expression; the layout is `result_layout(expr)`, for ints any that fits."""
    cx.place = expr.span or cx.place
    return cx.once(expr, _lowered)


def _lowered(cx: LoweringContext, expr: Expr) -> LlvmValue:
    try:
        match expr:
            case Const():
                return _constant(cx, expr)
            case Local(_, name):
                found = cx.locals[name]
                return read(cx.fn, found) if isinstance(found, MemoryLocation) else found
            case Var(_, name, after):
                return read(cx.fn, (cx.after if after else cx.variables)[name])
            case Apply(op=Op.AND | Op.OR):
                return _truth(cx, condition(cx, expr))
            case Apply(op=Op.IF):
                return _choice(cx, expr)
            case Apply():
                return _apply(cx, expr)
            case Comprehension():
                return _comprehension(cx, expr)
            case Do(_, body, result):
                # Names bound inside end here: another `Do` may have them with other types.
                outside = dict(cx.locals)
                run_pure(cx, body)
                value = lower(cx, result)
                cx.locals = outside
                return value
    except LayoutError as error:
        error.span = error.span or expr.span
        raise
    assert_never(expr)


def lower_as(cx: LoweringContext, expr: Expr, layout: ValueLayout) -> LlvmValue:
    """The value of an expression in a given layout of its type."""
    return adapted(cx, lower(cx, expr), layout)


def word_of(cx: LoweringContext, expr: Expr) -> Word:
    """The value of an int expression as a number."""
    return lower(cx, expr).raw


# Conditions


def condition(cx: LoweringContext, expr: Expr) -> Bit:
    """The value of a bool expression."""
    match expr:
        case Const(_, value):
            return bool(value)
        case Apply(op=Op.AND | Op.OR) | Comprehension(fold=Fold.ANY | Fold.ALL):
            return _jumped(cx, expr)
        case Apply():
            found = _predicate(cx, expr)
            if found is not None:
                return found
    return cx.fn.compare("ne", lower(cx, expr).raw, 0)


def _truth(cx: LoweringContext, bit: Bit) -> LlvmValue:
    return LlvmValue(layout_of(BOOL), cx.fn.word(bit))


def _jumped(cx: LoweringContext, expr: Expr) -> Bit:
    """The truth of an expression that is best lowered to jumps."""
    fn = cx.fn
    slot = fn.bit_slot()
    branches(cx, expr, lambda: fn.store_bit(slot, True), lambda: fn.store_bit(slot, False))
    return fn.load_bit(slot)


def jump_if(cx: LoweringContext, expr: Expr, yes: str, no: str) -> None:
    """Jump to one of two blocks."""
    fn = cx.fn
    match expr:
        case Apply(op=Op.NOT, args=(inner,)):
            jump_if(cx, inner, no, yes)
        case Apply(op=Op.AND | Op.OR as op, args=args):
            for arg in args[:-1]:
                following = fn.block()
                first = (following, no) if op is Op.AND else (yes, following)
                jump_if(cx, arg, *first)
                fn.at(following)
            jump_if(cx, args[-1], yes, no)
        case Comprehension(fold=Fold.ANY, binders=binders, body=body):
            over(cx, binders[:-1], lambda: _look_for(cx, binders[-1], body, yes))
            fn.jump(no)
        case Comprehension(fold=Fold.ALL, binders=binders, body=body):
            opposite = Apply(BOOL, Op.NOT, (body,))
            over(cx, binders[:-1], lambda: _look_for(cx, binders[-1], opposite, no))
            fn.jump(yes)
        case Do(_, statements, result):
            outside = dict(cx.locals)
            run_pure(cx, statements)
            jump_if(cx, result, yes, no)
            cx.locals = outside
        case _:
            fn.branch(condition(cx, expr), yes, no)


def _look_for(cx: LoweringContext, binder: Binder, body: Expr, hit: str) -> None:
    """Jump to a block if one of the binder's elements fulfils the body, else go on."""
    fn = cx.fn
    source, conditions = _filtered(cx, binder, conjuncts(binder.condition) + conjuncts(body))
    if not conditions and isinstance(source, LlvmValue) and isinstance(source.layout, BitLayout):
        fn.when(nonempty(fn, source), lambda: fn.jump(hit))
        return

    def test(value: LlvmValue) -> None:
        following = fn.block()
        cx.locals[binder.name] = value
        test = conjunction(conditions)
        if test is None:
            fn.jump(hit)
        else:
            jump_if(cx, test, hit, following)
        fn.at(following)

    each_element(cx, source, test)
    cx.locals.pop(binder.name, None)


def _filtered(
    cx: LoweringContext, binder: Binder, conditions: list[Expr]
) -> tuple[Expr | LlvmValue, list[Expr]]:
    """A binder's source, `narrowed` unless it is lazy, and the remaining conditions."""
    if _lazy(binder.source):
        return binder.source, conditions
    return narrowed(cx, lower(cx, binder.source), binder.name, binder.type, conditions)


def _lazy(source: Expr) -> bool:
    """True if the collection can be iterated without building it."""
    return isinstance(source, Apply) and source.op in (Op.DOMAIN, Op.RANGE)


def narrowed(
    cx: LoweringContext, source: LlvmValue, name: str, kind: Type, conditions: list[Expr]
) -> tuple[LlvmValue, list[Expr]]:
    """Filter a collection by the leading conditions on `name` that have lookup tables.

    Returns the filtered collection and the remaining conditions.
    """
    if not isinstance(source.layout, BitLayout) or not conditions:
        return source, conditions
    found, left = cx.tables.masks(name, kind, conditions)

    def number(key: Expr) -> Word:
        return ordinal(cx.fn, lower_as(cx, key, layout_of(key.type)))

    return restricted(cx, source, found, number), left


def _predicate(cx: LoweringContext, expr: Apply) -> Bit | None:
    """Operators that give a bool, None for others."""
    fn = cx.fn
    match expr.op:
        case Op.CHECK if expr.label == EFFECT:
            cx.report_effect()
            return True
        case Op.CHECK:
            holds = condition(cx, expr.args[0])
            fn.unless(holds, cx.refuse(TrapKind(expr.name), expr))
            return True
        case Op.NOT:
            return fn.negated(condition(cx, expr.args[0]))
        case Op.EQ:
            return _equality(cx, lower(cx, expr.args[0]), lower(cx, expr.args[1]))
        case Op.LT | Op.LE:
            left = word_of(cx, expr.args[0])
            right = word_of(cx, expr.args[1])
            return fn.compare("slt" if expr.op is Op.LT else "sle", left, right)
        case Op.IS:
            return shapes.has_variant(fn, lower(cx, expr.args[0]), expr.name)
        case Op.IS_NONE:
            return shapes.is_none(fn, lower(cx, expr.args[0]))
        case Op.SUBSET:
            return collections.subset(fn, lower(cx, expr.args[0]), lower(cx, expr.args[1]))
        case Op.QUORUM:
            return _quorum(cx, *expr.args)
        case Op.CONTAINS:
            return _membership(cx, expr)
    return None


def _quorum(cx: LoweringContext, part: Expr, whole: Expr) -> Bit:
    """The domain of a type need not be made to be counted."""
    twice = cx.fn.op("shl", _count(cx, part), 1)
    if isinstance(whole, Apply) and whole.op is Op.DOMAIN:
        return cx.fn.compare("slt", max_size(whole.type), twice)
    return cx.fn.compare("slt", _count(cx, whole), twice)


def _count(cx: LoweringContext, collection: Expr) -> Word:
    return word_of(cx, Apply(IntType(0, max_size(collection.type)), Op.SIZE, (collection,)))


def _equality(cx: LoweringContext, left: LlvmValue, right: LlvmValue) -> Bit:
    fn = cx.fn
    if isinstance(left.layout, ScalarLayout):
        return fn.compare("eq", left.raw, right.raw)
    if left.layout == right.layout:
        return equal(fn, left, right)
    # Sets of one type with different room.
    same_size = fn.compare("eq", collections.size(fn, left), collections.size(fn, right))
    return fn.both(same_size, collections.subset(fn, left, right))


def _membership(cx: LoweringContext, expr: Apply) -> Bit:
    source, item = expr.args
    if isinstance(source, Apply) and source.op is Op.RANGE:
        # The range need not be built: Python writes `low <= x < high` this way too.
        low, high = (word_of(cx, arg) for arg in source.args)
        value = word_of(cx, item)
        above = cx.fn.compare("sle", low, value)
        return cx.fn.both(above, cx.fn.compare("slt", value, high))
    collection = lower(cx, source)
    return collections.contains(cx.fn, collection, lower(cx, item))


# Operators


def _constant(cx: LoweringContext, expr: Const) -> LlvmValue:
    layout = layout_of(expr.type)
    if isinstance(expr.type, EnumType):
        return LlvmValue(layout, expr.type.members.index(str(expr.value)))
    if expr.value is None:
        return shapes.absent(cx.fn, layout)
    return LlvmValue(layout, int(expr.value))


def _choice(cx: LoweringContext, expr: Apply) -> LlvmValue:
    """IF: only the chosen arm is evaluated."""
    fn = cx.fn
    layout = result_layout(expr)
    test, then, orelse = expr.args
    slot = fn.slot() if layout.small else fn.pointer_slot()

    def keep(arm: Expr) -> None:
        value = lower_as(cx, arm, layout)
        if layout.small:
            fn.store(slot, value.raw)
        else:
            fn.store_pointer(slot, value.address)

    branches(cx, test, partial(keep, then), partial(keep, orelse))
    return LlvmValue(layout, fn.load(slot) if layout.small else fn.load_pointer(slot))


def _apply(cx: LoweringContext, expr: Apply) -> LlvmValue:
    bit = _predicate(cx, expr)
    if bit is not None:
        return _truth(cx, bit)
    return packed_literal(cx, expr) or _OPERATORS[expr.op](cx, expr)


def _arithmetic(cx: LoweringContext, expr: Apply) -> LlvmValue:
    return numbers.arithmetic(cx, expr, [word_of(cx, arg) for arg in expr.args])


def _field(cx: LoweringContext, expr: Apply) -> LlvmValue:
    (inner,) = expr.args
    match inner:
        case Apply(op=Op.NARROW, args=(source,)) if isinstance(source.type, UnionType):
            # Read from the union as it lies there: a wide variant need not be copied out.
            union = lower(cx, source)
            assert isinstance(inner.type, RecordType)
            _check_variant(cx, union, inner)
            return part_named(cx.fn, part_named(cx.fn, union, inner.type.name), expr.name)
    return part_named(cx.fn, lower(cx, inner), expr.name)


def _check_variant(cx: LoweringContext, union: LlvmValue, expr: Apply) -> None:
    assert isinstance(expr.type, RecordType)
    cx.fn.unless(shapes.has_variant(cx.fn, union, expr.type.name), cx.refuse(TrapKind.NARROW, expr))


def _narrow(cx: LoweringContext, expr: Apply) -> LlvmValue:
    value = lower(cx, expr.args[0])
    if isinstance(value.layout.kind, OptionType):
        cx.fn.when(shapes.is_none(cx.fn, value), cx.refuse(TrapKind.NARROW, expr))
        return shapes.unwrapped(cx.fn, value)
    _check_variant(cx, value, expr)
    assert isinstance(expr.type, RecordType)
    return shapes.variant(cx.fn, value, expr.type.name)


def _coerce(cx: LoweringContext, expr: Apply) -> LlvmValue:
    bound = cx.refuse(TrapKind.BOUND, expr)
    match expr.type, expr.args[0]:
        case SetType(element, int()), Comprehension(SetType(same, None)) as source if (
            element == same and most_elements(source) > DENSE_LIMIT
        ):  # It has no layout of its own.
            return _set_of(cx, source, result_layout(expr), bound)
    return coerce(cx.fn, lower(cx, expr.args[0]), result_layout(expr), bound)


def _record(cx: LoweringContext, expr: Apply) -> LlvmValue:
    layout = structure(layout_of(expr.type))
    assert isinstance(layout.kind, RecordType)
    parts = [layout.parts[name].layout for name, _ in layout.kind.fields]
    values = [lower_as(cx, arg, part) for arg, part in zip(expr.args, parts, strict=True)]
    return shapes.record(cx.fn, layout, values)


def _domain(cx: LoweringContext, expr: Apply) -> LlvmValue:
    layout = result_layout(expr)
    if not isinstance(layout, BitLayout):
        raise LayoutError("all values of this type are too many to explore", expr.span)
    return collections.full_set(cx.fn, layout)


def _literal(cx: LoweringContext, expr: Apply) -> LlvmValue:
    """SET, BAG and SEQ of given elements."""
    layout = result_layout(expr)
    element = collections.element_layout(layout)
    values = [lower_as(cx, arg, element) for arg in expr.args]
    result = temporary(cx.fn, layout)
    never = cx.overflow(str(layout.kind))
    for value in values:
        if expr.op is Op.SET:
            collections.insert(cx.fn, result, value, never)
        elif expr.op is Op.BAG:
            collections.add_copies(cx.fn, result, value, 1, never)
        else:
            sequences.append(cx.fn, result, value, never)
    return read(cx.fn, result)


def _range(cx: LoweringContext, expr: Apply) -> LlvmValue:
    layout = result_layout(expr)
    result = temporary(cx.fn, layout)
    element = collections.element_layout(layout)
    low, high = (word_of(cx, arg) for arg in expr.args)

    def put(number: Word, _after: str) -> None:
        collections.insert(cx.fn, result, LlvmValue(element, number), cx.overflow("range"))

    cx.fn.count(low, high, put)
    return read(cx.fn, result)


def _set_operator(cx: LoweringContext, expr: Apply) -> LlvmValue:
    left, right = (lower(cx, arg) for arg in expr.args)
    layout = result_layout(expr)
    return collections.combine(cx.fn, expr.op.value, left, right, layout, cx.overflow("set"))


def _size(cx: LoweringContext, expr: Apply) -> LlvmValue:
    return LlvmValue(layout_of(expr.type), collections.size(cx.fn, lower(cx, expr.args[0])))


def _each(cx: LoweringContext, expr: Apply) -> LlvmValue:
    layout = layout_of(expr.type)
    assert isinstance(layout, ArrayLayout)
    return shapes.each(cx.fn, layout, lower_as(cx, expr.args[0], layout.item))


def _key(cx: LoweringContext, expr: Expr, mapping: LlvmValue) -> LlvmValue:
    assert isinstance(mapping.layout.kind, MapType)
    return lower_as(cx, expr, layout_of(mapping.layout.kind.key))


def _get(cx: LoweringContext, expr: Apply) -> LlvmValue:
    mapping = lower(cx, expr.args[0])
    return shapes.get(cx.fn, mapping, _key(cx, expr.args[1], mapping))


def _with(cx: LoweringContext, expr: Apply) -> LlvmValue:
    mapping = lower(cx, expr.args[0])
    key = _key(cx, expr.args[1], mapping)
    assert isinstance(mapping.layout, ArrayLayout)
    value = lower_as(cx, expr.args[2], mapping.layout.item)
    return shapes.with_item(cx.fn, mapping, key, value)


def _at(cx: LoweringContext, expr: Apply) -> LlvmValue:
    sequence = lower(cx, expr.args[0])
    index = word_of(cx, expr.args[1])
    return sequences.element_at(cx.fn, sequence, index, cx.refuse(TrapKind.INDEX, expr))


def _slice(cx: LoweringContext, expr: Apply) -> LlvmValue:
    sequence = lower(cx, expr.args[0])
    count = word_of(cx, expr.args[1])
    cut = sequences.taken if expr.op is Op.TAKE else sequences.dropped
    return cut(cx.fn, sequence, count)


def _concat(cx: LoweringContext, expr: Apply) -> LlvmValue:
    left, right = (lower(cx, arg) for arg in expr.args)
    return sequences.concatenated(cx.fn, left, right, layout_of(expr.type))


def _copies(cx: LoweringContext, expr: Apply) -> LlvmValue:
    bag, element = (lower(cx, arg) for arg in expr.args)
    return LlvmValue(layout_of(expr.type), collections.copies_of(cx.fn, bag, element))


_OPERATORS: dict[Op, Callable[[LoweringContext, Apply], LlvmValue]] = {
    **dict.fromkeys((Op.ADD, Op.SUB, Op.MUL, Op.NEG, Op.MIN, Op.MAX), _arithmetic),
    **dict.fromkeys((Op.FLOORDIV, Op.MOD), _arithmetic),
    **dict.fromkeys((Op.SET, Op.BAG, Op.SEQ), _literal),
    **dict.fromkeys((Op.UNION, Op.INTERSECTION, Op.DIFFERENCE), _set_operator),
    **dict.fromkeys((Op.TAKE, Op.DROP), _slice),
    Op.FIELD: _field,
    Op.NARROW: _narrow,
    Op.COERCE: _coerce,
    Op.RECORD: _record,
    Op.DOMAIN: _domain,
    Op.RANGE: _range,
    Op.SIZE: _size,
    Op.EACH: _each,
    Op.GET: _get,
    Op.WITH: _with,
    Op.AT: _at,
    Op.CONCAT: _concat,
    Op.COUNT: _copies,
}


# Binders and folds


def over(cx: LoweringContext, binders: tuple[Binder, ...], body: Callable[[], None]) -> None:
    """The body for each binding of nested binders, the first outermost."""
    if not binders:
        body()
        return
    with_elements(cx, binders[0], lambda: over(cx, binders[1:], body))


def with_elements(cx: LoweringContext, binder: Binder, body: Callable[[], None]) -> None:
    """The body with the binder's name bound to each element that its condition admits."""
    source, conditions = _filtered(cx, binder, conjuncts(binder.condition))

    def bound(value: LlvmValue) -> None:
        cx.locals[binder.name] = value
        _only_if(cx, conjunction(conditions), body)

    each_element(cx, source, bound)
    cx.locals.pop(binder.name, None)


def _only_if(cx: LoweringContext, test: Expr | None, body: Callable[[], None]) -> None:
    """The body where a condition holds, or there is none."""
    if test is None:
        body()
        return
    run = cx.fn.block()
    following = cx.fn.block()
    jump_if(cx, test, run, following)
    cx.fn.at(run)
    body()
    cx.fn.begin(following)


def each_element(
    cx: LoweringContext, source: Expr | LlvmValue, body: Callable[[LlvmValue], None]
) -> None:
    """The body for each element of a collection; domains and ranges are not built."""
    match source:
        case LlvmValue():
            collections.iterate(cx.fn, source, lambda element, _: body(element))
        case Apply(op=Op.DOMAIN, type=SetType(element)):
            each_of_type(cx, element, body)
        case Apply(op=Op.RANGE, args=(low, high), type=SetType(element)):
            layout = layout_of(element)
            start = word_of(cx, low)
            stop = word_of(cx, high)
            cx.fn.count(start, stop, lambda number, _: body(LlvmValue(layout, number)))
        case _:
            each_element(cx, lower(cx, source), body)


def each_of_type(cx: LoweringContext, kind: Type, body: Callable[[LlvmValue], None]) -> None:
    """The body for each value of a type."""
    if not enumerable(kind) and cardinality(kind) <= LISTED:
        _each_listed(cx, layout_of(kind), body)
        return
    if not enumerable(kind) or cardinality(kind) > ENUMERATION_LIMIT:
        raise LayoutError(
            f"the {cardinality(kind):,} values of {shown(kind)} are too many to try: begin with "
            "a guard that asks for an element of a set"
        )
    layout = layout_of(kind)
    cx.fn.count(0, cardinality(kind), lambda i, _: body(from_ordinal(cx.fn, layout, i)))


def _each_listed(
    cx: LoweringContext, layout: ValueLayout, body: Callable[[LlvmValue], None]
) -> None:
    """Iterate over a type without ordinals. Its values are constants of the module."""
    fn = cx.fn
    table = fn.module.table(cx.tables.listed(layout))
    size = max(layout.words, 1)

    def one(number: Word, _after: str) -> None:
        place = MemoryLocation(layout, fn.offset(table, fn.mul(number, size)), alone=True)
        body(read(fn, place))

    fn.count(0, cardinality(layout.kind), one)


def _comprehension(cx: LoweringContext, expr: Comprehension) -> LlvmValue:
    match expr.fold:
        case Fold.ANY | Fold.ALL:
            return _truth(cx, condition(cx, expr))
        case Fold.SUM:
            return _sum(cx, expr)
        case Fold.MIN | Fold.MAX:
            return _extremum(cx, expr)
        case Fold.SET:
            return _set_of(cx, expr, result_layout(expr), cx.overflow("set"))
        case Fold.MAP:
            return _map_of(cx, expr)
    assert_never(expr.fold)


def _sum(cx: LoweringContext, expr: Comprehension) -> LlvmValue:
    fn = cx.fn
    counted = _selection(cx, expr) if expr.body == Const(expr.body.type, 1) else None
    if counted is not None:
        return LlvmValue(layout_of(expr.type), collections.size(fn, counted))
    total = fn.variable(0)
    if may_overflow(expr):
        high = fn.variable(0)
        over(cx, expr.binders, lambda: numbers.add_to(cx, total, high, word_of(cx, expr.body)))
        return numbers.fitted(cx, expr, fn.load(total), fn.load(high))

    def tally() -> None:
        number = word_of(cx, expr.body)
        fn.store(total, fn.add(fn.load(total), number))

    over(cx, expr.binders, tally)
    return LlvmValue(layout_of(expr.type), fn.load(total))


def _extremum(cx: LoweringContext, expr: Comprehension) -> LlvmValue:
    fn = cx.fn
    best = fn.variable(0)
    found = fn.bit_slot()
    fn.store_bit(found, False)

    def improve() -> None:
        number = word_of(cx, expr.body)
        so_far = fn.load(best)
        pair = (number, so_far) if expr.fold is Fold.MIN else (so_far, number)
        better = fn.compare("slt", *pair)
        fn.store(best, fn.select(fn.load_bit(found), fn.select(better, number, so_far), number))
        fn.store_bit(found, True)

    over(cx, expr.binders, improve)

    def empty() -> None:
        if expr.default is None:
            cx.refuse(TrapKind.EMPTY, expr)()
        else:
            fn.store(best, word_of(cx, expr.default))

    fn.when(fn.negated(fn.load_bit(found)), empty)
    return LlvmValue(layout_of(expr.type), fn.load(best))


def _selection(cx: LoweringContext, expr: Comprehension) -> LlvmValue | None:
    """The elements of a dense set that fulfil a condition that tables know; None for others."""
    if len(expr.binders) > 1 or _lazy(expr.binders[0].source):
        return None
    (binder,) = expr.binders
    conditions = conjuncts(binder.condition)
    layout = result_layout(binder.source)
    dense = isinstance(layout, BitLayout)
    if not dense or cx.tables.masks(binder.name, binder.type, conditions)[1]:
        return None
    source = lower(cx, binder.source)
    return narrowed(cx, source, binder.name, binder.type, conditions)[0]


def _selected(cx: LoweringContext, expr: Comprehension, layout: ValueLayout) -> LlvmValue | None:
    """A set that is part of a dense set, as it is or as the variant that all its elements are."""
    binder = expr.binders[0]
    if not isinstance(layout, BitLayout):
        return None
    variant = is_variant(expr.body, binder.name)
    if variant is None:
        if not (isinstance(expr.body, Local) and expr.body.name == binder.name):
            return None
        elements = _selection(cx, expr)
        return elements if elements is not None and elements.layout == layout else None
    known = Apply(BOOL, Op.IS, (Local(binder.type, binder.name),), variant)
    if known not in conjuncts(binder.condition):
        return None
    elements = _selection(cx, expr)
    return None if elements is None else variants(cx.fn, elements, variant, layout)


def _set_of(
    cx: LoweringContext, expr: Comprehension, layout: ValueLayout, full: collections.Refuse
) -> LlvmValue:
    selected = _selected(cx, expr, layout)
    if selected is not None:
        return selected
    element = collections.element_layout(layout)
    result = temporary(cx.fn, layout)

    def put() -> None:
        value = lower_as(cx, expr.body, element)
        collections.insert(cx.fn, result, value, full)

    over(cx, expr.binders, put)
    return read(cx.fn, result)


def _map_of(cx: LoweringContext, expr: Comprehension) -> LlvmValue:
    layout = layout_of(expr.type)
    assert isinstance(layout, ArrayLayout)
    assert isinstance(layout.kind, MapType)
    result = temporary(cx.fn, layout)
    (binder,) = expr.binders
    key = layout_of(layout.kind.key)
    item = layout.item

    def put(index: Word, _after: str) -> None:
        cx.locals[binder.name] = from_ordinal(cx.fn, key, index)
        write(cx.fn, item_place(cx.fn, result, index), lower_as(cx, expr.body, item))

    cx.fn.count(0, layout.count, put)
    cx.locals.pop(binder.name, None)
    return read(cx.fn, result)


# Pure statements


def run_pure(cx: LoweringContext, body: tuple[Stmt, ...]) -> None:
    """The statements of a `Do`: they change locals only."""
    for stmt in body:
        match stmt:
            case Bind():
                bind(cx, stmt)
            case If(test, then, orelse):
                branches(cx, test, partial(run_pure, cx, then), partial(run_pure, cx, orelse))
            case For(_, inner):
                for_each(cx, stmt, partial(run_pure, cx, inner))
            case _:
                raise AssertionError(f"not a pure statement: {stmt!r}")


def bind(cx: LoweringContext, stmt: Bind) -> None:
    """Set a local."""
    value = lower(cx, stmt.value)
    slot = local_slot(cx, stmt.name, stmt.type, lambda: most_elements(stmt.value))
    set_local(cx, Local(stmt.type, stmt.name), slot, value)


def branches(
    cx: LoweringContext, test: Expr, then: Callable[[], None], orelse: Callable[[], None]
) -> None:
    """Two arms of statements."""
    fn = cx.fn
    yes = fn.block()
    no = fn.block()
    after = fn.block()
    jump_if(cx, test, yes, no)
    fn.at(yes)
    then()
    fn.jump(after)
    fn.at(no)
    orelse()
    fn.begin(after)


def for_each(cx: LoweringContext, loop: For, body: Callable[[], None]) -> None:
    """A loop. If its body may change what the source was computed from, it runs over a copy."""
    binder = loop.binder
    own = locals_bound(loop.body)
    written = state_written(loop.body)
    changed = own & locals_read(binder.source) or written & state_read(binder.source)

    def bound(value: LlvmValue) -> None:
        cx.note_change(of_locals=own, of_state=written)  # by an earlier round
        cx.locals[binder.name] = value
        _only_if(cx, binder.condition, body)

    needs_copy = changed and not _lazy(binder.source)
    source = snapshot(cx, lower(cx, binder.source)) if needs_copy else binder.source
    each_element(cx, source, bound)
    cx.locals.pop(binder.name, None)


def snapshot(cx: LoweringContext, value: LlvmValue) -> LlvmValue:
    """The value, out of reach of later changes."""
    return value if value.layout.small else read(cx.fn, copied(cx.fn, value))
