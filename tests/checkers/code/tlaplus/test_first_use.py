"""The ways in which a user of TLC names a configuration, and the advice that they get."""

from pathlib import Path

import pytest

from quorate import api
from quorate.api.catalog.registry import find
from quorate.api.judging.implied import reported_manifest
from quorate.checkers.specs.review.result import FindingKind
from quorate.tests.checkers.code.tlaplus.project import change
from quorate.tests.cli.conftest import run_program

pytestmark = pytest.mark.usefixtures("project")


@pytest.mark.parametrize(
    ("words", "advice"),
    [
        ("Fence", "write Fence.tla"),
        ("Fence.tla Careless.cfg", "write --cfg Careless.cfg"),
        ("Fence.tla -config Careless.cfg", "write --cfg"),
        ("Fence.tla --json --time-limit 1", "--json needs a value, and has taken --time-limit"),
        ("Fence.tla --property Next", "unless it has parameters or is an action"),
    ],
)
def test_a_habit_gets_the_spelling_that_works(words, advice, capsys):
    assert run_program("check", *words.split()) == 2
    assert advice in capsys.readouterr().err


@pytest.mark.slow
def test_the_fixtures_take_a_configuration(check_spec, check_code):
    module = str(Path("Fence.tla").resolve())
    check_spec(module, cfg="Fence.cfg")
    check_spec(module, cfg="Careless.cfg", violates="NoTheft")
    with pytest.raises(pytest.fail.Exception, match="Acquire"):
        check_code(module, cfg="Careless.cfg", parameters={"MaxToken": 2}, stages=["transitions"])


@pytest.mark.parametrize(
    ("cfg", "names"), [("Fence", ["small"]), ("Careless", ["careless", "small"])]
)
def test_the_report_of_a_configuration_has_its_code(cfg, names):
    manifest = reported_manifest(find(f"Fence.tla:{cfg}.cfg"), ())
    assert [entry.name for entry in manifest.instances] == names
    assert [code.instance for code in manifest.implementations] == ["small"]


@pytest.mark.slow
def test_a_mistake_is_known_by_its_constants(quorate):
    change("Careless.cfg", "x, y, z", "c1, c2")
    assert quorate("check", "Fence.tla:Fence.cfg", "--set", "Careless=TRUE").status == 1
    ran = quorate("replay", "quorate-traces", "--fixed", "--json", "-")
    assert (ran.grade, ran.omissions("unreached_flaw")) == (("good", "correct"), [])


@pytest.mark.parametrize(
    ("part", "written", "meant"),
    [
        ('"parameters": {"c": "C1"}', "C1", "c1"),
        ('"global": {"grants": [{"tokn": 1}]}', "tokn", "token"),
    ],
)
def test_a_misspelt_string_in_a_log_is_named(quorate, part, written, meant):
    Path("log").write_text(f'{{"event": "Acquire", {part}}}', encoding="utf-8")
    ran = quorate("validate", "log", "--model", "Fence.tla", "--json", "-")
    assert ran.status == 1
    assert ran.json["why_not"][0]["step"].split("'")[1::2] == [written, meant]


@pytest.mark.slow
def test_the_advice_of_a_review_has_no_decorator():
    review = api.review("Fence.tla", time_limit=0.01).evidence
    assert not [kind for kind in FindingKind if "@" in review.advice(kind)]


@pytest.mark.slow
def test_a_report_reviews_the_configuration_that_holds():
    text = Path("manifest.toml").read_text(encoding="utf-8")
    change("manifest.toml", text[text.index("[[implementations]]") :], "")
    (protocol,) = api.report("Fence.tla", out=None, workers=1).evidence.protocols
    assert protocol.review.instances == ("small",)


@pytest.mark.slow
@pytest.mark.parametrize(("node", "status"), [("north", 0), ("nroth", 2)])
def test_a_misspelt_node_is_refused_whatever_its_set_is_called(quorate, node, status):
    lines = [
        "---- MODULE Gates ----",
        "VARIABLE open",
        'Things == {"north", "south"}',
        "Init == open = [g \\in Things |-> FALSE]",
        "Open(g) == open' = [open EXCEPT ![g] = TRUE]",
        "Next == \\E g \\in Things : Open(g)",
        "====",
    ]
    Path("Gates.tla").write_text("\n".join(lines), encoding="utf-8")
    Path("Gates.cfg").write_text("INIT Init NEXT Next", encoding="utf-8")
    Path("log").write_text(f'{{"event": "Open", "node": "{node}"}}', encoding="utf-8")
    assert quorate("validate", "log", "--model", "Gates.tla").status == status
