"""The state of the links between nodes, kept by an event loop in a thread of its own."""

from __future__ import annotations

import asyncio
import threading
from collections import Counter
from collections.abc import Callable, Coroutine
from random import Random
from typing import Any, NamedTuple, TypeVar

from ..schedule import CLIENTS, Link, ScheduledFault

T = TypeVar("T")

UNKNOWN = "?"
"""The sender at a shared address whose socket is closed already. It may be any node."""

_SLOWEST = 0.2


class Route(NamedTuple):
    """The way from a `source` to a port of a node. Without a source, it is shared by all."""

    source: str | None
    node: str
    port: int


class FaultyNetwork:
    """Knows the faults that are on. Subclasses carry bytes or messages, and obey them."""

    def __init__(self, seed: int = 0) -> None:
        self._random = Random(seed)
        self.loop = asyncio.new_event_loop()
        self.faults: list[ScheduledFault] = []
        self.struck: set[ScheduledFault] = set()
        """The faults that have really done something to a process, a connection or a message."""
        self.used: set[Link] = set()
        """The links that something has tried to pass."""
        self.changed = asyncio.Event()
        """Set and replaced whenever a fault begins or ends."""
        self.holds: Callable[[Link], bool] = lambda _: False
        """Says if what is about to pass a link must wait for a fault that is about to begin."""
        self.waiting = Counter[Link]()
        """The pieces of data that wait at each link now."""
        self.passed = Counter[Link]()
        """The pieces of data that each link has let in."""
        self.silenced: set[str] = set()
        """The nodes of which nothing gets out: those that are `down` or about to be killed."""
        self.down: set[str] = set()
        self._held: frozenset[Link] = frozenset()
        self._thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self._thread.start()

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        """Run a coroutine in the network's thread, and wait for it."""
        return asyncio.run_coroutine_threadsafe(work, self.loop).result()

    async def switch(self, fault: ScheduledFault, *, on: bool) -> None:
        """Begin or end a fault."""
        (self.faults.append if on else self.faults.remove)(fault)
        self.announce()

    async def hold(self, links: frozenset[Link]) -> None:
        """Let all that comes to these links wait, and no longer at others."""
        self._held = links
        self.announce()

    async def wait_while(self, link: Link, is_closed: Callable[[Link], bool]) -> None:
        """Keep a piece of data at a link for as long as that is closed."""
        self.used.add(link)
        if is_closed(link):
            self.waiting[link] += 1
            try:
                await self.changed.wait()
                while is_closed(link):
                    await self.changed.wait()
            finally:
                self.waiting[link] -= 1
        self.passed[link] += 1

    def announce(self) -> None:
        """Wake all that waits for a link."""
        self.changed.set()
        self.changed = asyncio.Event()

    def is_cut(self, link: Link) -> bool:
        """True if something that is about to pass the link cannot."""
        return self._is_partitioned(link) or self.is_held(link)

    def _is_partitioned(self, link: Link) -> bool:
        return any(fault.kind != "delay" for fault in self._meet(link))

    def is_held(self, link: Link) -> bool:
        """True if something that is about to pass the link must wait, even a datagram."""
        return link in self._held or self.holds(link)

    def is_silenced(self, sender: str) -> bool:
        """True if what has just come from this sender must not get out."""
        return bool(self.silenced - self.down) if sender == UNKNOWN else sender in self.silenced

    def arrivals(self, link: Link) -> list[float]:
        """The delay of each copy of a message that arrives. Only those between nodes get lost."""
        random = self._random
        kinds = {x.kind for x in self.faults if not x.nodes and random.random() < x.amount}
        if CLIENTS in link:
            kinds &= {"slow"}
        self.struck.update(fault for fault in self.faults if fault.kind in kinds)
        if self._is_partitioned(link) or "loss" in kinds:
            return []
        copies = 2 if "duplicate" in kinds else 1
        slowest = _SLOWEST if "slow" in kinds else 0
        return [self.delay(link) + random.uniform(0, slowest) for _ in range(copies)]

    def delay(self, link: Link) -> float:
        """The seconds by which something that is about to pass the link is late."""
        return sum(one.amount for one in self._meet(link))

    def _meet(self, link: Link) -> list[ScheduledFault]:
        self.used.add(link)
        source, sink = link
        if source == UNKNOWN:
            met = [fault for fault in self.faults if any(to == sink for _, to in fault.links)]
        else:
            met = [fault for fault in self.faults if link in fault.links]
        self.struck.update(met)
        return met

    def close(self) -> None:
        """End all tasks, and the thread."""
        self.run(self._cancel())
        self.loop.call_soon_threadsafe(self.loop.stop)
        self._thread.join()
        self.loop.close()

    async def _cancel(self) -> None:
        while tasks := asyncio.all_tasks() - {asyncio.current_task()}:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
