"""Aliases that present our collections to a type checker as Python's own.

A spec stores displays and comprehensions (`self.sent = {m for m in self.sent if ...}`), which at
run time are copied into the collections of `collections.py`. Only this view makes such a store
clean under a type checker; what Python's collections can do beyond the language is refused when
the spec is loaded.
"""

from __future__ import annotations

# Imported, not assigned: beside `typing.Set`, pyright would take an alias for a variable.
from builtins import dict as Map  # noqa: N812
from builtins import list as Seq  # noqa: N812
from builtins import set as Set  # noqa: N812
from typing import TYPE_CHECKING

from ..values.core import Node

if TYPE_CHECKING:
    from typing_extensions import TypeVar

    N = TypeVar("N", bound=Node, default=Node)

    class Nodes(set[N]):
        """A set of nodes that an instance is given by its size; the nodes are interchangeable."""

    class OrderedNodes(Nodes[N]):
        """Nodes with an order (`<`), as on a ring or with ranked identifiers."""


__all__ = ["Map", "Nodes", "OrderedNodes", "Seq", "Set"]
