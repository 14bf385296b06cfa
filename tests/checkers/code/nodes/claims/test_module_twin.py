"""The same claims, as a class and as a module, give the same verdicts on the same runs."""

from enum import Enum
from random import Random
from typing import NamedTuple

import pytest

from quorate.harness.nodes.reports import Compacted, NotDurable
from quorate.language import (
    Map,
    Node,
    Nodes,
    Seq,
    Set,
    Spec,
    action,
    derives,
    each,
    empty,
    invariant,
    parameter,
    step_property,
    volatile,
)
from quorate.language.cpython_fallback import under_cpython
from quorate.tests.checkers.code.nodes.claims import modules
from quorate.tests.checkers.code.nodes.claims.reporting import Reporter
from quorate.tests.depth import by_depth

CLAIMS = "INVARIANTS OneLeader EverOneLeader Matching StoredOnce Sent PROPERTY TermsGrow"


class Role(Enum):
    FOLLOWER = 0
    LEADER = 1


class Payload(Node):
    pass


class Entry(NamedTuple):
    term: int
    value: Payload


class Logs(Spec):
    servers: Nodes = parameter(3)
    values: Nodes[Payload] = parameter(1)
    term: Map[Node, int] = each(0)
    role: Map[Node, Role] = volatile(each(Role.FOLLOWER))
    log: Map[Node, Seq[Entry]] = each(empty())
    messages: Set[int] = empty()
    leaders: Set[tuple[int, Node]] = empty()

    @action
    def lead(self, server: Node):
        self.role[server] = Role.LEADER

    def leading(self):
        return [(self.term[s], s) for s in self.servers if self.role[s] is Role.LEADER]

    @derives("leaders")
    def next_leaders(self):
        for leader in self.leading():
            self.leaders.add(leader)

    @invariant
    def OneLeader(self):  # noqa: N802
        return len({term for term, _ in self.leading()}) == len(self.leading())

    @invariant
    def EverOneLeader(self):  # noqa: N802
        return len({term for term, _ in self.leaders}) == len(self.leaders)

    @invariant
    def Matching(self):  # noqa: N802
        logs = [list(self.log[server]) for server in self.servers]
        return all(
            a[n].term != b[n].term or a[: n + 1] == b[: n + 1]
            for a in logs
            for b in logs
            for n in range(min(len(a), len(b)))
        )

    @invariant
    def StoredOnce(self):  # noqa: N802
        logs = (self.log[server] for server in self.servers)
        return all(len({entry.value for entry in log}) == len(log) for log in logs)

    @invariant
    def Sent(self):  # noqa: N802
        return all(not self.log[server] or len(self.messages) > 0 for server in self.servers)

    @step_property
    def TermsGrow(self, after):  # noqa: N802
        return all(after.term[server] >= self.term[server] for server in self.servers)


def run(random):
    """Yield the events of three nodes that crash, and now and then break a claim."""
    terms = dict.fromkeys((1, 2, 3), 0)
    logs = {host: [] for host in terms}
    down = set(terms)
    for _ in range(40):
        host = random.choice(list(terms))
        if host not in down and random.random() < 0.15:
            down.add(host)
            yield random.choice(["crash", "cut"]), host, {}
            continue
        old = terms[host]
        term = terms[host] = max(0, old + random.choice([0, 0, 0, 1, 1, 2, -1]))
        log = logs[host]
        if log and random.random() < 0.3:
            shown = Compacted(1, log[1:], log[0])
        else:
            entry = {"term": term, "value": f"value{random.randrange(1, 9)}"}
            shown = logs[host] = random.choice(
                [log, [*log, entry], random.choice([*logs.values()])]
            )
        state = {
            "term": NotDurable(term, old) if random.random() < 0.1 else term,
            "role": random.choice(["follower", "follower", "leader"]),
            "log": shown,
        }
        yield "start" if host in down else "report", host, state
        down.discard(host)


@pytest.mark.slow
@pytest.mark.parametrize("servers", ["{server1, server2, server3}", "{1, 2, 3}"])
def test_a_class_and_a_module_agree_after_every_event(tmp_path, servers):
    of_class = Reporter(under_cpython(Logs))
    of_module = Reporter(
        modules.instance_with(tmp_path, CLAIMS, servers),
        fresh=["Value"],
        volatile=["role"],
        unbounded=["MaxTerm"],
        derives={"leaders": "NextLeaders"},
    )
    broken = set()
    for seed in range(by_depth(25, 500)):
        of_class.begin()
        of_module.begin()
        for number, (kind, host, state) in enumerate(run(Random(seed))):
            expected = getattr(of_class, kind)(host, **state)
            assert set(getattr(of_module, kind)(host, **state)) == set(expected), (seed, number)
            broken.update(expected)
    assert of_class.coverage().undefined == of_module.coverage().undefined
    undoubted = broken.difference(of_class.coverage().undefined)
    assert undoubted == set(of_class.coverage().judged) == set(of_module.coverage().judged)
    assert len(broken) == 5
    assert of_class.coverage().lacking == of_module.coverage().lacking == {"Sent": ("messages",)}
