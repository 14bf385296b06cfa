"""Line coverage from compiled code agrees with coverage from the evaluator."""

from __future__ import annotations

from collections import Counter
from pathlib import Path
from typing import Annotated

from quorate.checkers.specs.line_coverage import line_coverage
from quorate.language import (
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    between,
    each,
    empty,
    flaw,
    instantiate,
    invariant,
    require,
)
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.nodes import Stmt
from quorate.language.values.core import State
from quorate.language.values.labels import Transition
from quorate.tests.reference_search import reference_search


class Walk(Spec):
    """Walkers count, rest, and wake each other."""

    walkers: Nodes
    hasty: bool = flaw("nobody rests")

    steps: Map[Node, Annotated[int, between(0, 2)]] = each(0)
    resting: Set[Node] = empty()

    @action
    def walk(self, walker: Node) -> None:
        require(walker not in self.resting)
        if self.steps[walker] < 2:
            self.steps[walker] += 1
        elif self.hasty:
            self.steps[walker] = 0
        elif self.steps[walker] == 0:
            self.steps[walker] = 2
        else:
            self.resting.add(walker)

    @action
    def wake(self) -> None:
        require(self.all_rest())
        for walker in self.walkers:
            if self.steps[walker] > 1:
                self.steps[walker] = 0
        self.resting.clear()

    def all_rest(self) -> bool:
        return len(self.resting) == len(self.walkers)

    @invariant
    def rested(self) -> bool:
        return all(self.steps[walker] == 2 for walker in self.resting)


class Follower(IREvaluator):
    """The dumb twin: writes down the first lines of the statements that a step runs."""

    counts: Counter[int]
    seen: set[int]

    def count(self, states: list[State]) -> Counter[int]:
        """The steps that each line has a part in; the spec has no choices."""
        self.counts = Counter()
        for state in states:
            for one in self.spec.actions:
                for binding in self._bindings(one, 0, {}, self._variables(state)):
                    self.seen = set()
                    taken: list[Transition] = list(
                        self._bound(one, binding, self._variables(state))
                    )
                    if taken:
                        self.counts.update(self.seen)
        return self.counts

    def _meet(self, stmt: Stmt, branch: object) -> None:
        if stmt.span is not None:
            self.seen.add(stmt.span.line)


def test_lines_are_counted_as_a_walk_through_every_step_does() -> None:
    instance = instantiate(Walk, {"walkers": 2})
    found = line_coverage(instance)
    states = list(reference_search(instance.evaluator()).states)
    counts = Follower(instance.ir, instance.universe).count(states)
    here = {line: times for (file, line), times in found.ran.items() if file == __file__}
    assert {line: here[line] for line in counts} == dict(counts)
    assert (found.states, found.complete) == (len(states), True)

    source = Path(__file__).read_text(encoding="utf-8").splitlines()
    ran = {source[line - 1].strip(): times for line, times in here.items()}
    assert ran["self.steps[walker] = 2"] == 0
    assert ran["self.resting.clear()"] == 1
    judged = {source[line - 1].strip() for _, line in found.judged}
    assert judged == {"return all(self.steps[walker] == 2 for walker in self.resting)"}
    off = source.index("            self.steps[walker] = 0") + 1  # the first of them: of the flaw
    assert off not in here
