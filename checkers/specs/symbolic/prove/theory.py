"""A spec without its sizes as a transition system in first-order logic."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from quorate.language.ir.nodes import Action, Expr, Parameter, SourceSpan, Variable

from .. import bits
from ..bits import Bit
from .compare import LogicValueComparer
from .expressions import LogicExpressionEncoder, LogicScope
from .generalizing import SizeGenericSpec, declared, extents
from .logic import FirstOrderSignature
from .statements import AbstractedStatement, LogicActionEffect, LogicStatementEncoder
from .values import Meaning, NotFirstOrder


@dataclass(frozen=True, eq=False)
class LogicState:
    """A symbolic state. `fits` says that each variable has a value of its type."""

    variables: Mapping[str, Meaning]
    fits: tuple[Bit, ...] = ()


@dataclass(frozen=True, eq=False)
class LogicTransition:
    """An action out of a world, or the start: where `enabled`, it leads to `after`."""

    name: str
    action: Action | None
    parameters: Mapping[str, Meaning]
    enabled: Bit
    after: LogicState
    left_out: tuple[AbstractedStatement, ...]
    failures: tuple[tuple[SourceSpan | None, Bit], ...]  # when each assertion fails
    raises: Bit  # true at least where it raises another exception
    returns: Bit  # true at least where it does not


class LogicTransitionSystem:
    """The logic of one spec."""

    def __init__(self, lifted: SizeGenericSpec) -> None:
        self.lifted = lifted
        self.logic = FirstOrderSignature()
        self.meanings = LogicValueComparer(self.logic, extents(lifted.ir), lifted.least)
        for kind in declared(lifted.ir):  # it has values in every size, so its first one is there
            least = lifted.least.get(kind.parameter, kind.low - kind.above)
            self.logic.certain(kind.parameter, max(kind.low, least + kind.above))

    def world(self) -> LogicState:
        """A state of which nothing is known."""
        made = {v.name: self._any(v, "", v.span) for v in self.lifted.ir.variables}
        variables = {name: value for name, (value, _) in made.items()}
        return LogicState(variables, tuple(fits for _, fits in made.values()))

    def _any(
        self, declared: Variable | Parameter, prefix: str, span: SourceSpan | None
    ) -> tuple[Meaning, Bit]:
        """Any value of a variable or parameter, and that it is one; raises `NotFirstOrder`."""
        try:
            value = self.meanings.unknown(declared.type, f"{prefix}{declared.name}")
            return value, self.meanings.fits(value, declared.type)
        except NotFirstOrder as outside:
            raise NotFirstOrder(f"{outside} (in {declared.name})", outside.span or span) from None

    def start(self) -> LogicTransition:
        """The initial states; raises `NotFirstOrder`."""
        statements = LogicStatementEncoder(self.meanings, "the start", self.lifted.ir.variables)
        made = LogicActionEffect(LogicScope({}))
        for v in self.lifted.ir.variables:
            made.frame = made.frame.storing(v.name, statements.initial(v.initial, v.type, made))
        statements.run(self.lifted.ir.start, made)
        return self._move("the initial states", None, {}, made, [])

    def moves(self, before: LogicState) -> Iterator[LogicTransition]:
        """Every action out of a world; raises `NotFirstOrder`."""
        for action in self.lifted.ir.actions:
            yield self.move(action, before)

    def move(self, action: Action, before: LogicState) -> LogicTransition:
        """An action out of a world; raises `NotFirstOrder`."""
        made = {p.name: self._any(p, f"{action.name}.", action.span) for p in action.parameters}
        parameters = {name: value for name, (value, _) in made.items()}
        fits = [fits for _, fits in made.values()]
        body = LogicActionEffect(LogicScope(before.variables, None, parameters))
        statements = LogicStatementEncoder(self.meanings, action.name, self.lifted.ir.variables)
        statements.run(action.body, body)
        return self._move(action.name, action, parameters, body, fits)

    def _move(
        self,
        name: str,
        action: Action | None,
        parameters: Mapping[str, Meaning],
        body: LogicActionEffect,
        fits: list[Bit],
    ) -> LogicTransition:
        enabled = bits.every((*fits, *body.enabled))
        after = LogicState(body.frame.variables)
        failures = tuple((span, bits.every((*fits, bad))) for span, bad in body.failures)
        left_out = tuple(body.left_out)
        returns = bits.every(body.returns)
        raises = bits.every((*fits, bits.some(body.raises)))
        return LogicTransition(
            name, action, parameters, enabled, after, left_out, failures, raises, returns
        )

    def holds(self, predicate: Expr, world: LogicState) -> Bit:
        """A predicate of a state; raises `NotFirstOrder`."""
        with self.logic.formula():
            return LogicExpressionEncoder(self.meanings).bit(predicate, LogicScope(world.variables))
