"""Gives the kernel of random runs its memory and its tables, and reads its runs."""

from __future__ import annotations

import ctypes
import mmap
import random
from array import array
from collections.abc import Iterable

from quorate.language.ir.nodes import PropertyKind
from quorate.language.ir.walk import state_read

from ...explorer.jit.codegen import FAST
from ...explorer.jit.kernel_code import kernels_of
from ...explorer.jit.native import NativeSpec
from ...explorer.kernels.swarm import fields as f
from ..stepper import WITNESSES, CompiledStepper
from ..walk import RandomWalk, RandomWalker
from .phases import draw_paused, draw_phase
from .views import MOST_VARIABLES, Column, columns_of, draw_views, node_bits

_PHASES = 256
_LINKS = 1 << 21
_POINT_WORDS = 1 << 23
_SUCCESSORS = 1 << 10
_ALL = (1 << 64) - 1
_LARGEST = (1 << 63) - 1


class NativeWalker:
    """Takes up to `runs` runs of up to `depth` steps. Index it with the numbers of `fields`."""

    def __init__(
        self, stepper: CompiledStepper, chance: random.Random, *, runs: int, depth: int
    ) -> None:
        self._stepper = stepper
        self._chance = chance
        self._kernel = kernels_of("swarm", FAST)["walk"]
        self._control = (ctypes.c_int64 * f.FIELDS)()
        self._memory: dict[int, memoryview] = {}
        self._leaves: list[array[int]] = []
        native = stepper.native
        self._words = native.words
        self._places = {v.name: native.codec.layout.parts[v.name] for v in stepper.ir.variables}
        self._columns = [column for named in self._places.items() for column in columns_of(*named)]
        self._control[f.WORDS] = native.words
        self._control[f.ACTION_COUNT] = len(stepper.ir.actions)
        self._control[f.INITIAL_COUNT] = len(stepper.initial)
        self._control[f.MAX_RUNS] = min(runs, _LARGEST)
        self._control[f.MAX_DEPTH] = min(depth, _LARGEST)
        self._control[f.RANDOM] = chance.getrandbits(62)
        self._fill(f.INITIAL, b"".join(map(self._bytes, stepper.initial)))
        self._fill(f.OWN_BITS, self._bytes(stepper.plain(-1)))
        self._fill(f.ARGUMENT_BITS, self._bytes(stepper.given(-1)))
        self._allocate_buffers()
        self.use(native)
        self.look_for_all_but(())

    def __getitem__(self, field: int) -> int:
        return int(self._control[field])

    def _bytes(self, state: int) -> bytes:
        return state.to_bytes(8 * self._words, "little")

    def _allocate(self, field: int, words: int) -> None:
        """Point a field at zeros. Only the pages that get used take memory."""
        memory = mmap.mmap(-1, 8 * max(words, 1), flags=mmap.MAP_PRIVATE)
        self._memory[field] = memoryview(memory).cast("q")
        self._control[field] = ctypes.addressof(ctypes.c_char.from_buffer(memory))

    def _fill(self, field: int, content: bytes) -> None:
        self._allocate(field, len(content) // 8)
        ctypes.memmove(self[field], content, len(content))

    def _allocate_buffers(self) -> None:
        specs = self._stepper.native, *self._stepper.abstract_specs
        for field in (f.STATE, f.NEXT, f.NOTES_SEEN):
            self._allocate(field, self._words)
        for field in (f.WEIGHTS, f.TAKEN):
            self._allocate(field, self[f.ACTION_COUNT])
        self._allocate(f.IMAGES, 2 * max(spec.words for spec in specs))
        self._allocate(f.COUNTERS, max(spec.counters for spec in specs))
        self._allocate(f.TOLERATED, 1 + len(self._stepper.native.traps))
        self._allocate(f.DIGESTS, 1 + f.STEP_DIGEST)
        self._allocate(f.LINKS, _LINKS * f.LINK_SIZE)
        self._control[f.LINK_LIMIT] = _LINKS
        self._reserve(_SUCCESSORS * self._words)

    def _reserve(self, words: int) -> None:
        self._allocate(f.SUCCESSORS, words)
        self._control[f.SUCCESSOR_WORDS] = words

    def use(self, native: NativeSpec) -> None:
        """Call this code of the spec from now on."""
        self._native = native
        addresses = native.addresses
        self._control[f.CONSTRAINT] = addresses.get("constraint", 0)
        self._control[f.PREDICATES] = addresses["some_predicates"]
        self._control[f.STEP_PREDICATES] = addresses["steps"]
        self._fill(f.ACTIONS, _packed(native.expand_by.values()))
        table: list[int] = []
        for number, spec in enumerate(self._stepper.abstract_specs):
            table += addresses[f"abstract_{number}"], spec.addresses["expand"], spec.words
        self._fill(f.REFINEMENTS, _packed([*table, 0]))

    def look_for_all_but(self, reached: Iterable[str]) -> None:
        """Stop at each violation, and at each witness that is not among these."""
        properties = self._stepper.ir.properties
        wanted = {claim.name for claim in properties}.difference(reached)
        invariants = {claim.name for claim in properties if claim.kind is PropertyKind.ALWAYS}
        self._control[f.USUAL] = _mask(self._native.predicate_names, invariants)
        self._control[f.WANTED] = _mask(self._native.predicate_names, wanted)
        self._control[f.WANTED_OF_STEPS] = _mask(self._native.step_names, wanted)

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
            table.append(_packed([phase.run_length, phase.length, phase.held_back, *phase.weights]))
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
        self._fill(f.VARIABLES, _packed(table))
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

    def walk(self, turns: int) -> int:
        """Take up to so many steps, and return the kernel's answer."""
        answer = self._kernel(ctypes.addressof(self._control), turns)
        if answer == f.NEEDS_BUFFER:
            self._reserve(8 * self[f.SUCCESSOR_WORDS])
        return answer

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

    def taken(self) -> list[int]:
        """The number of steps by each action."""
        return list(self._memory[f.TAKEN][: self[f.ACTION_COUNT]])

    def notes_seen(self) -> int:
        """A state with the notes of all branches that were taken."""
        return int.from_bytes(self._memory[f.NOTES_SEEN], "little")


def _packed(words: Iterable[int]) -> bytes:
    return array("Q", words).tobytes()


def _mask(names: Iterable[str], chosen: set[str]) -> int:
    return sum(1 << number for number, name in enumerate(names) if name in chosen)
