"""Specs whose instances are outlines, and which are translated only for a search.

The types of such a translation are guesses. A trap that the spec's `Machine` does not have is
therefore a lack of capacity, after which engines let the instance grow (`retries.py`).
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property, partial
from itertools import islice
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

from quorate.support.omissions import Omission

from .evaluation.evaluator import ClaimAtom, IREvaluator
from .instance import Instance
from .ir.capacity import Capacity, Key, OutOfCapacity
from .ir.nodes import Action, Apply, Binder, Choose, Expr, If, Op, Stmt
from .ir.signatures import max_size
from .ltl.formulas import Formula, subformulas
from .machine import Machine, MachineState, Predicate
from .progress import cases
from .values.core import State, Value
from .values.labels import Label, Transition, Trap, Trapped

if TYPE_CHECKING:
    from .reduction import Reducer

R = TypeVar("R")

MANY_STARTS = 4096
"""The initial states from which the machine does not list them all for a compiled search."""
_FIRST_STATES = 100
_MOST_TRIED = 1_000_000  # ways through an action in which the machine looks for a trap
_MOST_LISTED = 20_000  # ways through an action, beyond which only a solver takes it


class Translator(Protocol):
    """Translates one instance for one search."""

    def expected_seconds(self) -> float:
        """The processor time that it will take until compiled code runs."""

    def was_compiled(self) -> bool:
        """True if the same search was compiled before, perhaps before an edit."""

    def remembered(self) -> TranslatedInstance | None:
        """The translation with which the same search has ended before."""

    def translated(self, states: Collection[MachineState] | None) -> TranslatedInstance:
        """A translation for these states and those that seem to follow. Raises SpecErrors.

        None says that the machine needs long even for its first state.
        """

    def for_solvers(self) -> TranslatedInstance:
        """A translation for which nothing runs that `has_wide_choice`. Raises SpecErrors."""

    def for_runs(self, states: Collection[MachineState]) -> TranslatedInstance:
        """A translation for just these states and those of earlier calls. Raises SpecErrors.

        If they show nothing that the last translation lacks, it is more generous than that.
        """

    def restored(self, capacities: Mapping[Key, int]) -> TranslatedInstance:
        """The translation that has these `capacities`."""


class ProofTerms(Protocol):
    """Speaks about a translation in the language of its spec. States are those of the machine."""

    def constants(self) -> list[str]:
        """The constants with their values."""

    def untyped(self) -> list[str]:
        """The variables that no invariant plainly confines to a finite set."""

    def assumed_types(self) -> list[str]:
        """A formula for each variable whose type is not known to follow from the invariants."""

    def open_ends(self) -> dict[str, frozenset[str]]:
        """The variables with values whose bounds are guesses, each with the kinds of those."""

    def is_valid(self) -> Expr:
        """The condition that a state of the IR is the encoding of a state."""

    def initial_condition(self, claim: str) -> Expr:
        """The part of a claim about steps that is about the initial states. Raises SpecErrors."""

    def table(self, states: Sequence[MachineState], headings: Sequence[str]) -> list[str]:
        """Lines with a column for each state. A value that has not changed is left out."""

    def false_part(self, claim: str, states: Sequence[MachineState]) -> str:
        """The part of a claim that is false in a state or on a step, with its place."""


class TranslatableInstance(Instance, ABC):
    """An outline that a search can have translated."""

    @abstractmethod
    def translator(
        self,
        properties: Sequence[str] | None,
        *,
        remembers: bool = False,
        view: bool = False,
        fairness: bool = False,
        symmetry: bool = False,
        automata: bool = False,
    ) -> Translator:
        """The source of compiled code for one search, which can use these parts of the spec.

        If it `remembers`, it keeps translations in the folder of compiled code. That is not for
        random runs, which must not depend on earlier searches.
        """

    @abstractmethod
    def reducer(self, *, symmetry: bool, derives: bool = True) -> Reducer:
        """The means to find the reductions that are sound for some of its claims.

        Unless it `derives` some, it only tests those that the spec declares.
        """

    @abstractmethod
    def asymmetry(self, near: Sequence[State]) -> list[Omission]:
        """A doubt, if steps near the start or some states show a declared symmetry to be false."""

    @abstractmethod
    def starting_in(self, state: MachineState) -> Instance:
        """The instance with only one of its initial states."""


class Unforeseen(OutOfCapacity):
    """A trap that only the translation has, in the action, claim or fairness `subject`.

    `repeat` meets it again, given an evaluator and the encoded `states`.
    """

    def __init__(
        self, subject: str, states: Sequence[MachineState], repeat: Callable[..., object]
    ) -> None:
        super().__init__(Capacity(0, subject), 1, subject)
        self.states = states
        self.repeat = repeat

    def __str__(self) -> str:
        return "a value does not fit the inferred types"


@dataclass(frozen=True, kw_only=True)
class TranslatedInstance(Instance, ABC):
    """The translation of the spec that `machine` runs.

    Actions, claims and fairness keep their names. Cases are numbered, and steps have no arguments.
    All that is in `on_growth` is called after the instance, or a copy of it, has taken other types.
    """

    machine: Machine = field(compare=False, repr=False)
    on_growth: list[Callable[[], None]] = field(default_factory=list, compare=False, repr=False)

    @abstractmethod
    def decoded(self, state: State) -> MachineState:
        """The machine's form of a state."""

    @abstractmethod
    def encoded(self, states: Iterable[MachineState]) -> list[State]:
        """The IR's form of some states that it `admits`, from which it can take steps."""

    @abstractmethod
    def is_surely_initial(self, state: MachineState, numbers: Collection[int] = ()) -> bool:
        """True if the machine can tell that a state is initial, without listing all of them.

        See `step_between` for the `numbers`.
        """

    @abstractmethod
    def admits(self, state: MachineState) -> bool:
        """True if a state fits the types."""

    @abstractmethod
    def step_between(
        self,
        state: MachineState,
        after: MachineState,
        action: str = "",
        numbers: Collection[int] = (),
    ) -> Label | None:
        """A step of the machine, or of one action, which is found without listing all others.

        Its wide choices are first tried with some `numbers`, which a solver has chosen.
        """

    @abstractmethod
    def unsought_warnings(self) -> list[Omission]:
        """The warnings of the machine for which a solver does not look."""

    @abstractmethod
    def proof_terms(self) -> ProofTerms:
        """The words for a proof about the types as they are now."""

    @abstractmethod
    def widened(self, states: Collection[MachineState] = ()) -> TranslatedInstance:
        """A translation with room for what the invariants allow, and for the states at a trap.

        Raises SpecErrors.
        """

    @abstractmethod
    def widen(self, states: Collection[MachineState]) -> None:
        """Become the `widened` translation."""

    def table(self, states: Sequence[State], headings: Sequence[str]) -> list[str]:
        """The `ProofTerms.table` of some states of the IR."""
        return self.proof_terms().table(list(map(self.decoded, states)), headings)

    @abstractmethod
    def at_start(self) -> Instance:
        """A spec without steps, whose invariants are what claims about steps say of the start.

        Raises SpecErrors.
        """

    @abstractmethod
    def remember(self, *, has_ended: bool) -> None:
        """Keep the translation and, if the search `has_ended`, its hints for an edited spec."""

    @property
    @abstractmethod
    def has_slow_start(self) -> bool:
        """True if the machine should not be asked to list any initial states."""

    @property
    def has_wide_choice(self) -> bool:
        """True if the initial states, or the steps of an action, may be too many to list."""
        return _ways(self.ir.start) > _MOST_LISTED or any(map(is_wide, self.ir.actions))

    @property
    def is_listable(self) -> bool:
        """True unless a choice is so wide that even a single state would take too long."""
        bodies = self.ir.start, *(action.body for action in self.ir.actions)
        return max(map(_ways, bodies)) <= _MOST_TRIED

    @property
    def is_translation(self) -> bool:
        """See `Instance`."""
        return True

    @property
    def provisional(self) -> bool:
        """See `Instance`."""
        return True

    @property
    def interpreter(self) -> str:
        """See `Instance`."""
        return self.machine.conventions.interpreter

    def require_failing_start(self) -> None:
        """Raise Unforeseen for a trap at the start, unless the machine has one too.

        The IR's evaluator may need minutes to get there, so it repeats only the first states.
        """
        if not _has_trap(self.machine.initial_states()):
            raise Unforeseen("", (), _require_first_states)

    def require_listable_start(self) -> None:
        """Raise Unforeseen for a trap among many initial states, unless the machine finds one."""
        ways = _ways(self.ir.start)
        if ways > _MOST_TRIED:
            raise Unforeseen("", (), _require_first_states)
        if ways > _MOST_LISTED:
            self.require_failing_start()

    def require_listable_steps(self, state: State) -> None:
        """Raise Unforeseen for a trap among many steps, unless the machine finds one in time."""
        wide = list(filter(is_wide, self.ir.actions))
        if not wide:
            return
        decoded = self.decoded(state)
        names = (action.name for action in self.ir.actions if _ways(action.body) <= _MOST_TRIED)
        steps = self.machine.steps(decoded, [self.machine.rules.actions[name] for name in names])
        if not _has_trap(end for _, end in steps):
            raise Unforeseen(wide[0].name, [decoded], _ProvisionalEvaluator.successors)

    def evaluator(self) -> IREvaluator:
        """The semantics of the IR. It raises Unforeseen."""
        return _ProvisionalEvaluator(self)


def is_wide(action: Action) -> bool:
    """True if the steps of an action out of one state may be too many to list."""
    return _ways(action.body) > _MOST_LISTED


def _ways(statements: Sequence[Stmt]) -> int:
    """The product of the choices along the way with the most. Only ranges and whole types count.

    The capacity of any other set says little about its usual size.
    """
    ways = 1
    for statement in statements:
        match statement:
            case Choose(Binder(source=Apply(op=Op.RANGE | Op.DOMAIN) as source)):
                ways *= max_size(source.type)
            case If(_, then, orelse):
                ways *= max(_ways(then), _ways(orelse))
    return ways


def has_many_starts(machine: Machine) -> bool:
    """True if a machine has at least `MANY_STARTS` initial states."""
    return any(True for _ in islice(machine.initial_states(), MANY_STARTS - 1, None))


def machine_atoms(
    evaluator: IREvaluator, machine: Machine
) -> dict[ClaimAtom, tuple[Predicate, tuple[Any, ...]]]:
    """For each atom of a translation, the machine's predicate and its arguments."""
    found = {}
    for claim in (claim for claim in evaluator.spec.properties if claim.formulas):
        rule = machine.rules.claims[claim.name].temporal
        assert rule is not None
        own = [
            evaluator.formula_of(claim.name, it.arguments)
            for it in cases(claim, evaluator.universe)
        ]
        pairs: list[tuple[Formula, Formula]] = list(zip(own, rule.formulas, strict=True))
        pairs += [(formula, rule.assumed) for formula in evaluator.assumed_formulas().values()]
        for translated, original in pairs:
            for part, same in zip(subformulas(translated), subformulas(original), strict=True):
                if part.is_literal:
                    found[part.atom] = rule.predicate_of(same.atom)
    return found


def _has_trap(ends: Iterable[object]) -> bool:
    return any(isinstance(end, Trap) for end in ends)


def _require_first_states(evaluator: IREvaluator) -> None:
    if _has_trap(islice(evaluator.each_initial_state(), _FIRST_STATES)):
        raise Unforeseen("", (), _require_first_states)


class _ProvisionalEvaluator(IREvaluator):
    """Asks the machine about each trap."""

    def __init__(self, instance: TranslatedInstance) -> None:
        super().__init__(instance.ir, instance.universe)
        self._decoded = instance.decoded
        self._machine = instance.machine

    def initial_states(self) -> list[State | Trap]:
        found = super().initial_states()
        if _has_trap(found) and not _has_trap(self._machine.initial_states()):
            raise Unforeseen("", (), _ProvisionalEvaluator.initial_states)
        return found

    def successors(self, state: State) -> list[Transition]:
        found = super().successors(state)
        actions = [step.label.action for step in found if isinstance(step.target, Trap)]
        if actions and not self._has_failing_step(self._decoded(state)):
            raise Unforeseen(actions[0], [self._decoded(state)], _ProvisionalEvaluator.successors)
        return found

    def _has_failing_step(self, state: MachineState) -> bool:
        machine = self._machine
        reduction = machine.reduction(symmetry=False)
        try:
            for _, after in machine.steps(state):
                if isinstance(after, Trap):
                    return True
                machine.is_true(machine.action_constraint, (state, after))
                if reduction is not None:
                    reduction.key(after)
        except Trapped:
            return True
        return False

    def holds(
        self,
        property_name: str,
        state: State,
        after: State | None = None,
        *,
        arguments: tuple[Value, ...] = (),
    ) -> bool:
        def ask(evaluator: IREvaluator, *states: State) -> bool:
            return IREvaluator.holds(evaluator, property_name, *states, arguments=arguments)

        claim = self._machine.rules.claims[property_name]
        states = [state] if after is None else [state, after]
        ask_machine = partial(self._evaluate, claim.function, claim.cases)
        return self.answer(property_name, ask, ask_machine, *states)

    def demands(
        self, property_name: str, state: State, *, arguments: tuple[Value, ...] = ()
    ) -> bool:
        def ask(evaluator: IREvaluator, state: State) -> bool:
            return IREvaluator.demands(evaluator, property_name, state, arguments=arguments)

        claim = self._machine.rules.claims[property_name]
        ask_machine = partial(self._evaluate, claim.when, claim.cases)
        return self.answer(property_name, ask, ask_machine, state)

    def allowed(self, state: State) -> bool:
        return self.answer("", IREvaluator.allowed, self._machine.allowed, state)

    def fairness_enabled(self, fairness_name: str, state: State) -> list[tuple[Value, ...]]:
        def ask(evaluator: IREvaluator, state: State) -> list[tuple[Value, ...]]:
            return IREvaluator.fairness_enabled(evaluator, fairness_name, state)

        formula = self._machine.rules.fairness[fairness_name].formula
        assert formula is not None
        ask_machine = partial(self._evaluate, formula.enabled, formula.cases)
        return self.answer(fairness_name, ask, ask_machine, state)

    @cached_property
    def _atoms(self) -> dict[ClaimAtom, tuple[Predicate, tuple[Any, ...]]]:
        return machine_atoms(self, self._machine)

    def atom_holds(self, atom: ClaimAtom, state: State, after: State | None) -> bool:
        def ask(evaluator: IREvaluator, state: State, after: State | None = None) -> bool:
            return IREvaluator.atom_holds(evaluator, atom, state, after)

        predicate, arguments = self._atoms[atom]
        states = [state] if after is None else [state, after]
        return self.answer(
            atom.claim, ask, partial(self._evaluate, predicate, [arguments]), *states
        )

    def _evaluate(
        self, predicate: Predicate | None, cases: Sequence[Sequence[Any]], *states: MachineState
    ) -> None:
        for case in cases:
            self._machine.is_true(predicate, states, case)

    def answer(
        self, name: str, ask: Callable[..., R], ask_machine: Callable[..., object], *states: State
    ) -> R:
        """The answer of the IR. Raises the machine's `Trapped`, or Unforeseen."""
        with suppress(Trapped):
            return ask(self, *states)

        def repeat(evaluator: _ProvisionalEvaluator, *states: State) -> R:
            return evaluator.answer(name, ask, ask_machine, *states)

        decoded = list(map(self._decoded, states))
        ask_machine(*decoded)
        raise Unforeseen(name, decoded, repeat)
