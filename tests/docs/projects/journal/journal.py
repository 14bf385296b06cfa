# ruff: noqa: RUF012
from quorate.language import Node, Nodes, Spec, action, invariant, request, require, timeout


class Journal(Spec):
    segments: Nodes
    written: set[Node] = set()
    local: set[Node] = set()
    shipped: set[Node] = set()

    @request
    def write(self, segment: Node) -> None:
        require(segment not in self.written)
        self.written.add(segment)
        self.local.add(segment)

    @action
    def ship(self, segment: Node) -> None:
        require(segment in self.local)
        self.shipped.add(segment)

    @timeout
    def trim(self, segment: Node) -> None:
        require(segment in self.local and segment in self.shipped)
        self.local.remove(segment)

    @invariant
    def nothing_lost(self) -> bool:
        return self.written <= self.local | self.shipped
