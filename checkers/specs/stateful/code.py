"""Calls of a compiled spec from Python. A packed state is one int here, its words in order."""

from __future__ import annotations

import ctypes
from collections.abc import Callable

from ..explorer.jit.native import NativeSpec

_WORD = 8
_CAPACITY = 1 << 10
"""The initial capacity of the successor buffer."""


class CompiledCodeTrapped(Exception):
    """Compiled code trapped, in an action (`of_step`) or in a property, constraint or mapping."""

    def __init__(self, of_step: bool = False, number: int = 0) -> None:
        super().__init__()
        self.number = number
        self.of_step = of_step


class CompiledSpecCaller:
    """Calls the functions of one compiled spec. Not thread-safe.

    Every method raises CompiledCodeTrapped on a trap.
    """

    def __init__(self, native: NativeSpec) -> None:
        self.native = native
        self.size = _WORD * native.words
        self._buffers = [ctypes.create_string_buffer(self.size) for _ in range(2)]
        self._addresses = [ctypes.addressof(one) for one in self._buffers]
        self._loaded = [0, 0]
        self._last = 0
        self._trap = ctypes.c_int64()
        self._coverage = ctypes.create_string_buffer(_WORD * native.counters)
        self._counts = memoryview(self._coverage).cast("B").cast("q")[: len(native.spec.actions)]
        self._zeros = self._coverage.raw
        # ctypes converts an address faster than a buffer.
        self._trap_at, self._coverage_at = map(ctypes.addressof, (self._trap, self._coverage))
        self._functions = {
            name: ctypes.CFUNCTYPE(ctypes.c_int64, *[ctypes.c_void_p] * _ARGUMENTS[kind])(address)
            for name, address in native.addresses.items()
            if (kind := name.rstrip("0123456789")) in _ARGUMENTS
        }
        self._reserve(_CAPACITY)

    def _reserve(self, count: int) -> None:
        self._capacity = count
        self._out = ctypes.create_string_buffer(self.size * count)
        self._out_at = ctypes.addressof(self._out)
        self._written = memoryview(self._out)

    def _load(self, state: int) -> int:
        """Return the address of a state. The two most recently used states stay in memory."""
        slot = self._last
        if self._loaded[slot] is not state:
            slot = self._last = 1 - slot
            if self._loaded[slot] is not state:
                self._loaded[slot] = state
                self._buffers[slot].raw = state.to_bytes(self.size, "little")
        return self._addresses[slot]

    def initial(self) -> list[int]:
        """Return the initial states."""
        function = self._functions["initial"]
        while (count := function(self._out_at, self._capacity, self._trap_at)) == -1:
            self._reserve(8 * self._capacity)
        if self._trap.value:
            raise self._trapped()
        return [self._read(index) for index in range(count)]

    def expand(self, state: int, name: str = "expand") -> list[int]:
        """Return the successors that the named function computes; by default, all."""
        return list(map(self._read, range(self._expand(state, name))))

    def sample(self, state: int, random: Callable[[], float]) -> tuple[int, int] | None:
        """Draw a successor uniformly. Return its action's number and the state, or None."""
        count = self._expand(state, "expand")
        if not count:
            return None
        index = rest = int(random() * count)
        for action, successors in enumerate(self._counts):  # they are written action by action
            if rest < successors:
                return action, self._read(index)
            rest -= successors
        raise AssertionError("every successor is counted for an action")

    def _expand(self, state: int, name: str) -> int:
        function = self._functions[name]
        at = self._load(state)
        while True:
            self._coverage.raw = self._zeros
            count: int = function(
                at, self._out_at, self._capacity, self._coverage_at, self._trap_at
            )
            if self._trap.value:
                raise self._trapped(of_step=True)
            if count >= 0:
                return count
            self._reserve(8 * self._capacity)

    def _read(self, index: int) -> int:
        start = index * self.size
        return int.from_bytes(self._written[start : start + self.size], "little")

    def judged(self, name: str, state: int, after: int | None = None) -> int:
        """Return the bits of `predicates` or `constraint` for a state, or of `steps` for a step."""
        if after is None:
            bits: int = self._functions[name](self._load(state), self._trap_at)
        else:
            bits = self._functions[name](self._load(state), self._load(after), self._trap_at)
        if self._trap.value:
            raise self._trapped()
        return bits

    def abstract(self, name: str, state: int, size: int) -> int:
        """Map a state to a state of an abstract spec, which has `size` bytes."""
        self._functions[name](self._load(state), self._out_at, self._trap_at)
        if self._trap.value:
            raise self._trapped()
        return int.from_bytes(self._written[:size], "little")

    def _trapped(self, of_step: bool = False) -> CompiledCodeTrapped:
        trapped = CompiledCodeTrapped(of_step, self._trap.value)
        self._trap.value = 0
        return trapped


_ARGUMENTS = {
    "expand": 5,
    "expand_by_": 5,
    "initial": 3,
    "predicates": 2,
    "steps": 3,
    "constraint": 2,
    "abstract_": 3,
}
"""The number of arguments of each native function used here."""
