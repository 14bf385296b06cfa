"""Formulas have the successors, traps and predicates of CPython, or of the IR's evaluator.

The state is an unknown of the formula and set from outside, so that nothing is simplified away
which a search with unknown states would meet.
"""

from __future__ import annotations

import random
from typing import Annotated

import pytest
import z3

from quorate.api.catalog.registry import from_manifest, manifests
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running.instances import build, under_python
from quorate.checkers.specs.symbolic import bits
from quorate.checkers.specs.symbolic.bits import Bit
from quorate.checkers.specs.symbolic.system import (
    SmtTransition,
    SmtTransitionSystem,
    SymbolicState,
)
from quorate.language import (
    Instance,
    Map,
    Set,
    Spec,
    action,
    at_most,
    between,
    each,
    empty,
    instantiate,
)
from quorate.language.ir.nodes import Property
from quorate.language.semantics import Semantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trap, Trapped
from quorate.support.errors import UsageError
from quorate.tests.depth import by_depth, quick_cases
from quorate.tests.generated.elements import COLLECTIONS, ELEMENTS, elements_instance
from quorate.tests.generated.ir.specs import random_spec

SPECS = by_depth(20, 60)
"""Generated specs; more with other seeds were held against the evaluator while this was written."""


def reached(semantics: Semantics, limit: int) -> list[State]:
    """States reached breadth first, until there are as many as `limit`."""
    found = [s for s in semantics.initial_states() if not isinstance(s, Trap)]
    seen = set(found)
    for state in found:
        if len(found) >= limit:
            break
        for step in semantics.successors(state):
            if not isinstance(step.target, Trap) and step.target not in seen:
                seen.add(step.target)
                found.append(step.target)
    return found


class Formulas:
    """The formulas of an instance, over the unknown states `before` and `after`."""

    def __init__(self, instance: Instance) -> None:
        self.instance = instance
        self.equations: dict[tuple[int, State], z3.BoolRef] = {}
        self.compiled: dict[State, State] = {}
        """For a state of CPython, the equal one whose values are of the IR's classes."""
        self.system = SmtTransitionSystem.of(instance)
        self.before = self.system.snapshot("before")
        self.after = self.system.snapshot("after")
        self.steps = [
            self.system.step(action, self.before, action.name) for action in instance.ir.actions
        ]

    def at(self, state: State) -> z3.Solver:
        """A solver that knows which state `before` is."""
        return self.solver((self.before, state))

    def solver(self, *given: tuple[SymbolicState, State]) -> z3.Solver:
        """A solver that knows which states some unknown states are."""
        solver = z3.SolverFor("QF_FD")
        for snapshot, state in given:
            solver.add(bits.term(snapshot.fits))
            key = id(snapshot), state
            if key not in self.equations:
                known = self.system.known(self.compiled.get(state, state)).variables
                self.equations[key] = bits.term(self.system.is_state(known, snapshot))
            solver.add(self.equations[key])
        return solver

    def label(self, step: SmtTransition, model: z3.ModelRef) -> Label:
        action = step.action
        read = self.system.types.read
        given = tuple(
            (p.name, read(step.parameters[p.name], p.type, model)) for p in action.parameters
        )
        taken = [choice for choice in step.body.choices if bits.holds(choice.made, model)]
        choices = tuple(read(choice.element, choice.type, model) for choice in taken)
        return Label(action.name, action.kind, given, choices)

    def targets(self, state: State, step: SmtTransition) -> dict[State, Label]:
        """Every next state that the formula of an action allows, with one label each."""
        solver = self.at(state)
        found = dict[State, Label]()
        arrives = self.system.is_state(step.target, self.after)
        solver.add(bits.term(bits.every((step.enabled, self.after.fits, arrives))))
        while solver.check() == z3.sat:
            model = solver.model()
            target = self.system.read_state(self.after.variables, model)
            assert target not in found, "a state that was ruled out came again"
            found[target] = self.label(step, model)
            again = self.system.is_state(self.system.known(target).variables, self.after)
            solver.add(bits.term(bits.negation(again)))
        return found

    def traps(self, state: State, step: SmtTransition) -> set[Trap]:
        """The traps that the formula of an action allows."""
        if not self.possible(state, bits.some(condition for condition, _ in step.endings)):
            return set()
        kinds = {trap for _, trap in step.endings}
        return {
            trap
            for trap in kinds
            if self.possible(state, bits.some(c for c, other in step.endings if other == trap))
        }

    def possible(self, state: State, bit: Bit) -> bool:
        solver = self.at(state)
        solver.add(bits.term(bit))
        return bool(solver.check() == z3.sat)

    def holds(self, item: Property, state: State, after: State | None) -> object:
        """The value of a predicate, or the traps that it may run into."""
        later = None if after is None else self.after
        predicate = self.system.predicate(item.predicate, self.before, later)
        given = (
            [(self.before, state)] if after is None else [(self.before, state), (self.after, after)]
        )
        answers = []
        for bit in (bits.some(c for c, _ in predicate.traps), predicate.holds):
            solver = self.solver(*given)
            solver.add(bits.term(bit))
            answers.append(solver.check() == z3.sat)
        return "trap" if answers[0] else answers[1]


def assert_same_steps(formulas: Formulas, semantics: Semantics, state: State) -> None:
    """The formulas' next states, labels and traps are those of a semantics."""
    steps = list(semantics.successors(state))
    for step in formulas.steps:
        assert step.action is not None
        name = step.action.name
        ours = formulas.targets(state, step)
        theirs: dict[State, set[Label]] = {}
        for transition in steps:
            if transition.label.action == name and not isinstance(transition.target, Trap):
                theirs.setdefault(tuple(transition.target), set()).add(transition.label)
        assert ours.keys() == theirs.keys(), name
        for target, label in ours.items():
            assert label in theirs[target], name
        assert formulas.traps(state, step) == trapped(steps, name)


def trapped(steps: list[Transition], name: str) -> set[Trap]:
    return {s.target for s in steps if s.label.action == name and isinstance(s.target, Trap)}


def outcome(semantics: Semantics, name: str, state: State, after: State | None) -> object:
    try:
        return semantics.holds(name, state, after)
    except Trapped:
        return "trap"


def assert_same_predicates(formulas: Formulas, semantics: Semantics, state: State) -> None:
    afters = [s.target for s in semantics.successors(state) if not isinstance(s.target, Trap)]
    for item in (one for one in formulas.instance.ir.properties if not one.parameters):
        for after in afters[:2] if item.kind.of_steps else [None]:
            expected = outcome(semantics, item.name, state, after)
            assert formulas.holds(item, state, after) == expected, item.name


def assert_agreement(instance: Instance, count: int, limit: int) -> None:
    """On `count` of the first `limit` states reached, formulas say what the evaluator says."""
    semantics = instance.evaluator()
    states = reached(semantics, limit)
    formulas = Formulas(instance)
    for state in random.Random(1).sample(states, min(count, len(states))):
        assert_same_steps(formulas, semantics, state)
        assert_same_predicates(formulas, semantics, state)


def assert_same_start(instance: Instance, semantics: Semantics | None = None) -> None:
    system = SmtTransitionSystem.of(instance)
    start = system.start()
    state = system.snapshot("state")
    solver = z3.SolverFor("QF_FD")
    there = system.is_state(start.target, state)
    solver.add(bits.term(bits.every((start.enabled, state.fits, there))))
    found = set()
    while solver.check() == z3.sat:
        found.add(system.read_state(state.variables, solver.model()))
        last = system.read_state(state.variables, solver.model())
        solver.add(bits.term(bits.negation(system.is_state(system.known(last).variables, state))))
    expected = (semantics or instance.evaluator()).initial_states()
    assert found == {tuple(s) for s in expected if not isinstance(s, Trap)}


def walked(formulas: Formulas, python: Semantics, steps: int) -> list[State]:
    """The states of random runs under CPython, in each of which the IR has the same successors."""
    chance = random.Random(1)
    found = dict[State, None]()
    ir = formulas.instance.evaluator()
    formulas.compiled |= {one: one for one in ir.initial_states()}
    options = starts = list(python.initial_states())
    for _ in range(steps):
        state = chance.choice(options)
        found[state] = None
        targets = [step.target for step in python.successors(state)]
        compiled = {step.target: step.target for step in ir.successors(formulas.compiled[state])}
        assert compiled.keys() == set(map(tuple, targets))
        formulas.compiled |= compiled
        options = [one for one in targets if one not in found and python.allowed(one)] or starts
    return list(found)


LARGE = (
    *("pysyncobj", "raft-full", "three-phase-commit-late", "three-phase-commit-quorum"),
    *("paxos-progress", "raft-progress", "three-phase-commit-progress"),
    *("zab", "zab-zookeeper", "batch-spark", "bully"),
    *(name for name in manifests() if name.endswith("-forever")),
)
"""Models whose formulas take long; the parts of their specs stand in others, too."""
MODELS = by_depth([name for name in manifests() if name not in LARGE][12::12], [*manifests()])


@quick_cases("gossip-counter")
@pytest.mark.parametrize("name", MODELS)
def test_every_model_has_the_successors_that_cpython_computes(name: str) -> None:
    model = from_manifest(manifests()[name])
    settings = resolve_settings(model, instance=model.instances[0].name)
    given = model, settings.parameters, settings.flaws
    instance = build(*given)
    python = under_python(*given)
    assert not python.compiled
    semantics = python.evaluator()
    formulas = Formulas(instance)
    assert_same_start(instance, semantics)
    states = walked(formulas, semantics, by_depth(12, 40))
    for state in states[:: -by_depth(6, 1)]:
        assert_same_steps(formulas, semantics, state)
        assert_same_predicates(formulas, semantics, state)


@quick_cases("11")
@pytest.mark.parametrize("seed", range(SPECS))
def test_generated_specs_have_the_successors_that_are_computed(seed: int) -> None:
    instance = Instance.from_ir(random_spec(seed))
    assert_same_start(instance)
    assert_agreement(instance, count=3, limit=40)


PAIRS = [
    (collection, element)
    for row, collection in enumerate(COLLECTIONS)
    for column, element in enumerate(ELEMENTS)
    if (row - column) % by_depth(8, 1) == 0
]
"""A shallow run has every collection and every element, though not every pair."""


@quick_cases("frozenset-int")
@pytest.mark.parametrize(("collection", "element"), PAIRS)
def test_collections_keep_optional_mixed_and_unbounded_elements(
    collection: str, element: str
) -> None:
    instance = elements_instance(collection, element)
    assert_same_start(instance)
    assert_agreement(instance, count=3, limit=12)


def test_a_type_too_large_for_a_formula_is_refused() -> None:
    model = from_manifest(manifests()["paxos"])
    settings = resolve_settings(model, set_=["acceptors=6", "ballots=8", "values=8"])
    with pytest.raises(UsageError, match="too large for a formula"):
        SmtTransitionSystem.of(build(model, settings.parameters, ())).snapshot("state")


Wide = Annotated[int, between(0, 499)]


class Narrowed(Spec):
    """A few of many values: their set has slots, and a comprehension over it has none."""

    held: Annotated[Set[Wide], at_most(2)] = empty()

    @action
    def add(self, n: Annotated[int, between(0, 3)]) -> None:
        self.held.add(n)

    @action
    def merge(self) -> None:
        self.held = {(5 - n % 5) // 2 for n in self.held if n != 1}

    @action
    def spread(self) -> None:
        more = {(n + step) % 4 for n in self.held for step in range(2)}
        self.held = more


@pytest.mark.slow
def test_a_comprehension_is_stored_sorted_without_repeats_and_within_its_capacity() -> None:
    instance = instantiate(Narrowed, {})
    assert_agreement(instance, count=20, limit=20)


def test_a_stored_comprehension_does_not_spell_out_its_possible_elements() -> None:
    (step,) = (
        one for one in Formulas(instantiate(Narrowed, {})).steps if one.action.name == "merge"
    )
    terms = [slot.element.term for slot in step.target["held"].slots]
    assert len(z3.Sum(terms).sexpr()) < 2_500


class Outside(Spec):
    """An int whose type is wider than that of the collections in which it is looked for."""

    table: Map[Annotated[int, between(0, 2)], bool] = each(False)
    at: Annotated[int, between(-1, 3)] = -1
    is_key: bool = False
    is_in_range: bool = False

    @action
    def look(self, at: Annotated[int, between(-1, 3)]) -> None:
        self.is_key = self.at in set(self.table)
        self.is_in_range = self.at in range(at)
        self.at = at


@pytest.mark.slow
def test_an_int_outside_the_type_of_the_elements_is_no_member() -> None:
    assert_agreement(instantiate(Outside, {}), count=20, limit=20)
