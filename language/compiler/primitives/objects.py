"""Functions of objects of any type: `isinstance`, `cast`, `replace`."""

from __future__ import annotations

import ast
import dataclasses
import typing

from ...base.diagnostics import Code
from ...ir.nodes import Apply, Expr, Op
from ...ir.types import BOOL, RecordType, Type, UnionType, is_tuple
from ..analysis import aliases, narrowing
from ..analysis.narrowing import classes_of
from ..core import construct
from ..core.builder import Builder
from ..core.typing_rules import describe
from ..dispatch.tables import FUNCTIONS
from ..functions.signatures import without_keywords
from ..values import arguments, eager_operands, records, unions


@without_keywords(isinstance)
def _isinstance(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    subject_node, classes = arguments.exactly(body, node, 2)
    subject = body.expression(subject_node)
    span = body.span(node)
    guard, subject = unions.opened_option(body, subject, node)
    if (decided := narrowing.decided_instance(body, subject.type, classes)) is not None:
        test = construct.junction(Op.AND, [*guard, construct.truth(decided, span)], span)
        return eager_operands.after(body, guard or [subject], test)
    named = classes_of(body, classes)
    subject = unions.testable(body, subject, named, subject_node)
    if isinstance(subject.type, RecordType) and not is_tuple(subject.type):
        known = construct.truth(subject.type in named, span)
        test = construct.junction(Op.AND, [*guard, known], span)
        return eager_operands.after(body, [] if guard else [subject], test)
    if not isinstance(subject.type, UnionType):
        advice = "leave the test out: the declared type decides it"
        body.fail(Code.TYPE, f"{describe(subject.type)} is not a record", subject_node, advice)
    possible = (one for one in named if subject.type.tag(one.name) is not None)
    tests = [Apply(BOOL, Op.IS, (subject,), name=one.name, span=span) for one in possible]
    either = construct.junction(Op.OR, tests, span)
    return construct.junction(Op.AND, [*guard, either], span)


@FUNCTIONS.entry(typing.cast)
def _cast(body: Builder, node: ast.Call, expected: Type | None) -> Expr | None:
    made = body.expression(arguments.exactly(body, node, 2)[1])
    return None if aliases.holds_live(made.type) else made


FUNCTIONS.add(dataclasses.replace, records.replaced)
