"""A search gives a shortest run to each action and branch, wherever it keeps its states."""

from dataclasses import asdict

import pytest

from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.store import checkpoint
from quorate.language import Node, Nodes, Spec, action, each, instantiate, invariant, require
from quorate.tests.checkers.specs.explorer.store.small import squeeze


class Relay(Spec):
    nodes: Nodes
    laps: dict[Node, int] = each(0)
    left: int = 4
    done: bool = False

    @action
    def lap(self, n: Node) -> None:
        require(self.laps[n] < 3)
        self.laps[n] += 1

    @action
    def wait(self) -> None:
        require(self.left > 0)
        if self.left == 1:
            self.done = True
        self.left -= 1

    @action
    def rest(self, n: Node) -> None:
        require(self.done and self.laps[n] == 3)

    @invariant
    def counted_down(self) -> bool:
        return self.left >= 0


# The last action of each run and its steps: `wait` has two branches, and `rest` needs 4 and 3.
SHORTEST = [("lap", 1), ("rest", 8), ("wait", 1), ("wait", 1), ("wait", 4)]


def ends_of_runs(**options):
    """Check that the evaluator has each step of each run."""
    instance = instantiate(Relay, {"nodes": 3})
    runs = explore(instance, shortest_runs=600, **options).search.shortest_runs
    evaluator = instance.evaluator()
    for states, actions in runs:
        assert states[0] in evaluator.initial_states()
        for state, name, after in zip(states, actions, [*states[1:], None], strict=True):
            targets = [
                one.target for one in evaluator.successors(state) if one.label.action == name
            ]
            assert after in targets if after else targets
    return sorted((actions[-1], len(actions)) for _, actions in runs)


@pytest.mark.slow
@pytest.mark.parametrize("symmetry", [False, True])
def test_the_runs_are_shortest(symmetry):
    assert ends_of_runs(symmetry=symmetry) == SHORTEST


def test_levels_on_disk_give_the_same_runs(monkeypatch):
    squeeze(monkeypatch)
    assert ends_of_runs(workers=2) == SHORTEST


@pytest.mark.slow
def test_a_resumed_search_gives_the_same_runs(tmp_path):
    explore(instantiate(Relay, {"nodes": 3}), max_depth=6, checkpoint=tmp_path)
    assert ends_of_runs(resume=tmp_path) == SHORTEST


@pytest.mark.slow
def test_a_checkpoint_without_counts_of_branches_is_resumed(tmp_path, monkeypatch):
    def without_branches(counters):
        return asdict(counters) | {"coverage": [*counters.coverage[:3], *counters.coverage[5:]]}

    instance = instantiate(Relay, {"nodes": 3})
    whole = explore(instance, partial_order=True)
    monkeypatch.setattr(checkpoint, "asdict", without_branches)
    explore(instance, partial_order=True, max_depth=3, checkpoint=tmp_path)
    resumed = explore(instance, partial_order=True, resume=tmp_path)
    assert resumed.search.skipped_steps == whole.search.skipped_steps > 0
