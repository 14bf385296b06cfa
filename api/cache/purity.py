"""Classifies modules by location, and detects reads of files, the environment and the clock."""

from __future__ import annotations

import builtins
import datetime
import dis
import functools
import hashlib
import os
import sys
import sysconfig
from collections.abc import Iterator, Mapping
from types import (
    BuiltinMethodType,
    CodeType,
    FunctionType,
    MethodType,
    MethodWrapperType,
    ModuleType,
)
from typing import Any

from quorate.language.base.sources import nested
from quorate.support.installation import Owner, file_owner

_PURE = (
    "abc",
    "array",
    "bisect",
    "builtins",
    "cmath",
    "collections",
    "contextlib",
    "copy",
    "dataclasses",
    "decimal",
    "enum",
    "fractions",
    "functools",
    "graphlib",
    "hashlib",
    "heapq",
    "itertools",
    "json",
    "keyword",
    "math",
    "numbers",
    "operator",
    "re",
    "statistics",
    "string",
    "struct",
    "textwrap",
    "types",
    "typing",
    "unicodedata",
    "warnings",
    "weakref",
)
"""Standard modules whose functions depend only on their arguments."""
_READERS = (compile, eval, exec, globals, input, __import__)
_TELLING = frozenset(
    ("environ", "environb", "getenv", "getenvb", "argv", "read_text", "read_bytes", "__builtins__")
)
"""Attribute names that indicate external state on any object."""
_LENGTHS = (datetime.timedelta, datetime.timezone)
"""Pure types in a module that also reads the clock."""
_METHODS = (MethodType, BuiltinMethodType, MethodWrapperType)
_IMPORT = dis.opmap["IMPORT_NAME"]


def is_pythons(module: ModuleType) -> bool:
    """Return True for a standard-library module, judged by path since names can be shadowed."""
    file = getattr(module, "__file__", None)
    if not file:
        origin = getattr(getattr(module, "__spec__", None), "origin", None)
        return module is builtins or origin in ("built-in", "frozen")
    return file_owner(file) is Owner.PYTHON


def is_installed(module: ModuleType) -> bool:
    """Return True for a module of an installed package other than Quorate."""
    return file_owner(module.__file__ or "") is Owner.PACKAGE


@functools.cache
def installed_packages() -> str:
    """The packages that are installed, with their versions, as a digest."""
    place = sysconfig.get_path("purelib")
    names = sorted(name for name in os.listdir(place) if name.endswith((".dist-info", ".egg-info")))
    return hashlib.sha256(" ".join(names).encode()).hexdigest()


def reads_outside(function: FunctionType) -> bool:
    """Return True if a function may depend on more than its module's source and values.

    Quorate's own functions are exempt: they only read what they wrote.
    """
    if file_owner(function.__code__.co_filename) is Owner.QUORATE:
        return False
    return any(_reads(code, function.__globals__) for code in nested(function.__code__))


def annotation_reads_outside(text: str, module: ModuleType) -> bool:
    """Return True if evaluating a string annotation may read external state."""
    if "(" not in text or is_ours(module):
        return False
    try:
        code = compile(text, "<annotation>", "eval")
    except (SyntaxError, ValueError):
        return False  # reported during translation
    return any(_reads(inner, vars(module)) for inner in nested(code))


def is_ours(module: ModuleType) -> bool:
    """Return True for one of Quorate's own modules."""
    return file_owner(module.__file__ or "") is Owner.QUORATE


def _reads(code: CodeType, scope: Mapping[str, Any]) -> bool:
    """Return True if the code names a reader of external state, or passes a whole module on."""
    if _IMPORT in code.co_code[::2] or not _TELLING.isdisjoint(code.co_names):
        return True
    known = [scope.get(name, getattr(builtins, name, None)) for name in code.co_names]
    if not any(isinstance(value, ModuleType) or leads_outside(value) for value in known):
        return False
    found: Any = None
    for instruction in dis.get_instructions(code):
        if instruction.opname == "EXTENDED_ARG":
            continue
        if isinstance(found, ModuleType):
            if instruction.opname not in ("LOAD_ATTR", "LOAD_METHOD"):
                return True
            found = vars(found).get(instruction.argval)
        elif instruction.opname in ("LOAD_GLOBAL", "LOAD_NAME"):
            found = scope.get(instruction.argval, getattr(builtins, instruction.argval, None))
        else:
            found = None
        if leads_outside(found):
            return True
    return False


def code_of(function: FunctionType) -> Iterator[Any]:
    """Yield a function's bytecode, names and constants; two lambdas can share a source line."""
    for code in nested(function.__code__):
        yield code.co_code
        yield code.co_names
        yield [constant for constant in code.co_consts if not isinstance(constant, CodeType)]


def leads_outside(value: Any) -> bool:
    """Return True for a value from an impure standard module or an installed package."""
    if isinstance(value, _METHODS) and not isinstance(value.__self__, ModuleType | None):
        return leads_outside(value.__self__)  # as `random.random` is one
    is_length = value in _LENGTHS if isinstance(value, type) else isinstance(value, _LENGTHS)
    if is_length:
        return False
    if isinstance(value, ModuleType):
        module: ModuleType | None = value
    else:
        home = getattr(value, "__module__", None) or type(value).__module__
        module = sys.modules.get(home) if isinstance(home, str) else None
    if any(value is reader for reader in _READERS):
        return True
    if module is None:
        return False
    if not is_pythons(module):
        return is_installed(module)  # project code is analysed separately
    return module.__name__.partition(".")[0].lstrip("_") not in _PURE
