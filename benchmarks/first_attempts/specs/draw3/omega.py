"""Omega's shared-state scheduling (Schwarzkopf et al., EuroSys 2013).

Every scheduler places one gang of tasks, using a private copy of the cell
state, and then commits all of its claims or none.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field

from quorate.language import Node, Nodes, Spec, action, choose, each, flaw, invariant, parameter, request, require, witness


class Machine(Node): ...


class Scheduler(Node): ...


@dataclass
class Attempt:
    free: dict[Machine, int]
    claims: list[Machine] = field(default_factory=list)

    def claim(self, machine: Machine) -> None:
        self.free[machine] -= 1
        self.claims.append(machine)

    @property
    def candidates(self) -> list[Machine]:
        """The emptiest machines that still have room."""
        most = max(self.free.values())
        return [m for m, slots in self.free.items() if slots == most > 0]


class Omega(Spec):
    """Schedulers race for the slots of one cell."""

    machines: Nodes[Machine]
    schedulers: Nodes[Scheduler]
    slots: int = parameter(2)
    max_gang: int = parameter(2)
    blind_commit: bool = flaw("claims are checked against the private copy only")

    wanted: dict[Scheduler, int] = each(0)
    attempts: dict[Scheduler, Attempt] = {}
    running: dict[Machine, dict[Scheduler, int]] = each({})

    def _free(self, machine: Machine) -> int:
        return self.slots - sum(self.running[machine].values())

    def _tasks(self, scheduler: Scheduler) -> int:
        return sum(tasks.get(scheduler, 0) for tasks in self.running.values())

    @request
    def submit(self, scheduler: Scheduler) -> None:
        require(not self.wanted[scheduler])
        self.wanted[scheduler] = choose(range(1, self.max_gang + 1))

    @action
    def sync(self, scheduler: Scheduler) -> None:
        require(scheduler not in self.attempts)
        require(self._tasks(scheduler) < self.wanted[scheduler])
        self.attempts[scheduler] = Attempt({m: self._free(m) for m in self.machines})

    @action
    def place(self, scheduler: Scheduler) -> None:
        attempt = self.attempts.get(scheduler)
        require(attempt is not None and not attempt.claims)
        for _ in range(self.wanted[scheduler]):
            if not (candidates := attempt.candidates):
                del self.attempts[scheduler]
                break
            attempt.claim(choose(candidates))

    @action
    def commit(self, scheduler: Scheduler) -> None:
        require(scheduler in self.attempts)
        require(len(self.attempts[scheduler].claims) > 0)
        demand = Counter(self.attempts.pop(scheduler).claims)
        if self.blind_commit or all(n <= self._free(m) for m, n in demand.items()):
            for machine, n in demand.items():
                self.running[machine][scheduler] = n

    @action
    def finish(self, scheduler: Scheduler) -> None:
        require(self._tasks(scheduler) > 0)
        for tasks in self.running.values():
            tasks.pop(scheduler, None)
        self.wanted[scheduler] = 0

    @invariant
    def no_overcommit(self) -> bool:
        """No machine has more tasks than slots."""
        return min(map(self._free, self.machines)) >= 0

    @invariant
    def whole_gangs(self) -> bool:
        return all(self._tasks(s) in (0, n) for s, n in self.wanted.items())

    @witness
    def cell_full(self) -> bool:
        return not any(self._free(m) for m in self.machines)
