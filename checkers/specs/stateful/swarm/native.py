"""Gives the kernel of `--engine swarm` its tables, and reads its runs."""

from __future__ import annotations

import random
from array import array

from quorate.language.ir.walk import state_read

from ...explorer.kernels.swarm import fields as f
from ..stepper import WITNESSES, CompiledStepper
from ..walk import RandomWalk, RandomWalker
from .control import KernelControl, packed
from .phases import draw_paused, draw_phase
from .views import MOST_VARIABLES, Column, columns_of, draw_views, node_bits

_PHASES = 256
_LINKS = 1 << 21
_POINT_WORDS = 1 << 23
_ALL = (1 << 64) - 1


class NativeWalker(KernelControl):
    """The runs of `--engine swarm`."""

    def __init__(
        self, stepper: CompiledStepper, chance: random.Random, *, runs: int, depth: int
    ) -> None:
        native = stepper.native
        seed = chance.getrandbits(62)
        super().__init__("walk", native, stepper.abstract_specs, runs=runs, depth=depth, seed=seed)
        self._stepper = stepper
        self._chance = chance
        self._leaves: list[array[int]] = []
        self._places = {v.name: native.codec.layout.parts[v.name] for v in stepper.ir.variables}
        self._columns = [column for named in self._places.items() for column in columns_of(*named)]
        self._control[f.INITIAL_COUNT] = len(stepper.initial)
        self._fill(f.INITIAL, b"".join(map(self._bytes, stepper.initial)))
        self._fill(f.OWN_BITS, self._bytes(stepper.plain(-1)))
        self._fill(f.ARGUMENT_BITS, self._bytes(stepper.given(-1)))
        self._allocate_buffers()

    def _bytes(self, state: int) -> bytes:
        return state.to_bytes(8 * self._words, "little")

    def _allocate_buffers(self) -> None:
        specs = self._stepper.native, *self._stepper.abstract_specs
        for field in (f.STATE, f.NEXT, f.NOTES_SEEN):
            self._allocate(field, self._words)
        self._allocate(f.WEIGHTS, self[f.ACTION_COUNT])
        self._allocate(f.IMAGES, 2 * max(spec.words for spec in specs))
        self._allocate(f.DIGESTS, 1 + f.STEP_DIGEST)
        self._allocate(f.LINKS, _LINKS * f.LINK_SIZE)
        self._control[f.LINK_LIMIT] = _LINKS

    def tolerate_trap(self) -> None:
        """Go around the last trap from now on."""
        if self[f.TRAP]:
            self._memory[f.TOLERATED][self[f.TRAP]] = 1

    # Rounds

    def begin_round(self) -> None:
        """Forget the restart points, and draw other phases and views."""
        for field in (f.STEPS_LEFT, f.LINK_COUNT, f.LINKS_KEPT, f.CELL_COUNT):
            self._control[field] = 0
        self._allocate(f.POINTS_END, _POINT_WORDS + f.POINT_HEAD + self._words)
        self._control[f.POINTS_LIMIT] = self[f.POINTS_END] + 8 * _POINT_WORDS
        self._write_phases()
        columns = self._chance.sample(self._columns, min(len(self._columns), MOST_VARIABLES))
        self._write_variables(columns)
        self._write_views([column.variable for column in columns])

    def _write_phases(self) -> None:
        kinds = [action.kind for action in self._stepper.ir.actions]
        node_sets = node_bits(self._places.values())
        table = []
        for _ in range(_PHASES):
            phase = draw_phase(kinds, self._chance)
            table.append(packed([phase.run_length, phase.length, phase.held_back, *phase.weights]))
            table += map(self._bytes, draw_paused(node_sets, self._chance))
        self._fill(f.PHASES, b"".join(table))
        self._control[f.PHASE_COUNT] = _PHASES

    def _write_variables(self, columns: list[Column]) -> None:
        self._leaves.clear()
        table: list[int] = []
        for number, column in enumerate(columns):
            leaves = array("Q")
            for item in column.items:
                for count, leaf in enumerate(item, 1):
                    leaves.extend((*leaf, count == len(item)))
            self._leaves.append(leaves)
            address, words = leaves.buffer_info()
            place = self._places[column.variable]
            table += place.word, place.word + place.layout.size
            table.append(place.bits if place.layout.small else _ALL)
            table += address, address + 8 * words, 2 * number
        self._fill(f.VARIABLES, packed(table))
        self._control[f.VARIABLE_COUNT] = len(columns)

    def _write_views(self, names: list[str]) -> None:
        properties = self._stepper.ir.properties
        read = state_read(tuple(p.predicate for p in properties if p.kind not in WITNESSES))
        claimed = [number for number, name in enumerate(names) if name in read]
        views = draw_views(len(names), claimed, self._chance)
        self._allocate(f.VIEWS, f.VIEW_SIZE * len(views))
        for number, digests in enumerate(views):
            self._memory[f.VIEWS][f.VIEW_SIZE * number + f.VIEW_DIGESTS] = digests
        self._control[f.VIEW_COUNT] = len(views)

    # Runs

    def last_run(self, walker: RandomWalker) -> RandomWalk:
        """Take the steps of the current run again in Python, which judges them anew."""
        links = self._memory[f.LINKS]
        steps = []
        link = self[f.LAST_LINK]
        while link != f.NO_PARENT:
            link, action, index = links[f.LINK_SIZE * link : f.LINK_SIZE * (link + 1)]
            steps.append((action, index))
        _, start = steps.pop()
        walk = walker.begin(self._stepper.initial[start])
        for action, index in reversed(steps):
            if walk.finding is None:
                walker.take(walk, action, self._stepper.expand(walk.states[-1], action)[index])
        return walk

    def notes_seen(self) -> int:
        """A state with the notes of all branches that were taken."""
        return int.from_bytes(self._memory[f.NOTES_SEEN], "little")
