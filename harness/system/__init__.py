"""An adapter with one method for each action, for which Quorate owns hosts, network and timers.

`base.py` has the class that users extend. `methods.py` and `plan.py` match its methods and hosts
with the actions of a spec, and `session.py` is the `Session` that follows that plan. The other
files surround the code with hosts, network, calls and timers, or translate its values.
"""

from quorate.traces.partial_states import IGNORE, any_of

from ..adapter import StepRefused
from .base import System, latency
from .calls import Call, Calls
from .hosts import HostGroup, host
from .keys import current_key
from .methods import background
from .network import Network

__all__ = [
    "IGNORE",
    "Call",
    "Calls",
    "HostGroup",
    "Network",
    "StepRefused",
    "System",
    "any_of",
    "background",
    "current_key",
    "host",
    "latency",
]
