"""The states of a spec without its guards, with what the code has done on the steps between them.

The graph is made as it is read. Its first states are the design's own.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import count, islice
from typing import NamedTuple, cast

from quorate.harness.in_flight import messages_in
from quorate.harness.lockstep.results import result_differences
from quorate.harness.lockstep.steps import UNAIMED
from quorate.language.base.kinds import TrapKind
from quorate.language.guards import Guard, UnguardedSemantics, UnguardedStep
from quorate.language.observable import unguarded
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Trap, Trapped
from quorate.traces.differences import state_differences
from quorate.traces.partial_states import Named

from ...judge.arguments import NONE_OPEN, OpenArguments
from ...judge.nearest import Measure, nearest_first
from ...judge.reactions import ASSERTION, Reaction, StepJudgement
from ...roles.guards import GuardRule
from ..reach import CodeChoices
from .forms import InstanceForms

_KNOWN_LABELS = 64  # of an action, that are tried where a guard supplies its arguments


class GivenUp(Exception):
    """The time is used up."""


@dataclass(eq=False, slots=True)
class Edge:
    """A step for which the `dropped` guards are false. It has no `target` if it has a `trap`.

    `seen` is the code's latest reaction, after the steps of `way`, and `end` the state from which
    it is expected to go on. Those only guide the search, since another way may have another end.
    The code is not asked for one that `is_withheld`: it may need a message that nobody has sent,
    or a node that is down. No search leads over one that `is_closed`. If the code goes on by
    itself, the `target` is where it rests, and `steps` has the spec's steps up to there.
    """

    source: int
    label: Label
    target: int | None
    dropped: frozenset[Guard]
    trap: TrapKind | None = None
    is_withheld: bool = False
    end: int | None = None
    seen: StepJudgement | None = None
    way: Sequence[Edge] = ()
    is_closed: bool = False
    steps: Sequence[Edge] | None = None

    @property
    def reaction(self) -> Reaction | None:
        """The code's latest reaction, if it has been asked."""
        return None if self.seen is None else self.seen.reaction

    @property
    def violation(self) -> str:
        """The claim, if any, that does not hold after the code has taken the step."""
        seen = self.seen
        return seen.broken.name if seen and seen.has_moved and seen.broken else ""

    @property
    def is_surprising(self) -> bool:
        """True unless the code has refused a forbidden step, or has taken an allowed one."""
        if self.dropped:
            return self.reaction is not Reaction.REFUSED
        return self.end is None or self.end != self.target


def guards_of(run: Iterable[Edge]) -> Iterator[Guard]:
    """The guards that a run drops."""
    return (guard for edge in run for guard in sorted(edge.dropped, key=in_order))


def spec_steps(run: Sequence[Edge]) -> list[Edge]:
    """A run with an edge for each step of the spec. The last keeps the code's reaction."""
    edges = [step for edge in run for step in ([edge] if edge.steps is None else edge.steps)]
    return [*edges[:-1], replace(edges[-1], seen=run[-1].seen)]


def _with_steps(edge: Edge, steps: Sequence[Edge]) -> Edge:
    target = steps[-1].target if steps else edge.source
    plain = [replace(step, end=step.target, seen=None) for step in steps]
    return replace(edge, target=target, end=target, steps=plain)


def in_order(guard: Guard) -> tuple[str, int, str, str]:
    """The key that sorts guards as their spec has them."""
    return guard.place.file, guard.place.line, guard.action, guard.text


class Counterexample(NamedTuple):
    """A run from an initial state to a violation."""

    edges: list[Edge]
    claim: str


class UnguardedGraph:
    """The graph of one instance. A search calls `tick` for each new state, which may raise.

    If the code makes `choices`, the design has only the states to which those lead. The code takes
    the `background` actions by itself, and chooses the open `arguments`.
    """

    def __init__(
        self,
        semantics: UnguardedSemantics,
        rule: GuardRule,
        claims: Collection[str] | None,
        choices: CodeChoices | None = None,
        background: Collection[str] = (),
        arguments: OpenArguments = NONE_OPEN,
    ) -> None:
        self._arguments = arguments
        self.background = background
        self.choices = choices
        self.semantics = semantics
        self.rule = rule
        self.forms = InstanceForms(rule.instance)
        self.tick: Callable[[], object] = lambda: None
        self.claims = [name for name in semantics.safety if claims is None or name in claims]
        self.states: list[State] = []
        self.came: dict[int, Edge | None] = {}
        """The design's own states, each with the last step of a shortest run to it."""
        self.allowed: dict[int, list[tuple[Edge, int]]] = {}
        """The steps between them, each with its target."""
        self.forbidden: list[Edge] = []
        """The steps out of those states that the spec does not allow."""
        self.withheld: list[Edge] = []
        """Further such steps, for which the code must not be asked."""
        self.excused: dict[Guard, set[str]] = {}
        """The type invariants that were seen to break past each bound."""
        self.is_whole = True
        self.has_assertions = True
        self._numbers: dict[State, int] = {}
        self._edges: dict[int, list[Edge]] = {}
        self._false: dict[tuple[int, ...], list[str]] = {}
        self._released: set[Guard] = set()
        self._depth: dict[int, int] = {}
        self._sent: dict[tuple[object, ...], list[Label]] = {}

    def explore_design(self, most: int) -> None:
        """Find more of the design's states. A claim that the design itself breaks is left out."""
        for start in self.semantics.initial_states():
            if not isinstance(start, Trap) and (not self.choices or self.choices.begins_in(start)):
                self.came[self.number(start)] = None
                self._depth[self.number(start)] = 0
        waiting = list(self.came)
        for source in islice(waiting, len(self.allowed), most):
            self.allowed[source] = []
            for edge in self._as_seen(source) if self.background else self._possible(source):
                if edge.is_withheld:
                    self.withheld.append(edge)
                elif edge.dropped:
                    self.forbidden.append(edge)
                elif edge.target is None:
                    self.has_assertions &= edge.trap is not TrapKind.ASSERT
                elif self._may_be_chosen(edge.source, edge.label, edge.target):
                    self.allowed[source].append((edge, edge.target))
                    for name in dict.fromkeys(self.false_claims(edge)):
                        self.claims.remove(name)
                    if edge.target not in self.came:
                        self.came[edge.target] = edge
                        self._depth[edge.target] = self._depth[source] + 1
                        waiting.append(edge.target)
            self.tick()
        self.is_whole = len(waiting) <= most

    def _as_seen(self, source: int) -> Iterator[Edge]:
        """Yield the steps out of a state, each with the background work that has followed it."""
        if (choices := self.choices) is None:
            return
        state = self.states[source]
        for edge in self._possible(source):
            if edge.dropped or edge.target is None:
                yield from [edge] if choices.rests_in(state) else []
            elif run := choices.round_of(state, edge.label, self.states[edge.target]):
                steps = [edge]
                for after in run.states[2:]:
                    onward = self._in_background(steps[-1].target)
                    steps += [x for x in onward if self._state_after(x) == after][:1]
                yield _with_steps(edge, steps)

    def _in_background(self, source: int | None) -> list[Edge]:
        edges = () if source is None else self._possible(source)
        own = (x for x in edges if x.label.action in self.background)
        return [x for x in own if not x.dropped and x.target is not None]

    def _state_after(self, edge: Edge) -> State:
        assert edge.target is not None
        return self.states[edge.target]

    def with_background(self, edge: Edge, shown: Named) -> Edge | None:
        """An edge with the allowed steps that lead to the code's state, if there are any."""
        starts: list[tuple[Edge, ...]] = [()]
        if not edge.dropped and edge.label.action not in self.background:
            starts = [(x,) for x in self.alternatives(edge) if x.target is not None]

        def end(steps: tuple[Edge, ...]) -> int:
            return cast(int, steps[-1].target) if steps else edge.source

        def onward(steps: tuple[Edge, ...]) -> Iterator[tuple[Edge, ...]]:
            return ((*steps, step) for step in self._in_background(end(steps)))

        def distance(steps: tuple[Edge, ...], measure: Measure) -> int:
            return measure(self.named(end(steps)), shown)

        found = nearest_first(starts if self.background else (), onward, distance, end)
        return next((_with_steps(edge, steps) for steps, far in found if not far), None)

    def _may_be_chosen(self, source: int, label: Label, target: int) -> bool:
        if (choices := self.choices) is None or self.background:
            return True
        after = self.states[target]
        return choices.may_take(self.states[source], label, after) and not choices.is_unsure(after)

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
        return [other for other in allowed if self._arguments.are_alike(other.label, edge.label)]

    def fitting(self, edge: Edge, shown: Named, result: object) -> list[Edge]:
        """The outcomes of an allowed step that fit the code's state and, if possible, its result.

        The edge itself comes first. It is the only one if the step has no other, or none fits.
        """
        if self.background and not edge.dropped:
            is_as_planned = edge.target is not None and not state_differences(
                self.named(edge.target), shown
            )
            return [edge if is_as_planned else self.with_background(edge, shown) or edge]
        others = [] if edge.dropped else self.alternatives(edge)
        shown_ones: dict[State, Edge] = {}
        for other in (edge, *others) if others[1:] else ():
            if other.target is not None and not state_differences(self.named(other.target), shown):
                shown_ones.setdefault(self.states[other.target], other)
        if len(shown_ones) < 2:
            return [*shown_ones.values()] or [edge]
        outcomes = self.semantics.outcomes(self.states[edge.source], edge.label)
        ends = [step.target for step in outcomes if not result_differences(step.result, result)]
        return [x for end, x in shown_ones.items() if end in ends] or [*shown_ones.values()]

    def states_instead(self, edge: Edge, shown: Named) -> list[State]:
        """The states after the allowed steps that code may take when it is asked for an edge."""
        if worked := self.with_background(edge, shown):
            return [self._state_after(worked)]
        allowed = (other for other in self.edges(edge.source) if not other.dropped)
        alike = [other for other in allowed if other.label.kind is edge.label.kind in UNAIMED]
        targets = (other.target for other in (*alike, *self.alternatives(edge)))
        return [self.states[target] for target in targets if target is not None]

    def like(self, edge: Edge, source: int) -> Edge | None:
        """The same step out of another state, if the code may be asked for it there."""
        same = (other for other in self.edges(source) if other.label == edge.label)
        return min(
            same, key=lambda x: (x.target != edge.target, x.dropped != edge.dropped), default=None
        )

    def is_unsent(self, run: list[Edge], visible: set[str]) -> bool:
        """True if a run ends with the delivery of a message that the code was not seen to send."""
        last = run[-1]
        receipt = self.rule.network.receipt(last.label.action)
        hidden = receipt.variables - visible
        if not hidden or last.source in self.came:
            return False
        fork = next(edge.source for edge in run if not self.is_of_design(edge))
        if receipt.carriers:
            return self.rule.network.lacks_message(last.label, self.states[fork])
        return any(self.named(fork)[name] != self.named(last.source)[name] for name in hidden)

    def edges(self, source: int) -> list[Edge]:
        """The steps out of a state for which the code may be asked, allowed or not."""
        return [edge for edge in self._possible(source) if not edge.is_withheld]

    def _possible(self, source: int) -> list[Edge]:
        if source not in self._edges:
            state = self.states[source]
            possible = self.rule.possible(state, self._steps(self.semantics, state))
            self._edges[source] = [self._edge(source, *step) for step in possible]
        return self._edges[source]

    def with_new_messages(self) -> Iterator[int]:
        """Yield the first state of the design with each message that a guessed guard may meet."""
        receipts = (self.rule.network.receipt(guard.action) for guard in self.rule.guessed)
        awaited = {name for receipt in receipts for name in receipt.variables}
        places = [at for at, x in enumerate(self.rule.instance.ir.variables) if x.name in awaited]
        seen: set[Value] = set()
        for source in self.allowed:
            messages = {x for at in places for x in messages_in(self.states[source][at])}
            if not messages <= seen:
                seen |= messages
                yield source

    def misrouted(self, sources: Iterable[int]) -> Iterator[Edge]:
        """Yield the steps that lack only guards which are guessed to route. No search has them."""
        semantics = unguarded(self.rule.instance, self.rule.guessed.copy().__contains__)
        assert semantics is not None
        for source in sources:
            state = self.states[source]
            steps = [*self._steps(self.semantics, state), *self._steps(semantics, state)]
            for step, may_be_unsent in self.rule.possible(state, steps):
                if step.dropped & self.rule.guessed.keys():
                    yield self._edge(source, step, may_be_unsent)

    def _steps(self, semantics: UnguardedSemantics, state: State) -> Iterator[UnguardedStep]:
        """Yield the steps. A label that is allowed in one way is not asked for in another."""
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
        target = self.number(step.target)
        return Edge(source, step.label, target, step.dropped, is_withheld=is_withheld, end=target)

    def trap_of(self, edge: Edge) -> TrapKind | None:
        """The trap of a step. Assertions do not count if the design itself fails one."""
        return None if edge.trap is TrapKind.ASSERT and not self.has_assertions else edge.trap

    def false_claims(self, edge: Edge) -> list[str]:
        """The claims that a step, or the state after it, breaks."""
        if edge.steps is not None:
            return [name for step in edge.steps for name in self.false_claims(step)]
        if edge.target is None or edge.target == edge.source:
            return []
        false = (*self._false_on((edge.target,)), *self._false_on((edge.source, edge.target)))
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
        """The claim that an edge is expected to break; empty if none."""
        if self.trap_of(edge) is TrapKind.ASSERT:
            return ASSERTION
        if not (false := self.false_claims(edge)):
            return ""
        run = self.run_over(edge, came)
        counting = self.counting(false, run)
        dropped = set[Guard]().union(*{step.dropped for step in run})  # A run may be very long.
        for guard in filter(self.rule.bounds.limits, dropped):
            self.excused.setdefault(guard, set()).update(set(false) - set(counting))
        return next(iter(counting), "")

    def counting(self, claims: list[str], run: Iterable[Edge]) -> list[str]:
        """The claims that count at the end of a run. Type invariants end at the bounds."""
        bounds = self.rule.bounds
        if bounds.type_invariants and any(map(bounds.limits, guards_of(run))):
            return [name for name in claims if name not in bounds.type_invariants]
        return claims

    def search(
        self, seeds: Iterable[Edge], is_usable: Callable[[Edge], bool], most: int, *, of_code: bool
    ) -> tuple[Counterexample | None, bool]:
        """Find a shortest counterexample that leaves the design by one of the `seeds`.

        It takes only forbidden steps that are usable, and visits at most so many other states.
        A search `of_code` goes by the code's reactions, where they are known. The second result is
        True if the search has come to its end.
        """
        order = count()
        heap = [(self._depth[edge.source], next(order), edge) for edge in seeds]
        heapq.heapify(heap)
        came: dict[int, Edge] = {}
        is_complete = True
        with self.semantics.machine.entered():
            while heap:
                depth, _, edge = heapq.heappop(heap)
                if (of_code and edge.is_closed) or (edge.dropped and not is_usable(edge)):
                    continue
                is_judged = of_code and edge.reaction not in (None, Reaction.UNSEEN)
                if not is_judged and (claim := self._violation(edge, came)):
                    return Counterexample(self.run_over(edge, came), claim), True
                end = edge.end if of_code else edge.target
                if end is None or end in came or end in self.came:
                    continue
                if len(came) >= most:
                    is_complete = False
                    continue
                came[end] = edge
                if end not in self._edges:
                    self._possible(end)
                    self.tick()
                for later in self._possible(end):
                    heapq.heappush(heap, (depth + 1, next(order), later))
        return None, is_complete

    def run_over(self, last: Edge, came: dict[int, Edge]) -> list[Edge]:
        """The run that ends with an edge, given how it `came` to states outside the design."""
        run = [last]
        while run[-1].source in came:
            run.append(came[run[-1].source])
        return [*(run[-1].way or self.run_to(run[-1].source)), *reversed(run)]
