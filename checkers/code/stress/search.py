"""Looks for a violation under the faults of a seed, and then for the fewest that still show it."""

from __future__ import annotations

import heapq
import math
import shutil
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import count, takewhile
from pathlib import Path

from quorate.support.errors import UsageError
from quorate.support.limits import LimitReached
from quorate.support.plurals import counted
from quorate.support.shrinking import shrink

from .coverage import expected_faults
from .run import FIRST_CHECK, StressRunResult, StressSettings, run
from .schedule import ScheduledFault, draw, draw_aimed, packed, with_guides
from .steering import STEERED_CRASH, usual_seconds

_AFTER = 1.0  # seconds for which clients go on after the last fault of a repetition
_TRIES = 2  # A run of real processes may miss what it could show.

FaultName = int | tuple[int, str]
"""The number of a timed fault, or that of an aimed one with its kind of event."""


@dataclass
class StressSearchResult:
    """The first run that failed, or else the last; and what shrinking has made of it."""

    first: StressRunResult
    faults: tuple[ScheduledFault, ...] = ()
    """The fewest faults that are known to show the violation."""
    shrunk: StressRunResult | None = None
    """The run that had only these."""
    minimal: bool = False
    """True if the violation did not show without any one of them."""
    runs: int = 1


def search(
    setup: StressSettings, folder: Path, only: Collection[FaultName] | None = None
) -> StressSearchResult:
    """Run until a violation or the deadline, and shrink. Raises UsageError.

    With `only`, short runs repeat just the faults of those numbers, and nothing is shrunk.
    """
    if only is not None:
        return _repeat(setup, folder, _named(setup, only))
    found = StressSearchResult(run(setup, schedule_of(setup), folder))
    if not found.first.nothing:
        wanted = expected_faults(setup.target)
        struck = found.first.fault_counts
        found.first.never_injected = [kind for kind in wanted if kind not in struck]
    if found.first.violated:
        found.faults = _before_failure(found.first)
        with suppress(LimitReached, KeyboardInterrupt):
            _shrink(setup, found)
        shutil.rmtree(folder / "trial", ignore_errors=True)
    return found


def schedule_of(setup: StressSettings) -> Iterator[ScheduledFault]:
    """All faults of the seed, in the order of their times."""
    return heapq.merge(*_drawn(setup), key=lambda one: one.at)


def _drawn(setup: StressSettings) -> tuple[Iterator[ScheduledFault], Iterator[ScheduledFault]]:
    target = setup.target
    given = (setup.target.lasts, setup.seed)
    peers = target.groups[0].names
    durations = {
        name: usual_seconds(steps, target.timeout) for name, steps in target.waypoints.items()
    }
    timed = with_guides(draw(target.faults, target.nodes, *given), durations, setup.seed)
    return timed, draw_aimed(target.faults, peers, *given)


def _named(setup: StressSettings, only: Collection[FaultName]) -> list[ScheduledFault]:
    timed, aimed = _drawn(setup)
    events = dict(one for one in only if isinstance(one, tuple))
    return [
        *_numbered(timed, {one for one in only if isinstance(one, int)}, "fault"),
        *(replace(x, event=events[x.number]) for x in _numbered(aimed, events, "aimed fault")),
    ]


def _numbered(
    faults: Iterator[ScheduledFault], numbers: Collection[int], noun: str
) -> list[ScheduledFault]:
    most = max(numbers, default=0)
    found = [x for x in takewhile(lambda x: x.number <= most, faults) if x.number in numbers]
    if len(found) < len(numbers):
        raise UsageError(f"the seed has no {noun} {most}")
    return found


def _briefly(
    setup: StressSettings, faults: Sequence[ScheduledFault], folder: Path
) -> StressRunResult:
    moved, end = packed(faults)
    return run(setup, moved, folder, max(end + _AFTER, FIRST_CHECK))


def _repeat(
    setup: StressSettings, folder: Path, faults: Sequence[ScheduledFault]
) -> StressSearchResult:
    for runs in count(1):
        before = setup.deadline.elapsed
        outcome = _briefly(setup, faults, folder)
        ends = outcome.violated or outcome.interrupted or outcome.nothing
        if ends or 1.5 * (setup.deadline.elapsed - before) > setup.deadline.remaining:
            fired = {one.fault.label for one in outcome.injected}
            outcome.never_injected = [x.label for x in faults if x.origin and x.label not in fired]
            return StressSearchResult(outcome, tuple(faults), runs=runs)
        for log in folder.glob("*.log"):
            log.unlink()
    raise AssertionError


def _before_failure(outcome: StressRunResult) -> tuple[ScheduledFault, ...]:
    """The faults that had begun when the history or the event logs went wrong."""
    logged = outcome.validated.logged_by if outcome.validated else math.inf
    faults = [x.fault for x in outcome.injected if x.start <= logged]
    judged = outcome.judgement
    if judged is not None and judged.wrong is not None:
        early = [text for at, text in judged.history.faults if at < judged.wrong]
        del faults[sum(not text.startswith(("end-", "exit", STEERED_CRASH)) for text in early) :]
    return tuple(dict.fromkeys(faults))


def _shrink(setup: StressSettings, found: StressSearchResult) -> None:
    first = found.first
    if first.interrupted:
        return
    if first.is_wrong and setup.target.events:
        # Validating takes long, and would find another violation.
        unjudged = replace(setup.target.events, validate=())
        setup = replace(setup, target=replace(setup.target, events=unjudged))
    trial = first.folder / "trial"
    kept = first.folder / "shrunk"
    passed = dict[object, int]()

    def tried(
        faults: tuple[ScheduledFault, ...], tries: int = 1
    ) -> tuple[ScheduledFault, ...] | None:
        while passed.get(faults, 0) < tries:
            needed = first.window[0] + max(packed(faults)[1] + _AFTER, FIRST_CHECK)
            if 1.5 * needed + 1 > setup.deadline.remaining:
                raise LimitReached
            shutil.rmtree(trial, ignore_errors=True)
            trial.mkdir()
            known = counted(len(found.faults), "fault")
            setup.progress(f"shrinking: trying {len(faults)} of {known}")
            outcome = _briefly(replace(setup, progress=lambda _: None), faults, trial)
            found.runs += 1
            if outcome.violated:
                shutil.rmtree(kept, ignore_errors=True)
                outcome.folder = trial.rename(kept)
                if outcome.judgement is not None:
                    outcome.judgement.history.name = str(outcome.history)
                struck = {one.label: one for one in _before_failure(outcome)}
                found.faults = tuple(
                    replace(struck[one.label], at=one.at) for one in faults if one.label in struck
                )
                found.shrunk = outcome
                return found.faults
            if outcome.interrupted or setup.deadline.remaining < 1:
                raise LimitReached
            passed[faults] = passed.get(faults, 0) + 1
        return None

    # Most failures come from the last fault alone.
    if len(found.faults) > 2:
        tried(found.faults[-1:])
    for tries in range(1, _TRIES + 1):
        shrink(found.faults, lambda faults, tries=tries: tried(faults, tries))  # type: ignore[misc]
    found.minimal = True
