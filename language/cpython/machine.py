"""Takes the steps of a spec: calls each action on a restored state, once for each way to choose."""

from __future__ import annotations

import contextlib
import dataclasses
import dis
from collections import deque
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from functools import lru_cache, partial
from pathlib import Path
from types import FrameType
from typing import Any

from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, OmissionKind

from ..base.attributes import replaced
from ..base.failures import UNDECLARED, UNFOLLOWED, ActionDisabled, BeyondBound
from ..base.kinds import TrapKind
from ..declare.formulas import ClassAtom
from ..declare.members import DeclarationError
from ..declare.processes import expansion_of, variables_of
from ..machine import (
    OF_CLASSES,
    Image,
    MachineStep,
    Predicate,
    PrunedStep,
    SearchHooks,
    UncheckedClaim,
)
from ..undone_changes import UndoneChanges
from ..values.core import Value
from ..values.labels import Label, Trap, Trapped
from .abstraction import RefinementTracker
from .arguments import ArgProbeOutcome, ArgumentEnumerator, Binding
from .failures import trap_of
from .guards import is_switched_off
from .instrumented import PERMUTED
from .memo import grafted, kept_in
from .object_structure import attributes_of, is_written_in_python
from .objects import StateRestorer
from .probes import probing
from .program import SpecProgram
from .properties import PropertyEvaluator
from .rules import ActionRule, Function
from .snapshots import FrozenObject, Snapshot, SnapshotReader, UnstorableError, is_set_of_values
from .views import plain_result

_GUESSED = "strings other than those that the spec names were not tried"
_NARROWED = "failures ahead of the guard for other values than it admits were not looked for"


class AliasedState(tuple[Value, ...]):
    """A state that knows what its values do not show: sharing, classes and the order of dicts."""

    machine: SpecMachine
    snapshot: Snapshot

    @classmethod
    def of(cls, machine: SpecMachine, snapshot: Snapshot) -> AliasedState:
        """The state of a snapshot."""
        made = cls(machine.objects.state(snapshot))
        made.machine = machine
        made.snapshot = snapshot
        return made

    def __eq__(self, other: object) -> bool:
        if isinstance(other, AliasedState) and other.machine is self.machine:
            return self.snapshot == other.snapshot
        return tuple(self) == other

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = tuple.__hash__

    def __reduce__(self) -> tuple[Any, ...]:
        return tuple, (tuple(self),)


@dataclasses.dataclass(eq=False)
class _Call:
    """An action with arguments. It exists once, so it is quick to look up."""

    rule: ActionRule
    binding: Binding


_Changes = list[tuple[int, FrozenObject]]
_Edits = list[tuple[int, Callable[[FrozenObject], FrozenObject]]]
_Effect = tuple[Label, Trap | None, _Changes, _Edits]
"""A step as its trap, or as new values of variables, and functions of their old values."""
_Recorded = tuple[Sequence[PrunedStep], Sequence[_Effect]]
_DISABLED: _Recorded = (), ()


class SpecMachine(PropertyEvaluator):
    """A program as a transition system over snapshots. See `Machine`."""

    conventions = OF_CLASSES
    action_constraint: Predicate | None = None
    unchecked: Sequence[UncheckedClaim] = ()
    has_behaviour = True
    hooks = SearchHooks()

    def __init__(
        self, program: SpecProgram, added: Mapping[str, Function], *, ordering: bool = True
    ):
        super().__init__(program, added, ordering=ordering)
        self.on_end: Callable[[MachineStep], object] | None = None
        """Is told of each step, while `output` is still that of the step."""
        self.by_identity: set[tuple[str, str]] = set()
        """Actions with a parameter that has been an object which its fields do not identify."""
        self._returned: object = None
        self._deadline: Deadline | None = None
        self._arguments: dict[ActionRule, ArgumentEnumerator] = {}
        self._labels: dict[tuple[ActionRule, Binding], Label] = {}
        self._calls: dict[tuple[ActionRule, Binding], _Call] = {}
        self._always: dict[ActionRule, tuple[_Call, ...]] = {}
        self._edited = lru_cache(maxsize=1 << 17)(self.objects.store.edited)
        loops = expansion_of(program.spec).waiting
        self._undone = UndoneChanges(loops)
        self._trials = {
            rule: dataclasses.replace(rule, function=self._undone.trial(rule.function))
            for rule in (self.rules.actions.values() if loops else ())
        }

    @property
    def variables(self) -> tuple[str, ...]:
        """See `Machine`."""
        return self.program.names

    def shown(self, state: Snapshot) -> AliasedState:
        """See `Machine`."""
        return AliasedState.of(self, state)

    def tracker(self, refinement: str) -> Callable[[Image | None, Snapshot], Image]:
        """See `Machine`."""
        return RefinementTracker(self, refinement).after

    def reduction(self, *, symmetry: bool) -> None:
        """A class declares no view, and only the compiler can verify its symmetry."""

    def is_true(
        self, function: Any, states: Sequence[Snapshot], arguments: Sequence[Any] = ()
    ) -> bool:
        """See `Machine`. The predicate may be an atom of a formula."""
        if type(function) is not ClassAtom:
            return super().is_true(function, states, arguments)
        if function.of_actions:
            return self._has_step(function, *states) is not function.opposite
        method = getattr(self.program.spec, *function.steps)
        values = [value for _, value in function.arguments]
        return super().is_true(method, states, values) is not function.opposite

    def _has_step(self, atom: ClassAtom, state: Snapshot, after: Snapshot | None = None) -> bool:
        """True if an atom has a step to `after` or, without that, to another state or a bound."""
        cuts: list[PrunedStep] = []
        steps = self.steps(state, [self.rules.actions[name] for name in atom.steps], cuts)
        if after is None:
            labels = [step.label for step in steps if step.target != state]
            labels += [cut.label for cut in cuts]
        else:
            labels = [step.label for step in steps if step.target == after]
        return any(all(given in label.parameters for given in atom.arguments) for label in labels)

    def has_assertions(self) -> bool:
        """True if the code has an `assert` or a `raise`."""
        return any(dis.opmap["RAISE_VARARGS"] in code.co_code[::2] for code in self.reach.codes())

    def is_switched_off(self, action: str) -> bool:
        """See `Machine`."""
        return is_switched_off(self.rules.actions[action].function, self.program.parameters)

    def objection(self) -> str:
        """A process means what its coroutine does, whose locals keep their identity at a point."""
        if self.objects.trials.identity_tests and variables_of(self.program.spec):
            return "a real coroutine may give another answer to an `is`"
        return ""

    def omissions(self) -> Iterator[Omission]:
        """The values, orders and identities that CPython has left out so far."""
        late: set[str] = set()
        for name, rule in self.rules.actions.items():
            arguments = self.arguments(rule)
            late |= {f"{name}({parameter})" for parameter in arguments.late}
            for parameters, why in (arguments.guessed, _GUESSED), (arguments.narrowed, _NARROWED):
                for parameter in sorted(parameters):
                    yield OmissionKind.UNTRIED_VALUE.of(f"{name}({parameter})", why)
        if late:
            yield OmissionKind.LATE_GUARD.of(", ".join(sorted(late)))
        if self.objects.trials.sampled:
            sets = f"every order of a set with more than {PERMUTED} elements"
            yield OmissionKind.UNTRIED_ORDER.of(sets, "some were tried")
        for function in self.objects.trials.untried_functions():
            yield OmissionKind.NO_SOURCE.of(function.__name__)
        for file, line in sorted(self.objects.trials.identity_tests):
            yield OmissionKind.VALUE_IDENTITY.of(f"{Path(file).name}:{line}")

    def initial_states(self, cuts: list[PrunedStep] | None = None) -> list[Snapshot | Trap]:
        """The states after `@start`. Raises DeclarationError if a variable has no value there."""
        try:
            found: list[Snapshot | Trap] = [self.objects.declared()]
        except Trapped as trapped:
            return [trapped.trap]
        for rule in self.rules.starts.values():
            before = found
            found = []
            for state in before:
                steps = [] if isinstance(state, Trap) else self.steps(state, [rule], cuts)
                found += [state] if isinstance(state, Trap) else [step.target for step in steps]
        for end in found:
            for name in [] if isinstance(end, Trap) else self.objects.unset(end):
                advice = "give it one in the class body, or set it in a `@start` method"
                owner = self.program.variables[name].owner
                message = f"the variable {name} has no initial value"
                raise DeclarationError(message, owner, name, advice)
        return found

    def steps(
        self,
        state: Snapshot,
        rules: Iterable[ActionRule] | None = None,
        cuts: list[PrunedStep] | None = None,
        lifted: Container[str] = (),
    ) -> list[MachineStep]:
        """The enabled steps out of a state. In the `lifted` actions, `within` does nothing."""
        found: list[MachineStep] = []
        runs = self._runs
        cuts = [] if cuts is None else cuts
        rules = self.rules.actions.values() if rules is None else rules
        if lifted or not self._remembers(state):
            for rule in rules:
                self._run.lifted = rule.name in lifted
                for binding in self.arguments(rule).bindings(state):
                    found += self.taken(rule, state, binding, cuts)
                self._run.lifted = False
        else:
            found = self._recalled(rules, state, cuts)
        if self._runs != runs:
            self._require_no_change(None)
        return found

    def unbounded(self) -> contextlib.AbstractContextManager[None]:
        """Within it, `within` does nothing in the steps that are `taken`."""
        return replaced(self._run, "lifted", True)

    @contextlib.contextmanager
    def dropping(
        self,
        guards: Callable[[FrameType], Sequence[Value]],
        options: Callable[[Sequence[Value]], list[Value]],
    ) -> Iterator[None]:
        """Within it, a step passes a false `require` for whose frame there are some `guards`.

        They become choices of its label. Steps are remembered, so the answers must never change.
        It passes a `choose` from nothing likewise, if there are `options` after its choices so far.
        """

        def passes(frame: FrameType) -> bool:
            dropped = () if probing.either else guards(frame)
            self._run.note(dropped)
            return bool(dropped)

        def substitutes(frame: FrameType) -> list[Value]:
            found = options(self._run.chosen)
            return found if found and passes(frame) else []

        run = self._run
        with replaced(run, "passes_guard", passes), replaced(run, "substitutes", substitutes):
            yield

    @contextlib.contextmanager
    def until(self, deadline: Deadline) -> Iterator[None]:
        """Within it, LimitReached may be raised between two steps out of the same state."""
        self._deadline = deadline
        try:
            yield
        finally:
            self._deadline = None
            self._run.rewind()
            self.objects.read.clear()

    def steps_with(
        self, rule: ActionRule, state: Snapshot, bindings: Iterable[Binding]
    ) -> list[MachineStep]:
        """The steps of an action with some arguments, whatever values its guards would give."""
        if not self._remembers(state):
            return [step for binding in bindings for step in self.taken(rule, state, binding)]
        calls = tuple(self._call(rule, binding) for binding in bindings)
        return self._recalled([rule], state, [], calls) if calls else []

    def _recalled(
        self,
        rules: Iterable[ActionRule],
        state: Snapshot,
        cuts: list[PrunedStep],
        given: tuple[_Call, ...] = (),
    ) -> list[MachineStep]:
        """The steps of some actions. They run only where they read values that are new to them."""
        found = []
        recall = self._memo.get
        for rule in rules:
            calls = given or self._always.get(rule) or recall(rule, state)
            for call in self._calls_of(rule, state) if calls is None else calls:
                known = recall(call, state) or self._learned(call, state)
                if known is _DISABLED:
                    continue
                cuts += known[0]
                for label, trap, changes, edits in known[1]:
                    target = list(state)
                    for at, value in changes:
                        target[at] = value
                    for at, edit in edits:
                        target[at] = edit(state[at])
                    found.append(MachineStep(label, trap or tuple(target)))
        return found

    def _calls_of(self, rule: ActionRule, state: Snapshot) -> tuple[_Call, ...]:
        """Find the arguments to try, and remember them."""
        self.objects.read.clear()
        every = self.arguments(rule).bindings(state)
        calls = tuple([self._call(rule, arguments) for arguments in every])
        self._memo.put(rule, state, self.objects.read.taken(), calls)
        if not self.arguments(rule).vary:
            self._always[rule] = calls
        return calls

    def _call(self, rule: ActionRule, arguments: Binding) -> _Call:
        return self._calls.setdefault((rule, arguments), _Call(rule, arguments))

    def _learned(self, call: _Call, state: Snapshot) -> _Recorded:
        """Run an action with some arguments, and remember what it does."""
        read = self.objects.read
        cuts = list[PrunedStep]()
        read.clear(fine=True)
        steps = self.taken(call.rule, state, call.binding, cuts)
        effects = [self._effect(state, step) for step in steps]
        known = (cuts, effects) if cuts or effects else _DISABLED
        self._memo.put(call, state, read.taken(), known)
        return known

    def _effect(self, state: Snapshot, step: MachineStep) -> _Effect:
        if isinstance(step.target, Trap):
            return step.label, step.target, [], []
        changes = _Changes()
        edits = _Edits()
        whole = self.objects.read.whole
        for at, (old, new) in enumerate(zip(state, step.target, strict=True)):
            if new is old:
                continue
            if at not in whole and is_set_of_values(old):
                before = frozenset(old.parts)
                after = frozenset(new.parts)
                edits.append((at, partial(self._edited, before - after, after - before)))
            elif at not in whole and (kept := kept_in(old, new)):
                edits.append((at, partial(grafted, self.objects.store, new, kept)))
            else:
                changes.append((at, new))
        return step.label, None, changes, edits

    def arguments(self, rule: ActionRule) -> ArgumentEnumerator:
        """The values of the parameters of an action."""
        if rule not in self._arguments:
            self._arguments[rule] = ArgumentEnumerator(rule, self.objects, self._attempt)
        return self._arguments[rule]

    def labelled(self, state: Snapshot, label: Label) -> list[MachineStep]:
        """The steps with the action and the arguments of a label."""
        rule = self.rules.actions.get(label.action)
        if rule is None:
            return []
        every = self.arguments(rule).bindings(state)
        wanted = label.parameters
        found = [
            arguments
            for arguments in every
            if self._label(rule, state, arguments).parameters == wanted
        ]
        if not found and self.arguments(rule).vary:
            found = self.arguments(rule).binding_of([value for _, value in label.parameters])
        return [step for arguments in found for step in self.taken(rule, state, arguments)]

    def result(self) -> Value:
        """The value that the action has returned. It is valid within `on_end`."""
        return self.objects.view(plain_result(self._returned))

    def with_results(self, state: Snapshot, label: Label) -> list[tuple[MachineStep, Value]]:
        """The steps that a label can denote, each with the value that its action returns."""
        found: list[tuple[MachineStep, Value]] = []

        def note(step: MachineStep) -> None:
            if step.label.is_told_as(label):
                found.append((step, self.result()))

        with replaced(self, "on_end", note), self.entered():
            for rule, binding in self._known_calls(label):
                self.taken(rule, state, binding)
            if not found:  # Finding all arguments in a state takes many runs of the action.
                self.labelled(state, label)
        return found

    def _known_calls(self, label: Label) -> list[tuple[ActionRule, Binding]]:
        """The call with the very values of a label, if they are immutable and were found before."""
        if (rule := self.rules.actions.get(label.action)) is None:
            return []
        own = self.arguments(rule).binding_of([value for _, value in label.parameters])
        fixed = (binding for binding in own if all(argument.fixed for argument in binding))
        return [(rule, binding) for binding in fixed if (rule, binding) in self._labels]

    def taken(
        self,
        rule: ActionRule,
        state: Snapshot,
        binding: Binding,
        cuts: list[PrunedStep] | None = None,
    ) -> list[MachineStep]:
        """The steps of an action with some arguments."""
        found, unordered = self._outcomes(rule, state, binding, cuts)
        if found and (trial := self._trials.get(rule)):
            found = self._outcomes(trial, state, binding, None, self._undone)[0] or found
        if not unordered or any(map(_is_unfollowed, found)):
            return found
        tried = self._in_other_orders(
            lambda sets: self._outcomes(rule, state, binding, None, sets)[0]
        )
        if all(_ends(steps, None) == _ends(found, None) for steps in tried):
            return found
        self.objects.read.widen()  # Views can be equal because of any part.
        # Objects lie elsewhere in each run, so Python's own order may have lost some choices.
        first = _ends(tried[0], self.objects)
        same = (_ends(steps, self.objects) == first for steps in tried)
        if _ends(found, self.objects) <= first and all(same):
            # The order of the set lives on in that of a dict, where a later step may see it.
            return list(dict.fromkeys(step for steps in (*tried, found) for step in steps))
        return [MachineStep(self._label(rule, state, binding), self._order_trap())]

    def _outcomes(
        self,
        rule: ActionRule,
        state: Snapshot,
        binding: Binding,
        cuts: list[PrunedStep] | None,
        sets: Mapping[type, type] | None = None,
    ) -> tuple[list[MachineStep], bool]:
        """The steps, and True if the order of a set may have played a part."""
        run = self._run
        objects = self.objects
        found = []
        unordered = False
        while True:
            if self._deadline is not None:
                self._deadline.check()
            live, thawing = objects.live(state, sets)
            arguments = [
                argument.value if argument.fixed and not sets else self._thawed(argument, thawing)
                for argument in binding
            ]
            for name, frozen, argument in zip(rule.parameters, binding, arguments, strict=True):
                if frozen.linked and _holds_identity(argument):
                    self.by_identity.add((rule.name, name))
            traced = objects.store.holds_library
            if traced:
                with objects.copies(live, thawing).made(self.files):
                    target = self._ended(rule.function, live, arguments)
            else:
                target = self._ended(
                    rule.function, live, arguments, is_trial=sets is objects.trials.sets
                )
            if objects.store.holds_library and not traced:
                run.sizes = []
                run.chosen = []
                continue
            if target is not None:
                self._require_no_change(rule)
                label = self._label(rule, state, binding)
                if run.chosen:
                    label = Label(label.action, label.kind, label.parameters, tuple(run.chosen))
                found.append(MachineStep(label, target))
                if self.on_end is not None:
                    self.on_end(found[-1])
            elif cuts is not None and isinstance(run.stopped, BeyondBound):
                label = self._label(rule, state, binding)
                cuts.append(PrunedStep(label, str(run.stopped), tuple(run.chosen)))
            unordered = unordered or (self.ordering and self._needs_trial(thawing, binding))
            thawing.live = None  # Without this circle, the objects need no garbage collection.
            if not (run.sizes and run.advance()):
                return found, unordered

    def _thawed(self, argument: Any, thawing: SnapshotReader) -> Any:
        if argument.linked:
            self.objects.complete(thawing.live)
        thawing.made = thawing.objects[-1] = []
        return thawing.one(argument)

    def _ended(
        self, function: Function, live: Any, arguments: list[Any], *, is_trial: bool = False
    ) -> Snapshot | Trap | None:
        """The state after a call, or its trap; None if a guard was false, even if it was caught."""
        run = self._run
        run.stopped = self._returned = None
        if self.output is not None:
            self.output.seek(0)
            self.output.truncate()
        self._runs += 1
        try:
            try:
                with self.objects.read:
                    self._returned = function(live, *arguments)
            finally:
                if self.objects.store.has_weak and not run.stopped:
                    self.objects.require_alive(live)
            return (
                None
                if run.stopped or (is_trial and self._is_idle())
                else self.objects.snapshot(live)
            )
        except ActionDisabled:
            return None
        except MemoryError:
            raise
        except UnstorableError as error:
            self.objects.read.widen()
            return Trap(TrapKind.LIMIT, "the state", str(error))
        except self._failures as error:
            self.objects.read.widen()  # The message may show any object.
            return None if run.stopped else trap_of(error, self.files)
        finally:
            self._runs += 1

    def _is_idle(self) -> bool:
        """True if the end of a trial is of no use: its only run has seen no order."""
        may_see = self.objects.converts or self._run.sizes  # A snapshot can make a `Seq` of a set.
        return self.objects.trials.longest < 2 and not may_see and self.on_end is None

    def _label(self, rule: ActionRule, state: Snapshot, binding: Binding) -> Label:
        label = self._labels.get((rule, binding))
        if label is None:
            values = (self.objects.value(argument, state) for argument in binding)
            label = Label(rule.name, rule.kind, tuple(zip(rule.parameters, values, strict=True)))
            if not any(argument.linked for argument in binding):
                self._labels[rule, binding] = label
        return label

    def _attempt(
        self, rule: ActionRule, state: Snapshot, made: Callable[[SnapshotReader], list[Any]]
    ) -> ArgProbeOutcome:
        """Run an action on probes, with all its choices. Raises what they raise."""
        if self._deadline is not None:
            self._deadline.check()
        run = self._run
        probing.either = run.choose
        probing.raised = None
        self._runs += 1
        try:
            with self.objects.trials.trying():
                while True:
                    live, thawing = self.objects.live(state)
                    run.stopped = None
                    found = ArgProbeOutcome.OPEN
                    try:
                        rule.function(live, *made(thawing))
                    except ActionDisabled as guard:
                        run.stopped = run.stopped or guard
                    except self._failures as error:
                        if not isinstance(error, TypeError):
                            found = ArgProbeOutcome.FAILS
                    if probing.raised is not None:
                        raise probing.raised
                    if run.stopped is None:
                        return found
                    if isinstance(run.stopped, BeyondBound):
                        return ArgProbeOutcome.OPEN
                    if not run.advance():
                        return ArgProbeOutcome.DISABLED
        finally:
            self._runs += 1
            probing.either = probing.raised = None
            run.rewind()


def _is_unfollowed(step: MachineStep) -> bool:
    return isinstance(step.target, Trap) and step.target.subject in (UNFOLLOWED, UNDECLARED)


def _ends(steps: list[MachineStep], objects: StateRestorer | None) -> set[object]:
    """The ends of some steps: exactly or, with `objects`, as traces show them."""
    ends: set[object] = set()
    for step in steps:
        if isinstance(step.target, Trap):
            ends.add(step.target.kind)
        else:
            ends.add(objects.state(step.target) if objects else step.target)
    return ends


def _holds_identity(value: Any) -> bool:
    """True unless the values that a trace shows decide `==` for an argument."""
    if isinstance(value, tuple | frozenset | list | set | deque | dict):
        return any(map(_holds_identity, value.items() if isinstance(value, dict) else value))
    if not is_written_in_python(value):
        return False
    code = getattr(type(value).__eq__, "__code__", None)
    if code is None or not code.co_qualname.startswith("__create_fn__"):
        return True
    own = attributes_of(value)
    compared = {field.name for field in dataclasses.fields(value) if field.compare}
    return own.keys() != compared or any(map(_holds_identity, own.values()))
