"""What `quorate tlc` accepts and refuses, and where it finds files."""

from __future__ import annotations

import re
import signal
import subprocess
import sys
import zipfile
from functools import partial
from pathlib import Path

import pytest

from quorate import api
from quorate.api.running.translated.race import Race
from quorate.checkers.specs.explorer.jit.background import postpones_builds
from quorate.cli.tlc import tools
from quorate.tests.cli.tlc.cases import CASES, FAIR, PASSED, SPEC, Case

PASS = CASES["pass"]


def module(name: str, body: str) -> str:
    return f"---- MODULE {name} ----\n{body}\n====\n"


def write(name: str, body: str, cfg: str = "") -> None:
    path = Path(f"{name}.tla")
    path.parent.mkdir(exist_ok=True)
    path.write_text(module(path.stem, body))
    path.with_suffix(".cfg").write_text(cfg)


def jar(name: str, files: dict[str, str]) -> None:
    with zipfile.ZipFile(name, "w") as archive:
        for file, text in files.items():
            archive.writestr(file, text)


@pytest.mark.parametrize(
    "flags",
    [
        "-recover x",
        "-dfid 3",
        "-debugger",
        "-loadTrace json t",
        "-bogus",
        "-lncheck off",
        "-workers 0",
        "-fp x",
    ],
)
def test_a_flag_is_refused_by_name(flags, quorate):
    ran = quorate("tlc", *PASS.write(), *flags.split())
    assert ran.status == 1
    assert flags.split()[0] in ran.out.splitlines()[0]


@pytest.mark.slow
def test_it_lists_the_doubts_of_check(quorate):
    words = Case(f"{SPEC} CHECK_DEADLOCK FALSE", 0, "").write()
    document = quorate("check", "M.tla", "--cfg", "Own.cfg", "--json", "-").json
    omissions = document["doubts"] + document["limits"]
    assert {"deadlock", "untaken_action"} < {omission["kind"] for omission in omissions}
    ran = quorate("tlc", *words)
    silent = quorate("tlc", "-nowarning", *words)
    assert [x for x in omissions if x["text"] in ran.out] == document["doubts"]
    assert [x for x in omissions if x["text"] in silent.out] == []


def test_all_that_follows_java_is_taken(quorate):
    jvm = "-Xmx1g -XX:+UseParallelGC -ea -DTLA-Library= --add-opens a=b -jar gone/tla2tools.jar"
    flags = "-cleanup -checkpoint 0 -fpmem .25 -lncheck final -metadir m -workers auto -note"
    ran = quorate("tlc", *jvm.split(), *PASS.write(), *flags.split())
    assert (ran.status, PASSED in ran.out, "Warning" in ran.out) == (0, True, False)


@pytest.mark.parametrize("behaviour", [SPEC, "INIT Nothing NEXT Next"])
def test_a_formula_that_was_not_checked_is_no_pass(behaviour, quorate):
    words = Case(f"{behaviour} PROPERTY Hidden", 255, "").write()
    Path("M.tla").write_text(
        Path("M.tla").read_text().replace("Tiny ==", "Hidden == \\EE y : [](x = y)\nTiny ==")
    )
    ran = quorate("tlc", *words)
    assert (ran.status, PASSED in ran.out) == (255, False)
    assert "Error: Quorate has not checked Hidden" in ran.out


COUNTER = """EXTENDS Naturals, TLC
VARIABLE x
Init == x = 0
Next == x' = x + 1
Ends == TLCSet("exit", TLCGet("duration") >= 0 /\\ x > 3)
Grows == <>(x = 100)
Spec == Init /\\ [][Next]_x /\\ WF_x(Next)
Twice == TLCGet("stats").traces = 2 /\\ TLCGet("config").mode = "simulate"
Far == x = 100
Parity == x % 2
Low == x < 2"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cfg", "flags", "status"),
    [
        ("CONSTRAINT Ends", "", 0),
        ("CONSTRAINT Ends", "-simulate", 0),
        ("CONSTRAINT Ends PROPERTY Grows", "", 255),
        ("VIEW Parity PROPERTY Grows", "", 13),
        ("_POSSIBLE Far", "-simulate num=1 -depth 3", 255),
        ("POSTCONDITION Twice", "-simulate num=2", 0),
        ("POSTCONDITION Twice", "-simulate num=2 -workers 2", 10),
        ("INVARIANT Low", "-simulate num=1 -depth 3 -continue", 0),
    ],
)
def test_an_endless_spec_ends_as_it_is_asked_to(cfg, flags, status, quorate):
    write("A", COUNTER, f"SPECIFICATION Spec {cfg}")
    ran = quorate("tlc", *flags.split(), "A")
    assert ran.status == status, ran.out
    assert ran.out.count("Invariant Low") == 2 * ("-continue" in flags)


@pytest.mark.slow
def test_a_time_limit_that_leaves_initial_states_unchecked_is_no_pass(quorate):
    body = "EXTENDS Naturals\nVARIABLES x, y\nInit == x \\in 1..99999 /\\ y \\in 1..99999"
    write("A", f"{body}\nNext == UNCHANGED <<x, y>>", "INIT Init NEXT Next")
    ran = quorate("tlc", "-Dtlc2.TLC.stopAfter=1", "tlc2.TLC", "-continue", "A")
    assert (ran.status, PASSED in ran.out) == (255, False)


def test_a_postcondition_without_a_value_is_named_after_random_runs(quorate):
    write("A", f"{COUNTER}\nOdd == 1 \\div 0 = 1", "SPECIFICATION Spec POSTCONDITION Odd")
    ran = quorate("tlc", "-simulate", "num=1", "A")
    assert (ran.status, "positive divisor" in ran.out) == (255, True)


def test_a_run_that_a_constraint_ends_is_a_deadlock_with_a_warning(quorate):
    ran = quorate("tlc", *CASES["runs constraint"].write())
    assert "Warning: Quorate's own verdict is inconclusive: the constraints" in ran.out


def test_compiled_code_names_the_invariant_without_a_value(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    assert quorate("tlc", *CASES["undefined invariant"].write()).status == 76


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_gives_the_status_of_a_jvm(number, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write("A", COUNTER, "SPECIFICATION Spec")
    words = [sys.executable, "-m", "quorate.cli.main", "tlc", "-simulate", "A"]
    heeding = partial(signal.signal, signal.SIGINT, signal.SIG_DFL)
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True, preexec_fn=heeding) as process:
        next(line for line in process.stdout if line.startswith("Computing"))
        process.send_signal(number)
        process.communicate()
    assert process.returncode == 128 + number


@pytest.mark.slow
def test_a_signal_is_noted_after_hours_of_other_signals(monkeypatch):
    monkeypatch.setattr(tools, "is_quorate_command", lambda: True)
    before = signal.signal(signal.SIGUSR1, lambda *_: None)
    try:
        with tools._noting_signals() as signals:
            for _ in range(70_000):
                signal.raise_signal(signal.SIGUSR1)
    finally:
        signal.signal(signal.SIGUSR1, before)
    assert signals.count(signal.SIGUSR1) == 70_000


def test_the_current_folder_comes_first_unless_the_path_is_absolute(quorate):
    write("specs/A", "EXTENDS B")
    write("specs/B", "ASSUME TRUE")
    write("B", "ASSUME FALSE")
    assert quorate("tlc", "specs/A").status == 10
    assert quorate("tlc", Path("specs/A").absolute()).status == 0


def test_a_module_must_have_the_name_of_its_file(quorate):
    write("A", "")
    Path("A.tla").write_text(module("B", ""))
    assert (quorate("tlc", "A").status, quorate("tlc", "tla2sany.SANY", "A").status) == (150, 255)


@pytest.mark.slow
@pytest.mark.parametrize("owners", ["B", "B A", "A B", "C B"])
def test_a_postcondition_is_that_of_the_named_module(owners, quorate):
    write("A", f"{COUNTER}\nP == TRUE\nI == INSTANCE B", "SPECIFICATION Spec CONSTRAINT Low")
    write("B", "P == FALSE")
    write("C", "P == TRUE")
    flags = [word for owner in owners.split() for word in ("-postCondition", f"{owner}!P")]
    assert quorate("tlc", *flags, "A").status == 10


def test_a_refused_operator_is_no_pass(quorate):
    write("A", 'EXTENDS Json\nASSUME JsonSerialize("out.json", 1)')
    ran = quorate("tlc", "A")
    assert (ran.status, "JsonSerialize" in ran.out) == (255, True)


def test_progress_under_a_constraint_gets_tlcs_answer_and_a_warning(quorate):
    ran = quorate("tlc", *Case(f"{FAIR} PROPERTY Reaches CONSTRAINT Small", 0, "").write())
    assert (ran.status, PASSED in ran.out) == (0, True)
    assert "Warning: Quorate's own verdict is inconclusive: Reaches" in ran.out


def test_states_that_the_specification_excludes_get_a_warning(quorate):
    spec = "VARIABLE x\nSpec == x = FALSE /\\ [][x' = TRUE]_x /\\ ~<>x\nInv == ~x"
    write("A", spec, "SPECIFICATION Spec INVARIANT Inv")
    ran = quorate("tlc", "-deadlock", "A")
    assert (ran.status, "Warning: Quorate has not checked which states" in ran.out) == (0, True)


ALGORITHM = "(* --algorithm A\nvariables x = 0, y;\nbegin\n  x := 1;\nend algorithm *)"


def test_a_script_can_translate_and_then_check(quorate):
    write("A", ALGORITHM, "\\* no SPECIFICATION\n")
    before = Path("A.tla").read_text()
    for _ in range(2):
        ran = quorate("tlc", "pcal.trans", "-termination", "-reportLabels", "A")
        assert (ran.status, "  Lbl_1 at line 5, column" in ran.out) == (0, True)
        assert Path("A.old").read_text() == before
    assert Path("A.cfg").read_text().splitlines() == [
        "SPECIFICATION Spec",
        "PROPERTY Termination",
        "CONSTANT defaultInitValue = defaultInitValue",
        "\\* Add statements after this line.",
        "\\* no SPECIFICATION",
    ]
    ran = quorate("tlc", "A")
    assert (ran.status, "Warning" in ran.out) == (0, False)
    Path("A.tla").write_text(Path("A.tla").read_text().replace("x := 1", "x := 2"))
    stale = "The PlusCal algorithm in module A has changed since its last translation."
    assert stale in quorate("tlc", "tla2sany.SANY", "A").out
    assert "quorate translate" in quorate("tlc", "A").out.partition("Warning: ")[2]


def test_the_translator_keeps_the_bytes_of_a_configuration(quorate):
    write("A", ALGORITHM)
    own = b"\\* Gr\xf6\xdfe\r\nINVARIANT TypeOK\r\n"
    Path("A.cfg").write_bytes(own)
    assert quorate("tlc", "pcal.trans", "A").status == 0
    written = Path("A.cfg").read_bytes()
    assert written.endswith(own)
    assert written.startswith(b"SPECIFICATION Spec\r\n")


def test_the_translator_heeds_nocfg_in_the_module(quorate):
    write("A", f"\\* PlusCal options (nocfg)\n{ALGORITHM}", "INIT Init NEXT Next")
    assert quorate("tlc", "pcal.trans", "A").status == 0
    assert Path("A.cfg").read_text() == "INIT Init NEXT Next"


def test_a_wrong_algorithm_changes_no_file(quorate):
    write("A", ALGORITHM.replace("1", ""), "SPECIFICATION Spec")
    ran = quorate("tlc", "pcal.trans", "A.tla")
    assert (ran.status, "at line 5, column" in ran.out) == (255, True)
    assert sorted(map(str, Path().iterdir())) == ["A.cfg", "A.tla"]
    assert quorate("tlc", "A").status == 150


def test_modules_come_from_the_library_path_and_the_class_path(quorate):
    write("specs/A", "EXTENDS Here, InLibrary, InFolder, InJar, Standard, SequencesExt")
    for name in ("Here", "library/InLibrary", "classes/InFolder"):
        write(name, "")
    modules = {"InJar.tla": module("InJar", ""), "SequencesExt.tla": "not read"}
    jar("some.jar", modules | {"tla2sany/StandardModules/Standard.tla": module("Standard", "")})
    ran = quorate("tlc", "-DTLA-Library=library", "-cp", "*:classes", "tlc2.TLC", "specs/A.tla")
    assert (ran.status, "Warning" in ran.out) == (0, False), ran.out
    assert quorate("tlc", "specs/A").status == 150


@pytest.mark.parametrize(
    ("classes", "named"),
    [
        (["A"], "A.class"),
        (["tlc2/overrides/Fast$1", "tlc2/overrides/Json"], "Fast.class"),
        (["tlc2/overrides/TLCOverrides"], "TLCOverrides.class"),
        (["tlc2/overrides/TLCOverrides", "tlc2/overrides/IOUtils", "Unrelated"], None),
    ],
)
def test_java_overrides_are_named(classes, named, quorate):
    write("A", "")
    jar("own.jar", {f"{name}.class": "" for name in classes})
    ran = quorate("tlc", "-cp", "own.jar", "tlc2.TLC", "-nowarning", "A")
    warnings = [line.split()[5] for line in ran.out.splitlines() if line.startswith("Warning")]
    assert warnings == ([named] if named else [])


def test_an_override_beside_the_module_is_named(quorate):
    write("A", "")
    Path("A.class").touch()
    assert "Warning: Quorate does not run A.class" in quorate("tlc", "-nowarning", "A").out


@pytest.mark.parametrize(
    ("value", "status"),
    [("Nat", 0), ("[n \\in Nat |-> n]", 0), ("{n \\in SUBSET {1} : n = 1}", 10)],
)
def test_only_a_value_with_an_error_cannot_be_printed(value, status, quorate):
    write("A", f"EXTENDS TLC, Naturals\nASSUME PrintT({value})")
    assert quorate("tlc", "A").status == status


def test_an_assumption_prints_once(quorate):
    body = 'EXTENDS TLC\nOnce == Print("c", 1)\nASSUME PrintT(<<Once, Once>>)'
    write("A", body)
    lines = quorate("tlc", "A").out.splitlines()
    assert [line for line in lines if line.startswith(('"', "<<"))] == ['"c"  1', "<<1, 1>>"]


@pytest.mark.parametrize(
    ("body", "statuses", "line"),
    [
        ("A == 1", (0, 0), "Semantic processing of module A"),
        ("A == zz", (0, 4), "line 2, col 6 to line 2, col 7 of module A"),
        ("A == (", (255, 2), "***Parse Error***"),
    ],
)
def test_sany_has_its_statuses(body, statuses, line, quorate):
    write("A", body)
    ran = quorate("tlc", "tla2sany.SANY", "A.tla")
    assert (ran.status, quorate("tlc", "tla2sany.SANY", "-error-codes", "A").status) == statuses
    assert line in ran.out.splitlines()


def test_compiled_code_gives_the_same_trace(quorate, monkeypatch):
    words = Case(f"{SPEC} PROPERTY Rises", 13, "", "-coverage 1", members="a").write()
    plain = quorate("tlc", *words).out
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    ran = quorate("tlc", *words)
    assert (ran.status, "upper bound" in ran.out) == (13, True)
    assert plain[plain.index("Error:") : plain.index("The coverage")] in ran.out


@pytest.mark.slow
@pytest.mark.parametrize(("limit", "prints"), [(5, False), (1, True)])
def test_a_spec_that_prints_is_compiled(limit, prints, quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    words = Case(f"{SPEC} INVARIANT Quiet", 0, "", "-coverage 1").write()
    Path("M.tla").write_text(Path("M.tla").read_text().replace("x > 5", f"x > {limit}"))
    ran = quorate("tlc", *words)
    is_compiled = "upper bound" in ran.out
    assert (ran.status, ran.out.count('"never"'), is_compiled) == (0, 3 * prints, True)


def test_the_function_does_not_pass_what_it_has_gone_past(tmp_path):
    CASES["continue"].write(tmp_path)
    result = api.run_module(tmp_path / "M.tla", cfg=tmp_path / "Own.cfg", keep_going=True)
    assert (result.status, result.reason) == (api.Status.VIOLATED, "Zero")
    assert (result.evidence.distinct, len(result.evidence.passed)) == (7, 3)


def test_the_functions_take_one_folder_and_refuse_other_values(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write("lib/Base", "One == 1")
    write("Top", "EXTENDS Base")
    assert api.parse_module("Top.tla", module_path="lib").status is api.Status.HOLDS
    for options in ({"seed": "a"}, {"random_runs": api.RandomRuns(1, -3)}, {"module_path": 3}):
        with pytest.raises(api.UsageError):
            api.run_module("Top.tla", **options)


def test_a_check_may_use_a_spare_core(quorate, monkeypatch):
    seen = []
    monkeypatch.setattr(Race, "_watch", lambda *_: seen.append(postpones_builds()))
    write("Flip", "VARIABLE x\nInit == x = TRUE\nNext == x' = ~x", "INIT Init NEXT Next")
    assert quorate("tlc", "Flip.tla").status == 0
    assert set(seen) == {True}


@pytest.mark.slow
@pytest.mark.parametrize("words", ["tlc tla2sany.SANY", "tlc", "tlc -tool", "check"])
def test_all_errors_of_a_module_are_reported(words, quorate):
    write("Bad", "EXTENDS Naturals\nA == nope + 1\nB == nada")
    ran = quorate(*words.split(), "Bad.tla")
    assert re.findall(r"`(\w+)` is not defined", ran.out + ran.err) == ["nope", "nada"]
