from collections import defaultdict

import service
import spec
from quorate.harness.system import IGNORE, Network, System, host


class Adapter(System):
    concurrent = True
    network = Network()

    def setup(self):
        self.disks = defaultdict(service.Disk)

    @host(crash="crash_central", restart="restart_central")
    async def central(self):
        central = service.Central(self.parameters["total"], self.disks["central"], self.send)
        await central.start()
        return central

    @host(each="regions")
    async def limiters(self, name):
        limiter = service.Limiter(name, self.disks[name], self.send)
        await limiter.start()
        return limiter

    def send(self, to, message):
        match message["type"]:
            case "borrow":
                self.network.send(spec.Borrow(message["region"], message["upto"]), message)
            case "return":
                self.network.send(spec.Return(message["region"], message["total"]), message)
            case "grant":
                self.network.send(spec.Grant(to, message["total"]), message)

    def borrow(self, region, amount):
        self.limiters[region].borrow(amount)

    async def admit(self, region):
        return await self.limiters[region].admit()

    async def give_back(self, region):
        return await self.limiters[region].give_back()

    async def accept(self, message, payload):
        await self.limiters[message.to].receive(payload)

    async def deliver(self, payload):
        await self.central.receive(payload)

    def accounts(self, field):
        return {name: self.central.account(name)[field] for name in self.limiters} if self.central else IGNORE

    def project(self):
        return {
            "central_up": bool(self.central),
            "granted": self.accounts("granted"),
            "credited": self.accounts("returned"),
            "received": self.limiters.each(lambda limiter: limiter.books["received"]),
            "used": self.limiters.each(lambda limiter: limiter.books["used"]),
            "returned": self.limiters.each(lambda limiter: limiter.books["returned"]),
        }
