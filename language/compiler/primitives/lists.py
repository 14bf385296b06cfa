"""The methods of lists, deques and tuples."""

from __future__ import annotations

import ast

from ...ir.nodes import Apply, Expr, Op
from ..analysis import aliases, ordering
from ..changes import loop_sources
from ..checks import sharing
from ..core import construct
from ..core.alias_facts import DEQUE, FROZEN
from ..core.builder import Builder
from ..core.construct import calculated, integer, size
from ..core.typing_rules import most_elements
from ..dispatch import blocks, hooks
from ..dispatch.tables import CHANGES, METHODS, MutatingMethod, MutatorResult
from ..values import arguments, selection, slices, streams, tuples


def _popped(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    body = block.body
    loose = ordering.is_loose(body.unit, old) and not hooks.computes_closure(body, node)
    at_end = all(ast.unparse(one) in ("0", "-1") for one in node.args)
    loop = loop_sources.draining(body, node) if loose and at_end else None
    if loose and not loop:
        ordering.require_fixed(body, old, node)
    index: Expr
    if loop:
        index = hooks.any_element(block, block.below(size(old))[0].source, loop)
        rest = block.joined(block.take(old, index), block.drop(old, calculated(Op.ADD, index, 1)))
        new = block.within(rest, most_elements(old.type))
    elif node.args:
        index = block.let(body.int_expression(node.args[0]))
        new = slices.with_item(block, old, index, None)
    elif name == "pop":
        index = integer(-1)
        new = block.take(old, integer(-1))
    else:
        index = integer(0)
        new = block.drop(old, integer(1))
    taken = aliases.bind_removed(body, block.at(old, index), block.out, node)
    sharing.note_taken(body.unit, taken, old)
    return MutatorResult(new, taken)


def _position(block: blocks.PureBlock, items: Expr, node: ast.Call) -> Expr:
    ordering.require_fixed(block.body, items, node)
    wanted = arguments.item(block.body, node.args[0], arguments.element_hint(items))
    ends = [block.body.int_expression(end) for end in node.args[1:]]
    if not ends:
        return slices.first_index(block, items, wanted)
    skipped = block.let(size(block.take(items, ends[0])))
    part = block.let(block.drop(block.take(items, ends[1]) if ends[1:] else items, skipped))
    return calculated(Op.ADD, skipped, slices.first_index(block, part, wanted))


def _extended(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    body = block.body
    if name == "extendleft":
        ordering.require_fixed(body, old, node)
    more = body.listed(node.args[0], old.type)
    streams.require_apart(body, node.args[0], more, old)
    gains = aliases.elements_of(body.unit, more)
    parts = (old, more) if name == "extend" else (slices.backwards(block, more), old)
    return MutatorResult(block.joined(*parts), gains=gains)


def _added(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    body = block.body
    if name != "append":
        ordering.require_fixed(body, old, node)
    more = block.listed(arguments.item(body, node.args[-1], arguments.element_hint(old)))
    gains = aliases.elements_of(body.unit, more)
    if name != "insert":
        parts = (old, more) if name == "append" else (more, old)
        return MutatorResult(block.joined(*parts), gains=gains)
    at = block.let(body.int_expression(node.args[0]))
    whole = block.joined(block.take(old, at), more, block.drop(old, at))
    return MutatorResult(block.within(whole, most_elements(old.type) + 1), gains=gains)


def _cleared(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    return MutatorResult(Apply(old.type, Op.SEQ, span=block.span))


def _reversed(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    ordering.require_fixed(block.body, old, node)
    return MutatorResult(slices.backwards(block, old))


def _sorted(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    return MutatorResult(selection.in_order(block, streams.over(block, old), node))


def _removed(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    item = arguments.item(block.body, node.args[0], arguments.element_hint(old))
    return MutatorResult(slices.with_item(block, old, slices.first_index(block, old, item), None))


def _rotated(block: blocks.PureBlock, old: Expr, name: str, node: ast.Call) -> MutatorResult:
    ordering.require_fixed(block.body, old, node)
    steps = block.body.int_expression(node.args[0]) if node.args else integer(1)
    at = block.let(calculated(Op.MOD, calculated(Op.NEG, steps), calculated(Op.MAX, size(old), 1)))
    whole = block.joined(block.drop(old, at), block.take(old, at))
    return MutatorResult(block.within(whole, most_elements(old.type)))


CHANGES.add((list, "append"), MutatingMethod(range(1, 2), _added))
CHANGES.add((list, "appendleft"), MutatingMethod(range(1, 2), _added, of_deques=True))
CHANGES.add((list, "clear"), MutatingMethod(range(1), _cleared))
CHANGES.add((list, "extend"), MutatingMethod(range(1, 2), _extended))
CHANGES.add((list, "extendleft"), MutatingMethod(range(1, 2), _extended, of_deques=True))
CHANGES.add((list, "insert"), MutatingMethod(range(2, 3), _added))
CHANGES.add((list, "pop"), MutatingMethod(range(2), _popped))
CHANGES.add((list, "popleft"), MutatingMethod(range(1), _popped, of_deques=True))
CHANGES.add((list, "remove"), MutatingMethod(range(1, 2), _removed))
CHANGES.add((list, "reverse"), MutatingMethod(range(1), _reversed))
CHANGES.add((list, "rotate"), MutatingMethod(range(2), _rotated, of_deques=True))
CHANGES.add((list, "sort"), MutatingMethod(range(1), _sorted))


@METHODS.entry((list, "copy"))
def _copy(body: Builder, base: Expr, name: str, node: ast.Call) -> Expr:
    arguments.require_count(body, node, name, range(1))
    return aliases.copy_of(body, base, node, aliases.facts_of(body.unit, base) & {FROZEN, DEQUE})


@METHODS.entry((list, "count"), (tuple, "count"))
def _count(body: Builder, base: Expr, name: str, node: ast.Call) -> Expr:
    block = blocks.PureBlock(body, node)
    base = tuples.as_sequence(body, base, node)
    arguments.require_count(body, node, name, range(1, 2))
    binder, one = block.each(base)
    wanted = block.let(arguments.item(body, node.args[0], arguments.element_hint(base)))
    return block.done(block.count([construct.where(binder, block.equal(one, wanted))]))


@METHODS.entry((list, "index"), (tuple, "index"))
def _index(body: Builder, base: Expr, name: str, node: ast.Call) -> Expr:
    block = blocks.PureBlock(body, node)
    base = tuples.as_sequence(body, base, node)
    arguments.require_count(body, node, name, range(1, 4))
    return block.done(_position(block, block.let(base), node))
