"""Multi-Paxos as a sans-IO core: a replicated log with a leader; events in, effects out.

A driver owns one `Replica` a process, made by `Replica.recover`. It passes what happens to `handle`
and carries out the effects in order, each completely before the next: a forced `Persist` has
returned from the device before the `Send` behind it leaves. The application executes commands as
`Execute` brings them, hands over a `Checkpoint` now and then, and answers clients.

Network: messages may be lost, duplicated, reordered and delayed without limit, across restarts too;
they are not forged or altered. Safety does not rest on clocks. A leader returns once a majority of
the acceptors is up and exchanges messages well within an election time-out.

Disk: a crash may come between any two effects. It leaves a prefix of the records and discards, each
whole, up to the last forced record at least. A replica that has lost its log, acceptor or not, must
be recovered with `disk_lost`.

The protocol is that of Lamport, "Paxos Made Simple" (2001), section 3: phase 1 once for all slots,
re-proposals slot by slot, no-ops in gaps. Leaders are found by time-out, replicas that lag ask
whoever is ahead, and a client's command is executed once, however often it is submitted. Which
processes are members does not change.
"""

from ..contract import (
    DamagedRecordError,
    Discard,
    LocalError,
    Persist,
    ProtocolError,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
)
from ..paxos.messages import Ballot
from . import flaws as flaws  # registers the flawed variants
from .effects import Effect, Execute, Repeated, Restore, Unavailable
from .events import Checkpoint, Event, Submit, TakeOver, Timer
from .leadership import Leadership
from .ledger import Ledger
from .messages import (
    Accept,
    Accepted,
    Behind,
    Chosen,
    Command,
    Forward,
    Heartbeat,
    Message,
    Noop,
    Prepare,
    Promise,
    Refused,
    Snapshot,
    Value,
    Vote,
)
from .options import Flaw, Options
from .records import (
    CheckpointRecord,
    ChosenRecord,
    PromiseRecord,
    Record,
    VoteRecord,
    VotingRecord,
    decode,
    encode,
    load,
    persist,
)
from .replica import Replica, Role

__all__ = [
    # the core
    "Replica",
    "Role",
    "Ledger",
    "Leadership",
    "Options",
    "Flaw",
    # events
    "Event",
    "Submit",
    "Received",
    "TimedOut",
    "Timer",
    "TakeOver",
    "Checkpoint",
    # effects
    "Effect",
    "Send",
    "Persist",
    "Discard",
    "SetTimer",
    "Execute",
    "Repeated",
    "Unavailable",
    "Restore",
    # messages
    "Message",
    "Command",
    "Noop",
    "Value",
    "Ballot",
    "Vote",
    "Prepare",
    "Promise",
    "Accept",
    "Accepted",
    "Refused",
    "Chosen",
    "Heartbeat",
    "Behind",
    "Snapshot",
    "Forward",
    # durable records
    "Record",
    "PromiseRecord",
    "VoteRecord",
    "ChosenRecord",
    "CheckpointRecord",
    "VotingRecord",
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
