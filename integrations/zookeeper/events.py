"""Extracts the events of Zab from the text logs of ZooKeeper 3.8 at level TRACE.

An event may need several lines: only the first line of a leader's thread names its follower, and a
DIFF is a series of packets. Addresses and paths are left behind.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from datetime import datetime
from typing import Any

Event = dict[str, Any]

_LINE = re.compile(r"^(\d{4}-\S+) \[(.*?)\] (?:TRACE|DEBUG|INFO|WARN|ERROR) (.*)\n", re.MULTILINE)
_REQUEST = r":: sessionid:(\w+) type:(\w+) cxid:(\w+) zxid:(\w+)"
_TEXTS = {
    "process": r"QuorumPeerMain - Starting quorum peer",
    "election": r"FastLeaderElection - New election",
    "vote": r"FastLeaderElection - Sending Notification: .* (\w+) \(n.zxid\).* (\w+) \(n.peerEpoch",
    "elected": r"FastLeaderElection - About to leave FLE instance: leader=(\d+)",
    "connected": r"Learner - Successfully connected to leader",
    "packet": r"Learner - i (\w+) (\w+)",
    "follower": r"LearnerHandler - Follower sid: (\d+) :",
    "sync": r"LearnerHandler - Synchronizing with Learner sid: (\d+) .* peerLastZxid=(\w+)",
    "synced": r"LearnerHandler - Received NEWLEADER-ACK message from (\d+)",
    "established": r"Leader - Have quorum of supporters.* zxid: (\w+)",
    "proposing": r"Leader - Proposing" + _REQUEST,
    "ack": r"Leader - Ack zxid: (\w+)",
    "committing": r"CommitProcessor - Committing request" + _REQUEST,
}


def extract(logs: Mapping[int, str]) -> list[Event]:
    """The events in the logs of servers, by id, with the milliseconds since the first.

    Requests are numbered as they are proposed; 0 is one that was never proposed. Raises ValueError
    if a server logs no packets or proposals, so that a log of another level cannot pass as valid.
    """
    events: list[Event] = []
    for server, text in logs.items():
        found = list(_ServerLogParser(server).read(text))
        if not any(one["event"] in ("NEWLEADER", "Logged") for one in found):
            raise ValueError(f"server {server}: not a log of ZooKeeper 3.8 at level TRACE")
        events += found
    events.sort(key=lambda one: one["time"])
    proposed = enumerate((one for one in events if one["event"] == "Proposing"), 1)
    numbers = {one[key]: number for number, one in proposed for key in ("request", "zxid")}
    start = events[0]["time"]
    for one in events:
        one["time"] -= start
        if "request" in one:
            one["request"] = numbers.get(one["request"], 0)
        if "proposals" in one:
            one["proposals"] = [[zxid, numbers.get(zxid, 0)] for zxid in one["proposals"]]
    return events


class _ServerLogParser:
    """Follows the log of one server."""

    def __init__(self, server: int) -> None:
        self._server = server
        self._leader = 0
        self._voted = True
        self._sync: Event | None = None
        """The DIFF, TRUNC or SNAP that is arriving."""
        self._synced: set[int] = set()
        """The zxids that came with the last one."""
        self._last = 0
        """The zxid of this leader's last transaction."""
        self._logged = "0x0"
        """The last zxid on this leader's disk."""
        self._followers: dict[str, int] = {}
        """The follower that each thread serves."""
        self._covered: dict[str, int] = {}
        """The last zxid that each thread's NEWLEADER covers."""

    def read(self, text: str) -> Iterator[Event]:
        time = 0
        for stamp, thread, said in _LINE.findall(text):
            for kind, pattern in _TEXTS.items():
                if not (found := re.match(pattern, said)):
                    continue
                fields = (kind, *found.groups())
                if event := self._of_any(fields) or self._of_leader(thread, fields):
                    # A thread reads the clock before it gets its turn to write.
                    time = max(time, round(datetime.fromisoformat(stamp).timestamp() * 1000))
                    yield {"time": time, "server": self._server, **event}

    def _of_any(self, fields: tuple[str, ...]) -> Event | None:
        match fields:
            case ("process",):
                return {"event": "Started"}
            case ("election",):
                self._voted = False
            case ("vote", zxid, epoch) if not self._voted:
                self._voted = True
                self._last = int(zxid, 16)
                self._logged = zxid
                return {"event": "Looking", "zxid": zxid, "epoch": int(epoch, 16)}
            case ("elected", leader):
                self._leader = int(leader)
            case ("connected",):
                self._sync = None
                return {"event": "Connected", "leader": self._leader}
            case ("packet", kind, zxid):
                event = self._packet(kind, f"0x{zxid}")
                return event and {**event, "from": self._leader}
            case ("committing", *request, zxid) if int(zxid, 16) not in self._synced:
                disk = {"logged": self._logged} if self._leader == self._server else {}
                return {"event": "Committing", "zxid": zxid, "request": tuple(request), **disk}
        return None

    def _packet(self, kind: str, zxid: str) -> Event | None:
        sync = self._sync
        match kind:
            case "LEADERINFO" | "UNKNOWN17":  # 3.8.0 has no name for it
                return {"event": "LEADERINFO", "epoch": int(zxid, 16) >> 32}
            case "DIFF" | "TRUNC" | "SNAP":
                self._sync = {"sync": kind, "zxid": zxid, "proposals": []}
            case "PROPOSAL" if sync:
                sync["proposals"].append(zxid)
            case "NEWLEADER" if sync:
                self._sync = None
                self._synced = {int(one, 16) for one in sync["proposals"]}
                return {"event": kind, "epoch": int(zxid, 16) >> 32, **sync}
            case "PROPOSAL" | "COMMIT" if not sync:
                return {"event": kind, "zxid": zxid}
            case "UPTODATE":
                return {"event": kind}
        return None

    def _of_leader(self, thread: str, fields: tuple[str, ...]) -> Event | None:
        match fields:
            case ("follower", follower):
                self._followers[thread] = int(follower)
                return {"event": "FOLLOWERINFO", "from": int(follower)}
            case ("sync", follower, zxid):
                self._covered[thread] = self._last
                return {"event": "ACKEPOCH", "from": int(follower), "zxid": zxid}
            case ("synced", follower):
                return {"event": "NEWLEADER-ACK", "from": int(follower)}
            case ("established", zxid):
                return {"event": "Established", "epoch": int(zxid, 16) >> 32}
            case ("proposing", *request, zxid):
                self._last = int(zxid, 16)
                return {"event": "Proposing", "zxid": zxid, "request": tuple(request)}
            case ("ack", zxid) if thread not in self._followers:
                self._logged = zxid
                return {"event": "Logged", "zxid": zxid}
            # A follower also acknowledges UPTODATE, with counter 0, and each proposal of a DIFF.
            case ("ack", zxid) if int(zxid, 16) % 2**32 and int(zxid, 16) > self._covered[thread]:
                return {"event": "ACK", "from": self._followers[thread], "zxid": zxid}
        return None
