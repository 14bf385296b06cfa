"""Renames labels and local variables that clash, since a module has only one scope.

The new names are those of TLA+'s own translator, because invariants and proofs use them.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from enum import IntEnum
from typing import NamedTuple

from ...base.diagnostics import Code
from ...base.kinds import SourceSpan
from ..syntax.errors import error
from ..syntax.tree import Declared, Expression, Use
from .algorithm import Algorithm, Routine, Statement, Verb
from .substituting import substituted


class _Role(IntEnum):
    """Of two equal names, the one whose role comes first gives way."""

    LABEL = 1
    PROCEDURE = 2
    PROCESS = 3
    PROCESS_VARIABLE = 4
    PROCEDURE_VARIABLE = 5
    PARAMETER = 6


class _Name(NamedTuple):
    role: _Role
    owner: str
    name: str


class Renaming(NamedTuple):
    """A name that the translation had to change."""

    old: Declared
    new: str


def with_distinct_names(algorithm: Algorithm) -> tuple[Algorithm, list[Renaming]]:
    """An algorithm in which no name is declared twice. Raises SpecErrors."""
    _require_distinct([routine.head for routine in algorithm.routines])
    for routine in algorithm.routines:
        _require_distinct([each.head for each in (*algorithm.variables, *routine.locals)])
    declared = dict(_declared(algorithm))
    uses = Counter(each.name for each in declared)
    uses.update(["pc", "stack", *(each.head.name for each in algorithm.variables)])
    new: dict[_Name, str] = {}
    for each in sorted(declared, key=lambda each: each.role):
        if uses[each.name] > 1:
            uses[each.name] -= 1
            new[each] = next(name for name in _alternatives(each) if not uses[name])
            uses[new[each]] += 1
    renamed = algorithm.with_each(lambda each: _renamed(each, new))
    return renamed, [Renaming(Declared(each.name, declared[each]), new[each]) for each in new]


def _require_distinct(heads: list[Declared]) -> None:
    seen: dict[str, Declared] = {}
    for head in heads:
        if (first := seen.setdefault(head.name, head)) is not head:
            message = f"`{head.name}` is already declared in line {first.span.line}"
            raise error(Code.DECLARATION, message, head.span)


def _declared(algorithm: Algorithm) -> Iterator[tuple[_Name, SourceSpan]]:
    for routine in algorithm.routines:
        is_process = routine.identity is not None
        if routine.name:
            role = _Role.PROCESS if is_process else _Role.PROCEDURE
            yield _Name(role, "", routine.name), routine.head.span
        for label in routine.labels:
            yield _Name(_Role.LABEL, routine.name, label.name), label.span
        role = _Role.PROCESS_VARIABLE if is_process else _Role.PROCEDURE_VARIABLE
        for variable in routine.variables:
            yield _Name(role, routine.name, variable.head.name), variable.head.span
        for variable in routine.parameters:
            yield _Name(_Role.PARAMETER, routine.name, variable.head.name), variable.head.span


def _alternatives(clashing: _Name) -> Iterator[str]:
    """`x_`, then with more and more of its owner's name, then with digits."""
    name = f"{clashing.name}_"
    yield name
    for letter in clashing.owner:
        name += letter
        yield name
    while True:
        name += str(clashing.role.value)
        yield name


def _renamed(routine: Routine, new: dict[_Name, str]) -> Routine:
    """A process or a procedure with the new names that it sees."""
    variables = {
        old.name: name
        for old, name in new.items()
        if old.owner == routine.name and old.role >= _Role.PROCESS_VARIABLE
    }

    def new_name(role: _Role, owner: str, name: str) -> str:
        return new.get(_Name(role, owner, name), name)

    def new_use(name: str, span: SourceSpan) -> Expression | None:
        return Use(variables[name], (), span) if name in variables else None

    def new_statement(statement: Statement) -> Statement:
        name = statement.name
        if statement.verb is Verb.GOTO:
            name = new_name(_Role.LABEL, routine.name, name)
        elif statement.verb is Verb.CALL:
            name = new_name(_Role.PROCEDURE, "", name)
        if (label := statement.label) is not None:
            label = label._replace(name=new_name(_Role.LABEL, routine.name, label.name))
        expressions = substituted(statement.expressions, new_use)
        blocks = tuple(tuple(map(new_statement, block)) for block in statement.blocks)
        return replace(statement, expressions=expressions, blocks=blocks, name=name, label=label)

    role = _Role.PROCEDURE if routine.identity is None else _Role.PROCESS
    return replace(
        routine,
        head=routine.head._replace(name=new_name(role, "", routine.name)),
        body=tuple(map(new_statement, routine.body)),
        variables=substituted(routine.variables, new_use),
        parameters=substituted(routine.parameters, new_use),
    )
