"""Reads the body of a spec class: its annotated attributes, and its methods by role."""

from __future__ import annotations

import builtins
import dataclasses
import dis
import inspect
import sys
import types
import typing
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import lru_cache
from types import CodeType, FunctionType
from typing import Any

from quorate.support.annotations import annotations_of, hint_in, without_aliases

from ..base.kinds import SourceSpan
from ..base.origin import is_built_in
from ..base.sources import is_generated, nested
from ..collections.collections import Nodes
from ..values.core import Node
from .assumptions import Assumption, sentence
from .declarations import (
    FlawDeclaration,
    MethodRole,
    ParameterDeclaration,
    is_spec,
    is_spec_itself,
    mark_of,
)
from .processes import expansion_of


class DeclarationError(Exception):
    """A declaration of a spec class is wrong; `owner` and `attribute` say where."""

    span: SourceSpan | None = None
    """The wrong expression, if more is known than the attribute."""

    def __init__(self, message: str, owner: type, attribute: str | None, advice: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.owner = owner
        self.attribute = attribute
        self.advice = advice


class DeclarationErrors(Exception):
    """All declarations of a spec class that are wrong."""

    def __init__(self, errors: list[DeclarationError]) -> None:
        super().__init__("; ".join(error.message for error in errors))
        self.errors = tuple(errors)


@dataclasses.dataclass(frozen=True)
class DeclaredAttribute:
    """A parameter or variable in the body of a spec class or of one of its bases."""

    name: str
    owner: type
    annotation: Any
    value: Any  # MISSING where the body gives none
    inferred: bool = False  # the annotation is not, or not all, the author's


MISSING: Any = object()


@dataclasses.dataclass(frozen=True)
class DeclaredMethod:
    """A method with a role, where it was defined, and what its decorator said."""

    name: str
    owner: type
    function: Callable[..., Any]
    mark: MethodRole


CONSTRUCTOR = "_init_"
"""The name under which a spec's `__init__` is a `@start` method."""


_CONSTANTS: tuple[object, ...] = (typing.ClassVar, typing.Final)


_OWN = "__init__", "__setattr__", "__getattribute__", "__slots__", "lose_volatile", "_state"


def spec_classes(spec: type) -> list[type]:
    """The classes whose bodies make up a spec, bases first."""
    return list(filter(_is_spec, reversed(spec.__mro__)))


def annotated_attributes(spec: type) -> list[DeclaredAttribute]:
    """The parameters and variables that have an annotation."""
    found: dict[str, DeclaredAttribute] = {}
    for owner in spec_classes(spec):
        module = sys.modules.get(owner.__module__)
        scope = dict(vars(module)) if module else {}
        for name, annotation in annotations_of(owner).items():
            try:
                hint = evaluated(annotation, scope, vars(owner))
            except Exception as error:  # noqa: BLE001 - whatever the annotation raises
                message = f"the annotation of {name} cannot be evaluated: {error}"
                advice = "declare specs, and the types they use, at the top of a module"
                raise DeclarationError(message, owner, name, advice) from None
            if (typing.get_origin(hint) or hint) not in _CONSTANTS:
                found[name] = DeclaredAttribute(name, owner, hint, value_of(spec, name))
    return list(found.values())


def value_of(spec: type, name: str) -> Any:
    """Return a name's value in the class body, or in the nearest base that has one."""
    return next((o.__dict__[name] for o in spec.__mro__ if name in o.__dict__), MISSING)


def _is_spec(owner: type) -> bool:
    return is_spec(owner) and not is_spec_itself(owner)


def type_variables(spec: type) -> dict[type, dict[Any, Any]]:
    """Bind type variables for each class of a spec: two mixins may share a variable."""
    bound: dict[type, dict[Any, Any]] = {}
    for owner in spec.__mro__:
        known = bound.get(owner, {})
        for base in owner.__dict__.get("__orig_bases__", ()):
            origin = typing.get_origin(base)
            names = getattr(origin, "__parameters__", ()) if origin else ()
            pairs = zip(names, typing.get_args(base), strict=False)
            inner = {name: known.get(given, _of_base(owner, given)) for name, given in pairs}
            if origin is not None and origin is not typing.Generic:
                bound.setdefault(origin, inner)
    for owner in spec.__mro__:  # A class has its own copy of the steps of inherited processes.
        for author in expansion_of(owner).owners.values():
            bound[owner] = bound.get(author, {}) | bound.get(owner, {})
    return bound


def _of_base(owner: type, argument: Any) -> Any:
    """Evaluate a type argument of a base class, which may be a forward reference."""
    if not isinstance(argument, typing.ForwardRef):
        return without_aliases(argument)
    try:
        return evaluated(argument, dict(vars(sys.modules[owner.__module__])), {})
    except Exception as error:  # noqa: BLE001 - whatever the annotation raises
        message = f"{argument.__forward_arg__!r} cannot be evaluated: {error}"
        raise DeclarationError(message, owner, None) from None


def is_parameter(attribute: DeclaredAttribute) -> bool:
    """True for a parameter, a flaw or a node set."""
    declared = isinstance(attribute.value, ParameterDeclaration | FlawDeclaration)
    return declared or node_class_of(attribute.annotation) is not None


def overridden(spec: type[Any]) -> Iterable[DeclarationError]:
    """Methods that make a spec a spec and are not for redefinition."""
    for owner in spec.__mro__:
        for name in _OWN:
            if name in owner.__dict__ and _is_spec(owner):
                message = f"{name} is the language's own"
                advice = "initial values stand in the class body; several are chosen in @start"
                yield DeclarationError(message, owner, name, advice)


def methods_of(spec: type[Any], errors: list[DeclarationError]) -> Iterable[DeclaredMethod]:
    """Methods with a role, bases first, in order of definition; overriding keeps the place.

    `__init__` comes first: an object is made before any other method runs on it.
    """
    names: dict[str, None] = {}
    for owner in reversed(spec.__mro__):
        if _is_spec(owner):
            names.update(dict.fromkeys(owner.__dict__))
            continue
        ignored = [name for name, value in vars(owner).items() if mark_of(value)]
        has_init = "__init__" in vars(owner) and own_method(owner, "__init__") is not None
        for name in ignored + ["__init__"] * has_init:
            message = f"{name} would be ignored: {owner.__name__} does not derive from Spec"
            errors.append(DeclarationError(message, owner, name, f"write {owner.__name__}(Spec)"))
    specs = list(filter(_is_spec, spec.__mro__))
    expansion = expansion_of(spec)
    errors += [DeclarationError(one.message, spec, None, one.advice) for one in expansion.errors]
    for name in sorted(names, key=lambda name: name != CONSTRUCTOR):
        defined = [o for o in specs if name in o.__dict__]
        owner, *bases = defined
        if name in expansion_of(owner).generated - expansion.generated:
            continue  # A point that an override has taken out of a process.
        mark = mark_of(owner.__dict__[name])
        for base in bases:
            theirs = mark_of(base.__dict__[name])
            if theirs is not None and (mark is None or mark.role != theirs.role):
                here = "no role" if mark is None else f"the role {mark.role!r}"
                message = f"{name} has the role {theirs.role!r} in {base.__name__}, {here} here"
                advice = f"decorate it as in {base.__name__}, or use another name"
                errors.append(DeclarationError(message, owner, name, advice))
                break
        if name == "init" and unmarked_start(spec):
            mark = MethodRole("start")
        if mark is not None:
            yield DeclaredMethod(name, owner, owner.__dict__[name], mark)


def assumptions_among(methods: Iterable[DeclaredMethod]) -> tuple[Assumption, ...]:
    """The assumptions among some methods."""
    found = (one for one in methods if one.mark.role == "assumption")
    return tuple(Assumption(m.name, sentence(m.function), m.owner, m.function) for m in found)


def unmarked_start(spec: type) -> Callable[..., Any] | None:
    """`def init(self)`, if no method calls it and it sets a variable without an initial value."""
    init = value_of(spec, "init")
    if not inspect.isfunction(init) or mark_of(init) or init.__code__.co_argcount != 1:
        return None
    methods = [m for one in spec_classes(spec) for m in vars(one).values() if inspect.isfunction(m)]
    if init not in methods or any(m.role == "start" for m in map(mark_of, methods) if m):
        return None
    steps = (step for one in methods for step in instructions(one.__code__))
    if any(step.opcode in dis.hasname and step.argval == "init" for step in steps):
        return None
    unset = {one.name for one in annotated_attributes(spec) if one.value is MISSING}
    return init if unset.intersection(assigned(init.__code__)) else None


def instructions(code: CodeType) -> Iterator[dis.Instruction]:
    """The bytecode of a function and of the functions in it."""
    return (step for one in nested(code) for step in dis.get_instructions(one))


def assigned(code: CodeType) -> Iterator[str]:
    """The attributes that a function assigns."""
    if dis.opmap["STORE_ATTR"] in code.co_code[::2]:
        yield from (one.argval for one in dis.get_instructions(code) if one.opname == "STORE_ATTR")


@lru_cache(maxsize=1024)
def _compiled(annotation: str) -> types.CodeType:
    return compile(annotation.lstrip(" \t"), "<string>", "eval")


def evaluated(annotation: Any, scope: dict[str, Any], inner: Mapping[str, Any]) -> Any:
    """An annotation with names in quotes, whole or inside (`Map["Item", bool]`), looked up."""
    inner = {one.__name__: one for one in inner.get("__type_params__", ())} | dict(inner)
    if isinstance(annotation, str):
        try:
            annotation = eval(_compiled(annotation), scope, inner)  # as typing does
        except TypeError:  # A member of the class hides a type: `set[int]` beside `def set`.
            inner = {name: one for name, one in inner.items() if name not in vars(builtins)}
            annotation = eval(_compiled(annotation), scope, inner)
    if type(annotation) is type:
        return annotation
    return without_aliases(hint_in(annotation, scope, inner))


def member_class(annotation: Any) -> type[Node]:
    """The class of the members of a node set."""
    arguments = typing.get_args(annotation)
    return arguments[0] if arguments else Node


def node_class_of(annotation: Any) -> type[Node] | None:
    """The class of the members where an annotation is a node set; else None."""
    origin = typing.get_origin(annotation) or annotation
    if isinstance(origin, type) and issubclass(origin, Nodes):
        return member_class(annotation)
    return None


def own_method(cls: Any, name: str) -> FunctionType | None:
    """A method of a class that the author wrote, unlike those of `dataclass` or the language."""
    found = getattr(cls, name, None)
    return found if isinstance(found, FunctionType) and own_code(found.__code__) else None


def own_code(code: CodeType) -> bool:
    """True for code that is neither generated, nor part of Python or of the language."""
    path = code.co_filename
    if code.co_name == "__annotate__":  # Python 3.14 makes it of the annotations.
        return False
    if path == "<string>":  # of `python -c` and `exec`, but also of dataclasses and named tuples
        return not code.co_qualname.startswith(("__create_fn__", "<lambda>"))
    return not (is_generated(path) or is_built_in(path))


class AnnotationError(Exception):
    """An annotation that is not a type of the language; `advice` says what to write instead."""

    def __init__(self, message: str, advice: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.advice = advice
