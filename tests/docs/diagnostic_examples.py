"""A spec, and for each diagnostic code an addition that has the error and one that corrects it."""

HEAD = """\
import itertools
from typing import Annotated

from quorate.language import *


class Example(Spec):
    nodes: Nodes
    count: Annotated[int, between(0, 3)] = 0
    owner: Node | None = None
    up: Map[Node, bool] = each(True)
    sent: Set[Node] = empty()
    kept: Set[Node] = empty()
"""

EXAMPLES = {
    "Q101": (
        """\
    @action
    def count_up(self) -> None
        self.count = 1
""",
        """\
    @action
    def count_up(self) -> None:
        self.count = 1
""",
    ),
    "Q201": (
        """\
    @action
    def halve(self) -> None:
        self.count = self.count / 2
""",
        """\
    @action
    def halve(self) -> None:
        self.count = self.count // 2
""",
    ),
    "Q202": (
        """\
    @invariant
    def counted(self) -> bool:
        self.count = 1
        return True
""",
        """\
    @invariant
    def counted(self) -> bool:
        return self.count <= 3
""",
    ),
    "Q203": (
        """\
    @action
    def send(self, node: Node) -> None:
        sent = set(self.sent)
        before = [sent]
        sent.add(node)
        self.kept = before[0]
""",
        """\
    @action
    def send(self, node: Node) -> None:
        sent = set(self.sent)
        before = [sent.copy()]
        sent.add(node)
        self.kept = before[0]
""",
    ),
    "Q204": (
        """\
    @action
    def win(self, one: Node, other: Node) -> None:
        self.owner = list({one, other})[0]
""",
        """\
    @action
    def win(self, one: Node, other: Node) -> None:
        self.owner = choose({one, other})
""",
    ),
    "Q301": (
        """\
    @action
    def take(self, node: Node) -> None:
        self.onwer = node
""",
        """\
    @action
    def take(self, node: Node) -> None:
        self.owner = node
""",
    ),
    "Q302": (
        """\
    timeout: float = 0.5
""",
        """\
    timeout_ms: int = 500
""",
    ),
    "Q401": (
        """\
    @action
    def reset(self) -> None:
        self.count = self.sent
""",
        """\
    @action
    def reset(self) -> None:
        self.count = len(self.sent)
""",
    ),
    "Q402": (
        """\
    @action
    def cut(self, end: Annotated[int, between(0, 2)] | None) -> None:
        self.count = len(list(itertools.permutations([1, 2], end)))
""",
        """\
    @action
    def cut(self, end: Annotated[int, between(0, 2)] | None) -> None:
        require(end is not None)
        self.count = len(list(itertools.permutations([1, 2], end)))
""",
    ),
    "Q403": (
        """\
    @action
    def send(self, node: Node) -> None:
        self.sent.append(node)
""",
        """\
    @action
    def send(self, node: Node) -> None:
        self.sent.add(node)
""",
    ),
    "Q404": (
        """\
    @action
    def draw(self) -> None:
        self.count = (self.count * 11_400_714_819_323_198_485 + 1) % 4
""",
        """\
    @action
    def draw(self) -> None:
        self.count = choose(Set({0, 1, 2, 3}))
""",
    ),
    "Q501": (
        """\
    def settled(self, node: Node) -> bool:
        return self.settled(node) or self.settled(node) or self.settled(node)

    @invariant
    def all_settled(self) -> bool:
        return all(self.settled(node) for node in self.nodes)
""",
        """\
    def settled(self, node: Node) -> bool:
        return node in self.sent or self.up[node]

    @invariant
    def all_settled(self) -> bool:
        return all(self.settled(node) for node in self.nodes)
""",
    ),
    "Q502": (
        """\
    @action
    def jump(self, far: Annotated[int, between(0, 10**9)]) -> None:
        self.count = min(3, far)
""",
        """\
    @action
    def jump(self, far: Annotated[int, between(0, 9)]) -> None:
        self.count = min(3, far)
""",
    ),
}
