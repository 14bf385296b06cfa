"""The kernels for sorted runs against Python's sets, on keys of every size."""

import ctypes
import random

import pytest

from quorate.checkers.specs.explorer import control
from quorate.checkers.specs.explorer.jit.functions import SpecEntryPoints
from quorate.checkers.specs.explorer.store import sorting
from quorate.checkers.specs.explorer.store.disk import SpillFile
from quorate.checkers.specs.explorer.store.table import KeyArray, scratch_for
from quorate.checkers.specs.explorer.threads.memory import reserve_region
from quorate.checkers.specs.explorer.threads.workers import SearchThreadPool
from quorate.tests.depth import by_depth


def drawn(chance):
    """Clusters of keys, with gaps of any number of bytes, and both ends of the range."""
    keys = [0, 2**64 - 2][: chance.randrange(3)]
    for _ in range(chance.randrange(12)):
        base = chance.getrandbits(chance.choice([8, 30, 63]))
        width = chance.randrange(1, 64)
        keys += [base + chance.getrandbits(width) for _ in range(chance.choice([1, 8, 63, 300]))]
    return [min(key, 2**64 - 2) for key in keys]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(60, 3000)))
def test_sorting_packing_and_subtracting(seed, monkeypatch, tmp_path):
    monkeypatch.setattr(sorting, "_ALONE", 1)
    chance = random.Random(seed)
    pool = SearchThreadPool(SpecEntryPoints(1, 1, 1, 0, 0), 3)
    for _ in range(seed % 3):
        pool.add_workers()
    sorter = sorting.KeySorter(pool, chance.choice([1, 64, 65, 1000]))
    old = drawn(chance)
    new = drawn(chance) + chance.sample(old, chance.randrange(len(old) + 1))
    arrays = [(ctypes.c_uint64 * len(keys))(*keys) for keys in (old, new)]
    old_keys, new_keys = ([KeyArray(ctypes.addressof(one), len(one))] for one in arrays)
    run = sorter.packed(old_keys, SpillFile(tmp_path))
    room = (ctypes.c_uint64 * (len(old) + control.PADDING))()
    unpacked = [
        key for one in run for key in room[: sorter.unpack(one, ctypes.addressof(room)).size]
    ]
    assert unpacked == sorted(set(old))
    scratch = reserve_region(scratch_for(len(new), pool))
    ranges = sorter.sort(new_keys, lambda _: scratch.address)
    for keys in ranges:
        sorter.subtract(pool.workers[0], keys, [run])
    pool.close()
    assert [key for keys in ranges for key in keys.view()] == sorted(set(new) - set(old))
