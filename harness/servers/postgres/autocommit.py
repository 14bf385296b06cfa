"""Gives a request that writes in autocommit its commit as a second request.

A row can be committed after one with a later id, and two of `INSERT ... WHERE NOT EXISTS` can race.
So the relay opens a transaction, and holds back the answer until it has ended that.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from quorate.support.omissions import Omission, OmissionKind

from . import messages, sql
from .queries import Trait
from .statements import Statement

_FIT_FOR_A_BLOCK = sql.PLAIN | {"call", "do", "set", "lock", "notify", "execute"}
_RACING = frozenset({Trait.READS, Trait.WRITES})
_UNDIVIDED = OmissionKind.UNDIVIDED_REQUEST, OmissionKind.UNDIVIDED_TRANSACTION


class ImplicitCommit(Statement):
    """The end of a transaction that the relay has opened."""

    def __init__(self, codec: str) -> None:
        payload = messages.aside("COMMIT") + messages.SYNC
        super().__init__(payload, kinds=messages.ASIDE_KINDS + b"S", codec=codec)

    @property
    def text(self) -> str:
        """See `Request`."""
        return "(autocommit)"


def needs_own_commit(statement: Statement, traits: frozenset[Trait], rules: int) -> bool:
    """True if a request outside a transaction may race, and means the same within one."""
    verbs = statement.query.verbs
    if rules > 2:
        may_race = Trait.WRITES in traits or "execute" in verbs
    else:
        may_race = traits >= _RACING and "execute" not in verbs
    return (
        may_race
        and statement.kinds.endswith((b"Q", b"ES"))
        and verbs <= _FIT_FOR_A_BLOCK
        and not commits_within(statement, traits)
    )


def commits_within(statement: Statement, traits: frozenset[Trait]) -> bool:
    """True if a request may end a transaction by a statement of its own, or of a procedure."""
    verbs = statement.query.verbs
    return bool(verbs & {"commit", "end"} or (verbs & {"call", "do"} and Trait.COMMITS in traits))


def only_commits(statement: Statement) -> bool:
    """True if a request can wait only within a commit, where no statement_timeout applies."""
    words = [command.words[:2] for command in statement.query.commands]
    if len(words) == 1:
        return words[0][0] in ("commit", "end") or words[0] == ["prepare", "transaction"]
    return isinstance(statement, ImplicitCommit) or statement.kinds == b"S"


def untried_races(
    statement: Statement, traits: frozenset[Trait], routines: Collection[str]
) -> Iterator[Omission]:
    """Name a request into whose middle another could come in production."""
    query = statement.query
    has_parts = routines or len(query.commands) > 1 or "do" in query.verbs
    if traits >= _RACING or (has_parts and traits & {Trait.SCANS, Trait.WRITES}):
        is_whole = traits >= _RACING and commits_within(statement, traits)
        kind = OmissionKind.UNDIVIDED_TRANSACTION if is_whole else OmissionKind.UNDIVIDED_REQUEST
        yield kind.of(_subject(statement, routines))


def untried_commit(
    statement: Statement, traits: frozenset[Trait], routines: Collection[str]
) -> Iterator[Omission]:
    """Name a request that was a whole transaction, if others could have met its writes or locks."""
    is_named = any(omission.kind in _UNDIVIDED for omission in statement.omissions)
    is_message = Trait.NOTIFIES in traits and not routines
    is_bare = statement.query.verbs <= {"notify", "commit"} or is_message
    if not is_named and (Trait.LOCKS in traits or (statement.commits and not is_bare)):
        yield OmissionKind.UNDIVIDED_REQUEST.of(f"{_subject(statement, routines)} and its commit")


def _subject(statement: Statement, routines: Collection[str]) -> str:
    verbs = "; ".join(dict.fromkeys(command.verb.upper() for command in statement.query.commands))
    return " ".join([verbs, *(f"{name}()" for name in sorted(routines))])
