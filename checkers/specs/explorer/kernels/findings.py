"""Findings: of all candidates on a level, the canonically least, so that neither the order of the
search nor the number of workers shows in what is reported.

A finding is a flag, a number (the trap site, where there is one), and two packed states.
A negative number says that a value did not fit its state, and comes before all others.
"""

from __future__ import annotations

from numba import int64, njit, uint64

from .. import control as c
from .intrinsics import call2, call6, load, peek, poke, store, unsigned
from .visited import copy


@njit
def compare(a, b, words):  # type: ignore[no-untyped-def]
    """-1, 0 or 1: the order of two packed states, the first word deciding first."""
    for i in range(words):
        x = load(a, i)
        y = load(b, i)
        if x < y:
            return -1
        if x > y:
            return 1
    return 0


@njit
def record(base, k, words, number, before, after):  # type: ignore[no-untyped-def]
    """Note a candidate for finding `k` of a table, unless a lesser one is there."""
    entry = base + 8 * (2 + 2 * words) * k
    first = entry + 16
    second = first + 8 * words
    if peek(entry, 0) != 0:
        order = int64(number >= 0) - int64(peek(entry, 1) >= 0)
        if order == 0:
            order = compare(before, first, words)
        if order > 0 or (order == 0 and compare(after, second, words) >= 0):
            return
    poke(entry, 0, 1)
    poke(entry, 1, number)
    for i in range(words):
        store(first, i, load(before, i))
        store(second, i, load(after, i))


@njit
def any_found(base, count, words):  # type: ignore[no-untyped-def]
    """True if any of a table's `count` findings is set."""
    for k in range(count):  # noqa: SIM110 - a kernel has no generators
        if peek(base + 8 * (2 + 2 * words) * k, 0) != 0:
            return True
    return False


@njit
def record_each(base, bits, words, before, after):  # type: ignore[no-untyped-def]
    """Note a candidate for the finding of each bit."""
    k = 0
    while bits != uint64(0):
        if bits & uint64(1):
            record(base, k, words, 0, before, after)
        bits = bits >> uint64(1)
        k += 1


@njit
def evaluate(ctl, state):  # type: ignore[no-untyped-def]
    """Evaluate the predicates in a state: those that read something in which the last differs."""
    function = peek(ctl, c.PREDICATES)
    if function == 0:
        return
    words = peek(ctl, c.WORDS)
    last = peek(ctl, c.LAST_STATE)
    always = peek(ctl, c.ALWAYS_MASK)
    sometimes = peek(ctl, c.SOMETIMES_MASK)
    known = peek(ctl, c.LAST_HELD)
    stale = peek(ctl, c.LAST_STALE)
    held = call6(function, state, last, known, stale, always | sometimes, ctl + 8 * c.TRAP)
    poke(ctl, c.LAST_HELD, held)
    poke(ctl, c.LAST_STALE, peek(ctl, c.TRAP))
    store(last, 0, load(state, 0))
    copy(state + 8, last + 8, words - 1)
    noted = (~held & always) | (held & sometimes)
    if peek(ctl, c.TRAP) != 0:
        record(peek(ctl, c.FOUND_OTHER), c.FOUND_STATE_TRAP, words, peek(ctl, c.TRAP), state, state)
        poke(ctl, c.TRAP, 0)
    elif noted != 0:
        record_each(peek(ctl, c.FOUND_PREDICATES), unsigned(noted), words, state, state)


@njit
def admitted(ctl, state):  # type: ignore[no-untyped-def]
    """Test the constraint. A rejected state is not stored, so its properties are checked here."""
    inside = call2(peek(ctl, c.CONSTRAINT), state, ctl + 8 * c.TRAP)
    if peek(ctl, c.TRAP) != 0:
        words = peek(ctl, c.WORDS)
        record(peek(ctl, c.FOUND_OTHER), c.FOUND_STATE_TRAP, words, peek(ctl, c.TRAP), state, state)
        poke(ctl, c.TRAP, 0)
        return False
    if inside == 0:
        poke(ctl, c.CUT, peek(ctl, c.CUT) + 1)
        evaluate(ctl, state)
    return inside != 0
