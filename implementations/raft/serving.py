"""The key-value store on Raft, with changes of members while it runs."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from itertools import count
from time import monotonic
from typing import Any

import msgspec

from quorate.runtime.contract import Send, SetTimer
from quorate.runtime.node.config import ConfigError, HostPort
from quorate.runtime.node.driver import Done
from quorate.runtime.node.key_value import KeyValue, StoreSettings
from quorate.runtime.node.node import NodeRuntime
from quorate.runtime.node.rejoining import LogPosition, MajorityService, MemberProgress
from quorate.runtime.node.request import HttpError, HttpRequest
from quorate.runtime.node.service import route
from quorate.runtime.node.store import OperationBatch, OperationKind, StoreOperation, check

from . import events
from .core import RaftCore
from .effects import Apply, Restore
from .messages import AppendEntries, Command
from .served_events import RaftStepLogger

_DEFAULTS = {
    "reads": "read_index",
    "reads_skip_silent": True,
    "pre_vote": True,
    "check_quorum": True,
    "conflict_hints": True,
    "clock_drift": 50,
    "snapshot_chunk": 256 << 10,
}
_FIXED = {
    "election_timeout": 500,
    "membership": "single",
    "eager": True,
    "lazy_apply": False,
    "configuration_at_apply": False,
}
_FEW = 16  # entries; a follower that lacks more is catching up
_TELLING = 5  # seconds for which a removed node is still dialled, to hear of its removal


@dataclass(frozen=True)
class RaftSettings(StoreSettings):
    """The settings of a Raft node."""

    thrifty: bool = True  # followers beyond a majority get their entries a little later


class _ServedRaft(RaftCore):
    def duration(self, timer: SetTimer[Any]) -> tuple[int, int]:
        """A new cluster has no leader to wait for, and pre-votes disturb nobody."""
        least, most = super().duration(timer)
        is_new = self.current_term == 0 and self._server.options.pre_vote
        return (least // 10, most // 5) if is_new else (least, most)


class _MemberBody(msgspec.Struct, forbid_unknown_fields=True):
    node: str
    address: str


def progress_of(core: RaftCore) -> MemberProgress:
    """A server's answer to a node that rejoins."""
    return MemberProgress(
        members=frozenset(core.configuration.members),
        leader=core.leader,
        term=str(core.current_term),
        proposed=(core.last_index,),
        held=(core.commit_index,),
    )


class RaftStore(KeyValue, MajorityService):
    """Each batch of writes is one entry, and each batch of reads one ReadIndex."""

    settings_type = RaftSettings

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        if fixed := sorted(_FIXED.keys() & node.options.keys()):
            raise ConfigError(f"the store needs its own value of {fixed[0]}")
        if node.options.get("reads") == "none":
            raise ConfigError("the store needs reads=read_index or reads=lease")
        fitting = self.settings.max_message_bytes // self.largest_command
        batch: Any = node.options.get("max_batch", min(fitting, 16) or 1)
        options = {**_DEFAULTS, **node.options, **_FIXED, "max_batch": batch}
        self.hosted = node.host(_ServedRaft, options=options)
        if batch > fitting:
            needed = batch * self.largest_command
            raise ConfigError(f"the largest requests need max_message_bytes of {needed}")
        self.hosted.on_effect = self._on_effect
        self.core = self.hosted.core
        node.on_forgetful_peer = self.core.forget_progress
        self.core.check_payloads(lambda one: check(one.data, is_snapshot=type(one) is not Command))
        self.hosted.describe = RaftStepLogger(self.core)
        if isinstance(self.settings, RaftSettings) and self.settings.thrifty:
            self.hosted.delay = self._delay
        if node.options.get("reads") != "lease":
            self.hosted.clock_step = 25  # Without leases, time only decides on pre-votes.
        self._followers: list[str] = []
        self._told_until: dict[str, float] = {}
        self._numbers = count(1)
        self._saved: events.Compact | None = None
        self._changing = asyncio.Lock()
        # After a restart, committing these entries again may need the nodes that they name.
        commands = (one.payload for one in self.core.log if isinstance(one.payload, Command))
        self._logged_addresses = {
            one.key: one.value.decode(errors="replace")
            for command in commands
            for one in OperationBatch.decode(command.data).operations
            if one.kind is OperationKind.SET_ADDRESS
        }

    @property
    def leader(self) -> str | None:
        """See `KeyValue`."""
        return self.core.leader

    def propose(self, command: bytes, done: Done) -> None:
        """See `KeyValue`."""
        self.hosted.call(events.ClientRequest(command), done)

    def confirm(self, done: Done) -> None:
        """See `KeyValue`."""
        self.hosted.call(events.ReadRequest(next(self._numbers)), done)

    def progress(self, wanted: LogPosition | None) -> MemberProgress:
        """See `MajorityService`."""
        return progress_of(self.core)

    def remedy(self) -> str:
        """See `NodeService`."""
        return (
            f"{super().remedy()}. If the members have changed since the folder was written, send "
            f"DELETE /members/{self.node.name} to another node, and add a node with a new name"
        )

    def _on_effect(self, effect: object) -> None:
        if isinstance(effect, Apply):
            self.apply(effect.command.data)
            if (data := self.snapshot_if_due()) is not None:
                self._compact(waits=False)
                self._saved = events.Compact(effect.index, data)
            elif self._saved is not None:
                self._compact(waits=True)
        elif isinstance(effect, Restore):
            self.restore(effect.snapshot.data)

    def _delay(self, send: Send[object]) -> float:
        """Hold entries back from a follower that no majority needs, so that it gets more at once.

        The order by matchIndex is stable. If a needed follower stalls, another overtakes it.
        """
        message = send.message
        core = self.core
        if type(message) is not AppendEntries or not 0 < len(message.entries) < _FEW:
            return 0
        known = core.match_index
        if known.keys() != set(self._followers):
            self._followers = list(known)
        self._followers.sort(key=known.__getitem__, reverse=True)
        is_spare = send.to in self._followers[(len(known) + 1) // 2 :]
        return self.node.config.timeout / 50 if is_spare else 0

    def _compact(self, *, waits: bool) -> None:
        """Discard what the last snapshot covers; if it `waits`, not while a follower lacks that."""
        saved = self._saved
        if saved is None:
            return
        known = self.core.match_index.values()
        if waits and (self.core.learner or any(index < saved.index for index in known)):
            return
        self._saved = None
        if saved.index > self.core.history.base_index:
            self.hosted.handle(saved)

    def tick(self) -> None:
        """Dial the members that were added, and no longer those that were removed."""
        addresses = self._logged_addresses | self.store.addresses
        for name in self.core.configuration.members & addresses.keys() - {self.node.name}:
            try:
                self.node.dial(name, HostPort.parse(addresses[name]))
            except ConfigError as error:
                self.node.warn(str(error))
        for name in self.core.removed:
            self.node.tell_removed(name)  # No entry reaches a follower after its removal.
            if monotonic() > self._told_until.setdefault(name, monotonic() + _TELLING):
                self.node.peers.hang_up(name)

    def status(self) -> dict[str, Any]:
        """See `KeyValue`. A node that knows of its removal says so."""
        return super().status() | ({"removed": True} if self.node.removal else {})

    async def stop(self) -> None:
        """Hand leadership over, so that the others need not wait for a timeout."""
        known = self.core.match_index
        reachable = filter(self.node.peers.is_up, known)
        if successor := max(reachable, key=known.__getitem__, default=""):
            self.hosted.call(events.TransferLeadership(successor), lambda _: None)
            deadline = monotonic() + self.node.config.timeout
            while self.leader in (None, self.node.name) and monotonic() < deadline:
                await asyncio.sleep(0.01)

    # Members

    @route("GET", "/members")
    async def members(self, _: HttpRequest) -> object:
        """List the voters."""
        await self.hosted.ask(events.ReadRequest(next(self._numbers)))
        return self._members()

    @route("POST", "/members")
    async def add_member(self, request: HttpRequest) -> object:
        """Add the `node` that listens for peers at `address`."""
        new = request.read(_MemberBody)
        async with self._changing:
            await self.hosted.ask(events.ReadRequest(next(self._numbers)))
            if new.node in self.core.configuration.members or new.node in self.core.removed:
                raise HttpError(409, f"{new.node} is or was a member, and names are not reused")
            try:
                await self._reach(new)
                address = StoreOperation(OperationKind.SET_ADDRESS, new.node, new.address.encode())
                await self.hosted.ask(events.ClientRequest(self.batch([address]).encode()))
                await self._catch_up(new.node)
                await self.hosted.ask(events.AddServer(new.node))
            finally:
                if new.node not in {*self.core.configuration.members, *self.node.config.peers}:
                    self.node.dial(new.node, None)
        return self._members()

    @route("DELETE", "/members/{}")
    async def remove_member(self, _: HttpRequest, name: str) -> object:
        """Remove a node, which can then be stopped."""
        async with self._changing:
            await self.hosted.ask(events.ReadRequest(next(self._numbers)))
            await self.hosted.ask(events.RemoveServer(name))
        return self._members()

    async def _reach(self, new: _MemberBody) -> None:
        """Wait for a stream to the node: an absent voter can cost the cluster its majority."""
        try:
            self.node.dial(new.node, HostPort.parse(new.address))
        except ConfigError as error:
            raise HttpError(400, str(error)) from None
        deadline = monotonic() + self.settings.request_seconds / 2
        while not self.node.peers.is_up(new.node):
            if reason := self.node.peers.refusals().get(new.node):
                raise HttpError(409, f"cannot add {new.node} at {new.address}: {reason}")
            if monotonic() > deadline:
                address = self.node.config.peers.get(new.node, new.address)
                advice = "give its --listen address, not its --http; it needs --set join=true"
                raise HttpError(503, f"cannot reach {new.node} at {address}: {advice}")
            await asyncio.sleep(0.02)

    async def _catch_up(self, name: str) -> None:
        """Replicate in rounds until one is short: a voter that lags can hold commits up (4.2.1)."""
        while True:
            began = monotonic()
            await self.hosted.ask(events.CatchUp(name))
            if monotonic() - began < self.node.config.timeout:
                return

    def _members(self) -> object:
        return {"voters": self.core.configuration.voters, "removed": self.core.removed}


service = RaftStore
