"""Trees, sorted runs and the disk against the reference search, and against the plain table."""

import errno
import os
from typing import Annotated

import pytest

from quorate.checkers.result import PropertyVerdict, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.bfs import search
from quorate.checkers.specs.explorer.control import FILL
from quorate.checkers.specs.explorer.judging import growth
from quorate.checkers.specs.explorer.queries.visited import visited_states
from quorate.checkers.specs.explorer.store import (
    checkpoint,
    flat,
    levels,
    local,
    reorganizing,
    sorting,
)
from quorate.checkers.specs.explorer.store.interface import StateStoreError
from quorate.checkers.specs.explorer.threads import memory
from quorate.language import Spec, action, always_possible, between, instantiate, invariant, require
from quorate.language.instance import Instance
from quorate.tests.checkers.specs.explorer.bfs.test_search import counts, instance
from quorate.tests.checkers.specs.explorer.bfs.test_search_generated import MOST, compare
from quorate.tests.checkers.specs.explorer.store.small import (
    checker,
    facts,
    fast_instances,
    move_store,
    plain_result,
    squeeze,
    widened,
)
from quorate.tests.depth import by_depth, shallow_cases
from quorate.tests.generated.ir.specs import random_spec
from quorate.tests.reference_search import reference_search


def two_phase(rms):
    return 6**rms + 4**rms + 2**rms


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(12, 400)))
def test_generated_specs(seed, monkeypatch):
    ir = random_spec(seed)
    subject = widened(ir) if seed % 2 else Instance.from_ir(ir)
    found = reference_search(subject.evaluator(), ir.properties, max_states=MOST)
    plain = explore(subject, max_depth=30, max_states=20_000)
    squeeze(monkeypatch, most=16)
    result = explore(subject, max_depth=30, max_states=20_000, workers=1 + seed % 3)
    if found.complete:
        compare(subject, found, result)
    if plain.distinct_states < 20_000:
        assert facts(result) == facts(plain)


FEW = "batch/chain", "paxos/acceptors-4-symmetric", "transaction-commit/rms-5"


@pytest.mark.slow
@pytest.mark.parametrize("name", fast_instances(*FEW))
def test_built_in_instances(name, monkeypatch):
    plain = plain_result(name)
    squeeze(monkeypatch, most=max(64, plain.distinct_states // 20))
    assert facts(checker(name)(workers=2)) == facts(plain)


@pytest.mark.slow
def test_the_stored_states_are_those_of_the_reference(monkeypatch):
    subject = checker("zab/two-servers").args[0]
    expected = reference_search(subject.evaluator(), []).states
    squeeze(monkeypatch)
    monkeypatch.setattr(flat, "WIDEST", 0)
    shapes = []
    reshape = levels.FinishedBfsLevels.reshape
    monkeypatch.setattr(
        levels.FinishedBfsLevels, "reshape", lambda *given: shapes.append(reshape(*given)) or 0
    )
    states = visited_states(subject).states
    assert shapes
    assert sorted(expected.values()) == [expected[state] for state in states]
    assert len(set(states)) == len(expected)


@pytest.mark.slow
@shallow_cases("True")
@pytest.mark.parametrize("wide", [False, True])
def test_a_tenth_of_the_memory_is_kept(wide):
    little = explore(
        instance(8, wide=wide), properties=["consistent"], max_memory=3 << 19, workers=1
    )
    assert (little.verdict, little.distinct_states) == (Verdict.HOLDS, two_phase(8))
    assert little.resources.disk_bytes > little.distinct_states
    assert little.resources.engine_bytes < 1.1 * (3 << 19)


@pytest.mark.slow
def test_a_large_search_is_packed_and_takes_all_cores(monkeypatch):
    monkeypatch.setattr(memory, "usable_cores", lambda: 3)
    assert explore(instance(3), properties=[]).resources.workers == 1
    monkeypatch.setattr(local, "ALONE", 0.0)
    result = explore(instance(8), properties=[])
    assert (result.resources.workers, result.distinct_states) == (3, two_phase(8))
    assert result.resources.engine_bytes < 10 * result.distinct_states


@pytest.mark.slow
@pytest.mark.parametrize("workers", [1, 3])
@pytest.mark.parametrize("most", [1, 7, 100, 287, 288])
def test_a_limit_of_states_is_exact(most, workers, monkeypatch):
    squeeze(monkeypatch, most=16)
    result = explore(instance(), properties=[], max_states=most, workers=workers)
    assert (result.distinct_states, sum(result.search.levels)) == (most, most)
    assert result.verdict is (Verdict.HOLDS if most == 288 else Verdict.INCONCLUSIVE)


class Grid(Spec):
    """Every step can be taken back, so most successors are on an earlier level."""

    x: Annotated[int, between(0, 40)] = 0
    y: Annotated[int, between(0, 40)] = 0

    @action
    def move(self, dx: Annotated[int, between(-40, 1)], along_x: bool) -> None:
        require(0 <= (self.x if along_x else self.y) + dx <= 40)
        self.x += dx if along_x else 0
        self.y += 0 if along_x else dx

    @invariant
    def inside(self) -> bool:
        return self.x + self.y <= 80

    @always_possible()
    def home(self) -> bool:
        return self.x == 0


@pytest.mark.slow
def test_states_of_all_earlier_levels_are_known_after_merges(monkeypatch):
    squeeze(monkeypatch, most=200)
    result = explore(instantiate(Grid), workers=2)
    assert (result.verdict, result.distinct_states, result.depth) == (Verdict.HOLDS, 41 * 41, 81)


@pytest.mark.slow
def test_a_graph_that_will_not_fit_is_announced(monkeypatch, caplog):
    monkeypatch.setattr(growth, "_GRAPH", 1 << 24)
    squeeze(monkeypatch, most=200)
    alone = explore(instantiate(Grid), properties=["home"], max_memory=1 << 30)
    assert alone.reason == "the memory limit was reached at 1.0 GiB"
    assert alone.distinct_states < 200
    assert explore(instantiate(Grid), max_memory=1 << 30).distinct_states == 41 * 41
    assert "home will stay undecided" in caplog.text


class Endless(Spec):
    x: int = 0
    y: int = 0

    @action
    def up(self, first: bool) -> None:
        self.x += first
        self.y += not first


@pytest.mark.slow
def test_a_search_that_keeps_growing_does_not_fill_the_disk(monkeypatch):
    monkeypatch.setattr(growth, "_ENDLESS", 1)
    result = explore(instantiate(Endless), max_memory=4 << 20)
    assert result.reason.startswith("values still grow")
    assert result.bounds.growing == ("x", "y")
    meant = explore(instantiate(Endless), max_memory=4 << 20, max_states=result.distinct_states + 5)
    assert meant.distinct_states == result.distinct_states + 5


def test_a_full_disk_ends_the_search_by_name(monkeypatch, tmp_path):
    squeeze(monkeypatch)
    left = iter(range(12))
    write = os.pwrite

    def filling(*given):
        if next(left, None) is None:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        return write(*given)

    monkeypatch.setenv("TMPDIR", str(tmp_path))
    monkeypatch.setattr(os, "pwrite", filling)
    result = explore(instance(4), properties=["consistent"])
    assert result.reason == f"the disk of {tmp_path} failed: No space left on device"
    assert result.properties == {"consistent": PropertyVerdict.INCONCLUSIVE}
    assert not list(tmp_path.iterdir())


def test_a_new_shape_that_finds_no_room_is_given_up(monkeypatch):
    plain = plain_result("zab/two-servers")
    squeeze(monkeypatch)
    monkeypatch.setattr(flat, "WIDEST", 0)
    recode = levels.FinishedBfsLevels._recode
    calls = []

    def failing(*given):
        recode(*given)
        calls.append(given)
        if len(calls) % 3 == 1:
            raise StateStoreError

    monkeypatch.setattr(levels.FinishedBfsLevels, "_recode", failing)
    assert counts(checker("zab/two-servers")()) == counts(plain)
    assert len(calls) > 1


@pytest.mark.slow
def test_many_cores_do_not_use_up_a_small_budget(monkeypatch):
    monkeypatch.setattr(memory, "usable_cores", lambda: 64)
    monkeypatch.setattr(local, "ALONE", 0.0)
    result = explore(instance(7), properties=[], max_memory=16 << 20)
    assert (result.resources.workers, result.distinct_states) == (2, two_phase(7))


@pytest.mark.parametrize("workers", [1, 2])
def test_a_search_that_becomes_thin_goes_back_to_the_table(workers, monkeypatch, tmp_path):
    subject = instantiate(Grid)
    unpack = levels.FinishedBfsLevels.unpack
    depths = []
    plain = explore(subject)
    explore(subject, checkpoint=tmp_path, max_depth=60)
    monkeypatch.setattr(reorganizing, "DEEP", 64)
    monkeypatch.setattr(
        levels.FinishedBfsLevels, "unpack", lambda s: depths.append(len(s.sizes)) or unpack(s)
    )
    assert facts(explore(subject, resume=tmp_path, workers=workers)) == facts(plain)
    assert facts(explore(subject, resume=tmp_path, workers=workers)) == facts(plain)
    assert depths == [65, 81]


def test_a_save_that_runs_out_of_memory_stops_no_worker(monkeypatch, tmp_path, caplog):
    def failing(*_):
        raise MemoryError

    monkeypatch.setattr(sorting.KeySorter, "pack", failing)
    monkeypatch.setattr(search, "MOST_LEVELS", 1)
    result = explore(
        instance(), properties=[], checkpoint=tmp_path, checkpoint_every=1e-9, workers=2
    )
    assert (result.distinct_states, "not saved: out of memory" in caplog.text) == (288, True)


@pytest.mark.slow
def test_a_tree_that_does_not_fit_is_named():
    result = checker("zab/three-epochs")(properties=[], max_memory=1 << 20)
    assert result.reason.endswith("at 1 MiB: the parts that states share cannot go to disk")


@pytest.mark.slow
@shallow_cases("False-False", "True-True")
@pytest.mark.parametrize("wide", [False, True])
@pytest.mark.parametrize("small", [False, True])
def test_a_store_goes_on_from_adopted_levels(wide, small, monkeypatch, tmp_path):
    subject = instance(4, wide=wide)
    plain = explore(subject)
    if small:
        squeeze(monkeypatch)
    moved = move_store(monkeypatch, 6, lambda s: local.LocalStateStore(s.functions, 2, s.budget))
    assert counts(explore(subject)) == counts(plain)
    explore(subject, checkpoint=tmp_path, max_depth=8)
    assert counts(explore(subject, resume=tmp_path)) == counts(plain)
    assert len(moved) == 2


def compressions(monkeypatch):
    """The states of closed levels, and of the batch, each time that flat states move to a tree."""
    compress = levels.FinishedBfsLevels.compress
    seen = []

    def noting(self):
        seen.append((self.total, sum(worker[FILL] for worker in self._pool.workers)))
        return compress(self)

    monkeypatch.setattr(levels.FinishedBfsLevels, "compress", noting)
    return seen


@pytest.mark.slow
def test_states_are_flat_while_they_take_a_small_part_of_the_memory(monkeypatch):
    seen = compressions(monkeypatch)
    subject = instance(6, wide=True)
    assert explore(subject, properties=[], max_memory=1 << 27).distinct_states == two_phase(6)
    assert not seen
    assert explore(subject, properties=[], max_memory=1 << 24).distinct_states == two_phase(6)
    monkeypatch.setattr(flat, "MOST", 1 << 20)
    assert explore(subject, properties=[], max_memory=1 << 27).distinct_states == two_phase(6)
    assert len(seen) == 2


@pytest.mark.slow
@shallow_cases("1-1", "40-3", "150-1")
@pytest.mark.parametrize("workers", [1, 3])
@pytest.mark.parametrize("most", [1, 40, 150])
def test_flat_states_move_to_a_tree_within_a_level(most, workers, monkeypatch):
    plain = plain_result("zab/two-servers")
    seen = compressions(monkeypatch)
    monkeypatch.setattr(local, "flat_capacity", lambda *_: most)
    assert facts(checker("zab/two-servers")(workers=workers)) == facts(plain)
    [(closed, waiting)] = seen
    assert closed <= most
    assert waiting


@pytest.mark.slow
def test_flat_states_that_find_no_room_in_a_tree_stay_readable(monkeypatch, tmp_path, caplog):
    def failing(*_):
        raise MemoryError

    plain = plain_result("zab/two-servers")
    monkeypatch.setattr(levels.FinishedBfsLevels, "_recode", failing)
    monkeypatch.setattr(local, "MOST_LEVELS", 1)
    result = checker("zab/two-servers")(checkpoint=tmp_path, checkpoint_every=1e-9)
    assert (counts(result), "not saved: out of memory" in caplog.text) == (counts(plain), True)
    monkeypatch.setattr(local, "flat_capacity", lambda *_: 100)
    result = checker("zab/two-servers")()
    assert (result.verdict, result.distinct_states) == (Verdict.INCONCLUSIVE, 100)


class Fan(Spec):
    """The last state of a level has more successors than there is room for at first."""

    x: Annotated[int, between(0, 3)] = 0
    y: Annotated[int, between(0, 2000)] = 0
    padding: Annotated[int, between(0, 1 << 60)] = 0

    @action
    def begin(self, x: Annotated[int, between(1, 3)]) -> None:
        require(self.x == 0)
        self.x = x

    @action
    def spread(self, y: Annotated[int, between(1, 2000)]) -> None:
        require(self.x > 0 and self.y == 0 and (self.x == 3 or y < 9))
        self.y = self.padding = y


def test_a_batch_of_flat_states_outlasts_more_room_for_successors():
    states = visited_states(instantiate(Fan)).states
    assert len(set(states)) == len(states) == 1 + 3 + 2 * 8 + 2000


@pytest.mark.parametrize("wide", [False, True])
def test_a_search_that_goes_on_past_a_limit_of_states_has_lost_none(wide, monkeypatch):
    subject = instance(5, wide=wide)
    run = search.BreadthFirstSearch.run
    stops = [30, 3000, 6000]
    plain = explore(subject, properties=[])

    def stopping(self):
        def go_on():
            if stops:
                self.ask_at(stops.pop(0), go_on)

        go_on()
        return run(self)

    squeeze(monkeypatch, most=400, disk=False)
    monkeypatch.setattr(search.BreadthFirstSearch, "run", stopping)
    assert counts(explore(subject, properties=[], workers=1)) == counts(plain)
    assert not stops


@pytest.mark.slow
@pytest.mark.parametrize("saves", [False, True])
def test_a_search_that_was_broad_while_flat_is_packed_afterwards(saves, monkeypatch, tmp_path):
    pack = levels.FinishedBfsLevels.pack
    depths = []
    monkeypatch.setattr(
        levels.FinishedBfsLevels, "pack", lambda s, n: depths.append(len(s.sizes)) or pack(s, n)
    )
    monkeypatch.setattr(reorganizing, "LARGE", 500)
    monkeypatch.setattr(local, "MOST_LEVELS", 1)
    if saves:
        monkeypatch.setattr(checkpoint.Checkpoint, "is_due", lambda _, depth: depth == 13)
    else:
        monkeypatch.setattr(local, "flat_capacity", lambda *_: two_phase(5) - 20)
    saved = tmp_path if saves else None
    result = explore(instance(5, wide=True), properties=[], workers=1, checkpoint=saved)
    [depth] = depths
    assert reorganizing.BROAD * result.search.levels[depth - 1] < sum(result.search.levels[:depth])
    assert result.distinct_states == two_phase(5)
