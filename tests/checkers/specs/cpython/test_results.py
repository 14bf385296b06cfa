"""The results of a labelled step are the same whether its arguments are known or searched for."""

from dataclasses import dataclass

import pytest

from quorate.language import Spec, action, require, within
from quorate.language.cpython.arguments import ArgumentEnumerator
from quorate.language.cpython_fallback import under_cpython


@dataclass(frozen=True)
class Offer:
    price: int


class Auction(Spec):
    offers: set[Offer] = set()  # noqa: RUF012
    best: int = 0

    @action
    def offer(self) -> None:
        within(len(self.offers) < 3)
        self.offers.add(Offer(len(self.offers) + 1))

    @action
    def hear(self, offer: Offer) -> bool:
        require(offer in self.offers)
        is_better = offer.price > self.best
        self.best = max(self.best, offer.price)
        return is_better


class Shelves(Spec):
    """A label shows a copy of the row, but the step changes the one in the state."""

    rows: list[list[int]] = [[], []]  # noqa: RUF012

    @action
    def fill(self, row: list[int]) -> int:
        require(row in self.rows)
        within(len(row) < 2)
        row.append(0)
        return sum(map(len, self.rows))


def steps_of(machine):
    with machine.entered():
        states = list(machine.initial_states())
        for state in states:
            for step in machine.steps(state):
                states += [] if step.target in states else [step.target]
                yield state, step.label


@pytest.mark.parametrize(("spec", "searches"), [(Auction, False), (Shelves, True)])
def test_only_mutable_arguments_are_searched_for_again(spec, searches, monkeypatch):
    machine = under_cpython(spec).reference().machine
    steps = list(steps_of(machine))
    searched = []
    bindings = ArgumentEnumerator.bindings
    monkeypatch.setattr(
        ArgumentEnumerator, "bindings", lambda *given: searched.append(1) or bindings(*given)
    )
    found = [machine.with_results(state, label) for state, label in steps]
    assert bool(searched) == searches

    machine._bindings.clear()
    assert [machine.with_results(state, label) for state, label in steps] == found
    assert searched
    assert len({result for ends in found for _, result in ends}) > 2
