"""Drives users' code: adapters, the replay of traces, a scheduled event loop, and simulation."""

import importlib
from typing import TYPE_CHECKING, Any

from quorate.traces import Label, Setting
from quorate.traces.partial_states import IGNORE, Named, any_of
from quorate.traces.plain_values import plain

from .adapter import Adapter, Control, NondeterministicStep, Session, StepRefused
from .log_map import LogMap

if TYPE_CHECKING:
    from .conformance import check_adapter
    from .host import Host
    from .server_urls import postgres_url, redis_url

__all__ = [
    "IGNORE",
    "Adapter",
    "Control",
    "Host",
    "Label",
    "LogMap",
    "Named",
    "NondeterministicStep",
    "Session",
    "Setting",
    "StepRefused",
    "any_of",
    "check_adapter",
    "plain",
    "postgres_url",
    "redis_url",
]

_LAZY = {
    "Host": ".host",
    "check_adapter": ".conformance",
    "postgres_url": ".server_urls",
    "redis_url": ".server_urls",
}


def __getattr__(name: str) -> Any:
    """Import a name that needs asyncio or the scheduler when it is first asked for."""
    if name not in _LAZY:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return getattr(importlib.import_module(_LAZY[name], __name__), name)
