"""Recognizes by their syntax some common uses of constructs that are refused in general."""

from __future__ import annotations

import ast
from typing import Any

from .scopes import parents_in

_ORDERLESS = ("set", "frozenset", "Set", "sum", "min", "max", "any", "all", "sorted")


def _uses(within: ast.AST, target: ast.Name) -> list[ast.AST]:
    return [n for n in ast.walk(within) if getattr(n, "id", "") == target.id and n is not target]


def _following(function: ast.FunctionDef, node: ast.AST) -> list[ast.stmt]:
    parent = parents_in(function).get(node)
    for block in (getattr(parent, "body", []), getattr(parent, "orelse", [])):
        if node in block:
            return list(block[block.index(node) + 1 :])
    return []


def is_consumed_at_once(function: ast.FunctionDef, iterator: ast.expr) -> bool:
    """True for `found = (x for ...)` if the next statement begins with its only use, a fold."""
    match parents_in(function).get(iterator):
        case ast.Assign([ast.Name() as target]) as node if later := _following(function, node):
            first = getattr(later[0], "value", None)
            match first.left if isinstance(first, ast.Compare) else first:
                case ast.Call(ast.Name(name), [use]) if name in (*_ORDERLESS, "list", "tuple"):
                    return _uses(function, target) == [use]
    return False


def is_stored_back(function: ast.FunctionDef, node: ast.stmt) -> bool:
    """True for `x = d.get(k, [])` if `x.append(...)` and `d[k] = x` follow."""
    match node:
        case ast.Assign([ast.Name(name)], ast.Call(ast.Attribute(whole, "get"), [key, empty])):
            pass
        case _:
            return False
    match _following(function, node):
        case [
            ast.Expr(ast.Call(ast.Attribute(ast.Name(changed), "append" | "add"), [item])),
            ast.Assign([ast.Subscript(same, at)], ast.Name(stored)),
            *_,
        ] if name == changed == stored and ast.unparse(empty) in ("[]", "set()"):
            parts = (part for one in (key, item) for part in ast.walk(one))
            plain = all(
                isinstance(p, ast.Name | ast.Constant | ast.Attribute | ast.Tuple | ast.Load)
                for p in parts
            )
            return plain and (ast.dump(whole), ast.dump(key)) == (ast.dump(same), ast.dump(at))
    return False


def ignores_inner_order(function: ast.FunctionDef, source: ast.expr) -> bool:
    """True if the order within each tuple from `combinations(...)` cannot show."""
    parents = parents_in(function)
    match parents.get(source):
        case ast.Call(ast.Name("map"), [ast.Name(name), _]):
            return name in _ORDERLESS
        case ast.comprehension(target) as part:
            scope = parents[part]
        case ast.For(target, orelse=[]) as scope:
            pass
        case _:
            return False
    match target:
        case ast.Name():
            return all(_is_orderless(parents, use) for use in _uses(scope, target))
        case ast.Tuple([ast.Name(a), ast.Name(b)]):
            tested = getattr(getattr(parents[scope], "func", None), "id", "") in ("any", "all")
            if tested and isinstance(scope, ast.GeneratorExp) and isinstance(scope.elt, ast.BoolOp):
                # Only the truth of each operand counts, as for a comparison.
                tests: list[ast.expr] = [ast.Compare(one, [], []) for one in scope.elt.values]
                scope = ast.GeneratorExp(ast.BoolOp(scope.elt.op, tests), scope.generators)
            return _form(scope, target, {}) == _form(scope, target, {a: b, b: a})
    return False


def _is_orderless(parents: dict[ast.AST, ast.AST], use: ast.AST) -> bool:
    match parents[use]:
        case ast.Call(ast.Name(name), [_], []):
            return name in (*_ORDERLESS, "len")
        case ast.Compare(_, [ast.In() | ast.NotIn()], [whole]):
            return whole is use
        case ast.comprehension() as part:
            scope = parents[part]
            return isinstance(scope, ast.SetComp) or _is_orderless(parents, scope)
    return False


def _form(node: Any, skipped: ast.AST, names: dict[str, str]) -> str:
    """Syntax with names replaced, and with the operands of commutative operators sorted."""

    def unordered(kind: object, *operands: ast.expr) -> str:
        return f"{kind}{sorted(_form(one, skipped, names) for one in operands)}"

    match node:
        case _ if node is skipped:
            return ""
        case ast.Name(name):
            return names.get(name, name)
        case ast.Compare(left, [ast.Eq() | ast.NotEq() | ast.Is() | ast.IsNot() as same], [right]):
            return unordered(type(same), left, right)
        case ast.BinOp(left, ast.BitAnd() | ast.BitXor() as op, right):
            return unordered(type(op), left, right)
        case ast.Call(ast.Attribute(left, "isdisjoint" | "intersection" as name), [right]):
            return unordered(name, left, right)
        case ast.Call(ast.Name("abs"), [ast.BinOp(left, ast.Sub(), right)]):
            return unordered("abs", left, right)
        case ast.BoolOp(junction, values) if all(isinstance(one, ast.Compare) for one in values):
            return unordered(type(junction), *values)
        case list():
            return str([_form(one, skipped, names) for one in node])
    if not isinstance(node, ast.AST):
        return repr(node)
    return f"{type(node)}{[_form(value, skipped, names) for _, value in ast.iter_fields(node)]}"


def is_only_iterated(function: ast.FunctionDef, name: str) -> bool:
    """True if a name is read only as the source of loops and comprehensions."""
    return all(
        getattr(parent, "iter", None) is node
        for node, parent in parents_in(function).items()
        if isinstance(node, ast.Name) and node.id == name and isinstance(node.ctx, ast.Load)
    )
