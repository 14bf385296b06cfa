"""A minimal ZooKeeper client: a server's mode, a session, and the data of nodes."""

from __future__ import annotations

import re
import socket
import struct

HOST = "127.0.0.1"
_PATIENCE = 30
_SESSION_MS = 600_000
_CREATE = 1
_GET = 4
_SET = 5
_ALL_PERMISSIONS = 31


def mode(port: int) -> str:
    """`leader` or `follower`; empty if the server does not serve clients."""
    try:
        with socket.create_connection((HOST, port), _PATIENCE) as link, link.makefile() as answer:
            link.sendall(b"srvr")
            found = re.search(r"Mode: (\w+)", answer.read())
    except OSError:
        return ""
    return found[1] if found else ""


class ZooKeeperError(OSError):
    """The server has answered with an error, whose code is `errno`."""


class ZooKeeperClient:
    """A session at one server. Its methods raise OSError if the server fails or refuses."""

    def __init__(self, port: int, timeout: float = _PATIENCE) -> None:
        self._link = socket.create_connection((HOST, port), timeout)
        self._answers = self._link.makefile("rb")
        self._requests = 0
        try:
            hello = struct.pack(">iqiq", 0, 0, _SESSION_MS, 0) + _sized(bytes(16))
            self._link.sendall(_sized(hello))
            self._answer()
        except OSError:
            self.close()
            raise

    def ask(self, path: str, data: bytes = b"") -> None:
        """Ask for a new node, without waiting for the answer."""
        access = struct.pack(">ii", 1, _ALL_PERMISSIONS) + _sized(b"world") + _sized(b"anyone")
        self._send(_CREATE, path, _sized(data) + access + bytes(4))

    def create(self, path: str, data: bytes = b"") -> None:
        """Create a node."""
        self.ask(path, data)
        self._reply(f"create {path}")

    def get(self, path: str) -> tuple[bytes, int]:
        """The data and the version of a node, as this server has them."""
        self._send(_GET, path, b"\0")
        reply = self._reply(f"get {path}")
        end = 4 + max(0, int.from_bytes(reply[:4], "big", signed=True))
        return reply[4:end], struct.unpack_from(">qqqqi", reply, end)[4]

    def set(self, path: str, data: bytes, version: int = -1) -> None:
        """Replace the data of a node that has this version, or any."""
        self._send(_SET, path, _sized(data) + struct.pack(">i", version))
        self._reply(f"set {path}")

    def _send(self, kind: int, path: str, rest: bytes) -> None:
        self._requests += 1
        header = struct.pack(">ii", self._requests, kind)
        self._link.sendall(_sized(header + _sized(path.encode()) + rest))

    def _reply(self, doing: str) -> bytes:
        answer = self._answer()
        if error := struct.unpack_from(">iqi", answer)[2]:
            raise ZooKeeperError(error, f"ZooKeeper refuses to {doing}: error {error}")
        return answer[16:]

    def close(self) -> None:
        """Close the connection. The session stays until it expires."""
        self._answers.close()
        self._link.close()

    def _answer(self) -> bytes:
        size = int.from_bytes(self._answers.read(4), "big")
        answer = self._answers.read(size)
        if not answer or len(answer) < size:
            raise ConnectionError("ZooKeeper has closed the connection")
        return answer


def _sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data
