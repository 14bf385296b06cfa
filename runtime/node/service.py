"""The base of the small file that puts a protocol on the runtime."""

from __future__ import annotations

import importlib
import importlib.util
import sys
from base64 import b64decode
from collections.abc import Callable, Collection, Iterator
from pathlib import Path
from typing import Any, ClassVar, TypeVar

from quorate.support.installation import ROOT

from ..contract import BaseCore
from ..contract.schema import conform, hints
from .config import ConfigError, NodeSettings
from .node import Handler, NodeRuntime
from .request import HttpError, HttpRequest

H = TypeVar("H", bound=Handler)

_PROTOCOLS = ROOT / "implementations"


def route(method: str, path: str, *, query: Collection[str] | None = None) -> Callable[[H], H]:
    """Mark a service's method as a route. It gets the `HttpRequest`, and the parts of the path.

    `{}` in the path matches one segment, and `{*}` several. The method may be a coroutine. It
    returns the answer, or raises HttpError; a plain method may return None and answer later.
    A request with other query parameters than those in `query` gets 400. Without `query`, a
    built-in route takes none, and a user's route takes any: it may parse `request.path` itself.
    """

    def mark(handler: H) -> H:
        is_built_in = handler.__module__.partition(".")[0] == __name__.partition(".")[0]
        allowed = () if query is None and is_built_in else query
        vars(handler).update(route=(method, path), query=allowed)
        return handler

    return mark


class NodeService:
    """A protocol on one node. The constructor hosts the cores, which start afterwards."""

    settings_type: ClassVar[type[NodeSettings]] = NodeSettings
    roles: ClassVar[tuple[str, ...]] = ()
    """The values that `--role` takes."""

    def __init__(self, node: NodeRuntime) -> None:
        self.node = node

    @classmethod
    def layout(cls, count: int) -> dict[str, str | None]:
        """The names and roles of the nodes that `quorate cluster --nodes COUNT` starts."""
        return {f"n{number}": None for number in range(1, count + 1)}

    def require_flaws(self, *known: str) -> None:
        """Raise ConfigError for a `--flaw` that is not among these."""
        if unknown := sorted({*self.node.config.flaws} - {*known}):
            raise ConfigError(f"no flaw {unknown[0][:80]!r}: there are {', '.join(known)}")

    async def start(self) -> None:
        """Prepare outside resources, before the cores start and anybody is heard."""

    async def stop(self) -> None:
        """Hand over and release resources, while cores and peers still run."""

    def tick(self) -> None:
        """Do housekeeping, a few times a second."""

    def connected(self, peer: str, up: bool) -> None:
        """Learn that messages can now travel both ways, or that some may have been lost."""

    def status(self) -> dict[str, Any]:
        """The body of /health. Its numbers are metrics too."""
        reports = {part: one.core.report() for part, one in self.node.cores.items()}
        return {**reports.pop("", {}), **reports}

    def is_ready(self) -> bool:
        """True if requests can be expected to succeed."""
        return True

    def remedy(self) -> str:
        """The operator's way to replace this node once it has lost data, as a clause."""
        if self.node.identity.may_lose_data:
            return "start it with an empty folder while the other nodes run"
        return "restore all nodes from one backup"

    def routes(self) -> Iterator[tuple[str, str, Handler]]:
        """The method, path and handler of each route. An override keeps the route of its base."""
        for kind in reversed(type(self).__mro__):
            for name, member in vars(kind).items():
                if marked := getattr(member, "route", None):
                    yield marked[0], marked[1], getattr(self, name)


class CoreService(NodeService):
    """Serves any core as it is: a request is a route, and its fields are the body."""

    core_type: ClassVar[type[BaseCore[Any]]]

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        self.hosted = node.host(self.core_type)

    @route("POST", "/call/{}")
    async def call(self, request: HttpRequest, name: str) -> object:
        """Make one of the core's requests."""
        known = self.core_type.interface.request_types
        if name not in known:
            raise HttpError(404, f"no such request; there are {', '.join(known)}")
        body = request.read(dict)
        types = hints(known[name])
        try:
            body |= {one: b64decode(body[one]) for one in body if types.get(one) is bytes}
            asked = conform(body, known[name], portable=True, loose=True)
        except (ValueError, TypeError) as error:
            raise HttpError(400, f"bad body: {error}") from None
        return {"result": await self.hosted.ask(asked)}


def built_in() -> list[str]:
    """The protocols that have a `serving.py`."""
    return sorted(one.parent.name.replace("_", "-") for one in _PROTOCOLS.glob("*/serving.py"))


def find(protocol: str) -> type[NodeService]:
    """The `service` of a built-in protocol, or the service or core FILE.py:NAME or module:NAME.

    Raises ConfigError.
    """
    source, _, name = protocol.rpartition(":")
    if source:
        found = getattr(_load(source), name, None)
    elif protocol in built_in():
        module = f"quorate.implementations.{protocol.replace('-', '_')}.serving"
        found = importlib.import_module(module).service
    else:
        known = ", ".join(built_in())
        raise ConfigError(f"no protocol {protocol[:80]!r}: give FILE.py:NAME, or one of {known}")
    if isinstance(found, type) and issubclass(found, BaseCore):
        return type(name, (CoreService,), {"core_type": found})
    if isinstance(found, type) and issubclass(found, NodeService):
        return found
    raise ConfigError(f"{source} has no subclass {name!r} of NodeService or BaseCore")


def _load(source: str) -> object:
    path = Path(source)
    try:
        if path.suffix != ".py":
            sys.path.append(str(Path.cwd()))
            return importlib.import_module(source)
        sys.path.append(str(path.resolve().parent))
        spec = importlib.util.spec_from_file_location(f"served_{path.stem}", path)
        assert spec is not None
        assert spec.loader is not None
        sys.modules[spec.name] = module = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(module)
    except Exception as error:  # noqa: BLE001 - the user's code
        raise ConfigError(f"cannot load {source}: {type(error).__name__}: {error}") from None
    return module
