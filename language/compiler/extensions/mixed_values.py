"""Collections, members and records on their way into and out of mixed values. See NOTE(mixed)."""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Sequence
from dataclasses import replace

from ...base.diagnostics import Code
from ...evaluation.traps import OTHER_TYPE
from ...ir.nodes import Expr, Op
from ...ir.types import (
    BOOL,
    DictType,
    EnumType,
    IntType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    is_string,
    is_tuple,
)
from ...ir.unions import (
    DICTS,
    INFINITY,
    INTS,
    NUMBERS,
    SEQUENCES,
    SETS,
    content,
    family,
    is_mixed,
    is_tagged,
    is_variant,
    variant_for,
)
from ...schema import payloads, union_annotations
from ...syntax.templates import edited, located
from ..analysis import ordering
from ..checks import class_uses
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import describe, is_blank, without_none
from ..dispatch import blocks, hooks
from ..values import none_checks, tuples

_CLASSES = {SETS: frozenset, SEQUENCES: tuple, DICTS: dict}


def admit(body: Builder, kind: Type, target: Type, node: ast.AST) -> None:
    """Widen the mixed parts of a target for a type. Anything new starts the translation again."""
    resolver = body.shape.resolver
    if kind == OptionType(BOOL):  # a bare None
        return
    kind = getattr(kind, "inner", kind)
    target = getattr(target, "inner", target)
    match kind, target:
        case _ if kind == target:
            pass
        case UnionType(variants), _:
            for one in map(content, variants):
                if is_mixed(target) and not variant_for(target, one):
                    admit(body, one, target, node)
        case _, UnionType() if is_mixed(target):
            with body.resolving(node):
                if (box := variant_for(target, kind)) is None:
                    union_annotations.widen(resolver, target, kind)
                elif family(kind):
                    payloads.admit(resolver, payloads.path_of(box), kind)
        case RecordType("tuple", fields), SeqType(element):
            for _, item in fields:
                admit(body, item, element, node)
        case RecordType("tuple", fields), RecordType("tuple", others):
            for (_, item), (_, other) in zip(fields, others, strict=False):
                admit(body, item, other, node)
        case SeqType(item) | SetType(item), SeqType(element) | SetType(element):
            if not is_blank(kind):
                admit(body, item, element, node)


@hooks.enter_mixed.register
def entering(body: Builder, value: Expr, target: UnionType, node: ast.expr) -> Expr:
    """A value in the form that a union keeps it in."""
    if isinstance(value.type, SeqType) and not value.type.spelled and tuples.class_of(value):
        value = replace(value, type=replace(value.type, spelled=tuples.class_of(value)))
    if isinstance(value.type, SetType) and ordering.is_counted(body.unit, value):
        body.fail(Code.TYPE, "a mixed value cannot be a range", node, "write `tuple(range(...))`")
    admit(body, value.type, target, node)
    class_uses.boxed(body, value, node)
    if isinstance(value.type, NodeType):
        body.shape.resolver.capacities.mixed_sorts.add(value.type.sort.name)
    plain = union_annotations.underlying(body.shape.resolver, value.type)
    if plain is None or variant_for(target, value.type) or not variant_for(target, plain):
        return value
    union_annotations.note_flattened(body.shape.resolver, value.type)
    if value.type == BOOL:
        return body.require_int(value, node)
    attribute = ast.copy_location(ast.Attribute(node, "value", ast.Load()), node)
    return hooks.member_attribute(body, value, attribute)


@hooks.by_mixed_variant.register
def by_variant(
    body: Builder, value: Expr, able: list[RecordType], use: Callable[[Expr], Expr], node: ast.expr
) -> Expr:
    """Apply `use` to the content of a mixed value. Variants that are not `able` trap."""
    block = blocks.PureBlock(body, node)
    value = block.let(value)
    arms = [construct.opened(value, one) for one in able]
    block.require(construct.junction(Op.OR, [test for test, _ in arms]), OTHER_TYPE)
    result = use(arms.pop()[1])
    for test, inner in arms:
        result = block.either(test, use(inner), result)
    return block.done(result)


@hooks.mixed_collection.register
def collection(body: Builder, value: Expr, node: ast.expr, method: str = "__iter__") -> Expr:
    """A mixed value as the collection that has a method. Any other value stays as it is."""
    if not is_mixed(value.type):
        return value
    kinds = [one for one in map(content, value.type.variants) if family(one)]
    able = [one for one in kinds if hasattr(_CLASSES[family(one)], method)]
    if len(able) > 1 and method == "__iter__":  # A loop seldom runs over a pair.
        able = [one for one in able if not is_tuple(one)]
    if len(able) > 1:
        message = f"this may be {' or '.join(map(describe, able))}"
        hint = re.sub(r"node of \w+", "Node", describe(able[0]))
        advice = f"name it first, with its type: `items: {hint} = {ast.unparse(node)}`"
        body.fail(Code.TYPE, message, node, advice)
    return taken(body, value, able[0]) if able else value


@hooks.mixed_part.register
def taken(body: Builder, value: Expr, like: Type) -> Expr:
    """A mixed value as its collection of the family of a type, if it has one."""
    if not (family(like) and (box := variant_for(value.type, like))):
        return value
    block = blocks.PureBlock(body, ast.Constant(None))
    block.span = replace(value.span or block.span)  # NOTE(marks)
    test, inner = construct.opened(value, box)
    block.require(test, OTHER_TYPE)
    return block.done(inner)


@hooks.refuse_mixed.register
def require_opened(body: Builder, value: Expr, node: ast.expr) -> None:
    """Refuse a mixed value as a collection, if no store so far has put one into it."""
    message = f"no such collection is known to be in this {describe(value.type)}"
    advice = (
        "if a step stores one, declare it in the variable's type, "
        "as in `list[tuple[str, int] | tuple[str, tuple[int, ...]]]`"
    )
    body.fail(Code.TYPE, message, node, advice)


@hooks.refuse_mixed_change.register
def require_unchanged(body: Builder, node: ast.AugAssign) -> None:
    """Refuse `+=` and its kind if they take a mixed value as a collection that can change."""
    if not payloads.all_facts(body.shape.resolver):
        return
    target = edited(node.target, ctx=ast.Load())
    kind = body.peek(target).type
    if is_mixed(getattr(kind, "inner", kind)):
        made = body.peek(located(ast.BinOp(target, node.op, node.value), node)).type
        if family(made) and not is_tuple(made):
            class_uses.refuse_in_place(body, node)


@hooks.require_exact.register
def require_exact(body: Builder, kind: Type, node: ast.AST) -> None:
    """Refuse a use that tells True from 1, or a member from its value, if a union cannot."""
    names = union_annotations.flattened(body.shape.resolver)
    if names and is_mixed(getattr(kind, "inner", kind)):
        message = f"a mixed value keeps a {min(names)} as its int or string"
        body.fail(Code.TYPE, message, node, "compare it with `==`, or test its truth")


@hooks.printable_variants.register
def printable(body: Builder, kind: UnionType, node: ast.AST) -> list[RecordType]:
    """The variants that can be formatted. An int cannot if it may stand for a bool."""
    names = union_annotations.flattened(body.shape.resolver)
    able = [one for one in kind.variants if not (family(content(one)) or (names and one == INTS))]
    if names - {"bool"} or not able:
        require_exact(body, kind, node)
    return able or list(kind.variants)


@hooks.mixed_type.register
def common(
    body: Builder, kinds: Sequence[Type], node: ast.AST, *, items: bool = False
) -> Type | None:
    """A type for the values of some types that have no `join`; None if they cannot mix."""
    tuples = [one for one in kinds if is_tuple(one) or (is_tagged(one) and one.spelled == "tuple")]
    with body.resolving(node):
        if len(tuples) < len(kinds):
            if not items and any(family(getattr(one, "inner", one)) for one in kinds):
                return None
            unite = union_annotations.of_items if items else union_annotations.united
            return unite(body.shape.resolver, list(kinds))
        rows = [
            [one.element] * one.capacity
            if isinstance(one, SeqType)
            else [kind for _, kind in getattr(one, "fields", ())]
            for one in tuples
        ]
        every = [kind for row in rows for kind in row]
        if all(isinstance(one, IntType) for one in every):
            return None
        item = union_annotations.of_items(body.shape.resolver, every)
    if item and is_mixed(without_none(item)):
        return SeqType(item, max(map(len, rows)), "tuple")
    return None


@hooks.prepare_mixed.register
def prepared(body: Builder, value: Expr, target: Type, node: ast.expr) -> Expr:
    """A value that is about to be converted, in a spec with mixed values."""
    if isinstance(value.type, SeqType) and is_mixed(getattr(target, "inner", target)):
        return value  # `wrapped` knows its class.
    admit(body, value.type, target, node)
    if family(target) and variant_for(getattr(value.type, "inner", None), target):
        value = none_checks.present(body, value, node)
    return taken(body, value, getattr(target, "inner", target))


@hooks.compare_mixed.register
def order(body: Builder, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`<` or `<=` of two values of one union. Both must be of one plain type, or numbers."""
    assert isinstance(left.type, UnionType)
    block = blocks.PureBlock(body, node)
    variants = left.type.variants
    left = block.let(left)
    right = block.let(right)
    alike = []
    result: Expr = construct.truth(False)
    if left.type == NUMBERS:
        side, variant = (left, INTS) if op is Op.LT else (right, INFINITY)
        result = construct.opened(side, variant)[0]
    for one in filter(is_variant, variants):
        if isinstance(content(one), EnumType | DictType) and not is_string(content(one)):
            continue
        if isinstance(kind := content(one), NodeType) and not kind.sort.ordered:
            # An untyped field has this variant even if no node gets there. If one does, the spec
            # is translated again with an order, which costs its symmetry.
            body.shape.resolver.capacities.compared_sorts.add(kind.sort.name)
            continue
        first, a = construct.opened(left, one)
        second, b = construct.opened(right, one)
        alike.append(construct.junction(Op.AND, [first, second]))
        result = construct.conditional(alike[-1], body.ordered(op, a, b, node), result)
    if left.type != NUMBERS:
        block.require(construct.junction(Op.OR, alike), OTHER_TYPE)
    return block.done(result)
