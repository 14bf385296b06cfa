"""Evaluates the atoms once in each state and on each step, and stores the edges with labels."""

from __future__ import annotations

from numba import int64, njit

from ...control import NONE
from ..graph import fields as f
from ..graph.edges import entries, expand, obligation_of, role_of, without_fault
from ..graph.states import announce, guess, number_of, state_of, stopped
from ..intrinsics import call2, call5, load, peek, poke, signed, store, store_half
from ..visited import copy, same
from . import fields as p
from .renamings import canonical
from .tables import interned, key_at


@njit
def tag_of(g, edge):  # type: ignore[no-untyped-def]
    """The tag of an edge's label."""
    return peek(key_at(peek(g, p.LABELS), edge >> p.LABEL_SHIFT), 0)


@njit
def _draft_label(g, label, tag):  # type: ignore[no-untyped-def]
    """Put a tag and the letter of a label into KEY."""
    key = peek(g, p.KEY)
    copy(key_at(peek(g, p.LABELS), label) + 8, key + 8, peek(g, p.LETTER_WORDS))
    poke(key, 0, tag)


@njit
def _edge(g, target):  # type: ignore[no-untyped-def]
    """An edge with the label in KEY."""
    return target | (interned(g, peek(g, p.LABELS)) << p.LABEL_SHIFT)


@njit
def _stuttering(g, state):  # type: ignore[no-untyped-def]
    """The label of the step that stays in a state."""
    _draft_label(g, int64(0), int64(p.STUTTERS))
    call5(peek(g, p.PREDICATES), state, state, peek(g, p.KEY) + 8, g + 8 * f.TRAP, 0)
    return interned(g, peek(g, p.LABELS))


@njit
def _form_at(g, place):  # type: ignore[no-untyped-def]
    """The address of a successor in the form in which it is stored."""
    return peek(g, f.FORMS if peek(g, p.WIDTH) != 0 else f.RAW) + 8 * peek(g, f.WORDS) * place


@njit
def _number(g, state, form, guessed):  # type: ignore[no-untyped-def]
    """The number of any state, of which the stored form and a guess are known."""
    words = peek(g, f.SHOWN_WORDS)
    constraint = peek(g, f.CONSTRAINT)
    # A state outside the constraint may have the view of one inside.
    if constraint == 0 or words == peek(g, f.WORDS) or call2(constraint, state, g + 8 * f.TRAP):
        if guessed < peek(g, f.STATES) and same(form, state_of(g, guessed), words):
            return guessed
        number = number_of(g, form)
        if number != f.NOWHERE:
            return number
    return peek(g, f.STATES) + _stuttering(g, state)


@njit
def _excuse(g, state, after):  # type: ignore[no-untyped-def]
    """Note the trap of an atom beyond a bound, unless wider types would avoid it."""
    if peek(g, f.TRAP) > 0:
        poke(g, f.TRAP, 0)
        if peek(g, p.UNDEFINED) == 0:
            words = peek(g, f.WORDS)
            poke(g, p.UNDEFINED, 1)
            copy(state, peek(g, p.UNDEFINED_STEP), words)
            copy(after, peek(g, p.UNDEFINED_STEP) + 8 * words, words)


@njit
def _look_up(g, count):  # type: ignore[no-untyped-def]
    """Find the successors in RAW that come twice, and guess the numbers of the others."""
    words = peek(g, f.WORDS)
    raw = peek(g, f.RAW)
    targets = peek(g, f.TARGETS)
    for place in range(count):
        after = raw + 8 * words * place
        hashed = announce(g, after)
        store(targets, place, hashed)
        slot = signed(hashed) & (p.RECENT_SLOTS - 1)
        first = peek(peek(g, p.RECENT), slot)
        if first >= place or not same(after, raw + 8 * words * first, words):
            first = place
            poke(peek(g, p.RECENT), slot, place)
        poke(peek(g, p.FIRST), place, peek(peek(g, p.FIRST), first) if first < place else place)
        poke(peek(g, p.LATEST), place, 0)
        if first == place and peek(g, p.WIDTH) != 0:
            poke(peek(g, p.RENAMED_BY), place, canonical(g, after, _form_at(g, place)))
            store(targets, place, announce(g, _form_at(g, place)))
    for place in range(count):
        if peek(peek(g, p.FIRST), place) == place:
            poke(targets, place, guess(g, load(targets, place)))


@njit
def _step(g, state, place, own, tag):  # type: ignore[no-untyped-def]
    """The edge to a successor in RAW. `own` is the label with which the state stutters."""
    after = peek(g, f.RAW) + 8 * peek(g, f.WORDS) * place
    target = _number(g, after, _form_at(g, place), peek(peek(g, f.TARGETS), place))
    _draft_label(g, own, tag)
    if peek(g, p.ACTIONS) != 0:
        call5(peek(g, p.ACTIONS), state, after, peek(g, p.KEY) + 8, g + 8 * f.TRAP, 0)
    if peek(g, f.TRAP) != 0 and target >= peek(g, f.STATES):
        _excuse(g, state, after)
        target = f.NOWHERE
    return _edge(g, target)


@njit
def _note_renamings(g, edges, count):  # type: ignore[no-untyped-def]
    """Store the renaming of each new edge. Stuttering has none, nor has a step beyond a bound."""
    for at in range(count if peek(g, p.WIDTH) != 0 else 0):
        renaming = p.SAME_NAMES
        if at > 0 and peek(edges, at) & f.HALF < peek(g, f.STATES):
            renaming = peek(peek(g, p.RENAMED_BY), peek(peek(g, p.PLACES), at))
        store_half(peek(g, p.RENAMING_OF), peek(g, p.EDGE_COUNT) + at, renaming)


@njit
def labelled(g, state, number):  # type: ignore[no-untyped-def]
    """Write the edges of any state behind the stored ones. Returns their count, or NONE at a trap.

    A step has an edge for each obligation that it meets, or one without. A step that ends at a
    `within` stutters to a state beyond the bound.
    """
    poke(g, p.FAILED_PLACE, NONE)
    own = _stuttering(g, state)
    _look_up(g, expand(g, state))
    if peek(g, f.TRAP) != 0:
        return NONE
    words = peek(g, f.WORDS)
    edges = peek(g, p.EDGES) + 8 * peek(g, p.EDGE_COUNT)
    poke(edges, 0, number | (own << p.LABEL_SHIFT))
    count = 1
    entry, end, size = entries(g)
    while entry < end:
        role = role_of(g, entry)
        place = peek(entry, f.ENTRY_PLACE)
        tag = obligation_of(g, role, entry) << p.OBLIGATION_SHIFT
        entry += size
        if place < 0:
            is_cut = peek(role, f.ROLE_CUTS) != 0
            if is_cut or tag != 0:
                _draft_label(g, own, tag | p.STUTTERS)
                poke(edges, count, _edge(g, peek(g, f.STATES) + own if is_cut else f.NOWHERE))
                count += 1
            continue
        place = peek(peek(g, p.FIRST), place)
        latest = peek(peek(g, p.LATEST), place)
        if latest != 0:
            if tag == 0:
                continue
            earlier = peek(edges, latest)
            _draft_label(g, earlier >> p.LABEL_SHIFT, tag | (tag_of(g, earlier) & p.FAULT))
            edge = _edge(g, earlier & f.HALF)
            if edge == earlier or tag_of(g, earlier) >> p.OBLIGATION_SHIFT == 0:
                poke(edges, latest, edge)
                continue
        elif same(peek(g, f.RAW) + 8 * words * place, state, words):
            continue
        else:
            if peek(role, f.ROLE_FAULT) != 0 and not without_fault(g, place):
                tag |= p.FAULT
            edge = _step(g, state, place, own, tag)
            if peek(g, f.TRAP) != 0:
                poke(g, p.FAILED_PLACE, place)
                return NONE
        poke(edges, count, edge)
        poke(peek(g, p.PLACES), count, place)
        poke(peek(g, p.LATEST), place, count)
        count += 1
    _note_renamings(g, edges, count)
    return count


@njit
def label_all(g, start, end):  # type: ignore[no-untyped-def]
    """Store the edges of some states. Returns the first state with a trap, or NONE."""
    for number in range(start, end):
        if peek(g, p.EDGE_COUNT) > peek(g, p.EDGE_LIMIT):
            poke(g, f.STOP, f.NO_MEMORY)
        if stopped(g):
            break
        count = labelled(g, state_of(g, number), number)
        if count < 0:
            return number
        poke(g, p.EDGE_COUNT, peek(g, p.EDGE_COUNT) + count)
        poke(peek(g, p.OFFSETS), number + 1, peek(g, p.EDGE_COUNT))
        poke(g, f.VISITS, number)
    return NONE


@njit
def number_starts(g, states, count):  # type: ignore[no-untyped-def]
    """Fill STARTS. A state in which an atom has no value gets NOWHERE."""
    for at in range(count):
        state = states + 8 * peek(g, f.WORDS) * at
        form = state
        renaming = p.SAME_NAMES
        if peek(g, p.WIDTH) != 0:
            form = peek(g, f.FORMS)
            renaming = canonical(g, state, form)
        number = _number(g, state, form, peek(g, f.STATES))
        is_stored = number < peek(g, f.STATES)
        store_half(peek(g, p.START_RENAMINGS), at, renaming if is_stored else p.SAME_NAMES)
        if peek(g, f.TRAP) != 0:
            _excuse(g, state, state)
            number = f.NOWHERE
        store_half(peek(g, p.STARTS), at, number)
    poke(g, p.START_COUNT, count)
    return 0


@njit
def classify(g, placement, bits):  # type: ignore[no-untyped-def]
    """Give each label the class of its letter as the automaton reads it, under one placement.

    The table at `bits` has the bit of each of the automaton's atoms.
    """
    key = peek(g, p.KEY)
    classes = peek(g, p.CLASSES)
    count = peek(g, p.LABEL_COUNT)
    for label in range(1, count):
        letter = key_at(peek(g, p.LABELS), label) + 8
        for word in range(peek(classes, p.TABLE_WORDS)):
            poke(key, word, 0)
        for atom in range(peek(g, p.ATOM_COUNT)):
            bit = peek(bits, atom)
            truth = (peek(letter, bit >> 6) >> (bit & 63)) & 1
            poke(key, atom >> 6, peek(key, atom >> 6) | (truth << (atom & 63)))
        store_half(peek(g, p.CLASS_OF), placement * count + label, interned(g, classes))
    return 0
