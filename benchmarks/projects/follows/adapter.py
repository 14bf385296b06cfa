"""Makes the follower graph take the spec's steps, on a database in a temporary folder."""

import sqlite3
import tempfile
from contextlib import closing
from pathlib import Path

from quorate.harness import Control
from quorate.harness import StepRefused

from service import FollowGraph, Refused


class Session:
    def __init__(self):
        self.folder = tempfile.TemporaryDirectory()
        self.path = Path(self.folder.name) / "follows.db"
        self.graph = FollowGraph(self.path)

    def begin(self, initial):
        self.users = {user.name: user for user in initial["followers"]}

    async def apply(self, label, before, after):
        names = {parameter: user.name for parameter, user in label.parameters}
        try:
            await self.take(label.action, names)
        except Refused as refusal:
            raise StepRefused(str(refusal)) from refusal

    async def take(self, action, names):
        match action:
            case "ask":
                await self.graph.ask(**names)
            case "accept":
                await self.graph.accept(**names)
            case "accept_all":
                await self.graph.accept_all(**names)
            case "unfollow":
                await self.graph.unfollow(**names)
            case "block":
                await self.graph.block(**names)
            case "unblock":
                await self.graph.unblock(**names)
            case "view":
                await self.graph.authorize_view(**names)
            case "restart":
                self.graph.close()  # SQLite drops an open transaction, as after a crash
                self.graph = FollowGraph(self.path)
            case _:
                raise NotImplementedError(action)

    def project(self):
        with closing(sqlite3.connect(self.path)) as database:
            counts = dict(database.execute("SELECT owner, followers FROM profiles"))
            return {
                "waiting": self.by_owner(database.execute("SELECT owner, fan FROM requests")),
                "followers": self.by_owner(database.execute("SELECT owner, fan FROM follows")),
                "blocked": self.by_owner(database.execute("SELECT owner, other FROM blocks")),
                "follower_count": {user: counts.get(name, 0) for name, user in self.users.items()},
            }

    def by_owner(self, rows):
        groups = {user: set() for user in self.users.values()}
        for owner, other in rows:
            groups[self.users[owner]].add(self.users[other])
        return groups

    def close(self):
        self.graph.close()
        self.folder.cleanup()


class Adapter:
    control = Control.SCHEDULED
    concurrent = True
    power_loss = False  # only SQLite writes files

    def start(self, parameters, flaws):
        return Session()
