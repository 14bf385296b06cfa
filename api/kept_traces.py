"""Keeps the traces that workers have saved, until a result is asked for its counterexamples."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from quorate.support.files import partition_place
from quorate.traces.itf.document import ItfDocument, read_document
from quorate.traces.itf.untyped import as_trace
from quorate.traces.trace import TraceError

from .arguments import code_name
from .catalog.objects import held
from .catalog.registry import find
from .observer import notify
from .results import Counterexample
from .running.instances import under_python
from .running.replay import load


@dataclass(frozen=True)
class KeptTrace:
    """A trace that depends neither on its file, which a later run replaces, nor on the folder."""

    document: ItfDocument
    path: Path | None
    spec: object
    """The class that the call was given, or else the model's name."""

    def counterexample(self) -> Counterexample:
        """Build the trace's instance, which takes too long to do for every result."""
        if self.document.is_of_nodes:
            from .running.nodes.clusters import judging_model

            model = find(code_name(self.spec))
            parameters = self.document.required_header().parameters
            instance = under_python(judging_model(model), parameters, ())
            trace = as_trace(self.document)
            return Counterexample(trace, self.path, model, instance, self.document)
        loaded = load(self.document, code_name(self.spec))
        return Counterexample(loaded.trace, self.path, loaded.model, loaded.instance)


def kept_traces(saved: Iterable[Path | ItfDocument | None]) -> Iterator[KeptTrace]:
    """Read each trace once. A replay on code has the trace of its instance."""
    seen = []
    for source in saved:
        if source is None or source in seen:
            continue
        seen.append(source)
        try:
            document = read_document(source) if isinstance(source, Path) else source
        except TraceError as error:
            notify(f"warning: {error}")
            continue
        path = source if isinstance(source, Path) else None
        model = document.required_header().model
        yield KeptTrace(document, path, held(model) or _from_any_folder(model))


def _from_any_folder(model: str) -> str:
    if model.endswith(".toml"):
        return os.path.abspath(model)
    place, _, name = partition_place(model)
    return f"{os.path.abspath(place)}:{name}" if os.path.isfile(place) else model
