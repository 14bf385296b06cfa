"""Lets a shared server refuse the program's own command, of which it only runs a translation."""

from __future__ import annotations

import re
from contextlib import ExitStack

from quorate.support.omissions import Omission, OmissionKind

from ...outside import note_omission
from ..contract import Address
from . import resp
from .commands import Command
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
        self._clients: dict[tuple[bytes, ...], tuple[RedisClient, bytes]] = {}

    def reply(self, command: Command, credentials: tuple[bytes, ...]) -> bytes:
        """The reply to MULTI, or to a command that follows it and does not end it."""
        if credentials not in self._clients:
            client = self._held.enter_context(RedisClient.logged_in(self._address, credentials))
            client.link.sendall(resp.encode("MULTI") + SPOILER)
            self._clients[credentials] = client, client.receive()
            client.receive()
        client, begun = self._clients[credentials]
        if command.name == "MULTI":
            return begun
        if begun != resp.OK:  # The server would run the command.
            note_omission(_DOUBT)
            return resp.QUEUED
        client.link.sendall(command.payload)
        return client.receive()
