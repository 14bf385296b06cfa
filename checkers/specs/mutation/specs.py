"""Mutations of specs, such as a missing guard, a missing update or half as a quorum.

They are applied to the IR, in which helpers are inlined. All nodes from the same source location
are changed together.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from quorate.language.ir.nodes import (
    Apply,
    Assign,
    Comprehension,
    Const,
    Fold,
    If,
    Mutate,
    Op,
    Require,
    SourceSpan,
    SpecIR,
)
from quorate.language.ir.signatures import applied
from quorate.language.ir.types import BOOL, IntType
from quorate.language.ir.verifier import verify
from quorate.language.ir.walk import conjuncts, find, mapped, parts_of

_OTHER = {Op.LT: Op.LE, Op.LE: Op.LT, Op.AND: Op.OR, Op.OR: Op.AND, Op.MIN: Op.MAX, Op.MAX: Op.MIN}
_SAID = {
    Op.LT: "less or equal, not less",
    Op.LE: "less, not less or equal",
    Op.AND: "one is enough of what all have to be",
    Op.OR: "all have to be what one is enough of",
    Op.MIN: "the larger, not the smaller",
    Op.MAX: "the smaller, not the larger",
}


@dataclass(frozen=True)
class SpecMutation:
    """A mutation at one source location of a spec.

    `apply` returns a node's replacement, () to delete it, or None to keep it.
    """

    kind: str
    span: SourceSpan
    apply: Callable[[Any], Any] = field(repr=False, compare=False)

    def made_in(self, ir: SpecIR) -> SpecIR | None:
        """The spec with the mistake; None where that is the same, or has no meaning."""
        start = _changed(ir.start, self.apply)
        bodies = [_changed(action.body, self.apply) for action in ir.actions]
        changed = [
            action if body is action.body else replace(action, body=body)
            for action, body in zip(ir.actions, bodies, strict=True)
        ]
        others = tuple(a for a, b in zip(changed, ir.actions, strict=True) if a is not b)
        if start is ir.start and not others:
            return None
        # The rest is as it was, and has been verified: it takes long.
        part = replace(ir, start=start, actions=others, properties=(), refinements=(), fairness=())
        if verify(part):
            return None
        return replace(ir, start=start, actions=tuple(changed))


def mutations(ir: SpecIR) -> tuple[SpecMutation, ...]:
    """All mistakes that can be made in the actions and the start of a spec, in order of place."""
    found: dict[SpecMutation, None] = {}
    for body in (ir.start, *(action.body for action in ir.actions)):
        # An assertion is a claim, and claims are not mutated.
        checks = tuple(one for one in find(body, Apply) if one.op is Op.CHECK)
        claimed = set(map(id, parts_of(checks)))
        for node in parts_of(body):
            if id(node) not in claimed:
                found |= dict.fromkeys(one for one in mutations_at(node) if not one.span.is_empty)
    ordered = sorted(found, key=lambda m: (m.span.file, m.span.line, m.span.column, m.kind))
    return tuple(ordered)


def _changed(root: Any, apply: Callable[[Any], Any]) -> Any:
    """Replace the outermost nodes for which `apply` returns something; () removes a node."""
    wrong = apply(root)
    if wrong is None:
        return mapped(root, lambda node: _changed(node, apply))
    return root if wrong == root else wrong


def mutations_at(node: Any) -> Iterator[SpecMutation]:
    """The ways to get one node wrong."""
    match node:
        case Require(condition):
            for part in conjuncts(condition):
                if part.span is not None:
                    yield SpecMutation(
                        "a guard is missing", part.span, partial(_unguarded, part.span)
                    )
        case (
            Assign(place, span=SourceSpan() as span)
            | Mutate(place=place, span=SourceSpan() as span)
        ):
            said = "an update is left out"
            yield SpecMutation(said, _joined(place.span, span), _at(type(node), span, lambda _: ()))
        case If(condition) if condition.span is not None:
            span = condition.span
            for always in (True, False):
                said = f"the condition is {'always' if always else 'never'} taken for true"
                yield SpecMutation(said, span, partial(_decided, span, always))
        case Apply(op=Op.QUORUM, span=SourceSpan() as span):
            yield SpecMutation("half is taken for a quorum", span, _at(Apply, span, _half))
        case Apply(op=op, span=SourceSpan() as span) if op in _OTHER:
            yield SpecMutation(_SAID[op], span, _at(Apply, span, partial(_other_op, op)))
        case Comprehension(fold=Fold.ALL | Fold.ANY as fold, span=SourceSpan() as span):
            said = "some are enough, not all" if fold is Fold.ALL else "all are needed, not some"
            yield SpecMutation(said, span, _at(Comprehension, span, _other_fold))


def _joined(first: SourceSpan | None, last: SourceSpan) -> SourceSpan:
    """From the place of an update to the end of its value."""
    if first is None or (first.line, first.column) > (last.line, last.column):
        return last
    return replace(last, line=first.line, column=first.column)


def _at(kind: type[Any], span: SourceSpan, wrong: Callable[[Any], Any]) -> Callable[[Any], Any]:
    """Restrict `wrong` to the nodes of one class from one source location."""
    return lambda node: wrong(node) if isinstance(node, kind) and node.span == span else None


def _unguarded(span: SourceSpan, node: Any) -> Any:
    if not isinstance(node, Require):
        return None
    parts = conjuncts(node.condition)
    left = tuple(part for part in parts if part.span != span)
    if len(left) == len(parts):
        return None
    if not left:
        return ()
    joined = left[0] if len(left) == 1 else Apply(BOOL, Op.AND, left, span=node.condition.span)
    return replace(node, condition=joined)


def _decided(span: SourceSpan, always: bool, node: Any) -> Any:
    if isinstance(node, If) and node.condition.span == span:
        return replace(node, condition=Const(BOOL, always))
    return None


def _other_op(op: Op, node: Apply) -> Apply | None:
    return replace(node, op=_OTHER[op]) if node.op is op else None


def _half(node: Apply) -> Apply | None:
    """At least half of the whole, not more than half."""
    if node.op is not Op.QUORUM:
        return None
    part, whole = (applied(Op.SIZE, arg) for arg in node.args)
    two = Const(IntType(2, 2), 2)
    return Apply(BOOL, Op.LE, (whole, applied(Op.MUL, two, part)), span=node.span)


def _other_fold(node: Comprehension) -> Comprehension:
    return replace(node, fold=Fold.ANY if node.fold is Fold.ALL else Fold.ALL)
