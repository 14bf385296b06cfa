"""The explorer against the twin on claims of progress: generated specs and built-in instances."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from itertools import product

import networkx
import pytest

from quorate.api.catalog.registry import find, manifests
from quorate.benchmarks.agreement import claims_of, instance_of
from quorate.checkers.result import CheckResult, PropertyVerdict
from quorate.checkers.specs.explorer import explore
from quorate.language.ir.nodes import Property, PropertyKind
from quorate.tests.depth import by_depth
from quorate.tests.generated.ir.progress import nameless_instance, progress_instance
from quorate.tests.reference_progress import Answer, Judge, Runs

pytestmark = pytest.mark.slow

SEEDS = (5, 18, 19, 24)
SMALL = 10_000  # states; an instance without a recorded count is tried only with this limit
KINDS = {kind.value for kind in PropertyKind if kind.of_runs} - {
    "temporal"
}  # which has its own twin


def answer(result: CheckResult, name: str) -> Answer:
    if result.properties[name] is PropertyVerdict.INCONCLUSIVE:
        return Answer.EMPTY if result.claims.fair_runs.get(name) is False else Answer.CUT
    return Answer(result.properties[name].value)


def differences(runs: Runs, result: CheckResult, judge: type[Judge] = Judge) -> Iterator[str]:
    for claim in runs.instance.ir.properties:
        if claim.name in result.properties:
            ours = judge(runs, claim).answer()
            theirs = answer(result, claim.name)
            if ours is not theirs:
                yield f"{claim.name}: twin {ours.value}, explorer {theirs.value}"


@cache
def generated(seed: int) -> tuple[Runs, CheckResult]:
    instance = progress_instance(seed)
    return Runs(instance), explore(instance, once=True, workers=2 if seed % 9 == 0 else 1)


@pytest.mark.parametrize("seed", by_depth((*SEEDS, 48), range(128)))
def test_generated_specs(seed: int) -> None:
    runs, result = generated(seed)
    assert len(result.properties) == len(runs.instance.ir.properties)
    assert list(differences(runs, result)) == []


@pytest.mark.parametrize("seed", by_depth([13], range(1, 64, 2)))
def test_generated_specs_with_symmetry(seed: int) -> None:
    runs = Runs(nameless_instance(seed))
    result = explore(runs.instance, symmetry=True, once=True)
    assert not result.unreduced
    assert list(differences(runs, result)) == []


@pytest.mark.parametrize("seed", by_depth([19], [n for n in range(32) if n % 4]))
def test_symmetry_with_fairness_for_each_node(seed: int) -> None:
    """Claims are checked one by one, since any of them may turn symmetry off for all."""
    runs, _ = generated(seed)
    for claim in [one for one in runs.instance.ir.properties if not one.parameters][:5]:
        result = explore(runs.instance, properties=[claim.name], symmetry=True, once=True)
        assert list(differences(runs, result)) == []


def test_each_kind_of_claim_gets_each_answer() -> None:
    found = {
        (claim.kind.value, answer(result, claim.name))
        for runs, result in map(generated, SEEDS)
        for claim in runs.instance.ir.properties
    }
    assert found == set(product(KINDS, Answer))


class WholeComponent(Judge):
    """Judges the fairness of a whole component instead of the part that violates."""

    def breaks(self, unmet: set[int], waiting: set[int]) -> bool:
        return any(part & waiting & unmet for part in self.fair_parts(set(self.runs.graph)))


class NoSmallerParts(Judge):
    """Gives up a component that is not strongly fair as a whole."""

    def fair_parts(self, states: set[int]) -> Iterator[set[int]]:
        whole = list(networkx.strongly_connected_components(self.ending.subgraph(states)))
        return (part for part in super().fair_parts(states) if part in whole)


class NoStuttering(Judge):
    """Lets no run stay in a state."""

    def __init__(self, runs: Runs, claim: Property) -> None:
        super().__init__(runs, claim)
        self.ending.remove_edges_from(list(networkx.selfloop_edges(self.ending)))


class AgainForEver(Judge):
    """Accepts `[]<>` where `<>[]` is claimed."""

    def breaks(self, unmet: set[int], waiting: set[int]) -> bool:
        return super().breaks(unmet, waiting & unmet)


class EverForAgain(Judge):
    """Demands `<>[]` where `[]<>` is claimed."""

    def breaks(self, unmet: set[int], waiting: set[int]) -> bool:
        again = self.claim.kind is PropertyKind.ALWAYS_EVENTUALLY
        return super().breaks(unmet, set(self.runs.graph) if again else waiting)


@pytest.mark.parametrize("mistake", Judge.__subclasses__())
def test_a_known_mistake_turns_a_verdict_round(mistake: type[Judge]) -> None:
    """An explorer with this mistake would fail `test_generated_specs`, even in a shallow run."""
    found = (line for seed in SEEDS for line in differences(*generated(seed), mistake))
    assert any("holds" in line and "violated" in line for line in found)


def test_built_in_instances() -> None:
    most = by_depth(160, SMALL)
    compared = 0
    for model in map(find, manifests()):
        stated = {name for name, info in model.properties.items() if info.kind in KINDS}
        for entry in model.instances:
            asked = stated if entry.properties is None else stated & set(entry.properties)
            if not asked or not entry.fast or (entry.distinct or SMALL) > most:
                continue
            instance, properties = instance_of(model, entry)
            result = explore(instance, properties=claims_of(instance, properties), max_states=most)
            if (result.distinct_states or 0) < most:
                runs = Runs(instance, instance.evaluator())  # CPython takes 0.1 s a state of Raft
                assert list(differences(runs, result)) == [], (model.name, entry.name)
                compared += 1
    assert compared
