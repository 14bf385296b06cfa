"""One run's use of a PostgreSQL server."""

from __future__ import annotations

from ..contract import Address, RunClock
from .conversation import Conversation
from .relay import Relay
from .session import PostgresSession


class PostgresServer:
    """See `Server`."""

    name = "PostgreSQL"

    def __init__(self, address: Address, clock: RunClock) -> None:
        self._relay = Relay(address, clock)
        self._sessions: dict[Conversation, PostgresSession] = {}

    def session(self) -> PostgresSession:
        """See `Server`."""
        return PostgresSession(self._relay, self._sessions)

    def end(self) -> None:
        """See `Server`."""
        self._relay.end()
