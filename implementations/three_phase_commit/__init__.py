"""Three-phase commit without input or output of its own: events in, effects out.

Skeen, 'Nonblocking Commit Protocols' (SIGMOD 1981), as in Bernstein, Hadzilacos and Goodman,
'Concurrency Control and Recovery in Database Systems' (1987), section 7.5, with the quorumless
termination protocol: sites crash and recover, and time-outs tell who is down. It does not survive a
network that partitions; `quorum.QuorumSite` (Skeen 1982, Keidar and Dolev 1998) does.

Network contract (`quorum` has its own). Messages may be copied and reordered, and may arrive after
their sender or receiver has crashed and restarted. None may be lost between running sites, or a
transaction can block. `TimedOut` and `SiteDown` may come only if the awaited sites have crashed, or
sites can disagree; a recovering site may time out at any time. With timers alone, that takes a
bound on delays, and a follower must wait longer than its leader needs with all its own time-outs.
Sites that never crashed decide without the others. The rest decide once all sites are up again.
"""

from quorate.runtime.contract import LocalError, Received, RecordLog, RemoteError, Send
from quorate.runtime.contract import ProtocolError as CommitError

from . import flaws as flaws  # registers the flawed variants
from .coordinator import Coordinator, CoordinatorTransaction
from .messages import (
    FLAWS,
    Acknowledge,
    AskVote,
    Begin,
    CancelTimer,
    Decide,
    Decision,
    DecisionRequest,
    Effect,
    Event,
    Forget,
    GiveUp,
    Message,
    Notify,
    Persist,
    PreCommit,
    SetTimer,
    SiteDown,
    SiteState,
    StateRecord,
    StateReport,
    StateRequest,
    TakeOver,
    TimedOut,
    Vote,
    VoteCast,
    VoteRequest,
)
from .participant import (
    Following,
    Participant,
    ParticipantTransaction,
    Polling,
    Preparing,
    Recovering,
)
from .records import load, persist

__all__ = [
    # cores and their states
    "Coordinator",
    "CoordinatorTransaction",
    "Participant",
    "ParticipantTransaction",
    "Following",
    "Polling",
    "Preparing",
    "Recovering",
    "SiteState",
    "Decision",
    "FLAWS",
    # the log
    "StateRecord",
    "RecordLog",
    "persist",
    "load",
    # events
    "Event",
    "Begin",
    "Received",
    "VoteCast",
    "Forget",
    "GiveUp",
    "TimedOut",
    "SiteDown",
    # effects
    "Effect",
    "Persist",
    "Send",
    "AskVote",
    "Notify",
    "SetTimer",
    "CancelTimer",
    # messages
    "Message",
    "VoteRequest",
    "Vote",
    "PreCommit",
    "Acknowledge",
    "Decide",
    "StateRequest",
    "StateReport",
    "TakeOver",
    "DecisionRequest",
    # errors
    "CommitError",
    "LocalError",
    "RemoteError",
]
