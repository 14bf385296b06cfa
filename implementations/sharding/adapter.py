"""Drives shards along the spec. Each write stores its own number under one key."""

from __future__ import annotations

from typing import Any

from quorate.harness import sessions
from quorate.models.sharding.spec import Sharding
from quorate.runtime.contract import LocalError
from quorate.runtime.storage import StorageLog

from .core import CODEC, Give, Put, ShardServer, Written


def _number(value: Any) -> int:
    return value if isinstance(value, int) else int(dict(value).get("key", 0))


def _answers(shard: ShardServer) -> bool:
    try:
        shard.get("key")
    except LocalError:
        return False
    return True


class ShardingSession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """A shard at each node."""

    vocabulary = sessions.Vocabulary(
        spec=Sharding,
        persist=CODEC.persist,
        number=_number,
        actions={
            "write": lambda self, given: self.feed(
                self.concerned(given), Put("key", str(self.writes() + 1))
            ),
            "give": sessions.at_first(lambda to: Give(str(to))),
        },
        demands={"write": Written},
    )

    def recover(self, name: str, log: StorageLog) -> tuple[ShardServer, tuple[object, ...]]:
        """Rebuild a shard from its log."""
        shard = ShardServer(name, self.names[0], CODEC.load(log), self.flaws)
        return shard, shard.resume()

    def writes(self) -> int:
        """Count the writes that a crash would leave."""
        records = (one for site in self.sites.values() for one in site.surviving(CODEC.load))
        return sum(isinstance(one, Put) for one in records)

    def state(self) -> dict[str, Any]:
        """Show each running core, or the one that its log would give."""
        cores = {
            name: site.core or self.recover(name, site.log)[0] for name, site in self.sites.items()
        }
        return {
            "owns": {name: core.owns for name, core in cores.items()},
            "serves": {name: _answers(core) for name, core in cores.items()},
            "epoch": {name: core.epoch for name, core in cores.items()},
            "data": {name: _number(core.data) for name, core in cores.items()},
            "heir": {name: core.heir for name, core in cores.items()},
            "writes": self.writes(),
        }


adapter = sessions.InProcess(ShardingSession)
