from dataclasses import dataclass

from quorate.language import (
    Map, Node, Nodes, Seq, crash, deliver, each, empty, invariant, parameter,
    request, require, restart, step_property, timeout, within, witness,
)
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Grant:
    to: Node
    token: int


@dataclass(frozen=True)
class Release:
    client: Node
    token: int


@dataclass(frozen=True)
class Write:
    client: Node
    token: int


@dataclass(frozen=True)
class Result:
    to: Node
    token: int
    ok: bool


class Fencing(UnorderedNetwork[Grant | Release | Write | Result]):
    """A leased lock, and one stored record. A client writes once with each token."""

    clients: Nodes
    max_token: int = parameter(2, at_least=1)
    max_crashes: int = parameter(1, at_least=0)
    max_releases: int = parameter(1, at_least=0)

    holder: Node | None = None
    token: int = 0
    waiters: Seq[Node] = empty()
    fence: int = 0
    value: int = 0  # the token of the write that is stored
    known: Map[Node, int] = each(0)  # the client's latest token
    holding: Map[Node, bool] = each(False)
    lock_up: bool = True
    storage_up: bool = True
    crashes: int = 0
    releases: int = 0

    def grant(self, client: Node) -> None:
        within(self.token < self.max_token, "more tokens")
        self.token += 1
        self.holder = client
        self.send(Grant(client, self.token))

    def hand_over(self) -> None:
        if len(self.waiters) > 0:
            self.grant(self.waiters.pop(0))
        else:
            self.holder = None

    @request
    def acquire(self, client: Node) -> None:
        """A client's request reaches the lock server."""
        require(self.lock_up)
        if self.holder is None:
            self.grant(client)
        elif self.holder == client:
            self.send(Grant(client, self.token))
        elif client not in self.waiters:
            within(self.token < self.max_token, "more tokens")
            self.waiters.append(client)

    @request
    def write(self, client: Node) -> None:
        require(self.holding[client] and Write(client, self.known[client]) not in self.network)
        self.send(Write(client, self.known[client]))

    @request
    def release(self, client: Node) -> None:
        require(self.holding[client])
        within(self.releases < self.max_releases, "more releases")
        self.releases += 1
        self.holding[client] = False
        self.send(Release(client, self.known[client]))

    @timeout
    def expire(self, token: int) -> None:
        require(token == self.token)
        require(self.lock_up and self.holder is not None)
        self.hand_over()

    @deliver
    def on_grant(self, message: Grant) -> None:
        require(message in self.network)
        self.receive(message)
        if message.token > self.known[message.to]:
            self.known[message.to] = message.token
            self.holding[message.to] = True

    @deliver
    def on_release(self, message: Release) -> None:
        require(message in self.network)
        require(self.lock_up)
        self.receive(message)
        if self.holder == message.client and self.token == message.token:
            self.hand_over()

    @deliver
    def on_write(self, message: Write) -> None:
        require(message in self.network)
        require(self.storage_up)
        self.receive(message)
        ok = message.token >= self.fence
        if ok:
            self.fence = message.token
            self.value = message.token
        self.send(Result(message.client, message.token, ok))

    @deliver
    def on_result(self, message: Result) -> None:
        """A refusal reaches its client. An acceptance changes nothing there."""
        require(message in self.network)
        require(not message.ok)
        self.receive(message)
        if message.token == self.known[message.to]:
            self.holding[message.to] = False

    @crash
    def crash_lock(self) -> None:
        require(self.lock_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.lock_up = False

    @crash
    def crash_storage(self) -> None:
        require(self.storage_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.storage_up = False

    @restart
    def restart_lock(self) -> None:
        require(not self.lock_up)
        self.lock_up = True

    @restart
    def restart_storage(self) -> None:
        require(not self.storage_up)
        self.storage_up = True

    @invariant
    def tokens_are_unique(self) -> bool:
        """No two clients have the same token."""
        return all(
            a == b or self.known[a] == 0 or self.known[a] != self.known[b]
            for a in self.clients
            for b in self.clients
        )

    @invariant
    def grants_are_remembered(self) -> bool:
        """The lock server knows of every token that it has sent."""
        return all(m.token <= self.token for m in self.network if isinstance(m, Grant))

    @invariant
    def accepted_writes_last(self) -> bool:
        """Only a newer holder overwrites an accepted write."""
        return all(m.token <= self.value for m in self.network if isinstance(m, Result) and m.ok)

    @invariant
    def value_is_fenced(self) -> bool:
        """The fence covers the stored value."""
        return self.value <= self.fence

    @step_property
    def never_backwards(self, after: "Fencing") -> bool:
        """Tokens, the fence and the stored version only grow."""
        return after.token >= self.token and after.fence >= self.fence and after.value >= self.value

    @witness
    def stale_write_refused(self) -> bool:
        """A former holder is fenced off."""
        return any(not m.ok for m in self.network if isinstance(m, Result))
