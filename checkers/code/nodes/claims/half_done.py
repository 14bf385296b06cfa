"""Confirms a broken claim on the states that nodes have reported while they were busy.

Those states may be half-done, so the campaign's monitor skips them. But then a history variable can
miss something, such as a vote that was announced and then replaced by a later one. So a claim
counts only if it is also broken when no state is skipped. A request likewise has to be permitted
by the skipped states too.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import cached_property

from quorate.harness.nodes.events import RecordedEvent
from quorate.language.observable.reported.protocol import Gap
from quorate.support.errors import UsageError

from .monitor import ClaimMonitor

_UNCONFIRMED = (
    "it is broken between pieces of work, but the reports of a busy node are too "
    "incomplete to confirm that"
)


class HalfDoneStates:
    """A second monitor, which only catches up with a run when it is asked."""

    def __init__(self, new_monitor: Callable[[], ClaimMonitor]) -> None:
        self._new_monitor = new_monitor
        self.begin()

    @cached_property
    def _monitor(self) -> ClaimMonitor:
        return self._new_monitor()

    def begin(self) -> None:
        """Start a run."""
        self.events: list[RecordedEvent] = []
        """The events of the run so far, which the caller adds."""
        self._seen = 0
        self._broken: set[str] = set()

    def first_confirmed(self, monitor: ClaimMonitor) -> str | None:
        """A monitor's first broken claim that is also broken, now or earlier, with all reports.

        The monitor doubts a claim that these reports neither confirm nor refute.
        """
        claims = monitor.broken
        if not self._seen and not any(recorded.reaction.is_busy for recorded in self.events):
            return claims[0]
        self._catch_up()
        for claim in self._monitor.tracker.unjudged_now.intersection(claims) - self._broken:
            monitor.tracker.note(claim, Gap(error=_UNCONFIRMED))
        return next((claim for claim in claims if claim in self._broken), None)

    def permits(self, action: str, arguments: Mapping[str, object]) -> bool:
        """True if the latest reports permit a request."""
        self._catch_up()
        try:
            return self._monitor.permits(action, arguments)
        except UsageError:  # A condition may raise in a half-done state.
            return False

    def _catch_up(self) -> None:
        if not self._seen:
            self._monitor.begin()
        for recorded in self.events[self._seen :]:
            reaction = replace(recorded.reaction, is_busy=False)
            try:
                self._monitor.see(recorded._replace(reaction=reaction))
            except UsageError:  # A half-done value need not have its type.
                continue
            self._broken.update(self._monitor.broken)
        self._seen = len(self.events)
