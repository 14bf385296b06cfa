"""Wild specs with a dict of either encoding, and constant tables."""

from __future__ import annotations

import re

from quorate.tests.generated.ir.names import Below
from quorate.tests.generated.wild import Wild, wild_source

HEADER = """
from collections import Counter, defaultdict
NEXT = {2: 0, 0: 1, 1: 700}
PEERS = [{1}, set(), {0, 1}]
"""

KEYS = {"Node": "NODE", "Small": "SMALL", "int": "SMALL * 90", "tuple[Node, int]": "(NODE, SMALL)"}

ANY = (
    "D.pop(K, None)", "if K in D: D.clear()", "del D[choose(D)]", "D = D.copy()",
    "?K in D", "?len(D) < 2", "?not D", "?D.keys() <= {K}", "?D != {}",
    "?NEXT.get(INT, 1) == 1", "?INT in PEERS[SMALL]", "?any(p + q > INT for p, q in NEXT.items())",
)  # fmt: skip
KINDS = {
    "dict[KEY, Small] = {}": (
        "D[K] = SMALL", "D.setdefault(K, SMALL)", "D |= {K: SMALL}", "D = {K: 0, **D}",
        "D = D | dict.fromkeys([K], 1)", "D = {p: q for p, q in D.items() if q != INT}",
        "for p, q in D.items(): D[p] = q // 2", "own = dict(D); own[K] = SMALL; D = own",
        "?D.get(K, 5) > INT", "?sum(D.values()) < 2", "?D == {K: INT}", "?not D or D[K] > 0",
        "?INT not in D.values()", "?all(q < 2 for q in Counter(D.values()).values())",
    ),
    "Annotated[dict[KEY, Node | None], at_most(2)] = {}": (
        "D[K] = None", "D[K] = NODE", "?D.get(K, NODE) is None",
    ),
    "dict[KEY, list[Small]] = {}": (
        "if sum(map(len, D.values())) < 2: D.setdefault(K, []).append(SMALL)", "D[K] = [SMALL]",
        "D[choose(D)].pop()", "for row in D.values(): row.clear()", "?INT in D.get(K, [])",
    ),
    "dict[KEY, dict[Node, Small]] = {}": (
        "D.setdefault(K, {})[NODE] = SMALL", "D[K] = each(1)", "D[choose(D)][NODE] //= 2",
        "?NODE in D.get(K, {})",
    ),
    "dict[KEY, set[Node]] = defaultdict(set)": (
        "D[K].add(NODE)", "D[K] -= {NODE}", "require(not D[K] or NODE in D[K])",
    ),
    "Counter[KEY] = Counter()": (
        "if D.total() < 2: D[K] += 1", "if not D: D.update([K, K])", "?D[K] < 2",
    ),
}  # fmt: skip
"""Declarations, each with statements and, after `?`, conditions. The first statement adds a key."""


def dict_source(below: Below, fuel: int = 25) -> str:
    """A module as from `wild_source`, with one more variable."""
    kind = list(KINDS)[max(0, below(len(KINDS) + 2) - 2)]
    key = list(KEYS)[below(len(KEYS))]

    class WithDict(Wild):
        def filled(self, *, condition: bool) -> str:
            every = (*KINDS[kind][:1] * 4, *KINDS[kind], *ANY)
            text = self.one(*(one for one in every if one.startswith("?") is condition))
            parts = {
                "D": lambda: "self.table",
                "INT": lambda: self.int_(0),
                "SMALL": lambda: self.small(0),
                "NODE": lambda: self.node(0),
            }
            text = re.sub(r"\bK\b", KEYS[key], text.removeprefix("?"))
            return re.sub(rf"\b({'|'.join(parts)})\b", lambda found: parts[found[0]](), text)

        def bool_(self, depth: int) -> str:
            return f"({self.filled(condition=True)})" if self.below(2) else super().bool_(depth)

        def _simple(self) -> str:
            return super()._simple() if self.below(4) == 3 else self.filled(condition=False)

    nodes = "    nodes: Nodes\n"
    declared = f"{nodes}    table: {kind.replace('KEY', key)}\n"
    return HEADER + wild_source(below, fuel, maker=WithDict).replace(nodes, declared)
