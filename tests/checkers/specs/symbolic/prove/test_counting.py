"""Counts mean in the logic what they mean to Python in every size, or are refused."""

from __future__ import annotations

import itertools

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic import bits
from quorate.checkers.specs.symbolic.prove import engine
from quorate.checkers.specs.symbolic.prove.values import NotFirstOrder
from quorate.language import instantiate
from quorate.tests.depth import by_depth, sample, when_deep
from quorate.tests.generated.sources import loaded

from .finite import Finite

COUNTED = """
from quorate.language import *

class Generated(Spec):
    nodes: Nodes
    s: set[Node] = set()
    @action
    def add(self, n: Node) -> None:
        self.s.add(n)
"""
SIDES = [
    ("K", "1"),
    ("2 * K", "N"),
    ("K", "N // 2 + 1"),
    ("K", "N - 1"),
    ("K", "N - K"),
    ("K", "(N + 1) // 2"),
    ("K // 2", "1"),
    ("N - K", "2"),
    ("-2 * K", "1 - N"),
    ("3 * K", "7"),
    ("K * 4", "2 * N + 1"),
    ("3 * K", "2 * N"),
    ("K", "N // 2"),
    ("K", "N // 2 * 2"),
    ("K // 2", "N // 3"),
    ("K // -2", "-1"),
]
CLAIMS = [f"{left} {op} {right}" for left, right in SIDES for op in ("<=", "<", "==")]


def written(claim: str, count: str = "len(self.s)") -> str:
    return claim.replace("K", count).replace("N", "len(self.nodes)")


@pytest.mark.parametrize("size", [4, *when_deep(1, 2, 3, 5)])
def test_a_comparison_is_true_where_python_says(size: int) -> None:
    claims = sample(CLAIMS, 20)
    spellings = itertools.cycle(["len(self.s)", "sum(n in self.s for n in self.nodes)"])
    methods = (
        f"    @invariant\n    def c{at}(self) -> bool:\n        return {written(claim, count)}\n"
        for at, (claim, count) in enumerate(zip(claims, spellings, strict=False))
    )
    with loaded(COUNTED + "".join(methods)):
        finite = Finite("generated_spec:Generated", {"nodes": size})
    semantics = finite.instance.evaluator()
    said = {}
    for claim, item in zip(claims, finite.theory.lifted.ir.properties, strict=True):
        try:
            said[claim] = finite.theory.holds(item.predicate, finite.world)
        except NotFirstOrder:
            continue
    assert len(said) >= by_depth(10, 24)
    (state,) = semantics.initial_states()
    for members in range(size + 1):
        values = {"K": members, "N": size}
        wrong = [bits.same(bit, not eval(claim, values)) for claim, bit in said.items()]
        assert not finite.possible(finite.is_state(finite.world, state), bits.some(wrong)), values
        state = max((one.target for one in semantics.successors(state)), key=lambda s: len(s[0]))


@pytest.mark.parametrize(
    "count", ["sum(2 for n in self.s)", "sum(1 for a in self.s for b in self.s)"]
)
def test_a_sum_that_is_no_size_of_a_set_is_refused(count: str) -> None:
    with loaded(f"{COUNTED}    @invariant\n    def c(self) -> bool:\n        return {count} < 2\n"):
        finite = Finite("generated_spec:Generated", {"nodes": 2})
    with pytest.raises(NotFirstOrder):
        finite.theory.holds(finite.theory.lifted.ir.properties[0].predicate, finite.world)


ELECTION = """
from quorate.language import *

class Generated(Spec):
    nodes: Nodes
    vote: Map[Node, Node | None] = each(None)
    leaders: set[Node] = set()
    def wins(self, n: Node) -> bool:
        s = {{voter for voter in self.nodes if self.vote[voter] == n}}
        return {guard}
    @action
    def cast(self, voter: Node, n: Node) -> None:
        require(self.vote[voter] is None)
        self.vote[voter] = n
    @action
    def win(self, n: Node) -> None:
        require(self.wins(n))
        self.leaders.add(n)
    @invariant
    def few(self) -> bool:
        return len(self.leaders) <= {most} and all(self.wins(n) for n in self.leaders)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("guard", "most", "broken_with"),
    [
        ("2 * K > N", 1, None),
        ("2 * K >= N", 1, 2),
        *when_deep(
            ("K > N // 2", 1, None), ("K >= 2", 1, 4), ("K >= 1", 4, 5), ("K >= N - 1", 1, 2)
        ),
    ],
)
def test_a_claim_is_proved_unless_the_explorer_breaks_it(guard, most, broken_with) -> None:
    with loaded(ELECTION.format(guard=written(guard, "len(s)"), most=most)) as spec:
        build = lambda sizes: instantiate(spec, {"nodes": 3, **sizes})  # noqa: E731
        result = engine.prove(build({}), build, properties=["few"])
        explored = explore(build({"nodes": broken_with or 4}), workers=1)
    assert explored.verdict is (Verdict.VIOLATED if broken_with else Verdict.HOLDS)
    assert result.verdict is explored.verdict, result.reason
    assert not any("left out" in line for line in result.assumptions)
