"""Properties of steps and refinements, on the successors of a state.

Where they read one word only, the verdict on a step depends on that word and on its change. The
first 64 different changes get a bit each, and a cache has for recent values of the word the changes
that were right. Only the other steps are evaluated.
"""

from __future__ import annotations

from numba import int64, njit, uint64

from .. import control as c
from .findings import compare, record, record_each
from .intrinsics import (
    call3,
    call5,
    call6,
    load,
    lowest,
    matches,
    peek,
    poke,
    signed,
    store,
    unsigned,
)

_FACTOR = 0x9E3779B97F4A7C15
_WAYS = 4  # a line of the cache has so many values, then their changes


@njit
def _place(word, bits):  # type: ignore[no-untyped-def]
    return signed(word * uint64(_FACTOR) >> uint64(64 - bits))


@njit
def _change_at(changes, change):  # type: ignore[no-untyped-def]
    """The address of the entry that has a change and its bit, or is free for it."""
    place = _place(change, c.CHANGE_BITS)
    while load(changes, 2 * place) != change and peek(changes, 2 * place + 1) != 0:
        place = (place + 1) & ((1 << c.CHANGE_BITS) - 1)
    return changes + 16 * place


@njit
def _right_changes(ctl, value):  # type: ignore[no-untyped-def]
    """The address of the changes that are known to be right for a value; it makes place for it."""
    cache = peek(ctl, c.RIGHT_STEPS)
    line = _place(value, peek(ctl, c.RIGHT_BITS))
    found = matches(cache, line, value) & ((1 << _WAYS) - 1)
    entries = cache + 64 * line
    if found != 0:
        return entries + 8 * (_WAYS + lowest(found))
    for k in range(2 * _WAYS - 1, 0, -1):
        store(entries, k, load(entries, k - 1))
    store(entries, 0, value)
    poke(entries, _WAYS, 0)
    return entries + 8 * _WAYS


@njit
def _unknown(ctl, state, count, listed):  # type: ignore[no-untyped-def]
    """List the successors in RAW to which the step is not known to be right. Returns how many."""
    raw = peek(ctl, c.RAW)
    size = 8 * peek(ctl, c.WORDS)
    word = peek(ctl, c.READ_WORD)
    mask = load(ctl, c.READ_MASK)
    changes = peek(ctl, c.CHANGES)
    if mask == uint64(0):
        for k in range(count):
            poke(listed, k, raw + size * k)
        return count
    before = load(state, word)
    found = 0
    right = peek(_right_changes(ctl, before & mask), 0)
    for k in range(count):
        bit = peek(_change_at(changes, (load(raw + size * k, word) ^ before) & mask), 1)
        poke(listed, found, raw + size * k)
        found += int64(right & bit == 0)
    return found


@njit
def _remember(ctl, state, listed, count):  # type: ignore[no-untyped-def]
    word = peek(ctl, c.READ_WORD)
    mask = load(ctl, c.READ_MASK)
    right = _right_changes(ctl, load(state, word) & mask)
    for k in range(count):
        change = (load(peek(listed, k), word) ^ load(state, word)) & mask
        entry = _change_at(peek(ctl, c.CHANGES), change)
        if peek(entry, 1) == 0 and peek(ctl, c.CHANGE_COUNT) < 64:
            store(entry, 0, change)
            poke(entry, 1, 1 << peek(ctl, c.CHANGE_COUNT))
            poke(ctl, c.CHANGE_COUNT, peek(ctl, c.CHANGE_COUNT) + 1)
        poke(right, 0, peek(right, 0) | peek(entry, 1))


@njit
def spare_list(ctl):  # type: ignore[no-untyped-def]
    """The address of room to list the successors of a state, behind any flat ones of the batch."""
    return peek(ctl, c.HELD_LIST) + 8 * peek(ctl, c.FILL) * int64(peek(ctl, c.ROWS) != 0)


@njit
def check_steps(ctl, state, count):  # type: ignore[no-untyped-def]
    """Evaluate step properties and refinements on the `count` transitions in RAW out of a state."""
    listed = spare_list(ctl)
    unknown = _unknown(ctl, state, count, listed)
    if unknown == 0 and count > 0:
        return
    right = peek(ctl, c.STEP_MASK) == 0 or _properties(ctl, state, listed, unknown)
    for number in range(peek(ctl, c.REFINEMENTS)):
        right &= _refinement(ctl, number, state, listed, unknown)
    if right and peek(ctl, c.READ_MASK) != 0:
        _remember(ctl, state, listed, unknown)


@njit
def _trapped(ctl, before, after):  # type: ignore[no-untyped-def]
    """True if the last call ran into a trap, which is noted for a step."""
    site = peek(ctl, c.TRAP)
    if site != 0:
        record(peek(ctl, c.FOUND_OTHER), c.FOUND_STEP_TRAP, peek(ctl, c.WORDS), site, before, after)
        poke(ctl, c.TRAP, 0)
    return site != 0


@njit
def _properties(ctl, state, listed, count):  # type: ignore[no-untyped-def]
    """True if the step properties find nothing in the steps to some states."""
    function = peek(ctl, c.STEPS)
    wanted = peek(ctl, c.STEPS_WANTED)
    trap = ctl + 8 * c.TRAP
    # A property that reads nothing that a step changed says what it says of no change at all.
    known = 0
    stale = 1
    if count > 2:
        known = call6(function, state, state, 0, 1, wanted, trap)
        stale = peek(ctl, c.TRAP)
        poke(ctl, c.TRAP, 0)
    right = True
    for k in range(count):
        after = peek(listed, k)
        false = ~call6(function, state, after, known, stale, wanted, trap) & wanted
        if _trapped(ctl, state, after):
            right = False
        elif false != 0:
            record_each(peek(ctl, c.FOUND_STEPS), unsigned(false), peek(ctl, c.WORDS), state, after)
            right = False
    return right


@njit
def _is_among(state, others, count, words):  # type: ignore[no-untyped-def]
    for k in range(count):
        other = others + 8 * words * k
        if load(other, 0) == load(state, 0) and compare(other, state, words) == 0:
            return True
    return False


@njit
def _options(ctl, entry):  # type: ignore[no-untyped-def]
    """Write the successors of the abstract state. Returns how many, or -1 if they have no room."""
    options = call5(
        peek(entry, c.REFINEMENT_EXPAND),
        peek(entry, c.REFINEMENT_BEFORE),
        peek(entry, c.REFINEMENT_RAW),
        peek(entry, c.REFINEMENT_RAW_LIMIT) + c.LEAVE_OUT,
        peek(entry, c.REFINEMENT_COVERAGE),
        ctl + 8 * c.TRAP,
    )
    poke(ctl, c.TRAP, 0)  # a trap of the abstract spec allows nothing
    if options < 0:
        poke(entry, c.REFINEMENT_FULL, 1)
    return options


@njit
def _refinement(ctl, number, state, listed, count):  # type: ignore[no-untyped-def]
    """True if each abstract successor is the abstract state, or one abstract step on."""
    entry = peek(ctl, c.REFINEMENT_TABLE) + 8 * c.REFINEMENT_FIELDS * number
    function = peek(entry, c.REFINEMENT_ABSTRACT)
    size = peek(entry, c.REFINEMENT_WORDS)
    before = peek(entry, c.REFINEMENT_BEFORE)
    after = peek(entry, c.REFINEMENT_AFTER)
    words = peek(ctl, c.WORDS)
    trap = ctl + 8 * c.TRAP
    call3(function, state, before, trap)
    if _trapped(ctl, state, state):
        return False
    options = -1
    right = True
    for k in range(count):
        target = peek(listed, k)
        if compare(state, target, words) == 0:
            continue
        call3(function, target, after, trap)
        if _trapped(ctl, state, target):
            right = False
        elif compare(before, after, size) != 0:
            options = _options(ctl, entry) if options < 0 else options
            if options < 0:
                return False
            if not _is_among(after, peek(entry, c.REFINEMENT_RAW), options, size):
                record(peek(ctl, c.FOUND_REFINEMENTS), number, words, 0, state, target)
                right = False
    return right
