"""A broker for one topic and one consumer group, with at-least-once delivery.

One writer task appends what producers publish, in batches. A fetched record is leased to its
consumer until that acknowledges it or is evicted; then, or after a restart, it is delivered again.
"""

import asyncio
import json
from collections import namedtuple

SEGMENT_RECORDS = 4
MAX_BATCH = 8

Record = namedtuple("Record", "key body")


class Disk:
    """Text files. `append` and `rename` are atomic; `write` empties the file first."""

    def __init__(self):
        self.files = {}

    async def wait(self):
        await asyncio.sleep(0.001)

    async def names(self):
        await self.wait()
        return list(self.files)

    async def read(self, name):
        await self.wait()
        return self.files.get(name, "")

    async def append(self, name, text):
        await self.wait()
        self.files[name] = self.files.get(name, "") + text

    async def write(self, name, text):
        await self.wait()
        self.files[name] = ""
        await self.wait()
        self.files[name] = text

    async def rename(self, old, new):
        await self.wait()
        self.files[new] = self.files.pop(old)


class Broker:
    def __init__(self, disk, send):
        self.disk, self.send = disk, send
        self.records = []
        self.offset_of = {}  # by key: a producer's retry is stored once
        self.committed = 0  # every record below this offset is acknowledged
        self.acked = set()  # the acknowledged offsets above it
        self.leases = {}  # offset -> consumer
        self.inbox = asyncio.Queue()
        self.group_lock = asyncio.Lock()
        self.writer = None

    async def open(self):
        """Recover, before any request is served."""
        segments = [name for name in await self.disk.names() if name.startswith("segment-")]
        for name in sorted(segments, key=lambda name: int(name.split("-")[1])):
            for line in (await self.disk.read(name)).splitlines():
                self._index(Record(*json.loads(line)))
        if saved := await self.disk.read("offsets"):
            offsets = json.loads(saved)
            self.committed, self.acked = offsets["committed"], set(offsets["acked"])

    def close(self):
        if self.writer:
            self.writer.cancel()

    async def publish(self, key, body):
        """Return the record's offset once it is on disk."""
        if self.writer is None:
            self.writer = asyncio.create_task(self._write_batches())
        stored = asyncio.get_running_loop().create_future()
        self.inbox.put_nowait((Record(key, body), stored))
        return await stored

    async def _write_batches(self):
        while True:
            batch = [await self.inbox.get()]
            while len(batch) < MAX_BATCH and not self.inbox.empty():
                batch.append(self.inbox.get_nowait())
            fresh = {}
            for record, _ in batch:
                if record.key not in self.offset_of:
                    fresh.setdefault(record.key, record)
            await self._store(list(fresh.values()))
            for record, stored in batch:
                if not stored.done():
                    stored.set_result(self.offset_of[record.key])

    async def _store(self, records):
        while records:
            segment, used = divmod(len(self.records), SEGMENT_RECORDS)
            room = SEGMENT_RECORDS - used
            chunk, records = records[:room], records[room:]
            lines = "".join(json.dumps(record) + "\n" for record in chunk)
            await self.disk.append(f"segment-{segment}", lines)
            for record in chunk:
                self._index(record)

    def _index(self, record):
        self.offset_of[record.key] = len(self.records)
        self.records.append(record)

    async def fetch(self, consumer):
        """Send the oldest record that is neither acknowledged nor leased, if there is one."""
        async with self.group_lock:
            for offset in range(self.committed, len(self.records)):
                if offset not in self.acked and offset not in self.leases:
                    self.leases[offset] = consumer
                    record = self.records[offset]
                    self.send(consumer, {"offset": offset, "key": record.key, "body": record.body})
                    return

    async def ack(self, consumer, offset):
        """Never deliver this record again. A late or repeated acknowledgement is fine."""
        async with self.group_lock:
            await self._acknowledge(offset)

    async def _acknowledge(self, offset):
        if not self.committed <= offset < len(self.records):
            return
        committed, acked = self.committed, self.acked | {offset}
        while committed in acked:
            acked.remove(committed)
            committed += 1
        await self._save_offsets(committed, acked)
        self.committed, self.acked = committed, acked
        self.leases.pop(offset, None)

    async def evict(self, consumer):
        """The consumer's session has timed out: others may have its records."""
        async with self.group_lock:
            self.leases = {at: holder for at, holder in self.leases.items() if holder != consumer}

    async def _save_offsets(self, committed, acked):
        text = json.dumps({"committed": committed, "acked": sorted(acked)})
        await self.disk.write("offsets.new", text)
        await self.disk.rename("offsets.new", "offsets")
