"""A lock and a semaphore for processes: `async with self.lock:`."""

from __future__ import annotations

from dataclasses import dataclass

from ...language import point


@dataclass
class Lock:
    """A lock for a variable, as in `lock = Lock()` or `locks: dict[Node, Lock] = each(Lock())`.

    A process waits for it at the point `acquire`. Any waiter may be next, and a crash of the holder
    does not release it.
    """

    held: bool = False

    def locked(self) -> bool:
        """True while a process holds it."""
        return self.held

    async def acquire(self) -> None:
        """Wait until it is free, and take it."""
        await point("acquire", until=lambda: not self.held)
        self.held = True

    def release(self) -> None:
        """Free it. That fails the step unless it is held."""
        assert self.held, "the lock is not held"
        self.held = False

    async def __aenter__(self) -> None:
        await self.acquire()

    async def __aexit__(self, *_: object) -> None:
        self.release()


@dataclass
class Semaphore:
    """A number of permits, as in `slots = Semaphore(2)`. Processes wait for it as for a `Lock`."""

    permits: int = 1

    def locked(self) -> bool:
        """True while no permit is left."""
        return self.permits <= 0

    async def acquire(self) -> None:
        """Wait until a permit is left, and take it."""
        await point("acquire", until=lambda: self.permits > 0)
        self.permits -= 1

    def release(self) -> None:
        """Add a permit."""
        self.permits += 1

    async def __aenter__(self) -> None:
        await self.acquire()

    async def __aexit__(self, *_: object) -> None:
        self.release()
