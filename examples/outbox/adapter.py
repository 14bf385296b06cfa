"""Makes the two services take the spec's steps."""

import spec
from service import Ack, Billing, Database, OrderService

from quorate.harness import Control, Host, StepRefused


class Session:
    def __init__(self):
        self.wire = {}  # by the spec's message; delivered messages stay, as with duplicating=true
        self.orders_db = Database()
        self.billing_db = Database()
        self.orders = OrderService(self.orders_db, self.send)
        self.billing = Billing(self.billing_db, self.send)

    async def begin(self, initial):
        self.nodes = {node.name: node for node in dict(initial)["status"]}
        with Host("billing"):
            self.billing.start()

    def shown(self, message):
        if isinstance(message, Ack):
            return spec.Ack(message.id)
        return spec.Event(message.id, self.nodes[message.order], message.amount)

    def send(self, to, message):
        self.wire[self.shown(message)] = message

    def sent(self, message):
        if message not in self.wire:
            raise StepRefused("the message was never sent")
        return self.wire[message]

    def running(self, service):
        if service is None:
            raise StepRefused("the service is down")
        return service

    async def apply(self, label, before, after):
        is_billing = label.action in ("consume", "crash_billing", "restart_billing")
        with Host("billing" if is_billing else "orders"):
            return await self.take(label)

    async def take(self, label):
        given = dict(label.parameters)
        match label.action:
            case "place":
                return await self.running(self.orders).place(given["order"].name, "ann", 1)
            case "cancel":
                return await self.running(self.orders).cancel(given["order"].name)
            case "relay":
                await self.running(self.orders).relay()
            case "consume":
                billing = self.running(self.billing)
                billing.on_event(self.sent(given["message"]))
                await billing.queue.join()
            case "acknowledge":
                await self.running(self.orders).on_ack(self.sent(given["message"]))
            case "crash_orders":
                Host("orders").crash()
                self.orders = None
            case "crash_billing":
                Host("billing").crash()
                self.billing = None
            case "restart_orders":
                orders = OrderService(self.orders_db, self.send)
                await orders.recover()
                self.orders = orders
            case "restart_billing":
                self.billing = Billing(self.billing_db, self.send)
                self.billing.start()

    def project(self):
        rows = self.orders_db.rows
        books = self.billing_db.rows
        floor, ahead = books.get(("inbox", "orders"), (0, []))
        return {
            "status": {
                node: rows.get(("orders", name), {"status": "none"})["status"]
                for name, node in self.nodes.items()
            },
            "last_event": self.orders.last_event
            if self.orders
            else rows.get(("counters", "event"), 0),
            "outbox": {self.shown(row) for (table, _), row in rows.items() if table == "outbox"},
            "applied": {*range(1, floor + 1), *ahead},
            "balance": books.get(("ledger", "balances"), {}).get("ann", 0),
            "orders_up": self.orders is not None,
            "billing_up": self.billing is not None,
            "network": set(self.wire),
        }

    def close(self):
        if self.billing:
            self.billing.stop()


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session()
