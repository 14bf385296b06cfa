"""One thing that a result does not cover."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import Enum
from typing import Self

from .places import SourceLine
from .remedies import REMEDIES

_SHORT = 45  # characters


class BaseKind(Enum):
    """The methods of `OmissionKind`, which has all members."""

    def __new__(cls, *_: object) -> Self:
        """Number the kinds, since several have the same words."""
        kind = object.__new__(cls)
        kind._value_ = len(cls.__members__)
        return kind

    def __init__(self, is_doubt: bool, template: str) -> None:
        self.is_doubt = is_doubt
        self.template = template
        self.remedy = REMEDIES[self.name]

    def of(self, subject: str = "", detail: str = "", place: SourceLine | None = None) -> Omission:
        """An omission of this kind."""
        return Omission(self, self.is_doubt, subject, detail, place)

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
    `accepted` is the reason with which a manifest accepts a doubt. `own_remedy` replaces the remedy
    of its kind. A doubt with a version in `since` stops only projects whose `strict` names that
    version or a later one.
    """

    kind: BaseKind
    is_doubt: bool
    subject: str = ""
    detail: str = ""
    place: SourceLine | None = None
    scope: str = ""
    parts: tuple[str, ...] = field(default=(), compare=False, repr=False)
    steps: tuple[str, ...] = field(default=(), compare=False, repr=False)
    accepted: str = field(default="", repr=False)
    own_remedy: str = field(default="", repr=False)
    since: str = field(default="", repr=False)

    @property
    def subjects(self) -> tuple[str, ...]:
        """The items of its subject, or else the subject alone."""
        return self.parts or (self.subject,)

    @property
    def remedy(self) -> str:
        """The step that would close it."""
        return self.own_remedy or self.kind.remedy

    def __str__(self) -> str:
        parts = self.scope, self.kind.template.format(self.subject), self.detail
        text = ": ".join(filter(None, parts))
        if self.steps:
            text += f", so mistakes in {', '.join(self.steps)} may go unseen"
        return text

    @property
    def brief(self) -> str:
        """Its text, without a long list or detail."""
        lead = self.kind.template.removesuffix(" than {}").partition(": ")[0]
        return (
            str(self) if len(str(self)) <= _SHORT else lead.format(self.subject.partition(": ")[0])
        )
