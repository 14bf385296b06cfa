"""`release` frees the file before its flush, so `take` can read the old version."""

import asyncio
from dataclasses import dataclass

from quorate.harness import Control
from quorate.language import Node, Nodes, deliver, invariant, request, require, start
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Release:
    to: Node


class Handover(UnorderedNetwork[Release]):
    servers: Nodes
    free: bool = False
    version: int = 1
    seen: int = 0

    @start
    def writer_is_done(self, server: Node) -> None:
        self.send(Release(server))

    @deliver
    def release(self, message: Release) -> None:
        self.receive(message)
        self.version, self.free = 2, True

    @request
    def take(self, server: Node) -> None:
        require(self.free)
        self.free, self.seen = False, self.version

    @invariant
    def never_stale(self) -> bool:
        return self.seen != 1


class File:
    free, version, seen = False, 1, 0

    async def release(self):
        self.free = True  # the mistake: before the flush
        await asyncio.sleep(0.001)
        self.version = 2

    async def take(self):
        if self.free:
            self.free, self.seen = False, self.version


class Session:
    def begin(self, initial):
        self.file, self.network = File(), set(initial["network"])

    async def apply(self, label, before, after):
        if label.action == "release":
            self.network.remove(dict(label.parameters)["message"])
        await getattr(self.file, label.action)()

    def project(self):
        file = self.file
        return {
            "free": file.free,
            "version": file.version,
            "seen": file.seen,
            "network": self.network,
        }

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session()
