"""The functions that the generated steps of processes call."""

from __future__ import annotations

import ast

from ...declare.class_tests import has_other_method, is_other_source
from ...declare.processes import has_fixed_keys, is_assigned, watch_loop
from ...ir.nodes import Expr
from ...ir.types import DictType, MapType, RecordType, SetType, Type
from ...syntax.templates import written
from ..checks import class_uses
from ..core import construct
from ..core.builder import Builder
from ..dispatch.tables import FUNCTIONS
from ..values import none_checks


@FUNCTIONS.entry(has_fixed_keys)
def _has_fixed_keys(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    kind = none_checks.operand(body, node.args[0]).type
    keyed = isinstance(kind, DictType | MapType | SetType)
    return construct.truth(keyed or getattr(kind, "spelled", "") == "deque")


@FUNCTIONS.entry(is_other_source)
def _is_other_source(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    match node.args:
        case [ast.Lambda(_, source), ast.Constant("VALUE")]:
            class_uses.unchanging(body, body.expression(source), node)
    return construct.truth(False)  # The store of a collection of another class is unsafe.


@FUNCTIONS.entry(has_other_method)
def _has_other_method(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    receiver, cls, _ = node.args
    if isinstance(body.expression(receiver).type, RecordType):
        return construct.truth(False)  # It has one class.
    return body.condition(written("not isinstance(ONE, CLASS)", node, ONE=receiver, CLASS=cls))


@FUNCTIONS.entry(watch_loop)
def _watch_loop(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    return construct.truth(True)


@FUNCTIONS.entry(is_assigned)
def _is_assigned(body: Builder, node: ast.Call, expected: Type | None) -> Expr:
    return body.condition(written("int(FLAG) > 0", node, FLAG=node.args[0]))  # None is a trap.
