"""Translates actions. As in TLC, `x' = e` assigns if `x'` has no value yet, and else tests.

It is always known which variables have a value, and nothing is stored before all guards have
passed. So what follows a branch is written once for each set of variables that its arms assign.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from functools import partial
from itertools import product
from typing import TypeVar

from ...base.attributes import replaced
from ...ir import nodes
from ...ir.nodes import Expr
from ..core import terms
from ..core.terms import Binder, Term
from ..core.uses import Level
from ..core.warnings import changed_variable
from .building import loops
from .building.builder import YES, NotTranslatable, Undefined
from .building.context import Context
from .building.symbolic import Known, Symbolic
from .constants import Constants
from .expressions import ExpressionTranslator
from .inlining import Environment, Thunk, components, expanded, is_recursion, level_of, resolved
from .joining import Assignments, Join, NewValue
from .operations import sets, spaces
from .operations.equality import equal

T = TypeVar("T")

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
class _Inner:
    r"""The frame of an `ENABLED`, or of `A` in `A \cdot B`. It begins in a state of `outer`."""

    outer: Hashable
    is_primed: bool


@dataclass(eq=False)
class _Second:
    r"""The frame of `B` in `A \cdot B`. It begins where the `first` ends."""

    first: _Inner


def _assigning(frame: Hashable) -> Hashable:
    """The frame that has the new values of a frame."""
    return _assigning(frame.first.outer) if isinstance(frame, _Second) else frame


class _Unassigned(NotTranslatable):
    """A variable is read before it has a value."""

    def __init__(self, name: str) -> None:
        super().__init__(f"`{name}` is read here before it has its new value")
        self.name = name


class StepTranslator(ExpressionTranslator):
    """Translates one action or claim."""

    def __init__(
        self,
        code: Context,
        constants: Constants,
        read: Reader,
        frame: Frame,
        guesses: Sequence[int],
        *,
        joins: bool,
    ) -> None:
        """Unless it `joins`, what follows a branch is written once for each arm."""
        super().__init__(code, constants, guesses)
        self.frame = frame
        self.has_joined = False
        self.open_variable = ""
        """The name of a variable that some way through the action gives no value."""
        self._read = read
        self._joins = joins
        self._join: Join | None = None

    def assigned(self, index: int) -> NewValue | None:
        """The new value of a variable, if it has one."""
        value: NewValue | None = self.code.fact((_assigning(self.frame), index))
        return value

    def _assign(self, index: int, value: NewValue) -> None:
        frame = _assigning(self.frame)
        if frame is not self.frame and isinstance(value, terms.Variable):
            value = self.variable(value)
        self.code.block.facts[frame, index] = value
        if self._join is not None and isinstance(frame, Frame):
            self.has_joined |= self.code.block is not self._join.carrier.outer
            self._join.note(index, value)

    def variable(self, term: terms.Variable) -> Symbolic:
        """See `ExpressionTranslator`."""
        return self._variable(term, self.frame, self.is_primed)

    def _variable(self, term: terms.Variable, frame: Hashable, is_primed: bool) -> Symbolic:
        if isinstance(frame, _Second):
            return self._variable(term, frame.first.outer if is_primed else frame.first, True)
        if isinstance(frame, _Inner) and not is_primed:
            return self._variable(term, frame.outer, frame.is_primed)
        if frame is Frame.CLAIM or (frame is Frame.ACTION and not is_primed):
            return self._read(term.index, is_primed)
        value = self.code.fact((frame, term.index))
        if value is None:
            raise _Unassigned(term.name)
        return value if isinstance(value, Symbolic) else self._variable(term, frame, False)

    def enabled(self, term: Term, environment: Environment) -> Expr:
        """See `ExpressionTranslator`."""

        def write() -> Expr:
            self.step(term, environment, lambda: None)
            return YES

        frame = _Inner(self.frame, self.is_primed)
        with self.priming(False):
            return self._in_frame(frame, partial(loops.exists, self.code, write))

    def _in_frame(self, frame: Hashable, write: Callable[[], T]) -> T:
        with replaced(self, "frame", frame):
            return write()

    def step(self, term: Term, environment: Environment, rest: Rest) -> None:
        """Write every way to make a term true, each followed by the rest."""
        self.code.count_node()
        match term:
            case terms.Builtin("/\\", parts):
                self._in_turn([Thunk(part, environment) for part in parts], rest)
            case _ if self._is_guard(term, environment):
                self._guard(term, environment, rest)
            case terms.Builtin():
                self._operator_step(term, environment, rest)
            case terms.Binding(Binder.EXISTS, bounds, body):
                self.step(body, self.choices(bounds, environment)(), rest)
            case terms.Binding(Binder.FORALL):
                self._for_all(term, environment, rest)
            case terms.Case():
                self.case(term, environment, partial(self.step, rest=rest), self.code.fork)
            case _ if (inner := expanded(term, environment)) and not is_recursion(term):
                self.step(inner.term, inner.environment, rest)
            case _ if is_recursion(term):
                self.inlined(term, environment, partial(self.step, rest=rest))
            case _:
                self._guard(term, environment, rest)

    def _is_guard(self, term: Term, environment: Environment) -> bool:
        """True if a term assigns nothing, and has no effect that each of its cases must meet."""
        level = level_of(self.constants.uses, Thunk(term, environment))
        return not self.constants.has_effect(term) and level <= self.settled_level()

    def settled_level(self) -> Level:
        """See `ExpressionTranslator`."""
        return Level.CONSTANT if self.frame is Frame.START else Level.STATE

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
                self.code.fork(self.truth(condition, environment), partial(step, action), rest)
            case "UNCHANGED", (subscript,):
                self._keep(subscript, environment)
                rest()
            case r"\cdot", (first, second):
                self._composed(first, second, environment, rest)
            case "[]_", (action, subscript):
                stutter = terms.Builtin("UNCHANGED", (subscript,), term.span)
                self._either([partial(step, action), partial(step, stutter)])
            case "<<>>_", (action, subscript):
                stutter = terms.Builtin("UNCHANGED", (subscript,), term.span)
                moves = terms.Builtin("~", (stutter,), term.span)
                self.step(action, environment, partial(self._moves, moves, environment, rest))
            case "=" | r"\in" | r"\subseteq" as name, (left, right) if target := self._target(
                left, environment
            ):
                value = self.value(right, environment)
                if name == r"\subseteq":
                    value = spaces.powerset(code, value)
                self._assign(target.index, value if name == "=" else sets.drawn(code, value))
                rest()
            case _:
                self._guard(term, environment, rest)

    def _moves(self, test: Term, environment: Environment, rest: Rest) -> None:
        """The second half of `<<A>>_v`. It traps on a way through `A` that leaves a part open."""
        try:
            self.code.require(self.truth(test, environment))
        except _Unassigned as unassigned:
            if self.frame is not Frame.ACTION:
                raise
            self.open_variable = unassigned.name
            raise Undefined from None
        rest()

    def _composed(self, first: Term, second: Term, environment: Environment, rest: Rest) -> None:
        outer = self.frame
        middle = _Inner(outer, is_primed=False)
        later = partial(self.step, second, environment, partial(self._in_frame, outer, rest))
        then = partial(self._in_frame, _Second(middle), later)
        self._in_frame(middle, partial(self.step, first, environment, then))

    def _target(self, term: Term, environment: Environment) -> terms.Variable | None:
        """The variable that a term can assign, or else None."""
        target = resolved(term, environment)
        if self.frame is not Frame.START:
            if not (isinstance(target.term, terms.Builtin) and target.term.name == "'"):
                return None
            target = resolved(target.term.arguments[0], target.environment)
        if isinstance(target.term, terms.Variable) and not self.assigned(target.term.index):
            return target.term
        return None

    def _keep(self, term: Term, environment: Environment) -> None:
        is_open = not all(self.assigned(variable.index) for variable in self.constants.variables)
        for part in components(term, environment):
            if isinstance(part.term, terms.Variable) and not self.assigned(part.term.index):
                self._assign(part.term.index, part.term)
                continue
            is_same = self.is_unchanged(part.term, part.environment)
            if is_open and isinstance(part.term, terms.Variable):
                self.code.warn_unless(is_same, changed_variable(part.term, term))
            self.code.require(is_same)

    def _either(self, ways: Sequence[Rest]) -> None:
        code = self.code
        chosen = sets.drawn(code, code.known(frozenset(range(len(ways)))))

        def from_way(index: int) -> None:
            is_chosen = YES if index == len(ways) - 1 else equal(code, chosen, code.known(index))
            code.fork(is_chosen, ways[index], partial(from_way, index + 1))

        from_way(0)

    def _in_turn(self, conjuncts: Sequence[Thunk], rest: Rest) -> None:
        if not conjuncts:
            rest()
            return
        first, *later = conjuncts
        write = partial(self.step, first.term, first.environment)
        after = partial(self._in_turn, later, rest)
        # The code of an ENABLED becomes an expression, whose branches cannot set outer locals.
        if self._joins and isinstance(self.frame, Frame) and self._is_worth_joining(later):
            self._joined(write, after)
        else:
            write(after)

    def _is_worth_joining(self, later: Sequence[Thunk]) -> bool:
        """True if each branch would repeat more than the copying of unchanged variables."""
        heads = (resolved(part.term, part.environment).term for part in later)
        return not all(isinstance(h, terms.Builtin) and h.name == "UNCHANGED" for h in heads)

    def _joined(self, write: Callable[[Rest], None], rest: Rest) -> None:
        """Write a conjunct, and then the rest once for all its ways that assign the same."""
        code = self.code
        around = self._join
        join = self._join = around or Join(code)
        groups: dict[frozenset[int], Assignments] = {}
        selector: nodes.Local | None = None

        def end() -> None:
            nonlocal selector
            own = join.assignments()
            group = groups.setdefault(frozenset(own), own)
            group |= {index: group[index] | own[index] for index in own}
            if number := list(groups).index(frozenset(own)):
                selector = selector or join.selector()
                join.select(selector, number)

        def from_group(number: int) -> None:
            def go_on() -> None:
                read = partial(self._variable, frame=self.frame, is_primed=False)
                for index, numbers in list(groups.values())[number].items():
                    if not self.assigned(index):
                        code.block.facts[self.frame, index] = join.joined(index, numbers, read)
                rest()

            if selector is None or number == len(groups) - 1:
                go_on()
            else:
                later = partial(from_group, number + 1)
                code.fork(join.is_selected(selector, number), go_on, later)

        try:
            write(end)
        finally:
            self._join = around
            if around is None:
                join.carrier.declare()
        if groups:
            from_group(0)

    def _for_all(self, term: terms.Binding, environment: Environment, rest: Rest) -> None:
        r"""A test if it can be one, and otherwise a conjunction."""
        code = self.code
        if self._has_effect_in_alternative(term.body):
            refusal = NotTranslatable(
                r"this `\A` over a varying set has an effect in an alternative"
            )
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
        self._in_turn([Thunk(term.body, scope) for scope in scopes], rest)

    def _has_effect_in_alternative(self, term: Term) -> bool:
        """True if a test could miss an effect, since it stops at the first true alternative."""
        for part in terms.reached([term], skips=lambda part: not self.constants.has_effect(part)):
            match part:
                case terms.Builtin("\\/", (_, _, *_)) | terms.Binding(Binder.EXISTS):
                    return True
        return False
