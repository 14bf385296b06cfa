"""A translation in a file is judged against its algorithm, and renewed without other changes."""

import re
import subprocess
import sys

import pytest

from quorate import api
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.tlaplus.modules.reading import read_module
from quorate.support.omissions import OmissionKind

ALGORITHM = """---- MODULE M ----
EXTENDS Integers, TLC
(* --algorithm M {
  variables x = 0, y = 0;
  process (P \\in 1..2) {
    up: x := x + 1;
    test: assert x < 3;
          y := 6 \\div (3 - x)
  }
} *)
"""
# In the manner of an early translator: `pc` comes last, and two definitions are missing.
OLD = r"""(***** BEGIN TRANSLATION *****)
VARIABLES x, y, pc
vars == << x, y, pc >>
ProcSet == (1..2)
Init == /\ x = 0 /\ y = 0
        /\ pc = [self \in ProcSet |-> CASE self \in 1..2 -> "up"]
up(self) == /\ pc[self] = "up"
            /\ x' = (x + 1)
            /\ pc' = [pc EXCEPT ![self] = "test"]
            /\ y' = y
test(self) == /\ pc[self] = "test"
              /\ Assert(x < 3, "in another line")
              /\ y' = (6 \div (3 - x))
              /\ pc' = [pc EXCEPT ![self] = "Done"]
              /\ UNCHANGED << x >>
P(self) == up(self) \/ test(self)
Next == (\E self \in 1..2: P(self))
           \/ ((\A self \in ProcSet: pc[self] = "Done") /\ UNCHANGED vars)
Spec == Init /\ [][Next]_vars
(***** END TRANSLATION *****)
"""
END = "Low == x < 2\n====\n"
FAIR = OLD.replace("]_vars\n", "]_vars /\\ \\A self \\in 1..2 : WF_vars(P(self))\n")


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(folder, text, cfg="SPECIFICATION Spec", name="M"):
    (folder / f"{name}.cfg").write_text(cfg, encoding="utf-8")
    path = folder / f"{name}.tla"
    path.write_text(text, encoding="utf-8")
    return path


def check(path):
    return api.check(str(path), engine="python")


def stale(path):
    return [it for it in check(path).doubts if it.kind is OmissionKind.STALE_TRANSLATION]


def test_a_current_translation_of_any_age_has_no_doubt_and_keeps_its_order(tmp_path):
    path = write(tmp_path, ALGORITHM + OLD + END)
    assert not check(path).doubts
    assert [variable.name for variable in read_module(path).variables] == ["x", "y", "pc"]


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("x := x + 1", "x := x + 2", "differ in up"),
        ("assert x < 3;", "", "differ in test"),
        ("y = 0;", "y = 1;", "differ in Init"),
        ("process", "fair process", "differ in Spec"),
        ("x' = (x + 1)", "x' = (x + 0)", "differ in up"),
        ("up: x :=", "up: x =", "cannot be translated: expected `:=`"),
    ],
)
def test_a_difference_is_a_doubt_that_names_the_command(tmp_path, old, new, words):
    path = write(tmp_path, (ALGORITHM + OLD + END).replace(old, new, 1))
    (doubt,) = stale(path)
    assert words in doubt.subject
    assert "`quorate translate M.tla`" in doubt.remedy


def test_fairness_from_an_option_is_named_but_no_doubt(tmp_path):
    result = check(write(tmp_path, ALGORITHM + FAIR + END))
    assert not result.doubts
    assert OmissionKind.UNNAMED_FAIRNESS in [it.kind for it in result.omissions]


@pytest.mark.slow
def test_our_translation_remembers_its_options(tmp_path):
    path = write(tmp_path, ALGORITHM + END)
    api.translate(path, options=["-nocfg", "-sf"])
    assert not stale(path)
    write(tmp_path, path.read_text(encoding="utf-8").replace("x := x + 1", "skip"))
    assert "translate M.tla --options=-sf`" in stale(path)[0].remedy


def test_an_option_that_contradicts_the_translation_is_a_doubt(tmp_path):
    path = write(tmp_path, ALGORITHM + END)
    api.translate(path, options="sf")
    write(tmp_path, path.read_text(encoding="utf-8") + "PlusCal options (wf)")
    assert stale(path)


def test_a_translation_without_an_end_is_a_doubt(tmp_path):
    assert stale(write(tmp_path, ALGORITHM + OLD.replace("END TRANS", "") + END))


def test_each_module_of_a_file_has_its_own_translation(tmp_path):
    first = ALGORITHM.replace("MODULE M", "MODULE Root") + OLD + "Other == INSTANCE M\n" + END
    second = ALGORITHM.replace("+ 1", "+ 2") + OLD + END
    assert stale(write(tmp_path, first + second, name="Root"))


def test_fairness_that_was_taken_from_the_algorithm_is_a_doubt(tmp_path):
    path = write(tmp_path, ALGORITHM.replace("process", "fair process") + END)
    api.translate(path)
    write(tmp_path, path.read_text(encoding="utf-8").replace("fair process", "process"))
    assert stale(path)


def test_an_unknown_name_is_explained_by_a_stale_translation(tmp_path):
    text = ALGORITHM.replace("y = 0", "y = 0, z = 0") + OLD + "Z == z = 0\n" + END
    with pytest.raises(api.SpecErrors, match="quorate translate"):
        check(write(tmp_path, text))


@pytest.mark.slow
@pytest.mark.parametrize("translation", ["", OLD], ids=["none", "current"])
def test_steps_and_errors_point_to_the_algorithm(tmp_path, translation):
    text = ALGORITHM + translation + END
    result = check(write(tmp_path, text, "SPECIFICATION Spec INVARIANT Low"))
    assert [label.place.line for label in result.counterexamples[0].trace.labels] == [6, 6]
    failing = check(write(tmp_path, text.replace("(3 - x)", "(2 - x)")))
    assert [error["line"] for error in failing.document()["spec_errors"]] == [8]


@pytest.mark.slow
@pytest.mark.parametrize("translation", ["", FAIR], ids=["none", "early"])
@pytest.mark.parametrize("claim", ["", "PROPERTY Termination"])
def test_the_step_after_the_end_is_only_missed_if_termination_is_claimed(
    tmp_path, translation, claim
):
    more = 'Termination == <>(pc[1] = "Done")\n' if translation else ""
    text = ALGORITHM.replace("process", "fair process") + translation + more + END
    result = check(write(tmp_path, text, f"SPECIFICATION Spec CONSTRAINT Low {claim}"))
    idle = [doubt for doubt in result.doubts if doubt.kind is OmissionKind.UNTAKEN_ACTION]
    assert bool(idle) == bool(claim)


def test_a_review_does_not_ask_for_the_step_after_the_end(tmp_path):
    path = write(tmp_path, ALGORITHM + END, "SPECIFICATION Spec CONSTRAINT Low")
    assert "Terminating" not in str(api.review(str(path)).document())


def test_a_step_of_the_author_is_missed_whatever_it_awaits(tmp_path):
    own = 'Rest == pc[1] = "Done" /\\ x = 7 /\\ UNCHANGED vars\nMore == Next \\/ Rest\n'
    result = check(write(tmp_path, ALGORITHM + own + END, "INIT Init NEXT More"))
    assert [doubt.subject for doubt in result.doubts] == ["Rest"]


def test_each_action_has_its_own_place(tmp_path):
    definitions = read_module(write(tmp_path, ALGORITHM + END)).definitions
    names = "Init", "Next", "up", "test", "Terminating"
    assert len({definitions[name].span for name in names}) == len(names)


@pytest.mark.slow
@pytest.mark.parametrize("use", ["EXTENDS M", "VARIABLES x, y, pc\nINSTANCE M"])
def test_a_module_that_is_used_is_translated_too(tmp_path, use):
    write(tmp_path, ALGORITHM + END)
    root = write(tmp_path, f"---- MODULE Root ----\n{use}\n====", name="Root")
    assert check(root)
    write(tmp_path, ALGORITHM.replace("+ 1", "+ 2") + OLD + END)
    assert "translate M.tla" in stale(root)[0].remedy


@pytest.mark.parametrize("sketch", ["{ variable z; { z := 1 } }", "{ some day }"])
def test_a_sketch_beside_a_whole_spec_stays_a_comment(tmp_path, sketch):
    spec = "VARIABLE v\nStart == v = 0\nStep == v' = 1"
    text = f"---- MODULE M ----\n(* --algorithm Sketch {sketch} *)\n{spec}\n===="
    assert check(write(tmp_path, text, "INIT Start NEXT Step"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("encoding", "newline"),
    [("utf-8", "\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n"), ("latin-1", "\r")],
)
@pytest.mark.parametrize("translation", ["", OLD], ids=["none", "old"])
def test_only_the_translation_is_rewritten(tmp_path, encoding, newline, translation):
    before = f"Für später \t\n{ALGORITHM}".replace("\n", newline)
    after = f"{END}déjà vu".replace("\n", newline)
    path = write(tmp_path, "")
    path.write_bytes((before + translation.replace("\n", newline) + after).encode(encoding))
    path.chmod(0o640)
    assert api.translate(tmp_path / "M").evidence.changed
    text = path.read_bytes().decode(encoding)
    assert text.startswith(before)
    assert text.endswith(after)
    assert not {"\r", "\n"} & set(text.replace(newline, ""))
    assert path.stat().st_mode & 0o777 == 0o640
    assert not api.translate(path).evidence.changed
    assert not stale(path)


def test_checksums_go_so_that_other_tools_see_no_divergence(tmp_path):
    marker = '\\* BEGIN TRANSLATION (chksum(pcal) = "1" /\\ chksum(tla) = "2")\n'
    path = write(tmp_path, f"{ALGORITHM}{marker}\\* END TRANSLATION\n{END}")
    api.translate(path)
    assert "chksum" not in path.read_text(encoding="utf-8")


@pytest.mark.parametrize(
    ("text", "options", "words"),
    [
        (ALGORITHM.replace("up:", "") + OLD + END, "", "needs a label"),
        (ALGORITHM + OLD.replace("END TRANS", "") + END, "", "has no end"),
        (f"{ALGORITHM}\\* BEGIN TRANSLATION is below\nOwn == 1\n{OLD}{END}", "", "begins twice"),
        (f"{ALGORITHM.rstrip()} Own == 1\n + 2\n{END}", "", "a line of its own"),
        (ALGORITHM + OLD + END, "wf sf", "exclude each other"),
        (ALGORITHM + OLD + END, "-writeAST", "no option writeAST"),
        (ALGORITHM + OLD + END, "-lineWidth", "takes a number"),
        (ALGORITHM.replace("--algorithm", "") + OLD + END, "", "has no algorithm"),
        ("--algorithm A { { skip } }\n---- MODULE M ----\n====", "", "has no place"),
    ],
)
def test_a_failure_leaves_the_file_whole(tmp_path, text, options, words):
    path = write(tmp_path, text)
    with pytest.raises((api.SpecErrors, api.UsageError), match=words):
        api.translate(path, options=options)
    assert path.read_text(encoding="utf-8") == text
    assert sorted(file.name for file in tmp_path.iterdir()) == ["M.cfg", "M.tla"]


@pytest.mark.slow
def test_a_module_without_an_algorithm_does_not_import_the_translator(tmp_path):
    write(tmp_path, "---- MODULE M ----\nVARIABLE x\nI == x = 0\n====", "INIT I NEXT I")
    program = (
        "import sys; from quorate.language.tlaplus.modules.reading import read_module;"
        "read_module('M.tla'); print([name for name in sys.modules if 'pluscal' in name])"
    )
    assert subprocess.check_output([sys.executable, "-c", program], text=True) == "[]\n"


def test_an_algorithm_beside_an_unmarked_behaviour_is_named(tmp_path):
    unmarked = "".join(line for line in OLD.splitlines(True) if "TRANSLATION" not in line)
    result = check(write(tmp_path, ALGORITHM + unmarked + END))
    assert OmissionKind.IGNORED_ALGORITHM.of("M") in result.omissions


def test_a_heading_with_one_hyphen_is_pointed_out(tmp_path):
    path = write(tmp_path, ALGORITHM.replace("--algorithm", "-algorithm") + END)
    with pytest.raises(SpecErrors, match="line 3 has one dash"):
        check(path)


def test_a_model_value_that_looks_like_a_boolean_is_pointed_out(tmp_path):
    text = "---- MODULE M ----\nCONSTANT On\nVARIABLE x\nInit == x = 0\nNext == On /\\ x' = 1\n===="
    result = check(write(tmp_path, text, "CONSTANT On = True INIT Init NEXT Next"))
    assert "True, a model value; for the Boolean, write TRUE" in result.reason


def test_a_long_tuple_of_variables_begins_in_the_line_of_its_name(tmp_path):
    names = ", ".join(f"counter_of_level_{level} = 0" for level in range(6))
    path = tmp_path / "M.tla"
    path.write_text(ALGORITHM.replace("y = 0;", f"y = 0, {names};") + END)
    api.translate(path)
    (line,) = (line for line in path.read_text().splitlines() if line.startswith("vars =="))
    assert line.startswith("vars == <<pc, x")
    assert line.endswith(",")


THROUGH_MACRO = """---- MODULE M ----
EXTENDS Sequences
(* --algorithm M {
  macro Post() { call Send() }
  procedure Send() { s: return }
  fair process (Client = 1) { a: Post() }
} *)
====
"""


def test_the_fairness_that_the_tools_give_no_procedure_of_a_macro_is_named(tmp_path):
    path = write(tmp_path, THROUGH_MACRO)
    api.translate(path)
    text = re.sub(r".*Written by.*\n", "", path.read_text(encoding="utf-8"))
    theirs, count = re.subn(r"/\\ WF_vars\(Send\(1\)\)", "", text)
    assert count == 1
    (doubt,) = stale(write(tmp_path, theirs))
    assert "no fairness to a procedure that is called only through a macro" in doubt.subject
    assert "option" not in doubt.remedy
    (doubt,) = stale(write(tmp_path, theirs.replace("WF_vars(Client)", "SF_vars(Client)")))
    assert "differ in Spec" in doubt.subject
