"""Splits a property into conjuncts that are proved and reported separately."""

from __future__ import annotations

import os
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.language.base.diagnostics import read_source
from quorate.language.ir.nodes import Apply, Comprehension, Do, Expr, Fold, Op, Property, SourceSpan
from quorate.support.files import lines_of

_WIDEST = 100


@dataclass(frozen=True)
class PropertyConjunct:
    """A part of a property. The property holds where all its parts do."""

    item: Property
    expr: Expr
    span: SourceSpan | None

    @property
    def place(self) -> str:
        """Its source position, as `place_of` formats it."""
        return place_of(self.span)

    @property
    def text(self) -> str:
        """Its source text on one line, or the property's name if there is no source."""
        text = "" if self.span is None else _text(self.span)
        if not text:
            return self.item.name
        if isinstance(self.expr, Comprehension) and text.startswith("("):  # as in all(...)
            text = text.removeprefix("(").removesuffix(")").strip()
        return text if len(text) <= _WIDEST else text[: _WIDEST - 3] + "..."


def place_of(span: SourceSpan | None) -> str:
    """The file, from here if it is below, and the line; empty where that is not known."""
    if span is None:
        return ""
    path = Path(span.file)
    below = path.is_absolute() and path.is_relative_to(Path.cwd())
    return f"{os.path.relpath(path) if below else '/'.join(path.parts[-2:])}:{span.line}"


def conjuncts(item: Property) -> tuple[PropertyConjunct, ...]:
    """The parts that a property's `and` and `all` join, those inside others included."""
    parts = _parts(item.predicate)
    return tuple(PropertyConjunct(item, expr, expr.span or item.span) for expr in parts)


def _parts(expr: Expr) -> Iterator[Expr]:
    match expr:
        case Apply(op=Op.AND, args=args):
            for arg in args:
                yield from _parts(arg)
        case Apply(op=Op.NOT, args=(Apply(type=kind, op=Op.OR, args=args),)):
            for arg in args:
                yield from _parts(Apply(kind, Op.NOT, (arg,), span=arg.span))
        case Comprehension(fold=Fold.ALL, body=body) if len(parts := tuple(_parts(body))) != 1:
            for part in parts:
                yield replace(expr, body=part, span=part.span or expr.span)
        case Do(result=result):
            for part in _parts(result):
                yield replace(expr, result=part, span=part.span or expr.span)
        case _:
            yield expr


def _text(span: SourceSpan) -> str:
    try:
        lines = span.cut_from(lines_of(read_source(span.file)))
    except (OSError, UnicodeDecodeError, SyntaxError):
        return ""
    return " ".join(" ".join(lines).split())
