"""The lemmas of a module can be pasted, and a search confirms them: as invariant and as inductive.

With `QUORATE_TLC=tla2tools.jar`, TLC searches too.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate import api
from quorate.checkers.result import Verdict
from quorate.checkers.specs.symbolic.infer.modules import engine
from quorate.checkers.specs.symbolic.infer.modules.pasting import pasted
from quorate.language import UsageError
from quorate.language.tlaplus.translation.inference.notation import ShapeNotation
from quorate.tests.cli.tlc.test_against_tlc import tlc, with_tlc
from quorate.tests.depth import quick_cases

from .small_modules import MODULES, SmallModule

TICKETS = MODULES["members of a set of ints"]


def with_lemmas(module: SmallModule, folder: Path) -> tuple[Path, list[Path]]:
    """A module with its lemmas pasted, and configurations that start at `Init` and at those."""
    path = module.written(folder)
    report = api.infer(path, trace_dir=folder, time_limit=600).evidence
    assert report.result.verdict is Verdict.HOLDS, report.result.reason
    assert module.printed in report.source
    path.write_text(pasted(path.read_text(encoding="utf-8"), report.source), encoding="utf-8")
    text = path.with_suffix(".cfg").read_text(encoding="utf-8").replace("Safe", report.conjunction)
    configurations = {"Runs": text, "Step": text.replace("INIT Init", f"INIT {report.conjunction}")}
    for name, cfg in configurations.items():
        (folder / f"{name}.cfg").write_text(cfg, encoding="utf-8")
    return path, [folder / f"{name}.cfg" for name in configurations]


@quick_cases(
    "keywords as keys, and a comment like the last line",
    "a function whose domain grows, and a majority by counting",
)
@pytest.mark.parametrize("name", MODULES)
def test_the_evaluator_confirms_the_pasted_lemmas(name: str, tmp_path: Path) -> None:
    path, configurations = with_lemmas(MODULES[name], tmp_path)
    for cfg in configurations:
        result = api.check(path, cfg=cfg, engine="python", trace_dir=tmp_path).evidence.result
        assert result.verdict is Verdict.HOLDS, result.reason


@pytest.mark.slow
@with_tlc
@pytest.mark.parametrize("name", [name for name in MODULES if "PlusCal" not in name])
def test_tlc_confirms_the_pasted_lemmas(name: str, tmp_path: Path, monkeypatch) -> None:
    path, configurations = with_lemmas(MODULES[name], tmp_path)
    monkeypatch.chdir(tmp_path)
    for cfg in configurations:
        ran = tlc(["-config", cfg.name, "-metadir", cfg.stem, path.name])
        assert "No error has been found" in ran.stdout, ran.stdout


def test_types_that_are_too_large_to_list_are_still_an_invariant(tmp_path: Path) -> None:
    body = r"""
EXTENDS Naturals, Sequences, TLC
CONSTANT Nil
VARIABLE box
Init == box = Nil
Next == \E n \in {0, 50} : box' = [log |-> IF n = 0 THEN <<>> ELSE <<{n :> n, 0 :> 0, <<>>}>>]
Safe == box = Nil \/ Len(box.log) < 2
"""
    path, (runs, _) = with_lemmas(SmallModule(body, "CONSTANT Nil = Nil", "DOMAIN box"), tmp_path)
    assert api.check(path, cfg=runs, engine="python").evidence.result.verdict is Verdict.HOLDS


def test_a_false_symmetry_is_not_trusted(tmp_path: Path) -> None:
    body = r"""
EXTENDS TLC
CONSTANTS Node, Last
VARIABLES first, second
Init == first = {} /\ second = {}
Next == \E n \in Node :
    \/ first = {} /\ first' = {n} /\ UNCHANGED second
    \/ n \in first /\ second' = {n} /\ UNCHANGED first
Safe == Last \notin second
Alike == Permutations(Node)
"""
    path = SmallModule(body, "CONSTANTS Node = {a, b} Last = b SYMMETRY Alike", "").written(
        tmp_path
    )
    report = api.infer(path, trace_dir=tmp_path).evidence
    assert report.result.verdict is Verdict.VIOLATED
    assert report.saved["Safe"].is_file()


def test_a_false_view_is_not_trusted(tmp_path: Path) -> None:
    body = TICKETS.body.replace("served <= issued", "served < 2") + "Seen == issued\n"
    report = api.infer(SmallModule(body, "VIEW Seen", "").written(tmp_path), trace_dir=tmp_path)
    assert report.evidence.result.verdict is Verdict.VIOLATED


@pytest.mark.slow
def test_a_violation_beyond_the_guessed_types_is_no_proof(tmp_path: Path) -> None:
    body = "\nEXTENDS Naturals\nVARIABLE n\nInit == n = 0\nNext == n' = n + 1\nSafe == n # 3000\n"
    report = api.infer(SmallModule(body, "", "").written(tmp_path), trace_dir=tmp_path).evidence
    assert report.result.verdict is Verdict.VIOLATED


@pytest.mark.slow
def test_a_sequence_without_a_bound_is_out_of_reach(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(engine, "MOST_WIDENINGS", 0)
    monkeypatch.setattr(engine, "ATTEMPTS", engine.ATTEMPTS[:1])
    body = r"""
EXTENDS Sequences
VARIABLES log, copy
Init == log = <<>> /\ copy = <<>>
Next == (log' = Append(log, 0) /\ copy' = copy) \/ (copy' = log /\ log' = log)
Safe == copy # <<>> => log # <<>>
"""
    result = api.infer(SmallModule(body, "", "").written(tmp_path), time_limit=600).evidence.result
    assert result.reason.startswith("a proof is out of reach")
    assert "CONSTRAINT" in result.would_help[0]


@pytest.mark.slow
@pytest.mark.parametrize(("guard", "verdict"), [("TRUE", "inconclusive"), ("n < 150", "holds")])
def test_a_counter_is_out_of_reach_only_if_runs_keep_outgrowing_it(tmp_path, guard, verdict):
    body = f"""
EXTENDS Naturals
VARIABLES n, seen
Init == n = 0 /\\ seen = 0
Next == {guard} /\\ n' = n + 1 /\\ seen' = n
Safe == seen <= n
"""
    result = api.infer(SmallModule(body, "", "").written(tmp_path)).evidence.result
    assert result.verdict.value == verdict
    assert result.reason.endswith("long runs outgrow every guess") == (guard == "TRUE")


@pytest.mark.slow
def test_the_step_that_is_left_is_shown(tmp_path: Path) -> None:
    path = TICKETS.written(tmp_path)
    report = api.infer(path, variables=0, literals=1, trace_dir=tmp_path).evidence
    assert report.result.verdict is Verdict.INCONCLUSIVE
    assert [step.property for step in report.result.proof.counterexamples] == ["Safe"]
    assert any("--variables" in advice for advice in report.result.would_help)


@pytest.mark.slow
def test_a_text_that_the_evaluator_refutes_is_no_proof(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(ShapeNotation, "_numbers", lambda *_: "{0}")
    result = api.infer(MODULES["counters inside a constraint"].written(tmp_path)).evidence.result
    assert result.verdict is Verdict.INCONCLUSIVE
    assert "does not confirm" in result.reason


@pytest.mark.slow
def test_the_lemmas_can_be_written_as_a_module(tmp_path: Path) -> None:
    path = TICKETS.written(tmp_path)
    out = tmp_path / "Lemmas.tla"
    for _ in range(2):  # Its own file is written anew.
        report = api.infer(path, out=out).evidence
    asked = {"cfg": path.with_suffix(".cfg"), "properties": [report.conjunction]}
    assert api.check(out, engine="induction", **asked).evidence.result.verdict is Verdict.HOLDS
    own = pasted("---- MODULE Own ----\nEXTENDS Small\n\nMine == 1\n====\n", report.source)
    (tmp_path / "Own.tla").write_text(own, encoding="utf-8")
    for name in ("Small.tla", "lemmas.py", "my-lemmas.tla", "FiniteSets.tla", "Own.tla"):
        with pytest.raises(UsageError, match="--out"):
            api.infer(path, out=tmp_path / name)


def test_no_module_is_written_that_needs_local_names(tmp_path: Path) -> None:
    body = TICKETS.body.replace("EXTENDS", "LOCAL INSTANCE")
    out = tmp_path / "Lemmas.tla"
    report = api.infer(TICKETS._replace(body=body).written(tmp_path), out=out).evidence
    assert report.result.verdict is Verdict.HOLDS
    assert report.out is None
    assert not out.exists()


@pytest.mark.slow
def test_a_temporal_formula_is_no_goal(tmp_path: Path) -> None:
    body = TICKETS.body + "Always == [](served < 4)\n"
    path = SmallModule(body, "PROPERTY Always", "").written(tmp_path)
    report = api.infer(path).evidence
    assert report.result.verdict is Verdict.HOLDS
    assert any("Always" in str(omission) for omission in report.omissions)
    with pytest.raises(UsageError, match="temporal formula"):
        api.infer(path, properties=["Always"])


@pytest.mark.slow
@pytest.mark.parametrize(("bound", "verdict"), [(1, Verdict.VIOLATED), (4, Verdict.HOLDS)])
def test_an_invariant_whose_claim_is_renamed_is_a_goal(
    tmp_path: Path, bound: int, verdict: Verdict
) -> None:
    body = TICKETS.body + f"deadlock == served < {bound}\n"
    path = SmallModule(body, "INVARIANT deadlock", "").written(tmp_path)
    result = api.infer(path, trace_dir=tmp_path).evidence.result
    assert result.verdict is verdict
    assert "deadlock_2" in result.properties


@pytest.mark.slow
def test_a_false_lemma_is_no_violation(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        engine, "formulas_of", lambda _, some: {"L": ["issued < 2"]} if some else {}
    )
    result = api.infer(TICKETS.written(tmp_path), trace_dir=tmp_path).evidence.result
    assert result.verdict is Verdict.INCONCLUSIVE


def test_prove_names_the_engines_that_take_a_module(tmp_path: Path) -> None:
    with pytest.raises(UsageError, match=r"--engine induction .* `quorate infer`"):
        api.check(TICKETS.written(tmp_path), engine="prove")


def test_lemmas_are_pasted_before_the_end_of_the_module_whatever_resembles_it() -> None:
    body = '---- MODULE M ----\n(* Title\n===== *)\n---- MODULE N ----\n====\nA == "====" '
    assert pasted(f"{body}====\n====", "B == 1\n") == f"{body}\nB == 1\n====\n===="
