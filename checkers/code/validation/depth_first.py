"""Looks for one run, a state at a time, where too many states are possible to keep them abreast.

The search backtracks, and remembers dead ends. It also skips states that equal a dead end up to a
renaming that the rest of the log cannot observe (`renaming.py`). A log without node names is
therefore checked as fast as one with them.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from dataclasses import dataclass, field

from quorate.language.values.core import Node, State

from .log import LogEvent
from .moves import LogStepper
from .order import Cut
from .renaming import Blocks, NodeSymmetry, common, wider, without


@dataclass
class _SearchFrame:
    """A state on the way, and what may come next.

    `blocks`: the log cannot go on from here, and not from what these renamings make of the state,
    as far as ways have been tried. `last`: the same of where the last step led to.
    """

    cut: Cut
    state: State
    count: int
    blocks: Blocks
    last: Blocks = frozenset()
    successors: Iterator[tuple[Cut, State]] = field(default_factory=lambda: iter(()))


class DepthFirstLogSearch:
    """One search from the states that are possible at a cut.

    Once it has ended, `states` are those found at `cut`, behind `count` events: as far as any way
    leads. Of states that differ in names only, not all are among them.
    """

    def __init__(self, search: LogStepper, renaming: NodeSymmetry) -> None:
        self.search = search
        self.renaming = renaming
        self.cut = search.trail[0].cut
        self.count = search.trail[0].count
        self.states: dict[State, None] = dict.fromkeys(search.trail[0].states)
        self._dead: dict[Cut, dict[Blocks, set[Hashable]]] = {}
        self._next: dict[Cut, tuple[tuple[tuple[LogEvent, Cut], ...], frozenset[Node]]] = {}

    def run(self) -> bool:
        """True if some run reaches the end of the log. Raises LimitReached."""
        begin = self.cut, self.count
        return any(self._from(self._place(begin[0], s, begin[1])) for s in tuple(self.states))

    def _from(self, place: _SearchFrame) -> bool:
        path = [place]
        while path:
            self.search.watch()
            here = path[-1]
            step = next(here.successors, None)
            if step is None:
                path.pop()
                blocks = here.blocks
                forms = self._dead.setdefault(here.cut, {}).setdefault(blocks, set())
                forms.add(self.renaming.form(here.state, blocks))
                if path:
                    self._learn(path[-1], here.state, blocks)
                continue
            cut, state = step
            known = self._known(cut, state)
            if known is not None:
                self._learn(here, state, known)
                continue
            path.append(self._place(cut, state, here.count + 1))
            if here.count + 1 == len(self.search.runs.events):
                return True
        return False

    def _place(self, cut: Cut, state: State, count: int) -> _SearchFrame:
        if count > self.count:
            self.cut = cut
            self.count = count
            self.states = {}
            self.search.effort = 0
        if cut == self.cut:
            self.states[state] = None
        place = _SearchFrame(cut, state, count, self.renaming.all)
        place.successors = self._successors(place)
        return place

    def _known(self, cut: Cut, state: State) -> Blocks | None:
        """The renamings under which a state is a known dead end, or None if it is not one."""
        for blocks, forms in self._dead.get(cut, {}).items():
            if self.renaming.form(state, blocks) in forms:
                return blocks
        return None

    def _learn(self, place: _SearchFrame, state: State, blocks: Blocks) -> None:
        """A step led to a state from which the log cannot go on, however these blocks rename it."""
        if place.blocks or place.last:
            if blocks != self.renaming.all:
                blocks = wider(blocks, self.renaming.alike(state))
            place.blocks = common(place.blocks, blocks)
            place.last = common(place.last, blocks)

    def _successors(self, place: _SearchFrame) -> Iterator[tuple[Cut, State]]:
        """The successors under the next event, first those that need no unlogged step."""
        search = self.search
        if place.cut not in self._next:
            near = tuple(search.near(place.cut))
            self._next[place.cut] = near, self.renaming.named(tuple(event for event, _ in near))
        events, named = self._next[place.cut]
        place.blocks = without(place.blocks, named)
        for event, cut in events:
            for state in self._after(place, event, (place.state,)):
                yield cut, state
        if search.unlogged:
            _, *reached = search.closure((place.state,), search.unlogged)
            for event, cut in events:
                for state in self._after(place, event, tuple(reached)):
                    yield cut, state

    def _after(
        self, place: _SearchFrame, event: LogEvent, states: tuple[State, ...]
    ) -> Iterator[State]:
        """The states that an event may lead to; where it changes nothing comes last."""
        if event.before:
            states = self.search.closure(states, event.before)
        stays = False
        for state in states:
            if event.shows(state):
                yield state
            for target in self._steps(place, event, state):
                if target == state == place.state:
                    stays = True
                else:
                    yield target
        if stays:
            yield place.state

    def _steps(self, place: _SearchFrame, event: LogEvent, state: State) -> Iterator[State]:
        """The targets of the steps that an event may be, but for those that renaming rules out.

        Where one step has led nowhere, so do those that differ from it only in the names of nodes
        which neither this state nor the rest of the log tells apart.
        """
        for candidate in event.candidates:
            shapes: dict[Blocks, set[Hashable]] = {}
            for binding in self.search.bindings(state, candidate):
                if any(self.renaming.shape(binding, b) in known for b, known in shapes.items()):
                    continue
                place.last = self.renaming.all
                targets = False
                for target in self.search.targets(event, state, candidate, binding):
                    targets = True
                    yield target
                if targets and place.last and not candidate.is_whole:
                    blocks = common(place.last, self.renaming.alike(state))
                    shapes.setdefault(blocks, set()).add(self.renaming.shape(binding, blocks))
