import threading

from cachetools import LRUCache, cached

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
