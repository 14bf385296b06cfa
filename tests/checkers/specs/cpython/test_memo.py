"""Remembered steps against steps that are run afresh, and against a search by deepcopy."""

import random
import sys

import pytest

from quorate.language.cpython_fallback import under_cpython
from quorate.language.values.labels import Trap, Trapped
from quorate.tests import reference_python
from quorate.tests.checkers.specs.cpython.specs import checked, outcome, source
from quorate.tests.depth import by_depth
from quorate.tests.generated.sources import loaded

CLASSES = """
import dataclasses, operator, pickle
@dataclass
class Leaf:
    n: int = 0
@dataclass
class Small:
    n: Literal[0, 1] = 0
@dataclass
class Pair:
    a: Leaf = field(default_factory=Leaf)
    b: Leaf = field(default_factory=Leaf)
    @property
    def total(self): return self.a.n + self.b.n
@dataclass
class Strict:
    a: Small
    b: Leaf
@dataclass(frozen=True)
class Note:
    n: int
"""
INSTANCES = """
rows: list[Pair | Strict] = [Pair(), Pair()]
named: dict[str, Leaf] = {"x": Leaf(), "y": Leaf()}
out: object = 0
step flip(i: bool, j: bool): one = self.rows[i].a if j else self.rows[i].b; one.n = 1 - one.n
step turn(): self.named["x"].n = 1 - self.named["x"].n
"""
PORTABLE = [
    "self.rows.reverse()",
    "self.rows[0].a.n = 0",
    "self.rows[0].a = Leaf()",
    "self.rows[0].a = self.rows[1].b",
    "self.rows[0] = Pair(self.rows[0].b, self.rows[0].a)",
    "self.rows[0] = Pair(self.rows[0].a, Leaf(1))",
    "self.rows.append(self.rows.pop(0))",
    "self.rows = [self.rows[0], Pair()]",
    "self.rows[0].a, self.named['x'] = self.named['x'], self.rows[0].a",
    "self.named['x'] = self.named.pop('x')",
    "self.out = self.named['x']",
    "self.out = (self.rows[1].b,); self.rows[1].b = Leaf()",
    "self.out = self.rows[0] == self.rows[1]",
    "self.out = self.rows[1].total",
    "self.out = vars(self.rows[0].a)['n']",
    "self.out = repr(self.rows[1])",
    "self.out = operator.attrgetter('a.n')(self.rows[0])",
    "self.out = dataclasses.astuple(self.rows[0])",
    "self.rows[0] = copy.deepcopy(self.rows[1])",
    "self.rows[0] = copy.copy(self.rows[1])",
    "self.rows[0] = pickle.loads(pickle.dumps(self.rows[1]))",
    "choose(self.rows).a.n = 1",
    "require(self.rows[0].a.n); self.rows[1].b.n = 0",
    "one = self.rows[0]; a = one.a; del one.a; one.a = a",
]
"""Steps that the search by deepcopy can take too."""
OTHERS = [
    "self.out = object.__getattribute__(self.rows[0].a, 'n')",
    "object.__setattr__(self.rows[0].a, 'n', 0)",
    "self.out = choose([0, 1]) and self.rows[0].a.n",
    "self.out = choose([self.rows[0], None]) is None",
    "raise ValueError(self.rows[0])",
    "self.named['x'], self.named['y'] = self.named['y'], self.named['x']",
    "self.named.update(z=self.named.pop('y', Leaf()))",
    "self.rows[0] = Strict(self.rows[0].a, self.rows[0].b)",
    "self.rows[0].a.__class__ = Small",
    "for i in {0, 1}: self.rows[i].a.n = self.rows[i].b.n",
    "for i in {0, 1}: self.out = self.rows[i].a.n",
    "self.out = Set([self.rows[0].a.n])",
    "self.out = Pair(Set([1]))",
]
SETS = """
net: Set[object] = empty()
few: Annotated[Set[int], at_most(2)] = empty()
out: object = 0
step put(i: Literal[0, 1, 2]): self.net.add([1, True, Note(1)][i])
step fill(i: bool): self.few.add(i + 0)
"""
OF_SETS = [
    "self.net.discard(1)",
    "self.net.remove(Note(1))",
    "require(Note(True) in self.net); self.net.add(2)",
    "self.net.discard(1); self.net.add(1)",
    "self.net.add(1.0)",
    "self.net.add(float('nan')); require(len(self.net) < 3)",
    "self.net.add((1, 2)); self.out = [1, 2] in self.net",
    "self.few.add(2)",
    "self.out = len(self.net)",
    "self.out = self.net",
    "self.out = [self.few]",
    "self.out = self.few.add",
    "self.out = copy.deepcopy(self.net) == {1}",
    "self.out = sum(self.few)",
    "self.net.add(2); self.net = self.few",
    "self.net |= {2}",
    "self.net.clear()",
    "self.net.difference_update([1])",
    "self.net.add(3) if choose([0, 1]) else self.net.clear()",
    "self.out = 1 in self.net; self.net = Set()",
    "for i in {1, 2}: self.net.add(i) if 1 in self.net else self.net.add(3)",
]
CLAIMS = {INSTANCES: "claim: self.rows[0].a.n <= self.rows[1].b.n", SETS: "claim: 1 in self.net"}


def with_steps(head, bodies):
    steps = "".join(f"step go{at}():\n    {body}\n" for at, body in enumerate(bodies))
    return source(head + steps + CLAIMS[head], CLASSES)


def everything(machine, state):
    cuts = []
    try:
        holds = machine.is_true(machine.rules.claims["claim"].function, [state])
    except Trapped as trapped:
        holds = trapped.trap
    return machine.steps(state, cuts=cuts), cuts, holds


def assert_as_afresh(text, most):
    with loaded(text) as spec:
        machine = under_cpython(spec, {"nodes": 1}).ir.semantics.machine
        with machine.entered():
            states = machine.initial_states()
            for state in states:
                machine.remembering = True
                found = everything(machine, state)
                machine.remembering = False
                assert found == everything(machine, state)
                ends = (one.target for one in found[0] if not isinstance(one.target, Trap))
                states += [one for one in dict.fromkeys(ends) if one not in states]
                del states[most:]
    assert len(states) > 8


@pytest.mark.slow
@pytest.mark.parametrize("body", PORTABLE + OTHERS + OF_SETS)
def test_a_remembered_step_is_the_step_that_would_run(body):
    assert_as_afresh(with_steps(SETS if body in OF_SETS else INSTANCES, [body]), by_depth(14, 300))


@pytest.mark.parametrize("seed", range(by_depth(2, 100)))
def test_so_it_is_among_other_steps(seed):
    head, bodies = (SETS, OF_SETS) if seed % 2 else (INSTANCES, PORTABLE + OTHERS)
    assert_as_afresh(with_steps(head, random.Random(seed).sample(bodies, 4)), by_depth(20, 300))


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(3, 40)))
def test_nested_instances_have_the_states_that_deepcopy_finds(seed):
    text = with_steps(INSTANCES, random.Random(seed).sample(PORTABLE, by_depth(1, 2)))
    text = text.replace(CLAIMS[INSTANCES].removeprefix("claim:"), " True")
    found = reference_python.search(text)
    assert outcome(checked(text)) == (found.verdict, found.states)


@pytest.mark.parametrize(
    ("head", "body"), [(INSTANCES, "self.rows[0].a.n = 0"), (SETS, "self.net.discard(Note(1))")]
)
def test_a_step_runs_once_for_the_parts_that_it_uses(head, body):
    text = with_steps(head, [body]).replace(CLAIMS[head].removeprefix("claim:"), " True")
    runs = []
    sys.setprofile(lambda frame, event, _: runs.append((event, frame.f_code.co_name)))
    try:
        assert checked(text).distinct_states > 20
    finally:
        sys.setprofile(None)
    assert 2 <= runs.count(("call", "go0")) <= 4
