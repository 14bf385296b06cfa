"""The data that the server passes on: the command's options, and the page's questions."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs

from quorate.support.errors import UsageError

KINDS = ("view", "search", "save")


@dataclass(frozen=True)
class ExploreOptions:
    """A model with its settings, or a trace. `seconds` limits each search."""

    model: str | None
    instance: str | None
    set_: tuple[str, ...]
    flaws: tuple[str, ...]
    trace: Path | None
    trace_dir: Path
    seconds: float


@dataclass(frozen=True)
class WebUiRequest:
    """A request about step `at` of a path, which is the recorded one if it has no `start`.

    `trace` names a saved trace whose instance is meant. A view is `whole` if the path is new.
    `first` is the mark of the path's first state, since an edit may change its number, `start`.
    `text` is the goal of a search, which is `anew` from the first states, or a trace's name.
    """

    kind: str
    trace: str = ""
    start: int | None = None
    steps: tuple[str, ...] = ()
    at: int = 0
    whole: bool = False
    text: str = ""
    anew: bool = False
    first: str = ""

    @classmethod
    def of(cls, kind: str, query: str) -> WebUiRequest:
        """Read a question from the page's address and its further fields. Raises UsageError."""
        fields = parse_qs(query)
        given: dict[str, Any] = {
            name: fields[name][-1] for name in ("trace", "text", "first") & fields.keys()
        }
        for name in ("start", "at") & fields.keys():
            text = fields[name][-1]
            if not (text.isascii() and text.isdigit() and len(text) < 10):
                raise UsageError(f"`{name}` in the address is not the number of a step or state")
            given[name] = int(text)
        if steps := tuple(fields.get("step", ())):
            given.setdefault("start", 0)
        return cls(kind, steps=steps, whole="whole" in fields, anew="anew" in fields, **given)
