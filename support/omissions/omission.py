"""One thing that a result does not cover."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import Enum

from ..limits import Cause
from .classes import OmissionClass
from .interfaces import Interface
from .places import SourceLine
from .table import RECORDS


class BaseKind(Enum):
    """The methods of `OmissionKind` and `Variant`, which have the members."""

    def __init__(self, _number: int) -> None:
        record = RECORDS[self.name]
        self.topic = record.topic
        self.cause = record.cause
        self.template = record.text
        self.shown = record.shown
        self.meaning = record.meaning
        self.remedy_template = record.remedy
        self.remedy = Interface.SESSION.worded(record.remedy)
        self.class_ = record.class_
        self.is_doubt = record.class_ is not OmissionClass.INFORMATION

    @property
    def kind(self) -> BaseKind:
        """The kind that results name."""
        return self

    def of(
        self,
        subject: str = "",
        detail: str = "",
        place: SourceLine | None = None,
        *,
        cause: Cause | None = None,
    ) -> Omission:
        """An omission of this kind, with another `cause` if the usual one is not true of it."""
        return Omission(self, self.is_doubt, subject, detail, place, own_cause=cause)

    def each(self, subjects: Iterable[str]) -> list[Omission]:
        """An omission of this kind for each subject."""
        return [self.of(subject) for subject in subjects]

    def listing(self, things: Iterable[str]) -> Omission:
        """One omission of this kind whose subject names each of some things once."""
        parts = tuple(dict.fromkeys(things))
        return Omission(self, self.is_doubt, ", ".join(parts), parts=parts)


@dataclass(frozen=True)
class Omission:
    """One thing that a result does not cover.

    `subject` is an action, a variable, a property or a phrase, and `place` its line in the user's
    files. In a result of several runs, `scope` names those that it is true of. If the subject is a
    list, `parts` has its items. `steps` are the actions in which it could hide a mistake.
    `accepted` is the reason with which a manifest accepts a doubt. `own_remedy` and `own_cause`
    replace those of its kind. `variant` is the case of its kind, or else the kind itself.
    Its remedy is worded for the `interface`.
    """

    variant: BaseKind
    is_doubt: bool
    subject: str = ""
    detail: str = ""
    place: SourceLine | None = None
    scope: str = ""
    parts: tuple[str, ...] = field(default=(), compare=False, repr=False)
    steps: tuple[str, ...] = field(default=(), compare=False, repr=False)
    accepted: str = field(default="", repr=False)
    own_remedy: str = field(default="", repr=False)
    own_cause: Cause | None = field(default=None, compare=False, repr=False)
    interface: Interface = field(default=Interface.SESSION, compare=False, repr=False)

    @property
    def kind(self) -> BaseKind:
        """Its `OmissionKind`."""
        return self.variant.kind

    @property
    def class_(self) -> OmissionClass:
        """The class of its kind, or information where it cannot turn the verdict."""
        return self.kind.class_ if self.is_doubt else OmissionClass.INFORMATION

    @property
    def cause(self) -> Cause:
        """The reason why the result leaves it out."""
        return self.own_cause or self.variant.cause

    @property
    def subjects(self) -> tuple[str, ...]:
        """The items of its subject, or else the subject alone."""
        return self.parts or (self.subject,)

    @property
    def remedy(self) -> str:
        """The step that would close it."""
        return self.interface.worded(self.own_remedy or self.variant.remedy_template)

    def __str__(self) -> str:
        parts = self.scope, self.variant.template.format(self.subject), self.detail
        text = ": ".join(filter(None, parts))
        if self.steps:
            text += f", so mistakes in {', '.join(self.steps)} may go unseen"
        return text
