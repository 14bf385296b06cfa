"""An adapter for each store."""

import service

from quorate.harness import Control, Host, StepRefused

AMOUNTS = {"increment": 1, "decrement": -1}


class Session:
    """A service on a store, which outlasts its crashes."""

    def __init__(self, store):
        self.store = store

    async def begin(self, initial):
        self.keys = list(initial["count"])
        await self.store.open()
        self.service = service.Service(self.store)

    async def apply(self, label, before, after):
        if label.action == "restart":
            Host("service").crash()
            self.service = service.Service(self.store)
            return
        key = dict(label.parameters)["key"]
        with Host("service"):
            if not await self.service.add(key.name, AMOUNTS[label.action]):
                raise StepRefused("the count is 0")

    def project(self):
        return {"count": {key: self.store.read(key.name) for key in self.keys}}

    def close(self):
        self.store.close()


class Memory:
    """The adapter for the store with the name of its class."""

    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session(getattr(service, type(self).__name__)())


class Threads(Memory):
    """The adapter for `service.Threads`."""


class Files(Memory):
    """The adapter for `service.Files`."""


class Sqlite(Memory):
    """The adapter for `service.Sqlite`."""


class Sockets(Memory):
    """The adapter for `service.Sockets`."""
