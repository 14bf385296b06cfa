"""What driving an implementation through a state graph comes to."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum

from ...language.labels import Label
from ...language.values import State
from ...traces.adapter import Control
from ...traces.compare import Difference, unified
from ...traces.replay import IMPLEMENTATION, SPEC
from ...traces.trace import Outcome, Trace


class Cover(Enum):
    """What is covered.

    EDGES: every step out of every state (all transitions, or 0-switch coverage). ACTIONS: every
    action once. PATHS: every two steps in a row (transition pairs, edge pairs, 1-switch coverage):
    each way out of a state after each way into it, which finds what code remembers of the way.
    """

    EDGES = "edges"
    ACTIONS = "actions"
    PATHS = "paths"


class Agreement(Enum):
    """The answer.

    CONFORMS: all that was to be covered was driven, and the states agreed. DIVERGED: a step was
    refused, came to another state, or did more. INCONCLUSIVE: not all was driven, and what was
    agreed. ERROR: the adapter failed.
    """

    CONFORMS = "conforms"
    DIVERGED = "diverged"
    INCONCLUSIVE = "inconclusive"
    ERROR = "error"


@dataclass(frozen=True)
class Divergence:
    """A step on which spec and implementation part.

    1. `label` is the step out of `state`, None where they differ at the start.
    2. With `beyond`, the spec has no such step there; the implementation takes one all the same.
    """

    state: State
    label: Label | None
    outcome: Outcome
    reason: str
    differences: tuple[Difference, ...] = ()
    beyond: bool = False

    @property
    def fields(self) -> tuple[str, ...]:
        """The variables that differ."""
        names = (re.split(r"[\[.]", one.field)[0] for one in self.differences)
        return tuple(dict.fromkeys(names))

    @property
    def diff(self) -> tuple[str, ...]:
        """Unified diff of the fields, `-` the spec, `+` the implementation."""
        return unified(self.differences, SPEC, IMPLEMENTATION)


@dataclass(frozen=True)
class Group:
    """Divergences of the same action, outcome and variables: how many, and one of them.

    `trace` is a run to it: the shortest that shows it. A step beyond the spec is not in it, but
    comes after its last state.
    """

    first: Divergence
    count: int
    trace: Trace


@dataclass(frozen=True)
class Conformance:
    """What came of it.

    1. `states` and `edges` are those of the spec's graph; `driven` edges were taken by the
       implementation, with the same result.
    2. `covered` of `wanted` is what was asked for: edges, actions, or pairs of edges.
       `actions` has the driven edges of each action, and all.
    3. `steps` and `sessions` are what that took, in `seconds` after those for the graph; `least`
       is a number of steps without which it cannot be done, None for actions.
    4. `divergences` has every step that did not come to the same, `groups` the same in groups.
    5. `attempts` counts steps that the spec does not allow, and the implementation was asked for;
       `refused` those of each action that changed nothing, `excused` those of each step that it
       took, and only the bounds of the instance forbid; `bounded` is their sum.
    6. `reasons` say why something is left out; empty where nothing is.
    7. `not_driven` is what the spec itself leaves out: steps beyond its bounds, or its constraint.
    8. `compared` says in how many states each variable was compared, `hidden` which parts of one
       the adapter never showed, `overlooked` the kinds of effect that nobody looked at.
    9. `tears` counts the crashes between two effects of a step that were tried.
    10. `halfway` counts by action the attempts that ended between two events of one step, in a
        state that the spec cannot judge.
    """

    cover: Cover
    control: Control
    states: int
    edges: int
    driven: int
    wanted: int
    covered: int
    actions: Mapping[str, tuple[int, int]]
    steps: int
    sessions: int
    least: int | None
    graph_seconds: float
    seconds: float
    divergences: tuple[Divergence, ...]
    groups: tuple[Group, ...]
    attempts: int
    bounded: int
    reasons: tuple[str, ...]
    refused: Mapping[str, int] = field(default_factory=dict)
    excused: Mapping[str, int] = field(default_factory=dict)
    compared: Mapping[str, int] = field(default_factory=dict)
    hidden: tuple[str, ...] = ()
    not_driven: tuple[str, ...] = ()
    overlooked: tuple[str, ...] = ()
    tears: int = 0
    halfway: Mapping[str, int] = field(default_factory=dict)

    @property
    def never_shown(self) -> tuple[str, ...]:
        """The variables, and the parts of others, that the adapter hid in every state."""
        return (*(name for name, times in self.compared.items() if not times), *self.hidden)

    @property
    def agreement(self) -> Agreement:
        """The answer; an error goes before a divergence, as nothing is known of the code then."""
        outcomes = {one.outcome for one in self.divergences}
        if Outcome.ADAPTER_ERROR in outcomes:
            return Agreement.ERROR
        if outcomes - {Outcome.INCONCLUSIVE}:
            return Agreement.DIVERGED
        if outcomes or self.reasons or self.covered < self.wanted:
            return Agreement.INCONCLUSIVE
        return Agreement.CONFORMS
