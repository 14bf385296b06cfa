"""Entry point of the `quorate` command."""

from __future__ import annotations

import gc

from .interrupts import hold


def main() -> None:
    """Run the command and end the process with its status."""
    hold()
    gc.set_threshold(20_000)  # imports and translation make many objects, but few cycles
    from ..language.stack import on_large_stack
    from .commands import run

    on_large_stack(run)
