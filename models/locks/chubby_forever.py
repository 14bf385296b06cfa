"""Chubby's lock without a last generation or session, for measurements."""

from __future__ import annotations

from ...language import Set, action, assume, crash, require, restart, witness
from .chubby import Chubby, Phase
from .service import LockClient


class ChubbyForever(Chubby):
    """Clients crash, open new sessions and take the lock without end, by the rules of `Chubby`.

    Tokens are only compared with the newest. So whenever no message is in flight, `renumber` makes
    that one 1 and all older ones 0.

    Left out: the file server.
    """

    @assume
    def has_no_file_server(self) -> bool:
        """It needs writing = false."""
        return not self.writing

    @crash
    def crash_client(self, client: LockClient) -> None:
        """A client crashes. The master learns of it only when the lease runs out (2.8)."""
        require(self.phase[client] is not Phase.EXPIRED)
        self.phase[client] = Phase.EXPIRED
        self.token[client] = 0
        self.drop_lease(client)

    @restart
    def open_session(self, client: LockClient) -> None:
        """A client opens a new session once its old one is over (2.8)."""
        require(self.master_up and not self.network)
        require(self.phase[client] is Phase.EXPIRED and client not in self.sessions)
        self.phase[client] = Phase.IDLE
        self.sessions.add(client)
        self.ask_lease(client)
        self.grant_lease(client)
        self.accept_lease(client)

    @action
    def renumber(self) -> None:
        """The lock's generation becomes 1. No client notices."""
        require(not self.network and self.generation > 1)
        current = Set(client for client in self.clients if self.token[client] == self.generation)
        for client in self.clients:
            self.token[client] = 1 if client in current else 0
        self.generation = 1

    @witness
    def held(self) -> bool:
        """Some client may use the lock."""
        return any(self.may_write(client) for client in self.clients)
