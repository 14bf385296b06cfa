"""Linearizability of the histories that clients record, against a built-in model or any spec.

`reading` parses a file, `fields` finds the roles of its fields, and `history` pairs its events.
`check` splits a history by key. `deciding` gives each part to `unique_writes` or to `search`, which
drives `kernel`. `explaining` shrinks a "no". Transactions go to `isolation`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from .check import check_history
from .recorder import Recorder
from .result import HistoryResult

if TYPE_CHECKING:
    from .specs import SpecModel

__all__ = ["HistoryResult", "Recorder", "SpecModel", "check_history"]


def __getattr__(name: str) -> object:
    """`SpecModel`, when it is asked for: the language takes long to load."""
    if name == "SpecModel":
        from .specs import SpecModel

        return SpecModel
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
