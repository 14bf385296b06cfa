"""Finds the lines that nodes in Python run in the last event of a history."""

from __future__ import annotations

import inspect
import sys
import threading
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, closing
from traceback import walk_stack
from types import CodeType, FrameType
from typing import Any

from quorate.support.errors import UsageError

from ..user_errors import is_foreign
from .base import reported_state
from .events import ClusterSetup, NodeSystem, Reaction, RecordedEvent


def last_lines(
    system: NodeSystem, setup: ClusterSetup, history: Sequence[RecordedEvent]
) -> Mapping[CodeType, set[int]]:
    """Repeat a run, and return the user's lines of its last event, in the order of the calls.

    There are none if the run differs, or if it ends in a crash, for which no line is to blame.
    """
    if not system.is_traceable or history[-1].event.cut is not None:
        return {}
    tracer = _LineTracer()
    with closing(system), closing(system.open(setup)) as cluster, ExitStack() as undo:
        # The whole run is traced, since the last event may wake a function in the middle.
        for module in (sys, threading):
            undo.callback(module.settrace, module.gettrace())
            module.settrace(tracer.entered)
        for event, before, _ in history:
            tracer.lines.clear()
            try:
                now = cluster.handle(event)
            except UsageError:
                return {}
            if _outline(now) != _outline(before):
                return {}
        # Closing the cluster runs further lines.
        return {code: set(lines) for code, lines in tracer.lines.items()}


def _outline(reaction: Reaction) -> object:
    """The part of a reaction that later events rely on."""
    receivers = [outgoing.to for outgoing in reaction.sent]
    return receivers, reaction.points, reaction.work, bool(reaction.panic)


class _LineTracer:
    """Notes the `lines` of the user's functions, except while a node reports its state."""

    def __init__(self) -> None:
        self.lines: dict[CodeType, set[int]] = {}

    def entered(self, frame: FrameType, _event: str, _argument: object) -> Any:
        code = frame.f_code
        is_function = code.co_name.isidentifier() and code.co_flags & inspect.CO_OPTIMIZED
        if not (is_function and is_foreign(code.co_filename)):
            return None
        if any(outer.f_code is reported_state.__code__ for outer, _ in walk_stack(frame)):
            return None
        return self._note

    def _note(self, frame: FrameType, event: str, _argument: object) -> Any:
        if event == "line":
            self.lines.setdefault(frame.f_code, set()).add(frame.f_lineno)
        return self._note
