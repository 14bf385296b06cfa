"""Inference: what a property lacks is found without help, or what comes closest, with the gap."""

from __future__ import annotations

import dataclasses
import random
from collections.abc import Callable, Mapping
from itertools import combinations, compress
from typing import Annotated, Any

import pytest

from quorate.api.catalog.registry import from_manifest, manifests
from quorate.api.running.instances import build
from quorate.benchmarks.inference import inferred
from quorate.checkers.result import PropertyVerdict, Verdict
from quorate.checkers.specs.explorer.queries.visited import visited_states
from quorate.checkers.specs.symbolic.infer.atoms import Tier
from quorate.checkers.specs.symbolic.infer.clauses import (
    CandidateClause,
    ClauseTemplate,
    candidates,
    failing,
    weaker,
)
from quorate.checkers.specs.symbolic.infer.engine import infer, loaded
from quorate.checkers.specs.symbolic.infer.patterns import InvariantGrammar
from quorate.checkers.specs.symbolic.infer.separating import ClauseSeparator
from quorate.checkers.specs.symbolic.infer.source import module
from quorate.checkers.specs.symbolic.infer.truth import ClauseLiteral, TruthTable
from quorate.checkers.specs.symbolic.prove.generalizing import generalize_sizes
from quorate.language import (
    Instance,
    Map,
    Node,
    Nodes,
    Spec,
    action,
    between,
    each,
    instantiate,
    invariant,
    require,
)
from quorate.support.limits import Deadline
from quorate.tests.depth import sample, when_deep

Make = Callable[[Mapping[str, Any], Mapping[str, Any]], Instance]


def maker(name: str) -> Make:
    """Instances of a model of the suite that know only the properties that are added to them."""
    model = from_manifest(manifests()[name])
    parameters = model.instances[0].parameters

    def make(sizes: Mapping[str, Any], added: Mapping[str, Any]) -> Instance:
        alone = dataclasses.replace(model, outside=dict(added))
        return build(alone, {**parameters, **sizes}, ())

    return make


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "goal"),
    [("two-phase-commit", "AC1"), *when_deep(("lock-service", "OneWriterPerToken"))],
)
def test_an_invariant_is_rediscovered_without_help(name: str, goal: str) -> None:
    found = inferred(name, goal)
    assert found.result.verdict is Verdict.HOLDS, found.result.reason
    assert found.result.covered.startswith("proved for any number of")
    assert set(found.result.properties) == {goal, *found.found.names}
    assert len(found.found.names) > 1


@pytest.mark.slow
def test_election_safety_of_raft_is_proved_without_help() -> None:
    found = inferred("raft-election", "ElectionSafety", ClauseTemplate(variables=4))
    assert found.result.verdict is Verdict.HOLDS, found.result.reason
    assert "is_quorum" in found.found.text


@pytest.mark.slow
def test_where_the_template_is_too_small_the_closest_and_a_step_are_shown() -> None:
    found = inferred("two-phase-commit", "AC1", ClauseTemplate(variables=1, literals=1))
    assert found.result.verdict is Verdict.INCONCLUSIVE
    (left,) = found.result.proof.counterexamples
    assert (left.property, left.kind) == ("AC1", "inductive")
    assert left.trace is not None
    assert len(left.trace) == 2
    failed = {one.property for one in found.result.proof.obligations if one.answer != "proved"}
    assert failed == {"AC1"}  # what is shown as closest is kept itself


class Seats(Spec):
    """People sit down on numbered seats, and forget to look."""

    people: Nodes
    seat: Map[Node, Annotated[int, between(0, 2)]] = each(0)

    @action
    def sit(self, person: Node) -> None:
        """The one who comes takes the next seat, or stays."""
        require(self.seat[person] < 2)
        self.seat[person] += 1

    @invariant
    def alone(self) -> bool:
        """Nobody sits on another's seat."""
        return all(
            self.seat[one] == 0 or self.seat[one] != self.seat[other] or one == other
            for one in self.people
            for other in self.people
        )


def seats(sizes: Mapping[str, Any], lemmas: Mapping[str, Any]) -> Instance:
    return instantiate(Seats, {"people": 2, **sizes}, (), dict(lemmas))


class Line(Spec):
    """Parts go from one machine to the next; how many each has finished is counted."""

    cut: Annotated[int, between(0, 5)] = 0
    drilled: Annotated[int, between(0, 5)] = 0
    painted: Annotated[int, between(0, 5)] = 0

    @action
    def cut_one(self) -> None:
        """A part is cut."""
        require(self.cut < 5)
        self.cut += 1

    @action
    def drill_one(self) -> None:
        """A part that was cut is drilled."""
        require(self.drilled < self.cut)
        self.drilled += 1

    @action
    def paint_one(self) -> None:
        """A part that was drilled is painted."""
        require(self.painted < self.drilled)
        self.painted += 1

    @invariant
    def painted_were_cut(self) -> bool:
        """No more parts are painted than were cut."""
        return self.painted <= self.cut


def line(_: Mapping[str, Any], lemmas: Mapping[str, Any]) -> Instance:
    return instantiate(Line, {}, (), dict(lemmas))


def test_what_is_false_is_violated_and_not_strengthened() -> None:
    found = infer(seats({}, {}), seats, goals=("alone",))
    assert found.result.verdict is Verdict.VIOLATED
    assert found.found.names == ()


def test_what_counts_is_proved_for_the_instance_alone() -> None:
    found = infer(line({}, {}), line, goals=("painted_were_cut",))
    assert found.result.verdict is Verdict.HOLDS, found.result.reason
    assert set(found.result.properties.values()) == {PropertyVerdict.HOLDS}
    assert "any number" not in found.result.covered
    assert "return not (spec.cut < spec.drilled)" in found.found.text


def learnt(
    name: str, template: ClauseTemplate
) -> tuple[Make, InvariantGrammar, TruthTable, list[CandidateClause]]:
    make = maker(name)
    instance = make({}, {})
    kinds = [v.type for v in generalize_sizes(instance, lambda sizes: make(sizes, {})).ir.variables]
    grammar = InvariantGrammar(instance, kinds)
    truth = TruthTable(grammar, visited_states(instance).states)
    return make, grammar, truth, candidates([truth], template, Deadline())


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        "distributed-lock",
        *when_deep("two-phase-commit", "raft-election"),
    ],
)
def test_candidates_are_what_the_reference_finds_true_and_no_shorter_clause_is(name: str) -> None:
    make, grammar, truth, found = learnt(name, ClauseTemplate(variables=2, literals=2))
    assert len(found) > 10
    some = found[:: max(1, len(found) // 40)]
    shorter = [
        CandidateClause(clause.variables, tuple(one for one in clause.literals if one != left))
        for clause in some
        for left in clause.literals
        if len(clause.literals) > 1
    ]
    assert all(_true_everywhere(make, grammar, truth, some))
    assert not any(_true_everywhere(make, grammar, truth, shorter))


def test_a_clause_is_weakened_whichever_way_round_it_compares_its_variables() -> None:
    template = ClauseTemplate(variables=2, literals=3)
    _, grammar, truth, _ = learnt("distributed-lock", ClauseTemplate(variables=1, literals=1))
    number, equal = next(pair for pair in enumerate(grammar.patterns) if pair[1].symmetric)
    clause = CandidateClause(equal.holes, (ClauseLiteral(number, (1, 0), True),))
    weakened = weaker(truth, [clause], template, Deadline())
    assert weakened
    assert failing(truth, [clause, *weakened]) == [True] + [False] * len(weakened)


@pytest.mark.slow
def test_the_search_for_a_clause_agrees_with_the_list_of_all() -> None:
    template = ClauseTemplate(variables=2, literals=2)
    _, grammar, truth, found = learnt("distributed-lock", template)
    states = visited_states(grammar.instance).states
    separator = ClauseSeparator([truth])
    chance = random.Random(0)
    answers = set()
    for _ in range(40):
        mixed = tuple(
            chance.choice(column) for column in zip(*chance.sample(states, 2), strict=True)
        )
        false = list(compress(found, failing(TruthTable(grammar, [mixed]), found)))
        clause = next(separator.excluding(0, mixed, [template], (), Deadline()), None)
        assert (clause and clause.cost) == (false[0].cost if false else None)
        assert clause is None or clause in false
        answers.add(clause is None)
    assert answers == {True, False}


@pytest.mark.slow
def test_no_clause_is_forgotten() -> None:
    make, grammar, truth, found = learnt(
        "two-phase-commit", ClauseTemplate(variables=1, literals=2)
    )
    atoms = [
        ClauseLiteral(number, at, positive)
        for number, pattern in enumerate(grammar.patterns)
        for at in ((), (0,))
        for positive in (True, False)
        if len(at) == len(pattern.holes) and pattern.tier is Tier.PLAIN
    ]
    every = [CandidateClause(("rms",), (one,)) for one in atoms]
    every += [
        CandidateClause(("rms",), pair) for pair in sample(combinations(sorted(atoms), 2), 40)
    ]
    holds = _true_everywhere(make, grammar, truth, every)
    true = [clause for clause, is_true in zip(every, holds, strict=True) if is_true]
    known = [set(clause.literals) for clause in found]
    tautologies = [c for c in true if any(one.negated in c.literals for one in c.literals)]
    missing = [c for c in true if not any(less <= set(c.literals) for less in known)]
    assert missing == tautologies
    assert len(true) > len(tautologies)


@pytest.mark.slow
def test_a_time_limit_leaves_what_was_found(manual_clock) -> None:
    make = maker("lock-service")
    goal = {"goal": from_manifest(manifests()["lock-service"]).outside["OneWriterPerToken"]}

    def with_goal(sizes: Mapping[str, Any], lemmas: Mapping[str, Any]) -> Instance:
        return make(sizes, {**goal, **lemmas})

    template = ClauseTemplate(variables=4, literals=6)  # more than can be looked through

    def progress(text: str) -> None:
        if text.startswith("making candidates"):
            manual_clock.tick = 0.001

    asked = {"template": template, "time_limit": 2.0, "progress": progress}
    found = infer(with_goal({}, {}), with_goal, goals=("goal",), **asked)
    assert manual_clock.tick
    assert found.result.verdict is Verdict.INCONCLUSIVE
    assert "2 seconds" in found.result.reason


def _true_everywhere(
    make: Make, grammar: InvariantGrammar, truth: TruthTable, clauses: list[CandidateClause]
) -> list[bool]:
    """Evaluate the clauses' Python source in every state."""
    written = module(grammar, clauses, "")
    states = visited_states(grammar.instance).states
    assert len(states) == truth.states
    with loaded(written) as lemmas:
        reference = make({}, lemmas).reference()
        return [all(reference.holds(n, state) for state in states) for n in written.names]
