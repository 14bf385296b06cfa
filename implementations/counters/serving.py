"""A counter on the runtime: by gossip, or with `--set shared=true` on the first node."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass

import msgspec

from quorate.runtime.contract import Inspect
from quorate.runtime.node.config import ConfigError, NodeSettings
from quorate.runtime.node.node import NodeRuntime
from quorate.runtime.node.request import ForwardRequest, HttpError, HttpRequest
from quorate.runtime.node.service import NodeService, route

from . import gossip, shared


@dataclass(frozen=True)
class _CounterSettings(NodeSettings):
    shared: bool = False


class _AddBody(msgspec.Struct, forbid_unknown_fields=True):
    amount: int = 1


class CounterService(NodeService):
    """With gossip any node answers alone. The shared counter is linearizable."""

    settings_type = _CounterSettings

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        assert isinstance(node.settings, _CounterSettings)
        self._is_shared = node.settings.shared
        self._turn = asyncio.Lock()
        if not self._is_shared:
            self.require_flaws("merge_by_sum", "replica_id_reused_after_wipe")
            node.identity.may_lose_data = True  # It then counts under a new id.
            node.host(gossip.CounterReplica, nodes=node.config.peers)
            return
        self.require_flaws("read_modify_write", "retry_without_id")
        if not node.founders:
            raise ConfigError("the shared counter needs the same peers at each node, and no join")
        if node.name == node.founders[0]:
            node.host(shared.CounterServer, part="server")
        server = f"{node.founders[0]}/server"
        self._client = node.host(shared.CounterClient, part="client", nodes=[server])

    @route("GET", "/counter")
    async def read(self, _: HttpRequest) -> object:
        """Get the `value`."""
        keeper = self.node.cores.get("server" if self._is_shared else "")
        if keeper is None:
            raise ForwardRequest(self.node.founders[0])
        return {"value": (await keeper.ask(Inspect()))["value"]}

    @route("POST", "/counter")
    async def add(self, request: HttpRequest) -> object:
        """Add an `amount`, by default 1, and get the new `value`."""
        amount = request.read(_AddBody).amount
        if abs(amount) >> 32:
            raise HttpError(400, "an amount has at most 32 bits")
        if not self._is_shared:
            return {"value": await self.node.cores[""].ask(gossip.Add(amount))}
        async with self._turn:  # A client does one addition at a time.
            return {"value": (await self._client.ask(shared.Add(amount))).value}


service = CounterService
