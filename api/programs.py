"""Makes the code that `--against` names once in a call. A program ends with the call."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator, Mapping
from contextlib import contextmanager

EXEC = "exec:"
"""The prefix of a command in place of an implementation's name."""

_calls: list[dict[Hashable, object]] = []


@contextmanager
def ending_programs() -> Iterator[None]:
    """End the processes of the programs that are made inside the block."""
    _calls.append({})
    try:
        yield
    finally:
        if made := _calls.pop():
            from quorate.harness.nodes.events import NodeSystem

            for code in made.values():
                if isinstance(code, NodeSystem):
                    code.close()


def kept_for_call(key: Hashable, make: Callable[[], object]) -> object:
    """Make some code. The same key gives it again during this call."""
    kept = _calls[-1] if _calls else {}
    if key not in kept:
        kept[key] = make()
    return kept[key]


def program_of(
    command: str | tuple[str, ...],
    build: tuple[str, ...],
    folder: str,
    options: Mapping[str, object],
    *,
    is_test: bool = False,
) -> object:
    """The `Program` of a command. Nothing runs yet. Raises UsageError."""
    from quorate.harness.programs import Program

    return kept_for_call(
        (command, build, folder, repr(options)),
        lambda: Program(command, cwd=folder, build=build, options=options, is_test=is_test),
    )
