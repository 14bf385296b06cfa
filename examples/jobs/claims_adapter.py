"""Each step awaits one method of the worker."""

from jobsvc.store import Store
from jobsvc.worker import Worker

from quorate.harness import Control


class Session:
    def __init__(self):
        self.store = Store(":memory:")
        self.nodes = {None: None}
        self.held = {}

    async def begin(self, initial):
        await self.store.submit("j", "")

    async def apply(self, label, before, after):
        node = dict(label.parameters).get("worker")
        match label.action:
            case "claim":
                self.nodes[node.name] = node
                if claimed := await Worker(node.name, self.store, None).claim():
                    self.held[node] = claimed[1]
            case "expire":
                self.store.db.execute("UPDATE jobs SET expires = 0")
            case "finish":
                await self.store.complete("j", self.held.pop(node), "ok")

    def project(self):
        row = self.store.db.execute("SELECT owner, version, expires, done FROM jobs").fetchone()
        return {
            "owner": self.nodes[row[0]],
            "version": row[1],
            "live": row[2] > 0,
            "done": bool(row[3]),
            "held": self.held,
        }

    def close(self):
        self.store.close()


class Adapter:
    control = Control.SCHEDULED
    plays = ("expire",)  # Time passes without any code.

    def start(self, parameters, flaws):
        return Session()
