"""One reading reports all independent errors of a module, and none that follows from another."""

from __future__ import annotations

import os
import re
import subprocess

import pytest

from quorate.benchmarks.tlc import HOW_RECENT, has_recent_jar
from quorate.language.base.diagnostics import SpecErrors
from quorate.tests.language.tlaplus.modules.test_reading import marked, read, write

OTHERS = {
    "Other": "CONSTANTS C, D\nE == <<C, D>>",
    "Broken": "CONSTANT K\nF == lost",
    "Clash": "A(p) == p",
}
AS_SANY = {
    "two definitions": ("A == nope\nB == nada", ["nope", "nada"]),
    "one expression": ("A == <<nope, {nada}>>", ["nope", "nada"]),
    "one name twice": ("A == nope\nB == nope", ["nope", "nope"]),
    "a faulty definition is used": ("A(p) == nope\nB == A(1)\nC == A(nada)", ["nope", "nada"]),
    "bound names": ("A == \\E i \\in nope : i\nB == i", ["nope", "i"]),
    "within LET": ("A == LET B == nope IN <<B, nada>>\nC == B", ["nope", "nada", "B"]),
    "an assumption": ("ASSUME nope\nA == nada", ["nope", "nada"]),
    "arguments": ("F(a) == a\nA == F(1, 2)\nB == nope", ["F(1, 2)", "nope"]),
    "a second definition": ("A == 1\nA == 2\nB == nope", ["A", "nope"]),
    "RECURSIVE": ("RECURSIVE F(_)\nRECURSIVE G(_)\nA == F(nope)", ["F", "G", "nope"]),
    "levels": ("VARIABLE x\nA == x''\nB == UNCHANGED (x')", ["x'", "x'"]),
    "a substitution": (
        "I == INSTANCE Other WITH C <- nope, D <- nada\nA == I!E\nB == I!Z",
        ["nope", "nada", "Z"],
    ),
}
FURTHER = {
    "an unknown operator": ("A == Nope(nada, LAMBDA p : p)", ["Nope(nada, LAMBDA p : p)", "nada"]),
    "an operator as its argument": ("F(a) == a\nA == Nope(F)", ["Nope(F)"]),
    "beside an operator": ("F(G(_), a) == G(a)\nA == F(2, nope)", ["2", "nope"]),
    "a name and a level": ("VARIABLE x\nA == x''\nB == nope", ["x'", "nope"]),
    "three primes": ("VARIABLE x\nA == x'''", ["x'"]),
    "either definition is used": ("A == 1\nA(p) == 2\nB == <<A, A(1), A(nope)>>", ["A", "nope"]),
    "a name that is hidden": ("F(a) == a\nA == \\E F \\in {} : F\nB == F", ["F", "F"]),
    "two imports": ("A == 1\nINSTANCE Clash\nB == <<A(1), A, nope>>", ["Clash", "nope"]),
    "other parameters": ("RECURSIVE F(_)\nF(a, b) == F(a, b)\nA == F(1, nope)", ["F", "nope"]),
    "a missing EXTENDS": ("A == 1 + 2\nB == 3 * nope\nC == 4 + 5", ["1 + 2", "nope"]),
    "a misspelt target": ("I == INSTANCE Other WITH Cc <- 1, D <- 2\nA == I!E", ["Other"]),
    "two instances": (
        "I == INSTANCE Broken WITH K <- 1\nJ == INSTANCE Broken WITH K <- nope\nA == I!F",
        ["lost", "nope"],
    ),
    "after a theorem": ("THEOREM T == lost\nA == nope", ["nope"]),
    "a module that a theorem has met": (
        "THEOREM T == LET I == INSTANCE Broken WITH K <- 1 IN TRUE\nINSTANCE Broken WITH K <- 1",
        ["lost"],
    ),
    "a label": ("A == l(nope):: TRUE", ["nope"]),
    "a missing module": ("A == nope\nINSTANCE Gone\nB == OfGone", ["Gone"]),
    "an algorithm with one dash": ("(* -algorithm A { { skip } } *)\nB == <<pc, Init>>", ["pc"]),
}


def errors_in(folder, body):
    write(folder, **OTHERS)
    with pytest.raises(SpecErrors) as caught:
        read(folder, body)
    return caught.value.diagnostics


@pytest.mark.slow
@pytest.mark.parametrize("name", AS_SANY | FURTHER)
def test_each_mistake_is_one_error(tmp_path, name):
    body, places = (AS_SANY | FURTHER)[name]
    assert [marked(error) for error in errors_in(tmp_path, body)] == places


@pytest.mark.slow
@pytest.mark.skipif(not has_recent_jar(), reason=HOW_RECENT)
@pytest.mark.parametrize("name", AS_SANY)
def test_sany_finds_errors_in_the_same_lines(tmp_path, name):
    ours = {error.span.line for error in errors_in(tmp_path, AS_SANY[name][0])}
    command = ["java", "-cp", os.path.abspath(os.environ["QUORATE_TLC"]), "tla2sany.SANY", "M.tla"]
    text = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True).stdout
    assert ours == set(map(int, re.findall(r"^line (\d+), col", text, re.MULTILINE))), text


def test_an_expression_that_is_read_later_still_raises(tmp_path):
    with pytest.raises(SpecErrors, match="nope"):
        read(tmp_path, "A == 1").term_of("<<nope>>")
