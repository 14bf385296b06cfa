"""The base of proposers, acceptors and learners: a name, and a state for each instance."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping
from types import MappingProxyType
from typing import Generic, TypeVar

from ..contract import hand_over
from .effects import Effect
from .events import LearnerEvent, ProposerEvent, instance_of
from .options import Options

S = TypeVar("S")
E = TypeVar("E", bound=ProposerEvent | LearnerEvent)


class PaxosRole(ABC, Generic[S, E]):
    """Runs independent instances of one role, whose rules are in `_step`."""

    def __init__(self, name: str, options: Options | None, initial: S) -> None:
        self._options = options or Options()
        hand_over(self, self._options.flaws)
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

    def handle(self, event: E) -> tuple[Effect, ...]:
        """Take a step. Raises LocalError or RemoteError, with nothing changed."""
        name = instance_of(event)
        before = self.instance(name)
        after, effects = self._step(name, before, event)
        if after != before:
            self._instances[name] = after
        return effects

    @abstractmethod
    def _step(self, name: str, state: S, event: E) -> tuple[S, tuple[Effect, ...]]:
        """Compute an instance's next state and the effects, without changing anything."""
