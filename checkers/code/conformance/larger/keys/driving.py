"""Drives one session through steps of several keys, and reads every key after each step."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple, cast

from quorate.checkers.code.judge.choices import FittingRun
from quorate.checkers.code.judge.keys import (
    SHARED_KINDS,
    KeyJudge,
    KeyMismatch,
    Undecidable,
)
from quorate.harness.lockstep.result_record import ReturningRun
from quorate.harness.lockstep.runner import Runner
from quorate.harness.lockstep.steps import KeyedStep
from quorate.harness.lockstep.stops import ReasonParts, ReplayStopped
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.support.plurals import counted
from quorate.support.processes import announce_finding
from quorate.traces.partial_states import Named
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import KeyedSteps, Outcome

from ...result import Divergence, divergence_of
from ..driving import RunCounts, RunProposer

Histories = list[list[FittingRun]]
"""For each key, the runs of the spec that explain it."""


class KeyedWalk(NamedTuple):
    """A run to take with so many `keys`, which all begin in the state `start`.

    `steps` yields each key with its step. It gets the histories, which change as it is read,
    because the code decides which keys take a shared step. Impossible steps are left out.
    """

    start: State
    keys: int
    steps: Callable[[Histories], Iterable[tuple[int, Label]]]


class KeyedFailure(NamedTuple):
    """The steps up to a divergence, and the run of the key that shows it."""

    steps: KeyedSteps
    run: SpecRun
    divergence: Divergence
    hangs: bool = False


class KeyDriver(RunProposer[KeyedWalk, KeyedFailure]):
    """Drives walks, each in a new session, until one fails. `taken` has the last one's steps.

    `dropped` counts the walks that ended without a verdict, by their reason.
    """

    def __init__(self, runner: Runner, judge: KeyJudge, done: RunCounts) -> None:
        super().__init__(runner, done)
        self.taken: list[tuple[int, Label]] = []
        self.dropped: Counter[str] = Counter()
        self._held_back: set[str] = set()
        self._agreed: set[str] = set()
        self._judge = judge
        self._keys: Histories = []

    def _propose(self, walk: KeyedWalk) -> None:
        runner = self.runner
        self.taken = []
        self._keys = [[self._judge.begun(walk.start)]] * walk.keys
        is_judged = True
        try:
            if stops := runner.take(runner.named(walk.start), self._steps(walk)):
                self.failure = self._failed(stops[0].stopped)
        except (Undecidable, CapacityLimitReached) as error:
            self.dropped[str(error).partition("\n")[0]] += 1
            is_judged = False
        except KeyMismatch as mismatch:
            self.failure = self._mismatched(mismatch)
            announce_finding(self.failure.divergence.reason)
        self.done.runs += is_judged and not runner.given_up

    def _steps(self, walk: KeyedWalk) -> Iterator[KeyedStep]:
        judge = self._judge
        for key, label in walk.steps(self._keys):
            if not judge.allows(self._keys[key], label):
                continue
            is_shared = label.action in judge.shared
            if is_shared and not all(judge.allows(own, label) for own in self._keys):
                self._held_back.add(label.action)
                continue
            options = judge.like(self._keys[key][0].last, label)
            step = next((step for step in options if step.label == label), options[0])
            assert not isinstance(step.target, Trap)
            self.taken.append((key, step.label))
            before = [judge.named(own[0].last) for own in self._keys]
            after = judge.named(step.target)
            struck = {
                other: judge.named(cast(State, judge.like(own[0].last, label)[0].target))
                for other, own in enumerate(self._keys)
                if other != key and label.kind in SHARED_KINDS
            }
            yield KeyedStep(key, step.label, before, after, self._judge_last, struck)

    def _judge_last(self, views: Sequence[Named], result: object) -> None:
        key, label = self.taken[-1]
        self._keys[:] = self._judge.judged(self._keys, key, label, views, result)
        if self._judge.records_result(label.action):
            self._note_result(key, label, result)
        self.done.actions[label.action] += 1
        self._agreed.add(label.action)

    def _note_result(self, key: int, label: Label, result: object) -> None:
        nearest = min(self._keys[key], key=lambda history: len(history.wrong_result))

        def run() -> ReturningRun:
            keys = KeyedSteps(len(self._keys), key, tuple(self.taken))
            parameters = self.runner.parameters
            return ReturningRun(parameters, nearest.run.states, nearest.run.labels, keys)

        record = self.done.compared.results
        record.note(label.action, result, nearest.wrong_result, len(self.taken), run)

    def doubts(self) -> Iterator[Omission]:
        """The walks that had no verdict, and the shared steps that some key always forbade."""
        for reason, count in self.dropped.items():
            yield Variant.DROPPED_KEY_RUNS.of(counted(count, "run"), reason)
        yield from OmissionKind.UNSHARED_STEP.each(sorted(self._held_back - self._agreed))

    def _mismatched(self, mismatch: KeyMismatch) -> KeyedFailure:
        fields = ", ".join(difference.field for difference in mismatch.differences)
        actor, label = self.taken[-1]
        happened = f"the states of key {mismatch.key} differ in {fields}"
        parts = ReasonParts(happened, only_states=mismatch.key == actor)
        if mismatch.key != actor and label.action not in self._judge.shared:
            happened = f"a step of key {actor} has changed {fields} of key {mismatch.key}"
            advice = f"if `{label.action}` is meant for all keys, list it in `shared_steps`"
            parts = ReasonParts(happened, advice=advice)
        stopped = ReplayStopped(Outcome.STATE_MISMATCH, parts, mismatch.differences)
        return self._failure(stopped, mismatch.key, mismatch.run)

    def _failed(self, stopped: ReplayStopped, *, hangs: bool = False) -> KeyedFailure:
        key = self.taken[-1][0] if self.taken else 0
        return self._failure(stopped, key, self._keys[key][0].run)._replace(hangs=hangs)

    def _failure(self, stopped: ReplayStopped, key: int, run: SpecRun) -> KeyedFailure:
        label = self.taken[-1][1] if self.taken else None
        divergence = divergence_of(stopped, self._keys[key][0].last, label)
        return KeyedFailure(KeyedSteps(len(self._keys), key, tuple(self.taken)), run, divergence)
