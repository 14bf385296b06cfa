"""Tasks on a cluster end as they do in local processes, and survive the loss of a worker."""

import itertools
import os
import subprocess
from contextlib import ExitStack, chdir, closing
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import psutil
import pytest

from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached
from quorate.support.processes import PoolInterrupted, ProcessDied, ProcessPool
from quorate.support.ray.connection import connect
from quorate.support.ray.pool import RETRIES, pool_on
from quorate.tests.depth import when_deep
from quorate.tests.support.ray.isolated import (
    alone,
    another_node,
    head_without_cores,
    on_two_nodes,
    private_folder,
)
from quorate.tests.support.ray.tasks import (
    act,
    fail_and_hang_in,
    hang_in,
    listed,
    lose,
    until,
    wait_in,
)


@pytest.mark.slow
@on_two_nodes
def test_results_and_failures_are_those_of_a_local_pool():
    def ends(pool):
        limit = {"hang": 0.1}
        pool = replace(pool, ordered=True, capture=True, time_limit=lambda t: limit.get(t, 600))
        run = pool.run(act, ["a/b", "raise", "exit", "hang", Path("/c")])
        return [(e.value, repr(e.error), getattr(e.error, "last_line", "")) for e in run]

    with connect("local") as cluster, pool_on(cluster, []) as pool:
        found = ends(pool)
        assert found == ends(ProcessPool(2))
        assert found[2] == (None, "ProcessDied('exit status 7')", "last words")
        late = replace(pool, deadline=Deadline(0.2)).run(act, ["hang"] * 4)
        assert [type(one.error) for one in late] == [LimitReached] * 4


@pytest.mark.slow
@pytest.mark.parametrize("lost_nodes", [0, *when_deep(1)])
@on_two_nodes
def test_all_cores_work_and_endless_tasks_go_on(tmp_path, lost_nodes):
    def lose_the_node():
        if len(list(tmp_path.iterdir())) >= 3 + lost_nodes:
            node.close()
            (tmp_path / "go").touch()

    with connect("local") as cluster, ExitStack() as node:
        for _ in range(lost_nodes):
            node.enter_context(another_node())
        with pool_on(cluster, []) as pool:
            pool = replace(pool, reuse=True, ordered=True, on_wait=lose_the_node)
            with closing(pool.run(wait_in, itertools.repeat(bytes(tmp_path)))) as endless:
                processes = {one.result() for one in itertools.islice(endless, 50)}
    assert len(processes) < 25  # they are used again


@on_two_nodes
def test_tasks_end_with_their_run_and_those_in_the_queue_never_begin(tmp_path):
    def give_up():
        if len(list(tmp_path.iterdir())) >= 3:
            raise KeyboardInterrupt

    with connect("local") as cluster, pool_on(cluster, []) as pool:
        with pytest.raises(KeyboardInterrupt):
            next(replace(pool, on_wait=give_up).run(hang_in, itertools.repeat(bytes(tmp_path))))
        until(lambda: not any(psutil.pid_exists(int(one.name)) for one in tmp_path.iterdir()))
        assert [one.result() for one in pool.run(act, ["later"] * 9)] == ["later"] * 9
    assert len(list(tmp_path.iterdir())) == 3


@pytest.mark.slow
@on_two_nodes
def test_an_interrupt_waits_for_a_task_with_a_finding(tmp_path):
    from ray.experimental.internal_kv import _internal_kv_list

    def give_up():
        if any(tmp_path.iterdir()) and any(b"/" in key for key in _internal_kv_list("quorate-")):
            raise KeyboardInterrupt

    with connect("local") as cluster, pool_on(cluster, []) as pool:
        pool = replace(pool, on_wait=give_up, is_interruptible=lambda _: True)
        with pytest.raises(PoolInterrupted) as raised:
            next(pool.run(fail_and_hang_in, [bytes(tmp_path)]))
        assert (raised.value.values, _internal_kv_list("quorate-")) == (["its trace"], [])


@pytest.mark.slow
@on_two_nodes
def test_the_task_of_a_lost_worker_is_done_again_but_not_for_ever(tmp_path):
    cases = [("worker", 1), ("process", 1), ("process", 99)]
    tasks = [(bytes(tmp_path / str(number)), *case) for number, case in enumerate(cases)]
    with connect("local") as cluster, pool_on(cluster, []) as pool:
        worker, process, hopeless = replace(pool, ordered=True).run(lose, tasks)
    assert (worker.result(), process.result()) == (2, 2)
    assert isinstance(hopeless.error, ProcessDied)
    assert "SIGKILL" in str(hopeless.error)
    assert (tmp_path / "2").stat().st_size == 1 + RETRIES


@on_two_nodes
def test_sources_and_tracked_files_travel_and_are_removed_afterwards():
    folder = private_folder()
    wanted = ["a.py", "deep/manifest.toml", "tracked.json"]
    for name in (*wanted, "untracked.key", ".hidden/b.py", "env/pyvenv.cfg", "env/c.py"):
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).touch()
    for command in (["init", "-q"], ["add", "tracked.json"]):
        subprocess.run(["git", *command], cwd=folder, check=True)
    with connect("local") as cluster, chdir(folder), pool_on(cluster, [folder]) as pool:
        ((names, told, mirror),) = (one.result() for one in pool.run(listed, [folder]))
        assert os.path.exists(mirror)
    assert (names, told) == (wanted, f"in {folder}/")
    until(lambda: not os.path.exists(mirror))


@pytest.mark.slow
@pytest.mark.parametrize("scales", [True, *when_deep(False)])
@alone
def test_a_cluster_without_cores_is_asked_for_one(scales):
    import ray
    from ray.autoscaler.v2.sdk import get_cluster_resource_state

    def autoscale(*given, wait=ray.wait, **options):
        state = get_cluster_resource_state(ray._raylet.GcsClient(address=address))
        if state.pending_resource_requests and spare:
            stack.enter_context(spare.pop())
        return wait(*given, **options)

    with head_without_cores() as (address, node), ExitStack() as stack:
        spare = [node]
        if not scales:
            os.environ["QUORATE_CLUSTER_WAIT"] = "0"
            stack.enter_context(pytest.raises(UsageError, match="none has joined within 0 s"))
        with (
            patch.object(ray, "wait", autoscale),
            connect(address) as cluster,
            pool_on(cluster, []) as pool,
        ):
            assert [task.result() for task in pool.run(act, ["done"])] == ["done"]
            other = replace(pool, site=replace(pool.site, version="another Quorate"))
            (refused,) = other.run(act, ["done"])
            assert "install another Quorate" in str(refused.error)
