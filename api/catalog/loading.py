"""Resolves a name to a Python object in Quorate, a package or a user's file.

A file that does not parse or import is a fault of the spec, not ours: it is reported with file and
line and without a traceback.
"""

from __future__ import annotations

import ast
import functools
import importlib
import importlib.util
import linecache
import os
import re
import sys
import traceback
from collections.abc import Mapping
from pathlib import Path
from types import ModuleType
from typing import Any

from quorate.language.base.diagnostics import (
    Code,
    Diagnostic,
    ImportFailure,
    MisplacedStatement,
    SpecErrors,
)
from quorate.language.declare.computed import advice_at
from quorate.language.declare.formulas import import_advice
from quorate.language.ir.nodes import SourceSpan
from quorate.support import toml
from quorate.support.errors import UsageError
from quorate.support.files import read_python
from quorate.support.installation import ROOT, Owner, file_owner
from quorate.support.limits import CANCELLATIONS
from quorate.support.omissions import OmissionKind
from quorate.support.suggestions import unknown

from ..observer import current_observer, running_user_code
from .edits import remove_old_bytecode
from .imports import (
    current_start,
    doubt_imports,
    has_started_afresh,
    note_imports,
    prepare_imports,
    require_current,
)
from .objects import IN_MEMORY

PROJECT = "pyproject.toml"


def split_module(text: str) -> tuple[Path, str] | None:
    """The module and the configuration, if any, of `Raft.tla:Small.cfg`. None for other names."""
    if ":" not in text and (model := re.fullmatch(r"(.+?)___.+\.launch", Path(text).name)):
        folder = os.path.normpath(os.path.join(text, "../.."))  # It has the Toolbox's folder.
        return Path(folder, f"{model[1]}.tla"), os.path.relpath(text, folder)
    found = re.fullmatch(r"(.*?\.tla)(?::(.+))?", text, re.IGNORECASE | re.DOTALL)
    if found is None or (found[2] or "").isidentifier():  # a class in the module `package.tla`
        return None
    return Path(found[1]), found[2] or ""


def split(target: str) -> tuple[str, str]:
    """The place and the name of `place:name`. Raises UsageError."""
    place, colon, name = target.rpartition(":")
    if not (colon and place and name.isidentifier()):
        raise UsageError(f"{target!r} is not `path/to/file.py:Name` or `package.module:Name`")
    return place, name


def is_file(place: str) -> bool:
    """Return True if the text names a file rather than a module."""
    return place.endswith(".py") or os.sep in place


def load_module(place: str) -> ModuleType:
    """Import `path/to/file.py` or `package.module`. Raises UsageError, SpecErrors."""
    module = load_code(place)
    if has_started_afresh():
        current_start().spec_places[place] = module.__name__
    return module


def load_code(place: str) -> ModuleType:
    """Like `load_module`, for code under test. Only the process that runs it imports it."""
    try:
        return _load(place)
    except ImportFailure as failure:
        # A module may fail the second time, as one does that registers a metric with a library.
        if not (has_started_afresh() and current_start().take_back()):
            raise
        module = _load(place)
        why = str(failure).partition("\n")[0]
        text = f"the modules that the caller had imported were used as they are, since {why}"
        current_observer().doubts.append(OmissionKind.OTHER_MODULE.of(text))
        return module


def _load(place: str) -> ModuleType:
    if place == IN_MEMORY:
        raise UsageError(
            f"{IN_MEMORY} stands for a class or object that no file has: give it again in "
            "Python, or move it to the top level of a file"
        )
    if is_file(place):
        return _load_file(Path(place))
    if not all(part.isidentifier() for part in place.split(".")):
        raise UsageError(f"{place!r} is neither a Python file (*.py) nor `package.module`")
    _search_in(Path.cwd())
    return _import(_present_module(place), f"the module {place!r}")


@functools.cache
def _stored_names() -> Mapping[str, Any]:
    return dict(toml.read(Path(__file__).with_name("stored_names.toml")).value)


def _present_module(place: str) -> str:
    """The module that has taken the place of one of ours that a stored file names."""
    package, _, path = place.partition(".")
    if package != "quorate" or path not in _stored_names()["modules"]:
        return place
    return f"quorate.{_stored_names()['modules'][path]}"


def present_name(module: str, name: str) -> str:
    """The present name of a member of one of our modules, which a stored file may not know."""
    package, _, path = module.partition(".")
    if package != "quorate":
        return name
    return str(_stored_names()["members"].get(f"{path}:{name}", name))


def member(module: ModuleType, name: str, what: str, kind: type | None = None) -> Any:
    """The member of a module; unknown names are reported with those of the same kind."""
    name = present_name(module.__name__, name)
    if hasattr(module, name):
        return getattr(module, name)
    place = module.__file__ or module.__name__
    raise unknown(f"{what} in {place}:", name, members(module, kind))


def members(module: ModuleType, kind: type | None = None) -> list[str]:
    """List a module's subclasses of `kind`, or without `kind` the callables that it defines."""
    public = {key: value for key, value in vars(module).items() if not key.startswith("_")}
    if kind is None:
        own = module.__name__
        return [k for k, v in public.items() if callable(v) and getattr(v, "__module__", "") == own]
    classes = {key: value for key, value in public.items() if isinstance(value, type)}
    return [key for key, cls in classes.items() if issubclass(cls, kind) and cls is not kind]


def _load_file(path: Path) -> ModuleType:
    if not path.is_file():
        if path.is_dir():
            raise UsageError(f"{path}: is a folder, not a Python file")
        raise UsageError(f"{path}: " + ("is not a file" if path.exists() else "does not exist"))
    _parse(path)
    full = path.resolve()
    if full.is_relative_to(ROOT):
        parts = full.relative_to(ROOT).with_suffix("").parts
        return _import(".".join(["quorate", *parts]), str(path))
    # The file's neighbours are importable, and so are the packages it is in. At the end of the
    # search path: a neighbour called `queue.py` must not hide the standard library's.
    folder = full.parent
    name = full.stem
    while (folder / "__init__.py").exists():
        name = f"{folder.name}.{name}"
        folder = folder.parent
    _search_in(folder)
    script = sys.modules.get("__main__")  # A mutant's process drops it with the code's importers.
    if script and Path(getattr(script, "__file__", None) or "").resolve() == full:
        return script  # An import would run it a second time.
    module = _import_exactly(name, full, path)
    if module is None:
        module = _import_as(f"_quorate_spec_{full.stem}", full, path)
        note_imports()
    doubt_imports(module.__name__, folder)
    return module


def project_root(folder: Path) -> Path:
    """The nearest folder with a `pyproject.toml` or a `.git`; without one, the folder itself."""
    for place in (folder, *folder.parents):
        if any(os.path.exists(place / mark) for mark in (PROJECT, ".git")):
            return place
    return folder


def source_folders(folder: Path) -> list[str]:
    """The root and `src` of a folder's project. Quorate's own is imported as `quorate` only."""
    root = project_root(folder)
    return [] if root == ROOT else [str(entry) for entry in (root, root / "src") if entry.is_dir()]


_project_folders: list[str] = []
"""Entries of the search path that are there only as the root or `src` of a project."""


def _search_in(folder: Path) -> None:
    """Make the modules of a folder importable, and those of its project after all others."""
    last = [entry for entry in sys.path if entry in _project_folders]
    sys.path[:] = [entry for entry in sys.path if entry not in last]
    if str(folder) not in sys.path:
        sys.path.append(str(folder))
    last += source_folders(folder)
    _project_folders[:] = [entry for entry in dict.fromkeys(last) if entry not in sys.path]
    sys.path += _project_folders
    prepare_imports(folder, source_folders(folder))


def _parse(path: Path) -> None:
    """Raise SpecErrors if the file is not Python."""
    try:
        _require_syntax(str(path), read_python(path))
    except SyntaxError as error:
        raise _syntax_error(error, str(path)) from None
    except UnicodeDecodeError as error:
        raise UsageError(f"{path}: not a Python file (byte {error.start} is not UTF-8)") from None
    except OSError as error:
        raise UsageError(f"{path}: {error.strerror}") from None
    except (RecursionError, MemoryError):
        raise UsageError(f"{path}: its expressions are nested too deeply") from None
    except ValueError as error:  # a null byte
        raise UsageError(f"{path}: not a Python file ({error})") from None


def _syntax_error(error: SyntaxError, file: str) -> SpecErrors:
    line = error.lineno or 1
    column = error.offset or 1
    end_column = max(error.end_offset or 0, column + 1)
    span = SourceSpan(file, line, column, error.end_lineno or line, end_column)
    return SpecErrors([Diagnostic(Code.SYNTAX, error.msg, span)])


@functools.lru_cache(maxsize=64)  # a file is asked for once for each name that is taken from it
def _require_syntax(file: str, text: str) -> None:
    ast.parse(text, filename=file)


def _import_exactly(name: str, full: Path, shown: Path) -> ModuleType | None:
    """Import by name where the name leads to this very file, else None."""
    try:
        found = importlib.util.find_spec(name)
    except (ImportError, ValueError, AttributeError):
        return None
    if found is None or found.origin is None or Path(found.origin).resolve() != full:
        return None
    return _import(name, str(shown))


def _import_as(name: str, full: Path, shown: Path) -> ModuleType:
    """Import a file whose own name is taken by another module."""
    found = importlib.util.spec_from_file_location(name, full)
    assert found is not None
    assert found.loader is not None
    remove_old_bytecode(found)
    module = importlib.util.module_from_spec(found)
    sys.modules[name] = module
    try:
        with running_user_code():
            found.loader.exec_module(module)
    except CANCELLATIONS:
        raise
    except BaseException as error:  # noqa: BLE001 - the user's code raises anything
        del sys.modules[name]
        raise _import_error(error, str(shown)) from None
    return module


def _import(name: str, what: str) -> ModuleType:
    is_new = name not in sys.modules
    try:
        with running_user_code():
            module = importlib.import_module(name)
    except CANCELLATIONS:
        raise
    except BaseException as error:  # noqa: BLE001 - the user's code raises anything
        raise _import_error(error, what) from None
    if is_new:
        note_imports()
    require_current(module)
    return module


def _import_error(error: BaseException, what: str) -> Exception:
    """Convert a failed import of user code to an error with file and line."""
    if isinstance(error, SpecErrors):
        return error
    if isinstance(error, SyntaxError) and error.filename:
        return _syntax_error(error, error.filename)
    frames = traceback.extract_tb(error.__traceback__)
    own = [f for f in frames if not f.filename.startswith("<") and f.filename != __file__]
    own = [f for f in own if f"{os.sep}importlib{os.sep}" not in f.filename]
    authors = [f for f in own if _is_authors(f.filename)] or own
    if own:
        return _failure_at(authors[-1], error, what)
    if isinstance(error, UsageError):
        return error
    return UsageError(f"{what} cannot be imported: {error}")


def _failure_at(frame: traceback.FrameSummary, error: BaseException, what: str) -> ImportFailure:
    """The failure of an import, at the last line of the user's that ran."""
    file = frame.filename
    number = frame.lineno or 0
    text = frame.line or ""
    ours = isinstance(error, UsageError)
    message = str(error) if ours else f"{type(error).__name__}: {error}"
    advice = ""
    if isinstance(error, MisplacedStatement) and error.file == file:
        number = error.line
        told = message
    else:
        if re.search(r"\bpart\([\w.]+(\[.*\])?\(", text):
            advice = "part() takes a class, not an instance: leave out the inner parentheses"
        elif not ours:
            advice = import_advice(error) or advice_at(file, number) or ""
        first = message if ours else f"{what} cannot be imported: {message}"
        lines = first, f"at {file}:{number}", text, advice and f"help: {advice}"
        told = "\n  ".join(filter(None, lines))
    whole_line = SourceSpan(file, number, 1, number, len(linecache.getline(file, number)) or 1)
    failure = ImportFailure(told)
    failure.diagnostic = Diagnostic(Code.IMPORT, message, whole_line, advice)
    return failure


def _is_authors(file: str) -> bool:
    """False for a file of the spec language, of the harness or of the standard library."""
    standard = file_owner(file) is Owner.PYTHON
    ours = (ROOT / folder for folder in ("language", "harness", "support"))
    return not (standard or any(map(Path(file).resolve().is_relative_to, ours)))
