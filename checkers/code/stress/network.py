"""The state of the links between nodes, kept by an event loop in a thread of its own."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

from .schedule import Link, ScheduledFault

T = TypeVar("T")


class FaultyNetwork:
    """Knows the faults that are on. Subclasses carry bytes or messages, and obey them."""

    def __init__(self) -> None:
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
        self._thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self._thread.start()

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        """Run a coroutine in the network's thread, and wait for it."""
        return asyncio.run_coroutine_threadsafe(work, self.loop).result()

    async def switch(self, fault: ScheduledFault, *, on: bool) -> None:
        """Begin or end a fault."""
        (self.faults.append if on else self.faults.remove)(fault)
        self.announce()

    def announce(self) -> None:
        """Wake all that waits for a link."""
        self.changed.set()
        self.changed = asyncio.Event()

    def is_cut(self, link: Link) -> bool:
        """True if something that is about to pass the link cannot."""
        return any(one.kind != "delay" for one in self._meet(link)) or self.holds(link)

    def delay(self, link: Link) -> float:
        """The seconds by which something that is about to pass the link is late."""
        return sum(one.amount for one in self._meet(link))

    def _meet(self, link: Link) -> list[ScheduledFault]:
        self.used.add(link)
        self.struck.update(met := [one for one in self.faults if link in one.links])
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
