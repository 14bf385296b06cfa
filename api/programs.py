"""Makes the programs that `--against` names. Each is built once in a call, and ends with it."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from ..harness.nodes.events import NodeSystem

EXEC = "exec:"
"""The prefix of a command in place of an implementation's name."""

_calls: list[dict[Hashable, NodeSystem]] = []


@contextmanager
def ending_programs() -> Iterator[None]:
    """End the processes of the programs that are made inside the block."""
    _calls.append({})
    try:
        yield
    finally:
        for program in _calls.pop().values():
            program.close()


def kept_for_call(key: Hashable, make: Callable[[], object]) -> object:
    """Make some code. If it is a program, the same key gives it again during this call."""
    from ..harness.nodes.events import NodeSystem

    kept = _calls[-1] if _calls else {}
    code = kept.get(key) or make()
    if isinstance(code, NodeSystem):
        kept[key] = code
    return code


def program_of(command: str | tuple[str, ...], build: tuple[str, ...], folder: str) -> object:
    """The `Program` of a command. Nothing runs yet. Raises UsageError."""
    from ..harness.programs import Program

    return kept_for_call(
        (command, build, folder), lambda: Program(command, cwd=folder, build=build)
    )
