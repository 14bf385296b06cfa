"""An outbox, whose relay sends what was put into it."""

from typing import Annotated

from quorate.language import (
    Spec,
    between,
    drop,
    invariant,
    leads_to,
    request,
    require,
    timeout,
    weak_fairness,
    within,
)


class Outbox(Spec):
    stored: int = 0
    sent: int = 0

    @request
    def put(self) -> None:
        within(self.stored < 2)
        self.stored += 1

    @timeout
    def send(self) -> None:
        require(self.sent < self.stored)
        self.sent += 1

    @drop
    def lose(self) -> None:
        require(self.sent > 0)
        self.sent -= 1

    relay_runs = weak_fairness(send)

    @invariant
    def only_stored(self) -> bool:
        return self.sent <= self.stored

    def waits(self) -> bool:
        return self.sent < self.stored

    @leads_to(when=waits, faults_stop=True)
    def all_sent(self) -> bool:
        return self.sent == self.stored


class Within(Outbox):
    beats: int = 0

    @timeout
    def beat(self) -> None:
        within(self.beats < 1)
        self.beats += 1


class Guarded(Outbox):
    beats: int = 0

    @timeout
    def beat(self) -> None:
        require(self.beats < 1)
        self.beats += 1


class Typed(Outbox):
    beats: Annotated[int, between(0, 2)] = 0

    @timeout
    def beat(self) -> None:
        within(self.beats < 1)
        self.beats += 1
