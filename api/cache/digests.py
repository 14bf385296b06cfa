"""Digests a model or implementation, to detect changes without translating or running it.

Translating a large spec can take longer than searching a small instance. The digest covers
everything translation reads: the source of functions and the values in modules, closures and
classes. Translation also calls project functions, such as `limit()` in an annotation. There is no
digest if one of them can read external state (`purity.py`), or if a value has no reliable
representation.
"""

from __future__ import annotations

import collections
import dataclasses
import enum
import functools
import hashlib
import json
import sys
import types
import typing
from collections.abc import Iterator
from pathlib import Path
from types import (
    BuiltinFunctionType,
    CellType,
    FunctionType,
    MappingProxyType,
    ModuleType,
    SimpleNamespace,
)
from typing import Any

from quorate.language.base.attributes import replaced
from quorate.language.base.source_maps import written_in
from quorate.support.annotations import annotations_of, is_alias
from quorate.support.lazy_imports import resolve_lazy_imports

from .purity import (
    annotation_reads_outside,
    code_of,
    installed_packages,
    is_installed,
    is_ours,
    is_pythons,
    leads_outside,
    reads_outside,
)

_ENGINE = ("quorate.harness", "quorate.language", "quorate.support", "quorate.traces")
"""Modules whose loaded state varies between processes, and which are left out of a digest.

The engine version covers the packages.
"""
_ASKING_FOR_SERVERS = (b"postgres_url", b"redis_url")
"""A module that calls these depends on a schema and a server, even if it keeps no value of them."""
_PLAIN = (bool, int, float, complex, str, bytes, type(None), type(Ellipsis))
_DICTS = (dict, collections.OrderedDict, collections.defaultdict, collections.Counter)
_GROUPS = (tuple, list, collections.deque, set, frozenset)
_HOLDERS = frozenset((*_GROUPS, *_DICTS))
_OF_MODULES = (
    "__name__",
    "__doc__",
    "__package__",
    "__loader__",
    "__spec__",
    "__file__",
    "__cached__",
    "__path__",
    "__builtins__",
    "__warningregistry__",
    "__annotate__",
    "__conditional_annotations__",
)
_OF_CLASSES = (
    "__module__",
    "__qualname__",
    "__doc__",
    "__dict__",
    "__weakref__",
    "__abstractmethods__",
    "__dataclass_params__",
    "__parameters__",
    "_abc_impl",
    "__annotations__",
    "__slotnames__",
    "_member_map_",
    "_member_names_",
    "_member_type_",
    "_value2member_map_",
    "_new_member_",
    "_generate_next_value_",
    "_unhashable_values_",
    "_use_args_",
    "_value_repr_",
    "__annotate__",
    "__annotate_func__",
    "__annotations_cache__",
    "__classdictcell__",
    "_hashable_values_",
    "_unhashable_values_map_",
    "__msgspec_cache__",
)
"""Attributes that Python or msgspec generates and that add no information."""
_PARTS = (
    # of types
    "__origin__",
    "__args__",
    "__metadata__",
    "__bound__",
    "__constraints__",
    "__supertype__",
    "__value__",
    "__covariant__",
    "__contravariant__",
    # of methods, properties and partial functions
    "__func__",
    "__self__",
    "__wrapped__",
    "fget",
    "fset",
    "func",
    "args",
    "keywords",
    # of regular expressions
    "pattern",
    "flags",
)
"""Attributes that identify standard-library objects found in modules and classes."""
_FIELD = (
    "name",
    "default",
    "default_factory",
    "init",
    "repr",
    "hash",
    "compare",
    "metadata",
    "kw_only",
)
"""Attributes that identify a dataclass field, besides its type."""
_WRAPPED = ("__wrapped__", "registry")
"""Attributes that identify a function returned by a standard-library decorator."""
_NAMESPACES = (SimpleNamespace, json.JSONEncoder)
"""Standard classes whose objects are no more than their attributes."""
_CACHED = functools.cached_property
_DECLARED = (typing.TypeVar, typing.NewType)
_SHOWN = (
    "__future__",
    "builtins",
    "typing",
    "types",
    "datetime",
    "decimal",
    "fractions",
    "pathlib",
    "annotationlib",
    "pathlib._local",
)
"""Standard modules whose remaining objects are identified by their repr."""


class _UndigestableValue(Exception):
    """Raised for a value without a reliable representation."""


@dataclasses.dataclass(frozen=True)
class _TypesInDeclaration:
    """Types in a declaration. Naming a class there does not call it."""

    inside: Any


def identity(parts: tuple[object, ...], *, installed: bool = False) -> str | None:
    """Digest everything that `parts` can depend on; None if that cannot be determined.

    The parts of a model are its spec class and its external properties. An adapter's module covers
    the code it drives. Installed packages are identified by version if `installed` is set, and
    otherwise prevent a digest.
    """
    walk = _DigestCollector(installed)
    try:
        chosen = " ".join(map(walk.told, parts))
        while walk.todo:
            walk.module(walk.todo.pop())
    except Exception:  # noqa: BLE001 - unsure, or raised by attributes of the project's own objects
        return None
    return hashlib.sha256("\0".join((chosen, *sorted(walk.found))).encode()).hexdigest()


class _DigestCollector:
    """Collects a text for each module that the parts are made from."""

    def __init__(self, installed: bool) -> None:
        self.found: list[str] = []
        self.todo: list[ModuleType] = []
        self._installed = installed
        self._modules: set[str] = set()
        self._defined: dict[str, object] = {}
        self._trusted = False  # assume that no external state is read

    def module(self, module: ModuleType) -> None:
        """Record a module's source and the current values of its names."""
        text = Path(module.__file__ or "").read_bytes()
        if any(function in text for function in _ASKING_FOR_SERVERS):
            raise _UndigestableValue
        names = {name: value for name, value in vars(module).items() if name not in _OF_MODULES}
        self._trusted = is_ours(module)
        # Any import adds a module to its package, so the text of all of ours stands for them.
        for folder in getattr(module, "__path__", ()) if self._trusted else ():
            for file in sorted(Path(folder).glob("*.py")):
                text += file.read_bytes()
                if isinstance(names.get(file.stem), ModuleType):
                    del names[file.stem]
        source = hashlib.sha256(text).hexdigest()
        values = [f"{name}={self.told(names[name])}" for name in sorted(names)]
        self.found.append(" ".join((module.__name__, source, *values)))

    def value(self, value: Any) -> str:
        """Represent a value held by a container, class or function.

        Modules and readers of external state are rejected: the holder could use them without naming
        them.
        """
        if type(value) in _PLAIN:
            return repr(value)
        if isinstance(value, _TypesInDeclaration):
            return self.within(value.inside, trusted=True)
        if type(value) in _HOLDERS or self._trusted:
            return self.told(value)
        if isinstance(value, ModuleType) or leads_outside(value):
            raise _UndigestableValue
        return self.told(value)

    def within(self, value: Any, *, trusted: bool) -> str:
        """Represent a value; `trusted` assumes that it reads no external state."""
        with replaced(self, "_trusted", trusted):
            return self.value(value)

    def told(self, value: Any) -> str:
        """Represent a value so that equal values give equal text. Raises _UndigestableValue."""
        if isinstance(value, enum.Enum):
            return f"{self.value(type(value))}.{value.name or value.value}"
        if type(value) in _PLAIN:
            return repr(value)
        if type(value) in _GROUPS:
            inside = map(self.value, value)
            ordered = sorted(inside) if isinstance(value, set | frozenset) else inside
            return f"{type(value).__name__}{getattr(value, 'maxlen', '')}({' '.join(ordered)})"
        if type(value) in (*_DICTS, MappingProxyType):
            pairs = (f"{self.value(key)}:{self.value(item)}" for key, item in value.items())
            made = self.value(getattr(value, "default_factory", None))
            return f"{type(value).__name__}({made} {' '.join(pairs)})"
        if isinstance(value, ModuleType):
            self.needs(value.__name__, value)
            return value.__name__
        if isinstance(value, type | FunctionType):
            return self.definition(value)
        if value is dataclasses.MISSING:
            return "missing"
        if isinstance(value, BuiltinFunctionType):
            self.needs(value.__module__ or "builtins")
            return f"{value.__module__}.{value.__qualname__}"
        return self.described(value)

    def definition(self, item: Any) -> str:
        """Represent a class or function by its module and the values stored in it."""
        home = item.__module__
        line = ""
        if isinstance(item, FunctionType):  # `functools.wraps` gives it the module of another
            home = item.__globals__.get("__name__")
            line = f":{item.__code__.co_firstlineno}"
        name = f"{home}.{item.__qualname__}{line}"
        if home == "types" and not hasattr(types, item.__name__):  # made by `new_class`
            raise _UndigestableValue
        if not self.needs(home):
            given = [getattr(item, part) for part in _WRAPPED if line and hasattr(item, part)]
            return f"{name}{self.value(given)}"
        while name in self._defined:
            if self._defined[name] is item:
                return name
            name += "'"  # a part is a namesake of its mixin
        trusted = is_ours(sys.modules[home])
        if "<" in name and line:  # lambdas and closures have no unique name
            return f"{name}{self.within([*_function(item)], trusted=trusted)}"
        if "<" in name:
            raise _UndigestableValue
        self._defined[name] = item
        inside = _function(item) if line else _class(item)
        self.found.append(f"{name} {self.within([*inside], trusted=trusted)}")
        return name

    def needs(self, name: str, module: ModuleType | None = None) -> bool:
        """Queue a module, unless the version of Python or of the engine covers it."""
        if ".".join(name.split(".")[:2]) in _ENGINE:
            return False
        known = sys.modules.get(name)
        if known is None or (module is not None and module is not known):
            raise _UndigestableValue
        if is_pythons(known):
            return False
        if is_installed(known) and self._installed:
            self.found.append(f"{name} {installed_packages()}")
            return False
        if is_installed(known) or not str(known.__file__).endswith(".py"):
            raise _UndigestableValue
        if name not in self._modules:
            self._modules.add(name)
            resolve_lazy_imports(vars(known))
            self.todo.append(known)
        return True

    def described(self, value: Any) -> str:
        """Represent any other object by its class and its parts."""
        parts = _parts(value)
        text = "" if parts else repr(value)
        if " at 0x" in text:
            raise _UndigestableValue
        declared = typing.get_origin(value) or isinstance(value, _DECLARED) or is_alias(value)
        inside = self.value(_TypesInDeclaration(parts) if declared else parts)
        return f"{self.definition(type(value))}{text}{inside}"


def _parts(value: Any) -> list[Any]:
    """The components of an object; empty if its repr is sufficient."""
    if dataclasses.is_dataclass(value):
        fields = [getattr(value, field.name) for field in dataclasses.fields(value)]
        return [*fields, _attributes(value)]
    if isinstance(value, dataclasses.Field):
        return [_TypesInDeclaration(value.type), *(getattr(value, name) for name in _FIELD)]
    if isinstance(value, _NAMESPACES):
        return [vars(value)]
    home = type(value).__module__
    if home in sys.modules and is_pythons(sys.modules[home]):
        parts = [getattr(value, name) for name in _PARTS if hasattr(value, name)]
        if not parts and home not in _SHOWN:
            raise _UndigestableValue
        return parts
    if isinstance(value, tuple) and hasattr(value, "_fields"):
        return [*value, _attributes(value)]
    has_slots = any(vars(kind).get("__slots__") for kind in type(value).__mro__)
    if has_slots or not hasattr(value, "__dict__"):
        raise _UndigestableValue
    if isinstance(value, (*_PLAIN[:6], *_GROUPS, *_DICTS)):  # has state outside __dict__
        raise _UndigestableValue
    return [_attributes(value)]


def _attributes(value: Any) -> dict[str, Any]:
    """The attributes of an object, without cached properties."""
    found = getattr(value, "__dict__", {})
    kind = type(value)
    return {
        name: attribute
        for name, attribute in found.items()
        if not isinstance(getattr(kind, name, None), _CACHED)
    }


def _function(function: FunctionType) -> Iterator[Any]:
    """Yield a function's bytecode and stored values. Raises _UndigestableValue if it needs more."""
    home = sys.modules[function.__globals__["__name__"]]
    if written_in(function.__code__.co_filename) != home.__file__ or reads_outside(function):
        raise _UndigestableValue
    yield from code_of(function)  # the loaded code may be older than the source
    yield _annotations(annotations_of(function), home)
    yield function.__defaults__
    yield function.__kwdefaults__
    yield vars(function)
    yield [_content(cell) for cell in function.__closure__ or ()]


def _annotations(found: dict[str, Any], module: ModuleType) -> _TypesInDeclaration:
    for annotation in found.values():
        if isinstance(annotation, str) and annotation_reads_outside(annotation, module):
            raise _UndigestableValue
    return _TypesInDeclaration(found)


def _content(cell: CellType) -> Any:
    try:
        return cell.cell_contents
    except ValueError:
        return None


def _class(item: type) -> Iterator[Any]:
    yield type(item)
    yield item.__bases__
    yield _annotations(annotations_of(item), sys.modules[item.__module__])
    if issubclass(item, enum.Enum):
        yield [vars(member) for member in item]
    fields = getattr(item, "_fields", ()) if issubclass(item, tuple) else ()
    for name, value in vars(item).items():
        function = getattr(value, "__func__", value)
        function = getattr(function, "__wrapped__", function)
        code = function.__code__ if isinstance(function, FunctionType) else None
        made = code is not None and code.co_filename.startswith("<") and name.startswith("__")
        if name not in (*_OF_CLASSES, *fields):
            yield name
            yield None if made else value
