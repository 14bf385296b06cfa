"""The assumptions that an adapter declares: in `trusted`, `plays` and other attributes."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from quorate.language.base.kinds import Kind
from quorate.language.instance import Instance
from quorate.language.roles.library import library_networks
from quorate.language.roles.table import Role, SpecRoles
from quorate.language.values.labels import Label
from quorate.support.errors import UsageError

from .adapter import AutomaticAdapter, NamesNetwork, PlayingAdapter, TrustingAdapter


@dataclass(frozen=True)
class TrustedGuard:
    """One `condition` of an action or, if that is empty, all guards of an action or of a kind."""

    action: str | Kind
    condition: str = ""
    because: str = ""

    @property
    def name(self) -> str:
        """The entry as it is written."""
        return f"{self.action}: {self.condition}" if self.condition else str(self.action)

    def covers(self, action: str, kind: Kind, guard: str) -> bool:
        """True for a guard, given by its text, that this entry is about."""
        if self.action not in (action, kind):
            return False
        return not self.condition or _bare(self.condition) == _bare(guard)


@dataclass(frozen=True)
class Assumptions:
    """The entries of an adapter's `trusted`, and its `message_variables` if it has any."""

    entries: tuple[TrustedGuard, ...] = ()
    message_variables: frozenset[str] | None = None

    @classmethod
    def of(cls, adapter: object) -> Assumptions:
        """Read an adapter's entries. If they are a mapping, its values are the reasons."""
        trusted = adapter.trusted if isinstance(adapter, TrustingAdapter) else ()
        entries = []
        for entry in _listed(trusted, "trusted"):
            because = str(trusted[entry]) if isinstance(trusted, Mapping) else ""
            if isinstance(entry, Kind):
                entries.append(TrustedGuard(entry, because=because))
            else:
                action, _, condition = str(entry).partition(":")
                entries.append(TrustedGuard(action.strip(), condition.strip(), because))
        names = adapter.message_variables if isinstance(adapter, NamesNetwork) else None
        if names is None:
            return cls(tuple(entries))
        return cls(tuple(entries), frozenset(map(str, _listed(names, "message_variables"))))

    def roles_in(self, instance: Instance) -> SpecRoles:
        """The roles of an instance for this adapter, whose network replaces the manifest's."""
        if self.message_variables is None:
            return instance.roles.with_derived(Role.NETWORK, library_networks(instance.spec))
        return instance.roles.with_declared(Role.NETWORK, sorted(self.message_variables))

    def covers(self, action: str, kind: Kind, guard: str = "") -> bool:
        """True if a guard is assumed. Without a text, all guards of the action have to be."""
        return any(entry.covers(action, kind, guard) for entry in self.entries)

    def covers_kind(self, kind: Kind) -> bool:
        """True if all guards of a whole kind of action are assumed."""
        return any(entry.action is kind for entry in self.entries)


def is_trusted(adapter: object, label: Label) -> bool:
    """True if an adapter lists a step's whole action, or its kind, in `trusted`."""
    return Assumptions.of(adapter).covers(label.action, label.kind)


def played_actions(adapter: object) -> dict[str, str]:
    """The actions in an adapter's `plays`, each with its reason if it has one."""
    plays = adapter.plays if isinstance(adapter, PlayingAdapter) else ()
    reasons = plays if isinstance(plays, Mapping) else {}
    return {str(name): str(reasons.get(name, "")) for name in _listed(plays, "plays")}


def listed_as_automatic(adapter: object) -> tuple[str, ...]:
    """The actions in an adapter's `automatic`."""
    automatic = adapter.automatic if isinstance(adapter, AutomaticAdapter) else ()
    return tuple(map(str, _listed(automatic, "automatic")))


def _listed(value: object, attribute: str) -> Iterable[object]:
    """The entries of an attribute of the adapter, which may be a single one."""
    if isinstance(value, str | Kind):
        return (value,)
    if not isinstance(value, Iterable):
        raise UsageError(f"the adapter's `{attribute}` has to be a tuple of names, not {value!r}")
    return value


def _bare(condition: str) -> str:
    """A condition without the spacing, the kind of quotes and the `self.` that may differ."""
    return re.sub(r"\bself\.|\s", "", condition).replace("'", '"')
