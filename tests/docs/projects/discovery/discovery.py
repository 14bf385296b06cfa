from dataclasses import dataclass

from quorate.language import Node, Nodes, crash, deliver, each, invariant, parameter, timeout
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Greeting:
    is_answer: bool
    sender: Node
    to: Node


class Discovery(UnorderedNetwork[Greeting]):
    members: Nodes = parameter(2)
    known: dict[Node, set[Node]] = each(set())

    @timeout
    def greet(self, member: Node) -> None:
        for peer in self.members:
            if peer != member and peer not in self.known[member]:
                self.send(Greeting(False, member, peer))

    @deliver
    def hear(self, message: Greeting) -> None:
        self.receive(message)
        self.known[message.to].add(message.sender)
        if not message.is_answer:
            self.send(Greeting(True, message.to, message.sender))

    @crash
    def reboot(self, member: Node) -> None:
        self.known[member] = set()

    @invariant
    def knows_only_others(self) -> bool:
        return all(member not in self.known[member] for member in self.members)
