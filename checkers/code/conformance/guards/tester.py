"""Tests the guards of one instance on the code."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from functools import cached_property, partial
from itertools import chain, takewhile

from quorate.harness import outside
from quorate.harness.adapter import Adapter, background_actions
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.timeouts import StopReason
from quorate.language.observable import unguarded
from quorate.support.limits import Deadline
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted

from ...judge.arguments import OpenArguments
from ...roles.explored import ExploredRoles
from ...roles.guards import GuardRule
from ..inputs import ConformanceOptions
from ..reach import CodeChoices
from ..runner.lockstep import judged_runner
from .asking import GuardDriver
from .graph import UnguardedGraph
from .needed import LEAST_STATES, GuardNeeds
from .proposals import GuardProposer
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
    choices: CodeChoices | None = None

    def __post_init__(self) -> None:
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
        background = background_actions(self.adapter)
        arguments = OpenArguments.of(rule.instance, self.adapter)
        graph = UnguardedGraph(semantics, rule, self.claims, self.choices, background, arguments)
        return GuardRecord(graph, GuardNeeds(max(self.steps // _STEPS_PER_STATE, LEAST_STATES)))

    def coverage(self) -> GuardCoverage:
        """The result so far, which `is_late` while there is work left."""
        record = self._record
        return record if isinstance(record, GuardCoverage) else record.coverage()

    def run(self, deadline: Deadline) -> None:
        """Search the spec, and ask the code. Raises KeyboardInterrupt, but keeps the findings."""
        if isinstance(record := self._record, GuardCoverage):
            return
        record.needs.search(record.graph, deadline)
        ended = StopReason.LATE if record.needs.is_late else StopReason.STUCK
        while ended is StopReason.STUCK and not self._is_over(record):
            # The contacts get a new record, since a forbidden step may well block.
            with outside.recording(), strict_awaiting(self.adapter):
                ended = self._drive(record, deadline)
            ended.raise_if_interrupted()
        record.is_late = ended is StopReason.LATE and not self._is_over(record)
        record.is_sample |= self._is_over(record)

    def _is_over(self, record: GuardRecord) -> bool:
        """True if the code keeps hanging, or has a failure beside which no other is wanted."""
        if self._hangs >= _HANGS or any(not guards for _, guards in record.violations):
            return True
        has_failed = record.violations or record.fates
        return bool(self.options.fail_fast and has_failed)

    def _drive(self, record: GuardRecord, deadline: Deadline) -> StopReason:
        """Ask the code. An action whose call does not return is not asked for again."""
        options = self.options
        instance = record.graph.rule.instance
        runner = judged_runner(instance, self.adapter, options.flaws, options.step_limit)
        driver = GuardDriver(record, runner)
        runs = GuardProposer(record, self.steps - record.steps, options.seed).runs()
        wanted = takewhile(lambda _: not self._is_over(record), chain([[]], runs))
        work = partial(driver.take_all, wanted)
        most = counted(self.steps, "step")
        ended = runner.watch(
            work, deadline, lambda _: options.progress(f"{record.steps:,} of at most {most}")
        )
        if ended is StopReason.STUCK:
            record.note_hang(driver.asked, runner.stuck().reason)
            self._hangs += 1
        return ended
