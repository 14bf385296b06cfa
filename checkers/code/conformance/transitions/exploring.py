"""Explores the part of a graph that code reaches by its own choices.

No walk can be planned far ahead, since the code decides where it leads. So each walk of a round
goes to a move for which the code has not been asked, and then takes such moves while it finds any.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from random import Random
from typing import cast

from quorate.harness.lockstep.steps import BreakOff, ProposedStep
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition
from quorate.traces.spec_run import SpecRun

from ..graph import SpecGraph
from ..plan.states import spread
from ..reach import Reach, Way
from ..runner.following import CodeFollower
from .driving import CodeWalkDriver, PlannedWalk

_LONG = 100  # moves with which a walk goes on
_WALKS = 16  # of a round, at least. Those of one round may repeat each other.
_SHARE = 16  # One in so many open moves begins a walk in a round.


def open_moves(spec: SpecGraph, reach: Reach) -> list[int]:
    """The moves out of the reached positions that are still to be asked for, the nearest first."""
    positions = sorted(reach.ways, key=reach.ways.__getitem__)
    return [move for at in positions for move in spec.moves_from(at) if move not in reach.asked]


def onward_walks(spec: SpecGraph, reach: Reach, seed: int) -> list[PlannedWalk]:
    """The walks of the next round. They take the actions in turn, and count as asked at once."""
    moves = open_moves(spec, reach)
    actions = spec.graph.action[spec.moves.edge[moves]].tolist()
    chosen = spread(zip(actions, moves, strict=True), Random(seed))
    walks = []
    for move in chosen[: max(_WALKS, len(moves) // _SHARE)]:
        reach.asked.add(move)
        way = reach.ways[spec.moves.source.item(move)]
        walks.append(PlannedWalk(way.start, (*way.moves, move), is_repeat=True, goes_on=True))
    return walks


@dataclass(kw_only=True)
class ExploringDriver(CodeWalkDriver):
    """Asks for the calls of walks, and notes where the code goes. Earlier rounds are `known`."""

    follower: CodeFollower
    known: Reach

    def __post_init__(self) -> None:
        """Nothing is under way."""
        super().__post_init__()
        self._run = SpecRun(())
        self._walk = PlannedWalk(0, ())
        self._asked: set[int] = set()

    def _agrees(self, walk: PlannedWalk, seed: int) -> bool:
        run = self.spec.run_of(walk.start, walk.moves)
        with self.runner.uncounted():
            steps = self.follower.along(run)
            stops = self.follower.take(run.states[0], steps, seed=seed, waits=walk.waits)
        return self.runner.given_up or not stops

    def _drive(self, walk: PlannedWalk) -> None:
        self._asked = set()
        self._under_way = walk, 0, None
        start = self.spec.values(self.spec.state_after(walk.start, (), 0))
        stops = self.follower.take(start, self._followed(walk), waits=walk.waits)
        self.done.reach.asked |= self._asked
        if stops and (taken := self._taken_walk()):
            self._under_way = replace(taken, waits=walk.waits), max(len(taken.moves) - 1, 0), None
        for stop in stops:
            self.note(*stop)
        for length in walk.tries if not stops and self._walk.moves == tuple(walk.moves) else ():
            self._try_others(walk, length, None)

    def _followed(self, walk: PlannedWalk) -> Iterator[ProposedStep]:
        follower = self.follower
        if not self._arrive():
            yield BreakOff()
            return
        spec = self.spec
        for at, wanted in enumerate(self._wanted(walk)):
            before = spec.values(spec.moves.state.item(spec.moves.source.item(wanted)))
            if at < len(walk.moves) and follower.has_passed(spec.label(wanted), before):
                continue
            step = follower.like(spec.label(wanted), spec.target_of(wanted))
            if step is None or (move := self._move_of(step)) is None:
                continue
            earlier = self._walk
            self._asked.add(move)
            self._under_way = (
                replace(earlier, moves=(*earlier.moves, move)),
                len(earlier.moves),
                None,
            )
            has_ended = not (yield from follower.taken(step, is_torn=not self.done.covered[move]))
            has_ended = has_ended or not self._arrive(len(earlier.moves), step.label)
            if not has_ended and self._walk.moves[len(earlier.moves) :] != (move,):
                self._asked.update(self._alike(move))  # The adapter does not steer this call.
            # A round that changes nothing leaves no move, so a later walk could not repeat it.
            if has_ended or self._walk == earlier:
                yield BreakOff()
                return

    def _wanted(self, walk: PlannedWalk) -> Iterator[int]:
        yield from walk.moves
        chance = Random(hash(tuple(walk.moves)))
        for _ in range(_LONG if walk.goes_on else 0):
            moves = self.spec.moves_from(self._position)
            if not (
                left := [x for x in moves if x not in self.known.asked and x not in self._asked]
            ):
                return
            yield chance.choice(left)

    def _alike(self, move: int) -> Iterator[int]:
        """The moves for which the code gets the same call as for one."""
        spec = self.spec
        asked = spec.label(move)
        is_background = asked.action in self.follower.judge.background
        for other in spec.moves_from(spec.moves.source.item(move)):
            label = spec.label(other)
            is_alike = is_background and self.runner.session.are_alike(asked, label)
            if is_alike or self.follower.judge.arguments.are_alike(label, asked):
                yield other

    @property
    def _position(self) -> int:
        return self.spec.position_after(self._walk.start, self._walk.moves, len(self._walk.moves))

    def _move_of(self, step: Transition) -> int | None:
        return self.spec.move_to(self._position, step.label, cast(State, step.target))

    def _taken_walk(self) -> PlannedWalk | None:
        """The follower's run as a walk, unless the graph lacks it. It mostly extends the last."""
        run = self.follower.run
        known = len(self._run.labels)
        if run.until(known) != self._run:
            self._walk = PlannedWalk(self.spec.start_of(run.states[0]), ())
            known = 0
        self._run = run.until(known)
        for label, after in zip(run.labels[known:], run.states[known + 1 :], strict=True):
            if (move := self._move_of(Transition(label, after))) is None:
                return None
            self._walk = PlannedWalk(self._walk.start, (*self._walk.moves, move))
            self._run = run.until(len(self._walk.moves))
        return self._walk

    def _arrive(self, known: int = 0, asked: Label | None = None) -> bool:
        """Note the moves after so many `known` ones. False if the graph does not have them."""
        if (walk := self._taken_walk()) is None:
            return False
        length = len(walk.moves)
        way = Way(not self.follower.is_sure, length, walk.start, tuple(walk.moves))
        self.done.reach.note(self._position, way)
        self.done.covered[list(walk.moves[known:])] = True
        if taken := tuple(walk.moves[known:]):
            background = self.follower.judge.background
            if background and not way.is_unsure:
                self.done.reach.note_round(taken)
            first = self.spec.label(taken[0])
            if asked and (first.action in background) == (asked.action in background):
                self._asked.add(taken[0])
                self._note_agreed(walk, known + 1, self.runner.session, is_sure=not way.is_unsure)
        self._note_timers(walk, length, self.runner.session)
        return True
