"""Messages, events and effects of three-phase commit.

Sites are named by strings. A transaction has one coordinator and an ordered list of participants;
the order is the line of succession: when the coordinator is gone the first participant that is up
takes over, then the next (BHG 1987, section 7.5: the election protocol's linear order).
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum
from typing import Any, ClassVar, TypeVar

from quorate.runtime import contract
from quorate.runtime.contract import Discard, LocalError, Received, Send

R_co = TypeVar("R_co", covariant=True)


class SiteState(Enum):
    """A site's state in a transaction, with the letters of Skeen 1981, figure 3."""

    INITIAL = "q"  # has not voted, may abort alone
    UNCERTAIN = "w"  # voted yes and knows nothing about the others; the coordinator: collects votes
    PREPARED = "p"  # knows that all voted yes ("committable")
    COMMITTED = "c"
    ABORTED = "a"


class Decision(Enum):
    """The two outcomes of a transaction."""

    COMMIT = "commit"
    ABORT = "abort"


@dataclass(frozen=True, slots=True)
class VoteRequest:
    """Coordinator to participant: vote on a transaction, together with these participants."""

    transaction: str
    participants: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Vote:
    """Participant to coordinator: its vote, given once."""

    transaction: str
    yes: bool


@dataclass(frozen=True, slots=True)
class PreCommit:
    """Coordinator or backup to participant: all voted yes."""

    transaction: str


@dataclass(frozen=True, slots=True)
class Acknowledge:
    """Answer to PreCommit: I am prepared."""

    transaction: str


@dataclass(frozen=True, slots=True)
class Decide:
    """The decision, from a site that has made it."""

    transaction: str
    decision: Decision


@dataclass(frozen=True, slots=True)
class StateRequest:
    """Backup to participant: I have taken over, where do you stand?"""

    transaction: str


@dataclass(frozen=True, slots=True)
class StateReport:
    """Answer to StateRequest."""

    transaction: str
    state: SiteState


@dataclass(frozen=True, slots=True)
class TakeOver:
    """Participant to the next in line: all before you are down, it is your turn (UR-ELECTED)."""

    transaction: str


@dataclass(frozen=True, slots=True)
class DecisionRequest:
    """Does the receiver know the decision? Asked by a recovering site."""

    transaction: str


Message = (
    VoteRequest
    | Vote
    | PreCommit
    | Acknowledge
    | Decide
    | StateRequest
    | StateReport
    | TakeOver
    | DecisionRequest
)


@dataclass(frozen=True, slots=True)
class Begin:
    """The application starts a transaction at its coordinator; `participants` in succession."""

    transaction: str
    participants: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class VoteCast:
    """The resource manager's answer to AskVote."""

    transaction: str
    yes: bool


@dataclass(frozen=True, slots=True)
class GiveUp:
    """The resource manager aborts a transaction that it has not voted on (BHG 7.5, step 2)."""

    transaction: str


@dataclass(frozen=True, slots=True)
class Forget:
    """Every site has decided for good: drop the transaction and its records.

    A late message then looks like a new transaction, whose outcome the application must ignore.
    """

    transaction: str


@dataclass(frozen=True, slots=True)
class TimedOut(contract.NamedKey, contract.TimedOut[str]):
    """The transaction's timer ran out: the sites it still waits for are taken to be down."""

    transaction: str


@dataclass(frozen=True, slots=True)
class SiteDown:
    """The failure detector reports a crash. This affects only the answers awaited now."""

    site: str


Event = Begin | Received[Message] | VoteCast | GiveUp | contract.TimedOut[str] | SiteDown | Forget


@dataclass(frozen=True, slots=True)
class StateRecord:
    """A record for the log: a transaction entered a state at this site.

    1. The last record of a transaction and role is its durable state, never q.
    2. `coordinator` is the site itself exactly in the coordinator's records.
    3. Both `coordinator` and `participants` are empty where a participant aborted a transaction
       before its VoteRequest came.
    """

    transaction: str
    state: SiteState
    coordinator: str = ""
    participants: tuple[str, ...] = ()


@dataclass(frozen=True)
class Persist(contract.Persist[R_co]):
    """Write a record. Three-phase commit forces every record."""

    forced: ClassVar[bool] = True  # type: ignore[misc]


@dataclass(frozen=True, slots=True)
class AskVote:
    """Ask the resource manager to prepare and vote; the answer comes as VoteCast."""

    transaction: str


@dataclass(frozen=True, slots=True)
class Notify:
    """Tell the application the decision. Repeated after a recovery."""

    transaction: str
    decision: Decision


@dataclass(frozen=True, slots=True)
class SetTimer(contract.NamedKey, contract.SetTimer[str]):
    """Start the transaction's timer anew, replacing one that runs."""

    transaction: str


@dataclass(frozen=True, slots=True)
class CancelTimer(contract.NamedKey, contract.CancelTimer[str]):
    """Stop the transaction's timer."""

    transaction: str


Effect = Persist[StateRecord] | Send[Message] | AskVote | Notify | SetTimer | CancelTimer | Discard


def forget(transactions: dict[str, Any], name: str) -> tuple[Discard]:
    """Carry out `Forget` on a core's table. Raises LocalError unless the transaction is decided."""
    if name not in transactions or transactions[name].state.name not in ("COMMITTED", "ABORTED"):
        raise LocalError(f"transaction {name!r} is not decided here")
    del transactions[name]
    return (Discard((name,)),)


FLAWS = {
    "backup_skips_phase1": "a prepared backup commits without first preparing the uncertain ones",
    "uncertain_means_commit": "the termination rule commits when all sites are uncertain",
    "recover_p_commits": "a recovering participant that was prepared commits alone",
    "recover_aborts": "a recovering participant that was uncertain or prepared aborts alone",
    "mixed_means_abort": "the termination rule aborts where some are prepared, some uncertain",
}
"""The names of the known mistakes in `flaws.py`."""


def check_flaws(flaws: frozenset[str], known: Mapping[str, str] = FLAWS) -> frozenset[str]:
    """Return the flaws, or raise LocalError for an unknown name."""
    unknown = sorted(flaws - known.keys())
    if unknown:
        raise LocalError(f"unknown flaws {unknown}, the known ones are {sorted(known)}")
    return flaws
