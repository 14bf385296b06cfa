"""Says in TLA+ what a proof about a translation assumes, and where it fails."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import pairwise
from pathlib import Path

from ...ir.nodes import Expr, Var
from ..core.printing import shown
from ..core.specification import Specification
from ..core.values import Function, ModelValue, State, Value, pairs_of
from ..evaluation.evaluator import Evaluator
from ..inspection.conjuncts import Descent
from ..inspection.scopes import PartEvaluator, Scope
from ..inspection.texts import text_of_term
from ..translation.constants import Constants
from ..translation.hints import Hints
from ..translation.inference import validity
from ..translation.inference.encoding import covers
from ..translation.inference.lattice import ValueShapes, open_ends
from ..translation.inference.notation import ShapeNotation, Vocabulary
from ..translation.inference.shapes import MOST_ELEMENTS, Shape
from ..translation.stated import stated_shapes
from ..translation.translating import Translation, predicate_translator

_WIDEST_CONSTANT = 40
_WIDEST_CELL = 36  # A longer value does not widen its column.


@dataclass(eq=False)
class ModuleProofTerms:
    """See `ProofTerms`."""

    specification: Specification
    evaluator: Evaluator
    translation: Translation
    hints: Hints

    def __post_init__(self) -> None:
        self._module = self.specification.module

    @cached_property
    def _constants(self) -> dict[str, Value]:
        module = self._module
        replaced = {
            name: it for name, it in module.definitions.items() if name in module.overridden
        }
        return self.evaluator.constants({**module.constants, **replaced}, MOST_ELEMENTS)

    @cached_property
    def _stated(self) -> dict[int, Shape]:
        claims = self.specification.claims
        return stated_shapes(claims, Constants(self.evaluator), ValueShapes(()))

    def _shown(self, value: Value) -> str:
        return shown(value, self._module.order)

    def constants(self) -> list[str]:
        """See `ProofTerms`."""
        values = [
            f"{name} = {textwrap.shorten(self._shown(value), _WIDEST_CONSTANT, placeholder=' ...')}"
            for name, value in self._constants.items()
            if value != ModelValue(name)
        ]
        others = (pair for pair in self._module.replacements if pair[0] not in self._constants)
        return [*values, *(f"{name} <- {replacement}" for name, replacement in others)]

    def untyped(self) -> list[str]:
        """See `ProofTerms`."""
        return [it.name for it in self._module.variables if it.index not in self._stated]

    def assumed_types(self) -> list[str]:
        """See `ProofTerms`."""
        sets = {name: it for name, it in self._constants.items() if type(it) is frozenset and it}
        notation = ShapeNotation(Vocabulary(self._module, sets))
        return [
            rf"{variable.name} \in {notation.set_of(shape)}"
            for variable, shape in zip(self._module.variables, self.translation.shapes, strict=True)
            if not (variable.index in self._stated and covers(shape, self._stated[variable.index]))
        ]

    def open_ends(self) -> dict[str, frozenset[str]]:
        """See `ProofTerms`."""
        pairs = zip(self._module.variables, map(open_ends, self.translation.shapes), strict=True)
        return {variable.name: kinds for variable, kinds in pairs if kinds}

    def is_valid(self) -> Expr:
        """See `ProofTerms`."""
        pairs = zip(self.translation.shapes, self.translation.ir.variables, strict=False)
        return validity.all_of(validity.is_valid(it, Var(var.type, var.name)) for it, var in pairs)

    def initial_condition(self, claim: str) -> Expr:
        """See `ProofTerms`."""
        specification = self.specification
        (condition,) = (own.initially for own in specification.claims if own.name == claim)
        assert condition is not None
        shapes = self.translation.shapes
        translated = predicate_translator(specification, self.evaluator, self.hints, shapes)
        return translated(condition, {})

    def table(self, states: Sequence[State], headings: Sequence[str]) -> list[str]:
        """See `ProofTerms`."""
        rows = [["", *headings]]
        for variable in self._module.variables:
            rows += self._rows(variable.name, [state[variable.index] for state in states])
        return list(_aligned(rows))

    def _rows(self, name: str, values: Sequence[Value]) -> Iterator[list[str]]:
        """The row of a value. A long function that changes has one for each argument."""
        cells = [self._shown(values[0])]
        cells += ["" if new == old else self._shown(new) for old, new in pairwise(values)]
        is_long = any(cells[1:]) and max(map(len, cells)) > _WIDEST_CELL
        if is_long and all(type(value) in (tuple, Function) for value in values):
            functions = [dict(pairs_of(value)) for value in values]
            if all(function.keys() == functions[0].keys() for function in functions):
                for key in self._module.order.sorted(functions[0]):
                    results = [function[key] for function in functions]
                    yield from self._rows(f"{name}[{self._shown(key)}]", results)
                return
        yield [name, *cells]

    def false_part(self, claim: str, states: Sequence[State]) -> str:
        """See `ProofTerms`."""
        (formula,) = (own.predicate for own in self.specification.claims if own.name == claim)
        parts = PartEvaluator(self.evaluator, self._module.order)
        descent = Descent(parts, formula, Scope(states[0], *states[1:2]))
        text = text_of_term(descent.part)
        if not text:
            return ""
        span = descent.part.span
        bound = zip(descent.scope.names, descent.scope.values, strict=True)
        values = ", ".join(f"{name.text} = {self._shown(value)}" for name, value in bound)
        return f"{text}{' for ' if values else ''}{values} ({Path(span.file).name}:{span.line})"


def _aligned(rows: Sequence[Sequence[str]]) -> Iterator[str]:
    """The lines of a table. After a cell that is too wide, its row goes on in the next line."""
    widths = [
        max((len(cell) for cell in column if len(cell) <= _WIDEST_CELL), default=0)
        for column in zip(*rows, strict=True)
    ]
    for row in rows:
        line = ""
        start = 0
        for cell, width in zip(row, widths, strict=True):
            if cell and len(line) > max(start - 2, 0):
                yield line
                line = ""
            line = line.ljust(start) + cell if cell else line
            start += width + 2
        yield line
