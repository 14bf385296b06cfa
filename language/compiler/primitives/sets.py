"""The constructors and methods of sets and bags."""

from __future__ import annotations

import ast
from typing import cast

from ...base.diagnostics import Code
from ...collections.collections import Bag, Set
from ...ir.nodes import Apply, Expr, Op
from ...ir.types import BagType, IntType, SetType, Type
from ...syntax.forms import SET_FUNCTIONS
from ...syntax.templates import edited, written
from ..analysis import aliases, callees, ordering
from ..checks import class_uses
from ..core import construct, symbols
from ..core.alias_facts import DEQUE, FROZEN
from ..core.builder import Builder
from ..core.construct import integer
from ..core.context import LazyIterable
from ..core.typing_rules import BLANK_SET
from ..dispatch import blocks
from ..dispatch.tables import CHANGES, FUNCTIONS, METHODS, MutatingMethod, MutatorResult
from ..functions.signatures import without_keywords
from ..values import arguments, initial, ranges, streams
from ..values.arguments import ANY_COUNT
from ..values.comprehensions import as_set, set_comprehension


@without_keywords(set, frozenset, Set)
def _set(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    function = getattr(body.meaning(node.func), "value", None)
    if not node.args:
        kind = expected if isinstance(expected, SetType) else BLANK_SET
        made = initial.empty_like(body, node, kind)
    elif isinstance(argument := arguments.exactly(body, node, 1)[0], ast.GeneratorExp):
        made = set_comprehension(body, argument, expected)
    else:
        made = as_set(body, argument)
    facts = frozenset([FROZEN] if function is frozenset else [])
    made = aliases.marked(body, made, node, facts)
    return ordering.marked(body.unit, made, loose=function is not Set)


_OPERATORS: dict[str, ast.operator] = {
    "union": ast.BitOr(),
    "update": ast.BitOr(),
    "intersection": ast.BitAnd(),
    "difference": ast.Sub(),
    "symmetric_difference": ast.BitXor(),
}


def _combined(block: blocks.PureBlock, result: Expr, name: str, node: ast.Call) -> Expr:
    body = block.body
    for given in node.args:
        if isinstance(given, ast.Starred) and name != "symmetric_difference":
            sets = streams.rows(body, given.value)
            if name == "intersection":
                result = _common(block, result, sets)
                continue
            inner = streams.flattened(block, sets)
            other = block.gathered(inner.binders, inner.value)
        else:
            other = as_set(body, given)
        class_uses.all_hashed(body, other, given, result)
        result = body.binary(_OPERATORS[name], result, other, node)
    return result


def _common(block: blocks.PureBlock, first: Expr, sets: LazyIterable) -> Expr:
    made = block.local(first)
    other = as_set(block.body, symbols.named(block.body, sets.value, block.node))
    both = block.body.binary(ast.BitAnd(), made, other, block.node)
    block.loop(sets.binders, block.set(made, both))
    return made


@FUNCTIONS.entry(*SET_FUNCTIONS)
def _unbound(body: Builder, node: ast.Call, expected: Type | None) -> Expr | None:
    """`set.union(a, b)`, `frozenset.intersection(*sets)` and the like."""
    if not node.args:
        return None
    function = body.called(node)
    block = blocks.PureBlock(body, node)
    first, *others = node.args
    name = function.__name__
    owner = function.__objclass__.__name__
    if isinstance(first, ast.Starred):
        sets = block.let(body.listed(first.value))
        base = block.local(block.at(sets, integer(0), "the list of arguments"))
        others.insert(0, edited(first, value=symbols.named(body, sets, node)))
    else:
        base = block.local(body.expression(first))
    spelled = getattr(base.type, "spelled", "")
    frozen = spelled == "frozenset" or (not spelled and FROZEN in aliases.facts_of(body.unit, base))
    direct = ast.unparse(node.func) == f"{owner}.{name}"
    if not (direct and isinstance(base.type, SetType)) or frozen != (owner == "frozenset"):
        rest = ", ".join(map(ast.unparse, node.args))
        start = "set()" if name == "union" else f"set().union({rest})"
        message = f"{owner}.{name}() needs a {owner} to be called on"
        body.fail(Code.CALL, message, node, f"write `{start}.{name}({rest})`")
    arguments.require_count(body, node, name, ANY_COUNT)
    made = block.done(_combined(block, base, name, edited(node, args=others)))
    made = aliases.copy_of(body, made, node, frozenset([FROZEN] * frozen))
    return ordering.marked(body.unit, made, loose=True)


def _popped(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    text = ast.unparse(cast(ast.Attribute, node.func).value)
    advice = f"take any element: `x = choose({text})`, then `{text}.remove(x)`"
    block.body.fail(Code.ORDER, "a set has no first element to pop", node, advice)


def _cleared(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    return MutatorResult(Apply(old.type, Op.SET, span=block.span))


def _updated(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    body = block.body
    for given in node.args:
        if body.is_lazy(given) and ordering.is_loose(body.unit, old):
            streams.require_apart(body, given, as_set(body, given), old)
    return MutatorResult(_combined(block, old, name.removesuffix("_update"), node))


def _with_one(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    body = block.body
    one = arguments.item(body, node.args[0], arguments.element_hint(old))
    class_uses.hashed(body, one, node.args[0], old, lookup=name != "add")
    single = ranges.sized(body, Apply(SetType(one.type), Op.SET, (one,), span=block.span))
    if name == "remove":
        block.require(body.ordered(Op.LE, single, old, node), "set")
    sign = ast.BitOr() if name == "add" else ast.Sub()
    return MutatorResult(body.binary(sign, old, single, node))


CHANGES.add((set, "add"), MutatingMethod(range(1, 2), _with_one))
CHANGES.add((set, "clear"), MutatingMethod(range(1), _cleared))
CHANGES.add((set, "difference_update"), MutatingMethod(ANY_COUNT, _updated))
CHANGES.add((set, "discard"), MutatingMethod(range(1, 2), _with_one))
CHANGES.add((set, "intersection_update"), MutatingMethod(ANY_COUNT, _updated))
CHANGES.add((set, "pop"), MutatingMethod(range(1), _popped))
CHANGES.add((set, "remove"), MutatingMethod(range(1, 2), _with_one))
CHANGES.add((set, "symmetric_difference_update"), MutatingMethod(range(1, 2), _updated))
CHANGES.add((set, "update"), MutatingMethod(ANY_COUNT, _updated))


@METHODS.entry((set, "copy"))
def _copy(body: Builder, base: Expr, name: str, node: ast.Call) -> Expr:
    frozen = aliases.facts_of(body.unit, base) & {FROZEN, DEQUE}
    arguments.require_count(body, node, name, range(1))
    made = aliases.copy_of(body, base, node, frozen)
    # As the methods of frozenset do.
    return ordering.marked(body.unit, made, loose=True) if frozen else made


@METHODS.entry(
    (set, "union"), (set, "intersection"), (set, "difference"), (set, "symmetric_difference")
)
def _operation(body: Builder, base: Expr, name: str, node: ast.Call) -> Expr:
    block = blocks.PureBlock(body, node)
    frozen = aliases.facts_of(body.unit, base) & {FROZEN, DEQUE}
    arguments.require_count(body, node, name, range(1, 2) if name[0] == "s" else ANY_COUNT)
    made = aliases.copy_of(body, block.done(_combined(block, base, name, node)), node, frozen)
    loose = bool(frozen) or ordering.is_loose(body.unit, base)
    return ordering.marked(body.unit, made, loose=loose)


@METHODS.entry((set, "issubset"), (set, "issuperset"), (set, "isdisjoint"))
def _relation(body: Builder, base: Expr, name: str, node: ast.Call) -> Expr:
    arguments.require_count(body, node, name, range(1, 2))
    block = blocks.PureBlock(body, node)
    (given,) = node.args
    if name != "issubset" and callees.generator_called(body, given):
        form = f"all(_each {'not in' if name == 'isdisjoint' else 'in'} S for _each in G)"
        whole = symbols.named(body, block.let(base), node)
        return block.done(body.condition(written(form, node, S=whole, G=given)))
    other = as_set(body, given)
    class_uses.all_hashed(body, other, given, base)
    if name == "isdisjoint":
        common = body.binary(ast.BitAnd(), base, other, node)
        return construct.calculated(Op.EQ, construct.size(common), 0)
    pair = (base, other) if name == "issubset" else (other, base)
    return body.ordered(Op.LE, *pair, node)


@METHODS.entry((Bag, "count"))
def _count(body: Builder, base: Expr, name: str, node: ast.Call) -> Expr:
    assert isinstance(base.type, BagType)
    value = body.expression(arguments.exactly(body, node, 1)[0], base.type.element)
    return Apply(IntType(0, base.type.copies), Op.COUNT, (base, value), span=body.span(node))
