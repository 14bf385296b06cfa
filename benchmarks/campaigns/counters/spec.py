"""The spec of the service."""

from quorate.language import (
    Node,
    Nodes,
    Spec,
    crash,
    each,
    invariant,
    parameter,
    request,
    require,
    within,
)


class Counters(Spec):
    """Counters that clients raise and lower. They outlast a crash."""

    keys: Nodes
    highest: int = parameter(3)

    count: dict[Node, int] = each(0)

    @request
    def increment(self, key: Node) -> None:
        within(self.count[key] < self.highest, "higher counts")
        self.count[key] += 1

    @request
    def decrement(self, key: Node) -> None:
        require(self.count[key] > 0)
        self.count[key] -= 1

    @crash
    def restart(self) -> None:
        """The service crashes and starts again."""

    @invariant
    def never_negative(self) -> bool:
        return all(count >= 0 for count in self.count.values())
