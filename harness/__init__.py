"""Drives users' code: adapters, the replay of traces, a scheduled event loop, and simulation."""

import importlib
from typing import TYPE_CHECKING, Any

from .. import moved  # noqa: F401 - keeps old import paths working
from ..traces import Label, Setting
from ..traces.partial_states import IGNORE, Named, any_of
from .adapter import Adapter, Control, NondeterministicStep, Session, StepRefused
from .host import Host
from .log_map import LogMap

if TYPE_CHECKING:
    from .conformance import check_adapter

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
]


def __getattr__(name: str) -> Any:
    """Import `check_adapter`, and asyncio with it, when it is first asked for."""
    if name != "check_adapter":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return importlib.import_module(".conformance", __name__).check_adapter
