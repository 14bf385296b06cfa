"""Finds the source of classes and modules, in files or in the cells of a notebook.

A cell has a path like a file, and `linecache` has its text. A notebook is one module, whose text
is that of the cells which its present functions and classes come from.
"""

from __future__ import annotations

import ast
import inspect
import linecache
import os
import re
import sys
from collections.abc import Iterator, Mapping
from contextlib import suppress
from types import CodeType, FrameType, FunctionType, ModuleType
from typing import Any
from weakref import WeakKeyDictionary

from quorate.support.installation import Owner, file_owner

from .diagnostics import read_source, syntax_nodes, syntax_tree
from .source_maps import written_in

NOTEBOOK = "<notebook>"
"""The file of the module of a notebook or a prompt."""

_TYPED = (NOTEBOOK, "<ipython-input-", "<python-input-", "<stdin", "<console>", "<timed exec>")
_OF_SHELL = re.compile(r"_+|_\d+|get_ipython")  # With underscores, IPython names earlier outputs.
_UNREADABLE = (OSError, SyntaxError, ValueError)

_class_files: WeakKeyDictionary[type, str] = WeakKeyDictionary()


def is_generated(path: str) -> bool:
    """True for the path of code that a program has written, such as `<string>`."""
    return path.startswith("<") and not path.startswith(_TYPED)


def file_of_globals(scope: Mapping[str, Any]) -> str:
    """The file of the module with these globals: a path, `NOTEBOOK` or `<unknown>`."""
    file = scope.get("__file__") or "<unknown>"
    # Some editors give a notebook a `__file__`.
    if scope.get("__name__") == "__main__" and ("get_ipython" in scope or not os.path.isfile(file)):
        return NOTEBOOK
    return str(file)


def module_file(name: str) -> str:
    """The `file_of_globals` of a loaded module."""
    return file_of_globals(getattr(sys.modules.get(name), "__dict__", {}))


def is_library_module(name: str) -> bool:
    """True for a module of Python's library, or of an installed package other than Quorate."""
    is_standard = name.partition(".")[0] in sys.stdlib_module_names
    return is_standard or file_owner(module_file(name)) is Owner.PACKAGE


def in_notebook(definition: Any) -> bool:
    """True for a class or function of a notebook or a prompt."""
    return module_file(getattr(definition, "__module__", "")) == NOTEBOOK


def class_statement(cls: type) -> tuple[CodeType, FrameType] | None:
    """The code of the body of a class that is being made, and the frame of its statement."""
    frame = inspect.currentframe()
    while frame is not None:
        codes = (code for code in frame.f_code.co_consts if isinstance(code, CodeType))
        named = (code for code in codes if code.co_qualname == cls.__qualname__)
        if bodies := [code for code in named if code.co_firstlineno <= frame.f_lineno]:
            return bodies[-1], frame
        frame = frame.f_back
    return None


def note_class_file(cls: type) -> None:
    """Remember the cell of a class that is being made, since it may have no method."""
    if in_notebook(cls) and (statement := class_statement(cls)):
        body, _ = statement
        _class_files[cls] = written_in(body.co_filename)


def class_file(cls: type) -> str:
    """The file or cell that defines a class. Without one, `read_source` refuses the path."""
    if not in_notebook(cls):
        return module_file(cls.__module__)
    for owner in cls.__mro__:  # A generated subclass has the name of the author's class.
        if owner.__qualname__ == cls.__qualname__ and owner in _class_files:
            return _class_files[owner]
    for code in filter(None, map(_code_of, vars(cls).values())):
        if code.co_qualname.startswith(f"{cls.__qualname__}."):
            return code.co_filename
    return _last_cell_with_class(cls.__name__)


def source_files(module: ModuleType) -> list[str]:
    """The file of a module, or the cells of a notebook that are still in use."""
    file = file_of_globals(vars(module))
    if file != NOTEBOOK:
        return [file]
    cells = []
    for value in own_names(module).values():
        if issubclass(type(value), type) and value.__module__ == module.__name__:
            cells.append(class_file(value))
        elif (code := _code_of(value)) and getattr(value, "__module__", "") == module.__name__:
            cells.append(code.co_filename)
    return list(dict.fromkeys(cells))


def module_syntax(module: ModuleType | None) -> ast.Module:
    """The statements of a module, as far as they can be read. No reader may change them."""
    trees = []
    for path in source_files(module) if module else ():
        with suppress(*_UNREADABLE):
            trees.append(syntax_tree(path, source_in_context(path)))
    if len(trees) == 1:
        return trees[0]  # Its nodes may be listed already.
    return ast.Module([statement for tree in trees for statement in tree.body], [])


def source_in_context(path: str) -> str:
    """The text of a file. That of a cell is followed by the globals it takes from other cells."""
    text = read_source(path)
    if module_file("__main__") != NOTEBOOK or not _is_cell(written_in(path)):
        return text
    scope = own_names(sys.modules["__main__"])
    used = {node.id for node in syntax_nodes(syntax_tree(path, text)) if isinstance(node, ast.Name)}
    return "\n".join([text, *(_binding(name, scope[name]) for name in sorted(used & scope.keys()))])


def own_names(module: ModuleType) -> dict[str, Any]:
    """The globals of a module, without those that a notebook's shell has put there."""
    scope = dict(vars(module))
    if file_of_globals(scope) != NOTEBOOK:
        return scope
    return {name: value for name, value in scope.items() if not _is_shells(name, value)}


def _is_shells(name: str, value: object) -> bool:
    return bool(_OF_SHELL.fullmatch(name)) or str(type(value).__module__).startswith("IPython.")


def _binding(name: str, value: Any) -> str:
    """A statement that says what a global is: of Python's library, a constant, or neither."""
    if type(value) is ModuleType and value.__name__ in sys.stdlib_module_names:
        return f"import {value.__name__} as {name}"
    if issubclass(type(value), type | FunctionType):
        home = value.__module__
        if home in sys.stdlib_module_names and getattr(sys.modules.get(home), name, None) is value:
            return f"from {home} import {name}"
    return f"{name} = {value!r}" if type(value) in (int, str) else f"{name} = ..."


def _code_of(member: Any) -> CodeType | None:
    """The code of a function, inside its decorators."""
    if type(member) is property:
        member = member.fget
    if inspect.getattr_static(member, "__wrapped__", None) and not inspect.isclass(member):
        member = inspect.unwrap(member)
    return member.__code__ if type(member) is FunctionType else None


def _is_cell(path: str) -> bool:
    """True for an author's text that `linecache` has not read from a file."""
    match linecache.cache.get(path):
        case (_, None, _, _):
            return not is_generated(path) and written_in(path) == path
    return False


def _last_cell_with_class(name: str) -> str:
    heading = re.compile(rf"^\s*class {re.escape(name)}\b", re.MULTILINE)
    cells: Iterator[str] = filter(_is_cell, reversed(list(linecache.cache)))
    return next(
        (cell for cell in cells if heading.search("".join(linecache.getlines(cell)))), NOTEBOOK
    )


def root_of(node: ast.expr) -> ast.expr:
    """The start of a chain of subscripts and attributes."""
    while isinstance(node, ast.Subscript | ast.Attribute):
        node = node.value
    return node


def names_in(code: CodeType) -> set[str]:
    """The globals and attributes that some code names, in inner functions too."""
    return {name for one in nested(code) for name in one.co_names}


def nested(code: CodeType) -> Iterator[CodeType]:
    """Some code, and the code of the functions and comprehensions in it."""
    yield code
    for one in code.co_consts:
        if isinstance(one, CodeType):
            yield from nested(one)
