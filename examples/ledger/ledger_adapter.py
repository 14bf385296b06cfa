"""Makes the server take the steps of Ledger.tla."""

from ledger_server import Books, Declined, Server, Storage

from quorate.harness.system import IGNORE, System, host


class Adapter(System):
    concurrent = True
    refusals = (Declined,)

    def setup(self):
        self.confirmed = dict(self.initial["confirmed"])

    @host
    def server(self, folder):
        self.storage = Storage(folder)
        if not self.crashes:
            self.storage.create(Books(0, dict(self.confirmed)))
        return Server(self.storage)

    async def transfer(self, payer, payee):
        await self.server.transfer(payer, payee)
        self.confirmed[payer] -= 1
        self.confirmed[payee] += 1

    async def save(self):
        await self.server.save()

    async def trim(self):
        await self.server.trim()

    def project(self):
        return {
            "up": bool(self.server),
            "memory": self.server.books if self.server else IGNORE,
            "snapshot": self.storage.snapshot(),
            "journal": self.storage.journal(),
            "confirmed": self.confirmed,
        }
