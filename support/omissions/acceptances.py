"""Doubts that a project accepts, each with its reason."""

from __future__ import annotations

import json
import re
import textwrap
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from ..errors import UsageError
from ..suggestions import unknown
from ..toml import TomlEntry
from .classes import OmissionClass
from .kinds import BY_NAME, OmissionKind
from .omission import Omission

ACCEPTED_DOUBTS = "accepted_doubts"
"""The name of the table in a manifest."""
_ACCEPTABLE = OmissionClass.FAILURE, OmissionClass.UNDONE, OmissionClass.HIDDEN
ACCEPTABLE_KINDS = tuple(kind.name.lower() for kind in OmissionKind if kind.class_ in _ACCEPTABLE)
_RETIRED_KINDS = "guessed_network", "library_state", "uncalled_function", "unread_exception"
"""No result has these, but a stored manifest may accept one."""
_WIDTH = 90
_FILE_AND_LINE = re.compile(r"(\.(?:py[iwx]?|tla|cfg|toml|sql|jsonl?)|>)(?::\d+)+")
_LINE = re.compile(r"\bline \d+")


@dataclass(frozen=True)
class AcceptedDoubt:
    """A doubt that the authors know of. It is still shown, but the result can pass.

    A subject must match the doubt's `subject` in the JSON, or one item of it if that is a list.
    Without a line number, as in `task Till.tidy (till.py)`, it covers every line. With one it
    covers a single place, and follows that place when an edit moves it.
    """

    kind: str
    """The kind of doubt, as the JSON names it, such as `hidden_state`."""
    because: str
    """The reason why it hides no bug."""
    subjects: tuple[str, ...] = ()
    """The variables, actions or other things that it is about. By default any, also future ones."""
    implementation: str = ""
    """The implementation that it is about. By default the spec and all implementations."""
    instances: tuple[str, ...] = ()
    """The instances whose checks have the doubt, if it is about the spec. By default all."""

    def validate(self) -> None:
        """Raise UsageError unless the kind can be accepted, and there is a reason."""
        kinds = {name.lower(): kind for name, kind in BY_NAME.items()}
        kind = kinds.get(self.kind)
        if kind is None and self.kind not in _RETIRED_KINDS:
            error = unknown("doubt", self.kind, ACCEPTABLE_KINDS, only_close=True)
            raise UsageError(f"{error}\n  `quorate ci --json -` gives the kind of each doubt")
        if kind is not None and kind.class_ is OmissionClass.BUG:
            raise UsageError(f"{self.kind!r} cannot be accepted: {kind.remedy}")
        if not self.because.strip():
            raise UsageError("'because' is empty: say why this doubt hides no bug")
        if self.implementation and self.instances:
            raise UsageError("`instances` is for doubts about the spec, without `implementation`")

    def is_for(self, implementation: str, instance: str) -> bool:
        """True if it applies to the test of some code or, without that, to an instance's check."""
        if self.instances:
            return not implementation and instance in self.instances
        return self.implementation in ("", implementation)

    def names(self, omission: Omission) -> bool:
        """True if it names the omission's kind, or its variant of that kind."""
        return self.kind in (omission.kind.name.lower(), omission.variant.name.lower())

    def covers(self, omission: Omission, subject: str) -> bool:
        """True if it names the omission's kind and one of its subjects."""
        if not self.names(omission):
            return False
        return not self.subjects or not spellings(subject, omission.subject).isdisjoint(
            self.subjects
        )

    def as_toml(self, table: str = ACCEPTED_DOUBTS) -> str:
        """The entry as a row of a table."""
        keys = ("kind", "subjects", "implementation", "instances")
        lines = [_assignment(key, getattr(self, key)) for key in keys if getattr(self, key)]
        return "\n".join([f"[[{table}]]", *lines, _assignment("because", self.because)])


def require_subjects(row: TomlEntry) -> None:
    """Raise FileError for an entry whose list of subjects is empty, since that would accept any."""
    if row.value.get("subjects") == []:
        raise row.error("`subjects` is empty: name some, or leave it out to accept any")


def entries_for(doubts: Iterable[Omission], implementation: str = "") -> list[AcceptedDoubt]:
    """The narrowest entries that would accept some doubts. They lack reasons."""
    subjects: dict[str, dict[str, None]] = {}
    for doubt in doubts:
        lasting = map(without_lines, doubt.subjects)
        subjects.setdefault(doubt.kind.name.lower(), {}).update(dict.fromkeys(lasting))
    # Only an entry without subjects covers a doubt that has none.
    return [
        AcceptedDoubt(kind, "", () if "" in names else tuple(names), implementation)
        for kind, names in subjects.items()
    ]


def advice_to_accept(entries: Iterable[AcceptedDoubt], manifest: str) -> str:
    """Some entries to paste: into the file of a manifest or, without one, into `pyproject.toml`."""
    table = ACCEPTED_DOUBTS if manifest else f"tool.quorate.{ACCEPTED_DOUBTS}"
    advice = (
        f"Remove the cause, or add this to {manifest or 'pyproject.toml'} and fill in `because`:"
    )
    return "\n\n".join([advice, *(entry.as_toml(table) for entry in entries)])


def _assignment(key: str, value: str | tuple[str, ...]) -> str:
    line = f"{key} = {json.dumps(value, ensure_ascii=False)}"
    if isinstance(value, str) or len(line) <= _WIDTH:
        return line
    items = "".join(f"{json.dumps(item, ensure_ascii=False)},\n" for item in value)
    return f"{key} = [\n{textwrap.indent(items, '    ')}]"


def without_lines(subject: str) -> str:
    """A subject in words that stay the same when an edit moves its lines."""
    return _LINE.sub("a line", _FILE_AND_LINE.sub(r"\1", subject))


def spellings(*subjects: str) -> set[str]:
    """The texts by which an acceptance can name some subjects."""
    return {*subjects, *map(without_lines, subjects)}


def moved_subjects(accepted: set[str], present: set[str]) -> dict[str, str]:
    """Map the accepted subjects whose lines have moved to the present ones, in the lines' order.

    If more places have appeared than have gone, any of them may be new, so none is mapped.
    """

    def places(subjects: set[str], words: str) -> list[str]:
        alike = (subject for subject in subjects - {words} if without_lines(subject) == words)
        return sorted(alike, key=lambda subject: (len(subject), subject))

    moved: dict[str, str] = {}
    for words in map(without_lines, accepted):
        gone = places(accepted - present, words)
        appeared = places(present - accepted, words)
        if len(appeared) <= len(gone):
            moved.update(zip(gone, appeared, strict=False))
    return moved


def with_present_lines(
    entry: AcceptedDoubt, entries: Iterable[AcceptedDoubt], omissions: Iterable[Omission]
) -> AcceptedDoubt:
    """One of some entries, with line numbers that have followed the edits of the files."""
    accepted = {
        subject for other in entries if other.kind == entry.kind for subject in other.subjects
    }
    present: set[str] = set()
    for omission in omissions:
        if entry.names(omission):
            present.update((omission.subject, *omission.subjects))
    moved = moved_subjects(accepted, present)
    return replace(entry, subjects=tuple(moved.get(subject, subject) for subject in entry.subjects))


def with_reasons(
    omissions: Iterable[Omission], accepted: Sequence[AcceptedDoubt]
) -> Iterator[Omission]:
    """Give each accepted doubt its reason. A list is split if only some of it is accepted."""
    for omission in omissions:
        by_reason: dict[str, list[str]] = {}
        for subject in omission.subjects if omission.is_doubt and not omission.accepted else ():
            reasons = (entry.because for entry in accepted if entry.covers(omission, subject))
            by_reason.setdefault(" ".join(next(reasons, "").split()), []).append(subject)
        if not any(by_reason):
            yield omission
            continue
        for reason, subjects in by_reason.items():
            yield replace(
                omission, subject=", ".join(subjects), parts=tuple(subjects), accepted=reason
            )
