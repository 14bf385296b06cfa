"""The things that `--reduce` leaves out, keeps, and says."""

from dataclasses import replace
from pathlib import Path

import pytest

from quorate.api import check
from quorate.api.running.follow_ups import reducing
from quorate.support.errors import UsageError

HERE = Path(__file__).parent


@pytest.fixture
def reduced(tmp_path):
    def search(*lines, cfg="", members="a, b, c", **options):
        head = ["---- MODULE M ----", "EXTENDS Integers, Sequences, FiniteSets", "CONSTANT Node"]
        (tmp_path / "M.tla").write_text("\n".join([*head, *lines, "===="]))
        own = f"INIT Init NEXT Next CHECK_DEADLOCK FALSE CONSTANT Node = {{{members}}} {cfg}"
        (tmp_path / "M.cfg").write_text(own)
        options = {"reduce": True, "trace_dir": tmp_path, "max_states": 3000} | options
        return check(str(tmp_path / "M.tla"), **options).evidence.result

    return search


HISTORY = (
    "VARIABLES up, history",
    "Init == up = {} /\\ history = <<>>",
    r"Next == \E n \in Node : up' = up \cup {n} /\ history' = Append(history, n)",
    r"Small == Cardinality(up) <= 3",
    r"Tiny == Cardinality(up) < 3",
    r"TypeOK == history \in Seq(Node)",
)


# The 334 classes are those of a brute force over the 24,783 states without `lastHeard`.
@pytest.mark.parametrize(
    ("spec", "parameters", "history"),
    [("Vote.tla", None, "lastHeard"), ("voting.py", {"nodes": 5}, "last_heard")],
)
def test_the_election_needs_no_view_and_no_symmetry_of_its_author(spec, parameters, history):
    result = check(str(HERE / spec), parameters, reduce=True, confirm="none")
    assert result.evidence.result.distinct_states == 334
    reduction = result.document()["reduction"]
    assert reduction["left_out"] == [history]
    assert list(map(len, reduction["symmetric"])) == [5]
    assert any(history in text for text in result.document()["not_checked"])


@pytest.mark.parametrize("members", ["a, b, c", '"a", "b", "c"'])
def test_an_endless_history_ends(reduced, members):
    result = reduced(*HISTORY, cfg="INVARIANT Small", members=members)
    assert (result.verdict.name, result.distinct_states) == ("HOLDS", 4)
    assert reduced(*HISTORY, cfg="INVARIANT Small", members=members, reduce=False).cut_short


@pytest.mark.slow
def test_a_counterexample_has_the_history(reduced):
    (violation,) = reduced(*HISTORY, cfg="INVARIANT Tiny").violations
    assert violation.trace.variables == ("up", "history")
    assert [len(history) for _, history in violation.trace.states] == [0, 1, 2, 3]


@pytest.mark.slow
def test_symmetry_can_be_ruled_out(reduced):
    assert reduced(*HISTORY, cfg="INVARIANT Small", symmetry=False).distinct_states == 8


def test_a_claim_that_reads_the_history_is_named_and_holds_up_no_other(reduced, monkeypatch):
    monkeypatch.setattr(reducing, "TRIAL_STATES", 50)
    result = reduced(*HISTORY, cfg="INVARIANTS TypeOK Small", max_states=100)
    verdicts = {name: verdict.name for name, verdict in result.properties.items()}
    assert verdicts == {"TypeOK": "INCONCLUSIVE", "Small": "HOLDS"}
    assert result.verdict.name == "INCONCLUSIVE"
    obstacles = result.search.reduction.obstacles
    assert obstacles == ("TypeOK (M.tla:9) rules out a search without history",)


@pytest.mark.parametrize(
    ("guard", "left_out"),
    [
        (r"\A m \in sent : m.to # n \/ t = 1", ("sent[*].time",)),
        (r"\A m \in sent : m.to # n \/ m.time = 1", ()),
        (r"Cardinality(sent) < 3", ()),
        (r"[to |-> n, time |-> 0] \notin sent", ()),
    ],
)
def test_a_field_is_left_out_unless_it_or_the_identity_of_a_message_matters(
    reduced, guard, left_out
):
    step = rf"({guard}) /\ sent' = sent \cup {{[to |-> n, time |-> t]}}"
    lines = "VARIABLE sent", "Init == sent = {}", rf"Next == \E n \in Node, t \in 0..1 : {step}"
    assert reduced(*lines).search.reduction.left_out == left_out


@pytest.mark.parametrize("is_compiled", [False, True])
@pytest.mark.parametrize(
    ("choice", "members", "reason"),
    [
        (r"CHOOSE k \in Node : k = n", "a, b, c", ""),
        (r"CHOOSE k \in Node \ up : TRUE", "a, b, c", "the order of {a, b, c} matters here"),
        ("IF Len(n) = 1 THEN n ELSE n", '"a", "b", "cc"', "the letters of"),
    ],
)
def test_a_line_that_tells_nodes_apart_is_named(
    reduced, monkeypatch, is_compiled, choice, members, reason
):
    monkeypatch.setenv("QUORATE_COMPILE", "always" if is_compiled else "auto")
    step = rf"Next == \E n \in Node \ up : up' = up \cup {{{choice}}}"
    result = reduced("VARIABLE up", "Init == up = {}", step, members=members)
    assert result.verdict.name == "HOLDS"
    assert bool(result.search.reduction.symmetric) == (not reason)
    obstacles = result.search.symmetry_obstacles
    assert [(reason in it.text, it.line) for it in obstacles[:1]] == [(True, 6)] * bool(reason)


def test_a_node_that_a_constant_singles_out_is_not_permuted(reduced):
    leader = r"Leader == CHOOSE n \in Node : TRUE"
    claim = r"Follows == Leader \in up \/ Cardinality(up) < 3"
    result = reduced(*HISTORY, leader, claim, cfg="INVARIANT Follows")
    assert result.search.reduction.symmetric == (("b", "c"),)
    assert result.distinct_states == 6


def test_a_checkpoint_is_refused(reduced, tmp_path):
    with pytest.raises(UsageError, match="--no-reduce"):
        reduced(*HISTORY, checkpoint=tmp_path / "saved")


def test_a_large_set_of_the_configuration_tells_nodes_apart(reduced):
    others = ", ".join(f"k{number}" for number in range(510))
    lines = "CONSTANT Ok", "VARIABLE x", r"Init == x \in Node", "Next == x' = x", r"In == x \in Ok"
    result = reduced(*lines, cfg=f"Ok = {{a, b, {others}}} INVARIANT In")
    assert result.verdict.name == "VIOLATED"


def test_an_endless_search_for_one_claim_does_not_hide_the_violation_of_another(
    reduced, monkeypatch
):
    monkeypatch.setattr(reducing, "TRIAL_STATES", 10)
    steps = r"Next == (x' = x + 1 /\ y' = y) \/ (y' = y + 1 /\ x' = x)"
    claims = "Natural == x >= 0", "Small == x + y < 20"
    lines = "VARIABLES x, y", r"Init == x = 0 /\ y = 0", steps, *claims
    (violation,) = reduced(*lines, cfg="INVARIANTS Natural Small", max_states=None).violations
    assert (violation.property, len(violation.trace)) == ("Small", 21)


def test_a_reduced_result_says_that_quantifiers_ran_in_one_order(reduced):
    claim = r"Some == \E n \in Node : n \in up \/ up = {}"
    result = reduced(*HISTORY, claim, cfg="INVARIANT Some")
    assert any("only in another order" in text for text in result.not_checked)


def test_a_constant_choice_is_named(reduced):
    first = r"First == CHOOSE n \in Node : TRUE"
    start = "Init == up = {First} /\\ history = <<>>"
    result = reduced(HISTORY[0], first, start, *HISTORY[2:], cfg="INVARIANT Small")
    assert result.search.reduction.symmetric == (("b", "c"),)
    assert "CHOOSE (M.tla:5) keeps a out of every symmetry" in result.search.reduction.obstacles


def test_an_operator_that_reads_names_is_named(reduced):
    named = r'Named == \A n \in up : ToString(n) # "d"'
    result = reduced("INSTANCE TLC", *HISTORY, named, cfg="INVARIANT Named")
    assert "ToString (M.tla:11) rules out symmetry" in result.search.reduction.obstacles


INDEPENDENT = (
    "VARIABLES x, y, z",
    "Init == x = 0 /\\ y = 0 /\\ z = 0",
    "X == x < 9 /\\ x' = x + 1 /\\ UNCHANGED <<y, z>>",
    "Y == y < 9 /\\ y' = y + 1 /\\ UNCHANGED <<x, z>>",
    "Z == z < 9 /\\ z' = z + 1 /\\ UNCHANGED <<x, y>>",
    "Next == X \\/ Y \\/ Z",
    "Small == x <= 9",
)


@pytest.mark.slow
def test_a_large_module_skips_the_orders_of_independent_steps(reduced, monkeypatch):
    assert reduced(*INDEPENDENT, cfg="INVARIANT Small").distinct_states == 1000
    monkeypatch.setattr(reducing, "TRIAL_STATES", 100)
    result = reduced(*INDEPENDENT, cfg="INVARIANT Small")
    assert (result.verdict.name, result.never_taken()) == ("HOLDS", [])
    assert result.distinct_states < 100


STAMPED = """
from dataclasses import dataclass
from typing import Annotated
from quorate.language import *

@dataclass
class Server:
    term: int
    stamp: int
    seen: list[int]

@record
class Vote:
    term: int
    sent_at: int

class Stamped(Spec):
    nodes: Nodes = parameter(2)
    servers: dict[Node, Server]
    votes: {votes}

    def init(self) -> None:
        self.servers = {{n: Server(0, 0, []) for n in self.nodes}}
        self.votes = set()

    @action
    def tick(self, n: Node) -> None:
        later = self.servers[n].stamp + 1
        self.servers[n].stamp = later
        self.servers[n].term = (self.servers[n].term + 1) % 4

    @action
    def vote(self, n: Node) -> None:
        require({guard})
        self.servers[n].seen.append(self.servers[n].stamp)
        self.votes.add(Vote(self.servers[n].term, {time}))

    @witness
    def voted(self) -> bool:
        return any(vote.term == 1 for vote in self.votes)

    @invariant
    def low(self) -> bool:
        return all(vote.term < {most} for vote in self.votes)
"""


@pytest.fixture
def stamped(tmp_path):
    def search(guard="True", most=4, time="self.servers[n].stamp", votes="set[Vote]"):
        path = tmp_path / f"stamped_{tmp_path.name}.py"
        path.write_text(STAMPED.format(guard=guard, most=most, time=time, votes=votes))
        options = {"reduce": True, "symmetry": False, "confirm": 0.2, "max_states": 1000}
        return check(str(path), trace_dir=tmp_path, **options).evidence

    return search


@pytest.mark.slow
def test_the_unread_fields_of_a_class_make_no_search_endless(stamped):
    result = stamped().result
    assert result.search.reduction.left_out == ("Server.seen", "Server.stamp", "Vote.sent_at")
    assert (result.verdict.name, result.distinct_states) == ("HOLDS", 4 * 4 * 2**4)
    assert result.properties["voted"].name == "REACHED"


@pytest.mark.slow
def test_a_counterexample_has_the_unread_fields(stamped):
    report = stamped(most=3)
    (violation,) = report.result.violations
    servers, votes = violation.trace.states[-1]
    assert [(vote.term, vote.sent_at) for vote in votes] == [(3, 3)]
    assert sorted(list(server.seen) for server in servers.values()) == [[], [3]]
    assert '"sent_at"' in report.saved["low"].read_text()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("guard", "left_out"),
    [
        ("len(self.votes) < 3", ("Server.seen",)),
        ("self.servers[n].stamp != 7", ("Server.seen", "Vote.sent_at")),
        ("all(self.servers[k] == self.servers[n] for k in self.nodes)", ("Vote.sent_at",)),
    ],
)
def test_a_field_stays_if_it_is_read_or_tells_records_apart(stamped, guard, left_out):
    assert stamped(guard).result.search.reduction.left_out == left_out


def test_a_run_that_fails_in_an_unread_field_is_no_counterexample(stamped):
    result = stamped(most=3, time="6 // (3 - self.servers[n].stamp)").result
    assert [violation.kind for violation in result.violations] == ["bounds"]
    assert result.search.reduction.left_out == ()


@pytest.mark.slow
def test_a_bound_on_a_set_tells_its_records_apart(stamped):
    result = stamped(votes="Annotated[set[Vote], at_most(4)]").result
    assert [violation.kind for violation in result.violations] == ["bounds"]


def test_searches_that_take_turns_report_the_furthest(reduced, monkeypatch):
    monkeypatch.setattr(reducing, "TRIAL_STATES", 50)
    turns = iter([50, 1])
    monkeypatch.setattr(
        reducing, "_at_most", lambda limits, _: replace(limits, max_states=next(turns, 1))
    )
    endless = "VARIABLES up, x", r"Init == up = {} /\ x = 0", r"Next == x' = x + 1 /\ up' = up"
    result = reduced(
        *endless, "A == x >= 0", r"B == up = {} /\ x >= 0", cfg="INVARIANTS A B", max_states=1
    )
    assert result.cut_short
    assert result.distinct_states >= 50
