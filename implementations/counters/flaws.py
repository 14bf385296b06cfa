"""The known mistakes of the counter specs, in the cores."""

from __future__ import annotations

from quorate.runtime.contract import FlawedVariant

from .gossip import CounterReplica, PNCounter
from .shared import CounterServer, Write


class FlawedServer(CounterServer, FlawedVariant, of=CounterServer):
    """N01 and N04."""

    def _conflicts(self, write: Write) -> bool:
        return not self.has("read_modify_write") and super()._conflicts(write)

    def _is_retry(self, client: str, write: Write) -> bool:
        return not self.has("retry_without_id") and super()._is_retry(client, write)


class FlawedReplica(CounterReplica, FlawedVariant, of=CounterReplica):
    """N02 and N03."""

    def _merged(self, other: PNCounter) -> PNCounter:
        if not self.has("merge_by_sum"):
            return super()._merged(other)
        total = self.counter
        for sign, half in ((1, other.p), (-1, other.n)):
            for identity, count in half.entries:
                total = total.add(identity, sign * count)
        return total

    def _identity(self, name: str, nonce: str) -> str:
        return super()._identity(name, "0" if self.has("replica_id_reused_after_wipe") else nonce)
