"""The known mistakes of the specs, in the cores."""

from quorate.runtime.contract import FlawedVariant

from .chord import ChordMember
from .core import ShardServer, Transfer
from .replica import ShardReplica
from .store_messages import Done, Fetch, Read, Round, ShardMessage, Write
from .tokens import TokenPlacement


class FlawedShard(ShardServer, FlawedVariant, of=ShardServer):
    """A shard with S01, S02 or S10."""

    def resume(self) -> tuple[object, ...]:
        """S10 sets no timer."""
        return () if self.has("transfer_sent_once") else super().resume()

    def _offer(self, to: str) -> tuple[object, ...]:
        effects = super()._offer(to)
        return effects[:1] if self.has("transfer_sent_once") else effects

    def _is_new(self, transfer: Transfer) -> bool:
        return self.has("transfer_replayed") or super()._is_new(transfer)

    def _serves(self) -> bool:
        return super()._serves() or (self.has("lookup_during_handover") and self.heir is not None)


class FlawedMember(ChordMember, FlawedVariant, of=ChordMember):
    """A member with H01, H02 or H03."""

    def entries(self, length: int) -> int:
        """H03 has no entry to spare."""
        return length - 1 if self.has("short_lists") else super().entries(length)

    def _may_found(self, size: int, length: int) -> bool:
        small = self.has("ring_below_base") or self.has("ring_from_one")
        return small or super()._may_found(size, length)


class FlawedTokens(TokenPlacement, FlawedVariant, of=TokenPlacement):
    """A placement with S03 or S04."""

    def _holders(self, first: int, members: frozenset[str]) -> tuple[str, ...]:
        if self.has("replicas_on_one_node"):
            return tuple(self._clockwise(first, members)[: self._copies])
        if self.has("modulo_placement"):
            names = sorted(members)
            at = first % len(members)
            return tuple(names[at:] + names[:at])[: self._copies]
        return super()._holders(first, members)


class FlawedReplica(ShardReplica, FlawedVariant, of=ShardReplica):
    """A replica with S01, S02 or one of S05 to S09."""

    def recover(self) -> list[object]:
        """S09 only loads its disk."""
        return [] if self.has("handover_not_resumed") else super().recover()

    def request(self, request: Read | Write) -> list[object]:
        """S02 trusts its own view."""
        idle = self.owns and not self.waiting
        if self.has("lookup_during_handover") and isinstance(request, Read) and idle:
            return [Done(request.request, self.copy.data.get(request.key))]
        return super().request(request)

    def _accepts(self, message: ShardMessage) -> bool:
        if self.has("offer_before_view") and isinstance(message, Fetch):
            return message.epoch >= self.epoch
        if self.has("old_epoch_accepted") and isinstance(message, Round):
            return message.epoch in (self.epoch, self.copy.last.epoch)
        return super()._accepts(message)

    def _is_new(self, record: Round) -> bool:
        return (self.has("transfer_replayed") and record.serial == 0) or super()._is_new(record)

    def _is_recent(self, held: int, source: int) -> bool:
        return super()._is_recent(held, 0 if self.has("stale_copy_adopted") else source)

    def _is_transferred(self) -> bool:
        return self.owns if self.has("released_early") else super()._is_transferred()
