"""Crashes between two effects of one step, worked out from the log as it was after each."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.runtime.storage import MemoryLog
from quorate.traces.partial_states import Named

from ..adapter import StepRefused, TornStep
from .networks import StepArguments
from .site import NodeUnderTest


class RecordWritten(NamedTuple):
    """A site has written a record; `log` is a copy from just before."""

    effect: Any
    log: MemoryLog


class MessageSent(NamedTuple):
    """A site has sent a message that the spec has."""

    image: Value


class StepWritesAndSends:
    """The records and messages of each site in one step, in order."""

    def __init__(self) -> None:
        self._by_site: dict[str, list[RecordWritten | MessageSent]] = {}

    def __deepcopy__(self, memo: dict[int, Any]) -> StepWritesAndSends:
        """A copy of a session begins between two steps."""
        return StepWritesAndSends()

    def add(self, name: str, output: RecordWritten | MessageSent) -> None:
        """Record the next output of a site."""
        self._by_site.setdefault(name, []).append(output)

    def torn_steps(
        self,
        sites: Mapping[str, NodeUnderTest],
        crashes: Collection[Label],
        concerned: Callable[[StepArguments], str],
        restarted: Callable[[str, MemoryLog], Named],
    ) -> Iterator[TornStep]:
        """The crashes within the step, at the sites that are `concerned` by one of `crashes`."""

        def hits(crash: Label, name: str) -> bool:
            try:
                return concerned(dict(crash.parameters)) == name
            except StopIteration:  # it names no site, and may mean any
                return True

        for name, done in self._by_site.items():
            if RecordWritten in map(type, done[1:]) and any(hits(crash, name) for crash in crashes):
                with suppress(StepRefused):  # it never restarts, so its log does not matter
                    yield from torn_steps_of(name, done, sites[name].log, partial(restarted, name))


def torn_steps_of(
    name: str,
    done: Sequence[RecordWritten | MessageSent],
    last: MemoryLog,
    restarted: Callable[[MemoryLog], Named],
) -> Iterator[TornStep]:
    """The crashes within a step that may differ from a crash before or after it.

    `done` is the site's part of the step, `last` its log afterwards; `restarted` gives the state
    after a restart from a log. A crash before the first record or message is one before the step.
    A crash after the last record is one after the step, whose other messages never arrive.
    """
    writes = [(at, entry) for at, entry in enumerate(done) if isinstance(entry, RecordWritten)]
    if not writes or writes[-1][0] == 0:
        return
    first = writes[0][1].log
    before, after = (tuple(map(restarted, _survivors(log))) for log in (first, last))
    if first.durable() == last.durable() and last.unforced() > first.unforced():
        after = (*before, *after)  # nothing was forced: a later crash may lose the whole step
    for at, write in writes:
        sent = tuple(earlier.image for earlier in done[:at] if isinstance(earlier, MessageSent))
        for log in _survivors(write.log) if at else ():
            yield TornStep(
                site=name,
                unwritten=repr(write.effect),
                sent=sent,
                shown=restarted(log),
                before=before,
                after=after,
            )


def _survivors(log: MemoryLog) -> Iterator[MemoryLog]:
    """The log after a crash that keeps none of the unforced writes, and one that keeps all."""
    for kept in dict.fromkeys((0, log.unforced())):
        left = log.copy()
        left.crash(kept=kept)
        yield left
