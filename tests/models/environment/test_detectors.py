"""Failure detectors and incarnations, in small specs."""

import pytest

from quorate.language import (
    Node,
    Nodes,
    Set,
    action,
    empty,
    eventually_always,
    instantiate,
    invariant,
    parameter,
    part,
    require,
)
from quorate.models.environment import CrashRestart, FailureDetector, Incarnations
from quorate.tests.reference_progress import Answer, Runs
from quorate.tests.reference_search import reference_search


class Watching(FailureDetector, CrashRestart):
    nodes: Nodes

    def alive(self, node: Node) -> bool:
        return self.up[node]

    @invariant
    def accurate(self) -> bool:
        return not any(self.up[other] for n in self.nodes for other in self.suspected[n])

    @eventually_always
    def exact(self) -> bool:
        down = {n for n in self.nodes if not self.up[n]}
        return all(self.suspected[n] == down for n in self.nodes if self.up[n])


class Lazy(Watching):
    detectors_catch_up = None


class Asking(CrashRestart):
    """A node's requests are answered after any time."""

    nodes: Nodes
    counts: bool = parameter(True)
    lives = part(Incarnations)
    detector = part(FailureDetector)
    answers: Set[tuple[int, int]] = empty()  # the incarnation, and the true number of crashes

    def recover(self, node: Node) -> None:
        if self.counts:
            self.lives.reincarnate(node)

    @action
    def ask(self, node: Node) -> None:
        require(self.up[node])
        self.answers.add((self.lives.incarnation[node], self.crashes))

    @invariant
    def accepts_exactly_its_own(self) -> bool:
        return all(
            self.lives.is_current(node, number) == (crashes == self.crashes)
            for node in self.nodes
            if self.up[node]
            for number, crashes in self.answers
        )


def violated(spec, **parameters):
    instance = instantiate(spec, parameters)
    safety = [one for one in instance.ir.properties if not one.kind.of_runs]
    return reference_search(instance.evaluator(), safety).violated


@pytest.mark.slow
def test_a_running_node_is_suspected_only_by_mistake_or_after_a_restart():
    assert not violated(Watching, nodes=2, crash_stop=True)
    assert violated(Watching, nodes=2, crash_stop=True, max_mistakes=1) == {"accurate": 2}
    assert violated(Watching, nodes=2) == {"accurate": 4}


@pytest.mark.parametrize(("spec", "answer"), [(Watching, Answer.HOLDS), (Lazy, Answer.VIOLATED)])
def test_a_fair_detector_is_exact_in_the_end(spec, answer):
    assert Runs(instantiate(spec, {"nodes": 2, "max_mistakes": 1})).answers() == {"exact": answer}


@pytest.mark.slow
def test_answers_to_an_earlier_life_are_told_apart():
    assert not violated(Asking, nodes=1, max_crashes=2, lives_max_incarnation=2)
    assert violated(Asking, nodes=1, counts=False)
