"""The facts that `aliases.py` and its neighbours keep about each local.

A root is something that a value may share an object with. A position is a root and some steps.
"""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum, auto
from typing import NamedTuple

from ...ir.nodes import Expr, SourceSpan


class AliasTrait(Enum):
    """A fact without details."""

    SAME = auto()  # the object itself, not only an element, has another name
    UNLINKED = auto()  # the local may be another path than that of its `AliasOfPath`, or none
    FROZEN = auto()  # it cannot be changed in place
    CHANGEABLE = auto()  # it is not known to be a tuple or a frozenset
    STORED = auto()  # the state has taken a copy of it
    DEQUE = auto()
    VIEW = auto()  # the keys, values or items of a dict among its roots
    CONVERTED = auto()  # by `Seq(...)`, which gives the sets inside it the canonical order

    __hash__ = object.__hash__  # much faster than that of `Enum`


SAME, UNLINKED, FROZEN, CHANGEABLE, STORED, DEQUE, VIEW, CONVERTED = AliasTrait


class LocalRoot(NamedTuple):
    """The object of a local; if `former`, the one that it had before it got another."""

    name: str
    former: bool = False


UNKNOWN = LocalRoot("", former=True)
"""A root that never changes: a constant, or another element of the same list."""
REPEATED = LocalRoot("*", former=True)
"""A root of a value with two parts that may hold one object, such as `[x, x]`."""


class CopiedObjects(NamedTuple):
    """The objects of some forms that one store has copied into the state. See `sharing.py`."""

    number: int
    forms: frozenset[str]


class AliasOfLocal(NamedTuple):
    """The object itself is that of a local."""

    local: LocalRoot


class AliasOfPath(NamedTuple):
    """The local is exactly the path `AliasTable.links[number]`."""

    number: int


Root = str | LocalRoot | CopiedObjects
"""A string is the name of a variable."""
Fact = Root | AliasTrait | AliasOfLocal | AliasOfPath
Facts = frozenset[Fact]
Position = tuple[Root, ...]

# Steps in the position of a change, besides fields: a subscript, an append, any other method.
ITEM = "[]"
GROWS = "+"
RESIZES = "*"


def is_link(fact: Fact) -> bool:
    """True for a fact about the path that a local stands for."""
    return fact is UNLINKED or type(fact) is AliasOfPath


def has_other_name(facts: Iterable[Fact]) -> bool:
    """True if some facts say that the object itself has another name."""
    return any(fact is SAME or type(fact) is AliasOfLocal for fact in facts)


def in_variable(at: Position) -> bool:
    """True for a position in the state."""
    return isinstance(at[0], str)


def local_of(root: Fact) -> str:
    """The local that has the object of a root now; empty for any other fact."""
    return root.name if isinstance(root, LocalRoot) and not root.former else ""


class OrderFact(Enum):
    """A fact about the order of a collection. See `ordering.py`."""

    FIXED = auto()
    COUNTED = auto()  # that of a range
    LOOSE = auto()  # an accident
    NATIVE = auto()  # of Python's own `set`: with a `Set` as the other operand it gives a `Set`

    __hash__ = object.__hash__


class AliasTable:
    """The second names and the changes of one round. Branches merge the first three by union."""

    def __init__(self) -> None:
        self.facts: dict[str, Facts] = {}  # by local
        self.orders: dict[str, frozenset[OrderFact]] = {}  # by local
        self.places: dict[CopiedObjects, frozenset[Position]] = {}
        # The locals whose object was changed since, with the place of that.
        self.stale: dict[str, SourceSpan | None] = {}
        self.links: list[Expr] = []
        self.linked: dict[Root, set[AliasOfPath]] = {}  # those that read a root
        self.marks: dict[int, tuple[Expr, Facts]] = {}  # NOTE(marks)
        # All changed positions, with their sites.
        self.changes: list[tuple[Position, tuple[SourceSpan, ...]]] = []
        self.removed: set[str] = set()  # the locals that took a `pop`
        self.writing: Position = ()  # the position that the statement at hand changes
        self.gains: Facts | None = None  # the facts of what that statement puts in
