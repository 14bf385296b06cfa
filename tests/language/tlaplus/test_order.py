"""The sort keys of values agree with a comparison that is written out."""

import random
from functools import cmp_to_key

import pytest

from quorate.language.tlaplus.core.order import ValueOrder
from quorate.language.tlaplus.core.values import FALSE, TRUE, ModelValue, function_of

NAMES = ["b", "a"]
TEXTS = [*NAMES, "", "c", "c\0", "c\0d", "cd", "é", "\U0001f600"]
NUMBERS = [0, 1, 2, -1, 255, 256, -255, -256, -257, 2**31 - 1, -(2**31), 2**70]


def drawn(chance, depth):
    kind = chance.randrange(7 if depth else 4)
    parts = [drawn(chance, depth - 1) for _ in range(chance.randrange(3))] if kind > 3 else []
    return [
        ModelValue(chance.choice(["a", "b", "c"])),
        chance.choice([TRUE, FALSE]),
        chance.choice(NUMBERS),
        chance.choice(TEXTS),
        frozenset(parts),
        tuple(parts),
        function_of((part, drawn(chance, 0)) for part in parts),
    ][kind]


def spelled(value):
    """The kind and the plain facts of a value, and then its parts."""
    if isinstance(value, ModelValue | str):
        name = str(value)
        rank = NAMES.index(name) if name in NAMES else 9
        return (3 if isinstance(value, str) else 0, rank, name), []
    if value is TRUE or value is FALSE:
        return (1, value is TRUE), []
    if isinstance(value, int):
        return (2, value), []
    if isinstance(value, frozenset):
        return (4, len(value)), sorted(value, key=cmp_to_key(compared))
    pairs = dict(enumerate(value, 1)) if isinstance(value, tuple) else value
    keys = sorted(pairs, key=cmp_to_key(compared))
    return (5, len(pairs)), keys + [pairs[key] for key in keys]


def compared(left, right):
    own, parts = spelled(left)
    other, others = spelled(right)
    if own != other:
        return -1 if own < other else 1
    return next(filter(None, map(compared, parts, others)), 0)


@pytest.mark.slow
def test_the_order_of_generated_values():
    chance = random.Random(0)
    values = {drawn(chance, 3) for _ in range(3000)}
    assert ValueOrder(NAMES).sorted(values) == sorted(values, key=cmp_to_key(compared))
