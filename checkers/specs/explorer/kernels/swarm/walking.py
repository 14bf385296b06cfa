"""Draws the steps of random runs, and judges them."""

from __future__ import annotations

from numba import njit

from ..intrinsics import call2, call3, call5, call6, peek, poke
from . import fields as f
from .basics import add, are_equal, below, copy, hashed
from .novelty import rare_point, renew_digests, visit

# The ranks of a step. One of a lower rank is taken only if there is none of a higher rank.
_NONE = 0
_STUTTERS = 1
_AVOIDED = 2
_WELCOME = 3
_ANY_STEP_EVERY = 256  # so that each step has a chance: a claim may forbid stuttering


@njit
def _link(control, action, index):  # type: ignore[no-untyped-def]
    link = peek(control, f.LINKS) + 8 * f.LINK_SIZE * peek(control, f.LINK_COUNT)
    poke(link, f.PARENT, peek(control, f.LAST_LINK))
    poke(link, f.LINK_ACTION, action)
    poke(link, f.LINK_INDEX, index)
    poke(control, f.LAST_LINK, peek(control, f.LINK_COUNT))
    add(control, f.LINK_COUNT, 1)


@njit
def _begin_phase(control):  # type: ignore[no-untyped-def]
    size = f.PHASE_HEAD + peek(control, f.ACTION_COUNT) + 2 * peek(control, f.WORDS)
    number = below(control, peek(control, f.PHASE_COUNT))
    phase = peek(control, f.PHASES) + 8 * size * number
    poke(control, f.PHASE, phase)
    poke(control, f.PHASE_STEPS_LEFT, 1 + below(control, peek(phase, f.PHASE_LENGTH)))


@njit
def _begin_run(control):  # type: ignore[no-untyped-def]
    words = peek(control, f.WORDS)
    state = peek(control, f.STATE)
    add(control, f.RUNS, 1)
    poke(control, f.LINK_COUNT, peek(control, f.LINKS_KEPT))
    point = rare_point(control)
    if point:
        copy(point + 8 * f.POINT_HEAD, state, words)
        poke(control, f.LAST_LINK, peek(point, f.POINT_LINK))
        poke(control, f.DEPTH, peek(point, f.POINT_DEPTH))
    else:
        index = below(control, peek(control, f.INITIAL_COUNT))
        copy(peek(control, f.INITIAL) + 8 * words * index, state, words)
        poke(control, f.LAST_LINK, f.NO_PARENT)
        poke(control, f.DEPTH, 0)
        _link(control, 0, index)
    renew_digests(control, state, state)
    _begin_phase(control)
    most = peek(control, f.MAX_DEPTH) - peek(control, f.DEPTH)
    poke(control, f.STEPS_LEFT, min(most, peek(peek(control, f.PHASE), f.RUN_LENGTH)))


@njit
def _expand(control, function, state, words):  # type: ignore[no-untyped-def]
    limit = peek(control, f.SUCCESSOR_WORDS) // max(words, 1)  # A kernel must not raise.
    out = peek(control, f.SUCCESSORS)
    return call5(function, state, out, limit, peek(control, f.COUNTERS), control + 8 * f.TRAP)


@njit
def expand_by(control, action):  # type: ignore[no-untyped-def]
    """Write the successors by an action. It has none if it runs into a tolerated trap."""
    poke(control, f.ACTION, action)
    function = peek(peek(control, f.ACTIONS), action)
    count = _expand(control, function, peek(control, f.STATE), peek(control, f.WORDS))
    if peek(peek(control, f.TOLERATED), peek(control, f.TRAP)):
        poke(control, f.TRAP, 0)
        return 0
    return count


@njit
def _rank(control, successor):  # type: ignore[no-untyped-def]
    words = peek(control, f.WORDS)
    phase = peek(control, f.PHASE)
    masks = phase + 8 * (f.PHASE_HEAD + peek(control, f.ACTION_COUNT))
    moved = paused = running = 0
    arguments = phase - peek(control, f.PHASES)
    for word in range(words):
        change = peek(successor, word) ^ peek(peek(control, f.STATE), word)
        moved |= change & peek(peek(control, f.OWN_BITS), word)
        paused |= change & peek(masks, word)
        running |= change & peek(masks, words + word)
        given = change & peek(peek(control, f.ARGUMENT_BITS), word)
        if given:
            arguments = hashed(arguments) ^ given
    if not moved:
        return _STUTTERS
    if (paused and not running) or hashed(arguments) & 255 < peek(phase, f.HELD_BACK):
        return _AVOIDED
    return _WELCOME


@njit
def _draw_action(control, total):  # type: ignore[no-untyped-def]
    weights = peek(control, f.WEIGHTS)
    rest = below(control, total)
    action = 0
    while rest >= peek(weights, action):
        rest -= peek(weights, action)
        action += 1
    return action


@njit
def _draw_step(control):  # type: ignore[no-untyped-def]
    """Put a successor into NEXT. Return an answer, and the step's rank, action and index."""
    words = peek(control, f.WORDS)
    weights = peek(control, f.WEIGHTS)
    total = 0
    for action in range(peek(control, f.ACTION_COUNT)):
        poke(weights, action, peek(peek(control, f.PHASE), f.PHASE_HEAD + action))
        total += peek(weights, action)
    takes_any = below(control, _ANY_STEP_EVERY) == 0
    best = _NONE
    best_action = best_index = 0
    while total and best < _WELCOME:
        action = _draw_action(control, total)
        total -= peek(weights, action)
        poke(weights, action, 0)
        count = expand_by(control, action)
        if peek(control, f.TRAP):
            return f.STEP_TRAPS, _NONE, 0, 0
        if count < 0:
            return f.NEEDS_BUFFER, _NONE, 0, 0
        first = below(control, count)
        for offset in range(count):
            index = first + offset if first + offset < count else first + offset - count
            successor = peek(control, f.SUCCESSORS) + 8 * words * index
            rank = _WELCOME if takes_any else _rank(control, successor)
            if rank > best:
                best = rank
                best_action = action
                best_index = index
                copy(successor, peek(control, f.NEXT), words)
            if best == _WELCOME:
                break
    return f.GOES_ON, best, best_action, best_index


@njit
def _record_step(control, action, index):  # type: ignore[no-untyped-def]
    """Count the step to NEXT, and take the notes out of that state."""
    _link(control, action, index)
    add(control, f.STEPS, 1)
    add(control, f.DEPTH, 1)
    add(peek(control, f.TAKEN), action, 1)
    poke(control, f.LONGEST, max(peek(control, f.LONGEST), peek(control, f.DEPTH)))
    after = peek(control, f.NEXT)
    seen = peek(control, f.NOTES_SEEN)
    digest = hashed(action)
    for word in range(peek(control, f.WORDS)):
        own = peek(peek(control, f.OWN_BITS), word)
        branches = peek(after, word) & ~(own | peek(peek(control, f.ARGUMENT_BITS), word))
        if branches:
            digest = hashed(digest ^ branches)
            poke(seen, word, peek(seen, word) | branches)
        poke(after, word, peek(after, word) & own)
    poke(peek(control, f.DIGESTS), f.STEP_DIGEST, digest)


@njit
def _judge_refinement(control, refinement):  # type: ignore[no-untyped-def]
    words = peek(refinement, 2)
    before = peek(control, f.IMAGES)
    after = before + 8 * words
    call3(peek(refinement, 0), peek(control, f.STATE), before, control + 8 * f.TRAP)
    call3(peek(refinement, 0), peek(control, f.NEXT), after, control + 8 * f.TRAP)
    if peek(control, f.TRAP):
        return f.HIT
    if are_equal(before, after, words):
        return f.GOES_ON
    count = _expand(control, peek(refinement, 1), before, words)
    poke(control, f.TRAP, 0)  # Its number would be one of the abstract spec.
    for index in range(count):
        if are_equal(after, peek(control, f.SUCCESSORS) + 8 * words * index, words):
            return f.GOES_ON
    return f.NEEDS_BUFFER if count < 0 else f.HIT


@njit
def judge(control):  # type: ignore[no-untyped-def]
    """Judge the step from STATE to NEXT, and that state."""
    state = peek(control, f.STATE)
    after = peek(control, f.NEXT)
    trap = control + 8 * f.TRAP
    usual = peek(control, f.USUAL)
    wanted = peek(control, f.WANTED)
    bits = call6(peek(control, f.PREDICATES), after, state, usual, 0, wanted, trap)
    unusual = (bits ^ usual) & wanted
    bits = call3(peek(control, f.STEP_PREDICATES), state, after, trap)
    if unusual or ~bits & peek(control, f.WANTED_OF_STEPS) or peek(control, f.TRAP):
        return f.HIT
    refinement = peek(control, f.REFINEMENTS)
    while peek(refinement, 0):
        answer = _judge_refinement(control, refinement)
        if answer != f.GOES_ON:
            return answer
        refinement += 8 * 3
    return f.GOES_ON


@njit
def _step(control):  # type: ignore[no-untyped-def]
    """Take a step. Return an answer, and True if the run can go on."""
    state = peek(control, f.STATE)
    constraint = peek(control, f.CONSTRAINT)
    if constraint and not call2(constraint, state, control + 8 * f.TRAP):
        return (f.STEP_TRAPS if peek(control, f.TRAP) else f.GOES_ON), False
    answer, rank, action, index = _draw_step(control)
    if rank == _NONE:
        return answer, False
    _record_step(control, action, index)
    answer = judge(control)
    if answer != f.GOES_ON or rank == _STUTTERS:
        return answer, False
    changed = renew_digests(control, state, peek(control, f.NEXT))
    poke(control, f.STATE, peek(control, f.NEXT))
    poke(control, f.NEXT, state)
    visit(control, changed | 1 << f.STEP_DIGEST)
    add(control, f.PHASE_STEPS_LEFT, -1)
    if rank == _AVOIDED or peek(control, f.PHASE_STEPS_LEFT) == 0:
        _begin_phase(control)
    return f.GOES_ON, True


@njit
def walk(control, turns):  # type: ignore[no-untyped-def]
    """Take up to so many steps, of which the beginning of a run counts as one. Return an answer."""
    for _ in range(turns):
        poke(control, f.TRAP, 0)
        has_links = peek(control, f.LINK_COUNT) < peek(control, f.LINK_LIMIT)
        if not has_links or peek(control, f.POINTS_END) > peek(control, f.POINTS_LIMIT):
            return f.ROUND_IS_FULL
        if peek(control, f.STEPS_LEFT):
            answer, goes_on = _step(control)
            poke(control, f.STEPS_LEFT, peek(control, f.STEPS_LEFT) - 1 if goes_on else 0)
            if answer != f.GOES_ON and not peek(peek(control, f.TOLERATED), peek(control, f.TRAP)):
                return answer
        elif peek(control, f.RUNS) < peek(control, f.MAX_RUNS):
            _begin_run(control)
    return f.GOES_ON
