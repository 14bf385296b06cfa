"""A search that is divided among parts ends like that of one machine, also if a part is lost."""

import contextlib
import functools
import itertools
import pickle

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import check, explore, width_choice
from quorate.checkers.specs.explorer.distributed import actors as team
from quorate.checkers.specs.explorer.distributed import shard
from quorate.checkers.specs.explorer.distributed.driver import DistributedStateStore
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.ray import connection
from quorate.tests.checkers.specs.explorer.bfs.test_search import counts
from quorate.tests.checkers.specs.explorer.narrowing.test_widening import journal
from quorate.tests.checkers.specs.explorer.store.small import (
    checker,
    facts,
    fast_instances,
    instance,
    move_store,
    plain_result,
    squeeze,
    widened,
)
from quorate.tests.depth import by_depth
from quorate.tests.generated.ir.specs import random_spec


class Hosts:
    """A team in this process. The calls whose numbers are `lost` find their host dead."""

    lost = ()

    def __init__(self, _, size):
        self.size = size
        self.hosts = [None] * size
        self.calls = itertools.count()

    def seats(self):
        self.hosts = [host or shard.ShardHost() for host in self.hosts]
        return [team.RayActorBudget(1 + number % 2, 1 << 30) for number in range(self.size)]

    def call(self, method, arguments, **options):
        answers = []
        for number, given in enumerate(pickle.loads(pickle.dumps(arguments))):
            if next(self.calls) in self.lost:
                self.hosts[number].end()
                self.hosts[number] = None
                raise team.ActorLostError
            if given is not None:
                answers.append(getattr(self.hosts[number], method)(*given, **options))
        return pickle.loads(pickle.dumps(answers))

    def exchange(self, *, expand):
        sent = self.call("call", [("send",)] * self.size, expand=expand)
        return self.call("call", [("absorb", *parcels) for parcels in zip(*sent, strict=True)])

    def close(self):
        for host in filter(None, self.hosts):
            host.end()


@pytest.fixture(autouse=True)
def _without_ray(monkeypatch):
    monkeypatch.setattr(connection, "connect", lambda _: contextlib.nullcontext())
    monkeypatch.setattr(team, "RayShardHosts", Hosts)
    monkeypatch.setattr(shard, "object_code", functools.cache(shard.object_code))


@pytest.mark.slow
@pytest.mark.parametrize("name", fast_instances("raft-membership/two-servers"))
def test_built_in_instances(name, monkeypatch):
    plain = plain_result(name)
    for actors in (1, 2, 4):
        assert facts(checker(name)(cluster="local", actors=actors)) == facts(plain)
    squeeze(monkeypatch, most=max(64, plain.distinct_states // 20))
    monkeypatch.setattr(Hosts, "lost", {20 + 3 * plain.depth})
    assert facts(checker(name)(cluster="local", actors=3, workers=None)) == facts(plain)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(12, 300)))
def test_generated_specs(seed, monkeypatch):
    subject = widened(random_spec(seed)) if seed % 2 else Instance.from_ir(random_spec(seed))
    options = {"deadlock": seed % 3 == 0, "max_depth": 8, "witness_traces": True}
    plain = explore(subject, **options)
    monkeypatch.setattr(Hosts, "lost", {seed % 40})
    assert facts(explore(subject, cluster="local", actors=2, **options)) == facts(plain)


@pytest.mark.slow
@pytest.mark.parametrize("worth", [0, 1])
def test_parts_go_on_after_a_look_at_the_widths_and_after_a_widening(worth, monkeypatch):
    plain = explore(journal(), once=True)
    monkeypatch.setattr(check, "_pilot_states", lambda _: 5)
    monkeypatch.setattr(check, "_WORTH", worth)
    monkeypatch.setattr(width_choice, "_ROUNDS", 0)
    parted = explore(journal(), cluster="local", actors=2, once=True)
    assert counts(parted) == counts(plain)
    assert (parted.resources.state_bits < plain.resources.state_bits) == bool(worth)


@pytest.mark.slow
@pytest.mark.parametrize("call", range(0, 110, by_depth(11, 1)))
def test_a_part_may_be_lost_at_any_call(call, monkeypatch, caplog):
    plain = explore(instance(wide=True), witness_traces=True)
    monkeypatch.setattr(Hosts, "lost", {call})
    divided = explore(instance(wide=True), witness_traces=True, cluster="local", actors=2)
    assert facts(divided) == facts(plain)
    assert divided.resources.exchanged_bytes or "lost" in caplog.text


def test_parts_that_keep_dying_end_the_search(monkeypatch):
    monkeypatch.setattr(Hosts, "lost", range(30, 10**6))
    result = explore(instance(), cluster="local", actors=2, symmetry=True)
    assert result.verdict is Verdict.INCONCLUSIVE
    assert result.reason == f"the cluster lost a worker 4 times at depth {result.depth}"


@pytest.mark.slow
def test_a_checkpoint_keeps_its_parts(tmp_path, monkeypatch):
    plain = plain_result("zab/two-servers")
    squeeze(monkeypatch)
    checker("zab/two-servers")(cluster="local", actors=3, checkpoint=tmp_path, max_states=150)
    with pytest.raises(UsageError, match="of 3 actors: resume it with --cluster"):
        checker("zab/two-servers")(resume=tmp_path)
    assert facts(checker("zab/two-servers")(cluster="local", resume=tmp_path)) == facts(plain)


def test_partial_order_reduction_is_refused_before_the_search():
    with pytest.raises(UsageError, match="one machine only: add --no-partial-order"):
        explore(instance(), cluster="local", partial_order=True)


def test_parts_go_on_from_adopted_levels(monkeypatch):
    plain = explore(instance(wide=True))
    moved = move_store(
        monkeypatch,
        4,
        lambda s: DistributedStateStore(s.space._team, s.space._program, None, None, None),
    )
    assert counts(explore(instance(wide=True), cluster="local", actors=2)) == counts(plain)
    assert moved
