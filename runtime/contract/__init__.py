"""The contract between a sans-IO core and its driver. Uses the standard library only.

A driver passes one event at a time to `Core.handle` and carries out the effects in order, each
completely before the next: a forced `Persist` is on the device before a later `Send` leaves.
A protocol adds its own messages and records, the application's requests as further events, and
its replies as further effects. On a `BaseCore`, a driver needs to know none of them.
"""

from .base import BaseCore, Interface
from .calls import Call, Cancel, Inspect, Reason, Refusal, Reply
from .errors import (
    BusyError,
    DamagedRecordError,
    LocalError,
    NotLeaderError,
    ProtocolError,
    RemoteError,
    UnknownOutcomeError,
)
from .flawed import Flawed, switch_to_flawed
from .interface import (
    CancelTimer,
    Clock,
    Continue,
    Core,
    Discard,
    NamedKey,
    Persist,
    Received,
    Send,
    SetTimer,
    Start,
    TimedOut,
)
from .json_codec import JsonCodec
from .message_codec import MessageCodec
from .persistence import Codec, Journal, RecordLog, decoding, storable
from .setup import Setup

__all__ = [
    "Core",
    "BaseCore",
    "Interface",
    "Setup",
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
    "Continue",
    "NamedKey",
    # requests
    "Call",
    "Cancel",
    "Inspect",
    "Reply",
    "Refusal",
    "Reason",
    # persistence
    "RecordLog",
    "Journal",
    "Codec",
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
    "Flawed",
    "switch_to_flawed",
]
