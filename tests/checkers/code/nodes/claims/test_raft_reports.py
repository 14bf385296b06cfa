"""Reports of Raft servers: each harmless difference beside the mistake that looks like it."""

import pickle
import re
from itertools import product
from types import SimpleNamespace

import pytest

from quorate.harness.nodes.reports import Compacted, NotDurable
from quorate.invariants.raft import log_matching
from quorate.language import UsageError
from quorate.models.raft.spec import Entry
from quorate.tests.checkers.code.nodes.claims.reporting import FOLLOWER, Reporter, instance_of, raft
from quorate.tests.depth import by_depth
from quorate.traces.partial_states import IGNORE

A = [1, "value11"]
B = [1, "value12"]
C = [2, "value13"]
D = [2, "value14"]
VARIANTS = "prevote", "snapshots", "membership", "reads", "sessions", "full"


@pytest.mark.parametrize("name", by_depth(["raft"], ["raft", *(f"raft-{x}" for x in VARIANTS)]))
def test_a_leader_is_remembered_beyond_the_bounds_and_its_crash(name):
    cluster = raft(name=name, fresh=["values"])
    assert not cluster.report(1, current_term=10**6, role="leader")
    assert not cluster.crash(1)
    assert cluster.report(2, current_term=10**6, role="leader") == ["ElectionSafety"]
    cluster.begin()
    assert not cluster.all_report(**FOLLOWER).report(2, current_term=10**6, role="leader")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("variable", "forms"),
    [
        ("role", ["candidate", "CANDIDATE", "Candidate"]),
        ("current_term", [3, 3.0, {"#bigint": "3"}]),
        ("voted_for", ["server2", 2, "2", {"tag": "Some", "value": ["server2"]}]),
        ("voted_for", [None, "", {"tag": "Nothing", "value": []}]),
        ("log", [[A], [{"term": 1, "value": "value11"}], ({"#tup": A},), [Entry(*A)]]),
        ("log", [[[1, None]], [{"term": 1}]]),
        ("log", [[[1, {"a": 1, "b": (2,)}]], [[1, {"b": [2], "a": 1}]]]),
        ("votes", [[1, 2], {"server2", "server1"}, {"#set": [2, 1]}]),
        ("match_index", [{"2": 4}, {"server2": 4, 3: 0}, {"#map": [[2, 4]]}, [0, 4, 0]]),
    ],
)
def test_all_forms_of_a_value_give_one_share(variable, forms):
    cluster = raft()
    cluster.report(1, **{variable: forms[0]})
    share = cluster.share("server1")
    for form in forms:
        cluster.report(1, **{variable: form})
        assert cluster.share("server1") is share
    assert {pickle.loads(pickle.dumps(share[variable]))} == {share[variable]}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("report", "message"),
    [
        ({"log": [A, ["1", 0]]}, "server1 reports a wrong `log[1].term`: expected an integer, fo"),
        ({"log": [{"trem": 1}]}, "did you mean 'term'?"),
        ({"log": [{"value": 1}]}, "it lacks the field 'term'"),
        ({"log": [SimpleNamespace(term=1, command=2)]}, "no attribute 'value', so report a dict"),
        ({"log": [[1, object()]]}, "expected plain data"),
        ({"log": "abc"}, "expected a list, found 'abc'"),
        ({"log": Compacted(-1, [])}, "`log.dropped`"),
        ({"log": Compacted(1, [], {"index": 1})}, "`log.last`"),
        ({"log": {"#compacted": {"rest": []}}}, "with dropped, rest, last"),
        ({"commitIndex": 1}, "did you mean 'commit_index'"),
        ({"commit_index": True}, "expected an integer, found True"),
        ({"role": "laeder"}, "did you mean 'leader'?"),
        ({"role": "leder"}, "did you mean 'leader'?"),
        ({"role": 2}, "expected 'follower' or 'candidate' or 'leader', found 2"),
        ({"voted_for": 0}, "first_number"),
        ({"match_index": {"n2": 1}}, "`match_index[n2]`: expected a node (server1 to server3"),
    ],
)
def test_a_wrong_report_gets_one_message(report, message):
    with pytest.raises(UsageError, match=re.escape(message)):
        raft().report(1, **report)


def test_nodes_may_count_from_zero():
    cluster = raft(FOLLOWER | {"voted_for": 0}, first_number=0)
    assert cluster.share("server3")["voted_for"].name == "server1"


def test_extra_roles_are_doubted_until_the_specs_own_have_occurred():
    cluster = raft()
    for role in "learner", "pre-candidate", "candidate", "StateLeader":
        assert not cluster.report(1, role=role)
    assert "never 'leader'" in cluster.coverage().undefined["ElectionSafety"]
    cluster.report(1, role="leader")
    assert "ElectionSafety" in cluster.coverage().judged


def test_entries_of_the_codes_own_are_compared():
    cluster = raft().all_report(log=[[1, None]])
    assert not cluster.report(1, log=[[1, None], [1, {"add": 4}]])
    assert cluster.report(2, log=[[1, None], [1, {"add": 5}]]) == ["LogMatching"]


@pytest.mark.parametrize("role", [{}, {"role": IGNORE}, {"role": {"#ignore": True}}])
def test_claims_are_named_with_what_they_or_their_rules_lack(role):
    cluster = raft({"current_term": 1, "log": [], **role}, skip=["LeaderAppendOnly"])
    cluster.report(1, current_term=2)
    assert not cluster.unsettled()
    coverage = cluster.coverage()
    assert coverage.lacking["ElectionSafety"] == coverage.lacking["two-leaders"] == ("role",)
    assert coverage.lacking["commits_again"] == ("commit_index",)
    assert "LeaderAppendOnly" not in coverage.lacking
    assert coverage.judged == ("LogMatching", "TermMonotonic")
    assert coverage.constant == ("log",)


def test_an_ignored_field_is_not_taken_as_equal():
    cluster = raft().all_report(log=[[1, IGNORE]])
    assert cluster.coverage().lacking["LogMatching"] == ("log",)


def test_claims_wait_for_the_first_reports_and_rules_do_not():
    cluster = Reporter(instance_of("raft", servers=3, values=1))
    booted = FOLLOWER | {"log": [A], "commit_index": 1}
    for host, role in product((1, 2), ("leader", "follower")):
        assert not cluster.report(host, **booted | {"role": role})
    assert not cluster.coverage().judged
    assert cluster.start(3, **booted) == ["ElectionSafety"]


def test_only_leaders_need_indexes_and_only_for_peers():
    cluster = raft().all_report(log=[A]).all_report(commit_index=1)
    assert not cluster.report(1, role="leader", match_index={2: 1}, next_index={2: 2, 3: 2})
    assert cluster.report(1, match_index={2: 0}) == ["MatchMonotonic"]
    assert cluster.report(1, match_index={2: 1}, next_index={2: 1}) == ["NextAboveMatch"]
    cluster.muted.add("NextAboveMatch")
    assert not cluster.report(1)
    assert not cluster.coverage().lacking


@pytest.mark.parametrize("restored", [0, 1, 2])
def test_the_commit_index_falls_only_in_a_crash(restored):
    cluster = raft().all_report(log=[A, B]).all_report(commit_index=2)
    assert not cluster.crash(1)
    assert not cluster.start(1, commit_index=restored)
    assert not cluster.report(1, commit_index=2)
    assert cluster.report(1, commit_index=1) == ["CommitMonotonic"]


@pytest.mark.slow
@pytest.mark.parametrize("end", [Reporter.crash, Reporter.cut])
@pytest.mark.parametrize(
    ("vote", "restored", "broken"),
    [
        (2, None, ["OneVotePerTerm"]),
        (NotDurable(2, 2), None, ["OneVotePerTerm"]),
        (NotDurable(2, None), None, []),
        ({"#not_durable": {"value": 2, "durable": None}}, 2, []),
    ],
)
def test_a_vote_may_be_lost_until_it_is_durable(end, vote, restored, broken):
    cluster = raft()
    assert not cluster.report(1, voted_for=NotDurable(2, None))
    assert not cluster.report(1, voted_for=vote)
    assert not end(cluster, 1)
    assert cluster.start(1, voted_for=restored) == broken


def test_an_acknowledged_entry_has_to_be_durable():
    cluster = raft()
    assert not cluster.report(2, log=NotDurable([A], []))
    assert not cluster.report(1, log=[A], commit_index=1)
    assert cluster.crash(2) == ["CommittedOnMajority"]


@pytest.mark.parametrize(("survived", "broken"), [([A], []), ([], ["CommittedOnMajority"])])
def test_a_cut_event_may_have_stored_what_it_has_acknowledged(survived, broken):
    cluster = raft()
    cluster.cut(2)
    assert not cluster.report(1, log=[A], commit_index=1)
    assert cluster.start(2, log=survived) == broken


def election():
    cluster = Reporter(instance_of("raft-election", servers=3))
    return cluster.all_report(current_term=0, voted_for=None, role="follower")


@pytest.mark.parametrize(
    ("memory_and_disk", "kept"),
    [
        ([(5, 1, 5, 1), (6, 2, 5, 1), (7, 1, 5, 1)], {(5, 1)}),
        ([(5, 1, 0, None), (6, 2, 0, None), (7, 3, 0, None), (7, 3, 6, 2)], {(5, 1), (6, 2)}),
        ([(5, 1, 5, 1), (6, 2, 5, 1), (7, 1, 5, 1), (8, 3, 7, 1)], {(5, 1), (6, 2), (7, 1)}),
    ],
)
def test_a_crash_undoes_only_the_history_that_was_not_durable(memory_and_disk, kept):
    cluster = election()
    for term, vote, saved_term, saved_vote in memory_and_disk:
        voted_for = NotDurable(vote, saved_vote)
        cluster.report(1, current_term=NotDurable(term, saved_term), voted_for=voted_for)
    cluster.report(2, current_term=9, voted_for=2)
    cluster.report(2, current_term=10, voted_for=None)
    assert not cluster.crash(1)
    assert {(x.term, x.candidate.index + 1) for x in cluster.state["votes"]} == kept | {(9, 2)}


@pytest.mark.parametrize(
    ("term", "vote", "broken"), [(2, 3, []), (0, None, ["leaders-have-a-majority"])]
)
def test_a_cut_event_may_have_saved_and_sent_several_votes(term, vote, broken):
    cluster = election()
    cluster.report(2, current_term=1, voted_for=2)
    cluster.report(1, current_term=NotDurable(1, 0), voted_for=NotDurable(2, None))
    cluster.report(1, current_term=NotDurable(2, 0), voted_for=NotDurable(3, None))
    cluster.cut(1)
    assert not cluster.start(1, current_term=term, voted_for=vote)
    assert cluster.report(2, role="leader") == broken
    assert ("leaders-have-a-majority" in cluster.coverage().undefined) == (not broken)


def test_a_leader_of_an_unsaved_term_has_not_led_the_term_before():
    cluster = raft()
    cluster.report(2, role="leader")
    cluster.report(1, current_term=NotDurable(2, 1), role="leader")
    assert not cluster.crash(1)


@pytest.mark.parametrize(
    ("commit_index", "third", "broken"),
    [(1, [], ["CommittedOnMajority"]), (1, [A], []), (NotDurable(1, 0), [], [])],
)
def test_a_commit_outlives_the_only_server_that_knew_of_it(commit_index, third, broken):
    cluster = raft()
    cluster.report(2, log=[A])
    cluster.report(3, log=third)
    assert not cluster.report(1, role="leader", log=NotDurable([A], []), commit_index=commit_index)
    assert cluster.crash(1) == broken


@pytest.mark.parametrize(("term", "broken"), [(1, []), (3, ["CommittedOnMajority"])])
def test_a_later_leader_needs_the_entries_whose_commit_is_forgotten(term, broken):
    cluster = raft()
    cluster.report(2, current_term=2, log=[C])
    cluster.report(1, current_term=2, log=[C], commit_index=1)
    assert not cluster.crash(1)
    assert cluster.report(3, current_term=term, role="leader", log=[A]) == broken


def test_the_election_model_derives_votes_and_leaders():
    cluster = election()
    assert not cluster.report(1, current_term=40, voted_for=1)
    assert cluster.unsettled()
    assert cluster.report(1, role="leader") == ["leaders-have-a-majority"]
    assert not cluster.report(2, current_term=40, voted_for=1)
    assert not cluster.unsettled()


def diverged():
    cluster = raft().all_report(current_term=2)
    for host, log in enumerate([[A, C, D], [A, C, D], [A, B, B]], 1):
        assert not cluster.report(host, log=log)
    assert not cluster.report(1, commit_index=3)
    return cluster


def test_a_snapshot_is_filled_from_the_log_that_its_last_entry_fits():
    cluster = diverged()
    assert not cluster.report(3, log=Compacted(3, [], {"term": 2}), commit_index=3)
    assert cluster.share("server3")["log"] == cluster.share("server1")["log"]
    stale = Compacted(3, [], {"term": 1})
    assert "StateMachineSafety" in diverged().report(3, log=stale, commit_index=3)


def test_an_ambiguous_snapshot_is_named_and_not_guessed():
    cluster = diverged()
    assert not cluster.report(3, log=Compacted(3, []), commit_index=3)
    assert cluster.coverage().lacking["StateMachineSafety"] == ("log",)


def test_a_cluster_may_start_from_a_snapshot():
    cluster = raft(FOLLOWER | {"log": Compacted(2, [], {"term": 1}), "commit_index": 2})
    cluster.all_report(log=Compacted(2, [A], {"term": 1}))
    assert not cluster.report(1, log=Compacted(3, [C], {"term": 1}), commit_index=3)
    assert not cluster.coverage().lacking
    assert cluster.report(2, log=Compacted(2, [A, D], {"term": 1})) == ["LogMatching"]


def test_a_leader_may_commit_late_but_not_never():
    cluster = raft().all_report(log=[A, B])
    assert not cluster.report(1, role="leader", match_index={2: 1})
    cluster.faults_end()
    assert cluster.overdue() == "CommitsWhatItMay"
    cluster.report(1, commit_index=1)
    cluster.report(1, match_index={2: 2})
    assert cluster.overdue() is None
    for _ in range(100):
        cluster.report(1)
    assert cluster.overdue() == "CommitsWhatItMay"


@pytest.mark.parametrize(("third", "broken"), [([], ["CommitsByOwnTerm"]), ([A], [])])
def test_an_earlier_term_is_committed_by_counting_only_if_all_have_it(third, broken):
    cluster = raft()
    cluster.report(1, current_term=2, role="leader", log=[A])
    cluster.report(2, log=[A])
    cluster.report(3, log=third)
    assert cluster.report(1, commit_index=1) == broken


@pytest.mark.parametrize(("role", "broken"), [("candidate", ["OneVotePerTerm"]), ("leader", [])])
def test_a_vote_may_move_only_to_the_winner(role, broken):
    cluster = raft(FOLLOWER | {"voted_for": 2})
    cluster.report(1, role=role)
    assert cluster.report(2, voted_for=1) == broken


def test_a_vote_is_ahead_of_its_candidate_only_after_a_crash():
    assert raft().report(2, current_term=2, voted_for=1) == ["VotesForCandidates"]
    cluster = raft()
    cluster.report(1, current_term=NotDurable(2, 1))
    cluster.report(2, current_term=2, voted_for=1)
    assert not cluster.crash(3)
    assert "VotesForCandidates" in cluster.coverage().judged
    assert not cluster.crash(1)
    assert "unsaved term" in cluster.coverage().undefined["VotesForCandidates"]


def test_unreadable_commands_are_a_doubt_and_a_no_op_in_each_term_is_no_progress():
    def unsettled(log):
        cluster.begin()
        cluster.all_report(**FOLLOWER).faults_end()
        return cluster.all_report(log=log).all_report(commit_index=len(log)).unsettled()

    cluster = raft()
    assert unsettled([[term, f"no-op {term}"] for term in range(1, 9)])
    assert not unsettled([[1, f"digest {number}"] for number in range(8)])
    assert not cluster.coverage().is_progress_judged
    assert not unsettled([A])
    assert cluster.coverage().is_progress_judged
    assert "decoded" in cluster.coverage().undefined["commits_again"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    ["value12", {"set": "value12"}, {"data": "/3ZhbHVlMTI="}, b"value12".hex(), list(b"value12")],
)
def test_progress_is_a_new_command_that_all_commit(command):
    cluster = raft().all_report(log=[A])
    cluster.faults_end()
    cluster.all_report(log=[A, [1, "no-op"], [1, command]]).all_report(commit_index=2)
    for host in 1, 2, 3:
        assert "commits_again" in cluster.unsettled()
        cluster.report(host, commit_index=3)
    assert not cluster.unsettled()


def test_a_reached_witness_is_looked_for_again_only_if_wanted():
    cluster = raft()
    for wanted, is_seen in (set(), True), (set(), False), ({"suffix-overwritten"}, True):
        cluster.begin()
        cluster.tracker.wanted = wanted
        cluster.all_report(**FOLLOWER).all_report(log=[A]).report(1, log=[C])
        assert bool(cluster.tracker.reached_now) == is_seen
    assert cluster.coverage().reached == ("suffix-overwritten",)


def test_log_matching_says_what_the_paper_says():
    entries = [Entry(term, value) for term in (1, 2) for value in (1, 2)]
    logs = [log for length in range(4) for log in product(entries, repeat=length)]
    for a, b in product(logs, repeat=2):
        same_term = (k for k in range(min(len(a), len(b))) if a[k].term == b[k].term)
        expected = all(a[: k + 1] == b[: k + 1] for k in same_term)
        assert log_matching(SimpleNamespace(servers=(0, 1), log=(a, b))) == expected


@pytest.mark.parametrize(
    ("role", "broken"), [("Learner", []), ("follower", ["CommittedOnMajority"])]
)
def test_a_majority_is_one_of_the_voters(role, broken):
    cluster = raft()
    cluster.report(2, role=role)
    cluster.report(3, role=role)
    cluster.crash(3)
    assert cluster.report(1, current_term=1, role="leader", log=[A], commit_index=1) == broken


def test_a_follower_that_loses_a_committed_entry_is_not_the_leaders_fault():
    cluster = raft(FOLLOWER | {"current_term": 1, "log": [A], "commit_index": 1})
    assert not cluster.report(1, role="leader")
    assert cluster.report(2, log=[]) == ["CommittedOnMajority"]


@pytest.mark.slow
def test_a_claim_that_reads_nothing_reported_is_not_judged():
    cluster = raft(FOLLOWER | {"logged_configurations": {}}, name="raft-full", fresh=["values"])
    cluster.report(1, current_term=2)
    coverage = cluster.coverage()
    assert "removed_not_needed" in coverage.vacuous  # The members stay the same.
    assert "removed_not_needed" not in coverage.judged
