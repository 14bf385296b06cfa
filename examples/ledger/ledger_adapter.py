"""Makes the server take the steps of Ledger.tla."""

import tempfile

from ledger_server import Books, Declined, Server, Storage

from quorate.harness import IGNORE, Control, Host, StepRefused, plain


class Session:
    def begin(self, initial):
        self.folder = tempfile.TemporaryDirectory()
        self.storage = Storage(self.folder.name)
        self.confirmed = plain(initial["confirmed"])
        with Host("server"):
            self.storage.create(Books(0, dict(self.confirmed)))
            self.server = Server(self.storage)

    async def apply(self, label, before, after):
        if self.server is None and label.action not in ("Crash", "Recover"):
            raise StepRefused("the server is down")
        match label.action, plain(dict(label.parameters)):
            case "Transfer", {"payer": payer, "payee": payee}:
                await self.transfer(payer, payee)
            case "Save", _:
                with Host("server"):
                    await self.server.save()
            case "Trim", _:
                with Host("server"):
                    await self.server.trim()
            case "Crash", _:
                Host("server").crash()
                self.server = None
            case "Recover", _:
                with Host("server"):
                    self.server = Server(self.storage)

    async def transfer(self, payer, payee):
        try:
            with Host("server"):
                await self.server.transfer(payer, payee)
        except Declined as error:
            raise StepRefused(str(error)) from error
        self.confirmed[payer] -= 1
        self.confirmed[payee] += 1

    def project(self):
        return {
            "up": self.server is not None,
            "memory": self.server.books if self.server else IGNORE,
            "snapshot": self.storage.snapshot(),
            "journal": self.storage.journal(),
            "confirmed": self.confirmed,
        }

    def close(self):
        self.folder.cleanup()


class Adapter:
    control = Control.SCHEDULED
    concurrent = True
    trusted = ("Transfer: up", "Save: up")  # A server that is down can refuse nothing.

    def start(self, parameters, flaws):
        return Session()
