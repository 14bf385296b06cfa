"""Times registers without times: `python -m quorate.benchmarks.histories.hidden_orders`.

A line a case: processor seconds for judging 2,700 transactions, and how many times as long that
takes as for the first case. Exit status 1 unless each satisfies the level of its database.
"""

from __future__ import annotations

import time
from random import Random

from quorate.checkers.code.histories import check_history
from quorate.tests.checkers.code.histories.isolation.databases import without_times

CASES = [
    ("serializable", 30, 3000, "by client"),
    ("serializable", 300, 10_000, "merged"),
    ("serializable", 30, 3000, "shuffled"),
    ("snapshot-isolation", 30, 3000, "by client"),
    ("snapshot-isolation", 30, 3000, "shuffled"),
]
"""The level that a simulated database keeps, its clients and keys, and the order of the lines."""


def main() -> int:
    """Measure and print."""
    status = 0
    seconds: list[float] = []
    print(f"{'database':<20} {'clients':>7} {'keys':>6} {'lines':<10} {'seconds':>7} {'ratio':>5}")
    for level, clients, keys, lines in CASES:
        lag = 0 if level == "serializable" else 30
        events = without_times(Random(1), 2700, clients=clients, keys=keys, lines=lines, lag=lag)
        begin = time.process_time()
        found = check_history(events, isolation=level)
        seconds.append(time.process_time() - begin)
        figures = f"{seconds[-1]:>7.1f} {seconds[-1] / seconds[0]:>5.1f}"
        print(f"{level:<20} {clients:>7} {keys:>6} {lines:<10} {figures}  {found.word}", flush=True)
        if not found:
            status = 1
    return status


if __name__ == "__main__":
    raise SystemExit(main())
