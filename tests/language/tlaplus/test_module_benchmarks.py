"""The benchmarks on modules count only equal answers as equal."""

import json

import pytest

from quorate.benchmarks.tlaplus import agreement
from quorate.benchmarks.tlaplus.agreement import Agreement, compared
from quorate.benchmarks.tlaplus.commands import Run, for_any_tlc, whole_levels
from quorate.benchmarks.tlaplus.models import Answer, Outcome
from quorate.benchmarks.tlaplus.speed import Measurement
from quorate.tests.language.tlaplus.generated.grammar import Source

FLIP = "---- MODULE Flip ----\nVARIABLE x\nInit == x = TRUE\nNext == x' = ~x\n====\n"


@pytest.mark.parametrize(
    ("ours", "expected"),
    [
        (Answer(Outcome.SUCCESS, 5), Agreement.EQUAL),
        (Answer(Outcome.SUCCESS, 4), Agreement.DIFFERENT),
        (Answer(Outcome.SAFETY, 5), Agreement.DIFFERENT),
        (Answer(Outcome.INCONCLUSIVE, 4), Agreement.UNANSWERED),
        (Answer(Outcome.INCONCLUSIVE, 5), Agreement.EQUAL_STATES),
        (Answer(Outcome.INCONCLUSIVE, 6), Agreement.DIFFERENT),
        (Answer(Outcome.TIMEOUT), Agreement.UNANSWERED),
        (Answer(Outcome.CRASHED), Agreement.DIFFERENT),
    ],
)
def test_answers_beside_a_success(ours, expected):
    assert compared(ours, Answer(Outcome.SUCCESS, 5)) is expected


@pytest.mark.parametrize(("comment", "expected"), [("", ["-deadlock"]), ("\\* ", [])])
def test_the_old_tlc_gets_an_option_for_deadlock(comment, expected):
    cfg, options = for_any_tlc(f'CONSTANT Mark = "(*"\n{comment}CHECK_DEADLOCK FALSE (* why *)')
    assert cfg.strip() == 'CONSTANT Mark = "(*"'
    assert options == expected


@pytest.mark.slow
def test_a_count_that_differs_from_the_manifest_fails(tmp_path, capsys):
    folder = tmp_path / "specifications" / "flip"
    folder.mkdir(parents=True)
    Source("Flip", FLIP, "INIT Init NEXT Next").write(folder)
    model = {
        "path": "specifications/flip/Flip.cfg",
        "mode": "exhaustive search",
        "result": "success",
        "distinctStates": 3,
    }
    module = {"path": "specifications/flip/Flip.tla", "models": [model]}
    (folder / "manifest.json").write_text(json.dumps({"modules": [module]}))
    assert agreement.main([str(tmp_path), "--engine", "python"]) == 1
    assert "flip/Flip: DIFFERENT: success, 2 states" in capsys.readouterr().out


def test_a_stopped_tlc_is_timed_to_its_last_whole_level():
    reports = [(3, "00:03"), (4, "00:09"), (4, "01:02"), (5, "01:03"), (5, "01:30")]
    lines = [f"Progress({depth}) at 2026-01-01 10:{time}: 9 states" for depth, time in reports]
    start = "Starting... (2026-01-01 10:00:00)\n"
    assert whole_levels(start + "\n".join(lines)) == (4, 62)
    assert whole_levels(start + lines[0]) == (0, 0)


@pytest.mark.parametrize("ours", [Outcome.INCONCLUSIVE, Outcome.SAFETY, Outcome.ERROR])
def test_a_finding_in_levels_that_tlc_has_passed_is_not_timed(ours):
    tlc = Run(Answer(Outcome.TIMEOUT), None, 0, levels=4)
    row = Measurement("Flip", tlc, Run(Answer(ours), None, 0), None, None)
    assert row.is_comparable == (ours is Outcome.INCONCLUSIVE)


@pytest.mark.parametrize("has_dropped", [False, True])
def test_a_search_that_has_dropped_the_symmetry_is_timed_with_its_further_states(has_dropped):
    tlc = Run(Answer(Outcome.SUCCESS, states=2), None, 0)
    ours = Run(Answer(Outcome.SUCCESS, states=6), None, 0, has_dropped_symmetry=has_dropped)
    assert Measurement("Flip", tlc, ours, None, None).is_comparable == has_dropped


@pytest.mark.slow
def test_only_models_with_a_verdict_of_tlc_are_counted(tmp_path, capsys, monkeypatch):
    folder = tmp_path / "Flip"
    folder.mkdir()
    Source("Flip", FLIP, "INIT Init NEXT Next").write(folder)
    (folder / "Slow.cfg").write_text("INIT Init NEXT Next")
    answers = tmp_path / "answers.json"
    answers.write_text(json.dumps({"Flip": "success", "Slow": "out of time"}))
    monkeypatch.setenv("QUORATE_TLC", "unused.jar")
    assert agreement.main([str(folder), "--verdicts", str(answers)]) == 0
    assert "a verdict on 1 of 2 models, and 1 agree" in capsys.readouterr().out
