"""The decisions of `quorate explore`: which instance it opens, and the searches in it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

from quorate.checkers.result import Verdict
from quorate.checkers.specs.stepping import conditions
from quorate.checkers.specs.stepping.navigator import (
    DEADLOCK,
    SOUGHT,
    NamedPath,
    StateNavigator,
    text_of,
)
from quorate.language.instance import Instance
from quorate.reports.contents import SpecGlossary
from quorate.support.errors import UsageError
from quorate.support.files import partition_place
from quorate.support.limits import Limit, LimitReached
from quorate.support.omissions import Omission
from quorate.traces import itf
from quorate.traces.itf.document import document_of
from quorate.traces.itf.retaking import decoded
from quorate.traces.trace import Trace, TraceMeta, stored

from ..catalog.layers import select_layer
from ..catalog.loading import split_module
from ..catalog.locations import located
from ..catalog.model import Model
from ..catalog.named_code import model_reference
from ..catalog.registry import find, spec_place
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


def _files_of(model: str, trace: Path) -> set[Path]:
    return {file.resolve() for file in model_reference(model, trace).places}


def _class_in(model: str) -> str:
    """The class that the name of a model gives, if any. A module has a configuration there."""
    _, colon, name = partition_place(model)
    return name if colon and not split_module(model) else ""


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

    def walked(
        self, start: int | None, steps: tuple[str, ...], mark: str = ""
    ) -> tuple[NamedPath, Trace, str]:
        """A path, its run, and a remark if that is not the one that was asked for.

        Without a `start`, it is the recorded one. `mark` is that of its first state, if known.
        """
        navigator = self.navigator
        first = navigator.marked_start(mark, start or 0) if mark else start or 0
        path = NamedPath((start or 0) if first is None else first, steps)
        if self.recorded is not None:
            own, lost = navigator.path_of(self.recorded)
            if start is None or path == own:
                note = f"The spec no longer takes step {lost} as this trace has recorded it."
                return own, self.recorded, note if lost else ""
        trace = navigator.follow(path, self.meta)
        notes = []
        if first is None:
            notes.append("The first state of this path is gone, so it begins in another.")
        taken = len(trace.labels) + (trace.meta.trap is not None)
        if taken < len(path.steps):
            notes.append(self._not_taken(taken + 1, text_of(path.steps[taken]), trace))
        return path, trace, " ".join(notes)

    def _not_taken(self, number: int, step: str, trace: Trace) -> str:
        possible = () if trace.meta.trap else self.navigator.moves(trace.states[-1])
        if step in map(text_of, possible):
            return f"Step {number} of this path, {step}, has other outcomes now: choose one."
        return f"Step {number} of this path is not possible: {step}."

    def is_model_of(self, written: str, trace: Path) -> bool:
        """True if a trace that names its model as `written` is of this spec.

        A trace has the name that its command was given: that of the manifest, or the spec's file.
        """
        names = [self.model.name, self.written_as]
        if Path(written) in map(Path, names):  # with either slash
            return True
        with suppress(UsageError):
            if manifest := self.model.manifest:
                names += manifest.name, spec_place(manifest)
            classes = {"", self.model.spec_name, *map(_class_in, names)}
            files = {file for name in names for file in _files_of(name, trace)}
            is_same_file = not files.isdisjoint(_files_of(written, trace))
            return written in names or (is_same_file and _class_in(written) in classes)
        return False

    def quoted_names(self, condition: str) -> list[str]:
        """The nodes and members of enumerations that a condition has in quotes, and so as texts."""
        universe = self.instance.universe
        named: dict[str, object] = {
            node.name: node for nodes in universe.nodes.values() for node in nodes
        }
        for kind in universe.enums.values():
            named |= kind.__members__
        quoted = dict.fromkeys(re.findall(r"""(?<=["'])\w+(?=["'])""", condition))
        return [name for name in quoted if named.get(name, name) != name]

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
