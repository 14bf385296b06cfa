"""Tree compression: a wide state as a binary tree whose subtrees are stored once.

Laarman, van de Pol and Weber, 'Parallel Recursive State Compression for Free' (SPIN 2011). The
leaves are the halves of a state's words. The value of an inner node is the number that the pair of
its children's values has in a table for all nodes and workers; that of two zeros is zero. The pair
of the root is the key of the state.

Each worker keeps the values of one state, the current one. Another state is encoded along the
paths from the leaves in which the two differ. That is done for a batch of states at once, node by
node, so that their lookups wait for memory together.

NOTE(views): if a spec hides variables, the root's upper child is the *view*, which has all others,
and its lower child has the hidden ones. The first state that is encoded with a view fixes its
hidden part. All states with that view then get the same key, so tables and runs know nothing of it.
"""

from __future__ import annotations

from numba import int64, njit, uint64

from ..control import (
    AHEAD,
    DONE,
    SHAPE_FIELDS,
    SHAPE_HIGH,
    SHAPE_LOW,
    SHAPE_PARENT,
    SHAPE_SKIP,
    TREE_BATCH,
    TREE_FILL,
    TREE_HIDDEN,
    TREE_INDEX,
    TREE_LEAVES,
    TREE_LIMIT,
    TREE_NODES,
    TREE_OPENED,
    TREE_PAIRS,
    TREE_SHAPE,
    TREE_SLOTS,
    TREE_STAGED,
    TREE_STALE,
    TREE_TAGS,
    TREE_VALUES,
    TREE_WORK,
)
from .hashing import hash_pair
from .intrinsics import (
    acquire,
    acquire_half,
    copy_halves,
    differing,
    exchange_half,
    high_product,
    increment,
    load,
    load_half,
    lowest,
    peek,
    poke,
    prefetch,
    prefetch_shared,
    release_half,
    signed,
    store,
    store_half,
    unsigned,
)
from .visited import copy

_HALF = (1 << 32) - 1
_BUSY = _HALF  # a slot whose pair is being written
_STALE = _HALF  # a value that has to be looked up


@njit
def has_capacity(tree):  # type: ignore[no-untyped-def]
    """True if each worker can encode one more batch."""
    return acquire(peek(tree, TREE_NODES), 0) <= peek(tree, TREE_LIMIT)


@njit
def _number(tree, pair, hashed):  # type: ignore[no-untyped-def]
    """The number of a pair, which is added if it is new."""
    if pair == uint64(0):
        return 0
    index = peek(tree, TREE_INDEX)
    slots = peek(tree, TREE_SLOTS)
    pairs = peek(tree, TREE_PAIRS)
    tags = peek(tree, TREE_TAGS)
    tag = signed(hashed) & tags
    slot = high_product(hashed, slots)
    while True:
        entry = acquire_half(index, slot)
        if entry == 0:
            # The slot is taken first, so that no pair gets two numbers.
            if exchange_half(index, slot, 0, _BUSY):
                number = increment(peek(tree, TREE_NODES))
                store(pairs, number, pair)
                release_half(index, slot, tag | number)
                return number
        elif entry != _BUSY:
            if entry & tags == tag and load(pairs, entry & ~tags) == pair:
                return entry & ~tags
            slot = slot + 1 if slot + 1 < slots else 0


@njit
def _stale_at(tree, node):  # type: ignore[no-untyped-def]
    """The address of a node's list of staged states."""
    return peek(tree, TREE_STALE) + 4 * (peek(tree, TREE_BATCH) + 2) * (
        node - peek(tree, TREE_LEAVES)
    )


@njit
def _outdate(stale, count, values, node, number):  # type: ignore[no-untyped-def]
    """Put a staged state on a node's list, unless it is there. Returns the length of the list."""
    store_half(stale, 1 + count, number)
    count += int64(load_half(values, node) != _STALE)
    store_half(values, node, _STALE)
    return count


@njit
def stage(tree, state):  # type: ignore[no-untyped-def]
    """Add a state to the batch, which is not full. It has room for sixteen halves behind it."""
    leaves = peek(tree, TREE_LEAVES)
    shape = peek(tree, TREE_SHAPE)
    current = peek(tree, TREE_VALUES)
    number = peek(tree, TREE_FILL)
    values = peek(tree, TREE_STAGED) + 8 * leaves * number
    poke(tree, TREE_FILL, number + 1)
    for at in range(0, 4 * leaves, 64):
        copy_halves(state + at, values + at)
    for at in range(4 * leaves, 8 * leaves, 64):
        copy_halves(current + at, values + at)
    for first in range(0, leaves, 16):
        changed = differing(state + 4 * first, current + 4 * first)
        changed &= (1 << min(leaves - first, 16)) - 1
        while changed != 0:
            parent = load_half(shape, SHAPE_FIELDS * (first + lowest(changed)) + SHAPE_PARENT)
            stale = _stale_at(tree, parent)
            store_half(stale, 0, _outdate(stale, load_half(stale, 0), values, parent, number))
            changed &= changed - 1


@njit
def _renew(tree, node):  # type: ignore[no-untyped-def]
    """Look up the values of a node in the staged states on its list."""
    size = 8 * peek(tree, TREE_LEAVES)
    about = peek(tree, TREE_SHAPE) + 4 * SHAPE_FIELDS * node
    high = load_half(about, SHAPE_HIGH)
    low = load_half(about, SHAPE_LOW)
    staged = peek(tree, TREE_STAGED)
    work = peek(tree, TREE_WORK)
    index = peek(tree, TREE_INDEX)
    slots = peek(tree, TREE_SLOTS)
    stale = _stale_at(tree, node)
    count = load_half(stale, 0)
    for k in range(count):
        values = staged + size * load_half(stale, 1 + k)
        pair = unsigned(load_half(values, high) << 32 | load_half(values, low))
        store(work, 2 * k, pair)
        store(work, 2 * k + 1, hash_pair(pair))
        prefetch_shared(index, high_product(hash_pair(pair), slots) >> 1)
    for k in range(count):
        entry = load_half(index, high_product(load(work, 2 * k + 1), slots))
        prefetch_shared(peek(tree, TREE_PAIRS), entry & ~peek(tree, TREE_TAGS))
    parent = load_half(about, SHAPE_PARENT)
    above = _stale_at(tree, parent)
    length = load_half(above, 0)
    for k in range(count):
        number = load_half(stale, 1 + k)
        values = staged + size * number
        store_half(values, node, _number(tree, load(work, 2 * k), load(work, 2 * k + 1)))
        length = _outdate(above, length, values, parent, number)
    store_half(above, 0, length)
    store_half(stale, 0, 0)


@njit
def _drop_known_views(tree, node, view):  # type: ignore[no-untyped-def]
    """Take the states with a known view off a hidden node's list, so that they add no pairs."""
    stale = _stale_at(tree, node)
    kept = 0
    for k in range(load_half(stale, 0)):
        number = load_half(stale, 1 + k)
        values = peek(tree, TREE_STAGED) + 8 * peek(tree, TREE_LEAVES) * number
        store_half(stale, 1 + kept, number)
        kept += int64(acquire_half(peek(tree, TREE_HIDDEN), load_half(values, view)) == 0)
    store_half(stale, 0, kept)


@njit
def _use_first_hidden(hidden, keys, count):  # type: ignore[no-untyped-def]
    """Give each key the hidden part that its view has had first."""
    for k in range(count):
        view = peek(keys, k) >> 32 & _HALF
        while acquire_half(hidden, view) == 0:
            exchange_half(hidden, view, 0, (peek(keys, k) & _HALF) + 1)
        poke(keys, k, view << 32 | acquire_half(hidden, view) - 1)


@njit
def encode(tree, keys):  # type: ignore[no-untyped-def]
    """Write the keys of the staged states, which empties the batch. Returns how many."""
    leaves = peek(tree, TREE_LEAVES)
    count = peek(tree, TREE_FILL)
    root = 2 * leaves - 2
    about = peek(tree, TREE_SHAPE) + 4 * SHAPE_FIELDS * root
    high = load_half(about, SHAPE_HIGH)
    low = load_half(about, SHAPE_LOW)
    hidden = peek(tree, TREE_HIDDEN)
    for node in range(leaves, root):
        if load_half(_stale_at(tree, node), 0) != 0:
            if hidden != 0 and node > high:
                _drop_known_views(tree, node, high)
            _renew(tree, node)
    for k in range(count):
        values = peek(tree, TREE_STAGED) + 8 * leaves * k
        poke(keys, k, load_half(values, high) << 32 | load_half(values, low))
    if hidden != 0:
        _use_first_hidden(hidden, keys, count)
    store_half(_stale_at(tree, root), 0, 0)
    poke(tree, TREE_FILL, 0)
    return count


@njit
def _open(shape, values, node, pair):  # type: ignore[no-untyped-def]
    store_half(values, load_half(shape, SHAPE_FIELDS * node + SHAPE_HIGH), pair >> 32)
    store_half(values, load_half(shape, SHAPE_FIELDS * node + SHAPE_LOW), pair)


@njit
def decode(tree, key):  # type: ignore[no-untyped-def]
    """Make the state of a key the current one. Returns its address."""
    leaves = peek(tree, TREE_LEAVES)
    shape = peek(tree, TREE_SHAPE)
    values = peek(tree, TREE_VALUES)
    opened = peek(tree, TREE_OPENED)
    pairs = peek(tree, TREE_PAIRS)
    node = 2 * leaves - 2
    _open(shape, values, node, signed(key))
    node -= 1
    while node >= leaves:
        value = load_half(values, node)
        skip = load_half(shape, SHAPE_FIELDS * node + SHAPE_SKIP)
        if skip != 0 and value == load_half(opened, node):
            node -= skip
            continue
        store_half(opened, node, value)
        _open(shape, values, node, peek(pairs, value))
        node -= 1
    return values


@njit
def _announce(tree, node, pair):  # type: ignore[no-untyped-def]
    """Ask for the pairs of the children of a node."""
    about = peek(tree, TREE_SHAPE) + 4 * SHAPE_FIELDS * node
    if load_half(about, SHAPE_HIGH) >= peek(tree, TREE_LEAVES):
        prefetch_shared(peek(tree, TREE_PAIRS), pair >> 32 & _HALF)
    if load_half(about, SHAPE_LOW) >= peek(tree, TREE_LEAVES):
        prefetch_shared(peek(tree, TREE_PAIRS), pair & _HALF)


@njit
def announce(tree, later, sooner):  # type: ignore[no-untyped-def]
    """Ask for the upper nodes of two keys that will be decoded: one step further for the sooner."""
    root = 2 * peek(tree, TREE_LEAVES) - 2
    _announce(tree, root, signed(later))
    low = load_half(peek(tree, TREE_SHAPE), SHAPE_FIELDS * root + SHAPE_LOW)
    if low >= peek(tree, TREE_LEAVES):
        _announce(tree, low, peek(peek(tree, TREE_PAIRS), signed(sooner) & _HALF))


@njit
def encode_all(tree, states, count, keys):  # type: ignore[no-untyped-def]
    """Write the keys of states, as long as the tree has room. Returns how many.

    No state may be staged before.
    """
    done = 0
    while done < count and has_capacity(tree):
        for k in range(done, min(count, done + peek(tree, TREE_BATCH))):
            stage(tree, states + 4 * peek(tree, TREE_LEAVES) * k)
        done += encode(tree, keys + 8 * done)
        decode(tree, load(keys, done - 1))  # the next ones are probably like it
    return done


@njit
def decode_all(tree, keys, count, states):  # type: ignore[no-untyped-def]
    """Write the states of keys."""
    words = peek(tree, TREE_LEAVES) >> 1
    for k in range(count):
        copy(decode(tree, load(keys, k)), states + 8 * words * k, words)
    return DONE


@njit
def index_pairs(tree, start, end):  # type: ignore[no-untyped-def]
    """Enter the pairs with the numbers from `start` to `end` into a new index."""
    index = peek(tree, TREE_INDEX)
    slots = peek(tree, TREE_SLOTS)
    pairs = peek(tree, TREE_PAIRS)
    for number in range(start, end):
        soon = hash_pair(load(pairs, min(number + AHEAD, end - 1)))
        prefetch(index, high_product(soon, slots) >> 1)
        hashed = hash_pair(load(pairs, number))
        entry = signed(hashed) & peek(tree, TREE_TAGS) | number
        slot = high_product(hashed, slots)
        while acquire_half(index, slot) != 0 or not exchange_half(index, slot, 0, entry):
            slot = slot + 1 if slot + 1 < slots else 0
    return DONE
