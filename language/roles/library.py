"""The roles in Quorate's own specs and mixins, whose names are no guess."""

from __future__ import annotations

from quorate.support.annotations import annotations_of

from .table import Role


def library_networks(spec: type | None) -> list[str]:
    """The networks that a class inherits from the library."""
    owners = spec.__mro__ if spec else ()
    ours = (owner for owner in owners if owner.__module__.split(".")[:2] == ["quorate", "models"])
    return [x for owner in ours for x in annotations_of(owner) if Role.NETWORK.is_suggested_by(x)]
