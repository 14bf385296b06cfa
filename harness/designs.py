"""Takes the steps of a trace in another design: the same spec with other flaws.

The two designs may differ long before an adapter shows it. So the other design keeps states of its
own, and goes on for as long as they fit what the code has shown.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple, TypeVar

from quorate.language.declare.processes import move_of
from quorate.language.instance import Instance
from quorate.language.retries import with_capacity
from quorate.language.semantics import ObservableSemantics, Semantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trap
from quorate.traces.claims.verification import verify_claim
from quorate.traces.differences import state_differences
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import Named
from quorate.traces.trace import Trace

T = TypeVar("T")

_MOST_STATES = 1_000  # that are searched for a step in which two designs differ
_MOST_MOVES = 10  # that a process goes on for, in `with_process_run_on`
_MOST_RUNS = 50  # that the other design is followed in, where it has choices


class Alternative(NamedTuple):
    """A run of the other design. If it `refuses` the latest step, the run ends before that step.

    With `is_cut`, it is only a bound of the instance or a failure that keeps it from that step.
    """

    run: Trace
    refuses: bool = False
    is_cut: bool = False

    @property
    def state(self) -> Named:
        """The state after the latest step."""
        return self.run.named(-1)


@dataclass(frozen=True)
class Comparison:
    """Another design beside a trace, up to the first step that tells them apart on the code.

    1. With `is_told_apart`, the code's state after `step` fits none of the `alternatives`.
    2. Otherwise `step` is the one that the code has not agreed on, or else the last one.
    3. `hidden` names the first difference that the adapter has not shown, if there is one.
    4. `refused` has the steps that the code took without a visible change, although the other
       design refuses them, each with the run of that design before it.
    5. With `is_cut`, a hidden difference has led the other design to a bound at `step`.
    """

    step: int
    alternatives: tuple[Alternative, ...]
    is_told_apart: bool = False
    hidden: str = ""
    refused: tuple[tuple[int, Trace], ...] = ()
    is_cut: bool = False


def evaluated(design: Instance, work: Callable[[Semantics], T]) -> T:
    """Do some work with the evaluator of a design, and again if a collection needs more room."""
    return with_capacity(design, lambda: work(design.evaluator()))


def taken_in(design: Instance, state: State, label: Label) -> Sequence[Transition]:
    """The steps of a design that have the action and the parameters of a label."""
    return evaluated(design, lambda semantics: semantics.taken(state, label))


def claim_is_true(trace: Trace, design: Instance) -> bool | None:
    """True if a trace shows in a design what it claims to show; None if that is undecided."""
    return evaluated(
        design, lambda own: verify_claim(trace, own, design.ir, design.universe).answer
    )


def compare(trace: Trace, seen: Sequence[Named], other: Semantics) -> Comparison:
    """Follow a trace in the `other` design. `seen` are the code's states that agreed with it."""
    found = Comparison(0, _starts(trace, other))
    for step in range(len(trace)):
        if step:
            runs = [alternative.run for alternative in found.alternatives]
            found = replace(found, step=step, alternatives=_after(runs, trace, step, other))
        if found.hidden and all(alternative.is_cut for alternative in found.alternatives):
            return replace(found, is_cut=True)
        if step == len(seen):
            break
        fitting = [a for a in found.alternatives if not state_differences(a.state, seen[step])]
        if not fitting:
            return replace(found, is_told_apart=True)
        nearest = fitting[0]
        found = replace(found, alternatives=tuple(fitting[:_MOST_RUNS]))
        if nearest.refuses:
            found = replace(found, refused=(*found.refused, (step, nearest.run)))
        if not found.hidden and nearest.run.states[-1] != trace.states[step]:
            found = replace(found, hidden=_hidden(trace, step, nearest))
    return found


def _starts(trace: Trace, other: Semantics) -> tuple[Alternative, ...]:
    states = [state for state in other.initial_states() if not isinstance(state, Trap)]
    if trace.states[0] in states:
        states = [trace.states[0]]
    meta = replace(trace.meta, property="", property_kind="", engine="", trap=None, forbidden=None)
    starts = (Alternative(Trace(trace.variables, (state,), (), meta)) for state in states)
    return _nearest_first(starts, trace.named(0))


def _after(
    runs: Iterable[Trace], trace: Trace, step: int, other: Semantics
) -> tuple[Alternative, ...]:
    """The other design's answers to a step. It makes the trace's choices if it has them."""
    label = trace.labels[step - 1]
    found: dict[State, Alternative] = {}
    for run in runs:
        taken = [
            (transition.label, transition.target)
            for transition in other.taken(run.states[-1], label)
            if not isinstance(transition.target, Trap)
        ]
        same = [(own, target) for own, target in taken if target == trace.states[step]]
        told = [(own, target) for own, target in taken if own.is_told_as(label)]
        for own, target in same or told or taken:
            found.setdefault(target, Alternative(extended(run, own, target)))
        if not taken:
            cut = is_cut(run.states[-1], label, other)
            found.setdefault(run.states[-1], Alternative(run, refuses=True, is_cut=cut))
    return _nearest_first(found.values(), trace.named(step))


def is_cut(state: State, label: Label, other: Semantics) -> bool:
    """True if it is a bound or a failure that leaves a step without a next state."""
    return replace(label, choices=()) in other.cut(state) or bool(other.taken(state, label))


def _nearest_first(alternatives: Iterable[Alternative], state: Named) -> tuple[Alternative, ...]:
    return tuple(sorted(alternatives, key=lambda a: len(state_differences(a.state, state))))


def _hidden(trace: Trace, step: int, alternative: Alternative) -> str:
    apart = state_differences(alternative.state, trace.named(step))
    fields = ", ".join(difference.field for difference in apart)
    what = f"{step_text(trace.labels[step - 1])} changes" if step else "differs at the start"
    return f"the adapter does not show what {what}: {fields}"


def state_like(semantics: ObservableSemantics, values: State) -> State | None:
    """A state with these values, whether a run leads there or not; None if the types forbid it."""
    start = next((x for x in semantics.initial_states() if not isinstance(x, Trap)), None)
    if start is None:
        return None
    every = zip(semantics.variables, start, values, strict=True)
    return semantics.assigned(start, {name: new for name, old, new in every if old != new})


def extended(run: Trace, label: Label, target: State) -> Trace:
    """A run with one more step."""
    return replace(run, states=(*run.states, target), labels=(*run.labels, label))


def retaken(trace: Trace, other: Semantics) -> Trace:
    """The trace's steps in the other design, up to the first that it refuses.

    The result has the trace's claim, unchecked, only if it has all the steps.
    """
    return with_claim(with_rest(_starts(trace, other)[0].run, trace, 0, other), trace)


def alongside(trace: Trace, other: Semantics) -> Iterator[Alternative]:
    """Yield the other design's nearest answer to each step of a trace."""
    nearest = _starts(trace, other)[0]
    for step in range(1, len(trace)):
        nearest = _after([nearest.run], trace, step, other)[0]
        yield nearest


def with_rest(run: Trace, trace: Trace, taken: int, other: Semantics) -> Trace:
    """Extend a run of the other design by the steps after `taken`, up to one that it refuses."""
    for step in range(taken + 1, len(trace)):
        nearest = _after([run], trace, step, other)[0]
        if nearest.refuses:
            break
        run = nearest.run
    return run


def with_process_run_on(run: Trace, semantics: Semantics) -> Trace:
    """Extend a run whose last step is that of a process by the next steps of that process."""
    move = run.move(len(run.labels)) if run.labels else None
    if move is None:
        return run
    for _ in range(_MOST_MOVES):
        for step in semantics.successors(run.states[-1]):
            other = move_of([move.process], step.label)
            if other and other.arguments == move.arguments and not isinstance(step.target, Trap):
                run = extended(run, step.label, step.target)
                break
        else:
            break
    return run


def detour(run: Trace, own: Semantics, other: Semantics) -> Trace | None:
    """Branch off from a run, on a shortest way to a step that the other design lacks.

    Returns None if there is no such step near the run.
    """
    waiting = deque(
        replace(run, states=run.states[: at + 1], labels=run.labels[:at], loop=None)
        for at in reversed(range(len(run)))
    )
    known = set(run.states)
    for _ in range(_MOST_STATES):
        if not waiting:
            break
        path = waiting.popleft()
        theirs = other.successors(path.states[-1])
        for step in own.successors(path.states[-1]):
            if isinstance(step.target, Trap):
                continue
            if step not in theirs:
                return extended(path, step.label, step.target)
            if step.target not in known:
                known.add(step.target)
                waiting.append(extended(path, step.label, step.target))
    return None


def with_claim(run: Trace, trace: Trace) -> Trace:
    """A run with the claim and the loop of a trace, if it has as many steps and closes the loop."""
    claimed = replace(run, meta=trace.meta, loop=trace.loop)
    return claimed if len(run) == len(trace) and claimed.is_lasso == trace.is_lasso else run


def twice_around(trace: Trace) -> Trace:
    """A lasso with its loop written out twice, as a replay takes it. Other traces are unchanged."""
    if trace.loop is None or not trace.is_lasso:
        return trace
    states = (*trace.states, *trace.states[trace.loop + 1 :])
    labels = (*trace.labels, *trace.labels[trace.loop :])
    return replace(trace, states=states, labels=labels, loop=None)
