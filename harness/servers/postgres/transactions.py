"""Reads from a session's answers what each statement did, and what its transaction made lasting."""

from __future__ import annotations

import re

from quorate.support.omissions import OmissionKind

from . import display, known, messages, sql
from .messages import HEADER
from .queries import Trait
from .statements import Statement

PROBE_COLUMN = "quorate_has_written"
PROBE = (
    "SELECT txid_current_if_assigned() IS NOT NULL AND EXISTS (SELECT FROM pg_lock_status() "
    "WHERE pid = pg_backend_pid() AND locktype = 'relation' "
    "AND mode IN ('RowExclusiveLock', 'AccessExclusiveLock') "
    "AND (pg_identify_object(1259, relation, 0)).type IS DISTINCT FROM 'sequence') "
    f"AS {PROBE_COLUMN}"
)
"""Finds writes that no tag shows. FOR UPDATE alone also gives a transaction an identifier."""

_COUNTING = "INSERT", "UPDATE", "DELETE", "MERGE"
_READING = "SELECT", "FETCH", "SHOW", "EXPLAIN"
_PROCEDURAL = "CALL", "DO"
_HARMLESS = re.compile(
    "ANALYZE|BEGIN|CHECKPOINT|CLOSE|COPY|DEALLOCATE|DECLARE|DISCARD|LISTEN|LOAD|LOCK|MOVE|PREPARE"
    "|RESET|SET|START|UNLISTEN|VACUUM"
)
_TAKEN = "23505", "23P01"  # the violations of a unique or an exclusion constraint
_QUERIES = "select", "with", "values", "table", "fetch", "move"
_NESTED_WRITE = re.compile(r"\b(into|delete|set|lo_\w+|lowrite)\b")


def may_hide_writes(command: sql.Command, traits: frozenset[Trait], *, calls_routine: bool) -> bool:
    """True if the tag of a command does not tell whether it has written, and the probe does."""
    if command.verb.upper() in _PROCEDURAL:
        return Trait.ELUDES_PROBE not in traits
    if command.verb in _QUERIES:
        return calls_routine or _NESTED_WRITE.search(command.code) is not None
    return command.verb in ("execute", "explain") or (
        calls_routine and command.verb.upper() in _COUNTING
    )


class Transaction:
    """The current transaction of a session. `prepared` has the run's literal identifiers."""

    def __init__(self, prepared: set[str]) -> None:
        self.has_written = False
        self.has_defined = False
        """True if the session may have changed functions or triggers."""
        self._prepared = prepared
        self.is_open = False
        """True once a statement has run in it."""
        self._has_failed = False
        self._savepoints: list[tuple[str, bool]] = []
        self.begin(Statement(b""), frozenset())

    def begin(self, statement: Statement, traits: frozenset[Trait]) -> None:
        """Expect the answer to a statement."""
        self._statement = statement
        self._notifies = Trait.NOTIFIES in traits
        self._eludes_probe = Trait.ELUDES_PROBE in traits
        self._commits_within = Trait.COMMITS in traits
        self._commands = iter(statement.query.commands)
        self._rows: list[bytes] = []
        self._count = 0

    def note(self, response: bytes) -> None:
        """Take a message that the client gets."""
        statement = self._statement
        match response[:1]:
            case b"D":
                self._count += 1
                if self._count <= display.FEW_ROWS:
                    self._rows.append(response)
            case b"T":
                statement.prepared.description = response
            case b"t":
                statement.prepared.types = response[HEADER:]
            case b"C":
                self._complete(response[HEADER:-1].decode())
            case b"s":
                self._suspend()
            case b"V":
                self.is_open = self.has_written = True
            case b"E":
                self._fail(messages.error_fields(response, statement.codec))
            case b"Z" if response == messages.READY and self.is_open:
                self._end(is_committed=not self._has_failed)

    def _suspend(self) -> None:
        """A client that asks for one row gets no tag, although a write has run to its end."""
        verbs = [command.verb.upper() for command in self._statement.query.commands]
        self.is_open = True
        self.has_written |= self._notifies or any(verb in _COUNTING for verb in verbs)
        self._tell(self._result())

    def _complete(self, tag: str) -> None:
        command = next(self._commands, None) or sql.Command("", "", 0)
        verb = tag.partition(" ")[0]
        for subject in known.unknown_in_command(tag, command, self._statement.query.text):
            self._statement.name(subject, OmissionKind.UNCONTROLLED_SERVER)
        self.is_open = True
        self.has_written |= self._notifies and not tag.endswith(" 0")
        outcome = tag.replace("INSERT 0 ", "INSERT ")
        if verb in _READING and command.verb not in ("create", "refresh"):
            outcome = self._result()
        elif verb in _COUNTING or self._statement.kinds.endswith(b"c"):
            self.has_written |= not tag.endswith(" 0")
            self._statement.is_in_vain |= tag.endswith(" 0")
            if not tag.endswith((" 0", " 1")) or verb == "COPY":
                self._statement.name(verb, OmissionKind.UNDIVIDED_REQUEST)
            if values := self._values():
                outcome += f": {values}"
        elif verb in ("COMMIT", "ROLLBACK", "SAVEPOINT", "RELEASE") or tag == "PREPARE TRANSACTION":
            self._control(tag, command)
        elif self._eludes_probe if verb in _PROCEDURAL else not _HARMLESS.fullmatch(verb):
            self.has_written = True
            self.has_defined |= verb in ("CREATE", "ALTER", *_PROCEDURAL)
        self._tell(outcome)

    def _control(self, tag: str, command: sql.Command) -> None:
        words = command.words or [""]
        if tag == "SAVEPOINT":
            self._savepoints.append((words[-1], self.has_written))
        elif tag == "RELEASE":
            self._unwind(words[-1])
            del self._savepoints[-1:]
        elif tag == "ROLLBACK" and "to" in words:
            self._unwind(words[-1])
            self._has_failed = False
            if self._savepoints:
                self.has_written = self._savepoints[-1][1]
        elif tag == "PREPARE TRANSACTION":
            start = command.start + command.code.find("'")
            self._prepared.add(self._statement.query.text[start : command.end])
            self.has_written = False
            self._end(is_committed=True)
        else:
            self.has_written |= tag == "COMMIT PREPARED"
            self._end(is_committed=tag.startswith("COMMIT"))
            self.is_open = words[-2:] == ["and", "chain"]

    def _unwind(self, name: str) -> None:
        while self._savepoints and self._savepoints[-1][0] != name:
            self._savepoints.pop()

    def _end(self, *, is_committed: bool) -> None:
        self._statement.commits |= is_committed and self.has_written
        self._statement.rolls_back |= not is_committed
        self.is_open = self._has_failed = self.has_written = False
        self._savepoints.clear()

    def _fail(self, fields: dict[str, str]) -> None:
        text = fields.get("M", "")
        if self._statement.query.has_secret or display.has_secret(text):
            text = re.sub(r'".*"', '"***"', text, flags=re.DOTALL)
        command = next(self._commands, None)
        if command and command.verb.upper() in _PROCEDURAL and not self.is_open:
            self._statement.commits |= self._commits_within and not self._statement.is_contended
        self._statement.has_failed = self._has_failed = self.is_open = True
        self._statement.is_in_vain |= fields.get("C") in _TAKEN
        self._tell(text)

    def _result(self) -> str:
        counted = {0: "no rows", 1: "1 row"}.get(self._count, f"{self._count} rows")
        return self._values() or counted

    def _values(self) -> str:
        statement = self._statement
        if statement.query.has_secret or not 0 < self._count <= display.FEW_ROWS:
            return ""
        if sum(map(len, self._rows)) > display.FEW_BYTES:
            return ""
        formats = display.result_formats(statement.bound)
        description = statement.prepared.description
        return display.result_text(tuple(self._rows), description, formats, statement.codec)

    def _tell(self, outcome: str) -> None:
        statement = self._statement
        statement.outcome += f"; {outcome}" if statement.outcome else outcome
        self._rows = []
        self._count = 0
