"""Maekawa's quorum mutual exclusion (TOCS 1985), on three sites with FIFO channels.

Every site asks once, and a lower site number has priority. A site answers an
INQUIRE at once unless it has entered, so FAILED messages are not needed.
"""

import enum
import heapq
import itertools
from dataclasses import dataclass, field

from quorate.language import Spec, action, deliver, flaw, invariant, request, require, witness

SITES = range(3)
QUORUM = {i: frozenset({i, (i + 1) % len(SITES)}) for i in SITES}

Kind = enum.Enum("Kind", "REQUEST LOCKED INQUIRE RELINQUISH RELEASE")
Stage = enum.Enum("Stage", "IDLE WAITING INSIDE DONE")


@dataclass
class Site:
    stage: Stage = Stage.IDLE
    votes: set[int] = field(default_factory=set)
    locked_for: int | None = None
    inquired: bool = False
    waiting: list[int] = field(default_factory=list)

    def lock_next(self) -> int | None:
        self.inquired = False
        self.locked_for = heapq.heappop(self.waiting) if self.waiting else None
        return self.locked_for


class Maekawa(Spec):
    no_inquire: bool = flaw("a vote is never taken back, so waiting sites can form a cycle")

    sites: list[Site] = [Site() for _ in SITES]
    wire: dict[tuple[int, int], list[Kind]] = {pair: [] for pair in itertools.product(SITES, repeat=2)}

    def post(self, kind: Kind, src: int, *destinations: int) -> None:
        for dst in destinations:
            self.wire[src, dst].append(kind)

    def grant(self, i: int) -> None:
        winner = self.sites[i].lock_next()
        if winner is not None:
            self.post(Kind.LOCKED, i, winner)

    @request
    def ask(self, i: int) -> None:
        require(0 <= i < len(self.sites))
        require(self.sites[i].stage == Stage.IDLE)
        self.sites[i].stage = Stage.WAITING
        self.post(Kind.REQUEST, i, *QUORUM[i])

    @action
    def leave(self, i: int) -> None:
        require(0 <= i < len(self.sites))
        site = self.sites[i]
        require(site.stage == Stage.INSIDE)
        site.stage = Stage.DONE
        site.votes = set()
        self.post(Kind.RELEASE, i, *QUORUM[i])

    @deliver
    def arrive(self, src: int, dst: int) -> None:
        require(src in SITES and dst in SITES)
        require(self.wire[src, dst])
        kind, *rest = self.wire[src, dst]
        self.wire[src, dst] = rest
        me = self.sites[dst]

        if kind == Kind.REQUEST:
            heapq.heappush(me.waiting, src)
            if me.locked_for is None:
                self.grant(dst)
            elif src < me.locked_for and not me.inquired and not self.no_inquire:
                me.inquired = True
                self.post(Kind.INQUIRE, dst, me.locked_for)
        elif kind == Kind.LOCKED:
            me.votes.add(src)
            if me.votes == QUORUM[dst]:
                me.stage = Stage.INSIDE
        elif kind == Kind.INQUIRE:
            if me.stage == Stage.WAITING and src in me.votes:
                me.votes.remove(src)
                self.post(Kind.RELINQUISH, dst, src)
        else:
            assert me.locked_for == src
            if kind == Kind.RELINQUISH:
                heapq.heappush(me.waiting, src)
            self.grant(dst)

    def stages(self) -> list[Stage]:
        return [site.stage for site in self.sites]

    @invariant
    def exclusive(self) -> bool:
        return self.stages().count(Stage.INSIDE) <= 1

    @invariant
    def not_stuck(self) -> bool:
        """While a site waits, another is inside or a message is under way."""
        stages = self.stages()
        return Stage.WAITING not in stages or Stage.INSIDE in stages or any(self.wire.values())

    @witness
    def everyone_served(self) -> bool:
        return set(self.stages()) == {Stage.DONE}
