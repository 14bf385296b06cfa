"""Finds the constant in an adapter that probably names the one key which it follows."""

from __future__ import annotations

import ast
from types import ModuleType

from quorate.language.base.sources import module_syntax


def followed_key(adapter: ModuleType) -> str:
    """The assignment of that constant, or "". It serves for a remark, never for a verdict."""
    if any(
        isinstance(value, type) and hasattr(value, "select_key") for value in vars(adapter).values()
    ):
        return "key 0"  # The declaration is half done.
    return key_constant(module_syntax(adapter))


def key_constant(tree: ast.Module) -> str:
    """The first string constant that is passed to a call, and by which something is looked up."""
    looked_up: set[str] = set()
    passed: set[str] = set()
    for node in ast.walk(tree):
        match node:
            case ast.Subscript(_, key) | ast.Call(ast.Attribute(_, "get"), [key, *_]):
                looked_up |= {part.id for part in ast.walk(key) if isinstance(part, ast.Name)}
            case ast.Call(_, arguments):
                passed |= {part.id for part in arguments if isinstance(part, ast.Name)}
    for node in ast.iter_child_nodes(tree):
        match node:
            case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)):
                pairs = list(zip(targets, values, strict=False))
            case ast.Assign([target], value):
                pairs = [(target, value)]
            case _:
                continue
        for target, value in pairs:
            is_text = isinstance(value, ast.Constant) and isinstance(value.value, str)
            if is_text and isinstance(target, ast.Name) and target.id in looked_up & passed:
                return f"{target.id} = {ast.unparse(value)}"
    return ""
