"""The roles of one instance, each with the way in which it is known."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from enum import Enum
from typing import NamedTuple

from quorate.support.omissions import Omission, OmissionKind

from . import words


class Role(Enum):
    """A part that a name can play in a spec. The value is its key under `[roles]` in a manifest."""

    NODES = "nodes"
    NETWORK = "network"
    TYPE_FIELDS = "type_fields"
    SENDERS = "senders"
    RECEIVERS = "receivers"
    BOUNDS = "bounds"
    TYPE_INVARIANTS = "type_invariants"
    NO_VALUE = "no_value"

    @property
    def noun(self) -> str:
        """The words for one name in this role."""
        return _ABOUT[self][0]

    def is_suggested_by(self, name: str) -> bool:
        """True for one of the usual names."""
        return bool(_ABOUT[self][1](name))

    def line(self, names: Iterable[str]) -> str:
        """The line of a manifest that gives exactly these names the role."""
        return f"{self.value} = {json.dumps(list(dict.fromkeys(names)), ensure_ascii=False)}"


_ABOUT: dict[Role, tuple[str, Callable[[str], object]]] = {
    Role.NODES: ("a set of nodes", words.NODES.fullmatch),
    Role.NETWORK: ("a network", words.NETWORK.fullmatch),
    Role.TYPE_FIELDS: ("the type of a message", words.TYPE_FIELDS.__contains__),
    Role.SENDERS: ("the sender of a message", words.SENDERS.__contains__),
    Role.RECEIVERS: ("the receiver of a message", words.RECEIVERS.__contains__),
    Role.BOUNDS: ("a bound of the model", words.BOUNDS.fullmatch),
    Role.TYPE_INVARIANTS: ("a type invariant", words.TYPE_INVARIANTS.fullmatch),
    Role.NO_VALUE: ('"no value"', words.NO_VALUE.fullmatch),
}


class Guess(NamedTuple):
    """A name that is taken to play a role only because of its spelling."""

    role: Role
    name: str


@dataclass(frozen=True)
class SpecRoles:
    """The names that play each role.

    1. A role in `declared` is played by exactly those names, which may be none.
    2. Any other role is played by the names that are `derived` from what the spec does, and is
       guessed for the usual names.
    3. A guess may order work or draw a picture. Where it skips a test or excuses a broken claim,
       the result has its `doubt`.
    """

    declared: Mapping[Role, tuple[str, ...]] = field(default_factory=dict)
    derived: Mapping[Role, tuple[str, ...]] = field(default_factory=dict)

    def __hash__(self) -> int:
        return hash((frozenset(self.declared.values()), frozenset(self.derived.values())))

    @property
    def senders(self) -> tuple[str, ...]:
        """The fields and parameters with a message's sender. The first that it has counts."""
        return self.declared.get(Role.SENDERS, words.SENDERS)

    @property
    def receivers(self) -> tuple[str, ...]:
        """The same for its receiver."""
        return self.declared.get(Role.RECEIVERS, words.RECEIVERS)

    @property
    def ends(self) -> tuple[str, ...]:
        """The `senders` and the `receivers`."""
        return *self.senders, *self.receivers

    def plays(self, role: Role, name: str) -> bool:
        """True if a name plays a role, for whatever reason."""
        if role in self.declared:
            return name in self.declared[role]
        return name in self.derived.get(role, ()) or role.is_suggested_by(name)

    def names(self, role: Role, among: Iterable[str]) -> list[str]:
        """Those of some names that play a role, for whatever reason."""
        return [name for name in among if self.plays(role, name)]

    def guesses(self, role: Role, among: Iterable[str]) -> list[str]:
        """Those of some names that are only guessed to play a role."""
        known = self.declared.get(role, self.derived.get(role, ()))
        return [name for name in self.names(role, among) if name not in known]

    def with_declared(self, role: Role, names: Iterable[str]) -> SpecRoles:
        """The roles with a declaration from elsewhere, such as an adapter, which takes priority."""
        return replace(self, declared={**self.declared, role: tuple(names)})

    def with_derived(self, role: Role, names: Iterable[str]) -> SpecRoles:
        """The roles with further names that are known by what the spec does."""
        known = sorted({*self.derived.get(role, ()), *names})
        return replace(self, derived={**self.derived, role: tuple(known)})

    def doubt(self, role: Role, name: str, effect: str, among: Iterable[str] = ()) -> Omission:
        """The doubt about a guess that has had an `effect`, with the lines that settle it.

        A declaration is complete, so the lines keep the others `among` the spec's names.
        """
        playing = [*self.derived.get(role, ()), *self.names(role, among), name]
        others = [other for other in playing if other != name]
        remedy = (
            f"under [roles] in the manifest, write `{role.line(playing)}` if that is right, "
            f"and `{role.line(others)}` if not"
        )
        doubt = OmissionKind.GUESSED_ROLE.of(f"`{name}` is taken to be {role.noun}", effect)
        return replace(doubt, own_remedy=remedy)

    def unrecognised(self, role: Role, name: str, effect: str, among: Iterable[str]) -> Omission:
        """The same for a name that might play a role, but is none of the usual ones."""
        others = [other for other in self.names(role, among) if other != name]
        remedy = (
            f"under [roles] in the manifest, write `{role.line([*others, name])}` if it is, "
            f"and `{role.line(others)}` if not"
        )
        doubt = OmissionKind.GUESSED_ROLE.of(f"`{name}` is not taken to be {role.noun}", effect)
        return replace(doubt, own_remedy=remedy)


UNDECLARED = SpecRoles()
"""The roles where nothing is known of the spec."""
