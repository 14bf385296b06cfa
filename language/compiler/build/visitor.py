"""The `Builder` that sends each request to its handler."""

from __future__ import annotations

import ast
import contextlib
from typing import Any

from ...base.diagnostics import DiagnosticSink
from ...ir.nodes import Binder
from ...schema.shape import SpecSchema
from ...syntax.source import SourceCache
from ..core.builder import Builder
from ..core.context import AnalysisStates, CompileUnit
from ..functions import inlining
from ..values import comprehensions, initial, streams
from ..variables import local_variables
from . import (
    attributes,
    comparisons,
    conversions,
    expressions,
    matching,
    operators,
    statements,
    truth_values,
)


class DispatchingBuilder(Builder):
    """Gives each method of `Builder` its handler."""

    expression = expressions.expression
    translate = expressions.translate
    constant = expressions.constant
    expression_hinted = expressions.expression_hinted
    expression_stored = expressions.expression_stored
    int_expression = expressions.int_expression
    end_expression = expressions.end_expression
    condition = truth_values.condition
    truth_of = truth_values.truth_of
    coerce = conversions.coerce
    stored_as = conversions.stored_as
    settled = conversions.settled
    unify = conversions.unify
    common_type = conversions.common_type
    require_int = conversions.require_int
    plain_value = initial.plain_value
    binary = operators.binary
    ordered = comparisons.ordered
    contains = comparisons.contains
    field_of = attributes.field_of
    is_lazy = streams.is_lazy
    stream = streams.stream
    listed = streams.listed
    source_of = comprehensions.source_of
    inline_value = inlining.inline_value
    block = statements.block
    statement = statements.statement
    assign_local = local_variables.assign_local
    store_local = local_variables.store_local
    bind_local = local_variables.bind_local
    pattern = matching.pattern

    def binders_of(
        self, generators: list[ast.comprehension]
    ) -> contextlib.AbstractContextManager[tuple[Binder, ...]]:
        return comprehensions.binders_of(self, generators)


class DeclarationBuilder(DispatchingBuilder):
    """Stands in for a function body where a declaration is translated: the place is fixed."""

    in_function = False

    def __init__(
        self,
        shape: SpecSchema,
        sources: SourceCache,
        sink: DiagnosticSink,
        unit: CompileUnit,
        span: Any,
    ) -> None:
        self.shape = shape
        self.sources = sources
        self.sink = sink
        self.unit = unit
        self.names = {}
        self.narrowed = {}
        self._place = span
        self.failed = set()
        self.interim = {}
        self.states = AnalysisStates()

    def span(self, node: ast.AST) -> Any:
        """The declaration, whatever the node."""
        return self._place
