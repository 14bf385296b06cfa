"""Hypothesis state machines from specs, for test suites.

Each action of the spec is a rule, its guard the rule's precondition, and its arguments are drawn
from the values for which it is possible now. They come from the compiled spec, so that no draw is
wasted; messages on their way are values of this kind, which other machines keep in bundles.

One rule for all steps would do as well. On Raft and two-phase commit, a rule for each action took
half the time and came through as many abstract states: Hypothesis then leaves rules out by itself.
Its reports name the actions, too, and a subclass can add rules.
"""

from __future__ import annotations

import sys
import unittest
import warnings
from collections import Counter
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from typing import Any, ClassVar

from hypothesis import HealthCheck, Phase, settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    precondition,
    rule,
    run_state_machine_as_test,
)

from quorate.harness.adapter import AnyAdapter
from quorate.harness.direct import DirectAdapter
from quorate.language.instance import instantiate
from quorate.language.ir.nodes import Action, SpecIR
from quorate.language.ir.walk import has_choice
from quorate.language.retries import with_capacity
from quorate.language.spec import Spec
from quorate.language.values.core import Value, order_key
from quorate.language.values.labels import Trap
from quorate.support.errors import UsageError

from .findings import ImplementationUnderTest
from .opinion import translation_doubts
from .target import HypothesisTarget, UnshrunkFailure
from .target import PoorCoverageWarning as PoorCoverageWarning
from .walk import RandomWalk

TRACES = Path("quorate-traces")
SETTINGS = settings(
    deadline=None,
    database=None,
    suppress_health_check=list(HealthCheck),
    phases=[Phase.explicit, Phase.reuse, Phase.generate, Phase.shrink],
)
"""No example database in the user's folder, and no explain phase, which would cite our code."""
_RESERVED = ("self", "target", "targets")
"""Names of arguments that mean something else to Hypothesis: they get an underscore."""
_CHOICE = "way_"
"""The argument for the choices that an action makes by itself."""


class SpecMachine(RuleBasedStateMachine):
    """A run of a spec that Hypothesis draws: see `state_machine`."""

    subject: ClassVar[Callable[[], HypothesisTarget]]

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        cls.TestCase = _test_case(cls)  # type: ignore[assignment]

    def __init__(self) -> None:
        super().__init__()
        self._subject = type(self).subject()
        self._possible: dict[int, list[int]] = {}
        self._drawn: dict[int, Value] = {}
        self._walk = RandomWalk([])
        initial = self._subject.stepper.initial
        if len(initial) == 1:
            self._begin(initial[0])

    @property
    def state(self) -> Mapping[str, Value]:
        """The spec's variables and their values."""
        names = (variable.name for variable in self._subject.instance.ir.variables)
        values = self._subject.stepper.unpack(self._walk.states[-1])
        return dict(zip(names, values, strict=True))

    def teardown(self) -> None:
        """Have the implementation take the run, unless it has failed or was given up."""
        if sys.exc_info()[0] is None and self._walk.states:
            self._subject.finish(self._walk)

    @precondition(lambda self: not any(map(self._moves, self._actions())))
    @rule()
    def nothing_is_possible(self) -> None:
        """Do nothing after the run has ended: Hypothesis needs an enabled rule in every state."""

    def _actions(self) -> range:
        return range(len(self._subject.instance.ir.actions))

    def _begin(self, initial: int) -> None:
        self._walk = self._subject.walker.begin(initial)
        self._subject.judge(self._walk)

    def _moves(self, action: int) -> list[int]:
        """Return an action's successors, cached for its precondition and its arguments."""
        if action not in self._possible:
            self._possible[action] = self._subject.walker.moves(self._walk, action)
            self._subject.judge(self._walk)
        return self._possible[action]

    def _by_arguments(self, action: int) -> dict[tuple[Value, ...], int]:
        """The moves by their parameters, followed by a number for the action's own choices."""
        moves: dict[tuple[Value, ...], int] = {}
        choices: Counter[tuple[Value, ...]] = Counter()
        for target in self._moves(action):
            label = self._subject.stepper.label(action, target)
            given = tuple(value for _, value in label.parameters)
            moves[*given, choices[given]] = target
            choices[given] += 1
        return moves

    def _draw(self, action: int, position: int) -> st.SearchStrategy[Any]:
        """An argument that fits those drawn so far. Hypothesis chooses their order."""
        values = {
            arguments[position]
            for arguments in self._by_arguments(action)
            if all(arguments[at] == value for at, value in self._drawn.items())
        }

        def keep(value: Value) -> Value:
            self._drawn[position] = value
            return value

        return st.sampled_from(sorted(values, key=order_key)).map(keep)

    def _take(self, action: int, given: tuple[Value, ...], choice: int = 0) -> None:
        target = self._by_arguments(action)[*given, choice]
        self._possible = {}
        self._drawn = {}
        self._subject.walker.take(self._walk, action, target)
        self._subject.judge(self._walk)


def state_machine(
    spec: type[Spec],
    *,
    flaws: tuple[str, ...] = (),
    properties: Mapping[str, Callable[..., Any]] | None = None,
    against: AnyAdapter | type | None = None,
    folder: Path | None = TRACES,
    **parameters: Any,
) -> type[SpecMachine]:
    """Build a Hypothesis state machine that runs a spec and checks its claims.

    `TestLease = state_machine(Lease, clients=3).TestCase` is a test with the usual Hypothesis
    settings. `against` is an adapter, or a class that needs none (`DirectAdapter`); it must agree
    with the spec after each step. A failure is shrunk, printed as Python code and saved in `folder`
    for `quorate replay`. `properties` adds claims defined outside the class, by name. A passing
    test warns of poor coverage (`PoorCoverageWarning`).

    The runs come from the compiled spec. If CPython may run the class differently, the test warns
    of that too, and fails if a short search under CPython finds a violation.

    Raises UsageError, SpecErrors.

    Hypothesis is much slower than `--engine stateful`, and tests no liveness properties.
    """
    adapter = DirectAdapter(against) if isinstance(against, type) else against
    instance = instantiate(spec, parameters, flaws, properties)

    made: list[tuple[SpecIR, HypothesisTarget]] = []

    def subject() -> HypothesisTarget:
        if not made:
            for doubt in translation_doubts(instance):
                warnings.warn(f"{instance.name}: {doubt}", PoorCoverageWarning, stacklevel=2)
        if not made or made[0][0] is not instance.ir:  # it may have grown
            code = None if adapter is None else ImplementationUnderTest(adapter, flaws)
            made[:] = [(instance.ir, HypothesisTarget(instance, code, folder))]
        return made[0][1]

    members: dict[str, Any] = {"subject": staticmethod(subject), "__doc__": spec.__doc__}
    for number, action in enumerate(instance.ir.actions):
        members[f"rule_{action.name}"] = _rule(number, action)
    starts = with_capacity(instance, lambda: instance.evaluator().initial_states())
    for start in starts:
        if isinstance(start, Trap):
            raise UsageError(
                f"an initial state of {instance.name} cannot be computed: {start.message}"
            )
    if not starts:
        raise UsageError(f"{instance.name} has no initial state")
    if len(starts) > 1:
        members["begin"] = initialize(number=st.integers(0, len(starts) - 1))(_begin)
    return type(f"{spec.__name__}Machine", (SpecMachine,), members)


def _begin(self: SpecMachine, number: int) -> None:
    """Choose one of several initial states."""
    self._begin(self._subject.stepper.initial[number])


def _rule(number: int, action: Action) -> Any:
    """Build the rule for an action, with the same argument names."""

    def take(self: SpecMachine, **given: Any) -> None:
        choice = given.pop(_CHOICE, 0)
        self._take(number, tuple(given[name] for name in names), choice)

    names = [f"{one.name}_" if one.name in _RESERVED else one.name for one in action.parameters]
    arguments: dict[str, st.SearchStrategy[Any]] = {
        name: st.runner().flatmap(partial(SpecMachine._draw, action=number, position=position))
        for position, name in enumerate(names)
    }
    if has_choice(action.body):
        choices = partial(SpecMachine._draw, action=number, position=len(names))
        arguments[_CHOICE] = st.runner().flatmap(choices)
    take.__name__ = take.__qualname__ = action.name
    possible = precondition(lambda self: bool(self._moves(number)))
    made: Any = rule  # whose overloads do not see that no argument is called `target`
    return possible(made(**arguments)(take))


def _test_case(machine: type[SpecMachine]) -> type[unittest.TestCase]:
    """Build a test case that also reports shrunk failures and poor coverage."""

    class TestCase(unittest.TestCase):
        settings = SETTINGS

        def runTest(self) -> None:  # noqa: N802 - as unittest calls it
            test = partial(run_state_machine_as_test, machine, settings=self.settings)
            try:
                with_capacity(machine.subject().instance, test)
            except UnshrunkFailure as found:
                raise found.failure from None
            poor = "; ".join(machine.subject().reach().warnings)
            if poor:
                warnings.warn(f"{machine.__name__}: {poor}", PoorCoverageWarning, stacklevel=2)

        runTest.is_hypothesis_test = True  # type: ignore[attr-defined]  # for its pytest plugin

    TestCase.__name__ = TestCase.__qualname__ = f"{machine.__name__}.TestCase"
    return TestCase
