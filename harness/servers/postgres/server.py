"""One run's use of a PostgreSQL server."""

from __future__ import annotations

from contextlib import ExitStack, suppress
from dataclasses import replace

from ..contract import Address, RunClock, Unschedulable
from ..leases import Database, leased
from . import pool
from .backend import Backend, Login, ServerError
from .clock.control import SessionClocks
from .conversation import Conversation
from .monitor import Monitor
from .queries import Trait
from .session import PostgresSession
from .statements import Statement
from .waits import Waits


class PostgresServer:
    """See `Server`."""

    name = "PostgreSQL"

    def __init__(self, address: Address, clock: RunClock) -> None:
        self.address = address
        self.clock = clock
        self.clocks = SessionClocks(clock)
        self.waits = Waits(clock)
        self.sessions: dict[Conversation, PostgresSession] = {}
        self.commits = 0
        self.prepared: dict[Login, set[str]] = {}
        """The identifiers that the run has given to PREPARE TRANSACTION, as literals."""
        self.traits: set[Trait] = set()
        """Those of all statements so far."""
        self._orphans: list[Conversation] = []
        self._outlived: set[Conversation] = set()
        """Those for which a statement was waiting to commit when its client died."""
        self._monitors: dict[tuple[str, str], Monitor] = {}
        self._databases: dict[str, Database] = {}
        self._leases = ExitStack()

    def session(self) -> PostgresSession:
        """See `Server`."""
        return PostgresSession(self)

    def backend(self, login: Login) -> Backend:
        """A backend in the database that this run has for the one of a login."""
        if login.database not in self._databases:
            lease = leased(Database(self.address, login.database))
            self._databases[login.database] = self._leases.enter_context(lease)
        given = self._databases[login.database]
        return pool.take(replace(login, address=given.address, database=given.name))

    def monitor(self, login: Login) -> Monitor:
        """The monitor for the backends of a login."""
        key = login.user, login.database
        if key not in self._monitors:
            self._monitors[key] = Monitor(login)
        return self._monitors[key]

    def attach(self, conversation: Conversation, session: PostgresSession) -> None:
        """Note a client that has logged in."""
        self.sessions[conversation] = session
        self.waits.conversations[conversation.pid] = conversation
        self.waits.plan()

    def run(self, conversation: Conversation, statement: Statement) -> None:
        """Let a request go as far as it can."""
        self.do_what_is_due()
        if conversation.has_ended:
            statement.has_failed = True
            return
        if conversation in self._outlived:
            self._outlived.remove(conversation)
            statement.name("a statement that waited as its client died, and could still commit")
        conversation.accept(statement)
        self._foresee(conversation.traits)
        self.waits.act(conversation, conversation.send)

    def _foresee(self, traits: frozenset[Trait]) -> None:
        if Trait.CHANGES_LOGINS in traits:
            pool.close_idle()
        if Trait.PREPARES in traits - self.traits:  # All databases share the identifiers.
            self._leases.enter_context(leased(Database(self.address, "prepared transactions")))
        self.traits |= traits

    def note_commit(self, *, has_defined: bool) -> None:
        """Note that there may be notifications, and new functions."""
        self.commits += 1
        if has_defined:
            for monitor in self._monitors.values():
                monitor.forget_routines()

    def do_what_is_due(self) -> None:
        """End the waits whose time is up, and the sessions that were kept only for a wait."""
        self.waits.expire()
        while self._orphans and (done := [left for left in self._orphans if not left.is_waiting]):
            self._orphans.remove(done[0])
            self.waits.remove(done[0])

    def detach(self, conversation: Conversation, *, has_said_goodbye: bool) -> None:
        """Note that a client is gone.

        A backend that waits does not notice that, and so its statement may still commit. After a
        crash the run needs a settled state, and the statement is rolled back.
        """
        del self.sessions[conversation]
        if conversation.would_commit:
            if has_said_goodbye:
                self._orphans.append(conversation)
                return
            self._outlived.update(self.waits.blockers(conversation))
        self.waits.remove(conversation)
        self.do_what_is_due()

    def end(self) -> None:
        """See `Server`."""
        with self._leases:
            for orphan in self._orphans:
                orphan.close()
            for login, names in self.prepared.items():
                for name in names:
                    with suppress(OSError, ServerError, Unschedulable):  # Most have ended.
                        self.monitor(login).query(f"ROLLBACK PREPARED {name}")
            for monitor in self._monitors.values():
                monitor.close()
