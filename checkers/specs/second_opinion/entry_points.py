"""Marks the functions by which a user's program starts an engine without a command."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, TypeVar, cast

if TYPE_CHECKING:
    from quorate.language.instance import Instance

    from ...result import CheckResult

Engine = TypeVar("Engine", bound="Callable[..., CheckResult]")


def entry_point(engine: Engine) -> Engine:
    """Decorate an engine, so that its result has CPython's verdict or a doubt.

    The engine's first parameter is the instance. See `DirectCall`.
    """

    @functools.wraps(engine)
    def run(instance: Instance, *arguments: Any, **options: Any) -> CheckResult:
        # Processes that only compile import the explorer's package, and need none of this.
        from .direct_calls import DirectCall

        return DirectCall(engine, instance, arguments, options).result()

    return cast(Engine, run)


def engine_alone(entry: Engine) -> Engine:
    """The engine behind an entry point, for a caller that asks CPython itself."""
    return cast(Engine, vars(entry)["__wrapped__"])
