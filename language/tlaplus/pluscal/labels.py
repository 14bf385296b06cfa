"""Checks where labels and jumps are, and adds the labels that the language demands."""

from __future__ import annotations

from dataclasses import replace
from itertools import count
from typing import NamedTuple

from quorate.support.suggestions import suggestion

from ...base.diagnostics import Code
from ..syntax.errors import error
from .algorithm import (
    DONE,
    ERROR,
    LOOPS,
    WITHS,
    Algorithm,
    Block,
    Label,
    Routine,
    Statement,
    Verb,
    joined_to_call,
    may_end_step,
    statements_in,
)
from .macros import require_arguments
from .options import Options
from .substituting import variable_and_path

_Assigned = frozenset[str]


class _Step(NamedTuple):
    """The variables that a step has assigned so far."""

    assigned: _Assigned = frozenset()
    recent: _Assigned = frozenset()
    """Those that Java's translator still knows of. It forgets the earlier ones at a `with`."""


def with_labels(algorithm: Algorithm, options: Options) -> Algorithm:
    """An algorithm without macros, with every label that it needs. Raises SpecErrors."""
    has_labels = any(routine.labels for routine in algorithm.routines)
    may_add = options.adds_labels or not (has_labels or algorithm.has_processes)
    labelling = _Labelling(algorithm, options.label_root if may_add else None)
    for routine in algorithm.routines:
        _require_targets(routine, algorithm)
    # The order decides the numbers of the labels, which invariants may use.
    if not algorithm.has_processes:
        return algorithm.with_each(labelling.routine)
    processes = tuple(map(labelling.routine, algorithm.processes))
    procedures = tuple(map(labelling.routine, algorithm.procedures))
    return replace(algorithm, procedures=procedures, processes=processes)


def _require_targets(routine: Routine, algorithm: Algorithm) -> None:
    labels = [DONE, ERROR]
    for label in routine.labels:
        if label.name in labels:
            message = f"the label `{label.name}` is taken"
            raise error(Code.DECLARATION, message, label.span, "use another name")
        labels.append(label.name)
    procedures = {procedure.name: procedure for procedure in algorithm.procedures}
    for statement in statements_in(routine.body):
        name = statement.name
        if statement.verb is Verb.GOTO and name not in labels:
            advice = suggestion(name, labels) or "`goto` stays within its process or procedure"
            raise error(Code.NAME, f"there is no label `{name}` here", statement.span, advice)
        if statement.verb is Verb.RETURN and procedures.get(routine.name) is not routine:
            advice = "write `goto Done` to end a process"
            raise error(Code.SYNTAX, "only a procedure can return", statement.span, advice)
        if statement.verb is Verb.CALL:
            if name not in procedures:
                advice = suggestion(name, procedures)
                raise error(Code.NAME, f"there is no procedure `{name}`", statement.span, advice)
            require_arguments(statement, len(procedures[name].parameters))


class _Labelling:
    """Follows each path, with the variables that its current step has assigned."""

    def __init__(self, algorithm: Algorithm, root: str | None) -> None:
        self._may_add = root is not None
        taken = {label.name for routine in algorithm.routines for label in routine.labels}
        self._names = (name for n in count(1) if (name := f"{root}{n}") not in taken)
        self._routine = algorithm.processes[0]

    def routine(self, routine: Routine) -> Routine:
        self._routine = routine
        body, _ = self._block(routine.body, _Step(), "it is the first of its body")
        return replace(routine, body=body)

    def _block(
        self, block: Block, entry: _Step, reason: str = "", in_with: bool = False
    ) -> tuple[Block, _Step]:
        """The block with its labels. There is a `reason` if the next statement needs one."""
        statements = []
        step = entry
        for index, statement in enumerate(block):
            if index and joined_to_call(block, index - 1):
                statements.append(statement)
                continue
            own = self._assigned_by(block, index)
            is_outer_with = statement.verb in WITHS and not in_with
            # Java's translator overlooks the block's earlier labels here, and so splits a step.
            is_split = is_outer_with and self._may_add and bool(own & entry.recent)
            if statement.verb in LOOPS:
                reason = "it is a loop"
            elif twice := own & step.assigned:
                reason = reason or f"its step has already assigned `{min(twice)}`"
            if reason or statement.label or is_split:
                statement = self._labelled(statement, reason, in_with)
                step = _Step()
            statement, step = self._nested(statement, step, in_with)
            recent = own if is_outer_with else step.recent | own
            step = _Step(step.assigned | own, frozenset() if is_split else recent)
            statements.append(statement)
            reason = ""
            if statement.verb not in LOOPS and may_end_step(statement):
                reason = f"the `{statement.verb.value.split()[0]}` before it may end the step"
        return tuple(statements), step

    def _nested(self, statement: Statement, step: _Step, in_with: bool) -> tuple[Statement, _Step]:
        in_with = in_with or statement.verb in WITHS
        results = [self._block(inner, step, in_with=in_with) for inner in statement.blocks]
        if results and statement.verb not in LOOPS:
            assigned = step.assigned.union(*(after.assigned for _, after in results))
            recent = frozenset(name for _, after in results for name in after.recent)
            step = _Step(assigned, recent)
        return replace(statement, blocks=tuple(block for block, _ in results)), step

    def _assigned_by(self, block: Block, index: int) -> _Assigned:
        """The variables that a statement assigns before a label can come."""
        statement = block[index]
        if statement.verb is Verb.ASSIGN:
            targets = statement.expressions[::2]
            return frozenset(variable_and_path(target)[0].name for target in targets)
        if statement.verb in WITHS:
            return self._assigned_within(statement)
        is_recursion = statement.verb is Verb.CALL and statement.name == self._routine.name
        if is_recursion or (joined_to_call(block, index) or statement).verb is Verb.RETURN:
            return frozenset(each.head.name for each in self._routine.locals)
        return frozenset()

    def _assigned_within(self, statement: Statement) -> _Assigned:
        found: set[str] = set()
        for block in statement.blocks:
            for index, inner in enumerate(block):
                found |= (
                    self._assigned_within(inner)
                    if inner.blocks
                    else self._assigned_by(block, index)
                )
        return frozenset(found)

    def _labelled(self, statement: Statement, reason: str, in_with: bool) -> Statement:
        if in_with:
            advice = "`with` is a part of one step; keep its value in a variable instead"
            if statement.label is not None:
                message = "there can be no label inside `with`"
                raise error(Code.SYNTAX, message, statement.label.span, advice)
            message = f"this statement needs a label, since {reason}, but is inside `with`"
            raise error(Code.SYNTAX, message, statement.span, advice)
        if statement.label is not None:
            return statement
        if not self._may_add:
            message = f"this statement needs a label, since {reason}"
            advice = "write one, or have labels added by the comment `PlusCal options (label)`"
            raise error(Code.SYNTAX, message, statement.span, advice)
        return replace(statement, label=Label(next(self._names), statement.span, is_added=True))
