"""Wild specs with Python's operations on lists and sets, second names and local collections."""

from __future__ import annotations

import re

from quorate.tests.generated.ir.names import Below
from quorate.tests.generated.wild import Wild, wild_source

HEADER = """import copy
from collections import deque
from itertools import chain, combinations, pairwise, permutations, product
from operator import itemgetter
"""
DECLARED = """    xs: Annotated[list[Small], at_most(3)] = [1, 0]
    crowd: set[Node] = set()
    logs: Map[Node, Annotated[deque[Small], at_most(2)]] = each([])
"""
LISTS = """
self.xs
list(self.logs[NODE])
[SMALL, SMALL]
[e_ for e_ in LIST if e_ != INT]
[e_ for k_, e_ in enumerate(LIST, 1) if k_ != INT]
[min(e_, f_) for e_, f_ in zip(LIST, reversed(LIST))]
[max(e_) for e_ in pairwise(LIST)]
[e_ for e_, _ in combinations(self.xs, 2)]
[e_ for e_, _ in product(self.xs, [0])]
list(chain(LIST, range(1, -1, -1)))
list(map(lambda e_: e_ // 2, filter(None, LIST)))
sorted(LIST, key=lambda e_: e_ % 2, reverse=INT > 1)
sorted(len(self.logs[e_]) // 2 for e_ in self.nodes)
sorted(set(LIST) ^ {0})
LIST[::-1]
LIST[-2:INT]
LIST[INT::2]
([SMALL] * len(self.xs))
[max(LIST, key=lambda e_: e_ % 2, default=0)]
[min(enumerate([1, *LIST]), key=itemgetter(1))[1]]
[next((e_ for e_ in LIST if e_ < INT), 0)]
copy.deepcopy(LIST)
""".strip().splitlines()
TESTS = """
LIST < LIST
LIST != LIST
LIST.count(INT) < 2
[*LIST, 1].index(1) < 2
self.crowd.isdisjoint(NODES)
self.crowd.union([NODE]).issubset(NODES)
len([e_ for e_ in self.crowd if self.logs[e_]]) < 2
all(len(self.logs[e_]) <= len(self.logs[f_]) + 1 for e_, f_ in permutations(self.crowd, 2))
max(self.crowd, key=lambda e_: len(self.logs[e_]), default=None) != NODE
next((e_ for e_ in self.nodes if self.logs[e_]), None) != NODE
list(self.nodes)[0] not in self.crowd
""".strip().splitlines()
CHANGES = """
self.xs = LIST[:3]
self.xs[1:] = LIST[:2]
del self.xs[INT:]
self.xs.sort(); self.xs.reverse()
if 1 in self.xs: self.xs.remove(1)
if len(self.xs) < 3: self.xs.insert(INT, SMALL)
T = []; T.extend(LIST); T.append(SMALL); T[0] = SMALL; self.xs = T[-3:]
T = self.xs.copy(); T += LIST; require(len(T) > 1); self.xs = [T.pop(1), T.pop()]
T = self.logs[NODE]; require(len(T) < 2); T.appendleft(SMALL); T.rotate(INT)
T = self.logs[NODE]; require(T); self.xs = [T.popleft(), *T]
T = set(); T.add(NODE); T |= NODES; T.discard(NODE); self.crowd = T
self.crowd ^= {NODE}
self.crowd.update(e_ for e_ in NODES if not self.logs[e_])
self.crowd.add(choose([e_ for e_ in self.nodes if e_ not in self.crowd]))
for T in self.crowd: self.logs[T].clear()
for T, e_T in enumerate(self.xs): self.xs[T - 1] = e_T
""".strip().splitlines()


class WithLists(Wild):
    """Fills the templates above into conditions and statements."""

    locals = 0

    def filled(self, templates: list[str], depth: int = 1) -> str:
        """One of the templates, with its holes filled."""
        self.locals += 1
        parts = {
            "LIST": lambda: self.filled(LISTS if depth else LISTS[:3], 0),
            "INT": lambda: self.int_(0),
            "SMALL": lambda: self.small(0),
            "NODES": lambda: self.nodes(0),
            "NODE": lambda: self.node(0),
            "T": lambda name=f"own{self.locals}": name,
        }
        return re.sub("|".join(parts), lambda found: parts[found[0]](), self.one(*templates))

    def bool_(self, depth: int) -> str:
        return f"({self.filled(TESTS)})" if self.below(2) else super().bool_(depth)

    def _simple(self) -> str:
        return super()._simple() if self.below(4) == 3 else self.filled(CHANGES)


def list_source(below: Below) -> str:
    """A module as from `wild_source`, with three more variables."""
    nodes = "    nodes: Nodes\n"
    return HEADER + wild_source(below, maker=WithLists).replace(nodes, nodes + DECLARED)
