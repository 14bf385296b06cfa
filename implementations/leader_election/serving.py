"""An election on the runtime: the bully's, or with `--set ring=true` Chang and Roberts'."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from quorate.runtime.contract import Inspect, Received, Start, TimedOut
from quorate.runtime.node.config import NodeSettings
from quorate.runtime.node.driver import HostedCore, Line
from quorate.runtime.node.node import NodeRuntime
from quorate.runtime.node.request import HttpError, HttpRequest
from quorate.runtime.node.service import NodeService, route

from .heartbeats import HeartbeatElector
from .ring import Elected, RingElector, Token


@dataclass(frozen=True)
class _ElectionSettings(NodeSettings):
    ring: bool = False


class _LoggingElector(HeartbeatElector):
    """Notes the elector's events, without the detector's news that changes nothing."""

    lines: tuple[Line, ...] = ()

    def _tell(self, event: Any) -> tuple[object, ...]:
        elector = self.elector
        suspected = self.elector.suspected
        effects = super()._tell(event)
        if isinstance(event, Start | Received | TimedOut) or elector.suspected != suspected:
            name = type(getattr(event, "message", event)).__name__
            state = elector.report() | {
                "status": elector.status,
                "incarnation": elector.incarnation,
            }
            self.lines += ({"event": name, **vars(event), "state": state},)
        if isinstance(event, Start):
            self.lines[-1]["nodes"] = *elector.lower, elector.name, *elector.higher
        return effects

    def describe(self, _: object, __: Sequence[object]) -> tuple[Line, ...]:
        lines = self.lines
        self.lines = ()
        return lines


class ElectionService(NodeService):
    """The node whose name sorts last leads. The bully's takes over from one that is silent."""

    settings_type = _ElectionSettings

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        assert isinstance(node.settings, _ElectionSettings)
        self._hosted: HostedCore[Any]
        if node.settings.ring:
            self.require_flaws("duplicate_ids", "no_comparison", "lost_token")
            self._hosted = node.host(RingElector)
            self._hosted.admits = self._has_an_end
        else:
            self.require_flaws("bully_async", "bully_no_recovery_check", "leader_without_epoch")
            self._hosted = node.host(_LoggingElector, options={"patience": 10, **node.options})
            self._hosted.describe = self._hosted.core.describe

    def _has_an_end(self, message: Token | Elected) -> bool:
        """False for a message that no node would take for its own: it would go round for ever."""
        if isinstance(message, Elected):
            return message.leader in self.node.founders
        if message.candidate == self.node.name:
            return bool(message == self._hosted.core.token)
        return message.candidate in self.node.founders

    def is_ready(self) -> bool:
        """True if the node knows a leader."""
        return self._hosted.core.report()["leader"] is not None

    @route("GET", "/leader")
    async def leader(self, _: HttpRequest) -> object:
        """Get the `leader` that this node knows; the bully's has an `epoch` and `members`."""
        report = await self._hosted.ask(Inspect())
        if report["leader"] is None:
            raise HttpError(503, "an election is under way")
        return report


service = ElectionService
