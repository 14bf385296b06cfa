"""The reference of a compiled spec: the IR's evaluator, held against CPython at every step.

The evaluator knows the values and the limits of the engines. The plain engine runs the author's
class beside it: it finds where the compiled spec differs, and knows what a step says and prints.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any, TypeVar

from quorate.support.errors import UsageError

from .base.kinds import Kind, TrapKind
from .declare.members import DeclarationError, DeclarationErrors
from .evaluation.evaluator import ClaimAtom, IREvaluator
from .evaluation.traps import is_about_order, is_limit, no_such_key, nothing_to_pop
from .ir.capacity import OutOfCapacity, StringFact, parts
from .ir.types import BoolType, DictType, IntType, OptionType, SeqType, SetType, is_mutable
from .ltl.formulas import Formula
from .schema.checking import StoreTarget, check
from .values.core import State, Value
from .values.labels import Label, Transition, Trap, Trapped, call_of

if TYPE_CHECKING:  # A check that holds may never need the plain engine.
    from .cpython.machine import SpecMachine
    from .cpython.snapshots import Snapshot
    from .machine import MachineStep, PrunedStep

R = TypeVar("R")

_START = Label("start", Kind.INTERNAL)
_NO_OPINION = DeclarationError, DeclarationErrors, UsageError
# Raised by `index`, `remove`, `next` or unpacking, which the IR spells with other operations.
_LOWERED = ValueError.__name__, StopIteration.__name__
_FIRST = {OptionType: "None", IntType: "0", BoolType: "False", SetType: "set()", SeqType: "[]"}


class ReferenceSemantics:
    """A `Semantics` with the evaluator's answers, which notes where CPython's are others.

    CPython is asked in the states that have been reached from an initial one, and in any state if
    values say everything about the spec's objects. It is not asked about a step in which the
    evaluator meets a limit of the engines. Raises OutOfCapacity.
    """

    def __init__(self, evaluator: IREvaluator, machine: Callable[[], SpecMachine]) -> None:
        self._evaluator = evaluator
        self._make = machine
        variables = evaluator.spec.variables
        self._places = [StoreTarget(one.type, one.name, evaluator.universe) for one in variables]
        self._snapshots: dict[State, Snapshot] = {}
        self.difference = ""
        """The first step or property in which CPython has differed from the IR."""

    @cached_property
    def machine(self) -> SpecMachine | None:
        """The plain engine; None if it cannot run the spec."""
        with contextlib.suppress(*_NO_OPINION):
            made = self._make()
            if all(one.subject in made.program.variables for one in self._places):
                return made
        return None

    # -- states ------------------------------------------------------------------------------------

    def values(self, snapshot: Snapshot) -> State:
        """The state that a snapshot stands for."""
        assert self.machine is not None
        return _shown(self.machine, snapshot, [one.subject for one in self._places])

    def checked(self, state: State) -> State:
        """A state in the classes that users see. Raises OutOfCapacity, `Trapped`, TypeError."""
        return tuple(map(check, state, self._places))

    @cached_property
    def _starts(self) -> list[MachineStep] | None:
        from .machine import MachineStep

        if self.machine is not None:
            with contextlib.suppress(*_NO_OPINION), self.machine.entered():
                found = [MachineStep(_START, one) for one in self.machine.initial_states()]
                self._note(found)
                return found
        return None

    def _note(self, steps: Sequence[MachineStep]) -> set[State]:
        """Remember the snapshots at the ends of some steps, and return their states."""
        found = {self.values(end): end for _, end in steps if not isinstance(end, Trap)}
        self._snapshots.update(found)
        return set(found)

    def _snapshot(self, state: State) -> Snapshot | None:
        if self._starts and state not in self._snapshots and self._model is not None:
            return self._restored(self._model, state)
        return self._snapshots.get(state)

    def snapshot_like(self, state: State) -> Snapshot | None:
        """The snapshot of a state, or one with its values if no known run leads there."""
        ends = (one.target for one in self._starts or () if not isinstance(one.target, Trap))
        return self._snapshot(state) or next((self._restored(end, state) for end in ends), None)

    @cached_property
    def _model(self) -> Snapshot | None:
        """An initial snapshot, if values show all there is: no order of keys, and no identity."""
        kinds = (part for one in self._places for part in parts(one.type))
        if any(isinstance(one, DictType) or is_mutable(one) for one in kinds):
            return None
        ends = [one.target for one in self._starts or () if not isinstance(one.target, Trap)][:1]
        return next((end for end in ends if self._restored(end, self.values(end)) == end), None)

    def _restored(self, model: Snapshot, state: State) -> Snapshot | None:
        assert self.machine is not None
        objects = self.machine.objects
        program = self.machine.program
        with contextlib.suppress(OutOfCapacity, Trapped, TypeError), self.machine.entered():
            live, _ = objects.live(model)
            for place, value in zip(self._places, self.checked(state), strict=True):
                objects.complete(live)[place.subject] = program.stored(place.subject, value)
            return objects.snapshot(live)
        return None

    def _asked(self, states: Sequence[State], work: Callable[..., R], otherwise: R) -> R:
        """Do some work with the machine and the snapshots of some states, if they are known."""
        snapshots = [self._snapshot(one) for one in states]
        if self.machine is not None and self._starts is not None and None not in snapshots:
            with contextlib.suppress(*_NO_OPINION), self.machine.entered():
                return work(self.machine, *snapshots)
        return otherwise

    # -- steps -------------------------------------------------------------------------------------

    def initial_states(self) -> list[State | Trap]:
        """See `Semantics`."""
        found = [Transition(_START, one) for one in self._evaluator.initial_states()]

        def ask(machine: SpecMachine) -> list[Transition]:
            return self._held(found, self._starts or [], machine.initial_states)

        return [one.target for one in (found if _limited(found) else self._asked([], ask, found))]

    def successors(self, state: State) -> list[Transition]:
        """See `Semantics`."""
        with self._naming_strings(state, lambda machine, snapshot: machine.steps(snapshot)):
            found = self._evaluator.successors(state)

        def ask(machine: SpecMachine, snapshot: Snapshot) -> list[Transition]:
            calls: dict[Any, tuple[Label, list[Transition], list[MachineStep]]] = {}
            for one in found:
                calls.setdefault(call_of(one.label), (one.label, [], []))[1].append(one)
            limited = {one.label.action for one in found if _limited([one])}
            rules = [rule for name, rule in machine.rules.actions.items() if name not in limited]
            for step in machine.steps(snapshot, rules):
                calls.setdefault(call_of(step.label), (step.label, [], []))[2].append(step)
            failing = {step.label.action for step in found if isinstance(step.target, Trap)}
            told = []
            for label, theirs, own in calls.values():
                # CPython has no steps yet of a limited action, or with a string that it builds.
                again = partial(machine.labelled, snapshot, label)
                if not theirs and label.action in failing and _traps(own):
                    # Where all arguments fail, each side has picked its own to stand for them.
                    self._held(self._evaluator.taken(state, label), own, again)
                    continue
                told += theirs if _limited(theirs) else self._held(theirs, own or again(), again)
            return told

        return self._asked([state], ask, found)

    def taken(self, state: State, label: Label) -> list[Transition]:
        """See `Semantics`."""
        with self._naming_strings(state, lambda machine, at: machine.labelled(at, label)):
            found = self._evaluator.taken(state, label)

        def ask(machine: SpecMachine, snapshot: Snapshot) -> list[Transition]:
            again = partial(machine.labelled, snapshot, label)
            return self._held(found, again(), again)

        return found if _limited(found) else self._asked([state], ask, found)

    def _held(
        self, theirs: list[Transition], own: list[MachineStep], again: Callable[[], object]
    ) -> list[Transition]:
        """The evaluator's ends of one call of an action, held against CPython's."""
        assert self.machine is not None
        ends = self._note(own)
        traps = _traps(own)
        others = _traps(theirs)
        agree = ends == {one.target for one in theirs}
        if not (same_failure(self.machine, traps, others, again) if traps or others else agree):
            label = own[0].label if own else theirs[0].label
            self._differs("the start" if label is _START else str(replace(label, choices=())))
        by_choices = {one.label.choices: one.target for one in own}
        return [
            Transition(one.label, self._told(end, by_choices.get(one.label.choices)))
            if isinstance(end := one.target, Trap)
            else Transition(one.label, self.checked(end))
            for one in theirs
        ]

    def _told(self, theirs: Trap, own: object) -> Trap:
        """The evaluator's trap, in CPython's words where those have values in them."""
        if not isinstance(own, Trap):
            return theirs
        if own.subject in _LOWERED and theirs.kind in (TrapKind.EMPTY, TrapKind.INDEX):
            return replace(theirs, message=own.message)
        if own.subject == IndexError.__name__ and theirs.kind is TrapKind.MISSING:
            return nothing_to_pop(theirs.kind, theirs.subject, theirs.line)
        if own.subject == IndexError.__name__ and theirs.subject == "list":  # It has no name.
            return replace(theirs, message=own.message)
        if own.kind is not theirs.kind:
            return theirs
        if own.subject == KeyError.__name__:
            is_look_up = theirs == no_such_key(theirs.subject, theirs.line)
            what = f"key {own.detail} (KeyError)" if is_look_up else f"{own.detail} to remove"
            return replace(theirs, message=f"{theirs.subject} has no {what}{self._advice(theirs)}")
        said = own.kind is TrapKind.ASSERT and own.detail
        return replace(theirs, message=own.message) if said or own.line is None else theirs

    def _advice(self, trap: Trap) -> str:
        """The way around a missing key of a dict that is a variable."""
        kind = next((one.type for one in self._places if one.subject == trap.subject), None)
        if not isinstance(kind, DictType):
            return ""
        guard = "test with `in`, or use `.get(key)`"
        if kind.capacity is not None:
            return f"; {guard}"
        value = _FIRST.get(type(kind.value), "...")
        return f"; to start with every key, write `= each({value})`; else {guard}"

    def _differs(self, what: str) -> None:
        self.difference = self.difference or what

    @contextlib.contextmanager
    def _naming_strings(
        self, state: State, steps: Callable[..., list[MachineStep]]
    ) -> Iterator[None]:
        """Ask for the one string that CPython stores, rather than for a table of all joins."""
        try:
            yield
        except OutOfCapacity as short:
            joins = short.capacity.key is StringFact.JOINED
            for one in self._asked([state], steps, list["MachineStep"]()) if joins else ():
                if not isinstance(one.target, Trap):
                    with contextlib.suppress(Trapped, TypeError):
                        self.checked(self.values(one.target))
            raise

    def cut(self, state: State) -> list[Label]:
        """See `Semantics`."""
        found = self._evaluator.cut(state)

        def ask(machine: SpecMachine, snapshot: Snapshot) -> list[Label]:
            cuts: list[PrunedStep] = []
            machine.steps(snapshot, cuts=cuts)
            if {one.label.action for one in cuts} != {one.action for one in found}:
                self._differs("a `within`")
            return found

        return self._asked([state], ask, found)

    def printed(self, state: State, label: Label | None) -> str:
        """The output of `print` in a step from a state or, without a label, in the start to it."""
        snapshot = self._snapshot(state)
        if self.machine is None or snapshot is None:
            return ""
        if label is not None and _limited(self.taken(state, label)):
            return ""
        from .cpython.machine import AliasedState
        from .cpython.semantics import CPythonSemantics

        with contextlib.suppress(*_NO_OPINION):
            exact = AliasedState.of(self.machine, snapshot)
            return CPythonSemantics(self.machine).printed(exact, label)
        return ""

    # -- properties --------------------------------------------------------------------------------

    def holds(
        self,
        property_name: str,
        state: State,
        after: State | None = None,
        *,
        arguments: tuple[Value, ...] = (),
    ) -> bool:
        """See `Semantics`."""
        theirs = partial(self._evaluator.holds, property_name, state, after, arguments=arguments)
        states = [state] if after is None else [state, after]
        return self._truth(property_name, "function", states, arguments, theirs)

    def demands(
        self, property_name: str, state: State, *, arguments: tuple[Value, ...] = ()
    ) -> bool:
        """See `Semantics`."""
        theirs = partial(self._evaluator.demands, property_name, state, arguments=arguments)
        return self._truth(property_name, "when", [state], arguments, theirs)

    def settled(self, property_name: str, state: State) -> bool:
        """See `Semantics`."""
        theirs = partial(self._evaluator.settled, property_name, state)
        return self._truth(property_name, "once", [state], (), theirs)

    def formula_of(self, property_name: str, arguments: tuple[Value, ...]) -> Formula:
        """See `TemporalSemantics`."""
        return self._evaluator.formula_of(property_name, arguments)

    def assumed_formulas(self) -> dict[str, Formula]:
        """See `TemporalSemantics`."""
        return self._evaluator.assumed_formulas()

    def atom_holds(self, atom: ClaimAtom, state: State, after: State | None) -> bool:
        """See `TemporalSemantics`."""

        def own(machine: SpecMachine, *snapshots: Snapshot) -> bool:
            rule = machine.rules.claims[atom.claim].temporal
            assert rule is not None
            predicate, arguments = rule.predicate_of(atom.atom)
            return machine.is_true(predicate, snapshots, arguments)

        theirs = partial(self._evaluator.atom_holds, atom, state, after)
        return self._value(atom.claim, [state] if after is None else [state, after], own, theirs)

    def atom_text(self, atom: ClaimAtom) -> str:
        """See `TemporalSemantics`."""
        return self._evaluator.atom_text(atom)

    def _truth(
        self,
        name: str,
        part: str,
        states: Sequence[State],
        arguments: Sequence[Value],
        theirs: Callable[[], bool],
    ) -> bool:
        def own(machine: SpecMachine, *snapshots: Snapshot) -> bool:
            return machine.is_true(getattr(machine.rules.claims[name], part), snapshots, arguments)

        return self._value(name, states, own, theirs)

    def value_of(self, function: Callable[[Any], object], state: State) -> object:
        """CPython's result of a function of the spec, in objects that have the state's values.

        Raises `Trapped`.
        """
        snapshot = self.snapshot_like(state)
        if self.machine is None or snapshot is None:
            raise Trapped(Trap(TrapKind.NARROW, "the state", "CPython cannot rebuild the state"))
        with self.machine.entered():
            return self.machine.value_of(function, snapshot)

    def allowed(self, state: State) -> bool:
        """See `Semantics`."""
        theirs = partial(self._evaluator.allowed, state)

        def own(machine: SpecMachine, snapshot: Snapshot) -> bool:
            return machine.allowed(snapshot)

        return self._value("the constraint", [state], own, theirs)

    def abstract(self, refinement_name: str, state: State) -> State:
        """See `Semantics`."""
        (link,) = (one for one in self._evaluator.spec.refinements if one.name == refinement_name)
        names = [one.name for one in link.abstract.variables]

        def own(machine: SpecMachine, snapshot: Snapshot) -> State:
            return _shown(*machine.abstract(refinement_name, snapshot), names)

        theirs = partial(self._evaluator.abstract, refinement_name, state)
        return self._value(refinement_name, [state], own, theirs)

    def _value(
        self, name: str, states: Sequence[State], own: Callable[..., R], theirs: Callable[[], R]
    ) -> R:
        """The value of a method that only looks. Raises `Trapped`."""
        found = _caught(theirs)

        def ask(machine: SpecMachine, *snapshots: Snapshot) -> R | Trap:
            again = partial(own, machine, *snapshots)
            ours = _caught(again)
            traps, others = ([one] if isinstance(one, Trap) else [] for one in (ours, found))
            fails = traps or others
            if not (same_failure(machine, traps, others, again) if fails else ours == found):
                self._differs(name)
            return self._told(found, ours) if isinstance(found, Trap) else found

        if not (isinstance(found, Trap) and is_limit(found)):
            found = self._asked(states, ask, found)
        if isinstance(found, Trap):
            raise Trapped(found)
        return found


def same_failure(
    machine: SpecMachine, own: Sequence[Trap], theirs: Sequence[Trap], again: Callable[[], object]
) -> bool:
    """True if the traps of CPython and those of compiled code mean the same verdict.

    `again` repeats CPython's side.
    """
    # Compiled code enforces a declared bound within a step, and CPython after it.
    if any(one.kind is TrapKind.BOUND and not is_limit(one) for one in theirs):
        return True
    if own and theirs:
        asserted = [{one.kind is TrapKind.ASSERT for one in side} for side in (own, theirs)]
        return bool(asserted[0] & asserted[1])
    # Compiled code fails if some order of a set does, and CPython has taken one order.
    ordinary = any(is_about_order(one.subject) or not is_limit(one) for one in theirs)
    return ordinary and machine.sees_order(again)


def _shown(machine: SpecMachine, snapshot: Snapshot, names: Sequence[str]) -> State:
    places = map(list(machine.program.variables).index, names)
    return tuple([machine.objects.value(snapshot[at], snapshot, at) for at in places])


def _traps(steps: Sequence[Transition | MachineStep]) -> list[Trap]:
    return [one.target for one in steps if isinstance(one.target, Trap)]


def _limited(steps: Sequence[Transition]) -> bool:
    """True if the engines give up on one of these steps. CPython might never end it."""
    return any(map(is_limit, _traps(steps)))


def _caught(work: Callable[[], R]) -> R | Trap:
    try:
        return work()
    except Trapped as trapped:
        return trapped.trap
