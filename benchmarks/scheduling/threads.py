"""Races between threads and their repairs, under `quorate interleave` and under frontrun.

`python -m quorate.benchmarks.scheduling.threads`. frontrun takes part if it is installed. Both get
the same workers and their default settings, but for a limit on the time.
"""

from __future__ import annotations

import importlib
import importlib.util
import queue
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import Any

from ...checkers.code.interleaving import interleave
from ...checkers.code.interleaving.search import run_silenced
from ...support.processes import ProcessPool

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


def theirs(workers: Workers, is_right: bool) -> str:
    """The verdict of frontrun, in a process of its own."""

    def explore(_: None) -> str:
        frontrun, began = importlib.import_module("frontrun"), time.perf_counter()
        found = frontrun.explore(
            partial(Shop, is_right), workers, lambda x: len(x.sold) == 1, total_timeout=SECONDS
        )
        verdict = {True: "holds", False: "failed", None: "inconclusive"}[found.property_holds]
        return f"{verdict}, run {found.num_explored:,}, {time.perf_counter() - began:.2f} s"

    (finished,) = ProcessPool().run(partial(run_silenced, explore), [None])
    return f"raised {type(finished.error).__name__}" if finished.error else finished.result()


def main() -> None:
    """Print a table."""
    has_peer = importlib.util.find_spec("frontrun") is not None
    print("| program | `quorate interleave` | frontrun |\n| --- | --- | --- |")
    for name, workers in CASES.items():
        for is_right in (False, True):
            peer = theirs(workers, is_right) if has_peer else "not installed"
            print(f"| {name}{', repaired' * is_right} | {ours(workers, is_right)} | {peer} |")


if __name__ == "__main__":
    main()
