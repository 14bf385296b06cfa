"""The plain engine's graph as one for any temporal formula, and its products with automata."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from itertools import islice, pairwise
from typing import Any, NamedTuple

from quorate.language.base.kinds import PropertyKind
from quorate.language.ltl.automata import Automata, Automaton, has_finite_goal
from quorate.language.ltl.formulas import TRUE, Formula, Operator, all_of, always, eventually
from quorate.language.ltl.runs import Run
from quorate.language.machine import MachineState, PropertyRule
from quorate.language.values.labels import Label, Trap, Trapped

from ..automaton_products import (
    ONLY_VIEWS,
    Demand,
    FormulaVerdict,
    LabelledGraph,
    Path,
    Product,
    Step,
    ungranted,
)
from .cycles import LivenessVerdict, components, is_budget, path_to, trapping, unfollowed, walk_to
from .search import CPythonStateSearch, EvidenceRun, PathToState
from .step_fairness import ClaimRaised, Obligation, StepFairness, neglected, obligations_of

_FIRST_LOOK = 1000  # states; a smaller search is finished, so that each claim gets its verdict
_GROWTH = 8  # of a search between two looks


class Condition(NamedTuple):
    """An atom that the machine does not know. `holds` takes a state, or the two of a step."""

    holds: Callable[[Sequence[MachineState]], bool]


class _Edge(NamedTuple):
    """All steps to the state `after`, for which the state `target` stands.

    Without labels, it is a step that ends at a `within`, and is read as stuttering.
    """

    target: int
    after: MachineState
    labels: tuple[Label, ...] = ()


class FormulaJudge:
    """Judges the claims of one search that have formulas."""

    def __init__(self, search: CPythonStateSearch) -> None:
        self._search = search
        self._graphs: dict[tuple[tuple[str, ...], bool], _Graph] = {}

    def answer(self, claim: PropertyRule) -> LivenessVerdict:
        """The verdict for all values of the parameters. Raises LimitReached."""
        if why := unfollowed(self._search.machine, claim):
            return LivenessVerdict(open=why)
        choice = claim.fairness, claim.faults_stop
        if choice not in self._graphs:
            self._graphs = {choice: _Graph(self._search, claim)}
        return trapping(partial(self._graphs[choice].answer, claim))


class EarlyJudge:
    """Ends a search, which may be endless, if a finite run so far refutes a formula.

    A claim that assumes more than fairness is left out, since only later states can satisfy that.
    """

    def __init__(self, search: CPythonStateSearch) -> None:
        self._search = search
        self._claims = [claim for claim in search.claims if _is_safety(search, claim)]
        self._next_look = _FIRST_LOOK

    def look(self) -> None:
        """Judge the graph between two levels, now and then and at the limit of depth."""
        search = self._search
        is_last = search.limits.depth is not None and len(search.levels) > search.limits.depth
        if search.failures or search.edges is None:
            return
        # A search whose levels shrink may soon be complete, and they cannot shrink for ever.
        is_due = search.expanded >= self._next_look and search.levels[-1] >= search.levels[-2]
        if not (is_due or is_last):
            return
        self._next_look = _GROWTH * search.expanded
        for claim in self._claims:
            with suppress(ClaimRaised):  # A complete search reports this.
                if finding := _Graph(search, claim).finite_finding():
                    search.failures[claim.name] = finding


def _is_safety(search: CPythonStateSearch, claim: PropertyRule) -> bool:
    """True if a claim assumes only fairness, and has a part that only finite runs refute."""
    rule = claim.temporal
    if claim.kind is not PropertyKind.TEMPORAL or rule is None:
        return False
    if rule.assumed != TRUE or claim.once is not None or unfollowed(search.machine, claim):
        return False
    return any(has_finite_goal(formula) for formula in rule.formulas)


class _Graph(LabelledGraph[MachineState]):
    """The expanded states of a search, and after them the others, which have no steps here."""

    def __init__(self, search: CPythonStateSearch, claim: PropertyRule) -> None:
        super().__init__()
        assert search.edges is not None
        self.search = search
        self.inside = search.expanded
        self._claim = claim
        rules = [search.machine.rules.fairness[name] for name in claim.fairness]
        self._of_actions = [rule for rule in rules if rule.actions]
        self._has_formulas = any(rule.formula for rule in rules)
        self._beyond: dict[MachineState, int] = {}
        self.initial = [*search.initial, *map(self._number, search.unexpanded)]
        self.edges = [self._edges_of(at) for at in range(self.inside)]
        self.states = [*search.states, *self._beyond]
        self.edges += [[] for _ in self.states[self.inside :]]
        self._letters: tuple[Automata | None, list[list[int | None]]] = None, []

    def _number(self, state: MachineState) -> int:
        return self._beyond.setdefault(state, len(self.search.states) + len(self._beyond))

    def _edges_of(self, at: int) -> list[_Edge]:
        search = self.search
        search.require_limits()
        assert search.edges is not None
        state = search.states[at]
        own = search.edges[at]
        reached = own.reached or [search.states[target] for target, _ in own.steps]
        steps = [(*step, after) for step, after in zip(own.steps, reached, strict=True)]
        for label, after in own.leaving:
            if not isinstance(after, Trap):
                steps.append((self._number(after), label, after))
        labels: dict[tuple[int, MachineState], list[Label]] = {}
        for target, label, after in steps:
            if after != state:
                labels.setdefault((target, after), []).append(label)
        edges = [_Edge(*ends, tuple(names)) for ends, names in labels.items()]
        if not all(is_budget(search.machine, self._claim, cut.label.action) for cut in own.cut):
            edges.append(_Edge(self._number(state), state))
        return edges

    def answer(self, claim: PropertyRule) -> LivenessVerdict:
        """The verdict on a claim that has the same fairness as the first."""
        assert claim.temporal is not None
        self._claim = claim
        self.is_undefined_beyond = False
        assumed = claim.temporal.assumed
        if claim.once is not None:
            once = Condition(partial(self.search.machine.is_true, claim.once))
            settled = Formula(Operator.PREDICATE, atom=once)
            assumed = all_of([assumed, eventually(always(settled))])
        needs_lasso = claim.kind is not PropertyKind.TEMPORAL
        found = self.verdict(claim.temporal.formulas, assumed, needs_lasso=needs_lasso)
        if found.states and self.search.reduction and not self._is_real(found, assumed):
            found = found._replace(states=(), open=ONLY_VIEWS, views=found.states)
        states = found.states or found.views
        return LivenessVerdict(
            finding=self._finding(states) if states else None,
            loop=None if found.loop is None else len(states) - 1 - found.loop,
            open=found.open,
            fair_run=found.fair_run,
            is_unrefuted=found.open != ONLY_VIEWS,
            is_unconfirmed=found.open == ONLY_VIEWS,
        )

    def finite_finding(self) -> EvidenceRun | None:
        """A finite counterexample to the first claim, which assumes only fairness."""
        assert self._claim.temporal is not None
        found = self.finite_counterexample(self._claim.temporal.formulas)
        if found is None or found.loop is not None:
            return None
        is_real = not self.search.reduction or self._is_real(found, TRUE)
        return self._finding(found.states) if is_real else None

    def _finding(self, states: Sequence[MachineState]) -> EvidenceRun:
        labels = [None, *(self._label(*pair) for pair in pairwise(states))]
        path = PathToState(None, tuple(zip(labels, states, strict=True)))
        return EvidenceRun(self._claim.name, self._claim.kind.value, path)

    def _label(self, state: MachineState, after: MachineState) -> Label:
        """Of several names for one step, the one that best fits the assumptions."""
        labels = (step.label for step in self.search.machine.steps(state) if step.target == after)
        return min(labels, key=lambda label: (label.kind.is_fault, not self._met_by([label])))

    def _is_real(self, found: FormulaVerdict[MachineState], assumed: Formula) -> bool:
        """True if a run that follows the edges of views is a counterexample itself."""
        assert found.formula is not None
        states = found.states
        run = Run(states, found.loop, self.is_true)
        fairness = StepFairness(self.search.machine, states)
        try:
            if run.refutes(assumed) or not run.refutes(found.formula):
                return False
            if found.loop is None:
                return True
            met: frozenset[Obligation] = frozenset()
            for at in range(found.loop, len(states) - 1):
                met = met.union(fairness.met(at, states[at + 1], met))
            return not neglected(map(fairness.enabled, range(found.loop, len(states))), met)
        except (Trapped, ClaimRaised):
            return False

    def is_true(self, atom: Any, state: MachineState, after: MachineState | None) -> bool:
        """See `LabelledGraph`. Raises Trapped."""
        states = [state] if after is None else [state, after]
        if isinstance(atom, Condition):
            return atom.holds(states)
        assert self._claim.temporal is not None
        predicate, arguments = self._claim.temporal.predicate_of(atom)
        return self.search.machine.is_true(predicate, states, arguments)

    def view_of(self, state: MachineState) -> Hashable:
        """See `LabelledGraph`."""
        view = self.search.reduction
        return state if view is None else view.key(state)

    def initial_state(self, node: int) -> MachineState:
        """See `LabelledGraph`."""
        return self.states[self.initial[node]]

    def successor(self, state: MachineState, edge: _Edge) -> MachineState | None:
        """See `LabelledGraph`."""
        machine = self.search.machine
        view = self.search.reduction
        if view is None:
            return edge.after
        steps = sorted(machine.steps(state), key=lambda step: step.label not in edge.labels)
        try:
            for _, after in steps:
                if isinstance(after, Trap) or after == state:
                    continue
                if view.key(after) == view.key(edge.after):
                    is_allowed = machine.is_true(machine.action_constraint, (state, after))
                    if edge.target >= self.inside or (is_allowed and machine.allowed(after)):
                        return after
        except Trapped:
            pass
        return None

    def product(self, automata: Automata, automaton: Automaton) -> Product:
        """See `LabelledGraph`."""
        if self._letters[0] is not automata:
            atoms = [(atom, kind, automata.bits[atom]) for atom, kind in automata.atoms.items()]
            self._letters = (
                automata,
                [self._letters_at(at, atoms) for at in range(len(self.states))],
            )
        return _Product(self, automaton, self._letters[1])

    def _letters_at(self, at: int, atoms: Sequence[tuple[Any, Operator, int]]) -> list[int | None]:
        """The letter of stuttering in a state, and that of each edge. None has no value."""
        self.search.require_limits()
        state = self.states[at]

        def letter(kind: Operator, edge: _Edge | None) -> int | None:
            after = edge.after if edge else None
            bits = ((atom, bit) for atom, own, bit in atoms if own is kind)
            try:
                return sum(bit for atom, bit in bits if self.is_true(atom, state, after))
            except Trapped as trapped:
                if (edge.target if edge else at) >= self.inside:
                    self.is_undefined_beyond = True
                    return None
                beyond = [(edge.labels[0], edge.after)] if edge else []
                raise ClaimRaised(self._claim.name, at, trapped.trap, *beyond) from None

        own = letter(Operator.PREDICATE, None)
        letters = [own]
        for edge in self.edges[at]:
            actions = letter(Operator.ACTION, edge) if edge.labels else 0
            letters.append(None if own is None or actions is None else own | actions)
        return letters

    # Fairness

    def _met_by(self, labels: Iterable[Label]) -> frozenset[Obligation]:
        if not self._of_actions:
            return frozenset()
        return frozenset(it for label in labels for it in obligations_of(label, self._of_actions))

    def enabled(self, at: int) -> frozenset[Obligation]:
        """The obligations that a state enables."""
        self.search.require_limits()
        found: frozenset[Obligation] = frozenset()
        if self._has_formulas:
            found = self.search.step_fairness.enabled(at)
        if not self._of_actions:
            return found
        assert self.search.edges is not None
        labels = [label for edge in self.edges[at] for label in edge.labels]
        return found | self._met_by([*labels, *(cut.label for cut in self.search.edges[at].cut)])

    def forbids_stuttering(self, at: int) -> bool:
        """True if a formula of fairness is enabled in a state. This is quicker than `enabled`."""
        return self._has_formulas and self.search.step_fairness.forbids_stuttering(at)

    def met(self, at: int, edge: _Edge, known: frozenset[Obligation]) -> frozenset[Obligation]:
        """Some `known` obligations, and those that an edge meets."""
        self.search.require_limits()
        formulas = (
            self.search.step_fairness.met(at, edge.after, known) if self._has_formulas else ()
        )
        return known.union(formulas, self._met_by(edge.labels))

    def may_repeat(self, edge: _Edge | None) -> bool:
        """False for a fault, if faults stop."""
        if edge is None or not self._claim.faults_stop:
            return True
        return not all(label.kind.is_fault for label in edge.labels)


class _FairPart(NamedTuple):
    """Strongly connected nodes, whose steps without a `banned` request make a fair loop."""

    nodes: set[int]
    banned: int


class _Product(Product):
    """See `Product`. The nodes are numbered in breadth-first order."""

    def __init__(
        self, graph: _Graph, automaton: Automaton, letters: Sequence[Sequence[int | None]]
    ) -> None:
        self._graph = graph
        self._automaton = automaton
        self._pairs = [(at, automaton.start) for at in graph.initial]
        self._arrivals: list[Step | None] = [None for _ in self._pairs]
        self._steps: list[list[Step]] = []
        self._parts: list[_FairPart] = []
        self._inside: set[int] = set()
        self._cut: set[int] = set()
        """The nodes beyond a bound from which the automaton could go on."""
        numbers = {pair: node for node, pair in enumerate(self._pairs)}
        for node, (at, state) in enumerate(self._pairs):  # The list grows meanwhile.
            steps = []
            for edge, letter in zip((None, *graph.edges[at]), letters[at], strict=True):
                to = edge.target if edge else at
                moving = edge if edge and edge.labels else None
                for target, *bits in () if letter is None else automaton.transitions(state, letter):
                    number = numbers.setdefault((to, target), len(self._pairs))
                    steps.append(Step(node, moving, number, *bits))
                    if number == len(self._pairs):
                        self._pairs.append((to, target))
                        self._arrivals.append(steps[-1])
            self._steps.append(steps)
            if at < graph.inside:
                self._inside.add(node)
            elif steps:
                self._cut.add(node)
            graph.search.require_limits()
        self.is_cut = bool(self._cut)
        self.meets_goal = any(map(automaton.has_met_goal, {state for _, state in self._pairs}))

    def _state(self, node: int) -> int:
        return self._pairs[node][0]

    def _repeatable(self, banned: int, node: int) -> Iterator[Step]:
        for step in self._steps[node]:
            if not step.requests & banned and self._graph.may_repeat(step.edge):
                yield step

    def _targets(self, banned: int, node: int) -> list[int]:
        return [step.target for step in self._repeatable(banned, node)]

    def _steps_from(self, node: int, part: _FairPart) -> Iterator[Step]:
        return (step for step in self._repeatable(part.banned, node) if step.target in part.nodes)

    def find_fair_parts(self, *, one_is_enough: bool = False) -> bool:
        """See `Product`."""
        self._parts += islice(self._fair_parts(), 1 if one_is_enough else None)
        return bool(self._parts)

    def _fair_parts(self) -> Iterator[_FairPart]:
        graph = self._graph
        todo = [_FairPart(self._inside, 0)]
        while todo:
            inside, banned = todo.pop()
            for nodes in components(inside, partial(self._targets, banned)):
                graph.search.require_limits()
                part = _FairPart(nodes, banned)
                steps = [step for node in nodes for step in self._steps_from(node, part)]
                if not steps:
                    continue
                if bits := ungranted(steps):
                    if any(not step.requests & bits for step in steps):
                        todo.append(_FairPart(nodes, banned | bits))
                    continue
                only_stutters = all(step.edge is None for step in steps)
                if only_stutters and graph.forbids_stuttering(self._state(steps[0].source)):
                    continue
                owed = self.owed(steps)
                if not owed:
                    yield part
                elif all(fairness.strong for fairness, _ in owed):
                    calm = {it for it in nodes if owed.isdisjoint(graph.enabled(self._state(it)))}
                    todo.append(_FairPart(calm, banned))

    def owed(self, steps: Sequence[Step]) -> frozenset[Obligation]:
        """See `Product`."""
        met: frozenset[Obligation] = frozenset()
        for step in {id(step.edge): step for step in steps if step.edge}.values():
            met = self._graph.met(self._state(step.source), step.edge, met)
        visited = {self._state(step.source) for step in steps}
        return neglected(map(self._graph.enabled, visited), met)

    def path_to_goal(self) -> Path | None:
        """See `Product`."""
        ends = self._cut.union(*(part.nodes for part in self._parts))
        seen: set[int] = set()
        for node, (_, state) in enumerate(self._pairs if ends else ()):
            waiting = [node] if self._automaton.has_met_goal(state) else []
            while waiting:
                later = waiting.pop()
                if later in ends:
                    return path_to(node, self._arrivals)
                if later not in seen:
                    seen.add(later)
                    waiting += (step.target for step in self._steps[later])
        return None

    def path_to_fair_part(self) -> Path:
        """See `Product`."""
        return path_to(min(min(part.nodes) for part in self._parts), self._arrivals)

    def walk(self, start: int, demand: Demand) -> list[Step]:
        """See `Product`."""
        part = next(part for part in self._parts if start in part.nodes)
        steps_from = partial(self._steps_from, part=part)
        return walk_to(start, steps_from, partial(self._meets, demand=demand))

    def _meets(self, step: Step, demand: Demand) -> bool:
        owed = demand.obligation
        if owed is None:
            return bool(step.grants & demand.grants) or step.target == demand.node
        graph = self._graph
        if not owed[0].strong and owed not in graph.enabled(self._state(step.target)):
            return True
        at = self._state(step.source)
        return step.edge is not None and owed in graph.met(at, step.edge, frozenset())
