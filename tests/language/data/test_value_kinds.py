"""Counters, flags, OrderedDicts, tagged tuples and infinity mean what they mean to CPython."""

from __future__ import annotations

from functools import cache
from textwrap import indent

import pytest

from quorate.checkers.code.validation.patterns import PatternParser
from quorate.checkers.code.validation.persistent import shared
from quorate.checkers.code.validation.steps import CompiledActions
from quorate.checkers.specs.explorer import explore
from quorate.language import Instance, SpecErrors, string_survey
from quorate.language.compiler.extensions import tabulation
from quorate.language.evaluation.traps import ARGUMENTS, NO_METHOD, OTHER_TYPE
from quorate.language.ir.capacity import OutOfCapacity, StringFact
from quorate.language.retries import with_capacity
from quorate.language.values.labels import Trap
from quorate.tests.generated.plain_lists import ACTION, assert_twin_agrees, first_steps
from quorate.tests.generated.sources import instance_of
from quorate.traces.formatting import show
from quorate.traces.itf.values import ValueCodec

HEAD = """
import math
from collections import Counter, OrderedDict, namedtuple
from dataclasses import dataclass
from enum import Flag, IntFlag
from typing import Annotated, Literal, TypedDict
from quorate.language import *
Has = Flag("Has", {"A": 4, "B": 1, "C": 16, "AB": 5})
Mode = IntFlag("Mode", "R W")
Pair = namedtuple("Pair", ["k", "n"])
Job = TypedDict("Job", {"k": str, "n": int})
@dataclass(frozen=True)
class Ack:
    n: int
    @classmethod
    def after(cls, n):
        return cls(n + 1)
NET = [Counter(a=1), Counter(a=2, b=1), Counter(b=3)]
CODE = [("put", "a", 1), ("get", "b"), ("get", 2)]
JOBS = [{"k": "a", "n": 2, "on": True, "to": [1]}, {"k": "b", "n": 3, "on": False, "to": []}]
class Generated(Spec):
    nodes: Nodes
    out: Annotated[list[int], at_most(6)] = []
    def put(self, *items):
        self.out = list(items)
    def on_put(self, k, n):
        self.put(n, len(k))
    def on_get(self, k):
        self.put(int(k == 2))
"""
KINDS = {
    "Counter[str] = Counter(a=2, b=1, k=0)": [
        "c = NET[i]; self.put(+(c <= V), +(c < V), +(V == c), +(V < c), +(c >= V), +(c != V))",
        "V = NET[i] & V | Counter(k=i)",
        "V |= NET[i]; V &= Counter(a=i, b=5)",
        "V.subtract(a=i); V = -V + (NET[0] | V) - +V; V -= NET[i]",
    ],
    "Has = Has.AB": [
        "V ^= list(Has)[i]; V = ~V; self.put(V.value, len(V), int(Has.B in V), int(not V))",
        "V &= Has.C if i else Has(0) | Has.A; self.out = [one.value for one in V]",
    ],
    "Mode = Mode.R": ["V = Mode(i % 4) & ~V | 0; self.put(V + 1, int(V == 2), int(V > Mode.R))"],
    "OrderedDict[int, int] = OrderedDict([(2, 0), (0, 1), (1, 2)])": [
        "V[i] = 7; self.out = [k + n for k, n in reversed(V.items())]",
        "old = V.copy(); V.move_to_end(i, i > 0); self.put(+(old == V), +(dict(old) == V))",
        "old = V.copy(); V.move_to_end(0); self.put(+(old.keys() == V.keys()), *V.keys())",
        "for _ in range(i): k, n = V.popitem(last=i > 1); self.put(k, n)",
        "try: self.put(V[i])\nexcept KeyError: V.clear()",
        "del V[next(iter(V))]; V.update({5: 1, i: 3}); self.out = list(V.values())",
        "d = OrderedDict.fromkeys([3, i], 0); d[1] = 1; d.move_to_end(3); V = d",
    ],
    'list[tuple[Literal["put"], str, int] | tuple[Literal["get"], int]] = [("get", 2)]': [
        "op, k, *rest = CODE[i]; V.append(('put', k, rest[0] + 1))",
        "match CODE[i]:\n case ('put', _, n): self.put(n)\n case (_, int(n)): V = []",
        "m = ('get', i) if i > 0 else ('put', 'a', i); self.put(+(m in V), +(m < V[0]))",
        "if i: m = ('get', i)\nelse: m = ('put', 'a', 1)\nV.append(m); V.sort()",
        "self.out = [1 for op, k in CODE[i:]]",
        "for op, k in CODE[i:]: self.put(len(f'{op}{k}'))",
        "op, *rest = CODE[i]; getattr(self, f'on_{op}')(*rest)",
    ],
    "Job | None = None": [
        "job = JOBS[i]; self.put(job['n'] + job.get('on'), +('k' in job), *job['to'])",
        "job = {'k': 'a', 'n': i}; job['n'] += 1; V = job",
    ],
    "int | Ack = 1": [
        "V = Ack.after(i) if i > 0 else i; self.put(V.n if isinstance(V, Ack) else V, +bool(V))",
        "require(V, f'{6 // i} is shown'); V += i",
    ],
    "bool | str = 'a'": ["V = i > 1 if i else V; self.put(+isinstance(V, int), +(V == True))"],
    "Pair = Pair('a', 1)": ["V = V._replace(n=V.n + i, k=None); self.put(max(V.n, 2))"],
    "list[float] = [math.inf, 1]": [
        "V[0] = min(V[i] + 1, V[0]); self.put(+(V[0] < V[i]), +(V[i] <= V[0]), min(V))",
        "V = sorted([float('inf'), i, V[0] - 1]); self.put(+math.isinf(V[i]), +(V[i] > 2**40))",
    ],
}


@cache
def spec(declared: str, *bodies: str, classes: str = "") -> Instance:
    actions = (ACTION.format(at, indent(body, " " * 8)) for at, body in enumerate(bodies))
    head = HEAD.replace("class Generated", f"{classes}\nclass Generated")
    return instance_of(f"{head}    v: {declared}\n" + "".join(actions).replace("V", "self.v"), 2)


@pytest.mark.parametrize("declared", KINDS)
def test_a_kind_does_what_plain_python_does_and_survives_a_trace_file(declared: str) -> None:
    assert_kind_agrees(spec(declared, *KINDS[declared]))


def assert_explored(declared: str, body: str, classes: str) -> None:
    """The explorer's packed values are those of the reference, after one step."""
    body = f"require(i == 1 and not self.done); self.done = True\n{body}"
    claim = "@invariant\n    def idle(self): return not self.done"
    made = spec(f"{declared}\n    done: bool = False\n    {claim}", body, classes=classes)
    trace = explore(made, workers=1).violations[0].trace
    assert [trace.states[-1]] == first_steps(made.reference())


def assert_kind_agrees(made: Instance) -> None:
    """The steps do what plain Python does, and their values survive a trace file and a log."""
    try:
        assert_twin_agrees(made)
    except OutOfCapacity as short:
        made.grow(short)
        return assert_kind_agrees(made)
    (start,) = made.reference().initial_states()
    steps = CompiledActions(made.ir, made.universe)
    for step in made.reference().successors(start):
        if not isinstance(step.target, Trap):
            given = tuple(value for _, value in step.label.parameters)
            taken = steps.taken(tuple(map(shared, start)), step.label.action, given)
            assert step.target in [steps.plain(one.target) for one in taken]
    codec = ValueCodec(made.universe)
    kind = made.ir.variable("v").type
    for _, value in filter(None, first_steps(made.reference())):
        again = codec.decode(codec.encode(value, kind), kind, "v")
        assert (again, show(again)) == (value, show(value))
        logged = PatternParser(made.universe).read(codec.encode(value, kind), kind, "v")
        assert logged.admits(shared(value))
    return None


@pytest.mark.parametrize(
    ("declared", "shown"),
    [
        ("list[Has] = [Has(0), Has(17)]", "[empty, B|C]"),
        ("OrderedDict[int, float] = OrderedDict({2: math.inf, 1: 0})", "{2: inf, 1: 0}"),
    ],
)
def test_a_value_is_shown_as_it_is_written(declared: str, shown: str) -> None:
    assert show(first_steps(spec(declared, "pass").evaluator())[0][1]) == shown


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "subject"),
    [
        ("if V[0] + 1: pass", OTHER_TYPE),
        ("self.out = list(V)", OTHER_TYPE),
        ("if V[0] < V[1]: pass", OTHER_TYPE),
        ("self.on_get(*V)", ARGUMENTS),
        ("getattr(self, 'on_g' + V[0])(1)", NO_METHOD),
    ],
)
def test_a_misused_item_is_an_error(body: str, subject: str) -> None:
    reference = spec("tuple = ('a', 1)", body).reference()
    (start,) = reference.initial_states()
    assert not isinstance(start, Trap)
    assert {getattr(one.target, "subject", "") for one in reference.successors(start)} == {subject}


JOB = "job = {'k': 'a', 'n': i}; V.append(job); "


@pytest.mark.parametrize(
    ("declared", "body", "reason"),
    [
        ("tuple[int, ...] = (1, 2)", "V[0] += 1", "cannot be assigned"),
        ("bool = False", "V = CODE[i] == ['get', 2]", "never equal"),
        ("bool = False", "V = Counter(a=1, b=0) in NET", "Counters"),
        ("bool = False", "V = Counter(a=1, b=0) in iter(NET)", "Counters"),
        ("Has = Has.AB", "require(V in Has)", "every combination"),
        ("list[Job] = []", JOB + "V.append(job); V[0]['n'] = 7", "two places"),
        ("list[dict] = []", JOB + "V[0]['n'] = 7; self.put(job['n'])", "job"),
    ],
)
def test_a_use_that_would_differ_from_python_is_refused(
    declared: str, body: str, reason: str
) -> None:
    with pytest.raises(SpecErrors, match=reason):
        spec(declared, body)


@pytest.mark.parametrize("value", ["V + 1", "best"])
def test_a_type_is_checked_though_the_value_is_not_needed(value: str) -> None:
    made = spec("int | str = 'a'", f"best = math.inf; self.put(+isinstance({value}, int))")
    assert first_steps(made.evaluator()) == [None] * 7


def test_a_loop_that_fills_an_ordered_dict_is_not_symmetric() -> None:
    body = "for n in self.nodes: V[n] = True"
    made = spec("OrderedDict[Node, bool] = OrderedDict()", body)
    assert explore(made, workers=1, symmetry=True).unreduced


def test_edited_text_is_learnt_in_one_go() -> None:
    made = spec("str = 'ab'", "require(len(V) < 4); V = V[:i] + 'k' + V[i:]; assert V != 'kabk'")
    with pytest.raises(OutOfCapacity) as short:
        first_steps(made.evaluator())
    made.grow(short.value)
    assert "akkb" in getattr(made.ir.variable("v").type, "members", ())
    assert_twin_agrees(made)


def test_a_survey_learns_the_letter_that_a_guard_keeps_out() -> None:
    made = spec("str = ''", "c = 'pqr'[len(V)]; require(len(V) < 2); V = V + c")
    with pytest.raises(OutOfCapacity) as short:
        first_steps(made.evaluator())
    made.grow(short.value)
    assert "r" in getattr(made.ir.variable("v").type, "members", ())


def test_text_beyond_the_survey_needs_no_full_table(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(string_survey, "MOST_STEPS", 7)
    monkeypatch.setattr(tabulation, "MANY", 1)
    made = spec("str = 'ab'", "require(len(V) < 4); V = V[:i] + 'k' + V[i:]")

    def texts() -> set[str]:
        reference = made.reference()
        states = reference.initial_states()
        for _ in range(2):
            states = {step.target for one in states for step in reference.successors(one)}
        return {one[made.ir.variables.index(made.ir.variable("v"))] for one in states}

    assert with_capacity(made, texts) == {"kkab", "kakb", "kabk", "akkb", "akbk", "abkk"}
    assert StringFact.JOINED not in made.shape.resolver.capacities.sizes
