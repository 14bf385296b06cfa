"""A loop that keeps its iterators takes the steps of the real coroutine, whatever changes."""

import pytest

from quorate.language.cpython_fallback import under_cpython
from quorate.language.declare.declarations import StepContext, running
from quorate.language.process.unwinding import unwinding
from quorate.language.values.labels import Trap
from quorate.tests.language.process.test_forms import example

RING = "it = deque([1, 2, 3])"
PLAN = "it = Ordered([1, 2])"
SHRINKS = "self.it.clear()\nawait point()\nself.it.extend([4, 5, 6])"
CHANGES = {
    "a list shrinks and grows": ("chain(self.it, [7], self.it)", SHRINKS, "it = [1, 2, 3]"),
    "pairs": ("pairwise(self.it)", "self.it.pop(0)", "it = [1, 2, 3]"),
    "an item": ("self.it", "self.it[2] = 4", RING),
    "an undone change": ("self.it", "self.it.append(self.it.pop())", RING),
    "before its turn": ("chain([7, 8], self.it)", "self.it.rotate()", RING),
    "after a shorter one": ("zip([1], self.it)", "self.it.append(3)", RING),
    "an iterator of the author's": ("self.it", "self.it.add(0)", PLAN),
}


def real_runs(machine, order=()):
    """Each order of steps with what the worker has seen by then; None once it has failed."""
    live = machine.objects.live(machine.objects.declared())[0]
    going = {"worker": live.worker(), "other": live.other()}
    has_failed = False
    with running(StepContext(min)):
        for name in order:
            try:
                going[name].send(None)
            except StopIteration:
                del going[name]
            except RuntimeError:
                has_failed = True
    for one in going.values():
        one.close()
    if has_failed:
        return {(order, None)}
    return {(order, (*live.seen,))}.union(*(real_runs(machine, (*order, one)) for one in going))


def translated_runs(semantics, state, seen, order=()):
    if isinstance(state, Trap):
        return {(order, None if "RuntimeError" in state.message else state.message)}
    steps = [
        (one.label.action.partition("_")[0], one.target) for one in semantics.successors(state)
    ]
    later = (translated_runs(semantics, s, seen, (*order, n)) for n, s in steps if n != "processes")
    return {(order, (*state[seen],))}.union(*later)


@pytest.mark.slow
@pytest.mark.parametrize("name", CHANGES)
def test_every_order_of_steps_ends_as_in_python(name, tmp_path):
    source, other, more = CHANGES[name]
    number = "n if isinstance(n, int) else sum(n)"
    loop = f"for n in {source}:\n    await point()\n    self.seen.append({number})"
    spec = example(tmp_path, loop, other, more)
    variant = under_cpython(unwinding(spec, cursors=True), {})
    semantics = variant.evaluator()
    names = [one.name for one in variant.ir.variables]
    (start,) = semantics.initial_states()
    assert translated_runs(semantics, start, names.index("seen")) == real_runs(semantics.machine)
