"""A spec as it is searched up to renaming of interchangeable nodes.

Its code decides which nodes those are (`language/symmetry/order_dependence.py`). A sort whose nodes
may be told apart counts as ordered here, and is not renamed. Where a loop tells them apart only if
several elements meet a condition, that is watched in every state: the spec gets a statement before
the loop that fails then, and the search starts again without trusting that loop. Any other
action or predicate in doubt is compared on all renamings of each state, if these are few
(`lowering/equivariance.py`).

A spec that trusts its symmetry is not analysed. It loses the reduction once a counterexample turns
out to be no real run and, unless it was tested, for claims about runs.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import IntEnum
from typing import Any, TypeVar, cast

from quorate.language.base.diagnostics import Code, Diagnostic
from quorate.language.ir.analysis.order_conditions import CommuteCondition
from quorate.language.ir.nodes import (
    Apply,
    Bind,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    For,
    Local,
    Op,
    SourceSpan,
    SpecIR,
)
from quorate.language.ir.types import BOOL, IntType
from quorate.language.ir.walk import locals_bound, mapped, rewritten, with_sorts
from quorate.language.symmetry.atoms import with_all_renamings
from quorate.language.symmetry.errors import asymmetry_error
from quorate.language.symmetry.order_dependence import (
    SpecUnit,
    SymmetryBreak,
    dependences,
    needs_graph,
)
from quorate.language.symmetry.patterns import Interchangeable
from quorate.language.values.labels import Trap

from ...errors import AsymmetricSpec
from ...result import SymmetryObstacle
from .lowering.claims import roles
from .lowering.equivariance import NOTHING_COMPARED, ComparedUnits, difference_in

N = TypeVar("N")
_NONE = IntType(0, 0)
_ONE = IntType(0, 1)
_SEPARATELY = "check the other claims separately to keep the reduction for them"

MOST_RENAMINGS = 144
"""Renamings of a state that are compared, at most: those of five nodes, or of four and three."""


@dataclass(frozen=True)
class Unfollowed:
    """The reason why a claim of progress cannot follow the nodes of some sorts along a run."""

    why: str
    sorts: frozenset[str]
    span: SourceSpan | None


Doubted = For | SpecUnit | Unfollowed
"""A watched loop or a compared unit that has told nodes apart, or a claim that needs to."""

TRUST = SpecUnit("spec")
"""Stands for a trusted symmetry among the doubted."""


class SymmetryRules(IntEnum):
    """The means that may show a unit symmetric. Each includes those before it.

    A checkpoint stores the number, since its states depend on it.
    """

    LOOPS = 0
    LISTS = 1
    COMPARED_PREDICATES = 2
    COMPARED_ACTIONS = 3


class SymmetryUnsound(Exception):
    """Nodes must be told apart: in a loop or a unit, or to judge a claim of progress."""

    def __init__(self, doubted: Doubted) -> None:
        super().__init__()
        self.doubted = doubted


@dataclass(frozen=True)
class SymmetryReduction:
    """`ir` is what is compiled. `watched`: the loops with a condition and the `compared` units, by
    the subjects of their traps. `open`: why sorts are not renamed.
    """

    ir: SpecIR
    watched: Mapping[str, Doubted]
    open: tuple[Diagnostic, ...]
    compared: ComparedUnits = NOTHING_COMPARED

    @classmethod
    def of(
        cls,
        ir: SpecIR,
        doubted: Sequence[Doubted] = (),
        *,
        any_order: bool = False,
        rules: SymmetryRules = SymmetryRules.LISTS,
    ) -> SymmetryReduction:
        """Raises AsymmetricSpec for a spec that certainly depends on the order of nodes.

        With `any_order`, loops are not looked at: each may take a set in whatever order it meets
        it.
        """
        if ir.trusts_symmetry or any(not role.is_transition for role in roles(ir)):
            return cls._unanalysed(ir, doubted)
        found = [] if any_order else dependences(ir, lists_as_bags=rules >= SymmetryRules.LISTS)
        certain = [asymmetry_error(one) for one in found if one.trouble and one.trouble.surely]
        if certain:
            raise AsymmetricSpec(_each_once(certain))
        left: list[SymmetryBreak] = []
        claims: list[SymmetryBreak] = []
        comparable: list[SymmetryBreak] = []
        for place in found:
            if place.claim is not None and all(place.loop is not other for other in doubted):
                claims.append(place)
            elif place.unit not in doubted and _can_compare(place.unit, ir, rules):
                comparable.append(place)
            else:
                left.append(place)
        unfollowed = [doubt for doubt in doubted if isinstance(doubt, Unfollowed)]
        sorts = _sorts_in(left).union(*(doubt.sorts for doubt in unfollowed))
        compared = _compared(comparable, sorts)
        if _renamings(ir, compared) > MOST_RENAMINGS:
            left += comparable
            sorts |= _sorts_in(comparable)
            compared = NOTHING_COMPARED
        claims = [one for one in claims if not one.sorts <= sorts]
        labels = {f"the rounds of loop {number}": one for number, one in enumerate(claims, 1)}
        watched: dict[str, Doubted] = {difference_in(unit).subject: unit for unit in compared.units}
        watched |= {label: one.loop for label, one in labels.items() if one.loop is not None}
        reasons = [*map(asymmetry_error, left), *map(_reason, unfollowed), *_all_ordered(ir)]
        if claims:
            ir = _watching(ir, labels)
        if sorts:
            ir = with_sorts(ir, lambda s: replace(s, ordered=True) if s.name in sorts else s)
        nodes = Interchangeable(ir.sorts)
        ir = replace(ir, properties=tuple(with_all_renamings(one, nodes) for one in ir.properties))
        return cls(ir, watched, tuple(_each_once(reasons)), compared)

    @classmethod
    def _unanalysed(cls, ir: SpecIR, doubted: Sequence[Doubted]) -> SymmetryReduction:
        if doubted and isinstance(doubted[0], Unfollowed):
            reason = _reason(doubted[0])
        elif doubted:
            message = "the spec is not symmetric, since a counterexample was no real run"
            reason = Diagnostic(Code.ORDER, message, None, "all states were searched instead")
        elif any(map(needs_graph, ir.properties)) and not ir.is_symmetry_tested:
            message = "renaming may change the verdict on a liveness property"
            reason = Diagnostic(Code.ORDER, message, None, _SEPARATELY)
        else:
            return cls(ir, {}, ())
        ordered = with_sorts(ir, lambda sort: replace(sort, ordered=True))
        return cls(ordered, {}, (reason,))

    def require_held(self, trap: Trap) -> None:
        """Raise SymmetryUnsound for the trap of a watched loop or of a compared unit."""
        if trap.subject in self.watched:
            raise SymmetryUnsound(self.watched[trap.subject])

    def obstacles(self) -> tuple[SymmetryObstacle, ...]:
        """The reasons that nodes are not treated as interchangeable."""
        return tuple(map(_obstacle, self.open))


def _can_compare(unit: SpecUnit | None, ir: SpecIR, rules: SymmetryRules) -> bool:
    if unit is None:
        return False
    if unit.kind != "action":
        return rules >= SymmetryRules.COMPARED_PREDICATES
    # Fairness also reads the arguments of a step, and only successors are compared.
    needs_arguments = any(claim.kind.of_runs for claim in ir.properties)
    return rules >= SymmetryRules.COMPARED_ACTIONS and not needs_arguments


def _sorts_in(found: Iterable[SymmetryBreak]) -> frozenset[str]:
    return frozenset(name for place in found for name in place.sorts)


def _compared(found: Sequence[SymmetryBreak], ordered: frozenset[str]) -> ComparedUnits:
    """The units of some breaks, unless all their sorts are `ordered` anyway."""
    units = {place.unit for place in found if place.unit and not place.sorts <= ordered}
    return ComparedUnits(tuple(sorted(units)), tuple(sorted(_sorts_in(found) - ordered)))


def _renamings(ir: SpecIR, compared: ComparedUnits) -> int:
    return math.prod(math.factorial(sort.size) for sort in ir.sorts if sort.name in compared.sorts)


def _all_ordered(ir: SpecIR) -> Iterator[Diagnostic]:
    """The reasons, if node sets share a sort, or if no nodes are interchangeable."""
    shared = [sort for sort in ir.sorts if sort.groups]
    for sort in shared:
        message = f"the {' and '.join(name for name, _ in sort.groups)} are nodes of one class"
        yield Diagnostic(Code.ORDER, message, None, "give each set a class of its own")
    if ir.sorts and not shared and all(sort.ordered for sort in ir.sorts):
        message = f"the {' and '.join(sort.name for sort in ir.sorts)} have an order"
        advice = "only `Nodes` that the spec never compares with `<` or sorts are interchangeable"
        yield Diagnostic(Code.ORDER, message, None, advice)


def _reason(doubt: Unfollowed) -> Diagnostic:
    return Diagnostic(Code.DECLARATION, doubt.why, doubt.span, _SEPARATELY)


def _obstacle(found: Diagnostic) -> SymmetryObstacle:
    text = f"{found.message}; {found.advice}"
    span = found.span
    return SymmetryObstacle(text, span.file, span.line) if span else SymmetryObstacle(text)


def _each_once(found: Iterable[Diagnostic]) -> list[Diagnostic]:
    """One for each place: loops inside each other may both be about the same line."""
    places: dict[object, Diagnostic] = {}
    for one in found:
        places.setdefault(one.span or one, one)
    return list(places.values())


def _watching(ir: SpecIR, claims: Mapping[str, SymmetryBreak]) -> SpecIR:
    """The spec with a statement before each of the loops, which fails where its claim does."""
    checks = {id(one.loop): _check(label, one) for label, one in claims.items()}

    def change(node: Any) -> Any:
        new = mapped(node, change)
        return (checks[id(node)], new) if id(node) in checks else new

    return cast(SpecIR, change(ir))


def _check(label: str, found: SymmetryBreak) -> Bind:
    """A local that has no value unless the claim is true of any two elements."""
    assert found.loop is not None
    assert found.claim is not None
    pair: tuple[Any, ...] = (found.loop.binder, *vars(found.claim).values())
    names = locals_bound(pair)
    one, *first = _again(pair, names, "one")
    other, *second = _again(pair, names, "other")
    claim = CommuteCondition(*first)
    copy = CommuteCondition(*second)
    excuses = [Apply(BOOL, Op.NOT, (test,)) for test in (*claim.tests, *copy.tests)]
    same = (Apply(BOOL, Op.EQ, both) for both in zip(claim.same, copy.same, strict=True))
    excuses += [Apply(BOOL, Op.NOT, (test,)) for test in same]
    alike = [Apply(BOOL, Op.EQ, both) for both in zip(claim.alike, copy.alike, strict=True)]
    held: Expr = Apply(BOOL, Op.OR, (*excuses, Apply(BOOL, Op.AND, tuple(alike))))
    if claim.binds:
        held = Do(BOOL, (*claim.binds, *copy.binds), held)
    true = Comprehension(BOOL, Fold.ALL, (one, other), held)
    told = Apply(_ONE, Op.IF, (true, Const(_NONE, 0), Const(IntType(1, 1), 1)))
    fits = Apply(_NONE, Op.COERCE, (told,), label=label, span=found.span)
    return Bind(f"{label}, watched", _NONE, fits, found.span)


def _again(node: N, names: frozenset[str], which: str) -> N:
    """A copy in which these locals have names that no spec can use."""

    def renamed(part: Local | Bind | Binder) -> object:
        return replace(part, name=f"{which} {part.name}") if part.name in names else part

    return rewritten(node, Local | Bind | Binder, renamed)
