"""The ways in which the calls of a history can have taken effect in the spec.

A call takes effect at one moment between its beginning and its end. An interrupted call has
happened wholly or, unless it has told its client so, not at all. It may have lost its messages, and
the variables that its caller keeps may be ahead or behind. A call that has given way to another
need not have happened, unless it claims so. Background work may come between any two calls.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import combinations

from quorate.harness.history import CallerVariables, Fault, History
from quorate.harness.lockstep.results import result_differences
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.lockstep.torn_steps import may_replace
from quorate.language.base.kinds import Kind, TrapKind
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Trap
from quorate.traces.partial_states import IGNORE

from .calls import CallSpan, calls_of
from .messages import taken_by
from .nearest import Measure, nearest_first
from .steps import SpecSteps

_MOST_SPLIT = 6  # variables whose subsets are tried one by one


@dataclass(frozen=True)
class Explanation:
    """An `order` of steps with its last state, and what a fault has left uncertain there.

    1. The `free` variables are not compared.
    2. If it `is_lossy`, messages may be missing, and the `taken` ones may still be there.
    3. The `unrecorded` history variables miss a step that has happened.
    4. It `is_whole` if each call has happened as itself, and wholly or not at all.
    5. It `is_beyond` if a step has left the spec's types. Then it explains anything.
    6. The `unsure` variables may have their values of either of the `sides` of an interrupted step.
    """

    state: State
    order: tuple[Label, ...] = field(default=(), compare=False)
    length: int = 0
    """The number of steps. Orders of one length that end alike need not be told apart."""
    free: frozenset[str] = frozenset()
    is_lossy: bool = False
    taken: tuple[Value, ...] = ()
    unrecorded: frozenset[str] = frozenset()
    is_whole: bool = True
    is_beyond: bool = False
    unsure: frozenset[str] = frozenset()
    sides: tuple[State, ...] = ()

    def after(self, label: Label, state: State) -> Explanation:
        """The explanation with one more step."""
        return replace(self, state=state, order=(*self.order, label), length=self.length + 1)


_Placing = tuple[Explanation, tuple[CallSpan, ...]]
"""An explanation, and the calls that it still lacks."""


class OrderSearch:
    """Lets the calls of one history take effect.

    Once it `is_thorough`, it also tries parts of an interrupted step, and others in its place.
    """

    def __init__(self, spec: SpecSteps, history: History) -> None:
        self._spec = spec
        self.history = history
        self.is_thorough = False
        self._has_fault = any(isinstance(event, Fault) for event in history.events)
        self.starts = spec.starts(history)
        self.calls = calls_of(history.events)
        self.interrupted = [call for call in self.calls if call.is_interrupted]

    @cached_property
    def networks(self) -> frozenset[str]:
        """The variables that deliveries take messages from. Others may be tables, as an outbox."""
        messages = frozenset(self.history.messages)
        if len(messages) < 2:
            return messages
        return messages & self._spec.semantics.roles.network or messages

    def placed(self, start: Explanation, calls: Sequence[CallSpan]) -> Iterator[Explanation]:
        """The results of all orders in which no call overtakes one that has ended before it."""
        if not calls or start.is_beyond:
            yield start
            return
        for after, others in self._next(start, calls):
            yield from self.placed(after, others)

    def placed_near(
        self,
        starts: Iterable[Explanation],
        calls: Sequence[CallSpan],
        distance: Callable[[Explanation, Measure], int],
        *,
        may_leave_types: bool,
    ) -> Iterator[Explanation]:
        """The same with background work, for which only the most promising orders are tried."""

        def onward(node: _Placing) -> Iterator[_Placing]:
            before, left = node
            if before.is_beyond:
                return
            yield from self._next(before, left)
            for step in self._spec.background_steps(before.state):
                if not isinstance(step.target, Trap):
                    yield replace(before.after(step.label, step.target), length=before.length), left
                elif may_leave_types and step.target.kind is TrapKind.BOUND:
                    yield replace(before, is_beyond=True), ()

        nodes = ((start, tuple(calls)) for start in starts)
        found = nearest_first(nodes, onward, lambda node, by: distance(node[0], by) + len(node[1]))
        return (end for (end, left), _ in found if end.is_beyond or not left)

    def _next(self, start: Explanation, calls: Sequence[CallSpan]) -> Iterator[_Placing]:
        """Let one more call take effect, or the first half of one."""
        for call in calls:
            others = tuple(other for other in calls if other is not call)
            if not any(x.ended <= call.began and x.began < call.began for x in others):
                for after in dict.fromkeys(self._effects(start, call)):
                    yield after, others
                if call.has_parts and self.is_thorough and others:
                    for half in dict.fromkeys(self._first_halves(start, call.label)):
                        yield half, (replace(call, has_parts=False), *others)

    def _first_halves(self, before: Explanation, label: Label) -> Iterator[Explanation]:
        """The spec's own steps for half of a call: the call goes on from them to its usual end."""
        spec = self._spec
        ends = set(spec.ends(before.state, [label]))
        arguments = [value for _, value in label.parameters]
        for step in spec.successors(before.state):
            half = step.target
            if isinstance(half, Trap) or half == before.state or half in ends:
                continue
            is_about_same = all(value in arguments for _, value in step.label.parameters)
            is_related = step.label.action == label.action or is_about_same
            is_work = step.label.kind not in (*BY_ENVIRONMENT, Kind.TIMEOUT)
            may_be_half = is_related and is_work and may_replace(step.label, label)
            if may_be_half and not ends.isdisjoint(spec.ends(half, [label])):
                yield replace(before.after(step.label, half), is_whole=False)

    def _effects(self, before: Explanation, call: CallSpan) -> Iterator[Explanation]:
        if call.label.action in self._spec.background:  # It has only let the code run.
            yield self._lossy(before, call) if call.is_interrupted else before
            return
        if call.is_interrupted and call.label.kind in (Kind.RESTART, Kind.CRASH):
            yield from self._of_interrupted_restart(before, call)
        elif call.is_interrupted:
            yield from self._of_interrupted(before, call)
        else:
            for view in self._as_read(self._with_uncertainty(before, call), call):
                yield from self._as_answered(view, call)
        is_silent = not call.is_acknowledged and (call.result is None or call.result is IGNORE)
        if call.may_be_dropped and is_silent:
            yield replace(self._lossy(before, call), is_whole=False)
        if call.has_given_way and self.history.may_give_way and not self._claims_work(before, call):
            yield replace(before, is_whole=False)

    def _claims_work(self, before: Explanation, call: CallSpan) -> bool:
        """True if a call has answered as if it had done its work. Then it must have done it."""
        spec = self._spec
        if call.is_refused:
            return False
        if spec.semantics.returns(call.label.action) and call.result is not IGNORE:
            return any(
                target != state and not result_differences(result, call.result)
                for state in (*self.starts, before.state)
                for _, target, result in spec.outcomes(state, call.label)
            )
        if call.label.kind is Kind.DELIVER:  # Its message must be seen to stay.
            shown = self.history.shown
            return all(shown.get(name, IGNORE) is IGNORE for name in self.history.messages)
        return call.label.kind is Kind.REQUEST

    def _as_answered(self, before: Explanation, call: CallSpan) -> Iterator[Explanation]:
        """The steps of a call that give the code's answer."""
        outcomes = self._spec.outcomes(before.state, call.label)
        is_recovery = self._has_fault and call.label.kind in BY_ENVIRONMENT
        if not outcomes and (call.is_refused or not (self.history.strict or is_recovery)):
            yield before
        has_result = self._spec.semantics.returns(call.label.action)
        for label, target, result in outcomes:
            if isinstance(target, Trap):
                # A fault is tried only where the spec has room for all that must follow.
                if not self._has_fault:
                    yield replace(before, is_beyond=True)
            elif not call.is_refused and not (
                has_result and result_differences(result, call.result)
            ):
                yield before.after(label, target)

    def _as_read(self, before: Explanation, call: CallSpan) -> Iterator[Explanation]:
        """The states from which a result may come. A caller's variables are all on one side."""
        yield before
        semantics = self._spec.semantics
        if call.result is not IGNORE and semantics.returns(call.label.action):
            for side in before.sides:
                lagging = self._spec.changes(before.state, side) & before.unsure & before.free
                if lagging and (state := semantics.combined(before.state, side, lagging)):
                    yield replace(before, state=state)

    def _with_uncertainty(self, before: Explanation, call: CallSpan) -> Explanation:
        """Compare nothing any more if a step depends on a variable that a fault has left unsure."""
        if not before.unsure or call.label.kind in BY_ENVIRONMENT:
            return before
        spec = self._spec
        results = set()
        for side in before.sides:
            start = spec.semantics.combined(before.state, side, before.unsure)
            ends = [] if start is None else map(spec.named, spec.ends(start, [call.label]))
            sure = (tuple(x for n, x in end.items() if n not in before.unsure) for end in ends)
            results.add(tuple(sure))
        if len(results) > 1:
            return replace(before, free=frozenset(spec.semantics.variables))
        return before

    # -- interrupted calls -------------------------------------------------------------------------

    def _lossy(self, before: Explanation, call: CallSpan) -> Explanation:
        named = self._spec.named(before.state)
        taken = taken_by(call.label, (named[name] for name in self.networks))
        return replace(before, is_lossy=True, taken=(*before.taken, *taken))

    def _of_interrupted(self, before: Explanation, call: CallSpan) -> Iterator[Explanation]:
        caller = call.caller or CallerVariables()
        lossy = self._lossy(before, call)
        wholes = list(self._as_answered(lossy, call))
        sides = before.state, *(whole.state for whole in wholes[:1])
        for whole in wholes:
            done = replace(whole, free=whole.free | caller.after, sides=sides)
            yield done
            if self.is_thorough:
                yield from self._without_records(done, before.state)
            if self.is_thorough and call.caller is None:
                yield from self._in_parts(done, before.state, call)
        if call.is_acknowledged:
            return
        undone = replace(lossy, free=lossy.free | caller.before, sides=sides)
        yield undone
        if self.is_thorough and call.caller is None:
            for whole in wholes:
                yield from self._in_parts(undone, whole.state, call)
        elif self.is_thorough:
            yield from self._substitutes(undone, call.label)

    def _without_records(self, done: Explanation, before: State) -> Iterator[Explanation]:
        """A history variable is no part of the design, so it may be written after the rest."""
        records = self._spec.changes(before, done.state) & self._spec.semantics.roles.history
        for names, mixed in self._mixed(done, before, records):
            yield replace(mixed, unrecorded=done.unrecorded | names)

    def _in_parts(self, base: Explanation, other: State, call: CallSpan) -> Iterator[Explanation]:
        """Each variable that only this call changes may be its caller's, and so be on either side.

        Messages are not: what was sent shows that the step has happened.
        """
        own = self._spec.changes(base.state, other) - set(self.history.messages)
        for start in self.starts:
            for rival in self.interrupted:
                ends = self._spec.ends(start, [rival.label]) if rival is not call else []
                own = own.difference(*(self._spec.changes(start, end) for end in ends))
        for _, mixed in self._mixed(base, other, own):
            yield replace(mixed, is_whole=False)

    def _mixed(
        self, base: Explanation, other: State, names: frozenset[str]
    ) -> Iterator[tuple[frozenset[str], Explanation]]:
        """An explanation with each subset of some variables taken from another state."""
        if len(names) > _MOST_SPLIT:
            yield names, replace(base, free=base.free | names)
            return
        for size in range(1, len(names) + 1):
            for some in map(frozenset, combinations(sorted(names), size)):
                state = self._spec.semantics.combined(base.state, other, some)
                if state is None:
                    yield some, replace(base, free=base.free | some)
                else:
                    yield some, replace(base, state=state)

    def _substitutes(self, undone: Explanation, struck: Label) -> Iterator[Explanation]:
        """The spec may have a step of its own for a half, such as a job that runs in vain."""
        for step in self._spec.successors(undone.state):
            is_work = step.label.kind not in BY_ENVIRONMENT
            if is_work and may_replace(step.label, struck) and not isinstance(step.target, Trap):
                yield replace(undone.after(step.label, step.target), is_whole=False)

    def _of_interrupted_restart(self, before: Explanation, call: CallSpan) -> Iterator[Explanation]:
        """Only what neither the restart nor its crash changes is known. The next one follows.

        Background work may come between the two. It is judged if the spec can restart twice.
        """
        spec = self._spec
        path = self.history.path
        lossy = self._lossy(before, call)
        ends = spec.ends(before.state, [call.label])
        changed = {name for end in ends for name in spec.changes(before.state, end)}
        if spec.background and any(spec.ends(end, [call.label]) for end in ends):
            yield from self._as_answered(lossy, call)
        else:
            changed.update(*map(spec.changed_in_background, ends))
        crashes = [x for x in (*(label for label, _ in path), call.label) if x.kind is Kind.CRASH]
        earlier = (self.history.initial, *(after for _, after in path))
        for old, (label, new) in zip(earlier, path, strict=False):
            if crashes and label.action == crashes[-1].action:
                changed |= {name for name in old if old[name] != new[name]}
        yield replace(lossy, free=before.free | changed)
