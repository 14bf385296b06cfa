from typing import Annotated

from quorate.language import Node, Nodes, Seq, Spec, at_most, empty, request, require


class Turns(Spec):
    """A lock goes to the client that has waited longest."""

    clients: Nodes
    line: Annotated[Seq[Node], at_most(3)] = empty()  # the first of them has the lock

    @request
    def ask(self, client: Node) -> None:
        require(client not in self.line)
        self.line.append(client)

    @request
    def give_back(self, client: Node) -> None:
        require(client in self.line and self.line[0] == client)
        self.line.pop(0)
