"""Code that could show the order of a set or of nodes compiles, and fails only if it does."""

from __future__ import annotations

import pytest

from quorate import api
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language import SpecErrors
from quorate.tests.generated.orders import assert_as_every_order, translated
from quorate.tests.generated.sources import instance_of

pytestmark = pytest.mark.slow

PAIRS = "for a, b in combinations(ANY(self.ss), 2)"
ROWS = "[x + k for x in ANY(self.ss)] for k in (0, i)"
DICT = "d = {x: x + i for x in self.ss}\n"


@pytest.mark.parametrize(
    "body",
    [
        f"self.out = [int(all(a + b > 4 * i {PAIRS}))]",
        f"require(all(a < b {PAIRS}))",
        f"self.out = [int(all(a > i {PAIRS}))]",
        f"self.out = [int(any(a > i {PAIRS} if b != 2))]",
        f"self.out = [sum(a * b > i {PAIRS})]",
        "s = {1, i}; self.out = [sum(a > 0 for a, b in combinations(list(ANY(s)), 2))]",
        "self.out = [sum(a < b for a, b in combinations(range(i), 2))]",
        f"self.out = [sum(a > i {PAIRS})]",
        f"self.out = [sum(a + b > k + j for k in (0, i) {PAIRS} for j in range(2))]",
        "self.out = [int(all(p[0] < 3 for p in combinations(ANY({1, i}), 2)))]",
        f"self.out = sorted(set().union(*({ROWS})))",
        f"self.out = sorted(self.ss.intersection(*[{ROWS}]))",
        f"self.ss.difference_update(*({ROWS}))",
        f"self.out = sorted(sum(({ROWS}), []))",
        DICT + "self.out = sorted(set().union(*(d.values() for _ in range(i))))",
    ],
)
def test_an_expression_ends_as_all_its_orders_do(body: str) -> None:
    assert_as_every_order([body])


@pytest.mark.parametrize(
    "body",
    [
        f"self.out = sum(({ROWS}), [])",
        f"self.out = [a {PAIRS}]",
        DICT + "keys = d.keys(); require(all(a < b for a, b in combinations(keys, 2)))",
        DICT + "require(all(a < b for a, b in combinations(list(d.items()), 2)))",
        DICT + "require(all(a < b for a, b in combinations(d, 2)))",
        DICT + "require(all(a < b for a, b in combinations(d.keys(), 2)))",
        DICT + "require(all(a < b for a, b in combinations(d.values(), 2)))",
    ],
)
def test_an_order_that_is_kept_or_belongs_to_a_dict_is_refused(body: str) -> None:
    with pytest.raises(SpecErrors, match=r"Q20[34]"):
        translated([body])


RING = """
from itertools import combinations
from quorate.language import *

class Ring(Spec):
    members: set[int] = {0, 1, 2}
    has_turned: bool = False

    @action
    def turn(self) -> None:
        require(STEP)
        self.has_turned = True

    @invariant
    def linked(self) -> bool:
        return CLAIM
"""


@pytest.mark.parametrize(("place", "other"), [("STEP", "CLAIM"), ("CLAIM", "STEP")])
@pytest.mark.parametrize(("test", "outcome"), [("(a + 1) % 3 == b", "holds"), ("a < b", "error")])
def test_cpython_decides_if_the_order_of_a_pair_shows(tmp_path, place, other, test, outcome):
    spec = tmp_path / "ring.py"
    search = f"any({test} for a, b in combinations(self.members, 2))"
    spec.write_text(RING.replace(place, search).replace(other, "True"))
    assert api.check(str(spec), trace_dir=tmp_path).outcome == outcome


CELLS = """
from collections import namedtuple
from quorate.language import *

Cell = namedtuple("Cell", "time owner")

class Generated(Spec):
    nodes: Nodes
    cells: set[Cell] = set()
    last: {declared} = None

    @invariant
    def has_newest(self) -> bool:
        return all(cell <= max(self.cells) for cell in self.cells)

    @action
    def write(self, n: Node, flag: bool) -> None:
        self.last = n
        self.cells.add(Cell(1, {owner}))
"""


@pytest.mark.parametrize(
    ("declared", "owner", "ordered"),
    [
        ("Node | None", "int(flag)", False),
        ("Node | None", "n", True),
        ("Node | None", "self.last", True),
        ("Node | None", "(n, 1)", True),
        ("Node | int | None", "self.last", True),
    ],
)
def test_untyped_fields_order_only_nodes_that_get_there(
    declared: str, owner: str, ordered: bool
) -> None:
    made = instance_of(CELLS.format(declared=declared, owner=owner), 2)
    assert made.ir.sorts[0].ordered is ordered
    assert explore(made).verdict is Verdict.HOLDS
