"""Priority inheritance (Sha, Rajkumar and Lehoczky), and the resets of Mars Pathfinder.

One processor, preemptive fixed priorities. Each instruction takes one tick,
except that blocking on a mutex takes none. Tasks are released at any time.
"""

from dataclasses import dataclass
from typing import Dict, List, Optional, Tuple

from quorate.language import Spec, action, choose, flaw, invariant, parameter, require, step_property, timeout, witness


@dataclass(frozen=True)
class Task:
    priority: int
    program: Tuple[Tuple[str, Optional[str]], ...]


WORK = ("work", None)

TASKS = {
    "bc_dist": Task(3, (("lock", "select"), WORK, ("unlock", "select"))),
    "comms": Task(2, (WORK,) * 4),
    "asi_met": Task(1, (WORK, ("lock", "select"), WORK, WORK, ("unlock", "select"))),
}


class Pathfinder(Spec):
    """The bus task must finish before the next bus cycle starts."""

    deadline: int = parameter(6)
    no_inheritance: bool = flaw("the mutex inside select() does not inherit priority")

    pc: Dict[str, int] = {}  # only the released tasks
    owner: Dict[str, str] = {}
    waiters: Dict[str, List[str]] = {}
    elapsed: int = 0
    reset: bool = False

    def priority(self, name: str) -> int:
        """A task's own priority, or that of the most urgent task that it holds up."""
        base = TASKS[name].priority
        if self.no_inheritance:
            return base
        inherited = [
            self.priority(waiter)
            for mutex, holder in self.owner.items()
            if holder == name
            for waiter in self.waiters.get(mutex, [])
        ]
        return max([base] + inherited)

    def ready(self) -> List[str]:
        blocked = {name for queue in self.waiters.values() for name in queue}
        return sorted(name for name in self.pc if name not in blocked)

    @timeout
    def release(self) -> None:
        dormant = [name for name in TASKS if name not in self.pc]
        require(not self.reset and dormant != [])
        self.pc[choose(dormant)] = 0

    @action
    def tick(self) -> None:
        require(not self.reset and bool(self.ready()))
        name = max(self.ready(), key=self.priority)
        program = TASKS[name].program
        op, mutex = program[self.pc[name]]

        if op == "lock":
            if mutex in self.owner:
                self.waiters.setdefault(mutex, []).append(name)
                return
            self.owner[mutex] = name
        elif op == "unlock":
            del self.owner[mutex]
            self.waiters.pop(mutex, None)

        self.pc[name] += 1
        if self.pc[name] == len(program):
            del self.pc[name]

        self.elapsed = self.elapsed + 1 if "bc_dist" in self.pc else 0
        self.reset = self.elapsed >= self.deadline

    @invariant
    def never_resets(self) -> bool:
        """bc_sched never finds bc_dist unfinished."""
        return not self.reset

    @invariant
    def owners_are_released(self) -> bool:
        return set(self.owner.values()).issubset(self.pc)

    @step_property
    def mutexes_are_not_stolen(self, after) -> bool:
        return all(after.owner.get(mutex, holder) == holder for mutex, holder in self.owner.items())

    @witness
    def bus_task_waits(self) -> bool:
        return "bc_dist" in self.waiters.get("select", ()) and "comms" in self.pc
