"""Lists the steps that a state forbids, each with the guard that does so."""

from __future__ import annotations

import linecache
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from types import FrameType
from typing import Any

from quorate.language.cpython.semantics import CPythonSemantics
from quorate.language.declare.declarations import require, within
from quorate.language.ir.nodes import Action, SourceSpan
from quorate.language.outline import inspector_of
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.traces.claims.disabled import FalseGuard, drawing_guards, false_guards, guard_of
from quorate.traces.formatting import show_briefly, step_text

from .navigator import StateNavigator

MOST = 24
"""Forbidden steps of one action that are explained."""


@dataclass(frozen=True)
class DisabledSteps:
    """Steps that are not enabled; no `guards` if it is a `choose` that has nothing to choose."""

    text: str
    guards: tuple[FalseGuard, ...]


def disabled_steps(
    navigator: StateNavigator, state: State
) -> Iterator[tuple[str, list[DisabledSteps], int]]:
    """Yield each action with some of its forbidden steps, and the number of the others."""
    enabled = {(one.label.action, one.label.parameters) for one in navigator.moves(state).values()}
    for action in navigator.ir.actions:
        every = _candidates(navigator, action, state)
        off = [label for label in every if (label.action, label.parameters) not in enabled]
        found = [
            DisabledSteps(step_text(one), _guards(navigator, action, one, state))
            for one in off[:MOST]
        ]
        if not every:
            found = [DisabledSteps(f"{action.name}(…)", _guards(navigator, action, None, state))]
        if found:
            yield action.name, found, max(0, len(off) - MOST)


def _candidates(navigator: StateNavigator, action: Action, state: State) -> list[Label]:
    if inspector := inspector_of(navigator.ir):
        return inspector.candidates(action.name, state)
    semantics: Any = navigator.semantics
    names = [parameter.name for parameter in action.parameters]
    rows = semantics.bindings(action.name, state)
    return [Label(action.name, action.kind, tuple(zip(names, row, strict=True))) for row in rows]


def _guards(
    navigator: StateNavigator, action: Action, label: Label | None, state: State
) -> tuple[FalseGuard, ...]:
    """The false guards of a step; without a label, those that leave the action no arguments."""
    semantics = navigator.semantics
    universe = navigator.instance.universe
    if label is None and (inspector := inspector_of(navigator.ir)):
        parts = inspector.false_guards(action.name, state, None)
        return tuple(guard_of(part, show_briefly) for part in parts)
    if not isinstance(semantics, CPythonSemantics):
        if label is None:
            return drawing_guards(action, navigator.ir, universe)
        return false_guards(action, label, state, navigator.ir, universe, show_briefly)
    if label is None:
        return _raised(lambda: semantics.bindings(action.name, state))
    return _raised(lambda: semantics.taken(state, label))


def _raised(work: Callable[[], object]) -> tuple[FalseGuard, ...]:
    """The lines whose guards stop some work under CPython."""
    found: dict[FalseGuard, None] = {}

    def watch(frame: FrameType, event: str, detail: Any) -> Any:
        if frame.f_code not in (require.__code__, within.__code__):
            return None
        if event == "exception" and (caller := frame.f_back):
            file = caller.f_code.co_filename
            line = caller.f_lineno
            beyond = (frame.f_locals["beyond"] or "more") if frame.f_code is within.__code__ else ""
            text = linecache.getline(file, line).strip()
            found[FalseGuard(text, SourceSpan(file, line, 1, line, 1), (), (), beyond)] = None
        return watch

    before = sys.gettrace()
    sys.settrace(watch)
    try:
        work()
    finally:
        sys.settrace(before)
    return tuple(found)
