"""Finds the author's code and objects that a spec can reach, and calls that no spec may make."""

from __future__ import annotations

import builtins
import contextlib
import dataclasses
import datetime
import dis
import functools
import inspect
import sys
from collections import defaultdict, deque
from collections.abc import Iterable, Iterator, Mapping
from enum import Enum
from types import CodeType, FunctionType, ModuleType, SimpleNamespace
from typing import Any, NamedTuple

from quorate.support.lazy_imports import resolve_lazy_imports

from ..base.kinds import SourceSpan
from ..base.source_maps import original_span
from ..base.sources import is_library_module, nested
from ..declare.computed import ComputedDefault
from ..declare.declarations import is_spec, mark_of
from .object_structure import LANGUAGE, attributes_of, can_change, is_written_in_python

_CHANCE = "chance", "write `choose(...)`, which tries every value"
_TIME = "the time", "keep a variable `now` that an action advances"
_IO = "input or output", "write `choose(...)` for an input, and a variable for an output"
_THREADS = "threads or processes", "write an action for each atomic part"
COLLECTOR = "the garbage collector", "call it in the step that drops the object"
_ADDRESS = "a number that differs from run to run", "use the value itself, or a counter"
_FORBIDDEN: dict[str, tuple[str, str]] = {
    **dict.fromkeys(("random", "_random", "secrets", "numpy.random"), _CHANCE),
    **dict.fromkeys(("uuid.uuid1", "uuid.uuid4", "uuid.uuid7", "posix.urandom"), _CHANCE),
    **dict.fromkeys(("time", "datetime.now", "datetime.utcnow", "datetime.today"), _TIME),
    **dict.fromkeys(("io.open", "_io.open", "builtins.input", "os", "posix", "pathlib.Path"), _IO),
    **dict.fromkeys(("socket", "ssl", "shutil", "tempfile", "sqlite3", "_sqlite3", "shelve"), _IO),
    **dict.fromkeys(("http.client", "urllib.request", "requests", "httpx", "smtplib"), _IO),
    **dict.fromkeys(("subprocess", "multiprocessing", "concurrent"), _THREADS),
    **dict.fromkeys(("threading.Thread", "threading.Timer"), _THREADS),
    "weakref.finalize": COLLECTOR,
    **dict.fromkeys(("builtins.id", "builtins.hash"), _ADDRESS),
}
"""Modules and their members, each with what it would bring into a spec, and advice."""
_CACHED = type(functools.cache(len))
_OF_IDENTITY = "__hash__", "__eq__", "__repr__", "__deepcopy__"
_SUSPECT_NAMES = {"open", "input", "id", "hash", "now", "utcnow", "today"}


class ForbiddenUse(NamedTuple):
    """A use of something that has no meaning in a spec: in code, or in a class's attribute."""

    message: str
    place: SourceSpan | tuple[type, str]
    advice: str


class ReachableCode:
    """The code and the objects outside the state that some classes and functions may use.

    A method or a member of a module counts once reached code mentions its name. `objects` are the
    mutable ones, each with the name that leads to it; `rebound` are globals that code assigns.
    """

    def __init__(self, spec: type, functions: Iterable[object]) -> None:
        self.functions: dict[FunctionType, None] = {}
        self.classes: dict[type, None] = {}
        self.objects: dict[int, tuple[Any, str]] = {}
        self.rebound: list[tuple[dict[str, Any], str]] = []
        self.named: dict[int, object] = {}
        """The objects that code names as globals, and that only `is` can compare."""
        self.caches: list[Any] = []
        """The functions with `functools.cache` or `lru_cache`."""
        self.has_sets = False
        self.names: set[str] = set()
        self.refusals: list[ForbiddenUse] = []
        self.modules: dict[str, None] = {}
        tops = {owner: owner.__module__.partition(".")[0] for owner in spec.__mro__}
        self._homes = {
            top
            for owner, top in tops.items()
            if is_spec(owner) or top not in sys.stdlib_module_names
        }
        self._waiting: dict[str, list[object]] = defaultdict(list)
        self._seen: dict[int, object] = {}
        self._todo: deque[tuple[object, str]] = deque((one, "") for one in (spec, *functions))
        while self._todo:
            value, name = self._todo.popleft()
            if id(value) not in self._seen:
                self._seen[id(value)] = value
                self._visit(value, name)

    def __deepcopy__(self, _: object) -> ReachableCode:
        """Itself: a copy of a state has the same code."""
        return self

    def by_name(self) -> dict[str, type]:
        """The classes that the modules of this code know."""
        scopes = [vars(sys.modules[name]) for name in self.modules if name in sys.modules]
        known = (one for scope in scopes for one in scope.values() if isinstance(one, type))
        return {cls.__name__: cls for cls in (*known, *self.classes)}

    def codes(self) -> Iterator[CodeType]:
        """The code of all functions, inner ones included."""
        return (code for one in self.functions for code in nested(one.__code__))

    @functools.cached_property
    def files(self) -> set[str]:
        """The files of that code."""
        return {code.co_filename for code in self.codes()}

    @functools.cached_property
    def forces(self) -> bool:
        """True if code other than a constructor may store past the guard of a frozen dataclass."""
        making = "__init__", "__post_init__", "__new__", "__setstate__"
        return any(
            "__setattr__" in one.co_names and one.co_name not in (*making, "__setattr__")
            for one in self.codes()
        )

    def _is_own(self, module: str | None) -> bool:
        """False for Python's library, the language, and packages that are merely installed."""
        top = (module or "").partition(".")[0]
        if f"{module}.".startswith(f"{LANGUAGE}.") or top == "builtins":
            return False
        return top in self._homes or not is_library_module(module or "")

    def _visit(self, value: Any, name: str) -> None:
        inner: Iterable[object] = ()
        self.has_sets |= isinstance(value, set | frozenset) or value is set or value is frozenset
        if isinstance(value, FunctionType):
            inner = self._function(value)
        elif isinstance(value, type | ModuleType):
            inner = self._scope(value)
        elif isinstance(value, property):
            inner = value.fget, value.fset, value.fdel
        elif isinstance(value, functools.partial):
            inner = value.func, *value.args, *value.keywords.values()
        elif isinstance(value, Mapping | list | tuple | set | frozenset | deque):
            inner = [*value, *value.values()] if isinstance(value, Mapping) else [*value]
            inner += [getattr(value, "default_factory", None), type(value)]
            if isinstance(value, dict | list | set | deque):
                self.objects[id(value)] = value, name
            elif _is_foreign_object(value):  # It keeps its items in attributes.
                inner += attributes_of(value).values()
        elif self._is_own(type(value).__module__) or _is_foreign_object(value):
            inner = type(value), *attributes_of(value).values()
            if not isinstance(value, Enum) or any(one[0] != "_" for one in vars(value)):
                self.objects[id(value)] = value, name
        elif isinstance(value, Iterator) or _is_mutable_in_c(value):
            self.objects[id(value)] = value, name
        else:  # a wrapper or a declaration
            if isinstance(value, _CACHED):
                self.caches.append(value)
            known = "__wrapped__", "__func__", "__self__", "func", "value", "default_factory"
            inner = [getattr(value, one, None) for one in known]
            inner += value.outer.values() if isinstance(value, ComputedDefault) else []
        self._todo.extend((one, name) for one in inner if one is not None)

    def _scope(self, scope: Any) -> Iterator[object]:
        is_class = isinstance(scope, type)
        if not self._is_own(scope.__module__ if is_class else scope.__name__):
            return
        self.modules[scope.__module__ if is_class else scope.__name__] = None
        if is_class:
            self.classes[scope] = None
            yield from scope.__bases__
            for field in vars(scope).get("__dataclass_fields__", {}).values():
                self._judge(field.default_factory, (scope, field.name))
                yield field.default_factory
        else:
            resolve_lazy_imports(vars(scope))
        for name, value in dict(vars(scope)).items():
            if name.startswith("__annotate"):  # No step evaluates the annotations.
                continue
            special = is_class and name.startswith("__") and callable(value)
            mark = mark_of(value) if isinstance(value, FunctionType) else None
            data = is_class and not name.startswith("_") and not _is_routine(value)
            if is_class and not special:
                self._judge(getattr(value, "__func__", value), (scope, name))
            if is_class and hasattr(value, "cache_info"):
                message = f"the cache of {name}() is outside the spec, and would outlast a step"
                self.refusals.append(ForbiddenUse(message, (scope, name), "remove the decorator"))
            if special or mark or data or name in self.names or "getattr" in self.names:
                if not name.startswith("__") or special:
                    self._todo.append((value, f"{scope.__name__}.{name}"))
            elif not name.startswith("__"):
                self._waiting[name].append(value)
            if mark:
                self._mention([one for one in (mark.when, mark.once) if isinstance(one, str)])
                yield from (mark.when, mark.once, mark.abstract)

    def _mention(self, names: Iterable[str]) -> None:
        self.names.update(names)
        for name in list(self._waiting) if "getattr" in names else names:
            self._todo.extend((one, name) for one in self._waiting.pop(name, ()))

    def _function(self, function: FunctionType) -> Iterator[object]:
        yield getattr(function, "__wrapped__", None)
        code = function.__code__
        if not self._is_own(function.__globals__.get("__name__")):
            return
        if code.co_qualname.startswith("__create_fn__"):  # made by `dataclass`
            return
        self.functions[function] = None
        resolve_lazy_imports(function.__globals__)
        if any(not name.startswith("__") for name in vars(function)):
            self._todo.append((vars(function), f"an attribute of {function.__name__}"))
        self.modules[function.__module__] = None
        for one in (*(function.__defaults__ or ()), *(function.__kwdefaults__ or {}).values()):
            self._judge(one, span_in(code))
            self._todo.append((one, f"a default of {function.__name__}()"))
        for name, cell in zip(code.co_freevars, function.__closure__ or (), strict=False):
            with contextlib.suppress(ValueError):  # It is empty.
                self._judge(cell.cell_contents, span_in(code))
                if any(_STORE_DEREF in one.co_code[::2] for one in nested(code)):
                    self.objects[id(cell)] = cell, name
                self._todo.append((cell.cell_contents, name))
        for inner in nested(code):
            self._mention(inner.co_names)
            self._code(inner, function)

    def _code(self, code: CodeType, function: FunctionType) -> None:
        scope = function.__globals__
        used = {name: scope[name] for name in code.co_names if name in scope}
        self._todo.extend((value, name) for name, value in used.items())
        self.named |= {id(one): one for one in used.values() if has_identity(one) or callable(one)}
        suspects = any(isinstance(v, ModuleType) or _forbidden(v) for v in used.values())
        suspects |= not _SUSPECT_NAMES.isdisjoint(code.co_names)
        if not suspects and _OUTWARD.isdisjoint(code.co_code[::2]):
            return
        found: Any = None
        for step in dis.get_instructions(code):
            if step.opname in ("STORE_GLOBAL", "DELETE_GLOBAL"):
                self.rebound.append((scope, step.argval))
            if step.opname in ("LOAD_ATTR", "LOAD_METHOD", "IMPORT_FROM"):
                is_scope = isinstance(found, ModuleType | type)
                found = getattr(found, step.argval, None) if is_scope else None
            elif step.opname == "LOAD_GLOBAL":
                found = scope.get(step.argval, getattr(builtins, step.argval, None))
            elif step.opname == "IMPORT_NAME":
                found = sys.modules.get(step.argval) or ModuleType(step.argval)
                self._todo.append((found, step.argval))
                self._judge(found, span_in(code, step.positions))
            else:
                found = None
            harmless = (found is id or found is hash) and function.__name__ in _OF_IDENTITY
            if not (harmless or isinstance(found, ModuleType)):
                self._judge(found, span_in(code, step.positions))

    def _judge(self, value: object, span: SourceSpan | tuple[type, str]) -> None:
        if found := _forbidden(value):
            name, (what, advice) = found
            message = f"{name} would bring {what} into the spec, so no step could be repeated"
            self.refusals.append(ForbiddenUse(message, span, advice))


_STORE_DEREF = dis.opmap["STORE_DEREF"]
_OUTWARD = {dis.opmap[name] for name in ("STORE_GLOBAL", "DELETE_GLOBAL", "IMPORT_NAME")}


def _forbidden(value: Any) -> tuple[str, tuple[str, str]] | None:
    """The name of a function or module that no spec may use, with the reason and advice."""
    if isinstance(value, ModuleType):
        name = value.__name__
    elif inspect.isroutine(value) or isinstance(value, type):
        owner = getattr(value, "__self__", None)
        if isinstance(owner, type) and issubclass(owner, datetime.date):
            name = f"datetime.{value.__name__}"
        elif isinstance(value, type) and issubclass(value, BaseException):
            return None
        else:
            module = getattr(value, "__module__", None) or type(owner).__module__
            name = f"{module}.{getattr(value, '__name__', '')}".replace("._local", "")
    else:
        name = f"{type(value).__module__}.{type(value).__name__}"
    parts = name.split(".")
    keys = (".".join(parts[:length]) for length in range(1, len(parts) + 1))
    reason = next((_FORBIDDEN[key] for key in keys if key in _FORBIDDEN), None)
    shown = name.removeprefix("builtins.").removeprefix("_").replace("posix.", "os.")
    return (shown.removeprefix("io."), reason) if reason else None


def _is_foreign_object(value: object) -> bool:
    """True for an object of a library that consists of its attributes, such as a sentinel."""
    of_language = type(value).__module__.startswith((LANGUAGE, "typing", "dataclasses"))
    plain = is_written_in_python(value) or type(value) is SimpleNamespace
    return plain and not (of_language or _is_routine(value))


def _is_mutable_in_c(value: object) -> bool:
    """True for a lock, an array, a context variable and their like."""
    declares = type(value).__module__.startswith((LANGUAGE, "typing", "types", "dataclasses"))
    return can_change(value) and not (declares or _is_routine(value) or is_written_in_python(value))


def has_identity(value: Any) -> bool:
    """True for an object that is equal to itself alone."""
    return value.__class__.__eq__ is object.__eq__ and is_written_in_python(value)


def _is_routine(value: object) -> bool:
    is_descriptor = hasattr(type(value), "__get__") and not dataclasses.is_dataclass(value)
    return callable(value) or is_descriptor


def span_in(code: CodeType, at: dis.Positions | None = None) -> SourceSpan:
    """The place of an instruction, or the first line of the code."""
    if at is None or at.lineno is None or at.col_offset is None:
        line = code.co_firstlineno
        return original_span(SourceSpan(code.co_filename, line, 1, line + 1, 1))
    end = at.end_lineno or at.lineno, (at.end_col_offset or 0) + 1
    return original_span(SourceSpan(code.co_filename, at.lineno, at.col_offset + 1, *end))
