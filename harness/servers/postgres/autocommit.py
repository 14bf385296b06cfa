"""Gives a request in autocommit its commit as a second request, if it both reads and writes.

Two of `INSERT ... WHERE NOT EXISTS` race only if the second begins before the first has committed.
So the relay opens a transaction, and holds back the answer until it has ended that.
"""

from __future__ import annotations

from collections.abc import Iterator

from quorate.support.omissions import Omission, OmissionKind

from . import messages
from .queries import Trait
from .statements import Statement

_FIT_FOR_A_BLOCK = frozenset(
    {"select", "with", "values", "table", "insert", "update", "delete", "merge"}
    | {"call", "do", "set", "lock", "notify"}
)
_RACING = frozenset({Trait.READS, Trait.WRITES})


class ImplicitCommit(Statement):
    """The end of a transaction that the relay has opened."""

    def __init__(self, codec: str) -> None:
        payload = messages.aside("COMMIT") + messages.SYNC
        super().__init__(payload, kinds=messages.ASIDE_KINDS + b"S", codec=codec)

    @property
    def text(self) -> str:
        """See `Request`."""
        return "(autocommit)"


def needs_own_commit(statement: Statement, traits: frozenset[Trait]) -> bool:
    """True if a request outside a transaction may race, and means the same within one."""
    return (
        traits >= _RACING
        and statement.kinds.endswith((b"Q", b"ES"))
        and all(command.verb in _FIT_FOR_A_BLOCK for command in statement.query.commands)
        and not commits_within(statement, traits)
    )


def commits_within(statement: Statement, traits: frozenset[Trait]) -> bool:
    """True if a request may end a transaction by a statement of its own, or of a procedure."""
    verbs = {command.verb for command in statement.query.commands}
    return bool(verbs & {"commit", "end"} or (verbs & {"call", "do"} and Trait.COMMITS in traits))


def untried_races(statement: Statement, traits: frozenset[Trait]) -> Iterator[Omission]:
    """Name a request into whose middle another could come in production."""
    if traits >= _RACING:
        is_whole = commits_within(statement, traits)
        kind = OmissionKind.UNDIVIDED_TRANSACTION if is_whole else OmissionKind.UNDIVIDED_REQUEST
        yield kind.of("; ".join(dict.fromkeys(x.verb.upper() for x in statement.query.commands)))
