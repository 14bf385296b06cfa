"""Makes the warehouse take the spec's steps. While it is down, only that is shown."""

from warehouse import Journal, Warehouse

from quorate.harness import Control, StepRefused


class Session:
    def __init__(self, goods):
        self.goods, self.journal, self.nodes = goods, Journal(), {}
        self.warehouse = Warehouse(goods, self.journal)

    async def apply(self, label, before, after):
        if label.action == "fail":
            self.warehouse = None
        elif label.action == "recover":
            self.warehouse = self.warehouse or Warehouse(self.goods, self.journal)
            await self.warehouse.start()
        elif self.warehouse is None:
            raise StepRefused("it is down")
        else:
            customer = dict(label.parameters)["customer"]
            self.nodes[customer.name] = customer
            if amount := {"reserve_one": 1, "reserve_two": 2}.get(label.action):
                return await self.warehouse.reserve(customer.name, amount)
            await getattr(self.warehouse, label.action)(customer.name)

    def project(self):
        if (warehouse := self.warehouse) is None:
            return {"up": False}
        held = {self.nodes[name]: amount for name, amount in warehouse.held.items()}
        return {"up": True, "held": held, "sold": warehouse.sold}

    def close(self):
        pass


class Adapter:
    control = Control.SCHEDULED
    concurrent = True
    trusted = ("fail", "recover")

    def start(self, parameters, flaws):
        return Session(parameters["goods"])
