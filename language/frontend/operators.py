"""Operators: and, or, not, arithmetic, comparison, membership, displays."""

from __future__ import annotations

import ast
from dataclasses import replace
from enum import Flag

from ..base.diagnostics import Code
from ..ir.nodes import (
    Apply,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    Local,
    Op,
    Stmt,
)
from ..ir.types import (
    BOOL,
    BagType,
    DictType,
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
    is_string,
    is_subtype,
    tuple_of,
)
from ..ir.unions import INFINITY, is_mixed, is_tagged
from . import (
    addresses,
    aliases,
    arithmetic,
    class_uses,
    construct,
    dict_making,
    dict_reads,
    eager,
    entries,
    enumerations,
    fields,
    members,
    mixed,
    nested,
    ordering,
    ranges,
    refusals,
    special,
    tables,
    texts,
    tuples,
    untested,
)
from .aliases import is_range
from .comprehensions import as_set, element_type
from .context import Body
from .expressions import (
    coerce,
    common_type,
    condition,
    declines,
    described,
    expression,
    expression_hinted,
    is_none,
    meaning,
    translate,
    unify,
    untyped_field,
)
from .inlining import bind_local
from .narrowing import contradictory, learn
from .typing_rules import BLANK_LIST, BLANK_SET, describe, fits, is_blank, join

_OPERAND = "an operand of {} is None"
COMPARISONS = {ast.Lt: Op.LT, ast.LtE: Op.LE, ast.Gt: Op.LT, ast.GtE: Op.LE}
SET_OPERATORS = {
    ast.BitOr: Op.UNION,
    ast.BitAnd: Op.INTERSECTION,
    ast.Sub: Op.DIFFERENCE,
}


def unary(body: Body, node: ast.UnaryOp) -> Expr:
    """not, minus."""
    match node.op:
        case ast.Not():
            return construct.negation(condition(body, node.operand), body.span(node))
    return arithmetic.unary(body, node)


def binary_operator(body: Body, node: ast.BinOp, expected: Type | None) -> Expr:
    """The operand that is a display takes its element type from the other."""
    if isinstance(node.right, ast.Dict) and (merged := entries.as_display(body, node)):
        return translate(body, merged, expected)
    displays = (ast.Set, ast.List, ast.SetComp)
    if isinstance(node.left, ast.List) and isinstance(node.op, ast.Mult):
        left, right = translate(body, node.left, expected), expression(body, node.right)
    elif isinstance(node.left, displays) and not isinstance(node.right, displays):
        right = expression(body, node.right)
        left = translate(body, node.left, right.type)
    else:
        shown = isinstance(node.left, displays)
        left = translate(body, node.left, expected) if shown else expression(body, node.left)
        hinted = isinstance(node.right, displays) or _needs_hint(node.right)
        right = translate(body, node.right, left.type) if hinted else expression(body, node.right)
    match node.left, right.type:
        case ast.Call(ast.Attribute(whole, "keys")), SeqType():  # A view takes any iterable.
            if isinstance(getattr(body.unit.translated.get(whole), "type", None), DictType):
                right = as_set(body, node.right)
    if isinstance(node.op, ast.Add):
        class_uses.joined(body, left, right, node)
    if isinstance(node.op, ast.Add | ast.BitOr) and join(left.type, right.type) is None:
        left, right = _with_typed_none([left, right])
    made = binary(body, node.op, left, right, node)
    if (
        isinstance(node.op, ast.Sub)
        and isinstance(node.right, ast.Set)
        and any(map(is_none, node.right.elts))
    ):
        return _without_none(body, made, node)
    return made


def _without_none(body: Body, items: Expr, node: ast.expr) -> Expr:
    """The result of `s - {None}`, in a type that shows that it has no None."""
    from .lowering import Block, where

    block = Block(body, node)
    binder, item = block.each(items)
    if not isinstance(item.type, OptionType) or not ordering.is_loose(body.unit, items):
        return items
    present = where(binder, construct.negation(Apply(BOOL, Op.IS_NONE, (item,))))
    made = block.gathered([present], Apply(item.type.inner, Op.NARROW, (item,), span=block.span))
    facts = aliases.facts_of(body.unit, items) & {aliases.FROZEN}
    return ordering.marked(body.unit, aliases.marked(body, made, node, facts), loose=True)


def binary(body: Body, operator: ast.operator, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """A binary operator on translated operands."""
    from . import collection_methods, counters, flags, slices, text_operations

    kind = type(operator)
    if kind is ast.Div:
        refusals.refuse_division(body, node)
    span = body.span(node)
    left = untested.present(body, left, node, _OPERAND)
    if not (kind is ast.Mod and is_string(left.type)):
        right = untested.present(body, right, node, _OPERAND)
    if own := special.binary(body, operator, left, right, node):
        return own
    if kind in (ast.Add, ast.Sub, ast.Mult) and any(map(mixed.may_be_infinite, (left, right))):
        return mixed.added(body, operator, left, right, node)
    if kind in (ast.BitOr, ast.BitAnd) and is_mixed(right.type):
        left = nested.taken(body, left, BLANK_SET)
    left, right = mixed.operands(
        *((left, right) if kind in (ast.Mult, ast.Mod) else nested.beside(body, left, right))
    )
    if (is_string(left.type) or is_string(right.type)) and kind in text_operations.OPERATORS:
        return text_operations.applied(body, node, text_operations.OPERATORS[kind], left, right)
    if kind in counters.COUNTS and counters.is_counter(left) and counters.is_counter(right):
        return counters.combined(body, operator, left, right, node)
    if kind in flags.OPERATORS and (flags.is_flag(body, left) or flags.is_flag(body, right)):
        return flags.combined(body, operator, left, right, node)
    if kind is ast.BitOr and isinstance(left.type, DictType | MapType):
        return dict_making.merged(body, left, right, node)
    if kind is ast.Add and tuples.is_positional(left.type) and tuples.is_positional(right.type):
        return tuples.joined(left, right, span)
    left, right = enumerations.as_number(body, left), enumerations.as_number(body, right)
    left, right = tuples.alike(body, left, right, node)
    if arithmetic.is_number(left) and arithmetic.is_number(right):
        return arithmetic.binary(body, operator, left, right, node)
    sets = isinstance(left.type, SetType) and isinstance(right.type, SetType)
    if sets and kind is ast.BitXor:
        return collection_methods.exclusive(body, left, right, node)
    for items, times in ((left, right), (right, left)) if kind is ast.Mult else ():
        if isinstance(times.type, IntType):
            repeated = tuples.as_sequence(body, items, node)
            if isinstance(repeated.type, SeqType):
                return slices.repeated(body, repeated, times, node)
    if sets and kind in SET_OPERATORS:
        return _set_operator(body, SET_OPERATORS[kind], left, right, node)
    if isinstance(left.type, SeqType) and isinstance(right.type, SeqType) and kind is ast.Add:
        element = getattr(join(left.type, right.type), "element", None)
        if element is not None:
            kinds = SeqType(element, left.type.capacity), SeqType(element, right.type.capacity)
            args = coerce(body, left, kinds[0], node), coerce(body, right, kinds[1], node)
            total = SeqType(element, kinds[0].capacity + kinds[1].capacity)
            return Apply(total, Op.CONCAT, args, span=span)
    message = f"no such operator between {described(left)} and {described(right)}"
    body.fail(Code.TYPE, message, node, enumerations.apart(body, left.type, right.type))


def _set_operator(body: Body, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    left, right = unify(body, left, right, node)
    kind = left.type
    assert isinstance(kind, SetType)
    if op is Op.UNION and kind.capacity is not None:
        kind = SetType(kind.element, 2 * kind.capacity)
    return ranges.sized(body, Apply(kind, op, (left, right), span=body.span(node)))


def comparisons(body: Body, node: ast.Compare) -> Expr:
    """One comparison or a chain of them."""
    operands = [node.left, *node.comparators]
    tests = [
        _comparison(body, operator, operands[i], operands[i + 1], node)
        for i, operator in enumerate(node.ops)
    ]
    return construct.junction(Op.AND, tests, body.span(node))


def _comparison(
    body: Body, operator: ast.cmpop, left: ast.expr, right: ast.expr, node: ast.expr
) -> Expr:
    identity = isinstance(operator, ast.Is | ast.IsNot)
    for operand in () if isinstance(operator, ast.In | ast.NotIn) else (left, right):
        if is_range(body, operand) or isinstance(tables.named(body, operand), range):
            body.fail(Code.TYPE, "a range does not compare as a set", operand, "write `set(...)`")
    match operator:
        case ast.Is() | ast.Eq():
            return _equality(body, left, right, node, identity=identity)
        case ast.IsNot() | ast.NotEq():
            same = _equality(body, left, right, node, identity=identity)
            return construct.negation(same, body.span(node))
        case ast.In():
            return _membership(body, left, right, node)
        case ast.NotIn():
            return construct.negation(_membership(body, left, right, node), body.span(node))
    return _order(body, operator, left, right, node)


def _equality(
    body: Body, left: ast.expr, right: ast.expr, node: ast.expr, *, identity: bool = False
) -> Expr:
    from . import counters, introspection

    if introspection.subject_of(body, left) or introspection.subject_of(body, right):
        return introspection.same(body, left, right, node)
    if is_none(left):
        left, right = right, left
    span = body.span(node)
    if is_none(right):
        value = expression(body, left)
        if not isinstance(value.type, OptionType) and not construct.may_trap(value):
            return construct.truth(False, span)
        if not isinstance(value.type, OptionType):
            value = coerce(body, value, OptionType(value.type), left)
        return Apply(BOOL, Op.IS_NONE, (value,), span=span)
    if _needs_hint(left):
        left, right = right, left
    a = expression(body, left)
    hinted = _needs_hint(right) or (isinstance(right, ast.Dict) and fields.typed_dict(a.type))
    b = expression_hinted(body, right, a.type) if hinted else expression(body, right)
    class_uses.compared(body, a, b, node)
    if "dict" in body.shape.resolver.features:
        if counters.is_counter(a) and counters.is_counter(b) and not identity:
            return counters.compared(body, Op.EQ, a, b, node)
        a, b = dict_reads.comparable(body, a, b, node)
    if identity and (same := addresses.identical(body, a, b, node)):
        return same
    a, b = (a, b) if identity else enumerations.beside_int(body, a, b)
    if not identity and BOOL in (a.type, b.type) and a.type != b.type:
        a, b = arithmetic.compared(body, a, b, node)
    unique = any(_is_member(body, one.type) for one in (a, b))
    a, b = unify(body, texts.comparable(body, a, b), texts.comparable(body, b, a), node)
    if identity and not (unique or _is_interned(a.type)):
        if is_mixed(getattr(a.type, "inner", a.type)) and (advice := untyped_field(body, a, b)):
            body.fail(Code.TYPE, "`is` cannot test a field without a type", node, advice)
        message = f"`is` compares objects, and equal values of {describe(a.type)} may be two"
        body.fail(
            Code.TYPE,
            message,
            node,
            f"write `{ast.unparse(left)} == {ast.unparse(right)}`, or `!=`",
        )
    return construct.comparison(Op.EQ, a, b, span)


def _is_member(body: Body, kind: Type) -> bool:
    """True for an enumeration whose members are equal to nothing else."""
    return isinstance(kind, EnumType) and not issubclass(
        members.class_of(body, kind) or str, int | str
    )


def _is_interned(kind: Type) -> bool:
    """True where CPython has one object for each value, so that `is` means `==`."""
    if isinstance(kind, OptionType):
        return _is_interned(kind.inner)
    if is_string(kind):
        return False
    return (
        kind == BOOL or isinstance(kind, EnumType | NodeType) or is_subtype(kind, IntType(-5, 256))
    )


def _needs_hint(node: ast.expr) -> bool:
    match node:
        case ast.Set() | ast.List() | ast.Call(func=ast.Name(id="each")):
            return True
        case ast.Tuple(elts=items):
            return not items or any(is_none(item) or _needs_hint(item) for item in items)
        case ast.Call(func=ast.Name(id="empty" | "set" | "Set"), args=arguments):
            return not arguments or isinstance(arguments[0], ast.Constant)
    return False


def _membership(body: Body, left: ast.expr, right: ast.expr, node: ast.expr) -> Expr:
    from . import flags, streams, text_operations, truths

    span = body.span(node)
    starred = any(isinstance(one, ast.Starred) for one in getattr(right, "elts", ()))
    if isinstance(right, ast.Tuple | ast.Set | ast.List) and not starred:
        if not right.elts:
            return eager.after(body, [expression(body, left)], construct.truth(False, span))
        tests = [_equality(body, left, item, node) for item in right.elts]
        for item in [left, *right.elts] if isinstance(right, ast.Set) else []:
            if item in body.unit.translated:
                class_uses.hashed(body, body.unit.translated[item], item, lookup=item is left)
        late = [
            test
            for test, item in zip(tests[1:], right.elts[1:], strict=True)
            if not isinstance(item, ast.Constant) and meaning(body, item) is None
        ]
        return eager.after(body, late, construct.junction(Op.OR, tests, span))
    if is_none(left) and (
        streams.is_lazy(body, right)
        or isinstance(untested.operand(body, right).type, SetType | SeqType)
    ):
        return _has_none(body, right)
    if streams.is_lazy(body, right):
        return streams.has(body, right, expression(body, left))
    if type(table := tables.named(body, right)) is dict and any(map(callable, table.values())):
        return dict_reads.contains(body, tables.table(body, dict.fromkeys(table, 0), right), left)
    whole = nested.collection(body, untested.operand(body, right), right)
    if whole.type == tuple_of([]):
        return eager.after(body, [expression(body, left), whole], construct.truth(False, span))
    collection = tuples.as_sequence(body, whole, right)
    if isinstance(collection.type, DictType | MapType):
        return dict_reads.contains(body, collection, left)
    if record := fields.typed_dict(collection.type):
        collection = eager.after(
            body, [collection], tables.table(body, [name for name, _ in record.fields], right)
        )
    value = expression(body, left)
    if isinstance(cls := getattr(meaning(body, right), "value", None), type) and issubclass(
        cls, Flag
    ):
        advice = f"for single members, write `in list({ast.unparse(right)})`"
        body.fail(Code.SUBSET, "every combination of flags is `in` its class", node, advice)
    match collection.type:
        case SetType(element) | SeqType(element) | BagType(element):
            return contains(body, collection, element, value, left, node)
    if is_string(collection.type):
        return text_operations.applied(body, node, lambda a, b: a in b, value, collection)
    if flags.is_flag(body, collection):
        return flags.contains(body, collection, value, node)
    if (own := special.call(body, collection, "__contains__", right, left)) is not None:
        return eager.after(body, [value], truths.truth_of(body, own, node))
    body.fail(
        Code.TYPE,
        f"{describe(collection.type)} is not a collection",
        right,
        "write `==`, or put the values in a tuple: `x in (a, b)`",
    )


def _has_none(body: Body, node: ast.expr) -> Expr:
    """`None in items`."""
    from . import streams

    binders, item = streams.evaluated(body, node)
    kind = item.type if isinstance(item.type, OptionType) else OptionType(item.type)
    test = Apply(BOOL, Op.IS_NONE, (coerce(body, item, kind, node),))
    ordering.note_search(body.unit, binders)
    return Comprehension(BOOL, Fold.ANY, binders, test, span=body.span(node))


def contains(
    body: Body, collection: Expr, element: Type, value: Expr, left: ast.expr, node: ast.expr
) -> Expr:
    """`value in collection`; an int outside the element range is simply not in it."""
    class_uses.searched(body, value, collection, node)
    class_uses.hashed(body, value, left, collection, lookup=True)
    value = texts.comparable(body, value, Local(element, ""))
    if tuples.is_positional(element) and isinstance(value.type, SeqType):
        return _found(body, collection, value, left, node)
    positional = tuples.is_positional(value.type) and not fits(value.type, element)
    if positional and not isinstance(element, OptionType):
        return _found(body, collection, value, left, node)
    if isinstance(value.type, OptionType) and not isinstance(element, OptionType):
        inner = Apply(value.type.inner, Op.NARROW, (value,), span=body.span(left))
        present = construct.negation(Apply(BOOL, Op.IS_NONE, (value,), span=body.span(left)))
        inside = contains(body, collection, element, inner, left, node)
        return construct.junction(Op.AND, [present, inside], body.span(node))
    if not (isinstance(value.type, IntType) and isinstance(element, IntType)):
        if (
            is_tagged(element)
            and tuples.is_positional(value.type)
            and join(value.type, element) == element
        ):
            value = coerce(body, value, element, left)
        if fits(value.type, element) and not is_subtype(value.type, element):
            return _found(body, collection, value, left, node)
        value = coerce(body, value, element, left)
    if construct.is_node_domain(collection) and not construct.may_trap(value):
        return construct.truth(True, body.span(node))
    return Apply(BOOL, Op.CONTAINS, (collection, value), span=body.span(node))


def _found(body: Body, collection: Expr, value: Expr, left: ast.expr, node: ast.expr) -> Expr:
    """`value in collection` where the value may be none that an element can be."""
    binds: list[Stmt] = []
    wanted = bind_local(body, "wanted", value, binds, left)
    name = body.unit.fresh("element")
    binder = Binder(name, element_type(collection), collection)
    same = construct.comparison(Op.EQ, *unify(body, Local(binder.type, name), wanted, node))
    span = body.span(node)
    return Do(BOOL, tuple(binds), Comprehension(BOOL, Fold.ANY, (binder,), same, span=span), span)


def _order(
    body: Body, operator: ast.cmpop, left: ast.expr, right: ast.expr, node: ast.expr
) -> Expr:
    from . import counters, library

    a, b = library.compared(body, operator, left, right)
    a, b = untested.present(body, a, left), untested.present(body, b, right)
    a, b = enumerations.beside_int(body, a, b)
    if own := special.comparison(body, operator, a, b, node):
        return own
    swapped = isinstance(operator, ast.Gt | ast.GtE)
    if swapped:
        a, b = b, a
    if counters.is_counter(a) and counters.is_counter(b):
        return counters.compared(body, COMPARISONS[type(operator)], a, b, node)
    return ordered(body, COMPARISONS[type(operator)], a, b, node)


def ordered(body: Body, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`left < right` or `left <= right`, of whatever has an order."""
    from . import ranks, slices

    if left.type == right.type:
        left, right = (special.sort_key(body, one, op, node) for one in (left, right))
    class_uses.compared(body, left, right, node)
    if not any(map(mixed.may_be_infinite, (left, right))):
        left, right = _comparable(body, left, node), _comparable(body, right, node)
        left, right = mixed.taken(left, right.type), mixed.taken(right, left.type)
    a, b = unify(body, *arithmetic.compared(body, left, right, node), node)
    span = body.span(node)
    match a.type:
        case IntType():
            return construct.comparison(op, a, b, span)
        case NodeType(sort):
            ranks.require_order(body, sort)
            return Apply(BOOL, op, (a, b), span=span)
        case UnionType() if is_mixed(a.type):
            return mixed.order(body, op, a, b, node)
        case RecordType(INFINITY.name):
            return eager.after(body, [a, b], construct.truth(op is Op.LE))
        case RecordType() if not isinstance(a.type, DictType):
            if not tuples.is_positional(a.type):
                members.require_order(body, a.type, node)
            return tuples.order(body, op, a, b, node)
        case EnumType():
            return enumerations.order(body, op, a, b, node)
        case SeqType():
            return slices.order(body, op, a, b, node)
        case SetType():
            subset = Apply(BOOL, Op.SUBSET, (a, b), span=span)
            if op is Op.LE:
                return subset
            proper = construct.negation(Apply(BOOL, Op.EQ, (a, b), span=span))
            return construct.junction(Op.AND, [subset, proper], span)
    optional = isinstance(a.type, OptionType)
    advice = "leave None out: `x for x in ... if x is not None`" if optional else ""
    body.fail(Code.TYPE, f"{describe(a.type)} has no order", node, advice)


def _comparable(body: Body, value: Expr, node: ast.expr) -> Expr:
    """An item without a declared type, which may be None, as an operand of `<`."""
    untyped = is_mixed(getattr(value.type, "inner", None))
    return untested.present(body, value, node, _OPERAND) if untyped else value


def conditional(body: Body, node: ast.IfExp, expected: Type | None) -> Expr:
    """`a if test else b`."""
    test = condition(body, node.test)
    before = dict(body.narrowed)
    arms = []
    known = learn(body, node.test, True), learn(body, node.test, False)
    try:
        for arm, learnt in zip((node.body, node.orelse), known, strict=True):
            dead = isinstance(test, Const) and test.value is (arm is node.orelse)
            if contradictory(learnt) or (dead and declines(body, arm)):
                continue
            body.narrowed = {**before, **learnt}
            arms.append(expression_hinted(body, arm, expected))
    finally:
        body.narrowed = before
    if len(arms) == 1:
        return eager.after(body, [test], arms[0])
    then, orelse = arms
    if isinstance(test, Const):
        return then if test.value else orelse
    if (made := _item_by_item(body, test, then, orelse, node)) is not None:
        return made
    if is_none(node.body) or is_none(node.orelse):
        then, orelse = _with_none(body, then, orelse, node)
    if join(then.type, orelse.type) is None and (
        kind := mixed.common(body, [then.type, orelse.type], node)
    ):
        then, orelse = coerce(body, then, kind, node), coerce(body, orelse, kind, node)
    then, orelse = unify(body, then, orelse, node)
    return construct.conditional(test, then, orelse, body.span(node))


def _item_by_item(body: Body, test: Expr, then: Expr, orelse: Expr, node: ast.expr) -> Expr | None:
    """One of two tuple displays as a tuple of choices, whose items keep types and places."""
    match then, orelse:
        case Apply(RecordType("tuple"), Op.RECORD, first), Apply(
            RecordType("tuple"), Op.RECORD, second
        ) if len(first) == len(second):
            if join(then.type, orelse.type) and not aliases.holds_live(then.type):
                return None
        case _:
            return None
    pairs = list(zip(first, second, strict=True))
    if not all(join(a.type, b.type) or any(map(tuples.is_none, (a, b))) for a, b in pairs):
        return None
    items = []
    for pair in pairs:
        kind = common_type(body, list(pair), node)
        a, b = (coerce(body, one, kind, node) for one in pair)
        items.append(construct.conditional(test, a, b, body.span(node)))
    return eager.after(
        body, [test] * all(a == b for a, b in pairs), tuples.make(items, body.span(node))
    )


def _with_none(body: Body, then: Expr, orelse: Expr, node: ast.IfExp) -> tuple[Expr, Expr]:
    other = orelse if is_none(node.body) else then
    kind = other.type if isinstance(other.type, OptionType) else OptionType(other.type)
    none = construct.none(kind, body.span(node))
    return (none, orelse) if is_none(node.body) else (then, none)


def _with_typed_none(parts: list[Expr]) -> list[Expr]:
    """The parts of a display. One that holds only None takes its type from the others."""
    bare = {
        at: part
        for at, part in enumerate(parts)
        if isinstance(part, Apply) and part.op in (Op.SEQ, Op.SET) and part.args
        if all(isinstance(one, Const) and one.value is None for one in part.args)
    }
    others = (one.type for at, one in enumerate(parts) if at not in bare and not is_blank(one.type))
    if (element := getattr(next(others, None), "element", None)) is None:
        return parts
    kind = element if isinstance(element, OptionType) else OptionType(element)
    typed = list(parts)
    for at, part in bare.items():
        assert isinstance(part.type, SeqType | SetType)
        if join(part.type.element, kind) is None:
            args = tuple(construct.none(kind, one.span) for one in part.args)
            typed[at] = replace(part, type=replace(part.type, element=kind), args=args)
    return typed


def set_display(body: Body, node: ast.Set, expected: Type | None) -> Expr:
    """{a, b}, {*s, a}."""
    hint = expected.element if isinstance(expected, SetType) and not is_blank(expected) else None
    plain = [item for item in node.elts if not isinstance(item, ast.Starred)]
    parts = [as_set(body, s.value) for s in node.elts if isinstance(s, ast.Starred)]
    if plain or not parts:
        items = [expression_hinted(body, item, hint) for item in plain]
        element = common_type(body, items, node)
        args = tuple(coerce(body, item, element, node) for item in items)
        parts.append(Apply(SetType(element), Op.SET, args, span=body.span(node)))
    result, *rest = _with_typed_none(parts)
    for part in rest:
        result = binary(body, ast.BitOr(), result, part, node)
    return ordering.marked(body.unit, aliases.marked(body, result, node, frozenset()), loose=True)


def list_display(body: Body, node: ast.List, expected: Type | None) -> Expr:
    """[a, b], [*q, a]: a sequence."""
    from . import streams

    hint = expected.element if isinstance(expected, SeqType) and not is_blank(expected) else None
    span = body.span(node)
    if not node.elts:
        if not isinstance(expected, SeqType):
            return Apply(BLANK_LIST, Op.SEQ, span=span)
        return Apply(SeqType(expected.element, 0), Op.SEQ, span=span)
    parts: list[Expr] = []
    run: list[Expr] = []
    for item in [*node.elts, None]:
        if (item is None or isinstance(item, ast.Starred)) and run:
            element = common_type(body, run, node)
            args = tuple(coerce(body, value, element, node) for value in run)
            parts.append(Apply(SeqType(element, len(args)), Op.SEQ, args, span=span))
            run = []
        if isinstance(item, ast.Starred):
            parts.append(streams.listed(body, item.value))
        elif item is not None:
            run.append(expression_hinted(body, item, hint))
    result, *rest = _with_typed_none(parts)
    for part in rest:
        result = binary(body, ast.Add(), result, part, node)
    starred = any(isinstance(item, ast.Starred) for item in node.elts)
    return aliases.copy_of(body, tuples.as_list(result), node) if starred else result
