"""Translation of predicates that the models' invariants do not exercise."""

from typing import Annotated

from quorate.checkers.simulation import Judge
from quorate.language import Spec, between, instantiate, invariant


class Counter(Spec):
    count: Annotated[int, between(0, 3)] = 0

    @invariant
    def rebound(self) -> bool:
        total = self.count
        total = sum(total + i for i in range(3))
        return total == 3

    @invariant
    def divided(self) -> bool:
        return 6 // self.count > 1


def judged(name, count):
    instance = instantiate(Counter)
    judge, state = Judge(instance.ir, instance.universe, [name]), {"count": count}
    return judge.begin(state, state, instance.universe), list(judge.not_judged)


def test_a_local_that_is_set_twice_has_its_last_value():
    assert judged("rebound", 0) == (None, [])
    assert judged("rebound", 3) == ("rebound", [])


def test_a_division_by_zero_leaves_the_property_unjudged():
    assert judged("divided", 2) == (None, [])
    assert judged("divided", 0) == (None, ["divided"])
