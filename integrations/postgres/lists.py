"""Transactions on one database in a fault run: the command and the client."""

from __future__ import annotations

from collections.abc import Iterable

from quorate.checkers.code.stress import Aborted, Endpoint, NodeClusterView, Refused
from quorate.checkers.code.stress.workloads import TransactionStep
from quorate.support.errors import UsageError
from quorate.support.suggestions import unknown

from .stress import address, database_command

import psycopg  # isort: skip - `stress` says how to install it

LEVELS = ("read-committed", "repeatable-read", "serializable")

_TABLE = "CREATE TABLE IF NOT EXISTS lists (key int PRIMARY KEY, value jsonb)"
_READ = "SELECT value FROM lists WHERE key = %s"
_PUT = "INSERT INTO lists VALUES (%s, %s::jsonb) ON CONFLICT (key) DO UPDATE SET value = "


def command(place: NodeClusterView) -> list[str]:
    """The server. Raises UsageError."""
    if (level := place.fill("{begin}")) not in LEVELS:
        raise unknown("level of PostgreSQL", level, LEVELS)
    if len(place.nodes()) > 1:
        raise UsageError("postgres has one node: further servers would share no data")
    return database_command(place)


class ListClient:
    """Keeps each list or register in a row."""

    def __init__(self, node: Endpoint) -> None:
        # Locks that wait for each other are common here, and would rest for a second.
        options = f"-c deadlock_timeout=20ms -c statement_timeout={node.timeout * 1000:.0f}"
        self._link = psycopg.connect(address(node.ports["sql"]), connect_timeout=2, options=options)
        self._link.execute(_TABLE)
        self._link.commit()
        level = node.parameters["begin"].upper().replace("-", "_")
        self._link.isolation_level = psycopg.IsolationLevel[level]

    def txn(self, steps: Iterable[TransactionStep]) -> list[TransactionStep]:
        """Run the steps in one transaction. Only a commit can have an unknown outcome."""
        done = None
        try:
            done = [self._step(*step) for step in steps]
            self._link.commit()
        except (psycopg.errors.SerializationFailure, psycopg.errors.DeadlockDetected) as error:
            self._link.rollback()
            raise Aborted(error.diag.message_primary) from None
        except psycopg.Error as error:
            if done is None:
                raise Refused(error) from None
            raise
        return done

    def _step(self, f: str, key: int, value: int | None) -> TransactionStep:
        if f == "r":
            row = self._link.execute(_READ, [key]).fetchone()
            return f, key, row and row[0]
        if f == "append":
            self._link.execute(_PUT + "lists.value || excluded.value", [key, f"[{value}]"])
        else:
            self._link.execute(_PUT + "excluded.value", [key, str(value)])
        return f, key, value

    def close(self) -> None:
        """Close the connection."""
        self._link.close()
