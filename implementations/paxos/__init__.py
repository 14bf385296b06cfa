"""Single-decree Paxos as sans-IO cores: events in, effects out, nothing else.

A process runs any of `Proposer`, `Acceptor` and `Learner`, each for any number of instances, and
drives them as described in `runtime.contract`. After a crash, `recover` rebuilds a proposer
or acceptor from its own log. A learner has no log and asks the acceptors.

Network: messages may be lost, duplicated, reordered and delayed without limit, across restarts too;
they are not forged or altered. Safety does not rest on clocks.

Disk: a crash may come between any two effects. It leaves a prefix of the records, each whole, up to
the last forced one at least. An acceptor or proposer that has lost its log must not come back under
its name.

The protocol follows Lamport, "Paxos Made Simple" (2001), section 2. Progress requires that one
proposer eventually runs undisturbed for long enough (section 2.4).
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
from .acceptor import Acceptor, AcceptorInstance
from .effects import CancelTimer, Effect, Learned, SetTimer, TimerKind
from .events import (
    Abandon,
    AcceptorEvent,
    Ask,
    LearnerEvent,
    Propose,
    ProposerEvent,
    Received,
    TimedOut,
)
from .learner import Learner, LearnerInstance
from .messages import (
    Accept,
    Accepted,
    Ballot,
    Chosen,
    Inquiry,
    Message,
    Prepare,
    Promise,
    Refused,
    Vote,
)
from .options import PaxosFlaw, PaxosOptions
from .proposer import PaxosPhase, Proposer, ProposerInstance
from .records import AcceptorRecord, BallotRecord, Record, decode, encode, load, persist

__all__ = [
    # cores
    "Proposer",
    "ProposerInstance",
    "PaxosPhase",
    "Acceptor",
    "AcceptorInstance",
    "Learner",
    "LearnerInstance",
    "PaxosOptions",
    "PaxosFlaw",
    # events
    "ProposerEvent",
    "AcceptorEvent",
    "LearnerEvent",
    "Propose",
    "Abandon",
    "Ask",
    "Received",
    "TimedOut",
    # effects
    "Effect",
    "Send",
    "Persist",
    "SetTimer",
    "CancelTimer",
    "TimerKind",
    "Learned",
    # messages
    "Message",
    "Ballot",
    "Vote",
    "Prepare",
    "Promise",
    "Accept",
    "Accepted",
    "Refused",
    "Inquiry",
    "Chosen",
    # durable records
    "Record",
    "BallotRecord",
    "AcceptorRecord",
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
