"""Traces of other tools: ITF of Apalache and Quint, and TLC's output or its `-dumpTrace json`.

Nothing is typed yet: `matching.py` finds the spec's states and steps in them.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from ..itf.document import document_of, is_index, object_at, parse_json, read_trace_text
from ..itf.untyped import QUINT_ACTION, QUINT_PICKS
from ..itf.values import Json, array_at, fail
from .tlc_output import counterexample_in

_IN_LOOP = "__InLoop"
"""One of the variables, all beginning with `__`, that Apalache adds for a temporal property."""


@dataclass(frozen=True)
class ImportedStep:
    """The action and arguments that a file records for the step to a state."""

    action: str = ""
    given: Mapping[str, Json] = field(default_factory=dict)


@dataclass(frozen=True)
class ForeignTrace:
    """A trace of another tool. `arrivals` is parallel to `states`.

    With `loop`, the last state is the one at that index again, unless the run ends on the way.
    """

    path: str
    tool: str
    states: tuple[Mapping[str, Json], ...]
    arrivals: tuple[ImportedStep, ...]
    loop: int | None = None


def read_foreign(path: Path) -> ForeignTrace:
    """Read a trace of another tool; raises TraceError."""
    text = read_trace_text(path)
    if printed := counterexample_in(text):
        return _of_tlc(printed, str(path))
    root = parse_json(text, str(path))
    if isinstance(root, dict) and "counterexample" in root:
        return _of_tlc(object_at(root["counterexample"], f"{path}: counterexample"), str(path))
    if isinstance(root, dict) and {"action", "state"} <= set(root):  # as earlier versions wrote it
        return _of_tlc(root, str(path))
    document = document_of(root, str(path))
    pairs = zip(document.states, document.state_meta, strict=True)
    arrivals = [_arrival(state, about) for state, about in pairs]
    own = [name for name in document.states[0] if name not in (QUINT_ACTION, QUINT_PICKS)]
    names = {name for name in own if not (_IN_LOOP in own and name.startswith("__"))}
    states = [{name: one for name, one in s.items() if name in names} for s in document.states]
    if document.loop is not None and states[-1] != states[document.loop]:
        states.append(states[document.loop])  # the step that closes the lasso is one, too
        arrivals.append(ImportedStep())
    loop = _apalache_loop(document.states) if document.loop is None else document.loop
    return ForeignTrace(str(path), document.origin, tuple(states), tuple(arrivals), loop)


def _apalache_loop(states: Sequence[Mapping[str, Json]]) -> int | None:
    """The index of the state from which the step sets Apalache's flag for the loop."""
    return next((at for at, after in enumerate(states[1:]) if after.get(_IN_LOOP) is True), None)


def _arrival(state: Mapping[str, Json], about: Mapping[str, Json]) -> ImportedStep:
    """Read the step from Quint's extra variables or from Quorate's state metadata."""
    action = state.get(QUINT_ACTION, about.get("action"))
    picks = state.get(QUINT_PICKS, about.get("parameters"))
    given = picks if isinstance(picks, dict) else {}
    picked = {name: _picked(one) for name, one in given.items()}
    return ImportedStep(action if isinstance(action, str) else "", picked)


def _picked(item: Json) -> Json:
    """A pick, which Quint writes as an option."""
    if isinstance(item, dict) and item.get("tag") == "Some" and "value" in item:
        return item["value"]
    return item


# --- TLC -----------------------------------------------------------------------------------------


def _of_tlc(graph: Mapping[str, Json], path: str) -> ForeignTrace:
    """States by number, and an edge for each step; one to an earlier state closes a lasso."""
    listed = array_at(graph.get("state"), f"{path}: state")
    states = dict(_numbered(one, f"{path}: state") for one in listed)
    numbers = sorted(states)
    if not numbers or numbers != list(range(1, len(numbers) + 1)):
        raise fail(f"{path}: state", "states with the numbers from 1 on", numbers)
    arrivals = {1: ImportedStep()}
    closing: tuple[int, ImportedStep] | None = None
    for edge in array_at(graph.get("action"), f"{path}: action"):
        if not isinstance(edge, list) or len(edge) != 3:
            raise fail(f"{path}: action", "[state, action, state]", edge)
        source, _ = _numbered(edge[0], f"{path}: action")
        target, _ = _numbered(edge[2], f"{path}: action")
        arrival = _edge(edge[1], f"{path}: action")
        if target > source:
            arrivals[target] = arrival
        else:
            closing = target, arrival
    made = [states[number] for number in numbers]
    how = [arrivals.get(number, ImportedStep()) for number in numbers]
    if closing is None:
        return ForeignTrace(path, "TLC", tuple(made), tuple(how))
    back, arrival = closing
    if back not in states:
        raise fail(f"{path}: action", "an edge between states that are there", back)
    return ForeignTrace(path, "TLC", (*made, states[back]), (*how, arrival), back - 1)


def _numbered(item: Json, where: str) -> tuple[int, Mapping[str, Json]]:
    if isinstance(item, list) and len(item) == 2 and is_index(item[0]):
        return item[0], object_at(item[1], where)
    raise fail(where, "[number, {variable: value, ...}]", item)


def _edge(item: Json, where: str) -> ImportedStep:
    about = object_at(item, where)
    context = about.get("context", {})
    return ImportedStep(str(about.get("name", "")), context if isinstance(context, dict) else {})
