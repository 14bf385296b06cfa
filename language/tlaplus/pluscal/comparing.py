"""Compares two translations by their syntax, apart from what translators write differently.

Ignored are layout and parentheses, the order of units, variables, disjuncts, fields, conditions of
fairness and adjacent assignments, the way to say that variables stay, and the text of assertions.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Sequence
from itertools import groupby
from typing import Any, NamedTuple

from ...base.kinds import SourceSpan
from ..core.terms import Binder
from ..syntax import tree
from ..syntax.operators import BULLETS
from ..syntax.tree import Construct, Expression, Use
from .substituting import rebuilt
from .translating import TERMINATING

# No statement is behind them, so the file's own text explains them better than the algorithm.
_BOOKKEEPING = ("vars", "Spec", "Termination", TERMINATING)


class _Form(NamedTuple):
    """A node in normal form. Equal forms have the same `number`."""

    number: int
    span: SourceSpan | None
    parts: Sequence[_Form]


class Comparison:
    """Compares the units in a file with those of a new translation."""

    def __init__(self, written: Sequence[tree.Unit]) -> None:
        self._numbers: dict[Hashable, int] = {}
        self._written = written
        self._forms = self._named_forms(written)

    def differences(self, units: Sequence[tree.Unit]) -> list[str]:
        """The names that only one side has, or that differ."""
        ours = {name: form.number for name, form in self._named_forms(units).items()}
        theirs = {name: form.number for name, form in self._forms.items()}
        if "Termination" not in theirs:  # The oldest translators do not define it.
            ours.pop("Termination", None)
        return [name for name in ours | theirs if ours.get(name) != theirs.get(name)]

    def moved_to(self, units: Sequence[tree.Unit]) -> list[tree.Unit]:
        """The written units, each with the places of the one in `units` that it equals."""
        places: dict[SourceSpan, SourceSpan] = {}
        for name, ours in self._named_forms(units).items():
            theirs = self._forms.get(name)
            if theirs is not None and theirs.number == ours.number and name not in _BOOKKEEPING:
                _pair(theirs, ours, places)
        return [_moved(unit, places, None) for unit in self._written]

    def _named_forms(self, units: Sequence[tree.Unit]) -> dict[str, _Form]:
        definitions = {it.head.name: it for it in units if isinstance(it, tree.Definition)}
        forms = {}
        for unit in units:
            match unit:
                case tree.Declaration(names, is_variable):
                    for head in names:
                        forms[head.name] = self._node(("declared", is_variable), head.span, ())
                case tree.Definition(tree.Declared("vars"), (), Construct("tuple", items)):
                    forms["vars"] = self._unordered("vars", unit.span, map(self._form, items))
                case tree.Definition(tree.Declared("Next")) if TERMINATING in definitions:
                    # Older translators have no name for that disjunct.
                    body = _inlined(unit.body, definitions[TERMINATING].body)
                    forms["Next"] = self._form(unit._replace(body=body))
                case tree.Definition(head) if head.name != TERMINATING:
                    forms[head.name] = self._form(unit)
                case tree.Definition():
                    pass
                case _:
                    forms[f"unit {len(forms) + 1}"] = self._form(unit)
        return forms

    def _node(self, tag: Hashable, span: SourceSpan | None, parts: Sequence[_Form]) -> _Form:
        key = (tag, *[part.number for part in parts])
        return _Form(self._numbers.setdefault(key, len(self._numbers)), span, parts)

    def _unordered(self, tag: str, span: SourceSpan, parts: Iterable[_Form]) -> _Form:
        return self._node(tag, span, sorted(parts, key=lambda part: part.number))

    def _form(self, node: Any) -> _Form:
        if not isinstance(node, tuple):
            return self._node((type(node), node), None, ())
        match node:
            case Construct("/\\"):
                return self._conjunction(node)
            case Use() if _kept_by(node) is not None:
                return self._conjunction(node)
            case Construct("\\/", (only,)):
                return self._form(only)
            case Construct("\\/"):
                return self._unordered("\\/", node.span, map(self._form, _items(node, "\\/")))
            case Use("Assert", (condition, tree.Atom())):
                return self._node("Assert", node.span, [self._form(condition)])
            case tree.Record(fields, is_set, span):
                return self._unordered(f"record {is_set}", span, map(self._form, fields))
            case tree.Binding(Binder.FUNCTION, (bound,), tree.Case(((_, label),), None)) if (
                bound.names[0].name == "self" and isinstance(label, tree.Atom)
            ):
                return self._form(node._replace(body=label))
        parts = [self._form(part) for part in node if not isinstance(part, SourceSpan)]
        return self._node(type(node), getattr(node, "span", None), parts)

    def _conjunction(self, node: Expression) -> _Form:
        kept: set[str] = set()
        others = []
        for item in _items(node, "/\\"):
            if (names := _kept_by(item)) is not None:
                kept.update(names)
            elif not (isinstance(item, Use) and item.name == "TRUE"):
                others.append(item)
        parts: list[_Form] = []
        for may_swap, run in groupby(others, _may_swap):
            forms = [self._form(item) for item in run]
            parts += sorted(forms, key=lambda form: form.number) if may_swap else forms
        if len(parts) == 1 and not kept:
            return parts[0]
        if not parts and not kept:
            return self._form(Use("TRUE", (), node.span))
        return self._node(frozenset(kept), node.span, parts)


def _items(node: Expression, junction: str) -> Iterator[Expression]:
    match node:
        case Construct(name, items) if name == junction or (name in BULLETS and len(items) == 1):
            for item in items:
                yield from _items(item, junction)
        case _:
            yield node


def _kept_by(node: Expression) -> list[str] | None:
    """The variables of a conjunct that says only that they stay."""
    match node:
        case Use("=", (Use("'", (Use(name, ()),)), Use(other, ()))) if name == other:
            return [name]
        case Use("UNCHANGED", (Use(name, ()),)):
            return [name]
        case Use("UNCHANGED", (Construct("tuple", items),)):
            names = [item.name for item in items if isinstance(item, Use) and not item.arguments]
            return names if len(names) == len(items) else None
    return None


def _may_swap(conjunct: Expression) -> bool:
    match conjunct:
        case Use("=", (Use("'"), _)) | Construct("WF_" | "SF_"):
            return True
    return False


def _inlined(choice: Expression, terminating: Expression) -> Expression:
    items = [
        terminating if isinstance(item, Use) and item.name == TERMINATING else item
        for item in _items(choice, "\\/")
    ]
    return Construct("\\/", tuple(items), choice.span)


def _pair(theirs: _Form, ours: _Form, places: dict[SourceSpan, SourceSpan]) -> None:
    if theirs.span is not None and ours.span is not None:
        places.setdefault(theirs.span, ours.span)
    for part, other in zip(theirs.parts, ours.parts, strict=True):
        _pair(part, other, places)


def _moved(node: Any, places: dict[SourceSpan, SourceSpan], outer: SourceSpan | None) -> Any:
    """A tree with other places. A node that has no counterpart takes that of the one around it."""
    if isinstance(node, SourceSpan):
        return outer or node
    if not isinstance(node, tuple):
        return node
    if hasattr(node, "span"):
        outer = places.get(node.span, outer)
    return rebuilt(node, iter([_moved(part, places, outer) for part in node]))
