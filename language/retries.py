"""Repeats work with more provisional capacity until that is enough (see `ir/capacity.py`)."""

from __future__ import annotations

import copy
import functools
from collections.abc import Callable
from contextvars import ContextVar
from typing import TYPE_CHECKING, Concatenate, ParamSpec, TypeVar, cast

from quorate.support.limits import NO_TIME, Deadline

from .base.diagnostics import Code, SpecErrors
from .ir.capacity import CapacityLimitReached, OutOfCapacity

if TYPE_CHECKING:
    from .instance import Instance
    from .semantics import Semantics

P = ParamSpec("P")
R = TypeVar("R")

_under_way: ContextVar[tuple[int, ...]] = ContextVar("under_way", default=())


def is_under_way(instance: Instance, *, besides: int = 0) -> bool:
    """True within more than so many calls of `with_capacity`. Only the outermost may grow it."""
    return _under_way.get().count(id(instance)) > besides


def with_capacity(instance: Instance, work: Callable[[], R], seconds: float | None = None) -> R:
    """Run `work`, and again with a grown instance each time that it runs out of capacity.

    No further attempt begins after `seconds`. Raises CapacityLimitReached.
    """
    is_inner = is_under_way(instance)
    token = _under_way.set((*_under_way.get(), id(instance)))
    deadline = Deadline(seconds or None)
    short: OutOfCapacity | None = None
    try:
        if is_inner:
            # The outermost work starts over: half a proof with less capacity proves nothing.
            return work()
        while True:
            try:
                return work()
            except OutOfCapacity as error:
                short = error.with_traceback(None)  # frees the states of this attempt
            if deadline.is_over:
                raise CapacityLimitReached(short, NO_TIME)
            instance.grow(short)
    except SpecErrors as errors:
        first = errors.diagnostics[0]
        if short is None or first.code not in (Code.SIZE, Code.RANGE):
            raise
        line = f" (line {first.span.line})" if first.span else ""
        advice = f": {first.advice}" if first.advice else ""
        why = f"with more room, {first.message}{line}{advice}"
        raise CapacityLimitReached(short, why) from None
    finally:
        _under_way.reset(token)


def growing(work: Callable[Concatenate[Instance, P], R]) -> Callable[Concatenate[Instance, P], R]:
    """Decorate a function of an instance so that it runs `with_capacity`."""

    @functools.wraps(work)
    def run(instance: Instance, *args: P.args, **kwargs: P.kwargs) -> R:
        return with_capacity(instance, lambda: work(instance, *args, **kwargs))

    return cast("Callable[Concatenate[Instance, P], R]", run)


class AutoCapacityEvaluator:
    """An evaluator that grows by itself, for steps out of the states of the instance `like`."""

    def __init__(self, instance: Instance, like: Instance) -> None:
        self._instance = copy.copy(instance)  # compiled code may depend on the original
        if like is not instance:
            self._instance.grow_like(like)
        self._made = self._instance.ir, self._instance.evaluator()

    def __call__(self, work: Callable[[Semantics], R]) -> R:
        """Do some work with the evaluator. Raises CapacityLimitReached."""
        return with_capacity(self._instance, lambda: work(self.evaluator()))

    def evaluator(self) -> Semantics:
        """The evaluator as it is now. It raises OutOfCapacity."""
        if self._made[0] is not self._instance.ir:
            self._made = self._instance.ir, self._instance.evaluator()
        return self._made[1]
