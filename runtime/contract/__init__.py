"""The contract between a sans-IO core and its driver. Uses the standard library only.

A driver passes one event at a time to a core's `handle` and carries out the effects in order, each
completely before the next: a forced `Persist` is on the device before a later `Send` leaves.
A protocol adds its own messages and records, the application's requests as further events, and
its replies as further effects. On a `BaseCore`, a driver needs to know none of them.
"""

from .base import BaseCore, CoreInterface
from .calls import Call, Cancel, Inspect, Refusal, RefusalReason, Reply
from .errors import (
    BusyError,
    DamagedRecordError,
    LocalError,
    NotLeaderError,
    ProtocolError,
    RemoteError,
    UnknownOutcomeError,
)
from .flawed import FlawedVariant, switch_to_flawed
from .interface import (
    CancelTimer,
    Clock,
    Discard,
    FollowUpEffect,
    NamedKey,
    Persist,
    ProtocolCore,
    Received,
    Send,
    SetTimer,
    Start,
    TimedOut,
)
from .json_codec import JsonCodec
from .message_codec import MessageCodec
from .persistence import CoreJournal, RecordCodec, RecordLog, decoding, storable
from .setup import NodeSetup

__all__ = [
    "ProtocolCore",
    "BaseCore",
    "CoreInterface",
    "NodeSetup",
    "MessageCodec",
    # events
    "Start",
    "Received",
    "TimedOut",
    "Clock",
    # effects
    "Send",
    "Persist",
    "Discard",
    "SetTimer",
    "CancelTimer",
    "FollowUpEffect",
    "NamedKey",
    # requests
    "Call",
    "Cancel",
    "Inspect",
    "Reply",
    "Refusal",
    "RefusalReason",
    # persistence
    "RecordLog",
    "CoreJournal",
    "RecordCodec",
    "JsonCodec",
    "decoding",
    "storable",
    # errors
    "ProtocolError",
    "LocalError",
    "RemoteError",
    "DamagedRecordError",
    "NotLeaderError",
    "BusyError",
    "UnknownOutcomeError",
    # known mistakes
    "FlawedVariant",
    "switch_to_flawed",
]
