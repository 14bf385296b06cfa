"""Tests the guards of one instance on the code, in as many turns as that takes."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from functools import cached_property, partial

from quorate.harness import outside
from quorate.harness.adapter import Adapter
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.timeouts import StopReason
from quorate.language.observable import unguarded
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted

from ...roles.explored import ExploredRoles
from ...roles.guards import GuardRule
from ..inputs import ConformanceOptions
from ..runner.lockstep import judged_runner
from .asking import GuardDriver
from .graph import Edge, UnguardedGraph
from .needed import LEAST_STATES, GuardNeeds
from .proposals import GuardProposer, Runs
from .record import GuardCoverage, GuardRecord

_STEPS_PER_STATE = 8  # of the budget, which pay for one state of a search outside the design
_HANGS = 2  # calls that do not return, after which the stage ends


@dataclass(eq=False)
class GuardTester:
    """Tests the guards for some claims, or all, in about so many steps."""

    roles: ExploredRoles
    adapter: Adapter
    options: ConformanceOptions
    claims: Collection[str] | None
    steps: int

    def __post_init__(self) -> None:
        self._runs: Runs = iter(())
        self._current: list[Edge] | None = None
        self._hangs = 0

    @cached_property
    def _record(self) -> GuardRecord | GuardCoverage:
        """The record, or the result at once if there is nothing to test."""
        if not len(self.roles.graph.initial):
            return GuardCoverage()
        rule = GuardRule(self.roles)
        if (semantics := unguarded(rule.instance, rule.may_drop)) is None:
            omission = OmissionKind.OTHER_GUARDS.of("the guards of a spec without source")
            return GuardCoverage(omissions=(omission,))
        graph = UnguardedGraph(semantics, rule, self.claims)
        if not (graph.claims or semantics.machine.has_assertions()):
            return GuardCoverage()
        return GuardRecord(graph, GuardNeeds(max(self.steps // _STEPS_PER_STATE, LEAST_STATES)))

    def coverage(self) -> GuardCoverage:
        """The result so far, which `is_late` while there is work left."""
        record = self._record
        return record if isinstance(record, GuardCoverage) else record.coverage()

    def advance(self, deadline: Deadline) -> None:
        """Go on where the last call has stopped. Raises KeyboardInterrupt, but keeps the findings.

        If the search of the spec is slow, the code is asked in between for what is known by then.
        """
        if isinstance(record := self._record, GuardCoverage):
            return
        while record.is_late:
            if record.needs.is_late:
                record.needs.advance(record.graph, Deadline(deadline.remaining / 2))
                steps = (self.steps - record.steps) // 4 if record.needs.is_late else self.steps
                self._runs = GuardProposer(record, steps, self.options.seed).runs()
                self._current = []
            # The contacts get a new record, since a forbidden step may well block.
            with outside.recording(), strict_awaiting(self.adapter):
                ended = self._drive(record, deadline)
            ended.raise_if_interrupted()
            has_work = record.needs.is_late or self._current is not None
            record.is_late = has_work and not self._is_over(record)
            record.is_sample |= has_work and not record.is_late
            if ended is StopReason.LATE or deadline.is_over:
                return

    def _is_over(self, record: GuardRecord) -> bool:
        """True if the code keeps hanging, or has a failure beside which no other is wanted."""
        if self._hangs >= _HANGS or any(not guards for _, guards in record.violations):
            return True
        has_failed = record.violations or record.fates
        return bool(self.options.fail_fast and has_failed)

    def _remaining(self, record: GuardRecord) -> Runs:
        """The runs, from the one that was broken off."""
        while self._current is not None and not self._is_over(record):
            yield self._current
            self._current = next(self._runs, None)

    def _drive(self, record: GuardRecord, deadline: Deadline) -> StopReason:
        """Ask the code. An action whose call does not return is not asked for again."""
        options = self.options
        instance = record.graph.rule.instance
        runner = judged_runner(instance, self.adapter, options.flaws, options.step_limit)
        driver = GuardDriver(record, runner)
        work = partial(driver.take_all, self._remaining(record))
        ended = runner.watch(
            work, deadline, lambda _: options.progress(counted(record.steps, "step"))
        )
        if ended is StopReason.STUCK:
            record.note_hang(driver.asked, runner.stuck().reason)
            self._hangs += 1
            self._runs = GuardProposer(record, self.steps - record.steps, options.seed).runs()
            self._current = []
        return ended
