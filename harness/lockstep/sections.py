"""Records the states between the sections of a step, wherever other code could see them."""

from __future__ import annotations

from asyncio import CancelledError
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from typing import Any, cast

from quorate.language.base.attributes import replaced
from quorate.traces.partial_states import Named

from ..event_loop.loop import SimulatedLoop
from ..event_loop.scheduler import HostDied, scheduled_by
from ..event_loop.sessions import SessionDriver, quick_copy
from ..event_loop.threaded import threads
from ..evidence.record import current_record
from .peeking import projection_now
from .steps import SectionEnd


@contextmanager
def recording_sections(driver: SessionDriver) -> Iterator[list[SectionEnd]]:
    """List each new state between two turns of the loop, and whenever a thread begins to wait."""
    loop = driver.loop
    around = loop.threads.around
    record = current_record()
    ends: list[SectionEnd] = []

    def look() -> None:
        if _is_protected(loop):
            return
        with record.observed() if record else nullcontext():
            shown = projected(driver.session)
        if shown and not (ends and ends[-1].shown == shown):
            ends.append(SectionEnd(shown, tuple(loop.waiting(by_function=True))))

    def run_thread(thread: threads.ScheduledThread, run: Callable[[], None]) -> None:
        around(thread, run)
        look()

    with replaced(loop, "before_turn", look), replaced(loop.threads, "around", run_thread):
        yield ends


def _is_protected(loop: SimulatedLoop) -> bool:
    """True if a lock or a transaction may keep others from seeing the present state."""
    if any(lock.locked() for lock in loop.hosts.holders):
        return True
    service = loop.threads.service
    for lock, holder in service.holders.items() if service else ():
        if holder is not None and holder.holds(lock):
            return True
    return any(resource.is_midway() for resource in loop.hosts.resources)


def projected(session: Any) -> Named:
    """The state in the middle of a turn of the loop; empty if the session has none to show.

    It is read with the run's clock, even within a call of a file, which has the real one.
    """
    scheduled = threads.local.threads
    peeking = scheduled.peeking() if scheduled.service or scheduled.jobs else nullcontext()
    try:
        with peeking, scheduled_by(scheduled.scheduler):
            return cast(Named, quick_copy(dict(projection_now(session))))
    except (Exception, HostDied, CancelledError):  # noqa: BLE001 - it may read a dead task
        return {}
