"""Simulates cores beyond the reach of their specs: several transactions, all options, clients.

A subclass of `Deployment` supplies the application and asserts the properties. The network,
timers, crashes and logs are those of `harness.simulation`.
"""

from collections.abc import Callable, Iterable
from functools import cache
from random import Random
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.harness.simulation import Faults, SimulationResult
from quorate.harness.simulation.simulator import ClusterSimulator
from quorate.language import Nodes, action, instantiate
from quorate.models.environment import CrashRestart

ROUGH = Faults(loss=0.1, duplicate=0.2, slow=0.1, crash=4)


class Sites(CrashRestart):
    """Sites that crash and restart, and an application that gets a turn now and then."""

    nodes: Nodes

    @action
    def work(self) -> None:
        pass


def vocabulary(**words: Any) -> sessions.Vocabulary:
    """Drives cores through the contract's own classes. Any error of a core fails the run."""
    actions = {"work": lambda self, _: self.work()}
    return sessions.Vocabulary(
        spec=Sites, refusal=StepRefused, accusation=None, actions=actions, **words
    )


@cache
def _decoded(codec: Any, key: str, entry: bytes) -> Any:
    return codec.from_entry(key, entry)


@cache
def _instance(size: int) -> Any:
    return instantiate(Sites, {"nodes": size})


class Deployment(sessions.CoreSession[Any]):
    """Subclasses write `recover`, `start`, `work`, `react` and `open_work`."""

    random: Random
    result: SimulationResult
    fault_free = 0
    """The number of steps since faults stopped."""
    stay_down = False
    """If true, crashed sites do not restart until `repair`."""

    def share(self, site: sessions.NodeUnderTest) -> dict[str, Any]:
        return {}

    def load(self, log: Any) -> list[Any]:
        """Like the package's `load`, but decodes each entry once: sites restart often here."""
        persist: Any = self.vocabulary.persist
        return [_decoded(persist.__self__, *entry) for entry in log.entries()]

    def react(self, site: sessions.NodeUnderTest, effect: Any) -> None:
        """Let the application see an effect."""

    def open_work(self) -> str:
        raise NotImplementedError

    def running(self) -> list[sessions.NodeUnderTest]:
        return [site for site in self.sites.values() if site.up]

    def persist(self, site: sessions.NodeUnderTest, effects: tuple[Any, ...]) -> tuple[Any, ...]:
        assert self.fault_free < 3000, f"no progress: {self.open_work()}"
        for effect in effects:
            self.react(site, effect)
        return super().persist(site, effects)

    def restart(self, name: str) -> None:
        if self.stay_down:
            raise StepRefused(f"{name} stays down")
        super().restart(name)

    def repair(self) -> None:
        self.stay_down = False
        for site in self.sites.values():
            if not site.up:
                self.restart(site.name)

    def unsettled(self) -> str:
        self.fault_free += 1
        return self.open_work()

    @classmethod
    def run(cls, seed: int, size: int, faults: Faults = ROUGH, **settings: Any) -> Any:
        """Run with faults until idle or for `events` steps; then all work must end without."""
        made = []

        def init(self: Any, *arguments: Any) -> None:
            vars(self).update(settings, random=Random(f"application {seed}"))
            cls.__init__(self, *arguments)
            made.append(self)
            self.start()

        adapter = sessions.InProcess(type(cls.__name__, (cls,), {"__init__": init}))
        world = ClusterSimulator(_instance(size), adapter, seed, faults, None)
        run = world.run
        for events in range(4, made[0].events + 1, 4):
            delivered = run.happened["messages delivered"]
            world.go_on(events)
            if delivered == run.happened["messages delivered"] and not made[0].open_work():
                break
        world.settle()
        assert not run.violated, f"{run.raised or run.unsettled}\nseed {seed}\n{run.log()}"
        made[0].result = run
        return made[0]


def first_failure(run: Callable[[int], object], seeds: Iterable[int], known: int = 0) -> str:
    """The reason of the first run that fails; empty if none does.

    If one of the seeds is `known` to fail, it comes first. An outdated one only costs time.
    """
    for seed in sorted(seeds, key=lambda one: one != known):
        try:
            run(seed)
        except AssertionError as error:
            return str(error).splitlines()[0]
    return ""
