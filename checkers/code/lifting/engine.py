"""Lifts a trace, confirms the run, and judges the trace's claim on code that has followed it."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Sequence
from dataclasses import dataclass, replace
from functools import cache

from quorate.harness.lockstep.coverage import hidden_parts
from quorate.harness.replay import ReplayResult, replay
from quorate.language.ir.walk import state_read
from quorate.language.retries import with_capacity
from quorate.language.values.core import State
from quorate.traces.claims.lifted import LiftedTrace
from quorate.traces.claims.verification import variables_read, verify_claim
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import IGNORE
from quorate.traces.trace import Outcome, Trace, TraceMeta

from ...errors import InternalDisagreement
from .chain import RefinementChain
from .search import AbstractStateTargets, LiftedRun, LiftingSearch

_OF_A_STATE = ("", "always", "sometimes")
_OF_A_STEP = ("step", "sometimes_step", "refinement", "assertion")


@dataclass(frozen=True)
class TraceLifter:
    """A trace of `chain.abstract`, to be followed in all variables but those to `ignore`."""

    trace: Trace
    chain: RefinementChain
    ignore: Collection[str] = ()

    def find(self, meta: TraceMeta, *, max_states: int, detour: bool = False) -> LiftedTrace | str:
        """Return a confirmed run with the header `meta`, or the reason why none was found."""
        about = self.trace.meta
        if about.property_kind not in _OF_A_STATE + _OF_A_STEP or about.trap or about.forbidden:
            return (
                "only a claim about the last state or step of a run is lifted, and this trace "
                f"says: {self.trace.claim or 'a further step is forbidden'}"
            )
        detour = detour and bool(about.property)
        if self._is_idle(self.trace.states[-self._span :]) and not detour:
            return (
                f"the trace says that {self.trace.claim}, but its last step changes nothing, "
                f"like every step of {meta.model} that the mapping hides"
            )
        return with_capacity(self.chain.concrete, lambda: self._find(meta, max_states, detour))

    def _find(self, meta: TraceMeta, max_states: int, detour: bool) -> LiftedTrace | str:
        concrete = self.chain.concrete
        image = self.chain.image
        views = [self._view(state) for state in self.trace.states]
        # The last state of each stretch of the trace in which the view stays the same.
        marks = [at for at, view in enumerate(views) if views[at + 1 : at + 2] != [view]]
        shown = cache(self._shows)
        course = AbstractStateTargets(
            [views[at] for at in marks],
            lambda state: self._view(image(state)),
            lambda states: shown(tuple(map(image, states[-self._span :]))),
        )
        search = LiftingSearch(concrete.evaluator(), course, max_states)
        found = search.run(detour=detour)
        if found is None:
            return self._why_not(search, marks, meta.model)
        variables = tuple(one.name for one in concrete.ir.variables)
        run = Trace(variables, found.states, found.labels, meta)
        self._confirm(run, found, course)
        follows = tuple(marks[stage] for stage in found.stages)
        return LiftedTrace(run, self.chain.names, follows, tuple(self.ignore), search.expanded)

    @property
    def _span(self) -> int:
        """The number of states that the claim reads, at the end of a run."""
        return 1 if self.trace.meta.property_kind in _OF_A_STATE else 2

    def _view(self, state: State | None) -> Hashable:
        if state is None:
            return None
        named = zip(self.trace.variables, state, strict=True)
        return tuple(value for name, value in named if name not in self.ignore)

    def _shows(self, images: Sequence[State | None]) -> bool:
        """Ask the reference if the trace's claim is true of these last states."""
        states = tuple(one for one in images if one is not None)
        spec = self.chain.abstract
        end = replace(self.trace, states=states, labels=())
        if len(states) < len(images) or self._is_idle(states):
            return False
        return bool(
            with_capacity(
                spec, lambda: verify_claim(end, spec.reference(), spec.ir, spec.universe)
            ).answer
        )

    @staticmethod
    def _is_idle(states: Sequence[State]) -> bool:
        """True for a step that changes nothing. Correct code has those, so they show no claim."""
        return len(states) == 2 and states[0] == states[1]

    def is_shown_by(self, run: Trace) -> bool:
        """True if the trace's claim is true of the mapped end of a run of `chain.concrete`."""
        return self._shows([self.chain.computed(one) for one in run.states[-self._span :]])

    def _confirm(self, run: Trace, found: LiftedRun, course: AbstractStateTargets) -> None:
        spec = self.chain.concrete
        result = replay(run, spec.reference(), ir=spec.ir, universe=spec.universe)
        if result.outcome is not Outcome.REPRODUCED:
            raise InternalDisagreement(f"the lifted run: {result.lines()[0]}")
        images = [self.chain.computed(state) for state in run.states]
        views = [self._view(one) for one in images[: len(found.stages)]]
        follows = views == [course.stages[stage] for stage in found.stages]
        if not (follows and self._shows(images[-self._span :])):
            raise InternalDisagreement("the lifted run does not map to the trace and its claim")

    def _why_not(self, search: LiftingSearch, marks: Sequence[int], model: str) -> str:
        if search.furthest < 0:
            return f"no initial state of {model} maps to the first state of the trace"
        done = marks[search.furthest]
        labels = self.trace.labels
        wanted = f"follows the trace to where {self.trace.claim}"
        if done < len(labels):
            wanted = f"follows step {done + 1} of the trace, {step_text(labels[done])}"
        if search.cut:
            return f"within max_states = {search.expanded}, no run of {model} {wanted}"
        return f"with these parameters and flaws, no run of {model} {wanted}"

    def judged(self, result: ReplayResult) -> ReplayResult:
        """Turn the replay of the lifted run on code into a verdict on the trace's claim.

        The claim is true of the run's mapped states, and the code's states equal the run's as far
        as they are shown. So it is true of the code if nothing that it reads is hidden.
        """
        name = self.trace.meta.property
        if result.outcome is not Outcome.REPRODUCED or not name:
            return result
        hidden = {
            part
            for variable in self.chain.sources(self._read())
            for shown in result.shown[-self._span :]
            for part in hidden_parts(shown.get(variable, IGNORE), variable)
        }
        if hidden:
            reason = f"all steps agree, but {name} reads what the adapter does not show"
            reason += f": {', '.join(sorted(hidden))}"
            return replace(result, outcome=Outcome.INCONCLUSIVE, reason=reason)
        mapped = f"with the code's state mapped to {self.chain.abstract.name}"
        return replace(result, reason=f"all steps agree; {mapped}, {self.trace.claim}")

    def _read(self) -> Collection[str]:
        """The abstract variables that the claim depends on."""
        name = self.trace.meta.property
        ir = self.chain.abstract.ir
        mapping = [expr for one in ir.refinements if one.name == name for expr in one.mapping]
        return variables_read(name, ir).union(*map(state_read, mapping)) or self.trace.variables
