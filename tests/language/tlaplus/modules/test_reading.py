"""Modules and configurations mean what they do under TLC, and mistakes get a place and advice."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.tlaplus.core.values import TRUE, ModelValue
from quorate.language.tlaplus.evaluation.evaluator import Evaluator
from quorate.language.tlaplus.inspection.texts import source_lines
from quorate.language.tlaplus.modules.finding import PATH_VARIABLE, text_of
from quorate.language.tlaplus.modules.reading import read_module
from quorate.language.tlaplus.syntax.parsing import parse_module

TOUR = Path(__file__).parent / "tour"
EXAMPLES = os.environ.get("QUORATE_TLA_EXAMPLES", "")
TLC = os.environ.get("QUORATE_TLC", "")


def write(folder: Path, **modules: str) -> None:
    folder.mkdir(exist_ok=True)
    for name, body in modules.items():
        text = f"---- MODULE {name} ----\n{body}\n====\n"
        (folder / f"{name}.tla").write_text(text, encoding="utf-8")


def read(folder: Path, body: str, cfg: str = "", **options):
    write(folder, M=body)
    (folder / "M.cfg").write_text(cfg)
    return read_module(folder / "M.tla", **options)


def value(module, text: str):
    return Evaluator(module).constant(module.term_of(text))


def marked(diagnostic) -> str:
    span = diagnostic.span
    line = text_of(Path(span.file)).split("\n")[span.line - 1]
    return line[span.column - 1 : span.end_column - 1]


def test_the_assumptions_of_the_tour_are_true():
    module = read_module(TOUR / "Tour.tla")
    evaluator = Evaluator(module)
    assert len(module.assumptions) == text_of(TOUR / "Tour.tla").count("\nASSUME")
    for assumption in module.assumptions:
        assert evaluator.constant(assumption) is TRUE, assumption.span
    assert set(module.files) == set(TOUR.iterdir())
    recursive = {name for name, definition in module.definitions.items() if definition.is_recursive}
    assert recursive == {"Even", "Odd", "sum"}
    assert not module.check_deadlock
    assert not module.warnings


@pytest.mark.slow
@pytest.mark.skipif(not TLC.endswith(".jar"), reason="set QUORATE_TLC to tla2tools.jar")
def test_tlc_agrees_with_the_tour(tmp_path):
    shutil.copytree(TOUR, tmp_path, dirs_exist_ok=True)
    cfg = tmp_path / "Tour.cfg"
    text = cfg.read_text().replace("CHECK_DEADLOCK FALSE", "")  # TLC 2.15 lacks this, and tables.
    cfg.write_text(text.replace("Table(1) = 10 Table(2)", "Table"))
    command = ["java", "-cp", os.path.abspath(TLC), "tlc2.TLC", "Tour.tla"]
    run = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=120)
    assert "No error has been found" in run.stdout, run.stdout


@pytest.mark.parametrize(
    ("body", "cfg", "place", "words"),
    [
        ("Ready == 1\nA == Raedy", "", "Raedy", "did you mean 'Ready'"),
        ("A == true", "", "true", "did you mean 'TRUE'"),
        ("A == 1 + 2", "", "1 + 2", "add Naturals to EXTENDS"),
        ("A == Len(<<>>)", "", "Len(<<>>)", "add Sequences to EXTENDS"),
        ("A == B\nB == 1", "", "B", "line 3 has it"),
        ("A == @", "", "@", "EXCEPT"),
        ("A == 1\nA == 2", "", "A", "already defined, in line 2"),
        ("VARIABLE x\nA == \\E x \\in {} : x", "", "x", "already defined"),
        ("F(a) == a\nA == F(1, 2)", "", "F(1, 2)", "takes 1 argument, but gets 2"),
        ("F(G(_)) == G(1)\nA == F(2)", "", "2", "must be an operator"),
        ("A == LAMBDA a : a", "", "LAMBDA a : a", "not a value"),
        ("RECURSIVE F(_)", "", "F", "never defined"),
        ("RECURSIVE F(_)\nF(a, b) == a", "", "F", "with 1 argument"),
        ("VARIABLE x\nA == x''", "", "x'", "already has a prime"),
        ("VARIABLE x\nP(a) == a'\nQ(a) == P(a)\nA == Q(x')", "", "x'", "`Q` cannot"),
        ("VARIABLE x\nN == x' = x\nA == []N", "", "N", "[][A]_vars"),
        ("VARIABLE x\nA == ENABLED []x", "", "[]x", "is a temporal formula"),
        ("EXTENDS Sequence", "", "Sequence", "did you mean 'Sequences'"),
        ("EXTENDS Back", "", "M", "M -> Back -> M"),
        ("I == INSTANCE Other", "", "Other", "WITH C <-"),
        ("I == INSTANCE Other WITH C <- 1, E <- 2", "", "E", "no constant or variable"),
        ("I == INSTANCE Other WITH C <- 1\nA == I!L", "", "L", "exports no definition"),
        ("A == {1}\nB == A!2", "", "2", "no part"),
        ("THEOREM T == Unknown\nA == T", "", "Unknown", "not defined"),
        ("CONSTANT N", "", "N", "has no value"),
        ("CONSTANT N", "CONSTANT N = <<1>>", "<<", "Name <- Definition"),
        ("CONSTANT N", "CONSTANT N = 1..3", "..", "no expressions"),
        ("CONSTANT N", "CONSTANT N <- N", "N", "`N = N`"),
        ("CONSTANT N\nF(a) == a", "CONSTANT N <- F", "F", "must take no arguments"),
        ("A == 1", "CONSTANT B <- A", "B <- A", "no constant or definition"),
        ("A == 1", "CONSTANT A <- [Z] A", "Z", "no module Z"),
        ("Safe == 1", "INVARIANT Save", "Save", "did you mean 'Safe'"),
        ("A == 1", "INVARIENT A", "INVARIENT", "did you mean 'INVARIANT'"),
        ("A == 1", "INIT A INIT A", "INIT", "twice"),
        ("F(a) == a", "INVARIANT F", "F", "takes arguments"),
        ("(* --algorithm A { { goto l } } *)", "INIT Init", "goto l", "no label `l`"),
    ],
)
def test_a_mistake_is_shown_at_its_place(tmp_path, body, cfg, place, words):
    write(tmp_path, Other="CONSTANT C\nLOCAL L == C", Back="EXTENDS M")
    with pytest.raises(SpecErrors) as caught:
        read(tmp_path, body, cfg)
    assert words in str(caught.value)
    assert marked(caught.value.diagnostics[0]) == place


@pytest.mark.parametrize(
    "body",
    [
        "VARIABLE x\nFirst(a, b) == a\nA == First(x, x')'",
        "VARIABLE x\nCan(a) == ENABLED a\nA == []Can(x' = x)",
        "THEOREM T == Unknown",
        "EXTENDS FiniteSetsExt\nMax(a, b) == a",
        "EXTENDS Naturals, Integers\nINSTANCE Naturals",
    ],
)
def test_what_resembles_a_mistake_is_read(tmp_path, body):
    assert not read(tmp_path, body).warnings


@pytest.mark.parametrize(
    ("body", "cfg", "words"),
    [
        ("Limit == 1", "CONSTANT Limt = 2", "no effect"),
        ("D == 2\nINSTANCE Other", "", "hidden"),
        ("A == /\\ FALSE => TRUE\n      /\\ FALSE", "", "no bullet"),
        ("A == /\\ FALSE\n    /\\ FALSE => TRUE", "", "no bullet"),
    ],
)
def test_a_likely_mistake_that_tlc_accepts_gets_a_warning(tmp_path, body, cfg, words):
    write(tmp_path, Other="D == 1")
    (warning,) = read(tmp_path, body, cfg).warnings
    assert words in warning.message


def test_numbers_have_bases_and_builtins_can_be_passed(tmp_path):
    module = read(tmp_path, "Twice(Op(_, _), v) == Op(v, v)")
    assert value(module, r"<<\b101, \o17, \hFf>>") == (5, 15, 255)
    assert value(module, r"<<Twice(\cup, {1}), Twice(/\, TRUE)>>") == ({1}, TRUE)


def test_each_keyword_fills_its_field(tmp_path):
    body = "\n".join(f"{name} == TRUE" for name in "ABCDEFGHIJKL")
    cfg = """INIT A NEXT B INVARIANT C INVARIANTS D C PROPERTIES E CONSTRAINT F
        ACTION_CONSTRAINTS G SYMMETRY H VIEW I ALIAS J POSTCONDITION K L PROPERTY"""
    module = read(tmp_path, body, cfg)
    named = [module.init, module.next, *module.invariants, *module.properties, *module.constraints]
    named += [*module.action_constraints, module.symmetry, module.view, module.alias]
    named += module.postconditions
    assert "".join(definition.name for definition in named) == "ABCDEFGHIJKL"
    assert module.check_deadlock


def test_a_configuration_may_assign_to_a_reserved_word_as_in_tlc(tmp_path):
    module = read(tmp_path, "CONSTANT A", "CONSTANTS INSTANCE = INSTANCE A = 1")
    assert value(module, "A") == 1


def test_overrides_win_over_the_configuration(tmp_path):
    spec = "CONSTANTS A, B, C\nTwo == 2", "CONSTANTS A <- Two B = 1"
    module = read(tmp_path, *spec, overrides={"A": "-1", "B": "<- Two", "C": "{c}"})
    assert value(module, "<<A, B, C>>") == (-1, 2, {ModelValue("c")})
    with pytest.raises(SpecErrors, match="no constant `Z`"):
        read(tmp_path, *spec, overrides={"Z": "1"})


def test_a_replacement_does_not_reach_into_an_instance(tmp_path):
    write(tmp_path, Other="CONSTANT C\nD == C\nE == D")
    module = read(tmp_path, "INSTANCE Other WITH C <- 1", "CONSTANT D = 2")
    assert value(module, "<<D, E>>") == (2, 1)


def test_the_nearest_module_wins(tmp_path, monkeypatch):
    monkeypatch.setenv(PATH_VARIABLE, str(tmp_path / "listed"))
    for folder in ("listed", "given", "."):
        write(tmp_path / folder, Graphs=f'Place == "{folder}"')
        module = read(tmp_path, "EXTENDS Graphs", search_path=[tmp_path / "given"])
        assert value(module, "Place") == folder


def test_a_copy_of_a_standard_module_keeps_only_its_additions(tmp_path):
    write(tmp_path, Sequences="Len(s) == 0\nSize(s) == Len(s)")
    assert value(read(tmp_path, "EXTENDS Sequences"), "Size(<<7>>)") == 1


def test_one_file_may_have_several_modules_and_the_configuration(tmp_path):
    parts = ["EXTENDS B", "---- MODULE B ----\nCONSTANT N", "---- CONFIG M ----\nCONSTANT N = 4"]
    write(tmp_path, M="\n====\n".join(parts))
    assert value(read_module(tmp_path / "M.tla", tmp_path / "M.tla"), "N") == 4


def test_a_missing_configuration_points_to_the_others(tmp_path):
    write(tmp_path, M="", MC="")
    (tmp_path / "MC.cfg").touch()
    (tmp_path / "Small.cfg").touch()
    with pytest.raises(SpecErrors, match=r"MC\.tla, --cfg Small\.cfg"):
        read_module(tmp_path / "M.tla")


@pytest.mark.slow
@pytest.mark.parametrize("encoding", ["utf-8-sig", "latin-1", "utf-16", "utf-32"])
@pytest.mark.parametrize("newline", ["\r\n", "\r"])
def test_an_error_shows_its_line_in_any_encoding(tmp_path, encoding, newline):
    text = newline.join(["---- MODULE M ----", "\\* Gödel", "A == B", "===="])
    (tmp_path / "M.tla").write_bytes(text.encode(encoding))
    with pytest.raises(SpecErrors, match=r"3 \| A == B"):
        read_module(tmp_path / "M.tla")


@pytest.mark.parametrize(
    ("body", "cfg", "place"),
    [
        ('A == "René"', "", r"M\.tla:2:10"),
        ("René == 1", "", r"M\.tla:2:4"),
        ("CONSTANT C", 'CONSTANT C = "René"', r"M\.cfg:1:18"),
        ('(* --algorithm A\nvariable x = "René"; begin a: skip end algorithm *)', "", r"tla:3:18"),
    ],
    ids=["string", "name", "configuration", "algorithm"],
)
def test_a_byte_that_is_not_utf_8_is_refused_outside_comments(tmp_path, body, cfg, place):
    (tmp_path / "M.tla").write_text(f"---- MODULE M ----\n{body}\n====\n", encoding="latin-1")
    (tmp_path / "M.cfg").write_text(cfg, encoding="latin-1")
    with pytest.raises(SpecErrors, match=rf"(?s)0xE9 is not UTF-8.*{place}.*save the file as"):
        read_module(tmp_path / "M.tla")


def test_such_bytes_are_harmless_in_comments_and_around_the_module(tmp_path):
    text = 'é\n---- MODULE M ----\nA == (* "é" *) 1 \\* "è"\n====\n"é"'
    (tmp_path / "M.tla").write_text(text, encoding="latin-1")
    (tmp_path / "M.cfg").write_text("\\* é", encoding="latin-1")
    assert value(read_module(tmp_path / "M.tla"), "A") == 1
    assert source_lines(str(tmp_path / "M.tla"))[0] == "\N{REPLACEMENT CHARACTER}"


def test_a_string_may_have_any_character_of_utf_8(tmp_path):
    assert value(read(tmp_path, 'A == "é\ufffd"'), "A") == "é\ufffd"


def test_damaged_utf_16_is_refused(tmp_path):
    text = '---- MODULE M ----\nA == "\ud800" = "\ud801"\n====\n'
    (tmp_path / "M.tla").write_bytes(text.encode("utf-16", "surrogatepass"))
    (tmp_path / "M.cfg").touch()
    with pytest.raises(SpecErrors, match=r"begins like UTF-16.*damaged"):
        read_module(tmp_path / "M.tla")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("opening", "closing"),
    [("(", ")"), ("{", "}"), ("~", ""), ("", "[1]"), ("", " \\cup 1"), ("LET a == ", " IN a")],
)
def test_nesting_has_a_limit(tmp_path, opening, closing):
    read(tmp_path, f"A == {opening * 490}1{closing * 490}")
    with pytest.raises(SpecErrors, match="more than 500 levels"):
        read(tmp_path, f"A == {opening * 2000}1{closing * 2000}")


def test_instances_have_a_limit(tmp_path):
    doubling = "CONSTANT C\nA == INSTANCE L{0}\nB == INSTANCE L{0}"
    write(tmp_path, L30="", **{f"L{level}": doubling.format(level + 1) for level in range(30)})
    with pytest.raises(SpecErrors, match="more than 2000 instances"):
        read(tmp_path, "EXTENDS L0")


@pytest.mark.slow
@pytest.mark.skipif(not EXAMPLES, reason="set QUORATE_TLA_EXAMPLES to a copy of tlaplus/Examples")
def test_the_public_examples_are_read():
    root = Path(EXAMPLES)
    manifests = [json.loads(text_of(path)) for path in root.rglob("manifest.json")]
    modules = [module for manifest in manifests for module in manifest.get("modules", ())]
    assert modules
    refusals = []
    for module in modules:
        path = root / module["path"]
        parse_module(text_of(path), str(path))
        for model in module["models"]:
            try:
                read_module(path, root / model["path"])
            except SpecErrors as errors:
                refusals += errors.diagnostics
    assert refusals == []


def test_a_mistake_in_an_override_has_a_caret(tmp_path):
    with pytest.raises(SpecErrors) as raised:
        read(tmp_path, "CONSTANT N", overrides={"N": "{1 2}"})
    assert "1 | N = {1 2}\n  |        ^" in str(raised.value)
