"""The arguments from which any core is opened."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from typing import Any, TypeVar, cast

from .errors import LocalError
from .schema import conform, hints

T = TypeVar("T")


@dataclass(frozen=True)
class NodeSetup:
    """One node's place in a system."""

    name: str
    nodes: tuple[str, ...]
    """The nodes that run this kind of core, in the same order everywhere; a client's servers."""
    options: Mapping[str, Any] = field(default_factory=dict)
    """The protocol's options by name, as its own values or as those of JSON."""
    flaws: frozenset[str] = frozenset()
    """The names of the known mistakes to switch on."""
    now: int = 0
    """The time of the `Clock`, in milliseconds."""
    nonce: int = 0
    """A number that no other start of this node has: 63 random bits will do."""
    known: set[str] = field(default_factory=set, init=False, repr=False, compare=False)
    """The names of the options that the core has asked for."""

    @property
    def server(self) -> str:
        """The first node: a client's only server, or the first owner. Raises LocalError."""
        if not self.nodes:
            raise LocalError(f"{self.name} needs at least one node")
        return self.nodes[0]

    def get(self, name: str, kind: Any, default: Any) -> Any:
        """An option of a type, or its default. Raises LocalError."""
        self.known.add(name)
        return _typed(name, self.options[name], kind) if name in self.options else default

    def fill(self, kind: type[T], **defaults: Any) -> T:
        """A dataclass of options, with the flaws if it has a field for them."""
        given = dict(defaults)
        for name, of in hints(kind).items():
            if name == "flaws":
                given[name] = _typed(name, self.flaws, of)
            elif (value := self.get(name, of, ...)) is not ...:
                given[name] = value
        needed = (one.name for one in fields(cast(Any, kind)) if one.default is one.default_factory)
        if missing := [name for name in needed if name not in given]:
            raise LocalError(f"the option {missing[0]!r} is missing")
        return kind(**given)


def _typed(name: str, value: Any, kind: Any) -> Any:
    try:
        return conform(value, kind, loose=True)
    except ValueError as error:
        raise LocalError(f"{name}: {error}") from error
