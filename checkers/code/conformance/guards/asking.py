"""Asks the code for steps, which the spec may forbid, and reads what has come of each."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from quorate.harness.adapter import Adapter, Control
from quorate.harness.lockstep.derived import ShownStep, truth_by_history
from quorate.harness.lockstep.session_run import UNAIMED, InlineExecutor, ReplayStopped, SessionRun
from quorate.harness.lockstep.setup import with_strings
from quorate.language.base.kinds import TrapKind
from quorate.language.guards import Guard
from quorate.language.instance import Instance
from quorate.language.values.core import Value
from quorate.support.errors import UsageError
from quorate.traces.differences import changed_values, state_differences, visible_variables
from quorate.traces.partial_states import IGNORE, Named
from quorate.traces.trace import Outcome, stored

from ...judge.messages import only_lacks
from .graph import ASSERTION, BrokenClaim, Edge, Observation, Reaction, UnguardedGraph

_REFUSED = Observation(Reaction.REFUSED)


class GivenUp(Exception):
    """The time or the steps of a driver are used up."""


@dataclass
class StepCount:
    """The steps that the code has been asked for, and the `most` that it may be."""

    most: int
    steps: int = 0


class GuardDriver:
    """A `WalkDriver` whose walks are functions of itself. It keeps a session while that is sound.

    `path` has the steps that the session has taken, and `asked` the one that it is taking.
    `aftereffects` has the guards whose refused steps were followed by a false invariant.
    """

    def __init__(
        self,
        graph: UnguardedGraph,
        instance: Instance,
        adapter: Adapter,
        flaws: tuple[str, ...],
        patience: float,
        done: StepCount,
    ) -> None:
        self.calls = InlineExecutor()
        self.given_up = False
        self.done = done
        self.steps = 0
        self.path: list[Edge] = []
        self.asked: Edge | None = None
        self.visible: set[str] = set()
        self.aftereffects: dict[Guard, str] = {}
        self._graph = graph
        self._instance = instance
        self._adapter = adapter
        self._flaws = flaws
        self._patience = patience
        self._start = -1
        self._refused: set[Guard] = set()
        self._has_refused = False
        self._run: SessionRun | None = None

    def __call__(self, walks: Iterable[Callable[[GuardDriver], None]]) -> None:
        """Do the work."""
        self._graph.tick = self._tick
        try:
            with suppress(GivenUp):
                for walk in walks:
                    walk(self)
        finally:
            self.close()

    def _tick(self) -> None:
        self.calls.number += 1  # This time is not that of a call which hangs.
        if self.given_up:
            raise GivenUp

    def close(self) -> None:
        """End the session."""
        run = self._run
        self._run = None
        self.path = []
        if run is not None:
            with suppress(UsageError):
                run.close()

    def follow(self, start: int, edges: Sequence[Edge]) -> Edge | None:
        """Take the code along a run. Return the edge at which it leaves the run, if it does.

        Raises ReplayStopped if no session starts.
        """
        if self._run is None or start != self._start or self.path != edges[: len(self.path)]:
            self._begin(start)
        for edge in edges[len(self.path) :]:
            expected = edge.end
            seen = self.ask(edge)
            if seen.target != expected or self._run is None:
                return edge
        return None

    def _begin(self, start: int) -> None:
        self.close()
        self._start = start
        self._refused = set()
        self._has_refused = False
        instance = self._instance
        run = SessionRun(
            adapter=self._adapter,
            variables=tuple(self._graph.semantics.variables),
            calls=self.calls,
            patience=self._patience,
            processes=instance.processes,
            texts=with_strings(instance.ir),
            semantics=instance.reference(),
        )
        self._run = run
        run.start(stored(instance.parameters), self._flaws, self._graph.for_adapter(start))

    def ask(self, edge: Edge) -> Observation:
        """Ask for a step out of the session's state, and note the reaction in the edge.

        A refusal may leave a trace that no state shows, as in a counter of the adapter. So a
        surprise after one counts only if a new session has it too.
        """
        path = list(self.path)
        seen, is_sound = self._observed(edge)
        is_expected = seen is _REFUSED if edge.dropped else seen.target == edge.target
        if self._has_refused and (seen.reaction is Reaction.FAILED or not is_expected):
            refused = self._refused
            self.close()
            with suppress(ReplayStopped, UsageError):
                if self.follow(self._start, path) is None:
                    again = self.ask(edge)
                    if again.broken is None:
                        self._note_aftereffect(refused, seen.broken)
                    return again
            seen = Observation(Reaction.FAILED, because="the steps before it do not repeat")
            is_sound = False
        if not self._graph.is_of_design(edge):
            edge.seen = seen
        if seen.reaction is Reaction.REFUSED:
            self._refused |= edge.dropped
            self._has_refused = True
        else:
            self.path.append(edge)
        if not is_sound:
            self.close()
        return seen

    def _note_aftereffect(self, refused: set[Guard], broken: BrokenClaim | None) -> None:
        """Code that queues a request takes two steps at once, so claims on steps do not count."""
        if broken is None or broken.hidden or broken.raises or broken.name == ASSERTION:
            return
        if not self._graph.semantics.safety[broken.name].of_steps:
            self.aftereffects |= dict.fromkeys(refused, broken.name)

    def _observed(self, edge: Edge) -> tuple[Observation, bool]:
        self._tick()
        self.done.steps += 1
        self.steps += 1
        self.asked = edge
        try:
            observed = self._reaction(edge)
        except (ReplayStopped, UsageError) as error:
            observed = Observation(Reaction.FAILED, because=str(error)), False
        self._tick()
        self.asked = None
        return observed

    def _reaction(self, edge: Edge) -> tuple[Observation, bool]:
        """The reaction, and True if the session can go on from the state that it names."""
        graph = self._graph
        run = self._run
        assert run is not None
        ends = edge.source, edge.source if edge.target is None else edge.target
        before, after = map(graph.named, ends)
        refusal = None
        try:
            run.take(graph.forms.label(edge.label), *map(graph.for_adapter, ends))
        except ReplayStopped as stopped:
            if stopped.outcome not in (Outcome.STEP_REFUSED, Outcome.RAISED):
                raise
            refusal = stopped
        if refusal is not None and refusal.partly:
            return _REFUSED, False
        shown = run.project()
        self.visible = visible_variables(after, shown)
        is_as_planned = edge.target is not None and not state_differences(after, shown)
        if is_as_planned and refusal is None and not edge.dropped:
            return self._taken(edge, shown), True
        if not state_differences(before, shown):
            if is_as_planned and refusal is None and edge.target != edge.source:
                return replace(self._taken(edge, shown), reaction=Reaction.UNSEEN), True
            return _REFUSED, refusal is None or refusal.outcome is Outcome.STEP_REFUSED
        if edge.dropped and self._is_excused(edge, shown):
            return _REFUSED, False
        seen = self._taken(edge, shown) if is_as_planned else self._elsewhere(edge, shown)
        return seen, seen.target is not None

    def _is_excused(self, edge: Edge, shown: Named) -> bool:
        """True if the code has only discarded a message, or taken an allowed step instead."""
        graph = self._graph
        before = graph.named(edge.source)
        awaited = graph.rule.network.receipt(edge.label.action).variables
        network = (graph.rule.network.variables | awaited) & shown.keys()
        others = {name: value for name, value in shown.items() if name not in network}
        has_no_new = all(only_lacks(before[name], shown[name], ()) for name in network)
        if has_no_new and not state_differences(before, others):
            return edge.target is None or bool(state_differences(graph.named(edge.target), shown))
        allowed = (other for other in graph.edges(edge.source) if not other.dropped)
        alike = [x for x in allowed if x.label.kind is edge.label.kind in UNAIMED]
        targets = (other.target for other in (*alike, *graph.alternatives(edge)))
        return any(not state_differences(graph.named(x), shown) for x in targets if x is not None)

    def _taken(self, edge: Edge, shown: Named) -> Observation:
        """The observation of code that is where the spec would be."""
        graph = self._graph
        assert edge.target is not None
        names = [] if graph.is_of_design(edge) else graph.false_claims(edge.source, edge.target)
        broken = self._broken(edge, names, edge.target, {}, shown)
        return Observation(Reaction.TAKEN, edge.target, graph.states[edge.target], broken)

    def _elsewhere(self, edge: Edge, shown: Named) -> Observation:
        """The observation of code in a state of its own. Hidden variables are as in the spec."""
        graph = self._graph
        semantics = graph.semantics
        like = edge.source if edge.target is None else edge.target
        named = graph.named(like)
        changed = changed_values(named, shown)
        if any(value is IGNORE for value in changed.values()):
            return Observation(
                Reaction.FAILED, because="the adapter shows only a part of its state"
            )
        names = graph.claims
        if self._adapter.control is Control.SCHEDULED:  # Time may have brought further steps.
            names = [name for name in names if not semantics.safety[name].of_steps]
        broken = self._broken(edge, names, like, changed, shown)
        if broken is None and edge.trap is TrapKind.ASSERT and graph.has_assertions:
            broken = BrokenClaim(ASSERTION)
        state = semantics.assigned(graph.states[like], changed)
        if state is not None:
            return Observation(Reaction.TAKEN, graph.number(state), state, broken)
        values = tuple({**named, **changed}.values())
        if broken is not None or edge.trap is TrapKind.BOUND:
            return Observation(Reaction.TAKEN, None, values, broken)
        return Observation(
            Reaction.FAILED, because="the code's state does not fit the spec's types"
        )

    def _broken(
        self, edge: Edge, names: Sequence[str], like: int, changed: dict[str, Value], shown: Named
    ) -> BrokenClaim | None:
        """A false claim among some, in a state with `changed` values. A certain one comes first."""
        found = list(self._false(edge, names, like, changed, shown))
        return min(found, key=lambda claim: (claim.raises, len(claim.hidden)), default=None)

    def _false(
        self, edge: Edge, names: Sequence[str], like: int, changed: dict[str, Value], shown: Named
    ) -> Iterator[BrokenClaim]:
        graph = self._graph
        semantics = graph.semantics
        dropped = (guard for step in (*self.path, edge) for guard in step.dropped)
        for name in graph.rule.counting(names, dropped):
            numbers = [edge.source, like] if semantics.safety[name].of_steps else [like]
            try:
                holds, read = semantics.claim_with(
                    name, [graph.states[x] for x in numbers], changed
                )
            except Exception:  # noqa: BLE001 - the code's values need not fit the spec's types
                yield BrokenClaim(name, raises=True)
                continue
            if holds:
                continue
            hidden = tuple(sorted(read - self.visible))
            is_false = self._is_false_of_code(name, edge, shown) if hidden else True
            if is_false is not False:
                yield BrokenClaim(name, () if is_false else hidden)

    def _is_false_of_code(self, name: str, edge: Edge, shown: Named) -> bool | None:
        """Judge a claim that reads hidden variables, by the session or by the code's history."""
        assert self._run is not None
        if (violates := self._run.violates(name)) is not None:
            return violates
        steps = [*self.path, edge]
        labels = [None, *(step.label for step in steps)]
        earlier = (self._graph.named(step.source) for step in steps)
        states = [*({key: state[key] for key in self.visible} for state in earlier), shown]
        holds = truth_by_history(self._instance, map(ShownStep, labels, states), [name]).get(name)
        return None if holds is None else not holds
