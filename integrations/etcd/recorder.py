"""Three clients of one etcd lock, and a log of their calls and of etcd's revisions."""

from __future__ import annotations

import time
from base64 import b64decode
from concurrent.futures import Executor, Future
from typing import Any

from .cluster import EtcdError, EtcdMember, attempts, coded, leader_of

TTL = 5
"""The seconds of a lease. A tick of the spec is one second."""
CLIENTS = "client1", "client2", "client3"


class EtcdLockRecorder:
    """Takes one step at a time, and then reads the revisions that etcd has stored since.

    A renewal is dated before its call, and an expiry after it was seen. So a slow machine makes
    leases look longer, never shorter.
    """

    def __init__(self, members: list[EtcdMember], name: str, pool: Executor) -> None:
        """Give each client a lease. All keys begin with `name`."""
        self._members = members
        self._name = name
        self._pool = pool
        leader = leader_of(members)
        self._call = next(one for one in members if one is not leader).call
        self._file = coded(f"{name}/file")
        self._revision = int(self._range(0)["header"]["revision"])
        self._clock = time.monotonic()
        self._leases = {client: self._call("lease/grant", TTL=TTL)["ID"] for client in CLIENTS}
        self._running = list(CLIENTS)
        self._calls: dict[str, Future[Any]] = {}
        self._created: dict[str, int] = {}
        self._queue: list[str] = []
        self._lines: list[dict[str, Any]] = []

    def lines(self) -> list[dict[str, Any]]:
        """The log. Tokens are the revisions that created lock keys; `ranks` lists those granted."""
        ranks = sorted({0, *(line["token"] for line in self._lines if line["event"] == "Locked")})
        return [line | {"ranks": ranks} if "token" in line else line for line in self._lines]

    def ask(self, client: str) -> None:
        """Call Lock, and wait until the client is in etcd's queue."""
        self._renew()
        name = coded(f"{self._name}/lock")
        lease = self._leases[client]
        self._calls[client] = self._pool.submit(self._call, "lock/lock", name=name, lease=lease)
        self._log("Lock", client)
        next(_ for _ in attempts("a lock key") if client in self._read())

    def answer(self, client: str) -> bool:
        """Wait for the end of a client's Lock. True if etcd says that it has the lock."""
        try:
            self._calls[client].result()
        except EtcdError as error:
            if "expired" not in str(error):
                raise
            return False
        self._log("Locked", client, token=self._created[client])
        return True

    def pause(self, client: str) -> None:
        """Stop a client's renewals, and wait until etcd has deleted its key."""
        self._running.remove(client)
        for _ in attempts("a lease to expire"):
            time.sleep(0.9)
            self._renew()
            if client not in self._read():
                return

    def prepare(self, client: str, call: str) -> None:
        """A client with a fresh lease decides on a "Write" or an "Unlock"."""
        self._renew()
        self._log(call, client)

    def write(self, client: str, *, fenced: bool = True) -> bool:
        """A write reaches etcd. If `fenced`, a transaction compares its token with the last."""
        token = self._created[client]
        newest = coded(f"{token:020}")
        newer = {"key": self._file, "target": "VALUE", "result": "GREATER", "value": newest}
        put = {"key": self._file, "value": newest}
        if fenced:
            self._call("kv/txn", compare=[newer], failure=[{"request_put": put}])
        else:
            self._call("kv/put", **put)
        stored = int(b64decode(self._call("kv/range", key=self._file)["kvs"][0]["value"]))
        self._log("Written", client, token=token, stored=stored)
        return stored == token

    def unlock(self, client: str) -> list[str]:
        """An Unlock reaches etcd. Returns the queue after it, the holder first."""
        reply = self._call("lock/unlock", key=self._calls[client].result()["key"])
        self._revision = int(reply["header"]["revision"])
        self._queue = self._queue_at(self._revision)
        self._log("Unlocked", client, queue=self._queue)
        return self._queue

    def kill_leader(self) -> None:
        """Kill the leader, and wait for another."""
        self._renew()
        leader_of(self._members).kill()
        self._call = leader_of(self._members).call
        self._log("Killed")
        self._log("Elected", queue=self._queue_at(0))

    def _renew(self) -> None:
        self._tick()
        for client in self._running:
            if "TTL" not in self._call("lease/keepalive", ID=self._leases[client])["result"]:
                raise EtcdError(f"{client} has lost its lease: is the machine overloaded?")
            for event in ("KeepAlive", "Extended", "Renewed"):
                self._log(event, client)

    def _read(self) -> list[str]:
        """Log the changes of the queue, revision by revision, and return it."""
        newest = int(self._range(0)["header"]["revision"])
        self._tick()
        for revision in range(self._revision + 1, newest + 1):
            queue = self._queue_at(revision)
            for client in sorted({*queue} ^ {*self._queue}):
                self._log("Queued" if client in queue else "Expired", client, queue=queue)
            self._revision = revision
            self._queue = queue
        return self._queue

    def _queue_at(self, revision: int) -> list[str]:
        owners = {lease: client for client, lease in self._leases.items()}
        keys = self._range(revision).get("kvs", ())
        created = {owners[key["lease"]]: int(key["create_revision"]) for key in keys}
        self._created |= created
        return sorted(created, key=created.__getitem__)

    def _range(self, revision: int) -> Any:
        first, end = (coded(f"{self._name}/lock{last}") for last in "/0")
        return self._call("kv/range", key=first, range_end=end, revision=revision)

    def _tick(self) -> None:
        while self._clock + 1 <= time.monotonic():
            self._clock += 1
            self._log("Second")

    def _log(self, event: str, client: str = "", **facts: Any) -> None:
        self._lines.append({"event": event, **({"client": client} if client else {}), **facts})
