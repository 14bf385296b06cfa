"""Fault runs on real processes: any system that a TOML file describes, or a Maelstrom node.

A `target` says how to start nodes and talk to them. `schedule` draws faults from a seed. A `run`
injects them into a `cluster`, whose `links` are proxies or the router of `maelstrom`, while
`clients` follow one of the `workloads`. `search` repeats a failure with fewer faults.
"""

from ..histories.history import Operation
from .calls import Aborted, Calls, ClientCall, Endpoint, Refused, Workload, WrongAnswer
from .http_client import JsonClient
from .templates import NodeClusterView

__all__ = [
    "Aborted",
    "ClientCall",
    "Calls",
    "Endpoint",
    "JsonClient",
    "Operation",
    "NodeClusterView",
    "Refused",
    "Workload",
    "WrongAnswer",
]
