"""Wild specs with untested options, computed initial values, and names read after their loops."""

from __future__ import annotations

from quorate.tests.generated.ir.names import Below
from quorate.tests.generated.python_types import completed
from quorate.tests.generated.wild import Wild, wild_source

VARIABLES = {
    "spot: Spot | None": ("None", "Spot(0)", "Spot(1)"),
    "top: Small | None": ("None", "size", "size - 1"),
    "row: Annotated[list[Small], at_most(4)]": ("[0] * size", "list(range(size + 1))", "[size]"),
    "rank: dict[Node, Small | None]": ("{n: 1 for n in nodes}", "dict.fromkeys(nodes, size)"),
    "crew: set[Node] | None": ("set(nodes)", "None"),
}

STATEMENTS = (
    "self.spot = Spot(SMALL) if BOOL else None", "self.top = self.spot.at",
    "self.top, w = self.spot",
    "self.spot = self.spot._replace(at=SMALL)", "self.top = self.rank[NODE]",
    "self.rank[NODE] = None", "self.row[self.top] = SMALL", "self.row[0] = self.top",
    "self.top = max(0, self.top - 1)", "require(self.rank[NODE] < INT)", "self.crew.discard(NODE)",
    "self.crew = None if BOOL else {NODE}", "require(len(self.crew) != INT)",
)  # fmt: skip

LOOPS = (
    "for K in range(SMALL): pass\nself.top = K",
    "for K in self.row[SMALL:]:\n if K == INT: break\nself.top = K",
    "for p in self.row:\n if p < INT: K = p\nself.row[0] = K",
    "K = 0\nfor K, _ in enumerate(self.row[:SMALL]): pass\nself.row[K] = SMALL",
)


class Unguarded(Wild):
    """A maker whose statements may meet None, or a name without a value."""

    def block(self, depth: int, indent: int) -> list[str]:
        """One of the templates, at times followed by other statements."""
        template = self.one(*self.one(STATEMENTS, LOOPS)).replace("K", self.fresh("last"))
        lines = [" " * indent + line for line in completed(self, template).split("\n")]
        return lines + (super().block(depth, indent) if self.below(3) == 0 else [])


def unguarded_source(below: Below) -> str:
    """A module as from `wild_source`."""
    size = "    size: int = parameter(2, at_least=1)\n"
    lines = (f"    {name} = {values[below(len(values))]}\n" for name, values in VARIABLES.items())
    source = wild_source(below, 40, Unguarded).replace(size, size + "".join(lines))
    return source.replace("nodes: Nodes\n", "nodes: Nodes = parameter(2)\n")
