"""A module's claim passes only if the reports keep it, and fails only if they break it."""

from types import SimpleNamespace

import pytest

from quorate.checkers.code.nodes.clients import Workload
from quorate.checkers.code.nodes.layout import ClusterLayout
from quorate.harness.nodes.options import NodeOptions
from quorate.language.observable import for_nodes
from quorate.language.tlaplus.instance import ModuleSource
from quorate.support.errors import UsageError
from quorate.tests.checkers.code.nodes.claims import modules
from quorate.tests.checkers.code.nodes.claims.reporting import Reporter

MODULE = r"""
---- MODULE Small ----
EXTENDS Bags, FiniteSets, Naturals, Sequences, TLC
CONSTANTS Node, Color, Value, Last, Nil, Max
VARIABLES v, w, first, second
Zero(S) == [i \in S |-> 0]
RECURSIVE Same(_, _)
Same(x, depth) == IF depth = 0 THEN x ELSE Same(x, depth - 1)
Init == ({init}) /\ w = [n \in Node |-> 0] /\ first = {history} /\ second = {{}}
Next == \E n \in Node, k \in 0..Max, c \in Color, x \in Value :
        /\ v' = [v EXCEPT ![n] = {step}] /\ w' = [w EXCEPT ![n] = @ + 1]
        /\ UNCHANGED <<first, second>>
{definitions}
Claim == {claim}
====
"""
CONSTANTS = "Node = {a, b} Color = {red, green} Value = {v1} Last = b Nil = Nil Max = 2"
SLOTS = r"[i \in 0..Max |-> 0]"
TYPE_OK = r"v \in [Node -> [0..Max -> 0..1]]"


@pytest.fixture
def cluster_of(tmp_path):
    def cluster_of(claim, start="0", step="@ + 1", report=0, *, keyword="INVARIANT", **given):
        text = MODULE.format(
            claim=claim,
            step=step,
            init=given.pop("init", rf"v = [n \in Node |-> {start}]"),
            history=given.pop("history", "{}"),
            definitions=given.pop("definitions", ""),
        )
        constants = CONSTANTS.replace("a, b", given.pop("nodes", "a, b"))
        (tmp_path / "Small.tla").write_text(text, encoding="utf-8")
        configuration = f"INIT Init NEXT Next CONSTANTS {constants} {keyword} Claim"
        (tmp_path / "Small.cfg").write_text(configuration, encoding="utf-8")
        instance = ModuleSource(tmp_path / "Small.tla").instance()
        return Reporter(instance, unbounded=["Max"], **given).all_report(v=report, w=0)

    return cluster_of


@pytest.mark.parametrize(
    "claim", ["IF first THEN v[Last] = 0 ELSE v[Last] = 1", "CASE first -> FALSE [] OTHER -> TRUE"]
)
def test_an_unreported_condition_chooses_no_arm(cluster_of, claim):
    assert cluster_of(claim, history="TRUE").coverage().lacking == {"Claim": ("first",)}


def test_a_quantifier_skips_no_tuple_of_another_length(cluster_of):
    cluster = cluster_of(r"\A <<p, q>> \in v[Last] : p < q", "{}", "{<<1, 2>>}", [])
    assert not cluster.report(2, v=[[5, 2, 1]])
    assert "a tuple of length 2" in cluster.coverage().undefined["Claim"]


def test_a_part_of_a_property_that_nothing_checks_is_named(cluster_of):
    cluster = cluster_of(r"[](v[Last] < 9) /\ \EE q : [](q = 1)", keyword="PROPERTY")
    assert cluster.coverage().of_the_design == ("a part of Claim",)


# Bounds


@pytest.mark.parametrize(
    "init",
    [
        r"v = [n \in Node |-> Zero(0..Max)]",
        r"LET z == 0 IN v = [n \in Node |-> [i \in 0..Max |-> z]]",
    ],
)
def test_a_function_gains_its_keys_through_definitions(cluster_of, init):
    cluster = cluster_of(TYPE_OK, step="[@ EXCEPT ![k] = 1]", report={}, init=init)
    assert not cluster.report(1, v={7: 1})
    assert cluster.coverage().judged == ("Claim",)
    assert cluster.report(1, v={7: 2})


@pytest.mark.parametrize(
    ("init", "step"),
    [
        (r"v \in [Node -> [0..Max -> 0..1]]", "[@ EXCEPT ![k] = 1]"),
        (rf"v = [n \in Node |-> {SLOTS}]", "(k :> 1) @@ @"),
    ],
)
def test_keys_that_a_function_cannot_gain_are_a_doubt(cluster_of, init, step):
    claim = rf"{TYPE_OK} /\ \A n \in Node : v[n][0] = 0"
    cluster = cluster_of(claim, step=step, report={0: 0, 1: 0, 2: 0}, init=init)
    assert not cluster.report(1, v={0: 0, 1: 0, 2: 0, 7: 1})
    assert "`v` may only lack the keys" in cluster.coverage().undefined["Claim"]
    assert cluster.report(1, v={0: 1, 1: 0, 2: 0})
    assert cluster.semantics.culprit("Claim", [cluster.state]).text.endswith("v[n][0] = 0")


def test_functions_gain_the_same_keys_in_a_claim_without_the_bound(cluster_of):
    cluster = cluster_of(r"\A n \in Node : v[n] = v[Last]", SLOTS, "[@ EXCEPT ![k] = 1]", {})
    assert not cluster.report(1, v={7: 0})
    assert cluster.report(1, v={7: 1})


def test_a_bound_covers_the_size_of_a_function(cluster_of):
    cluster = cluster_of("Cardinality(DOMAIN v[Last]) < Max", "<<>>", "(c :> TRUE) @@ @", {})
    assert not cluster.report(2, v={"red": True, "green": True})
    assert cluster.coverage().judged == ("Claim",)


def test_a_bound_below_a_sum_is_a_doubt(cluster_of):
    cluster = cluster_of(r"v[Last] + w[Last] <= Max /\ v[Last] # 7")
    assert not cluster.report(2, v=5, w=5)
    assert "Max is below a sum" in cluster.coverage().undefined["Claim"]
    assert cluster.report(2, v=7)


def test_a_sum_that_no_bound_can_reach_is_a_doubt(cluster_of):
    cluster = cluster_of("v[Last] + w[Last] <= Max")
    assert not cluster.report(2, v=400, w=400)
    assert "Max cannot grow to the sum" in cluster.coverage().undefined["Claim"]


# Derived variables


def test_a_derived_function_does_not_raise_its_own_bound(cluster_of):
    cluster = cluster_of(
        r"\A t \in 1..Max : Cardinality(first[t]) < 2",
        history=r"[t \in 1..Max |-> {}]",
        definitions=r"Seen == [t \in 1..Max |-> first[t] \cup {n \in Node : v'[n] = t}]",
        derives={"first": "Seen"},
    )
    for value in (4, 0, 1, 0, 1, 0):
        assert not cluster.report(1, v=value)
    assert repr(cluster.state["first"]) == "(1 :> {a} @@ 2 :> {} @@ 4 :> {a})"
    assert cluster.report(2, v=4)


def test_a_definition_sees_the_next_value_of_a_later_one(cluster_of):
    definitions = "After(x) == x'\nCopy == After(second)\nSeen == {v'[Last]}"
    derives = {"first": "Copy", "second": "Seen"}
    assert not cluster_of("first = second", definitions=definitions, derives=derives).report(2, v=5)


def test_a_definition_follows_the_variables_that_it_does_not_read(cluster_of):
    cluster = cluster_of(
        r"\A n \in first : w[n] = 0",
        definitions=r"Moved == {n \in Node : v'[n] # v[n]}",
        derives={"first": "Moved"},
    )
    assert not cluster.report(1, v=1)
    assert not cluster.report(1, w=1)
    assert cluster.report(1, v=2)


def test_an_action_is_no_definition_of_a_next_value(cluster_of):
    with pytest.raises(UsageError, match=r"Record .* depends on first'"):
        cluster_of("TRUE", definitions="Record == first' = {v'}", derives={"first": "Record"})


def test_a_crash_cannot_reset_a_derived_variable(cluster_of):
    with pytest.raises(UsageError, match="`first` is under `volatile` and `derives`"):
        cluster_of("TRUE", definitions="Now == {v'}", derives={"first": "Now"}, volatile=["first"])


# Values


def test_fresh_numbers_do_not_repeat(tmp_path):
    (tmp_path / "Logs.tla").write_text(modules.MODULE, encoding="utf-8")
    constants = modules.CONSTANTS.replace("{v1}", "{10, 12}")
    configuration = f"SPECIFICATION Spec CONSTANTS Server = {{a}} {constants}"
    (tmp_path / "Logs.cfg").write_text(configuration, encoding="utf-8")
    options = NodeOptions(fresh=("Value",), requests=("Write",))
    semantics = for_nodes(ModuleSource(tmp_path / "Logs.tla").instance(), options.node_sets)
    workload = Workload(semantics, ClusterLayout(semantics, options), options)
    steps = [
        workload.step(SimpleNamespace(next_request=number), "a", "Write", {"v": value})
        for number, value in enumerate([12, 10, 10], 1)
    ]
    assert [step.request.arguments["v"] for step in steps] == [10, 11, 12]


def test_only_a_fresh_set_gains_members(cluster_of):
    cluster = cluster_of(r"v[Last] \in Color \cup {Nil}", "Nil", "c", None)
    assert not cluster.report(2, v="GREEN")
    assert cluster.report(2, v="purple")


def test_a_list_starts_where_the_domain_does(cluster_of):
    cluster = cluster_of(r"v[Last] \in {<<>>, Zero(0..1)}", "<<>>", r"[i \in 0..k |-> 0]", [])
    assert not cluster.report(2, v=[0, 0])


@pytest.mark.parametrize("step", ["@ (+) SetToBag({k})", "(k :> 1) @@ @"])
def test_a_list_is_refused_if_its_keys_would_be_a_guess(cluster_of, step):
    with pytest.raises(UsageError, match="give an object with the keys"):
        cluster_of("TRUE", "EmptyBag", step, []).report(1, v=[3, 3])


def test_a_number_counts_among_all_nodes(cluster_of):
    cluster = cluster_of("v[Last] = Nil", "Nil", "Last", None)
    assert cluster.report(2, v=2)
    with pytest.raises(UsageError, match="found 1"):
        cluster.report(2, v=1)


def test_a_number_is_itself_beside_numbered_nodes(cluster_of):
    assert cluster_of(r"v[1] \in {0, 2}", "0", "2", nodes="1, 2").report(1, v=1)


@pytest.mark.parametrize("step", ['"busy"', 'Same("Broken", 1)'])
def test_a_name_is_read_in_any_case_wherever_the_module_has_it(cluster_of, step):
    assert cluster_of('v[Last] # "Broken"', '"idle"', step, "idle").report(2, v="broken")


def test_a_new_name_in_a_place_of_unknown_shape_is_a_doubt(cluster_of):
    cluster = cluster_of('v[Last] # "Broken"', '"idle"', 'Same("Broken", 1)', "idle")
    assert not cluster.report(2, v="StateBroken")
    assert "as a new name" in cluster.coverage().ambiguous[0]


def test_a_payload_is_one_in_a_place_of_unknown_shape(cluster_of):
    claim = r"v[Last] \in Seq(Value)"
    cluster = cluster_of(claim, "<<>>", "Append(@, Same(x, 1))", [], fresh=["Value"])
    assert not cluster.report(2, v=["value7"])
    assert not cluster.coverage().ambiguous
