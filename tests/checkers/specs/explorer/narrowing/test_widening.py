"""A large search narrows its states, widens them in mid-search, and remembers where it ended."""

# ruff: noqa: RUF012 - the initial values of specs

import json
import tarfile
from itertools import islice
from pathlib import Path
from typing import Annotated

import pytest

from quorate.checkers.result import PropertyVerdict, Verdict
from quorate.checkers.specs.explorer import check, explore, width_choice
from quorate.checkers.specs.explorer.bfs import search
from quorate.checkers.specs.explorer.bfs.search import BreadthFirstSearch
from quorate.checkers.specs.explorer.store import checkpoint, local
from quorate.language import Node as AnyNode
from quorate.language import (
    Nodes,
    Set,
    Spec,
    action,
    at_most,
    between,
    constraint,
    each,
    empty,
    instantiate,
    invariant,
    leads_to,
    require,
    start,
    within,
    witness,
)
from quorate.tests.checkers.specs.explorer.store.small import squeeze

KEPT = Path(__file__).parents[4] / "compatibility" / "checkpoints-of-open-types.tar.xz"


class Journal(Spec):
    """Numbers and a list that outgrow their first room, far from the start."""

    nodes: Nodes
    clock: int = 0
    balance: int = 0
    log: list[tuple[AnyNode, int]] = []

    @action
    def tick(self) -> None:
        require(self.clock < 40)
        self.clock += 1
        self.balance -= 1000 * (self.clock == 30)

    @action
    def write(self, node: AnyNode) -> None:
        require(self.clock >= 38 and len(self.log) < 6)
        self.log.append((node, self.clock))

    @invariant
    def ordered(self) -> bool:
        return all(time <= self.clock for _, time in self.log)

    @witness
    def early(self) -> bool:
        return self.clock == 3


def journal():
    return instantiate(Journal, {"nodes": 2})


def counts(result):
    return result.verdict, result.distinct_states, result.generated_states, result.search.levels


@pytest.fixture
def searches(monkeypatch, tmp_path):
    """Narrow after five states, and without a look ahead. Lists how each search has begun."""
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path / "cache"))
    monkeypatch.setattr(check, "_pilot_states", lambda _: 5)
    monkeypatch.setattr(width_choice, "_ROUNDS", 0)
    monkeypatch.setattr(search, "_QUANTUM", 1)
    begun = []
    for name in ("_start", "_adopt", "_resume"):

        def noted(self, *arguments, name=name, method=getattr(BreadthFirstSearch, name)):  # noqa: B008
            begun.append(name)
            return method(self, *arguments)

        monkeypatch.setattr(BreadthFirstSearch, name, noted)
    return begun


@pytest.fixture(scope="module")
def wide():
    return {symmetry: explore(journal(), symmetry=symmetry) for symmetry in (False, True)}


@pytest.mark.slow
@pytest.mark.parametrize("symmetry", [False, True])
def test_ints_and_collections_widen_without_beginning_anew(symmetry, wide, searches, monkeypatch):
    squeeze(monkeypatch, most=512)
    result = explore(journal(), symmetry=symmetry, witness_traces=True, workers=2)
    assert counts(result) == counts(wide[symmetry])
    assert result.bounds.proposed == wide[symmetry].bounds.proposed
    assert result.resources.state_bits < wide[symmetry].resources.state_bits / 8
    assert len(result.claims.witness_traces["early"].states) == 4
    assert searches[:2] == ["_start", "_start"]
    assert set(searches[2:]) == {"_adopt"}

    searches.clear()
    assert explore(journal(), symmetry=symmetry).resources.state_bits == result.resources.state_bits
    assert searches == ["_start"]


@pytest.mark.slow
def test_a_checkpoint_outlives_a_widening_whose_save_fails(wide, searches, monkeypatch, tmp_path):
    folder = tmp_path / "saved"
    explore(journal(), checkpoint=folder, max_depth=25)
    with monkeypatch.context() as patch:
        patch.setattr(checkpoint.os, "fsync", lambda _: checkpoint.os.stat("/nowhere"))
        explore(journal(), resume=folder, max_depth=42)
    assert json.loads((folder / "checkpoint.json").read_text())["levels"] == 25
    searches.clear()
    explore(journal(), resume=folder, max_depth=42)
    assert counts(explore(journal(), resume=folder)) == counts(wide[False])
    assert "_start" not in searches


@pytest.mark.slow
def test_a_checkpoint_outlives_a_recoding_without_memory(wide, searches, monkeypatch, tmp_path):
    def cut_off(sizes, *rest, cut=local.cut_at_levels):
        yield from islice(cut(sizes, *rest), 2)
        raise MemoryError

    folder = tmp_path / "saved"
    before = explore(journal(), checkpoint=folder, max_depth=25)
    with monkeypatch.context() as patch:
        patch.setattr(local, "cut_at_levels", cut_off)
        patch.setattr(local.BfsLevelCompactor, "are_thin", lambda *_: False)
        short = explore(journal(), resume=folder, witness_traces=True)
    assert counts(explore(journal(), resume=folder)) == counts(wide[False])
    assert (short.verdict, short.search.checkpoint) == (Verdict.INCONCLUSIVE, str(folder))
    assert short.generated_states >= short.distinct_states >= before.distinct_states


@pytest.mark.slow
@pytest.mark.parametrize("symmetry", [False, True])
def test_kept_checkpoints_of_version_1_are_resumed(symmetry, wide, searches, tmp_path):
    with tarfile.open(KEPT) as kept:
        for file in ("checkpoint.json", "states"):
            name = f"{'symmetric' if symmetry else 'plain'}/{file}"
            (tmp_path / file).write_bytes(kept.extractfile(name).read())
    explore(journal(), symmetry=symmetry, resume=tmp_path, max_depth=45)
    result = explore(journal(), symmetry=symmetry, resume=tmp_path, witness_traces=True)
    assert counts(result) == counts(wide[symmetry])
    assert "_start" not in searches


class Counter(Spec):
    count: int = 0
    other: int = 0

    @action
    def up(self) -> None:
        require(self.count < 10)
        self.count += 1


class Both(Counter):
    """On one level an assertion fails, and a value that needs more room violates an invariant."""

    @action
    def split(self, way: bool) -> None:
        require(self.count == 10 and self.other == 0)
        self.other = 1 + way

    @action
    def fail(self) -> None:
        assert self.other != 1

    @action
    def leap(self) -> None:
        require(self.other == 2)
        self.other = 1000

    @invariant
    def small(self) -> bool:
        return self.other < 1000


@pytest.mark.slow
def test_a_failure_does_not_hide_a_lack_of_room_on_its_level(searches):
    result = explore(instantiate(Both))
    assert result.properties["small"] is PropertyVerdict.VIOLATED
    assert len(result.violations) == 2
    assert "_adopt" in searches


class Stuck(Counter):
    """Beyond its bound, the last step stores a large number and is then not enabled."""

    @action
    def leap(self) -> None:
        within(self.count < 0, "leaps")
        self.other = 1000
        require(self.count < 0)


@pytest.mark.slow
def test_a_lack_of_room_beyond_a_bound_does_not_hide_a_deadlock(searches):
    result = explore(instantiate(Stuck), deadlock=True)
    assert result.properties["deadlock"] is PropertyVerdict.VIOLATED
    assert "_adopt" in searches


class Waiting(Counter):
    """No wait begins, not even beyond the bound, where a large number is stored."""

    @action
    def leap(self) -> None:
        within(self.count < 0, "leaps")
        self.other = 1000

    def waiting(self) -> bool:
        return self.other == 2000

    @leads_to(when="waiting")
    def answered(self) -> bool:
        return self.count == 10


def test_a_lack_of_room_beyond_a_bound_says_nothing_of_progress(searches):
    assert explore(instantiate(Waiting)).verdict is Verdict.HOLDS
    assert "_adopt" in searches


Byte = Annotated[int, between(-128, 127)]


class Roomy(Spec):
    """Declared bounds for which no layout has room."""

    pairs: Set[tuple[Byte, Byte]] = empty()
    log: Annotated[list[Byte], at_most(100_000)] = []

    @action
    def add(self) -> None:
        require(len(self.log) < 6)
        self.pairs.add((len(self.log), 1))
        self.log.append(len(self.pairs))


def test_wide_declared_bounds_are_compiled():
    result = explore(instantiate(Roomy))
    assert (result.verdict, result.distinct_states) == (Verdict.HOLDS, 7)
    assert result.resources.state_bits < 128


class Late(Counter):
    """A set of few possible elements takes any number of them. Then there can be many more."""

    seen: set[int] = set()

    @action
    def note(self) -> None:
        require(self.count == 10 and len(self.seen) < 4)
        self.seen.add(len(self.seen))

    @action
    def leap(self) -> None:
        require(len(self.seen) == 4)
        self.seen = {1000}
        self.count = 11


def test_a_set_keeps_its_room_when_its_elements_widen(searches):
    result = explore(instantiate(Late))
    assert (result.verdict, result.distinct_states) == (Verdict.HOLDS, 16)
    assert searches.count("_start") == 2


class Outside(Counter):
    """Only the start outside the constraint meets a large number, and no wait begins there."""

    mark: int | None = None

    @start
    def begin(self, away: bool) -> None:
        self.other = int(away)

    @constraint
    def inside(self) -> bool:
        return self.other == 0

    def waiting(self) -> bool:
        return self.count == 1 or (self.other == 1 and self.mark == 1000)

    @leads_to(when="waiting")
    def answered(self) -> bool:
        return self.count == 1


def test_a_lack_of_room_at_a_start_outside_the_constraint_says_nothing_of_progress(searches):
    assert explore(instantiate(Outside)).verdict is Verdict.HOLDS
    assert "_adopt" in searches


class Asking(Counter):
    """The first node ends the loop, in the stored order. In the other, a large number is met."""

    nodes: Nodes
    down: dict[AnyNode, bool] = each(False)
    mark: int | None = None

    @action
    def fail(self, node: AnyNode) -> None:
        require(not any(self.down.values()))
        self.down[node] = True

    @invariant
    def someone(self) -> bool:
        return any(not self.down[node] or self.mark == 1000 for node in self.nodes)

    @action
    def ask(self) -> None:
        require(any(self.down.values()) and self.other == 0 and self.someone())
        self.other = 1

    @action
    def answer(self) -> None:
        require(self.other == 1)


def test_a_lack_of_room_in_a_renamed_state_is_no_lack_of_symmetry(searches):
    result = explore(instantiate(Asking, {"nodes": 2}), symmetry=True, shortest_runs=60)
    assert (result.verdict, result.distinct_states) == (Verdict.HOLDS, 33)
    assert result.search.shortest_runs[-1].actions == ("fail", "ask", "answer")
    assert result.resources.state_bits < 64
