"""Errors of cores. A core that raises one of these has not changed its state."""


class ProtocolError(Exception):
    """An event is impossible in the core's current state."""


class LocalError(ProtocolError):
    """The local driver or application broke a rule."""


class RemoteError(ProtocolError):
    """No correct peer sends this message: the sender or the network is at fault."""


class DamagedRecordError(ProtocolError):
    """A log entry is not a valid record, or cannot follow the entries before it."""
