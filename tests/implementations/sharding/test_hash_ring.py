"""The ring is even, and moves only the keys of the node that comes or goes."""

import random
from collections import Counter

import pytest

from quorate.implementations.sharding import Ring
from quorate.tests.depth import when_deep


def changes(copies, most):
    """Grow to `most` nodes, replace as many at random, and shrink to one."""
    ring = Ring.of(["first"], copies=copies)
    chance = random.Random(0)
    for turn, joins in enumerate([True] * (most - 1) + [False, True] * most + [False] * (most - 1)):
        node = f"n{turn}" if joins else chance.choice(sorted(ring.shares()))
        before = ring
        ring = ring.join(node) if joins else ring.leave(node)
        yield before, node, ring


@pytest.mark.slow
@pytest.mark.parametrize("copies", [1, 3])
@pytest.mark.parametrize("most", [5, 12, *when_deep(64)])
def test_the_worst_node_is_within_five_percent(copies, most):
    worst = 0
    for _, _, ring in changes(copies, most):
        shares = ring.shares().values()
        mean = min(copies / len(shares), 1)
        worst = max(worst, *(abs(share / mean - 1) for share in shares))
    print(f"copies={copies}, up to {most} nodes: {worst:.2%}")  # noqa: T201
    assert worst < 0.05


@pytest.mark.slow
@pytest.mark.parametrize("copies", [1, 3])
def test_only_the_keys_of_the_changing_node_move(copies):
    for before, node, after in changes(copies, 6):
        assert set(before.shares()) ^ set(after.shares()) == {node}
        assert after.version == before.version + 1
        assert {len(set(arc)) for arc in after.arcs} == {min(copies, len(after.shares()))}
        moves = before.moves(after)
        for key in map(str, range(100)):
            old = before.holders(key)
            new = after.holders(key)
            at = Ring.position(key)
            assert old == new or {node} in (set(old) - set(new), set(new) - set(old))
            listed = [(move.before, move.after) for move in moves if move.start <= at < move.end]
            assert listed == ([] if old == new else [(old, new)])


def test_arcs_are_halved_as_soon_as_the_virtual_nodes_allow():
    sizes = [len(Ring.of(list(names), virtual_nodes=2).arcs) for names in ("ab", "abc", "abcd")]
    assert sizes == [4, 4, 8]


@pytest.mark.slow
def test_real_keys_spread_evenly_whatever_the_order_of_names():
    ring = Ring.of(list("abcde"))
    assert ring == Ring.of(list("edcba"))
    counts = Counter(ring.holders(f"user:{number}") for number in range(50_000))
    assert all(9_500 < count < 10_500 for count in counts.values())


@pytest.mark.slow
@pytest.mark.parametrize("names", ["ab", "abc", "abcde"])
def test_primaries_are_even(names):
    ring = Ring.of(list(names), copies=3)
    keys = [f"user:{number}" for number in range(15_000)]
    counts = Counter(map(ring.primary, keys))
    assert all(abs(counts[name] * len(names) / len(keys) - 1) < 0.05 for name in names)


def test_a_primary_is_a_holder_and_changes_only_with_its_node():
    for before, node, after in changes(3, 6):
        full = min(len(before.shares()), len(after.shares())) >= 3
        for key in map(str, range(100)):
            old = before.primary(key)
            new = after.primary(key)
            assert new in after.holders(key)
            assert old == new or node in (old, new) or not full


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda: Ring.of([]), "at least one"),
        (lambda: Ring.of("ab"), "collection"),
        (lambda: Ring.of(["a", "a"]), "already"),
        (lambda: Ring.of(["a"], copies=0), "got 0"),
        (lambda: Ring.of(["a"]).leave("b"), "not in"),
        (lambda: Ring.of(["a"]).leave("a"), "last"),
    ],
)
def test_misuse_is_refused(call, message):
    with pytest.raises(ValueError, match=message):
        call()
