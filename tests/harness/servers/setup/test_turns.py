"""Two processes never use a database at once that the adapter keeps."""

import multiprocessing
import os
import time
from contextlib import ExitStack

import pytest

from quorate.harness.servers.contract import Unschedulable
from quorate.harness.servers.leases import Database, leased
from quorate.harness.servers.turns import turn
from quorate.support import lifeline, stalls
from quorate.support.processes import ProcessPool

NAME = f"test{os.getpid()}"


@pytest.mark.slow
@pytest.mark.parametrize("parent_holds", [False, True])
def test_workers_take_turns_whatever_the_names_and_their_order(parent_holds):
    """Nothing is dialled."""
    count = multiprocessing.RawValue("i")
    first = Database(("localhost", 1), NAME), Database(("localhost", 2), NAME)
    second = Database("/redis.sock", NAME), Database("/.s.PGSQL.1", NAME)

    def work(databases):
        for _ in range(10):
            with leased(databases[0]):
                seen = count.value
                time.sleep(0.001)
                with leased(databases[1]):
                    count.value = seen + 1

    with leased(first[0]) if parent_holds else ExitStack():
        for done in ProcessPool(3).run(work, [first, first[::-1], second]):
            done.result()
    assert count.value == 30


def test_a_wait_is_bounded_and_not_charged_and_death_frees_the_lock():
    taken = multiprocessing.Event()

    def hold():
        with turn(NAME):
            taken.set()
            time.sleep(600)

    holder = lifeline.start(hold)
    assert taken.wait(60)
    excused = stalls._excused_seconds
    with pytest.raises(Unschedulable, match="has waited"), turn(NAME, patience=0.1):
        pass
    assert stalls._excused_seconds > excused
    holder.kill()
    holder.join()
    with turn(NAME, patience=0):
        pass
