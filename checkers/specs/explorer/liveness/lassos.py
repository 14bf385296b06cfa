"""Builds lassos: a shortest way to a fair component, and a short fair loop in it.

The loop goes to the nearest place that settles something it owes, until it owes nothing, and then
home. Detours that it can do without are removed. Under symmetry it may end in a renaming of its
first state, and is repeated until it closes.
"""

from __future__ import annotations

import ctypes
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from quorate.checkers.errors import InternalDisagreement

from ..compiled import CompiledCheck, TooNarrow
from ..control import NONE
from ..kernels.graph import fields as f
from ..threads.workers import Words
from .stored_graph import LivenessGraph, path_in, words_at

# Owed like an obligation, whose numbers begin with 1: a state in which the goal is false.
_UNMET = 0
_TIDIED = 200  # steps of the longest loop from which detours are removed


@dataclass
class _MergedEdge:
    """All steps between two states: the target, their obligations, and if a loop may use them."""

    target: int
    obligations: set[int] = field(default_factory=set)
    allowed: bool = False


@dataclass
class LivenessStateEdges:
    """The moves out of a state, its enabled obligations, and its cuts as (role, bound or None)."""

    busy: bool
    moves: dict[Words, _MergedEdge] = field(default_factory=dict)
    enabled: set[int] = field(default_factory=set)
    cuts: list[tuple[int, int | None]] = field(default_factory=list)


class LassoBuilder:
    """Runs for one case of a batch whose FAIR states are marked."""

    def __init__(
        self, graph: LivenessGraph, compiled: CompiledCheck, starts: dict[Words, Words], case: int
    ) -> None:
        """`starts` has an initial state for each canonical form of one."""
        self._graph = graph
        self._compiled = compiled
        self._starts = starts
        self._case = case
        self._known: dict[int, LivenessStateEdges] = {}

    def find_prefix(self, *, to_cut: bool) -> list[int]:
        """The numbers of a shortest run that waits in a FAIR state or at a cut; empty if none."""
        graph = self._graph
        words = [word for state in self._starts for word in state]
        given = (ctypes.c_uint64 * len(words))(*words)
        graph[f.TO_CUT] = int(to_cut)
        graph.begin(ranked=False)
        return self._path(graph.run("find_prefix", ctypes.addressof(given), len(self._starts)))

    def _path(self, position: int) -> list[int]:
        return [item >> 1 for item in path_in(self._graph[f.FRAMES], position)]

    def may_stay(self, number: int) -> bool:
        """True if staying in a FAIR state for ever refutes the case."""
        return not self.exits(number).busy and bool(self._graph.marks(number) & self._case)

    def lasso(self, prefix: list[int]) -> tuple[list[Words], int]:
        """The states of a lasso that begins with a way in, and the position of its loop."""
        states = [self._starts[self._graph.state(prefix[0])]]
        for number in prefix[1:]:
            moves = self._exits_of(states[-1]).moves
            states.append(next(state for state in moves if moves[state].target == number))
        loop = [] if self.may_stay(prefix[-1]) else self._loop(prefix[-1])
        rounds: dict[Words, int] = {}
        while states[-1] not in rounds:
            rounds[states[-1]] = len(states) - 1
            for move in loop:
                moves = self._exits_of(states[-1]).moves
                states.append(next(state for state in moves if moves[state] == move))
        start = rounds[states[-1]]
        while loop and start and states[start - 1] == states[-2]:  # the same run, told earlier
            states.pop()
            start -= 1
        return states, start

    # The loop

    def _loop(self, home: int) -> list[_MergedEdge]:
        graph = self._graph
        # Fair parts that reach each other are fair together, so this component is fair.
        graph[f.REGION] = f.FAIR
        graph.begin()
        graph.run("enclose", home, self._case)
        graph[f.REGION] = f.SETTLED
        graph.begin(ranked=False)
        loop: list[_MergedEdge] = []
        here = home
        while (owed := self._owed(home, loop)) or here != home:
            loop += self._leg(here, owed, NONE if owed else home)
            here = loop[-1].target
        while len(loop) <= _TIDIED and (shorter := self._shorter(home, loop)):
            loop = shorter
        return loop

    def _owed(self, home: int, walk: Sequence[_MergedEdge]) -> set[int]:
        """The obligations that a loop with these moves would neglect."""
        visited = {home, *(move.target for move in walk)}
        enabled = [self.exits(number).enabled for number in visited]
        owed = set.intersection(*enabled) | set(filter(self._graph.is_strong, set.union(*enabled)))
        if not any(self._graph.marks(number) & self._case for number in visited):
            owed.add(_UNMET)
        return owed.difference(*(move.obligations for move in walk))

    def _leg(self, start: int, owed: set[int], home: int) -> list[_MergedEdge]:
        graph = self._graph
        graph[f.STAMP] += 1
        graph[f.OWED_UNMET] = int(_UNMET in owed)
        graph[f.OWED_WEAK] = sum(
            not self._graph.is_strong(obligation) for obligation in owed - {_UNMET}
        )
        for obligation in map(graph.obligation, owed - {_UNMET}):
            obligation[f.OBLIGATION_STAMP] = graph[f.STAMP]
            obligation[f.OBLIGATION_LAST] = NONE
        leg = []
        for source, target in pairwise(self._path(graph.run("leg", start, home))):
            moves = self.exits(source).moves.values()
            fitting = (move for move in moves if move.allowed and move.target == target)
            leg.append(max(fitting, key=lambda move: len(move.obligations & owed)))
        if not leg:
            shown = self._compiled.unpack(graph.state(start))
            raise InternalDisagreement(f"a fair component has no fair loop through {shown}")
        return leg

    def _shorter(self, home: int, loop: list[_MergedEdge]) -> list[_MergedEdge] | None:
        """The loop with a part left out or replaced by one move, if it stays fair."""
        visits = [home, *(move.target for move in loop)]
        for start, number in enumerate(visits):
            self._graph.search.deadline.check()
            moves = self.exits(number).moves.values()
            bridges = {move.target: [move] for move in moves if move.allowed} | {number: []}
            for end in range(len(loop), start, -1):
                if visits[end] in bridges:
                    other = loop[:start] + bridges[visits[end]] + loop[end:]
                    if len(other) < len(loop) and not self._owed(home, other):
                        return other
        return None

    # Reading the kernels' data

    def exits(self, number: int) -> LivenessStateEdges:
        """The steps of a stored state."""
        if number not in self._known:
            self._known[number] = self._exits_of(self._graph.state(number))
        return self._known[number]

    def _exits_of(self, state: Words) -> LivenessStateEdges:
        graph = self._graph
        case = self._case
        packed = ctypes.c_uint64 * len(state)
        given = packed(*state)
        address = graph.call("listed", ctypes.addressof(given), NONE)
        if graph[f.TRAP] < 0:  # The search has only expanded a renaming of this state.
            raise TooNarrow
        head = words_at(address, f.LIST_EDGES)
        found = LivenessStateEdges(bool(head[f.LIST_BUSY] & case))
        size = f.ENTRY_KEY + graph[f.KEY_WORDS]
        for at, edge in enumerate(words_at(address + 8 * f.LIST_EDGES, head[f.LIST_COUNT])):
            place, number = words_at(graph[f.LOG] + 8 * (f.LOG_ENTRIES + size * at), f.ENTRY_KEY)
            role = words_at(graph[f.ROLES] + 8 * f.ROLE_WORDS * number, f.ROLE_WORDS)
            obligations = {edge >> f.OBLIGATION_SHIFT} - {0} if role[f.ROLE_CASES] & case else set()
            found.enabled |= obligations
            if place < 0:
                found.cuts += [(number, -1 - place)] if role[f.ROLE_CUTS] & case else []
                continue
            after = tuple(packed.from_address(graph[f.RAW] + 8 * len(state) * place))
            if edge & f.HALF != f.NOWHERE:
                move = found.moves.setdefault(after, _MergedEdge(edge & f.HALF))
                move.obligations |= obligations
                move.allowed |= not (edge & f.FAULT and graph[f.FAULT_FREE] & case)
            elif after != state:
                found.cuts.append((number, None))
        return found
