"""Describes a class with a plain `__init__` by a `@dataclass(eq=False, init=False)`."""

from __future__ import annotations

import ast
import dataclasses
import inspect
import sys
import textwrap
from abc import ABC, ABCMeta
from collections import Counter, OrderedDict, defaultdict, deque
from enum import Enum
from types import FunctionType
from typing import Any, Generic

from quorate.support.annotations import annotations_of, signature_of

from ..base.origin import LANGUAGE_PACKAGE
from ..values.tuples import PLAIN_CLASSES, is_record_class

_DISPLAYS: dict[type, type] = {
    **dict.fromkeys((ast.List, ast.ListComp), list),
    **dict.fromkeys((ast.Set, ast.SetComp), set),
    **dict.fromkeys((ast.Dict, ast.DictComp), dict),
    ast.Tuple: tuple,
    ast.Compare: bool,
}
_MAKERS = int, bool, list, set, frozenset, tuple, dict, deque, Counter, OrderedDict, defaultdict


def admit_as_record(cls: Any) -> bool:
    """Take a plain class for a record class, without changing it. True if it is one now."""
    if _is_plain(cls) and (hints := _fields(cls)):
        made = dataclasses.make_dataclass(cls.__name__, hints, eq=False, init=False)
        made.__annotations__ = hints
        made.__module__ = cls.__module__
        PLAIN_CLASSES[cls] = made
    return is_record_class(cls)


def _is_plain(cls: Any) -> bool:
    if not isinstance(cls, type) or is_record_class(cls) or type.__subclasses__(cls):
        return False
    module = cls.__module__
    return (
        all(one in (object, ABC, Generic) or _is_interface(one) for one in cls.__mro__[1:])
        and isinstance(vars(cls).get("__init__"), FunctionType)
        and module.partition(".")[0] not in sys.stdlib_module_names
        and not module.startswith(LANGUAGE_PACKAGE)
    )


def _is_interface(cls: type) -> bool:
    """True for a base class of the author's that gives its instances methods, and no fields."""
    module = cls.__module__
    foreign = module.partition(".")[0] in sys.stdlib_module_names
    foreign |= module.startswith(LANGUAGE_PACKAGE)
    special = {"__init__", "__slots__", "__del__"} & vars(cls).keys()
    return type(cls) in (type, ABCMeta) and not (foreign or special or is_record_class(cls))


def _fields(cls: Any) -> dict[str, Any]:
    """The attributes that `__init__` sets, with their annotations."""
    try:
        tree = ast.parse(textwrap.dedent(inspect.getsource(cls.__init__)))
    except (OSError, SyntaxError):
        return {}
    own = cls.__init__.__code__.co_varnames[:1]
    written = annotations_of(cls)
    names = []
    values: dict[str, ast.expr] = {}
    for node in ast.walk(tree):
        match node:
            case ast.Attribute(ast.Name(owner), name, ast.Store()) if owner in own:
                names.append((node.lineno, node.col_offset, name))
            case ast.AnnAssign(ast.Attribute(_, name), annotation):
                written[name] = ast.unparse(annotation)
            case ast.Assign([ast.Tuple(targets)], ast.Tuple(items)):
                values |= {getattr(t, "attr", ""): v for t, v in zip(targets, items, strict=False)}
            case ast.Assign(targets, value):
                values |= {getattr(target, "attr", ""): value for target in targets}
    if any(name.startswith("__") for *_, name in names):  # Python renames these.
        return {}
    return {
        name: written.get(name) or _shown(cls.__init__, values.get(name))
        for *_, name in sorted(names)
    }


def _shown(init: FunctionType, value: ast.expr | None) -> Any:
    """The annotation that an expression of `__init__` shows."""
    parameters = signature_of(init).parameters
    match value:
        case ast.Name(name) if name in parameters:
            return annotations_of(init).get(name) or _of_value(parameters[name].default)
        case ast.Constant(constant):
            return _of_value(constant)
        case ast.UnaryOp(ast.USub(), inner) | ast.BinOp(inner):
            return _shown(init, inner)
        case ast.Name() | ast.Attribute():
            return _of_value(_global(init, value))
        case ast.Call(function):
            made = _global(init, function)
            return made if made in _MAKERS or is_record_class(made) or _is_plain(made) else Any
        case ast.List([item]) | ast.ListComp(item) if (one := _shown(init, item)) is not Any:
            return list.__class_getitem__(one)
    return _DISPLAYS.get(type(value), Any)


def _of_value(value: object) -> Any:
    known = isinstance(value, int | str | Enum) or is_record_class(type(value))
    return type(value) if known else Any


def _global(function: Any, node: ast.expr) -> Any:
    if isinstance(node, ast.Attribute):
        return getattr(_global(function, node.value), node.attr, None)
    return (function.__builtins__ | function.__globals__).get(getattr(node, "id", ""))
