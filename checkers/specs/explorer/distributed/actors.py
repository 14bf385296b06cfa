"""Ray actors that hold the parts of a search: one on each machine, unless more are asked for."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import Any, NamedTuple, Protocol

from quorate.support.ray.connection import RayConnection, RayNode

from ..store.interface import StateStoreError
from .shard import ShardHost, ShardReport

_SHARE = 0.9  # of the memory that Ray leaves to tasks


class ActorLostError(Exception):
    """An actor or its machine is gone."""


class RayActorBudget(NamedTuple):
    """The cores and bytes of one actor."""

    cores: int
    memory: int


class ShardHosts(Protocol):
    """Hosts of parts. Calls raise ActorLostError, and what the hosts raise."""

    size: int

    def seats(self) -> list[RayActorBudget]:
        """Replace the hosts that are gone, and say what each may use."""

    def call(
        self, method: str, arguments: Sequence[Sequence[Any] | None], **options: Any
    ) -> list[Any]:
        """Call a method of the hosts at once, each with its arguments; None leaves one out."""

    def exchange(self, *, expand: bool) -> list[ShardReport]:
        """Let all parts `send`, and each `absorb` what is for it."""


class RayShardHosts:
    """A `ShardHosts` on a cluster. Parcels go from actor to actor through Ray's object store."""

    def __init__(self, cluster: RayConnection, size: int | None = None) -> None:
        self._cluster = cluster
        self.size = size or len(self._machines())
        self.handles: list[Any] = [None] * self.size
        self._places: list[RayNode | None] = [None] * self.size

    def _machines(self) -> list[RayNode]:
        machines = [one for one in self._cluster.machines() if one.cores]
        if not machines:
            raise StateStoreError("no machine of the cluster offers cores")
        return machines

    def seats(self) -> list[RayActorBudget]:
        """See `ShardHosts`. A new actor goes to the machine that has the fewest."""
        import ray

        for number, handle in enumerate(self.handles):
            try:
                if handle is not None:
                    self._get([handle.end.remote()])
            except ActorLostError:
                ray.kill(handle)
                self.handles[number] = self._places[number] = None
        machines = self._machines()
        taken = Counter(self._places)
        for number in (n for n, handle in enumerate(self.handles) if handle is None):
            place = self._places[number] = min(machines, key=lambda one: taken[one] / one.cores)
            taken[place] += 1
            actor = ray.remote(num_cpus=0)(ShardHost)
            self.handles[number] = actor.options(scheduling_strategy=place.placement()).remote()
        shares = [(one, taken[one]) for one in self._places if one is not None]
        return [
            RayActorBudget(max(1, min(64, one.cores // actors)), int(_SHARE * one.memory / actors))
            for one, actors in shares
        ]

    def call(
        self, method: str, arguments: Sequence[Sequence[Any] | None], **options: Any
    ) -> list[Any]:
        """See `ShardHosts`."""
        hosts = zip(self.handles, arguments, strict=True)
        asked = [(getattr(one, method), given) for one, given in hosts if given is not None]
        return self._get([function.remote(*given, **options) for function, given in asked])

    def exchange(self, *, expand: bool) -> list[ShardReport]:
        """See `ShardHosts`."""
        sent = [
            one.call.options(num_returns=self.size).remote("send", expand=expand)
            for one in self.handles
        ]
        if self.size == 1:  # a single result is not taken apart
            sent = [self._get(sent)[0]]
        return self.call("call", [("absorb", *parcels) for parcels in zip(*sent, strict=True)])

    @staticmethod
    def _get(results: list[Any]) -> list[Any]:
        import ray

        try:
            return list(ray.get(results))
        except ray.exceptions.RayError as error:
            cause: BaseException = error
            while isinstance(cause, ray.exceptions.RayTaskError):
                cause = cause.cause
            if isinstance(cause, ray.exceptions.RayError):
                raise ActorLostError from error
            raise cause from None

    def close(self) -> None:
        """End the actors."""
        import ray

        for handle in filter(None, self.handles):
            ray.kill(handle)
