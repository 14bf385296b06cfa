"""The description of a system under test, and the reader of its TOML file."""

from __future__ import annotations

import tomllib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from random import Random
from typing import Any, Protocol

from ....support.errors import UsageError
from .calls import Call, Endpoint, Workload
from .http_client import FIELDS, HttpRequestTemplate, HttpTemplateClient
from .loopback import require_loopback_text
from .schedule import CLIENTS, OF_MESSAGES, USUAL, ProcessFaultRates, only
from .templates import NodeListTemplate, Place
from .workloads import WORKLOADS

MOST_NODES = 32
MOST_CLIENTS = 256

Loader = Callable[[str], Any]
"""Imports `file.py:name` or `package.module:name`."""


class NodeClient(Protocol):
    """A connection to one node."""

    def perform(self, call: Call) -> Any:
        """The result. Raises Refused, and other errors if the outcome is unknown."""

    def close(self) -> None:
        """Give the connection up."""


@dataclass(frozen=True)
class NodeGroup:
    """Nodes that are started alike. They are called `name` and a number from 1."""

    name: str
    count: int
    command: Sequence[str] | Callable[[Place], Sequence[str]]
    ports: Sequence[str] = ()
    """The names of the ports. A node is up once the first takes connections."""
    files: Mapping[str, str] = field(default_factory=dict)
    environment: Mapping[str, str] = field(default_factory=dict)
    user: str = ""
    torn: str = ""
    """A pattern for the log file, in the node's folder, whose last write may be torn."""
    tear: Callable[[Path, Random], object] | None = None
    """Tears that file of a dead node, for a system that knows its own format."""
    folder: Path | None = None
    """The working directory, if it is not the node's folder."""
    more: Callable[[Place], Sequence[str]] | None = None
    """Gives further arguments, which differ from node to node."""


@dataclass(frozen=True)
class EventLogSettings:
    """The event logs of the first group, and the arguments of `quorate validate` for them."""

    files: str
    validate: Sequence[str]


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
    values: Mapping[str, str | Sequence[str] | NodeListTemplate] = field(default_factory=dict)
    events: EventLogSettings | None = None
    clients: int = 5
    rate: float = 200.0
    timeout: float = 1.0
    lasts: float = 1.0
    patience: float = 10.0

    @property
    def nodes(self) -> list[str]:
        """The names of all nodes."""
        return [f"{one.name}{at + 1}" for one in self.groups for at in range(one.count)]

    @property
    def parameters(self) -> dict[str, str]:
        """The values that `--set` can change."""
        return {name: one for name, one in self.values.items() if isinstance(one, str)}

    @property
    def faults(self) -> ProcessFaultRates:
        """The rates, as the schedule takes them."""
        return only(self.rates)

    @property
    def possible(self) -> list[str]:
        """The faults that make sense here."""
        absent = set(OF_MESSAGES) if self.connect else {"reset"}
        if not any(one.torn for one in self.groups):
            absent.add("torn")
        return [kind for kind in USUAL if kind not in absent]

    def with_faults(self, rates: Mapping[str, float | None]) -> StressTarget:
        """The target with only these faults; None is the usual rate. Raises UsageError."""
        for kind in rates.keys() - self.possible:
            why = f"no fault {kind!r}" + (" without a file to tear" if kind == "torn" else "")
            raise UsageError(f"{self.name}: {why} (allowed: {', '.join(self.possible)})")
        usual = {**USUAL, **self.rates}
        chosen = {kind: usual[kind] if rate is None else rate for kind, rate in rates.items()}
        try:
            only(chosen)
        except ValueError as error:
            raise UsageError(f"{self.name}: {error}") from None
        return replace(self, rates=chosen)


class MethodCallClient:
    """A client whose methods are the operations."""

    def __init__(self, kind: Callable[[Endpoint], Any], node: Endpoint) -> None:
        self._client = kind(node)

    def perform(self, call: Call) -> Any:
        """Call the method."""
        return getattr(self._client, call.f)(*call.arguments)

    def close(self) -> None:
        """Call `close`, if there is one."""
        getattr(self._client, "close", lambda: None)()


class _Table:
    """A table of the file. Each key is taken once, with its type, and none may be left."""

    def __init__(self, data: Mapping[str, Any], where: str) -> None:
        self.rest, self.where, self._known = dict(data), where, list[str]()

    def error(self, problem: str) -> UsageError:
        return UsageError(f"{self.where}: {problem}")

    def take(self, key: str, kind: Any, default: Any = ..., *, of: Any = object) -> Any:
        """The value of a key. `of` is the type of the items of a list or table."""
        self._known.append(key)
        if key not in self.rest:
            if default is ...:
                raise self.error(f"`{key}` is missing")
            return default
        value = self.rest.pop(key)
        items = value.values() if type(value) is dict else value if type(value) is list else ()
        if not isinstance(value, kind) or not all(isinstance(one, of) for one in items):
            wanted = f"{_named(kind)}{'' if of is object else f' of {_named(of)}'}"
            raise self.error(f"`{key}` takes {wanted}, not {value!r:.60}")
        return value

    def number(self, key: str, default: float, most: float) -> Any:
        value = self.take(key, int if type(default) is int else int | float, default)
        if isinstance(value, bool) or not 0 < value <= most:
            raise self.error(f"{key} = {value}: allowed is more than 0, up to {most:g}")
        return value

    def table(self, key: str, default: Any = ...) -> _Table:
        return _Table(self.take(key, dict, default), f"{self.where}: {key}")

    def code(self, key: str, name: str, load: Loader) -> Any:
        if not callable(found := load(name)):
            raise self.error(f"`{key}` names {name}, which is neither class nor function")
        return found

    def done(self) -> None:
        for key in self.rest:
            raise self.error(f"unknown key {key!r} (allowed: {', '.join(self._known)})")


def _named(kind: Any) -> str:
    names = {str: "text", int: "integer", float: "number", list: "list", dict: "table"}
    return " or ".join(names[one] for one in getattr(kind, "__args__", [kind]))


def _read(path: Path, *, extends: bool = True) -> dict[str, Any]:
    """The keys of a file, and those that it lacks from the file that it `extends`."""
    try:
        with path.open("rb") as stream:
            data = tomllib.loads(stream.read(1 << 20).decode())
    except (OSError, ValueError, RecursionError) as error:
        raise UsageError(f"{path}: {getattr(error, 'strerror', None) or error}") from None
    if extends and isinstance(data.get("extends"), str):
        return _read(path.parent / data.pop("extends"), extends=False) | data
    return data


def read_target(path: Path, name: str, load: Loader) -> StressTarget:
    """Read and check a target. Raises UsageError, SpecErrors."""
    data = _read(path)
    _require_loopback(data, str(path))  # before any of its Python runs
    top = _Table(data, str(path))
    listed = top.take("nodes", list | dict)
    tables = listed if isinstance(listed, list) else [listed]
    if not tables or not all(isinstance(one, dict) for one in tables):
        raise top.error("`nodes` takes a table, or a list of tables")
    groups = [_group(_Table(one, f"{path}: nodes"), load) for one in tables]
    operations, connect = _client(top.table("client"), groups[0], load)
    workload = workload_named(top.take("workload", str, "lin-kv"), load)
    values = {k: str(v) for k, v in top.take("parameters", dict, {}, of=str | int | float).items()}
    lists = top.take("lists", dict, {}, of=dict)
    target = StressTarget(
        *(name, groups, workload, operations, connect),
        folder=path.parent.absolute(),
        values=values | {k: _listing(_Table(v, f"{path}: {k}"), groups) for k, v in lists.items()},
        events=_events(top.table("events", {})),
        clients=top.number("clients", StressTarget.clients, MOST_CLIENTS),
        **{
            key: top.number(key, getattr(StressTarget, key), 1e6)
            for key in ("rate", "timeout", "lasts", "patience")
        },
    )
    faults = top.take("faults", list | dict, target.possible, of=str | int | float)
    top.done()
    if len({*target.nodes, *(one.name for one in groups)}) < len(target.nodes) + len(groups):
        raise top.error("each group of nodes needs a `name` of its own")
    if isinstance(faults, dict) and any(isinstance(one, str) for one in faults.values()):
        raise top.error("`faults` takes a list of names, or a table of numbers")
    return target.with_faults(faults if isinstance(faults, dict) else dict.fromkeys(faults))


def workload_named(name: str, load: Loader) -> type[Workload]:
    """A built-in workload, or `file.py:Class`. Raises UsageError, SpecErrors."""
    found = load(name) if ":" in name else WORKLOADS.get(name)
    if not (isinstance(found, type) and issubclass(found, Workload)):
        allowed = f"{', '.join(WORKLOADS)}, or a subclass of Workload as file.py:Class"
        raise UsageError(f"unknown workload {name!r} (allowed: {allowed})")
    return found


def _require_loopback(value: Any, where: str) -> None:
    if isinstance(value, str):
        require_loopback_text(value, where)
    elif isinstance(value, dict | list):
        for one in value.values() if isinstance(value, dict) else value:
            _require_loopback(one, where)


def _group(table: _Table, load: Loader) -> NodeGroup:
    command, tear = table.take("command", list | str, of=str), table.take("tear", str, "")
    if isinstance(command, str):
        if " " in command or ":" not in command:
            raise table.error("`command` takes a list of arguments, or file.py:function")
        command = table.code("command", command, load)
    more = table.take("more", str, "")
    group = NodeGroup(
        name=table.take("name", str, "n"),
        count=table.number("count", 3, MOST_NODES),
        command=command,
        ports=table.take("ports", list, of=str),
        files=table.take("files", dict, {}, of=str),
        environment=table.take("environment", dict, {}, of=str),
        user=table.take("user", str, ""),
        torn=table.take("torn", str, ""),
        tear=table.code("tear", tear, load) if tear else None,
        more=table.code("more", more, load) if more else None,
    )
    table.done()
    if not group.name.isidentifier() or group.name in (CLIENTS, "port", "public", "all", "others"):
        raise table.error(f"{group.name!r} cannot be the name of nodes")
    if not group.command or not group.ports:
        raise table.error("neither `command` nor `ports` may be empty")
    for name in (*group.files, group.torn or "-"):
        _require_inside(name, table)
    return group


def _require_inside(name: str, table: _Table) -> None:
    if not Path(name).parts or Path(name).is_absolute() or ".." in Path(name).parts:
        raise table.error(f"{name!r} is not a path inside the node's folder")


def _client(
    table: _Table, group: NodeGroup, load: Loader
) -> tuple[frozenset[str], Callable[[Endpoint], NodeClient]]:
    if python := table.take("python", str, ""):
        table.done()
        kind = table.code("python", python, load)
        return frozenset(dir(kind)), partial(MethodCallClient, kind)
    port, refused = table.take("port", str, group.ports[0]), table.take("refused", list, [], of=int)
    if port not in group.ports:
        raise table.error(f"unknown port {port!r} (allowed: {', '.join(group.ports)})")
    requests = {name: _request(table.table(name), refused) for name in [*table.rest]}
    return frozenset(requests), partial(HttpTemplateClient, requests, port)


def _request(table: _Table, refused: Sequence[int]) -> HttpRequestTemplate:
    request = HttpRequestTemplate(
        path=table.take("path", str),
        method=table.take("method", str, "GET"),
        body=table.take("body", str, None),
        headers=table.take("headers", dict, {}, of=str),
        result=table.take("result", str, ""),
        missing=table.take("missing", list, [], of=int),
        refused=[*refused, *table.take("refused", list, [], of=int)],
    )
    table.done()
    if not request.path.startswith("/"):
        raise table.error("`path` begins with /: the run chooses host and port")
    for name in request.fields:
        if name not in FIELDS:
            raise table.error(f"unknown placeholder {{{name}}} (allowed: {', '.join(FIELDS)})")
    return request


def _listing(table: _Table, groups: Sequence[NodeGroup]) -> NodeListTemplate:
    each, of = table.take("each", str), table.take("of", str, "others")
    listing = NodeListTemplate(each, of, table.take("join", str, None))
    table.done()
    if of not in (allowed := ["others", "all", *(one.name for one in groups)]):
        raise table.error(f"unknown nodes {of!r} (allowed: {', '.join(allowed)})")
    return listing


def _events(table: _Table) -> EventLogSettings | None:
    if not table.rest:
        return None
    events = EventLogSettings(table.take("files", str), table.take("validate", list, of=str))
    table.done()
    _require_inside(events.files, table)
    return events
