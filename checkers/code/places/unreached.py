"""Records which functions of an implementation run, in any thread or fork.

A profile function would slow down every call in the process. So each function of the implementation
gets a copy of its code, whose first statement sets a byte of shared memory.
"""

from __future__ import annotations

import ast
import mmap
import warnings
from collections import defaultdict
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from types import CodeType, FunctionType, ModuleType

from quorate.harness.adapter import AnyAdapter, Control
from quorate.language.base.diagnostics import read_source
from quorate.language.cpython.reachable_code import nested
from quorate.support.files import from_here
from quorate.support.omissions import SourceLine

from .ownership import ImplementationCode

_FLAGS = "the flags of the functions that ran"  # a constant, until the memory takes its place
_Definition = ast.FunctionDef | ast.AsyncFunctionDef


@dataclass
class FunctionRecorder:
    """The watched functions of each file, with a flag for each of its lines."""

    files: list[tuple[mmap.mmap, list[SourceLine]]] = field(default_factory=list)

    def never_ran(self) -> tuple[SourceLine, ...]:
        """The functions that have not run so far. The `text` of each is its qualified name.

        If none ran, the code may be in another process, and nothing is claimed.
        """
        watched = [(one, flags[one.line]) for flags, places in self.files for one in places]
        missed = [one for one, ran in watched if not ran]
        outer = {(one.file, one.text) for one in missed}
        missed = [x for x in missed if (x.file, x.text.rpartition(".<locals>")[0]) not in outer]
        return tuple(missed) if any(ran for _, ran in watched) else ()


@contextmanager
def recording_functions(
    module: ModuleType, adapter: AnyAdapter, spec: type | None
) -> Iterator[FunctionRecorder]:
    """Record the calls within the block. `module` is that of the adapter."""
    recorder = FunctionRecorder()
    files = defaultdict(list)
    if adapter.control in (Control.IN_PROCESS, Control.SCHEDULED):
        for function in ImplementationCode(module, spec).functions:
            files[function.__code__.co_filename].append(function)
    with ExitStack() as undo:
        for file, functions in sorted(files.items()):
            _watch(file, functions, recorder, undo)
        yield recorder


def _watch(
    file: str, functions: list[FunctionType], recorder: FunctionRecorder, undo: ExitStack
) -> None:
    try:
        tree = ast.parse(source := read_source(file))
        plain = _compiled(tree, file)
    except (OSError, SyntaxError, ValueError, RecursionError):
        return
    flags = mmap.mmap(-1, source.count("\n") + 2)
    on_import = set(_called_on_import(tree))
    lines = {}
    for node in ast.walk(tree):
        if isinstance(node, _Definition) and node.name not in on_import and _is_reported(node):
            first = node.decorator_list[0].lineno if node.decorator_list else node.lineno
            lines[first, node.name] = node.lineno
            _add_flag(node)
    # Code that a hook has rewritten, or whose file has changed, equals none of the plain codes.
    copies = dict(zip(plain, _compiled(tree, file), strict=True))
    places = set()
    for function in functions:
        if (copy := copies.get(function.__code__)) is not None:
            undo.callback(setattr, function, "__code__", function.__code__)
            function.__code__ = _linked(copy, flags)
            found = ((lines.get((x.co_firstlineno, x.co_name)), x) for x in nested(copy))
            is_watched = (copy.co_firstlineno, copy.co_name) in lines
            places |= {(line, code.co_qualname) for line, code in found if line and is_watched}
    recorder.files.append((flags, [SourceLine(from_here(file), *one) for one in sorted(places)]))


def _compiled(tree: ast.Module, file: str) -> list[CodeType]:
    with warnings.catch_warnings(action="ignore"):  # The import has shown them.
        flags = ast.PyCF_ALLOW_TOP_LEVEL_AWAIT  # as in a notebook
        return list(nested(compile(tree, file, "exec", flags, dont_inherit=True)))


def _called_on_import(node: ast.AST) -> Iterator[str]:
    """Yield the names of decorators, and of functions that are called outside any function."""
    used = [node.func] if isinstance(node, ast.Call) else getattr(node, "decorator_list", [])
    yield from (ast.unparse(one).rpartition(".")[2] for one in used)
    for child in used if isinstance(node, _Definition) else ast.iter_child_nodes(node):
        if not (isinstance(child, ast.If) and "__main__" in ast.unparse(child.test)):
            yield from _called_on_import(child)


def _is_reported(node: _Definition) -> bool:
    """False for special methods, and for stubs."""
    match node.body[ast.get_docstring(node) is not None :]:
        case [] | [ast.Pass() | ast.Expr(ast.Constant()) | ast.Raise()]:
            return False
    return not (node.name.startswith("__") and node.name.endswith("__"))


def _add_flag(node: _Definition) -> None:
    at = int(ast.get_docstring(node) is not None)
    (statement,) = ast.parse(f"{_FLAGS!r}[{node.lineno}] = 1").body
    for part in ast.walk(statement):  # On the line of the first statement, no tracer sees it.
        ast.copy_location(part, node.body[at])
    node.body.insert(at, statement)


def _linked(code: CodeType, flags: mmap.mmap) -> CodeType:
    constants = (_linked(x, flags) if isinstance(x, CodeType) else x for x in code.co_consts)
    return code.replace(
        co_consts=tuple(flags if isinstance(x, str) and x == _FLAGS else x for x in constants)
    )
