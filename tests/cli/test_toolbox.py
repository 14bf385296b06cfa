"""`check` and `init` take a model of the Toolbox, which means what its MC.tla and MC.cfg mean."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path
from xml.sax.saxutils import quoteattr

import pytest

from quorate import api
from quorate.benchmarks.tlc import HOW_RECENT, has_recent_jar
from quorate.language.base.diagnostics import SpecErrors
from quorate.tests.cli.tlc.test_calls import module

LAUNCH = "Pool.toolbox/Pool___Small.launch"
POOL = r"""EXTENDS Naturals, FiniteSets
CONSTANTS Users, Most, Nobody, Allowed(_)
VARIABLES held, last, uses
vars == <<held, last, uses>>
Unset == CHOOSE u : u \notin Users
Count == INSTANCE Counter WITH n <- uses
Init == held = {} /\ last = Unset /\ uses = 0
Take(u) == /\ u \notin held /\ Allowed(u) /\ Cardinality(held) < Most
           /\ held' = held \cup {u} /\ last' = u /\ Count!Up
Give(u) == u \in held /\ held' = held \ {u} /\ UNCHANGED <<last, uses>>
Next == \E u \in Users : Take(u) \/ Give(u)
Spec == Init /\ [][Next]_vars /\ WF_vars(Next)
Few == Cardinality(held) <= Most"""
COUNTER = r"""EXTENDS Naturals
VARIABLE n
Top == 50
Up == n < Top /\ n' = n + 1
Rises == [][n' >= n]_n"""
CONSTANTS = ["Users;;{u1, u2, u3};1;0", "Most;;2;0;0", "Nobody;;Nobody;1;0", "Allowed;u:;TRUE;0;0"]
MODEL = {
    "configurationName": "Small",
    "numberOfWorkers": "2",
    "TLCCmdLineParameters": "",
    "modelBehaviorSpecType": "1",
    "modelBehaviorSpec": "Spec",
    "modelBehaviorInit": "FALSE",
    "modelCorrectnessCheckDeadlock": "false",
    "modelCorrectnessInvariants": ["1Few", "0FALSE"],
    "modelParameterConstants": CONSTANTS,
    "modelParameterDefinitions": ["Unset;;Unset;1;0", "Count!Top;;1 + 2;0;0"],
    "modelParameterModelValues": "{}",
}
# Each has its changes of the model, the definitions and the statements that mean the same for TLC,
# and the number of states.
HOLDING = {
    "plain": ({}, "", "", 43),
    "symmetry": (
        {"modelParameterConstants": ["Users;;{u1, u2, u3};1;1", *CONSTANTS[1:]]},
        "X == Permutations(Users)",
        "SYMMETRY X",
        11,
    ),
    "constraint": ({"modelParameterContraint": "uses < 2"}, "X == uses < 2", "CONSTRAINT X", 7),
    "action constraint": (
        {"modelParameterActionConstraint": "  /\\ last' # u1\r\n  /\\ TRUE"},
        "X == last' # u1",
        "ACTION_CONSTRAINT X",
        21,
    ),
    "view": ({"view": "<<held, uses>>"}, "X == <<held, uses>>", "VIEW X", 19),
}


def write(**changes) -> str:
    Path("Pool.tla").write_text(module("Pool", POOL))
    Path("Counter.tla").write_text(module("Counter", COUNTER))
    lines = ['<launchConfiguration type="org.lamport.tla.toolbox.tool.tlc.modelCheck">']
    for key, value in (MODEL | changes).items():
        if isinstance(value, list):
            entries = "".join(f"<listEntry value={quoteattr(entry)}/>" for entry in value)
            lines.append(f'<listAttribute key="{key}">{entries}</listAttribute>')
        else:
            lines.append(f'<stringAttribute key="{key}" value={quoteattr(value)}/>')
    Path(LAUNCH).parent.mkdir(exist_ok=True)
    Path(LAUNCH).write_text("\n".join([*lines, "</launchConfiguration>"]))
    return LAUNCH


def states_in(text: str) -> int:
    return int(re.search(r"(\d+) (distinct )?states(?! generated)", text)[1])


@pytest.mark.parametrize("name", HOLDING)
def test_a_setting_gives_its_number_of_states(name, quorate):
    changes, _, _, count = HOLDING[name]
    ran = quorate("check", write(**changes))
    assert (ran.status, states_in(ran.out)) == (0, count), ran.out


@pytest.mark.slow
@pytest.mark.skipif(not has_recent_jar(), reason=HOW_RECENT)
@pytest.mark.parametrize("name", HOLDING)
def test_tlc_finds_the_same_number(name, quorate):
    _, definition, statement, count = HOLDING[name]
    write()
    body = f"EXTENDS Pool, TLC\nCONSTANT u1\nAll(u) == TRUE\nThree == 3\n{definition}"
    Path("MC.tla").write_text(module("MC", body))
    Path("MC.cfg").write_text(
        "CONSTANTS u1 = u1 Users = {u1, u2, u3} Most = 2 Nobody = Nobody Allowed <- All "
        f"Unset = Unset Top <- [Counter] Three SPECIFICATION Spec INVARIANT Few {statement}"
    )
    java = ["java", "-XX:TieredStopAtLevel=1", "-cp", os.environ["QUORATE_TLC"], "tlc2.TLC"]
    out = subprocess.run([*java, "-deadlock", "MC"], capture_output=True, text=True).stdout
    assert f" {count} distinct states found, 0 states left" in out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changes", "claim"),
    [
        ({"modelCorrectnessCheckDeadlock": "true"}, "deadlock"),
        ({"modelCorrectnessCheckDeadlock": ""}, "deadlock"),
        ({"modelCorrectnessInvariants": ["1Few", "1u2 \\notin held"]}, "Model_INVARIANT_2"),
        ({"modelCorrectnessProperties": ["1Count!Rises", "1<>(uses = 4)"]}, "Model_PROPERTY_2"),
        ({"postCondition": 'TLCGet("distinct") = 1'}, "Model_POSTCONDITION_1"),
        (
            {
                "modelBehaviorSpecType": "2",
                "modelBehaviorInit": "held = Users /\\ last = spare /\\ uses = Start",
                "modelBehaviorNext": "Next",
                "modelParameterNewDefinitions": "Start == 1",
                "modelParameterModelValues": "{spare}",
            },
            "Few",
        ),
    ],
)
def test_a_claim_is_checked(changes, claim, quorate):
    ran = quorate("check", write(**changes), "--json", "-")
    assert (ran.status, list(ran.violations)) == (1, [claim]), ran.out + ran.err


def test_a_module_without_a_configuration_points_to_its_models(quorate):
    write()
    assert f"--cfg {LAUNCH}" in quorate("check", "Pool.tla").err


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"TLCCmdLineParameters": "-deadlock"}, "TLCCmdLineParameters"),
        ({"ofTheFuture": "1"}, "ofTheFuture"),
        ({"modelBehaviorSpecType": "0"}, "no behaviour"),
        ({"modelBehaviorSpecType": "3"}, "no behaviour"),
        ({"modelBehaviorSpec": ""}, "no behaviour"),
        ({"modelCorrectnessCheckDeadlock": "maybe"}, "MAYBE"),
        ({"modelParameterConstants": ["Most;;;0;0"]}, "Most"),
        ({"modelExpressionEval": "Most \\div 0"}, "positive divisor"),
        ({"modelParameterContraint": "usse < 2"}, "| usse < 2"),
    ],
)
def test_what_is_not_understood_is_refused_by_name(changes, words, quorate):
    with pytest.raises(SpecErrors, match=re.escape(words)):
        api.check(write(**changes))


def test_a_file_that_is_no_xml_is_refused(quorate):
    Path(write()).write_text("<<<<<<< ours")
    with pytest.raises(SpecErrors, match="no model of the Toolbox"):
        api.check(LAUNCH)


@pytest.mark.slow
def test_it_is_a_configuration_like_any_other(quorate):
    Path(write()).rename("renamed.launch")
    ran = quorate("check", "Pool.tla", "--cfg", "renamed.launch", "--set", "Users=1")
    assert (ran.status, states_in(ran.out)) == (0, 7)


@pytest.mark.slow
def test_a_saved_trace_finds_its_model(quorate):
    launch = write(modelCorrectnessInvariants=["1uses < 2"])
    assert quorate("check", launch, "--trace-dir", "saved").status == 1
    (trace,) = Path("saved").glob("*.json")
    found = quorate("replay", trace, "--json", "-").replayed
    assert (found["outcome"], found["property"]) == ("reproduced", "Model_INVARIANT_1")


@pytest.mark.slow
@pytest.mark.parametrize("named", [LAUNCH, "Pool.tla"])
def test_init_makes_it_an_instance(named, quorate):
    write()
    assert quorate("init", named).status == 0
    assert f'cfg = "{LAUNCH}"' in Path("Pool.manifest.toml").read_text()
    assert quorate("check", "pool-tla", "--no-reduce", "--json", "-").json["distinct_states"] == 43
    reduction = quorate("check", "pool-tla", "--json", "-").json["reduction"]
    assert (reduction["left_out"], reduction["symmetric"]) == (["last"], [["u1", "u2", "u3"]])
