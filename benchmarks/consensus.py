"""The explorer on Paxos and on Raft, each at three sizes, against two-phase commit in one run.

    python -m quorate.benchmarks.consensus [--rounds N]

Runs take turns, so that what else the machine does falls on all alike; the best of each counts.
The figures do not depend on the machine as much as the ratio of the last column: states per second
of one worker, over those of one worker on two-phase commit with nine resource managers.
"""

from __future__ import annotations

import argparse
from collections.abc import Sequence
from dataclasses import dataclass, field

from quorate.checkers.result import CheckResult
from quorate.language import Instance, instantiate
from quorate.models.atomic_commit.two_phase import TwoPhaseCommit
from quorate.models.paxos.spec import Paxos
from quorate.models.raft.calibration import FaultVariant, RaftCore

from .measure import StateCounts, explored, prepare
from .two_phase_commit import KNOWN

WORKERS = (1, 2)
STANDARD = "two-phase-commit rms=9"


@dataclass
class ConsensusBenchmark:
    """An instance, its expected counts, and the fastest search per number of workers."""

    name: str
    instance: Instance
    known: StateCounts
    best: dict[int, CheckResult] = field(default_factory=dict)

    def run(self, workers: int) -> None:
        """Search once more."""
        result = explored(self.instance, self.known, [], workers)
        before = self.best.get(workers)
        if before is None or result.seconds < before.seconds:
            self.best[workers] = result

    def rate(self, workers: int) -> float:
        """Distinct states per second of the best search."""
        return self.known.distinct / self.best[workers].seconds


def cases() -> list[ConsensusBenchmark]:
    """All that is measured. Known figures: TLC's for raft-core, an independent search's for
    two-phase commit; Paxos is beyond both, its figures are those of other layouts and workers.
    """
    return [
        ConsensusBenchmark(STANDARD, instantiate(TwoPhaseCommit, {"rms": 9}), KNOWN[9]),
        _paxos(1, 3, StateCounts(68_921, 497_494, 25)),
        _paxos(2, 3, StateCounts(185_369, 1_361_380, 25)),
        _paxos(2, 4, StateCounts(8_220_065, 70_696_917, 33)),
        _raft("proto", 0, StateCounts(61_805, 528_679, 40)),
        _raft("proto", 1, StateCounts(341_387, 2_690_854, 48)),
        _raft("full", 0, StateCounts(617_361, 7_680_091, 39)),
    ]


def _paxos(values: int, ballots: int, known: StateCounts) -> ConsensusBenchmark:
    parameters = {"acceptors": 3, "values": values, "ballots": ballots}
    name = f"paxos, 3 acceptors, values={values}, ballots={ballots}"
    return ConsensusBenchmark(name, instantiate(Paxos, parameters), known)


def _raft(variant: str, max_log: int, known: StateCounts) -> ConsensusBenchmark:
    sizes = {"servers": 3, "values": 1, "max_term": 2, "max_messages": 1, "max_copies": 1}
    instance = instantiate(
        RaftCore, {**sizes, "max_log": max_log, "variant": FaultVariant(variant)}
    )
    return ConsensusBenchmark(f"raft-core {variant}, 3 servers, max_log={max_log}", instance, known)


def main(arguments: Sequence[str] | None = None) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=5)
    rounds = parser.parse_args(arguments).rounds
    measured = cases()
    for case in measured:
        prepare(case.instance, [])
    for _ in range(rounds):
        for case in measured:
            for workers in WORKERS:
                case.run(workers)
    show(measured)


def show(measured: Sequence[ConsensusBenchmark]) -> None:
    """Print the table."""
    standard = next(case for case in measured if case.name == STANDARD)
    print(f"{'':40}{'distinct':>12}{'generated':>13}{'M states/s':>12}{'M steps/s':>11}", end="")
    print(f"{'bytes':>7}{'two':>6}{'ratio':>7}")
    for case in measured:
        one = case.best[1]
        steps = case.known.generated / one.seconds
        print(f"{case.name:40}{case.known.distinct:>12,}{case.known.generated:>13,}", end="")
        print(f"{case.rate(1) / 1e6:>12.2f}{steps / 1e6:>11.1f}", end="")
        print(f"{one.resources.engine_bytes / case.known.distinct:>7.0f}", end="")
        print(f"{case.rate(2) / case.rate(1):>6.2f}{case.rate(1) / standard.rate(1):>7.2f}")
    print("\ntwo: speed of two workers over one. ratio: states per second over the first line's.")


if __name__ == "__main__":
    main()
