"""Gives code the calls of a run, wherever its own choices lead."""

from __future__ import annotations

from collections import Counter
from collections.abc import Generator, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate.harness.adapter import BACKGROUND_ROUNDS, AnyAdapter
from quorate.harness.assumptions import Assumptions
from quorate.harness.false_guards import GuardTrials
from quorate.harness.lockstep.runner import Runner, RunStop
from quorate.harness.lockstep.setup import SessionSetup
from quorate.harness.lockstep.steps import BY_ENVIRONMENT, ForbiddenStep, ProposedStep
from quorate.harness.lockstep.stops import ReplayStopped
from quorate.language.instance import Instance
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Transition
from quorate.traces.partial_states import Named
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Setting

from ..conformance.runner.background import follower_of
from ..conformance.runner.following import CodeFollower
from ..judge.choices import ChoiceJudge


class TakenCall(NamedTuple):
    """The call of a planned step, and the `length` of the code's own run before it."""

    label: Label
    length: int


@dataclass
class Walk:
    """The `run` that explains what the code has done in some `calls`, unless it has `stopped`.

    `number` is that of the last planned step for which it was asked. The design may have
    `forbidden` that one. After a failure, the code has `shown` a state.
    """

    run: SpecRun
    calls: list[TakenCall] = field(default_factory=list)
    number: int = 0
    is_forbidden: bool = False
    has_chosen: bool = False
    stopped: ReplayStopped | None = None
    shown: Named | None = None


@dataclass
class CodeWalker:
    """Takes walks in one design, each in a new session. The adapter gets the rest."""

    design: Instance
    adapter: AnyAdapter
    parameters: Mapping[str, Setting]
    switches: tuple[str, ...]
    demands_progress: bool = False

    def __post_init__(self) -> None:
        """Prepare the sessions."""
        design = self.design
        self.judge = ChoiceJudge(design, self.adapter)
        self._setup = SessionSetup.of(design.ir, design.reference(), (), self.adapter)

    def walk(self, planned: SpecRun, *, insists: bool = False, then: Label | None = None) -> Walk:
        """Ask for the steps that are possible or, if it `insists`, also for forbidden ones.

        If the code comes to the run's end, it is `then` asked for a step that it must refuse.
        """
        starts = self.judge.starts
        start = next((state for state in starts if state == planned.states[0]), starts[0])
        walk = Walk(SpecRun((start,)))
        with Runner.threaded(self._setup, self.parameters, self.switches) as runner:
            follower = follower_of(runner, self.judge)
            follower.demands_progress = self.demands_progress

            def conclude(stop: RunStop | None) -> None:
                with suppress(ReplayStopped):
                    walk.shown = runner.look() if stop and runner.session.has_session else None

            steps = self._steps(follower, planned, walk, insists=insists, then=then)
            stops = follower.take(start, steps, before_close=conclude)
        walk.run = follower.run
        walk.has_chosen = follower.has_chosen
        walk.stopped = stops[0].stopped if stops else None
        return walk

    def _steps(
        self,
        follower: CodeFollower,
        planned: SpecRun,
        walk: Walk,
        *,
        insists: bool,
        then: Label | None,
    ) -> Iterator[ProposedStep]:
        for number, label in enumerate(planned.labels, start=1):
            before, after = planned.states[number - 1 : number + 1]
            here = follower.run.states[-1]
            if follower.has_passed(label, before):
                continue
            step = follower.like(label, after)
            if step is None and not (insists and self._may_ask(here, label)):
                continue
            walk.number = number
            walk.is_forbidden = step is None
            walk.calls.append(TakenCall(label, len(follower.run.labels)))
            if not (yield from follower.taken(step) if step else self._forced(follower, label)):
                return
        if then is not None and follower.run.states[-1] == planned.states[-1]:
            walk.number = len(planned.labels) + 1
            walk.is_forbidden = True
            if then.action in self.judge.background:
                yield from self._forced(follower, then)
            else:
                last = self.judge.named(follower.run.states[-1])
                yield ForbiddenStep(then, last, lambda _: False, Counter())

    def _forced(self, follower: CodeFollower, label: Label) -> Generator[ProposedStep, None, bool]:
        """Ask for a forbidden step. A loop gets as many rounds as for an allowed one."""
        here = follower.run.states[-1]
        for _ in range(BACKGROUND_ROUNDS if label.action in self.judge.background else 1):
            goes_on = yield from follower.taken(Transition(label, here))
            if not goes_on or follower.run.states[-1] != here:
                break
        return goes_on

    def _may_ask(self, state: State, label: Label) -> bool:
        """False for a forbidden step that no code is expected to refuse."""
        trials = GuardTrials(self.design)
        assumptions = Assumptions.of(self.adapter)
        if label.kind in BY_ENVIRONMENT or self.judge.steps(state, label.action)[1]:
            return False
        is_assumed = trials.is_assumed(assumptions, state, label)
        return not (is_assumed or trials.lacks_message(assumptions, state, label))
