"""The choice of runs against all reachable states, on programs for a small machine."""

from dataclasses import dataclass
from random import Random

import pytest

from quorate.checkers.code.interleaving.reduction.orders import OrderSearch
from quorate.checkers.code.interleaving.reduction.steps import WHOLE, Identity, Step
from quorate.tests.depth import by_depth

VARIABLES = 3
LOCKS = 3, 4
FIRST_END = 5
WAITS = "acquire", "timed", "pass", "join"


@dataclass(frozen=True)
class Machine:
    """The cells are the variables, the locks, and a flag for each thread that has not ended."""

    scripts: tuple
    cells: tuple
    seen: tuple
    has_exited: bool = False

    def blocked(self):
        return {
            (thread,): Identity(script[0][1])
            for thread, script in enumerate(self.scripts)
            if script and script[0][0] in WAITS and self.cells[script[0][1]]
        }

    def ready(self):
        alive = [(thread,) for thread, script in enumerate(self.scripts) if script]
        blocked = self.blocked()
        return [] if self.has_exited else [thread for thread in alive if thread not in blocked]

    def after_time_outs(self):
        scripts = tuple(
            (("try", *script[0][1:]), *script[1:]) if script and script[0][0] == "timed" else script
            for script in self.scripts
        )
        return self if self.has_exited else Machine(scripts, self.cells, self.seen)

    def after(self, path):
        (thread,) = path
        (action, cell, other), *rest = self.scripts[thread]
        cells = list(self.cells)
        step = Step(path, numbered=100, is_opaque=action in ("opaque", "exit"))
        step.reads.add((Identity(cell), WHOLE))
        seen = cells[:VARIABLES] if step.is_opaque else [cells[cell]]
        if action in WAITS:
            step.awaits.add(Identity(cell))
        if action in ("acquire", "timed", "try"):
            cells[cell] = 1
        elif action in ("release", "end"):
            cells[cell] = 0
        elif action in ("write", "opaque"):
            cells[cell] = thread + 1
        elif action in ("indirect", "pass"):
            cells[(other + cells[cell]) % VARIABLES] += 1
            step.writes.add((Identity((other + self.cells[cell]) % VARIABLES), WHOLE))
        elif action == "skip" and cells[cell] and len(rest) > 1:
            rest.pop(0)
        if cells[cell] != self.cells[cell]:
            step.writes.add((Identity(cell), WHOLE))
            step.toggles.add(Identity(cell))
        scripts = (*self.scripts[:thread], tuple(rest), *self.scripts[thread + 1 :])
        logs = (*self.seen[:thread], (*self.seen[thread], *seen), *self.seen[thread + 1 :])
        return Machine(scripts, tuple(cells), logs, action == "exit"), step


def generated(seed):
    chance = Random(seed)
    threads = chance.choice((2, 3, 3, 4))

    def piece():
        lock = chance.choice(LOCKS)
        variable = chance.randrange(VARIABLES)
        match chance.randrange(10):
            case 0 | 1 | 2:
                taking = chance.choice(("acquire", "acquire", "timed"))
                return [(taking, lock, 0), *piece(), ("release", lock, 0)]
            case 3:
                return [(chance.choice(("try", "release", "pass", "acquire")), lock, variable)]
            case 4:
                join = "join", FIRST_END + chance.randrange(threads), 0
                return [chance.choice((join, ("opaque", variable, 0)))]
        action = chance.choice(("read", "write", "write", "skip", "indirect"))
        return [(action, variable, chance.randrange(VARIABLES))]

    scripts = []
    for thread in range(threads):
        body = [line for _ in range(chance.randint(1, 5 - threads)) for line in piece()]
        last = "exit" if thread == 0 and chance.random() < 0.3 else "end"
        scripts.append((*body, (last, FIRST_END + thread, 0)))
    return Machine(tuple(scripts), (0,) * FIRST_END + (1,) * threads, ((),) * threads)


def all_ends(start):
    seen = {start}
    todo = [start]
    ends = set()
    for machine in todo:
        following = {machine.after(thread)[0] for thread in machine.ready()}
        following = following or {machine.after_time_outs()}
        if following == {machine}:
            ends.add(machine)
        todo += following - seen
        seen |= following
    return ends


def reduced_ends(start):
    search = OrderSearch()
    ends = []
    while not ends or search.advance():
        machine = start
        while machine.ready() or machine.after_time_outs() != machine:
            if not machine.ready():
                search.pass_time(machine.blocked())
                machine = machine.after_time_outs()
            machine, step = machine.after(search.choose(machine.ready(), machine.blocked()))
            search.take(step)
        search.finish(machine.blocked(), is_deadlock=not machine.has_exited)
        assert not search.has_diverged
        ends.append(machine)
    return ends


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, by_depth(100, 5000), 100))
def test_every_final_state_is_reached(first):
    for seed in range(first, first + 100):
        assert set(reduced_ends(generated(seed))) == all_ends(generated(seed)), seed


@pytest.mark.parametrize("seed", [1710, 3558, 4369])
def test_a_sleeping_step_that_would_touch_other_cells_hides_no_order(seed):
    assert set(reduced_ends(generated(seed))) == all_ends(generated(seed))
