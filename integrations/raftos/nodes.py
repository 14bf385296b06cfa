"""Attaches raftos to the spec `raft`."""

from typing import Any, ClassVar

from quorate.harness.nodes import ClientRequest, SocketNode

from .shim import import_raftos


class RaftosNode(SocketNode):
    """A server of raftos, which keeps its settings and its leader in globals."""

    options: ClassVar = {"reimport": ["raftos"], "power_loss": False}  # It never calls fsync.

    async def start(self) -> None:
        """Register the server."""
        raftos = import_raftos()
        raftos.configure({"log_path": str(self.folder)})
        self.names = {f"{host}:{port}": name for name, (host, port) in self.addresses.items()}
        await raftos.register("{}:{}".format(*self.address), cluster=self.names)
        self.raft = raftos.server.Node.nodes[0].state

    async def request(self, request: ClientRequest) -> None:
        """Write a value."""
        await self.raft.set_value("value", request.arguments["value"])

    def state(self) -> dict[str, Any]:
        """Read the variables."""
        log = self.raft.log
        return {
            "current_term": self.raft.storage.term,
            "role": type(self.raft.state).__name__.lower(),
            "voted_for": self.names.get(self.raft.storage.voted_for),
            "log": [{"term": entry["term"], **entry["command"]} for entry in log.cache],
            "commit_index": log.commit_index,
            "match_index": {self.names[peer]: at for peer, at in (log.match_index or {}).items()},
            "next_index": {self.names[peer]: at for peer, at in (log.next_index or {}).items()},
        }
