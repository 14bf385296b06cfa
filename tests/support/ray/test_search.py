"""The explorer's actors on two Ray nodes. The tests of its `store/` have the many cases."""

import json
import os
import signal

import pytest
from typer.testing import CliRunner

from quorate.checkers.specs.explorer.distributed import actors as team
from quorate.cli.commands.table import app
from quorate.support.ray.connection import connect
from quorate.tests.checkers.specs.explorer.queries.test_shortest_runs import SHORTEST, ends_of_runs
from quorate.tests.checkers.specs.explorer.store.small import checker, facts, fast_instances
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.support.ray.isolated import on_two_nodes, private_folder

SPEC = """
from quorate.language import Spec, action, invariant, require

class Jugs(Spec):
    poured: list[int] = []

    @action
    def pour(self, large: bool) -> None:
        require(len(self.poured) < 7)
        self.poured.append(5 if large else 3)

    @invariant
    def not_23(self) -> bool:
        return sum(self.poured) != 23
"""


def _instances(names, actors, *, killed):
    """Compare with one machine. All searches share one team, since actors are slow to start."""
    exchange = team.RayShardHosts.exchange
    made = team.RayShardHosts
    with connect("local") as cluster:
        shared = made(cluster, actors)
        rounds = []

        def killing(self, *, expand):
            rounds.append(expand)
            if killed and len(rounds) == 3:
                (pid,) = self._get([self.handles[-1].__ray_call__.remote(lambda _: os.getpid())])
                os.kill(pid, signal.SIGKILL)
            return exchange(self, expand=expand)

        shared.exchange = lambda *, expand: killing(shared, expand=expand)
        shared.close = lambda: None
        team.RayShardHosts = lambda *_: shared
        try:
            for name in names:
                rounds.clear()
                before = list(shared.handles)
                divided = checker(name)(cluster="local", workers=None)
                assert facts(divided) == facts(checker(name)()), name
                assert not killed or len(rounds) >= 3 or name != names[0]
                assert not killed or len(rounds) < 3 or shared.handles[-1] is not before[-1]
            assert killed or ends_of_runs(cluster="local") == SHORTEST
            assert len({place.node_id for place in shared._places}) == min(2, actors)
        finally:
            team.RayShardHosts = made
            made.close(shared)


@on_two_nodes
def _compare(names, actors, killed):
    _instances(names, actors, killed=killed)


@pytest.mark.slow
@pytest.mark.parametrize("actors", [1, *when_deep(2, 4)])
def test_fast_instances(actors):
    names = fast_instances("batch/chain")
    for start in range(0, len(names), 25):  # Each call has to end within `isolated.PATIENCE`.
        _compare(names=names[start : start + 25], actors=actors, killed=False)


@pytest.mark.slow
def test_an_actor_is_killed_on_the_way():
    first = by_depth("two-phase-commit/rms-5-symmetric", "zab/two-servers")
    _compare(names=fast_instances(first)[::10], actors=2, killed=True)


@pytest.mark.slow
@on_two_nodes
def test_a_spec_that_only_the_driver_can_see():
    folder = private_folder()
    (folder / "jugs.py").write_text(SPEC)
    words = ["check", str(folder / "jugs.py"), "--json", "-", "--trace-dir", str(folder)]
    alone, divided = (
        CliRunner().invoke(app, words + more) for more in ([], ["--cluster", "local"])
    )
    assert (alone.exit_code, divided.exit_code) == (1, 1)
    alone = json.loads(alone.stdout)
    divided = json.loads(divided.stdout)
    assert divided["exchanged_bytes"] > 0
    for key in ("distinct_states", "generated_states", "levels", "violations"):
        assert divided[key] == alone[key]
