"""The modules of the library. `generated/` compares their operators with TLC's."""

import pytest

from quorate.language.tlaplus.library.index import module_paths
from quorate.language.tlaplus.modules.reading import read_module
from quorate.tests.language.tlaplus.generated.expressions import values_by_evaluator
from quorate.tests.language.tlaplus.generated.grammar import Source


def written(folder, extended, body=""):
    return Source("User", f"---- MODULE User ----\nEXTENDS {extended}\n{body}\n====\n", "").write(
        folder
    )


@pytest.mark.slow
@pytest.mark.parametrize("name", module_paths())
def test_a_module_can_be_extended_without_a_setting(name, tmp_path):
    assert not read_module(written(tmp_path, name)).constants


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "formula"),
    [
        ("Apalache", "ApaFoldSeqLeft(-, 9, <<1, 2>>) = 6"),
        ("Apalache", "Repeat(LAMBDA sum, at : 10 * sum + at, 3, 0) = 123"),
        ("Apalache", "SetAsFun({<<2, 5>>, <<1, 7>>}) = <<7, 5>>"),
        ("Apalache", r"FunAsSeq([at \in 0..9 |-> at], 2, 5) = MkSeq(2, LAMBDA at : at)"),
        ("WellFoundedInduction", "IsWellFoundedOn(OpToRel(<, 1..3), 1..3)"),
        ("WellFoundedInduction", "~IsWellFoundedOn(OpToRel(<=, 1..3), 1..3)"),
        ("Quorum", "QuorumSystem({1, 2}) = {{{1, 2}}, {{1}, {1, 2}}, {{2}, {1, 2}}}"),
        ("Quorum", "QuorumSystem({}) = {}"),
        ("QuorumTheorems", "Cardinality(QuorumSystem(1..3)) = 11"),
        ("TLCExt", "AssertEq(TLCCache(1, {}), TLCNoOp(1))"),
    ],
)
def test_operators_that_no_rule_generates(name, formula, tmp_path):
    path = written(tmp_path, f"Integers, {name}", f"ASSUME {formula}")
    assert list(values_by_evaluator(path)) == ["TRUE"]


def test_a_spec_may_mention_the_definitions_about_recursion_over_sequences(tmp_path):
    uses = [f"Strict{part}DetermineDef({{1}}, +)" for part in ("Prefixes", "Suffixes")]
    for end in ("Tail", "Front"):
        uses.append(f"{end}InductiveDefHypothesis(<<>>, {{1}}, 0, +)")
        uses.append(f"{end}InductiveDefConclusion(<<>>, {{1}}, 0, +)")
    body = f"ForProofs == <<{', '.join(uses)}>>\nASSUME TRUE"
    assert list(values_by_evaluator(written(tmp_path, "SequencesExtTheorems", body))) == ["TRUE"]
