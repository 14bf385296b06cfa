"""A client's requests on their backend, and the answers that are still owed."""

from __future__ import annotations

import math
from collections import deque
from contextlib import suppress
from functools import cached_property

from quorate.support.omissions import OmissionKind

from . import autocommit, known, messages, pool, sql, timeouts
from .backend import Backend, ServerError, rows
from .clock.control import SessionClock
from .messages import HEADER
from .monitor import Monitor
from .queries import Trait, traits_of
from .shared import SharedState
from .statements import Statement, StatementReader, with_edits
from .transactions import PROBE, PROBE_COLUMN, Transaction, may_hide_writes

_ANSWERS = {
    ord(kind): answers.encode()
    for kind, answers in {"P": "1", "B": "2", "C": "3", "D": "Tn", "E": "CIs"}.items()
} | dict.fromkeys(b"QSF", b"Z")
"""For each message of a client, those of the server that complete its answer."""
_CANCELLED = "57014"
_TERMINATED = "57P01"
_DEADLOCK = "40P01"
_LOCK_NOT_AVAILABLE = "55P03"
_COMMIT_IN_A_BLOCK = "2D000"
_CONTENDED = "40001", _DEADLOCK, _LOCK_NOT_AVAILABLE
_TROUBLE = "530", "531", "532", "533", "57P0", "580"
"""The first signs of the SQLSTATEs of a server that lacks resources, ends, or loses its disk."""
_THROUGH_TABLES = frozenset({Trait.READS, Trait.WRITES, Trait.TRIES_LOCK})
_LASTING = frozenset({Trait.OUTLASTS_DISCARD, Trait.HOLDS, Trait.LISTENS})
_ENDING = {"commit", "end", "rollback", "abort", "prepare"}
_UNKNOWN_SETTING = "an unknown setting, in a function or a parameter"


class Conversation:
    """Raises OSError and ServerError if the server is in trouble."""

    def __init__(
        self, shared: SharedState, backend: Backend, reader: StatementReader, clock: SessionClock
    ) -> None:
        self.shared = shared
        self.backend = backend
        self.pid = backend.pid
        self.output: list[bytes] = []
        self.statement = Statement(b"")
        self.traits = frozenset[Trait]()
        """Those of the statement, and of the functions that it calls."""
        self.since = shared.clock.now
        """The time at which the statement has begun, or has been answered."""
        self.timeout = ""
        """The timeout on whose behalf the statement is being interrupted."""
        self.waits: list[str] = []
        """For each wait of the statement, its place in the query, if that is known."""
        self.has_ended = False
        self.owes_commit = False
        """True from the transaction that the relay opens until the answer to its end."""
        self._reader = reader
        self._clock = clock
        self._calls_routine = False
        self._routines: list[str] = []
        self._begins_transaction = False
        self._history: set[Trait] = set()
        self._transaction = Transaction(shared.prepared.setdefault(backend.login, set()))
        self._transaction_began = math.inf
        self._owed = deque[tuple[bytes, bool]]()
        """For each open answer, the messages that complete it, and True if it is for us."""
        self._status = b"I"
        self._is_synced = True
        self._has_bound = False
        self._is_copying = False
        self._is_probing = False
        self._is_finished = True
        self._skips_to_sync = False
        self._heard_until = 0
        self.timeouts = timeouts.Timeouts(backend, self._ask)

    @cached_property
    def monitor(self) -> Monitor:
        """The connection that watches this one."""
        return self.shared.monitor(self.backend.login)

    @property
    def is_waiting(self) -> bool:
        """True if the server owes an answer."""
        return bool(self._owed) and not self._is_copying

    @property
    def is_in_transaction(self) -> bool:
        """True unless the server's last word was that it is idle."""
        return self._status != b"I" or not self._is_synced

    @property
    def may_hold_locks(self) -> bool:
        """False if it is unlikely to block another."""
        return self.is_in_transaction or Trait.HOLDS in self._history

    @property
    def would_commit(self) -> bool:
        """True if the statement that waits needs no further word from the client to commit."""
        if not self.is_waiting or self._owed[-1][0] != b"Z":
            return False
        verbs = self.statement.query.verbs
        is_alone = self._status == b"I" and not verbs & {"begin", "start"}
        return is_alone or self.owes_commit or bool(verbs & {"commit", "end"})

    @property
    def may_be_committing(self) -> bool:
        """True if a request that writes and commits by itself may be waiting in either part."""
        writes = Trait.WRITES in self.traits or self.statement.kinds.endswith(b"c")
        commits = self.would_commit and not self.owes_commit
        is_ending = bool(self.statement.query.verbs & _ENDING)
        return commits and (writes or is_ending) and self.monitor.has_deferred_work()

    @property
    def _has_failed(self) -> bool:
        return self._status == b"E" or self._skips_to_sync

    def may_within(self, trait: Trait) -> bool:
        """True if code that the statement runs within the server may have a trait."""
        query = self.statement.query
        found = [*self.monitor.routine_traits(query.calls, with_triggers=True).values()]
        if "set_config" in query.calls or "do" in query.verbs:
            found.append(query.traits)
        return any(trait in traits for traits in found)

    def session_ends(self) -> dict[str, float]:
        """The virtual times at which timeouts would end the session."""
        starts = {}
        if self.is_in_transaction:
            starts[timeouts.TRANSACTION] = self._transaction_began
        if self._is_synced and not self.owes_commit:
            idle = timeouts.IDLE_IN_TRANSACTION if self.is_in_transaction else timeouts.IDLE
            starts[idle] = self.since
        return {name: start + self.timeouts.seconds(name) for name, start in starts.items()}

    def accept(self, statement: Statement) -> None:
        """Get ready to send a request."""
        self.statement = statement
        self.waits = []
        self.since = self.shared.clock.now
        self.traits = frozenset()
        self._calls_routine = False
        self._begins_transaction = statement.is_point and not self._transaction.is_open
        if not self.is_in_transaction:
            self._transaction_began = self.since
        if self._skips_to_sync:
            statement.outcome = "skipped" if statement.query.text else ""
        elif statement.is_point:
            self._foresee(statement)
        self._transaction.begin(statement, self.traits)

    def needs_own_commit(self, statement: Statement) -> bool:
        """True if others must be able to run between the next request and its implicit commit."""
        if self._transaction.is_open or self.has_ended or not statement.is_point:
            return False
        traits = self._reach(statement)[0]
        return autocommit.needs_own_commit(statement, traits, self.shared.clock.rules)

    def _reach(self, statement: Statement) -> tuple[frozenset[Trait], list[str]]:
        """The traits of a statement with all stored SQL that it may run, and the functions."""
        query = statement.query
        routines = self.monitor.routine_traits(query.calls) if query.calls else {}
        stored = self._clock.stored_traits(statement) & _THROUGH_TABLES
        return query.traits.union(stored, *routines.values()), [*routines]

    def _foresee(self, statement: Statement) -> None:
        query = statement.query
        self.traits, self._routines = self._reach(statement)
        stored = self._clock.stored_traits(statement)
        self._history |= stored & _LASTING
        self._calls_routine = bool(self._routines or stored & _THROUGH_TABLES)
        statement.omissions += (*autocommit.untried_races(statement, self.traits, self._routines),)
        if Trait.SETS_BY_PARAMETER in self.traits:
            self.traits |= traits_of(statement.text)
        self._history |= self.traits
        is_named_inside = Trait.SETS_BY_PARAMETER in (self.traits | stored) - query.traits
        is_unknown = is_named_inside or Trait.SETS_UNKNOWN in self.traits | stored
        if is_unknown and not known.names_unknown_setting(query.text):
            statement.name(_UNKNOWN_SETTING, OmissionKind.UNCONTROLLED_SERVER)
        if Trait.COMPUTES_WITH_TIMEOUT in self.traits:
            statement.name("an expression that reads a timeout, which Quorate has extended")
        if query.sleep_edits:
            self.monitor.expect_sleep(self.pid)
        if Trait.SLEEPS in self.traits and (not query.sleep_edits or self.may_within(Trait.SLEEPS)):
            statement.name("pg_sleep() within a function, or pg_sleep_until()")
        for assignment in query.timeouts:
            self.timeouts.expect(assignment)

    def send(self) -> None:
        """Pass on the request that was accepted."""
        has_failed = self._has_failed
        statement = self.statement
        opens = statement.defers_commit and not self._transaction.is_open
        payload = b"".join(map(self._relayed, messages.take_messages(bytearray(statement.payload))))
        self._is_finished = False
        settings = self._clock.settings(statement)
        if opens:
            self.owes_commit = True
            settings.append("BEGIN")
        is_plain = b"B" in statement.kinds and statement.query.verbs <= sql.PLAIN
        if settings and not has_failed:
            self._ask(*settings, then=payload, is_plain=is_plain)
        else:
            self.backend.send(payload)
        self._is_synced &= not self._owed
        self._has_bound |= b"B" in statement.kinds

    def _relayed(self, sent: bytes) -> bytes:
        """Expect the answer to a message, and return what the server gets for it."""
        self._expect(sent[:1])
        match sent[:1]:
            case b"P" | b"Q":
                query = self._reader.query(sent)
                edits = query.edits + self._clock.edits(query.text)
                if sent.startswith(b"Q"):
                    edits += [(end, end, f";{PROBE}") for end in self._probed_ends()]
                return with_edits(sent, edits, self.statement.codec) if edits else sent
            case b"E" if self._probed_ends():
                self._expect(messages.ASIDE_KINDS, is_hidden=True)
                return sent + messages.aside(PROBE)
            case b"c" | b"f":
                return sent + messages.FLUSH  # The client's Sync is a request of its own.
            case kind if kind not in known.CLIENT_MESSAGES:
                self._name_message(kind)
                self._expect(b"S")
        return sent

    def _name_message(self, kind: bytes) -> None:
        subject = f"the message {chr(kind[0])!r} of the protocol"
        self.statement.name(subject, OmissionKind.UNCONTROLLED_SERVER)

    def _probed_ends(self) -> list[int]:
        commands = self.statement.query.commands
        if self._transaction.has_written and len(commands) == 1:
            return []
        is_fetching = bool(self.statement.query.verbs & {"fetch", "move"})
        calls = self._calls_routine or (is_fetching and Trait.WRITES in self._history)
        return [
            command.end
            for command in commands
            if may_hide_writes(command, self.traits, calls_routine=calls)
        ]

    def _expect(self, kinds: bytes, *, is_hidden: bool = False) -> None:
        for kind in kinds:
            self._is_copying &= kind not in b"cf"
            self._skips_to_sync &= kind not in b"S"
            if kind in _ANSWERS and not (self._is_copying or self._skips_to_sync):
                self._owed.append((_ANSWERS[kind], is_hidden))

    def receive(self) -> None:
        """Take the next message of the answer."""
        response = self.backend.receive()
        completing, is_hidden = self._owed[0]
        if response[0] in completing:
            self._owed.popleft()
        kind = response[:1]
        self._is_probing |= kind == b"T" and response.startswith(PROBE_COLUMN.encode(), HEADER + 2)
        if (is_hidden or self._is_probing) and kind not in b"EAS":
            self._transaction.has_written |= kind == b"D" and response.endswith(b"t")
            self._is_probing &= kind != b"C"
            return
        match kind:
            case b"D" if Trait.NAMES_TIMEOUT in self.traits:
                response = self.timeouts.restored(response)
            case b"Z":
                self._status = response[HEADER:]
                self._is_synced = True
                self._has_bound = False
            case b"C" if Trait.ENDS_PIPELINE in self.statement.query.traits:
                self._status = self._status.replace(b"E", b"T")  # No Sync need follow a ROLLBACK.
                self._has_bound = False
            case b"E":
                response = self._failed(response)
            case b"G":
                self._is_copying = True
                self._owed = deque([(completing, False)])  # The server ignores a Sync from now on.
            case b"S":
                self._reader.note_parameters(response)
            case _ if kind not in known.SERVER_MESSAGES:
                self._name_message(kind)
        self._transaction.note(response)
        if isinstance(self.statement, autocommit.ImplicitCommit):
            self.owes_commit = kind != b"Z"
            if kind not in b"123C":
                self.output.append(response)
        elif not (self.owes_commit and kind == b"Z"):
            self.output.append(response)

    def _failed(self, response: bytes) -> bytes:
        """Follow an error, and return the one that the client gets."""
        fields = messages.error_fields(response, self.statement.codec)
        code = fields.get("C", "")
        severity = fields.get("V", "")
        is_signalled = code == _TERMINATED and Trait.SIGNALS in self.shared.traits
        is_asked_for = is_signalled or fields.get("R") == "exec_stmt_raise"
        if self.timeout and code in (_CANCELLED, _TERMINATED):
            code, text = timeouts.ERRORS[self.timeout]
            response = messages.error(severity, code, text)
            self.statement.is_contended |= bool(self.waits) and not self.statement.query.sleep_edits
        elif code == _DEADLOCK and self.waits and not self.timeout:
            self.statement.name("the victim of a deadlock")
        elif code == _LOCK_NOT_AVAILABLE and fields.get("R") == "ProcessInterrupts":
            self.statement.name("a lock_timeout that a function sets")
        elif code == _COMMIT_IN_A_BLOCK and self.owes_commit:
            subject = "a commit within a request that Quorate has put into a transaction"
            self.statement.name(subject, OmissionKind.UNCONTROLLED_SERVER)
        elif code.startswith(_TROUBLE) and not is_asked_for:
            raise ServerError(response)
        self.statement.is_contended |= code in _CONTENDED
        self._is_probing = False
        while self._owed and self._owed[0][0] != b"Z":
            self._owed.popleft()
        self._skips_to_sync = not self._owed
        if severity != "ERROR":
            self._owed.clear()
            self.has_ended = True
            self.backend.await_exit()
        return response

    def finish(self) -> None:
        """Note that no answer is owed any more."""
        if self._is_finished or self.has_ended:
            return
        statement = self.statement
        self._is_finished = True
        self.timeout = ""
        self.since = self.shared.clock.now
        self._clock.answered(statement, is_in_transaction=self.is_in_transaction)
        self.shared.answers += statement.is_point
        if self._begins_transaction and not self.is_in_transaction:
            untried = autocommit.untried_commit(statement, self.traits, self._routines)
            statement.omissions += (*untried,)
        if statement.commits and self._transaction.has_defined:
            self.shared.forget_routines()
            self._transaction.has_defined = False
        if not (self._has_failed or self._is_copying) and self._may_have_changed_timeouts():
            self.timeouts.read(is_in_transaction=self.is_in_transaction)

    def _may_have_changed_timeouts(self) -> bool:
        if Trait.NAMES_TIMEOUT in self.traits or (
            self.timeouts.are_used and Trait.RESETS in self.traits
        ):
            return True
        has_ended = not self.is_in_transaction or bool(self.statement.query.verbs & _ENDING)
        return self.timeouts.are_local and has_ended

    def _ask(self, *statements: str, then: bytes = b"", is_plain: bool = False) -> list[list[str]]:
        """Run statements of ours between two requests.

        A Sync would commit what a pipeline has done, and free the locks of a Parse. A Flush makes
        the next statement a later one of a pipeline, which only a plain one does not notice.
        """
        syncs = self._is_synced or not (self._has_bound or is_plain)
        ending = messages.SYNC if syncs else messages.FLUSH
        self.backend.send(b"".join(map(messages.aside, statements)) + ending + then)
        missing = len(statements) * len(messages.ASIDE_KINDS) + syncs
        found = []
        while missing:
            response = self.backend.receive()
            if response.startswith(b"A"):
                self.output.append(response)
            found += rows([response])
            missing -= response[0] in b"123CIZ"
        return found

    def catch_up(self) -> None:
        """Fetch the notifications of the requests since the last call."""
        is_behind = Trait.LISTENS in self._history and self._heard_until < self.shared.answers
        if is_behind and not self.is_in_transaction:
            self._heard_until = self.shared.answers
            self.listen()

    def listen(self) -> None:
        """Have an idle backend handle its signals, and take what it says."""
        if self._owed or self._skips_to_sync or self.has_ended:
            return
        try:
            self._ask(*([] if self._is_synced else [""]))
        except ServerError as error:
            self.output.append(self._failed(error.response))

    def interrupt(self, timeout: str) -> None:
        """Cancel the statement, or end the session if the timeout does so."""
        self.timeout = timeout
        action = "terminate" if timeout in timeouts.FATAL else "cancel"
        self.monitor.query(f"SELECT pg_{action}_backend({self.pid})")
        while timeout in timeouts.FATAL and not (self.is_waiting or self.has_ended):
            if (response := self.backend.receive()).startswith(b"E"):
                self.output.append(self._failed(response))

    def forget(self) -> None:
        """Free what an idle session holds."""
        if not self.has_ended:
            self._ask("SELECT pg_advisory_unlock_all()", "UNLISTEN *", "DISCARD TEMP")
            self.output.clear()

    def close(self, *, is_awaited: bool = False) -> None:
        """Roll back, free the locks, and keep the backend if it can be made like a new one."""
        is_kept = False
        try:
            with suppress(OSError, ServerError):
                is_kept = not self.has_ended and self._release(is_awaited=is_awaited)
        finally:
            self._owed.clear()
            self.has_ended = True
            if not is_kept:
                self.backend.close()

    def _release(self, *, is_awaited: bool) -> bool:
        backend = self.backend
        if self._owed or not self._is_finished:
            self.monitor.query(f"SELECT pg_terminate_backend({self.pid})")
            backend.await_exit()
            return False
        if self._skips_to_sync:
            backend.exchange(messages.SYNC)
        if self.is_in_transaction:
            backend.query("ROLLBACK")
        is_noticed = Trait.HOLDS in self._history or is_awaited
        if Trait.OUTLASTS_DISCARD in self._history or Trait.CHANGES_LOGINS in self.shared.traits:
            backend.query("DISCARD ALL")
            return False
        pool.recycle(backend, waits=is_noticed)
        return True
