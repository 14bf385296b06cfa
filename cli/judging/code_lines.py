"""Finds the functions of an implementation that each step of a counterexample calls."""

from __future__ import annotations

import sys
from collections.abc import Awaitable, Mapping
from contextlib import suppress
from types import FrameType, ModuleType
from typing import TYPE_CHECKING, Any

from ...checkers.mutation.trials import implementation_modules
from ...language.base.failures import UsageError
from ...language.instance import Instance
from ...language.values.labels import Label
from ...reports.judged import SourceLine
from ...traces.adapter import Adapter, Control, Named, Session
from ...traces.display.events import derive
from ...traces.replay import follow
from ...traces.trace import Setting, Trace
from ..catalog.registry import Model
from ..terminal.outputs import stdout_is_ours
from .locations import place_of, relative

if TYPE_CHECKING:
    from ...checkers.interleaving import Interleaving

_MOST = 12
"""Maximum functions per step, to keep reports readable."""


def code_lines(
    model: Model,
    implementation: str,
    instance: Instance,
    trace: Trace,
    *,
    flaws: tuple[str, ...] | None = None,
) -> tuple[tuple[SourceLine, ...], ...]:
    """List the functions called in each step, in order.

    `flaws` defaults to those of the trace. Empty if the code cannot be loaded or profiled.
    """
    try:
        module = model.adapter_module(implementation)
        files = {sys.modules[name].__file__ for name in implementation_modules(module)}
        watched = _Watched(model.adapter(implementation), files)
        with stdout_is_ours():
            follow(trace, watched, ir=instance.ir, flaws=flaws)
    except UsageError:
        return ()
    return tuple(tuple(step) for step in watched.steps)


def raced_lines(
    race: Interleaving, trace: Trace, adapter: ModuleType
) -> tuple[tuple[SourceLine, ...], ...]:
    """List for each step the lines at which its client ran, while the steps overlapped.

    Those of the module `adapter` count only if there are no others.
    """
    rows = [one for one in (race.failure.rows if race.failure else ()) if one.who]
    rows = [one for one in rows if one.file != adapter.__file__] or rows
    start = trace.meta.overlap.start if trace.meta.overlap else 0
    found: list[tuple[SourceLine, ...]] = [()] * start
    for label in trace.labels[start:]:
        own = [one for one in rows if derive(label).target in one.who] or rows
        lines = dict.fromkeys(SourceLine(relative(one.file), one.line) for one in own)
        found.append(tuple(lines)[-_MOST:])
    return tuple(found)


class _Watched:
    """An adapter whose sessions record the calls into `files` during each step."""

    def __init__(self, adapter: Adapter, files: set[str | None]) -> None:
        self.steps: list[dict[SourceLine, None]] = []
        self._adapter, self._files = adapter, files

    @property
    def control(self) -> Control:
        """See `Adapter`."""
        return self._adapter.control

    def start(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> Session:
        """See `Adapter`."""
        session = self._adapter.start(parameters, flaws)
        apply: Any = getattr(session, "apply", None)

        def watched(label: Label, before: Named, after: Named) -> Any:
            self.steps.append({})
            sys.setprofile(self._note)
            try:
                found = apply(label, before, after)
            finally:
                sys.setprofile(None)
            return self._awaited(found) if isinstance(found, Awaitable) else found

        with suppress(AttributeError):  # a session with slots cannot be patched
            session.apply = watched  # type: ignore[method-assign]
        return session

    async def _awaited(self, step: Awaitable[Any]) -> Any:
        sys.setprofile(self._note)
        try:
            return await step
        finally:
            sys.setprofile(None)

    def _note(self, frame: FrameType, event: str, _: Any) -> None:
        code, step = frame.f_code, self.steps[-1]
        named = not code.co_name.startswith(("<", "__")) and code.co_name != "apply"
        if event == "call" and named and code.co_filename in self._files and len(step) < _MOST:
            step[place_of(code)] = None
