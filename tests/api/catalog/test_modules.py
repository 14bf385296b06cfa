"""A TLA+ module as a model: its configurations, constants and manifest, and what refuses it."""

from __future__ import annotations

import pickle
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from quorate import api
from quorate.api.catalog.registry import find
from quorate.api.running.engines import ENGINES
from quorate.cli.shell_completion.answer import completions
from quorate.language.base.kinds import Kind
from quorate.language.tlaplus.constants import resized
from quorate.support.ray.file_transfer import packed
from quorate.tests.cli.specs import LOCK
from quorate.tests.cli.tla_project import FILES, configure, edit, write_project


@pytest.fixture(autouse=True)
def project(quorate):
    write_project()


@pytest.fixture
def check(quorate):
    return lambda *words: quorate("check", "Lock.tla", *words, "--json", "-")


@pytest.fixture
def no_manifest(monkeypatch):
    Path("manifest.toml").unlink()
    Path("pyproject.toml").write_text("")
    monkeypatch.setenv("QUORATE_TLA_PATH", "lib")


def violated(ran):
    return [violation["property"] for violation in ran.json["violations"]]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setting", "states"),
    [
        ("Turns=2", 7),
        ("Turns=3", 10),
        ("Clients=4", 11),
        ("Clients=1", 5),
        ("Clients={X, x, y}", 9),
        ("Turns=<- Most", 4),
    ],
)
def test_a_constant_is_overridden(check, setting, states):
    ran = check("--set", setting)
    assert (ran.status, ran.json["distinct_states"]) == (0, states)


def test_further_model_values_are_new():
    assert resized("S", ["s1", "s2"], 4, {"s1", "s2", "s3"}) == "{s1, s2, s4, s5}"
    assert resized("S", ["a", "b"], 3, {"a", "b"}) == "{a, b, b_3}"


def test_a_set_that_is_a_definition_is_resized(check):
    edit("Lock.tla", "VARIABLES", "CONSTANTS c1, c2\nBoth == {c1, c2}\nVARIABLES")
    edit("Lock.cfg", "Clients = {c1, c2}", "c1 = c1 c2 = c2 Clients <- Both")
    assert check().json["parameters"]["Clients"] == 2
    assert check("--set", "Clients=3").json["distinct_states"] == 9


@pytest.mark.slow
@pytest.mark.usefixtures("no_manifest")
def test_a_constant_that_the_configuration_lacks_may_be_set(quorate, check):
    edit("Lock.cfg", "Careful = TRUE", "")
    assert "`Careful` has no value" in check().err
    assert check("--set", "Careful=FALSE").status == 1
    assert quorate("replay", "quorate-traces").status == 0


def test_assumptions_are_about_the_overridden_constants(check):
    edit("Lock.tla", "VARIABLES", "ASSUME Turns > 2\nVARIABLES")
    assert (check().status, check("--set", "Turns=3").status) == (2, 0)


@pytest.mark.slow
@pytest.mark.parametrize(
    "words",
    [
        ["--cfg", "Hasty.cfg"],
        ["--cfg", "Hasty", "--set", "Clients=3", "--set", "Label=Back"],
        ["--instance", "hasty"],
        ["--set", "Careful=FALSE", "--set", 'Clients={"A b", "a b"}', "--engine", "python"],
        ["--set", "Most=0", "--no-view"],
    ],
)
def test_the_command_and_the_trace_lead_back(quorate, check, monkeypatch, words):
    first = check(*words)
    again = quorate(*shlex.split(first.json["command"])[1:], "--json", "-")
    assert (first.status, violated(first)) == (1, ["Exclusive"])
    for key in ("model", "parameters", "distinct_states", "violations", "command"):
        assert again.json[key] == first.json[key]
    monkeypatch.chdir("quorate-traces")
    assert quorate("replay", ".").status == 0


@pytest.mark.slow
def test_a_manifest_in_another_folder_is_found(quorate):
    Path("specs").mkdir()
    for name in ("Lock.tla", "Lock.cfg"):
        Path(name).rename(f"specs/{name}")
    edit("manifest.toml", '"Lock.tla"', '"specs/Lock.tla"')
    ran = quorate("check", "lock", "--instance", "hasty", "--json", "-")
    assert quorate(*shlex.split(ran.json["command"])[1:]).status == 1
    assert quorate("replay", "quorate-traces").status == 0


@pytest.mark.slow
def test_deadlock_is_checked_unless_the_configuration_or_a_selection_says_no(check):
    assert violated(check("--property", "deadlock")) == ["deadlock"]
    edit("Lock.cfg", "CHECK_DEADLOCK FALSE", "")
    assert violated(check()) == violated(check("--set", "Turns=1")) == ["deadlock"]
    assert check("--property", "Exclusive").status == 0


@pytest.mark.slow
def test_a_switch_overrides_the_configuration_about_deadlock(quorate, check):
    assert violated(check("--deadlock", "--property", "Exclusive")) == ["deadlock"]
    assert "not as the manifest says" not in quorate("check", "lock", "--deadlock").out
    edit("Lock.cfg", "CHECK_DEADLOCK FALSE", "")
    assert re.search("--no-deadlock.*CHECK_DEADLOCK", check().json["would_help"][0])
    ran = check("--no-deadlock")
    assert (ran.status, list(ran.json["properties"])) == (0, ["Exclusive"])
    assert "--no-deadlock" in ran.json["command"]
    assert api.check("Lock.tla", deadlock=False).status == 0
    assert "deadlock" not in quorate("review", "lock", "--no-deadlock", "--time-limit", "1").out
    assert check("--no-deadlock", "--property", "deadlock").status == 2


@pytest.mark.slow
def test_an_instance_overrides_the_configuration_about_deadlock(quorate, check):
    edit("Lock.cfg", "CHECK_DEADLOCK FALSE", "")
    edit("manifest.toml", "distinct = 7", "distinct = 7\ndeadlock = false")
    assert check().status == check("--set", "Turns=1").status == quorate("ci").status == 0
    assert violated(check("--deadlock")) == ["deadlock"]
    edit("manifest.toml", "deadlock = false", "deadlock = true")
    assert quorate("ci").status == 1


def test_false_switches_off_an_action_with_parameters(check):
    configure("CONSTANT Crash <- FALSE")
    ran = check("--set", "Turns=3")
    assert (ran.status, ran.json["distinct_states"]) == (0, 3)


def test_a_property_is_selected_with_all_its_parts(check):
    configure("PROPERTY Ends", "INVARIANT Early")
    ran = check("--property", "Ends")
    assert (ran.status, sorted(ran.json["properties"])) == (0, ["Ends_1", "Ends_2"])


@pytest.mark.slow
@pytest.mark.usefixtures("no_manifest")
@pytest.mark.parametrize("engine", ["explore", "python"])
@pytest.mark.parametrize(
    ("line", "option", "states"),
    [("SYMMETRY Renamings", "--no-symmetry", 5), ("VIEW Seen", "--no-view", 3)],
)
def test_a_reduction_is_on_unless_it_is_switched_off(check, engine, line, option, states):
    configure(line)
    assert check("--engine", engine).json["distinct_states"] == states
    whole = check("--engine", engine, option).json
    assert (whole["distinct_states"], option in whole["command"]) == (7, True)


def test_a_recorded_count_is_about_the_instance_as_it_is(quorate):
    configure("VIEW Seen")
    assert "not as the manifest says" in quorate("check", "lock").out
    edit("manifest.toml", "distinct = 7", "distinct = 3")
    assert "not as the manifest says" not in quorate("check", "lock", "--no-view").out


def test_json_has_the_keys_of_a_class(quorate):
    Path("mutex.py").write_text(LOCK)
    for words in (["check", "--engine", "python"], ["list"]):
        ours, theirs = (
            quorate(*words, spec, "--json", "-").json for spec in ("Lock.tla", "mutex.py:Lock")
        )
        assert ours.get("models", [ours])[0].keys() == theirs.get("models", [theirs])[0].keys()


@pytest.mark.slow
@pytest.mark.parametrize(
    "words",
    [
        "",
        "--cfg Hasty.cfg",
        "--max-states 2",
        "--symmetry --partial-order",
        "--set Turns=TRUE",
        "--engine swarm --runs 2",
    ],
)
def test_no_output_speaks_of_python(quorate, words):
    ran = quorate("check", "Lock.tla", "-v", *words.split())
    assert "Lock.tla" in ran.out
    assert not re.findall(r"Python|\bclass\b|@\w+|within\(", ran.out + ran.err)


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("Lok.tla", "Lock.tla"),
        ("Lock.tla --cfg Hast.cfg", "Hasty.cfg"),
        ("Lock.tla --cfg Hasty.cfg --instance two", "is of Lock.cfg"),
        ("Lock.tla --set Turn=1", "Turns"),
        ("Lock.tla --set Turns", "NAME=VALUE"),
        ("Lock.tla --set Turns={1", "value of Turns"),
        ("Lock.tla --set Clients=-1", "0 to 1,000"),
        ("Lock.tla --property Exclusiv", "Exclusive"),
        ("Lock.tla --flaw hasty", "flaw"),
        ("Lock.cfg", "Lock.tla"),
        ("two-phase-commit --cfg Lock.cfg", "for a TLA+ module"),
        ("two-phase-commit --no-view", "for a TLA+ module"),
    ],
)
def test_a_wrong_call(quorate, words, message):
    ran = quorate("check", *words.split())
    assert ran.status == 2
    assert message in ran.err


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ('Crash = "crash"', 'Crush = "crash"', "Crash"),
        ('Crash = "crash"', 'Exclusive = "crash"', "unknown action"),
        ('Crash = "crash"', 'Crash = "crush"', "unknown kind"),
        ('["Clients"]', '["Client"]', "Clients"),
        ('["Clients"]', '["Label"]', "neither a number"),
        ('["lib"]', '["library"]', "is no folder"),
        ("length = 3", 'flaws = ["hasty"]', "only for a spec in Python"),
        ('"Lock.tla"', '"lock:Lock"', "only for a TLA+ module"),
    ],
)
def test_a_wrong_manifest(check, old, new, message):
    edit("manifest.toml", old, new)
    ran = check()
    assert ran.status == 2
    assert message in ran.err


def test_a_scripted_run_of_a_module_is_refused_only_by_ci(quorate, check):
    with open("manifest.toml", "a") as manifest:
        manifest.write('[[runs]]\nname = "r"\nparameters = {}\nsteps = []\nviolates = "Exclusive"')
    assert check().status == 0
    ran = quorate("ci")
    assert ran.status != 0
    assert "a scripted run needs a spec in Python" in " ".join((ran.out + ran.err).split())


def test_a_manifest_may_explain_the_mutants_of_a_module():
    with open("manifest.toml", "a") as manifest:
        manifest.write('[[survivors]]\nwithin = "Take"\ntext = "Careful"\nbecause = "so"\n')
    (entry,) = find("Lock.tla").manifest.explained_mutants()
    assert entry.within == "Take"


def test_code_is_not_held_to_a_configuration_that_is_to_end_in_an_error():
    failing = 'name = "wrong"\ncfg = "Hasty.cfg"\nexpected = "error"\nviolates = "Exclusive"'
    edit("manifest.toml", 'name = "two"', f'{failing}\n[[instances]]\nname = "two"')
    assert find("Lock.tla").for_code().source.cfg_file.name == "Lock.cfg"


def test_what_needs_a_class_says_so_in_one_line(quorate, check):
    trace = check("--cfg", "Hasty.cfg").json["violations"][0]["trace"]
    Path("history.jsonl").write_text("")
    engines = set(ENGINES) - {*find("Lock.tla").engines, "simulate", "stateful"}  # These run swarm.
    assert "prove" in engines
    commands = [f"check Lock.tla --engine {engine}" for engine in engines]
    commands += [
        f"{name} Lock.tla"
        for name in ("mutate --most 1", "measure --share Early", "export --to tla")
    ]
    commands += [
        f"export {trace} --to tlc",
        "check Lock.tla --engine simulate --against code.py:adapter",
        "check Lock.tla --engine stateful --against code.py:adapter",
        "histories history.jsonl --model Lock.tla",
    ]
    for command in commands:
        ran = quorate(*command.split())
        assert (ran.status, ran.out) == (2, ""), command
        assert re.fullmatch(r"error: .* a spec in Python.* Lock\.tla.*\n(  help: .*\n)?", ran.err)


@pytest.mark.slow
def test_functions_take_paths_and_read_the_files_anew():
    assert api.check(Path("Lock.tla"), cfg=Path("Hasty.cfg")).status == 1
    assert api.check("Lock.tla", {"Careful": False, "Clients": 1}).status == 0
    edit("lib/Limits.tla", "Most == 1", "Most == 0")
    assert api.check("Lock.tla").status == 1


def test_a_worker_gets_the_files_and_the_model():
    assert {str(Path(name).absolute()) for name in FILES} <= packed([Path.cwd()]).keys()
    model = find("lock").for_instance("hasty")
    assert model.properties
    instance = pickle.loads(pickle.dumps(model)).runnable({}, ())
    assert instance.parameters["Careful"] is False
    assert [action.kind for action in instance.ir.actions] == [Kind.INTERNAL, Kind.CRASH]


@pytest.mark.parametrize("model", ["lock", "Lock.tla"])
def test_names_are_completed(model):
    for words, name in (
        ("--set T", "Turns="),
        ("--property E", "Exclusive"),
        ("--instance h", "hasty"),
    ):
        assert list(completions(f"quorate check {model} {words}")) == [name]


@pytest.mark.slow
def test_a_small_module_needs_no_compiler():
    command = [sys.executable, "-X", "importtime", "-m", "quorate.cli.main", "check", "Lock.tla"]
    imported = subprocess.run(command, capture_output=True, text=True, check=True).stderr
    assert "quorate.language.tlaplus" in imported
    assert not re.findall(r"llvmlite|numpy|compiler\.translation|event_loop\.scheduler", imported)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("keyword", "formula", "verdict"),
    [("INVARIANT", "turns < 1", "violated"), ("PROPERTY", "Init -+-> Init", "inconclusive")],
)
def test_a_claim_may_have_the_name_of_the_check_for_deadlocks(check, keyword, formula, verdict):
    edit("Lock.tla", "Early == turns < 1", f"deadlock == {formula}")
    edit("Lock.tla", "Next == ", r"Next == UNCHANGED vars \/ ")
    edit("Lock.cfg", "INVARIANT Exclusive", f"{keyword} deadlock")
    assert check().json["verdict"] == verdict


@pytest.mark.slow
def test_a_deep_formula_is_explained_and_changed(check):
    deep = " + 0" * 450
    edit("Lock.tla", "turns < Turns", f"turns{deep} < Turns")
    edit("Lock.tla", "<= Most", f"{deep} <= Most")
    assert check("--instance", "hasty").status == 1
    instance = find("Lock.tla").runnable({}, ())
    variants = instance.variants()
    assert variants.mutant(variants.mistakes()[0]).ir.actions
    assert instance.own_observable().roles
