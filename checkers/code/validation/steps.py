"""Steps of a spec as Python functions: the semantics of the IR, without the walk over its tree.

The evaluator is the twin that tests compare this with. States hold large collections in shared
form (`persistent.py`), so a step costs what it changes, whatever the state has grown to.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, cached_property

from quorate.language.base.attributes import replaced
from quorate.language.base.kinds import TrapKind
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.evaluation.traps import is_limit
from quorate.language.ir.nodes import (
    Action,
    Apply,
    Assign,
    Binder,
    Change,
    Choose,
    Comprehension,
    Expr,
    Key,
    Mutate,
    Property,
    Require,
    SpecIR,
    Stmt,
    Var,
)
from quorate.language.ir.walk import rewritten, state_read
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Transition, Trap, Trapped
from quorate.language.values.universe import Universe

from .expressions import ExpressionSourceWriter
from .persistent import plain, shared
from .prefixes import PassedPrefixes, sequences_tested

Step = Callable[..., State | None]
"""From a state, the choices, and the parameters; None where a guard is false."""
Predicate = Callable[[State, State | None], bool]
"""From a state and, for a claim about steps, the next one."""


class CompiledActions:
    """The steps of a spec over shared states."""

    def __init__(self, ir: SpecIR, universe: Universe, unwinding: Container[str] = ()) -> None:
        self.ir = ir
        self._unwinding = unwinding  # the actions whose exception may wait in a `finally`
        self.universe = universe
        self.actions = {action.name: action for action in ir.actions}
        self.limit = ""  # why a step that CPython may complete was given up
        self._function = cache(lambda name: translate(self.actions[name], ir, universe))
        self._predicates: dict[str, Predicate] = {}
        self._plain: dict[int, tuple[Value, Value]] = {}

    @cached_property
    def evaluator(self) -> IREvaluator:
        """The IR evaluator for the same spec, over plain states."""
        return IREvaluator(self.ir, self.universe)

    @cached_property
    def unguarded(self) -> CompiledActions:
        """The steps with all guards removed."""
        actions = rewritten(self.ir.actions, Require, lambda _: ())
        return CompiledActions(replace(self.ir, actions=actions), self.universe)

    def initial_states(self) -> tuple[State, ...]:
        """The initial states; without those that trap."""
        states = dict.fromkeys(s for s in self.evaluator.initial_states() if isinstance(s, tuple))
        return tuple(tuple(map(shared, state)) for state in states)

    def plain(self, state: State) -> State:
        """A state as every engine speaks it. What several have in common is converted once."""
        for value in state:
            if id(value) not in self._plain:  # kept with its value, so that the id stays its own
                self._plain[id(value)] = value, plain(value)
        return tuple(self._plain[id(value)][1] for value in state)

    def holds(self, claim: Property, state: State, after: State | None) -> bool:
        """The truth of a claim in a state, or on a step. Raises `Trapped`."""
        if claim.name not in self._predicates:
            writer = _ClaimSourceWriter(self.universe, _places(self.ir))
            self._predicates[claim.name] = writer.function(claim)
        return self._predicates[claim.name](state, after)

    def places_read(self, claim: Property) -> frozenset[int]:
        """The positions of the variables that a claim may read."""
        places = _places(self.ir)
        return frozenset(places[name] for name in state_read(claim.predicate))

    def taken(self, state: State, action: str, binding: Sequence[Value]) -> Iterator[Transition]:
        """The steps of an action with these parameters: one for each way through its choices."""
        declared = self.actions[action]
        named = tuple(zip((one.name for one in declared.parameters), binding, strict=True))
        for choices, target in self.outcomes(state, action, binding):
            yield Transition(Label(action, declared.kind, named, tuple(choices.chosen)), target)

    def outcomes(
        self, state: State, action: str, binding: Sequence[Value]
    ) -> Iterator[tuple[ChoiceSequence, State | Trap]]:
        """The outcomes of an action, each with a record of its choices and stores.

        It runs once for each sequence of choices; ways that a guard ends give nothing.
        """
        function = self._function(action)
        wanted: list[int] | None = []
        while wanted is not None:
            choices = ChoiceSequence(wanted)
            try:
                if (target := function(state, choices, *binding)) is not None:
                    yield choices, target
            except Trapped as trapped:
                self._note(action, trapped.trap)
                yield choices, trapped.trap
            except _EmptyChoiceError:
                pass
            wanted = choices.next()

    def _note(self, action: str, trap: Trap) -> None:
        if is_limit(trap):
            self.limit = trap.message
        elif action in self._unwinding and trap.kind is not TrapKind.BOUND:
            after = "a log is not followed into the `finally` of an uncaught exception"
            self.limit = f"{action} fails ({trap.message}), and {after}"


class ChoiceSequence:
    """The choices of one run of an action: those to repeat, then first options.

    `put` has, by the position of a variable, what was put into it; `stored`: the variables that
    were stored as a whole.
    """

    def __init__(self, wanted: list[int]) -> None:
        self.wanted = wanted
        self.sizes: list[int] = []
        self.chosen: list[Value] = []
        self.put: dict[int, list[Value]] = {}
        self.stored: set[int] = set()

    def add(self, position: int, elements: Iterable[Value]) -> None:
        """Note what is put into a set or a bag."""
        self.put.setdefault(position, []).extend(elements)

    def choose(self, options: list[Value]) -> Value:
        """The next choice; a step without options is not possible."""
        if not options:
            raise _EmptyChoiceError
        if len(self.wanted) == len(self.sizes):
            self.wanted.append(0)
        picked = options[self.wanted[len(self.sizes)]]
        self.sizes.append(len(options))
        self.chosen.append(picked)
        return picked

    def next(self) -> list[int] | None:
        """The script after this one, None after the last."""
        wanted = self.wanted[: len(self.sizes)]
        while wanted and wanted[-1] + 1 == self.sizes[len(wanted) - 1]:
            wanted.pop()
        return [*wanted[:-1], wanted[-1] + 1] if wanted else None


class _EmptyChoiceError(Exception):
    """A choice of nothing: a guard that is false."""


def translate(action: Action, ir: SpecIR, universe: Universe) -> Step:
    """The function of an action."""
    return _ActionSourceWriter(universe, _places(ir)).function(action)


def _places(ir: SpecIR) -> dict[str, int]:
    return {variable.name: n for n, variable in enumerate(ir.variables)}


class _ClaimSourceWriter(ExpressionSourceWriter):
    """The predicate of a claim as Python source."""

    def __init__(self, universe: Universe, places: Mapping[str, int]) -> None:
        super().__init__(universe)
        self._places = places
        self._test: Comprehension | None = None  # the innermost one that is being written

    def variable(self, expr: Var) -> str:
        """Read a variable of the state, or of the next one."""
        return f"{'after' if expr.after else 'state'}[{self._places[expr.name]}]"

    def expr(self, expr: Expr) -> str:
        """Translate an expression."""
        with replaced(self, "_test", expr if isinstance(expr, Comprehension) else self._test):
            return super().expr(expr)

    def iterated(self, binder: Binder, scope: object) -> str:
        """Iterate over a source, without the positions of sequences that have passed before."""
        test = self._test
        if not (test and binder is test.binders[-1] and (sequences := sequences_tested(test))):
            return super().iterated(binder, scope)
        assert isinstance(binder.source, Apply)
        arguments = [self.expr(one) for one in (binder.source.args[1], *sequences)]
        return f"{self.constant(PassedPrefixes())}.positions({', '.join(arguments)})"

    def function(self, claim: Property) -> Predicate:
        """The claim, compiled."""
        result = self.expr(claim.predicate)
        head = ["def holds(state, after):", *(f"    {name} = None" for name in self.locals)]
        source = "\n".join([*head, *self.lines, f"    return {result}"])
        exec(compile(source, f"<{claim.name}>", "exec"), self.constants)
        return self.constants["holds"]  # type: ignore[no-any-return]


class _ActionSourceWriter(ExpressionSourceWriter):
    """The statements of an action as Python source."""

    def __init__(self, universe: Universe, places: Mapping[str, int]) -> None:
        super().__init__(universe)
        self.variables = {name: f"v{number}" for name, number in places.items()}
        self._changed: set[str] = set()

    def function(self, action: Action) -> Step:
        """The action, compiled."""
        parameters = [self.local(one.name) for one in action.parameters]
        self.block(action.body)
        names = list(self.variables.values())
        head = [f"def step({', '.join(['state', 'choices', *parameters])}):"]
        if others := [name for name in self.locals if name not in parameters]:
            head.append(f"    {' = '.join(others)} = None")
        head.append(f"    ({', '.join(names)},) = state")
        result = f"({', '.join(names)},)" if self._changed else "state"
        source = "\n".join([*head, *self.lines, f"    return {result}"])
        exec(compile(source, f"<{action.name}>", "exec"), self.constants)
        return self.constants["step"]  # type: ignore[no-any-return]

    def stmt(self, stmt: Stmt) -> None:
        """A statement of an action."""
        match stmt:
            case Require(condition):
                with self.below(f"if not {self.expr(condition)}:"):
                    self.write("return None")
            case Choose(binder):
                options = self.held("[]")
                elements = self.in_order(binder.source)
                with self.scope(), self.loop(binder, elements, self.fresh()):
                    self.write(f"{options}.append({self.names[binder.name]})")
                self.write(f"{self.local(binder.name)} = choices.choose({options})")
            case Assign() | Mutate():
                self._store(stmt)
            case _:
                super().stmt(stmt)

    def _store(self, stmt: Assign | Mutate) -> None:
        """Change a place: each holder on the way to it is made anew around the new value."""
        new = self.held(self.expr(stmt.value)) if isinstance(stmt, Assign) else ""
        place = self.variables[stmt.place.var]
        if isinstance(stmt, Assign) and not stmt.place.steps:
            self.write(f"choices.stored.add({place[1:]})")
        self._changed.add(place)
        holders: list[tuple[str, str]] = []
        current = place
        for step in stmt.place.steps:
            where = self.held(self.expr(step.key if isinstance(step, Key) else step.index))
            holders.append((current, where))
            if isinstance(step, Key):
                current = self.held(f"{current}[{where}]")
            else:
                current = self.held(f"at({current}, {where}, {self.constant(stmt)})")
        if isinstance(stmt, Mutate):
            args = [self.held(self.expr(arg)) for arg in stmt.args]
            if not stmt.place.steps and stmt.change in (Change.ADD, Change.UNITE):
                put = f"({args[0]},)" if stmt.change is Change.ADD else args[0]
                self.write(f"choices.add({place[1:]}, {put})")
            new = f"mutated({', '.join([current, self.constant(stmt), *args])})"
        for holder, where in reversed(holders):
            new = f"put({holder}, {where}, {new})"
        self.write(f"{place} = {new}")
