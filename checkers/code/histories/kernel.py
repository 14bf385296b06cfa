"""The search of Wing, Gong and Lowe over flat arrays. `native.py` makes machine code of it.

Operations lie in chains, each taken from its head: first the chains of answered operations, in
which none overlaps the next, then those of open ones. The front is the earliest answer among the
heads, and an operation may be next if it was called before the front. A configuration is the
heads and the model's state; none is expanded twice. These rules cut the search, and lose no order:

1. A read that fits is taken at once, and nothing is tried in its place.
2. Of equal operations that may be next, the one that is answered first is taken.
3. An open operation must change the state, and is not followed by a write that ignores the state.
4. A configuration is dropped if an earlier one differs only in having used fewer open operations.

The functions run as they are under CPython too, where a wrong index raises an error.
"""

from typing import Any

Words = Any  # an array of 64-bit integers

NEVER = 1 << 60
# These two stand in place of a state.
NONE = -(1 << 62)
MISSING = 1 - (1 << 62)
JUNK = -1  # a value that no operation observes
MASK = (1 << 63) - 1

# Results of `advance`.
PAUSED, FOUND, EXHAUSTED, FULL, ASKING = range(5)

# The control block. CLOSED and CHAINS count chains; the others about `seen` count its words.
FUEL, DEPTH, CLOSED, CHAINS, SEQUENTIAL, INITIAL, REACHED = range(7)
WIDTH, TOP, LINKED, SIZE, BUCKETS, SLOTS, SLOT, ASKED, FRAMES = range(7, 16)
CONTROL = 16

# An operation. In a sequential search, an open one waits until AFTER_CHAIN is beyond AFTER.
# MARK is the configuration in which an open one was taken, on the current path.
# An open one of rank ENDLESS is not used up.
CALL, ANSWER, KIND, RANK, OPTIONAL, AFTER_CHAIN, AFTER, MARK = range(8)
OPERATION = 8
ENDLESS = -1

# A kind of operation: a test of the state, then an effect. APPEND adds text[OPERAND:END].
TEST, EXPECTED, EFFECT, OPERAND, END = range(5)
KIND_WORDS = 5
ANY, IS, IS_NOT, ASK = range(4)
KEEP, SET, ADD, APPEND = range(4)

# A frame of the stack. Choice 0 leaves an optional operation out; the others are its outcomes.
ENTRY, CURSOR, CHAIN, CHOICE, TAKEN = range(5)
FRAME = 5

# A configuration in `seen`: the open operation that led to it, if any, and the latest configuration
# before it that has one. Its key begins at STATE.
NEXT, OPENED, EARLIER, STATE, FRONT, HEADS = range(6)


def descend(trie: Words, node: int, text: Words, start: int, end: int, grow: int) -> int:
    """The node for a node's text plus some bytes; JUNK if there is none and the trie may not grow.

    A node is its byte, first child and next sibling. Word 0 of the root has the size of the trie.
    """
    for at in range(start, end):
        if node == JUNK:
            break
        child = trie[node + 1]
        while child != 0 and trie[child] != text[at]:
            child = trie[child + 2]
        if child == 0 and grow != 0:
            child = trie[0]
            trie[0] += 3
            trie[child] = text[at]
            trie[child + 2] = trie[node + 1]
            trie[node + 1] = child
        node = child if child != 0 else JUNK
    return node


def mixed(code: int, word: int) -> int:
    """A hash code with one more word."""
    code = ((code ^ word) * 0x2545F4914F6CDD1D) & MASK
    return code ^ (code >> 29)


def bucket_of(c: Words, seen: Words, entry: int) -> int:
    """The bucket for the key of a configuration."""
    code = 1
    for at in range(entry + STATE, entry + c[WIDTH]):
        code = mixed(code, seen[at])
    return mixed(code, 0) & (c[BUCKETS] - 1)  # type: ignore[no-any-return]


def passes(kinds: Words, kind: int, state: int) -> bool:
    """False if the test of a kind rules a state out."""
    test = kinds[kind + TEST]
    same = kinds[kind + EXPECTED] == state
    return not ((test == IS and not same) or (test == IS_NOT and same))


def choose(c: Words, ops: Words, kinds: Words, heads: Words, stack: Words, seen: Words) -> int:
    """The chain whose head the top frame tries next; -1 if there is none."""
    frame = c[DEPTH] * FRAME
    state = seen[stack[frame + ENTRY] + STATE]
    front = seen[stack[frame + ENTRY] + FRONT]
    while stack[frame + CURSOR] < NEVER:
        best = -1
        least = NEVER
        for chain in range(c[CLOSED]):
            op = heads[chain]
            ready = ops[op + CALL] < front and stack[frame + CURSOR] < ops[op + RANK] < least
            if ready and (ops[op + OPTIONAL] != 0 or passes(kinds, ops[op + KIND], state)):
                best = chain
                least = ops[op + RANK]
        c[FUEL] -= c[CLOSED] >> 4
        stack[frame + CURSOR] = least
        if best >= 0 and not has_twin(c, ops, heads, heads[best], front):
            return best
    for chain in range(c[CLOSED] + stack[frame + CURSOR] - NEVER, c[CHAINS]):
        op = heads[chain]
        c[FUEL] -= (chain & 7) == 0
        waits = heads[ops[op + AFTER_CHAIN]] <= ops[op + AFTER]
        if ops[op + CALL] < front and not waits and passes(kinds, ops[op + KIND], state):
            stack[frame + CURSOR] = NEVER + chain + 1 - c[CLOSED]
            return chain
    return -1


def has_twin(c: Words, ops: Words, heads: Words, op: int, front: int) -> bool:
    """True if rule 2 prefers another operation."""
    if c[SEQUENTIAL] == 0:
        for chain in range(c[CLOSED]):
            other = heads[chain]
            if (
                ops[other + KIND] == ops[op + KIND]
                and ops[other + CALL] < front
                and ops[other + ANSWER] < ops[op + ANSWER]
                and ops[other + OPTIONAL] == ops[op + OPTIONAL]
            ):
                return True
    return False


def outcome(
    c: Words, kinds: Words, cache: Words, trie: Words, text: Words, kind: int, state: int, n: int
) -> int:
    """The state after the n-th outcome of an operation; NONE, or MISSING if Python has to tell."""
    if kinds[kind + TEST] == ASK:
        asked = (kind << 28) + n
        slot = 3 * (mixed(mixed(1, state), asked) & (c[SLOTS] - 1))
        c[SLOT] = slot
        c[ASKED] = asked
        return cache[slot + 2] if cache[slot] == state and cache[slot + 1] == asked else MISSING
    if n > 1 or not passes(kinds, kind, state):
        return NONE
    effect = kinds[kind + EFFECT]
    operand = kinds[kind + OPERAND]
    if effect == APPEND:
        return descend(trie, state, text, operand, kinds[kind + END], 0)
    return operand if effect == SET else state + operand if effect == ADD else state


def describe(c: Words, ops: Words, heads: Words, seen: Words, state: int) -> None:
    """Write the key of the current configuration behind the last one.

    All that was answered before the front is done, and a chain has at most one operation that
    spans it. So one bit for each chain tells its head, however long the history is.
    """
    entry = c[TOP]
    front = NEVER
    for chain in range(c[CLOSED]):
        front = min(front, ops[heads[chain] + ANSWER])
    seen[entry + STATE] = state
    seen[entry + FRONT] = front
    for at in range(entry + HEADS, entry + c[WIDTH]):
        seen[at] = 0
    for chain in range(c[CLOSED]):
        if c[SEQUENTIAL] != 0:
            seen[entry + HEADS + (chain >> 1)] |= heads[chain] // OPERATION << 31 * (chain & 1)
        elif front < ops[heads[chain] - OPERATION + ANSWER] < NEVER:
            seen[entry + HEADS + chain // 63] |= 1 << chain % 63
    c[FUEL] -= c[CLOSED] >> 4


def is_covered(c: Words, ops: Words, seen: Words, other: int) -> bool:
    """True if rule 4 drops the new configuration for one in the bucket that begins at `other`."""
    while other != 0:
        at = STATE
        while at < c[WIDTH] and seen[other + at] == seen[c[TOP] + at]:
            at += 1
        used = other if at == c[WIDTH] else -1
        while used > 0:
            c[FUEL] -= 1
            mark = ops[seen[used + OPENED] + MARK] if seen[used + OPENED] != 0 else -1
            used = 0 if mark == used else -1 if mark == 0 else seen[used + EARLIER]
        if used == 0:
            return True
        other = seen[other + NEXT]
    return False


def enter(
    c: Words, ops: Words, heads: Words, stack: Words, seen: Words, buckets: Words, state: int
) -> bool:
    """Take the operation that the top frame has chosen. False if that leads to nothing new."""
    entry = c[TOP]
    frame = c[DEPTH] * FRAME
    op = 0
    chain = -1
    seen[entry + OPENED] = seen[entry + EARLIER] = 0
    if c[DEPTH] >= 0:
        chain = stack[frame + CHAIN]
        parent = stack[frame + ENTRY]
        op = stack[frame + TAKEN] = heads[chain]
        if ops[op + RANK] != ENDLESS:
            heads[chain] += OPERATION
        seen[entry + EARLIER] = parent if seen[parent + OPENED] != 0 else seen[parent + EARLIER]
        if chain >= c[CLOSED] and heads[chain] != op:
            seen[entry + OPENED] = op
            ops[op + MARK] = entry
    describe(c, ops, heads, seen, state)
    bucket = bucket_of(c, seen, entry)
    if is_covered(c, ops, seen, buckets[bucket]):
        heads[chain] = op
        ops[op + MARK] = 0
        return False
    seen[entry + NEXT] = buckets[bucket]
    buckets[bucket] = entry
    c[TOP] = c[LINKED] = entry + c[WIDTH]
    c[DEPTH] += 1
    frame += FRAME
    stack[frame + ENTRY] = entry
    stack[frame + CURSOR] = -1
    stack[frame + CHAIN] = -1
    c[REACHED] = max(c[REACHED], seen[entry + FRONT])
    return True


def advance(
    c: Words,
    ops: Words,
    kinds: Words,
    heads: Words,
    stack: Words,
    seen: Words,
    buckets: Words,
    cache: Words,
    trie: Words,
    text: Words,
) -> int:
    """Search until the fuel is spent, or something is needed. The next call goes on from there."""
    if c[DEPTH] < 0:
        enter(c, ops, heads, stack, seen, buckets, c[INITIAL])
    while c[REACHED] != NEVER:
        c[FUEL] -= 1
        if c[FUEL] < 0:
            return PAUSED
        if c[LINKED] < c[TOP]:  # The buckets are new.
            bucket = bucket_of(c, seen, c[LINKED])
            seen[c[LINKED] + NEXT] = buckets[bucket]
            buckets[bucket] = c[LINKED]
            c[LINKED] += c[WIDTH]
            continue
        if c[TOP] + c[WIDTH] > c[SIZE] or c[DEPTH] + 2 > c[FRAMES]:
            return FULL
        frame = c[DEPTH] * FRAME
        if stack[frame + CHAIN] < 0:
            stack[frame + CHAIN] = choose(c, ops, kinds, heads, stack, seen)
            stack[frame + CHOICE] = 0
        chain = stack[frame + CHAIN]
        entry = stack[frame + ENTRY]
        choice = stack[frame + CHOICE]
        if chain < 0:
            if c[DEPTH] == 0:
                return EXHAUSTED
            c[DEPTH] -= 1
            op = heads[stack[frame - FRAME + CHAIN]] = stack[frame - FRAME + TAKEN]
            ops[op + MARK] = 0
            continue
        op = heads[chain]
        state = seen[entry + STATE]
        kind = ops[op + KIND]
        target = state
        reads = kinds[kind + EFFECT] == KEEP
        due = reads or c[SEQUENTIAL] != 0 or ops[op + ANSWER] == seen[entry + FRONT]
        if choice > 0 or ops[op + OPTIONAL] == 0 or not due:
            choice = max(choice, 1)
            target = outcome(c, kinds, cache, trie, text, kind, state, choice)
            if target == MISSING:
                return ASKING
            blind = kinds[kind + TEST] == ANY and kinds[kind + EFFECT] == SET
            if target == NONE or (blind and seen[entry + OPENED] != 0):
                stack[frame + CHAIN] = -1
                continue
        stack[frame + CHOICE] = choice + 1
        if reads and chain < c[CLOSED]:
            stack[frame + CURSOR] = NEVER + c[CHAINS]
        if chain < c[CLOSED] or target != state:
            enter(c, ops, heads, stack, seen, buckets, target)
    return FOUND
