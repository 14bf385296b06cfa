"""Attaches PySyncObj to the spec `raft`, with its own thread, TCP transport and journal."""

import pickle
from typing import Any, ClassVar

from quorate.harness.nodes import ClientRequest, SocketNode


class SyncObjNode(SocketNode):
    """A replicated list. Every log begins with the same empty entry, which is left out."""

    options: ClassVar = {"reimport": ["pysyncobj"], "power_loss": False}  # It never calls fsync.

    def start(self) -> None:
        """Start a server that keeps its whole log."""
        from pysyncobj import SyncObj, SyncObjConf, batteries

        self.ids = {f"{host}:{port}": name for name, (host, port) in self.addresses.items()}
        self.values = batteries.ReplList()
        conf = SyncObjConf(journalFile=str(self.folder / "journal"), logCompactionMinTime=1e9)
        self.raft = SyncObj("{}:{}".format(*self.address), self.ids, conf, [self.values])

    def request(self, request: ClientRequest) -> None:
        """Append a value."""
        self.values.append(request.arguments["value"])

    def state(self) -> dict[str, Any]:
        """Read the variables."""
        raft = {name.removeprefix("_SyncObj__"): value for name, value in vars(self.raft).items()}
        log = [(term, command[1:]) for command, _, term in raft["raftLog"][1:]]
        return {
            "current_term": raft["raftCurrentTerm"],
            "role": ("follower", "candidate", "leader")[raft["raftState"]],
            "voted_for": self.ids.get(raft["votedForNodeId"]),
            "log": [{"term": t, "value": pickle.loads(c)[1][0] if c else None} for t, c in log],
            "commit_index": raft["raftCommitIndex"] - 1,
            "match_index": {self.ids[p.id]: n - 1 for p, n in raft["raftMatchIndex"].items() if n},
            "next_index": {self.ids[p.id]: n - 1 for p, n in raft["raftNextIndex"].items()},
        }
