"""Adapters that declare their hosts or do not, and restart a service in several ways."""

import asyncio
import tempfile
from contextlib import closing, nullcontext

import drawers

from quorate import harness
from quorate.harness import Control, StepRefused


class Session:
    def __init__(self, kind, hosts, restart, forgets):
        self.kind, self.hosts, self.restart, self.forgets = kind, hosts, restart, forgets
        self.store, self.folder = drawers.Store(), tempfile.TemporaryDirectory()
        self.asked, self.receipts, self.another = 0, set(), drawers.Cache()

    def host(self, name="till"):
        return harness.Host(name) if self.hosts else nullcontext()

    async def begin(self, initial):
        with self.host():
            self.service = self.kind(self.store, self.folder.name, self)
            await self.service.start()

    def receipt(self, number):
        self.receipts.add(number)

    async def transfer(self, *names):
        """A service that never crashes need not write atomically."""
        with self.host("store"):
            for name in names:
                await self.store.add(**{name: 1 if name == "right" else -1})

    def submit(self, **amounts):
        """Return the future of a write that the store makes in a task of its own."""
        done = asyncio.get_running_loop().create_future()

        async def work():
            await self.store.add(**amounts)
            done.set_result(None)

        with self.host("store"):
            self.job = asyncio.create_task(work())
        return done

    async def audit(self):
        with self.host("audit"):
            await asyncio.sleep(0.05)

    async def ask(self, port):
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        with closing(writer):
            writer.write(b"move\n")
            if not await reader.readline():
                raise ConnectionError

    async def apply(self, label, before, after):
        if label.action == "reboot":
            return await self.reboot()
        self.asked += 1
        try:
            caller = "client" if isinstance(self.service, drawers.CommitsThenReplies) else "till"
            with nullcontext() if self.forgets == "with" else self.host(caller):
                return await self.service.move()
        except LookupError:
            self.asked -= 1
            raise StepRefused("no coin is left") from None

    async def reboot(self):
        if not self.hosts:
            self.service.close()
        elif self.forgets != "crash":
            self.host().crash()
        with self.host():
            match self.restart:
                case "replace":
                    await self.begin({})
                case "reset":
                    await self.service.reset()
                case "renew_part":
                    await self.service.reset(drawers.Cache)
                case "renew_plain_part":
                    await self.service.reset(drawers.PlainCache)
                case "replace_another":
                    self.another = drawers.Cache()

    def project(self):
        return {**self.service.totals(), "asked": self.asked, "receipts": self.receipts}

    def close(self):
        self.service.close()
        self.folder.cleanup()


class ThreadedSession(Session):
    async def apply(self, label, before, after):
        if label.action == "reboot":
            return await self.reboot()
        self.asked += 1
        with self.host():
            return await asyncio.to_thread(self.service.move)


def adapter(service, *, hosts=True, restart="replace", forgets="", control="SCHEDULED", **options):
    session = ThreadedSession if options.get("threaded") else Session

    def start(self, parameters, flaws):
        return session(getattr(drawers, service), hosts, restart, forgets)

    return type("Adapter", (), {"control": Control[control], "start": start, **options})()
