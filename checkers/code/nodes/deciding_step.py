"""Finds the step of a counterexample to which code must be led before it is cleared."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from quorate.harness.designs import alongside
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.language.semantics import Semantics
from quorate.traces.differences import parts_of
from quorate.traces.participants.events import message_of
from quorate.traces.trace import Trace

from .layout import ClusterLayout
from .results import SteeredTrace
from .waypoints import share_of, waypoints_of


class DecidingStep(NamedTuple):
    """The first step that right code need not follow.

    With `may_lack_message`, such code need not even have sent the message that it delivers.
    """

    number: int
    may_lack_message: bool = False

    def is_reached(self, best: SteeredTrace) -> bool:
        """True if the code was led through all earlier steps, and then faced this one."""
        if best.led == self.number - 1:
            return best.has_faced_obstacle or self.may_lack_message
        return best.led >= self.number


def deciding_step(
    trace: Trace, correct: Semantics, layout: ClusterLayout, reported: Collection[str]
) -> DecidingStep:
    """The first step that the correct design refuses, or after which its host reports otherwise.

    A flaw may act earlier, but unseen: in a hidden variable, or in a fault, after which steering
    compares no states. If the designs never part in this way, the last step decides.
    """
    waypoints = waypoints_of(trace, layout)
    for waypoint, alternative in zip(waypoints, alongside(trace, correct), strict=False):
        number = waypoint.number
        run = alternative.run
        if alternative.refuses:
            message = message_of(waypoint.label)
            is_held = message is not None and message in parts_of(tuple(run.states[-1]))
            has_parted = run.states[-1] != trace.states[number - 1]
            return DecidingStep(number, may_lack_message=has_parted and not is_held)
        if waypoint.label.kind in BY_ENVIRONMENT:
            continue
        share = share_of(alternative.state, layout.hosts[waypoint.host])
        if any(share.get(name) != waypoint.state.get(name) for name in reported):
            return DecidingStep(number)
    return DecidingStep(len(trace.labels))
