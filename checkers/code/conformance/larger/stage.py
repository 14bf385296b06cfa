"""The stage `larger`, and its part of the result."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Self

from quorate.harness.lockstep.collisions import COLLISION
from quorate.harness.replay import CodeReplay
from quorate.language.instance import Instance
from quorate.support.omissions import OmissionKind
from quorate.support.omissions.lists import has_interrupt
from quorate.traces.trace import Outcome, stored

from ...stages import CampaignStage
from ..campaign_work import CampaignWork, Finding, Search, StartStates, with_omissions
from ..result import Conformance, DivergenceGroup, LargerCoverage
from .search import LargerRuns, run_larger


class LargerSearch(Search):
    """The random runs in all larger instances."""

    can_be_cancelled = True
    _runs = LargerRuns()

    @property
    def fraction(self) -> float:
        """See `Search`."""
        return self._runs.fraction

    def run(self) -> None:
        """See `Search`."""
        work = self.work
        found = self._runs = self._taken()
        self.tested = found.steps
        if found.has_chosen:
            work.plan = replace(work.plan, code_chooses=True)
        self.is_late = not (found.is_complete or found.finding or has_interrupt(found.omissions))
        for instance, runs, paths in found.agreed:
            work.larger.append(StartStates(work.nearest(instance), instance, None, runs, paths))
        if found.finding is not None:
            self._note(*found.finding)
        if has_interrupt(found.omissions):
            raise KeyboardInterrupt

    def _taken(self) -> LargerRuns:
        work = self.work
        options = work.options
        assert work.family is not None
        return run_larger(
            work.family.make,
            [stored(small.instance.parameters) for small in work.small],
            work.adapter,
            options.flaws,
            runs=work.plan.counts.runs,
            deadline=work.deadline,
            seed=options.seed,
            workers=options.workers,
            progress=options.progress,
            step_limit=options.step_limit,
            properties=work.family.properties,
            model=work.family.model,
            threshold=work.family.threshold(),
            plan=work.plan,
            compared=work.compared,
            known={kind for x in work.small for kind in x.sightings.of_paths},
            kept=work.family.kept,
            is_known_limit=work.family.is_known_limit,
        )

    def _note(self, instance: Instance, group: DivergenceGroup) -> None:
        """Keep a failure, unless it needs what another session with the same seed has left."""
        work = self.work
        self.finding = Finding(CampaignStage.LARGER, work.nearest(instance), instance, group)
        if group.first.outcome is Outcome.INCONCLUSIVE or group.trace.meta.keys is not None:
            return
        if CodeReplay(
            group.trace,
            instance.ir,
            work.adapter,
            flaws=work.options.flaws,
            step_limit=work.options.step_limit,
            semantics=instance.reference(),
        ).meets_leftover():
            self.finding = None
            work.reasons.append(COLLISION)

    @classmethod
    def summed(
        cls, work: CampaignWork, searches: Sequence[Self], result: Conformance
    ) -> Conformance:
        """See `Search`."""
        every = [search._runs for search in searches]
        found = every[0]
        coverage = LargerCoverage(
            runs=sum(each.runs for each in every),
            steps=sum(each.steps for each in every),
            reached=found.reached,
            node_sets=found.node_sets,
            actions=found.actions,
            keys=found.keys,
        )
        result = with_omissions(result, (x for each in every for x in each.omissions))
        faults = replace(result.faults, crashes=result.faults.crashes + found.tears)
        settled = {(OmissionKind.UNDRIVEN_ACTION, name) for name in found.changing}
        left_out = tuple(x for x in result.left_out if (x.kind, x.subject) not in settled)
        return replace(result, larger=coverage, faults=faults, left_out=left_out)
