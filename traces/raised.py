"""Formats an exception from user code as one line."""

from __future__ import annotations

import traceback
from pathlib import Path

_CALLERS = {str(Path(__file__).with_name(name)) for name in ("run.py", "awaiting.py")}
"""Files whose frames only forward an adapter's exceptions."""


def told(error: BaseException) -> str:
    """Type, message and place of an exception."""
    message = " ".join(str(error).split())
    text = f"{type(error).__name__}: {message}" if message else type(error).__name__
    frames = [f for f in traceback.extract_tb(error.__traceback__) if f.filename not in _CALLERS]
    if frames:
        last = frames[-1]
        text += f" ({Path(last.filename).name}:{last.lineno}, in {last.name})"
    return text
