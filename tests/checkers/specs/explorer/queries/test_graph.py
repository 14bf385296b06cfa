"""The state graph against the evaluator: the same states, the same steps with the same labels."""

from __future__ import annotations

from typing import Annotated

import pytest

from quorate.checkers.errors import SpecProblem
from quorate.checkers.specs.explorer.bfs.search import SearchEnd
from quorate.checkers.specs.explorer.queries.graph import StateGraph, graph_of
from quorate.checkers.specs.explorer.queries.labelled import LabelledStepper
from quorate.language import (
    Node,
    Nodes,
    Set,
    Spec,
    action,
    between,
    choose,
    constraint,
    empty,
    instantiate,
    require,
    start,
)
from quorate.language.instance import Instance
from quorate.language.values.labels import Trap
from quorate.tests.depth import by_depth
from quorate.tests.generated.ir.specs import random_spec
from quorate.tests.language.feature_specs import SPECS
from quorate.tests.reference_search import reference_search

pytestmark = pytest.mark.slow

MOST = 300


def agree(instance: Instance, graph: StateGraph) -> None:
    """Every state once, and out of each the steps of the evaluator, in order."""
    semantics = instance.evaluator()
    states = [graph.state(number) for number in range(graph.states)]
    assert len(set(states)) == len(states)
    assert {states[one] for one in graph.initial} == set(semantics.initial_states())
    for number in range(graph.expanded):
        steps = semantics.successors(states[number])
        assert graph.labels(number) == [step.label for step in steps]
        assert [states[one] for one in graph.targets(number)] == [step.target for step in steps]
    for number in range(graph.expanded, graph.states):
        assert not graph.labels(number)
        assert not graph.targets(number)


def compare(instance: Instance) -> None:
    """The whole graph, where it is small and all steps lead somewhere."""
    found = reference_search(instance.evaluator(), max_states=MOST)
    if found.trap is not None:
        with pytest.raises(SpecProblem, match="without a next state"):
            graph_of(instance)
    elif found.complete:
        graph = graph_of(instance)
        agree(instance, graph)
        assert (graph.reason, graph.expanded) == (SearchEnd.COMPLETE, found.distinct)
        assert graph.edges == found.generated - len(instance.evaluator().initial_states())


@pytest.mark.parametrize(("spec", "parameters"), SPECS)
def test_specs_of_every_feature(spec: type[Spec], parameters: dict[str, object]) -> None:
    compare(instantiate(spec, parameters))


@pytest.mark.parametrize("seed", range(by_depth(8, 60)))
def test_generated_specs(seed: int) -> None:
    compare(Instance.from_ir(random_spec(seed)))


class Counts(Spec):
    """Several starts, choices one after another and in one arm only, and a constraint."""

    nodes: Nodes
    number: Annotated[int, between(0, 9)] = 0
    seen: Set[Node] = empty()

    @start
    def begin(self) -> None:
        self.number = choose({0, 1})

    @action
    def add(self, twice: bool) -> None:
        require(self.number < 8)
        more = choose({1, 2})
        self.number += more
        if twice and self.number < 8:
            even_more = choose({0, 1})
            self.number += even_more

    @action
    def see(self) -> None:
        node = choose(self.nodes - self.seen)
        self.seen.add(node)

    @constraint
    def small(self) -> bool:
        return self.number < 5


class Loops(Counts):
    """A choice for each node: only the evaluator knows how many there are."""

    @action
    def change(self) -> None:
        require(self.number < 3)
        for node in self.seen:
            less = choose({1, 2})
            if node in self.nodes:
                self.number = less


@pytest.mark.parametrize("spec", [Counts, Loops])
def test_choices_are_in_the_labels_and_states_outside_the_constraint_have_no_steps(
    spec: type[Spec],
) -> None:
    instance = instantiate(spec, {"nodes": 2})
    assert (LabelledStepper.of(instance) is None) == (spec is Loops)
    graph = graph_of(instance)
    agree(instance, graph)
    assert graph.expanded < graph.states
    assert all(graph.state(one)[0] >= 5 for one in range(graph.expanded, graph.states))
    assert {len(label.choices) for label in graph.labels(0)} >= {1, 2}


def test_a_limit_leaves_states_without_their_steps() -> None:
    instance = instantiate(Counts, {"nodes": 2})
    graph = graph_of(instance, max_states=3)
    assert (graph.reason, graph.expanded) == (SearchEnd.MAX_STATES, 3)
    agree(instance, graph)
    assert graph.states > 3
    assert not any(isinstance(graph.state(one), Trap) for one in range(graph.states))
