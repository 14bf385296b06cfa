"""Records where code reaches past the scheduler: calls that block, and servers outside the program.

A run may be made in any fork, and may end with its process. So the record is in shared memory, and
whoever has begun it turns it into doubts, whatever has become of the runs.
"""

from __future__ import annotations

import zlib
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from enum import Enum

from quorate.support.omissions import BaseKind, Omission, OmissionKind, Variant
from quorate.support.omissions.kinds import BY_NAME
from quorate.support.stalls import Stack, WorkerStalled, hearing_of_stalls
from quorate.support.system import shared_memory

from .user_errors import STAND_INS, is_own, is_quorates, place

_SLOTS = 256  # the number of notes
_SLOT = 256  # the bytes of each
_NAMED = 6  # places in a doubt
_OMITTED = "o"  # marks a note that has the name of an omission's kind, and its subject
_BROKEN = "f"  # marks a note that has a claim which was false, and the actions before that
_EXCUSED = "e"  # marks a note that has a claim which the code may break
_LIMIT = "l"  # marks a note like an omission's, which concerns only a campaign that passes
_RESOURCE = "s"  # marks a note that has the profile of a resource in use

_record: OutsideRecord | None = None


class Contact(Enum):
    """The ways to reach past the scheduler, each with its mark in the record."""

    BLOCKED = "b"
    """A call has not returned."""
    REFUSED = "r"
    """The simulation has refused a connection that a real server would have taken."""
    CONNECTED = "c"
    """Native code has used a real connection."""


_DOUBTS = {
    Contact.BLOCKED: OmissionKind.BLOCKED_CALL,
    Contact.REFUSED: Variant.UNREACHED_SERVER,
    Contact.CONNECTED: OmissionKind.OUTSIDE_SERVER,
}


class OutsideRecord:
    """A set of notes that forks share. It is a hash table, so that a killed one holds no lock."""

    def __init__(self) -> None:
        self._table = shared_memory(_SLOTS * _SLOT)
        self._omitted: set[tuple[BaseKind, str]] = set()
        self.watched: set[str] = set()
        """The calls of sessions in which this process has looked for real connections."""
        self.servers: set[str] = set()
        """The addresses to which it has seen a connection being made."""

    def add(self, contact: Contact, where: str) -> None:
        """Add a note, unless it is there or the table is full."""
        self._add(contact.value + where)

    def omit(self, kind: BaseKind, subject: str, mark: str = _OMITTED) -> None:
        """Add what a run has named. No kind can fill the table."""
        if (kind, subject) not in self._omitted:
            self._omitted.add((kind, subject))
            mark += f"{kind.name} "
            if len(self._notes(mark)) < _SLOTS // 8:
                self._add(mark + subject)

    def _add(self, text: str) -> None:
        note = text.encode(errors="replace")[:_SLOT].ljust(_SLOT, b"\0")
        first = zlib.crc32(note)
        for number in range(first, first + _SLOTS):
            start = number % _SLOTS * _SLOT
            if not self._table[start]:
                self._table[start : start + _SLOT] = note
            if self._table[start : start + _SLOT] == note:
                return

    def places(self, contact: Contact) -> list[str]:
        """The notes of one kind, sorted."""
        return self._notes(contact.value)

    def broken_claims(self) -> dict[str, str]:
        """The claims that were false in the code's state, each with the last actions of one run."""
        notes = (note.partition("\n") for note in self._notes(_BROKEN))
        return {claim: actions for claim, _, actions in notes}

    def excused_claims(self) -> list[str]:
        """The claims that the code may break, since it has been led past a bound."""
        return self._notes(_EXCUSED)

    def limits(self) -> list[Omission]:
        """The things that a campaign has passed over without a judgement."""
        notes = (note.partition(" ") for note in self._notes(_LIMIT))
        return [BY_NAME[kind].of(subject) for kind, _, subject in notes]

    def _notes(self, mark: str) -> list[str]:
        slots = (self._table[start : start + _SLOT] for start in range(0, _SLOTS * _SLOT, _SLOT))
        notes = (slot.rstrip(b"\0").decode(errors="ignore") for slot in slots if slot[0])
        return sorted({note.removeprefix(mark) for note in notes if note.startswith(mark)})

    def doubts(self, contacts: Iterable[Contact] = Contact) -> list[Omission]:
        """A doubt for each of some contacts that has happened, and all that runs have named."""
        found = {_DOUBTS[contact]: self.places(contact) for contact in contacts}
        for note in self._notes(_OMITTED):
            kind, _, subject = note.partition(" ")
            found.setdefault(BY_NAME[kind], []).append(subject)
        return [kind.listing(places[:_NAMED]) for kind, places in found.items() if places]


@contextmanager
def recording() -> Iterator[OutsideRecord]:
    """Record the contacts within a block, also those of forks. Broken claims and limits stay."""
    global _record
    outer = _record
    _record = inner = OutsideRecord()
    try:
        with hearing_of_stalls(_note_stall):
            yield _record
    finally:
        _record = outer
        for claim, actions in inner.broken_claims().items():
            note_broken([claim], actions)
        note_excused(inner.excused_claims())
        for limit in inner.limits():
            note_limit(limit.variant, [limit.subject])


def current_record() -> OutsideRecord | None:
    """The record that is being made."""
    return _record


def note(contact: Contact, where: str) -> None:
    """Note a contact, if a record is being made."""
    if _record is not None:
        _record.add(contact, where)


def note_omission(omission: Omission, where: str = "") -> None:
    """Note something that a run has left open, if a record is being made."""
    if _record is not None:
        _record.omit(
            omission.variant, f"{omission.subject} ({where})" if where else omission.subject
        )


def note_limit(kind: BaseKind, subjects: Iterable[str]) -> None:
    """Note things that a campaign passes over without a judgement."""
    if _record is not None:
        for subject in subjects:
            _record.omit(kind, subject, _LIMIT)


def note_broken(claims: Iterable[str], actions: str) -> None:
    """Note claims that are false in the code's state. No stage can then excuse them in silence."""
    for claim in claims:
        if _record is not None and claim not in _record.broken_claims():
            _record._add(f"{_BROKEN}{claim}\n{actions}")


def note_excused(claims: Iterable[str]) -> None:
    """Note claims that end at a bound which the code has passed."""
    if _record is not None:
        for claim in claims:
            _record._add(_EXCUSED + claim)


def has_blocked(line: str) -> bool:
    """True if a call at a line has blocked before."""
    return _record is not None and line in _record.places(Contact.BLOCKED)


def has_connected() -> bool:
    """True if native code has used a real connection."""
    return _record is not None and bool(_record.places(Contact.CONNECTED))


def note_resource(profile: str) -> None:
    """Note the profile of a resource that a run uses, if a record is being made."""
    if _record is not None:
        _record._add(_RESOURCE + profile)


def resources_noted() -> list[str]:
    """The profiles that runs have noted so far."""
    return [] if _record is None else _record._notes(_RESOURCE)


def stalled_lines(stall: WorkerStalled) -> list[str]:
    """The program's lines in which a killed worker stood."""
    return sorted(set(filter(None, map(_unscheduled_line, stall.stacks))))


def stall_doubts(stall: WorkerStalled) -> tuple[Omission, ...]:
    """The doubt about a process that was killed with its record."""
    lines = stalled_lines(stall)
    return (OmissionKind.BLOCKED_CALL.listing(lines),) if lines else ()


def _unscheduled_line(stack: Stack) -> str:
    """The innermost line of the program, unless the thread waits in Quorate for its turn."""
    for file, line in stack:
        if is_own(file):
            return place(file, line)
        if is_quorates(file) and file not in STAND_INS:
            break
    return ""


def _note_stall(stall: WorkerStalled) -> None:
    for line in stalled_lines(stall):
        note(Contact.BLOCKED, line)
