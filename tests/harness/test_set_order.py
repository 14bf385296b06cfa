"""An object that is in a set already stays there when its class is given numbers."""

import asyncio

import pytest

from quorate.harness.event_loop import set_order


@pytest.mark.slow
@pytest.mark.parametrize("few", [0, 10**6], ids=["among all objects", "among referrers"])
def test_older_objects_keep_their_hash(few, monkeypatch):
    class Waiter:
        __module__ = asyncio.Event.__module__

    def assign(cls, name, value):
        if cls is Waiter:
            setattr(cls, name, value)

    waiters = {Waiter() for _ in range(20)}
    monkeypatch.setattr(set_order, "_FEW", few)
    set_order.hash_by_number(assign)
    assert Waiter.__hash__ is not object.__hash__
    assert all(set_order._hashes[id(one)] == object.__hash__(one) for one in waiters)
    assert all(one in waiters for one in [*waiters])


@pytest.mark.slow
def test_a_class_that_cannot_be_hashed_is_left_alone():
    class Comparing(type):
        def __eq__(cls, other):
            return cls is other

    class Waiter(metaclass=Comparing):
        __module__ = asyncio.Event.__module__

    changed = []
    set_order.hash_by_number(lambda cls, name, value: changed.append(id(cls)))
    assert id(Waiter) not in changed
