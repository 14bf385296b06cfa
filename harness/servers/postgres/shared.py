"""The facts and the monitors that the conversations of a run have in common."""

from __future__ import annotations

from contextlib import suppress

from ..contract import RunClock, Unschedulable
from .backend import Login, ServerError
from .monitor import Monitor
from .queries import Trait


class SharedState:
    """One for each server of a run."""

    def __init__(self, clock: RunClock) -> None:
        self.clock = clock
        self.answers = 0
        """The number of requests that have ended, and may have notified a listener."""
        self.prepared: dict[Login, set[str]] = {}
        """The identifiers that the run has given to PREPARE TRANSACTION, as literals."""
        self.traits: set[Trait] = set()
        """Those of all statements so far."""
        self._monitors: dict[tuple[str, str], Monitor] = {}

    def monitor(self, login: Login) -> Monitor:
        """The monitor for the backends of a login."""
        key = login.user, login.database
        if key not in self._monitors:
            self._monitors[key] = Monitor(login)
        return self._monitors[key]

    def forget_routines(self) -> None:
        """Note that there may be new functions."""
        for monitor in self._monitors.values():
            monitor.forget_routines()

    def end(self) -> None:
        """Roll back what the run has left prepared, and give back the monitors."""
        for login, names in self.prepared.items():
            for name in names:
                with suppress(OSError, ServerError, Unschedulable):  # Most have ended.
                    self.monitor(login).query(f"ROLLBACK PREPARED {name}")
        for monitor in self._monitors.values():
            monitor.close()
