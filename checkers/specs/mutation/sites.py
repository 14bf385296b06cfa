"""Identifies the site of a mutation in a way that survives changes of line numbers."""

from __future__ import annotations

import ast
import functools

from quorate.language.base.caches import depends_on_globals
from quorate.language.base.diagnostics import read_source
from quorate.language.inspection import MutationSite as MutationSite
from quorate.language.ir.nodes import SourceSpan
from quorate.support.files import lines_of


def place_of(span: SourceSpan) -> MutationSite:
    """Locate a span in Python. The texts are empty if the source cannot be read."""
    lines = _lines(span.file)
    piece = span.cut_from(lines)
    if not piece:
        return MutationSite(span.file, span.line, "", "", "")
    source = lines[span.line - 1].strip()
    text = " ".join(" ".join(piece).split())
    return MutationSite(span.file, span.line, _function(span.file, span.line), text, source)


def _lines(file: str) -> list[str]:
    try:
        return lines_of(read_source(file))  # A named part has a text, but no file.
    except OSError:
        return []


def _function(file: str, line: int) -> str:
    """The innermost function around a line."""
    inner = [one for one in functions(file) if one[1] <= line <= one[2]]
    return inner[-1][0] if inner else ""


@depends_on_globals
@functools.cache
def functions(file: str) -> tuple[tuple[str, int, int], ...]:
    """The functions of a file, outer ones first: `Class.method`, first line, last line."""
    found: list[tuple[str, int, int]] = []

    def collect(node: ast.AST, names: tuple[str, ...]) -> None:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            names = (*names, node.name)
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            found.append((".".join(names), node.lineno, node.end_lineno or node.lineno))
        for child in ast.iter_child_nodes(node):
            collect(child, names)

    collect(ast.parse("\n".join(_lines(file))), ())
    return tuple(found)
