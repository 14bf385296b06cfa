"""A client of the sharded store in a fault run."""

from __future__ import annotations

from contextlib import suppress
from random import Random

from quorate.checkers.code.stress import Endpoint, JsonClient, Refused

_CHANGES = 0.04
"""The share of reads before which the client changes the ring."""


class ShardingStressClient(JsonClient):
    """Reads and writes, and plays the administrator too."""

    def __init__(self, node: Endpoint) -> None:
        super().__init__(node)
        self._nodes = sorted(node.others)
        self._random: Random = node.memory.setdefault("random", Random(node.client))

    def read(self, key: int) -> object:
        """The value of a key."""
        if self._random.random() < _CHANGES:
            method = self._random.choice(("PUT", "PUT", "DELETE"))
            with suppress(Refused):
                self.ask(method, f"/ring/{self._random.choice(self._nodes)}")
        return self.ask("GET", f"/kv/{key}")["value"]

    def write(self, key: int, value: int) -> None:
        """Set a key."""
        self.ask("PUT", f"/kv/{key}", value=value)
