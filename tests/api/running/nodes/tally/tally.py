"""Each server keeps a count, which never falls."""

from quorate.language import (
    Map,
    Node,
    Nodes,
    Spec,
    durable,
    each,
    flaw,
    invariant,
    parameter,
    recovers,
    request,
    step_property,
    timeout,
    within,
    witness,
)


class Tally(Spec):
    servers: Nodes = parameter(2)
    expires: bool = flaw("a time-out resets the count")
    count: Map[Node, int] = durable(each(0))
    spare: Map[Node, int] = durable(each(0))

    @request
    def add(self, server: Node) -> None:
        within(self.count[server] < 2)
        self.count[server] += 1

    @timeout
    def gossip(self, server: Node) -> None:
        if self.expires:
            self.count[server] = 0

    @invariant
    def natural(self) -> bool:
        return all(self.count[server] >= 0 for server in self.servers)

    @invariant
    def no_spare(self) -> bool:
        return all(self.spare[server] == 0 for server in self.servers)

    @step_property
    def grows(self, after: "Tally") -> bool:
        """No count falls."""
        return all(self.count[server] <= after.count[server] for server in self.servers)

    @witness
    def all_count(self) -> bool:
        return all(self.count[server] > 0 for server in self.servers)

    @recovers
    def counts_again(self, after: "Tally") -> bool:
        return any(self.count[server] < after.count[server] for server in self.servers)
