"""Plans a small set of runs that covers the wanted moves.

A position must be entered as often as it is left. Each missing entry repeats the shortest path to
it; these demands are propagated up a shortest-path tree, deepest first. The balanced graph splits
into runs and cycles, and cycles are spliced into runs. `least_steps` gives a lower bound.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np

from ...specs.explorer.bfs.expansion import Numbers
from .moves import CoverageGraph, Mask, out_of

_LONG = 100  # moves of a run, at most, unless the way to its first new one is long
_MANY = 500_000  # steps that are not planned before the first is driven


@dataclass(frozen=True)
class ShortestPathTree:
    """A shortest-path tree. `came` is the last move to each position, or -1; `levels` groups the
    positions by distance.
    """

    moves: CoverageGraph
    came: Numbers
    levels: tuple[Numbers, ...]

    @classmethod
    def of(cls, moves: CoverageGraph, usable: Mask, starts: Numbers) -> ShortestPathTree:
        """Build the tree over the usable moves."""
        came = np.full(moves.positions, -1)
        seen = np.zeros(moves.positions, bool)
        seen[starts] = True
        levels = [starts]
        while len(levels[-1]):
            out = out_of(moves.first, levels[-1])
            out = out[usable[out]]
            out = out[~seen[moves.target[out]]]
            reached, places = np.unique(moves.target[out], return_index=True)
            came[reached] = out[places]
            seen[reached] = True
            levels.append(reached)
        return cls(moves, came, tuple(levels[:-1]))

    @classmethod
    def over_all(cls, moves: CoverageGraph) -> ShortestPathTree:
        """Build the tree over all moves, from the initial positions."""
        return cls.of(moves, np.ones(moves.number, bool), moves.initial)

    def reached(self) -> Mask:
        """Return the mask of reachable positions."""
        found = np.zeros(self.moves.positions, bool)
        found[np.concatenate([np.zeros(0, np.int64), *self.levels])] = True
        return found

    def path(self, position: int) -> list[int]:
        """Return the moves of the path to a position."""
        path = []
        while (move := int(self.came[position])) >= 0:
            path.append(move)
            position = int(self.moves.source[move])
        return path[::-1]


def plan_walks(tree: ShortestPathTree, wanted: Mask) -> Iterator[list[int]]:
    """Yield runs, as lists of moves, that cover the wanted moves, connected by tree moves.

    The tree must reach all wanted moves from the initial positions. Runs are generated lazily,
    since a time limit may stop the caller early.
    """
    moves = tree.moves
    times = wanted.astype(np.int64)
    lacking = _lacking(moves, times)
    for level in tree.levels[:0:-1]:
        short = level[lacking[level] > 0]
        entering = tree.came[short]
        times[entering] += lacking[short]
        np.add.at(lacking, moves.source[entering], lacking[short])
        lacking[short] = 0
    starts = [(int(p), int(lacking[p])) for p in moves.initial if lacking[p] > 0]
    for run in _CoveringWalkBuilder(moves, times, tree).runs(starts):
        yield from _parts(tree, run)


def _parts(tree: ShortestPathTree, run: list[int]) -> Iterator[list[int]]:
    """Split a long run; each part starts with the path to the end of the previous one.

    Short runs can be distributed and lose less when a session fails. A part is longer than the path
    to it, so most steps are new.
    """
    start = 0
    path = list[int]()
    while start < len(run):
        end = start + max(_LONG, 2 * len(path))
        yield path + run[start:end]
        if end < len(run):
            path = tree.path(int(tree.moves.source[run[end]]))
        start = end


def least_steps(moves: CoverageGraph) -> int:
    """Return a lower bound on the steps needed to cover all moves.

    Each move is a step. A position that is left more often than it is entered has to be entered
    again, by a way that begins where a run can: at the start, or where more moves end than begin.
    """
    every = np.ones(moves.number, bool)
    lacking = _lacking(moves, every.astype(np.int64))
    starts = np.union1d(moves.initial, np.flatnonzero(lacking < 0))
    levels = ShortestPathTree.of(moves, every, starts).levels
    again = sum(int(np.maximum(lacking[level], 0).sum()) * far for far, level in enumerate(levels))
    return moves.number + again


def _lacking(moves: CoverageGraph, times: Numbers) -> Numbers:
    """Return out-degree minus in-degree for each position."""
    left = np.bincount(moves.source, times, moves.positions)
    entered = np.bincount(moves.target, times, moves.positions)
    return (left - entered).astype(np.int64)


class _CoveringWalkBuilder:
    """Assembles runs from a multiset of moves."""

    def __init__(self, moves: CoverageGraph, times: Numbers, tree: ShortestPathTree) -> None:
        self._tree = tree
        self._sources = np.unique(moves.source[times > 0])
        self._at_once = times.sum() <= _MANY
        # Single elements are read faster from views than from arrays.
        self._target = moves.target.data
        self._left = times.data
        self._next = moves.first[:-1].copy().data
        self._end = moves.first[1:].data

    def runs(self, starts: list[tuple[int, int]]) -> Iterator[list[int]]:
        """Yield the open runs, with cycles spliced in where that is easy, then the other cycles."""
        open_ones = ((start, self._trail(start)) for start, count in starts for _ in range(count))
        if self._at_once:
            for start, run in list(open_ones):
                yield self._with_circles(start, run)
        yield from (run for _, run in open_ones)
        for position in self._sources.tolist():
            if self._more(position):
                yield self._tree.path(position) + self._with_circles(position, [])

    def _more(self, position: int) -> bool:
        """Advance to the next unused move out of a position; return False if there is none."""
        move = self._next[position]
        end = self._end[position]
        while move < end and not self._left[move]:
            move += 1
        self._next[position] = move
        return bool(move < end)

    def _trail(self, position: int) -> list[int]:
        trail = []
        while self._more(position):
            move = self._next[position]
            self._left[move] -= 1
            trail.append(move)
            position = self._target[move]
        return trail

    def _with_circles(self, start: int, run: list[int]) -> list[int]:
        """Splice the remaining cycles into a run that passes them."""
        done: list[int] = []
        ahead = [-1, *run][::-1]  # moves still to be made; the first only stands for the start
        while ahead:
            move = ahead.pop()
            if move >= 0:
                done.append(move)
            position = start if move < 0 else self._target[move]
            ahead += self._trail(position)[::-1]
        return done
