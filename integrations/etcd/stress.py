"""etcd in a fault run: the command of a member, and a client of its JSON gateway."""

from __future__ import annotations

import shutil
from base64 import b64decode
from http.client import HTTPConnection

from quorate.checkers.code.stress import Endpoint, NodeClusterView
from quorate.support.errors import UsageError

from .cluster import arguments, call, coded


def command(node: NodeClusterView) -> list[str]:
    """Members tell each other their addresses, so each has one proxy for all."""
    if (program := shutil.which("etcd")) is None:
        raise UsageError("etcd is not installed (Debian: etcd-server)")
    members = {one.name: one.public("peer") for one in node.nodes()}
    own = arguments(node.name, node.port("client"), node.port("peer"), members)
    times = "--heartbeat-interval=50", "--election-timeout=500"
    # An inherited ETCD_DATA_DIR, for one, would point it at somebody's real data.
    return ["env", "-i", program, *own, *times]


class EtcdClient:
    """Keys and values are numbers."""

    def __init__(self, node: Endpoint) -> None:
        self._link = HTTPConnection(node.host, node.ports["client"], timeout=node.timeout)
        self._serializable = node.parameters["reads"] == "serializable"

    def read(self, key: int) -> int | None:
        """The value of a key."""
        reply = call(self._link, "kv/range", key=coded(str(key)), serializable=self._serializable)
        return int(b64decode(reply["kvs"][0]["value"])) if "kvs" in reply else None

    def write(self, key: int, value: int) -> None:
        """Set a key."""
        call(self._link, "kv/put", key=coded(str(key)), value=coded(str(value)))

    def cas(self, key: int, old: int, new: int) -> bool:
        """Set a key if it has the old value."""
        same = {"key": coded(str(key)), "target": "VALUE", "value": coded(str(old))}
        put = {"request_put": {"key": coded(str(key)), "value": coded(str(new))}}
        return bool(call(self._link, "kv/txn", compare=[same], success=[put]).get("succeeded"))

    def close(self) -> None:
        """Close the connection."""
        self._link.close()
