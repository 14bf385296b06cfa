"""Known mistakes in client sessions."""

from __future__ import annotations

from ...language import Node, flaw
from .sessions import RaftSessions
from .spec import ClientCommand


class FlawedRaftSessions(RaftSessions):
    """Client sessions with a switch for each mistake."""

    no_client_dedup: bool = flaw("R29: a command that was executed is executed again")

    def is_repetition(self, server: Node, value: ClientCommand, position: int) -> bool:
        return not self.no_client_dedup and super().is_repetition(server, value, position)
