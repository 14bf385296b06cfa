"""Parameters that a guard draws from a collection: their types may have too many values to try."""

from __future__ import annotations

from enum import Enum
from typing import Annotated, Generic, TypeVar

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language import (
    Bag,
    Seq,
    Set,
    Spec,
    SpecErrors,
    action,
    at_most,
    between,
    deliver,
    empty,
    instantiate,
    record,
    require,
)
from quorate.language.values.labels import Trap

Large = Annotated[int, between(0, 2**12)]
M = TypeVar("M")


class Colour(Enum):
    RED = 1
    GREEN = 2
    BLUE = 3


@record
class Pair:
    first: Large
    second: Large


@record
class Single:
    first: Large


Message = Pair | Single


class Mailbox(Spec, Generic[M]):
    """Messages are received through a helper, as one of a union."""

    messages: Annotated[Set[M], at_most(6)] = empty()
    copies: Annotated[Bag[M], at_most(6, copies=2)] = empty()

    def take(self, message: M) -> None:
        require(message in self.messages)
        self.messages.discard(message)


class Drawn(Mailbox[Message]):
    """Two kinds of messages, each received by a step of its own."""

    last: Large = 0

    @action
    def send(self) -> None:
        require(self.last < 3)
        self.last += 1
        self.messages.add(Pair(self.last, 7))
        self.messages.add(Single(self.last))
        self.copies.add(Single(self.last))

    @deliver
    def receive_pair(self, message: Pair) -> None:
        self.take(message)
        self.last = message.second

    @deliver
    def receive_single(self, message: Single) -> None:
        self.take(message)

    @deliver
    def receive_copy(self, message: Single) -> None:
        require(message in self.copies)
        self.copies.remove(message)

    @deliver
    def receive_any(self, message: Message) -> None:
        require(message in self.messages)
        self.last = message.first


class Undrawn(Mailbox[Message]):
    """A guard that comes too late to draw from."""

    @deliver
    def receive_pair(self, message: Pair) -> None:
        self.messages.clear()
        require(message in self.copies)


def test_the_reference_and_the_ir_draw_the_same_steps() -> None:
    instance = instantiate(Drawn)
    reference = instance.reference()
    evaluator = instance.evaluator()
    (state,) = reference.initial_states()
    for _ in range(2):
        assert isinstance(state, tuple)
        steps = reference.successors(state)
        assert steps == evaluator.successors(state)
        state = steps[0].target
    assert isinstance(state, tuple)
    taken = [step.label.action for step in reference.successors(state)]
    assert taken.count("receive_pair") == 2
    assert taken.count("receive_single") == 2
    assert taken.count("receive_copy") == 2
    assert taken.count("receive_any") == 4


def test_what_cannot_be_drawn_is_too_much_to_try() -> None:
    with pytest.raises(SpecErrors, match="values of the parameters"):
        instantiate(Undrawn)
    assert instantiate(Undrawn, followed=True).ir.actions


Wide = Annotated[int, between(0, 10**6)]


@record
class Mark:
    place: Wide
    size: Wide


class Equal(Spec):
    """Guards of all kinds say which values a step is about, and not the first of all."""

    count: Wide = 0
    seen: Annotated[Set[Wide], at_most(3)] = empty()
    queue: Annotated[Seq[Mark], at_most(1)] = empty()

    @action
    def up(self, to: Wide) -> None:
        require(self.count < 4)
        require(to == self.count + 1)
        self.count = to

    @action
    def down(self, to: Wide) -> None:
        require(to == self.count - 3)  # which is no number of the type at first
        self.count = to

    @action
    def pair(self, a: Wide, b: Wide) -> None:
        require(a in self.seen and b in self.seen)
        require(a < b)
        self.count = a

    @action
    def see(self, number: Wide) -> None:
        require(len(self.seen) < 3 and self.count == number)
        self.seen.add(number)

    @action
    def push(self, mark: Mark) -> None:
        require(len(self.queue) == 0)
        require(mark == Mark(self.count, 7))
        self.queue.append(mark)

    @action
    def pull(self, mark: Mark) -> None:
        require(len(self.queue) > 0 and mark == self.queue[0])
        self.queue.pop()


class Few(Spec):
    """Values that are few, of types whose values have no numbers in compiled code."""

    group: Annotated[Set[Colour], at_most(2)] = empty()
    bag: Annotated[Bag[Colour], at_most(1, copies=2)] = empty()

    @action
    def change(self, group: Annotated[Set[Colour], at_most(2)]) -> None:
        require(len(group) != 1)
        self.group = group

    @action
    def fill(self, bag: Annotated[Bag[Colour], at_most(1, copies=2)]) -> None:
        self.bag = bag


@pytest.mark.slow
@pytest.mark.parametrize(("spec", "states"), [(Equal, None), (Few, (1 + 3) * (1 + 6))])
def test_all_engines_try_the_same_values(spec: type[Spec], states: int | None) -> None:
    instance = instantiate(spec)
    reference = instance.reference()
    evaluator = instance.evaluator()
    seen = set(reference.initial_states())
    todo = list(seen)
    steps = 0
    while todo:
        state = todo.pop()
        assert isinstance(state, tuple)
        taken = reference.successors(state)
        assert taken == evaluator.successors(state)
        steps += len(taken)
        found = {step.target for step in taken} - seen
        seen |= found
        todo += found
    result = explore(instance)
    assert (result.distinct_states, sum(result.search.coverage.values())) == (len(seen), steps)
    assert states in (None, len(seen))
    assert all(result.search.coverage.values())


class Divided(Spec):
    """A guard has no value for a parameter that a later guard would rule out."""

    x: Annotated[int, between(0, 9)] = 0
    seen: Annotated[Set[Large], at_most(2)] = empty()


class DividedThenEqual(Divided):
    @action
    def go(self, n: Large) -> None:
        require(10 // (n - 500) < 20)
        require(n == self.x + 1)
        self.x = 2


class DividedThenIn(Divided):
    @action
    def go(self, n: Large) -> None:
        require(10 // (n - 500) < 20 and n in self.seen)
        self.x = 2


class EqualThenDivided(Divided):
    @action
    def go(self, n: Large) -> None:
        require(n == self.x + 1 and 10 // (n - 500) < 20)
        self.x = 2


class LessThenIn(Divided):
    """Nothing is less than 0, so nobody looks into the queue, which is empty."""

    queue: Annotated[Seq[Annotated[Set[Large], at_most(1)]], at_most(1)] = empty()

    @action
    def go(self, n: Large) -> None:
        require(n < self.x)
        require(n in self.queue[0])
        self.x = 2


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "verdict"),
    [
        (LessThenIn, Verdict.HOLDS),
        (DividedThenEqual, Verdict.ERROR),
        (DividedThenIn, Verdict.ERROR),
        (EqualThenDivided, Verdict.HOLDS),
    ],
)
def test_no_value_is_passed_over_for_which_a_guard_has_none(
    spec: type[Spec], verdict: Verdict
) -> None:
    instance = instantiate(spec)
    (state,) = instance.reference().initial_states()
    assert isinstance(state, tuple)
    trapped = any(isinstance(step.target, Trap) for step in instance.reference().successors(state))
    assert trapped is (verdict is Verdict.ERROR)
    assert explore(instance).verdict is verdict
