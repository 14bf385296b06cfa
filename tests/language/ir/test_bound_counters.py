"""Only a counter that nothing but the model's bounds reads may be missing from the code."""

from typing import Annotated

from quorate.language import Spec, action, between, instantiate, invariant, require, within
from quorate.language.ir.analysis.bound_counters import bound_counters

Small = Annotated[int, between(0, 3)]


class Counters(Spec):
    crashes: Small = 0
    retries: Small = 0
    claimed: Small = 0
    required: Small = 0
    copied: Small = 0
    copy: Small = 0
    reset: Small = 0
    unbounded: Small = 0

    @action
    def count(self) -> None:
        within(self.crashes + self.retries + self.copy < 3, "more faults")
        within(self.claimed + self.required + self.copied + self.reset < 3, "more steps")
        require(self.required < 2)
        self.crashes += 1
        self.retries += 1
        self.claimed += 1
        self.required += 1
        self.copy = self.copied + 1
        self.copied += 1
        self.reset += 1
        self.unbounded += 1

    @action
    def forget(self) -> None:
        self.reset = 0

    @invariant
    def few(self) -> bool:
        return self.claimed < 3


def test_a_counter_with_any_other_use_is_state_of_the_code():
    assert bound_counters(instantiate(Counters).ir) == {"crashes", "retries"}
