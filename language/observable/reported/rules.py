"""Finds the rules of a spec: among its methods, in its modules, and beside its claims."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from quorate.support.annotations import annotations_of, signature_of

from ...base.sources import own_names
from ...cpython.program import SpecProgram
from ...declare.code_rules import rule_mark
from ...declare.declarations import is_spec
from ...declare.members import spec_classes

Function = Callable[..., Any]


def marked_functions(program: SpecProgram, claims: Iterable[Function]) -> list[Function]:
    """The functions with a `rule_mark` that apply. A method replaces a function of its name."""
    classes = spec_classes(program.spec)
    methods = {name: member for owner in classes for name, member in vars(owner).items()}
    methods = {name: member for name, member in methods.items() if rule_mark(member)}
    modules = [owner.__module__ for owner in classes] + [claim.__module__ for claim in claims]
    functions = [
        member
        for module in dict.fromkeys(modules)
        if module in sys.modules
        for name, member in own_names(sys.modules[module]).items()
        if rule_mark(member) and name not in methods and _is_about(member, program)
    ]
    return list(dict.fromkeys([*functions, *methods.values()]))


def subject_of(function: Function) -> Any:
    """The annotation of the first parameter: a class, an unresolved name, or None."""
    first = next(iter(signature_of(function).parameters), "")
    hint = annotations_of(function).get(first)
    if isinstance(hint, str):
        name = hint.strip("'\"").partition("[")[0].rpartition(".")[2]
        hint = function.__globals__.get(name, name)
    return getattr(hint, "__origin__", hint)


def is_protocol(subject: object) -> bool:
    """True for a `Protocol`."""
    return bool(getattr(subject, "_is_protocol", False))


def _is_about(function: Function, program: SpecProgram) -> bool:
    subject = subject_of(function)
    if is_protocol(subject):
        added = getattr(rule_mark(function), "adds", ())
        known = {*program.variables, *program.parameters, *dir(program.spec), *added}
        return known.issuperset(_members(subject))
    if is_spec(subject):
        return issubclass(program.spec, subject)
    if isinstance(subject, str):
        return any(owner.__name__ == subject for owner in program.spec.__mro__)
    return True


def _members(protocol: type) -> Iterator[str]:
    for owner in filter(is_protocol, protocol.__mro__):
        yield from (name for name in (*annotations_of(owner), *vars(owner)) if name[0] != "_")
