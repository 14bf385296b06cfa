"""Imports raftos 0.2.6, which was written for Python 3.5, on today's Python."""

from __future__ import annotations

import asyncio
import importlib
import inspect
import sys
from types import SimpleNamespace
from typing import Any


def import_raftos() -> Any:
    """Import it without its pinned dependencies, so that it uses JSON and does not encrypt."""
    absent: dict[str, Any] = {"msgpack": SimpleNamespace(), "cryptography.fernet": None}
    present = {name: sys.modules[name] for name in absent if name in sys.modules}
    sys.modules.update(absent)
    try:
        raftos = importlib.import_module("raftos")
    finally:
        for name in absent:
            del sys.modules[name]
        sys.modules.update(present)
    earlier = SimpleNamespace(**vars(asyncio))
    earlier.Queue = lambda loop: asyncio.Queue()
    earlier.futures = asyncio.exceptions
    earlier.iscoroutinefunction = inspect.iscoroutinefunction
    raftos.server.asyncio = earlier
    raftos.state.asyncio = earlier
    raftos.configure({"serializer": raftos.serializers.JSONSerializer})
    return raftos
