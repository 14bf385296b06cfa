"""`assert` and `raise`."""

from __future__ import annotations

import ast

from ...base.diagnostics import Code
from ...base.failures import UNFOLLOWED_TRAPS
from ...ir.nodes import Stmt, TrapKind
from ...syntax.forms import text_of
from ...syntax.nodes import LoopLimitCheck
from ..analysis.narrowing import contradictory, learn
from ..changes import sequencing
from ..core import construct
from ..core.builder import Builder
from ..dispatch.tables import STATEMENTS
from ..functions import assertions
from ..values.eager_operands import ChecksKeptFromFolding


@STATEMENTS.entry(ast.Assert, ast.Raise)
def claim(body: Builder, node: ast.Assert | ast.Raise) -> list[Stmt]:
    """Translate `assert` or `raise`."""
    if isinstance(node, LoopLimitCheck):
        limit = str(body.shape.while_limits[body.file.path, node.lineno])
        return [assertions.check(body, body.condition(node.test), node, TrapKind.LIMIT, limit)]
    body.unit[ChecksKeptFromFolding].assertions += 1
    raised = getattr(node, "exc", None)
    cls = getattr(body.meaning(raised), "value", 0) if isinstance(raised, ast.Name) else None
    if isinstance(cls, type) and cls in UNFOLLOWED_TRAPS:
        subject, _ = UNFOLLOWED_TRAPS[cls]
        return [assertions.check(body, construct.truth(False), node, TrapKind.LIMIT, subject)]
    said = [node.msg] if isinstance(node, ast.Assert) else [node.exc, node.cause]
    assertions.require_text(body, said)
    test = node.test if isinstance(node, ast.Assert) else ast.Constant(False)
    if isinstance(test, ast.Tuple) and test.elts:
        advice = f"write `assert {', '.join(map(ast.unparse, test.elts[:2]))}`"
        body.fail(Code.TYPE, "a tuple is always true", test, advice)
    out: list[Stmt] = []
    for part in sequencing.conjuncts(body, test, out):
        holds = body.condition(part)
        if not construct.is_true(holds):  # Otherwise it is there for type checkers.
            out.append(assertions.check(body, holds, node, TrapKind.ASSERT, text_of(node)))
            learnt = learn(body, part, True)
            body.narrowed = {**body.narrowed, **({} if contradictory(learnt) else learnt)}
    return out
