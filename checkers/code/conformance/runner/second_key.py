"""Gives the cases of a `System` a second key, which has come the same way as the first.

That key takes one of two overlapping steps, or stands by while a step of the first key crashes.
"""

from __future__ import annotations

from dataclasses import replace

from quorate.harness.adapter import AnyAdapter, KeyedAdapter, LayeredAdapter
from quorate.harness.event_loop.schedule import CRASH
from quorate.harness.system.keys import on_key

from ...judge.keys import SHARED_KINDS
from .cases import LabelFollower, OverlapCase
from .watching import CaseDriver


def keyed_cases(case: OverlapCase, adapter: AnyAdapter, paths: LabelFollower) -> list[OverlapCase]:
    """The forms of a case with a second key. A shared step may only crash, and change nothing."""
    if not (isinstance(adapter, KeyedAdapter) and isinstance(adapter, LayeredAdapter)):
        return []
    declared = adapter.shared_steps
    shared = [declared] if isinstance(declared, str) else declared
    way = (label.action in shared or label.kind in SHARED_KINDS for label in case.labels)
    if any(way) or case.is_tentative or case.is_forced:
        return []
    for label in case.steps:
        (step,) = paths.lane(case.states[-1], [label])
        is_shared = label.action in shared and (step.changes or not case.fault)
        if is_shared or label.kind in SHARED_KINDS or not paths.taken(case.states[-1], [label]):
            return []
    if case.fault == CRASH and len(case.steps) == 1:
        return [replace(case, second_key=2)]
    if not case.fault and len(case.steps) == 2:
        return [replace(case, second_key=lane, then=(), queries=()) for lane in (1, 2)]
    return []


async def bring_second_key(case: OverlapCase, driver: CaseDriver, paths: LabelFollower) -> None:
    """Take the way of a case once more, on the second key. A crash will lose nothing of it."""
    with on_key(1):
        for step in paths.steps(case.states, case.labels):
            await driver.step(*step)
    driver.loop.files.disk.settle(lambda _: True)
