"""The memory through which Python talks to a kernel of random runs."""

from __future__ import annotations

import ctypes
from array import array
from collections.abc import Iterable, Sequence

from quorate.language.ir.nodes import PropertyKind
from quorate.support.system import private_memory

from ...explorer.jit.codegen import FAST
from ...explorer.jit.kernel_code import kernels_of
from ...explorer.jit.native import NativeSpec
from ...explorer.kernels.swarm import fields as f

_SUCCESSORS = 1 << 10
_LARGEST = (1 << 63) - 1


class KernelControl:
    """Takes up to `runs` runs of up to `depth` steps. Index it with the numbers of `fields`."""

    def __init__(
        self,
        kernel: str,
        native: NativeSpec,
        abstract_specs: Sequence[NativeSpec] = (),
        *,
        runs: int,
        depth: int,
        seed: int,
    ) -> None:
        self._native: NativeSpec | None = None
        self._kernel = kernels_of("swarm", FAST)[kernel]
        self._control = (ctypes.c_int64 * f.FIELDS)()
        self._memory: dict[int, memoryview] = {}
        self._abstract_specs = abstract_specs
        self._words = native.words
        self._control[f.WORDS] = native.words
        self._control[f.ACTION_COUNT] = len(native.spec.actions)
        self._control[f.MAX_RUNS] = min(runs, _LARGEST)
        self._control[f.MAX_DEPTH] = min(depth, _LARGEST)
        self._control[f.RANDOM] = seed
        specs = native, *abstract_specs
        self._allocate(f.TAKEN, self[f.ACTION_COUNT])
        self._allocate(f.COUNTERS, max(spec.counters for spec in specs))
        self._allocate(f.TOLERATED, 1 + len(native.traps))
        self._reserve(_SUCCESSORS * native.words)
        self.use(native)
        self.look_for_all_but(())

    def __getitem__(self, field: int) -> int:
        return int(self._control[field])

    def _allocate(self, field: int, words: int) -> None:
        """Point a field at zeros. Only the pages that get used take memory."""
        memory = private_memory(8 * max(words, 1))
        self._memory[field] = memoryview(memory).cast("q")
        self._control[field] = ctypes.addressof(ctypes.c_char.from_buffer(memory))

    def _fill(self, field: int, content: bytes) -> None:
        self._allocate(field, len(content) // 8)
        ctypes.memmove(self[field], content, len(content))

    def _reserve(self, words: int) -> None:
        self._allocate(f.SUCCESSORS, words)
        self._control[f.SUCCESSOR_WORDS] = words

    def use(self, native: NativeSpec) -> None:
        """Call this code of the spec from now on."""
        if native is self._native:
            return
        self._native = native
        addresses = native.addresses
        self._control[f.CONSTRAINT] = addresses.get("constraint", 0)
        self._control[f.PREDICATES] = addresses["some_predicates"]
        self._control[f.STEP_PREDICATES] = addresses["steps"]
        self._fill(f.ACTIONS, packed(native.expand_by.values()))
        table: list[int] = []
        for number, spec in enumerate(self._abstract_specs):
            table += addresses[f"abstract_{number}"], spec.addresses["expand"], spec.words
        self._fill(f.REFINEMENTS, packed([*table, 0]))

    def look_for_all_but(self, reached: Iterable[str]) -> None:
        """Stop at each violation, and at each witness that is not among these."""
        assert self._native is not None
        properties = self._native.spec.properties
        wanted = {claim.name for claim in properties}.difference(reached)
        invariants = {claim.name for claim in properties if claim.kind is PropertyKind.ALWAYS}
        self._control[f.USUAL] = _mask(self._native.predicate_names, invariants)
        self._control[f.WANTED] = _mask(self._native.predicate_names, wanted)
        self._control[f.WANTED_OF_STEPS] = _mask(self._native.step_names, wanted)

    def walk(self, turns: int) -> int:
        """Take up to so many steps, and return the kernel's answer."""
        answer = self._kernel(ctypes.addressof(self._control), turns)
        if answer == f.NEEDS_BUFFER:
            self._reserve(8 * self[f.SUCCESSOR_WORDS])
        return answer

    def taken(self) -> list[int]:
        """The number of steps by each action."""
        return list(self._memory[f.TAKEN][: self[f.ACTION_COUNT]])


def packed(words: Iterable[int]) -> bytes:
    """Some words as a kernel reads them."""
    return array("Q", words).tobytes()


def _mask(names: Iterable[str], chosen: set[str]) -> int:
    return sum(1 << number for number, name in enumerate(names) if name in chosen)
