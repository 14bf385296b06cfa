"""Keeps a run of the spec for each key, and decides if the code's view of a key fits its run."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from functools import lru_cache
from operator import methodcaller
from typing import Any, NamedTuple

from quorate.harness.adapter import AnyAdapter
from quorate.harness.lockstep.results import SpecResults
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition, Trap
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.partial_states import Named
from quorate.traces.spec_run import SpecRun

SHARED_KINDS = Kind.CRASH, Kind.RESTART, Kind.PARTITION, Kind.HEAL
"""The kinds of step that always concern all keys."""
_KEPT = 1 << 14  # states whose steps are kept in memory
_AMBIGUOUS = 16  # the most runs that may explain the view of one key


class KeyHistory(NamedTuple):
    """A run of the spec that explains all that a key has shown, with its `SpecResults` state.

    `wrong_result` has the differences in the result of its last step, unless results are binding.
    """

    run: SpecRun
    snapshots: Sequence[Any]
    wrong_result: tuple[FieldDiff, ...] = ()

    @property
    def last(self) -> State:
        """The state that the key is in."""
        return self.run.states[-1]


class KeyMismatch(Exception):
    """The view of a key fits no run of the spec. `run` is the one that comes nearest."""

    def __init__(self, key: int, run: SpecRun, differences: tuple[FieldDiff, ...]) -> None:
        super().__init__(key)
        self.key = key
        self.run = run
        self.differences = differences


class Undecidable(Exception):
    """A run cannot be judged any further. The message says why."""


class _Fit(NamedTuple):
    history: KeyHistory
    differences: tuple[FieldDiff, ...]
    has_moved: bool


class KeyJudge:
    """Judges steps of several keys. The actions in `shared` may concern any of them.

    A step of one key must leave all others as they are. A shared step needs all keys to allow it.
    After it, each key has either taken it or stayed as it was, and at least one has taken it. No
    key escapes a fault.
    """

    def __init__(self, instance: Instance, adapter: AnyAdapter, shared: Collection[str]) -> None:
        actions = instance.ir.actions
        self.shared = {*shared, *(action.name for action in actions if action.kind in SHARED_KINDS)}
        self.names = tuple(variable.name for variable in instance.ir.variables)
        self._evaluator = AutoCapacityEvaluator(instance, instance)
        self._results = SpecResults.of(instance.reference(), adapter)
        self.steps = lru_cache(_KEPT)(self._steps)

    def records_result(self, action: str) -> bool:
        """True if a step has a result of its own, and a wrong one does not end the run."""
        results = self._results
        if results is None or results.are_binding or action in self.shared:
            return False
        return action in results.returning

    def starts(self) -> list[State]:
        """The initial states."""
        found = self._evaluator(lambda spec: spec.initial_states())
        return [state for state in found if not isinstance(state, Trap)]

    def begun(self, state: State) -> KeyHistory:
        """The history of a key that has taken no step."""
        snapshots = self._results.start(self.named(state)) if self._results else ()
        return KeyHistory(SpecRun((state,)), snapshots)

    def named(self, state: State) -> Named:
        """A state as the adapter gets it."""
        return dict(zip(self.names, state, strict=True))

    def _steps(self, state: State, action: str) -> tuple[list[Transition], bool]:
        """The steps of an action, and True if a bound or a failure of the spec hides some."""
        steps, is_cut = self._evaluator(methodcaller("steps_of", action, state))
        sound = [step for step in steps if not isinstance(step.target, Trap)]
        return sound, is_cut or len(sound) < len(steps)

    def like(self, state: State, label: Label) -> Iterator[Transition]:
        """The steps with the action and the arguments of a label, whatever they choose."""
        steps, _ = self.steps(state, label.action)
        return (step for step in steps if step.label.parameters == label.parameters)

    def allows(self, histories: Sequence[KeyHistory], label: Label) -> bool:
        """True if a key can take a step, whichever of its histories is the true one."""
        return all(any(self.like(history.last, label)) for history in histories)

    def judged(
        self,
        keys: Sequence[Sequence[KeyHistory]],
        actor: int,
        label: Label,
        views: Sequence[Named],
        result: object,
    ) -> list[list[KeyHistory]]:
        """The histories of all keys after an allowed step. Raises KeyMismatch and Undecidable."""
        is_shared = label.action in self.shared
        fits: list[list[_Fit]] = []
        for key, (histories, view) in enumerate(zip(keys, views, strict=True)):
            fits.append([])
            for history in histories:
                moved = []
                if is_shared or key == actor:
                    moved = list(self._moved(history, label, view, result))
                fits[key] += moved
                if not moved or (is_shared and label.kind not in SHARED_KINDS):
                    differences = state_differences(self.named(history.last), view)
                    fits[key].append(_Fit(history, differences, has_moved=False))
        unexplained = [key for key, own in enumerate(fits) if all(fit.differences for fit in own)]
        is_taken = any(fit.has_moved and not fit.differences for own in fits for fit in own)
        if not is_taken:
            fits[actor] = [fit for fit in fits[actor] if fit.has_moved]
        if is_taken and not unexplained:
            return [_agreeing(own) for own in fits]
        cut = {key for key, own in enumerate(keys) if is_shared and self._is_cut(own, label)}
        for key in unexplained:
            if key not in cut:
                raise _mismatch(key, fits[key])
        if cut:
            raise Undecidable(f"`{label.action}` may have taken a key beyond a bound of the spec")
        raise _mismatch(actor, fits[actor])

    def _is_cut(self, histories: Sequence[KeyHistory], label: Label) -> bool:
        return any(self.steps(history.last, label.action)[1] for history in histories)

    def _moved(
        self, history: KeyHistory, label: Label, view: Named, result: object
    ) -> Iterator[_Fit]:
        for step in self.like(history.last, label):
            assert not isinstance(step.target, Trap)
            after = self.named(step.target)
            differences = state_differences(after, view)
            snapshots = history.snapshots
            wrong: tuple[FieldDiff, ...] = ()
            if self._results is not None and not differences:
                snapshots, wrong = self._results.step(snapshots, step.label, after, result)
                # The result of a shared step is that of all keys together, which the spec lacks.
                wrong = () if label.action in self.shared else wrong
                differences = wrong if self._results.are_binding else ()
            run = SpecRun((*history.run.states, step.target), (*history.run.labels, step.label))
            yield _Fit(KeyHistory(run, snapshots, wrong), differences, has_moved=True)


def _mismatch(key: int, fits: Sequence[_Fit]) -> KeyMismatch:
    nearest = min(fits, key=lambda fit: len(fit.differences))
    return KeyMismatch(key, nearest.history.run, nearest.differences)


def _agreeing(fits: Sequence[_Fit]) -> list[KeyHistory]:
    agreeing = [fit.history for fit in fits if not fit.differences]
    right = [history for history in agreeing if not history.wrong_result]
    # A result that may be an accident rules out no state, but one right explanation is enough.
    histories = {history.last: history for history in (*agreeing, *right)}
    if len(histories) > _AMBIGUOUS:
        raise Undecidable(f"more than {_AMBIGUOUS} states of the spec fit what a key shows")
    return list(histories.values())
