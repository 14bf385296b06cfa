"""Mutation: mistakes are made one at a time, in the right place, and those who look notice."""

from __future__ import annotations

import signal
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from quorate.checkers.code.mutation.sources import source_mutants
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.bfs.expansion import StateExpander
from quorate.checkers.specs.explorer.queries.variants import ReachableStates
from quorate.checkers.specs.mutation import judging
from quorate.checkers.specs.mutation.judging import (
    NOTHING,
    MutantVerdict,
    MutationBaseline,
    judge_mutants,
)
from quorate.checkers.specs.mutation.sites import place_of
from quorate.checkers.specs.mutation.specs import mutations
from quorate.language import (
    Node,
    Nodes,
    Set,
    Spec,
    action,
    empty,
    instantiate,
    invariant,
    is_quorum,
    require,
    witness,
)
from quorate.language.instance import Instance
from quorate.language.values.labels import Trap
from quorate.tests.depth import by_depth


class Ballot(Spec):
    """Voters say yes, and a quorum of them passes a motion."""

    voters: Nodes

    said_yes: Set[Node] = empty()
    passed: bool = False

    @action
    def say_yes(self, voter: Node) -> None:
        """A voter says yes, once."""
        require(voter not in self.said_yes)
        self.said_yes.add(voter)

    @action
    def count(self) -> None:
        """The votes are counted."""
        require(not self.passed and is_quorum(self.said_yes, self.voters))
        self.passed = True

    @invariant
    def by_most(self) -> bool:
        """A motion is passed by more than half."""
        return not self.passed or 2 * len(self.said_yes) > len(self.voters)

    @witness
    def passes(self) -> bool:
        """A motion can pass."""
        return self.passed


def judged(voters: int, generated: int | None = None) -> dict[tuple[str, str], MutantVerdict]:
    instance = instantiate(Ballot, {"voters": voters})
    clean = explore(instance)
    assert clean.verdict is Verdict.HOLDS
    expected = MutationBaseline(
        "some", instance, ("by_most",), ("passes",), clean.distinct_states or 0, generated=generated
    )
    return {(one.mistake, one.place.source): one for one in judge_mutants([expected])}


def only_mutants_at(monkeypatch: pytest.MonkeyPatch, source: str) -> None:
    """Let a shallow run judge only the mutants of one line."""

    def chosen(ir):
        return [one for one in mutations(ir) if place_of(one.span).source == source]

    monkeypatch.setattr(judging, "mutations", by_depth(chosen, mutations))


@pytest.mark.slow
def test_each_mistake_is_noticed_by_the_one_who_looks() -> None:
    found = judged(4)
    guard = "require(not self.passed and is_quorum(self.said_yes, self.voters))"
    assert found["half is taken for a quorum", guard].noticed == ("by_most",)
    assert found["an update is left out", "self.passed = True"].noticed == ("witness passes",)
    assert found["an update is left out", "self.said_yes.add(voter)"].noticed == ("witness passes",)


@pytest.fixture(scope="module")
def of_three() -> dict[tuple[str, str], MutantVerdict]:
    return judged(3)


@pytest.mark.slow
def test_half_of_three_is_no_mistake_and_survives(of_three) -> None:
    (one,) = (one for (mistake, _), one in of_three.items() if mistake.startswith("half"))
    assert one.noticed == ()
    assert one.hint == NOTHING


def test_a_count_that_is_held_on_to_notices_what_nobody_else_does(of_three, monkeypatch) -> None:
    again = "a guard is missing", "require(voter not in self.said_yes)"
    assert of_three[again].noticed == ()
    assert "other steps, and as many states" in of_three[again].hint
    instance = instantiate(Ballot, {"voters": 3})
    generated = explore(instance).generated_states or 0
    only_mutants_at(monkeypatch, again[1])
    assert judged(3, generated=generated)[again].noticed == ("count of generated states",)


def test_a_mistake_changes_one_place_only() -> None:
    ir = instantiate(Ballot, {"voters": 3}).ir
    for mistake in mutations(ir):
        wrong = mistake.made_in(ir)
        assert wrong is not None
        others = [(a, b) for a, b in zip(ir.actions, wrong.actions, strict=True) if a != b]
        assert len(others) == 1
        assert replace(wrong, actions=ir.actions) == ir
        assert mistake.span.file == __file__


def test_a_place_is_told_in_words_that_stay_true_when_lines_move() -> None:
    ir = instantiate(Ballot, {"voters": 3}).ir
    places = {one.kind: place_of(one.span) for one in mutations(ir) if "quorum" in one.kind}
    (place,) = places.values()
    assert (place.within, place.text) == ("Ballot.count", "is_quorum(self.said_yes, self.voters)")
    updates = [place_of(one.span).text for one in mutations(ir) if "update" in one.kind]
    assert updates == ["self.said_yes.add(voter)", "self.passed = True"]


@pytest.mark.slow
@pytest.mark.parametrize("voters", [2, 3, 4])
def test_what_changes_nothing_has_the_same_graph(voters: int) -> None:
    instance = instantiate(Ballot, {"voters": voters})
    ground = ReachableStates.of(instance)
    graph = edges(instance)
    answers = set()
    for mistake in mutations(instance.ir):
        wrong = mistake.made_in(instance.ir)
        assert wrong is not None
        alike = ground.alike(wrong)
        assert alike == (edges(replace(instance, ir=wrong, _reference=None)) == graph)
        answers.add(alike)
    assert answers == ({True, False} if voters == 3 else {False})


def test_a_comparison_stops_once_the_mutant_has_more_steps(monkeypatch) -> None:
    sizes = []
    expand = StateExpander.__call__

    def counting(*arguments):
        steps, counts = expand(*arguments)
        sizes.append(len(steps))
        return steps, counts

    monkeypatch.setattr(StateExpander, "__call__", counting)
    instance = instantiate(Ballot, {"voters": 4})
    unguarded = next(one for one in mutations(instance.ir) if "guard" in one.kind)
    assert not ReachableStates.of(instance).alike(unguarded.made_in(instance.ir))
    original, mutant = sizes
    assert original < mutant <= original + 4


@pytest.mark.slow
def test_a_mutant_without_a_verdict_survives_and_the_next_is_judged(monkeypatch) -> None:
    monkeypatch.setattr(judging, "DEADLINE", 0)
    monkeypatch.setattr(judging, "explore_compiled", lambda *_, **__: signal.pause())
    found = judged(2).values()
    assert len(found) > 1
    assert all(not one.noticed and "no verdict" in one.hint for one in found)


@pytest.mark.slow
def test_a_mutant_with_very_many_steps_is_counted_first(monkeypatch) -> None:
    monkeypatch.setattr(judging, "WIDE", 1)
    only_mutants_at(monkeypatch, "self.passed = True")
    never = "an update is left out", "self.passed = True"
    assert judged(2, generated=0)[never].noticed == ("count of generated states",)
    assert judged(2)[never].noticed == ("witness passes",)


def edges(instance: Instance) -> set[Any]:
    """Every step between reachable states, by the evaluator."""
    semantics = instance.evaluator()
    found = set()
    todo = list(semantics.initial_states())
    while todo:
        state = todo.pop()
        assert not isinstance(state, Trap)
        for step in semantics.successors(state):
            if (state, step) not in found:
                found.add((state, step))
                todo.append(step.target)
    return found


MODULE = """
class Server:
    def lend(self, client):
        if self.owner is not None and client != self.owner:
            raise ValueError
        self.owner = client
"""


@pytest.mark.parametrize(
    ("mistake", "line"),
    [
        ("`is`, not `is not`", 4),
        ("`==`, not `!=`", 4),
        ("`or`, not `and`", 4),
        ("the condition is never taken for true", 4),
        ("an update is left out", 6),
    ],
)
def test_code_is_wrong_in_one_way_and_place(mistake: str, line: int, tmp_path: Path) -> None:
    file = tmp_path / "server.py"
    file.write_text(MODULE)
    found = {one.mistake: one for one in source_mutants(str(file))}
    assert found[mistake].place.line == line
    assert found[mistake].place.within == "Server.lend"
    names: dict[str, type] = {}
    exec(found[mistake].code, names)
    assert "Server" in names
