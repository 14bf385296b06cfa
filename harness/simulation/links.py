"""The simulated network: decides when each message arrives, and how often."""

from __future__ import annotations

from collections.abc import Callable, Collection
from random import Random

from quorate.language.ir.nodes import Kind

from ..sessions import NetworkGuarantee
from .faults import Faults
from .session import SentMessage, SimulatedSessionMixin

FASTEST = 1
USUAL = 10
LATEST = 500
STALEST = 4000
"""The time that a message takes: at least; at most; at most if it is slow; and if it is stale."""


class FaultyLinks:
    """The links between all sites.

    `plan` schedules a letter's arrival, or a call, at a time; `count` counts a fault by name.
    """

    def __init__(
        self,
        sites: Collection[str],
        needs: Collection[NetworkGuarantee],
        faults: Faults,
        random: Random,
        plan: Callable[[int, SentMessage | Callable[[], None]], None],
        count: Callable[[str], None],
    ) -> None:
        self.faults = faults
        self.severed: set[tuple[str, str]] = set()
        self._sites = sites
        self._random = random
        self._plan = plan
        self._count = count
        self._ordered = NetworkGuarantee.ORDER in needs
        self._is_prompt = NetworkGuarantee.BOUNDED_DELAY in needs
        self._last: dict[tuple[str, str], int] = {}
        """The latest arrival that is planned on each link."""
        self._held: dict[tuple[str, str, type], list[SentMessage]] = {}

    def send(self, letter: SentMessage, now: int) -> None:
        """Put a message on its way."""
        chance = self._random.random
        if self._held:
            self._overtake(letter, now)
        if letter.to not in self._sites:
            self._count("messages to no site")
        elif chance() < self.faults.loss:
            self._fail("messages lost", Kind.DROP)
        elif chance() < self.faults.stale:
            self._hold(letter, now)
        else:
            self._carry(letter, now)

    def passes(self, letter: SentMessage) -> bool:
        """False for a message that a partition stops."""
        if letter[:2] in self.severed:
            self._fail("messages lost", Kind.PARTITION)
            return False
        return True

    def copy(self, letter: SentMessage, now: int) -> bool:
        """Maybe leave a copy of an arriving message on its way; true if so."""
        chance = self._random.random
        if chance() >= self.faults.duplicate:
            return False
        self._count("messages duplicated")
        if self._ordered or self._is_prompt:
            self._plan(now - 1, letter)  # ahead of all that is due now
        elif self.faults.stale and chance() < 0.5:
            self._hold(letter, now)
        else:
            self._carry(letter, now)
        return True

    def disturb(self, now: int, interval: int) -> None:
        """Maybe sever some links, in both directions or in one. Call it once in each `interval`."""
        chance = self._random.random
        names = list(self._sites)
        if chance() < self.faults.partition * interval / 1000:
            self.isolate({name for name in names if chance() < 0.5}, now)
        if chance() < self.faults.one_way * interval / 1000 and len(names) > 1:
            sender, to = self._random.sample(names, 2)
            self._sever("one-way partitions", [(sender, to)], now)

    def isolate(self, side: Collection[str], now: int) -> None:
        """Cut some sites off from the others, for a while."""
        apart = [(a, b) for a in self._sites for b in self._sites if (a in side) != (b in side)]
        self._sever("partitions", apart, now)

    def _sever(self, fault: str, links: list[tuple[str, str]], now: int) -> None:
        """Nothing arrives on these links any more, until they are all repaired."""
        self._count(fault)
        self.severed.update(links)
        repaired = now + self._random.randint(50, 1000)
        self._plan(repaired, lambda: self.severed.difference_update(links))

    def _carry(self, letter: SentMessage, now: int) -> None:
        slow = self._random.random() < self.faults.slow
        if slow:
            self._fail("messages late", Kind.DROP)  # to a site that waits for it, it is lost
        arrival = now + FASTEST + int(self._random.random() * (LATEST if slow else USUAL))
        if self._ordered:
            arrival = self._last[letter[:2]] = max(arrival, self._last.get(letter[:2], 0))
        self._plan(arrival, letter)

    def _hold(self, letter: SentMessage, now: int) -> None:
        """Keep a message back for many rounds; every second one may leave by `_overtake`."""
        self._fail("messages stale", Kind.DROP)
        arrival = now + self._random.randint(USUAL, STALEST)
        if self._random.random() < 0.5:
            self._plan(arrival, letter)
            return
        held = self._held.setdefault((*letter[:2], type(letter.message)), [])
        held.append(letter)

        def release() -> None:
            if letter in held:
                held.remove(letter)
                self._plan(arrival, letter)

        self._plan(arrival, release)

    def _overtake(self, letter: SentMessage, now: int) -> None:
        """Release an old message just ahead of a new one of its class: it may be taken for that."""
        held = self._held.get((*letter[:2], type(letter.message)))
        if held and held[0] != letter and self._random.random() < 0.5:
            self._plan(now, held.pop(0))

    def _fail(self, fault: str, kind: Kind) -> None:
        self._count(fault)


class SimulatedLinks(FaultyLinks):
    """The links between the sites of a session, which is told of each fault."""

    def __init__(
        self,
        session: SimulatedSessionMixin,
        faults: Faults,
        random: Random,
        plan: Callable[[int, SentMessage | Callable[[], None]], None],
        count: Callable[[str], None],
    ) -> None:
        super().__init__(session.sites, session.vocabulary.needs, faults, random, plan, count)
        self._session = session

    def _fail(self, fault: str, kind: Kind) -> None:
        super()._fail(fault, kind)
        self._session.taken[kind] += 1
