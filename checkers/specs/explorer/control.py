"""The blocks of words through which Python and the kernels talk: one a worker.

A field is an index of an int64. Addresses are as the C functions of the native ABI take them.
The search stores a *key* of one word for each state: the packed state itself or, if it has several
words, the number of its row (`kernels/flat.py`) or the root of its tree (`kernels/tree.py`).
"""

from __future__ import annotations

# This worker's number, the number of workers, and the words in a state.
WORKER = 0
WORKERS = 1
WORDS = 2
TREE = 3  # address of this worker's block for the tree of wide states

# Flat states.
ROWS = 4  # address of the rows of all workers; 0 unless states are flat
ROW_TAGS = 5  # the bits of an entry that the number of a row does not need
ROW_BLOCKS = 6  # address of the count of the blocks of rows that workers have taken
NEXT_ROW = 7  # in this worker's block

# The arena: the keys that this worker has added to the table, in order.
ARENA = 8
COUNT = 9
LIMIT = 10  # no more keys than this
LEFT = 11  # states that it may still expand in this call

# The chunk of keys in hand: addresses.
CURSOR = 13  # the next
LAST = 14  # behind the last

# The table of keys, to which all workers add.
TABLE = 16
BUCKETS = 17

# Successors on their way to the table.
RAW_START = 18  # the flat states of the batch lie from here up to RAW
RAW = 20  # those of one state
RAW_LIMIT = 21
HELD_LIST = 19  # the addresses of those that the filter has not seen
HELD_FROM = 22  # those of the list from here up to HELD are not in the batch yet
HELD = 23
HASHES = 24  # the batch: keys that wait for their bucket to arrive from memory
PENDING = 25  # those from here up to FILL are not added yet
FILL = 26
FILTER = 27  # recent successors, each at the place its hash gives
FILTER_BITS = 28
SCRATCH = 29  # a few states' worth of words
TRAP = 30  # the trap site of the last call

# The spec's functions; 0 where there is none.
EXPAND = 32
CONSTRAINT = 33
CANONICAL = 34
STEPS = 35
PREDICATES = 36
UNBOUNDED = 37  # the `expand` of the spec without its `within`s: its steps are no deadlock

# What is looked for, as masks over predicates and step properties.
ALWAYS_MASK = 40
SOMETIMES_MASK = 41
STEP_MASK = 42
DEADLOCK = 43  # 1: a state without an enabled transition is a finding
REFINEMENTS = 44  # how many
REFINEMENT_TABLE = 45  # REFINEMENT_FIELDS words each
PREDICATE_COUNT = 46
STEP_COUNT = 47

# What need not be evaluated again.
STEPS_WANTED = 80  # STEP_MASK without the witnesses that are found
LAST_STATE = 81  # address of the state in which the predicates were evaluated last
LAST_HELD = 82  # their bits there
LAST_STALE = 83  # not zero if there are none
READ_WORD = 84  # the word and the bits that decide whether a step is right; see `SpecEntryPoints`
READ_MASK = 85
RIGHT_STEPS = 86  # 2**RIGHT_BITS cache lines; see `kernels/steps.py`
CHANGES = 87  # 2**CHANGE_BITS pairs of words
CHANGE_COUNT = 88
RIGHT_BITS = 89

# What was found: candidates of `finding_words(words)` words each.
FOUND_PREDICATES = 48  # one a predicate
FOUND_STEPS = 49  # one a step property
FOUND_REFINEMENTS = 50  # one a refinement
FOUND_OTHER = 51  # FOUND_DEADLOCK, FOUND_TRAP, ...
FOUND_BEFORE = 52  # one: the least predecessor of TARGET
TARGET = 53  # address of a state

# Counters.
CUT = 56  # successors outside the constraint
COUNTERS = 57  # how many words `expand` counts in
COVERAGE = 58
CLOSED_COVERAGE = 59  # COVERAGE as it was when the last level was closed
SPARE_COVERAGE = 60  # for steps that do not count

# Several workers.
SHARED = 64  # address of the lines that all share
YIELD = 65  # address of sched_yield
ROUND = 66  # how often the workers have met

# Levels that stay in the arenas.
OPEN = 70  # whether a level is being expanded; else the keys after LEVEL_END are to be looked at
LEVEL_END = 71  # the position in the arena at which the last level ends
LEVEL_ENDS = 72  # the positions of those that ended in this call
LEVEL_COUNT = 73  # how many they are
LEVEL_LIMIT = 74  # and how many they may be; 0: only expand the keys that are on offer

FIELDS = 128

# What kernels return. Where workers differ, the greatest counts.
DONE = 0  # all states are expanded
MORE = 1  # not yet; call again
RAW_FULL = 2  # a state has more successors than RAW holds
TREE_FULL = 3
TABLE_FULL = 4  # a worker has reached its LIMIT
LEVEL = 5  # a level ended on which something was found, or LEVEL_LIMIT is reached; call again
STOPPED = 6  # another worker stopped, or Python said so

# What passes return in place of a count or a position.
NONE = -1
OVERFULL = -2  # a state has more successors than RAW holds

# Findings of FOUND_OTHER.
FOUND_DEADLOCK = 0
FOUND_TRAP = 1  # while expanding: the state before
FOUND_STATE_TRAP = 2  # while evaluating a predicate or the constraint: the state itself
FOUND_STEP_TRAP = 3  # while evaluating a step property or a refinement: both states
OTHERS = 4

CHANGE_BITS = 10
FEW_WORDS = 4  # that are compared one by one
CHUNK = 128  # states that a worker takes at once
BATCH = 1024  # successors of a batch before they are looked up
ROW_BATCH = 256  # the same for flat states
ROW_BLOCK = 256  # rows that a worker takes at once
AHEAD = 40  # how many entries before its turn a bucket is asked for

REFINEMENT_FIELDS = 16
REFINEMENT_ABSTRACT = 0
REFINEMENT_EXPAND = 1
REFINEMENT_WORDS = 2
REFINEMENT_BEFORE = 3  # address of a packed abstract state
REFINEMENT_AFTER = 4
REFINEMENT_RAW = 5
REFINEMENT_RAW_LIMIT = 6
REFINEMENT_COVERAGE = 7  # scratch space for the abstract spec's coverage
REFINEMENT_FULL = 8  # set where the abstract state had more successors than that

# A worker's block for a tree. Leaves are numbered first, then inner nodes, children before parents.
TREE_LEAVES = 0  # the halves of a state's words
TREE_SHAPE = 1  # SHAPE_FIELDS halves for each leaf and node
TREE_PAIRS = 2  # the values of the two children, by the number of a node's value
TREE_NODES = 3  # address of the count of those
TREE_LIMIT = 4  # no batch is encoded once the count is above this
TREE_INDEX = 5  # halves that lead from a pair to its number
TREE_SLOTS = 6
TREE_TAGS = 7  # the bits of a slot that its number does not need
TREE_VALUES = 8  # a half for each leaf and node of the current state; the leaves are that state
TREE_OPENED = 9  # for each node, the value that its children belong to
TREE_STAGED = 10  # the values of the states that wait to be encoded, like TREE_VALUES
TREE_FILL = 11  # how many they are
TREE_BATCH = 12  # and may be
TREE_STALE = 13  # for each node, halves: how many of them need a new value there, and which
TREE_WORK = 14  # two words for each of them
TREE_HIDDEN = 15  # by the number of a view, a half: 1 + that of its hidden part; 0 without views
TREE_FIELDS = 16

SHAPE_PARENT = 0
SHAPE_HIGH = 1
SHAPE_LOW = 2
SHAPE_SKIP = 3  # the nodes of its subtree, if it pays to test whether that is unchanged; else 0
SHAPE_FIELDS = 4

# Sorted keys.
BLOCK = 64  # keys that are unpacked at once
DIGIT = 11  # bits that one pass of a sort looks at
PADDING = 2 * BLOCK  # words behind an array of keys that kernels may use

# Shared lines, of LINE words each: one for all, then LINES for each worker.
LINE = 16
LINES = 2
MEETING = 0  # where the worker is
CLAIMS = 1  # which of its keys are still to be expanded

MEETING_ARRIVED = 0  # the number of the last meeting that it has come to
MEETING_STATUS = 1  # two words: what it said in the last meetings

CLAIMS_CHUNKS = 0  # the chunks left: the number of the first, and of the one behind the last
CLAIMS_FIRST = 1  # address of the first key of chunk 0
CLAIMS_END = 2  # address behind the last key
CLAIMS_SIZE = 3  # bytes of a chunk
CHUNK_BITS = 32  # of a number in CLAIMS_CHUNKS

SHARED_STOP = 0  # of the line for all: non-zero stops all
SHARED_PAUSE = 1  # the number of the meeting in which a worker is waiting


def filter_words(words: int) -> int:
    """Words of an entry of a filter: whole cache lines, unless a state is much smaller."""
    return words if words <= FEW_WORDS else words + -words % 8


def finding_words(words: int) -> int:
    """Words of a finding: a flag, a number (a trap site), and two states."""
    return 2 + 2 * words


LEAVE_OUT = 1 << 62
"""Added to the limit of `expand`: successors equal to the state are counted, not written."""


PREFIX = "quorate_kernel_"
"""The prefix of kernel symbols in the bitcode."""
