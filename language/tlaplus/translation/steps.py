"""Translates actions. As in TLC, `x' = e` assigns if `x'` has no value yet, and else tests.

What follows a disjunction is written once for each disjunct. So it is always known which variables
have a value, and nothing is stored before all guards have passed.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from functools import partial
from itertools import product

from ...ir import nodes
from ...ir.nodes import Expr
from ..core import terms
from ..core.terms import Binder, Term
from ..core.uses import Level
from .building import loops
from .building.builder import NO, YES, NotTranslatable
from .building.context import Context
from .building.symbolic import Known, Symbolic
from .constants import Constants
from .expressions import ExpressionTranslator
from .inlining import Environment, Thunk, components, expanded, level_of, resolved
from .operations import sets, spaces
from .operations.equality import equal

Rest = Callable[[], None]
"""Writes the rest of a step."""
Reader = Callable[[int, bool], Symbolic]
"""Gives the variable at an index, in the first state of a step or in the second."""


class Frame(Enum):
    """The sources of the variables."""

    START = auto()  # they are assigned
    ACTION = auto()  # the primed ones are assigned
    CLAIM = auto()  # all are read


@dataclass(eq=False)
class _Enabled:
    """The frame of an `ENABLED`. Its step begins in a state of the `outer` frame."""

    outer: Hashable
    is_primed: bool


class _Unassigned(NotTranslatable):
    """A variable is read before it has a value."""


class StepTranslator(ExpressionTranslator):
    """Translates one action or claim."""

    def __init__(
        self, code: Context, constants: Constants, read: Reader, frame: Frame, deepest_guess: int
    ) -> None:
        super().__init__(code, constants, deepest_guess)
        self.frame = frame
        self._read = read

    def assigned(self, index: int) -> Symbolic | terms.Variable | None:
        """The new value of a variable, or the variable if it is unchanged."""
        value: Symbolic | terms.Variable | None = self.code.fact((self.frame, index))
        return value

    def variable(self, term: terms.Variable) -> Symbolic:
        """See `ExpressionTranslator`."""
        return self._variable(term, self.frame, self.is_primed)

    def _variable(self, term: terms.Variable, frame: Hashable, is_primed: bool) -> Symbolic:
        if isinstance(frame, _Enabled) and not is_primed:
            return self._variable(term, frame.outer, frame.is_primed)
        if frame is Frame.CLAIM or (frame is Frame.ACTION and not is_primed):
            return self._read(term.index, is_primed)
        value = self.code.fact((frame, term.index))
        if value is None:
            raise _Unassigned(f"`{term.name}` is read here before it has its new value")
        return value if isinstance(value, Symbolic) else self._variable(term, frame, False)

    def enabled(self, term: Term, environment: Environment) -> Expr:
        """See `ExpressionTranslator`."""

        def write() -> Expr:
            self.step(term, environment, lambda: None)
            return YES

        outer = self.frame
        self.frame = _Enabled(outer, self.is_primed)
        try:
            with self.priming(False):
                return loops.exists(self.code, write)
        finally:
            self.frame = outer

    def step(self, term: Term, environment: Environment, rest: Rest) -> None:
        """Write every way to make a term true, each followed by the rest."""
        self.code.count_node()
        match term:
            case terms.Builtin("/\\", parts):
                _in_turn([partial(self.step, part, environment) for part in parts], rest)
            case _ if self._is_guard(term, environment):
                self._guard(term, environment, rest)
            case terms.Builtin():
                self._operator_step(term, environment, rest)
            case terms.Binding(Binder.EXISTS, bounds, body):
                self.step(body, self.choices(bounds, environment)(), rest)
            case terms.Binding(Binder.FORALL):
                self._for_all(term, environment, rest)
            case terms.Case():
                self.case(term, environment, partial(self.step, rest=rest), self._fork)
            case _ if expanded(term, environment):
                self.inlined(term, environment, partial(self.step, rest=rest))
            case _:
                self._guard(term, environment, rest)

    def _is_guard(self, term: Term, environment: Environment) -> bool:
        """True if a term assigns nothing, and has no assertion that each of its cases must meet."""
        uses = self.constants.uses
        assigning = Level.STATE if self.frame is Frame.START else Level.ACTION
        return (
            not uses.of(term).has_assertion and level_of(uses, Thunk(term, environment)) < assigning
        )

    def _guard(self, term: Term, environment: Environment, rest: Rest) -> None:
        self.code.require(self.truth(term, environment))
        rest()

    def _operator_step(self, term: terms.Builtin, environment: Environment, rest: Rest) -> None:
        code = self.code
        step = partial(self.step, environment=environment, rest=rest)
        match term.name, term.arguments:
            case "\\/", parts:
                self._either([partial(step, part) for part in parts])
            case "=>", (condition, action):
                self._fork(self.truth(condition, environment), partial(step, action), rest)
            case "UNCHANGED", (subscript,):
                self._keep(subscript, environment)
                rest()
            case "[]_", (action, subscript):
                stutter = terms.Builtin("UNCHANGED", (subscript,), term.span)
                self._either([partial(step, action), partial(step, stutter)])
            case "<<>>_", (action, subscript):
                stutter = terms.Builtin("UNCHANGED", (subscript,), term.span)
                moves = terms.Builtin("~", (stutter,), term.span)
                self.step(action, environment, partial(step, moves))
            case "=" | r"\in" | r"\subseteq" as name, (left, right) if key := self._target(
                left, environment
            ):
                value = self.value(right, environment)
                if name == r"\subseteq":
                    value = spaces.powerset(code, value)
                code.block.facts[key] = value if name == "=" else sets.drawn(code, value)
                rest()
            case _:
                self._guard(term, environment, rest)

    def _target(self, term: Term, environment: Environment) -> Hashable:
        """The key of the variable that a term can assign, or else None."""
        target = resolved(term, environment)
        if self.frame is not Frame.START:
            if not (isinstance(target.term, terms.Builtin) and target.term.name == "'"):
                return None
            target = resolved(target.term.arguments[0], target.environment)
        if isinstance(target.term, terms.Variable) and not self.assigned(target.term.index):
            return self.frame, target.term.index
        return None

    def _keep(self, term: Term, environment: Environment) -> None:
        for part in components(term, environment):
            if isinstance(part.term, terms.Variable) and not self.assigned(part.term.index):
                self.code.block.facts[self.frame, part.term.index] = part.term
            else:
                self.code.require(self.is_unchanged(part.term, part.environment))

    def _fork(self, test: Expr, then: Rest, orelse: Rest) -> None:
        code = self.code
        test = code.decided(test)
        if test is YES:
            then()
        elif test is NO:
            orelse()
        else:
            first, _ = code.nested(then, test)
            second, _ = code.nested(orelse, code.negation(test))
            code.emit(nodes.If(test, tuple(first.statements), tuple(second.statements)))

    def _either(self, ways: Sequence[Rest]) -> None:
        code = self.code
        chosen = sets.drawn(code, code.known(frozenset(range(len(ways)))))

        def from_way(index: int) -> None:
            is_chosen = YES if index == len(ways) - 1 else equal(code, chosen, code.known(index))
            self._fork(is_chosen, ways[index], partial(from_way, index + 1))

        from_way(0)

    def _for_all(self, term: terms.Binding, environment: Environment, rest: Rest) -> None:
        r"""A test if it can be one, and otherwise a conjunction."""
        code = self.code
        if self._asserts_in_alternative(term.body):
            refusal = NotTranslatable(r"this `\A` over a varying set asserts in an alternative")
        else:
            try:
                code.require(code.enclosed(partial(self.truth, term, environment)))
            except _Unassigned as unassigned:
                refusal = unassigned
            else:
                rest()
                return
        domains = [self.listed(bound.domain, environment) for bound in term.bounds]
        columns = [code.order.sorted(s.value) for s in domains if isinstance(s, Known)]
        if len(columns) < len(domains):
            raise refusal
        rows = ([code.known(value) for value in row] for row in product(*columns))
        scopes = [self.bound(term.bounds, environment, row) for row in rows]
        _in_turn([partial(self.step, term.body, scope) for scope in scopes], rest)

    def _asserts_in_alternative(self, term: Term) -> bool:
        """True if a test could miss an assertion, since it stops at the first true alternative."""
        seen: set[Term] = set()
        waiting = [term]
        while waiting:
            part = waiting.pop()
            if part in seen or not self.constants.uses.of(part).has_assertion:
                continue
            seen.add(part)
            match part:
                case terms.Builtin("\\/", (_, _, *_)) | terms.Binding(Binder.EXISTS):
                    return True
                case terms.Call(definition):
                    waiting.append(definition.body)
            waiting += terms.subterms(part)
        return False


def _in_turn(parts: Sequence[Callable[[Rest], None]], rest: Rest) -> None:
    if parts:
        parts[0](lambda: _in_turn(parts[1:], rest))
    else:
        rest()
