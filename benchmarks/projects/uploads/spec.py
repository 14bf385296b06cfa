from typing import Annotated

from quorate.language import (
    Map, Node, Nodes, Set, Spec, between, crash, each, empty, invariant, parameter, request, require,
    restart, step_property, timeout, within, witness,
)

Index = Annotated[int, between(0, "chunks - 1")]


class Uploads(Spec):
    """Each client uploads one file. The files are equal, so their chunks are shared."""

    clients: Nodes
    chunks: int = parameter(2, at_least=1)
    max_crashes: int = parameter(1, at_least=0)
    up: bool = True
    crashes: Annotated[int, between(0, "max_crashes")] = 0
    status: Map[Node, str] = each("unknown")
    parts: Map[Node, Set[Index]] = each(empty())
    stored: Set[Index] = empty()  # the chunks on disk

    @request
    def begin_upload(self, client: Node) -> str:
        require(self.up)
        if self.status[client] == "unknown":
            self.status[client] = "open"
        return self.status[client]

    @request
    def put(self, client: Node, index: Index) -> str:
        require(self.up)
        if self.status[client] != "open":
            return self.status[client]
        self.stored.add(index)
        self.parts[client].add(index)
        return "stored"

    @request
    def commit(self, client: Node) -> str:
        require(self.up)
        if self.status[client] == "open":
            if len(self.parts[client]) < self.chunks:
                return "incomplete"
            self.status[client] = "committed"
        return self.status[client]

    @request
    def read(self, client: Node) -> str:
        require(self.up)
        if self.status[client] == "committed":
            return "the file"
        return self.status[client]

    @request
    def delete(self, client: Node) -> str:
        require(self.up)
        if self.status[client] != "unknown":
            self.bury(client)
        return self.status[client]

    @timeout
    def expire(self, client: Node) -> None:
        require(self.up)
        if self.status[client] == "open":
            self.bury(client)

    @timeout
    def collect(self) -> None:
        require(self.up)
        self.sweep()

    @crash
    def crash_server(self) -> None:
        require(self.up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.up = False

    @restart
    def restart_server(self) -> None:
        require(not self.up)
        self.up = True
        self.sweep()

    def bury(self, client: Node) -> None:
        self.status[client] = "gone"
        self.parts[client].clear()

    def sweep(self) -> None:
        for index in range(self.chunks):
            if not any(index in self.parts[client] for client in self.clients):
                self.stored.discard(index)

    @invariant
    def parts_are_stored(self) -> bool:
        """Every chunk that an upload refers to is on disk."""
        return all(index in self.stored for client in self.clients for index in self.parts[client])

    @invariant
    def committed_is_whole(self) -> bool:
        """A committed upload has all its chunks."""
        return all(self.status[c] != "committed" or len(self.parts[c]) == self.chunks for c in self.clients)

    @step_property
    def never_reopened(self, after: "Uploads") -> bool:
        """An upload that is over stays so."""
        return all(
            self.status[c] in ("unknown", "open") or after.status[c] in (self.status[c], "gone") for c in self.clients
        )

    @witness
    def all_committed(self) -> bool:
        """Every upload is committed."""
        return all(self.status[client] == "committed" for client in self.clients)
