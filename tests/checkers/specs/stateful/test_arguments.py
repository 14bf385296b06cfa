"""Hypothesis draws a rule's arguments in the order of their names."""

import pytest
from hypothesis import settings
from hypothesis.stateful import invariant, run_state_machine_as_test

from quorate.checkers.specs.stateful.machine import SETTINGS, state_machine
from quorate.language import Node, Nodes, Spec, action, choose, require


class Relay(Spec):
    workers: Nodes
    last: tuple[Node, Node, Node] | None = None

    @action
    def hand_on(self, worker: Node, peer: Node) -> None:
        require(worker != peer)
        onlooker = choose(self.workers - {worker})
        self.last = (worker, peer, onlooker)


@pytest.mark.slow
def test_every_step_is_drawn_whatever_its_arguments_are_called() -> None:
    seen = set()

    class Watched(state_machine(Relay, workers=3, folder=None)):
        @invariant()
        def note(self) -> None:
            seen.add(self.state["last"])

    few = settings(SETTINGS, max_examples=8, stateful_step_count=30, derandomize=True)
    run_state_machine_as_test(Watched, settings=few)
    assert len(seen - {None}) == 3 * 2 * 2
