"""Lets a shared server refuse the program's own command, of which it only runs a translation."""

from __future__ import annotations

import re
from contextlib import ExitStack

from quorate.support.omissions import Omission, OmissionKind

from ...outside import note_omission
from ..contract import Address
from . import resp
from .resp import RedisClient

SPOILER = resp.encode("GET")
"""Makes the server abort a transaction, since it lacks its key."""
_DENIAL = re.compile(rb"-?(NOPERM|ERR The user executing|ERR ACL failure)")
_DOUBT = OmissionKind.UNCONTROLLED_SERVER.of("the user's permissions")


def doubts(reply: bytes) -> tuple[Omission, ...]:
    """A doubt if a right is missing, since it may be one that only the translation needs."""
    return (_DOUBT,) if _DENIAL.match(reply) else ()


class DryRuns:
    """Queues commands in an aborted transaction, where the server checks them but runs none."""

    def __init__(self, address: Address, held: ExitStack) -> None:
        self._address = address
        self._held = held
        self._clients: dict[tuple[bytes, ...], RedisClient | None] = {}

    def reply(self, frame: bytes, credentials: tuple[bytes, ...]) -> bytes:
        """QUEUED or an error. The command must not be one that ends a transaction."""
        if credentials not in self._clients:
            self._clients[credentials] = self._begin(credentials)
        if (client := self._clients[credentials]) is None:
            note_omission(_DOUBT)
            return resp.QUEUED
        client.link.sendall(frame)
        return client.receive()

    def _begin(self, credentials: tuple[bytes, ...]) -> RedisClient | None:
        client = self._held.enter_context(RedisClient.logged_in(self._address, credentials))
        client.link.sendall(resp.encode("MULTI") + SPOILER)
        begun = client.receive()
        client.receive()
        return client if begun == resp.OK else None
