"""Makes a parameter of `limit: int = 3` in an instance that gives it a value.

The instance is that of a subclass, which means what the spec would with that line edited.
"""

from __future__ import annotations

import ast
import sys
import typing
from collections.abc import Iterable, Iterator
from contextlib import suppress
from enum import Enum
from functools import lru_cache
from types import ModuleType
from typing import Any

from quorate.support.errors import UsageError

from .base.caches import depends_on_globals
from .base.diagnostics import read_source, syntax_tree
from .base.sources import class_file, source_files
from .declare.computed import deferred, names_read
from .declare.declarations import parameter
from .declare.flaws import GENERATED, with_flaws
from .declare.members import MISSING, spec_classes
from .inference.variables import is_changed, written_attributes
from .schema.shape import parameter_attributes
from .spec import Spec


def with_parameters(spec: type[Spec], names: Iterable[str]) -> type[Spec]:
    """The spec with these attributes as parameters; unknown names are ignored.

    Raises UsageError for an attribute that cannot be one.
    """
    others = frozenset(names) - {one.name for one in parameter_attributes(spec)}
    return _subclass(typing.cast(Any, spec), others) if others else spec


@depends_on_globals
@lru_cache(maxsize=64)
def _subclass(spec: Any, names: frozenset[str]) -> type[Spec]:
    whole: Any = with_flaws(spec)
    declared = {}
    for one in (one for one in written_attributes(whole) if one.name in names):
        kind = type(one.value) if one.annotation is MISSING else one.annotation
        if typing.get_origin(kind) is typing.Annotated:
            kind = typing.get_args(kind)[0]
        if is_changed(whole, one.name):
            reason = f"it is a variable that {spec.__name__} assigns or changes"
            advice = "to vary its initial value, compute that from `first = parameter(...)`"
            raise _refusal(one.name, reason, advice)
        simple = kind in (int, bool) or (isinstance(kind, type) and issubclass(kind, Enum))
        if not simple or not (one.value is MISSING or type(one.value) is kind):
            reason = "it is not a plain int, bool or enumeration"
            raise _refusal(one.name, reason, "edit its value, or set what it is computed from")
        declared[one.name] = parameter(None if one.value is MISSING else one.value)
    if not declared:
        return typing.cast("type[Spec]", spec)
    body: dict[str, Any] = {}
    for owner in spec_classes(whole):
        hidden = {n for sub in whole.__mro__[: whole.__mro__.index(owner)] for n in vars(sub)}
        if own := {n: v for n, v in declared.items() if n in vars(owner) and n not in hidden}:
            body |= {n: v for n, v in _dependent(owner, own).items() if n not in hidden}
    _refuse_reads_of_class(whole, body | declared)
    same = {name: getattr(spec, name) for name in ("__module__", "__qualname__", "__doc__")}
    made = type(spec.__name__, (spec,), {**same, GENERATED: True})
    for name, value in (body | declared).items():
        setattr(made, name, value)
    return made


def _refusal(name: str, reason: str, advice: str = "") -> UsageError:
    advice = advice or "declare it with `= parameter(...)`"
    return UsageError(f"{name} cannot be set: {reason}\n  {advice}")


def _source(owner: type, name: str) -> tuple[str, ast.Module]:
    try:
        path = class_file(owner)
        return path, syntax_tree(path, read_source(path))
    except (OSError, TypeError, ValueError, SyntaxError):
        raise _refusal(name, f"{owner.__name__} is not in a file") from None


def _refuse_reads_of_class(spec: type, declared: dict[str, Any]) -> None:
    """Refuse `Queue.limit`, which would keep the written value."""
    classes = spec_classes(spec)
    for module, owner in {one.__module__: one for one in classes}.items():
        _source(owner, min(declared))  # Reads in code without source would be missed.
        aliases = {n for n, v in vars(sys.modules[module]).items() if any(v is c for c in classes)}
        aliases |= {"super()", *(one.__name__ for one in classes)}
        for path, node in _nodes_of(sys.modules[module]):
            if (
                isinstance(node, ast.Attribute)
                and node.attr in declared
                and ast.unparse(node.value).rpartition(".")[2] in aliases
            ):
                reason = f"{path}:{node.lineno} reads `{ast.unparse(node)}`"
                raise _refusal(node.attr, reason, f"read `self.{node.attr}` inside a method")


def _nodes_of(module: ModuleType) -> Iterator[tuple[str, ast.AST]]:
    """All syntax of a module, each node with its file or cell."""
    for path in source_files(module):
        with suppress(OSError):
            yield from ((path, node) for node in ast.walk(syntax_tree(path, read_source(path))))


def _dependent(owner: type, declared: dict[str, Any]) -> dict[str, Any]:
    """The values that a class body computes from parameters, these new ones included."""
    name = min(declared)
    path, tree = _source(owner, name)
    found = [n for n in tree.body if isinstance(n, ast.ClassDef) and n.name == owner.__qualname__]
    if len(found) != 1 or not declared.keys() <= _stored(found):
        raise _refusal(name, "it is not declared in a class at the top of a file")
    updated = _stored(one for one in found[0].body if isinstance(one, ast.AugAssign))
    if not names_read(found[0], declared) and not updated & declared.keys():
        return {}
    outer = vars(sys.modules[owner.__module__])
    values = deferred(found[0], path, {**vars(owner), **declared}, outer, declared)
    below = tree.body[tree.body.index(found[0]) :]
    later = _stored(one for one in below if not isinstance(one, ast.ClassDef | ast.FunctionDef))
    if stale := later & {n for one in values.values() for n in one.outer}:
        raise _refusal(name, f"{min(stale)} is assigned again below {owner.__name__}")
    return values


def _stored(statements: Iterable[ast.stmt]) -> set[str]:
    nodes = (node for one in statements for node in ast.walk(one))
    return {n.id for n in nodes if isinstance(n, ast.Name) and isinstance(n.ctx, ast.Store)}
