"""Instruments a spec so that each step records itself in extra variables, the notes.

A step records its parameters, its choices and the arms of `if` and `match` it takes. This gets
labels and branch coverage cheaply from compiled code, which returns only states. `stepper.py`
clears the notes before a state is used.
"""

from __future__ import annotations

import dataclasses
import itertools
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from quorate.language.ir import nodes
from quorate.language.ir.analysis.definedness import KnownFacts, defined
from quorate.language.ir.analysis.guarded_parameters import leading_guards
from quorate.language.ir.nodes import (
    Action,
    Apply,
    Assign,
    Choose,
    Const,
    Expr,
    For,
    If,
    Local,
    Op,
    SourceSpan,
    SpecIR,
    Stmt,
    Variable,
)
from quorate.language.ir.types import BOOL, IntType, OptionType, Type

_ORDERING = Op.EQ, Op.LT, Op.LE, Op.MIN, Op.MAX


@dataclass(frozen=True)
class BranchArm:
    """The arm taken when the condition at `span` equals `holds`.

    An arm in a helper counts once, however many actions call it.
    """

    span: SourceSpan | None
    holds: bool

    def __str__(self) -> str:
        span = self.span
        place = "a condition" if span is None else f"{Path(span.file).name}:{span.line}"
        return f"{place} {'true' if self.holds else 'false'}"


@dataclass(frozen=True)
class InstrumentedSpec:
    """An instrumented spec. Its variables are the original ones, `given`, then one per branch.

    `given` are the variables for parameters and choices. `parameters` lists, per action, those that
    hold its parameters, in order.
    """

    ir: SpecIR
    given: tuple[str, ...]
    parameters: Mapping[str, tuple[str, ...]]
    branches: tuple[BranchArm, ...]


def noted(ir: SpecIR) -> InstrumentedSpec:
    """Instrument a spec."""
    writer = _SpecInstrumenter()
    actions = tuple(writer.action(action) for action in ir.actions)
    branches = tuple(Variable(name, BOOL, Const(BOOL, False)) for name in writer.branches.values())
    given = tuple(Variable(name, kind, Const(kind, None)) for name, kind in writer.given.items())
    changed = dataclasses.replace(ir, actions=actions, variables=(*ir.variables, *given, *branches))
    return InstrumentedSpec(changed, tuple(writer.given), writer.parameters, tuple(writer.branches))


@dataclass
class _SpecInstrumenter:
    """Adds the note variables. Their names start with `_`, which a spec's own cannot."""

    given: dict[str, OptionType] = field(default_factory=dict)
    parameters: dict[str, tuple[str, ...]] = field(default_factory=dict)
    branches: dict[BranchArm, str] = field(default_factory=dict)
    used: Counter[OptionType] = field(default_factory=Counter)

    def action(self, action: Action) -> Action:
        self.used.clear()
        own = [(self._place(one.type), Local(one.type, one.name)) for one in action.parameters]
        self.parameters[action.name] = tuple(place.var for place, _ in own)
        notes = tuple(_written(place, value) for place, value in own)
        # Keep the leading guards first: the compiler uses them to prune arguments.
        guards = leading_guards(action)
        body = (*action.body[:guards], *notes, *self._body(action.body[guards:]))
        return dataclasses.replace(action, body=body)

    def _place(self, kind: Type) -> nodes.Path:
        """Allocate a variable for a value. Different actions reuse the same variables."""
        held = kind if isinstance(kind, OptionType) else OptionType(kind)
        self.used[held] += 1
        own = [name for name, other in self.given.items() if other == held]
        if len(own) < self.used[held]:
            own.append(f"_given_{len(self.given)}")
            self.given[own[-1]] = held
        return nodes.Path(own[self.used[held] - 1], (), held)

    def _body(self, body: tuple[Stmt, ...]) -> tuple[Stmt, ...]:
        return tuple(one for stmt in body for one in self._statements(stmt))

    def _statements(self, stmt: Stmt) -> Iterator[Stmt]:
        match stmt:
            case If(condition, then, orelse):
                span = condition.span or stmt.span
                then = (self._taken(BranchArm(span, True)), *self._body(then))
                orelse = (self._taken(BranchArm(span, False)), *self._body(orelse))
                yield dataclasses.replace(stmt, then=then, orelse=orelse)
            case For(_, body):
                yield dataclasses.replace(stmt, body=self._body(body))
            case Choose(binder):
                yield stmt
                yield _written(self._place(binder.type), Local(binder.type, binder.name))
            case _:
                yield stmt

    def _taken(self, branch: BranchArm) -> Stmt:
        name = self.branches.setdefault(branch, f"_taken_{len(self.branches)}")
        return Assign(nodes.Path(name, (), BOOL), Const(BOOL, True))


def with_condition_branches(ir: SpecIR) -> SpecIR:
    """Add empty branches, so that notes also tell which operand has decided each condition.

    For a comparison, `min` or `max` of two ints, they tell if the first is less, equal or greater.
    An operand that cannot trap is noted even if an earlier one has decided.
    """
    lines = itertools.count()

    def branch(test: Expr, then: Sequence[Stmt] = (), orelse: Sequence[Stmt] = ()) -> Stmt:
        own = SourceSpan("", next(lines), 0, 0, 0)  # Arms with one span would share their note.
        return If(dataclasses.replace(test, span=own), tuple(then), tuple(orelse))

    def branches(value: Expr) -> list[Stmt]:
        match value:
            case Apply(_, Op.AND | Op.OR as op, (first, *rest)):
                others = Apply(BOOL, op, tuple(rest))
                later = branches(others)
                if defined(others, KnownFacts()):
                    return [*branches(first), branch(first), *later]
                arms = (later, ()) if op is Op.AND else ((), later)
                return [*branches(first), branch(first, *arms)]
            case Apply(_, Op.IF, (test, then, orelse)):
                return [*branches(test), branch(test, branches(then), branches(orelse))]
            case Apply(_, op, (left, right)) if op in _ORDERING and isinstance(left.type, IntType):
                less, at_most = (Apply(BOOL, one, (left, right)) for one in (Op.LT, Op.LE))
                return [*branches(left), *branches(right), branch(less, (), [branch(at_most)])]
            case Apply(_, _, arguments):
                return [one for argument in arguments for one in branches(argument)]
        return []

    def body(statements: Sequence[Stmt]) -> Iterator[Stmt]:
        for one in statements:
            match one:
                case If(test, then, orelse):
                    yield from branches(test)
                    one = dataclasses.replace(one, then=(*body(then),), orelse=(*body(orelse),))
                case For():
                    one = dataclasses.replace(one, body=tuple(body(one.body)))
                case Assign() | nodes.Bind():
                    yield from branches(one.value)
            yield one

    def action(one: Action) -> Action:
        guards = leading_guards(one)
        return dataclasses.replace(one, body=(*one.body[:guards], *body(one.body[guards:])))

    return dataclasses.replace(ir, actions=tuple(map(action, ir.actions)))


def _written(place: nodes.Path, value: Expr) -> Stmt:
    if value.type != place.type:
        value = Apply(place.type, Op.COERCE, (value,), label=place.var)
    return Assign(place, value)
