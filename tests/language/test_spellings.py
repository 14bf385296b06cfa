"""The syntax of later versions of Python means the same as its older spelling."""

import re
import sys

import pytest

from quorate.api.cache.digests import identity
from quorate.language import SpecErrors, instantiate
from quorate.language.ir.text.printer import print_ir
from quorate.tests.checkers.specs.cpython.specs import checked
from quorate.tests.generated.sources import loaded
from quorate.tests.reference_search import reference_search

HEAD = """
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Annotated, Generic, Literal, NamedTuple, NewType, TypeVar
from quorate.language import *
T, U = TypeVar("T"), TypeVar("U")
"""

# In a spec, `<<old¦new>>` has both spellings.
TYPE_STATEMENTS = {
    "aliases": """
<<Level = ¦type Level = >>Annotated[int, between(0, 2)]
<<Role = ¦type Role = >>Literal["a", "b"]
<<Row = ¦type Row[V] = >>tuple[<<T¦V>>, Level]
<<Levels = ¦type Levels = >>list["Level"]
Term = NewType("Term", Level)
@dataclass(frozen=True)
class Ask:
    level: Level
class Tell(NamedTuple):
    row: Row[Role]
<<Message = ¦type Message = >>Ask | Tell
class Box(Spec, Generic[T]):
    held: T | None = None
class Generated(Box[Message]):
    nodes: Nodes
    last: Message | None = None
    seen: dict[Node, Level] = {}
    log: Levels = []
    term: Term = Term(0)
    def higher(self, level: Level) -> Level:
        top: Level = max(level, 1)
        return top
    @action
    def ask(self, node: Node, level: Level):
        self.last = Ask(self.higher(level)); self.seen = {node: level}; self.log = [level]
    @action
    def tell(self, role: Role):
        self.held = Tell((role, 0))
""",
    "generic records and functions": """
@dataclass(frozen=True)
class <<Pair(Generic[T])¦Pair[V]>>:
    left: <<T¦V>>
    right: <<T¦V>>
    def first(self) -> <<T¦V>>:
        found: <<T¦V>> = self.left
        return found
class <<Cell(Generic[T])¦Cell[V]>>:
    def __init__(self, item: <<T¦V>>): self.item = item
def <<last¦last[W]>>(items: Sequence[<<U¦W>>]) -> <<U¦W>>:
    return items[-1]
class Generated(Spec):
    nodes: Nodes
    pair: Pair[bool] = Pair(False, True)
    cell: Cell[bool] = Cell(False)
    @action
    def swap(self):
        def <<same¦same[W]>>(one: <<U¦W>>) -> <<U¦W>>: return one
        self.pair = Pair(last([False, self.pair.right]), same(self.pair.first()))
        self.cell.item = self.pair.left
""",
    "generic mixins": """
N = TypeVar("N", bound=Node)
class <<Lending(Spec, Generic[N])¦Lending[V: Node](Spec)>>:
    holder: <<N¦V>> | None = None
    @request
    def take(self, who: <<N¦V>>) -> None:
        require(self.holder is None)
        self.holder = who
    @process
    async def give_back(self, me: <<N¦V>>) -> None:
        before: <<N¦V>> | None = self.holder
        await point("give")
        if before == me: self.holder = None
class <<Slot(Spec, Generic[T])¦Slot[V](Spec)>>:
    item: <<T¦V>> | None = None
    @action
    def put(self, item: <<T¦V>>): self.item = item
class Reader(Node): ...
class Generated(Lending[Reader]):
    nodes: Nodes[Reader]
    flag = part(Slot[bool])
""",
}
DEFERRED = {
    "forward references": """
if TYPE_CHECKING:
    from collections.abc import Iterable
def total(items: <<"Iterable[int]"¦Iterable[int]>>):
    return sum(items)
class Generated(Spec):
    nodes: Nodes
    last: <<"Sale | None"¦Sale | None>> = None
    counts: list[int] = [0, 0]
    @process
    async def clerk(self, me: Node) -> None:
        seen = self.counts[0]
        await point("write")
        self.counts[0] = seen + 1
        self.last = self.sold(me)
    def sold(self, by: Node) -> <<"Sale"¦Sale>>:
        return Sale(by, Price(True))
    @action
    def cancel(self, sale: <<"Sale"¦Sale>>):
        require(self.last == sale)
        self.last = None
@dataclass(frozen=True)
class Sale:
    by: Node
    price: <<"Price"¦Price>>
class Price(NamedTuple):
    high: bool
""",
    "a method that is named like a type": """
Members = set
@dataclass
class Group:
    nodes: <<Members¦set>>[Node]
    def set(self, node: Node): self.nodes.add(node)
class Generated(Spec):
    nodes: Nodes
    seen: <<Members¦set>>[Node] = set()
    group: Group = Group(set())
    @action
    def set(self, node: Node): self.seen.add(node); self.group.set(node)
""",
}
UNPACKING = """
class Generated(Spec):
    nodes: Nodes
    rows: list[list[int]] = [[1], [2]]
    tables: list[dict[int, int]] = [{1: 1}, {1: 2}]
    n: int = 0
    @action
    def count(self):
        self.n = len([<<x for row in self.rows for x in row¦*row for row in self.rows>>])
    @action
    def merge(self):
        both = {<<k: v for t in self.tables for k, v in t.items()¦**t for t in self.tables>>}
        self.n = both[1] + 1
"""
CASES = [
    pytest.param(text, id=name, marks=pytest.mark.skipif(sys.version_info < since, reason="syntax"))
    for since, texts in (((3, 12), TYPE_STATEMENTS), ((3, 14), DEFERRED))
    for name, text in texts.items()
]


def spelled(text, *, new):
    return HEAD + re.sub(r"<<(.*?)¦(.*?)>>", r"\2" if new else r"\1", text)


def compiled(source):
    with loaded(source) as spec:
        return instantiate(spec, {"nodes": 2})


@pytest.mark.slow
@pytest.mark.parametrize("text", CASES)
@pytest.mark.parametrize("first", ["", "from __future__ import annotations"], ids=["eager", "text"])
def test_both_spellings_compile_alike_and_run_alike(text, first):
    old, new = (first + spelled(text, new=one) for one in (False, True))
    instance = compiled(new)
    states = reference_search(instance.reference()).distinct
    assert states > 1
    assert checked(new).distinct_states == states
    assert print_ir(instance.ir) == print_ir(compiled(old).ir)


@pytest.mark.parametrize("text", CASES)
def test_a_result_can_be_remembered(text):
    with loaded(spelled(text, new=True)) as spec:
        assert identity((spec,)) or "@process" in text  # Processes have no digest.


@pytest.mark.slow
@pytest.mark.skipif(sys.version_info < (3, 15), reason="syntax")
def test_a_comprehension_may_unpack():
    old, new = (compiled(spelled(UNPACKING, new=one)).reference() for one in (False, True))
    assert reference_search(new).states == reference_search(old).states


@pytest.mark.slow
@pytest.mark.skipif(sys.version_info < (3, 15), reason="syntax")
def test_a_lazy_import_is_seen_through():
    source = f"""{HEAD}
lazy import time
lazy from math import gcd
class Generated(Spec):
    nodes: Nodes
    n: int = 4
    @action
    def go(self): self.n = gcd(self.n, 6)
"""
    assert reference_search(compiled(source).evaluator()).distinct == 2
    with pytest.raises(SpecErrors, match=r"time\.time would bring"):
        checked(source.replace("gcd(self.n, 6)", "int(time.time()) % 2"))


@pytest.mark.slow
def test_a_generic_mixin_runs_under_cpython():
    old = spelled(TYPE_STATEMENTS["generic mixins"], new=False)
    assert checked(old).distinct_states == reference_search(compiled(old).evaluator()).distinct


@pytest.mark.skipif(sys.version_info < (3, 12), reason="syntax")
def test_an_alias_that_contains_itself_is_left_to_cpython():
    source = f"""{HEAD}
type Tree = int | tuple[Tree, ...]
class Generated(Spec):
    nodes: Nodes
    tree: Tree = 0
    @action
    def grow(self): require(self.tree == 0); self.tree = (0, (0,))
"""
    with pytest.raises(SpecErrors, match="Tree is not a type"):
        compiled(source)
    assert checked(source).distinct_states == 2


@pytest.mark.skipif(sys.version_info < (3, 12), reason="syntax")
def test_the_digest_has_the_value_of_an_alias(monkeypatch):
    source = f"""{HEAD}
import os
type Level = Annotated[int, between(0, int(os.environ["MOST"]))]
class Generated(Spec):
    level: Level = 0
"""
    found = []
    for most in "112":
        monkeypatch.setenv("MOST", most)
        with loaded(source) as spec:
            found.append(identity((spec,)))
    assert found[0] == found[1] != found[2]
