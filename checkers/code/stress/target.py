"""The description of a system under test, and the reader of its TOML file."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass, field, fields, replace
from functools import partial
from pathlib import Path
from random import Random
from typing import Any, Protocol

from quorate.support import toml
from quorate.support.errors import UsageError
from quorate.support.suggestions import unknown
from quorate.support.toml import TomlEntry, TomlTable

from ..histories.isolation.levels import level_named
from ..nodes.waypoints import Waypoint
from .calls import ClientCall, Endpoint, Workload
from .http_client import FIELDS, HttpRequestTemplate, HttpTemplateClient
from .loopback import require_loopback_text
from .schedule import CLIENTS, OF_MEMBERS, OF_MESSAGES, OF_OPERATORS, USUAL, ProcessFaultRates, only
from .templates import NodeClusterView, PerNodeTextTemplate
from .workloads import WORKLOADS

MOST_NODES = 32
MOST_CLIENTS = 256
_REALS = ("rate", "timeout", "lasts", "patience")
_KEYS = ["nodes", "client", "workload", "parameters", "lists", "events", "faults", "clients"]
_KEYS += ["isolation", "changes_members", "guides"]
_ON_REQUEST = (*OF_OPERATORS, *OF_MESSAGES, "steered")

Loader = Callable[[str], Any]
"""Imports `file.py:name` or `package.module:name`."""


class NodeClient(Protocol):
    """A connection to one node."""

    def perform(self, call: ClientCall) -> Any:
        """The result. Raises Refused, and other errors if the outcome is unknown."""

    def close(self) -> None:
        """Give the connection up."""


@dataclass(frozen=True)
class NodeGroup:
    """Nodes that are started alike. They are called `name` and a number from `first`."""

    name: str
    count: int
    command: Sequence[str] | Callable[[NodeClusterView], Sequence[str]]
    ports: Sequence[str] = ()
    """The names of the ports. A node is up once the first takes connections or datagrams. The run
    keeps them reserved for TCP, so a node has to bind with `SO_REUSEADDR`, as most servers do."""
    files: Mapping[str, str] = field(default_factory=dict)
    environment: Mapping[str, str] = field(default_factory=dict)
    user: str = ""
    torn: str = ""
    """A pattern for the log file, in the node's folder, whose last write may be torn."""
    tear: Callable[[Path, Random], object] | None = None
    """Tears that file of a dead node, for a system that knows its own format."""
    folder: Path | None = None
    """The working directory, if it is not the node's folder."""
    more: Callable[[NodeClusterView], Sequence[str]] | None = None
    """Gives further arguments, which differ from node to node."""
    first: int = 1

    @property
    def names(self) -> list[str]:
        """The names of the nodes."""
        return [f"{self.name}{self.first + at}" for at in range(self.count)]


@dataclass(frozen=True)
class EventLogSettings:
    """The event logs of the first group, and the arguments of `quorate validate` for them.

    Without arguments, the logs only serve to aim faults.
    """

    files: str
    validate: Sequence[str] = ()


@dataclass(frozen=True)
class StressTarget:
    """A system and the run that it gets. Clients talk to the first group. Times are seconds."""

    name: str
    groups: Sequence[NodeGroup]
    workload: type[Workload]
    operations: frozenset[str]
    connect: Callable[[Endpoint], NodeClient] | None
    """None for nodes that speak Maelstrom's protocol."""
    rates: Mapping[str, float] = field(default_factory=dict)
    """The faults that are on."""
    folder: Path = Path()
    values: Mapping[str, str | Sequence[str] | PerNodeTextTemplate] = field(default_factory=dict)
    events: EventLogSettings | None = None
    clients: int = 5
    rate: float = 200.0
    timeout: float = 1.0
    lasts: float = 1.0
    patience: float = 10.0
    isolation: str | None = None
    """The level that the system promises, if it is not the workload's usual one."""
    changes_members: bool = False
    """True for served nodes that answer `POST /members`."""
    guides: Sequence[str] = ()
    """The models along whose traces the fault `steered` leads the nodes."""
    waypoints: Mapping[str, Sequence[Waypoint]] = field(default_factory=dict, repr=False)
    """The steps of those traces by name, once they are read; none for one that cannot be used."""

    @property
    def nodes(self) -> list[str]:
        """The names of all nodes."""
        return [name for one in self.groups for name in one.names]

    @property
    def level(self) -> str | None:
        """The isolation level at which the history is judged; None without transactions."""
        return self.workload.isolation and (self.isolation or self.workload.isolation)

    @property
    def parameters(self) -> dict[str, str]:
        """The values that `--set` can change."""
        return {name: one for name, one in self.values.items() if isinstance(one, str)}

    @property
    def faults(self) -> ProcessFaultRates:
        """The rates, as the schedule takes them."""
        return only(self.rates)

    @property
    def protocol(self) -> str:
        """The protocol, if all nodes are started as those of the built-in target `raft` are."""
        first, *others = self.groups
        words = [] if callable(first.command) or others or first.more else [*first.command]
        if words[2:3] != ["quorate.runtime.node"] or not {"http", "peer"} <= {*first.ports}:
            return ""
        return "".join(words[3:4]).replace("{target}", self.name)

    @property
    def possible(self) -> list[str]:
        """The faults that make sense here."""
        absent = set() if self.connect else {"reset", "steered"}
        if not self.guides:
            absent.add("steered")
        if not any(one.torn for one in self.groups):
            absent.add("torn")
        if not self.events:
            absent.add("aimed")
        if not self.protocol:
            absent.update(OF_OPERATORS)
        if not (self.protocol and self.changes_members):
            absent.update(OF_MEMBERS)
        return [kind for kind in USUAL if kind not in absent]

    def with_isolation(self, level: str) -> StressTarget:
        """The target whose transactions are judged at this level. Raises UsageError."""
        if not self.workload.isolation:
            raise UsageError("an isolation level needs a workload such as txn-list-append")
        return replace(self, isolation=level_named(level).option)

    def with_faults(self, rates: Mapping[str, float | None]) -> StressTarget:
        """The target with only these faults; None is the usual rate. Raises UsageError."""
        if "operator" in rates and self.protocol:
            own = {kind: rates["operator"] for kind in self.possible if kind in OF_OPERATORS}
            rates = own | {kind: rate for kind, rate in rates.items() if kind != "operator"}
        for kind in rates.keys() - self.possible:
            lacks = {
                "torn": " without a file to tear",
                "aimed": " without [events]",
                "steered": " without `guides`",
            }
            why = f"no fault {kind!r}{lacks.get(kind, '')}"
            raise UsageError(f"{self.name}: {why} (allowed: {', '.join(self.possible)})")
        usual = {**USUAL, **self.rates}
        chosen = {kind: usual[kind] if rate is None else rate for kind, rate in rates.items()}
        try:
            only(chosen)
        except ValueError as error:
            raise UsageError(f"{self.name}: {error}") from None
        return replace(self, rates=chosen)


class MethodCallClient:
    """A client whose methods are the operations.

    A target names its class as `python = "client.py:Client"` under `[client]`. Each connection
    makes an object of it from an `Endpoint`. `workloads.py` says what the methods have to return.
    """

    def __init__(self, kind: Callable[[Endpoint], Any], node: Endpoint) -> None:
        self._client = kind(node)

    def perform(self, call: ClientCall) -> Any:
        """Call the method. It may change its arguments."""
        return getattr(self._client, call.f)(*deepcopy(call.arguments))

    def close(self) -> None:
        """Call `close`, if there is one."""
        getattr(self._client, "close", lambda: None)()


def read_target(path: Path, name: str, load: Loader) -> StressTarget:
    """Read and check a target. Raises UsageError, SpecErrors."""
    top = toml.read(path).table((*_KEYS, *_REALS, "extends"))
    if "extends" in top:
        base = toml.read(path.parent / top.pop("extends").typed(str)).table((*_KEYS, *_REALS))
        top = TomlTable(top.whole, base | top)
    _require_loopback(top.values())  # before any of its Python runs
    nodes = top["nodes"]
    tables = nodes.rows() if nodes.value and isinstance(nodes.value, list) else [nodes]
    groups = [_group(one, load) for one in tables]
    operations, connect = _client(top["client"].table(), groups[0], load)
    named = top.take("workload", str, "lin-kv")
    with top.entry("workload", named).blamed():
        workload = workload_named(named, load)
    values = {k: str(v) for k, v in top.take("parameters", dict[str, str | float], {}).items()}
    lists = {key: _listing(one, groups) for key, one in top.entry("lists", {}).table().items()}
    target = StressTarget(
        *(name, groups, workload, operations, connect),
        folder=path.parent.absolute(),
        values={**values, **lists},
        changes_members=top.entry("changes_members", False).typed(bool),
        guides=top.take("guides", list[str], ()),
        events=_events(top.entry("events", {})),
        clients=_number(top.entry("clients", StressTarget.clients), int, MOST_CLIENTS),
        **{key: _number(top.entry(key, getattr(StressTarget, key)), float, 1e6) for key in _REALS},
    )
    if len({*target.nodes, *(one.name for one in groups)}) < len(target.nodes) + len(groups):
        raise nodes.error("each group of nodes needs a `name` of its own")
    if "isolation" in top:
        with top["isolation"].blamed():
            target = target.with_isolation(top["isolation"].typed(str))
    faults = top.entry("faults", [x for x in target.possible if x not in _ON_REQUEST])
    rates = faults.typed(list[str] | dict[str, float])
    with faults.blamed():
        return target.with_faults(rates if isinstance(rates, dict) else dict.fromkeys(rates))


def workload_named(name: str, load: Loader) -> type[Workload]:
    """A built-in workload, or `file.py:Class`. Raises UsageError, SpecErrors."""
    found = load(name) if ":" in name else WORKLOADS.get(name)
    if not (isinstance(found, type) and issubclass(found, Workload)):
        allowed = f"{', '.join(WORKLOADS)}, or a subclass of Workload as file.py:Class"
        raise UsageError(f"unknown workload {name!r} (allowed: {allowed})")
    return found


def _require_loopback(entries: Iterable[TomlEntry]) -> None:
    for entry in entries:
        if isinstance(entry.value, str):
            require_loopback_text(entry.value, entry.place)
        elif isinstance(entry.value, dict):
            _require_loopback(entry.table().values())
        elif isinstance(entry.value, list):
            _require_loopback(entry.rows())


def _number(entry: TomlEntry, kind: type, most: float) -> Any:
    if not 0 < entry.typed(kind) <= most:
        raise entry.error(f"allowed is more than 0, up to {most:g}, not {entry.value}")
    return entry.value


def _code(table: TomlTable, key: str, load: Loader) -> Any:
    """The class or function that a key names, if it names any."""
    if not (name := table.take(key, str, "")):
        return None
    if not callable(found := load(name)):
        raise table[key].error(f"{name} is neither class nor function")
    return found


def _group(entry: TomlEntry, load: Loader) -> NodeGroup:
    table = entry.table([x.name for x in fields(NodeGroup) if x.name not in ("folder", "first")])
    command = table.take("command", list[str] | str)
    if isinstance(command, str):
        if " " in command or ":" not in command:
            raise table["command"].error("must be a list of arguments, or file.py:function")
        command = _code(table, "command", load)
    group = NodeGroup(
        name=table.take("name", str, "n"),
        count=_number(table.entry("count", 3), int, MOST_NODES),
        command=command,
        ports=table.take("ports", list[str]),
        files=table.take("files", dict[str, str], {}),
        environment=table.take("environment", dict[str, str], {}),
        user=table.take("user", str, ""),
        torn=table.take("torn", str, ""),
        tear=_code(table, "tear", load),
        more=_code(table, "more", load),
    )
    if not group.name.isidentifier() or group.name in (CLIENTS, "port", "public", "all", "others"):
        raise table["name"].error(f"{group.name!r} cannot be the name of nodes")
    if not group.command or not group.ports:
        raise entry.error("neither `command` nor `ports` may be empty")
    for name in (*group.files, group.torn or "-"):
        _require_inside(name, entry)
    return group


def _require_inside(name: str, entry: TomlEntry) -> None:
    if not Path(name).parts or Path(name).is_absolute() or ".." in Path(name).parts:
        raise entry.error(f"{name!r} is not a path inside the node's folder")


def _client(
    table: TomlTable, group: NodeGroup, load: Loader
) -> tuple[frozenset[str], Callable[[Endpoint], NodeClient]]:
    if table.take("python", str, ""):
        kind = _code(table.only(["python"]), "python", load)
        return frozenset(dir(kind)), partial(MethodCallClient, kind)
    port = table.take("port", str, group.ports[0])
    refused = table.take("refused", list[int], ())
    if port not in group.ports:
        raise table["port"].error(unknown("port", port, group.ports))
    names = [name for name, one in table.items() if isinstance(one.value, dict)]
    table.only(["python", "port", "refused", *names])
    requests = {name: _request(table[name], refused) for name in names}
    return frozenset(requests), partial(HttpTemplateClient, requests, port)


def _request(entry: TomlEntry, refused: Sequence[int]) -> HttpRequestTemplate:
    request = entry.decoded(HttpRequestTemplate)
    if not request.path.startswith("/"):
        raise entry.error("`path` begins with /: the run chooses host and port")
    for name in request.fields:
        if name not in FIELDS:
            raise entry.error(f"unknown placeholder {{{name}}} (allowed: {', '.join(FIELDS)})")
    return replace(request, refused=[*refused, *request.refused])


def _listing(entry: TomlEntry, groups: Sequence[NodeGroup]) -> PerNodeTextTemplate:
    listing = entry.decoded(PerNodeTextTemplate)
    if listing.of not in (allowed := ["others", "all", *(one.name for one in groups)]):
        raise entry.error(unknown("nodes", listing.of, allowed))
    return listing


def _events(entry: TomlEntry) -> EventLogSettings | None:
    if not entry.table():
        return None
    events = entry.decoded(EventLogSettings)
    _require_inside(events.files, entry)
    return events
