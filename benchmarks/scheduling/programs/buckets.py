"""A key-value store with a folder for each bucket. The racy one never syncs the parent of a new folder.

After a crash, every acknowledged key has its value.
"""

import os
import tempfile
from pathlib import Path

ITEMS = {"users/ada": b"admin", "users/bob": b"guest", "orders/17": b"paid"}


def sync_folder(folder):
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


class Store:
    def __init__(self, folder):
        self.root = Path(folder)

    def create_bucket(self, bucket):
        bucket.mkdir(exist_ok=True)

    def put(self, key, value):
        path = self.root / key
        self.create_bucket(path.parent)
        descriptor, temporary = tempfile.mkstemp(dir=path.parent, prefix=".")
        with os.fdopen(descriptor, "wb") as file:
            file.write(value)
            file.flush()
            os.fsync(descriptor)
        Path(temporary).rename(path)
        sync_folder(path.parent)

    def work(self, acknowledged):
        for key, value in ITEMS.items():
            self.put(key, value)
            acknowledged.append(key)

    def recover(self):
        return {
            f"{bucket.name}/{path.name}": path.read_bytes()
            for bucket in self.root.iterdir()
            for path in bucket.iterdir()
            if not path.name.startswith(".")
        }


class RepairedStore(Store):
    def create_bucket(self, bucket):
        bucket.mkdir(exist_ok=True)
        sync_folder(self.root)


def check(recovered, acknowledged):
    assert recovered.items() <= ITEMS.items(), recovered
    assert set(acknowledged) <= set(recovered), recovered


RACY, REPAIRED = Store, RepairedStore


def boot(store, acknowledged, boots):
    boots.append(None)
    check(store.recover(), acknowledged)
    if len(boots) == 1:
        store.work(acknowledged)


def racy():
    with tempfile.TemporaryDirectory() as folder:
        boot(RACY(folder), [], [])


def repaired():
    with tempfile.TemporaryDirectory() as folder:
        boot(REPAIRED(folder), [], [])
