"""The inputs of a campaign: its options, and the explored instances of the spec."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field

from quorate.language.instance import Instance
from quorate.support.limits import Deadline
from quorate.traces.trace import Setting, Trace

from ...specs.explorer.queries.graph import StateGraph, graph_of
from ..result_parts import CoverageGoal
from ..stages import CampaignStage
from .kept_runs import KeptRuns
from .python_graph import python_graph


@dataclass(frozen=True)
class ConformanceOptions:
    """The options documented at `conform`."""

    cover: CoverageGoal
    flaws: tuple[str, ...]
    beyond: bool
    larger: Instance | None
    """The `roomy` of an instance that has none of its own."""
    workers: int
    max_states: int | None
    time_limit: float | None
    step_limit: float
    progress: Callable[[str], None]
    schedules: int | None = None
    seed: int = 0
    stages: tuple[CampaignStage, ...] = tuple(CampaignStage)
    are_stages_named: bool = False
    fail_fast: bool = False
    """True if a stage ends at its first failure, and looks for no other or shorter one."""
    quick: bool = False
    """True if the campaign has only the plan, and a small part of the amounts."""
    may_sample: bool = False
    """True if the transitions end after their amount."""
    soak: bool = False
    """True if it goes on with further seeds."""
    saved: Sequence[tuple[Instance, Trace]] = ()
    """Earlier failures, each with its instance, which run first."""
    spent: float = 0.0
    """The seconds of the time limit that have passed before the campaign."""


@dataclass(frozen=True)
class ExploredInstance:
    """The graph of an instance, and the seconds that it took.

    `name` is that in a manifest, if there is one. `is_named` is true if the user has asked for this
    very instance, so that the verdict cannot do without it. `roomy` is as in `conform`.
    """

    graph: StateGraph
    seconds: float
    name: str = ""
    is_named: bool = True
    roomy: Instance | None = None


@dataclass(frozen=True)
class InstanceFamily:
    """A spec in any size: its name in commands, its builder, and its claims (None: all).

    `threshold` finds the highest count that the code compares with, which some sizes are to pass.
    `is_known_limit` says whether a claim is declared to fail once some parameters are raised.
    """

    model: str
    make: Callable[[Mapping[str, Setting]], Instance]
    properties: Collection[str] | None
    threshold: Callable[[], int] = lambda: 0
    kept: KeptRuns = field(default_factory=KeptRuns)
    is_known_limit: Callable[[str, Collection[str]], bool] = lambda claim, raised: False


def explore(
    instance: Instance, max_states: int | None, time_limit: float | None
) -> ExploredInstance:
    """Explore an instance as far as the limits allow. Half of the time is left for the code."""
    deadline = Deadline()
    explored = graph_of if instance.compiled else python_graph
    graph = explored(instance, max_states=max_states, time_limit=time_limit and time_limit / 2)
    return ExploredInstance(graph, deadline.elapsed)
