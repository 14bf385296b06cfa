"""Many packed states at once: those that a search has found, and all steps out of them."""

from __future__ import annotations

import ctypes
import math
from collections import Counter

import numpy as np
from numpy.typing import NDArray

from ..jit.native import NativeSpec
from ..threads.workers import EXPAND, RAW_LIMIT
from .search import BreadthFirstSearch

Numbers = NDArray[np.int64]
Rows = NDArray[np.uint64]
"""Packed states, a row each."""


def rows_of(states: bytes, words: int) -> Rows:
    """A view of packed states."""
    return np.frombuffer(states, np.uint64).reshape(-1, words)


def states_found_by(search: BreadthFirstSearch) -> Rows:
    """The states that a search has found, level by level."""
    words = search.functions.words
    start = 0
    rows = np.empty((sum(search.space.levels), words), np.uint64)
    for states in search.space.every_state():
        part = rows_of(states, words)
        rows[start : start + len(part)] = part
        start += len(part)
    return rows


class StateExpander:
    """Takes all steps of compiled code out of states. `trapped`: one of them had no next state.

    `left_out` counts the steps that each bound of the model has left out so far.
    `cuts` has the same for each state of the last call, and then the counts of the branches.
    """

    def __init__(self, native: NativeSpec) -> None:
        self.trapped = False
        self.left_out: Counter[str] = Counter()
        self.cuts: Numbers = np.zeros((0, 0), np.int64)
        self._native = native
        self._call = EXPAND(native.addresses["expand"])
        self._capacity = RAW_LIMIT

    def __call__(self, rows: Rows, most: float = math.inf) -> tuple[Rows, Numbers]:
        """The successors of states, one state after another, and how many each action has.

        The remaining states are left out once there are more than `most` successors.
        """
        words = self._native.words
        given = np.zeros((len(rows), words), np.uint64)
        given[:, : rows.shape[1]] = rows
        counts = np.zeros((len(rows), self._native.counters), np.int64)
        trap = ctypes.c_int64(0)
        on_trap = ctypes.addressof(trap)
        parts: list[Rows] = []
        out = self._buffer()
        filled = 0
        # Addresses once, not for every state: numpy takes longer over one than the step itself.
        state = given.ctypes.data
        taken = counts.ctypes.data
        start = out.ctypes.data
        for index in range(len(rows)):
            while True:
                place = start + 8 * words * filled
                count = self._call(state, place, len(out) - filled, taken, on_trap)
                if count >= 0:
                    break
                counts[index] = 0
                parts.append(out[:filled])
                self._capacity *= 1 if filled else 4
                out = self._buffer()
                filled = 0
                start = out.ctypes.data
            filled += count
            most -= count
            if most < 0:
                break
            state += given.strides[0]
            taken += counts.strides[0]
        self.trapped = self.trapped or trap.value != 0
        behind = counts[:, len(self._native.spec.actions) :].sum(axis=0).tolist()
        self.left_out.update(dict(zip(self._native.bounds, behind, strict=False)))
        actions = max(len(self._native.spec.actions), 1)
        self.cuts = counts[:, actions:]
        return np.concatenate([*parts, out[:filled]]), counts[:, :actions]

    def _buffer(self) -> Rows:
        return np.empty((self._capacity, self._native.words), np.uint64)
