"""Fault runs on real processes: any system that a TOML file describes, or a Maelstrom node.

A `target` says how to start nodes and talk to them. `schedule` draws faults from a seed. A `run`
injects them into a `cluster`, whose `links` are proxies or the router of `maelstrom`, while
`clients` follow one of the `workloads`. `search` repeats a failure with fewer faults.

At the end, a run takes all faults back, and makes the workload's last reads at each node that
serves clients. A node that ends by itself is restarted, except that it is an error while the
cluster starts. The run's folder keeps `history.jsonl` and what each node printed, but not the
nodes' data.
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
