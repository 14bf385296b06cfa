"""No verdict of `ci` depends on a name, unless the output says so: see `rule.py`."""

from pathlib import Path

import pytest

from quorate.tests.checkers.code.generated.rules import judge_renamed
from quorate.tests.checkers.code.generated.sampling import case_of
from quorate.tests.checkers.code.renamed.projects import SAMPLES, benchmark
from quorate.tests.checkers.code.renamed.renamer import MISLEADING, NEUTRAL, new_names, renamed
from quorate.tests.checkers.code.renamed.rule import (
    Comparison,
    Outcome,
    Verdict,
    both_styles,
    comparisons,
)
from quorate.tests.depth import by_depth, shallow_cases, when_deep

BENCHMARKS = [
    *("stock", "stock/sells_one", "stock/check_before_lock"),
    *("election", "election/votes_twice"),
    *("ledger", "ledger/replays_whole_journal"),
]

pytestmark = pytest.mark.usefixtures("shared_interception")


def verdicts(files, renamings, *, is_right):
    """Assert the rule, and return all verdicts."""
    found = list(comparisons(files, renamings, is_right=is_right))
    breaches = [f"{each}\n{each.details}" for each in found if each.is_breach]
    assert not breaches, "\n".join(breaches)
    return [found[0].before.verdict, *(each.after.verdict for each in found)]


@pytest.mark.slow
@shallow_cases("wrong-*", "right-NoQuorum")
@pytest.mark.parametrize("sample", SAMPLES, ids=lambda sample: sample.word)
@pytest.mark.parametrize("is_right", [False, True], ids=["wrong", "right"])
def test_a_suggestive_word_hides_no_mistake(sample, is_right):
    files = sample.files(is_right=is_right)
    styles = [(NEUTRAL, 0), *when_deep((MISLEADING, 0), (MISLEADING, 1), (MISLEADING, 2))]
    renamings = {f"{style} ({seed})": new_names(files, style, seed) for style, seed in styles}
    assert all(sample.word in names for names in renamings.values())
    found = verdicts(files, renamings, is_right=is_right)
    assert found[0] <= Verdict.DOUBTED if is_right else Verdict.PASSED not in found


@pytest.mark.slow
@pytest.mark.parametrize("seed", [5003, *when_deep(1172, 5125)])
def test_generated_code_keeps_its_verdict(seed):
    breaches = judge_renamed(case_of(seed)).breaches
    assert not breaches, "\n".join(f"{breach}\n{breach.said}" for breach in breaches)


@pytest.mark.slow
@pytest.mark.parametrize("name", by_depth(["stock/sells_one"], BENCHMARKS))
def test_a_benchmark_project_keeps_its_verdict(name):
    files = benchmark(name)
    is_right = "/" not in name
    found = verdicts(files, both_styles(files), is_right=is_right)
    assert (found[0] is Verdict.FAILED) is not is_right


@pytest.mark.slow
@pytest.mark.parametrize(
    ("in_pass", "in_failure", "is_breach"),
    [
        ("`Limit` is a bound", "", False),
        ("", "", True),
        ("`Other` is a Limit", "", True),
        ("", "`Bako` is a bound", True),
        ("`Limit` is a bound", "`Bako` is a bound", True),
    ],
)
def test_only_the_guess_that_the_pass_rests_on_excuses_it(in_pass, in_failure, is_breach):
    passed = Outcome(Verdict.DOUBTED, "", frozenset({in_pass}))
    failed = Outcome(Verdict.FAILED, "", frozenset({in_failure}))
    assert Comparison(NEUTRAL, {"Limit": "Bako"}, passed, failed).is_breach is is_breach


@pytest.mark.parametrize(("doubt", "is_breach"), [("it may wait for Bako", False), ("other", True)])
def test_a_guess_of_both_runs_excuses_only_a_further_doubt_about_its_word(doubt, is_breach):
    sure = Outcome(Verdict.DOUBTED, "", frozenset({"`net` is a network"}))
    guesses = frozenset({"`Bako` is a network"})
    unsure = Outcome(Verdict.INCONCLUSIVE, "", guesses, frozenset({("untested_guard", doubt)}))
    assert Comparison(NEUTRAL, {"net": "Bako"}, sure, unsure).is_breach is is_breach


def test_the_words_of_languages_and_libraries_stay():
    files = {
        Path("Hall.tla"): r'EXTENDS Sequences Go == [][Len(q) \in {"free"}]_q /\ WF_q(Go)',
        Path("hall.py"): "import os\ndef go(q, key): return sorted(os.listdir(q), key=key), 'free'",
        Path("manifest.toml"): 'model = { spec = "Hall.tla" }\nkinds = { Go = "free" }',
    }
    names = new_names(files, NEUTRAL)
    assert names.keys() == {"hall", "Go", "go", "q", "free"}
    assert names["Go"].lower() == names["go"]
    module, _, manifest = renamed(files, {"Go": "A", "q": "b", "free": "c"}).values()
    assert module == r'EXTENDS Sequences A == [][Len(b) \in {"c"}]_b /\ WF_b(A)'
    assert '{"A" = "free"}' in manifest
