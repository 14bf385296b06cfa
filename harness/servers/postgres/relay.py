"""Leads the conversations of a run to its databases, and ends them."""

from __future__ import annotations

from contextlib import ExitStack
from dataclasses import replace

from ..contract import Address, RunClock
from ..leases import Database, leased
from . import pool
from .autocommit import ImplicitCommit
from .backend import Login
from .clock.control import ControlledDatabase, SessionClock
from .conversation import Conversation
from .queries import Trait
from .shared import SharedState
from .statements import Statement, StatementReader
from .waits import Waits


class Relay:
    """All conversations of a run with one server."""

    def __init__(self, address: Address, clock: RunClock) -> None:
        self.address = address
        self.clock = clock
        self.waits = Waits(clock)
        self.shared = SharedState(clock)
        self._orphans: list[Conversation] = []
        self._outlived: set[Conversation] = set()
        """Those for which a statement was waiting to commit when its client died."""
        self._databases: dict[str, Database] = {}
        self._controlled: dict[str, ControlledDatabase] = {}
        self._leases = ExitStack()

    def attach(self, login: Login, reader: StatementReader) -> Conversation:
        """Log a client in, to the database that this run has for the one that it names."""
        if login.database not in self._databases:
            lease = leased(Database(self.address, login.database))
            self._databases[login.database] = self._leases.enter_context(lease)
        given = self._databases[login.database]
        backend = pool.take(replace(login, address=given.address, database=given.name))
        reader.note_parameters(backend.greeting)
        if login.database not in self._controlled:
            self._controlled[login.database] = ControlledDatabase(login.database, backend.login)
        clock = SessionClock(self.clock, self._controlled[login.database])
        conversation = Conversation(self.shared, backend, reader, clock)
        self.waits.conversations[conversation.pid] = conversation
        self.waits.plan()
        return conversation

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
        if Trait.TRIES_LOCK in conversation.traits and len(self.waits.conversations) > 1:
            statement.is_contended = True
        self._foresee(conversation.traits)
        self.waits.act(conversation, conversation.send)

    def _foresee(self, traits: frozenset[Trait]) -> None:
        if Trait.CHANGES_LOGINS in traits:
            pool.close_idle()
        if Trait.PREPARES in traits - self.shared.traits:  # All databases share the identifiers.
            self._leases.enter_context(leased(Database(self.address, "prepared transactions")))
        self.shared.traits |= traits

    def do_what_is_due(self) -> None:
        """End the waits whose time is up, and the sessions that were kept only for a wait."""
        self.waits.expire()
        while self._orphans and (done := [left for left in self._orphans if not left.is_waiting]):
            orphan = done[0]
            if orphan.owes_commit and not orphan.has_ended:
                orphan.accept(ImplicitCommit(orphan.statement.codec))
                self.waits.act(orphan, orphan.send)
            else:
                self._orphans.remove(orphan)
                self.waits.remove(orphan)

    def detach(self, conversation: Conversation, *, has_said_goodbye: bool) -> None:
        """Note that a client is gone.

        A backend that waits does not notice that, and so its statement may still commit. After a
        crash the run needs a settled state, and the statement is rolled back.
        """
        if conversation.would_commit:
            if has_said_goodbye:
                self._orphans.append(conversation)
                return
            self._outlived.update(self.waits.blockers(conversation))
        self.waits.remove(conversation)
        self.do_what_is_due()

    def end(self) -> None:
        """Give back the databases."""
        with self._leases:
            for orphan in self._orphans:
                orphan.close()
            self.shared.end()
