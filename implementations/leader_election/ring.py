"""Chang and Roberts' election on a fixed ring. Messages may be lost, repeated and reordered."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    CancelTimer,
    CoreInterface,
    LocalError,
    NodeSetup,
    Received,
    Send,
    SetTimer,
    TimedOut,
    switch_to_flawed,
)
from quorate.runtime.contract import Start as Start

RESEND = "resend"


@dataclass(frozen=True, order=True)
class Token:
    """Message: a candidate stands. Names break ties between equal numbers."""

    number: int
    candidate: str


@dataclass(frozen=True)
class Elected:
    """Message: the winner's announcement."""

    leader: str


Effects = tuple[Send[Token | Elected] | SetTimer[str] | CancelTimer[str], ...]


class RingElector(BaseCore[object]):
    """One place on the ring; `leader` is the result. Restart it with the same arguments."""

    interface = CoreInterface(messages=Token | Elected, timers=str)

    def __init__(
        self,
        name: str,
        number: int,
        successor: str,
        *,
        initiator: bool = True,
        turns_passive: bool = False,
        flaws: Iterable[str] = (),
    ) -> None:
        """The initiator with the highest number wins; the other processes only relay.

        An initiator discards lower numbers, as in `ring-leader-election`. One that `turns_passive`
        relays them too once it has yielded, as in `chang-roberts`.
        """
        switch_to_flawed(self, flaws)
        self.name = name
        self.successor = successor
        self.token = Token(number, name)
        self.initiator = self.standing = initiator
        self.turns_passive = turns_passive
        self.leader: str | None = None

    def report(self) -> dict[str, Any]:
        """The role, and the leader once it is known."""
        role = "leader" if self.leader == self.name else "candidate" if self.standing else "relay"
        return {"role": role, "leader": self.leader}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Any]) -> tuple[Self, Sequence[object]]:
        if setup.name not in setup.nodes:
            raise LocalError(f"the ring {setup.nodes} must include {setup.name!r}")
        at = setup.nodes.index(setup.name)
        number = setup.get("number", int, at)
        initiator = setup.get("initiator", bool, True)
        successor = setup.nodes[at - 1]
        # Only `chang-roberts` has the losses and crashes that a real node meets.
        elector = cls(
            setup.name,
            number,
            successor,
            initiator=initiator,
            turns_passive=True,
            flaws=setup.flaws,
        )
        return elector, ()

    def _start(self) -> Effects:
        return self._repeat(self.token) if self.initiator else ()

    def _handle(self, event: TimedOut[str] | Received[Token | Elected]) -> Effects:
        match event:
            case TimedOut() if self.standing:
                return self._repeat(self.token if self.leader is None else Elected(self.name))
            case TimedOut():
                return ()
            case Received(_, Token() as token):
                if self._is_own(token):
                    self.leader = self.name
                    return self._repeat(Elected(self.name))
                return self._relay(token) if self._passes(token) else ()
            case Received(_, Elected(leader)):
                if leader == self.name:
                    return ()
                self.leader = leader
                return self._relay(Elected(leader))
        raise LocalError(f"not an event of a ring: {event!r}")

    def _is_own(self, token: Token) -> bool:
        return token == self.token

    def _passes(self, token: Token) -> bool:
        compares = self.standing if self.turns_passive else self.initiator
        return token > self.token or not compares

    def _repeat(self, message: Token | Elected) -> Effects:
        return Send(self.successor, message), SetTimer(RESEND)

    def _relay(self, message: Token | Elected) -> Effects:
        self.standing = False
        return Send(self.successor, message), CancelTimer(RESEND)
