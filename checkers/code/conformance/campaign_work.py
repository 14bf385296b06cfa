"""The state that the stages of a campaign share, and the form that their work has."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, ClassVar, Self

from quorate.harness import outside
from quorate.harness.adapter import Adapter, Control, threading_of
from quorate.harness.event_loop.resources import RunProfile
from quorate.harness.evidence.record import current_record
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.external import ExternalAdapter
from quorate.language.base.kinds import Kind
from quorate.language.instance import Instance
from quorate.language.roles.switches import loss_switches
from quorate.support.limits import Deadline
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.traces.trace import stored

from ..result_parts import PlannedCases
from ..stages import CampaignCounts, CampaignStage
from .campaign_plan import CampaignPlan, Part, Work
from .inputs import ConformanceOptions, ExploredInstance, InstanceFamily
from .result import Conformance, DivergenceGroup
from .sightings import Sightings

if TYPE_CHECKING:
    from quorate.traces.spec_run import SpecRun

    from .graph import SpecGraph
    from .plan.rounds import Progress
    from .plan.states import SampledStates


@dataclass(frozen=True)
class Finding:
    """A divergence in an instance, which is `about` or a larger one of its kind."""

    stage: CampaignStage
    about: ExploredInstance
    instance: Instance
    group: DivergenceGroup


@dataclass(eq=False)
class StartStates:
    """The states of an instance in which a search begins: those of its graph, or of some runs.

    `paths` has the code's path in each step of the `runs`, and `sightings` that in the moves of
    the graph. All searches share one `sample` of the states, with the steps that it knows.
    """

    about: ExploredInstance
    instance: Instance
    graph: SpecGraph | None = None
    runs: Sequence[SpecRun] = ()
    paths: Sequence[Sequence[Hashable]] = ()
    sightings: Sightings = field(default_factory=Sightings)
    sample: SampledStates | None = None

    @property
    def may_crash(self) -> bool:
        """True if a crash has an edge in its graph. For runs, if the spec has a crash at all."""
        actions = enumerate(self.instance.ir.actions)
        crashes = [at for at, action in actions if action.kind is Kind.CRASH]
        return any(self.runs or at in self.about.graph.action for at in crashes)


@dataclass
class CampaignWork:
    """All that the stages know of each other.

    `small` has the instances in which the code starts, and `larger` those in which it has agreed
    with random runs. `reasons` make the result inconclusive.
    """

    instances: Sequence[ExploredInstance]
    adapter: Adapter
    options: ConformanceOptions
    family: InstanceFamily | None
    deadline: Deadline

    small: list[StartStates] = field(default_factory=list)
    larger: list[StartStates] = field(default_factory=list)
    compared: ComparedVariableCounts = field(default_factory=ComparedVariableCounts)
    reasons: list[str] = field(default_factory=list)
    repeated: int = 0
    """The saved failures that have run."""
    progress: dict[Work, Progress] = field(default_factory=dict)
    possible_races: dict[str, DivergenceGroup] = field(default_factory=dict)
    """For each option that the adapter lacks, the first failure that needs it."""
    usual_paths: dict[Hashable, Hashable] = field(default_factory=dict)
    """The path that is assumed for a step which the code has not taken, by its effect."""

    def __post_init__(self) -> None:
        options = self.options
        counts = CampaignCounts.configured()
        if options.schedules and not counts.skips(CampaignStage.OVERLAPS):
            counts = replace(counts, schedules=options.schedules)
        is_program = isinstance(self.adapter, ExternalAdapter)
        self.plan = CampaignPlan(
            stages=options.stages,
            counts=counts,
            is_scheduled=self.adapter.control is Control.SCHEDULED,
            is_program=is_program,
            is_concurrent=is_program and bool(getattr(self.adapter, "concurrent", False)),
            can_grow=self.family is not None,
            fail_fast=options.fail_fast,
            is_quick=options.quick,
            may_have_threads=threading_of(self.adapter) is None,
        )
        self.whole = StartStates(self.instances[0], self.instances[0].graph.instance)
        """Stands for all instances, in a stage that has a single search."""

    def revise_plan(self) -> None:
        """Take into account what the runs so far have shown about the code."""
        record = current_record()
        self.plan = replace(
            self.plan,
            resources=RunProfile.noted(),
            statements=record.statements() if record else None,
        )
        if outside.has_connected():  # Workers would disturb each other on that server.
            self.options = replace(self.options, workers=1)

    def planned(self, work: Work) -> PlannedCases:
        """The cases of the plan for some work, and how many of them have run."""
        progress = self.progress.get(work)
        return (
            PlannedCases(len(progress.done), len(progress.planned)) if progress else PlannedCases()
        )

    def nearest(self, instance: Instance) -> ExploredInstance:
        """The small instance that has the most parameters in common with some instance."""
        given = stored(instance.parameters).items()
        return max(
            self.small, key=lambda x: len(stored(x.instance.parameters).items() & given)
        ).about


@dataclass(eq=False)
class Search(ABC):
    """An `amount` of the work of a `part`, in one instance."""

    can_be_cancelled: ClassVar[bool] = False
    """True if it announces its failures, and without one may be dropped at any point."""

    work: CampaignWork
    start: StartStates
    amount: int
    part: Part

    finding: Finding | None = None
    omissions: Sequence[Omission] = ()
    tested: int = 0
    """The steps or runs that were judged, in the unit of the amount."""
    is_late: bool = False
    """True if the time limit has ended it early."""
    has_skipped: bool = False
    """True if a failure has left some of its work, or of its part's, undone."""

    @classmethod
    def starts(cls, work: CampaignWork, part: Part) -> Sequence[StartStates]:
        """The instances in which a part has something to do."""
        if part.work in (Work.TRANSITIONS, Work.LARGER):
            return [work.whole]
        return work.larger if part.is_in_larger else work.small

    @abstractmethod
    def run(self) -> None:
        """Do the work. A KeyboardInterrupt loses no finding."""

    @classmethod
    def summed(
        cls, work: CampaignWork, searches: Sequence[Self], result: Conformance
    ) -> Conformance:
        """Add to a result what all searches of this kind have covered and left out."""
        return result

    @property
    def spent(self) -> int:
        """The amount that is no longer there for later instances."""
        return min(self.tested, self.amount)

    @property
    def fraction(self) -> float:
        """The share of its work that is done, roughly."""
        return min(self.tested / self.amount, 1)

    def rules_out(self, stage: CampaignStage) -> bool:
        """True if it has a failure after which a stage need not run."""
        return self.finding is not None

    def hindrances(self) -> list[str]:
        """The reasons why it makes the result inconclusive."""
        return [str(x) for x in self.omissions if x.kind is OmissionKind.UNREPEATED_FAILURE]

    def found(self, stage: CampaignStage, group: DivergenceGroup | None) -> Finding | None:
        """The finding for a divergence in its instance, if there is one."""
        if group is None:
            return None
        return Finding(stage, self.start.about, self.start.instance, group)


def unsent_messages(work: CampaignWork) -> Iterator[Omission]:
    """Say so if the spec could lose the message that a crash leaves unsent, but never does."""
    switches = loss_switches(work.small[0].instance.spec)
    losses = (small.instance.parameters.get(name) for small in work.small for name in switches)
    if switches and not any(losses):
        remedy = f"add an instance with `{switches[0]} = true`"
        yield replace(OmissionKind.UNSENT_MESSAGE.of(switches[0]), own_remedy=remedy)


def without_crash(instance: Instance) -> list[Omission]:
    """Say so if a module has no crash."""
    actions = instance.ir.actions
    if instance.spec is not None or any(action.kind is Kind.CRASH for action in actions):
        return []
    return [OmissionKind.NO_CRASH_KIND.of()]


def with_omissions(result: Conformance, omissions: Iterable[Omission]) -> Conformance:
    """Add omissions, but for hindrances and a lack of time, which the campaign names."""
    named = OmissionKind.UNREPEATED_FAILURE, OmissionKind.STOPPED
    others = (omission for omission in omissions if omission.kind not in named)
    return replace(result, left_out=(*result.left_out, *others))


def lack_of_time(what: str, tested: int) -> Omission:
    """The doubt about some work for which time ran out, after so much was `tested`."""
    kind = Variant.CUT_SHORT if tested else Variant.UNTESTED_WORK
    return kind.of(what)
