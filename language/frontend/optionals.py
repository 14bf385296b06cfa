"""Types `x = None` by the next value that is stored to `x`.

Until then the local is blank: it can only be None, so code that needs a value is skipped. The first
other value is noted in `Unit.optional`, and the translation starts again.
"""

from __future__ import annotations

import ast
from typing import cast

from ..ir.nodes import Const, Expr, Local, Stmt
from ..ir.types import BOOL, OptionType, Type
from . import construct, statements
from .context import Body, Restart

_UNKNOWN = OptionType(BOOL)


def parameter(child: Body, name: str, out: list[Stmt]) -> Local:
    """Bind a helper's parameter that is given None."""
    node = next(n for n in ast.walk(child.node.args) if isinstance(n, ast.arg) and n.arg == name)
    target = ast.copy_location(ast.Name(name, ast.Store()), node)
    out.append(statements._assign_local(child, target, construct.none(_UNKNOWN), None))
    return cast(Local, child.names[name])


def typed(body: Body, local: str, value: Expr, node: ast.expr) -> Expr:
    """The value to store to a local, with the local's type if it is a bare None."""
    unit = body.unit
    if unit.is_blank(value):
        value = construct.none(_UNKNOWN, value.span)
    if not (isinstance(value, Const) and value.type == _UNKNOWN) or local in unit.hints:
        if local in unit.blank:
            unit.optional[unit.blank[local]] = value.type
            raise Restart
        return value
    # The numbers in the names of locals change when skipped code comes back.
    key = (*body.site, body.span(node))
    known: Type | None = unit.optional.get(key) or unit.types.get(local)
    if known is None or (key not in unit.optional and local not in unit.bound):
        unit.blank[local] = key
        return value
    return construct.none(known if isinstance(known, OptionType) else OptionType(known), value.span)
