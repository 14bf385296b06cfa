"""The monitor on a user's specs: ranges, plain Python variables, hosts and rules."""

from dataclasses import dataclass, field
from typing import Annotated

import pytest

from quorate.language import (
    Map,
    Node,
    Nodes,
    Seq,
    Set,
    Spec,
    UsageError,
    action,
    at_most,
    between,
    choose,
    crash,
    derives,
    each,
    empty,
    for_nodes,
    instantiate,
    invariant,
    parameter,
    request,
    start,
    step_property,
    timeout,
    volatile,
)
from quorate.language.cpython_fallback import under_cpython
from quorate.language.declare.strings import named_strings
from quorate.models.environment import CrashRestart
from quorate.tests.checkers.code.nodes.claims.reporting import Reporter
from quorate.traces.partial_states import IGNORE

Ballot = Annotated[int, between(0, "ballots - 1")]


class Proposal(Node):
    pass


class Voting(Spec):
    voters: Nodes = parameter(2)
    values: Nodes[Proposal] = parameter(1)
    ballots: int = parameter(2)
    vote: Map[Node, Map[Ballot, Proposal | None]] = each(each(None))
    proposed: Set[Proposal] = empty()

    @request
    def propose(self, voter: Node, value: Proposal) -> None:
        self.proposed.add(value)

    @derives("proposed", on="propose")
    def proposals(self, value):
        self.proposed.add(value)

    @for_nodes(always=True)
    @invariant
    def valid(self) -> bool:
        return all(
            value in self.proposed or self.vote[voter][ballot] != value
            for voter in self.voters
            for ballot in range(self.ballots)
            for value in self.values
        )


@pytest.mark.slow
@pytest.mark.parametrize("make", [instantiate, under_cpython])
@pytest.mark.parametrize("invented", ["value9", b"junk"])
def test_ranges_cover_what_each_run_reports(make, invented):
    cluster = Reporter(make(Voting))
    for _ in range(2):
        cluster.begin()
        cluster.all_report(vote={}).request(1, "propose", value="value8")
        assert not cluster.report(1, vote={"30": "value8"})
        assert cluster.report(2, vote={"31": invented}) == ["valid"]


def test_a_range_that_cannot_cover_the_reports_is_named():
    cluster = Reporter(under_cpython(Voting)).all_report(vote={10**12: "value9"})
    assert "`ballots`" in cluster.coverage().undefined["valid"]


class Limits(Spec):
    capacity: int = parameter(2)
    queue: Annotated[Seq[int], at_most("capacity")] = empty()
    fixed: Annotated[int, between(0, 3)] = 0
    free: int = 0

    @invariant
    def fits(self):
        return len(self.queue) < 1 + self.capacity

    @invariant
    def fits_range(self):
        return len(self.queue) in range(self.capacity + 1)

    @invariant
    def fixed_is_even(self):
        return all(self.fixed != odd for odd in range(1, 4, 2))

    @invariant
    def free_is_even(self):
        return all(self.free != odd for odd in range(1, self.capacity, 2))

    @invariant
    def divides(self):
        return 10 // (5 - self.free) > 0


def test_widening_never_makes_a_claim_pass_silently():
    cluster = Reporter(under_cpython(Limits), others=["store"])
    assert not cluster.start(1, queue=[0], fixed=2, free=0)
    assert not cluster.coverage().undefined
    assert cluster.report(1, queue=[0, 0, 0], fixed=5, free=5) == ["fits"]
    assert cluster.coverage().judged == ("fits",)
    assert "ZeroDivisionError" in cluster.coverage().undefined["divides"]


@dataclass
class Account:
    balance: int = 0
    entries: list[int] = field(default_factory=list)

    def adds_up(self):
        return sum(self.entries) == self.balance


class Bank(Spec):
    LIMIT = 100

    def __init__(self):
        self.accounts = {"east": Account(), "west": Account()}
        self.mode = {"east": "closed", "west": "closed"}
        self.changes = []

    @invariant
    def adds_up(self):
        assert all(account.adds_up() for account in self.accounts.values())

    @invariant
    def modest(self):
        return sum(self.changes) < self.LIMIT

    @invariant
    def one_serves(self):
        return list(self.mode.values()) != ["serving", "serving"]

    @step_property
    def only_appends(self, after):
        old = self.accounts["east"].entries
        return after.accounts["east"].entries[: len(old)] == old


@derives("changes")
def turnover(before: Bank, spec: Bank):
    if change := spec.accounts["east"].balance - before.accounts["east"].balance:
        spec.changes.append(abs(change))


def test_plain_variables_are_pythons_own_objects():
    cluster = Reporter(under_cpython(Bank), others=["east", "west"]).all_report(accounts=[0, []])
    assert not cluster.report(1, accounts={"balance": 60, "entries": [60]})
    assert cluster.report(2, accounts=Account(1, [2])) == ["adds_up"]
    assert cluster.report(1, accounts=[0, []]) == ["adds_up", "modest", "only_appends"]
    assert cluster.state["changes"] == (60, 60)


def test_a_string_that_is_nearly_the_specs_is_doubted():
    cluster = Reporter(under_cpython(Bank), others=["east", "west"])
    cluster.all_report(mode="serving".title())  # A literal in this file would be the spec's.
    assert "never 'serving'" in cluster.coverage().undefined["one_serves"]


class Reader(Node):
    pass


class Roles(Spec):
    writers: Nodes = parameter(2)
    readers: Nodes[Reader] = parameter(2)
    written: Map[Node, Seq[int]] = each(empty())
    reading: dict[Reader, Node] = volatile({})
    acks: Map[Node, bool] = volatile(each(False))
    fallen: Set[Reader] = empty()
    troubles: int = 0
    swept: bool = False

    @crash
    def fall(self, reader: Reader):
        self.fallen.add(reader)

    @action
    def sweep(self):
        self.swept = True

    @derives("fallen", on="fall")
    def has_fallen(self, reader):
        self.fallen.add(reader)

    @derives("troubles", on=(crash, timeout))
    def has_trouble(self):
        self.troubles += 1

    @derives("swept", on="sweep")
    def has_swept(self):
        self.swept = True

    @invariant
    def unswept(self):
        return not self.swept

    @invariant
    def agree(self):
        return all(a[:1] == b[:1] for a in self.written.values() for b in self.written.values())


def roles():
    options = {"hosts": ["writers", "readers"], "others": ["chief"], "colocated": True}
    cluster = Reporter(under_cpython(Roles), **options)
    cluster.start(1, acks={2: True})
    cluster.start(2, written=[IGNORE], reading=None)
    cluster.start(3, written=[IGNORE], reading=1)
    return cluster


def test_hosts_own_the_entries_of_their_nodes_and_whole_variables():
    cluster = roles()
    assert str(cluster.state["reading"]) == "{reader2: writer1}"
    cluster.crash(3)
    assert not cluster.state["reading"]
    assert any(cluster.state["acks"].values())
    cluster.crash(1)
    assert not any(cluster.state["acks"].values())
    assert [reader.name for reader in cluster.state["fallen"]] == ["reader2"]
    assert cluster.state["troubles"] == 2
    with pytest.raises(UsageError, match="chief and writer1 both report `acks`"):
        cluster.report(2, acks=True)


def test_unknown_elements_and_rules_that_cannot_run_are_lacking():
    assert roles().coverage().lacking == {"unswept": ("swept",), "agree": ("written",)}


def test_a_reported_variable_replaces_its_rule():
    cluster = roles()
    cluster.report(1, troubles=7)
    cluster.report(2)
    assert cluster.state["troubles"] == 7


@pytest.mark.parametrize(
    ("decorator", "message"),
    [
        (derives("propsed"), "did you mean 'proposed'"),
        (derives("proposed", on="propse"), "did you mean 'propose'"),
        (derives("proposed", on="propose"), "did you mean 'value'"),
    ],
)
def test_a_wrong_name_in_a_rule_is_refused(decorator, message):
    class Mistaken(Voting):
        @decorator
        def proposals(self, valu):
            pass

    with pytest.raises(UsageError, match=message):
        Reporter(under_cpython(Mistaken))


class Chained(Spec):
    count: int = 0
    inverse: int = 0
    copy: int = 0

    @derives("copy")
    def copies(self):
        self.copy = self.inverse

    @derives("inverse")
    def inverts(self):
        self.inverse = 12 // self.count

    @invariant
    def exact(self):
        return self.copy * self.count == 12


def test_rules_feed_each_other_and_one_that_raises_is_named():
    cluster = Reporter(under_cpython(Chained), others=["counter"])
    cluster.all_report(count=3).all_report(count=4)
    assert cluster.report(1, count=5) == ["exact"]
    assert not cluster.report(1, count=0)
    assert "the rule inverts raises ZeroDivisionError" in cluster.coverage().undefined["exact"]


def test_rules_add_no_strings_for_a_check_to_try():
    assert not {"up", "crash_node"} & named_strings(CrashRestart)


class Filtered(Spec):
    ballots: int = parameter(2)
    used: Set[Ballot] = empty()
    total: int = 0

    @derives("total")
    def adds_up(self):
        self.total = sum(ballot for ballot in self.used if ballot < self.ballots)

    @invariant
    def even(self):
        return all(ballot % 2 == 0 for ballot in self.used if ballot < self.ballots)

    @invariant
    def small(self):
        return self.total < 3


@pytest.mark.parametrize(
    ("ballot", "doubted"), [(0, set()), (4, {"small"}), (5, {"small", "even"})]
)
def test_a_filter_by_a_bound_is_named_if_it_hides_something(ballot, doubted):
    cluster = Reporter(under_cpython(Filtered), others=["store"]).all_report(used=[ballot])
    assert cluster.coverage().undefined.keys() == doubted


class Token(Spec):
    nodes: Nodes = parameter(3)
    holds: Map[Node, bool] = volatile(each(False))
    holders: Set[Node] = empty()
    coin: bool = False

    @start
    def deal(self):
        first = choose(self.nodes)
        self.holds[first] = True
        self.holders.add(first)
        self.coin = choose([False, True])

    @derives("holders")
    def have_held(self):
        self.holders |= {node for node in self.nodes if self.holds[node]}

    @derives("coin", on=crash)
    def flips(self):
        self.coin = not self.coin

    @invariant
    def stays(self):
        return len(self.holders) == 1

    @invariant
    def heads(self):
        return self.coin


@pytest.mark.parametrize("holder", [1, 2, 3])
def test_the_first_reports_select_the_initial_state(holder):
    cluster = Reporter(under_cpython(Token))
    for host in 2, 3, 1:
        assert not cluster.start(host, holds=host == holder)
    for host in 1, 2, 3:
        assert not cluster.crash(host)
    assert cluster.start(holder % 3 + 1, holds=True) == ["stays"]
    assert cluster.coverage().judged == ("stays",)
    assert "initial value `coin`" in cluster.coverage().undefined["heads"]


class Terms(Spec):
    nodes: Nodes = parameter(2)
    term: Map[Node, int] = each(0)
    widest_gap: int = 0

    @derives("widest_gap")
    def gaps(self):
        self.widest_gap = max(self.widest_gap, max(self.term.values()) - min(self.term.values()))

    @invariant
    def close(self):
        return self.widest_gap < 2


def test_history_keeps_nothing_that_was_assumed_of_a_silent_host():
    cluster = Reporter(under_cpython(Terms)).all_report(term=5)
    assert cluster.report(1, term=7) == ["close"]
