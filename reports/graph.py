"""Lays out a picture of some states and the steps between them: a column for each distance."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import groupby, islice, pairwise, takewhile

from quorate.checkers.specs.stepping.navigator import NamedPath, StateNavigator, text_of
from quorate.language.values.core import State

WIDTH = 720
NEAR = 36
"""States after the current one, at most, in the picture of a graph that is not drawn whole."""
_RADIUS = 7
_ROW = 26
_LINE = 12
_LINES = 3  # of a label
_LETTER = 6.7  # pixels of a label
_BEFORE = 2  # steps of the path


@dataclass(frozen=True)
class StateGraphNode:
    """A state. `label` has the lines of the step that leads there, if there is room."""

    x: int
    y: int
    path: NamedPath
    label: list[str]
    marks: str
    violated: tuple[str, ...]


@dataclass(frozen=True)
class StateGraphLayout:
    """States, and steps as their outline in SVG, their name, and their marks."""

    dots: tuple[StateGraphNode, ...]
    lines: tuple[tuple[str, str, str], ...]
    height: int
    is_whole: bool
    width: int = WIDTH


def picture(
    navigator: StateNavigator, path: NamedPath, states: Sequence[State]
) -> StateGraphLayout:
    """The whole graph if it is small, else that around the last of the `states` on `path`."""
    paths = navigator.whole
    if paths is None or states[-1] not in paths:
        paths = _around(navigator, path, states)
    ordered = sorted(paths, key=lambda state: len(paths[state].steps))
    columns = [list(one) for _, one in groupby(ordered, key=lambda state: len(paths[state].steps))]
    gap = WIDTH / len(columns)
    labels = {state: _label(own, int(gap / _LETTER) - 1) for state, own in paths.items()}
    below = _LINE * max(map(len, labels.values()))
    height = (_ROW + below) * max(2, *map(len, columns))
    places = {
        state: (round(gap * (x + 0.5)), round(height * (y + 0.5) / len(column) - below / 2))
        for x, column in enumerate(columns)
        for y, state in enumerate(column)
    }
    dots = []
    for state, own in paths.items():
        marks = "here" if state == states[-1] else "walked" * (state in states)
        violated = tuple(navigator.violated([state]))
        dots.append(StateGraphNode(*places[state], own, labels[state], marks, violated))
    lines = _lines(navigator, places, states)
    return StateGraphLayout(tuple(dots), lines, height, paths is navigator.whole)


def _label(path: NamedPath, letters: int) -> list[str]:
    """The last step in lines, broken between words; only its action if the rest has no room."""
    step = text_of(path.steps[-1]) if path.steps else "start"
    for text in (step, step.partition("(")[0]):
        lines = [""]
        for word in re.split(r"(?<=[_( =])", text):
            if len((lines[-1] + word).rstrip()) > letters:
                lines.append("")
            lines[-1] += word
        if len(lines) <= _LINES and all(len(one.rstrip()) <= letters for one in lines):
            return lines
    return []


def _around(
    navigator: StateNavigator, path: NamedPath, states: Sequence[State]
) -> dict[State, NamedPath]:
    """The last states of a path, the other steps from the one before, and what lies ahead."""
    last = len(states) - 1
    paths = {states[at]: path.first(at) for at in range(max(0, last - _BEFORE), last + 1)}
    for at, depth, most in ((last, 2, NEAR), (last - 1, 1, NEAR // 3)):
        if at >= 0:
            reached = islice(navigator.reached({states[at]: path.first(at)}), most + 1)
            paths = dict(takewhile(lambda one: len(one[1].steps) <= at + depth, reached)) | paths  # noqa: B023
    return paths


def _lines(
    navigator: StateNavigator, places: Mapping[State, tuple[int, int]], states: Sequence[State]
) -> tuple[tuple[str, str, str], ...]:
    walked = set(pairwise(states))
    names = dict[tuple[State, State], list[str]]()
    for state in places:
        for name, step in navigator.moves(state).items():
            if isinstance(step.target, tuple) and step.target in places and step.target != state:
                names.setdefault((state, step.target), []).append(text_of(name))
    return tuple(
        (
            _outline(*places[source], *places[target]),
            ", ".join(each),
            "walked" if (source, target) in walked else "next" * (source == states[-1]),
        )
        for (source, target), each in names.items()
    )


def _outline(x1: int, y1: int, x2: int, y2: int) -> str:
    """A line that ends at the rim of a state. One that does not lead to the right is bent."""
    length = math.hypot(x2 - x1, y2 - y1)
    bend = 0 if x2 > x1 else 28
    x = (x1 + x2) / 2 + bend * (y2 - y1) / length
    y = (y1 + y2) / 2 - bend * (x2 - x1) / length
    short = (_RADIUS + 1) / math.hypot(x2 - x, y2 - y)
    return f"M{x1} {y1}Q{x:.0f} {y:.0f} {x2 - (x2 - x) * short:.0f} {y2 - (y2 - y) * short:.0f}"
