"""The known mistakes of the election specs, in the cores."""

from __future__ import annotations

from quorate.runtime.contract import FlawedVariant, Send, TimedOut

from . import bully, ring


class FlawedProcess(ring.RingElector, FlawedVariant, of=ring.RingElector):
    """E01 to E03."""

    def _is_own(self, token: ring.Token) -> bool:
        if self.has("duplicate_ids"):
            return token.number == self.token.number
        return super()._is_own(token)

    def _passes(self, token: ring.Token) -> bool:
        return self.has("no_comparison") or super()._passes(token)

    def _repeat(self, message: ring.Token | ring.Elected) -> ring.Effects:
        if self.has("lost_token"):
            return (Send(self.successor, message),)
        return super()._repeat(message)


class FlawedElector(bully.BullyElector, FlawedVariant, of=bully.BullyElector):
    """E04 to E06."""

    def _start(self) -> bully.Effects:
        """E05 stops waiting at a restart."""
        effects = super()._start()
        return effects + self._win_if(self.has("bully_no_recovery_check") and self.incarnation > 0)

    def _handle(self, event: bully.Event) -> bully.Effects:
        """E04 stops waiting at a time-out."""
        effects = super()._handle(event)
        return effects + self._win_if(self.has("bully_async") and isinstance(event, TimedOut))

    def _win_if(self, hasty: bool) -> bully.Effects:
        return self._win() if hasty and self.status is bully.BullyStage.HALTING else ()

    def _expects(self, message: bully.Coordinator) -> bool:
        if self.has("leader_without_epoch"):
            return self.status is bully.BullyStage.WAITING and self.epoch is not None
        return super()._expects(message)
