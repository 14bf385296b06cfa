"""Room reservations: Bookings runs a saga (hold, charge, confirm, compensate) against the Hotel."""
import asyncio
import json
from collections import defaultdict

PRICE = 100
PAGE = 20


class Disk:
    """A folder. A write truncates the file first; a rename is atomic."""

    def __init__(self):
        self.files = {}

    async def io(self):
        await asyncio.sleep(0.001)

    async def read(self, name):
        await self.io()
        return self.files.get(name)

    async def write(self, name, text):
        self.files[name] = ""
        await self.io()
        self.files[name] = text

    async def rename(self, old, new):
        await self.io()
        self.files[new] = self.files.pop(old)

    async def listdir(self, after=""):
        """At most PAGE names that sort after the given one."""
        await self.io()
        return sorted(name for name in self.files if name > after)[:PAGE]


async def save(disk, name, value):
    await disk.write(name + ".tmp", json.dumps(value))
    await disk.rename(name + ".tmp", name)


async def load(disk, name):
    text = await disk.read(name)
    return json.loads(text) if text else {}


class Hotel:
    """Owns the rooms. A released booking stays as a tombstone, so a late hold takes nothing."""

    ANSWERS = {"held": "held", "confirmed": "confirmed", "released": "refused"}

    def __init__(self, rooms, disk, send):
        self.rooms, self.disk, self.send = list(rooms), disk, send
        self.entries = {}
        self.lock = asyncio.Lock()

    async def recover(self):
        self.entries = await load(self.disk, "rooms.json")

    def status(self, booking):
        return self.entries.get(booking, {}).get("status")

    def free_room(self):
        taken = {entry["room"] for entry in self.entries.values() if entry["room"]}
        return next((room for room in self.rooms if room not in taken), None)

    async def store(self, booking, status, room=None):
        entries = {**self.entries, booking: {"status": status, "room": room}}
        await save(self.disk, "rooms.json", entries)
        self.entries = entries

    async def handle(self, kind, booking):
        async with self.lock:
            if kind == "hold" and self.status(booking) is None:
                room = self.free_room()
                await self.store(booking, "held" if room else "released", room)
            elif kind == "confirm" and self.status(booking) == "held":
                await self.store(booking, "confirmed", self.entries[booking]["room"])
            elif kind == "release" and self.status(booking) != "released":
                await self.store(booking, "released")
            if kind != "release":
                self.send(self.ANSWERS[self.status(booking)], booking)

    async def expire(self, booking):
        """The hold's timer has run out."""
        async with self.lock:
            if self.status(booking) == "held":
                await self.store(booking, "released")


class Bookings:
    """The coordinator: one file for each booking, with its status and what the guest has paid."""

    OUTSTANDING = {"holding": "hold", "confirming": "confirm", "cancelled": "release"}

    def __init__(self, disk, send):
        self.disk, self.send = disk, send
        self.records = {}
        self.locks = defaultdict(asyncio.Lock)

    async def recover(self):
        names = []
        while page := await self.disk.listdir(names[-1] if names else ""):
            names += page
        for name in names:
            if name.endswith(".json"):
                self.records[name[:-5]] = await load(self.disk, name)
        for booking in self.records:
            self.drive(booking)

    def status(self, booking):
        return self.records.get(booking, {}).get("status")

    def drive(self, booking):
        if kind := self.OUTSTANDING.get(self.status(booking)):
            self.send(kind, booking)

    async def advance(self, booking, status, paid):
        record = {"status": status, "paid": paid}
        await save(self.disk, booking + ".json", record)
        self.records[booking] = record
        self.drive(booking)

    async def book(self, booking):
        async with self.locks[booking]:
            if self.status(booking) is None:
                await self.advance(booking, "holding", 0)

    async def cancel(self, booking):
        async with self.locks[booking]:
            if self.status(booking) in ("holding", "confirming", "booked"):
                await self.advance(booking, "cancelled", 0)

    async def handle(self, kind, booking):
        async with self.locks[booking]:
            status = self.status(booking)
            if kind == "held" and status == "holding":
                await self.advance(booking, "confirming", PRICE)
            elif kind == "confirmed" and status == "confirming":
                await self.advance(booking, "booked", PRICE)
            elif kind == "refused" and status in ("holding", "confirming"):
                await self.advance(booking, "failed", 0)
