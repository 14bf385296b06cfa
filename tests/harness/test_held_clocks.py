"""A clock is replaced in each kind of holder, and put back afterwards."""

import time
from collections import OrderedDict, deque
from functools import partial
from typing import NamedTuple

from quorate.harness.event_loop.intercepting import intercepting


class Settings(NamedTuple):
    clock: object


class Registry(dict):
    def __setitem__(self, key, value):
        raise TypeError("read only")


class Row(list):
    pass


def same(clock):
    return clock


def readers_of(clock):
    """For each kind of holder, a function that takes the clock out of it."""
    named = Settings(clock)
    nested = ((1, (clock,)),)
    ordered = OrderedDict(clock=clock)
    registry = Registry(clock=clock)
    row = Row([clock])
    queue = deque([clock])
    return {
        "named tuple": lambda: named.clock,
        "nested tuple": lambda: nested[0][1][0],
        "ordered dict": lambda: ordered["clock"],
        "subclass of dict": lambda: registry["clock"],
        "subclass of list": lambda: row[0],
        "deque": lambda: queue[0],
        "argument": partial(same, clock),
    }


def test_each_holder_has_the_simulated_clock_only_meanwhile():
    readers = readers_of(time.monotonic)

    def stale():
        return [name for name, read in readers.items() if read() is not time.monotonic]

    real = id(time.monotonic)
    with intercepting():
        assert id(time.monotonic) != real
        assert stale() == []
    assert stale() == []
