"""Measures the models of `qcomp.py`: `python -m quorate.benchmarks.markov.published`."""

from __future__ import annotations

import re
import time
from pathlib import Path
from typing import NamedTuple

from quorate.api.catalog.manifest import MeasureEntry
from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running.measure import MarkovLimits, run
from quorate.checkers.specs.measure.figures import MarkovResult
from quorate.language import Spec

from .qcomp import KanbanSystem, PollingServer, WorkstationCluster


class PublishedResult(NamedTuple):
    """A published value, the distance within which it is known, and the published states."""

    spec: type[Spec]
    setting: str
    asked: MeasureEntry
    figure: str
    value: float
    within: float
    states: int

    def measured(self) -> MarkovResult:
        """Our answer."""
        model = find(f"{self.spec.__module__}:{self.spec.__name__}")
        rates = re.sub(r"\B(?=[A-Z])", "_", self.spec.__name__).lower() + ".toml"
        settings = resolve_settings(model, set_=[self.setting])
        found = run(model, settings, self.asked, Path(__file__).with_name(rates), MarkovLimits())
        return found.points[0].found


_PREMIUM = MeasureEntry("premium_steady", share="premium")
_QOS = MeasureEntry("qos1", reach="not minimum", by="2000 h")
_WAITING = MeasureEntry("s1", share="first_waits")
_THROUGHPUT = MeasureEntry("throughput", per="second")

_CLUSTER = WorkstationCluster
_POLLING = PollingServer
_KANBAN = KanbanSystem
SMALL = (
    PublishedResult(_CLUSTER, "size=4", _PREMIUM, "share", 0.9999212408513793, 1e-15, 820),
    PublishedResult(_CLUSTER, "size=2", _QOS, "reach_probability", 0.001158395575, 1e-12, 276),
    PublishedResult(_POLLING, "stations=5", _WAITING, "share", 0.14492709367584383, 1e-15, 240),
    PublishedResult(
        _KANBAN, "cards=1", _THROUGHPUT, "cost.throughput", 0.0925846346333826, 1e-15, 160
    ),
)
LARGE = (PublishedResult(_CLUSTER, "size=128", _PREMIUM, "share", 0.9979378911, 1e-10, 597_012),)


def main() -> None:
    """Print our values beside the published ones."""
    for case in (*SMALL, *LARGE):
        began = time.process_time()
        found = case.measured()
        print(
            f"{case.spec.__name__} {case.setting} {case.asked.name}: {found.states:,} states, "
            f"{found.figures[case.figure].value!r} (published: {case.value!r}), "
            f"{time.process_time() - began:.1f} s"
        )


if __name__ == "__main__":
    main()
