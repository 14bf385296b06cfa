"""The part that psycopg 2 and 3 share: the way to the relay, and the origins of connections."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field
from typing import Any

from quorate.support.omissions import Variant
from quorate.support.passwords import hide

from ... import outside
from ...servers.contract import Address, Request
from ...servers.postgres import display, tls
from ...servers.postgres.sql import commands, masked
from ...servers.postgres.statements import Statement
from ...servers.protocols import known_servers
from ..real_sockets import RELAY_PREFIX, copied_sockets, server_of
from ..scheduler import here
from ..servers.descriptors import RelayedDescriptor
from .runs import has_crashed, unobserved

with suppress(ImportError):  # Windows runs none of this, but `ci` loads it.
    import fcntl

__tracebackhide__ = True  # for pytest

Parameters = dict[str, Any]

_IN_THE_CLEAR = {
    "sslmode": "disable",
    "gssencmode": "disable",
    "channel_binding": "disable",
    "sslnegotiation": "postgres",
    "sslrootcert": "",
    "require_auth": "password,none",
}
_VARIABLES = "PGHOST", "PGHOSTADDR", "PGPORT", "PGUSER", "PGPASSWORD", "PGSERVICE", "PGSSLMODE"
_RELAY = re.compile(rf"/{RELAY_PREFIX}(\d+)-")
_SETTING = re.compile(
    r"(SET(?! (LOCAL|TRANSACTION|CONSTRAINTS))|RESET|(UN)?LISTEN|SELECT set_config)\b",
    re.IGNORECASE,
)
_CUSTOM_READ = re.compile(r"""(?:current_setting\s*\(\s*'|\bshow\s+"?)(\w+\.[\w.]+)""")
_CUSTOM_WRITE = re.compile(
    r"""(?:set_config\s*\(\s*'|set\s+(?:local\s+|session\s+)?"?|-c\s*|--)(\w+\.[\w.]+)"""
)
_ON_SETTINGS = re.compile(r"current_setting|set_config|(^|;)\s*(show|set|reset)\b", re.IGNORECASE)
# The server does not list custom settings, so their names come from the stored SQL that reads them.
_SESSION = """
WITH stored (code) AS (
    SELECT concat(qual, with_check) FROM pg_policies
    UNION ALL SELECT pg_get_functiondef(oid) FROM pg_proc WHERE oid >= 16384 AND prokind <> 'a'
    UNION ALL SELECT pg_get_ruledef(oid) FROM pg_rewrite WHERE oid >= 16384
    UNION ALL SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE oid >= 16384
    UNION ALL SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef
), custom AS (SELECT DISTINCT regexp_matches(code, 'setting *[( ]+''+([^'']+)', 'gi') FROM stored)
SELECT format('SELECT set_config(%L, %L, false)', name, current_setting(name))
    FROM pg_settings WHERE source = 'session' AND name NOT LIKE 'transaction%'
UNION ALL SELECT format('SELECT set_config(%L, %L, false)', name[1], current_setting(name[1]))
    FROM custom AS found (name)
    WHERE name[1] LIKE '%.%' AND current_setting(name[1], true) IS NOT NULL
UNION ALL SELECT format('SET ROLE %I', current_user) WHERE current_user <> session_user
UNION ALL SELECT format('LISTEN %I', pg_listening_channels())
UNION ALL SELECT '' WHERE txid_current_if_assigned() IS NOT NULL
    OR EXISTS (SELECT FROM pg_class WHERE relnamespace = pg_my_temp_schema())
    OR EXISTS (SELECT FROM pg_prepared_statements WHERE from_sql)
    OR EXISTS (SELECT FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'advisory')
"""
"""Gives the statements that make a new session like this one. An empty one says that none do."""


@dataclass(frozen=True)
class _Destination:
    """The server to which libpq's parameters, environment and files lead."""

    address: Address
    direct: Parameters = field(repr=False)
    """The true values of the parameters that are changed for the relay."""


_destinations: list[_Destination] = []
_numbers: dict[object, int] = {}


def routed(
    given: Parameters, connect: Callable[..., Any], options: Callable[[Any], Parameters]
) -> Parameters:
    """Parameters that lead to the relay within a run, and to the server elsewhere.

    The first time, the driver connects by itself, and tells the `options` that it has used.
    """
    if copied := _RELAY.search(str(given.get("host"))):  # They are those of another connection.
        given = given | _destinations[int(copied[1])].direct
    if (scheduler := here.scheduler) is None:
        return given
    key = str(given), *map(os.environ.get, _VARIABLES)
    if key not in _numbers:
        hide(str(given.get("password") or ""))  # The traceback of a failed login shows it.
        with unobserved(), closing(connect(**given)) as real:
            _destinations.append(_destination(real.info, options(real)))
        _numbers[key] = len(_destinations) - 1
    found = _destinations[_numbers[key]]
    folder = scheduler.loop.descriptors.listen(found.address, found.direct["port"], _numbers[key])
    clear = {name: value for name, value in _IN_THE_CLEAR.items() if name in found.direct}
    return {**given, **found.direct, **clear, "host": folder, "hostaddr": ""}


def _destination(info: Any, options: Parameters) -> _Destination:
    number = options.get("hostaddr", "")
    if "," in number:
        number = ""
    host = "127.0.0.1" if info.host == "localhost" else info.host
    address: Address = host, info.port
    if number and address not in known_servers:
        address = number, info.port
    if info.host.startswith("/"):
        address = f"{info.host}/.s.PGSQL.{info.port}"
    tls.settings[address] = tls.TlsSettings.of(options | {"host": info.host})
    direct = {name: options[name] for name in _IN_THE_CLEAR if name in options}
    direct |= {"host": info.host, "hostaddr": number, "port": info.port}
    return _Destination(address, direct | {"password": info.password or ""})


@dataclass(eq=False)
class Origin:
    """All that it takes to open a connection again."""

    parameters: Parameters = field(repr=False)
    statements: Sequence[str] = ()
    """They set up its session."""
    descriptor: RelayedDescriptor | None = None
    """Its way to the relay, while the run that has opened it lasts."""
    server: str = ""
    """The address, if the connection or its original was opened outside the runs."""
    is_encrypted: bool = False
    _requests: Sequence[Request] = ()

    def is_to_be_copied(self, loop: Any) -> bool:
        """True if a run that is about to use the connection needs a new one."""
        if not self.can_be_copied:
            outside.note(outside.Contact.CONNECTED, f"an earlier connection to {self.server}")
            _name(f"all runs and workers share the session at {self.server}")
        elif self.is_encrypted:
            _name(f"its copy lacks the settings of the TLS session at {self.server}")
        return self.can_be_copied and not self.serves(loop) and loop.scheduler.ending is None

    def serves(self, loop: Any) -> bool:
        """True if the connection is of this run, and no crash has broken it."""
        if self.descriptor is None or self.descriptor.loop is not loop:
            return False
        relayed = self.descriptor.connection
        if relayed.is_open or relayed.is_abandoned:
            return bool(relayed.is_open)
        return not any(has_crashed(loop, user) for user in (relayed.host, relayed.user))

    def leave_run(self) -> None:
        """Let go of the run, and keep the requests that may have set up the session."""
        if self.descriptor is not None:
            self._requests = _not_rolled_back(self.descriptor)
            self.descriptor = None

    @property
    def can_be_copied(self) -> bool:
        """False if the session has uncommitted changes, or objects of its own."""
        return all(self.statements)

    def set_up(self, copy: Origin, execute: Callable[[str], object]) -> None:
        """Give a new session the settings of this one."""
        assert copy.descriptor is not None
        self.leave_run()
        texts = (request.text for request in self._requests if not request.has_failed)
        parts = (text[x.start : x.end].strip() for text in texts for x in commands(masked(text)))
        copy.statements = [*self.statements, *filter(_SETTING.match, parts)]
        if any(map(display.may_lack_values, copy.statements[len(self.statements) :])):
            _name("its copy lacks the whole value of a long or secret setting")
        copy.server = self.server
        if setup := "; ".join(copy.statements):
            with copy.descriptor.without_points():
                execute(setup)
        if self.server:
            given = f"{setup} {self.parameters.get('options', '')}"
            copy.descriptor.loop.drivers.at_end.callback(_name_unset, copy.descriptor, given)


def _log_entries(descriptor: RelayedDescriptor) -> list[Any]:
    log = descriptor.loop.servers.log
    return [entry for entry in log if entry.connection is descriptor.connection and entry.trip]


def _not_rolled_back(descriptor: RelayedDescriptor) -> list[Request]:
    lasting: list[Request] = []
    pending: list[Request] = []
    for entry in _log_entries(descriptor):
        pending.append(entry.trip.request)
        if not entry.is_in_transaction:
            lasting += [] if entry.trip.request.rolls_back else pending
            pending = []
    return lasting + pending


def _name_unset(descriptor: RelayedDescriptor, setup: str) -> None:
    """Name the custom settings that a copy has read, and that only its original may have."""
    assigned = set(_CUSTOM_WRITE.findall(setup.lower()))
    for trip in (entry.trip for entry in _log_entries(descriptor)):
        if isinstance(trip.request, Statement) and _ON_SETTINGS.search(trip.request.query.text):
            text = trip.request.text.lower()
            assigned.update(_CUSTOM_WRITE.findall(text))
            for name in set(_CUSTOM_READ.findall(text)) - assigned:
                _name(f"its copy lacks the setting {name}", trip.place)


def _name(problem: str, where: str = "") -> None:
    outside.note_omission(Variant.OLDER_CONNECTION.of(problem), where)


def older_origin(
    parameters: Parameters, fd: int, query: Callable[[str], list[str]], *, is_encrypted: bool
) -> Origin:
    """Ask a real connection about its session. Other processes may have inherited it too."""
    origin = Origin(parameters, server=server_of(fd), is_encrypted=is_encrypted)
    if not is_encrypted:  # Else the state of its cipher would change for this process alone.
        with unobserved():
            _lock(fd, fcntl.LOCK_EX)
            try:
                origin.statements = query(_SESSION)
            finally:
                _lock(fd, fcntl.LOCK_UN)
    copied_sockets.add(os.fstat(fd).st_ino)
    return origin


def _lock(fd: int, operation: int) -> None:
    with suppress(OSError):  # Only Linux locks a socket.
        fcntl.lockf(fd, operation)
