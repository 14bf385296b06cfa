"""An issuer changes the key that signs its tokens, and no gateway rejects a good token."""

from dataclasses import dataclass

from quorate.language import (
    Node,
    Nodes,
    crash,
    deliver,
    each,
    invariant,
    parameter,
    request,
    require,
    step_property,
    timeout,
    within,
    witness,
)
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Publish:
    """The issuer tells a gateway which keys to trust."""

    to: Node
    version: int
    keys: frozenset[int]


@dataclass(frozen=True)
class Confirm:
    """A gateway says which version of the key ring is on its disk."""

    sender: Node
    version: int


class KeyRotation(UnorderedNetwork[Publish | Confirm]):
    """A new key is published first, and signs only when every gateway has confirmed it.

    All start with key 1, in version 0 of the ring.
    """

    gateways: Nodes
    max_version: int = parameter(2)

    # On the issuer's disk.
    version: int = 0
    keys: set[int] = {1}
    signing: int = 1
    staged_in: int = 0  # the version that brought the newest key

    # In the issuer's memory.
    confirmed: dict[Node, int] = each(0)

    # On each gateway's disk.
    installed: dict[Node, int] = each(0)
    trusted: dict[Node, set[int]] = each({1})

    @request
    def rotate(self) -> None:
        """An operator stages a new key. Only one key is staged at a time."""
        require(self.signing == max(self.keys))
        within(self.version < self.max_version, "more versions")
        self.keys.add(self.signing + 1)
        self.version += 1
        self.staged_in = self.version
        self.publish()

    @request
    def retire(self) -> None:
        """An operator withdraws the oldest key, if it no longer signs."""
        require(min(self.keys) < self.signing)
        within(self.version < self.max_version, "more versions")
        self.keys.remove(min(self.keys))
        self.version += 1
        self.publish()

    @timeout
    def remind(self) -> None:
        """The issuer repeats the ring to the gateways that have not confirmed it."""
        self.publish()

    @deliver
    def install(self, message: Publish) -> None:
        """A gateway stores a ring that is newer than its own, and answers in any case."""
        self.receive(message)
        if message.version > self.installed[message.to]:
            self.installed[message.to] = message.version
            self.trusted[message.to] = set(message.keys)
        self.send(Confirm(message.to, self.installed[message.to]))

    @deliver
    def count(self, message: Confirm) -> None:
        """The issuer starts to sign with the newest key once all gateways have it."""
        self.receive(message)
        self.confirmed[message.sender] = max(self.confirmed[message.sender], message.version)
        if all(self.confirmed[gateway] >= self.staged_in for gateway in self.gateways):
            self.signing = max(self.keys)

    @crash
    def reboot_issuer(self) -> None:
        """The issuer forgets who has confirmed what."""
        for gateway in self.gateways:
            self.confirmed[gateway] = 0

    @crash
    def reboot_gateway(self, gateway: Node) -> None:
        """A gateway starts again from its disk, and loses nothing."""

    def publish(self) -> None:
        for gateway in self.gateways:
            if self.confirmed[gateway] < self.version:
                self.send(Publish(gateway, self.version, frozenset(self.keys)))

    @invariant
    def good_tokens_pass(self) -> bool:
        """Every gateway trusts each key that has signed and is not retired."""
        return all(
            key in self.trusted[gateway]
            for gateway in self.gateways
            for key in self.keys
            if key <= self.signing
        )

    @step_property
    def no_rollback(self, after: "KeyRotation") -> bool:
        """A gateway never goes back to an older ring, which could hold a retired key."""
        return all(after.installed[one] >= self.installed[one] for one in self.gateways)

    @witness
    def first_key_is_gone(self) -> bool:
        """No gateway trusts the first key any more."""
        return all(1 not in self.trusted[gateway] for gateway in self.gateways)
