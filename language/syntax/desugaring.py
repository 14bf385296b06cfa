"""Rewrites a parsed file into fewer forms.

A named lambda becomes a `def`, a `nonlocal` a list of one item, `getattr(x, "a")` an attribute,
`assert_never(x)` an `assert False`, and `suppress` a `try`.
"""

from __future__ import annotations

import ast
import keyword
import re
import sys
from collections import Counter
from collections.abc import Callable
from functools import lru_cache
from typing import Any

from ..base.diagnostics import syntax_tree
from . import dispatch, rewrites
from .facts import SyntaxFact
from .forms import keep_text
from .templates import cloned, written

CODE_NAME = SyntaxFact[str]()
"""The name of the code of a function that was a lambda."""


@lru_cache(maxsize=4096)
def flattened(function: ast.FunctionDef, parts: frozenset[tuple[str, str]]) -> ast.FunctionDef:
    """A function with `self.control_send` for `self.control.send`, where `control` is a part."""
    made = cloned(function)
    for node in reversed(list(ast.walk(made))):  # A part may have a process.
        match node:
            case ast.Attribute(ast.Attribute(ast.Name() as spec, part), member):
                if (part, member) in parts:
                    node.value = spec
                    node.attr = f"{part}_{member}"
    return made


def desugared(path: str, text: str) -> ast.Module:
    """Parse a file. Forms that cannot be rewritten stay, and are refused when they are met."""
    needed = [rewrite for sign, rewrite in _REWRITES if sign.search(text)]
    tree = ast.parse(text) if needed else syntax_tree(path, text)
    for rewrite in needed:
        rewrite(tree)
    return tree


def _assert_never(tree: ast.Module) -> None:
    imports = (n for n in tree.body if isinstance(n, ast.ImportFrom) and n.module == "typing")
    if any(one.name == "assert_never" and not one.asname for n in imports for one in n.names):
        _AssertNeverRewriter().visit(tree)


def _storing_loops(tree: ast.Module) -> None:
    for loop in ast.walk(tree):
        if isinstance(loop, ast.For) and any(map(_is_store, ast.walk(loop.target))):
            name = f"_item_{loop.lineno}"
            store = ast.Assign([loop.target], ast.Name(name, ast.Load()))
            loop.body.insert(0, ast.fix_missing_locations(ast.copy_location(store, loop.target)))
            loop.target = ast.copy_location(ast.Name(name, ast.Store()), loop.target)


def _unpacking_comprehensions(tree: ast.Module) -> None:
    """Write out `[*row for row in rows]` and `{**one for one in dicts}` of Python 3.15."""
    node: Any
    for node in ast.walk(tree):
        if isinstance(getattr(node, "elt", None), ast.Starred):
            made = written("[_item for _item in S]", node, S=node.elt.value)
        elif isinstance(node, ast.DictComp) and not vars(node).get("value"):
            made = written("{_key: _item for _key, _item in S.items()}", node, S=node.key)
        else:
            continue
        vars(node).update(vars(made), generators=node.generators + made.generators)


def _picked_methods(tree: ast.Module) -> None:
    for function in ast.walk(tree):
        if isinstance(function, ast.FunctionDef):
            dispatch.rewrite(function)


def _nonlocals(tree: ast.Module) -> None:
    for function in ast.walk(tree):
        if isinstance(function, ast.FunctionDef):
            shared = (one for one in ast.walk(function) if isinstance(one, ast.Nonlocal))
            for name in sorted({name for one in shared for name in one.names}):
                rewrites.box_nonlocal(function, name)


_PICKED = r"(: ?|else )self\.\w+\s*[,})\n]|else (\S+\)\(|(self\.\S+|min|max)\n)"
_REWRITES: tuple[tuple[re.Pattern[str], Callable[[ast.Module], object]], ...] = (
    (re.compile(r"assert_never"), _assert_never),
    (
        re.compile(r"[\[{(]\s*\*" if sys.version_info >= (3, 15) else "(?!)"),
        _unpacking_comprehensions,
    ),
    (
        re.compile(r"suppress\("),
        lambda tree: ast.fix_missing_locations(_SuppressRewriter(tree).visit(tree)),
    ),
    (re.compile(r"= ?lambda"), lambda tree: _LambdaRewriter(tree).visit(tree)),
    (
        re.compile(r"[gs]etattr\(|map\(self\."),
        lambda tree: ast.fix_missing_locations(_CallNormalizer(tree).visit(tree)),
    ),
    (re.compile(r"  for (\w+, )*\w+[.\[]"), _storing_loops),
    (re.compile(_PICKED), _picked_methods),
    (re.compile(r"nonlocal"), _nonlocals),
)
"""The rewrites in their order, each with the text that a file needs to have for it."""


class _NameBindings:
    """The imports and other bindings of each name in a file."""

    def __init__(self, tree: ast.Module) -> None:
        self.origins: dict[str, set[str]] = {}  # of each name, anywhere; "" unless imported
        for node in ast.walk(tree):
            match node:
                case ast.Import() | ast.ImportFrom():
                    module = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
                    for one in node.names:
                        known = self.origins.setdefault(one.asname or one.name, set())
                        known.add(module + one.name)
                case (
                    ast.Name(name, ast.Store())
                    | ast.arg(name)
                    | ast.FunctionDef(name)
                    | ast.ClassDef(name)
                ):
                    self.origins.setdefault(name, set()).add("")

    def means(self, node: ast.expr, full_name: str) -> bool:
        """True if a dotted name can only stand for this builtin or member of a module."""
        head, dot, rest = ast.unparse(node).partition(".")
        return {one + dot + rest for one in self.origins.get(head, [head])} == {full_name}


class _SuppressRewriter(ast.NodeTransformer):
    def __init__(self, tree: ast.Module) -> None:
        self.origins = _NameBindings(tree)

    def visit_With(self, node: ast.With) -> ast.stmt:
        self.generic_visit(node)
        match node.items:
            case [ast.withitem(ast.Call(function, [_, *_] as classes, []) as call, None)]:
                if self.origins.means(function, "contextlib.suppress"):
                    caught = ast.copy_location(ast.Tuple(classes, ast.Load()), call)
                    handler = ast.ExceptHandler(caught, None, [ast.Pass()])
                    return ast.copy_location(ast.Try(node.body, [handler], [], []), node)
        return node


class _AssertNeverRewriter(ast.NodeTransformer):
    def visit_Expr(self, node: ast.Expr) -> ast.stmt:
        match node.value:
            case ast.Call(ast.Name("assert_never"), [value], []):
                never = ast.copy_location(ast.Constant(False), node)
                return ast.copy_location(ast.Assert(never, value), node)
        return node


class _CallNormalizer(ast.NodeTransformer):
    def __init__(self, tree: ast.Module) -> None:
        self.origins = _NameBindings(tree)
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


class _LambdaRewriter(ast.NodeTransformer):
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
