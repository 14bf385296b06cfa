import threading
from contextlib import suppress

from cachetools import LRUCache, TTLCache, cached

from .workload import in_threads


def computed_once():
    calls = []

    @cached(LRUCache(2), condition=threading.Condition(), info=True)
    def load(key):
        calls.append(key)
        return key.upper()

    def client():
        assert load("a") + load("b") == "AB"

    in_threads(client, client)
    assert sorted(calls) == ["a", "b"]
    assert load.cache_info()[:2] == (2, 2)


def expiring(lock=None):
    now = 0

    @cached(TTLCache(1, ttl=10, timer=lambda: now), lock=lock)
    def settings():
        return "loaded"

    def client():
        # Without a lock, a half-made entry also causes these. The report is about KeyError.
        with suppress(*(() if lock else (TypeError, AttributeError))):
            settings()

    settings()
    now = 20
    in_threads(client, client)
    now = 40
    client()


def expiring_with_a_lock():
    expiring(threading.Lock())
