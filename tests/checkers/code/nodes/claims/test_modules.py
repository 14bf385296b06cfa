"""The claims of a module are judged on what nodes report."""

from functools import partial

import pytest

from quorate.checkers.code.nodes.claims import as_argument, fresh_member
from quorate.harness.nodes.reports import Compacted, NotDurable
from quorate.language.observable import for_nodes
from quorate.language.tlaplus.instance import ModuleSource
from quorate.language.values.tla import TlaSequence, TlaSet
from quorate.support.errors import UsageError
from quorate.tests.checkers.code.nodes.claims import modules
from quorate.tests.checkers.code.nodes.claims.reporting import Reporter, raft
from quorate.traces.partial_states import IGNORE

SERVERS = {
    "{a, b, c}": ["a", "b", "c"],
    '{"a", "b", "c"}': ["a", "b", "c"],
    "{1, 2, 3}": ["server1", "server2", "server3"],
    "{0, 1, 2}": ["server0", "server1", "server2"],
}


@pytest.fixture
def started(tmp_path):
    return partial(modules.started, tmp_path)


def entries(*pairs):
    return [{"term": term, "value": value} for term, value in pairs]


@pytest.mark.slow
@pytest.mark.parametrize("servers", SERVERS)
def test_nodes_are_model_values_strings_or_numbers(started, servers, tmp_path):
    cluster = started("INVARIANTS TypeOK OneLeader", servers, unbounded=["MaxTerm"])
    first, second, _ = cluster.hosts
    assert cluster.hosts == SERVERS[servers]
    assert not cluster.report(1, term=1, role="LEADER", vote=second, match={second: 4})
    assert not cluster.report(2, vote=2, acks=[first])
    match = cluster.share(first)["match"]
    assert list(match if isinstance(match, TlaSequence) else match.values()) == [0, 4, 0]
    assert type(cluster.share(second)["acks"]) is TlaSet
    assert cluster.report(2, term=1, role="leader") == ["OneLeader"]
    arguments = for_nodes(modules.instance_with(tmp_path, "", servers), ()).argument_values("Write")
    assert list(map(as_argument, arguments["s"])) == cluster.hosts
    assert fresh_member(arguments["v"][0], 6) == "value7"


@pytest.mark.slow
def test_a_conjunct_is_judged_beside_one_that_nobody_reports(started):
    cluster = started("INVARIANTS TypeOK Sent", unbounded=[])
    assert not cluster.report(1, log=entries((1, "v1")))
    coverage = cluster.coverage()
    assert coverage.lacking == {"TypeOK": ("messages",), "Sent": ("messages",)}
    assert (coverage.judged, coverage.judged_in_part) == ((), ("TypeOK",))
    assert cluster.report(1, term=3) == ["TypeOK"]
    text, variables = cluster.semantics.culprit("TypeOK", [cluster.state])
    assert text.endswith(r": term \in [Server -> 0..MaxTerm]")
    assert variables & {*cluster.state} == {"term"}


def test_a_step_is_judged_though_its_subscript_is_not_all_reported(started):
    cluster = started("PROPERTY TermsGrow")
    assert not cluster.report(1, term=2)
    assert cluster.coverage().judged == ("TermsGrow",)
    assert cluster.report(1, term=1) == ["TermsGrow"]


def test_a_named_bound_raises_no_alarm_and_hides_none(started):
    cluster = started("INVARIANTS TypeOK OneLeader", unbounded=["MaxTerm"])
    assert not cluster.report(1, term=9, role="leader")
    assert not cluster.coverage().undefined
    assert cluster.report(2, term=9, role="leader") == ["OneLeader"]
    assert not cluster.report(2, term=9_000)
    assert "too large to raise MaxTerm" in cluster.coverage().undefined["OneLeader"]


def test_a_guessed_bound_decides_nothing(started):
    cluster = started("INVARIANTS TypeOK OneLeader")
    assert not cluster.report(1, term=9, role="leader")
    assert list(cluster.coverage().undefined) == ["TypeOK"]
    assert not cluster.report(2, term=9, role="leader")
    assert "if MaxTerm is raised" in cluster.coverage().undefined["OneLeader"]
    cluster.report(1, term=2)
    assert cluster.report(2, term=2) == ["OneLeader"]


def test_a_set_of_payloads_gains_what_is_reported(started):
    cluster = started("INVARIANTS TypeOK StoredOnce")
    assert not cluster.report(1, log=entries((1, None), (1, "value7"), (1, {"add": 4}), (1, "a_b")))
    assert not cluster.coverage().undefined
    assert cluster.report(2, log=entries((1, "value8"), (1, "value8"))) == ["StoredOnce"]


def test_history_is_derived_or_named(started):
    assert started("INVARIANT EverOneLeader").coverage().lacking == {"EverOneLeader": ("leaders",)}
    cluster = started("INVARIANT EverOneLeader", derives={"leaders": "NextLeaders"})
    assert not cluster.report(1, term=1, role="leader")
    assert not cluster.report(1, role="follower")
    assert cluster.report(2, term=1, role="leader") == ["EverOneLeader"]


def test_compacted_logs_are_filled_in(started):
    cluster = started("INVARIANT Matching")
    assert not cluster.report(1, log=entries((1, "x"), (2, "y")))
    assert not cluster.report(2, log=Compacted(1, entries((2, "y")), {"term": 1}))
    assert cluster.report(2, log=Compacted(1, entries((2, "z")), {"term": 1})) == ["Matching"]
    unseen = started("INVARIANT Matching").all_report(log=Compacted(2, [], {"term": 1}))
    assert not unseen.report(1, log=Compacted(2, entries((2, "y")), {"term": 1}))
    assert unseen.report(2, log=Compacted(2, entries((2, "z")), {"term": 1})) == ["Matching"]


def test_an_unknown_value_is_not_taken_to_differ(started):
    cluster = started("INVARIANT NoLeader")
    assert not cluster.report(1, role=IGNORE)
    assert cluster.coverage().lacking == {"NoLeader": ("role",)}
    assert cluster.report(3, role="leader") == ["NoLeader"]


def test_claims_wait_for_a_node_that_has_not_reported(tmp_path):
    cluster = Reporter(modules.instance_with(tmp_path, "INVARIANT NoLeader"))
    assert not cluster.start(1, role="leader")
    assert cluster.coverage().lacking == {"NoLeader": ("role",)}


@pytest.mark.slow
@pytest.mark.parametrize("options", [{}, {"volatile": ["role"]}])
def test_a_crash_leaves_no_leader_in_an_older_term(started, options):
    cluster = started("INVARIANT OneLeader", **options)
    cluster.report(1, term=1, role="leader")
    cluster.report(2, term=NotDurable(2, 1), role="leader")
    assert not cluster.crash(2)
    assert cluster.report(3, term=1, role="leader") == (["OneLeader"] if options else [])
    assert cluster.start(2, term=1, role="follower") == ["OneLeader"]


def test_what_cannot_be_judged_is_named(started):
    cluster = started("INVARIANTS HasFirst NoLeader PROPERTIES Elects Spec", skip=["NoLeader"])
    assert not cluster.report(1, role="leader")
    coverage = cluster.coverage()
    assert "has no value: 1 is not in the domain of <<>>" in coverage.undefined["HasFirst"]
    assert (coverage.of_the_design, coverage.judged) == (("Elects", "Spec"), ())


def test_names_that_the_module_lacks_are_a_doubt(started):
    cluster = started("INVARIANT OneLeader")
    cluster.all_report(role="StateLeader")
    assert (
        "'StateLeader', which the spec lacks, and never Leader"
        in (cluster.coverage().undefined["OneLeader"])
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("report", "message"),
    [
        ({"trem": 1}, "did you mean 'term'"),
        ({"term": "1"}, "wrong `term`: expected a number, found '1'"),
        ({"term": True}, "expected a number, found True"),
        ({"role": "leadr"}, "did you mean 'Leader'"),
        ({"vote": "server9"}, "expected Nil or server1 or server2 or server3, found 'server9'"),
        ({"vote": 0}, "found 0"),
        (
            {"log": [{"term": 1}]},
            r"`log\[1\]`: expected a record with term, value.*`value` is missing",
        ),
        ({"log": [{"term": 1, "val": 1}]}, "no field is called 'val'"),
        ({"match": {"nobody": 1}}, "a key is wrong"),
        ({"acks": 3}, "expected a set, found 3"),
        ({"term": Compacted(1, [])}, "expected a number"),
    ],
)
def test_a_wrong_report_is_refused(started, report, message):
    with pytest.raises(UsageError, match=message):
        started("").report(1, **report)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"reports": [*modules.FIRST, "acks"]}, "server1 does not report `acks`"),
        ({"reports": ["term"]}, "reports `role`, which the option `reports` does not list"),
        ({"reports": ["trem"]}, "did you mean 'term'"),
        ({"volatile": ["rol"]}, "did you mean 'role'"),
        ({"unbounded": ["Value"]}, "belongs under `fresh`"),
        ({"hosts": ["MaxTerm"]}, "MaxTerm is no node set"),
        ({"recovers": ["NoLeader"]}, "primed variables"),
        ({"derives": {"leaders": "NextLeader"}}, "did you mean 'NextLeaders'"),
    ],
)
def test_a_wrong_option_is_refused(started, options, message):
    with pytest.raises(UsageError, match=message):
        started("", **options)


def test_a_class_declares_these_things_itself():
    with pytest.raises(UsageError, match="`recovers` is for a TLA"):
        raft(recovers=["Progress"])


SLOTS = r"""
---- MODULE Slots ----
EXTENDS Naturals, Sequences
CONSTANTS Node, Key, None, MaxSlot
VARIABLES chosen, count, queue
Init == /\ chosen = [n \in Node |-> [s \in 0..MaxSlot |-> None]]
        /\ count = [n \in Node |-> [k \in Key |-> 0]]
        /\ queue = [n \in Node |-> [i \in 1..MaxSlot |-> i]]
Next == \E n \in Node, s \in 0..MaxSlot, k \in Key :
        /\ chosen' = [chosen EXCEPT ![n][s] = k]
        /\ count' = [count EXCEPT ![n][k] = @ + 1]
        /\ queue' = [queue EXCEPT ![n] = Tail(@)]
TypeOK == /\ chosen \in [Node -> [0..MaxSlot -> Key \cup {None}]]
          /\ count \in [Node -> [Key -> Nat]]
Agreement == \A a, b \in Node, s \in 0..MaxSlot : None \in {chosen[a][s], chosen[b][s]}
                                                  \/ chosen[a][s] = chosen[b][s]
Short == \A n \in Node : Len(queue[n]) < 2
====
"""


@pytest.fixture
def slots(tmp_path):
    (tmp_path / "Slots.tla").write_text(SLOTS, encoding="utf-8")
    constants = "CONSTANTS Node = {a, b} Key = {k} None = None MaxSlot = 2"
    text = f"INIT Init NEXT Next {constants} INVARIANTS TypeOK Agreement Short"
    (tmp_path / "Slots.cfg").write_text(text, encoding="utf-8")
    instance = ModuleSource(tmp_path / "Slots.tla").instance()
    cluster = Reporter(instance, unbounded=["MaxSlot"], fresh=["Key"])
    return cluster.all_report(chosen={}, count=None, queue=[2])


def test_a_function_on_a_growing_set_has_initial_values_for_new_keys(slots):
    assert not slots.report(1, chosen={"7": "key5"}, count={"key5": 1})
    assert not slots.report(2, chosen=[None, "key6"])
    assert slots.coverage().judged == ("TypeOK", "Agreement", "Short")
    assert slots.report(2, chosen={"7": "key6"}) == ["Agreement"]


def test_a_function_that_is_used_as_a_sequence_gains_no_keys(slots):
    assert slots.share("a")["queue"] == (2,)


def test_each_place_in_a_tuple_has_its_own_shape(tmp_path):
    cluster = Reporter(modules.instance_with(tmp_path, ""), hosts=["Server"], others=["observer"])
    cluster.start(1, leaders=[[2, 2]])
    assert repr(cluster.share("observer")["leaders"]) == "{<<2, server2>>}"


def test_a_constant_names_its_value_also_through_an_instance(tmp_path):
    (tmp_path / "Logs.tla").write_text(modules.MODULE, encoding="utf-8")
    text = r"""
    ---- MODULE Numbered ----
    EXTENDS Naturals
    VARIABLES term, state, vote, log, acks, match, messages, leaders
    Server == 1..2
    L == INSTANCE Logs WITH role <- state, Follower <- 8, Leader <- 9, Nil <- 0,
                            Value <- {"x"}, MaxTerm <- 1
    Spec == L!Spec
    ====
    """
    (tmp_path / "Numbered.tla").write_text(text, encoding="utf-8")
    (tmp_path / "Numbered.cfg").write_text("SPECIFICATION Spec", encoding="utf-8")
    cluster = Reporter(ModuleSource(tmp_path / "Numbered.tla").instance())
    cluster.start(1, state="leader", vote="server2")
    cluster.start(2, state=8, vote=None)
    assert cluster.share("server1") == {"state": 9, "vote": 2}
    assert cluster.share("server2") == {"state": 8, "vote": 0}
