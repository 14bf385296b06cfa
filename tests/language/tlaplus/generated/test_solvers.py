"""Solvers agree with the evaluator's search on generated modules, and with a try of each state.

To hold another engine to the same, add it to `ENGINES`.
"""

import re
from functools import partial
from itertools import product

import pytest

from quorate import api
from quorate.checkers.specs.symbolic import crosscheck
from quorate.checkers.specs.symbolic.infer.modules import samples
from quorate.checkers.specs.symbolic.infer.modules.pasting import pasted
from quorate.checkers.specs.symbolic.translated import proof
from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.instance import ModuleSource
from quorate.tests.depth import by_depth, quick_cases
from quorate.tests.language.tlaplus.generated.specs import spec
from quorate.tests.language.tlaplus.generated.typed import typed_spec

GUESSED = "guessed, and proved too: "
FAILED = "violated", "error"


def checked(path, **options):
    """No second opinion mends a wrong answer."""
    return api.check(str(path), trace_dir=path.parent, confirm="none", **options).evidence.result


def inferred(path):
    return api.infer(str(path), trace_dir=path.parent, variables=2, literals=2).evidence


ENGINES = {
    "infer": lambda path: inferred(path).result,
    "induction": partial(checked, engine="induction"),
    "2-induction": partial(checked, engine="induction", k=2),
    "bmc": partial(checked, engine="bmc", max_depth=6, deadlock=False),
}


@pytest.fixture(autouse=True)
def solver_alone(monkeypatch):
    """The explorer neither confirms a pass nor replaces a counterexample to induction."""
    monkeypatch.setattr(crosscheck, "cross_checked", lambda _, result, __: result)
    monkeypatch.setattr(
        "quorate.checkers.specs.symbolic.bmc.cross_checked", crosscheck.cross_checked
    )
    monkeypatch.setattr(proof.TranslatedProof, "_search", lambda _: None)
    monkeypatch.setattr(proof, "MOST_WIDENINGS", 2)


class EachState:
    """Tries the steps of a module with the evaluator, out of whichever states it is given."""

    def __init__(self, path):
        instance = ModuleSource(path).instance()
        self._evaluator = instance.module_evaluator
        self._module = instance.specification.module
        self._machine = instance.evaluator().machine
        self._claims = [
            self._evaluator.predicate(it.predicate) for it in instance.specification.claims
        ]

    def value(self, text):
        """The value of an expression, in which model values may stand."""
        for name in ("a", "b"):
            text = re.sub(rf"\b{name}\b", f'(CHOOSE m \\\\in Node : ToString(m) = "{name}")', text)
        return self._evaluator.constant(self._module.term_of(text), limit=20_000)

    def has_claims(self, state):
        try:
            return all(claim(state, None) for claim in self._claims)
        except EvaluationError:
            return False

    def ends(self, state):
        """The next states, and a trap for each action that fails."""
        is_inside = self._machine.allowed(state)
        return [end for _, end in self._machine.steps(state)] if is_inside else []

    def is_stuck(self, state):
        return self._machine.allowed(state) and not self.ends(state)

    def is_inductive(self, states):
        """True if each step keeps the claims, and stays among the states."""
        good = set(filter(self.has_claims, states))
        return all(isinstance(end, tuple) and end in good for it in good for end in self.ends(it))

    def states_in(self, table):
        """The two states of a counterexample to induction."""
        rows = "\n".join(table.split("\n")[2:-1])
        values = {"x": ([], []), "y": ([], [])}
        for row in re.split(r"\n(?=    \S)", rows):
            name, *cells = re.split(r"\s{2,}", row.strip())
            for texts, text in zip(values[name[0]], (cells[0], cells[-1]), strict=True):
                texts.append(f"({name[2:-1]} :> {text})" if name[1:] else text)
        return [tuple(self.value(" @@ ".join(values[x][at])) for x in "xy") for at in (0, 1)]


def assert_agrees(result, path, *, deadlock=None):
    search = checked(path, engine="python", max_states=3000, max_depth=40, deadlock=deadlock)
    if result.verdict.value == "holds":
        assert not search.violations
    if result.verdict.value in FAILED:
        assert search.verdict.value in FAILED
    return search


@quick_cases("infer-5")
@pytest.mark.parametrize("seed", range(by_depth(6, 120)))
@pytest.mark.parametrize("engine", ENGINES)
def test_verdicts_are_those_of_a_search(engine, seed, tmp_path):
    path = typed_spec(seed).write(tmp_path)
    result = ENGINES[engine](path)
    assert result.engine != "python" or engine == "infer"  # Its random runs meet most violations.
    search = assert_agrees(result, path, deadlock=False if engine in ("bmc", "infer") else None)
    lengths = [len(found.trace) for found in search.violations if found.trace]
    if engine == "bmc" and lengths and min(lengths) < 6:
        assert result.verdict.value in FAILED


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(20, 600)))
def test_induction_agrees_with_a_try_of_each_state(seed, tmp_path):
    source = typed_spec(seed)
    path = source.write(tmp_path)
    result = ENGINES["induction"](path)
    each = EachState(path)
    stated = each.value("States")
    is_typed = "Claim == TypeOK" in source.text
    if result.properties["Claim"].value == "holds":
        is_alone = "by itself" in result.covered
        assert is_typed or not is_alone
        assert not is_typed or is_alone == each.is_inductive(stated)
        guessed = [line.removeprefix(GUESSED) for line in result.assumptions if GUESSED in line]
        types = {line[0]: each.value(line.partition(r"\in")[2]) for line in guessed}
        columns = (
            types.get(name) or {state[at] for state in stated} for at, name in enumerate("xy")
        )
        states = list(product(*columns))
        assert each.is_inductive(states)
        if "deadlock" in result.properties and result.verdict.value == "holds" and not is_alone:
            assert not any(map(each.is_stuck, filter(each.has_claims, states)))
    elif result.verdict.value == "inconclusive":
        assert not (is_typed and each.is_inductive(stated))
    if result.reason.startswith("not inductive"):
        before, after = each.states_in(result.proof.counterexamples[0].message)
        assert each.has_claims(before)
        assert after in each.ends(before)
        assert not each.has_claims(after)


@quick_cases("9", "10")
@pytest.mark.parametrize("seed", range(by_depth(12, 300)))
def test_inferred_lemmas_agree_with_a_try_of_each_state(seed, tmp_path, monkeypatch):
    """With only initial states as samples, the solver alone stands before a wrong pass."""
    monkeypatch.setattr(samples, "_LENGTHS", (1,))
    path = typed_spec(seed).write(tmp_path)
    report = inferred(path)
    assert "does not confirm" not in report.result.reason
    assert_agrees(report.result, path, deadlock=False)
    if report.result.verdict.value == "holds":
        path.write_text(pasted(path.read_text(), report.source))
        cfg = path.with_suffix(".cfg")
        invariant = cfg.read_text().replace("Claim", report.conjunction)
        can_start = not re.search(r"/\\ DOMAIN . ", report.source)  # The types can be listed.
        for text in (invariant, invariant.replace("Init", report.conjunction))[: 1 + can_start]:
            cfg.write_text(text)
            assert not checked(path, engine="python", deadlock=False, max_states=3000).violations


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(1, 5)))
@pytest.mark.parametrize("feature", by_depth(["invariant"], ["invariant", "step"]))
def test_rich_shapes(feature, seed, tmp_path):
    path = spec(seed, feature).write(tmp_path)
    result = checked(path, engine="induction", time_limit=by_depth(60, 10))
    assert result.engine != "python"
    assert_agrees(result, path)
