"""A change of a dict or a deque under a waiting loop never passes unseen, even if it is undone."""

import pytest

from quorate.language import instantiate
from quorate.language.base.failures import UNFOLLOWED
from quorate.language.cpython_fallback import under_cpython
from quorate.language.evaluation.traps import UNSAFE
from quorate.language.ir.capacity import OutOfCapacity
from quorate.language.values.labels import Trap
from quorate.tests.depth import sample
from quorate.tests.language.process.test_forms import example

pytestmark = pytest.mark.slow

RING = "it: deque[int] = deque([1, 2])"
TABLE = "it: OrderedDict[int, int] = OrderedDict({1: 1, 2: 2})"
EACH = "it: dict[bool, deque[int]] = {False: deque([1, 2]), True: deque([1, 2])}"
LOOP = "for n in self.it:\n    await point()"
AGAIN = "self.it.append(self.it.pop())"
HELPER = "\ndef take(self):\n    return self.it.pop()"

UNFOLLOWED_CHANGES = {
    "in one step": (LOOP, AGAIN, RING),
    "added first": (LOOP, "self.it.append(3)\nself.it.pop()", RING),
    "in two steps": (LOOP, "n = self.it.pop()\nawait point()\nself.it.append(n)", RING),
    "by a helper": (LOOP, "n = self.take()\nself.it.append(n)", RING + HELPER),
    "through a local": (LOOP, "q = self.it\nq.append(q.pop())", RING),
    "before the first point": (f"for n in self.it:\n    {AGAIN}\n    await point()", "", RING),
    "by the loop itself": (f"{LOOP}\n    {AGAIN}", "", RING),
    "a whole turn": (LOOP, "self.it.rotate(2)", RING),
    "an overflow": (LOOP, "self.it.append(1)", "it: deque[int] = deque([1, 1], maxlen=2)"),
    "a key": (LOOP, "self.it[2] = self.it.pop(2)", TABLE),
    "a key of a dict": (LOOP, "self.it[2] = self.it.pop(2)", "it = {1: 1, 2: 2}"),
    "a deleted key": (LOOP, "del self.it[2]\nself.it[2] = 0", TABLE),
    "one of several": (LOOP.replace("it", "it[True]", 1), AGAIN.replace("it", "it[True]"), EACH),
    "a local's": (f"q = deque([1, 2])\n{LOOP}\n    {AGAIN}".replace("self.it", "q"), "", ""),
    "after the last key": (f"{LOOP}\n    if n == 2: self.it[3] = 0", "", TABLE),
    "after the first item": (
        "for n in reversed(self.it):\n    await point()\n    if n == 1: self.it.pop()", "", RING
    ),
    "an item": (LOOP, "self.it[0] = 4", RING),
    "another key": (LOOP, "del self.it[2]\nself.it[3] = 0", TABLE),
    "in a zip": (LOOP.replace("self.it", "zip([1], self.it)"), "self.it.append(3)", RING),
}  # fmt: skip
NOT_COMPILED = {"a key of a dict", "an overflow"}
LOCKED = "async with self.lock:\n    "
HARMLESS = {
    "before and after": (f"{AGAIN}\n{LOOP}\n{AGAIN}", "", RING),
    "before a break": (f"{LOOP}\n    if n == 1:\n        {AGAIN}\n        break", "", RING),
    "under a lock": (
        LOCKED + LOOP.replace("\n", "\n    "), LOCKED + AGAIN, RING + "\nlock = Lock()"
    ),
    "a value": (f"{LOOP}\n    self.it[n] = 0\nself.it.clear()", "", TABLE),
    "its neighbour": (LOOP.replace("it", "it[False]", 1), AGAIN.replace("it", "it[True]"), EACH),
}  # fmt: skip


def failures(instance):
    """The subjects of the traps that can be reached."""
    semantics = instance.evaluator()
    try:
        todo = list(semantics.initial_states())
        for state in (one for one in todo if not isinstance(one, Trap)):
            todo += {one.target for one in semantics.successors(state)} - set(todo)
    except OutOfCapacity as short:
        instance.grow(short)
        return failures(instance)
    return {one.subject for one in todo if isinstance(one, Trap)}


@pytest.mark.parametrize("name", sample(UNFOLLOWED_CHANGES, 10))
def test_a_change_that_cannot_be_followed_is_a_limit(name, tmp_path):
    spec = example(tmp_path, *UNFOLLOWED_CHANGES[name])
    assert UNFOLLOWED in failures(under_cpython(spec, {}))
    if name not in NOT_COMPILED:
        compiled = failures(instantiate(spec).watched())
        assert any(one.startswith((UNSAFE, UNFOLLOWED)) for one in compiled)


@pytest.mark.parametrize("name", HARMLESS)
def test_other_changes_leave_the_spec_compiled(name, tmp_path):
    spec = example(tmp_path, *HARMLESS[name])
    assert failures(under_cpython(spec, {})) == failures(instantiate(spec).watched()) == set()
