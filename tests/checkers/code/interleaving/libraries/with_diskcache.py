import tempfile

from diskcache import Cache

from .workload import in_threads


def counted_exactly():
    with tempfile.TemporaryDirectory() as folder, Cache(folder) as cache:

        def client():
            with cache, cache.transact():
                cache["count"] = cache.get("count", 0) + 1

        in_threads(client, client)
        assert cache["count"] == 2


def never_missing():
    with tempfile.TemporaryDirectory() as folder, Cache(folder, disk_min_file_size=1) as cache:
        cache["key"] = "old"

        def reader():
            assert cache.get("key") in ("old", "new")

        in_threads(lambda: cache.set("key", "new"), reader)
