"""The state that the stages of a campaign share, and the form that their work has."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, ClassVar, NamedTuple, Self

from quorate.harness import outside
from quorate.harness.adapter import Adapter, Control
from quorate.harness.event_loop.resources import RunProfile
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.harness.lockstep.external import ExternalAdapter
from quorate.language.base.kinds import Kind
from quorate.language.instance import Instance
from quorate.language.roles.switches import loss_switches
from quorate.support.limits import NO_DEADLINE, Deadline
from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.traces.trace import stored

from ..stages import CampaignCounts, CampaignStage
from .campaign_plan import CampaignPlan, Part, Work
from .inputs import ConformanceOptions, ExploredInstance, InstanceFamily
from .result import Conformance, DivergenceGroup

if TYPE_CHECKING:
    from quorate.traces.spec_run import SpecRun

    from .graph import SpecGraph
    from .sampling.states import SampledStates

SECONDS = 120.0
"""The time of a search through schedules, if the campaign has no limit."""


class Turn(NamedTuple):
    """Some time for a search.

    The search pauses between two runs after a `share` of that time. The `deadline` may cut a run.
    A search that needs a little longer to get anywhere may go on until the `end`.
    """

    deadline: Deadline
    share: float = 1.0
    end: Deadline = NO_DEADLINE

    @property
    def may_pause(self) -> bool:
        """True if another turn is sure to come."""
        return self.share < 1

    def pause(self) -> Deadline:
        """The time at which work that begins now pauses."""
        return Deadline(self.deadline.remaining * self.share) if self.may_pause else NO_DEADLINE

    def divided(self, parts: int) -> Turn:
        """The first of so many equal parts of what is left."""
        return self._replace(deadline=Deadline(self.deadline.remaining / parts))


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

    All searches share one `sample` of them, with the steps that it knows.
    """

    about: ExploredInstance
    instance: Instance
    graph: SpecGraph | None = None
    runs: Sequence[SpecRun] = ()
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
    is_small: bool = True
    """True during the small pass, in which each search does a part of its work."""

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
        )
        self.whole = StartStates(self.instances[0], self.instances[0].graph.instance)
        """Stands for all instances, in a stage that has a single search."""

    def revise_plan(self) -> None:
        """Take into account what the runs so far have shown about the code."""
        self.plan = replace(self.plan, resources=RunProfile.noted())
        if outside.has_connected():  # Workers would disturb each other on that server.
            self.options = replace(self.options, workers=1)

    def nearest(self, instance: Instance) -> ExploredInstance:
        """The small instance that has the most parameters in common with some instance."""
        given = stored(instance.parameters).items()
        return max(
            self.small, key=lambda x: len(stored(x.instance.parameters).items() & given)
        ).about

    def seconds_of(self, turn: Turn) -> float:
        """The time of a search that needs an end even if the campaign has none."""
        if self.deadline.seconds is None:
            return 1e9 if self.options.schedules else SECONDS
        return min(max(turn.deadline.remaining, 1), turn.end.remaining)


@dataclass(eq=False)
class Search(ABC):
    """An `amount` of one kind of work, in one instance. It can stop, and go on in a later turn."""

    can_be_cancelled: ClassVar[bool] = False
    """True if it announces its failures, and a turn without one may be dropped at any point."""

    work: CampaignWork
    start: StartStates
    amount: int

    full_amount: int = 0
    """The amount of its part in all instances, after the small pass."""
    is_done: bool = False
    finding: Finding | None = None
    omissions: Sequence[Omission] = ()
    tested: int = 0
    """The steps or runs that were judged, in the unit of the amount."""
    effort: int = 0
    """A count that grows with any work, also with that which only prepares runs."""
    is_needed: bool = False
    """True if the campaign has no verdict without the work that is left."""
    is_cut_short: bool = False
    """True if time has cut off some work that cannot be made up for."""

    @classmethod
    def starts(cls, work: CampaignWork, part: Part) -> Sequence[StartStates]:
        """The instances in which a part has something to do."""
        if part.work in (Work.TRANSITIONS, Work.LARGER):
            return [work.whole]
        if part.is_in_larger:  # It takes long to sample each.
            return work.larger[:1] if work.is_small else work.larger
        return work.small

    @abstractmethod
    def advance(self, turn: Turn) -> None:
        """Go on where the last turn has stopped. A KeyboardInterrupt loses no finding."""

    def grow(self, amount: int) -> None:
        """Take up the full amount after the small pass."""
        self.is_done &= amount <= self.amount or self.finding is not None
        self.amount = amount

    @classmethod
    def summed(
        cls, work: CampaignWork, searches: Sequence[Self], result: Conformance
    ) -> Conformance:
        """Add to a result what all searches of this kind have covered and left out."""
        return result

    @property
    def spent(self) -> int:
        """The amount that is no longer there for later instances."""
        return min(self.tested, self.amount) if self.is_done else self.amount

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


def with_omissions(result: Conformance, omissions: Iterable[Omission]) -> Conformance:
    """Add omissions, but for hindrances and a lack of time, which the campaign names."""
    named = OmissionKind.UNREPEATED_FAILURE, OmissionKind.STOPPED
    others = (omission for omission in omissions if omission.kind not in named)
    return replace(result, left_out=(*result.left_out, *others))


def lack_of_time(what: str, tested: int) -> Omission:
    """The doubt about some work for which time ran out, after so much was `tested`."""
    kind = Variant.CUT_SHORT if tested else Variant.UNTESTED_WORK
    return kind.of(what)
