"""The part of a spec's graph that code reaches, if it makes choices by itself.

Its choice may depend on a history that the spec lacks: the spec has a set of jobs, and the code
takes the oldest. So the way to a state is one on which the code was seen to come there.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate.language.values.core import State
from quorate.language.values.labels import Label, call_of
from quorate.traces.spec_run import SpecRun


class Way(NamedTuple):
    """The moves by which code has come to a position. The least way is the best.

    It `is_unsure` if the adapter hides a choice, so that the code may be in another state.
    """

    is_unsure: bool
    length: int
    start: int
    moves: tuple[int, ...]


@dataclass
class Reach:
    """The `ways` to positions, and the moves that need not be `asked` for any more.

    It does not depend on the order of the walks, and so not on the number of workers.
    """

    ways: dict[int, Way] = field(default_factory=dict)
    asked: set[int] = field(default_factory=set)
    rounds: dict[int, tuple[int, ...]] = field(default_factory=dict)
    """For a move, all that the code has taken at once, with its background work."""

    def note(self, position: int, way: Way) -> None:
        """Note that the code has come to a position."""
        self.ways[position] = min(way, self.ways.get(position, way))

    def note_round(self, moves: tuple[int, ...]) -> None:
        """Note the moves that the code has taken in one step."""
        self.rounds[moves[0]] = min(moves, self.rounds.get(moves[0], moves))

    def add(self, other: Reach) -> None:
        """Merge what other walks have reached."""
        self.asked |= other.asked
        for position, way in other.ways.items():
            self.note(position, way)
        for moves in other.rounds.values():
            self.note_round(moves)


class CodeChoices:
    """All that the later stages know of the code's choices.

    `ways` has the edges to each state in which the code has surely been, the shortest first.
    `values` gives a state by its number, and `taken` are the steps on which the code has agreed.
    It begins in the `starts`. If it has background work, it takes each of the `rounds` at once.
    """

    def __init__(
        self,
        ways: dict[int, list[int]],
        values: Callable[[int], State],
        taken: Iterable[tuple[int, Label, int]],
        starts: Iterable[int],
        rounds: Iterable[SpecRun] = (),
    ) -> None:
        self.ways = ways
        self._starts = set(map(values, starts))
        self._rests = set(map(values, ways))
        self._rounds = {(x.states[0], call_of(x.labels[0]), x.states[1]): x for x in rounds}
        self._unsure: set[State] = set()
        self._outcomes: dict[tuple[State, object], set[State]] = {}
        for source, label, target in taken:
            self._outcomes.setdefault((values(source), call_of(label)), set()).add(values(target))
            if target not in ways:
                self._unsure.add(values(target))

    def begins_in(self, state: State) -> bool:
        """True for an initial state of the code."""
        return state in self._starts

    def rests_in(self, state: State) -> bool:
        """False for a state that the code has not been in, or has only passed by itself."""
        return state in self._rests

    def round_of(self, before: State, label: Label, after: State) -> SpecRun | None:
        """A step with the background work that has followed it, if the code was seen to take it."""
        return self._rounds.get((before, call_of(label), after))

    def is_unsure(self, state: State) -> bool:
        """True for a state that has fitted the code only together with others."""
        return state in self._unsure

    def may_take(self, before: State, label: Label, after: State) -> bool:
        """False if the code was seen to take a call, but never with this outcome."""
        return after in self._outcomes.get((before, call_of(label)), (after,))
