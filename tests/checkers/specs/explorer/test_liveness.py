"""The analysis of the state graph: its lassos, symmetry, work space and limits."""

from dataclasses import replace
from random import Random
from typing import Annotated

import networkx
import pytest

from quorate.benchmarks.progress import FairTwoPhaseCommit, LivenessStressSpec
from quorate.checkers.result import PropertyVerdict, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.bfs import search
from quorate.checkers.specs.explorer.liveness import stored_graph
from quorate.checkers.specs.explorer.queries.structure import spec_digests
from quorate.language import (
    Node,
    Nodes,
    Set,
    Spec,
    action,
    always_eventually,
    at_most,
    between,
    crash,
    deliver,
    empty,
    eventually,
    instantiate,
    leads_to,
    record,
    require,
    strong_fairness,
    weak_fairness,
    within,
)
from quorate.language.instance import Instance
from quorate.support.limits import LimitReached
from quorate.tests.generated.ir.progress import progress_instance
from quorate.tests.language.ir.parser import parse_ir


class Token(Spec):
    nodes: Nodes
    holder: Node | None = None
    done: bool = False

    @crash
    def steal(self, node: Node) -> None:
        self.holder = node

    @action
    def take(self, node: Node) -> None:
        self.holder = node

    @action
    def finish(self, node: Node) -> None:
        require(self.holder == node)
        self.done = True

    moves = weak_fairness(take)
    thieves = weak_fairness(steal)
    turns = strong_fairness(take, per="node")
    weakly = weak_fairness(finish, per="node")

    @eventually(assuming=[moves, thieves], faults_stop=True)
    def ends(self) -> bool:
        return self.done

    @eventually(assuming=[turns, weakly])
    def ends_in_turn(self) -> bool:
        return self.done

    @always_eventually(assuming=[turns])
    def holds(self, node: Node) -> bool:
        return self.holder == node


def token(name, **options):
    return explore(instantiate(Token, {"nodes": 3}), properties=[name], **options)


@pytest.mark.slow
def test_a_loop_through_renamings_of_one_state_is_unrolled():
    result = token("ends", symmetry=True)
    trace = result.violations[0].trace
    assert (result.distinct_states, result.unreduced) == (3, ())
    assert [label.action for label in trace.labels[trace.loop :]] == ["take", "take"]


def test_a_loop_meets_the_duties_of_each_node_under_its_real_name():
    result = token("ends_in_turn", symmetry=True)
    trace = result.violations[0].trace
    assert (result.distinct_states, result.unreduced) == (3, ())
    assert len({label.parameters for label in trace.labels[trace.loop :]}) == 3


def test_a_claim_for_each_node_keeps_the_symmetry():
    result = token("holds", symmetry=True)
    assert (result.verdict, result.distinct_states, result.unreduced) == (Verdict.HOLDS, 3, ())


@pytest.mark.slow
def test_without_loops_duties_for_each_node_keep_the_symmetry():
    result = explore(
        instantiate(FairTwoPhaseCommit, {"rms": 5}), properties=["ends"], symmetry=True
    )
    assert (result.verdict, result.distinct_states, result.unreduced) == (Verdict.HOLDS, 314, ())


Huge = Annotated[int, between(0, 2**40)]


@record
class Letter:
    first: Huge
    second: Huge


class Mail(Spec):
    mail: Annotated[Set[Letter], at_most(3)] = empty()

    @action
    def send(self, low: bool, high: bool) -> None:
        require(not (low and high))
        self.mail.add(Letter(2**39 if low else 0, 2**39 if high else 0))

    @deliver
    def receive(self, letter: Letter) -> None:
        require(letter in self.mail)
        self.mail.remove(letter)

    all_arrive = weak_fairness(deliver, each=True)
    some_arrive = weak_fairness(deliver)

    @always_eventually(assuming=[all_arrive])
    def arrives(self) -> bool:
        return Letter(0, 0) not in self.mail

    @always_eventually(assuming=[some_arrive])
    def overtaken(self) -> bool:
        return Letter(0, 0) not in self.mail


@pytest.mark.slow
def test_messages_of_several_words_have_a_duty_each():
    found = explore(instantiate(Mail, {})).properties
    assert found == {"arrives": PropertyVerdict.HOLDS, "overtaken": PropertyVerdict.VIOLATED}


class Counter(Spec):
    count: Annotated[int, between(0, 20)] = 0

    @action
    def up(self) -> None:
        within(self.count < 17, "higher counts")
        self.count += 1

    moves = weak_fairness(up)

    def high(self) -> bool:
        return self.count == 20

    @eventually
    def reaches(self, goal: Annotated[int, between(0, 18)]) -> bool:
        return self.count == goal

    @leads_to(when=high)
    def idle(self) -> bool:
        return False

    @eventually
    def divides(self) -> bool:
        return 6 // (3 - self.count) == 3


def test_a_cut_in_the_last_of_many_cases_and_an_idle_claim_are_told():
    result = explore(instantiate(Counter, {}), properties=["reaches", "idle"])
    assert result.verdict is Verdict.INCONCLUSIVE
    assert (
        "reaches: a bound that leaves out higher counts cuts a run at step 18 (up)" in result.reason
    )
    assert result.assumptions[0].startswith("idle: `when` is never true")


def test_a_goal_without_a_value_is_an_error():
    result = explore(instantiate(Counter, {}), properties=["divides"], workers=2)
    assert (result.verdict, len(result.violations[0].trace)) == (Verdict.ERROR, 4)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [2, 3])
def test_lassos_depend_neither_on_workers_nor_on_the_edges_kept(seed, monkeypatch):
    instance = progress_instance(seed)
    usual = explore(instance)
    monkeypatch.setattr(stored_graph, "LEAST_RING", 16)
    other = explore(instance, workers=3)
    assert any(not one.trace.stops for one in usual.violations)
    assert (other.violations, other.properties) == (usual.violations, usual.properties)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(12))
def test_always_possible_agrees_with_networkx(seed):
    chance = Random(seed)
    edges = [(a, chance.randrange(12)) for a in range(12) for _ in range(chance.choice((1, 2, 2)))]
    pairs = " ".join(f"(and (eq self.x {a}) (eq to {b}))" for a, b in edges)
    claims = "".join(f"(property p{n} always_possible (by go) (eq self.x {n}))" for n in range(12))
    step = f"(action go internal ((to (int 0 11))) (require (or {pairs})) (assign self.x to))"
    ir = parse_ir(f"(spec graph (variable x (int 0 11) 0) {step} {claims})")
    graph = networkx.DiGraph(edges)
    depth = networkx.shortest_path_length(graph, 0)
    hopeless = {n: depth.keys() - networkx.ancestors(graph, n) - {n} for n in graph}
    wanted = {f"p{n}": min(map(depth.get, far)) + 1 for n, far in hopeless.items() if far}
    result = explore(Instance.from_ir(ir), workers=1 + seed % 2)
    assert {one.property: len(one.trace) for one in result.violations} == wanted


@pytest.mark.parametrize(
    ("stop", "reason"),
    [(KeyboardInterrupt, "interrupted"), (LimitReached, "stops: the time limit was reached")],
)
def test_a_stop_during_the_analysis_is_inconclusive(stop, reason, monkeypatch):
    stages = []

    def watch(figures):
        stages.extend([figures.stage] if figures.stage else [])
        if len(stages) == 3:
            raise stop

    monkeypatch.setattr(search, "_EVERY", -1.0)
    result = explore(instantiate(LivenessStressSpec, {"dials": 4}), progress=watch)
    assert (result.verdict, result.reason) == (Verdict.INCONCLUSIVE, reason)
    assert result.properties == {"stops": PropertyVerdict.INCONCLUSIVE}


def test_the_analysis_counts_against_the_memory_limit():
    instance = instantiate(LivenessStressSpec, {"dials": 4})
    whole = explore(instance)
    assert whole.verdict is Verdict.HOLDS
    short = explore(instance, max_memory=whole.resources.engine_bytes - 1)
    assert short.reason == "stops: the memory limit was reached"


def test_a_kept_verdict_depends_on_the_fairness():
    ir = instantiate(Token, {"nodes": 3}).ir
    strong = tuple(replace(one, strong=True) for one in ir.fairness)
    assert spec_digests(ir).structure != spec_digests(replace(ir, fairness=strong)).structure
