"""Times `quorate histories` on generated histories: `python -m quorate.benchmarks.histories`.

A line a case: seconds of processor time for reading the file and for checking it, and the peak of
memory so far. `--keep DIR` leaves the files, for other checkers. Exit status 1 for a wrong verdict.
"""

from __future__ import annotations

import argparse
import json
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from random import Random
from typing import Any

from quorate.checkers.code.histories import check_history, native
from quorate.checkers.code.histories.history import History
from quorate.checkers.code.histories.limits import HistoryBudget
from quorate.checkers.code.histories.reading import read_history
from quorate.support import lifeline
from quorate.support.memory import without_collector
from quorate.support.system import peak_memory
from quorate.tests.checkers.code.histories import generated

_PUTS = ("get", "put")
_APPENDS = ("get", "put", "append")
CASES: dict[str, tuple[str, int, int, dict[str, Any]]] = {
    "puts-10k-10-keys": ("key-value", 10_000, 10, {"keys": 10, "operations": _PUTS}),
    "appends-10k-10-keys": ("key-value", 10_000, 10, {"keys": 10, "operations": _APPENDS}),
    "puts-2k-30-clients": ("key-value", 2_000, 30, {"operations": _PUTS}),
    "puts-10k": ("key-value", 10_000, 10, {"operations": _PUTS}),
    "repeats-10k": ("key-value", 10_000, 10, {"operations": _PUTS, "values": 5}),
    "appends-10k": ("key-value", 10_000, 10, {"operations": _APPENDS}),
    "puts-300k-10-keys": ("key-value", 300_000, 10, {"keys": 10, "operations": _PUTS}),
    "appends-300k-10-keys": ("key-value", 300_000, 10, {"keys": 10, "operations": _APPENDS}),
    "queue-100k": ("queue", 100_000, 30, {"lost": 0.001}),
    "register-1m": ("register", 1_000_000, 30, {}),
}
"""The model, the operations, the clients, and further options of the generator."""


def _write(name: str, path: Path) -> None:
    model, size, clients, options = CASES[name]
    with path.open("w", encoding="utf-8") as file:
        for event in generated.history(Random(1), model, size, clients, **options):
            file.write(json.dumps(event) + "\n")


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print."""
    parser = argparse.ArgumentParser(description="Linearizability of generated histories")
    parser.add_argument("--cases", nargs="+", choices=CASES, default=list(CASES))
    parser.add_argument("--keep", type=Path, metavar="DIR")
    given = parser.parse_args(arguments)
    native.load()
    wrong = 0
    print(f"{'case':<22} {'read':>9} {'check':>9} {'peak':>9}")
    with tempfile.TemporaryDirectory() as scratch:
        for name in given.cases:
            path = (given.keep or Path(scratch)) / f"{name}.jsonl"
            path.parent.mkdir(parents=True, exist_ok=True)
            if not path.exists():  # in another process, whose memory does not count
                lifeline.start(_write, name, path).join()
            with without_collector():
                begin = time.process_time()
                history = History(name)
                read_history(path, history, HistoryBudget())
                middle = time.process_time()
                found = check_history(history, CASES[name][0], time_limit=60)
                end = time.process_time()
            wrong += not found
            print(
                f"{name:<22} {middle - begin:>7.3f} s {end - middle:>7.3f} s"
                f" {peak_memory() / 1e6:>6.0f} MB  {found.word}",
                flush=True,
            )
            del found, history
    return 1 if wrong else 0


if __name__ == "__main__":
    raise SystemExit(main())
