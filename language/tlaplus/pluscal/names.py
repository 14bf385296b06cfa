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
from .algorithm import Algorithm, Block, Routine, Verb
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
    renamed = algorithm.with_each(lambda each: _Scope(each, new).routine())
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


class _Scope:
    """The new names, as one process or procedure sees them."""

    def __init__(self, routine: Routine, new: dict[_Name, str]) -> None:
        self._routine = routine
        self._new = new
        self._variables = {
            old.name: name
            for old, name in new.items()
            if old.owner == routine.name and old.role >= _Role.PROCESS_VARIABLE
        }

    def routine(self) -> Routine:
        routine = self._routine
        role = _Role.PROCEDURE if routine.identity is None else _Role.PROCESS
        return replace(
            routine,
            head=routine.head._replace(name=self._name(role, "", routine.name)),
            body=self._block(routine.body),
            variables=substituted(routine.variables, self._use),
            parameters=substituted(routine.parameters, self._use),
        )

    def _name(self, role: _Role, owner: str, name: str) -> str:
        return self._new.get(_Name(role, owner, name), name)

    def _use(self, name: str, span: SourceSpan) -> Expression | None:
        return Use(self._variables[name], (), span) if name in self._variables else None

    def _block(self, block: Block) -> Block:
        owner = self._routine.name
        statements = []
        for statement in block:
            name = statement.name
            if statement.verb is Verb.GOTO:
                name = self._name(_Role.LABEL, owner, name)
            elif statement.verb is Verb.CALL:
                name = self._name(_Role.PROCEDURE, "", name)
            if (label := statement.label) is not None:
                label = label._replace(name=self._name(_Role.LABEL, owner, label.name))
            expressions = substituted(statement.expressions, self._use)
            blocks = tuple(map(self._block, statement.blocks))
            statements.append(
                replace(statement, expressions=expressions, blocks=blocks, name=name, label=label)
            )
        return tuple(statements)
