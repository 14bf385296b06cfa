"""Races between threads and their repairs, under `quorate interleave` and under frontrun.

`python -m quorate.benchmarks.scheduling.threads [SECONDS]`. frontrun takes part if it is installed.
Both get the same workers and their default settings, but for a limit on the time.
"""

from __future__ import annotations

import importlib
import json
import os
import queue
import shutil
import subprocess
import sys
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import Any, NamedTuple

from quorate.checkers.code.interleaving import interleave

SECONDS = 5.0


class Shop:
    """One copy, and the locks around it. Only if it `is_right` is there one around a whole sale."""

    def __init__(self, is_right: bool) -> None:
        self.left = 1
        self.sold = list[int]()
        self.is_right = is_right
        self.lock = threading.Lock()
        self.other = threading.Lock()
        self.sale: AbstractContextManager[Any] = threading.Lock() if is_right else nullcontext()
        self.copies = queue.Queue[int]()
        self.copies.put(1)
        self.visits = 0


def bare(shop: Shop) -> None:
    """Check and act without a lock."""
    with shop.sale:
        if shop.left > 0:
            shop.left -= 1
            shop.sold.append(1)


def split_lock(shop: Shop) -> None:
    """Take the lock once for the check, and once for the act."""
    with shop.sale:
        with shop.lock:
            is_there = shop.left > 0
        if is_there:
            with shop.lock:
                shop.left -= 1
                shop.sold.append(1)


def in_a_pool(shop: Shop) -> None:
    """Let two jobs of an executor do so."""
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(split_lock, [shop, shop]))


def from_a_queue(shop: Shop) -> None:
    """Take from a queue that was not empty."""
    with shop.sale:
        if not shop.copies.empty():
            shop.sold.append(shop.copies.get_nowait())


def in_order(shop: Shop) -> None:
    """Take two locks."""
    with shop.lock, shop.other:
        shop.sold.append(1)


def in_other_order(shop: Shop) -> None:
    """Take them the other way round, unless the shop is right."""
    first, second = (shop.lock, shop.other) if shop.is_right else (shop.other, shop.lock)
    with first, second:
        pass


def in_turn(shop: Shop) -> None:
    """Count a visit under the lock."""
    with shop.lock:
        shop.visits += 1


def twice_in_turn(shop: Shop) -> None:
    """Count two visits."""
    in_turn(shop)
    in_turn(shop)


def apart(_: Shop) -> None:
    """Visit a shop that no other thread knows."""
    twice_in_turn(Shop(True))


Workers = list[Callable[[Shop], None]]
RACES: dict[str, Workers] = {
    "bare check-then-act": [bare, bare],
    "split lock": [split_lock, split_lock],
    "split lock in a pool": [in_a_pool],
    "emptied queue": [from_a_queue, from_a_queue],
    "opposite order": [in_order, in_other_order],
}
CASES: dict[str, Workers] = {
    **RACES,
    "four threads, one lock": [split_lock] * 4,
    "three threads, five turns at a lock": [in_order, twice_in_turn, twice_in_turn],
    "three threads that share nothing": [bare, apart, apart],
}


class Measurement(NamedTuple):
    """A search. The seconds are those of the processor, with those of child processes."""

    verdict: str
    runs: int
    seconds: float

    def __str__(self) -> str:
        return f"{self.verdict}, {self.runs:,}, {self.seconds:.2f} s"


def _processor_seconds() -> float:
    return sum(os.times()[:4])


def ours(workers: Workers, is_right: bool, *, lines: bool, seconds: float) -> Measurement:
    """The search of Quorate. Its runs include the one without delays."""

    def program() -> None:
        shop = Shop(is_right)
        threads = [threading.Thread(target=worker, args=(shop,)) for worker in workers]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        assert len(shop.sold) == 1

    began = _processor_seconds()
    found = interleave(program, workers=1, time_limit=seconds, lines=lines)
    is_exhausted = found.coverage is not None and found.coverage.is_exhausted
    verdict = "all orders" if is_exhausted else str(found.verdict)
    return Measurement(verdict, found.schedules, _processor_seconds() - began)


def under_frontrun(name: str, is_right: bool, seconds: float) -> None:
    """Print the search of frontrun. The process must have been started by its command."""
    explore = importlib.import_module("frontrun").explore
    began = _processor_seconds()
    found = explore(
        partial(Shop, is_right), CASES[name], lambda x: len(x.sold) == 1, total_timeout=seconds
    )
    verdict = {True: "holds", False: "failed", None: "inconclusive"}[found.property_holds]
    print(json.dumps([verdict, found.num_explored, _processor_seconds() - began]))


def theirs(name: str, is_right: bool, seconds: float) -> Measurement | None:
    """The search of frontrun, in a process of its own; None if it is not installed."""
    if (command := shutil.which("frontrun")) is None:
        return None
    code = f"import {__spec__.name} as cases; cases.under_frontrun{name, is_right, seconds}"
    words = [command, sys.executable, "-c", code]
    ran = subprocess.run(words, capture_output=True, text=True, timeout=20 * seconds, check=True)
    return Measurement(*json.loads(ran.stdout.splitlines()[-1]))


def main() -> None:
    """Print a table of verdicts, runs and times."""
    seconds = float(sys.argv[1]) if sys.argv[1:] else SECONDS
    print("| program | `quorate interleave` | with `--lines` | frontrun | ratio of runs |")
    print("| --- | --- | --- | --- | --- |")
    for name, workers in CASES.items():
        for is_right in (False, True) if name in RACES else (True,):
            title = f"{name}, repaired" if is_right and name in RACES else name
            usual = ours(workers, is_right, lines=False, seconds=seconds)
            by_lines = ours(workers, is_right, lines=True, seconds=seconds)
            peer = theirs(name, is_right, seconds)
            ratio = f"{max(usual.runs, by_lines.runs) / peer.runs:.1f}" if peer else ""
            print(f"| {title} | {usual} | {by_lines} | {peer or 'not installed'} | {ratio} |")


if __name__ == "__main__":
    main()
