"""Classes that a spec imports, and whose methods change what its processes hold."""

from dataclasses import dataclass


@dataclass
class Outbox:
    pending: list[int]

    def discard(self):
        self.pending = [8]


@dataclass
class Mailbox(Outbox):
    owner: int = 0


@dataclass
class Admin:
    calls: int = 0

    def grow(self, spec):
        spec.log.append(7)

    def lower(self, spec):
        spec.limit = 1


@dataclass
class Line:
    waiting: list[int]

    def __setitem__(self, count, item):
        self.waiting = [item] * count


class Tools:
    @classmethod
    def extend(cls, spec):
        spec.log.append(7)
