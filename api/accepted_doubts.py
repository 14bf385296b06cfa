"""Applies a manifest's accepted doubts to the result of one check, campaign or replay."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.support.omissions import Omission, OmissionKind
from quorate.support.omissions.acceptances import AcceptedDoubt, with_present_lines, with_reasons

from .catalog.manifest import Manifest
from .running.instances import CORRECT


def acceptances_for(manifest: Manifest, code: str, instance: str) -> tuple[AcceptedDoubt, ...]:
    """The entries for an implementation or else an instance, whose key `empty` has reasons too."""
    found = [entry for entry in manifest.accepted_doubts if entry.is_for(code, instance)]
    kind = OmissionKind.EMPTY_CLAIM.name.lower()
    for entry in manifest.instances:
        if entry.name == instance and not code:
            found += [AcceptedDoubt(kind, str(why), (claim,)) for claim, why in entry.empty.items()]
    return tuple(found)


def as_accepted(
    omissions: Sequence[Omission], manifest: Manifest | None, *, code: str = "", instance: str = ""
) -> tuple[Omission, ...]:
    """The omissions, with the manifest's reason in each doubt that it accepts."""
    if manifest is None:
        return tuple(omissions)
    written = acceptances_for(manifest, code.removesuffix(CORRECT), instance)
    entries = [with_present_lines(entry, written, omissions) for entry in written]
    return tuple(with_reasons(omissions, entries))
