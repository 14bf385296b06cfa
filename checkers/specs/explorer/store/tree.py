"""The memory of the tree that turns wide states into keys (`kernels/tree.py`).

The tree cannot move to disk. Under a `VIEW`, it also holds every view that the search has found.
"""

from __future__ import annotations

import ctypes
from array import array

from .. import control as c
from ..threads.memory import AlignedBuffer, MemoryRegion, reserve_region
from ..threads.workers import SearchThreadPool, SearchWorker
from .table import KeyArray
from .tree_shape import Shape

FIRST = 1 << 12
"""The nodes that a tree has room for at first."""

_COST = 13  # bytes for each node of a capacity: its pair, and five quarters of a slot
_MOST = (1 << 32) - 2
_STAGED = 1 << 12  # leaves of a batch
_WORTH_SKIPPING = 3  # nodes
_LARGE = 1 << 23  # bytes from which on whole large pages waste little


class StateCompressionTree:
    """The shared parts of all states, and a block for each worker."""

    def __init__(self, pool: SearchThreadPool, shape: Shape, reserve: int) -> None:
        """It reserves addresses for a tree of `reserve` bytes."""
        self.shape = shape
        self._pool = pool
        self._leaves = len(shape) + 1
        self._layout = _laid_out(shape)
        self._batch = max(1, min(c.BATCH // 4, _STAGED // self._leaves))
        self._margin = self._batch * self._leaves * pool.most
        self._capacity = FIRST + self._margin
        self._pairs = MemoryRegion(8 * max(reserve // _COST, self._capacity), large_pages=True)
        self._hidden: MemoryRegion | None = None  # NOTE(views)
        self._hidden_cost = 0  # bytes for each node
        if pool.functions.hidden_words:
            self._hidden = reserve_region(self._pairs.size // 2)
            self._hidden_cost = 4
        self._nodes = AlignedBuffer(1)
        self._nodes.words[0] = 1  # the pair of zeros
        self._index: MemoryRegion | None = None
        self._blocks: list[tuple[AlignedBuffer, ...]] = []
        self._searching: list[int] = []  # the address of each worker's block in the search
        self._loading: dict[int, int] = {}  # and in `encode`, since states may be staged there
        for worker in pool.workers:
            self.equip(worker)
        self._reindex()

    @property
    def nodes(self) -> int:
        """The number of pairs."""
        return int(self._nodes.words[0])

    def equip(self, worker: SearchWorker) -> None:
        """Give the next worker its block."""
        worker[c.TREE] = self._block()
        self._searching.append(worker[c.TREE])

    def _block(self) -> int:
        leaves = self._leaves
        batch = self._batch
        sizes = {c.TREE_VALUES: leaves, c.TREE_OPENED: leaves, c.TREE_STAGED: leaves * batch}
        sizes |= {c.TREE_STALE: leaves * (batch + 2) // 2, c.TREE_WORK: 2 * batch}
        block, *buffers = map(AlignedBuffer, (c.TREE_FIELDS, *sizes.values()))
        if self._blocks:
            ctypes.memmove(block.address, self._blocks[0][0].address, 8 * c.TREE_FIELDS)
        for field, buffer in zip(sizes, buffers, strict=True):
            block.words[field] = buffer.address
        block.words[c.TREE_FILL] = 0
        block.words[c.TREE_BATCH] = batch
        block.words[c.TREE_LEAVES] = self._leaves
        block.words[c.TREE_SHAPE] = self._layout.buffer_info()[0]
        block.words[c.TREE_PAIRS] = self._pairs.address
        block.words[c.TREE_NODES] = self._nodes.address
        block.words[c.TREE_HIDDEN] = self._hidden.address if self._hidden else 0
        self._blocks.append((block, *buffers))
        return block.address

    def grown_bytes(self) -> int:
        """The memory that it may take until it has to grow once more."""
        return (_COST + self._hidden_cost) * (self._capacity * 5 // 4)

    def grow(self, nodes: int = 0) -> None:
        """Make room for more nodes, at least so many in all. Raises MemoryError."""
        small = _COST * self._capacity < _LARGE // 8
        capacity = max(self._capacity * (8 if small else 5) // 4, nodes + self._margin + 1)
        capacity = min(capacity, _MOST, self._pairs.size // 8)
        if capacity <= max(self._capacity, nodes + self._margin):
            raise MemoryError
        self._capacity = capacity
        self._reindex()

    def _reindex(self, start: int = 1) -> None:
        """Enter the pairs into a new index, or those from `start` on into the present one."""
        if start == 1:
            slots = self._capacity * 5 // 4
            self._index = None  # so that there are never two
            self._index = reserve_region(4 * slots, large_pages=4 * slots > _LARGE // 4)
            for block, *_ in self._blocks:
                block.words[c.TREE_INDEX] = self._index.address
                block.words[c.TREE_SLOTS] = slots
                block.words[c.TREE_TAGS] = (1 << 32) - (1 << (self._capacity + 1).bit_length())
                block.words[c.TREE_LIMIT] = self._capacity - self._margin
        new = self.nodes - start
        enter = self._pool.kernels["index_pairs"]
        count = len(self._searching) if new > FIRST else 1

        def share(worker: SearchWorker) -> None:
            span = (start + new * (worker.number + k) // count for k in (0, 1))
            enter(self._searching[worker.number], *span)

        self._pool.each(share, count)

    def encode(self, worker: SearchWorker, states: int, keys: KeyArray) -> int:
        """Write the keys of states, which have a cache line of room behind them.

        Returns how many the tree had room for.
        """
        if worker.number not in self._loading:
            self._loading[worker.number] = self._block()
        block = self._loading[worker.number]
        return self._pool.kernels["encode_all"](block, states, keys.size, keys.address)

    def decode(self, worker: SearchWorker, keys: KeyArray, states: int) -> None:
        """Write the states of keys."""
        self._pool.kernels["decode_all"](self._searching[worker.number], *keys, states)

    def pairs(self, start: int, end: int) -> bytes:
        """Some of the pairs, for `extend`."""
        return ctypes.string_at(self._pairs.address + 8 * start, 8 * (end - start))

    def extend(self, pairs: bytes) -> None:
        """Add the next pairs of a saved tree. Raises MemoryError."""
        start = self.nodes
        end = start + len(pairs) // 8
        if end + self._margin > self._capacity:
            self.grow(end)
        ctypes.memmove(self._pairs.address + 8 * start, pairs, len(pairs))
        self._nodes.words[0] = end
        self._reindex(start)

    def rest(self) -> None:
        """Free the index. Until `resume`, states are only decoded."""
        self._index = None

    def resume(self) -> None:
        """Be the workers' tree again."""
        for worker, block in zip(self._pool.workers, self._searching, strict=True):
            worker[c.TREE] = block
        self._reindex()

    def bytes(self) -> int:
        """The memory in use."""
        return (8 + self._hidden_cost) * self.nodes + (5 * self._capacity if self._index else 0)


def _laid_out(shape: Shape) -> array[int]:
    """The shape as the kernels read it."""
    leaves = len(shape) + 1
    table = array("I", bytes(4 * c.SHAPE_FIELDS * (2 * leaves - 1)))
    inner = [0] * leaves
    for node, (high, low) in enumerate(shape, leaves):
        inner.append(1 + inner[high] + inner[low])
        at = c.SHAPE_FIELDS * node
        table[at + c.SHAPE_HIGH] = high
        table[at + c.SHAPE_LOW] = low
        table[at + c.SHAPE_SKIP] = inner[node] if inner[node] >= _WORTH_SKIPPING else 0
        for child in (high, low):
            table[c.SHAPE_FIELDS * child + c.SHAPE_PARENT] = node
    return table
