"""The words through which Python and the kernels of the graph talk, and the formats of their data.

States are numbered through the arenas of all workers. A case is a claim for one value of its
parameters. Cases are judged in batches, and a mask has a bit for each case of the batch.
"""

from __future__ import annotations

# The states.
WORDS = 0
STATES = 1  # how many
ROWS = 2  # their address: one after the other, level by level
SHOWN_WORDS = 3  # the first words of a state, which tell it from others: all, or those of its view
INDEX = 5  # a hash table of 32-bit entries: the number of a state plus 1, below a tag
SLOTS = 6
TAGS = 7  # the bits of an entry that hold the tag

# The spec's functions, and their buffers.
EXPAND = 8
CANONICAL = 9
CONSTRAINT = 10  # 0 unless it has cut the search
CONDITIONS = 11
ACTIONS = 12  # a table of functions that expand by one action each; it ends with 0
RAW = 13
RAW_LIMIT = 14
FORMS = 15  # the canonical forms of successors that wait to be looked up
TARGETS = 16  # their hashes, then their numbers
COVERAGE = 17
LOG = 18  # behind the counters of COVERAGE
KEY_WORDS = 19
ROLES = 20
TRAP = 21
FORM_COUNT = 22
RESOLVED = 23  # the lists from this value of RING_HEAD on have positions in FORMS as targets

# The question: masks of cases.
CASES = 24
ENDLESS = 25  # waiting goes on where the goal is met
HOPELESS = 26  # the goal counts as never met
ALWAYS_ASKED = 27  # `when` counts as true
FROM_START = 28  # `when` is true in initial states only
FAULT_FREE = 29  # a loop has no faults
BLURRED = 30  # some obligations are ignored in loops, since they name nodes that are renamed
REGION = 31  # the marks that the states of a loop have: SETTLED or FAIR
INITIAL_END = 32  # the number behind the initial states
ROOTED = 33  # only loops are looked for, wherever they are

# The answer: masks of cases. A finding may lie where no run waits.
FOUND_STAY = 34
FOUND_LOOP = 35
FOUND_CUT = 36
FOUND_ASKED = 37
ASCENDING = 38  # 1 while every step has led to a greater state

# Work space.
MARKS = 40  # a word a state
RANKS = 41  # 32 bits a state: FRESH, QUEUED, CLOSED, or OPEN plus the lowest position it reaches
STACK = 42  # 32 bits for each state whose component is not complete
HEIGHT = 43
FRAMES = 44  # a word for each state of the depth-first path; or the queue of a breadth-first search
DEPTH = 45
ROOTS = 46  # 32 bits for each QUEUED state
ROOT_COUNT = 47
MOST_HEIGHT = 48
MOST_DEPTH = 49
MOST_ROOTS = 50
RING = 51  # the latest lists of edges
RING_WORDS = 52  # a power of two; one more list fits behind them
RING_HEAD = 53  # the words written so far
DIRECTORY = 54  # RING_WORDS / 8 values of RING_HEAD above a tag, by a state's lower bits
OBLIGATIONS = 55
OBLIGATION_COUNT = 56
OBLIGATION_LIMIT = 57
CHAINS = 58  # RING_WORDS / 8 hash chains of obligations
STAMP = 59

STOP = 60  # non-zero ends a kernel early, with a meaningless result
VISITS = 61

# The goal of a breadth-first search.
TO_CUT = 62  # 1: a cut; 0: a FAIR state
OWED_WEAK = 63  # the number of weak obligations with the current STAMP
OWED_UNMET = 64  # 1: a state in which the goal is not met

# The look beyond the bounds.
BEYOND = 65  # the `expand` whose successors are looked at
KNOWN = 66  # a predicate of the successors that need no look, or 0

FIELDS = 160  # from 80 on: see `product/fields.py`

AHEAD = 64  # successors that are looked up together, so that their cache misses overlap
LOOK_AHEAD = 1 << 12  # words of edges that are computed before the search needs them

# Values of STOP.
ASKED_TO = 1
NO_MEMORY = 2

# The marks of a state: four masks at these shifts, and flags. Negative: a condition has no value.
BATCH = 15
ALL = (1 << BATCH) - 1
UNMET = 0
ASKED = BATCH
SETTLED = 2 * BATCH
FAIR = 3 * BATCH  # a fair run that refutes the case can return here for ever
SEEN = 1 << 60  # the next bit: seen while waiting
INSIDE = 1 << 62
TRAPPED = -(1 << 63)

HALF = (1 << 32) - 1
FRESH = 0
QUEUED = 1
OPEN = 2
CLOSED = HALF
MOST_STATES = (1 << 31) - 2

# The log of `expand`: an entry for each step and each role of its action.
LOGGED = 1 << 61  # added to the limit of `expand`
LOG_FILL = 0  # in words
LOG_LIMIT = 1
LOG_ENTRIES = 2
ENTRY_PLACE = 0  # the position in RAW, or -1 minus the number of the bound that cut the step
ENTRY_ROLE = 1
ENTRY_KEY = 2  # KEY_WORDS words: the arguments that tell obligations apart

# A role is an action with one fairness that covers it, or with none.
ROLE_GROUP = 0  # roles of one group share their obligations; 0: no obligations
ROLE_CASES = 1  # the cases that assume the fairness
ROLE_STRONG = 2
ROLE_FAULT = 3  # FAULT or 0
ROLE_CUTS = 4  # the cases for which a bound in the action is no budget
ROLE_OBLIGATION = 5  # the only obligation of a role without a key, once it is known; with a key, -1
ROLE_WORDS = 6

# A list of edges.
LIST_STATE = 0
LIST_COUNT = 1
LIST_BUSY = 2  # the cases with an enabled obligation
LIST_CUT = 3  # the cases that meet a cut
LIST_EDGES = 4

# An edge: the target in the lower half, then FAULT, then the number of its obligation or 0.
NOWHERE = HALF
FAULT = 1 << 32  # only faults lead there
OBLIGATION_SHIFT = 33

# An obligation is one WF or SF formula. Obligations are numbered from 1 as they are met.
OBLIGATION_ROLE = 0  # address
OBLIGATION_CHAIN = 1
OBLIGATION_STAMP = 2  # the following words are valid for this STAMP
OBLIGATION_NEXT = 3  # address of the next obligation of the component
OBLIGATION_ENABLED = 4  # in so many states
OBLIGATION_LAST = 5  # the last of them
OBLIGATION_TAKEN = 6
OBLIGATION_KEY = 7
