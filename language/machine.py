"""The protocol between the plain engine and a spec that it searches.

A `Semantics` works on the values that traces show. A machine keeps states in its own form, which is
quicker, and shows only those that a result needs.
"""

from __future__ import annotations

from collections.abc import (
    Callable,
    Collection,
    Container,
    Hashable,
    Iterable,
    Mapping,
    Sequence,
)
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol

from quorate.support.omissions import Omission, SourceLine

from .base.attributes import replaced
from .base.kinds import Kind, PropertyKind
from .ltl.formulas import Formula
from .values.core import State, Value
from .values.labels import Label, Trap

MachineState = tuple[Any, ...]
"""A state in the form of its machine. It is hashable."""
Predicate = Callable[..., Any]
"""A condition of a spec. Only `Machine.is_true` knows how to call it."""
Image = frozenset[MachineState]
"""The abstract states that a run may have led to. There are none if it does not refine the spec."""


class NestingError(MemoryError):
    """A chain of objects is too long for the stack."""


class MachineStep(NamedTuple):
    """A step with its next state or trap."""

    label: Label
    target: MachineState | Trap


class PrunedStep(NamedTuple):
    """A step that ends at a `within`, the words of that bound, and the choices before it."""

    label: Label
    beyond: str
    choices: tuple[Value, ...] = ()


class TemporalRule(NamedTuple):
    """The formula of a claim for each of its cases, and what the spec `assumed` beside fairness.

    `predicate_of` gives the predicate of an atom, and its arguments.
    """

    formulas: tuple[Formula, ...]
    assumed: Formula
    predicate_of: Callable[[Any], tuple[Predicate, tuple[Any, ...]]]


@dataclass(frozen=True, eq=False)
class PropertyRule:
    """A property. The fields are those of its decorator, with the names resolved.

    `cases` are the values of the parameters of a claim of progress; `()` alone for other claims.
    A claim about steps may also say what holds `initially`. A claim may be a `part_of` a property
    whose name another of its parts has.
    """

    name: str
    kind: PropertyKind
    function: Predicate
    cases: tuple[tuple[Any, ...], ...] = ((),)
    by: tuple[str, ...] = ()
    when: Predicate | None = None
    once: Predicate | None = None
    fairness: tuple[str, ...] = ()
    faults_stop: bool = False
    initially: Predicate | None = None
    temporal: TemporalRule | None = None
    part_of: str = ""


@dataclass(frozen=True, eq=False, repr=False)
class StepFormula:
    """A condition on steps, and that on the states in which it is enabled, for each case."""

    taken: Predicate
    enabled: Predicate
    cases: tuple[tuple[Any, ...], ...]


@dataclass(frozen=True)
class FairnessRule:
    """A fairness of some actions, for each value of `per`; with None, for each single step.

    With a `formula`, it is about the steps that satisfy it, whatever their labels.
    """

    name: str
    strong: bool
    actions: tuple[str, ...]
    per: tuple[str, ...] | None
    formula: StepFormula | None = None


class SearchFigures(NamedTuple):
    """The levels and states of a search so far. The `waiting` states are not expanded yet."""

    depth: int
    distinct: int
    generated: int
    waiting: int
    initial: int = 0
    runs: int | None = None
    """The number of random runs, if it takes those."""


class Printer:
    """Hands the lines that a spec prints to `write`."""

    def __init__(self, write: Callable[[str], object] | None = None) -> None:
        self.write = write or (lambda _: None)

    def redirected(self, write: Callable[[str], object] | None) -> AbstractContextManager[None]:
        """Hand the lines of a block to another function, or drop them."""
        return replaced(self, "write", write or (lambda _: None))


class SearchHooks(NamedTuple):
    """The wishes of a spec that watches its search. `expanded` may raise LimitReached.

    If it `counts_states`, its constraint is evaluated once for each generated state.
    """

    expanded: Callable[[SearchFigures], None] | None = None
    counts_states: bool = False
    printer: Printer = Printer()


class SearchRule(NamedTuple):
    """A claim about the figures of a search. `holds` may raise `Trapped`.

    It is asked at the end, without a state. With `when`, it is asked after the expansion of each
    state, and must be true in all that follow a state which satisfies `when`.
    It has a meaning only if the search judges the claims that it `needs`.
    """

    holds: Callable[[SearchFigures, MachineState | None], bool]
    when: Predicate | None = None
    needs: tuple[str, ...] = ()


class UncheckedClaim(NamedTuple):
    """A part of the property `name` that no run decides. One `of_search` needs a whole search."""

    name: str
    reason: str
    place: SourceLine
    of_search: SearchRule | None = None


class Reduction(NamedTuple):
    """The author's word that states with the same `key` are alike. The key may raise `Trapped`."""

    key: Callable[[MachineState], Hashable]
    assumptions: tuple[Omission, ...]
    is_symmetric: bool = False


class Conventions(NamedTuple):
    """The words and rules that differ between the languages of specs.

    With `suggests_bounds`, a search that does not end proposes guards, which are in Python.
    With `reports_later_errors`, an error counts even if it is found after a violation.
    With `redraws_cut_steps`, a random run takes another step in place of one that leaves the
    constraint. Otherwise it ends there.
    """

    interpreter: str
    guard: str
    waiting_claims: str
    suggests_bounds: bool
    reports_later_errors: bool
    redraws_cut_steps: bool


OF_CLASSES = Conventions(
    interpreter="CPython",
    guard="require(...)",
    waiting_claims="@eventually or @leads_to",
    suggests_bounds=True,
    reports_later_errors=True,
    redraws_cut_steps=False,  # A recorded seed must give the same runs.
)
"""The conventions of specs in Python."""


class MachineAction(Protocol):
    """An action of a machine."""

    @property
    def kind(self) -> Kind:
        """The kind of its steps."""


class Rules(Protocol):
    """The parts of a spec, by their names."""

    @property
    def actions(self) -> Mapping[str, MachineAction]:
        """The actions."""

    @property
    def claims(self) -> Mapping[str, PropertyRule]:
        """The properties."""

    @property
    def fairness(self) -> Mapping[str, FairnessRule]:
        """The fairness that claims of progress may assume."""

    @property
    def refinements(self) -> Collection[str]:
        """The refinements that need `Machine.tracker`."""


class Alternative(NamedTuple):
    """One of the things that a simulation chooses among: a `case` of a numbered `part` of the spec.

    `Machine.steps` takes its `rule`, and gives steps of the `action`.
    """

    action: str
    rule: Any
    part: int
    case: int


class Machine(Protocol):
    """A spec as a transition system. Its steps and predicates are used within `entered`.

    A step that fails the `action_constraint` is judged, but not followed. `by_identity` has the
    parameters of actions that their labels do not identify. Unless a spec `has_behaviour`, it only
    makes assumptions, which were checked when it was read.
    """

    conventions: Conventions
    hooks: SearchHooks
    action_constraint: Predicate | None
    unchecked: Sequence[UncheckedClaim]
    by_identity: set[tuple[str, str]]
    has_behaviour: bool

    @property
    def rules(self) -> Rules:
        """The parts of the spec."""

    @property
    def variables(self) -> tuple[str, ...]:
        """The names of the variables."""

    def entered(self) -> AbstractContextManager[None]:
        """The context of a search."""

    def initial_states(self, cuts: list[PrunedStep] | None = None) -> Iterable[MachineState | Trap]:
        """The initial states, with duplicates."""

    def steps(
        self,
        state: MachineState,
        rules: Iterable[Any] | None = None,
        cuts: list[PrunedStep] | None = None,
        lifted: Container[str] = (),
    ) -> list[MachineStep]:
        """The steps of some actions, or all. In the `lifted` ones, `within` does nothing."""

    def labelled(self, state: MachineState, label: Label) -> list[MachineStep]:
        """The steps with the action and the arguments of a label."""

    def allowed(self, state: MachineState) -> bool:
        """The state constraint. Raises `Trapped`."""

    def is_true(
        self,
        function: Predicate | None,
        states: Sequence[MachineState],
        arguments: Sequence[Any] = (),
    ) -> bool:
        """The truth of a predicate on one state or two; True without one. Raises `Trapped`."""

    def tracker(self, refinement: str) -> Callable[[Image | None, MachineState], Image]:
        """A function from the image of a run and its next state to the next image."""

    def reduction(self, *, symmetry: bool) -> Reduction | None:
        """The view of the spec and, if that is asked for, the symmetry that it declares."""

    def shown(self, state: MachineState) -> State:
        """A state in the form of the spec's `Semantics`."""

    def has_assertions(self) -> bool:
        """True if the spec has an assertion."""

    def is_switched_off(self, action: str) -> bool:
        """True if the parameters disable an action, or if only a translator has asked for it."""

    def omissions(self) -> Iterable[Omission]:
        """The things that the machine has left out so far."""

    def objection(self) -> str:
        """The reason, if there is one, why a property that holds here may fail in the spec."""
