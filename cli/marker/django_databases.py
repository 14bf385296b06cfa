"""Gives each run a copy of the PostgreSQL databases that pytest-django has made and migrated."""

from __future__ import annotations

import sys
import warnings
from collections import Counter
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager
from importlib import import_module
from typing import Any
from urllib.parse import quote, urlencode

from quorate.harness.servers.setup.copies import lending_copies
from quorate.language.base.attributes import replaced
from quorate.support.errors import UsageError

SET_UP = "django_db_setup"
"""The fixture of pytest-django that makes the databases."""
ACCESS = "_django_db_helper"
"""The one behind its marker, `db` and `transactional_db`."""


def uses_database(item: Any) -> bool:
    """True if pytest-django lets a test use the databases."""
    if not item.session._fixturemanager.getfixturedefs(SET_UP, item):
        return False
    django = sys.modules.get("django.test")
    if django is not None and isinstance(item.instance, django.SimpleTestCase):
        return bool(item.instance.databases)
    return SET_UP in item.fixturenames or item.get_closest_marker("django_db") is not None


@contextmanager
def copied_databases(test: str) -> Iterator[None]:
    """Lend copies within a block. Runs take turns on a database that cannot be copied."""
    copied = set()
    with ExitStack() as lent:
        for name, connection in _test_databases():
            try:
                lent.enter_context(lending_copies(_server(connection), name))
            except (UsageError, connection.Database.Error) as error:
                text = f"{test}: its runs get no copies of the database {name}: {error}"
                warnings.warn(text, stacklevel=1)
            else:
                copied.add(name)
        if copied:
            lent.enter_context(_without_flush(copied))
        yield


def _without_flush(databases: set[str]) -> AbstractContextManager[None]:
    """Leave the clean-up of some databases to the reset.

    Django's own would give its content types new ids, which the next run would find in the cache.
    """
    testcases = import_module("django.test.testcases")
    real = testcases.call_command

    def call_command(command: object, *args: object, **options: Any) -> object:
        if command == "flush":
            settings = testcases.connections[options["database"]].settings_dict
            if settings["NAME"] in databases:
                return None
        return real(command, *args, **options)

    return replaced(testcases, "call_command", call_command)


def _test_databases() -> list[tuple[str, Any]]:
    """Each with a connection of Django. Runs know a database by its name, so that is unique."""
    found = {}
    django = sys.modules.get("django.db")
    has_settings = django and sys.modules["django.conf"].settings.configured
    for connection in django.connections.all() if django and has_settings else ():
        settings = connection.settings_dict
        name = str(settings["NAME"])
        is_for_tests = name.startswith("test_") or name == settings["TEST"]["NAME"]
        if connection.vendor == "postgresql" and is_for_tests:
            if connection.in_atomic_block:  # The first run tells the remedy.
                return []
            found[name, settings["HOST"], settings["PORT"]] = name, connection
    names = Counter(name for name, _ in found.values())
    return [(name, connection) for name, connection in found.values() if names[name] == 1]


def _server(connection: Any) -> str:
    """The URL of the server. The driver knows the defaults, and has read the files of passwords."""
    given = connection.get_connection_params()
    with closing(connection.Database.connect(**given)) as link:
        parts = {name: getattr(link.info, name) for name in ("host", "port", "user", "password")}
    parts |= {name: value for name, value in given.items() if name.startswith("ssl")}
    known = {name: value for name, value in parts.items() if value}
    return f"postgresql:///postgres?{urlencode(known, quote_via=quote)}"
