"""The base of proposers, acceptors and learners: a name, and a state for each instance."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Hashable, Mapping, Sequence
from types import MappingProxyType
from typing import Any, Generic, TypeVar

from quorate.runtime.contract import BaseCore, switch_to_flawed

from .effects import Effect, Learned
from .events import Ask, LearnerEvent, Propose, ProposerEvent, instance_of
from .options import PaxosOptions

S = TypeVar("S")
E = TypeVar("E", bound=ProposerEvent | LearnerEvent)


class PaxosRole(BaseCore[Effect], ABC, Generic[S, E]):
    """Runs independent instances of one role, whose rules are in `_step`.

    A `Call` of `Propose` or `Ask` is answered with `Learned`.
    """

    def __init__(self, name: str, options: PaxosOptions | None, initial: S) -> None:
        self._options = options or PaxosOptions()
        switch_to_flawed(self, self._options.flaws)
        self._name = name
        self._initial = initial
        self._instances: dict[str, S] = {}

    @property
    def name(self) -> str:
        """The name of the process in messages and ballots."""
        return self._name

    @property
    def instances(self) -> Mapping[str, S]:
        """The instances in which it has taken part."""
        return MappingProxyType(self._instances)

    def instance(self, name: str) -> S:
        """The state of an instance; the initial state if it is unknown."""
        return self._instances.get(name, self._initial)

    def report(self) -> dict[str, Any]:
        """The number of instances in which it has taken part."""
        return {"instances": len(self._instances)}

    def _awaits(self, request: object, effects: Sequence[object]) -> Hashable | None:
        return request.instance if isinstance(request, Propose | Ask) else None

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        return (effect.instance, effect) if isinstance(effect, Learned) else None

    def _handle(self, event: E) -> tuple[Effect, ...]:
        name = instance_of(event)
        before = self.instance(name)
        after, effects = self._step(name, before, event)
        if after != before:
            self._instances[name] = after
        return effects

    @abstractmethod
    def _step(self, name: str, state: S, event: E) -> tuple[S, tuple[Effect, ...]]:
        """Compute an instance's next state and the effects, without changing anything."""
