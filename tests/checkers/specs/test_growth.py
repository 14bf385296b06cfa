"""Variables that keep growing are named, each with a condition that Python can evaluate."""

from dataclasses import dataclass
from types import SimpleNamespace

import pytest

from quorate.checkers.specs.growth import growing_parts, limits_of
from quorate.language.values.tuples import Row


@dataclass(frozen=True)
class Ping:
    urgent: bool
    seq: int


def growing_variables(thirds, start=()):
    return limits_of(growing_parts(thirds, start))


@pytest.mark.parametrize(
    ("make", "limit"),
    [
        (lambda n: n, "self.v < 3"),
        (lambda n: -n, "abs(self.v) < 4"),
        (lambda n: "a" * n, "len(self.v) < 3"),
        (lambda n: [True] * n, "len(self.v) < 3"),
        (lambda n: {"a": [0] * n}, "all(len(x) < 3 for x in self.v.values())"),
        (lambda n: {n: True}, "all(x < 3 for x in self.v)"),
        (lambda n: Row("a", n), "self.v[1] < 3"),
        (lambda n: [None, n], "all(x < 3 for x in self.v if x is not None)"),
        (lambda n: [{Ping(True, n)}], "all(y.seq < 3 for x in self.v for y in x)"),
        (lambda n: SimpleNamespace(term=n), "self.v.term < 3"),
    ],
)
def test_the_limit_admits_small_values_only(make, limit):
    thirds = [[{"v": make(n), "rests": min(n, 4)} for n in range(end)] for end in (3, 5, 7)]
    found = growing_variables(thirds)
    assert found["v"] == limit
    assert "rests" not in found
    admits = [eval(limit, {"self": SimpleNamespace(v=make(n))}) for n in (2, 4)]
    assert admits == [True, False]


def test_the_limit_admits_the_start_and_two_steps():
    thirds = [[{"v": n} for n in range(100, end, 10)] for end in (140, 180, 220)]
    assert growing_variables(thirds, [{"v": 100}, {"v": 110}]) == {"v": "self.v < 131"}


def test_a_field_is_named_beside_its_variable():
    assert set(growing_variables([[{"last": Ping(True, n)}] for n in (1, 2, 3)])) == {
        "last",
        "Ping.seq",
    }
