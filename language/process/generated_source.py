"""Compiles generated methods from a text of their own, which every reader of source can find."""

from __future__ import annotations

import ast
import hashlib
import linecache
import warnings
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.support.annotations import type_parameters
from quorate.support.files import lines_of

from ..base import source_maps
from ..base.diagnostics import read_source, syntax_tree
from ..base.kinds import SourceSpan
from ..base.source_maps import written_in
from .source import ParsedFunction, Untranslatable, code, origin, span_of


def compiled(
    methods: list[ast.FunctionDef], main: ParsedFunction, enclosed: Mapping[str, Any]
) -> dict[str, Any]:
    """The functions by name. They have the globals of the process, and `enclosed` names."""
    home = main.python.__code__.co_filename
    outer: Any = code(f"def methods({', '.join(enclosed)}): pass")[0]
    outer.body = [*methods, *code(f"return [{', '.join(one.name for one in methods)}]")]
    # Not run, but the compiler reads in them what names such as `suppress` stand for.
    top = syntax_tree(home, read_source(home)).body
    imports = [one for one in top if isinstance(one, ast.Import | ast.ImportFrom)]
    try:
        text = "".join(f"{ast.unparse(one)}\n" for one in (*imports, outer))
        parsed = ast.parse(text).body[-1]
        places = [str(origin(one)) for one in ast.walk(outer)]
        digest = hashlib.sha256("".join([text, *places]).encode()).hexdigest()[:12]
        path = f"{written_in(home)} ({main.node.name} as steps_{digest})"
        with warnings.catch_warnings(action="ignore"):  # The import has shown them.
            future = ast.parse("from __future__ import annotations").body
            made = compile(ast.Module([*future, parsed], []), path, "exec")
    except (SyntaxError, RecursionError, MemoryError) as error:
        advice = "move loops and `try` blocks without a point into plain helpers"
        raise Untranslatable(main.node, f"a step is nested too deeply: {error}", advice) from None
    linecache.cache[path] = len(text), None, text.splitlines(keepends=True), path
    _map(outer, parsed, path, lines_of(text), origin(main.node))
    scope: dict[str, Any] = {}
    exec(made, main.python.__globals__, scope)
    functions = {one.__name__: one for one in scope["methods"](*enclosed.values())}
    if variables := tuple(type_parameters(main.python, main.owner).values()):
        for one in functions.values():
            one.__type_params__ = variables
    return functions


def _map(written: ast.AST, parsed: ast.AST, path: str, text: list[str], first: Any) -> None:
    """Note the origin of each piece. One that has none gets an empty place nearby."""
    pieces: dict[SourceSpan, SourceSpan] = {}
    lines: dict[int, SourceSpan] = {}

    def note(one: ast.AST, twin: ast.AST, near: SourceSpan) -> None:
        inner = (origin(part) for part in ast.iter_child_nodes(one) if isinstance(part, ast.expr))
        near = origin(one) or next(filter(None, inner), near)
        if hasattr(twin, "lineno"):
            span = origin(one) or replace(near, end_line=near.line, end_column=near.column)
            pieces[span_of(twin, path, text)] = span
            lines.setdefault(twin.lineno, span)
        for pair in zip(ast.iter_child_nodes(one), ast.iter_child_nodes(twin), strict=False):
            note(*pair, near)

    note(written, parsed, first)
    source_maps.register(path, pieces, lines)
