"""Gives an engine the room that it needs, or ends its check as inconclusive."""

from __future__ import annotations

import functools
import itertools
import time
from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING, Any, TypeVar, cast

from quorate.support.limits import Limit, LimitReached, Stop

if TYPE_CHECKING:
    from quorate.language.instance import Instance

    from ..result import CheckResult

Engine = TypeVar("Engine", bound="Callable[..., CheckResult]")


def retries_with_capacity(name: str) -> Callable[[Engine], Engine]:
    """Decorate the entry point of an engine, whose first parameter is the instance."""

    def decorate(engine: Engine) -> Engine:
        @functools.wraps(engine)
        def run(instance: Instance, *args: Any, **options: Any) -> CheckResult:
            return _answer(name, instance, functools.partial(engine, instance, *args), options)

        return cast(Engine, run)

    return decorate


def _in_time(
    check: Callable[..., CheckResult], options: dict[str, Any], seconds: float, spent: float
) -> CheckResult:
    """Run a check in the rest of a time limit. Its result names the whole limit."""
    left = max(seconds - spent, 0.01)
    shorter: dict[str, Any] = {"time_limit": left}
    if "budget" in options:
        shorter = {"budget": replace(options["budget"], **shorter)}
    result = check(**options | shorter)
    rest = Stop.at(Limit.TIME, left)
    whole = Stop.at(Limit.TIME, seconds)
    stop = result.stopped_by
    if isinstance(stop, Stop) and stop.kind is Limit.TIME and stop.limit == left:
        stop = whole
    return replace(result, reason=result.reason.replace(rest, whole), stopped_by=stop)


def _answer(
    name: str, instance: Instance, check: Callable[..., CheckResult], options: dict[str, Any]
) -> CheckResult:
    # Processes that only compile import the explorer's package, and need none of these.
    from quorate.language.retries import with_capacity
    from quorate.support.omissions import OmissionKind
    from quorate.support.system import peak_memory

    from ..result import CheckResult, CompilationDetails, PropertyVerdict, Verdict

    assert instance.compiled, "an outline has no bodies, so every claim would hold"

    def confirmed() -> CheckResult:
        if next(attempts) and seconds:
            result = _in_time(check, options, seconds, time.perf_counter() - begun)
        else:
            result = check(**options)
        if any(one.kind == "bounds" and one.trace is None for one in result.violations):
            instance.evaluator().initial_states()  # no trace has shown that the trap is real
        if instance.difference:
            note = f"not confirmed by CPython, where {instance.difference} differs"
            return result.omitting(OmissionKind.UNCONFIRMED.of(note))
        return result

    begun = time.perf_counter()
    attempts = itertools.count()
    seconds = getattr(options.get("budget"), "time_limit", options.get("time_limit"))
    try:
        return with_capacity(instance, confirmed, seconds)
    except LimitReached as limit:
        cause = Stop(str(limit.args[0]), limit.limit)  # without the advice about capacity
        if isinstance(so_far := limit.so_far, CheckResult) and so_far.engine == name:
            if so_far.violations:
                return so_far
            compilation = replace(so_far.compilation, at_capacity=True)
            return replace(so_far, reason=str(limit), stopped_by=cause, compilation=compilation)
        asked = options.get("properties")
        if asked is None:
            asked = [item.name for item in instance.ir.properties]
        return CheckResult(
            engine=name,
            verdict=Verdict.INCONCLUSIVE,
            reason=str(limit),
            stopped_by=cause,
            depth=0,
            seconds=time.perf_counter() - begun,
            peak_memory_bytes=peak_memory(),
            properties=dict.fromkeys(asked, PropertyVerdict.INCONCLUSIVE),
            violations=(),
            covered="the check did not end",
            compilation=CompilationDetails(at_capacity=True),
        )
