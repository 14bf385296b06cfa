"""Single calls of compiled code from Python. `jit/native.py` lists the functions."""

from __future__ import annotations

import ctypes
from typing import TYPE_CHECKING

from .threads.workers import EXPAND, Words, packed, unpacked

if TYPE_CHECKING:
    from .jit.native import NativeSpec

_CAPACITY = 64  # successors for which there is room at first


def call(function: int, *arguments: object) -> int:
    """Call the function at an address with states, bytes, buffers and numbers."""
    prototype = ctypes.CFUNCTYPE(ctypes.c_int64, *[ctypes.c_void_p] * len(arguments))
    given = (packed([one]) if isinstance(one, tuple) else one for one in arguments)
    return int(prototype(function)(*given))


def call_with_trap(function: int, *arguments: object) -> tuple[int, int]:
    """The result of a function whose last parameter is left out, and its trap site or 0."""
    trap = ctypes.c_int64(0)
    return call(function, *arguments, ctypes.byref(trap)), trap.value


def canonical_form(function: int, state: Words) -> Words:
    """The representative of a packed state. Without a function, that is the state itself."""
    if not function:
        return state
    form = (ctypes.c_uint64 * len(state))()
    call(function, state, form)
    return tuple(form)


class CountingExpander:
    """Takes the steps out of one state. Unlike `StateExpander` it needs no NumPy, which takes
    longer to import than a small check to run.
    """

    def __init__(self, native: NativeSpec, function: int = 0) -> None:
        """`function` expands only some actions."""
        self._call = EXPAND(function or native.addresses["expand"])
        self._words = native.words
        self._limit = _CAPACITY
        self._out = (ctypes.c_uint64 * (self._limit * self._words))()
        self._given = (ctypes.c_char * (8 * self._words))()
        self._counts = (ctypes.c_int64 * native.counters)()
        self._trap = ctypes.c_int64()
        self._found = 0

    def counts(self, state: bytes) -> ctypes.Array[ctypes.c_int64]:
        """Expand a packed state, and return its counters. The next call overwrites them."""
        self._given.raw = state
        at = ctypes.addressof
        while True:
            ctypes.memset(self._counts, 0, ctypes.sizeof(self._counts))
            self._trap.value = 0
            given = at(self._given), at(self._out), self._limit, at(self._counts), at(self._trap)
            self._found = self._call(*given)
            if self._found >= 0:
                return self._counts
            self._limit *= 4
            self._out = (ctypes.c_uint64 * (self._limit * self._words))()

    @property
    def trap(self) -> int:
        """The site of the trap that a step out of the last state has run into, or 0."""
        return self._trap.value

    def successors(self) -> list[Words]:
        """The successors of the last state, action by action."""
        return unpacked(ctypes.string_at(self._out, 8 * self._words * self._found), self._words)
