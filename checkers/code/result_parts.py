"""The parts of `Conformance`, the result of a campaign, that hold its counts."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum

from quorate.support.plurals import counted
from quorate.traces.trace import Setting


class CoverageGoal(Enum):
    """The coverage criterion.

    EDGES: every transition (0-switch coverage). ACTIONS: every action once. PATHS: every pair of
    consecutive transitions (1-switch coverage), which exposes hidden state in the code.
    """

    EDGES = "edges"
    ACTIONS = "actions"
    PATHS = "paths"


@dataclass(frozen=True)
class DrivenInstance:
    """An instance of a campaign: the size of its graph, and the edges on which the code agreed."""

    name: str
    parameters: Mapping[str, Setting]
    states: int
    edges: int
    driven: int


@dataclass(frozen=True, kw_only=True)
class TransitionCoverage:
    """The spec's transitions that the code was driven through, summed over the instances."""

    cover: CoverageGoal = CoverageGoal.EDGES
    """The coverage criterion."""
    instances: tuple[DrivenInstance, ...] = ()
    """The instances, each with its own counts."""
    states: int = 0
    """The number of states in the spec's graphs."""
    edges: int = 0
    """The number of transitions in the spec's graphs."""
    driven: int = 0
    """The number of transitions on which the code agreed with the spec."""
    wanted: int = 0
    """The number of transitions, actions or pairs of transitions that the criterion asks for."""
    covered: int = 0
    """The number of the wanted ones that were covered."""
    actions: Mapping[str, tuple[int, int]] = field(default_factory=dict)
    """For each action, the number of its transitions that were driven, and of all of them."""
    bounds: tuple[str, ...] = ()
    """The steps that the spec's own bounds and constraint cut off, in words."""
    steps: int = 0
    """The number of steps that the code took."""
    min_steps: int | None = None
    """A lower bound on the steps that full coverage takes. None for the coverage of actions."""
    sessions: int = 0
    """The number of sessions that were started."""
    seconds: float = 0.0
    """The time spent driving the code."""
    graph_seconds: float = 0.0
    """The time spent building the graphs."""
    is_own_sample: bool = False
    """True if the code makes choices, and has more transitions than the amount allows."""


@dataclass(frozen=True, kw_only=True)
class ForbiddenSteps:
    """The steps that the code was asked to take although the spec forbids them (`beyond`)."""

    attempts: int = 0
    """The number of forbidden steps that were tried."""
    refused: Mapping[str, int] = field(default_factory=dict)
    """For each action, the number of attempts that changed nothing."""
    excused: Mapping[str, int] = field(default_factory=dict)
    """For each step that only the instance's bounds forbid, the times that the code took it."""
    bounded: int = 0
    """The total of the excused steps."""
    halfway: Mapping[str, int] = field(default_factory=dict)
    """For each action, the attempts that ended inside a step, where the spec cannot judge."""


@dataclass(frozen=True, kw_only=True)
class StateComparison:
    """The extent to which the code's states and effects were compared with the spec's."""

    variables: Mapping[str, int] = field(default_factory=dict)
    """For each variable, the number of states in which it was compared."""
    hidden: tuple[str, ...] = ()
    """The parts of variables that the adapter never showed."""
    hidden_changes: tuple[tuple[str, str], ...] = ()
    """Pairs of a hidden variable and an action that changes it or could lose it."""
    unchecked_effects: tuple[str, ...] = ()
    """The kinds of effect that were never checked."""
    pending: tuple[str, ...] = ()
    """The tasks, timers and threads that were unfinished after a step, and never explained."""
    early_answers: tuple[str, ...] = ()
    """The actions that answered before their work was done."""


@dataclass(frozen=True)
class PlannedCases:
    """The cases of a plan."""

    done: int = 0
    """The number of those that have run."""
    planned: int = 0
    """The number of all."""

    def words(self, noun: str, plural: str) -> str:
        """An addition to a count of runs; empty without a plan."""
        return f" ({self.done:,} of {counted(self.planned, noun, plural)})" if self.planned else ""


@dataclass(frozen=True, kw_only=True)
class FaultCoverage:
    """The faults that were injected inside steps."""

    crashes: int = 0
    """The number of crashes inside steps, in all stages."""
    crash_points: Mapping[str, int] = field(default_factory=dict)
    """For each kind of point, the number of crashes there in the stage `crashes`."""
    can_tear: bool = False
    """True if the adapter can crash a node between two effects of one step."""
    cancellations: int = 0
    """The number of requests that were cancelled at an await."""
    lost_answers: int = 0
    """The number of commits whose acknowledgement was lost."""
    cases: PlannedCases = field(default_factory=PlannedCases)
    """The kinds of step with each fault that can strike them."""
