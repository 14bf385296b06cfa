"""Gives a run the sole use of a database, from its first connection to its end."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import dataclass
from typing import Protocol

from quorate.support.keeper import family
from quorate.support.omissions import OmissionKind
from quorate.support.stalls import excused

from ..outside import OutsideRecord, current_record, note_omission
from .contract import Address
from .turns import turn


@dataclass(frozen=True)
class Database:
    """A database of a server. For Redis, `name` is its number."""

    address: Address
    name: str


class Provider(Protocol):
    """Stands behind a URL that Quorate has given out. Its contexts raise Unschedulable."""

    function: str
    """The name of the function that has given the URL."""

    def serves(self, asked: Database) -> bool:
        """True for the database of the URL."""

    def is_written(self) -> bool:
        """True if the database of the URL is known to have changed since the set-up."""

    def accept_writes(self) -> None:
        """Let `is_written` ignore all changes so far, in this process and its later forks."""

    def lend(self, asked: Database, run: object) -> AbstractContextManager[Database]:
        """A database in the initial state that only this run uses."""

    def in_place(self) -> AbstractContextManager[object]:
        """Reset the database of the URL itself. The caller has its family's turn."""


providers: list[Provider] = []
reset_in_place: list[Provider] = []
"""Those whose URL an unscheduled session may use. No relay leads it to a copy."""
partly_provided: set[Address] = set()
"""Named servers whose other databases no run may touch."""
_setup_bans = 0
_examined: dict[Provider, OutsideRecord | None] = {}
_USED_IN_PLACE = "used in place"  # a file in the family's folder


def provider_of(asked: Database) -> Provider | None:
    """The provider of a database, if Quorate has set it up."""
    return next((provider for provider in providers if provider.serves(asked)), None)


def leased(asked: Database, run: object = None) -> AbstractContextManager[Database]:
    """The database that a run gets for the one which the program names.

    Leases with the same `run` lead to the same server.
    """
    if (provider := provider_of(asked)) is None:
        return in_turn(asked)
    if _examined.get(provider) is not current_record():
        _examined[provider] = current_record()
        with excused():
            if provider.is_written() and not (family().folder / _USED_IN_PLACE).exists():
                note_omission(OmissionKind.WRITTEN_OUTSIDE_RUNS.of(provider.function))
    return provider.lend(asked, run)


@contextmanager
def in_turn(database: Database) -> Iterator[Database]:
    """Keep other processes from a database that has no copies.

    The workers of a command have one lock for all such databases, so neither two names for a server
    nor the order of connections can matter. Other commands know a database by its port and name.
    """
    address = database.address
    port = address.rpartition(".s.PGSQL.")[2] if isinstance(address, str) else address[1]
    with turn(family().folder.name), turn(f"{port} {database.name}"):
        yield database


def lease_in_place() -> ExitStack:
    """Reset the databases for an unscheduled session, and hold them until the result is closed."""
    with ExitStack() as held, excused():
        held.enter_context(turn(family().folder.name))
        (family().folder / _USED_IN_PLACE).touch()
        for provider in reset_in_place:
            held.enter_context(provider.in_place())
        return held.pop_all()


@contextmanager
def expecting_writes() -> Iterator[None]:
    """Repeat a test without the scheduler. No run needs what it writes, so that is no doubt."""
    unwritten = [provider for provider in providers if not provider.is_written()]
    yield
    for provider in unwritten:
        provider.accept_writes()


class WriteWatch:
    """Notices writes to the databases of the URLs, by code that nothing leads to a copy."""

    def __init__(self) -> None:
        self._providers = [*reset_in_place]
        for provider in self._providers:
            if provider.is_written():
                provider.accept_writes()

    def written(self) -> str | None:
        """The function that has given the URL of a database which has changed since."""
        with excused():
            changed = (provider for provider in self._providers if provider.is_written())
            return next((provider.function for provider in changed), None)


@contextmanager
def without_setup() -> Iterator[None]:
    """Make a request for a new database fail with UsageError."""
    global _setup_bans
    _setup_bans += 1
    try:
        yield
    finally:
        _setup_bans -= 1


def may_set_up() -> bool:
    """False within `without_setup`."""
    return not _setup_bans
