"""The further words of the graph's block that the product needs, and the formats of their data.

A letter has a bit for each atom that is true of a step, or of the state before it. A label is a tag
followed by a letter. Labels are few, so an edge has only the number of its label.

A state beyond a bound can only stutter. It is known by the label of that step, and has the label's
number plus STATES.
"""

from __future__ import annotations

# The edges.
PREDICATES = 80  # the functions that add the bits of atoms to a letter
ACTIONS = 81  # 0 if no atom is about steps
LETTER_WORDS = 82
LABELS = 83  # a table
KEY = 84  # room for a label, a mask or a renaming that is being looked up
EDGES = 85
EDGE_COUNT = 86
EDGE_LIMIT = 87
OFFSETS = 88  # a word a state, and one more: the position of its first edge, which stutters
STARTS = 89  # 32 bits for each initial state: its number
START_COUNT = 90

# The successors of one state, by their places in RAW.
RECENT = 91  # RECENT_SLOTS places, by hash
FIRST = 92  # the first place with the same successor
LATEST = 93  # the position of the latest edge to it, or 0
PLACES = 94  # by the position of an edge
FAILED_PLACE = 95  # of the step on which an atom has trapped; negative: in the state
UNDEFINED = 96  # 1 if an atom has no value beyond a bound
UNDEFINED_STEP = 97  # the two states of the first such step

# The automaton. Its states are numbered as they are met.
LABEL_COUNT = 99
ATOM_COUNT = 100
CLASSES = 101  # a table of letters with a bit for each of its atoms
CLASS_OF = 102  # 32 bits for each placement and label
CLASS_COUNT = 103
TRANSITIONS = 104  # by state and class: the address of a list of transitions, or 0 if not known yet
MISSING = 105  # the index of the one that is needed next
MASK_WORDS = 106  # of the conditions of acceptance
HAS_MET_GOAL = 107  # a word for each state

# The product. A node has the graph's state in STATE_BITS bits, then its placement, and the
# automaton's state from bit SHIFT on.
SHIFT = 108
NODES = 109  # items in breadth-first order
NODE_COUNT = 110
SCAN = 111  # the next item to expand
IS_CUT = 112
BANS = 113  # a table of masks
BAN_OF = 114  # 32 bits a node: no loop takes a transition from it that requests one of these bits
FAIR_PARTS = 115
TOTALS = 116  # three masks about the transitions of a component
SEEN = 117  # 32 bits a node: the STAMP of the last search for a goal that has reached it

# The step that a walk looks for.
WANTED_GRANTS = 118  # the address of a mask
WANTED_OBLIGATION = 119
WANTED_NODE = 120
WALK = 121  # a table of the nodes that it has reached, each below the wanted obligation there
BEFORE = 122  # 32 bits for each of those: the number of the one that it came from

# Symmetry. A renaming has a word for each interchangeable node: the position that it gets.
WIDTH = 123  # the number of those nodes; 0 without symmetry
FIRSTS = 124  # for each node, the position of the first of its sort
RENAMING = 125  # the function that gives the form of a state, and the renaming that leads to it
RENAMINGS = 126  # a table
RENAMED_BY = 127  # by the place in RAW
RENAMING_OF = 128  # 32 bits for each edge
START_RENAMINGS = 129  # 32 bits for each initial state
STATE_BITS = 130
PLACEMENTS = 131  # an orbit, or 0: the nodes of a state that the formula's nodes may stand for
FIRST_PLACEMENTS = 132  # those with which runs begin
FIRST_PLACEMENT_COUNT = 133
OBLIGATION_ORBITS = 134  # 0 if no obligation names a node
NAMES_OF = 135  # 32 bits a node: the renaming to the names of its component's first node
SLOTS = 136  # for each two nodes, room for a renaming and a STAMP
GENERATORS = 137  # the addresses of the slots that the component has filled
GENERATOR_COUNT = 138

SAME_NAMES = 1  # the number of the renaming that changes nothing

# Orbits have the address of a row for each numbered item, or 0 if it names no node. The names of
# the row's nodes are the digits of an index into its table, which has 32 bits for each item.
ROW_TABLE = 0
ROW_COUNT = 1
ROW_NODES = 2

RECENT_SLOTS = 1 << 10

# A table numbers keys from 1. Key 0 is all zero. An entry has the next of its chain, then its key.
TABLE_WORDS = 0
TABLE_COUNT = 1
TABLE_LIMIT = 2
TABLE_ENTRIES = 3
TABLE_CHAINS = 4
TABLE_CHAIN_MASK = 5
TABLE_FIELDS = 6

# An edge has its target in the lower half, or NOWHERE if it only enables an obligation.
LABEL_SHIFT = 32

# A tag.
FAULT = 1  # no loop takes the edge
STUTTERS = 2
OBLIGATION_SHIFT = 2

# A list of transitions has their count. Each has its target, then its requests and its grants.

# Ranks above those of `graph/tarjan.py`. An item has a node, and above it 1 plus the position of
# the item before it.
FAIR = 1 << 31  # plus the number of the fair part
CUT = (1 << 32) - 2  # beyond a bound, where the automaton could go on
MOST_NODES = FAIR - 4
