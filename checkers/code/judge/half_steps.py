"""Half a step: a state that the spec cannot reach, but which may do no harm."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from itertools import islice

from quorate.language.base.kinds import PropertyKind
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped
from quorate.traces.differences import filled, state_differences
from quorate.traces.partial_states import Named

from .steps import SpecSteps

_ONWARD = 30_000  # states that are searched from half a step
_KEPT = 2 * _ONWARD  # and those whose successors are kept for the next search


def half_of(
    spec: SpecSteps, label: Label, undone: State, observed: Named, written: Collection[str]
) -> State | None:
    """The observed state as one of the spec, if a retry of the step completes it.

    It differs from the state `undone` in the `written` variables. Properties must read those,
    since otherwise nothing could show a harm.
    """
    semantics = spec.semantics
    retried = spec.ends(undone, [label])
    if not retried or not semantics.roles.claimed.issuperset(written):
        return None
    done = spec.named(retried[0])
    whole = {name for name in written if not state_differences({name: done[name]}, observed)}
    old = spec.named(undone)
    try:
        partial = {name: filled(old[name], observed[name]) for name in {*written} - whole}
    except TypeError:  # The adapter hides a part of it.
        return None
    state = semantics.combined(undone, retried[0], whole)
    if state is not None and partial:
        state = semantics.assigned(state, partial)
    if state is None:
        return None
    completed = spec.ends(state, [label])
    return state if list(map(tuple, completed)) == list(map(tuple, retried)) else None


def finds_harm(
    spec: SpecSteps,
    halves: Sequence[State],
    known: dict[State, list[State]],
) -> bool:
    """True if a property fails near one of the states, or the spec cannot go on there.

    Retries soon lead all halves to the same states. So `known` keeps the successors of safe ones.
    """
    if len(known) > _KEPT:
        known.clear()
    states = list(dict.fromkeys(halves))
    seen = {state: state for state in states}
    for state in islice(states, _ONWARD):
        targets = known[state] if state in known else _safe_successors(spec, state)
        if targets is None:
            return True
        for target in targets:
            if target not in seen:
                seen[target] = target
                states.append(target)
        known[state] = [seen[target] for target in targets]  # Equal copies are freed.
    return False


def _safe_successors(spec: SpecSteps, state: State) -> list[State] | None:
    """None if a property fails in the state or on a step from it, or the spec has a trap."""
    semantics = spec.semantics
    of_steps = [name for name, kind in semantics.safety.items() if kind is PropertyKind.STEP]
    targets = []
    try:
        if not spec.is_safe(state):
            return None
        for step in semantics.successors(state) if semantics.allowed(state) else ():
            if isinstance(step.target, Trap):
                return None
            if not all(semantics.holds(name, state, step.target) for name in of_steps):
                return None
            targets.append(step.target)
    except Trapped:
        return None
    return targets
