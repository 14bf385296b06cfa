"""The bases of the searches within steps."""

from __future__ import annotations

from abc import abstractmethod
from copy import deepcopy
from typing import Generic, TypeVar

from quorate.harness.assumptions import Assumptions

from .campaign_work import Search
from .plan.rounds import Amount, Progress
from .plan.states import GraphStates, RunStates, SampledStates
from .runner.scheduled import CaseRunner

Tester = TypeVar("Tester", bound=CaseRunner)

CONCURRENT = "concurrent"
_BEGINNING = 10  # steps of a run in which cases begin on a server: each case repeats them


class PlannedSearch(Search):
    """Takes the cases of the plan that no earlier instance has had, and an amount of others."""

    def _states_and_amount(self) -> tuple[SampledStates, Amount]:
        progress = self.work.progress.setdefault(self.part.work, Progress())
        states = self.start.sample = self.start.sample or self._sample()
        own = deepcopy(progress) if self.part.is_in_larger else progress
        return states, Amount(self.amount, self.part.is_whole, own)

    def _sample(self) -> SampledStates:
        work = self.work
        start = self.start
        seed = work.options.seed
        if start.graph is not None:
            return GraphStates(start.graph, seed, start.sightings, work.usual_paths)
        paths = (
            [own[:_BEGINNING] for own in start.paths] if work.plan.has_round_trips else start.paths
        )
        known = {kind for small in work.small for kind in small.sightings.of_paths}
        assumptions = Assumptions.of(work.adapter)
        return RunStates(
            start.instance, start.runs, paths, seed, assumptions, work.usual_paths, known
        )


class CaseSearch(PlannedSearch, Generic[Tester]):
    """Its cases run on the scheduled loop."""

    can_be_cancelled = True
    tester_class: type[Tester]
    assumed_option = CONCURRENT
    """The option whose lack makes a failure of the tester a possible race."""

    @abstractmethod
    def search(self, tester: Tester, states: SampledStates, amount: Amount) -> None:
        """Search, and note the outcome."""

    def run(self) -> None:
        """See `Search`."""
        work = self.work
        options = work.options
        tester = self.tester_class(
            self.start.instance,
            work.adapter,
            options.flaws,
            plan=work.plan,
            deadline=work.deadline,
            workers=options.workers,
            seed=options.seed,
            tell=options.progress,
        )
        if CONCURRENT in work.possible_races:  # One such failure is enough.
            tester.concurrent = bool(tester.concurrent)
        self.search(tester, *self._states_and_amount())
        self.is_late = tester.is_late
        if tester.possible_race is not None:
            work.possible_races.setdefault(self.assumed_option, tester.possible_race)
        if tester.was_interrupted:
            raise KeyboardInterrupt
