"""Judges any temporal formula on the product of a complete search's graph with an automaton.

Every state can stutter. A formula ignores that, so such steps are taken out of a counterexample.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial, reduce
from itertools import groupby, pairwise
from operator import or_
from typing import Any, NamedTuple

from quorate.language.ltl.automata import Automata, Automaton, Transition
from quorate.language.ltl.formulas import TRUE, Formula, Operator
from quorate.language.ltl.runs import Run
from quorate.language.machine import MachineState, PropertyRule
from quorate.language.values.labels import Label, Trap, Trapped

from .cycles import EMPTY_CLAIM, ClaimRaised, LivenessVerdict, components, trapping
from .search import CPythonStateSearch, EvidenceRun, PathToState
from .step_fairness import Obligation

_CUT = "a bound cuts a run on which the formula is not yet decided; raise the bound"

_Step = tuple[int, Transition]
"""A node of the product, and a transition from it whose target is another node."""


def answer(search: CPythonStateSearch, claim: PropertyRule) -> LivenessVerdict:
    """Judge a claim that is a temporal formula. Raises LimitReached."""
    return trapping(_FormulaCheck(search, claim).answer)


class _Graph:
    """The states of a search, and after them those just beyond a constraint, which have no steps.

    `steps` has a label for each other state that a state leads to.
    """

    def __init__(self, search: CPythonStateSearch) -> None:
        assert search.edges is not None
        self.inside = len(search.states)
        self._beyond: dict[MachineState, int] = {}
        self.initial = [*search.initial, *map(self._number, search.unexpanded)]
        self.steps: list[dict[int, Label]] = []
        for at, edges in enumerate(search.edges):
            steps: dict[int, Label] = {}
            for target, label in edges.steps:
                if target != at:
                    steps.setdefault(target, label)
            for label, after in edges.leaving:
                if not isinstance(after, Trap) and after != search.states[at]:
                    steps.setdefault(self._number(after), label)
            self.steps.append(steps)
            search.require_limits()
        self.states = [*search.states, *self._beyond]
        self.steps += [{} for _ in self._beyond]

    def _number(self, state: MachineState) -> int:
        return self._beyond.setdefault(state, self.inside + len(self._beyond))


class _UndefinedBeyond(Exception):
    """An atom has no value just beyond a constraint."""


class _FormulaCheck:
    def __init__(self, search: CPythonStateSearch, claim: PropertyRule) -> None:
        assert claim.temporal is not None
        self._search = search
        self._claim = claim
        self._rule = claim.temporal
        self._graph = _Graph(search)

    def answer(self) -> LivenessVerdict:
        """The verdict for all values of the parameters."""
        try:
            return self._answer()
        except _UndefinedBeyond:
            return LivenessVerdict(open=_CUT)

    def _answer(self) -> LivenessVerdict:
        is_cut = False
        for formula in self._rule.formulas:
            automata = Automata(formula, self._rule.assumed)
            letters = self._letters(automata)
            for automaton in automata.refuting:
                product = _Product(self._search, self._graph, automaton, letters)
                if automaton.is_finite and not product.meets_goal():
                    continue
                parts = list(product.fair_parts())
                if path := product.path_to_goal(parts):
                    return self._finite(formula, path)
                if parts:
                    return self._lasso(*product.lasso(parts))
                is_cut = is_cut or (product.is_cut and not automaton.is_finite)
        if is_cut:
            return LivenessVerdict(open=_CUT)
        if self._search.has_assumed_run is None:
            self._search.has_assumed_run = self._has_run(automata.assumed, letters)
        if not self._search.has_assumed_run:
            return LivenessVerdict(open=f"{EMPTY_CLAIM}; weaken the fairness", fair_run=False)
        return LivenessVerdict(fair_run=True)

    def _has_run(self, assumed: Automaton, letters: Sequence[Mapping[int, int]]) -> bool:
        """True if some fair run satisfies the assumptions, or may do so beyond a constraint."""
        if self._rule.assumed == TRUE and self._search.outside:
            return True
        product = _Product(self._search, self._graph, assumed, letters)
        return product.is_cut or any(product.fair_parts())

    def _letters(self, automata: Automata) -> list[dict[int, int]]:
        """For each state, the letter of each step from it. The first one stutters."""
        bits: dict[Operator, list[tuple[Any, int]]] = {Operator.PREDICATE: [], Operator.ACTION: []}
        for atom, kind in automata.atoms.items():
            bits[kind].append((atom, automata.bits[atom]))
        found = []
        for at, steps in enumerate(self._graph.steps):
            own = self._letter(bits[Operator.PREDICATE], at, None)
            letters = dict.fromkeys((at, *steps), own)
            for to in steps if bits[Operator.ACTION] else ():
                letters[to] |= self._letter(bits[Operator.ACTION], at, to)
            found.append(letters)
            self._search.require_limits()
        return found

    def _letter(self, bits: Sequence[tuple[Any, int]], at: int, to: int | None) -> int:
        return sum(bit for atom, bit in bits if self._is_true(atom, at, to))

    def _is_true(self, atom: Any, at: int, to: int | None) -> bool:
        graph = self._graph
        states = [graph.states[at]] if to is None else [graph.states[at], graph.states[to]]
        predicate, arguments = self._rule.predicate_of(atom)
        try:
            return self._search.machine.is_true(predicate, states, arguments)
        except Trapped as trapped:
            if max(at, to or 0) >= graph.inside:
                raise _UndefinedBeyond from None
            step = () if to is None else ((graph.steps[at][to], graph.states[to]),)
            finding = EvidenceRun(self._claim.name, "trap", PathToState(at, step), trapped.trap)
            raise ClaimRaised(finding) from None

    def _finite(self, formula: Formula, path: list[int]) -> LivenessVerdict:
        # The automaton reads a state together with the step out of it, which may be of no use.
        while len(path) > 1 and Run(path[:-1], None, self._is_true).refutes(formula):
            path = path[:-1]
        return LivenessVerdict(self._evidence(path))

    def _lasso(self, prefix: list[int], loop: list[int]) -> LivenessVerdict:
        # The automaton may need a round or two to settle, which the run itself does not.
        while len(prefix) > 1 and len(loop) > 1 and prefix[-2] == loop[-2]:
            prefix = prefix[:-1]
            loop = [loop[-2], *loop[:-1]]
        return LivenessVerdict(self._evidence([*prefix, *loop[1:]]), len(loop) - 1, fair_run=True)

    def _evidence(self, path: Sequence[int]) -> EvidenceRun:
        graph = self._graph
        labels = [None, *(graph.steps[at][to] for at, to in pairwise(path))]
        steps = tuple(zip(labels, (graph.states[at] for at in path), strict=True))
        return EvidenceRun(self._claim.name, self._claim.kind.value, PathToState(None, steps))


class _FairPart(NamedTuple):
    """Strongly connected nodes, whose steps without a `banned` request make a fair loop."""

    nodes: set[int]
    banned: int


class _Product:
    """The pairs of a state and a state of the automaton, as nodes in breadth-first order."""

    def __init__(
        self,
        search: CPythonStateSearch,
        graph: _Graph,
        automaton: Automaton,
        letters: Sequence[Mapping[int, int]],
    ) -> None:
        self._search = search
        self._automaton = automaton
        self._fairness = search.step_fairness
        self._pairs = [(at, automaton.start) for at in graph.initial]
        self._parents: list[int | None] = [None for _ in self._pairs]
        self._steps: list[list[Transition]] = []
        self._inside: set[int] = set()
        self._cut: set[int] = set()
        """The nodes beyond a constraint from which the automaton could go on."""
        numbers = {pair: node for node, pair in enumerate(self._pairs)}
        for node, (at, state) in enumerate(self._pairs):  # The list grows meanwhile.
            steps = []
            for to, letter in letters[at].items():
                for target, requests, grants in automaton.transitions(state, letter):
                    number = numbers.setdefault((to, target), len(self._pairs))
                    if number == len(self._pairs):
                        self._pairs.append((to, target))
                        self._parents.append(node)
                    steps.append(Transition(number, requests, grants))
            self._steps.append(steps)
            if at < graph.inside:
                self._inside.add(node)
            elif steps:
                self._cut.add(node)
            search.require_limits()
        self.is_cut = bool(self._cut)

    def _state(self, node: int) -> int:
        return self._pairs[node][0]

    def _targets(self, banned: int, node: int) -> list[int]:
        return [step.target for step in self._steps[node] if not step.requests & banned]

    def _steps_from(self, node: int, part: _FairPart) -> Iterator[_Step]:
        for step in self._steps[node]:
            if step.target in part.nodes and not step.requests & part.banned:
                yield node, step

    def fair_parts(self) -> Iterator[_FairPart]:
        """The largest parts that an accepted and fair run can repeat for ever."""
        todo = [_FairPart(self._inside, 0)]
        while todo:
            inside, banned = todo.pop()
            for nodes in components(inside, partial(self._targets, banned)):
                self._search.require_limits()
                part = _FairPart(nodes, banned)
                steps = [step for node in nodes for step in self._steps_from(node, part)]
                if not steps:
                    continue
                if ungranted := _ungranted(steps):
                    if any(not step.requests & ungranted for _, step in steps):
                        todo.append(_FairPart(nodes, banned | ungranted))
                    continue
                states = set(map(self._state, nodes))
                if len(states) == 1 and self._fairness.forbids_stuttering(*states):
                    continue
                owed = self._owed(steps)
                if not owed:
                    yield part
                elif all(fairness.strong for fairness, _ in owed):
                    calm = {node for node in nodes if owed.isdisjoint(self._enabled(node))}
                    todo.append(_FairPart(calm, banned))

    def _enabled(self, node: int) -> frozenset[Obligation]:
        self._search.require_limits()
        return self._fairness.enabled(self._state(node))

    def _met(self, steps: Sequence[_Step]) -> frozenset[Obligation]:
        met: frozenset[Obligation] = frozenset()
        for at, to in {(self._state(node), self._state(step.target)) for node, step in steps}:
            self._search.require_limits()
            if at != to:
                met = met.union(self._fairness.met(at, to, met))
        return met

    def _owed(self, steps: Sequence[_Step]) -> frozenset[Obligation]:
        """The obligations of fairness that a run neglects if it repeats some steps."""
        met = self._met(steps)
        due = [here - met for here in {self._enabled(node) for node, _ in steps}]
        return due[0].intersection(*due) | {it for here in due for it in here if it[0].strong}

    def meets_goal(self) -> bool:
        """True if some finite run meets the goal, whatever follows."""
        return any(self._automaton.has_met_goal(state) for _, state in self._pairs)

    def path_to_goal(self, parts: Sequence[_FairPart]) -> list[int]:
        """A short path that meets the goal whatever follows, and that a fair run may begin with."""
        ends = self._cut.union(*(part.nodes for part in parts))
        if not ends:
            return []
        seen: set[int] = set()
        for node, (_, state) in enumerate(self._pairs):
            waiting = [node] if self._automaton.has_met_goal(state) else []
            while waiting:
                later = waiting.pop()
                if later in ends:
                    return self._path_to(node)
                if later not in seen:
                    seen.add(later)
                    waiting += self._targets(0, later)
        return []

    def _path_to(self, end: int) -> list[int]:
        nodes = [end]
        while (parent := self._parents[nodes[-1]]) is not None:
            nodes.append(parent)
        return self._states_along(nodes[::-1])

    def _states_along(self, nodes: Sequence[int]) -> list[int]:
        return [at for at, _ in groupby(map(self._state, nodes))]

    def lasso(self, parts: Sequence[_FairPart]) -> tuple[list[int], list[int]]:
        """The states on a way into the nearest part, and those of a fair loop from there."""
        part = min(parts, key=lambda part: min(part.nodes))
        entry = min(part.nodes)
        loop = self._round_trip(entry, part, lambda _: True)
        while wanted := self._lacking(loop):
            loop += self._round_trip(entry, part, wanted)
        nodes = [entry, *(step.target for _, step in loop)]
        return self._path_to(entry), self._states_along(nodes)

    def _lacking(self, loop: Sequence[_Step]) -> Callable[[_Step], bool] | None:
        """A test for the steps that would bring a loop nearer to being accepted and fair."""
        if ungranted := _ungranted(loop):
            return lambda step: bool(step[1].grants & ungranted)
        owed = self._owed(loop)
        if not owed:
            return None
        obligation = min(owed, key=repr)

        def meets(step: _Step) -> bool:
            pauses = not obligation[0].strong and obligation not in self._enabled(step[1].target)
            return pauses or obligation in self._met([step])

        return meets

    def _round_trip(
        self, entry: int, part: _FairPart, wanted: Callable[[_Step], bool]
    ) -> list[_Step]:
        """A short way inside a part: from its entry, over a wanted step, and back."""
        there = self._walk(entry, part, wanted)
        end = there[-1][1].target
        if end == entry:
            return there
        return there + self._walk(end, part, lambda step: step[1].target == entry)

    def _walk(self, start: int, part: _FairPart, wanted: Callable[[_Step], bool]) -> list[_Step]:
        arrivals: dict[int, _Step | None] = {start: None}
        queue = deque([start])
        while True:
            for step in self._steps_from(queue.popleft(), part):
                if wanted(step):
                    walk = [step]
                    while before := arrivals[walk[-1][0]]:
                        walk.append(before)
                    return walk[::-1]
                if step[1].target not in arrivals:
                    arrivals[step[1].target] = step
                    queue.append(step[1].target)


def _ungranted(steps: Sequence[_Step]) -> int:
    """The conditions of the automaton that a run fails if it repeats some steps."""
    requests = reduce(or_, (step.requests for _, step in steps))
    return requests & ~reduce(or_, (step.grants for _, step in steps))
