"""A trap among many initial states does not make the IR's evaluator list them."""

from quorate import api
from quorate.checkers.result import Verdict
from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.tlaplus.compiled import samples

PAIRS = r"""---- MODULE Pairs ----
EXTENDS Naturals
VARIABLES pair, sum
Init == pair \in {p \in (0..99) \X (0..59) : p[1] # p[2]} /\ sum = pair[1] * pair[2]
Next == UNCHANGED <<pair, sum>>
====
"""


def test_a_late_initial_state_widens_the_types(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    monkeypatch.setenv("QUORATE_CONFIRM", "none")
    monkeypatch.setattr(samples, "_STEPS", 10)
    listing = IREvaluator.initial_states

    def without_choices(evaluator):
        assert not evaluator.spec.start
        return listing(evaluator)

    monkeypatch.setattr(IREvaluator, "initial_states", without_choices)
    (tmp_path / "Pairs.tla").write_text(PAIRS)
    (tmp_path / "Pairs.cfg").write_text("INIT Init NEXT Next")
    result = api.check("Pairs.tla", workers=1).evidence.result
    assert result.verdict is Verdict.HOLDS
    assert result.distinct_states == 5940
    assert not result.compilation.refusal
