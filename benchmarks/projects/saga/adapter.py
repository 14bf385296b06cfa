import json

from quorate.harness import Control
from service import Bookings, Disk, Hotel
from spec import Message


class Session:
    def __init__(self, parameters):
        self.rooms = range(1, parameters.get("rooms", 1) + 1)
        self.duplicating = parameters.get("duplicating", False)
        self.network = set()
        self.hotel_disk, self.desk_disk = Disk(), Disk()
        self.hotel = Hotel(self.rooms, self.hotel_disk, self.send)
        self.desk = Bookings(self.desk_disk, self.send)

    def begin(self, initial):
        self.nodes = {node.name: node for node in initial["status"]}

    def send(self, kind, booking):
        self.network.add(Message(kind, self.nodes[booking]))

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        match label.action:
            case "book":
                await self.desk.book(given["booking"].name)
            case "cancel":
                await self.desk.cancel(given["booking"].name)
            case "expire":
                await self.hotel.expire(given["booking"].name)
            case "at_desk" | "at_hotel":
                message = given["message"]
                if not self.duplicating:
                    self.network.discard(Message(message.kind, message.booking))
                receiver = self.desk if label.action == "at_desk" else self.hotel
                await receiver.handle(message.kind, message.booking.name)
            case "crash_hotel":
                self.hotel = None
            case "crash_desk":
                self.desk = None
            case "restart_hotel":
                self.hotel = Hotel(self.rooms, self.hotel_disk, self.send)
                await self.hotel.recover()
            case "restart_desk":
                self.desk = Bookings(self.desk_disk, self.send)
                await self.desk.recover()

    def project(self):
        entries = self.hotel.entries if self.hotel else json.loads(self.hotel_disk.files.get("rooms.json") or "{}")
        records = self.desk.records if self.desk else {
            name: json.loads(self.desk_disk.files.get(name + ".json") or "{}") for name in self.nodes}

        def column(table, field, default):
            return {node: table.get(name, {}).get(field) or default for name, node in self.nodes.items()}

        return {"status": column(records, "status", "none"), "paid": column(records, "paid", 0),
                "entry": column(entries, "status", "none"), "room": column(entries, "room", 0),
                "network": set(self.network), "hotel_up": self.hotel is not None, "desk_up": self.desk is not None}

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session(parameters)
