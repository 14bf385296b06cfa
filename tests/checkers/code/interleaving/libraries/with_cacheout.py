from cacheout import LFUCache

from .workload import in_threads


def within_its_size():
    cache = LFUCache(maxsize=2, enable_stats=True)

    def writer():
        cache.set("a", "A")
        cache.add("b", "B")
        assert cache.get("c") in (None, "C")

    def other():
        cache.set("c", "C")
        assert all(value == key.upper() for key, value in cache.items())
        assert cache.stats.info().entry_count <= 2
        cache.delete("a")

    in_threads(writer, other)
    assert len(cache) <= 2
