"""Reads the live functions, constants and classes of a spec into `Definitions`."""

from __future__ import annotations

import ast
import contextlib
import dataclasses
import functools
import inspect
import itertools
import pkgutil
import re
import textwrap
import typing
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator
from enum import Enum
from types import FunctionType, MethodType, ModuleType, UnionType
from typing import Any

from quorate.language.base.sources import is_generated, is_library_module
from quorate.language.cpython.object_structure import LANGUAGE, attributes_of, is_written_in_python
from quorate.language.cpython.reachable_code import ReachableCode
from quorate.language.declare.computed import ComputedDefault
from quorate.language.declare.declarations import is_spec, mark_of
from quorate.language.declare.members import MISSING, DeclaredAttribute
from quorate.language.declare.parts import NamedMixin
from quorate.language.declare.processes import expansion_of
from quorate.language.inference.variables import is_changed, written_attributes
from quorate.language.process.declaration import ProcessMethod
from quorate.language.schema.shape import parameter_attributes, variable_attributes
from quorate.support.annotations import annotations_of
from quorate.traces.display.glossary import class_source

from .definitions import Definition, DefinitionKind, Definitions, readable
from .functions import read_function

_SCALARS = (int, bool, str, bytes, type(None), range, type(...))
_CONSTRUCTORS = ("__init__", "__post_init__", "__new__")
_HARMLESS = ("__repr__", "__annotate__", "__annotate_func__", "__init_subclass__")
_DESCRIPTORS = (property, functools.cached_property, staticmethod, classmethod)


def restored(cls: type[Any], attributes: dict[str, object]) -> object:
    """An object with these attributes, made without its constructor."""
    made = object.__new__(cls)
    for name, value in attributes.items():
        object.__setattr__(made, name, value)
    return made


class DefinitionReader:
    """Gives symbols to a spec's values. `settable` are the attributes that instances set."""

    def __init__(self, spec: type, claims: Iterable[object], settable: Collection[str]) -> None:
        self.spec = spec
        self.definitions = Definitions()
        self.values: dict[str, Any] = {}
        """The live value of each symbol that has one."""
        self._symbols: dict[Hashable, str] = {}
        self._numbers = itertools.count()
        parameters = {*settable, *(declared.name for declared in parameter_attributes(spec))}
        self.state = _state_of(spec, parameters)
        """The declarations of the variables and parameters."""
        self.variables = self.state.keys() - parameters
        self._homes = {
            owner.__module__.partition(".")[0] for owner in spec.__mro__ if is_spec(owner)
        }
        self.members = self.members_of(spec)
        reachable = ReachableCode(spec, claims).classes
        self.classes = [cls for cls in reachable if cls not in spec.__mro__]
        self.classes.sort(key=lambda cls: cls.__qualname__)

    def members_of(self, spec: type) -> dict[str, Any]:
        """The members that the author has written into a spec or its bases."""
        return {
            name: value
            for owner in filter(self.is_own, reversed(spec.__mro__))
            for name, value in vars(owner).items()
            if name not in expansion_of(owner).generated or isinstance(value, ProcessMethod)
            if not name.startswith("__") or mark_of(value)
        }

    def is_own(self, scope: object) -> bool:
        """True for a class or function that is not of the language or of an installed library."""
        if not isinstance(scope, type | FunctionType):
            return False
        name = getattr(scope, "__globals__", {}).get("__name__") or str(scope.__module__)
        if name.startswith((LANGUAGE, __name__)):
            return False
        return name.partition(".")[0] in self._homes or not is_library_module(name)

    def _define(self, key: Hashable, name: str, read: Callable[[str], Definition]) -> str:
        if key not in self._symbols:
            word = re.sub(r"\W", "", name.rpartition(".")[2])
            symbol = self._symbols[key] = f"earlier{next(self._numbers)}_{word}"
            self.definitions[symbol] = read(symbol)
        return self._symbols[key]

    def described(self, name: str, form: str, text: str = "") -> str:
        """The symbol of something that is only compared."""
        return self._define(object(), name, lambda _: Definition(name, form=form, text=text))

    def symbol(self, value: Any, name: str = "") -> str:
        """The symbol of a value. A constant is known by the `name` under which it is used."""
        if isinstance(value, type | ModuleType | FunctionType) or _import_path(value):
            name = getattr(value, "__qualname__", value.__name__)

        def read(symbol: str) -> Definition:
            self.values[symbol] = value
            return self._read(value, name, symbol)

        return self._define((id(value), name) if name else object(), name, read)

    def _read(self, value: Any, name: str, symbol: str) -> Definition:
        if self.is_own(value):
            is_class = isinstance(value, type)
            return self._class(value) if is_class else read_function(value, symbol, self)
        is_cached = self.is_own(getattr(value, "__wrapped__", None))
        if (path := _import_path(value)) and not is_cached:
            return Definition(name, DefinitionKind.LIBRARY, path, path)
        code = self.expression(value)
        is_shown = name and not (is_cached or isinstance(value, _DESCRIPTORS))
        found = Definition(name, DefinitionKind.VALUE, code, code)
        found.text = readable(code) if is_shown else ""
        if isinstance(value, Enum) and isinstance(value, int | str):
            found.implicit.append(self._number_of(value))
        return found

    def _number_of(self, member: Enum) -> str:
        name = f"{type(member).__name__}.{member.name}"
        return self.described(name, f"{name} = {member.value!r}")

    def expression(self, value: Any) -> str:
        """Code that makes a value again."""
        kind = type(value)
        if kind in _SCALARS:
            return repr(value)
        if kind is float:
            return f"float('{value}')"
        if isinstance(value, Enum):
            is_named = value.name in kind.__members__
            return self.symbol(kind) + (f".{value.name}" if is_named else f"({value.value!r})")
        if origin := typing.get_origin(value):
            generic = self.expression(typing.Union if origin is UnionType else origin)
            return f"{generic}[{self._listed(typing.get_args(value)) or '()'}]"
        if kind is list:
            return f"[{self._listed(value)}]"
        if kind in (tuple, set, frozenset):
            items = value if kind is tuple else sorted(value, key=repr)
            return f"{kind.__name__}([{self._listed(items)}])"
        if kind is dict:
            pairs = (f"{self.expression(key)}: {self.expression(value[key])}" for key in value)
            return f"{{{', '.join(pairs)}}}"
        return self._object(value)

    def _listed(self, values: Iterable[object]) -> str:
        return ", ".join(map(self.expression, values))

    def _object(self, value: Any) -> str:
        match value:
            case property(fget=function) | functools.cached_property(func=function):
                return f"property({self.symbol(function)})"
            case staticmethod() | classmethod():
                return f"{type(value).__name__}({self.symbol(value.__func__)})"
            case MethodType():
                return f"{self.symbol(value.__func__)}.__get__({self.expression(value.__self__)})"
            case functools.partial():
                given = self._listed([value.func, *value.args])
                return f"{self.symbol(type(value))}({given}, **{self.expression(value.keywords)})"
            case tuple() if hasattr(value, "_fields"):
                return f"{self.symbol(type(value))}({self._listed(value)})"
        if hasattr(value, "cache_info"):
            return self.symbol(value.__wrapped__)
        if self.is_own(value) or _import_path(value):
            return self.symbol(value)
        if not isinstance(value, type) and is_written_in_python(value):
            return self._define(
                id(value), type(value).__name__, functools.partial(self._instance, value)
            )
        inner = (
            inspect.getclosurevars(value).nonlocals.values() if inspect.isfunction(value) else ()
        )
        text = re.sub(r" at 0x\w+", "", repr(value)) + self._listed(filter(self.is_own, inner))
        symbol = self.described(type(value).__name__, text)
        self.values[symbol] = value
        return symbol

    def _instance(self, value: object, symbol: str) -> Definition:
        self.values[symbol] = value
        kind = type(value)
        if not (self.is_own(kind) or kind.__module__.startswith(LANGUAGE)):
            return Definition(kind.__name__, form=re.sub(r" at 0x\w+", "", repr(value)))
        attributes = self.expression(dict(attributes_of(value)))
        code = f"{self.symbol(restored)}({self.symbol(kind)}, {attributes})"
        text = readable(attributes) if self.is_own(kind) else ""
        return Definition(f"an object of {kind.__name__}", DefinitionKind.VALUE, code, code, text)

    def _class(self, cls: type) -> Definition:
        name = cls.__qualname__
        found = Definition(name, DefinitionKind.CLASS, f"{cls.__module__}:{name}", f"class {name}")
        if not is_spec(cls):
            special = dict(self._special_methods(cls))
            found.implicit = [special[key] for key in special if key not in _CONSTRUCTORS]
            form = "\n".join([*self._fields(cls), *special.values()])
            found.types = [self.described(name, form, readable(form))]
        return found

    def _special_methods(self, cls: type) -> Iterator[tuple[str, str]]:
        for name in sorted({name for owner in cls.__mro__ for name in vars(owner)}):
            method = inspect.getattr_static(cls, name)
            is_special = name.startswith("__") and name not in _HARMLESS
            is_written = inspect.isfunction(method) and not is_generated(
                method.__code__.co_filename
            )
            if is_special and is_written and self.is_own(method):
                yield name, self.symbol(method)

    def _fields(self, cls: type) -> Iterator[str]:
        if issubclass(cls, Enum):
            yield from (self.definitions[self._number_of(member)].form for member in cls)
            return
        hints = annotations_of(cls)
        with contextlib.suppress(Exception):  # The annotations need not have values.
            hints = typing.get_type_hints(cls, include_extras=True)
        for name, hint in hints.items():
            default = getattr(cls, name, MISSING)
            is_plain = isinstance(default, (*_SCALARS, Enum))
            given = f" = {self.expression(default)}" if is_plain else ""
            yield f"{name}: {self.expression(hint)}{given}"

    def declaration(self, name: str) -> str:
        """The symbol of the type and the initial value of a variable or parameter."""
        declared = self.state[name]

        def read(_: str) -> Definition:
            text = _statement(declared.owner, name)
            parts = [part for part in (declared.annotation, declared.value) if part is not MISSING]
            return Definition(name, form=f"{name}: {self._listed(parts)}", text=text)

        return self._define(("declaration", name), name, read)

    def helpers(self) -> list[str]:
        """The symbols of the spec's members that have no role."""
        names = (name for name, value in self.members.items() if not mark_of(value))
        found = (self.attribute(name, of_spec=True, is_called=True) for name in names)
        return [symbol for symbol in found if symbol]

    def attribute(self, name: str, *, of_spec: bool, is_called: bool) -> str | None:
        """The symbol of the methods and constants that an attribute may be; None for data."""
        members = {} if of_spec else dict(self._in_classes(name))
        if name in self.members and name not in self.state:
            members[self.spec] = self.members[name]
        members = {
            owner: value
            for owner, value in members.items()
            if not isinstance(value, ProcessMethod | NamedMixin)
            if is_called or not inspect.isfunction(value)
        }

        def read(_: str) -> Definition:
            pairs = []
            for owner, value in members.items():
                home = None if owner is self.spec else self.symbol(owner)
                pairs.append(f"({home}, {self.symbol(value, name)})")
            code = f"[{', '.join(pairs)}]"
            return Definition(name, DefinitionKind.ATTRIBUTE, code, code)

        return self._define((name, *members), name, read) if members else None

    def _in_classes(self, name: str) -> Iterator[tuple[type, Any]]:
        for cls in self.classes:
            if name not in vars(cls) or name.startswith("__"):
                continue
            value = vars(cls)[name]
            fields = dataclasses.fields(cls) if dataclasses.is_dataclass(cls) else ()
            is_data = isinstance(value, cls) or any(field.name == name for field in fields)
            is_code = isinstance(value, (FunctionType, *_DESCRIPTORS))
            if is_code or (name.isupper() and not is_data):
                yield cls, value


def _state_of(spec: Any, parameters: Collection[str]) -> dict[str, DeclaredAttribute]:
    found = {declared.name: declared for declared in written_attributes(spec)}
    with contextlib.suppress(Exception):  # A spec for CPython needs no types.
        found = {declared.name: declared for declared in variable_attributes(spec)} | found
    return {
        name: declared
        for name, declared in found.items()
        if name in parameters or not _is_constant(spec, declared)
    }


def _is_constant(spec: type, declared: DeclaredAttribute) -> bool:
    """True for an attribute that no step changes. An unseen alias may change a mutable one."""
    is_fixed = isinstance(declared.value, (*_SCALARS, float, Enum, frozenset, ComputedDefault))
    return (is_fixed or declared.name.isupper()) and is_never_changed(spec, declared.name)


def is_never_changed(spec: type, name: str) -> bool:
    """True if no step is seen to assign an attribute, or to change its value."""
    try:
        return not is_changed(spec, name)
    except Exception:  # noqa: BLE001 - the analysis is the compiler's, which may refuse the spec
        return name.isupper()


def _import_path(value: Any) -> str:
    """The `module:name` under which a value can be imported, if there is one."""
    if isinstance(value, ModuleType):
        return value.__name__
    with contextlib.suppress(AttributeError, ImportError, ValueError):
        path = f"{value.__module__}:{value.__qualname__}"
        if pkgutil.resolve_name(path) is value:
            return path
    return ""


def _statement(owner: type, name: str) -> str:
    """The statement of a class body that declares a name; empty if there is none."""
    with contextlib.suppress(OSError, TypeError, SyntaxError):
        body = ast.parse(textwrap.dedent("".join(class_source(owner)[0]))).body[0]
        for node in ast.iter_child_nodes(body):
            match node:
                case ast.AnnAssign(ast.Name(target)) | ast.Assign([ast.Name(target)]):
                    if target == name:
                        return ast.unparse(node)
    return ""
