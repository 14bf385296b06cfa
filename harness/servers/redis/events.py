"""The server's setting for keyspace events, which a run has only on loan."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from quorate.support.keeper import family, kept
from quorate.support.stalls import excused

from ..contract import Address
from ..turns import turn
from .resp import RedisClient, ReplyError

EVENTS = b"notify-keyspace-events"
_ANSWERING = 10.0  # seconds


def events_of(client: RedisClient) -> bytes:
    """The kinds of keyspace event that a server sends."""
    return bytes(client.call("CONFIG", "GET", EVENTS)[1])


@contextmanager
def borrowed_setting(
    client: RedisClient, address: Address, credentials: list[bytes]
) -> Iterator[bytes]:
    """Give the original setting, and restore it. The keeper does so if this process is killed."""
    name = "events of " + client.call("INFO", "server").split(b"run_id:")[1].split()[0].decode()
    saved = family().folder / name
    with turn(name):
        with excused():
            kept(_restoring, address, tuple(credentials), saved)
        if not saved.exists():
            draft = saved.with_suffix(".new")
            draft.write_bytes(events_of(client))
            draft.rename(saved)
        with _restoring(address, tuple(credentials), saved):
            yield saved.read_bytes()


@contextmanager
def _restoring(address: Address, credentials: tuple[bytes, ...], saved: Path) -> Iterator[None]:
    try:
        yield
    finally:
        with suppress(OSError, ReplyError):  # The file or the server may be gone.
            original = saved.read_bytes()
            with RedisClient(address) as client:
                client.link.settimeout(_ANSWERING)
                if credentials:
                    client.call("AUTH", *credentials)
                client.call("CONFIG", "SET", EVENTS, original)
            saved.unlink()
