"""Reads the structure of a guard from Python's syntax."""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterator

from ..guards import Comparison, Operand, Relation

_RELATIONS: dict[type[ast.cmpop], Relation] = {
    ast.Eq: Relation.EQUAL,
    ast.Is: Relation.MEMBER,
    ast.IsNot: Relation.MEMBER,
    ast.In: Relation.MEMBER,
    ast.NotIn: Relation.MEMBER,
    ast.Lt: Relation.BELOW,
    ast.LtE: Relation.BELOW,
}


def comparisons_in(node: ast.AST, variables: Collection[str]) -> Iterator[Comparison]:
    """Yield the comparisons of a condition. A negation, a quantifier or a flag adds an OTHER."""
    match node:
        case ast.Compare(first, operators, others):
            sides = [_operand(side, variables) for side in (first, *others)]
            for operator, left, right in zip(operators, sides, sides[1:], strict=False):
                yield Comparison(_RELATIONS.get(type(operator), Relation.OTHER), left, right)
        case ast.Call(ast.Name("isinstance" | "type")):
            yield Comparison(Relation.INSTANCE)
        case ast.UnaryOp(ast.Not()) | ast.comprehension():
            yield Comparison(Relation.OTHER)
        case ast.BoolOp(_, parts) if not all(any(comparisons_in(x, variables)) for x in parts):
            yield Comparison(Relation.OTHER)
    for child in ast.iter_child_nodes(node):
        yield from comparisons_in(child, variables)


def constants_in(condition: ast.AST, variables: Collection[str]) -> frozenset[str]:
    """The attributes that a condition names, other than variables."""
    names = (node.attr for node in ast.walk(condition) if isinstance(node, ast.Attribute))
    return frozenset(names).difference(variables)


def _operand(node: ast.expr, variables: Collection[str]) -> Operand:
    variable = _attribute_behind(node)
    return Operand(
        variable=variable if variable in variables else "",
        names=frozenset(_names(node)),
        is_number=isinstance(node, ast.Constant) and type(node.value) is int,
    )


def _attribute_behind(node: ast.expr) -> str:
    match node:
        case ast.Attribute(ast.Name("self"), name):
            return name
        case ast.Subscript(inner) | ast.Call(ast.Name("len"), [inner]):
            return _attribute_behind(inner)
    return ""


def _names(operand: ast.expr) -> Iterator[str]:
    for node in ast.walk(operand):
        match node:
            case ast.Name(name) | ast.Attribute(_, name):
                yield name
            case ast.Subscript(_, ast.Constant(str(key))):
                yield key
            case ast.Call(ast.Attribute(_, "get"), [ast.Constant(str(key)), *_]):
                yield key
            case ast.Call(ast.Name("getattr"), [_, ast.Constant(str(key)), *_]):
                yield key
