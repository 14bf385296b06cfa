"""One connection of the program, relayed to a backend."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from ..contract import Request
from . import messages, pool
from .backend import Backend, Login, PasswordNeeded, ServerError
from .clock.control import SessionClock
from .messages import HEADER, message
from .statements import Statement, StatementReader

if TYPE_CHECKING:
    from .server import PostgresServer

_ANSWERS = {
    ord(kind): answers.encode()
    for kind, answers in {"P": "1", "B": "2", "C": "3", "D": "Tn", "E": "CIs"}.items()
} | dict.fromkeys(b"QSF", b"Z")
"""For each message of a client, those of the server that complete its answer."""
_ASK_FOR_PASSWORD = message(b"R", (3).to_bytes(4))
_WRITING = "INSERT", "UPDATE", "DELETE", "MERGE", "COPY", "TRUNCATE", "CALL", "DO"
_FIRST_LOOK = 0.002  # real seconds after which the server is asked why it does not answer
_LAST_LOOK = 0.05
_asks_for_password: set[Login] = set()


class PostgresSession:
    """See `ServerSession`."""

    _backend: Backend
    _clock: SessionClock
    _statement: Statement
    login: Login

    def __init__(self, server: PostgresServer) -> None:
        self._server = server
        self._reader = StatementReader()
        self._output: list[bytes] = []
        self._awaited = deque[bytes]()
        self._is_attached = False
        self._is_copying = False
        self._skips_to_sync = False
        self._has_written = False
        self._has_failed = False
        self._heard_until = math.inf
        self.blockers: list[PostgresSession] = []
        self.deadline = math.inf
        self.is_in_transaction = False
        self.has_ended = False

    @property
    def is_waiting(self) -> bool:
        """See `ServerSession`."""
        return bool(self._awaited) and not self._is_copying

    def requests(self, data: bytes) -> Sequence[Request]:
        """See `ServerSession`."""
        return self._reader.read(data)

    def resume(self, login: Login) -> None:
        """Serve a client that has logged in before this run."""
        self._reader = StatementReader(has_started=True)
        self._attach(login)

    def begin(self, request: Request) -> None:
        """See `ServerSession`."""
        assert isinstance(request, Statement)
        self._statement = request
        if not request.kinds:
            self._open(request.payload)
        elif request.kinds == b"p":
            self._log_in(replace(self.login, password=request.payload[HEADER:-1].decode()))
        elif request.kinds.endswith(b"X"):
            self.has_ended = True
        else:
            self._expect(request.kinds)
            self.is_in_transaction = True
            self._output += self._clock.send(request, request.payload, has_failed=self._has_failed)

    def _open(self, payload: bytes) -> None:
        code = int.from_bytes(payload[4:8])
        if code in (messages.TLS_REQUEST, messages.GSS_REQUEST):
            self._output.append(b"N")
        elif code == messages.CANCEL_REQUEST:
            if (target := self._server.sessions.get(int.from_bytes(payload[8:12]))) is not None:
                target.cancel()
            self.has_ended = True
        else:
            words = payload[8:-2].decode().split("\0")
            given = dict(zip(words[::2], words[1::2], strict=True))
            user = given.pop("user")
            database = given.pop("database", user)
            self._log_in(Login(self._server.address, user, database, options=(*given.items(),)))

    def _log_in(self, login: Login) -> None:
        """The client tells us its password, since to ask about locks takes another connection."""
        self.login = login
        try:
            if login in _asks_for_password:
                raise PasswordNeeded
            self._attach(login)
            self._output.append(self._backend.greeting)
        except PasswordNeeded:
            _asks_for_password.add(login)
            self._output.append(_ASK_FOR_PASSWORD)
        except ServerError as error:
            self._output.append(error.response)
            self.has_ended = True

    def _attach(self, login: Login) -> None:
        self.login = login
        self._backend = self._server.backend(login)
        self._server.sessions[self._backend.pid] = self
        self._clock = self._server.clocks.session(login.database, self._backend)
        self._is_attached = True

    def _expect(self, kinds: bytes) -> None:
        for kind in kinds:
            self._is_copying &= kind not in b"cf"
            self._skips_to_sync &= kind not in b"S"
            if kind in _ANSWERS and not (self._is_copying or self._skips_to_sync):
                self._awaited.append(_ANSWERS[kind])

    def advance(self) -> bytes:
        """See `ServerSession`."""
        try:
            if self._awaited:
                self._await_answer()
            elif self._heard_until < self._server.transactions and not self.is_in_transaction:
                self._heard_until = self._server.transactions
                self._output += self._backend.exchange(messages.SYNC)
        except OSError:
            self._awaited.clear()
            self.has_ended = True
        output = b"".join(self._output)
        self._output.clear()
        return output

    def _await_answer(self) -> None:
        patience = 0.0 if self.blockers else _FIRST_LOOK
        self.blockers = []
        while self.is_waiting:
            if self._backend.has_message(patience):
                self._note(self._backend.receive())
                continue
            self.blockers = self._ask_for_blockers()
            if self.blockers and not self._is_deadlocked():
                return
            self.blockers = []
            if any(other.blockers and other._wakes() for other in self._server.sessions.values()):
                continue
            patience = min(max(2 * patience, _FIRST_LOOK), _LAST_LOOK)

    def _wakes(self) -> bool:
        self.blockers = self._ask_for_blockers()
        return not self.blockers

    def _is_deadlocked(self) -> bool:
        reached = [*self.blockers]
        for session in reached:
            reached += [other for other in session.blockers if other not in reached]
        return self in reached

    def _ask_for_blockers(self) -> list[PostgresSession]:
        pid = self._backend.pid
        sql = f"SELECT unnest(pg_blocking_pids({pid}) || pg_safe_snapshot_blocking_pids({pid}))"
        with pool.borrowed(self._backend.login) as monitor:
            pids = {int(row[0]) for row in monitor.query(sql)}
        return [session for pid, session in self._server.sessions.items() if pid in pids]

    def _note(self, response: bytes) -> None:
        self._output.append(response)
        statement = self._statement
        if response[0] in self._awaited[0]:
            self._awaited.popleft()
        match response[:1]:
            case b"C":
                tag = statement.outcome = response[HEADER:-1].decode()
                self._has_written |= tag.startswith(_WRITING) and not tag.endswith(" 0")
                if tag == "LISTEN":
                    self._heard_until = self._server.transactions
            case b"E":
                statement.outcome = messages.error_fields(response).get("M", "")
                statement.has_failed = True
                while self._awaited and self._awaited[0] != b"Z":
                    self._awaited.popleft()
                self._skips_to_sync = not self._awaited
            case b"G":
                self._is_copying = True
                self._awaited = deque([self._awaited[0]])  # The server ignores a Sync from now on.
            case b"Z" if response == messages.READY:
                statement.rolls_back = statement.has_failed or statement.outcome == "ROLLBACK"
                statement.commits = self._has_written and not statement.rolls_back
                self._has_written = False
                self.is_in_transaction = False
                self._server.transactions += 1
        if response[0] in b"EZ":
            self._has_failed = response.startswith(b"E") or response.endswith(b"E")
        if not self._awaited:
            self._clock.answered(statement, is_in_transaction=self.is_in_transaction)

    def cancel(self) -> None:
        """Cancel the statement that waits, if there is one."""
        if self.is_waiting:
            with pool.borrowed(self._backend.login) as monitor:
                monitor.query(f"SELECT pg_cancel_backend({self._backend.pid})")
            while self.is_waiting:
                self._note(self._backend.receive())
            self.blockers = []

    def forget(self) -> None:
        """See `ServerSession`."""
        if self._is_attached:
            self._backend.query("SELECT pg_advisory_unlock_all(); UNLISTEN *; DISCARD TEMP")

    def close(self) -> None:
        """See `ServerSession`."""
        if not self._is_attached:
            return
        self._is_attached = False
        backend = self._backend
        del self._server.sessions[backend.pid]
        with suppress(OSError, ServerError):
            if self._awaited or self._skips_to_sync:
                with pool.borrowed(backend.login) as monitor:
                    monitor.query(f"SELECT pg_terminate_backend({backend.pid})")
                while True:  # Its socket closes last of all.
                    backend.receive()
            if self.is_in_transaction:
                backend.query("ROLLBACK")
            backend.query("DISCARD ALL")
            pool.give_back(backend)
            return
        backend.close()
