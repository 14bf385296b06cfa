"""Decides which attributes of a spec class are variables, and completes their annotations."""

from __future__ import annotations

import builtins
import dataclasses
import dis
import inspect
from collections.abc import Callable, Iterator
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from quorate.support.annotations import annotations_of
from quorate.support.suggestions import suggestion

from ..base.caches import depends_on_globals
from ..base.diagnostics import Diagnostic
from ..collections.frozen import UniformMap
from ..declare.computed import ComputedDefault, parts_of
from ..declare.declarations import (
    FlawDeclaration,
    InitialValue,
    ParameterDeclaration,
    durable,
    each,
    mark_of,
    volatile,
)
from ..declare.members import (
    MISSING,
    AnnotationError,
    DeclarationError,
    DeclaredAttribute,
    annotated_attributes,
    assigned,
    instructions,
    node_class_of,
    spec_classes,
    value_of,
)
from ..declare.processes import expansion_of
from ..declare.records import has_identity
from .hints import admitting, completed, has_gap, hint_of, written
from .values import KnownObject, Values, boxes, defaults_to_none, elements, is_bare, of_value, union

if TYPE_CHECKING:
    from .program import TypeInference

_KEYS = "for ints or strings, write `{k: ... for k in range(3)}` in its place"


@depends_on_globals
@lru_cache(maxsize=512)
def declarations(spec: type) -> tuple[DeclaredAttribute, ...]:
    """The parameters and variables of a spec class. Inferred annotations may have gaps."""
    given = written_attributes(spec)
    open_ = any(_is_open(one) or _is_local(one) for one in given)
    if not (open_ or _may_start_more(spec, {one.name for one in given})):
        return given
    program = _program(spec)
    found = []
    # A name that only `@start` mentions is probably misspelled, so it stays an error.
    for one in (*given, *(v for n, v in program.started.items() if n in program.used)):
        held = program.slots[one.name].held if one.name in program.slots else []
        used = one.name in program.used
        if _is_local(one):  # Its owner is a base if an override has made it needless.
            hint = _program(one.owner).locals.hint(one)
            found.append(dataclasses.replace(one, annotation=hint, inferred=True))
        elif not _is_open(one):
            found.append(one)
        elif one.annotation is not MISSING:
            hint = completed(one.annotation, held)
            found.append(dataclasses.replace(one, annotation=hint, inferred=True))
        elif program.usages[one.name].is_changed() or _is_state(one.value, held, used):
            found.append(dataclasses.replace(one, annotation=hint_of(held), inferred=True))
    return tuple(found)


def shared_locals(spec: type, *, compiled: bool = False) -> list[Diagnostic]:
    """Errors for the locals of processes that no state can keep, or no `compiled` one."""
    try:
        found = _program(spec).locals
        return list((found.shared if compiled else found.errors).values())
    except DeclarationError:  # It is reported with its place later.
        return []


def _is_local(one: DeclaredAttribute) -> bool:
    return one.name in expansion_of(one.owner).untyped


def is_changed(spec: type, name: str) -> bool:
    """True if a step or `@start` assigns an attribute or changes its value."""
    return _program(spec).usages[name].is_changed()


def refusal(spec: type, one: DeclaredAttribute, error: AnnotationError) -> DeclarationError:
    """The error for an inferred annotation that is not a type of the language."""
    if has_gap(one.annotation):
        if typo := next(_misspelled(spec), None):
            return typo
        shown = written(one.annotation, "?")
        message = f"the steps do not show the whole type of {one.name}: {shown}"
        line = f"{one.name}: {written(one.annotation, 'int')}"
        advice = f"annotate it in the class body, as in `{line}`"
        if any(held.total for held in boxes(of_value(one.value))):
            line = line.replace("[int", "[Node", 1)
            advice = f"`each` takes its keys from the annotation, as in `{line}`; {_KEYS}"
    else:
        message = f"{one.name} holds {written(one.annotation)}, but {error.message}"
        advice = error.advice
    return DeclarationError(message, one.owner, one.name, advice)


def _misspelled(spec: type) -> Iterator[DeclarationError]:
    """Errors for the names that the methods use and nothing defines."""
    program = _program(spec)
    members = {*program.slots, *dir(spec)}
    for owner in spec_classes(spec):
        for name, method in vars(owner).items():
            for step in instructions(method.__code__) if inspect.isfunction(method) else ():
                if step.opname == "LOAD_GLOBAL":
                    known = {*method.__globals__, *dir(builtins), *method.__code__.co_varnames}
                elif step.opcode in dis.hasname and step.argval in program.used:
                    known = members
                else:
                    continue
                if step.argval not in known and step.positions:
                    message = f"{step.argval!r} in line {step.positions.lineno} is not defined"
                    yield DeclarationError(message, owner, name, suggestion(step.argval, known))


def result_hint(spec: type, function: Callable[..., Any], line: int) -> Any:
    """The annotation for the result of the helper that is defined in a line; None if unknown."""
    program = _program(spec)
    key = (function.__globals__.get("__name__", ""), line)
    if key not in program.results:  # Only a property outside the class calls it.
        program.enter(program.read(function.__name__) or [KnownObject(function)])
    hint = hint_of(union(program.results.get(key, [])))
    return None if has_gap(hint) else hint


def field_hint(spec: type, record: type, name: str, hint: Any) -> Any:
    """The annotation of a field, with its default None and the element types that it lacks."""
    if defaults_to_none(record, name):
        hint = admitting(hint, None)
    if not is_bare(hint) or (slot := _program(spec).fields.get((record, name))) is None:
        return hint
    found = completed(hint, slot.held)
    return hint if has_gap(found) else found


@depends_on_globals
@lru_cache(maxsize=16)
def _program(spec: type) -> TypeInference:
    from .program import TypeInference

    program = TypeInference(spec, written_attributes(spec))
    program.settle()
    return program


def _is_open(one: DeclaredAttribute) -> bool:
    return one.annotation is MISSING or is_bare(one.annotation)


def _is_state(value: Any, held: Values, used: bool) -> bool:
    """True for an initial value that a constant cannot have."""
    if isinstance(value, ComputedDefault):
        makers = each, durable, volatile
        return any(one is maker for one in value.outer.values() for maker in makers)
    if value is None:
        return used
    if type(value) in (list, dict) and any(has_identity(type(one)) for one in parts_of(value)):
        return used  # Another place may share these objects: see `compiler/checks/identity.py`.
    if type(value) in (list, set) and not value:  # As a constant, it has no type of elements.
        return any(one is not int for one in elements(held))
    return isinstance(value, UniformMap | InitialValue | dataclasses.Field)


def written_attributes(spec: type) -> tuple[DeclaredAttribute, ...]:
    """The annotated attributes and those with a plain value, in the order of the class bodies."""
    found = annotated_attributes(spec)
    classes = spec_classes(spec)
    taken = {name for owner in spec.__mro__ for name in annotations_of(owner)}
    for at, owner in enumerate(classes):
        names = list(vars(owner))
        for name in (name for name in names if name not in taken and not name.startswith("__")):
            taken.add(name)
            if one := _unannotated(name, owner, value_of(spec, name)):
                below = names[names.index(name) :]
                later = classes[at + 1 :]
                after = [a.owner in later or (a.owner is owner and a.name in below) for a in found]
                found.insert([*after, True].index(True), one)
    return tuple(_as_intended(spec, one) for one in found)


def _as_intended(spec: type, one: DeclaredAttribute) -> DeclaredAttribute:
    """An attribute whose type admits its initial None."""
    value = one.value.value if isinstance(one.value, InitialValue) else one.value
    if one.annotation is not MISSING and not node_class_of(one.annotation):
        one = dataclasses.replace(one, annotation=admitting(one.annotation, value))
    return one


def _unannotated(name: str, owner: type, value: Any) -> DeclaredAttribute | None:
    if isinstance(value, FlawDeclaration):
        return DeclaredAttribute(name, owner, bool, value)
    if isinstance(value, ParameterDeclaration):
        hint = int if value.default is None else type(value.default)
        return DeclaredAttribute(name, owner, hint, value)
    if callable(value) or name in ("while_limit", "recursion_limit"):
        return None
    own = type(value).__module__.startswith(__name__.rsplit(".", 2)[0])
    if own and dataclasses.is_dataclass(value):  # Fairness is no value.
        plain = isinstance(value, UniformMap | InitialValue | ComputedDefault)
    else:
        plain = not any(isinstance(one, KnownObject) for one in of_value(value))
    return DeclaredAttribute(name, owner, MISSING, value) if plain else None


def _may_start_more(spec: type, declared: set[str]) -> bool:
    """True if the spec has a `@start`, and a method assigns to an undeclared attribute."""
    methods = [m for one in spec_classes(spec) for m in vars(one).values() if inspect.isfunction(m)]
    starts = any(mark.role == "start" for mark in map(mark_of, methods) if mark)
    return starts and any(not declared.issuperset(assigned(one.__code__)) for one in methods)
