"""Judges the spec's claims in the state in which code has diverged."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum

from ...harness.replay import ReplayResult
from ...language.instance import Instance
from ...language.observable import observable
from ...language.semantics import ObservableSemantics
from ...language.values.core import FrozenBag, FrozenMap, State, Value
from ...language.values.frozen_dicts import FrozenDict
from ...language.values.labels import Trap
from ...reports.findings import code_violates
from ...reports.json_objects import Json
from ...support.plurals import counted
from ...traces.differences import filled, hides_anything, state_differences
from ...traces.display.glossary import summary
from ...traces.partial_states import IGNORE, Named
from ...traces.trace import Outcome, Trace
from ..catalog.registry import Model


class ClaimsVerdict(Enum):
    """The answer to the question whether a claim is false in the code's own state."""

    BROKEN = "broken"
    HOLD = "hold"
    PARTLY_JUDGED = "partly_judged"
    NOT_JUDGED = "not_judged"


@dataclass(frozen=True)
class ClaimBrokenByCode:
    """A claim that is false of the code's state.

    `assumed` are the variables that it reads and the adapter hides, wholly or in part. What is
    hidden has the spec's values, so with any of them the claim may well be true of the code.
    """

    name: str
    text: str
    assumed: tuple[str, ...] = ()


@dataclass(frozen=True)
class ClaimsInCode:
    """The invariants and claims on steps, in the code's state. All is empty without such a state.

    `unjudged` has the claims that read hidden variables, each with those, and the claims that have
    no value in that state, each with none.
    """

    has_state: bool = False
    broken: tuple[ClaimBrokenByCode, ...] = ()
    holding: tuple[str, ...] = ()
    unjudged: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    @property
    def verdict(self) -> ClaimsVerdict:
        """The answer, which rests only on what the adapter shows."""
        if any(not claim.assumed for claim in self.broken):
            return ClaimsVerdict.BROKEN
        if self.has_state and not self.unjudged:
            return ClaimsVerdict.HOLD
        return ClaimsVerdict.PARTLY_JUDGED if self.holding else ClaimsVerdict.NOT_JUDGED

    def document(self) -> Json:
        """The JSON object."""
        return {
            "verdict": self.verdict.value,
            "broken": [claim.name for claim in self.broken if not claim.assumed],
            "may_be_broken": [claim.name for claim in self.broken if claim.assumed],
            "hold": list(self.holding),
            "not_judged": {name: list(hidden) for name, hidden in self.unjudged.items()},
        }

    def lines(self) -> Iterator[str]:
        """The claims that are false, or else the words for code that only differs."""
        for claim in self.broken:
            told = code_violates(claim.name, claim.assumed)
            yield f"{told}: {claim.text}" if claim.text else told
        if self.broken or not self.has_state:
            return
        if not self.unjudged:
            yield "the code only differs from the spec: no invariant is false in its state yet"
            return
        hidden = ", ".join(sorted({name for read in self.unjudged.values() for name in read}))
        without = f"without {hidden}" if hidden else "on these values"
        if not self.holding:
            yield f"no invariant can be judged in the code's state {without}"
            return
        holding = counted(len(self.holding), "claim holds", "claims hold")
        yield (
            f"the code may only differ from the spec: {holding} in its state, and "
            f"{len(self.unjudged):,} cannot be judged {without}"
        )


def claims_after(
    model: Model, instance: Instance, trace: Trace, result: ReplayResult
) -> ClaimsInCode:
    """Judge the claims in the state in which a replay on code has stopped."""
    shown = result.stopped_in
    if shown is None or result.lifted is not None:
        return ClaimsInCode()
    if result.finding is not None and (later := result.finding.later) is not None:
        return _judged(model, instance, trace, [min(later.step, len(trace) - 1)], later.shown)
    if trace.meta.overlap is not None:
        return claims_at_end(model, instance, trace, shown)
    if result.outcome is Outcome.STEP_REFUSED:
        return _judged(model, instance, trace, [max(0, result.step - 1)], shown)
    agrees = not state_differences(trace.named(min(result.step, len(trace) - 1)), shown)
    if agrees and result.outcome is Outcome.UNEXPECTED_EFFECT:
        return ClaimsInCode()  # The fault is not in this state, as with a crash inside the step.
    return claims_at(model, instance, trace, result.step, shown)


def claims_at(
    model: Model, instance: Instance, trace: Trace, step: int, shown: Named
) -> ClaimsInCode:
    """Judge the claims in the state that code shows after a step, which may be a forbidden one."""
    places = [step - 1] if step else []
    places.append(min(step, len(trace) - 1))
    return _judged(model, instance, trace, places, shown)


def claims_at_end(model: Model, instance: Instance, trace: Trace, shown: Named) -> ClaimsInCode:
    """Judge the invariants after a race or a crash, whose steps the spec cannot tell apart."""
    return _judged(model, instance, trace, [len(trace) - 1], shown)


def _judged(
    model: Model, instance: Instance, trace: Trace, places: Sequence[int], shown: Named
) -> ClaimsInCode:
    """Judge the claims with `shown` in place of the last of one or two states of the trace."""
    semantics = observable(instance)
    run = _states_in(semantics, trace, places[-1])
    if run is None:
        return ClaimsInCode()
    states = [run[place] for place in places]
    expected = trace.named(places[-1])
    changed = _changed(expected, shown)
    visible = {
        name for name, value in expected.items() if not _is_partial(value, shown.get(name, IGNORE))
    }
    broken: list[ClaimBrokenByCode] = []
    holding: list[str] = []
    unjudged: dict[str, tuple[str, ...]] = {}
    for name, kind in semantics.safety.items():
        span = 2 if kind.of_steps else 1
        if len(states) < span:
            continue
        try:
            holds, read = semantics.claim_with(name, states[-span:], changed)
        except Exception:  # noqa: BLE001 - the code's values need not fit the spec's types
            unjudged[name] = ()
            continue
        if any(changed.get(variable) is IGNORE for variable in read):
            unjudged[name] = ()
            continue
        hidden = tuple(sorted(read - visible))
        if not holds:
            text = summary(model.definition(name).__doc__ or "")
            broken.append(ClaimBrokenByCode(name, text, hidden))
        if hidden:
            unjudged[name] = hidden
        elif holds:
            holding.append(name)
    return ClaimsInCode(
        has_state=True, broken=tuple(broken), holding=tuple(holding), unjudged=unjudged
    )


def _states_in(semantics: ObservableSemantics, trace: Trace, last: int) -> list[State] | None:
    """A trace's states up to an index, as the semantics has them. None if it lacks one."""
    run: list[State] = []
    for at in range(last + 1):
        if at:
            targets = [end.target for end in semantics.outcomes(run[-1], trace.labels[at - 1])]
        else:
            targets = list(semantics.initial_states())
        same = (end for end in targets if not isinstance(end, Trap) and end == trace.states[at])
        if (state := next(same, None)) is None:
            return None
        run.append(state)
    return run


def _changed(expected: Named, shown: Named) -> dict[str, Value]:
    """The code's values that differ from the spec's, with the spec's parts for hidden ones.

    A value that cannot be completed so is IGNORE.
    """
    values: dict[str, Value] = {}
    for name, ours in expected.items():
        try:
            values[name] = filled(ours, shown.get(name, IGNORE))
        except TypeError:
            values[name] = IGNORE
    return {name: value for name, value in values.items() if value is not expected[name]}


def _is_partial(ours: Value, theirs: Value) -> bool:
    is_total = isinstance(ours, FrozenMap) and not isinstance(ours, FrozenDict | FrozenBag)
    return hides_anything(theirs) or (is_total and any(key not in theirs for key in ours))
