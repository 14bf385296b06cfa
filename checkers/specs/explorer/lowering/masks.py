"""Conditions on the elements of a dense set, looked up and not evaluated.

Whether `isinstance(m, Promise) and m.bal == bal` holds depends on the element and on a few small
values (here `bal`), the *keys*: for each combination of keys it is a set of elements, known when
the spec is compiled. So the elements of `messages` that fulfil it are an intersection of bit sets,
and `any(...)` asks whether that is empty.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import product
from typing import Any

from quorate.language.evaluation.expressions import EvaluationFrame, ExpressionEvaluator
from quorate.language.ir.nodes import Const, Expr, Local, SpecIR, Var
from quorate.language.ir.types import Type, cardinality
from quorate.language.ir.walk import locals_bound, locals_read, mapped, reads_names, substituted
from quorate.language.values.core import Value
from quorate.language.values.labels import Trapped
from quorate.language.values.universe import Universe

from ..states.codec import ValuePacker
from ..states.layout import WORD, ValueLayout, enumerable
from .safety import cannot_trap

MOST_ROWS = 1024
MOST_WORDS = 4096
MOST_EVALUATIONS = 40_000
"""Limits for one table: key combinations, total words, and evaluations to fill it."""

_KEY = "key {}"
_ELEMENT = "the element"


@dataclass(frozen=True)
class SetFilterMask:
    """Row by row, for each combination of keys in order, the bits of the elements admitted."""

    keys: tuple[Expr, ...]
    rows: tuple[int, ...]


class SetFilterMaskBuilder:
    """Makes masks for one spec."""

    def __init__(self, spec: SpecIR) -> None:
        self._spec = spec
        self._rows: dict[tuple[Type, int, Expr], tuple[int, ...] | None] = {}

    @cached_property
    def _universe(self) -> Universe:
        return Universe.of(self._spec)

    @cached_property
    def _values(self) -> ValuePacker:
        return ValuePacker(self._universe)

    def masks(
        self, name: str, kind: Type, conditions: Sequence[Expr]
    ) -> tuple[list[SetFilterMask], list[Expr]]:
        """Masks for the first of the conditions on an element `name`, and the conditions left.

        A condition is evaluated only where those before it hold: none is taken out of its turn.
        """
        found: dict[tuple[Expr, ...], tuple[int, ...]] = {}
        left = list(conditions)
        is_listed = left and cardinality(kind) <= MOST_EVALUATIONS
        elements = self._values.domain(kind) if is_listed else []
        admitted = (1 << len(elements)) - 1
        while left and elements:
            made = self._mask(name, kind, admitted, left[0])
            if made is None:
                break
            left.pop(0)
            before = found.get(made.keys)
            rows = made.rows
            if before is not None:
                rows = tuple(a & b for a, b in zip(before, rows, strict=True))
            found[made.keys] = rows
            if not made.keys:
                admitted &= made.rows[0]
        return [SetFilterMask(keys, rows) for keys, rows in found.items()], left

    def listed(self, layout: ValueLayout) -> list[int]:
        """The words of all values of a type, in order."""
        return self._values.listed(layout, self._values.domain(layout.kind))

    def packed(self, layout: ValueLayout, literal: Expr) -> list[int]:
        """The words of an expression that reads nothing and cannot trap."""
        value = ExpressionEvaluator(self._universe).value(literal, EvaluationFrame({}, None, {}))
        return self._values.listed(layout, [value])

    def _mask(self, name: str, kind: Type, admitted: int, condition: Expr) -> SetFilterMask | None:
        """The mask of a condition; None where it would be too large, or may run into a trap."""
        keys = _FilterMaskKeyFinder(name, locals_bound(condition))
        try:
            test: Expr = keys.replaced(condition)
        except _MaskTooLargeError:
            return None
        count = math.prod(cardinality(key.type) for key in keys.found)
        elements = self._values.domain(kind)
        words = (len(elements) + WORD - 1) // WORD
        large = count > MOST_ROWS or count * words > MOST_WORDS
        if large or count * admitted.bit_count() > MOST_EVALUATIONS:
            return None
        # Inlined helpers repeat the same condition with other names.
        table = kind, admitted, substituted(test, name, Local(kind, _ELEMENT))
        if table not in self._rows:
            self._rows[table] = self._filled(*table, keys.found)
        rows = self._rows[table]
        return None if rows is None else SetFilterMask(tuple(keys.found), rows)

    def _filled(
        self, kind: Type, admitted: int, test: Expr, keys: Sequence[Expr]
    ) -> tuple[int, ...] | None:
        """Evaluate a test for all keys and admitted elements; None if it traps."""
        expressions = ExpressionEvaluator(self._universe)
        elements = self._values.domain(kind)
        chosen = [(1 << at, element) for at, element in enumerate(elements) if admitted >> at & 1]

        def row(values: tuple[Value, ...]) -> int:
            named = {_KEY.format(number): value for number, value in enumerate(values)}
            return sum(
                bit
                for bit, element in chosen
                if expressions.value(test, EvaluationFrame({}, None, {**named, _ELEMENT: element}))
            )

        try:
            return tuple(map(row, product(*(self._values.domain(key.type) for key in keys))))
        except Trapped:
            return None


class _FilterMaskKeyFinder:
    """Takes out of a condition what does not depend on the element."""

    def __init__(self, name: str, bound: frozenset[str]) -> None:
        self.found: list[Expr] = []
        self._inner = {name, *bound}

    def replaced(self, node: Any) -> Any:
        """A part of the condition with its keys named. Raises _MaskTooLargeError."""
        if isinstance(node, Const) or not isinstance(node, Expr):
            return mapped(node, self.replaced)
        if locals_read(node) & self._inner or not reads_names(node):
            return node if isinstance(node, Local) else mapped(node, self.replaced)
        if enumerable(node.type) and cardinality(node.type) <= MOST_ROWS and cannot_trap(node):
            if node not in self.found:
                self.found.append(node)
            return Local(node.type, _KEY.format(self.found.index(node)))
        if isinstance(node, Local | Var):
            raise _MaskTooLargeError
        return mapped(node, self.replaced)


class _MaskTooLargeError(Exception):
    """Something that a condition depends on has too many values."""
