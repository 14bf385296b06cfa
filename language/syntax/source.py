"""Source files: each is parsed once, and a function is found by its first line."""

from __future__ import annotations

import ast
import dataclasses
import os
from collections.abc import Callable
from dataclasses import dataclass, field
from types import CodeType
from typing import Any

from quorate.support.files import lines_of
from quorate.support.lazy_imports import resolve_lazy_imports

from ..base.source_maps import original_span
from ..base.sources import class_file, names_in, source_in_context
from ..declare.records import own_code
from ..declare.strings import named_strings
from ..ir.nodes import SourceSpan
from . import dispatch, imports, rewrites, scopes, wrappers
from .desugaring import CODE_NAME, desugared, flattened


class SourceError(Exception):
    """The source of a function or class cannot be had."""


class WrapperError(SourceError):
    """A decorator has replaced a function by a wrapper that cannot be translated."""

    def __init__(self, message: str, advice: str, span: SourceSpan) -> None:
        super().__init__(message)
        self.advice = advice
        self.span = span


@dataclass
class SourceFile:
    """A parsed file: functions by first line (decorators included), classes."""

    path: str
    lines: list[str]
    functions: dict[int, ast.FunctionDef] = field(default_factory=dict)
    classes: dict[str, ast.ClassDef] = field(default_factory=dict)  # by qualified name
    # Helpers are translated again at each call, and a file for each instance: what is asked of a
    # node once is kept.
    spans: dict[ast.AST, SourceSpan] = field(default_factory=dict)
    annotations: dict[ast.expr, Any] = field(default_factory=dict)

    def span(self, node: ast.AST) -> SourceSpan:
        """The place of a node. `ast` counts columns in UTF-8 bytes; spans count characters."""
        if node not in self.spans:
            line = getattr(node, "lineno", 1)
            end_line = getattr(node, "end_lineno", 1) or 1
            start = self._characters(line, getattr(node, "col_offset", 0))
            end = self._characters(end_line, getattr(node, "end_col_offset", 0) or 0)
            span = SourceSpan(self.path, line, start + 1, end_line, end + 1)
            self.spans[node] = original_span(span)
        return self.spans[node]

    def _characters(self, line: int, offset: int) -> int:
        if not 0 < line <= len(self.lines) or self.lines[line - 1].isascii():
            return offset
        return len(self.lines[line - 1].encode()[:offset].decode(errors="replace"))


class SourceCache:
    """The files read so far."""

    def __init__(self) -> None:
        self._files: dict[str, SourceFile] = {}
        self.parts: frozenset[tuple[str, str]] = frozenset()  # as (part, member)
        self.helpers: tuple[str, ...] = ()  # the methods of the spec that have no role
        self.variables: tuple[str, ...] = ()  # and the int parameters
        self.spec: type = object
        self._opened: dict[tuple[type, ast.AST], ast.FunctionDef] = {}  # see `context_managers.py`
        self.effects: dict[tuple[Any, ast.AST], frozenset[Any]] = {}  # of calls, for each spec
        self.pending: dict[tuple[Any, ast.AST], bool] = {}  # calls being searched; True: met again

    def function(self, function: Callable[..., Any]) -> tuple[ast.FunctionDef, SourceFile]:
        """The syntax of a function; SourceError where it cannot be found."""
        code = getattr(function, "__code__", None)
        if code is None:
            raise SourceError(f"{function!r} is not a Python function")
        file = self._file(code.co_filename)
        resolve_lazy_imports(function.__globals__)
        node = file.functions.get(code.co_firstlineno)
        name = function.__name__
        if node is not None and wrappers.is_wrapper(function) and own_code(code):
            if reason := wrappers.objection(function):
                raise WrapperError(*reason, file.span(node))
            name = code.co_name
        if node is None or name not in (node.name, CODE_NAME.get(node)):
            raise SourceError(f"the source of {function.__qualname__} is not in {file.path}")
        if "super" in code.co_names and "__class__" in code.co_freevars:
            node = dispatch.without_super(node, function)
        node = imports.removed(function, node)
        if "getattr" in code.co_names and "getattr" not in function.__globals__:
            node = rewrites.with_methods_named(node, self.helpers)
        if (used := accessors(code)) and (
            used.isdisjoint(function.__globals__)
            and any(code.co_qualname.startswith(f"{c.__qualname__}.") for c in self.spec.__mro__)
        ):
            node = rewrites.with_variables_named(node, self.variables, named_strings(self.spec))
        if scopes.has_with(node):
            if (key := (self.spec, node)) not in self._opened:
                self._opened[key] = node  # for a manager that uses itself
                self._opened[key] = rewrites.with_managers_opened(
                    node, function, self.spec, lambda candidate: self.function(candidate)[0]
                )
            node = self._opened[key]
        return flattened(node, self.parts) if self.parts else node, file

    def written(self, code: CodeType) -> ast.FunctionDef | None:
        """The syntax of a function without the compiler's rewrites. Raises SourceError."""
        return self._file(code.co_filename).functions.get(code.co_firstlineno)

    def attribute(self, owner: type, name: str | None) -> SourceSpan | None:
        """The place where a class body declares a name (or the class, for None)."""
        found = self.class_body(owner)
        if found is None:
            return None
        body, file = found
        for statement in body.body:
            match statement:
                case ast.AnnAssign(ast.Name(target)) | ast.Assign([ast.Name(target)]):
                    if target == name:
                        return file.span(statement)
                case ast.FunctionDef() | ast.AsyncFunctionDef() if statement.name == name:
                    return file.span(statement)
        return _heading(file.span(body), file)

    def class_body(self, owner: type) -> tuple[ast.ClassDef, SourceFile] | None:
        """The syntax of a class, where it can be had."""
        try:
            file = self._file(class_file(owner))
        except (SourceError, TypeError, OSError):
            return None
        body = file.classes.get(owner.__qualname__)
        return None if body is None else (body, file)

    def _file(self, path: str) -> SourceFile:
        if path not in self._files:
            # Annotations mean classes of a module as it is loaded now, so they are not shared.
            self._files[path] = dataclasses.replace(_parsed(path), annotations={})
        return self._files[path]


_known: dict[tuple[object, ...], SourceFile] = {}


def _parsed(path: str) -> SourceFile:
    """The file as it is on disk, parsed once for all instances."""
    try:
        stat = os.stat(path) if os.path.exists(path) else None  # A part's copy is in memory.
        key = (path, stat.st_ctime_ns, stat.st_size) if stat else (path, source_in_context(path))
        if key not in _known:
            text = source_in_context(path)
            _known[key] = _index(SourceFile(path, lines_of(text)), desugared(path, text))
    except (OSError, UnicodeDecodeError, SyntaxError, RecursionError) as error:
        if path.startswith("<"):
            raise SourceError(f"Python has kept no source for {path}") from None
        raise SourceError(f"the source file {path} cannot be read: {error}") from None
    return _known[key]


def _index(file: SourceFile, tree: ast.AST, scope: str = "") -> SourceFile:
    for node in ast.iter_child_nodes(tree):
        inner = scope
        if isinstance(node, ast.FunctionDef):
            first = min([node.lineno, *(d.lineno for d in node.decorator_list)])
            file.functions[first] = node
            inner = f"{scope}{node.name}.<locals>."
        elif isinstance(node, ast.ClassDef):
            file.classes[scope + node.name] = node
            inner = f"{scope}{node.name}."
        if isinstance(node, ast.stmt | ast.match_case | ast.ExceptHandler):
            _index(file, node, inner)
    return file


def _heading(span: SourceSpan, file: SourceFile) -> SourceSpan:
    end = len(file.lines[span.line - 1]) + 1
    return SourceSpan(span.file, span.line, span.column, span.line, end)


def accessors(code: CodeType) -> set[str]:
    """Those of `getattr` and `setattr` that a function or its inner scopes use."""
    return {"getattr", "setattr"} & names_in(code)
