from shop import Bank, Shop

from quorate.harness.system import System, host


class Adapter(System):
    concurrent = True
    trusted = {"answer": "the bank answers only after it has charged"}

    @host(crash="reboot")
    def shop(self, folder):
        return Shop(folder, self.calls.stub(self.bank))

    @host
    def bank(self):
        return Bank()

    async def place(self):
        await self.shop.place("order")

    def collect(self):
        self.fire(self.shop.collect)

    async def charge(self):
        await self.calls.first(self.bank, "charge").run()

    async def answer(self):
        await self.calls.first(self.bank, "charge").answer()

    def give_up(self):
        self.calls.first(self.bank, "charge").time_out()

    def project(self):
        calls = ["served" if x.has_run else "sent" for x in self.calls.open(self.bank, "charge")]
        return {
            "status": self.shop.orders().get("order", "new"),
            "call": calls[0] if calls else "none",
            "charged": "order" in self.bank.charged,
        }
