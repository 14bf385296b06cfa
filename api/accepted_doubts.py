"""Applies the accepted doubts of a manifest and its project to the result of one command."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from quorate.support.files import from_here
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.omissions.acceptances import (
    AcceptedDoubt,
    advice_to_accept,
    entries_for,
    with_present_lines,
    with_reasons,
)

if TYPE_CHECKING:
    from .catalog.manifest import Manifest
    from .catalog.model import Model
    from .catalog.settings import CheckSettings


def acceptances_for(manifest: Manifest, code: str, instance: str) -> tuple[AcceptedDoubt, ...]:
    """The entries for an implementation or else an instance, whose key `empty` has reasons too."""
    found = [entry for entry in manifest.accepted_doubts if entry.is_for(code, instance)]
    kind = OmissionKind.EMPTY_CLAIM.name.lower()
    for entry in manifest.instances:
        if entry.name == instance and not code:
            found += [AcceptedDoubt(kind, str(why), (claim,)) for claim, why in entry.empty.items()]
    return tuple(found)


@dataclass(frozen=True)
class Acceptances:
    """The entries that apply to a result about a model, and about its `code` or an `instance`.

    Without a model, they are those of the project around the current folder.
    """

    model: Model | None = None
    code: str = ""
    instance: str = ""

    @classmethod
    def of_check(cls, model: Model, settings: CheckSettings, code: str = "") -> Acceptances:
        """Those for some settings. The entries of an instance hold only with its parameters."""
        entry = settings.entry
        is_listed = entry is not None and entry.parameters == settings.parameters
        return cls(model, code, entry.name if entry and is_listed else "")

    def applied(self, omissions: Sequence[Omission]) -> tuple[Omission, ...]:
        """The omissions, with the reason in each doubt that is accepted. Raises ManifestError."""
        if not any(omission.is_doubt for omission in omissions):
            return tuple(omissions)
        from .catalog.projects import project_acceptances  # A command without specs needs no more.

        written = [x for x in project_acceptances(self.model) if x.is_for(self.code, self.instance)]
        if self._manifest is not None:
            written[:0] = acceptances_for(self._manifest, self.code, self.instance)
        entries = [with_present_lines(entry, written, omissions) for entry in written]
        return tuple(with_reasons(omissions, entries))

    def advice(self, doubts: Sequence[Omission]) -> str:
        """The entries that would accept some doubts, and the file that they belong in."""
        from .catalog.built_in import is_built_in

        manifest = self._manifest
        is_listed = manifest and any(code.name == self.code for code in manifest.implementations)
        entries = entries_for(doubts, self.code if is_listed else "")
        if self.instance and not self.code:
            entries = [replace(entry, instances=(self.instance,)) for entry in entries]
        if manifest is None or is_built_in(manifest.path):
            return advice_to_accept(entries, "")
        return advice_to_accept(entries, from_here(str(manifest.path)))

    @property
    def _manifest(self) -> Manifest | None:
        return self.model.manifest if self.model else None
