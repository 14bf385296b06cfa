"""The decisions of `quorate explore`: which instance it opens, and the searches in it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

from quorate.checkers.result import Verdict
from quorate.checkers.specs.stepping import conditions
from quorate.checkers.specs.stepping.navigator import DEADLOCK, SOUGHT, NamedPath, StateNavigator
from quorate.language.instance import Instance
from quorate.reports.contents import SpecGlossary
from quorate.support.limits import Limit, LimitReached
from quorate.support.omissions import Omission
from quorate.traces import itf
from quorate.traces.itf.document import document_of
from quorate.traces.itf.retaking import decoded
from quorate.traces.trace import Trace, TraceMeta, stored

from ..catalog.layers import select_layer
from ..catalog.locations import located
from ..catalog.model import Model
from ..catalog.registry import find
from . import replay
from .coroutines import as_checked, has_variant
from .instances import runnable, under_python
from .second_opinion import confirmed_instance

_QUICK = 1.0
"""Seconds of a search in Python, after which it is worth compiling the spec."""


def open_model(
    name: str, instance: str | None, set_: Sequence[str], flaws: Sequence[str]
) -> OpenedInstance:
    """The instance that a check with these options would search. Raises UsageError, SpecErrors."""
    model, settings = select_layer(find(name), instance, set_, flaws, shown=True)
    model = as_checked(model, settings, _QUICK)[0] if has_variant(model) else model
    confirmed, opinion = confirmed_instance(model, settings)
    return OpenedInstance(model, confirmed, doubts=located(model, opinion.doubts()))


def open_trace(path: Path, model: str | None) -> OpenedInstance:
    """The instance of a saved trace. Raises UsageError, SpecErrors."""
    loaded = replay.load(path, model)
    return OpenedInstance(loaded.model, loaded.instance, loaded.trace)


@dataclass
class OpenedInstance:
    """An instance, and the trace that it was built for, if any."""

    model: Model
    instance: Instance
    recorded: Trace | None = None
    doubts: tuple[Omission, ...] = ()
    _navigator: StateNavigator | None = None

    @property
    def written_as(self) -> str:
        """The name of the model in its traces."""
        return self.recorded.meta.model if self.recorded else self.model.name

    @property
    def navigator(self) -> StateNavigator:
        """The means to take single steps."""
        if self._navigator is None or self._navigator.ir is not self.instance.ir:  # It has grown.
            self._navigator = StateNavigator(
                self.instance, self.recorded.states[0] if self.recorded else None
            )
        return self._navigator

    @cached_property
    def glossary(self) -> SpecGlossary:
        """The author's words on the spec."""
        return self.model.glossary(self.instance)

    @cached_property
    def meta(self) -> TraceMeta:
        """The header of a run."""
        return TraceMeta(
            self.model.name,
            parameters=stored(self.instance.parameters),
            flaws=self.instance.flaws,
            processes=self.instance.processes,
            roles=self.model.roles,
        )

    def walked(self, start: int | None, steps: tuple[str, ...]) -> tuple[NamedPath, Trace, str]:
        """A path, its run, and a remark if the spec does not take all its steps.

        Without a `start`, it is the recorded one.
        """
        path = NamedPath(start or 0, steps)
        if self.recorded is not None:
            own, lost = self.navigator.path_of(self.recorded)
            if start is None or path == own:
                note = f"The spec no longer takes step {lost} as this trace has recorded it."
                return own, self.recorded, note if lost else ""
        trace = self.navigator.follow(path, self.meta)
        taken = len(trace.labels) + (trace.meta.trap is not None)
        if taken == len(path.steps):
            return path, trace, ""
        return path, trace, f"Step {taken + 1} of this path is not possible: {path.steps[taken]}."

    def with_goal(self, text: str) -> tuple[OpenedInstance, str]:
        """An instance in which a claim, a deadlock or a condition can be sought, and its name."""
        sought = (claim.name for claim in self.instance.ir.properties if claim.kind in SOUGHT)
        if text in (DEADLOCK, *sought):
            return self, text
        return self._with_condition(text), conditions.NAME

    def _with_condition(self, text: str) -> OpenedInstance:
        if variants := self.instance.variants():
            conditions.require_short(text)
            return OpenedInstance(
                self.model, variants.with_witness(conditions.NAME, text), self.recorded
            )
        function = conditions.condition(text, self.instance, self.model.spec)
        model = replace(self.model, outside={**self.model.outside, conditions.NAME: function})
        make = runnable if self.instance.compiled else under_python
        instance = make(model, self.meta.parameters, self.instance.flaws)
        if self.recorded is None:
            return OpenedInstance(model, instance)
        document = itf.encode(self.recorded, self.instance.ir, self.instance.universe)
        recorded = decoded(document_of(document, "the trace"), instance)
        return OpenedInstance(model, instance, recorded)

    def shortest(self, here: NamedPath | None, goal: str, seconds: float) -> NamedPath | None:
        """A shortest path on from `here` or any initial state. See `StateNavigator.shortest`."""
        navigator = self.navigator
        if here is not None:
            state = navigator.follow(here, self.meta).states[-1]
            return navigator.shortest({state: here}, goal, seconds)
        if not self.instance.compiled:
            return navigator.shortest(navigator.initial, goal, seconds)
        with Limit.TIME.suppressed():
            return navigator.shortest(navigator.initial, goal, _QUICK)
        return self._compiled(goal, seconds)

    def _compiled(self, goal: str, seconds: float) -> NamedPath | None:
        from quorate.checkers.specs.explorer import explore_compiled

        result = explore_compiled(
            self.instance,
            properties=[] if goal == DEADLOCK else [goal],
            deadlock=goal == DEADLOCK,
            witness_traces=True,
            time_limit=seconds,
            once=True,
        )
        traces = {violation.property: violation.trace for violation in result.violations}
        traces.update(result.claims.witness_traces)
        if trace := traces.get(goal):
            return self.navigator.path_of(trace)[0]
        if result.verdict is Verdict.INCONCLUSIVE:
            raise LimitReached(done=result.distinct_states or 0)
        if any(traces.values()):  # A failing step has ended the search, which Python goes past.
            return self.navigator.shortest(self.navigator.initial, goal, seconds)
        return None
