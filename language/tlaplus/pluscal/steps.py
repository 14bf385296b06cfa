"""Translates the statements from each label to the next into an action."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from quorate.support.suggestions import suggestion

from ...base.diagnostics import Code
from ...base.kinds import SourceSpan
from ..core.terms import Binder
from ..syntax import tree
from ..syntax.algorithms import DEFAULT
from ..syntax.errors import error
from ..syntax.tree import Expression
from .algorithm import (
    LOOPS,
    Block,
    Label,
    Routine,
    Statement,
    Variable,
    Verb,
    joined_to_call,
    may_end_step,
)
from .building import Builder
from .substituting import substituted, variable_and_path

PC = "pc"
STACK = "stack"


@dataclass(frozen=True)
class Frame:
    """The variables as one process sees them. Those in `indexed` have a value for each process.

    `identity` is the process's index. A sequential algorithm has none.
    """

    variables: tuple[str, ...]
    indexed: frozenset[str]
    procedures: dict[str, Routine]
    identity: Expression | None = None

    def read(self, expression: Expression, changed: frozenset[str] = frozenset()) -> Expression:
        """The meaning of an author's expression after some variables were assigned."""

        def meaning(name: str, span: SourceSpan) -> Expression | None:
            if name not in changed and name not in self.indexed:
                return None
            new = Builder(span)
            variable = new.use("'", new.use(name)) if name in changed else new.use(name)
            return new.at(variable, self.identity if name in self.indexed else None)

        return substituted(expression, meaning)


def initial_value(variable: Variable) -> Expression:
    """The expression in a declaration, or the constant that stands for none."""
    return variable.initial or Builder(variable.span).use(DEFAULT)


def first_label(routine: Routine) -> str:
    """The label at which a process or a procedure begins."""
    label = routine.body[0].label
    assert label is not None
    return label.name


class Step(NamedTuple):
    """The action of a label. Its `span` reaches from there to its last statement."""

    label: Label
    action: Expression
    span: SourceSpan


def steps_of(routine: Routine, frame: Frame, end: str) -> Iterator[Step]:
    """The steps of a labelled routine, which goes to `end` at last. Raises SpecErrors."""

    def visit(block: Block, after: str) -> Iterator[Step]:
        for index, statement in enumerate(block):
            following = _label_after(block, index, after)
            if statement.label is not None:
                yield _step(routine, frame, block[index:], after)
                if statement.verb in LOOPS:
                    following = statement.label.name
            for inner in statement.blocks:
                yield from visit(inner, following)

    return visit(routine.body, end)


def _label_after(block: Block, index: int, after: str) -> str:
    """The label that follows a statement. It is empty if the step goes on."""
    if index + 1 == len(block):
        return after
    label = block[index + 1].label
    return label.name if label else ""


def _step(routine: Routine, frame: Frame, block: Block, after: str) -> Step:
    label = block[0].label
    assert label is not None
    new = Builder(label.span)
    path = _Path(routine, frame, new)
    if PC in frame.variables:
        place = new.at(new.use(PC), frame.identity)
        path.conjuncts.append(new.use("=", place, new.string(label.name)))
    path.run(block, after, is_entry=True)
    ends = [(label.span.end_line, label.span.end_column)]
    for statement in block:
        if statement.label not in (None, label):
            break
        ends.append((statement.span.end_line, statement.span.end_column))
    line, column = max(ends)
    span = replace(label.span, end_line=line, end_column=column)
    return Step(label, path.keeping(frozenset(frame.variables), span), span)


@dataclass(eq=False)
class _Path:
    """The conjuncts of one way through a step, and the variables that it has `changed`."""

    _routine: Routine
    _frame: Frame
    _new: Builder
    changed: frozenset[str] = frozenset()
    conjuncts: list[Expression] = field(default_factory=list)

    def keeping(self, variables: frozenset[str], span: SourceSpan) -> Expression:
        """The action, which leaves the rest of some variables as they are."""
        new = Builder(span)
        kept = variables - self.changed
        names = [name for name in self._frame.variables if name in kept]
        return new.all_of([*self.conjuncts, *new.unchanged(names)])

    def run(self, block: Block, after: str, is_entry: bool = False) -> None:
        """Add statements up to the end of the step. If `after` is empty, it goes on after them."""
        for index, statement in enumerate(block):
            if statement.label is not None and not (is_entry and index == 0):
                self._go_to(statement.label.name)
                return
            self._new = Builder(statement.span)
            if statement.verb in LOOPS:
                self._loop(statement, block[index + 1 :], after)
                return
            if may_end_step(statement):
                following = _label_after(block, index, after)
                self._ending(statement, joined_to_call(block, index), following)
                return
            self._plain(statement)
        if after:
            self._go_to(after)

    def _read(self, expression: Expression) -> Expression:
        return self._frame.read(expression, self.changed)

    def _branch(self, block: Block, after: str) -> _Path:
        path = _Path(self._routine, self._frame, self._new, self.changed)
        path.run(block, after)
        return path

    def _joined(self, paths: Sequence[_Path]) -> list[Expression]:
        """The actions of some alternatives, which all determine the same variables."""
        self.changed = self.changed.union(*(path.changed for path in paths))
        return [path.keeping(self.changed, path._new.span) for path in paths]

    def _choose(self, condition: Expression, first: _Path, second: _Path) -> None:
        test = self._read(condition)
        if_true, if_false = self._joined([first, second])
        self.conjuncts.append(tree.Case(((test, if_true),), if_false, self._new.span, is_if=True))

    def _loop(self, statement: Statement, rest: Block, after: str) -> None:
        assert statement.label is not None
        (body,) = statement.blocks
        (condition,) = statement.expressions
        if isinstance(condition, tree.Use) and condition.name == "TRUE":
            self.run(body, statement.label.name)
        else:
            again = self._branch(body, statement.label.name)
            self._choose(condition, again, self._branch(rest, after))

    def _ending(self, statement: Statement, joined: Statement | None, following: str) -> None:
        match statement.verb:
            case Verb.GOTO:
                self._go_to(statement.name)
            case Verb.RETURN:
                self._return()
            case Verb.CALL if joined is not None and joined.verb is Verb.RETURN:
                self._tail_call(statement)
            case Verb.CALL:
                resume = self._new.string(joined.name if joined else following)
                self._enter(statement, [self._push(statement, resume, self._stack())])
            case _:
                self._compound(statement, following)

    def _compound(self, statement: Statement, after: str) -> None:
        new = self._new
        paths = [self._branch(block, after) for block in statement.blocks]
        if statement.verb is Verb.IF:
            self._choose(statement.expressions[0], *paths)
        elif statement.verb is Verb.EITHER:
            self.conjuncts.append(new.any_of(self._joined(paths)))
        else:
            value = self._read(statement.expressions[0])
            (body,) = self._joined(paths)
            if statement.verb is Verb.WITH_ANY:
                self.conjuncts.append(new.bound(Binder(r"\E"), value, body, statement.name))
            else:
                self.conjuncts.append(
                    tree.Let((new.definition(statement.name, value),), body, new.span)
                )

    def _plain(self, statement: Statement) -> None:
        new = self._new
        values = statement.expressions
        match statement.verb:
            case Verb.ASSIGN:
                self._assign(list(zip(values[::2], values[1::2], strict=True)))
            case Verb.AWAIT:
                self.conjuncts.append(self._read(values[0]))
            case Verb.PRINT:
                self.conjuncts.append(new.use("PrintT", self._read(values[0])))
            case Verb.ASSERT:
                text = new.string(f"The assertion in line {statement.span.line} is false.")
                self.conjuncts.append(new.use("Assert", self._read(values[0]), text))
            case Verb.SKIP:
                self.conjuncts.append(new.use("TRUE"))
            case _:
                self._compound(statement, "")

    def _assign(self, pairs: Sequence[tuple[Expression, Expression]]) -> None:
        """Add assignments that take place at once."""
        changes: dict[str, list[tuple[tuple[Expression, ...], Expression]]] = {}
        for target, value in pairs:
            variable, path = variable_and_path(target)
            name = variable.name
            if name not in self._frame.variables:
                advice = suggestion(name, self._frame.variables)
                message = f"`{name}` is no variable of the algorithm"
                raise error(Code.NAME, message, variable.span, advice)
            if name in changes and not (path and changes[name][0][0]):
                raise error(Code.SYNTAX, f"this assigns `{name}` twice", self._new.span)
            changes.setdefault(name, []).append((tuple(map(self._read, path)), self._read(value)))
        for name, parts in changes.items():
            self._set(name, parts, name in self._frame.indexed or name in (PC, STACK))

    def _set(
        self, name: str, parts: list[tuple[tuple[Expression, ...], Expression]], is_indexed: bool
    ) -> None:
        new = self._new
        if name in self.changed:
            raise error(Code.SYNTAX, f"this step assigns `{name}` twice", new.span)
        identity = self._frame.identity
        result: Expression = new.use(name)
        for indices, value in parts:
            path = (identity, *indices) if is_indexed and identity is not None else indices
            result = tree.Except(result, path, value, new.span) if path else value
        self.conjuncts.append(new.use("=", new.use("'", new.use(name)), result))
        self.changed |= {name}

    def _set_own(self, name: str, value: Expression) -> None:
        """Set the process's part of a variable to a value that needs no more translation."""
        self._set(name, [((), value)], is_indexed=True)

    def _go_to(self, label: str) -> None:
        if PC in self._frame.variables:
            self._set_own(PC, self._new.string(label))

    def _stack(self) -> Expression:
        return self._new.at(self._new.use(STACK), self._frame.identity)

    def _saved(self, name: str) -> Expression:
        new = self._new
        return new.at(new.use("Head", self._stack()), new.string(name))

    def _push(
        self, call: Statement, resume: Expression, below: Expression
    ) -> tuple[str, Expression]:
        new = self._new
        callee = self._frame.procedures[call.name]
        fields = [("procedure", new.string(callee.name)), (PC, resume)]
        names = (variable.head.name for variable in (*callee.variables, *callee.parameters))
        fields += [(name, self._read(new.use(name))) for name in names]
        record = tree.Record(tuple(fields), False, new.span)
        return STACK, new.use(r"\o", new.construct("tuple", record), below)

    def _enter(self, call: Statement, changes: list[tuple[str, Expression]]) -> None:
        """Begin a procedure, together with some other changes."""
        callee = self._frame.procedures[call.name]
        names = (parameter.head.name for parameter in callee.parameters)
        arguments = list(zip(names, map(self._read, call.expressions), strict=True))
        for name, value in (*arguments, *changes):
            self._set_own(name, value)
        for variable in callee.variables:
            self._set_own(variable.head.name, self._read(initial_value(variable)))
        self._go_to(first_label(callee))

    def _tail_call(self, call: Statement) -> None:
        if call.name == self._routine.name:
            self._enter(call, [])
            return
        # The caller's parameters keep their values, as they do with TLA+'s own translator.
        names = [variable.head.name for variable in self._routine.variables]
        frame = self._push(call, self._saved(PC), self._new.use("Tail", self._stack()))
        self._enter(call, [*((name, self._saved(name)) for name in names), frame])

    def _return(self) -> None:
        self._set_own(PC, self._saved(PC))
        for variable in (*self._routine.variables, *self._routine.parameters):
            self._set_own(variable.head.name, self._saved(variable.head.name))
        self._set_own(STACK, self._new.use("Tail", self._stack()))
