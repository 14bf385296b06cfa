"""A session for implementations made of sans-IO cores: all that adapters have in common.

`CoreSession` keeps a core, a log and timers for each site, and the network between them. It takes
the steps of `models.environment`: deliver, drop, duplicate, time-out, crash, restart, partition,
heal. An adapter adds the protocol's own steps, its messages, and the projection of its state.
"""

from ..guarantees import NetworkGuarantee
from .bindings import OpaqueValueBindings
from .clocks import DriftingClocks
from .connections import ConnectedSession
from .detectors import detector_actions
from .dialing import DialingSession
from .in_process import InProcess
from .networks import (
    CountingNetwork,
    Envelope,
    FifoNetwork,
    GrowingNetwork,
    Network,
    StepArguments,
    UnorderedNetwork,
)
from .partitions import PartitionedSession
from .session import CoreSession
from .site import NodeUnderTest, TimerEffects, ever
from .translation import MappedSequence, ValueTranslator, Wire
from .vocabulary import Action, Vocabulary, at_first

__all__ = [
    "Action",
    "DriftingClocks",
    "ConnectedSession",
    "CoreSession",
    "CountingNetwork",
    "DialingSession",
    "Envelope",
    "FifoNetwork",
    "StepArguments",
    "GrowingNetwork",
    "InProcess",
    "OpaqueValueBindings",
    "NetworkGuarantee",
    "Network",
    "PartitionedSession",
    "NodeUnderTest",
    "TimerEffects",
    "ValueTranslator",
    "UnorderedNetwork",
    "Vocabulary",
    "Wire",
    "MappedSequence",
    "at_first",
    "detector_actions",
    "ever",
]
