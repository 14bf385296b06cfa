"""Chooses the shape of the tree for wide states from a sample of them.

A tree is small if the parts that change together lie below one node. So the subtree with the fewest
values is joined, again and again, with the one that adds the fewest combinations to them.
"""

from __future__ import annotations

from array import array
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from ..jit.codegen import FAST
from ..jit.kernel_code import kernels_of

Shape = tuple[tuple[int, int], ...]
"""The two children of each inner node. Leaves have the first numbers; nodes are in post-order."""

_PARTNERS = 32  # that are tried for a subtree


@dataclass(order=True)
class _CompressionTreeSample:
    """`values` has a number for its value in each state of the sample, of `distinct` in all."""

    distinct: int
    leaves: int
    first: int
    values: array[int] = field(compare=False, default_factory=lambda: array("I"))
    children: tuple[_CompressionTreeSample, ...] = field(compare=False, default=())


def balanced(words: int, hidden_words: int = 0) -> Shape:
    """The shape for states of which nothing is known."""
    every = [_CompressionTreeSample(1, 1, leaf) for leaf in range(2 * words)]
    return _shape(every, hidden_words, _halved)


def fitted(sample: bytes, words: int, hidden_words: int = 0) -> Shape:
    """A shape for states like these."""
    halves = array("I", sample)
    every = []
    for leaf in range(2 * words):
        values = halves[leaf :: 2 * words]
        every.append(_CompressionTreeSample(_numbered_pairs(values, values)[0], 1, leaf, values))
    return _shape(every, hidden_words, _joined)


def _shape(
    leaves: Sequence[_CompressionTreeSample],
    hidden_words: int,
    subtree: Callable[[Sequence[_CompressionTreeSample]], _CompressionTreeSample],
) -> Shape:
    """The shape of one subtree, or of one for the view and one for the rest: NOTE(views)."""
    if not hidden_words:
        return _numbered(subtree(leaves))
    view = subtree(leaves[: -2 * hidden_words])
    hidden = subtree(leaves[-2 * hidden_words :])
    return _numbered(_CompressionTreeSample(1, len(leaves), 0, children=(view, hidden)))


def _joined(every: Sequence[_CompressionTreeSample]) -> _CompressionTreeSample:
    """A small tree over some leaves."""
    constant = [one for one in every if one.distinct <= 1]
    trees = [one for one in every if one.distinct > 1] + ([_halved(constant)] if constant else [])
    while len(trees) > 1:
        trees.sort()
        one = trees.pop(0)
        best = None
        for place, other in enumerate(trees[:_PARTNERS]):
            if best is not None and other.distinct >= best[0]:
                break
            distinct, values = _numbered_pairs(one.values, other.values)
            if best is None or distinct < best[0]:
                best = distinct, values, place
        assert best is not None
        other = trees.pop(best[2])
        # The upper half of a key has fewer values, so that sorted keys differ in the lower one.
        leaves = one.leaves + other.leaves
        trees.append(_CompressionTreeSample(best[0], leaves, one.first, best[1], (one, other)))
    return trees[0]


def nodes_for(shape: Shape, sample: bytes, states: int) -> float:
    """An estimate of the pairs that a tree of a shape needs for so many states like these."""
    leaves = len(shape) + 1
    halves = array("I", sample)
    count = len(halves) // leaves
    total = 0.0
    values = {leaf: halves[leaf::leaves] for leaf in range(leaves)}
    for node, (high, low) in enumerate(shape[:-1], leaves):
        distinct, values[node] = _numbered_pairs(values.pop(high), values.pop(low))
        # The fewer repeats a sample has, the more values it has missed.
        total += min(states, distinct * (count - distinct / 2) / (count - distinct + 1))
    return total


def _numbered_pairs(left: array[int], right: array[int]) -> tuple[int, array[int]]:
    """Number the pairs that two columns of a sample make. Returns their count, and the numbers."""
    count = len(left)
    table = array("I", bytes(8 * count))
    joined = array("I", bytes(4 * count))
    a, b, slots, out = (one.buffer_info()[0] for one in (left, right, table, joined))
    return kernels_of("runs", FAST)["join"](a, b, count, slots, out), joined


def _halved(leaves: Sequence[_CompressionTreeSample]) -> _CompressionTreeSample:
    """A balanced tree over leaves that have one value each."""
    if len(leaves) == 1:
        return leaves[0]
    both = _halved(leaves[: len(leaves) // 2]), _halved(leaves[len(leaves) // 2 :])
    return _CompressionTreeSample(1, len(leaves), leaves[0].first, leaves[0].values, both)


def _numbered(root: _CompressionTreeSample) -> Shape:
    order = []
    todo = [root]
    while todo:
        order.append(tree := todo.pop())
        todo += tree.children
    numbers = {}
    shape = list[tuple[int, int]]()
    for tree in reversed(order):
        numbers[id(tree)] = root.leaves + len(shape) if tree.children else tree.first
        if tree.children:
            high, low = (numbers[id(child)] for child in tree.children)
            shape.append((high, low))
    return tuple(shape)
