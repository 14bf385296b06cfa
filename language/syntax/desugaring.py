"""Rewrites a parsed file into fewer forms.

A named lambda becomes a `def`, a `nonlocal` a list of one item, and `getattr(x, "a")` an attribute.
"""

from __future__ import annotations

import ast
import keyword
import re
from collections import Counter
from functools import lru_cache

from . import dispatch, rewrites
from .forms import Origins, keep_text, parsed
from .notes import Note
from .templates import cloned

CODE_NAME = Note[str]()
"""The name of the code of a function that was a lambda."""

_STORING_LOOP = re.compile(r"  for (\w+, )*\w+[.\[]")
_PICKED = re.compile(r"(:|else) self\.\w+\s*[,})\n]|else (\S+\)\(|(self\.\S+|min|max)\n)")


@lru_cache(maxsize=4096)
def flattened(function: ast.FunctionDef, parts: frozenset[tuple[str, str]]) -> ast.FunctionDef:
    """A function with `self.control_send` for `self.control.send`, where `control` is a part."""
    made = cloned(function)
    for node in ast.walk(made):
        match node:
            case ast.Attribute(ast.Attribute(ast.Name() as spec, part), member):
                if (part, member) in parts:
                    node.value, node.attr = spec, f"{part}_{member}"
    return made


def desugared(text: str) -> ast.Module:
    """Parse a file. Forms that cannot be rewritten stay, and are refused when they are met."""
    tree = parsed(text)
    if "= lambda" in text or "=lambda" in text:
        _Lambdas(tree).visit(tree)
    if any(word in text for word in ("getattr(", "setattr(", "map(self.")):
        ast.fix_missing_locations(_Spellings(tree).visit(tree))
    for loop in ast.walk(tree) if _STORING_LOOP.search(text) else ():
        if isinstance(loop, ast.For) and any(map(_is_store, ast.walk(loop.target))):
            name = f"_item_{loop.lineno}"
            store = ast.Assign([loop.target], ast.Name(name, ast.Load()))
            loop.body.insert(0, ast.fix_missing_locations(ast.copy_location(store, loop.target)))
            loop.target = ast.copy_location(ast.Name(name, ast.Store()), loop.target)
    for function in ast.walk(tree) if _PICKED.search(text) else ():
        if isinstance(function, ast.FunctionDef):
            dispatch.rewrite(function)
    for function in ast.walk(tree) if "nonlocal" in text else ():
        if isinstance(function, ast.FunctionDef):
            shared = (one for one in ast.walk(function) if isinstance(one, ast.Nonlocal))
            for name in sorted({name for one in shared for name in one.names}):
                rewrites.box_nonlocal(function, name)
    return tree


class _Spellings(ast.NodeTransformer):
    def __init__(self, tree: ast.Module) -> None:
        self.origins = Origins(tree)
        self.storing: set[str] = set()  # the functions that assign to a part of an object
        for node in ast.walk(tree):
            if isinstance(node, ast.FunctionDef) and any(map(_is_store, ast.walk(node))):
                self.storing.add(node.name)
            keep_text(node)

    def visit_Call(self, node: ast.Call) -> ast.expr:
        self.generic_visit(node)
        match node:
            case ast.Call(function, [whole, ast.Constant(str(name))], []) if _is_plain(name):
                if self.origins.means(function, "getattr"):
                    return ast.copy_location(ast.Attribute(whole, name, ast.Load()), node)
            case ast.Call(function, [ast.Attribute(ast.Name("self"), name) as method, items], []):
                plain = name in self.storing and not isinstance(items, ast.Starred)
                if plain and self.origins.means(function, "map"):  # Effects show only in calls.
                    loop = ast.comprehension(ast.Name("item", ast.Store()), items, [], 0)
                    call = ast.Call(method, [ast.Name("item", ast.Load())], [])
                    return ast.copy_location(ast.GeneratorExp(call, [loop]), node)
        return node

    def visit_Expr(self, node: ast.Expr) -> ast.stmt:
        self.generic_visit(node)
        match node.value:
            case ast.Call(function, [ast.Name() as whole, ast.Constant(str(name)), value], []):
                if self.origins.means(function, "setattr") and _is_plain(name):
                    target = ast.Attribute(whole, name, ast.Store())
                    return ast.copy_location(ast.Assign([target], value), node)
        return node


def _is_store(node: ast.AST) -> bool:
    return isinstance(node, ast.Attribute | ast.Subscript) and isinstance(node.ctx, ast.Store)


def _is_plain(name: str) -> bool:
    return name.isidentifier() and not keyword.iskeyword(name) and not name.startswith("__")


class _Lambdas(ast.NodeTransformer):
    def __init__(self, tree: ast.Module) -> None:
        functions = (n for n in ast.walk(tree) if isinstance(n, ast.Lambda | ast.FunctionDef))
        self.lines = Counter(one.lineno for one in functions)  # Code is found by its line.

    def visit_ClassDef(self, node: ast.ClassDef) -> ast.stmt:
        for member in node.body:
            self.generic_visit(member)
        return node

    def visit_Assign(self, node: ast.Assign) -> ast.stmt:
        match node:
            case ast.Assign([ast.Name(name)], ast.Lambda() as one) if self.lines[one.lineno] == 1:
                made = ast.parse(f"def {name}(): pass").body[0]
                result = ast.copy_location(ast.Return(one.body), one.body)
                vars(made).update(args=one.args, body=[result])
                CODE_NAME.set(made, "<lambda>")
                return ast.copy_location(made, one)
        return node
