"""`itertools.groupby`. A group is an iterator, so it has to be read once, in its own round."""

from __future__ import annotations

import ast
import itertools

from quorate.language.base.diagnostics import Code
from quorate.language.ir.nodes import Comprehension, Expr, Fold, Op
from quorate.language.ir.types import BOOL
from quorate.language.syntax import scopes
from quorate.language.syntax.scopes import parents_in

from ...checks import class_uses
from ...core import construct
from ...core.builder import Builder
from ...core.context import LazyIterable
from ...dispatch import blocks
from ...dispatch.tables import ITERATORS
from ...functions import escaping_iterators
from ...values import arguments, streams


@ITERATORS.entry(itertools.groupby)
def stream(block: blocks.PureBlock, node: ast.Call) -> LazyIterable:
    """A pair of the key and a list for each run of elements with equal keys."""
    body = block.body
    calculated = construct.calculated
    given = arguments.given(body, node, "iterable", "key=")
    if not _is_read_in_turn(body, node):
        advice = f"make lists first: `[(k, list(g)) for k, g in {ast.unparse(node)}]`"
        body.fail(Code.SUBSET, "a group can be read only once, and before the next", node, advice)
    items = streams.items_of(block, given["iterable"])

    def key(item: Expr) -> Expr:
        plain = "key" not in given or scopes.is_none(given["key"])
        return item if plain else arguments.applied(body, given["key"], item)

    binder, first = block.below(construct.size(items))
    own = block.at(items, first)
    rest = block.drop(items, first)
    class_uses.compared(body, own_key := key(own), own_key, node)
    class_uses.refuse_counters(body, own_key, own_key, node)
    goes_on = block.equal(key(block.at(items, calculated(Op.SUB, first, 1))), key(own))
    begins = construct.junction(Op.OR, [calculated(Op.EQ, first, 0), construct.negation(goes_on)])
    ends, last = block.below(construct.size(rest))
    each, item = block.each(block.take(rest, calculated(Op.ADD, last, 1)))
    alike = Comprehension(BOOL, Fold.ALL, (each,), block.equal(key(item), key(own)))
    group = block.take(rest, block.count([construct.where(ends, alike)]))
    pair = construct.tuple_display([key(own), group])
    return LazyIterable((*block.binders, construct.where(binder, begins)), pair)


def _is_read_in_turn(body: Builder, call: ast.Call) -> bool:
    parents = parents_in(body.node)
    for loop in parents:
        match loop:
            case ast.For(ast.Tuple([_, ast.Name(name)]), source, _, []) | ast.comprehension(
                ast.Tuple([_, ast.Name(name)]), source
            ) if body.span(source) == body.span(call):
                scope = loop if isinstance(loop, ast.For) else parents[loop]
                names = (one for one in ast.walk(scope) if isinstance(one, ast.Name))
                uses = [one for one in names if one.id == name and isinstance(one.ctx, ast.Load)]
                match loop:
                    case ast.For(body=[ast.Assign([ast.Name(again)]) as store, *_]) if (
                        again == name
                    ):
                        uses = [one for one in uses if one in ast.walk(store)]  # `g = list(g)`
                later = getattr(scope, "generators", [loop])
                later = later[later.index(loop) + 1 :]
                if len(uses) != 1 or (later and uses[0] not in ast.walk(later[0].iter)):
                    return not uses
                streams.IS_ITERATOR.set(uses[0], True)
                within = later[0] if later else scope
                return escaping_iterators.runs_once(parents, uses[0], within, loop)
    return False
