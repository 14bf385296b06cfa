"""Raft as a sans-IO core: events in, effects out, nothing else.

A driver owns one `RaftCore` per server and runs it as `runtime.contract` describes.
`RaftCore.recover` builds the core from its log, at the first start and after a crash. Time and
randomness come from the driver, which decides when timers expire.

Network: messages may be lost, duplicated, reordered and delayed without limit, across restarts too;
they are not forged or altered. A leader is elected once a majority is up and exchanges messages
well within an election timeout. Only `ReadMode.LEASE` relies on clocks (`RaftOptions.clock_drift`).

Disk: a crash may come between any two effects. It leaves a prefix of the records, each whole and
with all its fields, up to the last forced one at least. The records of one step count together or
not at all; a checkpoint holds the whole state and counts by itself. A server that has lost its log
must not come back under its name.

Upgrades: with `configuration_at_apply`, never during a membership change (see `elects_by_log`).

The protocol is that of Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm
(Extended Version)" (2014), Figures 2 and 13. `RaftOptions` and further events add the extensions of
Ongaro's dissertation, "Consensus: Bridging Theory and Practice" (2014): Pre-Vote, CheckQuorum,
leader stickiness, ReadIndex and leases, membership changes, leadership transfer, pipelining.
Section numbers refer to the paper for the two figures, and to the dissertation otherwise.

Start reading at `server.py` (the state) and `rules.py` (which rule handles which event).
"""

from quorate.runtime.contract import (
    CancelTimer,
    Clock,
    DamagedRecordError,
    LocalError,
    Persist,
    ProtocolError,
    Received,
    RemoteError,
    Send,
    SetTimer,
    TimedOut,
)

from . import flaws as flaws  # registers the flawed variant
from .configuration import Configuration
from .core import RaftCore
from .effects import Accepted, AlreadyApplied, Apply, Effect, ReadFailed, ReadReady, Restore
from .errors import NotLeaderError
from .events import (
    AddServer,
    ApplyCommitted,
    CatchUp,
    ClientRequest,
    Compact,
    Event,
    Heartbeat,
    RaftTimer,
    ReadRequest,
    Reconfigure,
    RemoveServer,
    Replicate,
    TransferLeadership,
)
from .journal import RaftJournal
from .messages import (
    AppendEntries,
    AppendEntriesReply,
    Command,
    Conflict,
    Entry,
    InstallSnapshot,
    InstallSnapshotReply,
    Message,
    NoOp,
    RequestVote,
    RequestVoteReply,
    Snapshot,
    TimeoutNow,
)
from .options import MembershipMode, RaftFlaw, RaftOptions, ReadMode
from .records import CheckpointRecord, EntriesRecord, Record, TermRecord, decode, encode
from .server import RaftRole

__all__ = [
    # the core
    "RaftCore",
    "RaftRole",
    "Configuration",
    "RaftOptions",
    "ReadMode",
    "MembershipMode",
    "RaftFlaw",
    # events
    "Event",
    "TimedOut",
    "RaftTimer",
    "Clock",
    "Received",
    "CatchUp",
    "ClientRequest",
    "ReadRequest",
    "Replicate",
    "Heartbeat",
    "ApplyCommitted",
    "Compact",
    "AddServer",
    "RemoveServer",
    "Reconfigure",
    "TransferLeadership",
    # effects
    "Effect",
    "Send",
    "Persist",
    "SetTimer",
    "CancelTimer",
    "Accepted",
    "Apply",
    "AlreadyApplied",
    "Restore",
    "ReadReady",
    "ReadFailed",
    # messages
    "Message",
    "RequestVote",
    "RequestVoteReply",
    "AppendEntries",
    "AppendEntriesReply",
    "Conflict",
    "InstallSnapshot",
    "InstallSnapshotReply",
    "TimeoutNow",
    "Snapshot",
    "Entry",
    "Command",
    "NoOp",
    # durable records
    "Record",
    "TermRecord",
    "EntriesRecord",
    "CheckpointRecord",
    "RaftJournal",
    "encode",
    "decode",
    # errors
    "ProtocolError",
    "LocalError",
    "NotLeaderError",
    "RemoteError",
    "DamagedRecordError",
]
