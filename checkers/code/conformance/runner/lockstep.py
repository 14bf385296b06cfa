"""Puts the judge beside the harness's runner."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache

from quorate.harness.adapter import AnyAdapter
from quorate.harness.lockstep.runner import Runner
from quorate.harness.outside import note_broken
from quorate.language.instance import Instance
from quorate.language.values.labels import Label
from quorate.traces.partial_states import Named

from ...judge import Judge


def judged_runner(
    instance: Instance, adapter: AnyAdapter, flaws: tuple[str, ...], patience: float
) -> Runner:
    """A runner that notes the claims which are broken where the code's state is not the spec's."""
    judge = cache(lambda: Judge.of(instance, adapter))

    def note_claims(label: Label, expected: Sequence[Named], shown: Named) -> None:
        note_broken(judge().broken(expected, shown), label.action)

    runner = Runner.of(instance, adapter, flaws, patience)
    runner.judge = note_claims
    return runner
