"""Makes the two services take the spec's steps."""

from service import Billing, Database, OrderService

from quorate.harness.system import IGNORE, Network, System, host


class Adapter(System):
    concurrent = True
    network = Network()

    def setup(self):
        self.orders_db = Database()
        self.billing_db = Database()

    @host(crash="crash_orders", restart="restart_orders")
    async def orders(self):
        orders = OrderService(self.orders_db, self.send)
        await orders.recover()
        return orders

    @host(crash="crash_billing", restart="restart_billing")
    def billing(self):
        billing = Billing(self.billing_db, self.send)
        billing.start()
        return billing

    def send(self, to, message):
        self.network.send(message)  # The spec's records have the same names, and fewer fields.

    async def place(self, order):
        return await self.orders.place(order, "ann", 1)

    async def cancel(self, order):
        return await self.orders.cancel(order)

    async def relay(self):
        await self.orders.relay()

    def consume(self, payload):
        self.billing.on_event(payload)

    async def acknowledge(self, payload):
        await self.orders.on_ack(payload)

    def project(self):
        rows = self.orders_db.rows
        books = self.billing_db.rows
        floor, ahead = books.get(("inbox", "orders"), (0, []))
        return {
            "status": {
                order: rows.get(("orders", order), {"status": "none"})["status"]
                for order in self.parameters["orders"]
            },
            "last_event": self.orders.last_event if self.orders else IGNORE,
            "outbox": [row for (table, _), row in rows.items() if table == "outbox"],
            "applied": {*range(1, floor + 1), *ahead},
            "balance": books.get(("ledger", "balances"), {}).get("ann", 0),
            "orders_up": bool(self.orders),
            "billing_up": bool(self.billing),
            "crashes": self.crashes,
        }
