"""Generated formulas of a class, in both engines, against a judge that tries every short lasso.

The judge shares nothing with the engines. A lasso is a list of steps and the place where it loops.
"""

import itertools
import random
from collections.abc import Callable
from typing import NamedTuple

import pytest

from quorate import api
from quorate.tests.depth import by_depth, quick_cases

VALUES = range(3)
EDGES = list(itertools.permutations(VALUES, 2))
LONGEST = 7
CLAIMS = 12

SPEC = """
from typing import Annotated
from quorate.language import Spec, action, between, crash, require, strong_fairness, weak_fairness
from quorate.language.formulas import *

Value = Annotated[int, between(0, 2)]

class Graph(Spec):
    x: Value = 0

    @action
    def move(self, to: Value) -> None:
        require((self.x, to) in {move})
        self.x = to

    @crash
    def fail(self, to: Value) -> None:
        require((self.x, to) in {fail})
        self.x = to

    def at(self, value: Value) -> bool:
        return self.x == value

    def is_low(self) -> bool:
        return self.x < 2

    def rises(self, after: "Graph", by: Value) -> bool:
        return after.x >= self.x + by

    fair = {fairness}
"""


class Lasso(NamedTuple):
    steps: tuple[tuple[int, int], ...]
    loop: int

    def ahead(self, at):
        return range(min(at, self.loop), len(self.steps))

    @property
    def repeated(self):
        return self.steps[self.loop :]


def lassos(edges, path):
    steps = tuple(itertools.pairwise(path))
    for at, value in enumerate(path):
        if (path[-1], value) in edges or at == len(steps):
            yield Lasso((*steps, (path[-1], value)), at)
    for before, after in edges:
        if before == path[-1] and len(path) < LONGEST:
            yield from lassos(edges, (*path, after))


class Formula(NamedTuple):
    """`truth` takes a lasso, a place, and what `taken` is on a step that changes nothing."""

    text: str
    truth: Callable[[Lasso, int, bool], bool]


class Generator:
    def __init__(self, seed):
        self.chance = chance = random.Random(seed)
        self.actions = {"move": chance.sample(EDGES, chance.randint(2, 4))}
        self.actions["fail"] = chance.sample(EDGES, 2)
        self.edges = sorted({*self.actions["move"], *self.actions["fail"]})
        self.is_strong = chance.random() < 0.5
        self.is_per_value = chance.random() < 0.5
        self.names_actions = seed % 2 == 0

    def fairness(self):
        kind = "strong" if self.is_strong else "weak"
        return f"{kind}_fairness(move, per={['to'] * self.is_per_value})"

    def is_fair(self, lasso):
        for targets in [{value} for value in VALUES] if self.is_per_value else [VALUES]:
            edges = [edge for edge in self.actions["move"] if edge[1] in targets]
            due = [any(x == before for before, _ in edges) for x, _ in lasso.repeated]
            if (any if self.is_strong else all)(due) and set(edges).isdisjoint(lasso.repeated):
                return False
        return True

    def option(self):
        def without_faults(lasso):
            return all(x == y or (x, y) in self.actions["move"] for x, y in lasso.repeated)

        return self.chance.choice(
            [
                *[("", self.is_fair)] * 3,
                ("(assuming=[])", lambda lasso: True),
                ("(faults_stop=True)", lambda lasso: self.is_fair(lasso) and without_faults(lasso)),
                (
                    "(assuming=[], once=is_low)",
                    lambda lasso: all(x < 2 for x, _ in lasso.repeated),
                ),
            ]
        )

    def some_steps(self):
        name = self.chance.choice(list(self.actions))
        to = self.chance.choice([None, *VALUES])
        edges = [edge for edge in self.actions[name] if to in (None, edge[1])]
        return f"self.{name}" + ("" if to is None else f", to={to}"), edges

    def predicate(self):
        if self.names_actions and self.chance.random() < 0.3:
            text, edges = self.some_steps()
            sources = {before for before, _ in edges}
            return Formula(f"enabled({text})", lambda run, at, _: run.steps[at][0] in sources)
        value = self.chance.choice(VALUES)
        return Formula(f"self.at({value})", lambda run, at, _: run.steps[at][0] == value)

    def taken(self):
        if self.names_actions and self.chance.random() < 0.7:
            text, edges = self.some_steps()
        else:
            by = self.chance.choice([1, 2])
            text = f"self.rises, by={by}"
            edges = [(x, y) for x, y in EDGES if y >= x + by]

        def truth(run, at, idle):
            before, after = run.steps[at]
            return idle if before == after else (before, after) in edges

        return Formula(f"taken({text})", truth)

    def formula(self, depth, *, is_inner=False):
        if depth == 0:
            return self.taken() if is_inner and self.chance.random() < 0.4 else self.predicate()
        form = self.chance.choice(["always", "eventually"] * 2 + ["~", "&", "|", "implies"])
        is_inner = is_inner or form in ("always", "eventually")
        a, b = (self.formula(depth - 1, is_inner=is_inner) for _ in range(2))
        texts = {"~": f"~{a.text}", "implies": f"implies({a.text}, {b.text})"}
        texts |= {sign: f"({a.text} {sign} {b.text})" for sign in "&|"}
        truths = {
            "always": lambda run, at, _: all(a.truth(run, k, True) for k in run.ahead(at)),
            "eventually": lambda run, at, _: any(a.truth(run, k, False) for k in run.ahead(at)),
            "~": lambda run, at, idle: not a.truth(run, at, not idle),
            "&": lambda *place: a.truth(*place) and b.truth(*place),
            "|": lambda *place: a.truth(*place) or b.truth(*place),
            "implies": lambda run, at, idle: (
                not a.truth(run, at, not idle) or b.truth(run, at, idle)
            ),
        }
        return Formula(texts.get(form, f"{form}({a.text})"), truths[form])


@quick_cases("0")
@pytest.mark.parametrize("seed", range(by_depth(6, 120)))
def test_verdicts_are_those_of_all_short_lassos(tmp_path, seed):
    generator = Generator(seed)
    runs = list(lassos(generator.edges, (0,)))
    source = SPEC.format(fairness=generator.fairness(), **generator.actions)
    expected = {}
    for number in range(CLAIMS):
        option, is_assumed = generator.option()
        formula = generator.formula(generator.chance.randint(2, 4))
        source += f"\n    @temporal{option}\n    def claim_{number}(self) -> Formula:\n"
        source += f"        return {formula.text}\n"
        truths = [formula.truth(run, 0, False) for run in runs if is_assumed(run)]
        verdict = "holds" if all(truths) else "violated"
        expected[f"claim_{number}"] = verdict if truths else "inconclusive"
    path = tmp_path / f"graph_{seed}.py"
    path.write_text(source, encoding="utf-8")
    for engine in ("explore", "python"):
        result = api.check(str(path), engine=engine, trace_dir=tmp_path).evidence.result
        assert result.engine == engine, result.compilation.refusal
        assert {name: result.properties[name].value for name in expected} == expected, source
