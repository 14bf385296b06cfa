"""A session for implementations made of sans-IO cores: all that adapters have in common.

`CoreSession` keeps a core, a log and timers for each site, and the network between them. It takes
the steps of `models.environment`: deliver, drop, duplicate, time-out, crash, restart, partition,
heal. An adapter adds the protocol's own steps, its messages, and the projection of its state.
"""

from .bindings import Meanings
from .clocks import Clocks
from .connections import ConnectedSession
from .detectors import detector_actions
from .dialing import DialingSession
from .guarantees import Need
from .networks import (
    CountingNetwork,
    Envelope,
    FifoNetwork,
    Given,
    GrowingNetwork,
    Network,
    UnorderedNetwork,
)
from .partitions import SidedSession
from .session import CoreSession, InProcess
from .site import Site, TimerWords, ever
from .translation import Translation, Wire, Written
from .vocabulary import Action, Vocabulary, at_first

__all__ = [
    "Action",
    "Clocks",
    "ConnectedSession",
    "CoreSession",
    "CountingNetwork",
    "DialingSession",
    "Envelope",
    "FifoNetwork",
    "Given",
    "GrowingNetwork",
    "InProcess",
    "Meanings",
    "Need",
    "Network",
    "SidedSession",
    "Site",
    "TimerWords",
    "Translation",
    "UnorderedNetwork",
    "Vocabulary",
    "Wire",
    "Written",
    "at_first",
    "detector_actions",
    "ever",
]
