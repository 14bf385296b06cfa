"""Tells whether code that is already loaded or compiled is older than its file."""

from __future__ import annotations

import ast
import contextlib
import functools
import hashlib
import marshal
import os
import re
import sys
import warnings
from collections.abc import Iterable, Iterator
from importlib.machinery import ModuleSpec, SourceFileLoader
from pathlib import Path
from types import CodeType, FunctionType, ModuleType

from quorate.harness.user_errors import is_own
from quorate.language.base.sources import module_syntax, nested
from quorate.support.system import process_start

_BYTECODE_HEADER = 16  # bytes
_READING = re.compile(r"(?:\b|_)(?:open|read|load|getenv|environ)(?:\b|_)")
_STARTED = process_start()


def file_digest(file: str) -> bytes:
    """The digest of a file, or nothing if it is gone. An edit can keep its size and its time."""
    try:
        return hashlib.sha256(Path(file).read_bytes()).digest()
    except OSError:
        return b""


def has_old_bytecode(spec: ModuleSpec) -> bool:
    """True if a module's cached bytecode is that of another text, and could be replaced."""
    if type(spec.loader) is not SourceFileLoader or not (spec.cached and spec.origin):
        return False
    try:
        if os.stat(spec.origin).st_ctime_ns < os.stat(spec.cached).st_mtime_ns:
            return False
        with open(spec.cached, "r+b") as bytecode:
            return marshal.loads(bytecode.read()[_BYTECODE_HEADER:]) not in _codes_in(spec.origin)
    except (OSError, EOFError, ValueError):
        return False


def remove_old_bytecode(spec: ModuleSpec) -> None:
    """Make an import read the source. Python misses an edit that keeps the size and the second."""
    if has_old_bytecode(spec):
        with contextlib.suppress(OSError):
            os.remove(str(spec.cached))


def may_be_old(spec: ModuleSpec) -> bool:
    """True if a module's file is newer than this process, and no bytecode tells what was read."""
    if not sys.dont_write_bytecode:
        return False
    try:
        return os.stat(str(spec.origin)).st_ctime >= _STARTED
    except OSError:
        return False


def reads_on_import(module: ModuleType) -> bool:
    """True if a module, outside its functions, calls something whose name says that it reads."""
    nodes: list[ast.AST] = [module_syntax(module)]
    for node in nodes:  # It grows on the way.
        if isinstance(node, ast.Call) and _READING.search(ast.unparse(node.func)):
            return True
        if not isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda):
            nodes += ast.iter_child_nodes(node)
    return False


def is_old(function: FunctionType) -> bool:
    """True if a function of the user's is no longer in its file as it was compiled."""
    code = function.__code__
    file = code.co_filename
    loader = function.__globals__.get("__loader__")
    # Other loaders, such as pytest's, rewrite the code.
    if type(loader) is not SourceFileLoader or loader.path != file or not is_own(file):
        return False
    try:
        return os.stat(file).st_ctime >= _STARTED and code not in _codes_in(file)
    except OSError:
        return False


def has_old_function(module: ModuleType) -> bool:
    """True if a module defines or has imported a function or method that `is_old`."""
    members = list(vars(module).values())
    for cls in [member for member in members if issubclass(type(member), type)]:
        members += vars(cls).values()
    return any(map(is_old, _functions(members)))


def _functions(members: Iterable[object]) -> Iterator[FunctionType]:
    for member in members:
        if type(member) is FunctionType:
            yield member
            if (wrapped := vars(member).get("__wrapped__")) is not member:
                yield from _functions([wrapped])
        elif type(member) is property:
            yield from _functions([member.fget, member.fset])
        elif type(member) is staticmethod or type(member) is classmethod:
            yield from _functions([member.__func__])


def _codes_in(file: str) -> frozenset[CodeType]:
    return _compiled(Path(file).read_bytes())


@functools.lru_cache(maxsize=32)
def _compiled(source: bytes) -> frozenset[CodeType]:
    try:
        with warnings.catch_warnings(action="ignore"):  # The import shows them.
            return frozenset(nested(compile(source, "<edited>", "exec", dont_inherit=True)))
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return frozenset()
