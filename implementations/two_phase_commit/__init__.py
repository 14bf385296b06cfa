"""Two-phase commit as sans-IO cores: events in, effects out, nothing else.

Each process runs one `Coordinator` or `Participant` for any number of transactions, and drives it
as described in `runtime.contract`. After a crash, `recover` rebuilds it from the log.

The protocol is that of Bernstein, Hadzilacos and Goodman, "Concurrency Control and Recovery in
Database Systems" (1987), section 7.4, with cooperative termination. The options choose presumed
abort or presumed commit (Mohan, Lindsay, Obermarck, "Transaction Management in the R* Distributed
Database Management System", 1986), or the non-blocking variant that forwards decisions (Babaoglu,
Toueg, "Non-Blocking Atomic Commitment", 1993).

Network contract. With cooperative termination, messages may be lost, copied, reordered and delayed
without bound, but not altered, and timers may run out at any time. Every transaction ends once all
sites are up and messages arrive again. A transaction's name is used once. Two things need more:

- `Forget(t, copies=False)` needs a bound on the lifetime of messages: see `Forget`.
- `TerminationMode.FORWARDING` needs no loss between running sites, and a bound on the delay of
  messages and their copies. `TimerKind.DECISION` must outlast the voting and all forwarding.
"""

from quorate.runtime.contract import (
    DamagedRecordError,
    LocalError,
    Persist,
    ProtocolError,
    RemoteError,
    Send,
)

from . import flaws as flaws  # registers the flawed variants
from .backup import BackupCoordinator
from .coordinator import Coordinator, CoordinatorTransaction
from .effects import (
    CancelTimer,
    Decided,
    DecisionReady,
    Effect,
    Ended,
    ProceedWhenSent,
    SetTimer,
    TimerKind,
    VoteRequested,
)
from .events import (
    BackupEvent,
    CastVote,
    CoordinatorEvent,
    Decide,
    Enlist,
    Forget,
    ParticipantEvent,
    Proceed,
    Received,
    Request,
    TakeOver,
    TimedOut,
)
from .messages import (
    Acknowledgement,
    Decision,
    DecisionNotice,
    DecisionRequest,
    Message,
    Uncertain,
    Vote,
    VoteReply,
    VoteRequest,
)
from .options import PresumedOutcome, TerminationMode, TwoPhaseFlaw, TwoPhaseOptions
from .participant import Participant, ParticipantTransaction
from .records import (
    DecisionRecord,
    EndRecord,
    Record,
    StartRecord,
    YesRecord,
    decode,
    encode,
    load,
    persist,
)

__all__ = [
    # cores
    "Coordinator",
    "CoordinatorTransaction",
    "Participant",
    "ParticipantTransaction",
    "BackupCoordinator",
    "TwoPhaseOptions",
    "PresumedOutcome",
    "TerminationMode",
    "TwoPhaseFlaw",
    # events
    "CoordinatorEvent",
    "ParticipantEvent",
    "BackupEvent",
    "Request",
    "Received",
    "Decide",
    "TimedOut",
    "Proceed",
    "Enlist",
    "CastVote",
    "Forget",
    "TakeOver",
    # effects
    "Effect",
    "Send",
    "Persist",
    "SetTimer",
    "CancelTimer",
    "TimerKind",
    "VoteRequested",
    "DecisionReady",
    "ProceedWhenSent",
    "Decided",
    "Ended",
    # messages
    "Message",
    "VoteRequest",
    "VoteReply",
    "DecisionNotice",
    "Acknowledgement",
    "DecisionRequest",
    "Uncertain",
    "Vote",
    "Decision",
    # durable records
    "Record",
    "StartRecord",
    "YesRecord",
    "DecisionRecord",
    "EndRecord",
    "encode",
    "decode",
    "load",
    "persist",
    # errors
    "ProtocolError",
    "LocalError",
    "RemoteError",
    "DamagedRecordError",
]
