"""Times `quorate histories --isolation`: `python -m quorate.benchmarks.histories.isolation`.

A line a case: processor seconds for reading and judging a file of transactions, and how many times
as long that takes as for a tenth of them. Exit status 1 for a wrong verdict.
"""

from __future__ import annotations

import argparse
import json
import re
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from random import Random
from typing import Any

from quorate.checkers.code.histories import check_history
from quorate.tests.checkers.code.histories.isolation import databases

CASES = [
    ("strict-serializable", "lists", "jsonl"),
    ("strict-serializable", "lists", "edn"),
    ("serializable", "lists", "edn"),
    ("snapshot-isolation", "lists", "edn"),
    ("read-committed", "lists", "edn"),
    ("strict-serializable", "registers", "edn"),
    ("snapshot-isolation", "registers", "edn"),
]
"""The level that a simulated database keeps, what it stores, and the form of the file."""


def _seconds(path: Path, level: str, values: str, size: int) -> tuple[float, bool]:
    """The time, and whether the strongest level that holds is that of the database."""
    options: dict[str, Any] = {"clients": 10, "keys": 10, "lists": values == "lists", "lost": 0.001}
    with path.open("w", encoding="utf-8") as file:
        for at, event in enumerate(databases.history(Random(1), level, size, **options)):
            line = json.dumps({**event, "time": 1000 * at, "index": at})
            if path.suffix == ".edn":
                line = re.sub(r'"(\w+)":?', r":\1", line).replace("null", "nil").replace(",", "")
            file.write(line + "\n")
    begin = time.process_time()
    found = check_history(path, isolation=level)
    return time.process_time() - begin, found.document()["satisfied"][-1:] == [level]


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print."""
    parser = argparse.ArgumentParser(description="Isolation of generated transactions")
    parser.add_argument("--transactions", type=int, default=100_000)
    size = parser.parse_args(arguments).transactions
    wrong = 0
    print(f"{'database':<20} {'values':<10} {'form':<6} {'seconds':>7} {'growth':>7}")
    with tempfile.TemporaryDirectory() as scratch:
        for level, values, form in CASES:
            path = Path(scratch, f"history.{form}")
            small, _ = _seconds(path, level, values, size // 10)
            large, is_right = _seconds(path, level, values, size)
            wrong += not is_right
            figures = f"{large:>7.1f} {large / small:>7.1f}{'' if is_right else '  wrong verdict'}"
            print(f"{level:<20} {values:<10} {form:<6} {figures}", flush=True)
    return 1 if wrong else 0


if __name__ == "__main__":
    raise SystemExit(main())
