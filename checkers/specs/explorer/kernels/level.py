"""Expanding level after level.

Each worker expands the states that it has claimed (`work_sharing.py`), looks successors up in
batches, and keeps the new ones. Workers meet (`barrier.py`) when the level ends, or one of them
must return. The current chunk and the successors on their way stay in the worker's control block,
so it can resume.
"""

from __future__ import annotations

from typing import Any

from numba import njit

from .. import control as c
from .barrier import gather, meet, pause, paused
from .filters import prepare, sift, sift_narrow
from .findings import admitted, any_found, compare, evaluate, record
from .flat import insert_rows, line_up
from .hashing import mix
from .intrinsics import call2, call5, load, peek, poke, store
from .steps import check_steps, spare_list
from .tree import announce, decode, encode, has_capacity, stage
from .visited import copy, insert
from .work_sharing import next_chunk, offer

_NEW = 1  # at the end of a level: states were found,
_FOUND = 2  # and something that Python has to look at
_SOON = 2  # how many keys before its turn a state's parts are asked for


@njit
def _looked_for(ctl):  # type: ignore[no-untyped-def]
    """True if there are step properties or refinements."""
    return peek(ctl, c.STEP_MASK) != 0 or peek(ctl, c.REFINEMENTS) != 0


@njit
def _uncounted(ctl, function, state, limit):  # type: ignore[no-untyped-def]
    """Expand a state without counting its steps. Returns what `expand` does."""
    spare = peek(ctl, c.SPARE_COVERAGE)
    return call5(function, state, peek(ctl, c.RAW), limit, spare, ctl + 8 * c.TRAP)


@njit
def _is_stuck(ctl, state):  # type: ignore[no-untyped-def]
    """True if a state without successors would have none, and no trap, without the bounds."""
    if peek(ctl, c.UNBOUNDED) == 0:
        return True
    count = _uncounted(ctl, peek(ctl, c.UNBOUNDED), state, peek(ctl, c.RAW_LIMIT))
    trap = peek(ctl, c.TRAP)
    poke(ctl, c.TRAP, 0)
    if trap < 0:
        record(peek(ctl, c.FOUND_OTHER), c.FOUND_TRAP, peek(ctl, c.WORDS), trap, state, state)
    return count == 0 and trap == 0


@njit
def _take_back(ctl, state, limit):  # type: ignore[no-untyped-def]
    """Undo the counting of an expansion that found too little room, by repeating it on its own."""
    coverage = peek(ctl, c.COVERAGE)
    spare = peek(ctl, c.SPARE_COVERAGE)
    for k in range(peek(ctl, c.COUNTERS)):
        poke(spare, k, 0)
    poke(ctl, c.TRAP, 0)
    _uncounted(ctl, peek(ctl, c.EXPAND), state, limit)
    poke(ctl, c.TRAP, 0)
    for k in range(peek(ctl, c.COUNTERS)):
        poke(coverage, k, peek(coverage, k) - peek(spare, k))


@njit
def _note(ctl, state, count):  # type: ignore[no-untyped-def]
    """Findings about the steps out of a state: a trap, no step, or a property of steps."""
    words = peek(ctl, c.WORDS)
    other = peek(ctl, c.FOUND_OTHER)
    if peek(ctl, c.TRAP) != 0:
        record(other, c.FOUND_TRAP, words, peek(ctl, c.TRAP), state, state)
        poke(ctl, c.TRAP, 0)
    elif count == 0 and peek(ctl, c.DEADLOCK) != 0 and _is_stuck(ctl, state):
        record(other, c.FOUND_DEADLOCK, words, 0, state, state)
    if _looked_for(ctl):
        check_steps(ctl, state, count)


@njit
def _has_findings(ctl):  # type: ignore[no-untyped-def]
    words = peek(ctl, c.WORDS)
    return (
        any_found(peek(ctl, c.FOUND_PREDICATES), peek(ctl, c.PREDICATE_COUNT), words)
        or any_found(peek(ctl, c.FOUND_STEPS), peek(ctl, c.STEP_COUNT), words)
        or any_found(peek(ctl, c.FOUND_REFINEMENTS), peek(ctl, c.REFINEMENTS), words)
        or any_found(peek(ctl, c.FOUND_OTHER), c.OTHERS, words)
    )


@njit
def _close_level(ctl):  # type: ignore[no-untyped-def]
    """The states found since the last level are one."""
    poke(peek(ctl, c.LEVEL_ENDS), peek(ctl, c.LEVEL_COUNT), peek(ctl, c.COUNT))
    poke(ctl, c.LEVEL_COUNT, peek(ctl, c.LEVEL_COUNT) + 1)
    poke(ctl, c.LEVEL_END, peek(ctl, c.COUNT))
    copy(peek(ctl, c.COVERAGE), peek(ctl, c.CLOSED_COVERAGE), peek(ctl, c.COUNTERS))
    poke(ctl, c.OPEN, 1)


@njit
def _form(ctl, state):  # type: ignore[no-untyped-def]
    """The address of a state in canonical form."""
    if peek(ctl, c.CANONICAL) == 0:
        return state
    call2(peek(ctl, c.CANONICAL), state, peek(ctl, c.SCRATCH))
    return peek(ctl, c.SCRATCH)


def _make_passes(wide: bool) -> Any:
    """The functions that read the states of an array of keys."""

    @njit
    def state_at(ctl, key, end):  # type: ignore[no-untyped-def]
        """The address of the state of the key at an address, in an array that ends at `end`."""
        if not wide:
            return key
        if peek(ctl, c.ROWS) != 0:
            return peek(ctl, c.ROWS) + 8 * peek(ctl, c.WORDS) * peek(key, 0)
        later = min(key + 16 * _SOON, end - 8)
        sooner = min(key + 8 * _SOON, end - 8)
        announce(peek(ctl, c.TREE), load(later, 0), load(sooner, 0))
        return decode(peek(ctl, c.TREE), load(key, 0))

    @njit
    def check(ctl, keys, count):  # type: ignore[no-untyped-def]
        """Evaluate the predicates in the states of keys."""
        if peek(ctl, c.PREDICATES) != 0:
            for k in range(count):
                evaluate(ctl, state_at(ctl, keys + 8 * k, keys + 8 * count))
        return c.DONE

    @njit
    def predecessor(ctl, keys, count):  # type: ignore[no-untyped-def]
        """Note the least state of keys that has TARGET, another state, among its successors."""
        words = peek(ctl, c.WORDS)
        best = peek(ctl, c.FOUND_BEFORE)
        limit = peek(ctl, c.RAW_LIMIT) + c.LEAVE_OUT
        for position in range(count):
            state = state_at(ctl, keys + 8 * position, keys + 8 * count)
            if peek(best, 0) != 0 and compare(state, best + 16, words) > 0:
                continue
            successors = _uncounted(ctl, peek(ctl, c.EXPAND), state, limit)
            poke(ctl, c.TRAP, 0)
            if successors < 0:
                return c.OVERFULL
            for k in range(successors):
                target = _form(ctl, peek(ctl, c.RAW) + 8 * words * k)
                if compare(target, peek(ctl, c.TARGET), words) == 0:
                    record(best, 0, words, 0, state, state)
                    break
        return c.DONE

    return state_at, check, predecessor


@njit
def _line_up_held(ctl):  # type: ignore[no-untyped-def]
    """Move the held successors to the batch of flat states. They are listed right behind it."""
    listed = spare_list(ctl)
    for k in range(peek(ctl, c.HELD)):
        state = peek(listed, k)
        if peek(ctl, c.CANONICAL) != 0:
            copy(_form(ctl, state), state, peek(ctl, c.WORDS))
        if peek(ctl, c.CONSTRAINT) == 0 or admitted(ctl, state):
            line_up(ctl, state, 1)
    poke(ctl, c.HELD, 0)


@njit
def _gather_rows(ctl, state, count):  # type: ignore[no-untyped-def]
    """Keep the successors of a flat state for the batch, which is added once it is full."""
    raw = peek(ctl, c.RAW)
    words = peek(ctl, c.WORDS)
    if _is_direct(ctl):
        line_up(ctl, raw, count)  # the table is as quick as a filter
    else:
        filter_ = peek(ctl, c.FILTER)
        bits = peek(ctl, c.FILTER_BITS)
        poke(ctl, c.HELD, sift(filter_, bits, raw, count, state, words, spare_list(ctl)))
        _line_up_held(ctl)
    poke(ctl, c.RAW, raw + 8 * words * count)
    is_full = peek(ctl, c.RAW) - peek(ctl, c.RAW_START) >= 8 * words * c.ROW_BATCH
    return insert_rows(ctl) if is_full else c.DONE


def _make_batches(wide: bool) -> Any:
    """The functions that take successors to the table."""

    @njit
    def settle(ctl):  # type: ignore[no-untyped-def]
        """Add the keys of the batch, and those of the staged states. A status."""
        if wide and peek(ctl, c.ROWS) != 0:
            _line_up_held(ctl)
            return insert_rows(ctl)
        status = insert(ctl)
        if not wide or status != c.DONE or peek(peek(ctl, c.TREE), c.TREE_FILL) == 0:
            return status
        if not has_capacity(peek(ctl, c.TREE)):
            return c.TREE_FULL
        hashes = peek(ctl, c.HASHES)
        poke(ctl, c.FILL, encode(peek(ctl, c.TREE), hashes))
        for k in range(peek(ctl, c.FILL)):
            store(hashes, k, mix(load(hashes, k)))
        return insert(ctl)

    @njit
    def hand_in(ctl):  # type: ignore[no-untyped-def]
        """Move the held successors to the batch, which is added whenever it is full. A status."""
        tree = peek(ctl, c.TREE)
        for k in range(peek(ctl, c.HELD_FROM), peek(ctl, c.HELD)):
            state = _form(ctl, peek(peek(ctl, c.HELD_LIST), k))
            if peek(ctl, c.CONSTRAINT) != 0 and not admitted(ctl, state):
                continue
            if wide:
                stage(tree, state)
                full = peek(tree, c.TREE_FILL) == peek(tree, c.TREE_BATCH)
            else:
                store(peek(ctl, c.HASHES), peek(ctl, c.FILL), mix(load(state, 0)))
                poke(ctl, c.FILL, peek(ctl, c.FILL) + 1)
                full = peek(ctl, c.FILL) >= c.BATCH
            status = settle(ctl) if full else c.DONE
            if status != c.DONE:
                poke(ctl, c.HELD_FROM, k + 1)
                return status
        poke(ctl, c.HELD_FROM, 0)
        poke(ctl, c.HELD, 0)
        return c.DONE

    return settle, hand_in


def _make_expand(wide: bool, state_at: Any) -> Any:
    """The function `expand`."""
    settle, hand_in = _make_batches(wide)

    @njit
    def expand_chunks(ctl):  # type: ignore[no-untyped-def]
        """Expand states, as many as are left to this call. A status."""
        words = peek(ctl, c.WORDS) if wide else 1
        raw = peek(ctl, c.RAW)
        hashes = peek(ctl, c.HASHES)
        function = peek(ctl, c.EXPAND)
        coverage = peek(ctl, c.COVERAGE)
        filter_ = peek(ctl, c.FILTER)
        bits = peek(ctl, c.FILTER_BITS)
        steps = _looked_for(ctl)
        direct = not wide and _is_direct(ctl)
        # A step back to the same state leads nowhere new; only properties of steps look at it.
        limit = peek(ctl, c.RAW_LIMIT)
        limit += 0 if peek(ctl, c.STEP_MASK) | peek(ctl, c.DEADLOCK) != 0 else c.LEAVE_OUT
        left = peek(ctl, c.LEFT)
        cursor = peek(ctl, c.CURSOR)
        last = peek(ctl, c.LAST)
        status = c.DONE
        while status == c.DONE:
            if left <= 0 or (cursor == last and paused(ctl)):
                status = c.MORE
                break
            if cursor == last:
                if not next_chunk(ctl):
                    break
                cursor = peek(ctl, c.CURSOR)
                last = peek(ctl, c.LAST)
            state = state_at(ctl, cursor, last)
            count = call5(function, state, raw, limit, coverage, ctl + 8 * c.TRAP)
            if count < 0:
                _take_back(ctl, state, limit)
                status = c.RAW_FULL
                break
            if steps or count == 0 or peek(ctl, c.TRAP) != 0:
                _note(ctl, state, count)
            cursor += 8
            left -= 1
            if direct:
                fill = sift_narrow(filter_, bits, raw, count, state, hashes, peek(ctl, c.FILL))
                poke(ctl, c.FILL, fill)
                status = insert(ctl) if fill >= c.BATCH else c.DONE
            elif wide and peek(ctl, c.ROWS) != 0:
                status = _gather_rows(ctl, state, count)
                raw = peek(ctl, c.RAW)
            else:
                held = peek(ctl, c.HELD_LIST)
                poke(ctl, c.HELD, sift(filter_, bits, raw, count, state, words, held))
                status = hand_in(ctl)
        poke(ctl, c.CURSOR, cursor)
        poke(ctl, c.LAST, last)
        poke(ctl, c.LEFT, left)
        return status

    @njit
    def expand(ctl):  # type: ignore[no-untyped-def]
        """A worker's part of the keys on offer, or of what is left of them. A status."""
        status = settle(ctl)
        if status == c.DONE:
            status = hand_in(ctl)
        if status == c.DONE:
            status = expand_chunks(ctl)
        status = max(status, settle(ctl))
        if status != c.DONE:
            pause(ctl)
        return status

    return expand


@njit
def _is_direct(ctl):  # type: ignore[no-untyped-def]
    """True if every successor is stored as it is."""
    return peek(ctl, c.CANONICAL) == 0 and peek(ctl, c.CONSTRAINT) == 0


def make(wide: bool) -> Any:
    """The kernels for states of one word or of several."""
    state_at, check, predecessor = _make_passes(wide)
    expand = _make_expand(wide, state_at)

    @njit
    def end_level(ctl):  # type: ignore[no-untyped-def]
        """Look at the states found since the last level, and offer them for expansion. Bits."""
        keys = peek(ctl, c.ARENA) + 8 * peek(ctl, c.LEVEL_END)
        count = peek(ctl, c.COUNT) - peek(ctl, c.LEVEL_END)
        check(ctl, keys, count)
        offer(ctl, keys, count)
        return (_NEW if count > 0 else 0) | (_FOUND if _has_findings(ctl) else 0)

    @njit
    def advance(ctl, states):  # type: ignore[no-untyped-def]
        """Expand about so many states and their level's end, or go on until something is found.

        All workers call this at once, and all return the same status.
        """
        poke(ctl, c.LEFT, states)
        while True:
            if peek(ctl, c.OPEN) == 0:
                bits = gather(ctl, end_level(ctl))
                if bits < 0:
                    return c.STOPPED
                if bits & _NEW == 0:
                    return c.DONE
                _close_level(ctl)
                if bits & _FOUND != 0 or peek(ctl, c.LEVEL_COUNT) >= peek(ctl, c.LEVEL_LIMIT):
                    return c.LEVEL
            status = meet(ctl, expand(ctl))
            if status != c.DONE or peek(ctl, c.LEVEL_LIMIT) == 0:
                return status
            poke(ctl, c.OPEN, 0)

    @njit
    def begin(ctl):  # type: ignore[no-untyped-def]
        """Prepare this worker's memory for its first state."""
        if wide or not _is_direct(ctl):
            prepare(peek(ctl, c.FILTER))
        return c.DONE

    return begin, advance, check, predecessor
