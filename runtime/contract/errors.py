"""Errors of cores. A core that raises one of these has not changed its state."""


class ProtocolError(Exception):
    """An event is impossible in the core's current state."""


class LocalError(ProtocolError):
    """The local driver or application broke a rule."""


class UnknownOptionError(LocalError):
    """A core was set up with an option that it does not have."""


class RemoteError(ProtocolError):
    """No correct peer sends this message: the sender or the network is at fault."""


class DamagedRecordError(ProtocolError):
    """A log entry is not a valid record, or cannot follow the entries before it."""


class NotLeaderError(LocalError):
    """The request needs the leader. `leader` names it, if this node knows it."""

    def __init__(self, leader: str | None) -> None:
        super().__init__(f"not the leader; it is {leader!r}" if leader else "no leader is known")
        self.leader = leader


class BusyError(LocalError):
    """The core cannot take the request now. Repeat it later."""


class UnknownOutcomeError(LocalError):
    """An accepted request may or may not take effect. Never raised: it ends an open call."""
