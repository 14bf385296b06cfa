"""Takes random steps of several keys, shrinks a failure, and repeats a saved one."""

from __future__ import annotations

import random
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache, partial
from itertools import cycle
from operator import eq

from quorate.checkers.code.judge.keys import SHARED_KINDS, KeyJudge
from quorate.checkers.code.stages import shrinking
from quorate.harness.adapter import Adapter, Control, KeyedAdapter
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.replay import ALL_AGREE, IMPLEMENTATION, ReplayResult, omitting
from quorate.language.instance import Instance
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.errors import UsageError
from quorate.support.limits import NO_DEADLINE
from quorate.support.omissions import Omission
from quorate.support.shrinking import shrink
from quorate.support.suggestions import unknown
from quorate.traces.trace import KeyedSteps, Outcome, Trace

from ..drawing import RunPlan
from ..driving import CodeUnderTest, RunCounts, symptom
from .driving import Histories, KeyDriver, KeyedFailure, KeyedWalk

FEW_KEYS = 3
"""The most keys of a run that is not meant to pass the code's threshold."""
_FEW_STEPS = 50  # of a run with few keys
_STEPS_EACH = 5  # steps for each key of a run with many
_VIEWS = 120  # views of a key that runs with many keys may read, for each plan
_READS = 0.25  # the share of steps that need not change the state of their key
_SHARED = 0.5  # the share of shared steps in the last part of a run with many keys
_STEP_LIMIT = 10.0  # seconds for a call of the session in a replay
_SHRINKING = 60_000  # views of a key that a failure may cost


@dataclass
class KeyTester:
    """Tests the code of a `KeyedAdapter` in an instance. Raises UsageError for a wrong adapter.

    `searched` sets `most_keys` and `doubts`, and `shrunk` sets `was_interrupted`.
    """

    instance: Instance
    code: CodeUnderTest
    most_keys: int = 0
    doubts: tuple[Omission, ...] = ()
    was_interrupted: bool = False

    def __post_init__(self) -> None:
        """Check the adapter's declaration."""
        actions = self.instance.ir.actions
        self._actions = [action.name for action in actions]
        self._faults = {action.name for action in actions if action.kind in SHARED_KINDS}
        shared = getattr(self.code.adapter, "shared_steps", ())
        names = [shared] if isinstance(shared, str) else shared
        for name in names:
            if name not in self._actions:
                raise unknown("action in `shared_steps`", name, self._actions)
        if self.instance.processes and self.code.adapter.control is Control.SCHEDULED:
            raise UsageError("`shared_steps` needs a spec without a `@process`")
        self._judge = KeyJudge(self.instance, self.code.adapter, names)

    def searched(
        self, plans: Sequence[RunPlan], threshold: int, done: RunCounts, tell: Callable[[int], None]
    ) -> KeyedFailure | None:
        """Take a run with few keys for each plan, and some with more keys than a `threshold`.

        Raises LimitReached and KeyboardInterrupt.
        """
        counts = cycle(range(2, FEW_KEYS + 1))
        walks = [self._walk(plan, next(counts), _FEW_STEPS) for plan in plans]
        if threshold:
            keys = threshold + 2  # Some of them may stay unused.
            length = _STEPS_EACH * keys
            runs = max(_VIEWS * len(plans) // (keys * length), 1)
            walks += [self._walk(plan, keys, length) for plan in plans[:runs]]
        if self._judge.starts[1:]:
            own = cache(partial(self.code.own_start, self.instance))
            walks = [walk._replace(start=own(walk.start)) for walk in walks]
        self.most_keys = max(walk.keys for walk in walks)
        drive = KeyDriver(self.code.runner(self.instance), self._judge, done)
        try:
            return drive.take(walks, self.code.deadline, tell)
        finally:
            self.doubts = tuple(drive.doubts())

    def repeated(self, start: State, keys: KeyedSteps) -> KeyDriver:
        """Take saved steps, and return their driver."""
        drive = KeyDriver(self.code.runner(self.instance), self._judge, RunCounts())
        drive.take([KeyedWalk(start, keys.count, lambda _: keys.steps)], NO_DEADLINE)
        return drive

    def like(self, failure: KeyedFailure) -> KeyedFailure | None:
        """The same failure in this instance, if the steps of another one show it here."""
        starts = self._judge.starts
        start = max(starts, key=lambda state: sum(map(eq, state, failure.run.states[0])))
        found = None if failure.hangs else self.repeated(start, failure.steps).failure
        return found if found and symptom(found.divergence) == symptom(failure.divergence) else None

    def shrunk(self, failure: KeyedFailure, progress: Callable[[str], None]) -> KeyedFailure:
        """Leave out steps, and then the keys that have none, while the last step fails alike."""
        budget = 0 if failure.hangs else _SHRINKING

        def tried(steps: Sequence[tuple[int, Label]]) -> tuple[tuple[int, Label], ...] | None:
            nonlocal failure, budget
            if budget <= 0 or self.code.deadline.is_over:
                return None
            keys = 1 + max([failure.steps.failing, *(key for key, _ in steps)])
            budget -= keys * (len(steps) + 1)
            try:
                progress(shrinking(len(failure.steps.steps)))
                found = self.repeated(failure.run.states[0], KeyedSteps(keys, 0, (*steps,))).failure
            except KeyboardInterrupt:
                self.was_interrupted = True
                budget = 0
                return None
            if found is not None and found.hangs:
                budget = 0
            if found is None or symptom(found.divergence) != symptom(failure.divergence):
                return None
            failure = found
            return found.steps.steps

        shrink(failure.steps.steps, tried)
        used = sorted({failure.steps.failing, *(key for key, _ in failure.steps.steps)})
        budget = 0 if failure.hangs else 1
        tried([(used.index(key), label) for key, label in failure.steps.steps])
        return failure

    def _walk(self, plan: RunPlan, keys: int, length: int) -> KeyedWalk:
        chance = random.Random(f"{plan.seed} {keys}")
        start = chance.choice(self._judge.starts)
        return KeyedWalk(start, keys, partial(self._drawn, plan, chance, length))

    def _drawn(
        self, plan: RunPlan, chance: random.Random, length: int, keys: Histories
    ) -> Iterator[tuple[int, Label]]:
        """Draw steps. Among many keys, each gets its turn, and faults wait until all had some."""
        weights = dict(zip(self._actions, cycle(plan.weights), strict=False))
        calm = chance.randrange(length * 3 // 4)
        if len(keys) > FEW_KEYS:
            calm = length * 3 // 4
            weights = {name: max(weight, 1) for name, weight in weights.items()}
        for at in range(length):
            times = {name: chance.expovariate(weight) for name, weight in weights.items()}
            actions = sorted(times, key=times.__getitem__)
            key = chance.randrange(len(keys))
            is_read = chance.random() < _READS
            if len(keys) > FEW_KEYS and at < calm:
                key = at % len(keys)
                actions.sort(key=lambda name: name in self._judge.shared)
            elif len(keys) > FEW_KEYS and chance.random() < _SHARED:
                actions = chance.sample(sorted(self._judge.shared), len(self._judge.shared))
                is_read = True
            if at < calm:
                actions = [name for name in actions if name not in self._faults]
            if label := self._label(keys[key][0].last, actions, chance, is_read=is_read):
                yield key, label

    def _label(
        self, state: State, actions: Sequence[str], chance: random.Random, *, is_read: bool
    ) -> Label | None:
        """A step of the first action that has one. Unless it `is_read`, it changes the state."""
        for action in actions:
            steps, _ = self._judge.steps(state, action)
            if not is_read:
                steps = [step for step in steps if step.target != state]
            if steps:
                return chance.choice(steps).label
        return None


def replayed(
    trace: Trace, instance: Instance, adapter: Adapter, flaws: tuple[str, ...]
) -> ReplayResult:
    """Replay a trace with several keys on code. Steps are counted over all keys."""
    keys = trace.meta.keys
    assert keys is not None
    if not isinstance(adapter, KeyedAdapter):
        raise UsageError("the trace has several keys, so the adapter needs `shared_steps`")
    tester = KeyTester(instance, CodeUnderTest(adapter, flaws, _STEP_LIMIT, NO_DEADLINE))
    with strict_awaiting(adapter):
        drive = tester.repeated(trace.states[0], keys)
    ended = ReplayResult(
        outcome=Outcome.REPRODUCED,
        on=IMPLEMENTATION,
        step=len(drive.taken),
        label=drive.taken[-1][1] if drive.taken else None,
        reason=ALL_AGREE,
        expected=trace.meta.outcome,
        steps=drive.done.actions.total(),
        control=adapter.control,
    )
    if drive.failure is not None:
        first = drive.failure.divergence
        ended = replace(ended, outcome=first.outcome, differences=first.differences)
        return replace(ended, reason=first.reason)
    record = drive.done.compared.results
    if trace.meta.needs_result:
        record.answered.add(keys.steps[-1][1].action)
    for wrong in record.wrong():
        ended = replace(ended, step=wrong.length, label=wrong.label, reason=wrong.reason)
        return replace(ended, outcome=Outcome.STATE_MISMATCH, differences=wrong.differences)
    ended = omitting(ended, record.uncompared())
    if ended.steps < len(keys.steps):
        left_out = "some steps were not possible in the states that the keys had reached"
        reason = next(iter(drive.dropped), left_out)
        return replace(ended, outcome=Outcome.INCONCLUSIVE, reason=reason)
    return ended
