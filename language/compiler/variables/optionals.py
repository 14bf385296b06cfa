"""Types `x = None` by the next value that is stored to `x`.

Until then the local is blank: it can only be None, so code that needs a value is skipped. The first
other value is noted in `InferredOptionalTypes`, and the translation starts again.
"""

from __future__ import annotations

import ast
from typing import cast

from ...ir.nodes import Const, Expr, Local, SourceSpan, Stmt
from ...ir.types import BOOL, OptionType, Type
from ..core import construct
from ..core.builder import Builder
from ..core.context import CrossRoundAnalysis, Retranslate
from ..core.typing_rules import with_none

_UNKNOWN = OptionType(BOOL)


class InferredOptionalTypes(dict[tuple[SourceSpan | str, ...], Type], CrossRoundAnalysis):
    """The types that later stores have shown, by the place of the first None."""


def parameter(child: Builder, name: str, out: list[Stmt]) -> Local:
    """Bind a helper's parameter that is given None."""
    node = next(n for n in ast.walk(child.node.args) if isinstance(n, ast.arg) and n.arg == name)
    target = ast.copy_location(ast.Name(name, ast.Store()), node)
    out.append(child.assign_local(target, construct.none(_UNKNOWN), None))
    return cast(Local, child.names[name])


def typed(body: Builder, local: str, value: Expr, node: ast.expr) -> Expr:
    """The value to store to a local, with the local's type if it is a bare None."""
    unit = body.unit
    if unit.is_blank(value):
        value = construct.none(_UNKNOWN, value.span)
    if not (isinstance(value, Const) and value.type == _UNKNOWN) or local in unit.hints:
        if local in unit.blank:
            unit[InferredOptionalTypes][unit.blank[local]] = value.type
            raise Retranslate
        return value
    # The numbers in the names of locals change when skipped code comes back.
    key = (*body.site, body.span(node), getattr(node, "id", ""))
    known: Type | None = unit[InferredOptionalTypes].get(key) or unit.types.get(local)
    if known is None or (key not in unit[InferredOptionalTypes] and local not in unit.bound):
        unit.blank[local] = key
        return value
    return construct.none(with_none(known), value.span)
