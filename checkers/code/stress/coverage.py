"""Compares what a run tried with what really happened, and makes a doubt of each difference."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.support.omissions import Omission, OmissionKind, Variant
from quorate.support.plurals import counted

from .clients import CallTally, ClientPool
from .cluster import ProcessCluster, TcpCluster
from .links.network import UNKNOWN
from .nemesis import InjectedFault
from .schedule import CLIENTS, OF_MESSAGES
from .target import StressTarget

_BETWEEN_NODES = ("partition", "one_way", "loss", "duplicate", "steered")
_HUNG = 8  # timeouts, which is more than a call with all its repetitions takes
_FEWEST = 20  # successes
_FEWEST_OF_A_KIND = 5
_LEAST_SHARE = 0.05  # of successes


@dataclass(frozen=True)
class FaultTally:
    """The faults of one kind: all that were injected, and those that met a process or a message."""

    injected: int
    struck: int


def fault_tallies(injected: Sequence[InjectedFault]) -> dict[str, FaultTally]:
    """The tally of each kind that was injected."""
    kinds: dict[str, dict[object, bool]] = {}
    for one in injected:  # A fault without an end is injected anew after each calm.
        kinds.setdefault(one.fault.kind, {})[one.fault] = one.struck
    return {kind: FaultTally(len(x), sum(x.values())) for kind, x in sorted(kinds.items())}


def expected_faults(target: StressTarget) -> list[str]:
    """The kinds that should strike. A single node has no links, unless nothing else is asked."""
    kinds = [kind for kind, rate in target.rates.items() if rate]
    return [x for x in kinds if len(target.nodes) > 1 or x not in _BETWEEN_NODES] or kinds


def harmless_faults(target: StressTarget, injected: Sequence[InjectedFault]) -> list[Omission]:
    """The kinds of fault that were injected, and changed nothing."""
    idle = (kind for kind, one in fault_tallies(injected).items() if not one.struck)
    return Variant.HARMLESS_FAULT.each(x for x in idle if x in expected_faults(target))


def bypassed_links(cluster: ProcessCluster, injected: Sequence[InjectedFault]) -> list[Omission]:
    """The traffic that was out of the reach of faults, if any were aimed at links between nodes.

    Short connections that go past the proxies can be missed.
    """
    if len(cluster.nodes) < 2 or not any(one.fault.kind in _BETWEEN_NODES for one in injected):
        return []
    used = (link for link in cluster.network.used if CLIENTS not in link and link[0] != link[1])
    linked = {end for link in used for end in link}
    found = [f"{a} and {b} talk past the proxies" for a, b in sorted(cluster.bypasses)]
    if not linked:
        found.insert(0, "no byte passed a link between nodes")
    elif alone := [name for name in cluster.nodes if name not in linked]:
        passed = "is known to have passed" if UNKNOWN in linked else "passed"
        found.append(f"no byte {passed} a link between {', '.join(alone)} and the other nodes")
    if ports := cluster.unlinked_udp_ports():
        sockets = ", ".join(f"{port} of {name}" for name, port in ports.items())
        found.append(f"no datagram passed a link to or from these UDP ports: {sockets}")
    kind = OmissionKind.BYPASSED_LINK if cluster.target.connect else Variant.UNUSED_LINK
    return [kind.of("; ".join(found))] if found else []


def untried_datagram_faults(
    cluster: ProcessCluster, injected: Sequence[InjectedFault]
) -> list[Omission]:
    """The faults of single datagrams that a run with other faults has lacked, if nodes use UDP."""
    uses_udp = isinstance(cluster, TcpCluster) and cluster.network.datagrams.has_linked_nodes
    tried = fault_tallies(injected)
    untried = ", ".join(kind for kind in OF_MESSAGES if kind not in tried)
    return [OmissionKind.DATAGRAM_FAULTS.of(untried)] if uses_udp and tried and untried else []


def unused_guides(target: StressTarget, injected: Sequence[InjectedFault]) -> list[Omission]:
    """The traces along which a steered run has not led the nodes."""
    unused = target.waypoints.keys() - {entry.fault.guide for entry in injected if entry.struck}
    text = f"{len(unused)} of {counted(len(target.waypoints), 'trace')}"
    return [OmissionKind.UNSTEERED_TRACE.of(text)] if unused else []


def unmatched_patterns(cluster: ProcessCluster) -> Iterator[Omission]:
    """The target's patterns that match no file with content in the folder of a node."""
    target = cluster.target
    lacking = dict[str, list[str]]()
    for name, node in cluster.nodes.items():
        patterns = {
            "torn": node.group.torn if target.rates.get("torn") else "",
            "files": target.events.files if target.events and node in cluster.served else "",
        }
        for key, pattern in patterns.items():
            files = [*filter(Path.is_file, node.place.data.glob(pattern))] if pattern else []
            if pattern and not any(one.stat().st_size for one in files):
                found = "only empty files" if files else "no file"
                lacking.setdefault(f'`{key} = "{pattern}"` matches {found}', []).append(name)
    for text, names in lacking.items():
        yield OmissionKind.UNMATCHED_PATTERN.of(f"{text} of {', '.join(names)}")


def hung_clients(clients: ClientPool, began: float, ended: float) -> list[Omission]:
    """The clients that are still in a call of the first half, although all faults have ended."""
    target = clients.cluster.target
    latest = min((began + ended) / 2, clients.journal.now() - _HUNG * target.timeout)
    hung = sum(at < latest for at in clients.open_calls())
    text = f"{hung} of {counted(target.clients, 'client')} hung in one call"
    return [OmissionKind.HUNG_CLIENT.of(f"{text} for half of the run or more")] if hung else []


def too_few_successes(calls: Mapping[str, CallTally], needs: Collection[str]) -> str:
    """The reason why the calls under faults have shown nothing, if there is one."""
    good = sum(x.succeeded for x in calls.values())
    every = sum(x.made for x in calls.values())
    never = [f for f in needs if f not in calls or not calls[f].succeeded]
    if never and good:
        return f"no {never[0]} succeeded"
    if good < max(_FEWEST, _LEAST_SHARE * every):
        return f"{good:,} of {counted(every, 'operation')} succeeded"
    return ""


def rare_operations(calls: Mapping[str, CallTally], began: float, ended: float) -> list[Omission]:
    """The kinds of operation that never succeeded, hardly ever, or only in the first half."""
    found = []
    for f, one in sorted(calls.items()):
        if not one.succeeded:
            found.append(f"no {f} succeeded in {counted(one.made, 'call')}")
        elif one.succeeded < max(_FEWEST_OF_A_KIND, _LEAST_SHARE * one.made):
            found.append(f"{f} succeeded in only {one.succeeded:,} of {counted(one.made, 'call')}")
        elif one.last_success < (began + ended) / 2 < one.last_call:
            since = f"{one.last_success - began:.1f} of {ended - began:.1f} s"
            found.append(f"no {f} succeeded after {since}")
    return OmissionKind.RARE_OPERATION.each(found)
