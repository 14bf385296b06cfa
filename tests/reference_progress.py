"""Claims of progress, judged from their definitions with networkx: the twin of engines.

A run of a finite graph ends in a strongly connected part, whose states and steps it repeats for
ever. Every state has a step to itself, since a run may stutter. A claim fails if a fair part breaks
it. Nothing here comes from the explorer or from `language/progress.py`.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator
from enum import Enum
from itertools import product

import networkx

from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.instance import Instance
from quorate.language.ir.bounds import without_bounds
from quorate.language.ir.nodes import Action, Fairness, Kind, Property, PropertyKind
from quorate.language.semantics import Semantics
from quorate.language.values.core import State, Value
from quorate.language.values.domains import values_of
from quorate.language.values.labels import Label, Trap, Trapped

FAULTS = {Kind.CRASH, Kind.DROP, Kind.DUPLICATE, Kind.PARTITION}


class Answer(Enum):
    """The verdict on a claim. CUT: a bound hides it. EMPTY: no run satisfies the assumptions."""

    HOLDS = "holds"
    VIOLATED = "violated"
    CUT = "cut"
    EMPTY = "empty"


class TooManyStatesError(Exception):
    """The instance has more than `max_states` states."""


class Runs:
    """The state graph of an instance. Raises TooManyStatesError, Trapped.

    1. The nodes of `graph` are positions in `states`. An edge has the `labels` of all steps between
       its states; that from a state to itself has none.
    2. `within` has the steps of each state that end at a `within`, `leaving` those that leave the
       constraint. `outside` are the initial states outside the constraint, `left` the others.
    """

    def __init__(
        self, instance: Instance, semantics: Semantics | None = None, max_states: int = 100_000
    ) -> None:
        self.instance = instance
        self.semantics = semantics = semantics or instance.reference()
        starts = dict.fromkeys(map(_state, semantics.initial_states()))
        self.states = [state for state in starts if semantics.allowed(state)]
        self.outside = [state for state in starts if not semantics.allowed(state)]
        self.left: set[State] = set()
        self.initial = set(range(len(self.states)))
        self.graph = networkx.DiGraph()
        self.within: list[list[Label]] = []
        self.leaving: list[list[Label]] = []
        numbers = {state: at for at, state in enumerate(self.states)}
        for at, state in enumerate(self.states):
            if len(self.states) > max_states:
                raise TooManyStatesError
            self.graph.add_edge(at, at, labels=[])
            self.within.append(list(semantics.cut(state)))
            self.leaving.append([])
            for step in semantics.successors(state):
                target = _state(step.target)
                if target not in numbers and semantics.allowed(target):
                    numbers[target] = len(self.states)
                    self.states.append(target)
                if target not in numbers:
                    self.leaving[at].append(step.label)
                    self.left.add(target)
                elif target != state:
                    self.graph.add_edge(at, numbers[target])
                    self.graph[at][numbers[target]].setdefault("labels", []).append(step.label)

    def answers(self) -> dict[str, Answer]:
        """The verdict on each claim of progress."""
        claims = (one for one in self.instance.ir.properties if one.kind.of_runs)
        return {claim.name: Judge(self, claim).answer() for claim in claims}


class Judge:
    """Judges one claim. `ending` has the states and steps that its runs may repeat for ever."""

    def __init__(self, runs: Runs, claim: Property) -> None:
        self.runs = runs
        self.claim = claim
        self.fairness = [one for one in runs.instance.ir.fairness if one.name in claim.fairness]
        self.enabled = [
            self.duties(cut + leaving)
            for cut, leaving in zip(runs.within, runs.leaving, strict=True)
        ]
        settled = [runs.semantics.settled(claim.name, state) for state in runs.states]
        self.ending = networkx.DiGraph()
        for source, target, labels in runs.graph.edges(data="labels"):
            done = self.duties(labels)
            self.enabled[source] |= done
            fault = source != target and all(label.kind in FAULTS for label in labels)
            if settled[source] and settled[target] and not (fault and claim.faults_stop):
                self.ending.add_edge(source, target, done=done)

    def duties(self, labels: Iterable[Label]) -> set[tuple[Fairness, Hashable]]:
        """The single WF and SF formulas whose action has one of these steps."""
        return {
            (one, (label.action, label.parameters))
            if one.per is None
            else (one, tuple(dict(label.parameters)[name] for name in one.per))
            for label in labels
            for one in self.fairness
            if label.action in one.actions
        }

    def fair_parts(self, states: set[int]) -> Iterator[set[int]]:
        """The largest sets among these states that a fair run can repeat for ever."""
        for part in networkx.strongly_connected_components(self.ending.subgraph(states)):
            steps = [d for _, to, d in self.ending.edges(part, data="done") if to in part]
            done = set().union(*steps)
            owed = {at: self.enabled[at] - done for at in part}
            if not steps or set.intersection(*owed.values()):
                continue
            avoided = {at for at in part if any(one.strong for one, _ in owed[at])}
            yield from self.fair_parts(part - avoided) if avoided else [part]

    def breaks(self, unmet: set[int], waiting: set[int]) -> bool:
        """True if a fair run ends in `waiting` and is in `unmet` again and again."""
        return any(part & unmet for part in self.fair_parts(waiting))

    def answer(self) -> Answer:
        """The verdict for all values of the claim's parameters."""
        runs = self.runs
        kind = self.claim.kind
        everything = set(runs.graph)
        cuts = self._cuts()
        hidden = False
        universe = runs.instance.universe
        cases = list(product(*(values_of(one.type, universe) for one in self.claim.parameters)))
        if kind is PropertyKind.LEADS_TO:
            arises = any(self._asks(state, given) for state in runs.states for given in cases)
            beyond = product(runs.left if arises else runs.left | self._past_bounds(), cases)
            hidden = any(self._asks(s, given) > self._met(s, given) for s, given in beyond)
        for given in cases:
            unmet = {at for at in everything if not self._met(runs.states[at], given)}
            if kind in (PropertyKind.EVENTUALLY, PropertyKind.LEADS_TO):
                starts = unmet & runs.initial if kind is PropertyKind.EVENTUALLY else unmet
                asking = [at for at in starts if self._asks(runs.states[at], given)]
                waiting = set().union(*networkx.bfs_layers(runs.graph.subgraph(unmet), asking))
                hidden |= bool(waiting & cuts)
                hidden |= any(self._asks(s, given) > self._met(s, given) for s in runs.outside)
            else:
                waiting = unmet if kind is PropertyKind.ALWAYS_EVENTUALLY else everything
                hidden |= bool(cuts or runs.outside)
            if self.breaks(unmet, waiting):
                return Answer.VIOLATED
        if hidden:
            return Answer.CUT
        return Answer.HOLDS if cuts or any(self.fair_parts(everything)) else Answer.EMPTY

    def _met(self, state: State, given: tuple[Value, ...]) -> bool:
        return self.runs.semantics.holds(self.claim.name, state, arguments=given)

    def _asks(self, state: State, given: tuple[Value, ...]) -> bool:
        return self.runs.semantics.demands(self.claim.name, state, arguments=given)

    def _past_bounds(self) -> set[State]:
        """The successors that all states would have if only budgets were bounds."""

        def is_bounded(action: Action) -> bool:
            fair = any(action.name in one.actions for one in self.fairness)
            return fair or action.kind not in {*FAULTS, Kind.REQUEST}

        instance = self.runs.instance
        free = IREvaluator(without_bounds(instance.ir, is_bounded), instance.universe)
        steps = (step for state in self.runs.states for step in free.successors(state))
        return {step.target for step in steps if not isinstance(step.target, Trap)}

    def _cuts(self) -> set[int]:
        """The states where a run leaves the bounds. A budget of the environment is no bound."""
        return {
            at
            for at, labels in enumerate(self.runs.within)
            if self.runs.leaving[at]
            or self.duties(labels)
            or any(label.kind not in {*FAULTS, Kind.REQUEST} for label in labels)
        }


def _state(outcome: State | Trap) -> State:
    if isinstance(outcome, Trap):
        raise Trapped(outcome)
    return outcome
