"""Translates IR statements to TLA+: a step's preconditions and the next value of each variable.

A body is followed from its first statement to its last with the values that variables have by then,
as terms over the state before the step. Choices nest what comes after them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import assert_never

from quorate.support.errors import UsageError

from ..ir.nodes import (
    Apply,
    Assign,
    Bind,
    Change,
    Choose,
    Const,
    Do,
    Expr,
    For,
    If,
    Key,
    Local,
    Mutate,
    Op,
    Path,
    Require,
    Stmt,
)
from ..ir.types import BagType, BoolType, SeqType, SetType
from ..ir.walk import children, find, has_choice, locals_read, state_written, statements_of
from .expressions import TlaExpressionWriter, one_copy, with_copy
from .loops import TlaLoopAccumulator, TlaLoopDomain
from .scope import TlaScope
from .terms import (
    FALSE,
    TRUE,
    IfThenElse,
    InfixOp,
    PrefixOp,
    Quantifier,
    SetOrTuple,
    Term,
    TlaAssignment,
    TlaCall,
    TlaJunction,
    TlaName,
    applied,
    chosen,
    conjunction,
    either,
    names,
    negation,
    updated,
)
from .vocabulary import TlaNotation

MOST_BRANCHES = 2_000
"""Branches around choices, at most. Each repeats the rest of its step."""


class TlaBodyWriter(TlaExpressionWriter):
    """Translates bodies; `mark` is what a variable's name has where it is given its value."""

    def __init__(self, words: TlaNotation, mark: str = "'") -> None:
        super().__init__(words)
        self.mark = mark
        self._branches = 0

    def done(self, expr: Do, scope: TlaScope) -> Term:
        """The value of an inlined helper."""
        inner = scope.branch()
        checks = self.run(expr.body, inner)
        value = self.value(expr.result, inner)
        if checks == TRUE:
            return value
        return checks if value == TRUE else IfThenElse(checks, value, FALSE)

    def _checks(self, stmt: Stmt, scope: TlaScope) -> Iterator[Term]:
        """Conditions that force the assertions of a statement, since TLC evaluates lazily."""
        for part in children(stmt):
            if isinstance(part, Stmt) or all(one.op is not Op.CHECK for one in find(part, Apply)):
                continue
            if isinstance(part, Expr):
                value = self.value(part, scope)
                yield value if getattr(part, "op", None) is Op.CHECK else InfixOp("=", value, value)
            else:
                yield from self._checks(part, scope)

    # --- With choices: the whole predicate ---

    def predicate(self, body: tuple[Stmt, ...], scope: TlaScope, owed: Iterable[str]) -> Term:
        """The statements, and then the values of the variables that are owed."""
        parts: list[Term] = []
        for position, stmt in enumerate(body):
            rest = body[position + 1 :]
            match stmt:
                case Choose(binder):
                    bound, inner = self.bind(binder, scope, places=True, admitted=True)
                    chosen = inner.closed(self.predicate(rest, inner, owed))
                    return conjunction(*parts, Quantifier("\\E", bound, chosen))
                case If(condition, then, orelse) if (
                    has_choice((stmt,)) and (known := _flag(condition, scope)) is not None
                ):
                    if arm := then if known else orelse:
                        return conjunction(*parts, self.predicate((*arm, *rest), scope, owed))
                case If(condition, then, orelse) if has_choice((stmt,)) or self._apart(stmt, rest):
                    self._branches += 1
                    if self._branches > MOST_BRANCHES:
                        line = "" if stmt.span is None else f"line {stmt.span.line}: "
                        advice = "lower `while_limit`, or take one round in each step"
                        raise UsageError(f"{line}too many choices in a row for TLA+; {advice}")
                    changing = set(owed) & state_written((stmt, *rest))
                    if has_choice((stmt,)) and not changing:
                        changing = set(owed)  # a choice that gives no variable a value is no step
                    arms = (self._arm((*arm, *rest), scope, changing) for arm in (then, orelse))
                    parts.append(either(self.value(condition, scope), *arms))
                    return conjunction(*parts, *self.values(set(owed) - changing, scope))
                case For() if has_choice((stmt,)):
                    following = self.predicate((*_rounds(stmt), *rest), scope, owed)
                    return conjunction(*parts, following)
                case _:
                    parts.append(self.run((stmt,), scope))
        return conjunction(*parts, *self.values(owed, scope))

    def _arm(self, body: tuple[Stmt, ...], scope: TlaScope, owed: Iterable[str]) -> Term:
        inner = scope.inner()
        return inner.closed(self.predicate(body, inner, owed))

    def _apart(self, stmt: If, rest: tuple[Stmt, ...]) -> bool:
        """True if the arms of a final branch read better as separate steps."""
        guarded = any(isinstance(inner, Require) for inner in statements_of((stmt,)))
        return not rest and (guarded or len(state_written((stmt,))) > 1)

    def values(self, owed: Iterable[str], scope: TlaScope) -> list[Term]:
        """The next values of the variables, unchanged ones last."""
        changed: list[Term] = []
        same: list[str] = []
        for variable, name in self.words.variables.items():
            if variable not in owed:
                continue
            value = scope.variables[variable]
            if self.mark and value == TlaName(name):
                same.append(name)
            else:
                changed.append(TlaAssignment(f"{name}{self.mark}", value))
        if len(same) > 1:
            changed.append(PrefixOp("UNCHANGED", SetOrTuple("<<", tuple(map(TlaName, same)), ">>")))
        return changed + [PrefixOp("UNCHANGED", TlaName(name)) for name in same if len(same) == 1]

    # --- Without choices ---

    def run(self, body: Iterable[Stmt], scope: TlaScope) -> Term:
        """Follow the statements; answers what they require."""
        required: list[Term] = []
        for stmt in body:
            required += self._checks(stmt, scope)
            match stmt:
                case Require(condition):
                    required.append(self.value(condition, scope))
                case Bind(name, _, value):
                    scope.locals[name] = scope.held(name, self.value(value, scope))
                case Assign(place, value):
                    self._store(place, self.value(value, scope), scope)
                case Mutate():
                    self._store(stmt.place, self._changed(stmt, scope), scope)
                case If():
                    required.append(self._either(stmt, scope))
                case For():
                    required.append(self._loop(stmt, scope))
                case Choose():
                    raise _refused(stmt)
                case _:
                    assert_never(stmt)
        return conjunction(*required)

    def _path(self, place: Path, scope: TlaScope) -> tuple[tuple[Term, ...], Term]:
        """The steps to a place, and what is there."""
        path: list[Term] = []
        current = scope.variables[place.var]
        for step in place.steps:
            if isinstance(step, Key):
                where = self.value(step.key, scope)
            else:
                where = self.place(current, self.value(step.index, scope), step.index.type)
            path.append(where)
            current = applied(current, where)
        return tuple(path), current

    def _store(self, place: Path, value: Term, scope: TlaScope) -> None:
        path, _ = self._path(place, scope)
        new = updated(scope.variables[place.var], path, value)
        scope.variables[place.var] = scope.held(place.var, new)

    def _changed(self, stmt: Mutate, scope: TlaScope) -> Term:
        _, old = self._path(stmt.place, scope)
        args = [self.value(arg, scope) for arg in stmt.args]
        match stmt.change, stmt.place.type:
            case Change.CLEAR, SetType():
                return SetOrTuple("{", (), "}")
            case Change.CLEAR, SeqType():
                return SetOrTuple("<<", (), ">>")
            case Change.CLEAR, _:
                return TlaName("EmptyBag")
            case Change.ADD, BagType():
                return with_copy(old, args[0])
            case ((Change.REMOVE | Change.DISCARD), BagType()):
                return InfixOp("(-)", old, one_copy(args[0]))
            case Change.ADD, _:
                return InfixOp("\\cup", old, SetOrTuple("{", (args[0],), "}"))
            case Change.UNITE, _:
                return InfixOp("\\cup", old, args[0])
            case ((Change.REMOVE | Change.DISCARD), _):
                return InfixOp("\\", old, SetOrTuple("{", (args[0],), "}"))
            case Change.APPEND, _:
                return TlaCall("Append", (old, args[0]))
            case Change.POP_FIRST, _:
                return TlaCall("Tail", (old,))
            case Change.POP_LAST, _:
                last = InfixOp("-", TlaCall("Len", (old,)), TlaName("1"))
                return TlaCall("SubSeq", (old, TlaName("1"), last))
        raise AssertionError(f"not a change: {stmt.change}")

    def _either(self, stmt: If, scope: TlaScope) -> Term:
        condition = scope.held("condition", self.value(stmt.condition, scope))
        first = scope.branch()
        second = scope.branch()
        required = self.run(stmt.then, first), self.run(stmt.orelse, second)
        if _never(required[0]):
            scope.become(second)
            return conjunction(negation(condition), required[1])
        if _never(required[1]):
            scope.become(first)
            return conjunction(condition, required[0])
        for ours, one, other in (
            (scope.variables, first.variables, second.variables),
            (scope.locals, first.locals, second.locals),
        ):
            for name in (name for name in one if name in other):  # in an order that stays
                if one[name] != other[name]:
                    truth = ours is scope.variables and self.words.types[name] == BoolType()
                    merged = either if truth else chosen
                    ours[name] = scope.held(name, merged(condition, one[name], other[name]))
        return either(condition, *required)

    def _loop(self, loop: For, scope: TlaScope) -> Term:
        """The rounds of a loop; answers what they require."""
        binder = replace(loop.binder, condition=None)
        body = _round(loop)
        bound, inner = self.bind(binder, scope)
        places = []
        rebound = {stmt.name for stmt in statements_of(body) if isinstance(stmt, Bind)}
        for ours, theirs, changing in (
            (scope.variables, inner.variables, state_written(body)),
            (scope.locals, inner.locals, rebound & scope.locals.keys()),
        ):
            for name in sorted(changing):
                theirs[name] = old = TlaName(self.words.names.bound(name))
                places.append((ours, theirs, name, old))
        required = self.run(body, inner)
        kinds = self.words.types
        changed = [
            TlaLoopAccumulator(
                old, ours[name], theirs[name], kinds[name] if ours is scope.variables else None
            )
            for ours, theirs, name, old in places
        ]
        whole = inner.closed(required)
        if names(whole) & {one.old for one in changed}:
            enabled = TlaName(self.words.names.bound("enabled"))
            still = inner.held("still", conjunction(enabled, required))
            changed = [replace(one, new=chosen(still, one.new, one.old)) for one in changed]
            changed.append(TlaLoopAccumulator(enabled, TRUE, still))
            whole = enabled
        elif whole != TRUE:
            whole = Quantifier("\\A", bound, whole)
        limits = (one for one in find(body, Apply) if one.op is Op.CHECK and one.name == "limit")
        of_while = binder.name in locals_read(tuple(limits))
        rounds = TlaLoopDomain(self.words, bound, binder.source.type, binder.type, inner, of_while)
        after = rounds.results(changed, scope)
        for ours, _, name, old in places:
            ours[name] = scope.held(name, after[old])
        return after.get(whole, whole) if isinstance(whole, TlaName) else whole


def _flag(test: Expr, scope: TlaScope) -> bool | None:
    """The value of a test of local flags, if it is the same in every state."""
    match test:
        case Local(_, name) if scope.locals[name] in (TRUE, FALSE):
            return scope.locals[name] == TRUE
        case Apply(_, Op.NOT, (inner,)) if (known := _flag(inner, scope)) is not None:
            return not known
        case Apply(_, Op.AND, args):
            return next((one for arg in args if (one := _flag(arg, scope)) is not True), True)
    return None


def _never(required: Term) -> bool:
    """True if an arm's precondition is FALSE in every state."""
    match required:
        case TlaJunction("/\\", items):
            return FALSE in items
    return required == FALSE


def _round(loop: For) -> tuple[Stmt, ...]:
    """The body of a loop, with the condition under which it is run."""
    condition = loop.binder.condition
    return loop.body if condition is None else (If(condition, loop.body),)


def _rounds(loop: For) -> tuple[Stmt, ...]:
    """A loop that chooses, round by round: the choices of one are nested in those of another.

    Raises UsageError unless it runs over numbers that are known beforehand.
    """
    match loop.binder.source:
        case Apply(_, Op.RANGE, (Const(_, int(first)), Const(_, int(last)))):
            kind = loop.binder.type
            made = (
                (Bind(loop.binder.name, kind, Const(kind, number)), *_round(loop))
                for number in range(first, last)
            )
            return tuple(stmt for body in made for stmt in body)
    raise _refused(loop)


def _refused(stmt: Stmt) -> UsageError:
    line = "" if stmt.span is None else f"line {stmt.span.line}: "
    return UsageError(
        f"{line}`choose` in a loop can be written in TLA+ only where the loop runs over a range of "
        "numbers that the parameters fix"
    )
