"""An algorithm means what it does with the translator of the TLA+ tools, and mistakes are named."""

import shutil
from pathlib import Path

import pytest

from quorate import api
from quorate.language.tlaplus.modules.finding import ModuleFinder, definitions_of

ALGORITHMS = Path(__file__).with_name("algorithms")


def module(folder, algorithm, cfg="SPECIFICATION Spec", after=""):
    path = folder / "M.tla"
    text = (
        f"---- MODULE M ----\nEXTENDS Integers, Sequences, TLC\n(* {algorithm} *)\n{after}\n====\n"
    )
    path.write_text(text, encoding="utf-8")
    path.with_suffix(".cfg").write_text(cfg, encoding="utf-8")
    return path


def names(path):
    return list(definitions_of(ModuleFinder(path).root.module))


# The counts are TLC's, on the translations of Java's translator.
@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "claims", "states"),
    [("Braces", "INVARIANT Small", 1152), ("Words", "PROPERTY Termination", 23)],
)
def test_an_algorithm_has_the_same_states_with_and_without_its_translation(
    tmp_path, name, claims, states
):
    path = Path(shutil.copy(ALGORITHMS / f"{name}.tla", tmp_path))
    path.with_suffix(".cfg").write_text(f"SPECIFICATION Spec {claims}", encoding="utf-8")
    for _ in range(2):
        result = api.check(str(path), engine="python")
        assert result, result
        assert not result.doubts
        assert result.document()["distinct_states"] == states
        api.translate(path)


def test_names_that_clash_get_the_names_that_invariants_expect():
    found = names(ALGORITHMS / "Braces.tla")
    assert [name for name in found if name.startswith(("left", "step"))] == [
        *("left", "left_", "left_S"),
        *("step_", "step_W", "step"),
    ]


@pytest.mark.slow
def test_a_loop_in_a_macro_gets_the_label_of_the_call(tmp_path):
    macro = "macro down(v) { while (v > 0) { v := v - 1 } }"
    path = module(tmp_path, f"--algorithm A {{ variable x = 3; {macro} {{ a: down(x) }} }}")
    assert api.check(str(path), engine="python").document()["distinct_states"] == 5


@pytest.mark.parametrize(
    ("first", "options", "is_added"),
    [
        ("x := 1", "label", True),
        ("x := 1", "wf", False),
        ("y := 1", "label", False),
        ("x := 1; with (j = 1) { y := j }", "label", False),
    ],
)
def test_a_with_gets_the_needless_label_that_java_adds(tmp_path, first, options, is_added):
    body = f"a: {first}; if (y = 0) {{ b: skip; with (i = 2) {{ x := i }} }}"
    algorithm = f"--algorithm A {{ variables x = 0, y = 0; {{ {body} }} }}"
    path = module(tmp_path, algorithm, after=f"(* PlusCal options ({options}) *)")
    assert ("Lbl_1" in names(path)) == is_added


def test_endless_single_steps_need_no_pc(tmp_path):
    loop = "--algorithm A { variable x = 0; { %s while (TRUE) { x := 1 - x } } }"
    assert names(module(tmp_path, loop % "a:")) == ["x", "vars", "Init", "Next", "Spec"]
    assert "pc" in names(module(tmp_path, loop % "a:-"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("process", "label", "options", "ends"),
    [
        ("process", "a:", "", False),
        ("process", "a:", "PlusCal options (sf)", True),
        ("fair process", "a:", "", False),
        ("fair process", "a:+", "", True),
        ("fair+ process", "a:", "", True),
        ("fair+ process", "a:-", "", False),
        ("fair+ process", "a:", "PlusCal options (-nof)", False),
    ],
)
def test_fairness_decides_if_a_step_that_is_often_enabled_is_taken(
    tmp_path, process, label, options, ends
):
    algorithm = f"""--algorithm A {{ variable x = 0;
        fair process (Flip = 0) {{ f: while (TRUE) {{ x := 1 - x }} }}
        {process} (Wait = 1) {{ {label} await x = 1 }} }} {options}"""
    path = module(tmp_path, algorithm, "SPECIFICATION Spec PROPERTY P", 'P == <>(pc[1] = "Done")')
    assert bool(api.check(str(path), engine="python")) is ends


@pytest.mark.parametrize(
    ("rest", "place", "words"),
    [
        ("{ a: x := 1; x := 2 }", "x := 2", "already assigned `x`"),
        ("{ a: skip; while (x) { skip } }", "while (x) { skip }", "it is a loop"),
        ("{ a: if (x) { goto a }; skip }", "skip", "`if` before it"),
        ("process (P = 1) { skip }", "skip", "first of its body"),
        ("{ with (i = 1) { x := 1; x := i } }", "x := i", "inside `with`"),
        ("{ a: with (i = 1) { b: skip } }", "b:", "no label inside"),
        ("{ a: skip; a: skip }", "a:", "is taken"),
        ("{ Done: skip }", "Done:", "is taken"),
        ("{ x := 1 || x[1] := 2 }", "x := 1 || x[1] := 2", "twice"),
        ("{ xx := 1 }", "xx", "no variable"),
        ("{ x := nothing }", "nothing", "nothing"),
        ("{ x = 1 }", "=", "`:=`"),
        ("{ x := 1 skip }", "skip", "`;`"),
        ("{ x := 1 ? }", "?", "no meaning"),
        ("{ return }", "return", "only a procedure"),
        ("{ call P() }", "call P()", "no procedure"),
        ("procedure P(a) { return } { P(1) }", "P(1)", "call P"),
        ("procedure P(a) { return } { call P() }", "call P()", "1 argument"),
        ("procedure P(x) { return } { skip }", "x", "already declared"),
        ("macro m() { m() } { m() }", "m()", "calls itself"),
        ("macro m() { l: skip } { m() }", "l:", "cannot have a label"),
        ("macro m(a) { a := 1 } { m(x + 1) }", "x + 1", "must be a variable"),
        ("macro m(a) { await \\E a \\in {} : a } { m(1) }", "a", "cannot be bound"),
        ("{ skip } } PlusCal options (fast) {", "fast", "no option fast"),
    ],
)
def test_a_mistake_is_shown_in_the_algorithm(tmp_path, rest, place, words):
    path = module(tmp_path, f"--algorithm A {{ variable x = 0; {rest} }}")
    with pytest.raises(api.SpecErrors) as caught:
        api.check(str(path))
    span = caught.value.diagnostics[0].span
    line = path.read_text(encoding="utf-8").split("\n")[span.line - 1]
    assert line[span.column - 1 : span.end_column - 1] == place
    assert words in str(caught.value)


@pytest.mark.slow
def test_macros_that_multiply_are_refused(tmp_path):
    macros = "".join(f"macro m{n + 1}(a) {{ m{n}(<<a, a, a, a>>) }}\n" for n in range(40))
    algorithm = f"--algorithm A {{ macro m0(a) {{ print a }} {macros} {{ m40(1) }} }}"
    with pytest.raises(api.SpecErrors, match="too large"):
        api.translate(module(tmp_path, algorithm))
