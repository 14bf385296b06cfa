"""One connection of the program, from its first byte to its end."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from quorate.harness.outside import note_omission
from quorate.support.omissions import OmissionKind
from quorate.support.passwords import hide

from ..contract import Request, Unschedulable
from . import known, messages
from .autocommit import ImplicitCommit
from .backend import Login, PasswordNeeded, ServerError
from .conversation import Conversation
from .messages import HEADER, decoded, message
from .queries import Trait
from .relay import Relay
from .statements import Statement, StatementReader

_ASK_FOR_PASSWORD = message(b"R", (3).to_bytes(4))
_UNAVAILABLE = "57P"  # the SQLSTATEs of a server that starts or shuts down
_asks_for_password: set[Login] = set()


class _BlamingTheServer:
    """Turns a failure of the server into a run that cannot go on: the program must not see it."""

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if isinstance(error, OSError | ServerError):
            raise Unschedulable(f"it cannot use its PostgreSQL server: {error}") from None


_blaming_the_server = _BlamingTheServer()


class PostgresSession:
    """See `ServerSession`. Answers are handed out in the order in which the server gave them."""

    _login: Login

    def __init__(self, relay: Relay, sessions: dict[Conversation, PostgresSession]) -> None:
        self._relay = relay
        self._sessions = sessions
        self._waits = relay.waits
        self._reader = StatementReader(relay.clock.rules)
        self._conversation: Conversation | None = None
        self._output: list[bytes] = []
        self.is_waiting = False
        self.blockers: list[PostgresSession] = []
        self.has_ended = False

    @property
    def deadline(self) -> float:
        """See `ServerSession`."""
        return self._waits.deadline

    @property
    def is_in_transaction(self) -> bool:
        """See `ServerSession`."""
        return self._conversation is not None and self._conversation.is_in_transaction

    def requests(self, data: bytes) -> Sequence[Request]:
        """See `ServerSession`."""
        found = self._reader.read(data)
        if self._conversation is not None and len(found) == 1:
            with _blaming_the_server:
                if self._conversation.needs_own_commit(found[0]):
                    found[0].defers_commit = True
                    commit = ImplicitCommit(found[0].codec)
                    commit.is_sequel = self._relay.clock.rules > 2
                    found[0].sequel = commit if commit.is_sequel else None
                    found.append(commit)
        return found

    def begin(self, request: Request) -> None:
        """See `ServerSession`."""
        assert isinstance(request, Statement)
        with _blaming_the_server:
            if not request.kinds:
                self._open(request.payload)
            elif request.kinds == b"p":
                self._log_in(replace(self._login, password=decoded(request.payload[HEADER:-1])))
            elif request.kinds.endswith(b"X") or self._conversation is None:
                self.has_ended = True
            elif self._conversation.owes_commit or not isinstance(request, ImplicitCommit):
                self.is_waiting = True
                self._relay.run(self._conversation, request)

    def _open(self, payload: bytes) -> None:
        code = int.from_bytes(payload[4:8])
        if code in (messages.TLS_REQUEST, messages.GSS_REQUEST):
            self._output.append(b"N")
        elif code == messages.CANCEL_REQUEST:
            for conversation, session in [*self._sessions.items()]:
                if conversation.backend.key == payload[8:]:
                    session.cancel()
            self.has_ended = True
        else:
            words = decoded(payload[8:-2]).split("\0")
            self._start(code, dict(zip(words[::2], words[1::2], strict=False)))

    def _start(self, version: int, given: dict[str, str]) -> None:
        if given.get("replication", "off") not in ("off", "false", "no", "0"):
            raise Unschedulable("it opens a replication connection to PostgreSQL")
        user = given.pop("user", "")
        database = given.pop("database", "") or user
        for subject in known.unknown_in_startup(given):
            note_omission(OmissionKind.UNCONTROLLED_SERVER.of(subject))
        options = tuple(given.items())
        self._log_in(Login(self._relay.address, user, database, options=options, version=version))

    def _log_in(self, login: Login) -> None:
        """The client tells us its password, since to ask about locks takes another connection."""
        self._login = login
        hide(login.password)
        try:
            if login in _asks_for_password:
                raise PasswordNeeded
            self._conversation = self._relay.attach(login, self._reader)
        except PasswordNeeded:
            _asks_for_password.add(login)
            self._output.append(_ASK_FOR_PASSWORD)
        except ServerError as error:
            if error.code.startswith(_UNAVAILABLE):
                raise
            self._output.append(error.response)
            self.has_ended = True
        else:
            self._sessions[self._conversation] = self
            self._output.append(self._conversation.backend.greeting)

    def advance(self) -> bytes:
        """See `ServerSession`."""
        if self._is_quiet():
            return b""
        with _blaming_the_server:
            self._relay.do_what_is_due()
            if self._conversation is not None:
                self._collect(self._conversation)
        output = b"".join(self._output)
        self._output.clear()
        return output

    def _is_quiet(self) -> bool:
        conversation = self._conversation
        if conversation is None or self.is_waiting or self._output or conversation.output:
            return False
        is_due = self._waits.woken or self._waits.deadline <= self._relay.clock.now
        return not is_due and Trait.LISTENS not in self._relay.shared.traits

    def _collect(self, conversation: Conversation) -> None:
        woken = self._waits.woken
        if conversation in woken[1:]:
            return
        if conversation in woken:
            del woken[0]
        conversation.catch_up()
        if conversation.has_ended or not conversation.owes_commit:
            self._output += conversation.output
            conversation.output.clear()
        self.is_waiting = conversation.is_waiting
        self.has_ended |= conversation.has_ended
        if not self.is_waiting:
            self.blockers = []
        elif not (woken and self.blockers):
            sessions = self._sessions
            blockers = self._waits.blockers(conversation)
            self.blockers = [sessions[other] for other in blockers if other in sessions]

    def cancel(self) -> None:
        """Cancel the statement that waits, if there is one."""
        if self._conversation is not None and self._conversation.is_waiting:
            with _blaming_the_server:
                self._waits.interrupt(self._conversation)

    def forget(self) -> None:
        """See `ServerSession`."""
        if self._conversation is not None:
            with _blaming_the_server:
                self._waits.act(self._conversation, self._conversation.forget)

    def close(self) -> None:
        """See `ServerSession`."""
        if (conversation := self._conversation) is not None:
            del self._sessions[conversation]
            self._conversation = None
            self.is_waiting = False
            with suppress(OSError, ServerError, Unschedulable):  # The next request meets it again.
                self._relay.detach(conversation, has_said_goodbye=self._reader.has_said_goodbye)
