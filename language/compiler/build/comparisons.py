"""Comparisons: equality, identity, membership and order."""

from __future__ import annotations

import ast
from enum import Flag

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Binder, Comprehension, Do, Expr, Fold, Local, Op, Stmt
from ...ir.signatures import element_type
from ...ir.types import (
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
from ...ir.unions import INFINITY, is_mixed, is_tagged
from ...schema.tables import SpecFeature
from ...syntax import idioms
from ...syntax.scopes import is_none
from ..analysis import callees, ordering
from ..analysis.aliases import is_range
from ..checks import class_uses
from ..core import construct, symbols
from ..core.builder import Builder
from ..core.symbols import untyped_field
from ..core.typing_rules import (
    describe,
    fits,
    is_blank,
    is_counter,
    is_positional,
    join,
    typed_dict,
    with_none,
)
from ..dispatch import hooks
from ..dispatch.tables import EXPRESSIONS, operate
from ..values import (
    arithmetic,
    dict_reads,
    eager_operands,
    enumerations,
    members,
    node_order,
    none_checks,
    slices,
    streams,
    texts,
    tuples,
)

COMPARISONS = {ast.Lt: Op.LT, ast.LtE: Op.LE, ast.Gt: Op.LT, ast.GtE: Op.LE}


@EXPRESSIONS.entry(ast.Compare)
def comparisons(body: Builder, node: ast.Compare, _: Type | None) -> Expr:
    """One comparison or a chain of them."""
    match node:
        case ast.Compare(_, [ast.In() | ast.NotIn()], [source]):
            if callees.generator_called(body, source):
                return hooks.in_generator(body, node)
    if real := hooks.compare_floats(body, node):
        return real
    operands = [node.left, *node.comparators]
    links = zip(node.ops, operands, node.comparators, strict=False)
    tests = [_comparison(body, operator, left, right, node) for operator, left, right in links]
    return construct.junction(Op.AND, tests, body.span(node))


def _comparison(
    body: Builder, operator: ast.cmpop, left: ast.expr, right: ast.expr, node: ast.expr
) -> Expr:
    identity = isinstance(operator, ast.Is | ast.IsNot)
    for operand in () if isinstance(operator, ast.In | ast.NotIn) else (left, right):
        if is_range(body, operand) or isinstance(symbols.constant_named(body, operand), range):
            body.fail(Code.TYPE, "a range does not compare as a set", operand, "write `set(...)`")
    match operator:
        case ast.Is() | ast.IsNot() | ast.Eq() | ast.NotEq():
            test = _equality(body, left, right, node, identity=identity)
        case ast.In() | ast.NotIn():
            test = _membership(body, left, right, node)
        case _:
            return _order(body, operator, left, right, node)
    negated = isinstance(operator, ast.IsNot | ast.NotEq | ast.NotIn)
    return construct.negation(test, body.span(node)) if negated else test


def _equality(
    body: Builder, left: ast.expr, right: ast.expr, node: ast.expr, *, identity: bool = False
) -> Expr:
    if symbols.subject_of(body, left) or symbols.subject_of(body, right):
        return hooks.same_class(body, left, right, node)
    if is_none(left):
        left, right = right, left
    span = body.span(node)
    if is_none(right):
        value = body.expression(left)
        if not isinstance(value.type, OptionType) and not construct.may_trap(value):
            return construct.truth(False, span)
        if not isinstance(value.type, OptionType):
            value = body.coerce(value, OptionType(value.type), left)
        return Apply(BOOL, Op.IS_NONE, (value,), span=span)
    if idioms.needs_hint(left):
        left, right = right, left
    a = body.expression(left)
    hinted = idioms.needs_hint(right) or (isinstance(right, ast.Dict) and typed_dict(a.type))
    b = body.expression_hinted(right, a.type) if hinted else body.expression(right)
    class_uses.compared(body, a, b, node)
    if SpecFeature.DICTS in body.shape.resolver.features:
        if is_counter(a) and is_counter(b) and not identity:
            return hooks.compare_counters(body, Op.EQ, a, b, node)
        a, b = dict_reads.comparable(body, a, b, node)
    if identity and (same := hooks.same_object(body, a, b, node)):
        return same
    a, b = (a, b) if identity else enumerations.beside_int(body, a, b)
    if not identity and BOOL in (a.type, b.type) and a.type != b.type:
        a, b = arithmetic.compared(body, a, b, node)
    unique = any(_is_member(body, one.type) for one in (a, b))
    a, b = body.unify(texts.comparable(body, a, b), texts.comparable(body, b, a), node)
    if identity and not (unique or _is_interned(a.type)):
        if is_mixed(getattr(a.type, "inner", a.type)) and (advice := untyped_field(body, a, b)):
            body.fail(Code.TYPE, "`is` cannot test a field without a type", node, advice)
        message = f"`is` compares objects, and equal values of {describe(a.type)} may be two"
        advice = f"write `{ast.unparse(left)} == {ast.unparse(right)}`, or `!=`"
        body.fail(Code.TYPE, message, node, advice)
    return construct.comparison(Op.EQ, a, b, span)


def _is_member(body: Builder, kind: Type) -> bool:
    """True for an enumeration whose members are equal to nothing else."""
    cls = symbols.class_of(body, kind) or str
    return isinstance(kind, EnumType) and not issubclass(cls, int | str)


def _is_interned(kind: Type) -> bool:
    """True where CPython has one object for each value, so that `is` means `==`."""
    if isinstance(kind, OptionType):
        return _is_interned(kind.inner)
    if isinstance(kind, EnumType | NodeType):
        return not is_string(kind)
    return kind == BOOL or is_subtype(kind, IntType(-5, 256))


def _membership(body: Builder, left: ast.expr, right: ast.expr, node: ast.expr) -> Expr:
    span = body.span(node)
    starred = any(isinstance(one, ast.Starred) for one in getattr(right, "elts", ()))
    if isinstance(right, ast.Tuple | ast.Set | ast.List) and not starred:
        if not right.elts:
            return eager_operands.after(body, [body.expression(left)], construct.truth(False, span))
        tests = [_equality(body, left, item, node) for item in right.elts]
        for item in [left, *right.elts] if isinstance(right, ast.Set) else []:
            if item in body.unit.translated:
                class_uses.hashed(body, body.unit.translated[item], item, lookup=item is left)
        late = [
            test
            for test, item in zip(tests[1:], right.elts[1:], strict=True)
            if not isinstance(item, ast.Constant) and body.meaning(item) is None
        ]
        return eager_operands.after(body, late, construct.junction(Op.OR, tests, span))
    if is_none(left) and (
        body.is_lazy(right) or isinstance(none_checks.operand(body, right).type, SetType | SeqType)
    ):
        return _has_none(body, right)
    if body.is_lazy(right):
        return streams.has(body, right, body.expression(left))
    table = symbols.constant_named(body, right)
    if type(table) is dict and any(map(callable, table.values())):
        keys = hooks.constant_table(body, dict.fromkeys(table, 0), right)
        return dict_reads.contains(body, keys, left)
    whole = hooks.mixed_collection(body, none_checks.operand(body, right), right)
    if whole.type == tuple_of([]):
        operands = [body.expression(left), whole]
        return eager_operands.after(body, operands, construct.truth(False, span))
    collection = tuples.as_sequence(body, whole, right)
    if isinstance(collection.type, DictType | MapType):
        return dict_reads.contains(body, collection, left)
    if record := typed_dict(collection.type):
        keys = hooks.constant_table(body, [name for name, _ in record.fields], right)
        collection = eager_operands.after(body, [collection], keys)
    value = body.expression(left)
    cls = getattr(body.meaning(right), "value", None)
    if isinstance(cls, type) and issubclass(cls, Flag):
        advice = f"for single members, write `in list({ast.unparse(right)})`"
        body.fail(Code.SUBSET, "every combination of flags is `in` its class", node, advice)
    match collection.type:
        case SetType(element) | SeqType(element) | BagType(element):
            return contains(body, collection, element, value, left, node)
    if made := operate(body, ast.In(), value, collection, node):
        return made
    if (own := hooks.call_special(body, collection, "__contains__", right, left)) is not None:
        return eager_operands.after(body, [value], body.truth_of(own, node))
    advice = "write `==`, or put the values in a tuple: `x in (a, b)`"
    body.fail(Code.TYPE, f"{describe(collection.type)} is not a collection", right, advice)


def _has_none(body: Builder, node: ast.expr) -> Expr:
    """`None in items`."""
    binders, item = streams.evaluated(body, node)
    kind = with_none(item.type)
    test = Apply(BOOL, Op.IS_NONE, (body.coerce(item, kind, node),))
    ordering.note_search(body.unit, binders)
    return Comprehension(BOOL, Fold.ANY, binders, test, span=body.span(node))


def contains(
    body: Builder, collection: Expr, element: Type, value: Expr, left: ast.expr, node: ast.expr
) -> Expr:
    """`value in collection`; an int outside the element range is simply not in it."""
    class_uses.searched(body, value, collection, node)
    class_uses.hashed(body, value, left, collection, lookup=True)
    is_empty = isinstance(collection, Apply) and not collection.args and is_blank(collection.type)
    if is_empty and not isinstance(value.type, IntType):
        return eager_operands.after(body, [value], construct.truth(False, body.span(node)))
    value = texts.comparable(body, value, Local(element, ""))
    if is_positional(element) and isinstance(value.type, SeqType):
        return _found(body, collection, value, left, node)
    positional = is_positional(value.type) and not fits(value.type, element)
    if positional and not isinstance(element, OptionType):
        return _found(body, collection, value, left, node)
    if isinstance(value.type, OptionType) and not isinstance(element, OptionType):
        inner = Apply(value.type.inner, Op.NARROW, (value,), span=body.span(left))
        present = construct.negation(Apply(BOOL, Op.IS_NONE, (value,), span=body.span(left)))
        inside = contains(body, collection, element, inner, left, node)
        return construct.junction(Op.AND, [present, inside], body.span(node))
    if not (isinstance(value.type, IntType) and isinstance(element, IntType)):
        tagged = is_tagged(element) and is_positional(value.type)
        if tagged and join(value.type, element) == element:
            value = body.coerce(value, element, left)
        comparable = fits(value.type, element) or join(value.type, element) is not None
        if comparable and not is_subtype(value.type, element):
            return _found(body, collection, value, left, node)
        value = body.coerce(value, element, left)
    if construct.is_node_domain(collection) and not construct.may_trap(value):
        return construct.truth(True, body.span(node))
    return Apply(BOOL, Op.CONTAINS, (collection, value), span=body.span(node))


def _found(body: Builder, collection: Expr, value: Expr, left: ast.expr, node: ast.expr) -> Expr:
    """`value in collection` where the value may be none that an element can be."""
    binds: list[Stmt] = []
    wanted = body.bind_local("wanted", value, binds, left)
    name = body.unit.fresh("element")
    binder = Binder(name, element_type(collection.type), collection)
    same = construct.comparison(Op.EQ, *body.unify(Local(binder.type, name), wanted, node))
    span = body.span(node)
    return Do(BOOL, tuple(binds), Comprehension(BOOL, Fold.ANY, (binder,), same, span=span), span)


def _order(
    body: Builder, operator: ast.cmpop, left: ast.expr, right: ast.expr, node: ast.expr
) -> Expr:
    a, b = hooks.compared_operands(body, operator, left, right)
    a = none_checks.present(body, a, left)
    b = none_checks.present(body, b, right)
    a, b = enumerations.beside_int(body, a, b)
    if own := hooks.special_comparison(body, operator, a, b, node):
        return own
    if isinstance(operator, ast.Gt | ast.GtE):
        a, b = b, a
    if is_counter(a) and is_counter(b):
        return hooks.compare_counters(body, COMPARISONS[type(operator)], a, b, node)
    return ordered(body, COMPARISONS[type(operator)], a, b, node)


def ordered(body: Builder, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`left < right` or `left <= right`, of whatever has an order."""
    if left.type == right.type:
        left, right = (hooks.sort_key(body, one, op, node) for one in (left, right))
    class_uses.compared(body, left, right, node)
    if not any(map(construct.may_be_infinite, (left, right))):
        left = _comparable(body, left, node)
        right = _comparable(body, right, node)
        left, right = construct.plain_part(left, right.type), construct.plain_part(right, left.type)
    a, b = body.unify(*arithmetic.compared(body, left, right, node), node)
    span = body.span(node)
    match a.type:
        case IntType():
            return construct.comparison(op, a, b, span)
        case NodeType(sort):
            node_order.require_order(body, sort)
            return Apply(BOOL, op, (a, b), span=span)
        case UnionType() if is_mixed(a.type):
            return hooks.compare_mixed(body, op, a, b, node)
        case RecordType(INFINITY.name):
            return eager_operands.after(body, [a, b], construct.truth(op is Op.LE))
        case RecordType() if not isinstance(a.type, DictType):
            if not is_positional(a.type):
                members.require_order(body, a.type, node)
            return tuples.order(body, op, a, b, node)
        case EnumType():
            return hooks.compare_members(body, op, a, b, node)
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


def _comparable(body: Builder, value: Expr, node: ast.expr) -> Expr:
    """An item without a declared type, which may be None, as an operand of `<`."""
    untyped = is_mixed(getattr(value.type, "inner", None))
    return none_checks.present(body, value, node, none_checks.NONE_OPERAND) if untyped else value
