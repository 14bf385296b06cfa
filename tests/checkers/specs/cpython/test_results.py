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


class Echo(Spec):
    """Its two messages are equal, since 1 == True."""

    box: tuple[Offer, ...] = (Offer(1),)

    @action
    def swap(self) -> None:
        self.box = (Offer(True),)

    @action
    def hear(self, offer: Offer) -> str:
        require(offer in self.box)
        return str(offer.price)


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

    monkeypatch.setattr(machine, "_known_calls", lambda _: [])
    assert [machine.with_results(state, label) for state, label in steps] == found
    assert searched
    assert len({result for ends in found for _, result in ends}) > 2


def test_an_argument_does_not_stand_in_for_an_equal_one():
    machine = under_cpython(Echo).reference().machine
    heard = [step for step in steps_of(machine) if step[1].action == "hear"]
    results = [[result for _, result in machine.with_results(*step)] for step in heard]
    assert results == [["1"], ["True"]]
