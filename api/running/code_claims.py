"""Judges the spec's claims in the state in which code has diverged."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum

from quorate.checkers.code.judge.claims import ClaimTruth, truths
from quorate.harness.judgement import has_mistake
from quorate.harness.lockstep.derived import ShownStep, shown_steps, truth_by_history
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.replay import ReplayResult
from quorate.language.instance import Instance
from quorate.language.observable import observable
from quorate.language.semantics import ObservableSemantics
from quorate.language.values.core import State
from quorate.language.values.labels import Trap
from quorate.reports.findings import code_violates
from quorate.reports.json_objects import Json
from quorate.support.plurals import counted
from quorate.traces.differences import state_differences, visible_variables
from quorate.traces.partial_states import Named
from quorate.traces.trace import Outcome, Trace

from ..catalog.model import Model

_WAY_ON = (
    "if the difference is by design, attach the code as free nodes, which need only keep the "
    "claims: see `quorate manual own-raft`"
)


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
    no value in that state, each with none. `suggests_nodes` is for a model that has options for
    free nodes, so that its code can also be tested without following its steps.
    """

    has_state: bool = False
    broken: tuple[ClaimBrokenByCode, ...] = ()
    holding: tuple[str, ...] = ()
    unjudged: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    suggests_nodes: bool = False

    @property
    def verdict(self) -> ClaimsVerdict:
        """The answer, which rests only on what the adapter shows."""
        if any(not claim.assumed for claim in self.broken):
            return ClaimsVerdict.BROKEN
        if self.has_state and not self.unjudged:
            return ClaimsVerdict.HOLD
        return ClaimsVerdict.PARTLY_JUDGED if self.holding else ClaimsVerdict.NOT_JUDGED

    def document(self) -> Json:
        """The value of `claims` in the JSON of `conform` and `replay`, if the code has diverged.

        `broken` and `hold` list the claims that are false and true in the code's state. A claim in
        `may_be_broken` reads variables that the adapter hides, and is false if these have the
        spec's values. `not_judged` lists every claim without a verdict, including those.
        """
        return {
            "verdict": self.verdict.value,
            "broken": [claim.name for claim in self.broken if not claim.assumed],
            "may_be_broken": [claim.name for claim in self.broken if claim.assumed],
            "hold": list(self.holding),
            "not_judged": {name: list(hidden) for name, hidden in self.unjudged.items()},
        }

    def lines(self) -> Iterator[str]:
        """The claims that are false, or else the words for code that only differs."""
        yield from self._findings()
        if self.suggests_nodes and self.verdict is not ClaimsVerdict.BROKEN:
            yield _WAY_ON

    def _findings(self) -> Iterator[str]:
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
    claims = _where_stopped(model, instance, trace, result)
    return replace(claims, suggests_nodes=False) if has_mistake(result) else claims


def _where_stopped(
    model: Model, instance: Instance, trace: Trace, result: ReplayResult
) -> ClaimsInCode:
    shown = result.stopped_in
    if shown is None or result.lifted is not None:
        return ClaimsInCode()
    if result.finding is not None and (later := result.finding.later) is not None:
        history = [*later.earlier, ShownStep(later.label, later.shown)]
        place = min(later.step, len(trace) - 1)
        return _judged(model, instance, trace, [place], later.shown, history)
    if trace.meta.overlap is not None or trace.meta.time_passes:
        return claims_at_end(model, instance, trace, shown)
    if result.outcome is Outcome.STEP_REFUSED:
        history = [*_agreed(trace, result.step, shown), ShownStep(None, shown)]
        return _judged(model, instance, trace, [max(0, result.step - 1)], shown, history)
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
    labels = (None, *trace.labels, trace.meta.forbidden)
    history = [*_agreed(trace, step, shown), ShownStep(labels[min(step, len(trace))], shown)]
    return _judged(model, instance, trace, places, shown, history)


def claims_at_end(model: Model, instance: Instance, trace: Trace, shown: Named) -> ClaimsInCode:
    """Judge the invariants after a race or a crash, whose steps the spec cannot tell apart."""
    return _judged(model, instance, trace, [len(trace) - 1], shown, history=())


def known_broken(model: Model, claim: str) -> ClaimsInCode:
    """The claims of code that has been seen to break one."""
    return ClaimsInCode(has_state=True, broken=(ClaimBrokenByCode(claim, model.meaning_of(claim)),))


def _agreed(trace: Trace, step: int, shown: Named) -> list[ShownStep]:
    """The code's states before a step: the spec's, in the variables that the adapter shows."""
    states = map(trace.named, range(min(step, len(trace))))
    visible = visible_variables(trace.named(0), shown)
    return shown_steps(trace, ({name: state[name] for name in visible} for state in states))


def _judged(
    model: Model,
    instance: Instance,
    trace: Trace,
    places: Sequence[int],
    shown: Named,
    history: Sequence[ShownStep],
) -> ClaimsInCode:
    """Judge the claims with `shown` in place of the last of one or two states of the trace.

    Hidden variables that have a rule are derived from `history`, which ends in `shown`.
    """
    semantics = observable(instance)
    run = _states_in(semantics, trace, places[-1])
    if run is None:
        return ClaimsInCode()
    states = [run[place] for place in places]
    expected = trace.named(places[-1])
    visible = visible_variables(expected, shown)
    hides = len(visible) < len(expected)
    by_history = truth_by_history(instance, history, semantics.safety) if hides else {}
    broken: list[ClaimBrokenByCode] = []
    holding: list[str] = []
    unjudged: dict[str, tuple[str, ...]] = {}
    for truth in truths(semantics, semantics.safety, states, shown):
        derived = by_history.get(truth.name)
        name, holds, hidden = truth if derived is None else ClaimTruth(truth.name, derived)
        if holds is False:
            broken.append(ClaimBrokenByCode(name, model.meaning_of(name), hidden))
        if hidden or holds is None:
            unjudged[name] = hidden
        elif holds:
            holding.append(name)
    return ClaimsInCode(
        has_state=True,
        broken=tuple(broken),
        holding=tuple(holding),
        unjudged=unjudged,
        suggests_nodes=model.node_options != NodeOptions(),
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
