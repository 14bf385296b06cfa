"""The walker, checked against reflection over the dataclasses of generated specs."""

from dataclasses import is_dataclass, replace

import pytest

from quorate.language.ir import nodes, walk
from quorate.language.ir.nodes import Apply, Const, If, Local, Op, Require, SourceSpan
from quorate.language.ir.types import BOOL, NodeSort, Type
from quorate.tests.generated.ir.specs import random_spec


def reflected(root):
    if is_dataclass(root) and not isinstance(root, SourceSpan):
        yield root
        root = tuple(vars(root).values())
    for item in root if isinstance(root, tuple) else ():
        yield from reflected(item)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(10))
def test_every_node_type_and_sort_is_visited(seed):
    spec = random_spec(seed)
    everything = list(reflected(spec))
    assert list(walk.parts_of(spec)) == [x for x in everything if x.__module__ == nodes.__name__]
    assert set(walk.types_of(spec)) == {x for x in everything if isinstance(x, Type)}
    assert walk.rewritten(spec, object, lambda node: node) is spec
    resized = walk.with_sorts(spec, lambda sort: replace(sort, size=99))
    assert all(x.size == 99 for x in reflected(resized) if isinstance(x, NodeSort))


def test_a_rewrite_splices_tuples_and_shares_the_rest():
    x = Local(BOOL, "x")
    true = Const(BOOL, True)
    guard = Require(x)
    branch = If(Apply(BOOL, Op.NOT, (true,)), (guard,))
    assert walk.rewritten(branch, Require, lambda _: ()).then == ()
    assert walk.rewritten(branch, Require, lambda one: (one, one)).then == (guard, guard)
    changed = walk.substituted(branch, "x", true)
    assert changed.then == (Require(true),)
    assert changed.condition is branch.condition
