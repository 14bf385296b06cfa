"""Races between threads and their repairs, under `quorate interleave` and under frontrun.

`python -m quorate.benchmarks.scheduling.threads`. frontrun takes part if it is installed. Both get
the same workers and their default settings, but for a limit on the time.
"""

from __future__ import annotations

import importlib
import queue
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import Any

from ...checkers.code.interleaving import interleave

SECONDS = 5.0


class Shop:
    """One copy, and the locks around it. Only if it `is_right` is there one around a whole sale."""

    def __init__(self, is_right: bool) -> None:
        self.left, self.sold, self.is_right = 1, list[int](), is_right
        self.lock, self.other = threading.Lock(), threading.Lock()
        self.sale: AbstractContextManager[Any] = threading.Lock() if is_right else nullcontext()
        self.copies = queue.Queue[int]()
        self.copies.put(1)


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


Workers = list[Callable[[Shop], None]]
CASES: dict[str, Workers] = {
    "bare check-then-act": [bare, bare],
    "split lock": [split_lock, split_lock],
    "split lock in a pool": [in_a_pool],
    "emptied queue": [from_a_queue, from_a_queue],
    "opposite order": [in_order, in_other_order],
}


def ours(workers: Workers, is_right: bool) -> str:
    """The verdict of Quorate."""

    def program() -> None:
        shop = Shop(is_right)
        threads = [threading.Thread(target=one, args=(shop,)) for one in workers]
        for one in threads:
            one.start()
        for one in threads:
            one.join()
        assert len(shop.sold) == 1

    found = interleave(program, workers=1, time_limit=SECONDS)
    if found.coverage is None:
        return f"{found.verdict}, run {found.schedules:,}, {found.seconds:.2f} s"
    return f"{found.verdict}, preemptions: {found.coverage.preemptions}, {found.schedules:,} runs"


def under_frontrun(name: str, is_right: bool) -> str:
    """The verdict of frontrun. The process must have been started by its command."""
    frontrun, began = importlib.import_module("frontrun"), time.perf_counter()
    found = frontrun.explore(
        partial(Shop, is_right), CASES[name], lambda x: len(x.sold) == 1, total_timeout=SECONDS
    )
    verdict = {True: "holds", False: "failed", None: "inconclusive"}[found.property_holds]
    return f"{verdict}, run {found.num_explored:,}, {time.perf_counter() - began:.2f} s"


def theirs(name: str, is_right: bool) -> str:
    """The verdict of frontrun, from a process of its own."""
    if (command := shutil.which("frontrun")) is None:
        return "not installed"
    code = f"import {__spec__.name} as cases; print(cases.under_frontrun({name!r}, {is_right}))"
    words = [command, sys.executable, "-c", code]
    ran = subprocess.run(words, capture_output=True, text=True, timeout=20 * SECONDS, check=False)
    return (ran.stderr if ran.returncode else ran.stdout).strip().rpartition("\n")[2]


def main() -> None:
    """Print a table."""
    print("| program | `quorate interleave` | frontrun |\n| --- | --- | --- |")
    for name, workers in CASES.items():
        for is_right in (False, True):
            peer = theirs(name, is_right)
            print(f"| {name}{', repaired' * is_right} | {ours(workers, is_right)} | {peer} |")


if __name__ == "__main__":
    main()
