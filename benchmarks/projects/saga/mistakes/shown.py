"""Usage: shown.py NAME. Exit status 1 if the scenario shows harm, 0 if not, 2 if it cannot run."""
import asyncio
import itertools
import sys
import traceback
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from service import Bookings, Disk, Hotel


def ignore(*message):
    pass


async def killed(disk, calls, work):
    """Run work, and stop it for good in the disk call after `calls` others. True if it came that far."""
    stuck, count, io = asyncio.Event(), itertools.count(), disk.io

    async def dying():
        if next(count) >= calls:
            stuck.set()
            await asyncio.Event().wait()
        await io()

    disk.io = dying
    tasks = [asyncio.ensure_future(work), asyncio.ensure_future(stuck.wait())]
    await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    if tasks[0].done():
        tasks[0].result()
    for task in tasks:
        task.cancel()
    del disk.io
    return stuck.is_set()


class World:
    def __init__(self, rooms=(1,)):
        self.rooms, self.mail = rooms, []
        self.hotel, self.desk = Hotel(rooms, Disk(), self.send), Bookings(Disk(), self.send)

    def send(self, *message):
        self.mail.append(message)

    async def deliver(self, count=100):
        while self.mail and count:
            kind, booking = self.mail.pop(0)
            await (self.hotel if kind in ("hold", "confirm", "release") else self.desk).handle(kind, booking)
            count -= 1

    async def book(self, *names):
        for name in names:
            await self.desk.book(name)
            await self.deliver()

    async def restart_hotel(self):
        self.hotel = Hotel(self.rooms, self.hotel.disk, self.send)
        await self.hotel.recover()

    async def restart_desk(self):
        self.desk = Bookings(self.desk.disk, self.send)
        await self.desk.recover()

    def overbooked(self):
        booked = [name for name in self.desk.records if self.desk.status(name) == "booked"]
        rooms = {self.hotel.entries.get(name, {}).get("room") for name in booked} - {None}
        return len(rooms) < len(booked) and f"{booked} have paid, and have the rooms {rooms}"


async def no_tombstone():
    w = World()
    await w.desk.book("a")
    await w.desk.cancel("a")
    w.mail.reverse()
    await w.deliver()
    await w.book("b")
    return w.desk.status("b") != "booked" and "a cancelled booking blocks the only room"


async def no_refund():
    w = World()
    await w.desk.book("a")
    await w.deliver(2)
    await w.hotel.expire("a")
    await w.deliver()
    return w.desk.records["a"]["paid"] and "the guest has paid for a failed booking"


async def expire_checks_before_lock():
    w = World()
    await w.desk.book("a")
    await w.deliver(2)
    await asyncio.gather(w.deliver(1), w.hotel.expire("a"))
    await w.deliver()
    await w.book("b")
    return w.overbooked()


async def status_read_before_lock():
    w = World()
    await w.desk.book("a")
    await w.deliver(3)
    await asyncio.gather(w.desk.cancel("a"), w.deliver(1))
    await w.deliver()
    await w.book("b")
    return w.overbooked()


async def save_in_place():
    for calls in range(3):
        w = World()
        await w.book("a")
        await w.desk.book("b")
        await killed(w.hotel.disk, calls, w.deliver(1))
        await w.restart_hotel()
        await w.book("c")
        if w.overbooked():
            return w.overbooked()


async def send_before_save():
    for calls in range(3):
        w = World()
        await w.book("a")
        await killed(w.desk.disk, calls, w.desk.cancel("a"))
        await w.restart_desk()
        await w.deliver()
        await w.book("b")
        if w.overbooked():
            return w.overbooked()


async def room_by_count():
    w = World((1, 2))
    await w.book("a", "b")
    await w.desk.cancel("a")
    await w.deliver()
    await w.book("c")
    return w.overbooked()


async def first_page_only():
    w = World(range(1, 22))
    names = [f"b{i:02}" for i in range(21)]
    await w.book(*names)
    await w.restart_desk()
    lost = [name for name in names if w.desk.status(name) != "booked"]
    return lost and f"paid bookings are forgotten: {lost}"


if __name__ == "__main__":
    try:
        harm = asyncio.run(globals()[sys.argv[1]]())
    except Exception:
        traceback.print_exc()
        sys.exit(2)
    print(harm or "no harm")
    sys.exit(1 if harm else 0)
