"""Exploring up to permutations of interchangeable nodes."""

from __future__ import annotations

from typing import Annotated

import pytest

from quorate.checkers.errors import SpecProblem
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language import (
    Map,
    Node,
    Nodes,
    Spec,
    action,
    between,
    choose,
    each,
    instantiate,
    invariant,
    refines,
    require,
    start,
    step_property,
)
from quorate.language.instance import Instance
from quorate.tests.checkers.specs.explorer.bfs.test_search import instance
from quorate.tests.language.ir.parser import parse_ir


@pytest.mark.slow
@pytest.mark.parametrize("wide", [False, True])
@pytest.mark.parametrize("workers", [1, 2])
@pytest.mark.parametrize(("rms", "classes"), [(3, 80), (4, 166), (5, 314), (6, 553)])
def test_classes_of_two_phase_commit(rms: int, classes: int, workers: int, wide: bool) -> None:
    names = ["consistent", "all_commit", "never_reversed", "can_end"]
    result = explore(instance(rms, wide=wide), properties=names, symmetry=True, workers=workers)
    assert result.verdict is Verdict.HOLDS
    assert result.distinct_states == classes
    assert result.claims.witnesses == {"all_commit": 3 * rms + 2}


@pytest.mark.slow
def test_a_run_of_representatives_becomes_a_real_one() -> None:
    spec = instance(3)
    plain = explore(spec)
    reduced = explore(spec, symmetry=True)
    (violation,) = reduced.violations
    assert violation.property == "nobody_commits"
    assert violation.trace is not None
    assert plain.violations[0].trace is not None
    assert len(violation.trace) == len(plain.violations[0].trace)
    reference = spec.reference()
    for before, label, after in zip(
        violation.trace.states, violation.trace.labels, violation.trace.states[1:], strict=False
    ):
        assert any(s.label == label and s.target == after for s in reference.successors(before))


def test_a_step_that_breaks_a_property_is_found_under_symmetry() -> None:
    text = """
    (spec turns
      (sort nodes 3)
      (variable taken (set (node nodes)) (set :(set (node nodes))))
      (action take internal ((n (node nodes))) (add! self.taken n))
      (action drop internal ((n (node nodes)))
        (require (lt 1 (size self.taken))) (discard! self.taken n))
      (property grows step (subset self.taken after.taken)))
    """
    result = explore(Instance.from_ir(parse_ir(text)), symmetry=True)
    trace = result.violations[0].trace
    assert trace is not None
    assert [len(state[0]) for state in trace.states] == [0, 1, 2, 1]


LOPSIDED = """
(spec lopsided
  (sort nodes 3)
  (variable taken (set (node nodes)) (set :(set (node nodes))))
  (variable last (option (node nodes)) (none (option (node nodes))))
  (variable marked (set (node nodes)) (set :(set (node nodes))))
  (action take internal ((n (node nodes))) (add! self.taken n))
  (action mark internal ((n (node nodes))) (add! self.marked n))
  {more})
"""
ALL = "(domain :(set (node nodes)))"
LAST = """(for (n self.taken) (assign self.last (coerce :(option (node nodes)) @value n)))"""


@pytest.mark.slow
def test_nodes_that_an_action_tells_apart_are_not_renamed() -> None:
    # What a loop leaves behind depends on the order of the nodes, which interchangeable ones lack.
    more = f"(action elect internal () {LAST})"
    lopsided = Instance.from_ir(parse_ir(LOPSIDED.replace("{more}", more)))
    reduced = explore(lopsided, symmetry=True)
    plain = explore(lopsided)
    assert reduced.distinct_states == plain.distinct_states
    assert "order of the nodes" in reduced.unreduced[0]


def test_a_loop_over_all_nodes_that_keeps_the_last_is_refused() -> None:
    more = f"(action elect internal () {LAST})".replace("self.taken", ALL)
    lopsided = Instance.from_ir(parse_ir(LOPSIDED.replace("{more}", more)))
    with pytest.raises(SpecProblem, match="order of the nodes"):
        explore(lopsided, symmetry=True)
    assert explore(lopsided).verdict is Verdict.HOLDS


def test_nodes_that_a_property_tells_apart_are_not_renamed() -> None:
    more = """(property odd always
      (do ((bind first #true) (bind seen #false)
           (for (n (domain :(set (node nodes))))
             (if first (then (bind seen (contains self.taken n))))
             (bind first #false)))
        (not (and seen (eq (size self.taken) 1)))))"""
    lopsided = Instance.from_ir(parse_ir(LOPSIDED.replace("{more}", more)))
    reduced = explore(lopsided, symmetry=True)
    assert reduced.unreduced
    assert reduced.violations[0].property == "odd"


class Free(Spec):
    """Nobody owns it at first."""

    nodes: Nodes
    owner: Node | None = None

    @action
    def take(self, node: Node) -> None:
        """Somebody takes it."""
        self.owner = node


class Owned(Free):
    """One of several owns it from the start."""

    @start
    def give(self) -> None:
        """Anybody."""
        first = choose(self.nodes)
        self.owner = first


class Kept(Owned):
    """Its first state is none of the abstract spec's."""

    @refines(Free)
    def free(self) -> Free:
        """The same."""
        return Free(nodes=self.nodes, owner=self.owner)


class Valueless(Owned):
    """Its first state has no abstract one."""

    @refines(Free)
    def free(self) -> Free:
        """There is no smallest of no number."""
        least = min(0 for node in self.nodes if node != self.owner and self.owner is None)
        return Free(nodes=self.nodes, owner=self.owner if least > 0 else None)


@pytest.mark.parametrize("symmetry", [False, True])
@pytest.mark.parametrize(
    ("spec", "verdict"), [(Kept, Verdict.VIOLATED), (Valueless, Verdict.ERROR)]
)
def test_one_of_several_first_states_breaks_a_refinement(
    spec: type[Spec], verdict: Verdict, symmetry: bool
) -> None:
    result = explore(instantiate(spec, {"nodes": 3}), symmetry=symmetry)
    (violation,) = result.violations
    assert result.verdict is verdict
    assert violation.trace is not None
    assert len(violation.trace) == 1


Share = Annotated[int, between(0, 2)]


class Uneven(Spec):
    """One node gets a share for which the invariant is false, another one without an answer."""

    nodes: Nodes
    share: Map[Node, Share] = each(0)

    @action
    def give(self, some: Node, more: Node) -> None:
        """Two get different shares."""
        require(some != more and all(self.share[n] == 0 for n in self.nodes))
        self.share[some] = 2
        self.share[more] = 1


class FalseForOne(Uneven):
    """Of states."""

    @invariant
    def fair(self) -> bool:
        """Has no value for 2."""
        return all(2 // (2 - self.share[n]) < 2 for n in self.nodes)


class FalseForTwo(Uneven):
    """Of states, the other way round."""

    @invariant
    def fair(self) -> bool:
        """Has no value for 1."""
        return all(self.share[n] == 0 or 2 // (self.share[n] - 1) < 2 for n in self.nodes)


class FalseForOneAfter(Uneven):
    """Of steps."""

    @step_property
    def fair(self, after: FalseForOneAfter) -> bool:
        """Has no value for 2."""
        return all(2 // (2 - after.share[n]) < 2 for n in self.nodes)


class FalseForTwoAfter(Uneven):
    """Of steps, the other way round."""

    @step_property
    def fair(self, after: FalseForTwoAfter) -> bool:
        """Has no value for 1."""
        return all(after.share[n] == 0 or 2 // (after.share[n] - 1) < 2 for n in self.nodes)


@pytest.mark.parametrize(
    "spec", [FalseForOne, FalseForTwo, FalseForOneAfter, FalseForTwoAfter], ids=lambda s: s.__name__
)
def test_an_invariant_without_a_value_for_one_node_may_be_false_for_another(
    spec: type[Spec],
) -> None:
    # Which of them comes first is another matter in a renamed state: both answers are right.
    result = explore(instantiate(spec, {"nodes": 3}), symmetry=True)
    assert result.verdict in (Verdict.VIOLATED, Verdict.ERROR)
    assert result.distinct_states == 2
    for violation in result.violations:
        assert violation.trace is not None
        assert len(violation.trace) == 2
