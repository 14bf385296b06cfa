"""Brings a node back that has forgotten its promises. The spec is `restored-node`.

The node's cores stay idle until nothing depends on what it has forgotten. From then on, it is no
different from a node that was down for a long time.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any, TypeVar

import msgspec

from .config import ConfigError
from .node import REJOIN_PATH, NodeRuntime
from .request import HttpError, HttpRequest
from .service import NodeService

T = TypeVar("T")

LogPosition = tuple[int, ...]
"""A place in a replicated log. Later ones compare as greater."""


class NotYetError(Exception):
    """The reason why a rejoining node has to wait."""


class RejoiningService(NodeService):
    """A service that has a safe way back for `--set rejoin=true`."""

    def remedy(self) -> str:
        """See `NodeService`."""
        return "start it with --set rejoin=true while all other nodes run"

    async def rejoin(self) -> None:
        """Call `node.take_part` once that is safe, and return when the node has caught up."""
        raise NotImplementedError

    def answer_rejoining(self, request: HttpRequest) -> object:
        """The answer to `ask_peer`. It leaves after all records so far are durable."""
        raise NotImplementedError

    async def ask_peer(self, peer: str, question: object, kind: Any) -> Any:
        """A node's answer, or None if its own cores are idle. Raises NotYetError."""
        try:
            async with asyncio.timeout(self.node.settings.request_seconds):
                return await self.node.ask(peer, REJOIN_PATH, question, kind | None)
        except TimeoutError:
            raise NotYetError(f"{peer} does not answer") from None
        except HttpError as error:
            raise NotYetError(str(error)) from None

    async def wait_until_safe(self, check: Callable[[], Awaitable[T]]) -> T:
        """Retry a check that questions the peers. Only then do they give up the earlier folder."""
        await self.retry(check)
        self.node.stop_waiting()
        return await self.retry(check)  # Those that answer now have stored the new generation.

    async def retry(self, step: Callable[[], Awaitable[T]]) -> T:
        """Repeat a step until it raises no NotYetError, and show the operator why it waits."""
        while True:
            try:
                return await step()
            except NotYetError as reason:
                self.node.absence = f"{self.node.name} waits to rejoin: {reason}"
                self.node.warn(f"waits to rejoin: {reason}")
            await asyncio.sleep(min(self.node.config.timeout / 2, 1))


class MemberProgress(msgspec.Struct):
    """A member's account of a replicated log."""

    members: frozenset[str]
    leader: str | None
    term: str
    """The latest term, ballot or epoch that it has promised."""
    proposed: LogPosition
    """At a leader: the last entry that it has proposed."""
    held: LogPosition
    """The entry up to which no election with this member can lose the leader's log."""


class MajorityService(RejoiningService):
    """A service on a log that a majority replicates.

    Once all other members hold the log of a leader among them, and are in its term, each majority
    has a member that keeps whatever this node may have promised.
    """

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        self._goal: MemberProgress | None = None
        """The leader's first answer. A busy store would never be level with its latest."""

    def progress(self, wanted: LogPosition | None) -> MemberProgress:
        """The member's progress. A rejoining node waits for it to hold the `wanted` entry."""
        raise NotImplementedError

    def answer_rejoining(self, request: HttpRequest) -> object:
        """See `RejoiningService`."""
        kind: Any = LogPosition | None
        return self.progress(request.read(kind))

    async def rejoin(self) -> None:
        """See `RejoiningService`."""
        await self.wait_until_safe(self._require_dispensable)
        self.node.take_part()
        self._goal = None
        await self.retry(self._require_caught_up)

    async def _require_dispensable(self) -> None:
        members = self.progress(None).members
        answers = await self._ask_members(members)
        if len(members) == 2 and answers:
            return  # The other member is in every majority.
        if 2 * len(answers) <= len(members):
            raise NotYetError("no majority has kept its data, so restore the whole cluster")
        leader = next((said for name, said in answers.items() if said.leader == name), None)
        if leader is None:
            raise NotYetError("the other members have no leader")
        goal = self._goal_from(leader)
        # All are asked before any is judged: one may depend on what the question makes another do.
        later = {name: await self.ask_peer(name, goal.proposed, MemberProgress) for name in answers}
        for name, said in later.items():
            if not _has_reached(said, goal):
                raise NotYetError(f"{name} does not have the log of {goal.leader} yet")

    async def _ask_members(self, members: frozenset[str]) -> dict[str, MemberProgress]:
        """The progress of all other members, but for those that are rejoining too."""
        node = self.node
        # The majorities of an outdated list of members need not overlap with the cluster's.
        outdated = ConfigError(
            f"{node.name} cannot rejoin, because its folder does not have the cluster's members: "
            "remove it, and add a node with a new name"
        )
        if node.name not in members or len(members) < 2:
            raise outdated
        answers = {}
        for name in sorted(members - {node.name}, key=node.peers.is_up, reverse=True):
            if said := await self.ask_peer(name, None, MemberProgress):
                if said.members != members:
                    raise outdated
                answers[name] = said
        return answers

    async def _require_caught_up(self) -> None:
        leader = self.progress(None).leader
        said = leader and await self.ask_peer(leader, None, MemberProgress)
        if not said or said.leader != leader:
            raise NotYetError("it knows no leader")
        goal = self._goal_from(said)
        own = await self.ask_peer(self.node.name, goal.proposed, MemberProgress)
        if own.held < goal.proposed:
            raise NotYetError(f"it does not have the log of {leader} yet")

    def _goal_from(self, leader: MemberProgress) -> MemberProgress:
        if self._goal is None or self._goal.term != leader.term:
            self._goal = leader
        return self._goal


def _has_reached(member: MemberProgress | None, goal: MemberProgress) -> bool:
    if member is None or member.leader != goal.leader or member.term != goal.term:
        return False
    return member.held >= goal.proposed
