"""Each step awaits one method of the worker."""

from jobsvc.store import Store
from jobsvc.worker import Worker

from quorate.harness.system import System


class Adapter(System):
    plays = ("expire",)  # Time passes without any code.
    trusted = {"claim: worker not in self.held": "`Worker.run` claims one job at a time"}

    async def setup(self):
        self.store = Store(":memory:")
        self.held = {}
        await self.store.submit("j", "")

    async def claim(self, worker):
        if claimed := await Worker(worker, self.store, None).claim():
            self.held[worker] = claimed[1]

    def expire(self):
        self.store.db.execute("UPDATE jobs SET expires = 0")

    async def finish(self, worker):
        await self.store.complete("j", self.held.pop(worker), "ok")

    def project(self):
        row = self.store.db.execute("SELECT owner, version, expires, done FROM jobs").fetchone()
        return {
            "owner": row[0],
            "version": row[1],
            "live": row[2] > 0,
            "done": bool(row[3]),
            "held": self.held,
        }

    def teardown(self):
        self.store.close()
