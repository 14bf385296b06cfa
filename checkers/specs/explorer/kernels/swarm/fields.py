"""The words through which Python and the kernel of random runs talk, and the formats of tables."""

from __future__ import annotations

# The spec. An address of a function is 0 if the spec has no use for it.
WORDS = 0
ACTION_COUNT = 1
ACTIONS = 2  # a table of functions that expand by one action each
CONSTRAINT = 3
PREDICATES = 4  # `some_predicates`
STEP_PREDICATES = 5  # `steps`
REFINEMENTS = 6  # a table of a mapping, an `expand` and a number of words each; it ends with 0
OWN_BITS = 7  # a mask of the spec's variables, without the notes of a step
ARGUMENT_BITS = 8  # a mask of the notes with a step's parameters and choices
INITIAL = 9
INITIAL_COUNT = 10

# The question.
USUAL = 11  # the bits of PREDICATES in a state without a violation or a witness
WANTED = 12  # those of them that are still of interest
WANTED_OF_STEPS = 13
TOLERATED = 14  # by trap: 1 if it only rules out its step
MAX_DEPTH = 15
MAX_RUNS = 16

# Buffers.
STATE = 17
NEXT = 18
SUCCESSORS = 19
SUCCESSOR_WORDS = 20
IMAGES = 21  # two states of an abstract spec
COUNTERS = 22  # which `expand` needs
WEIGHTS = 23  # of the actions that have not been tried for this step
TRAP = 24

# The run under way.
RANDOM = 25
STEPS_LEFT = 26
PHASE = 27
PHASE_STEPS_LEFT = 28
LAST_LINK = 29
DEPTH = 30
ACTION = 31

# Totals.
RUNS = 32
STEPS = 33
LONGEST = 34
TAKEN = 35  # by action
NOTES_SEEN = 36  # all successors that were taken, joined by `or`
CELL_COUNT = 37
LATEST = 38  # the last run that found a new cell

# The tables of a round.
PHASES = 39
PHASE_COUNT = 40
VARIABLES = 41
VARIABLE_COUNT = 42
DIGESTS = 43  # the coarse and the fine digest of each variable
VIEWS = 44
VIEW_COUNT = 45
LINKS = 46
LINK_COUNT = 47
LINKS_KEPT = 48  # those behind it lead to no restart point
LINK_LIMIT = 49
POINTS_END = 50  # the address for the next restart point
POINTS_LIMIT = 51

# Uniform runs. An alternative is the number of an action, plus its case times CASES.
RUN = 52  # for each state of the run under way: the alternative that has led to it, and its words
ALTERNATIVES = 53  # a table, in any order
ALTERNATIVE_COUNT = 54
ALTERNATIVE = 55
CASE_WORD = 56  # the word of a state, and its bits, from which an action reads its case
CASE_SHIFT = 57
CASE_MASK = 58
SEEKS_DEADLOCK = 59
IS_STOPPED = 60  # by another thread
FIELDS = 61
CASES = 1 << 32

# The answers of `walk` and `simulate`.
GOES_ON = 0
HIT = 1  # the run to LAST_LINK violates a claim or reaches a witness; or a claim traps
STEP_TRAPS = 2  # ACTION traps at the end of that run
NEEDS_BUFFER = 3
ROUND_IS_FULL = 4

# A phase. The weight of each action follows, then masks of the paused nodes and of the others.
RUN_LENGTH = 0  # of a run that begins with this phase
PHASE_LENGTH = 1
HELD_BACK = 2  # of 256 arguments
PHASE_HEAD = 3

# A link is a step. The first link of a run has no parent, and its index is of an initial state.
PARENT = 0
LINK_ACTION = 1
LINK_INDEX = 2  # among the successors by the action
LINK_SIZE = 3
NO_PARENT = -1

# A restart point. Its state follows.
POINT_LINK = 0
POINT_DEPTH = 1
POINT_HEAD = 2

# A variable.
FIRST_WORD = 0
END_WORD = 1
WORD_MASK = 2
FIRST_LEAF = 3  # an address
END_LEAF = 4
DIGEST = 5  # the number of its coarse digest
VARIABLE_SIZE = 6

# A leaf is a bit field of a variable.
LEAF_WORD = 0
LEAF_SHIFT = 1
LEAF_MASK = 2
LEAF_READING = 3
LEAF_SALT = 4
LEAF_ENDS_ITEM = 5
LEAF_SIZE = 6
AS_VALUE = 0
AS_PRESENCE = 1
AS_SIZE = 2

# A view. A list of the addresses of its cells follows, then their hash table.
VIEW_DIGESTS = 0  # a mask
VIEW_CELLS = 1
VIEW_HEAD = 2
MOST_CELLS = 2048
SLOTS = 2 * MOST_CELLS
CELL_KEY = 0
CELL_VISITS = 1
CELL_POINT = 2
CELL_SIZE = 3
VIEW_SIZE = VIEW_HEAD + MOST_CELLS + SLOTS * CELL_SIZE
STEP_DIGEST = 62  # the number of the digest of the last step's action and branches
