"""A value that is not stored has no bound: what Python makes of a step, all engines make of it."""

from __future__ import annotations

from collections.abc import Callable
from typing import Annotated

import pytest

from quorate.checkers.result import CheckResult, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic.bmc import search
from quorate.checkers.specs.symbolic.induction import prove
from quorate.language import (
    Map,
    Seq,
    Set,
    Spec,
    SpecErrors,
    action,
    at_most,
    between,
    each,
    empty,
    instantiate,
    invariant,
    require,
)
from quorate.tests.depth import quick_cases, when_deep

Small = Annotated[int, between(0, 3)]
Signed = Annotated[int, between(-3, 3)]
Digit = Annotated[int, between(0, 9)]


class Loop(Spec):
    """The name of a loop is set again."""

    x: Digit = 0

    @action
    def go(self) -> None:
        for i in range(3):
            i = i + 2
            self.x = i

    @invariant
    def ok(self) -> bool:
        return self.x != 4


class Display(Spec):
    """A set is compared with one that it cannot be."""

    a: Set[Small] = {1}  # noqa: RUF012
    x: Signed = 0

    @action
    def go(self, i: Signed) -> None:
        require(self.a != {i})
        self.x = i

    @invariant
    def ok(self) -> bool:
        return self.x >= 0


class Grow(Spec):
    """A number that doubles until it is beyond 32 bits."""

    x: Digit = 0

    @action
    def go(self) -> None:
        t = 1
        for _ in range(31):
            t = t + t
        self.x = t % 4 + 1

    @invariant
    def ok(self) -> bool:
        return self.x != 1


class Hinted(Spec):
    """Annotations on locals, parameters and results, which Python does not check."""

    x: Digit = 0

    def more(self, n: Small) -> Small:
        """Two more."""
        m: Small = n + 1
        return m + 1

    @action
    def go(self, i: Small) -> None:
        t: Small = i + 3
        self.x = self.more(t)

    @invariant
    def ok(self) -> bool:
        return self.x != 8


class Longer(Spec):
    """A sequence that is longer than any that is stored."""

    queue: Annotated[Seq[Small], at_most(2)] = empty()
    x: Digit = 0

    @action
    def go(self, i: Small) -> None:
        queue = self.queue
        for _ in range(4):
            queue = [*queue, i]
        self.x = len(queue)

    @invariant
    def ok(self) -> bool:
        return self.x != 4


class Within(Spec):
    """A value outside the element type is not a member, and can be discarded."""

    maybe: Set[Small | None] = {1}  # noqa: RUF012
    parts: Annotated[Set[Annotated[Seq[Small], at_most(1)]], at_most(2)] = empty()
    a: Set[Small] = {1}  # noqa: RUF012
    level: Map[Small, Small] = each(0)
    x: Digit = 0

    @action
    def go(self, i: Signed) -> None:
        other: Signed | None = None if i == 0 else i
        require(other not in self.maybe and [i] not in self.parts and self.level != each(i))
        self.a = self.a - {i}
        self.x = len(self.a | {i}) if i < 0 else 0

    @invariant
    def ok(self) -> bool:
        return self.x != 2


class Often(Spec):
    """The same name again and again, without a loop."""

    x: Digit = 0

    @action
    def go(self, i: Small) -> None:
        t = i
        t = t * t
        t = t * t
        t = t * t
        self.x = t % 10

    @invariant
    def ok(self) -> bool:
        return self.x != 6


class Everywhere(Spec):
    """A map is compared with one that has the same value at every key."""

    level: Map[Small, Small] = each(1)
    x: Digit = 0

    @action
    def go(self, i: Signed) -> None:
        require(self.level == each(i))
        self.x = i

    @invariant
    def ok(self) -> bool:
        return self.x == 0


class Steady(Spec):
    """Sums of a longer loop, one of them of another."""

    x: Digit = 0

    @action
    def go(self, i: Small) -> None:
        t = 0
        u = 0
        most = 1
        for _ in range(40):
            t = t + u
            u += i
            most = max(most, t)
        self.x = most % 10

    @invariant
    def ok(self) -> bool:
        return self.x != 1


SPECS = (Loop, Display, Grow, Hinted, Longer, Within, Often, Everywhere, Steady)


@quick_cases("Within-search")
@pytest.mark.parametrize("engine", [explore, search, prove])
@pytest.mark.parametrize("spec", SPECS)
def test_a_temporary_has_no_bound(spec: type[Spec], engine: Callable[..., CheckResult]) -> None:
    assert engine(instantiate(spec, {})).verdict is Verdict.VIOLATED


class InnerSum(Spec):
    """A function in a longer loop adds to a local of its own."""

    x: Digit = 0

    @action
    def go(self) -> None:
        t = 0
        for i in range(40):

            def twice(n: int) -> int:
                own = n
                own += n
                return own

            t += twice(i)
        self.x = t % 7

    @invariant
    def ok(self) -> bool:
        return self.x != 6


def test_a_longer_loop_may_define_a_function_with_a_sum_of_its_own() -> None:
    assert explore(instantiate(InnerSum, {})).verdict is Verdict.VIOLATED


class TooLarge(Spec):
    """Beyond what engines compute with."""

    x: Digit = 0

    @action
    def go(self) -> None:
        t = 1
        for _ in range(70):
            t = t + t
        self.x = t % 4


class TooLong(Spec):
    """More rounds than are followed."""

    x: Digit = 0

    @action
    def go(self) -> None:
        t = 0
        for _ in range(20_000):
            t = min(t + 1, 19_999)
        self.x = t % 4


class TooMany(Spec):
    """A set of large numbers, which has no bits to spare for all that could be in it."""

    x: Digit = 0

    @action
    def go(self) -> None:
        t = {0}
        for n in range(100):
            t = t | {n * 1000}
        self.x = len(t) % 10


@pytest.mark.parametrize(
    ("spec", "line"),
    [(TooMany, "t = t | {n * 1000}"), *when_deep((TooLong, "for _ in range"))],
)
def test_what_has_no_room_is_refused_on_its_line(spec: type[Spec], line: str) -> None:
    with pytest.raises(SpecErrors) as error:
        explore(instantiate(spec, {}))
    assert line in str(error.value)
    assert "= help:" in str(error.value)


def test_a_local_that_leaves_64_bits_is_an_error_with_a_trace() -> None:
    (violation,) = explore(instantiate(TooLarge, {})).violations
    assert violation.trace is not None
    assert "leaves 64 bits" in violation.message
