"""A core that keeps what it knows in one set, for adapters that hand out the set itself."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from quorate.harness import sessions
from quorate.language import Map, Node, Nodes, Set, Spec, each, empty, invariant, request, require


class Seen(Spec):
    """Each node notes whom it has met; it never meets itself."""

    nodes: Nodes
    met: Map[Node, Set[Node]] = each(empty())

    @request
    def meet(self, node: Node, other: Node) -> None:
        require(node != other)
        self.met[node].add(other)

    @invariant
    def only_others(self) -> bool:
        return all(node not in self.met[node] for node in self.nodes)


@dataclass
class Meet:
    """The event of a meeting."""

    other: Any


@dataclass
class Send:
    """An effect that this core never uses."""

    to: str
    message: object


@dataclass
class Core:
    """Notes itself, too, at its second meeting."""

    name: str
    met: set[str] = field(default_factory=set)
    times: int = 0

    def handle(self, event: Meet) -> tuple[()]:
        self.times += 1
        self.met.add(event.other.name)
        if self.times > 1:
            self.met.add(self.name)
        return ()


class Direct(sessions.CoreSession[sessions.UnorderedNetwork]):
    """Hands out the core's set."""

    vocabulary = sessions.Vocabulary(
        spec=Seen,
        send=Send,
        received=lambda sender, message: message,
        refusal=ValueError,
        persist=lambda effects, log: effects,
        actions={"meet": sessions.at_first(Meet)},
    )

    def create(self, name: str) -> Core:
        return Core(name)

    def share(self, site: sessions.NodeUnderTest) -> Mapping[str, Any]:
        return {"met": site.core.met}
