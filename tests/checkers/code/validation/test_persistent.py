"""Shared collections are what tuples, sets and maps are, and an old one never changes."""

from __future__ import annotations

from dataclasses import make_dataclass
from random import Random

from quorate.checkers.code.validation.persistent import (
    MANY,
    LargeSet,
    LongSeq,
    plain,
    settled,
    shared,
)
from quorate.language.values.core import FrozenMap, order_key


def test_sequences_with_a_common_beginning_do_not_disturb_each_other() -> None:
    random = Random(1)
    kept = [(tuple(range(MANY + 1)), settled(tuple(range(MANY + 1))))]
    for _ in range(3000):
        expected, found = random.choice(kept[-5:])
        match random.randrange(4):
            case 0:
                cut = random.randint(0, len(expected))
                new = expected[:cut], found[:cut]
            case 1 if len(expected) > MANY:
                new = expected[1:], found[1:]
            case _:
                item = random.randrange(3)
                longer = found.appended(item) if isinstance(found, LongSeq) else (*found, item)
                new = (*expected, item), settled(longer)
        kept.append(new)
    for expected, found in kept:
        assert tuple(found) == expected
        assert found == settled(expected)
        assert hash(found) == hash(settled(expected))


def test_appending_copies_nothing_while_one_goes_on() -> None:
    sequence = LongSeq.of(range(1000))
    longer = sequence.appended(1).appended(2)
    assert longer._items is sequence._items
    assert sequence.appended(1) == longer[:-1]
    assert sequence.appended(5)._items is not sequence._items


def test_a_set_goes_back_to_its_plain_form_when_it_shrinks() -> None:
    large = shared(frozenset(range(MANY + 1)))
    assert isinstance(large, LargeSet)
    assert settled(large.without(0)) == frozenset(range(1, MANY + 1))
    assert type(large & frozenset({3})) is frozenset
    assert large | frozenset({3}) == large
    assert frozenset({3}) <= large
    assert not large <= frozenset({3})


def test_both_forms_convert_into_each_other_inside_maps() -> None:
    value = FrozenMap({1: tuple(range(100)), 2: frozenset(range(100)), 3: None})
    assert plain(shared(value)) == value
    assert isinstance(shared(value)[1], LongSeq)


def test_a_part_of_a_long_sequence_contains_only_its_own_items():
    items = (*range(3 * MANY), 5)
    whole = settled(items)
    for start, stop in [(0, None), (0, 2 * MANY), (MANY, None), (MANY, -1)]:
        for item in (0, 5, MANY, 2 * MANY, -1):
            assert (item in whole[start:stop]) is (item in items[start:stop])


def test_large_collections_sort_as_plain_ones_do():
    for value in (tuple(range(MANY + 1)), frozenset(range(MANY + 1))):
        assert order_key((shared(value),)) == order_key((value,))


def test_records_of_two_classes_may_hash_alike() -> None:
    ask, grant = (make_dataclass(name, ["n"], frozen=True)(1) for name in ("Ask", "Grant"))
    one = settled(frozenset([ask, *range(MANY)]))
    assert grant not in one
    assert {*one.with_item(grant, True).without(ask)} == {grant, *range(MANY)}
