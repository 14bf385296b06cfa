"""Time and memory of claims of progress and always-possible properties, relative to the search.

    python -m quorate.benchmarks.progress [--rounds N] [WORD]

WORD selects the rows that contain it. The search that is compared with is a separate one that
checks no property at all. Times are processor seconds, the best of all rounds.
"""

from __future__ import annotations

import argparse
import time
from collections.abc import Iterator, Sequence
from contextlib import closing
from typing import Annotated

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.specs.explorer.bfs.search import BreadthFirstSearch, SearchEnd, SearchGoals
from quorate.checkers.specs.explorer.compiled import CompiledCheck
from quorate.checkers.specs.explorer.counterexamples import TraceBuilder
from quorate.checkers.specs.explorer.jit.codegen import FAST
from quorate.checkers.specs.explorer.jit.kernel_code import kernels_of
from quorate.checkers.specs.explorer.liveness.verdicts import judge_graph_properties
from quorate.invariants.zab import quorum_delivers_all
from quorate.language import (
    Instance,
    Map,
    Node,
    Nodes,
    Spec,
    action,
    always_possible,
    between,
    deliver,
    each,
    eventually,
    instantiate,
    leads_to,
    require,
    weak_fairness,
)
from quorate.models.atomic_commit.two_phase import TwoPhaseCommit
from quorate.models.zab.spec import Zab

from .measure import prepare

_THREE_PHASES = "three-phase-commit-system"


class FairTwoPhaseCommit(TwoPhaseCommit):
    """Two-phase commit in which every step but a yes vote is taken in the end."""

    steps_happen = weak_fairness(action, deliver, each=True)

    @leads_to(when="voted_yes")
    def learns(self, participant: Node) -> bool:
        """A participant that votes yes learns the decision."""
        return self.committed(participant) or self.aborted(participant)

    @eventually
    def ends(self) -> bool:
        """Everybody decides."""
        return all(self.committed(rm) or self.aborted(rm) for rm in self.rms)

    @always_possible()
    def can_end(self) -> bool:
        """Everybody can still decide."""
        return all(self.committed(rm) or self.aborted(rm) for rm in self.rms)


@always_possible()
def can_deliver(spec: Zab) -> bool:
    """Every leader with a quorum can still have its history delivered."""
    return quorum_delivers_all(spec)


@always_possible()
def can_recover(spec: Zab) -> bool:
    """All servers can be up again."""
    return all(spec.up.values())


class LivenessStressSpec(Spec):
    """A hard case: nearly all states wait, in a single component."""

    dials: Nodes
    position: Map[Node, Annotated[int, between(0, 9)]] = each(0)
    stopped: bool = False

    @action
    def turn(self, dial: Node) -> None:
        """A dial moves on by one."""
        require(not self.stopped)
        self.position[dial] = (self.position[dial] + 1) % 10

    @action
    def stop(self) -> None:
        """All dials go back to 0 for good."""
        self.stopped = True
        self.position = each(0)

    steps_happen = weak_fairness(action, each=True)

    @eventually
    def stops(self) -> bool:
        """The dials stop."""
        return self.stopped


def rows() -> Iterator[tuple[str, Instance, list[str]]]:
    """The instances, each with properties that hold."""
    commit = instantiate(FairTwoPhaseCommit, {"rms": 8})
    for names in (["ends"], ["ends", "learns"], ["can_end"]):
        yield "two-phase commit, 8 managers", commit, names
    yield "one component", instantiate(LivenessStressSpec, {"dials": 6}), ["stops"]
    possible = {"can_deliver": can_deliver, "can_recover": can_recover}
    sizes = {"servers": 3, "max_joins": 3, "max_transactions": 1, "max_crashes": 1}
    yield "Zab, 3 servers", instantiate(Zab, sizes, (), possible), list(possible)
    for name, entry, names in (
        ("raft-progress", "restart", ["elects"]),
        ("raft-progress", "restart", ["elects", "leader_stays"]),
        (_THREE_PHASES, "four-participants-crash-stop", ["AC4-reached", "AC5", "non-blocking"]),
    ):
        model = find(name)
        yield f"{name} {entry}", build(model, model.instance(entry).parameters, ()), names


def measured(compiled: CompiledCheck) -> tuple[float, float, int, int]:
    """The seconds of the search and of the analysis, the peak in bytes, and the states."""
    search = BreadthFirstSearch(compiled.functions(), SearchGoals())
    witness = TraceBuilder(compiled, "explore")
    with closing(search):
        begun = time.process_time()
        assert search.run() is SearchEnd.COMPLETE
        searched = time.process_time()
        for answer in judge_graph_properties(compiled, search, witness):
            assert (answer.open, answer.violation) == ("", None)
        after = time.process_time() - searched
    return searched - begun, after, search.figures.engine_bytes, search.figures.distinct


def main(arguments: Sequence[str] | None = None) -> None:
    """Print a row for each instance and set of properties."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("word", nargs="?", default="")
    options = parser.parse_args(arguments)
    print("| properties | states | search, s | after it, s | ratio | bytes a state more |")
    kernels_of("graph", FAST)
    for name, instance, properties in rows():
        title = f"{name}: {', '.join(properties)}"
        if options.word not in title:
            continue
        for names in ([], properties):
            prepare(instance, names)
        both = [CompiledCheck.of(instance, names, False) for names in ([], properties)]
        rounds = [[measured(one) for one in both] for _ in range(options.rounds)]
        search, _, base, states = min(bare for bare, _ in rounds)
        after, peak, _ = min(whole[1:] for _, whole in rounds)
        times = f"{search:.2f} | {after:.2f} | {after / search:.2f}"
        print(f"| {title} | {states:,} | {times} | {(peak - base) / states:.1f} |", flush=True)


if __name__ == "__main__":
    main()
