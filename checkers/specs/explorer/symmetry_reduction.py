"""A spec as it is searched up to renaming of interchangeable nodes.

Its code decides which nodes those are (`language/symmetry/order_dependence.py`). A sort whose nodes
may be told apart counts as ordered here, and is not renamed. Where a loop tells them apart only if
several elements meet a condition, that is watched in every state: the spec gets a statement before
the loop that fails then, and the search starts again without renaming these nodes.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, TypeVar, cast

from ....language.base.diagnostics import Code, Diagnostic
from ....language.ir.analysis.order_conditions import CommuteCondition
from ....language.ir.nodes import (
    Apply,
    Bind,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fairness,
    Fold,
    For,
    Local,
    Op,
    SpecIR,
)
from ....language.ir.types import BOOL, IntType
from ....language.ir.walk import locals_bound, mapped, rewritten, with_sorts
from ....language.symmetry.errors import asymmetry_error
from ....language.symmetry.order_dependence import SymmetryBreak, dependences, symmetric_sorts
from ....language.values.labels import Trap
from ...errors import AsymmetricSpec
from ...result import SymmetryObstacle
from .lowering.claims import roles

N = TypeVar("N")
_NONE, _ONE = IntType(0, 0), IntType(0, 1)


class SymmetryUnsound(Exception):
    """Nodes must be told apart: in a watched loop, or to judge a fairness (NOTE(blurred))."""

    def __init__(self, loop: For | Fairness) -> None:
        super().__init__()
        self.loop = loop


@dataclass(frozen=True)
class SymmetryReduction:
    """`ir` is what is compiled. `watched`: the loops with a condition, by the label of its trap.
    `open`: why sorts are not renamed.
    """

    ir: SpecIR
    watched: Mapping[str, For]
    open: tuple[Diagnostic, ...]

    @classmethod
    def of(
        cls, ir: SpecIR, doubted: Sequence[For | Fairness] = (), *, any_order: bool = False
    ) -> SymmetryReduction:
        """Raises AsymmetricSpec for a spec that certainly depends on the order of nodes.

        `doubted` are the loops that have been seen to, and fairness that needs named nodes. With
        `any_order`, loops are not looked at: each may take a set in whatever order it meets it.
        """
        found = [] if any_order else dependences(ir)
        certain = [asymmetry_error(one) for one in found if one.trouble and one.trouble.surely]
        if certain:
            raise AsymmetricSpec(_each_once(certain))
        left: list[SymmetryBreak] = []
        claims: list[SymmetryBreak] = []
        for one in found:
            (left if one.claim is None or _is_in(one.loop, doubted) else claims).append(one)
        sorts = frozenset(name for one in left for name in one.sorts)
        named = list(_named(ir, doubted))
        sorts = sorts.union(*(names for names, _ in named))
        claims = [one for one in claims if not one.sorts <= sorts]
        labels = {f"the rounds of loop {number}": one for number, one in enumerate(claims, 1)}
        loops = {label: one.loop for label, one in labels.items() if one.loop is not None}
        reasons = [*map(asymmetry_error, left), *(reason for _, reason in named), *_all_ordered(ir)]
        if claims:
            ir = _watching(ir, labels)
        if sorts:
            ir = with_sorts(ir, lambda s: replace(s, ordered=True) if s.name in sorts else s)
        return cls(ir, loops, tuple(_each_once(reasons)))

    def require_held(self, trap: Trap) -> None:
        """Raise SymmetryUnsound for the trap of a loop that is watched."""
        if trap.subject in self.watched:
            raise SymmetryUnsound(self.watched[trap.subject])

    def obstacles(self) -> tuple[SymmetryObstacle, ...]:
        """The reasons that nodes are not treated as interchangeable."""
        return tuple(map(_obstacle, self.open))


def _all_ordered(ir: SpecIR) -> Iterator[Diagnostic]:
    """The reason, if the spec has nodes and none of them is interchangeable."""
    if ir.sorts and all(sort.ordered for sort in ir.sorts):
        message = f"the {' and '.join(sort.name for sort in ir.sorts)} have an order"
        advice = "only `Nodes` that the spec never compares with `<` or sorts are interchangeable"
        yield Diagnostic(Code.ORDER, message, None, advice)


def _named(
    ir: SpecIR, doubted: Sequence[For | Fairness]
) -> Iterator[tuple[frozenset[str], Diagnostic]]:
    """The sorts whose nodes a claim of progress follows along a run, with the reason."""
    followed = [(one.parameters, one.span, f"{one.name} is claimed") for one in ir.properties]
    followed += [
        (key, one.span, f"a loop has to be judged by {one.name}, which is assumed")
        for _, one, key in roles(ir)
        if one is not None and one in doubted
    ]
    for parameters, span, what in followed:
        for sorts in filter(None, (symmetric_sorts(one.type) for one in parameters)):
            message = f"{what} for each of {', '.join(sorted(sorts))}, and renaming mixes them up"
            advice = "check the other properties separately to keep the reduction for them"
            yield sorts, Diagnostic(Code.DECLARATION, message, span, advice)


def _obstacle(found: Diagnostic) -> SymmetryObstacle:
    text, span = f"{found.message}; {found.advice}", found.span
    return SymmetryObstacle(text, span.file, span.line) if span else SymmetryObstacle(text)


def _each_once(found: Iterable[Diagnostic]) -> list[Diagnostic]:
    """One for each place: loops inside each other may both be about the same line."""
    places: dict[object, Diagnostic] = {}
    for one in found:
        places.setdefault(one.span or one, one)
    return list(places.values())


def _is_in(loop: For | None, loops: Sequence[For | Fairness]) -> bool:
    return any(loop is other for other in loops)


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
    claim, copy = CommuteCondition(*first), CommuteCondition(*second)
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
