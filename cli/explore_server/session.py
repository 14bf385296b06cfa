"""Answers the questions of the page about one version of a spec."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from quorate.api.catalog.settings import assignments
from quorate.api.running.stepping import OpenedInstance, open_model, open_trace
from quorate.checkers.specs.stepping.navigator import DEADLOCK, SOUGHT
from quorate.language.retries import with_capacity
from quorate.reports.exploring import address, next_part, run_part
from quorate.support.errors import UsageError
from quorate.support.limits import Limit
from quorate.support.omissions import doubt_lines
from quorate.support.plurals import counted
from quorate.traces import itf
from quorate.traces.itf.document import read_document
from quorate.traces.itf.keeping import SUFFIX
from quorate.traces.trace import TraceError

from .questions import ExploreOptions, WebUiRequest


class ExploreSession:
    """The model of the command line, and the saved traces of it that the page has opened."""

    def __init__(self, options: ExploreOptions) -> None:
        self._options = options
        if options.trace is not None:
            first = open_trace(options.trace, options.model)
        else:
            first = open_model(options.model or "", options.instance, options.set_, options.flaws)
        self.doubts = first.doubts
        self.model = first.model
        self._opened = {"": first}
        self._models: dict[Path, str] = {}
        """The name of the model in each trace of the folder; empty if that is another model."""

    def answer(self, question: WebUiRequest) -> dict[str, Any]:
        """The answer, as JSON data. Raises UsageError, SpecErrors."""
        if question.trace not in self._opened:
            if question.trace not in self._traces():
                raise UsageError(f"{self._options.trace_dir} has no such trace of this model")
            path = self._options.trace_dir / question.trace
            # Under another name, it may be of another configuration of the same module.
            is_named_alike = Path(self._models[path]) == Path(self._opened[""].written_as)
            model = self.model.name if is_named_alike else None
            self._opened[question.trace] = open_trace(path, model)
        opened = self._opened[question.trace]
        work: Callable[[OpenedInstance, WebUiRequest], dict[str, Any]]
        work = {"view": self._view, "search": self._search, "save": self._save}[question.kind]
        return with_capacity(opened.instance, lambda: work(opened, question))

    def _traces(self) -> Iterator[str]:
        """Yield the names of the model's traces in the folder."""
        for path in sorted(self._options.trace_dir.glob(f"*{SUFFIX}")):
            if path not in self._models:
                self._models[path] = ""
                with contextlib.suppress(TraceError):
                    document = read_document(path)
                    written = document.required_header().model
                    if not document.is_of_nodes and self._opened[""].is_model_of(written, path):
                        self._models[path] = written
            if self._models[path]:
                yield path.name

    def _view(self, opened: OpenedInstance, question: WebUiRequest) -> dict[str, Any]:
        path, trace, note = opened.walked(question.start, question.steps, question.first)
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

    def _search(self, opened: OpenedInstance, question: WebUiRequest) -> dict[str, Any]:
        path, trace, _ = opened.walked(question.start, question.steps, question.first)
        here = path.first(min(question.at, len(trace.labels)))
        quoted = opened.quoted_names(question.text)
        opened, goal = opened.with_goal(question.text.strip())
        seconds = self._options.seconds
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
        remarks = [f'"{name}" in quotes is a text, and never equals {name}.' for name in quoted]
        if quoted and found is None:  # The search may say nothing about the state that was meant.
            told = f"If you meant the name, leave out the quotes. As it is written: {told}"
        if why := opened.navigator.undefined.get(goal):
            remarks.append(f"In some states it has no value: {why}.")
        if found is None:
            return {"told": " ".join([told, *remarks])}
        steps = counted(len(found.steps) - (0 if anew else len(here.steps)), "step")
        link = address(question.trace, found, len(found.steps), opened.navigator)
        return {
            "told": " ".join([f"The shortest way there takes {steps}.", *remarks]),
            "link": link,
        }

    def _save(self, opened: OpenedInstance, question: WebUiRequest) -> dict[str, Any]:
        name = question.text.strip().removesuffix(SUFFIX)
        if not re.fullmatch(r"\w[\w.=-]{0,99}", name, re.ASCII):
            raise UsageError("a trace's name has up to 100 letters, digits, dots and hyphens")
        path = self._options.trace_dir / f"{name}{SUFFIX}"
        if path.exists() or path.is_symlink():
            raise UsageError(f"{path} exists already: choose another name")
        trace = opened.walked(question.start, question.steps, question.first)[1]
        itf.write(trace, path, opened.instance.ir, opened.instance.universe)
        return {"told": f"Saved as {path}."}
