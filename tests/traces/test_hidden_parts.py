"""A lifted replay trusts `hidden_parts` to name every place that `differences` does not compare."""

from collections import deque
from itertools import product

from quorate.harness.lockstep.coverage import hidden_parts, shows_anything
from quorate.language import record
from quorate.traces.differences import differences
from quorate.traces.partial_states import IGNORE, any_of


@record
class Box:
    content: int


AROUND = [  # in the spec, and in an adapter
    *((lambda one: (one,), lambda one, kind=kind: kind([one])) for kind in (tuple, list, deque)),
    (lambda one: {"key": one},) * 2,
    (Box, Box),
    (lambda one: one, any_of),
]


def test_a_part_is_hidden_exactly_if_two_values_agree_with_it():
    for layers, leaf in product(product(AROUND, repeat=2), (0, IGNORE, any_of(0), any_of(0, 1))):
        values = [0, 1]
        shown = leaf
        for ours, theirs in layers:
            values = list(map(ours, values))
            shown = theirs(shown)
        blind = not any(list(differences(one, shown, "x")) for one in values)
        assert bool(list(hidden_parts(shown, "x"))) == blind, shown


def test_an_alternative_that_agrees_with_everything_shows_nothing():
    assert not shows_anything(any_of(0, IGNORE))
    assert shows_anything(any_of(0, 1))
