"""Logs of three Raft servers against the spec: `python -m quorate.benchmarks.validation`.

The servers are the real ones, on a network that loses, doubles and delays messages, and they crash.
A line a length: seconds of processor time for reading the lines and for finding the run, events a
second, and the milliseconds that an event takes over those of the shortest log, which stay near 1
where the time grows linearly. Exit status 1 where a log is not valid.
"""

from __future__ import annotations

import argparse
import json
import time
from collections import Counter
from collections.abc import Sequence

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.code.validation import EventOrder, Verdict, read_log, validate
from quorate.tests.implementations.raft.logged import event_log

LENGTHS = (1_000, 3_000, 10_000, 30_000)


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print."""
    parser = argparse.ArgumentParser(description="Validation of logs of three Raft servers")
    parser.add_argument("--events", type=int, nargs="+", default=LENGTHS)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--order", choices=[order.value for order in EventOrder])
    given = parser.parse_args(arguments)
    model = find("raft")
    log_map, parameters = model.log_map("raft")
    instance = build(model, parameters, ())
    lines = event_log(given.seed, max(given.events))
    order = None if given.order is None else EventOrder(given.order)
    wrong = 0
    first = 0.0
    print(f"{'events':>7} {'crashes':>7} {'read':>8} {'run':>8} {'events/s':>9} {'growth':>7}")
    for length in given.events:
        seen = Counter(json.loads(line)["event"] for line in lines[:length])
        begin = time.process_time()
        events = read_log(lines[:length], "log", instance, log_map)
        middle = time.process_time()
        found = validate(instance, events, log_map, order=order)
        end = time.process_time()
        wrong += found.verdict is not Verdict.VALID
        each = (end - begin) / length
        first = first or each
        print(
            f"{length:>7,} {seen['Recovered']:>7} {middle - begin:>6.2f} s {end - middle:>6.2f} s"
            f" {1 / each:>9,.0f} {each / first:>7.2f}  {found.verdict.value}",
            flush=True,
        )
    return 1 if wrong else 0


if __name__ == "__main__":
    raise SystemExit(main())
