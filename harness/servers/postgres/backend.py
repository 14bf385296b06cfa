"""A connection of ours to the server. It logs in by itself, since no driver shows its messages."""

from __future__ import annotations

import select
import ssl
from collections import deque
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property

from quorate.support.passwords import hide

from ..contract import Address, Unschedulable
from ..links import dial
from . import messages, passwords, pausing, tls
from .messages import HEADER, encoded, message

_CLEAR_TEXT = 3
_MD5 = 5
_SASL = 10
_NOT_ADMITTED = "28000"  # by pg_hba.conf
_CHUNK = 1 << 16
_NOT_YET = BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError
STALL = 2.0
"""Real seconds of silence that suggest that a paused backend holds one of the server's latches."""


@dataclass(frozen=True)
class Login:
    """All that decides how a session begins. `options` are the other parameters of its startup."""

    address: Address
    user: str
    database: str
    password: str | None = field(default=None, repr=False)
    options: tuple[tuple[str, str], ...] = ()
    version: int = messages.VERSION


class ServerError(Exception):
    """The server has answered with an error. `code` is its SQLSTATE."""

    def __init__(self, response: bytes) -> None:
        fields = messages.error_fields(response)
        super().__init__(fields.get("M", ""))
        self.response = response
        self.code = fields.get("C", "")


class PasswordNeeded(Exception):
    """The server asks for a password, and the login has none."""


class Backend:
    """A process of the server. Raises OSError, ServerError and PasswordNeeded."""

    def __init__(self, login: Login) -> None:
        hide(login.password)
        self.login = login
        self.tls = tls.asked_for(login.address)
        self.key = b""
        """The process and the secret that a request to cancel must name."""
        self.is_exchanging = False
        self.is_resetting = False
        """True if the answer to its last DISCARD ALL has not been read."""
        self.timeouts: dict[str, int] = {}
        """The timeouts with which its sessions begin, once they are known."""
        try:
            self._connect(self.tls)
        except ServerError as error:
            is_encrypted = isinstance(self.link, ssl.SSLSocket)
            if not (error.code == _NOT_ADMITTED and is_encrypted and self.tls.mode in tls.OPTIONAL):
                raise
            self._connect(tls.TlsSettings("disable"))

    def _connect(self, asked: tls.TlsSettings) -> None:
        self.link = dial(self.login.address)
        self.greeting = b""
        """The messages with which the server has accepted the login."""
        self._buffer = bytearray()
        self._unsent = bytearray()
        self._unread = deque[bytes]()
        self._poll = select.poll()
        self._poll.register(self.link, select.POLLIN)
        try:
            self.link = tls.secured(self.link, self.login.address, asked)
            self.link.setblocking(False)
            self._log_in()
        except BaseException:
            self.link.close()
            raise

    @property
    def pid(self) -> int:
        """The number of the process."""
        return int.from_bytes(self.key[:4])

    @cached_property
    def can_pause(self) -> bool:
        """True if its process is within our reach."""
        return pausing.can_pause(self.pid, self.link)

    def send(self, data: bytes) -> None:
        """Send what fits. The rest follows while we read, so neither side blocks the other."""
        self._unsent += data
        self._write()

    def _write(self) -> None:
        try:
            while self._unsent:
                del self._unsent[: self.link.send(self._unsent[:_CHUNK])]
        except _NOT_YET:
            pass
        except ConnectionError:  # The server's last words may still be read.
            self._unsent.clear()
        self._poll.modify(self.link, select.POLLIN | (select.POLLOUT if self._unsent else 0))

    def has_message(self, seconds: float) -> bool:
        """Wait for a whole message. False if the server is silent for some real time."""
        while not self._unread:
            if not self._poll.poll(seconds * 1000):
                return False
            if self._unsent:
                self._write()
            self._read()
        return True

    def receive(self) -> bytes:
        """The next message."""
        while not (self._unread or self.has_message(STALL)):
            pausing.resume_all()
        return self._unread.popleft()

    def _read(self) -> None:
        try:
            data = self.link.recv(_CHUNK)  # A record of TLS is smaller, so none of it stays behind.
        except _NOT_YET:
            return
        if not data:
            raise ConnectionResetError("the server has closed the connection")
        self._buffer += data
        self._unread += messages.take_messages(self._buffer)

    def await_exit(self) -> None:
        """Read to the end. A backend closes its socket after it has freed its locks."""
        with suppress(OSError):
            while True:
                self.receive()

    def exchange(self, request: bytes) -> list[bytes]:
        """Send a request, and return all that comes before the server is ready again."""
        self.is_exchanging = True
        self.send(request)
        found = []
        while not (response := self.receive()).startswith(b"Z"):
            found.append(response)
        self.is_exchanging = False
        return found

    def query(self, sql: str) -> list[list[str]]:
        """Run statements, and return their rows as text. NULL is empty."""
        return rows(self.exchange(messages.query(sql)))

    def close(self) -> None:
        """Close the connection."""
        self.link.close()

    def _log_in(self) -> None:
        login = self.login
        parameters = [("user", login.user), ("database", login.database), *login.options]
        listed = "".join(f"{name}\0{value}\0" for name, value in parameters)
        self.send(message(b"", login.version.to_bytes(4) + encoded(listed) + b"\0"))
        while True:
            response = self._accepted()
            if response.startswith(b"R") and (method := int.from_bytes(response[HEADER:9])):
                self._authenticate(method, response[9:])
                continue
            self.greeting += response
            if response.startswith(b"K"):
                self.key = response[HEADER:]
            elif response.startswith(b"Z"):
                return

    def _accepted(self) -> bytes:
        if (response := self.receive()).startswith(b"E"):
            raise ServerError(response)
        return response

    def _authenticate(self, method: int, salt: bytes) -> None:
        if method not in (_CLEAR_TEXT, _MD5, _SASL):
            raise Unschedulable("it logs in to PostgreSQL by other means than a password")
        if self.login.password is None:
            raise PasswordNeeded
        password = self.login.password
        if method == _SASL:
            passwords.scram(password, self._challenge)
        elif method == _MD5:
            self.send(message(b"p", passwords.md5_proof(self.login.user, password, salt) + b"\0"))
        else:
            self.send(message(b"p", encoded(password) + b"\0"))

    def _challenge(self, response: bytes) -> bytes:
        self.send(message(b"p", response))
        return self._accepted()[9:]


def rows(responses: Iterable[bytes]) -> list[list[str]]:
    """The rows of an answer as text. NULL is empty. Raises ServerError."""
    found = []
    for response in responses:
        if response.startswith(b"E"):
            raise ServerError(response)
        if response.startswith(b"D"):
            row = messages.values(response, HEADER)
            found.append([messages.decoded(value or b"") for value in row])
    return found
