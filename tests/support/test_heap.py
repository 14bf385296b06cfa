"""A frozen heap is read once, and still nothing in it is missed."""

import subprocess
import sys
import textwrap

import pytest

IMPORTS = """
import gc, time
from quorate.support.heap import freezing, referrers, searching, set_aside
"""


def in_a_new_process(script):
    """Freezing is for the whole process, and this one has a large heap that is frozen already."""
    done = subprocess.run(
        [sys.executable, "-c", IMPORTS + textwrap.dedent(script)], capture_output=True, text=True
    )
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize("few", [0, 10**6], ids=["in batches", "by the collector"])
def test_referrers_are_those_of_a_plain_search(few):
    in_a_new_process(f"""
        import random
        searching._FEW = {few}
        chance = random.Random(1)
        tokens = [[] for _ in range(5)]
        boxes = [[] for _ in range(20)]
        for _ in range(60):
            change = chance.randrange(6)
            if change == 0:
                with set_aside(kept=()):
                    pass
            elif change == 1:
                gc.freeze()
            elif change == 2:
                chance.choice(boxes).clear()
            elif change == 3:
                boxes.append([chance.choice(tokens)])
            else:
                chance.choice(boxes).append(chance.choice(tokens))
            if freezing.is_set_aside():
                wanted = chance.sample(tokens, 2)
                plain = [b for b in boxes if any(x is y for x in b for y in wanted)]
                found = {{id(one) for one in referrers(wanted) if type(one) is list}}
                assert found == set(map(id, [*plain, tokens, wanted]))
        """)


def test_a_function_that_moves_from_a_local_variable_to_a_frozen_object_is_found():
    in_a_new_process("""
        box = []
        with set_aside(kept=()):
            pass

        def search_beside_a_local():
            opener = open
            referrers([opener])

        search_beside_a_local()
        box.append(open)
        assert any(holder is box for holder in referrers([open]))
        """)


def test_a_function_that_moves_from_a_call_under_way_to_a_frozen_object_is_found():
    in_a_new_process("""
        box = {"list": []}
        with set_aside(kept=()):
            pass
        box.update(clock=time.process_time, count=len(referrers([time.process_time])))
        assert any(holder is box for holder in referrers([time.process_time]))
        """)


def test_open_is_found_after_a_search_beside_a_call_of_it():
    in_a_new_process("""
        box = {"list": []}
        with set_aside(kept=()):
            pass

        def store():
            box.update(opener=open, count=len(referrers([open])))

        store()
        assert any(holder is box for holder in referrers([open]))
        """)


def test_what_another_thread_makes_during_a_search_is_not_frozen_unseen():
    in_a_new_process("""
        def is_unfrozen(one):
            return any(one is other for other in gc.get_objects())

        with set_aside(kept=()):
            first = []
        with freezing.thawed():
            second = []
        assert is_unfrozen(first) and is_unfrozen(second) and not is_unfrozen(vars(gc))
        with set_aside(kept=()) as frozen:
            assert {id(first), id(second)} <= set(map(id, frozen))
        assert not is_unfrozen(first)
        """)


def test_a_second_interception_reads_no_large_heap_and_misses_nothing():
    in_a_new_process("""
        import threading, types
        from datetime import datetime
        from quorate.harness.event_loop.intercepting import intercepting, wrap_all_locks

        gc.disable()  # A full collection would end the freeze.

        class Peer:
            pass

        Peer.__module__ = "asyncio.locks"
        peers = {Peer() for _ in range(20)}
        data = [[] for _ in range(2 * freezing._LARGE)]
        old = [time.time, datetime.now, threading.Lock()]

        def is_replaced(*holders):
            before = [id(value) for holder in holders for value in holder]
            with intercepting():
                wrap_all_locks()
                assert all(peer in peers for peer in [*peers])
                return not {id(value) for holder in holders for value in holder} & {*before}

        assert is_replaced(old)
        assert len(gc.get_objects()) < freezing._LARGE
        unfreeze = gc.unfreeze
        gc.unfreeze = None
        assert is_replaced(old)
        newer = [[threading.Lock()], *([] for _ in range(2 * freezing._LARGE))]
        assert is_replaced(old, newer[0])
        assert len(gc.get_objects()) < freezing._LARGE
        gc.unfreeze = unfreeze
        data[0] += [time.monotonic, datetime.utcnow, threading.Lock()]
        assert is_replaced(old, data[0])
        data[1] += [time.sleep, datetime.now, threading.Lock()]
        peers |= {Peer() for _ in range(20)}
        gc.freeze()
        assert is_replaced(old, data[0], data[1])
        """)


@pytest.mark.parametrize("program", ["never froze", "froze", "unfroze"])
def test_a_full_collection_frees_what_only_we_have_frozen(program):
    in_a_new_process(f"""
        import weakref
        from quorate.harness.event_loop.intercepting import intercepting

        class Cycle:
            pass

        cycle = Cycle()
        cycle.data = [cycle, *([] for _ in range(2 * freezing._LARGE))]
        reference = weakref.ref(cycle)
        if {program != "never froze"}:
            gc.freeze()
        if {program == "unfroze"}:
            with intercepting():
                pass
            gc.unfreeze()
        with intercepting():
            pass
        del cycle
        gc.collect()
        assert (reference() is not None) == {program == "froze"}
        """)
