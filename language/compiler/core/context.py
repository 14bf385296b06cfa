"""The state of a unit under translation, and the meanings that a name can have."""

from __future__ import annotations

import ast
import contextlib
import dataclasses
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar

from ...base.attributes import replaced
from ...ir.nodes import Binder, Expr, For, Local, SourceSpan, Stmt
from ...ir.types import ANY_INT, Type
from .typing_rules import join


class Retranslate(Exception):
    """A local has got its type, or a function was rewritten, so the unit is translated again."""


class SkipStatement(Exception):
    """The statement at hand has an error (already noted): go on with the next one."""


class InliningOverflow(Exception):
    """The helpers of a unit take too many copies: nothing more of it is translated."""


@dataclasses.dataclass(frozen=True)
class SpecReference:
    """A name that stands for the spec itself: `self`, or the later state of a step property.

    In an assumption it stands for the parameters, and has no `state`.
    """

    after: bool
    state: bool = True


@dataclasses.dataclass(frozen=True)
class LoadTimeConstant:
    """A Python object known when the spec is loaded: a class, a function, a module, a number."""

    value: Any


@dataclasses.dataclass(frozen=True)
class OutOfScopeName:
    """A name that a loop or a `case` bound: under CPython it keeps its last value, here none."""

    line: int


Meaning = Expr | SpecReference | LoadTimeConstant | OutOfScopeName


LoopKey = tuple[SourceSpan | None, str]
"""The place of a loop and the name of its element."""


S = TypeVar("S")


class CrossRoundAnalysis:
    """The base of a state that an analysis keeps from one round of a unit to the next."""


class AnalysisStates(dict[type, Any]):
    """The states of analyses, each under its own class. One is made when it is first asked for."""

    def __missing__(self, kind: type) -> Any:
        found = self[kind] = kind()
        return found

    if TYPE_CHECKING:

        def __getitem__(self, kind: type[S]) -> S: ...


class CompileUnit(AnalysisStates):
    """State shared by a body and all that is inlined into it: locals with their types.

    Local names are unique within a unit. A local has one type, which holds all that is stored to
    it: a unit is built again until that is so (and `grown` is empty). Where a value grows
    with each store, that has no end, and the types are found by following the values instead.
    """

    def __init__(self, ruled_out: frozenset[ast.stmt]) -> None:
        self._ruled_out = ruled_out
        self.types: dict[str, Type] = {}
        self.hints: dict[str, Type] = {}  # what the author says of locals; Python does not check it
        self.followed: dict[str, Type] = {}  # all that was stored, by a round that followed it
        self.flow: dict[str, Type] | None = None  # in that round: what locals hold at this point
        self.place: SourceSpan | None = None  # of the function, for errors without a node
        self.is_claim = False  # the unit is a property that ends the search where it is False
        self.is_step = self.too_large = False
        # The refused places; None unless addresses are used.
        self.lost: set[SourceSpan | None] | None = None
        self.routes: list[Expr] = []  # see `encoding.py`
        self.begin()

    def begin(self) -> None:
        """Start a round. Each analysis starts anew, unless it is a `CrossRoundAnalysis`."""
        for kind in [kind for kind in self if not issubclass(kind, CrossRoundAnalysis)]:
            del self[kind]
        self.grown: list[str] = []  # a local for each store that widened its type
        self.endless = False  # a type will grow in every round
        self.flow = None if self.flow is None else {}
        self.names: dict[str, int] = {}
        self.stems: dict[str, str] = {}  # of each local, the name or text that the author knows
        self.bound: set[str] = set()  # locals that were stored to, on any way
        self.blank: dict[str, tuple[SourceSpan | str, ...]] = {}  # locals that were only given None
        self.defined: set[str] = set()
        self.outside = 0  # the number of names that were taken before the innermost `Do`
        self.obscure: set[SourceSpan | None] = set()  # of errors about addresses or their syntax
        self.translated: dict[ast.expr, Expr] = {}  # the latest value of each node
        self.dead = 0  # within how many branches that these parameters rule out
        # The first statements of those that were translated, for their errors, here or before.
        self.ruled_out = set(self._ruled_out)
        self.passes = 0  # through the bodies of loops, while values are followed

    def follow(self) -> None:
        """Have the next round follow what locals hold, store by store and round by round."""
        self.flow = {}

    def settle(self) -> None:
        """Have the next rounds use the types that were found by following."""
        self.flow = None
        self.types |= self.followed

    def is_blank(self, value: Expr) -> bool:
        """True for a local that can only be None."""
        return isinstance(value, Local) and value.name in self.blank

    def type_of(self, local: str, bound: Type) -> Type:
        """The type of a local at this point, or `bound` if nothing is stored to it."""
        return (self.types if self.flow is None else self.flow).get(local, bound)

    def hint(self, local: str, kind: Type) -> None:
        """Note what the author says of a local."""
        self.hints[local] = kind
        self.types.setdefault(local, kind)

    def store(self, local: str, kind: Type) -> Type | None:
        """Note that a value of a type is stored to a local: the type it has there, None if none."""
        self.bound.add(local)
        known = self.types.get(local)
        if self.flow is not None:
            known = self.hints.get(local)
            known = None if known == ANY_INT else known
        elif local in self.followed:
            return self.followed[local]
        found = kind if known is None else join(known, kind)
        if found is None:
            return None
        if self.flow is None:
            if known is not None and found is not known and found != known:
                self.grown.append(local)
            self.types[local] = found
            return found
        widest = join(self.followed.get(local, found), found)
        if widest is None:
            return None
        self.flow[local] = found
        self.followed[local] = widest
        return found

    def set_once(self, local: str, kind: Type) -> None:
        """Note the type of a local that nothing else is stored to."""
        self.types[local] = kind
        if self.flow is not None:
            self.flow[local] = kind

    def unreached(self, dead: bool) -> contextlib.AbstractContextManager[None]:
        """Within it, if `dead`, code is never reached: its values need not fit anywhere."""
        return replaced(self, "dead", self.dead + dead)

    def fresh(self, name: str) -> str:
        """A local name that is not taken in this unit."""
        count = self.names.get(name, 0) + 1
        found = name if count == 1 else f"{name}_{count}"
        while found in self.names:  # the author may have a name like that, too
            count += 1
            found = f"{name}_{count}"
        self.names[name] = count
        self.names.setdefault(found, 1)
        self.stems[found] = name
        return found


@dataclass(eq=False)
class KeywordArguments:
    """The arguments that a helper takes as `**fields`. None stands for itself."""

    # Without public attributes, none passes for a method of a dict.
    _values: dict[str, Expr | None]


class FloatFormula:
    """A function of ints and of other formulas. No attribute is public, so a spec finds none."""

    def __init__(
        self, function: Callable[..., Any], operands: tuple[FloatFormula | Expr, ...] = ()
    ) -> None:
        self._function = function
        self._operands = operands


class SelectedElements(NamedTuple):
    """Elements of `whole`, as `value` for each `key` in `keys`."""

    whole: ast.expr
    keys: ast.expr
    key: ast.Name
    value: ast.expr
    of_dict: bool


class OrderedKeys(NamedTuple):
    """The keys of a variable that keeps them, in their order."""

    variable: str
    keys: tuple[Expr, ...]


class LazyIterable(NamedTuple):
    """A value for each binding of nested binders."""

    binders: tuple[Binder, ...]
    value: Expr


@dataclass
class OrderRiskLoops:
    """The loops that need a check.

    `orders`: their rounds may not commute. `guards`: they do, but a false guard in one may hide an
    exception in another.
    """

    orders: set[LoopKey] = field(default_factory=set)
    guards: set[LoopKey] = field(default_factory=set)


class LoopOrderVerdicts(NamedTuple):
    """The outcome for the loops over sets in a unit. Statements are given by their identity."""

    doubts: OrderRiskLoops
    checks: dict[int, list[Stmt]]  # by the statement that they precede
    filters: dict[int, Expr]  # by loop: elements whose rounds do nothing need not be permuted


def loop_key(loop: For) -> LoopKey:
    """The identity of a loop, which survives rewriting."""
    return loop.span, loop.binder.name


@dataclasses.dataclass
class PatternMatch:
    """A pattern translated: when it matches, what it binds, what it shows of the subject."""

    tests: list[Expr]
    names: dict[str, Expr]
    narrowed: Type | None = None


@dataclass
class LoopContext:
    """A loop under translation, with a flag for each way out of it.

    `carried` maps the names that are read after a `break` to the locals that take them there.
    """

    node: ast.For | ast.While
    result: str | None
    returned: str
    broken: str
    finished: str
    carried: dict[str, str] = field(default_factory=dict)
    leave: Callable[[ast.stmt], None] | None = None  # hands a jump's facts to the end of the pass
    unlinked_at_break: set[str] = field(default_factory=set)
