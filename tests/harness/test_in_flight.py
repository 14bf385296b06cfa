"""A changed variable keeps its class, whatever the constructor of that class takes."""

import pytest

from quorate.harness.in_flight import empty_values, joined, replaced, singles, without_one
from quorate.language.values.core import FrozenMap
from quorate.language.values.frozen_dicts import CLASSES
from quorate.language.values.mutable_records import unnamed_entries
from quorate.language.values.tla import TlaFunction, TlaSequence
from quorate.language.values.tuples import Row

Entries = unnamed_entries("Entries", ("a", "b"))
PAIRS_OF_CHANNELS = {
    **{name: lambda a, b, cls=cls: cls.of({"a": a, "b": b}) for name, cls in CLASSES.items()},
    "map": lambda a, b: FrozenMap({"a": a, "b": b}),
    "function": lambda a, b: TlaFunction({"a": a, "b": b}),
    "sequence": lambda a, b: TlaSequence((a, b)),
    "entries": Entries,
    "row": Row,
}


@pytest.mark.parametrize("shape", PAIRS_OF_CHANNELS)
def test_each_change_keeps_the_class(shape):
    def channels(first, second):
        return PAIRS_OF_CHANNELS[shape](frozenset(first), frozenset(second))

    full = channels([1], [2])
    (empty,) = empty_values([(full,)])
    found = [
        empty,
        *(alone for _, alone in singles(empty, full)),
        replaced(full, 1, 3),
        *without_one(full, 2),
        joined(full, channels([4], [])),
    ]
    contents = [([], []), ([1], []), ([], [2]), ([3], [2]), ([1], []), ([1, 4], [2])]
    assert found == [channels(*pair) for pair in contents]
    assert set(map(type, found)) == {type(full)}
