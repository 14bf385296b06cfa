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
    """The forms of a case with a second key. A shared step may only be one that changes nothing."""
    if not (isinstance(adapter, KeyedAdapter) and isinstance(adapter, LayeredAdapter)):
        return []
    declared = adapter.shared_steps
    shared = [declared] if isinstance(declared, str) else declared
    steps = paths.steps(case.states, case.labels)
    for label in case.steps:
        if not paths.taken(case.states[-1], [label]) or label.kind in SHARED_KINDS:
            return []
        steps += paths.lane(case.states[-1], [label])
    for step in steps:
        if step.label.kind in SHARED_KINDS or (step.label.action in shared and step.changes):
            return []
    if case.guess or case.is_forced:
        return []
    if case.fault == CRASH and len(case.steps) == 1:
        return [replace(case, second_key=2)]
    if not case.fault and len(case.steps) == 2:
        return [replace(case, second_key=lane, then=()) for lane in (1, 2)]
    return []


async def bring_second_key(case: OverlapCase, driver: CaseDriver, paths: LabelFollower) -> None:
    """Take the way of a case once more, on the second key. A crash will lose nothing of it."""
    with on_key(1):
        for step in paths.steps(case.states, case.labels):
            if step.changes:
                await driver.step(*step)
    driver.loop.files.disk.settle(lambda _: True)
