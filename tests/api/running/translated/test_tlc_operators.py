"""Specs that use TLC's own operators and statements, from the command line."""

import shlex
from pathlib import Path

import pytest

from quorate import api
from quorate.api.cache.entries import source_digest
from quorate.api.catalog.registry import find
from quorate.checkers.code.conformance.transitions.search import _not_of_code
from quorate.checkers.result import NOTHING_CLAIMED
from quorate.language.tlaplus import ending
from quorate.language.tlaplus.evaluation.runtime.registers import Registers

RING = "VARIABLE x\nInit == x = 0\nNext == x' = (x + 1) % 4\n"
DOOR = r"""
Log == ndJsonDeserialize(IF "DOOR_LOG" \in DOMAIN IOEnv THEN IOEnv.DOOR_LOG ELSE "door.ndjson")
VARIABLES open, l
Is(event) == l <= Len(Log) /\ Log[l].event = event /\ l' = l + 1
Knock == ~open /\ Is("knock") /\ UNCHANGED open
Swing == /\ Is("swing")
         /\ open' = ~open
         /\ open' = Log[l].open
Init == open = FALSE /\ l = 1
Next == Knock \/ Swing
Spec == Init /\ [][Next]_<<open, l>> /\ WF_l(Next)
ByDepth == TLCGet("stats").diameter = Len(Log) + 1
ByProgress == <>(l > Len(Log))
ByQueue == [](l <= Len(Log) => [](TLCGet("queue") = 1 \/ l > Len(Log)))
ByRegister == TLCGet(7) > Len(Log)
Furthest == IF l > TLCGet(7) THEN TLCSet(7, l) ELSE TRUE
Ends == l = Len(Log) => TLCSet("exit", TRUE)
Whole == <<open, l>>
ASSUME TLCSet(7, 0) /\ TLCGet("config").mode = "bfs" /\ TLCGet("config").worker = 1
"""
ACCEPTING = {
    "ByDepth": "POSTCONDITION ByDepth",
    "ByProgress": "PROPERTY ByProgress VIEW Whole",
    "ByQueue": "PROPERTY ByQueue ACTION_CONSTRAINT Ends",
    "ByRegister": "POSTCONDITION ByRegister CONSTRAINT Furthest",
}


@pytest.fixture
def check(quorate):
    """Write the module M, whose body begins in line 2, and check it."""

    def ran(body, cfg, *words):
        modules = "Integers, Sequences, FiniteSets, TLC, TLCExt, IOUtils, Json, CSV, Randomization"
        Path("M.tla").write_text(f"---- MODULE M ---- EXTENDS {modules}\n{body.strip()}\n====\n")
        Path("M.cfg").write_text(cfg if "SPEC" in cfg or not cfg else f"INIT Init NEXT Next {cfg}")
        return quorate("check", "M.tla", *words)

    return ran


def write_log(*opens):
    lines = ['{"event": "knock"}', *(f'{{"event": "swing", "open": {it}}}' for it in opens)]
    Path("door.ndjson").write_text("\n".join(lines) + "\n\n")


def subjects(ran):
    return str(ran.json["not_checked"]) + str(ran.json["doubts"])


def test_a_claim_that_random_runs_cannot_judge_is_still_a_claim(check):
    body = RING + "Spec == Init /\\ [][Next]_x /\\ WF_x(Next)\nGoal == <>(x = 9)"
    options = "--engine", "swarm", "--runs", "10", "--json", "-"
    ran = check(body, "SPECIFICATION Spec PROPERTY Goal", *options)
    assert ran.status == 3
    assert ran.doubts["unjudged_property"] == ["Goal"]
    assert NOTHING_CLAIMED not in ran.json["reason"]


@pytest.mark.parametrize("name", ACCEPTING)
def test_a_log_is_accepted_or_its_false_conjunct_is_shown(quorate, check, name):
    cfg = f"SPECIFICATION Spec CHECK_DEADLOCK FALSE {ACCEPTING[name]}"
    write_log("true", "false", "true")
    ran = check(DOOR, cfg, "--json", "-")
    assert (ran.status, ran.json["distinct_states"]) == (0, 5)
    assert ran.json["properties"] == {name: "holds"}
    assert "nothing was claimed" not in ran.out
    assert "door.ndjson" in subjects(ran)
    write_log("true", "true", "true")
    ran = check(DOOR, cfg, "--json", "-")
    assert ran.status == 1
    assert ran.violations == {name: 3}
    why = ran.json["violations"][0]["why"][0]
    assert "false at M.tla:8 for Log[l].open = TRUE: open' = Log[l].open" in why
    assert quorate("replay", "quorate-traces").status == 0


@pytest.mark.slow
@pytest.mark.parametrize("words", ["--max-states 2", "--engine swarm --runs 2"])
def test_a_postcondition_needs_a_complete_search(check, words):
    write_log("true", "false", "true")
    ran = check(DOOR, "POSTCONDITION ByDepth", "--no-deadlock", *words.split(), "--json", "-")
    assert (ran.status, ran.json["properties"]["ByDepth"]) == (3, "inconclusive")


def test_a_review_names_a_postcondition_and_does_not_rate_it(quorate, check):
    assert check(RING + 'P == TLCGet("distinct") = 4', "POSTCONDITION P").status == 0
    ran = quorate("review", "M.tla", "--time-limit", "600", "--json", "-")
    assert ran.json["ratings"] == []
    (unrated,) = ran.json["unfinished"]
    assert unrated.startswith("P, ")
    assert "search" in unrated


@pytest.mark.slow
@pytest.mark.parametrize(("depth", "status"), [(4, 0), (3, 1)])
def test_compiled_code_has_the_same_figures(check, monkeypatch, depth, status):
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    body = RING + f'P == TLCGet("stats").diameter = {depth} /\\ TLCGet("distinct") = 4'
    ran = check(body + "\nUp == x' > x", "POSTCONDITION P _POSSIBLE Up", "--json", "-")
    assert (ran.status, ran.json["engine"]) == (status, "explore")
    assert ran.json["properties"]["Up"] == "reached"


@pytest.mark.parametrize(
    ("text", "cfg"),
    [
        ('P == CSVWrite("%1$s", <<1>>, "out.csv")', ""),
        ("P == x = 0", ""),
        ('C == x = 1 => TLCSet("exit", TRUE)  P == TLCGet("distinct") = 2', "CONSTRAINT C"),
        ('P == TLCGet("stats").behavior.id > 0', ""),
        ("ASSUME TLCSet(1, 0)  C == TLCSet(1, TLCGet(1) + 1)  P == TLCGet(1) = 5", "INVARIANT C"),
    ],
)
def test_a_postcondition_without_a_sure_value_is_named(check, text, cfg):
    ran = check(RING + text, f"POSTCONDITION P {cfg}", "--json", "-")
    assert ran.status == 3
    assert ran.doubts["unchecked_formula"] == ["P at M.tla:5"]


@pytest.mark.parametrize(
    "formula",
    [
        'JsonDeserialize("a.json").list = <<1, "two", TRUE, <<>>, [k |-> -3]>>',
        r'\A n \in {"a"} : JsonDeserialize(n \o ".json").none \notin Nat',
        'CSVRead(<<"a", "b">>, ";", "a.csv") = <<[a |-> "1", b |-> "x"], [a |-> "2", b |-> ""]>>',
        'CSVRecords("a.csv") = 2 /\\ CSVRecords("none.csv") = 0',
        r'atoi(IOEnv["SIZE"]) = 12 /\ "NO_SIZE" \notin DOMAIN IOEnv',
        '([SIZE |-> "1"] @@ IOEnv).SIZE = "1" /\\ (IOEnv @@ [SIZE |-> "1"]).SIZE = "12"',
        r'IF FALSE THEN JsonDeserialize("none.json") ELSE TRUE',
    ],
)
def test_inputs_are_read(check, monkeypatch, formula):
    monkeypatch.setenv("SIZE", "12")
    Path("a.json").write_text('{"list": [1, "two", true, {}, {"k": -3}], "none": null}')
    Path("a.csv").write_text("1;x\r\n2;\n")
    assert check(f"{RING}I == x >= 0 /\\ {formula}", "INVARIANT I").status == 0


def test_a_number_that_is_cut_is_named(check):
    Path("a.json").write_text("[2.5, 4294967297]")
    ran = check('ASSUME JsonDeserialize("a.json") = <<2, 1>>', "", "--json", "-")
    assert ran.status == 0
    assert "a.json (with numbers cut" in subjects(ran)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("formula", "message"),
    [
        ('ndJsonDeserialize("a.json") = <<>>', "line 2 is not JSON"),
        ('JsonDeserialize("b.json") = 1', "no such file"),
        ('CSVRead(<<"a", "b">>, ",", "a.json") = <<>>', "line 1 does not have one field"),
        ("JsonDeserialize(ToString(x)) = 1", "only in constant expressions"),
        ("IOEnv.NO_SIZE = 1", 'no variable "NO_SIZE"'),
        ("TLCGet(1) > x", "TLCGet(1) has no value"),
        (r"TLCSet(1, x) /\ TLCGet(1) > x", "a register can be read only"),
        ('TLCGet("queue") > x', "TLCGet is not supported"),
        ('TLCSet("pause", TRUE)', "TLCSet is not supported"),
        ("RandomElement(Nat) = 1", "cannot draw from Nat"),
    ],
)
def test_a_mistake_has_its_line(check, formula, message):
    Path("a.json").write_text("1\n{\n")
    ran = check(f"{RING}I == {formula}", "INVARIANT I")
    assert ran.status == 2
    assert message in " ".join((ran.out + ran.err).split())
    assert "M.tla:5" in ran.out + ran.err


@pytest.mark.parametrize(
    "formula",
    [
        "JsonDeserialize(IOEnv.TOKEN) = 1",
        r'JsonDeserialize(IOEnv.TOKEN \o ".json") = 1',
        'IOEnv.TOKEN # ""',
        "LET all == IOEnv IN all.NO_SIZE = 1",
        "<<{IOEnv}>>[x + 2] = 1",
    ],
)
def test_no_value_of_the_environment_is_printed(check, monkeypatch, formula):
    monkeypatch.setenv("TOKEN", "hush-hush")
    monkeypatch.setenv("A", "hush-hush-too")
    Path("hush-hush").write_text("1")
    ran = check(f"{RING}I == {formula}", "INVARIANT I", "-v")
    assert "$TOKEN" in ran.out + ran.err or "whole environment" in ran.out
    assert "hush" not in ran.out + ran.err


@pytest.mark.slow
def test_the_caches_know_what_was_read(quorate, check, monkeypatch):
    less = r'IF "LESS" \in DOMAIN IOEnv THEN atoi(IOEnv.LESS) ELSE 0'
    body = RING + f'I == x < JsonDeserialize("most.json") - {less}'
    Path("most.json").write_text("4")
    monkeypatch.delenv("LESS", raising=False)
    assert check(body, "INVARIANT I").status == 0
    Path("manifest.toml").write_text(
        '[model]\nname = "m"\ntitle = "M"\nspec = "M.tla"\n[[instances]]\nname = "one"\n'
    )
    Path("pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1')
    digest = source_digest(find("M.tla"))
    monkeypatch.setenv("UNREAD", "1")
    assert source_digest(find("M.tla")) == digest is not None
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    assert quorate("ci").status == 0
    monkeypatch.setenv("LESS", "1")
    assert quorate("ci").status == 1
    monkeypatch.delenv("LESS")
    Path("most.json").write_text("3")
    assert quorate("ci").status == 1


@pytest.mark.slow
def test_the_level_is_that_of_the_first_visit(quorate, check):
    body = "VARIABLE x\nInit == x = 0\nNext == x' \\in {x, x + 1, x + 2}\n"
    body += 'Spec == Init /\\ [][Next]_x\nShallow == TLCGet("level") < 4\nI == x < 6'
    ran = check(body, "SPECIFICATION Spec CONSTRAINT Shallow", "--json", "-")
    assert (ran.status, ran.json["distinct_states"]) == (0, 5)
    assert "subscript" not in subjects(ran)
    ran = check(body, "SPECIFICATION Spec CONSTRAINT Shallow INVARIANT I", "--json", "-")
    assert ran.violations == {"I": 4}
    assert quorate("replay", "quorate-traces").status == 0


def test_an_alias_is_shown_where_it_changes(check):
    text = 'I == x < 3  A == [x |-> x, half |-> x \\div 2, at |-> TLCGet("level"), to |-> x\']'
    lines = check(RING + text, "INVARIANT I ALIAS A", "-v").out.splitlines()
    shown = [line.strip()[2:] for line in lines if line.strip().startswith("> ")]
    assert shown[:5] == ["half = 0", "at = 1", "to = 1", "at = 2", "to = 2"]
    assert shown[5:] == ["half = 1", "at = 3", "to = 3", "at = 4"]
    assert "A has no value" in check(RING + "I == x < 3  A == 1 \\div x", "INVARIANT I ALIAS A").out


def test_random_operators_follow_the_seed(quorate, check):
    body = r"""
VARIABLE x
Init == x \in RandomSubset(3, [1..40 -> [a : BOOLEAN, b : SUBSET (1..9)]])
Next == x' = [i \in 1..2 |-> RandomElement(1..1000)]
I == Len(x) > 2
Differ == Len(x) = 2 => x[1] # x[2]
ASSUME RandomSubset(5, {1, 2}) = {1, 2} /\ RandomSetOfSubsets(3, 2, {1, 2}) = {{1, 2}}
ASSUME RandomSubsetSet(3, "0", {1, 2}) = {{}}
"""

    def run(*words):
        ran = check(body, "INVARIANT I", *words, "--json", "-")
        assert quorate("replay", ran.json["violations"][0]["trace"]).status == 0
        assert quorate(*shlex.split(ran.json["command"])[1:]).status == 1
        return check(body, "INVARIANT I", *words).out.partition("Next")[2].partition("replay")[0]

    assert run("--seed", "1") == run("--seed", "1") != run()
    ran = check(body, "INVARIANT Differ CONSTRAINT I", "--seed", "5", "--json", "-")
    assert (ran.status, ran.json["distinct_states"]) == (0, 3)
    assert "seed 5" in subjects(ran)
    assert check(RING, "CHECK_DEADLOCK TRUE", "--seed", "5").status == 2


@pytest.mark.slow
def test_possible_predicates_are_witnesses_and_a_periodic_one_is_named(check):
    body = RING + "Top == x = 3  Wraps == x' < x  Never == x = 4  GoOn == TRUE"
    ran = check(body, "_POSSIBLE Top Wraps _PERIODIC GoOn", "--json", "-")
    assert (ran.status, ran.json["properties"]["Wraps"]) == (0, "reached")
    assert "GoOn" in subjects(ran)
    assert "violated: Never" in check(body, "_POSSIBLE Top Never").out


def test_a_register_is_set_behind_a_disjunct_that_holds(check):
    body = r"""
VARIABLE x
ASSUME TLCSet(1, FALSE)
Init == x = 0
Next == (x < 9 \/ (x = 2 /\ TLCSet(1, TRUE))) /\ x' = (x + 1) % 4
Unused == TLCGet(1) = FALSE
"""
    assert check(body, "POSTCONDITION Unused").status == 1
    assert check(body.replace("x = 2", "x = 7"), "POSTCONDITION Unused").status == 0


TRACKED = "ASSUME TLCSet(1, 0)  T == IF x > TLCGet(1) THEN TLCSet(1, x) ELSE TRUE  "
TRACKED += "P == TLCGet(1) < 3"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "cfg", "words", "status"),
    [
        ("", "INVARIANT T", "", 1),
        ("", "INVARIANT T", "--property P --property T", 1),
        ("", "INVARIANT T", "--property P", 3),
        ("S == [][T]_x", "PROPERTY S", "--property P", 3),
        ("S == []<>T", "PROPERTY S", "", 3),
        ("S == [](T => []T)", "PROPERTY S", "", 3),
    ],
)
def test_a_postcondition_needs_the_claims_that_set_registers(check, text, cfg, words, status):
    ran = check(f"{RING}{TRACKED}  {text}", f"POSTCONDITION P {cfg}", *words.split(), "--json", "-")
    assert ran.status == status
    assert ("sets a register" in str(ran.json["reason"])) is (status == 3)


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    [
        "C == TLCSet(1, TLCGet(1) - 1)",
        "Put(v) == TLCSet(1, v)  C == Put(TLCGet(1) + 1)",
        "Bump(v) == TLCSet(1, v + 1)  C == Bump(TLCGet(1))",
        r"C == \A v \in {TLCGet(1)} : TLCSet(1, v + 1)",
        "Map(F(_)) == TLCSet(1, F(TLCGetOrDefault(1, 0)))  C == Map(LAMBDA v : v + 1)",
    ],
)
def test_a_register_counts_as_under_tlc_only_in_a_constraint(check, text):
    body = f"{RING}ASSUME TLCSet(1, 0)  {text}  P == TLCGet(1) \\in {{-5, 5}}"
    assert check(body, "POSTCONDITION P INVARIANT C").status == 3
    assert check(body, "POSTCONDITION P CONSTRAINT C").status == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("figure", "is_named"),
    [
        ("TLCGet(1)", True),
        ('TLCGet("generated")', True),
        ('TLCGet("stats").generated', True),
        ('TLCGet("distinct")', False),
    ],
)
def test_a_postcondition_that_depends_on_the_order_is_named(check, figure, is_named):
    body = f"{RING}ASSUME TLCSet(1, 0)  C == TLCSet(1, x)  P == {figure} >= 0"
    ran = check(body, "POSTCONDITION P CONSTRAINT C", "--json", "-")
    assert ran.status == 0
    assert ran.omissions("search_order") == ["P"] * is_named


@pytest.mark.parametrize(
    ("text", "cfg"),
    [
        ('Ok(s) == x < 2 \\/ s = "a"  I == Ok(IOEnv.TOKEN)', "INVARIANT I"),
        (r'I == \A s \in {[k |-> <<"to " \o IOEnv.TOKEN>>]} : x < 2 \/ s.k = <<>>', "INVARIANT I"),
        (r'I == \E s \in {IOEnv.TOKEN} : [](x = 1 => [](x = 1 \/ s = "a"))', "PROPERTY I"),
    ],
)
def test_an_explanation_has_no_value_of_the_environment(check, monkeypatch, text, cfg):
    monkeypatch.setenv("TOKEN", "hush-hush")
    ran = check(RING + text, cfg, "-v")
    assert ran.status == 1
    assert '$TOKEN"' in ran.out
    assert "hush" not in ran.out + "".join(map(Path.read_text, Path("quorate-traces").iterdir()))


@pytest.mark.slow
def test_a_log_is_not_said_to_be_unable_to_refute_a_formula(quorate, check):
    assert check(RING + "P == [](x = 1 => [](x = 1))", "PROPERTY P").status == 1
    Path("log.ndjson").write_text('{"event": "Next"}\n' * 2)
    ran = quorate("validate", "log.ndjson", "--model", "M.tla", "--json", "-")
    (limit,) = ran.json["limits"]
    assert limit["kind"] == "out_of_scope"
    assert limit["text"].endswith("`quorate check` judges: P")
    assert ran.doubts == {"unlogged_state": ["x"]}


def test_a_violation_says_that_it_rests_on_one_draw(check):
    ran = check(RING + "W == x = RandomElement(5..6)", "_POSSIBLE W")
    assert ran.status == 1
    assert "another --seed" in ran.out


@pytest.mark.slow
@pytest.mark.parametrize("compiling", ["auto", "always"])
@pytest.mark.parametrize(
    ("definitions", "statements", "cause"),
    [
        ("W == x = 2  V == x % 2", "VIEW V", "VIEW V hides one"),
        ('W == TLCGet("level") = 9', "", "a state is one at a later level than its first"),
    ],
)
def test_a_missing_witness_names_the_reduction_that_may_hide_it(
    check, quorate, monkeypatch, compiling, definitions, statements, cause
):
    monkeypatch.setenv("QUORATE_COMPILE", compiling)
    ran = check(RING + definitions, f"_POSSIBLE W {statements}", "--json", "-")
    (violation,) = ran.json["violations"]
    assert (violation["property"], violation["kind"]) == ("W", "sometimes")
    assert f"unless {cause}" in violation["message"]
    assert f"witness of W, unless {cause}" in quorate("tlc", "M.tla").out


def test_a_witness_that_nothing_can_hide_is_plainly_missing(check):
    (violation,) = check(RING + "W == x = 9", "_POSSIBLE W", "--json", "-").json["violations"]
    assert (violation["property"], violation["kind"]) == ("W", "sometimes")
    assert violation["message"].endswith("witness of W")


def test_a_claim_of_fairness_is_quoted_with_its_subscript(check):
    assert "`<<Next>>_x`" in check(RING + "P == WF_x(Next)", "PROPERTY P").out


ENDLESS = "VARIABLE x\nInit == x = 0\nNext == x' = x + 1\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("condition", "most"), [('TLCGet("distinct") > 5', 30), ('TLCGet("duration") > 60', 2)]
)
def test_a_spec_can_end_its_search(check, monkeypatch, condition, most):
    monkeypatch.setattr(ending, "STATES_AFTER_EXIT", 20)
    monkeypatch.setattr(Registers, "_seconds", lambda _: 61)
    ran = check(f'{ENDLESS}C == TLCSet("exit", {condition})', "CONSTRAINT C", "--json", "-")
    assert ran.status == 3
    assert 'ended the search with TLCSet("exit")' in ran.json["reason"]
    assert ran.json["distinct_states"] <= most


def test_a_search_that_ends_soon_after_an_exit_is_complete(check):
    assert check(RING + 'C == TLCSet("exit", x = 1)', "CONSTRAINT C").status == 0


@pytest.mark.parametrize(
    ("formula", "reason", "is_named"),
    [
        ('TLCGet("distinct") < 3', "_PERIODIC P is false", False),
        ('TLCSet("exit", TLCGet("duration") >= 0) /\\ JavaTime > 0', 'TLCSet("exit")', True),
    ],
)
def test_a_periodic_formula_can_end_a_search(check, monkeypatch, formula, reason, is_named):
    monkeypatch.setattr(ending, "PERIOD_SECONDS", 0)
    ran = check(f"{ENDLESS}P == {formula}", "_PERIODIC P", "--json", "-")
    assert ran.status == 3
    assert reason in ran.json["reason"]
    assert ("not evaluated" in subjects(ran)) is is_named


def test_the_clock_stands_still_where_it_would_decide(check):
    body = RING + 'C == TLCGet("duration") < 1  I == x < 4'
    ran = check(body, "CONSTRAINT C INVARIANT I", "--json", "-")
    assert (ran.status, ran.json["distinct_states"]) == (3, 4)
    assert [doubt["kind"] for doubt in ran.json["doubts"]] == ["module_warning"]
    assert "always 0" in subjects(ran)


@pytest.mark.slow
@pytest.mark.parametrize(
    "formula",
    [
        'TLCGet("config").seed = "0" /\\ ~TLCGet("config").deadlock',
        'TLCGet("revision").timestamp > 1700000000',
        'TLCGet("-Dtlc2.tool.impl.Tool.cdot") = "true" /\\ TLCGet("-Dother") = "-Dother"',
        'TLCGetOrDefault(4, "none") = "none" /\\ TLCSet(4, 1) /\\ TLCGetOrDefault(4, 0) = 1',
        "TLCGetAndSet(4, +, 2, 1) = 1 /\\ TLCGet(4) = 3",
        'TLCSet(4, 1) /\\ TLCSet("s:a", 2) /\\ TLCGet("all") = 4 :> <<1>> /\\ TLCGet("s:a") = 2',
    ],
)
def test_an_assumption_can_ask_tlc(check, formula):
    assert (
        check(f"{RING}ASSUME {formula}\nI == x < 4", "INVARIANT I CHECK_DEADLOCK FALSE").status == 0
    )


@pytest.mark.slow
def test_an_alias_is_in_json_and_in_a_report(quorate, check):
    text = "I == x < 2  A == [sum |-> TLCGetAndSet(1, +, x + 1, 70)]"
    ran = check(RING + text, "INVARIANT I ALIAS A", "--json", "-")
    assert ran.json["violations"][0]["alias"] == [["sum = 70"], ["sum = 71"], ["sum = 73"]]
    assert "sum = 73" in api.check("M.tla")._repr_html_()


def test_validate_names_a_postcondition(quorate, check):
    assert check(RING + 'P == TLCGet("distinct") = 4', "POSTCONDITION P").status == 0
    Path("log.ndjson").write_text('{"event": "Next"}\n')
    ran = quorate("validate", "log.ndjson", "--model", "M.tla", "--json", "-")
    (text,) = ran.omissions("out_of_scope", "text")
    assert text.startswith("postconditions")
    assert text.endswith(": P")


def test_no_adapter_has_to_show_the_level(check):
    assert check(RING + 'C == TLCGet("level") < 9', "CONSTRAINT C").status == 0
    assert _not_of_code(api.check("M.tla").evidence.instance) == {"TLCLevel"}


@pytest.mark.parametrize(
    "formula",
    [
        r'JsonDeserialize("log-" \o IOEnv.PIN \o ".json") = 1',
        r'\A s \in {IOEnv.PIN} : x < 2 \/ s = "a"',
        "IOEnv.PIN + x = 1",
    ],
)
def test_a_short_value_of_the_environment_is_not_printed(check, monkeypatch, formula):
    monkeypatch.setenv("PIN", "qz")
    ran = check(f"{RING}I == {formula}", "INVARIANT I", "-v")
    assert "qz" not in ran.out + ran.err


def test_a_spec_that_exits_may_read_past_the_end_of_its_log(check):
    write_log("true", "false")
    body = DOOR.replace("l <= Len(Log) /\\ Log[l].event", "Log[l].event")
    cfg = "SPECIFICATION Spec CHECK_DEADLOCK FALSE POSTCONDITION ByDepth"
    assert check(body, cfg).status == 2
    ran = check(body, f"{cfg} ACTION_CONSTRAINT Ends", "--json", "-")
    assert ran.status == 0
    assert "steps that fail after" in subjects(ran)


def test_a_false_disjunction_about_the_state_is_shown_whole(check):
    write_log("true", "false")
    body = DOOR.replace("open' = ~open", "(l = 9 \\/ ~open) /\\ open' = ~open")
    ran = check(body, "POSTCONDITION ByDepth", "--no-deadlock", "--json", "-")
    (violation,) = ran.json["violations"]
    assert "l = 9 \\/ ~open" in violation["why"][0]


@pytest.mark.parametrize(("count", "status"), [(2, 0), (1, 3)])
def test_a_postcondition_can_count_witnesses(check, count, status):
    body = f"{RING}INSTANCE _Possible\nZero == x = 0  Up == x' > x\n"
    body += "ASSUME TLCSet(1, 0)  Visit == TLCSet(1, TLCGet(1) + 1)\n"
    body += f"P == _Counts = [Zero |-> {count}, Up |-> 3]"
    assert check(body, "_POSSIBLE Zero Up POSTCONDITION P INVARIANT Visit").status == status


@pytest.mark.parametrize(
    ("text", "cfg"),
    [
        ("CONSTANT Join(_, _)  I == Join(x, 1) > x", "CONSTANT Join <- +"),
        ("I == [WF_ |-> x].WF_ = x", ""),
        ("I == ENABLED ((LET next == x' IN next) = 7)", ""),
        (r"I == [[n \in Nat |-> n] EXCEPT ![2] = @ + 5][x] = IF x = 2 THEN 7 ELSE x", ""),
        (r"I == [[m \in Int |-> [n \in Int |-> m]] EXCEPT ![1][x] = 9, ![3] = 0][1][x] = 9", ""),
        (r"I == [[n \in Nat |-> n] EXCEPT ![-1] = 1 \div 0][x] = x", ""),
        ("A == [<<x>> EXCEPT ![1] = 8, ![1] = 9]  I == A!1 = <<x>>", ""),
        ("A == [one |-> 1, two |-> x]  I == A!2 = x", ""),
        ("A == CASE x = 9 -> 1 [] OTHER -> x  I == ~A!1!1 /\\ A!2!2 = x", ""),
        (r"A(k) == \E n \in {} : k - n  On(F(_, _)) == F(x, 1)  I == On(A!@) = x - 1", ""),
        ("A == LET Up(n) == n + 1 IN 0  On(F(_)) == F(x)  I == On(A!Up) = x + 1", ""),
    ],
)
def test_rare_forms_that_tlc_reads(check, text, cfg):
    assert check(RING + text, f"INVARIANT I {cfg}").status == 0


@pytest.mark.slow
def test_a_formula_with_hundreds_of_instances_is_compiled(check, monkeypatch):
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    body = RING + r"P == \A v \in 1..400 : [](x = v - OFFSET => [](x = v - OFFSET))"
    for offset, status in (("-9", 0), ("399", 1)):
        ran = check(body.replace("OFFSET", f"({offset})"), "PROPERTY P", "--json", "-")
        assert (ran.status, ran.json["engine"]) == (status, "explore")


def test_a_register_with_a_default_is_no_constant(check):
    text = f"{RING}K == TLCGetOrDefault(1, 6)\nASSUME TLCSet(1, 2)\nI == K = 2"
    ran = check(text, "INVARIANT I")
    assert (ran.status, "a register can be read only" in ran.out + ran.err) == (2, True)


def test_a_review_refuses_an_operator_that_it_reaches(check, quorate):
    assert check(f"{RING}I == x = 0 \\/ JavaTime > 0", "INVARIANT I").status == 2
    ran = quorate("review", "M.tla")
    assert (ran.status, "JavaTime is not supported" in ran.out + ran.err) == (2, True)


@pytest.mark.slow
@pytest.mark.parametrize(("token", "is_kept"), [('"open"', True), ("IOEnv.TOKEN", False)])
def test_nothing_is_cached_of_a_module_that_reads_the_environment(
    quorate, check, monkeypatch, tmp_path, token, is_kept
):
    monkeypatch.setenv("TOKEN", "hush-hush")
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path / "cache"))
    body = f'VARIABLE x\nInit == x = "a"\nNext == x\' = {token}\nI == x = "a"'
    assert check(body, "INVARIANT I").status == 1
    Path("manifest.toml").write_text(
        '[model]\nname = "m"\ntitle = "M"\nspec = "M.tla"\n'
        '[[instances]]\nname = "one"\nexpected = "violated"\nviolates = "I"\n'
    )
    api.report("m", out=None, trials=0, workers=1)
    kept = {entry.suffix for entry in (tmp_path / "cache").glob("?" * 40 + ".*")}
    assert kept >= {".ir", ".obj", ".verdict"} if is_kept else not kept


BUDGET = r"""---- MODULE Budget ---- EXTENDS Naturals, TLC
VARIABLES sent, acked
Init == sent = 0 /\ acked = 0
Next == \/ sent' = sent + 1 /\ UNCHANGED acked
        \/ acked < sent /\ acked' = acked + 1 /\ UNCHANGED sent
Near == sent - acked < 4
Far == sent - acked < 400
"""


@pytest.mark.parametrize("statement", ["CONSTRAINT", "ACTION_CONSTRAINT"])
@pytest.mark.parametrize(
    "figure", ['TLCGet("generated")', 'TLCGet("distinct")', 'TLCGet("stats").diameter']
)
def test_a_figure_of_the_search_may_bound_it(tmp_path, monkeypatch, statement, figure):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "Budget.tla").write_text(f"{BUDGET}Small == {figure} < 30\n====")
    (tmp_path / "Budget.cfg").write_text(
        f"INIT Init NEXT Next {statement} Small INVARIANTS Near Far"
    )
    failed = api.check("Budget.tla")
    assert failed.status == 1
    assert api.replay(*failed.evidence.saved.values()).status == 0
    passed = api.check("Budget.tla", properties=["Far"])
    assert passed.status == 0
    assert "search_bound" in {omission.kind.name.lower() for omission in passed.omissions}


def test_a_figure_bounds_the_search_without_a_symmetry_too(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    more = 'CONSTANT S Same == Permutations(S) Small == TLCGet("distinct") < 30 P == <>(sent < 0)'
    (tmp_path / "Budget.tla").write_text(f"{BUDGET}{more}\n====")
    cfg = "INIT Init NEXT Next CONSTANT S = {a, b} SYMMETRY Same CONSTRAINT Small PROPERTY P"
    (tmp_path / "Budget.cfg").write_text(cfg)
    assert api.check("Budget.tla", max_states=1000).status == 1
