"""The facts that `aliases.py` and its neighbours keep about each local."""

from __future__ import annotations

import dataclasses

from ...ir.nodes import Expr, Span

Facts = frozenset[str]

LOCAL, SAME, LINK = "$", "^", "@"
UNKNOWN = "$?"  # a root that never changes: a constant, or another element of the same list
FROZEN, STORED, DEQUE = "!frozen", "!stored", "!deque"
VIEW = "!view"  # the keys, values or items of a dict among its roots
CHANGEABLE = "!changeable"  # it is not known to be a tuple or a frozenset
ITEM, GROWS, RESIZES = "[]", "+", "*"
"""Steps in the position of a change: a subscript, an append, any other method."""


@dataclasses.dataclass
class Aliases:
    """The second names and the changes of one round."""

    facts: dict[str, Facts] = dataclasses.field(default_factory=dict)  # by local
    # The locals whose object was changed since, with the place of that.
    stale: dict[str, Span | None] = dataclasses.field(default_factory=dict)
    links: list[Expr] = dataclasses.field(default_factory=list)
    # The links that read each root.
    linked: dict[str, set[str]] = dataclasses.field(default_factory=dict)
    marks: dict[int, tuple[Expr, Facts]] = dataclasses.field(
        default_factory=dict
    )  # see NOTE(marks)
    # All positions, with their sites.
    changes: list[tuple[tuple[str, ...], tuple[Span, ...]]] = dataclasses.field(
        default_factory=list
    )
    # The position that the statement at hand changes.
    writing: tuple[str, ...] = ()
    # The facts of what that statement puts in.
    gains: Facts | None = None
