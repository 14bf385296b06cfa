"""Gathers clients' requests, so that they share one call to a core."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable
from time import monotonic
from typing import Generic, TypeVar

from ..contract import Refusal, Reply
from .driver import Done, error_for
from .node import NodeRuntime
from .request import HttpRequest

T = TypeVar("T")

BYTES = 256 << 10
"""The size of a batch, which its last item may exceed."""
_CROWD = 8  # clients that are worth waiting for
_LINGER = 0.005  # seconds, at most


class RequestBatcher(Generic[T]):
    """Keeps one call to the core open; the requests that arrive meanwhile form the next.

    Consensus costs the same for a large batch as for a small one. Clients that have just been
    answered tend to come back at once, so a crowd is waited for, but no longer than a call takes.
    """

    def __init__(
        self, node: NodeRuntime, begin: Callable[[list[HttpRequest], list[T], Done], None]
    ) -> None:
        """`begin` makes the call, and answers the requests unless it is refused."""
        self._node = node
        self._begin = begin
        self._waiting: deque[tuple[HttpRequest, T, int]] = deque()
        self._open: list[HttpRequest] = []
        self._began = 0.0
        self._busy = self._is_full = False
        self._expected = 0
        self._lingering: asyncio.TimerHandle | None = None

    def add(self, request: HttpRequest, item: T, size: int) -> None:
        """Put a request's item, of `size` bytes, into the next batch."""
        while self._waiting and self._waiting[0][0].done:
            self._waiting.popleft()
        self._waiting.append((request, item, size))
        if not self._busy and len(self._waiting) >= self._expected:
            self._go_on()

    def _go_on(self) -> None:
        if self._lingering is not None:
            self._lingering.cancel()
        self._busy = True
        self._expected = 0
        self._lingering = None
        self._node.driver.loop.call_soon(self._node.driver.guarded, self._next)

    def _next(self) -> None:
        self._open = []
        items = []
        budget = BYTES
        while self._waiting and budget > 0:
            request, item, size = self._waiting.popleft()
            if not request.done:
                self._open.append(request)
                items.append(item)
                budget -= size
        self._busy = bool(items)
        self._began = monotonic()
        self._is_full = budget <= 0
        if items:
            self._begin(self._open, items, self._done)

    def _done(self, answer: Reply | Refusal) -> None:
        if isinstance(answer, Refusal):
            for request in self._open:
                self._node.refuse(request, error_for(answer))
        self._busy = False
        if (crowd := len(self._open) + len(self._waiting)) >= _CROWD and not self._is_full:
            self._expected = crowd
            wait = min(monotonic() - self._began, _LINGER)
            self._lingering = self._node.driver.loop.call_later(wait, self._go_on)
        elif self._waiting:
            self._go_on()
