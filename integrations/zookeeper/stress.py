"""ZooKeeper in a fault run: the command of a server, and a client with a node for each key."""

from __future__ import annotations

from quorate.checkers.code.stress import Endpoint, NodeClusterView
from quorate.support.errors import UsageError

from . import client
from .ensemble import command_of, configure, missing

_NO_NODE = -101
_BAD_VERSION = -103
_NODE_EXISTS = -110


def command(node: NodeClusterView) -> list[str]:
    """Each server has settings of its own, in which the ports of the others are proxies."""
    if reason := missing():
        raise UsageError(reason)
    members = {one.index: (one.port("quorum"), one.port("votes")) for one in node.nodes()}
    settings = "tickTime=250", "initLimit=20", "syncLimit=4", "maxClientCnxns=0"
    configure(node.data / "server", node.index, node.port("client"), members, *settings)
    return command_of(node.data / "server", {"showDateTime": "true"})


class ZooKeeperStressClient:
    """ZooKeeper orders writes. A read may be stale, unless it follows a write of its session."""

    def __init__(self, node: Endpoint) -> None:
        self._session = client.ZooKeeperClient(node.ports["client"], node.timeout)
        self._local = node.parameters["reads"] == "local"

    def read(self, key: int) -> int | None:
        """The value of a key."""
        return self._get(key)[0]

    def write(self, key: int, value: int) -> None:
        """Set a key, and create it first if need be."""
        if not self._set(key, value, -1):
            try:
                self._session.create(f"/{key}", b"%d" % value)
            except client.ZooKeeperError as error:
                if error.errno != _NODE_EXISTS or not self._set(key, value, -1):
                    raise

    def cas(self, key: int, old: int, new: int) -> bool:
        """Set a key if it has not changed since it was seen with the old value."""
        value, version = self._get(key)
        return value == old and self._set(key, new, version)

    def close(self) -> None:
        """Close the connection."""
        self._session.close()

    def _get(self, key: int) -> tuple[int | None, int]:
        if not self._local:  # `sync` would not do: a deposed leader answers it without a quorum.
            self._session.set("/", b"")
        try:
            data, version = self._session.get(f"/{key}")
        except client.ZooKeeperError as error:
            if error.errno != _NO_NODE:
                raise
            return None, 0
        return int(data), version

    def _set(self, key: int, value: int, version: int) -> bool:
        try:
            self._session.set(f"/{key}", b"%d" % value, version)
        except client.ZooKeeperError as error:
            if error.errno not in (_NO_NODE, _BAD_VERSION):
                raise
            return False
        return True
