"""Lends out copies of a PostgreSQL database.

The schema runs in the database that the URL names, which is then copied to a template. There are as
many further copies as runs have been under way at once. Workers come and go, so the state of each
copy is in a file of the family's folder.
"""

from __future__ import annotations

import hashlib
import os
import pickle
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass

from quorate.support.errors import UsageError
from quorate.support.keeper import family, kept
from quorate.support.stalls import excused
from quorate.support.system import register_at_fork

from ..contract import Unschedulable
from ..leases import Database
from ..postgres import pool
from ..postgres.backend import Backend, ServerError
from ..postgres.clock.schema import Schema as StoredSql
from ..postgres.clock.schema import control_schema, own_schemas
from ..postgres.server import PostgresServer
from ..protocols import known_servers
from ..turns import free_number, turn
from .cluster import FAILURES, Cluster, claimed, claimed_throwaway, disconnect
from .properties import DatabaseProperties
from .resets import SETTINGS, Marks, NeedsCopy, ResetPlan
from .schemas import Schema

__tracebackhide__ = True  # for pytest

_IN_USE = b"?"
_KNOWN = b"!"
_CONNECTIONS = 4  # that a process keeps for resets

_resetters: dict[str, tuple[Backend, set[str]]] = {}
"""By database, the latest last: a connection, and the tables that it has prepared."""
register_at_fork(after_in_child=_resetters.clear)


@dataclass(frozen=True)
class _TemplateFacts:
    """All that the process which has made a template tells the others."""

    plan: ResetPlan | None
    """Without one, each run gets a new copy."""
    marks: Marks | None
    stored_sql: Callable[[], StoredSql]
    properties: DatabaseProperties
    is_superuser: bool


class PostgresProvider:
    """See `Provider`. Those of a family that have the same key share their databases."""

    function = "postgres_url"
    _facts: _TemplateFacts
    _accepted_marks: Marks | None

    def __init__(self, server: str | None, key: str, driver: str | None) -> None:
        """Raises UsageError."""
        if server is None:
            server, claim = kept(claimed_throwaway)
            self._cluster = Cluster(server)
        else:
            self._cluster = Cluster(server)
            claim = kept(claimed, self._cluster.url(self._cluster.database))
        self._cluster.claim = claim
        self._name = f"{claim}_{hashlib.sha256(key.encode()).hexdigest()[:12]}"
        self._served = self._name
        """The database that programs ask for."""
        self._template = f"{self._name}_template"
        self._last_copy = 0
        self.url = self._cluster.url(self._name, driver)

    def set_up(self, schema: Schema, url: str) -> None:
        """Run the schema, unless another process of the family has done so."""
        cluster = self._cluster
        saved = family().folder / self._template
        with turn(self._template, patience=None):
            if not saved.exists():
                with self._blaming_server():
                    cluster.create(self._name, "template0")
                schema.apply(url, lambda: cluster.connect_as_program(self._name))
                with self._blaming_server():
                    facts = self._freeze()
                draft = saved.with_suffix(".new")
                draft.write_bytes(pickle.dumps(facts))
                draft.rename(saved)
        self._adopt(pickle.loads(saved.read_bytes()))

    def _adopt(self, facts: _TemplateFacts) -> None:
        self._facts = facts
        self._accepted_marks = facts.marks
        own_schemas[self._served] = facts.stored_sql()
        known_servers[self._cluster.address] = PostgresServer

    @contextmanager
    def _blaming_server(self) -> Iterator[None]:
        try:
            yield
        except FAILURES as error:
            raise UsageError(f"cannot set up {self._cluster.problem(error)}") from None

    def _freeze(self) -> _TemplateFacts:
        """Make the template."""
        plan = None
        marks = None
        with closing(self._cluster.connect(self._name, **SETTINGS)) as backend:
            disconnect(backend, "datname = current_database()")
            stored_sql = control_schema(backend)
            with suppress(ServerError, NeedsCopy):
                made = ResetPlan(backend)
                made.prepare(backend)
                marks = made.marks(backend)
                self._save(self._name, marks)
                plan = made
        with closing(self._cluster.connect()) as admin:
            disconnect(admin, f"datname = '{self._name}'")
            properties = DatabaseProperties.of(admin, self._name)
            is_superuser = admin.query("SHOW is_superuser") == [["on"]]
        self._cluster.create(self._template, self._name)
        return _TemplateFacts(plan, marks, stored_sql, properties, is_superuser)

    def serves(self, asked: Database) -> bool:
        """See `Provider`. The name is enough, since a host can be spelt in many ways."""
        return asked.name == self._served

    def is_written(self) -> bool:
        """See `Provider`."""
        return self._present_marks() != self._accepted_marks

    def accept_writes(self) -> None:
        """See `Provider`."""
        self._accepted_marks = self._present_marks()

    def _present_marks(self) -> Marks | None:
        if self._facts.plan is not None:
            with suppress(*FAILURES), closing(self._cluster.connect(self._name, **SETTINGS)) as own:
                self._facts.plan.prepare(own)
                return self._facts.plan.marks(own)
        return self._accepted_marks

    @contextmanager
    def lend(self, asked: Database, run: object) -> Iterator[Database]:
        """See `Provider`. The reset follows the run, whose prepared transactions hinder others."""
        user = self._cluster.user
        with free_number(self._name, self._last_copy) as number:
            self._last_copy = number
            name = f"{self._name}_{number}"
            marks = self._take(name) or self._copy(name)
            self._facts.properties.note_omissions()
            yield Database(asked.address, name)
            if not self._facts.is_superuser:  # It cannot end these when it needs a new copy.
                pool.close_idle(lambda login: login.database == name and login.user != user)
            with suppress(Unschedulable):  # The next run tries again, and tells.
                self._save(name, self._reset(name, marks))

    @contextmanager
    def in_place(self) -> Iterator[None]:
        """See `Provider`. The reset comes first, since any code may have used this database."""
        marks = self._take(self._name)
        marks = self._reset(self._name, marks) if marks else self._copy(self._name)
        yield
        self._save(self._name, marks)

    def _take(self, name: str) -> Marks | None:
        """The marks of a copy. There are none if it is new, or its last user was killed."""
        with suppress(FileNotFoundError), open(f"{family().folder}/{name}", "r+b", 0) as file:
            saved = file.readall()
            os.pwrite(file.fileno(), _IN_USE, 0)
            if saved.startswith(_KNOWN):
                return Marks(*pickle.loads(saved[1:]))
        return None

    def _save(self, name: str, marks: Marks) -> None:
        file = os.open(f"{family().folder}/{name}", os.O_WRONLY | os.O_CREAT, 0o600)
        try:
            os.pwrite(file, pickle.dumps([*vars(marks).values()]), 1)
            os.pwrite(file, _KNOWN, 0)
        finally:
            os.close(file)

    def _reset(self, name: str, marks: Marks) -> Marks:
        if self._facts.plan is not None:
            with (
                excused(),
                suppress(*FAILURES, NeedsCopy),
                self._resetter(name, self._facts.plan) as (backend, prepared),
            ):
                self._facts.plan.reset(backend, marks, prepared)
                return marks
        return self._copy(name)

    def _copy(self, name: str) -> Marks:
        try:
            with excused():
                self._cluster.create(name, self._template, self._facts.properties)
                if self._facts.plan is None:
                    return Marks("", "", [])
                with self._resetter(name, self._facts.plan) as (backend, _):
                    return self._facts.plan.marks(backend)
        except FAILURES as error:
            problem = self._cluster.problem(error)
            raise Unschedulable(f"it gets no new database from {problem}") from None

    @contextmanager
    def _resetter(self, name: str, plan: ResetPlan) -> Iterator[tuple[Backend, set[str]]]:
        if name in _resetters and not pool.is_usable(_resetters[name][0]):
            _resetters.pop(name)[0].close()
        known = _resetters.pop(name, None)
        backend, prepared = known or (self._cluster.connect(name, **SETTINGS), set())
        try:
            if known is None:
                plan.prepare(backend)
            yield backend, prepared
        except BaseException:
            backend.close()
            raise
        _resetters[name] = backend, prepared
        if len(_resetters) > _CONNECTIONS:
            _resetters.pop(next(iter(_resetters)))[0].close()
