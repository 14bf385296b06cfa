"""Finds the counts at which code changes its behaviour, such as the size of a page or a batch."""

from __future__ import annotations

import ast
import re
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator

from quorate.language.base.sources import module_syntax

THRESHOLDS = range(4, 65)
"""The usual sizes pass a lower number, and a run that passes a higher one costs too much."""
_COUNTING = {"range", "islice", "divmod", "batched", "fetchmany", "nsmallest", "nlargest"}
_CAPACITIES = {"maxlen", "maxsize"}
_SQL_LIMIT = re.compile(r"(?is)\bselect\b.*\blimit\b\s*(\d*)")


def threshold_of(modules: Iterable[str]) -> int:
    """The highest threshold in the imported modules with these names, or 0 if they have none."""
    trees = [module_syntax(sys.modules[name]) for name in modules]
    return max(thresholds_in(trees), default=0)


def thresholds_in(trees: Iterable[ast.AST]) -> set[int]:
    """The numbers that code compares with, divides by, or cuts a sequence at.

    A name stands for all that is assigned or passed to any variable of that name. The cap in
    `min(amount, 50)` is no threshold: specs often leave such a cap out on purpose.
    """
    nodes = [node for tree in trees for node in ast.walk(tree)]
    values = _values_by_name(nodes)
    todo = [operand for node in nodes for operand in _counts_of(node)]
    numbers = set()
    while todo:
        match todo.pop():
            case ast.Constant(int(number)) if number in THRESHOLDS:
                numbers.add(number)
            case ast.Name(name) | ast.Attribute(_, name):
                todo += values.pop(name, ())
            case ast.UnaryOp(_, operand):
                todo.append(operand)
            case ast.BinOp(left, ast.Add() | ast.Sub(), right):
                todo += [left, right]
    return numbers


def _counts_of(node: ast.AST) -> Iterator[ast.expr]:
    """The operands that a node may take for a number of things."""
    match node:
        case ast.Compare(left, _, others):
            yield from (left, *others)
        case ast.Slice(lower, upper):
            yield from filter(None, (lower, upper))
        case ast.BinOp(_, ast.Mod() | ast.FloorDiv(), divisor):
            yield divisor
        case ast.keyword(name, value) if name in _CAPACITIES:
            yield value
        case ast.Call(function, arguments) if _name(function) in _COUNTING:
            yield from arguments
        case ast.Call(_, [query, *_]) if limit := _sql_limit(query):
            if limit[1]:
                yield ast.Constant(int(limit[1]))
            else:
                yield from (part for part in ast.walk(node) if isinstance(part, ast.expr))


def _sql_limit(query: ast.expr) -> re.Match[str] | None:
    is_text = isinstance(query, ast.Constant | ast.JoinedStr)
    return _SQL_LIMIT.search(ast.unparse(query)) if is_text else None


def _values_by_name(nodes: list[ast.AST]) -> dict[str, list[ast.expr]]:
    signatures = defaultdict(list)
    for name, arguments in _signatures(nodes):
        names = [argument.arg for argument in (*arguments.posonlyargs, *arguments.args)]
        signatures[name].append([name for name in names if name not in ("self", "cls")])
    values = defaultdict(list)
    for node in nodes:
        for name, value in _assignments(node):
            values[name].append(value)
        if isinstance(node, ast.Call):
            for names in signatures.get(_name(node.func), ()):
                for name, value in zip(names, node.args, strict=False):
                    values[name].append(value)
    return values


def _signatures(nodes: list[ast.AST]) -> Iterator[tuple[str, ast.arguments]]:
    for node in nodes:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield node.name, node.args
        elif isinstance(node, ast.ClassDef):
            for member in node.body:
                if isinstance(member, ast.FunctionDef) and member.name == "__init__":
                    yield node.name, member.args


def _assignments(node: ast.AST) -> Iterator[tuple[str, ast.expr]]:
    """The names to which a node gives a value, also by a keyword or a default."""
    match node:
        case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)):
            yield from zip(map(_name, targets), values, strict=False)
        case ast.Assign(targets, value):
            yield from ((_name(target), value) for target in targets)
        case ast.AnnAssign(target, _, ast.expr() as value):
            yield _name(target), value
        case ast.keyword(str(name), value):
            yield name, value
        case ast.arguments():
            positional = reversed([*node.posonlyargs, *node.args])
            for argument, value in zip(positional, reversed(node.defaults), strict=False):
                yield argument.arg, value
            for argument, default in zip(node.kwonlyargs, node.kw_defaults, strict=True):
                if default is not None:
                    yield argument.arg, default


def _name(node: ast.expr) -> str:
    match node:
        case ast.Name(name) | ast.Attribute(_, name):
            return name
    return ""
