"""A connection of ours to the server. It logs in by itself, since no driver shows its messages."""

from __future__ import annotations

import hashlib
import hmac
import secrets
import select
from base64 import b64decode, b64encode
from collections import deque
from dataclasses import dataclass, field

from ..contract import Address, Unschedulable
from ..links import dial
from . import messages
from .messages import HEADER, message

_CLEAR_TEXT = 3
_MD5 = 5
_SASL = 10
_CHUNK = 1 << 16


@dataclass(frozen=True)
class Login:
    """All that decides how a session begins. `options` are the other parameters of its startup."""

    address: Address
    user: str
    database: str
    password: str | None = field(default=None, repr=False)
    options: tuple[tuple[str, str], ...] = ()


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
        self.login = login
        self.link = dial(login.address)
        self.greeting = b""
        """The messages with which the server has accepted the login."""
        self.key = b""
        """The process and the secret that a request to cancel must name."""
        self._buffer = bytearray()
        self._unread = deque[bytes]()
        self._poll = select.poll()
        self._poll.register(self.link, select.POLLIN)
        try:
            self._log_in()
        except BaseException:
            self.link.close()
            raise

    @property
    def pid(self) -> int:
        """The number of the process."""
        return int.from_bytes(self.key[:4])

    def has_message(self, seconds: float) -> bool:
        """Wait for a whole message. False if the server is silent for some real time."""
        while not self._unread:
            if not self._poll.poll(seconds * 1000):
                return False
            self._read()
        return True

    def receive(self) -> bytes:
        """The next message."""
        while not self._unread:
            self._read()
        return self._unread.popleft()

    def _read(self) -> None:
        if not (data := self.link.recv(_CHUNK)):
            raise ConnectionResetError("the server has closed the connection")
        self._buffer += data
        self._unread += messages.take_messages(self._buffer)

    def exchange(self, request: bytes) -> list[bytes]:
        """Send a request, and return all that comes before the server is ready again."""
        self.link.sendall(request)
        found = []
        while not (response := self.receive()).startswith(b"Z"):
            found.append(response)
        return found

    def query(self, sql: str) -> list[list[str]]:
        """Run statements, and return their rows as text. NULL is empty."""
        rows = []
        for response in self.exchange(messages.query(sql)):
            if response.startswith(b"E"):
                raise ServerError(response)
            if response.startswith(b"D"):
                row = messages.values(response, HEADER)
                rows.append([(value or b"").decode(errors="replace") for value in row])
        return rows

    def close(self) -> None:
        """Close the connection."""
        self.link.close()

    def _log_in(self) -> None:
        login = self.login
        parameters = [("user", login.user), ("database", login.database), *login.options]
        listed = "".join(f"{name}\0{value}\0" for name, value in parameters)
        self.link.sendall(message(b"", messages.VERSION.to_bytes(4) + listed.encode() + b"\0"))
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
        secret = self.login.password.encode()
        if method == _SASL:
            self._scram(secret)
            return
        if method == _MD5:
            stored = hashlib.md5(secret + self.login.user.encode()).hexdigest()
            secret = b"md5" + hashlib.md5(stored.encode() + salt).hexdigest().encode()
        self.link.sendall(message(b"p", secret + b"\0"))

    def _scram(self, password: bytes) -> None:
        """SCRAM-SHA-256, as in RFC 5802."""
        client_first = b"n=,r=" + b64encode(secrets.token_bytes(18))
        initial = b"n,," + client_first
        self.link.sendall(message(b"p", b"SCRAM-SHA-256\0" + len(initial).to_bytes(4) + initial))
        server_first = self._accepted()[9:]
        given = {part[:1]: part[2:] for part in server_first.split(b",")}
        salted = hashlib.pbkdf2_hmac("sha256", password, b64decode(given[b"s"]), int(given[b"i"]))
        client_key = hmac.digest(salted, b"Client Key", "sha256")
        client_final = b"c=biws,r=" + given[b"r"]
        signed = b",".join((client_first, server_first, client_final))
        signature = hmac.digest(hashlib.sha256(client_key).digest(), signed, "sha256")
        proof = bytes(a ^ b for a, b in zip(client_key, signature, strict=True))
        self.link.sendall(message(b"p", client_final + b",p=" + b64encode(proof)))
        server_key = hmac.digest(salted, b"Server Key", "sha256")
        if self._accepted()[9:] != b"v=" + b64encode(hmac.digest(server_key, signed, "sha256")):
            raise ConnectionRefusedError("the server does not know the password")
