"""The gaps of a step: those of its moments that lie between two of its sections."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from quorate.harness.event_loop.moments import REQUESTS
from quorate.harness.event_loop.resources import Moment

from ..probes.probes import StepMoment
from ..runner.cases import HELD, IN_TURN, PAUSED


def distinct(moments: Sequence[StepMoment]) -> list[StepMoment]:
    """The moments without those in a line that has the moments of a round trip."""
    lines = {moment.awaits[:-1] for moment in moments if moment.is_at_server and moment.awaits}
    return [x for x in moments if x.is_at_server or not x.awaits or x.awaits not in lines]


def meetings(moments: Sequence[StepMoment], *, may_hold: bool) -> Iterator[StepMoment]:
    """The moments at which a second step begins, each with the way in which the first goes on.

    At the beginning of an await the first step stands still, and at its end both steps go on.
    Before its first request it has read nothing, so from there the two take turns at the server.
    """
    for moment in distinct(moments):
        at = moment.at
        if at == Moment(REQUESTS, 1):
            at = Moment(IN_TURN, 1)
        elif may_hold and not (moment.is_repeat or at.resource):
            at = Moment(HELD, at.number)
        yield moment._replace(at=at)


def pauses(moments: Sequence[StepMoment]) -> Iterator[StepMoment]:
    """The moments between the requests of a step that commits, at which it can lose a lease."""
    if any(moment.is_at_commit for moment in moments):
        for moment in [x for x in moments if x.at.resource == REQUESTS][1:]:
            yield moment._replace(at=Moment(PAUSED, moment.at.number))
