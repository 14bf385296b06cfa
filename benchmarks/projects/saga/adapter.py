from quorate.harness.system import IGNORE, Network, System, host
from service import Bookings, Disk, Hotel
from spec import Message


class Adapter(System):
    concurrent = True
    network = Network()

    def setup(self):
        self.hotel_disk, self.desk_disk = Disk(), Disk()

    @host(crash="crash_hotel", restart="restart_hotel")
    async def hotel(self):
        hotel = Hotel(range(1, self.parameters["rooms"] + 1), self.hotel_disk, self.send)
        await hotel.recover()
        return hotel

    @host(crash="crash_desk", restart="restart_desk")
    async def desk(self):
        desk = Bookings(self.desk_disk, self.send)
        await desk.recover()
        return desk

    def send(self, kind, booking):
        self.network.send(Message(kind, booking))

    async def book(self, booking):
        await self.desk.book(booking)

    async def cancel(self, booking):
        await self.desk.cancel(booking)

    async def expire(self, booking):
        await self.hotel.expire(booking)

    async def at_desk(self, message):
        await self.desk.handle(message.kind, message.booking)

    async def at_hotel(self, message):
        await self.hotel.handle(message.kind, message.booking)

    def column(self, table, field, default):
        return {name: table.get(name, {}).get(field) or default for name in self.parameters["bookings"]}

    def project(self):
        desk, hotel = self.desk, self.hotel
        return {
            "status": self.column(desk.records, "status", "none") if desk else IGNORE,
            "paid": self.column(desk.records, "paid", 0) if desk else IGNORE,
            "entry": self.column(hotel.entries, "status", "none") if hotel else IGNORE,
            "room": self.column(hotel.entries, "room", 0) if hotel else IGNORE,
            "hotel_up": bool(hotel),
            "desk_up": bool(desk),
            "crashes": self.crashes,
        }
