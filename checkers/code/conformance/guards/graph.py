"""The states of a spec without its guards, with what the code has done on the steps between them.

The graph is made as it is read. Its first states are the design's own.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass
from enum import Enum
from itertools import count, islice
from typing import NamedTuple

from quorate.language.base.kinds import TrapKind
from quorate.language.guards import Guard, UnguardedSemantics, UnguardedStep
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped
from quorate.traces.partial_states import Named

from .forms import InstanceForms
from .rule import GuardRule

ASSERTION = "an assertion"
_KNOWN_LABELS = 64  # of an action, that are tried where a guard supplies its arguments


class Reaction(Enum):
    """The code's answer to a step.

    REFUSED: nothing has come of it. TAKEN: the code's state has changed. UNSEEN: the step changes
    only what the adapter hides. FAILED: the code could not be asked, or not be followed.
    """

    REFUSED = "refused"
    TAKEN = "taken"
    UNSEEN = "unseen"
    FAILED = "failed"


class BrokenClaim(NamedTuple):
    """A claim that is false in the code's state, if the `hidden` variables are as in the spec.

    One that `raises` an error there is neither true nor false.
    """

    name: str
    hidden: tuple[str, ...] = ()
    raises: bool = False


@dataclass(frozen=True)
class Observation:
    """A reaction with the code's state, which has no number if the spec's types do not allow it."""

    reaction: Reaction
    target: int | None = None
    values: State = ()
    broken: BrokenClaim | None = None
    because: str = ""


@dataclass(eq=False, slots=True)
class Edge:
    """A step for which the `dropped` guards are false. It has no `target` if it has a `trap`.

    `seen` is the code's latest reaction. An edge `is_closed` once its violation has been judged.
    The code is not asked for one that `is_withheld`: it may need a message that nobody has sent,
    or a node that is down.
    """

    source: int
    label: Label
    target: int | None
    dropped: frozenset[Guard]
    trap: TrapKind | None = None
    is_withheld: bool = False
    seen: Observation | None = None
    is_closed: bool = False

    @property
    def reaction(self) -> Reaction | None:
        """The code's latest reaction, if it has been asked."""
        return None if self.seen is None else self.seen.reaction

    @property
    def end(self) -> int | None:
        """The state that the code is expected to reach."""
        return self.target if self.seen is None else self.seen.target


class Counterexample(NamedTuple):
    """A run from an initial state to a violation."""

    edges: list[Edge]
    claim: str


class SearchResult(NamedTuple):
    """A counterexample, if there is one, and True if a search for one has come to its end."""

    found: Counterexample | None
    is_complete: bool


class UnguardedGraph:
    """The graph of one instance. `tick` is called for each state, and may raise to end the work."""

    def __init__(
        self,
        semantics: UnguardedSemantics,
        rule: GuardRule,
        claims: Collection[str] | None,
    ) -> None:
        self.semantics = semantics
        self.rule = rule
        self.forms = InstanceForms(rule.instance)
        self.tick: Callable[[], object] = lambda: None
        self.claims = [name for name in semantics.safety if claims is None or name in claims]
        self.states: list[State] = []
        self.came: dict[int, Edge | None] = {}
        """The design's own states, each with the last step of a shortest run to it."""
        self.forbidden: list[Edge] = []
        """The steps out of those states that the spec does not allow."""
        self.withheld: list[Edge] = []
        """Further such steps, for which the code must not be asked."""
        self.is_whole = True
        self.has_assertions = True
        self._numbers: dict[State, int] = {}
        self._edges: dict[int, list[Edge]] = {}
        self._false: dict[tuple[int, ...], list[str]] = {}
        self._released: set[Guard] = set()
        self._depth: dict[int, int] = {}
        self._sent: dict[tuple[object, ...], list[Label]] = {}

    def explore_design(self, most: int) -> None:
        """Find some of the design's states. A claim that the design itself breaks is left out."""
        for start in self.semantics.initial_states():
            if not isinstance(start, Trap):
                self.came[self.number(start)] = None
        self._depth = dict.fromkeys(self.came, 0)
        waiting = list(self.came)
        for source in islice(waiting, most):
            for edge in self._possible(source):
                if edge.is_withheld:
                    self.withheld.append(edge)
                elif edge.dropped:
                    self.forbidden.append(edge)
                elif edge.target is None:
                    self.has_assertions &= edge.trap is not TrapKind.ASSERT
                else:
                    for name in self.false_claims(source, edge.target):
                        self.claims.remove(name)
                    if edge.target not in self.came:
                        self.came[edge.target] = edge
                        self._depth[edge.target] = self._depth[source] + 1
                        waiting.append(edge.target)
        self.is_whole = len(waiting) <= most

    def release(self, guard: Guard) -> None:
        """Let the code be asked without a guard on who is up, which may be about another node."""
        self._released.add(guard)
        for edge in (edge for edges in self._edges.values() for edge in edges):
            if edge.is_withheld and edge.dropped == {guard}:
                edge.is_withheld = False
                if edge.source in self.came:
                    self.forbidden.append(edge)

    def number(self, state: State) -> int:
        """The number of a state, which may be new."""
        number = self._numbers.setdefault(state, len(self.states))
        if number == len(self.states):
            self.states.append(state)
        return number

    def named(self, number: int) -> Named:
        """A state by the names of its variables."""
        return dict(zip(self.semantics.variables, self.states[number], strict=True))

    def for_adapter(self, number: int) -> Named:
        """The same, in the form that an adapter gets in the other stages."""
        state = self.forms.state(self.states[number])
        return dict(zip(self.semantics.variables, state, strict=True))

    def run_to(self, state: int) -> list[Edge]:
        """A shortest run to one of the design's states."""
        run = []
        while (edge := self.came[state]) is not None:
            run.append(edge)
            state = edge.source
        return run[::-1]

    def is_of_design(self, edge: Edge) -> bool:
        """True for a step that the design takes itself."""
        return not edge.dropped and edge.source in self.came

    def alternatives(self, edge: Edge) -> list[Edge]:
        """The allowed steps that differ from an edge only in what they choose."""
        allowed = (other for other in self.edges(edge.source) if not other.dropped)
        alike = (other for other in allowed if other.label.action == edge.label.action)
        return [other for other in alike if other.label.parameters == edge.label.parameters]

    def edges(self, source: int) -> list[Edge]:
        """The steps out of a state for which the code may be asked, allowed or not."""
        return [edge for edge in self._possible(source) if not edge.is_withheld]

    def _possible(self, source: int) -> list[Edge]:
        if source not in self._edges:
            self.tick()
            state = self.states[source]
            possible = self.rule.possible(state, list(dict.fromkeys(self._steps(state))))
            self._edges[source] = [self._edge(source, *step) for step in possible]
        return self._edges[source]

    def _steps(self, state: State) -> Iterator[UnguardedStep]:
        """Yield the steps. A label that is allowed in one way is not asked for in another."""
        semantics = self.semantics
        lacks_message = self.rule.network.lacks_message
        try:
            if not semantics.allowed(state):
                return
        except Trapped:
            return
        for action in semantics.actions:
            steps = semantics.unguarded_steps(action, state, self._known_in(state, action))
            enabled = {step.label for step in steps if not step.dropped}
            for step in steps:
                is_enabled = step.label in enabled
                if not (step.dropped and (is_enabled or lacks_message(step.label, state))):
                    yield step

    def _known_in(self, state: State, action: str) -> list[Label]:
        """Some labels of an action, but none with a message that is not on its way in a state."""
        network = self.rule.network
        key = action, *(state[at] for at in network.receipt(action).carriers)
        if key not in self._sent:
            labels = self.rule.known.get(action, ())
            sent = (label for label in labels if not network.lacks_message(label, state))
            self._sent[key] = list(islice(sent, _KNOWN_LABELS))
        return self._sent[key]

    def _edge(self, source: int, step: UnguardedStep, may_be_unsent: bool) -> Edge:
        is_down = self.rule.may_ask_the_dead(self.states[source], step)
        is_withheld = may_be_unsent or (is_down and not step.dropped <= self._released)
        if isinstance(step.target, Trap):
            return Edge(source, step.label, None, step.dropped, step.target.kind, is_withheld)
        return Edge(source, step.label, self.number(step.target), step.dropped, None, is_withheld)

    def false_claims(self, source: int, target: int) -> list[str]:
        """The claims that a step, or the state after it, breaks."""
        if source == target:
            return []
        false = (*self._false_on((target,)), *self._false_on((source, target)))
        return [name for name in false if name in self.claims]

    def _false_on(self, numbers: tuple[int, ...]) -> list[str]:
        """The false invariants of one state, or the false claims on the step between two."""
        safety = self.semantics.safety
        names = [name for name in self.claims if safety[name].of_steps == (len(numbers) > 1)]
        if names and numbers not in self._false:
            states = [self.states[number] for number in numbers]
            self._false[numbers] = [name for name in names if self._is_false(name, states)]
        return self._false.get(numbers, [])

    def _is_false(self, name: str, states: list[State]) -> bool:
        try:
            return not self.semantics.holds(name, *states)
        except Trapped:
            return True

    def _violation(self, edge: Edge, came: dict[int, Edge]) -> str:
        """The claim that an edge was seen to break, or else is expected to; empty if none."""
        if edge.seen is not None and edge.seen.broken is not None:
            return edge.seen.broken.name
        if edge.seen is not None and edge.seen.reaction is not Reaction.UNSEEN:
            return ""
        if edge.target is None:
            return ASSERTION if edge.trap is TrapKind.ASSERT and self.has_assertions else ""
        if not (false := self.false_claims(edge.source, edge.target)):
            return ""
        dropped = (guard for step in self.run_over(edge, came) for guard in step.dropped)
        return next(iter(self.rule.counting(false, dropped)), "")

    def search(
        self, seeds: Iterable[Edge], is_usable: Callable[[Edge], bool], most: int
    ) -> SearchResult:
        """Find a shortest counterexample that leaves the design by one of the `seeds`.

        It takes only forbidden steps that are usable, and visits at most so many other states.
        """
        order = count()
        heap = [(self._depth[edge.source], next(order), edge) for edge in seeds]
        heapq.heapify(heap)
        came: dict[int, Edge] = {}
        is_complete = True
        with self.semantics.machine.entered():
            while heap:
                depth, _, edge = heapq.heappop(heap)
                if edge.is_closed or (edge.dropped and not is_usable(edge)):
                    continue
                if claim := self._violation(edge, came):
                    return SearchResult(Counterexample(self.run_over(edge, came), claim), True)
                end = edge.end
                if end is None or end in came or end in self.came:
                    continue
                if len(came) >= most:
                    is_complete = False
                    continue
                came[end] = edge
                for later in self._possible(end):
                    heapq.heappush(heap, (depth + 1, next(order), later))
        return SearchResult(None, is_complete)

    def run_over(self, last: Edge, came: dict[int, Edge]) -> list[Edge]:
        """The run that ends with an edge, given how it `came` to states outside the design."""
        run = [last]
        while run[-1].source in came:
            run.append(came[run[-1].source])
        return self.run_to(run[-1].source) + run[::-1]
