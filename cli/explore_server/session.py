"""Answers the questions of the page about one version of a spec."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import Any

from quorate.api.catalog.layers import select_layer
from quorate.api.catalog.locations import located
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import assignments
from quorate.api.judging.report_data import glossary_of
from quorate.api.running import replay
from quorate.api.running.coroutines import as_checked, has_variant
from quorate.api.running.instances import runnable, under_python
from quorate.api.running.saving import SUFFIX
from quorate.api.running.second_opinion import confirmed_instance
from quorate.checkers.result import Verdict
from quorate.checkers.specs.stepping import conditions
from quorate.checkers.specs.stepping.navigator import DEADLOCK, SOUGHT, NamedPath, StateNavigator
from quorate.language.instance import Instance
from quorate.language.retries import with_capacity
from quorate.reports.contents import SpecGlossary
from quorate.reports.exploring import address, next_part, run_part
from quorate.support.errors import UsageError
from quorate.support.limits import Limit, LimitReached
from quorate.support.omissions import Omission, doubt_lines
from quorate.support.plurals import counted
from quorate.traces import itf
from quorate.traces.itf.document import document_of, read_document
from quorate.traces.trace import Trace, TraceError, TraceMeta, stored

from .questions import ExploreOptions, WebUiRequest

_QUICK = 1.0
"""Seconds of a search in Python, after which it is worth compiling the spec."""


class ExploreSession:
    """The model of the command line, and the saved traces of it that the page has opened."""

    def __init__(self, options: ExploreOptions) -> None:
        self._options = options
        self.doubts: tuple[Omission, ...] = ()
        if options.trace is not None:
            first = _OpenedInstance.of(replay.load(options.trace, options.model))
        else:
            named = find(options.model or "")
            model, settings = select_layer(
                named, options.instance, options.set_, options.flaws, shown=True
            )
            model = as_checked(model, settings, _QUICK)[0] if has_variant(model) else model
            instance, opinion = confirmed_instance(model, settings)
            first = _OpenedInstance(model, instance)
            self.doubts = located(model, opinion.doubts())
        self.model = first.model
        self._opened = {"": first}
        self._models: dict[Path, str] = {}

    def answer(self, question: WebUiRequest) -> dict[str, Any]:
        """The answer, as JSON data. Raises UsageError, SpecErrors."""
        if question.trace not in self._opened:
            if question.trace not in self._traces():
                raise UsageError(f"{self._options.trace_dir} has no such trace of this model")
            path = self._options.trace_dir / question.trace
            self._opened[question.trace] = _OpenedInstance.of(replay.load(path, self.model.name))
        opened = self._opened[question.trace]
        work: Callable[[_OpenedInstance, WebUiRequest], dict[str, Any]]
        work = {"view": self._view, "search": self._search, "save": self._save}[question.kind]
        return with_capacity(opened.instance, lambda: work(opened, question))

    def _traces(self) -> Iterator[str]:
        """Yield the names of the model's traces in the folder."""
        for path in sorted(self._options.trace_dir.glob(f"*{SUFFIX}")):
            if path not in self._models:
                self._models[path] = ""
                with contextlib.suppress(TraceError):
                    self._models[path] = read_document(path).required_header().model
            if self._models[path] in (self.model.name, self._opened[""].written_as):
                yield path.name

    def _view(self, opened: _OpenedInstance, question: WebUiRequest) -> dict[str, Any]:
        path, trace, note = opened.walked(question)
        at = min(question.at, len(trace.labels) + (trace.meta.trap is not None))
        navigator = opened.navigator
        glossary = opened.glossary
        found = {"next": next_part(navigator, trace, path, at, glossary, question.trace), "at": at}
        if not question.whole:
            return found
        flaws = [f"with the flaw {name}" for name in opened.instance.flaws]
        goals = {
            one.name: f"{one.name} is {'true' if SOUGHT[one.kind] else 'violated'}"
            for one in navigator.ir.properties
            if one.kind in SOUGHT
        }
        return found | {
            "run": run_part(navigator, trace, glossary),
            "title": opened.model.name,
            "settings": " ".join([*assignments(opened.meta.parameters), *flaws]),
            "note": "\n".join(filter(None, [note, *doubt_lines(self.doubts)])),
            "goals": list((goals | {DEADLOCK: "no step is possible"}).items()),
            "traces": [(name, address(name, None, 0)) for name in self._traces()],
        }

    def _search(self, opened: _OpenedInstance, question: WebUiRequest) -> dict[str, Any]:
        path, trace, _ = opened.walked(question)
        here = path.first(min(question.at, len(trace.labels)))
        goal = question.text.strip()
        seconds = self._options.seconds
        if goal != DEADLOCK and not any(
            claim.name == goal and claim.kind in SOUGHT for claim in opened.instance.ir.properties
        ):
            opened = opened.with_condition(goal)
            goal = conditions.NAME
        # Compiled code can begin only at the initial states.
        anew = question.anew or not (here.steps or opened.navigator.starts[1:])
        told = f"No run leads there{'' if anew else ' from this state'} within the bounds."
        try:
            found = with_capacity(
                opened.instance, lambda: opened.shortest(None if anew else here, goal, seconds)
            )
        except Limit.TIME.reached() as limit:
            advice = "`--time-limit` gives more time" if anew else "it is faster from the start"
            seen = counted(limit.done, "state")
            found = None
            told = f"Not decided: it is in none of the nearest {seen}; {advice}."
        if found is None:
            why = opened.navigator.undefined.get(goal)
            return {"told": told + (f" In some states it has no value: {why}." if why else "")}
        steps = counted(len(found.steps) - (0 if anew else len(here.steps)), "step")
        link = address(question.trace, found, len(found.steps))
        return {"told": f"The shortest way there takes {steps}.", "link": link}

    def _save(self, opened: _OpenedInstance, question: WebUiRequest) -> dict[str, Any]:
        name = question.text.strip().removesuffix(SUFFIX)
        if not re.fullmatch(r"\w[\w.=-]{0,99}", name, re.ASCII):
            raise UsageError("a trace's name has up to 100 letters, digits, dots and hyphens")
        path = self._options.trace_dir / f"{name}{SUFFIX}"
        if path.exists() or path.is_symlink():
            raise UsageError(f"{path} exists already: choose another name")
        itf.write(opened.walked(question)[1], path, opened.instance.ir, opened.instance.universe)
        return {"told": f"Saved as {path}."}


@dataclass
class _OpenedInstance:
    """An instance, and the trace that it was built for, if any."""

    model: Model
    instance: Instance
    recorded: Trace | None = None
    _walker: StateNavigator | None = None

    @classmethod
    def of(cls, loaded: replay.LoadedTrace) -> _OpenedInstance:
        return cls(loaded.model, loaded.instance, loaded.trace)

    @property
    def written_as(self) -> str:
        return self.recorded.meta.model if self.recorded else self.model.name

    @property
    def navigator(self) -> StateNavigator:
        if self._walker is None or self._walker.ir is not self.instance.ir:  # It has grown.
            self._walker = StateNavigator(
                self.instance, self.recorded.states[0] if self.recorded else None
            )
        return self._walker

    @cached_property
    def glossary(self) -> SpecGlossary:
        return glossary_of(self.model, self.instance)

    @cached_property
    def meta(self) -> TraceMeta:
        return TraceMeta(
            self.model.name,
            parameters=stored(self.instance.parameters),
            flaws=self.instance.flaws,
            processes=self.instance.processes,
            roles=self.model.roles,
        )

    def walked(self, question: WebUiRequest) -> tuple[NamedPath, Trace, str]:
        """The path of a question, its run, and a note if the spec does not take all its steps."""
        path = NamedPath(question.start or 0, question.steps)
        if self.recorded is not None:
            own, lost = self.navigator.path_of(self.recorded)
            if question.start is None or path == own:
                note = f"The spec no longer takes step {lost} as this trace has recorded it."
                return own, self.recorded, note if lost else ""
        trace = self.navigator.follow(path, self.meta)
        taken = len(trace.labels) + (trace.meta.trap is not None)
        if taken == len(path.steps):
            return path, trace, ""
        return path, trace, f"Step {taken + 1} of this path is not possible: {path.steps[taken]}."

    def with_condition(self, text: str) -> _OpenedInstance:
        """The same, with a typed condition among the properties."""
        if variants := self.instance.variants():
            conditions.require_short(text)
            return _OpenedInstance(
                self.model, variants.with_witness(conditions.NAME, text), self.recorded
            )
        function = conditions.condition(text, self.instance, self.model.spec)
        model = replace(self.model, outside={**self.model.outside, conditions.NAME: function})
        make = runnable if self.instance.compiled else under_python
        instance = make(model, self.meta.parameters, self.instance.flaws)
        if self.recorded is None:
            return _OpenedInstance(model, instance)
        document = itf.encode(self.recorded, self.instance.ir, self.instance.universe)
        recorded = replay.decoded(document_of(document, "the trace"), instance)
        return _OpenedInstance(model, instance, recorded)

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
        traces.update(result.witness_traces)
        if trace := traces.get(goal):
            return self.navigator.path_of(trace)[0]
        if result.verdict is Verdict.INCONCLUSIVE:
            raise LimitReached(done=result.distinct_states or 0)
        if any(traces.values()):  # A failing step has ended the search, which Python goes past.
            return self.navigator.shortest(self.navigator.initial, goal, seconds)
        return None
