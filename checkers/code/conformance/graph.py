"""The state graph as drivers need it, with named variables and labelled moves."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property, lru_cache, partial

from quorate.harness.assumptions import Assumptions
from quorate.harness.lockstep.steps import BY_ENVIRONMENT, UNAIMED
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind, PropertyKind
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.semantics import Semantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped, call_of
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.claims.disabled import FalseGuard, false_guards
from quorate.traces.partial_states import Named
from quorate.traces.spec_run import SpecRun

from ...specs.explorer.queries.graph import StateGraph
from ..roles.explored import ExploredRoles
from .moves import CoverageGraph
from .reach import CodeChoices

_KEPT = 1 << 16  # states, and labels of states, that are kept in memory


class SpecGraph:
    """The graph and moves that all drivers share.

    With `beyond`, `others` has every step of the graph except the environment's and the assumed
    ones. `larger` is the instance with larger bounds, if known.
    """

    choices: CodeChoices | None = None
    """Is set once the transitions have shown that the code makes choices by itself."""

    def __init__(
        self,
        graph: StateGraph,
        moves: CoverageGraph,
        *,
        beyond: bool,
        assumptions: Assumptions | None = None,
        larger: Instance | None = None,
    ) -> None:
        self._larger = None if larger is None else AutoCapacityEvaluator(larger, graph.instance)
        self._has_declared_sizes = graph.instance.declared_sizes() is not None
        self.graph = graph
        self.moves = moves
        self.names = tuple(variable.name for variable in graph.instance.ir.variables)
        self.values = lru_cache(_KEPT)(graph.state)
        self.state = lru_cache(_KEPT)(self._state)
        self.labels = lru_cache(_KEPT)(graph.labels)
        every: dict[Label, None] = {}
        for state in range(graph.expanded if beyond else 0):
            every |= dict.fromkeys(self.labels(state))
        self._assumptions = assumptions or Assumptions()
        self.roles = ExploredRoles(graph, self._assumptions)
        for name in sorted(self._assumptions.message_variables or ()):
            if name not in self.names:
                what = f"the adapter's `message_variables` has {name!r}, which is no variable"
                raise UsageError(f"{what} of the spec; those are {', '.join(self.names)}")
        self.others = tuple(
            label
            for label in every
            if label.kind not in BY_ENVIRONMENT
            and not self._assumptions.covers(label.action, label.kind)
        )

    def may_ask(self, state: int, label: Label) -> bool:
        """False if a step is forbidden as its message is not on its way, or by an assumption."""
        network = self.roles.network
        values = self.graph.state(state)
        if network.lacks_message(label, values):
            return False
        if network.trials.is_assumed(self._assumptions, values, label):
            return False
        receipt = network.receipt(label.action)
        if not receipt.variables:
            return True
        false = network.trials.false(values, label)
        return false is not None and not any(network.waits(x, values, label) for x in false)

    def false_guards(self, state: int, label: Label) -> list[str]:
        """The names of the guards that forbid a step. A `within` or a constraint is none."""
        false = self.roles.network.trials.false(self.values(state), label)
        return [guard.name for guard in false or ()]

    def unasked_guards(self) -> Iterator[Omission]:
        """A doubt for each guard that `may_ask` spares, although it may be up to the code."""
        asked = {label.action: label.kind for label in self.others}
        for action, kind in asked.items():
            receipt = self.roles.network.receipt(action)
            spared = [
                x for x in receipt.guards if not self._assumptions.covers(action, kind, x.text)
            ]
            yield from self.roles.network.doubts(spared)
            for guard in sorted(spared, key=lambda guard: guard.text):
                if receipt.doubt:
                    name = f"`{guard.action}: {guard.text}`"
                    why = f"the code was not asked, since {receipt.doubt}"
                    yield OmissionKind.UNTESTED_GUARD.of(name, why, guard.place)

    @cached_property
    def _own(self) -> AutoCapacityEvaluator:
        return AutoCapacityEvaluator(self.graph.instance, self.graph.instance)

    def _state(self, number: int) -> Named:
        return dict(zip(self.names, self.values(number), strict=True))

    def steps(self, state: int, kind: Kind | None) -> Iterator[tuple[Label, int]]:
        """The steps of a kind, or of any, out of a state."""
        every = zip(self.labels(state), self.graph.targets(state), strict=True)
        return (step for step in every if kind in (None, step[0].kind))

    def like(self, state: int, label: Label) -> Iterator[Named]:
        """Yield the targets of the steps that may happen in place of this one; see `UNAIMED`."""
        if label.kind in UNAIMED:
            yield from (self.state(to) for _, to in self.steps(state, label.kind))

    def after_steps_of(self, actions: Collection[str], start: int) -> Iterator[Named]:
        """Yield the other states to which some actions lead."""
        states = [start]
        seen = {start}
        for state in states:
            for label, to in self.steps(state, None) if state < self.graph.expanded else ():
                if label.action in actions and to not in seen:
                    seen.add(to)
                    states.append(to)
                    yield self.state(to)

    def beyond_bounds(self, state: int, label: Label) -> Iterator[Named]:
        """Yield the targets of a step that only the instance's bounds forbid.

        Bounds keep the graph finite and do not apply to implementations. The step must still
        preserve the invariants: a number that they depend on is not a mere bound.
        """
        if self._larger is not None:
            # A type invariant may name a number that the owner has declared to be a bound.
            judge = self._larger if self._has_declared_sizes else self._own
            for taken in self._larger(lambda larger: larger.taken(self.graph.state(state), label)):
                after = taken.target
                if not isinstance(after, Trap) and judge(partial(self._keeps, state, after)):
                    yield dict(zip(self.names, after, strict=True))

    def _keeps(self, state: int, after: State, own: Semantics) -> bool:
        """False if a step breaks an invariant or a step property of this instance."""
        before = self.graph.state(state)
        holds = own.holds
        for claim in self.graph.instance.ir.properties:
            with suppress(Trapped, LookupError):  # it has no value beyond the bounds
                if claim.kind is PropertyKind.STEP and not holds(claim.name, before, after):
                    return False
                held = claim.kind is PropertyKind.ALWAYS and holds(claim.name, before)
                if held and not holds(claim.name, after):
                    return False
        return True

    def guards(self, state: int, label: Label) -> tuple[FalseGuard, ...]:
        """Return the false guards that disable a step in a state."""
        instance = self.graph.instance
        ir = instance.ir
        action = next(action for action in ir.actions if action.name == label.action)
        return false_guards(action, label, self.graph.state(state), ir, instance.universe)

    def at(self, position: int) -> Named:
        """The state at a position."""
        return self.state(self.moves.state.item(position))

    def label(self, move: int) -> Label:
        """The label of a move."""
        edge = self.moves.edge.item(move)
        source = self.graph.source.item(edge)
        return self.labels(source)[edge - self.graph.first.item(source)]

    def moves_from(self, position: int) -> range:
        """The moves out of a position."""
        return range(self.moves.first.item(position), self.moves.first.item(position + 1))

    def target_of(self, move: int) -> State:
        """The state after a move."""
        return self.values(self.moves.state.item(self.moves.target.item(move)))

    def move_to(self, position: int, label: Label, after: State) -> int | None:
        """A move with the call of a label that leads to a state, if possible with that label."""
        alike = (x for x in self.moves_from(position) if call_of(self.label(x)) == call_of(label))
        moves = (move for move in alike if self.target_of(move) == after)
        return max(moves, key=lambda move: self.label(move) == label, default=None)

    def start_of(self, state: State) -> int:
        """The position of an initial state."""
        return self._starts[state]

    @cached_property
    def _starts(self) -> dict[State, int]:
        return {self.values(self.moves.state.item(x)): x for x in self.moves.initial.tolist()}

    def run_of(self, start: int, moves: Sequence[int]) -> SpecRun:
        """The run of some moves from a position."""
        states = self.values(self.moves.state.item(start)), *map(self.target_of, moves)
        return SpecRun(states, tuple(map(self.label, moves)))

    def moves_of(self, start: int, labels: Iterable[Label]) -> tuple[int, ...]:
        """The moves with these labels, one after another, without those that are not possible."""
        position = start
        found = []
        for label in labels:
            move = next((x for x in self.moves_from(position) if self.label(x) == label), None)
            if move is not None:
                found.append(move)
                position = int(self.moves.target[move])
        return tuple(found)

    def position_after(self, start: int, moves: Sequence[int], taken: int) -> int:
        """Return the position after a prefix of the moves."""
        return int(self.moves.target[moves[taken - 1]]) if taken else start

    def state_after(self, start: int, moves: Sequence[int], taken: int) -> int:
        """Return the state's number after a prefix of the moves."""
        return int(self.moves.state[self.position_after(start, moves, taken)])
