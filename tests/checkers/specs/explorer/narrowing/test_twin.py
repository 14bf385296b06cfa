"""A search that begins in the least widths says what the search in the declared types says."""

# ruff: noqa: RUF012 - the initial values of specs

import random
from dataclasses import dataclass
from functools import partial
from itertools import product

import pytest

from quorate.checkers.specs.explorer import check, explore
from quorate.checkers.specs.explorer.bfs import search as bfs
from quorate.checkers.specs.explorer.narrowing import widths
from quorate.checkers.specs.explorer.narrowing.remembering import RememberedRoom
from quorate.language import (
    Instance,
    Map,
    Node,
    Nodes,
    Spec,
    SpecErrors,
    action,
    each,
    eventually,
    instantiate,
    invariant,
    require,
    start,
    weak_fairness,
)
from quorate.language.ir.types import IntType
from quorate.tests.checkers.specs.explorer.store.small import checker, fast_instances
from quorate.tests.depth import by_depth
from quorate.tests.generated.dicts import dict_source
from quorate.tests.generated.ir.progress import progress_instance
from quorate.tests.generated.ir.specs import random_spec
from quorate.tests.generated.lists import list_source
from quorate.tests.generated.sources import instance_of
from quorate.tests.generated.unbounded import unbounded_source


def answers(result):
    """All of a result but the choice among runs of equal length."""
    lengths = sorted(len(one.trace.states) for one in result.violations if one.trace)
    counts = (
        result.distinct_states,
        result.generated_states,
        result.search.levels,
        result.search.coverage,
    )
    advice = (
        result.bounds.cut_steps,
        result.claims.witnesses,
        result.bounds.proposed,
        result.omissions,
    )
    return result.verdict, result.properties, lengths, counts, advice


def exact(kind, _, span):
    """Room for nothing but what was seen."""
    if not isinstance(kind, IntType):
        return 0, max(1, span[1])
    return max(kind.low, span[0]), max(kind.low, span[1])


def widenings(search, monkeypatch):
    """Compare a search with its narrow twin. Returns how often that has widened."""
    declared = answers(search())
    made = []
    with monkeypatch.context() as patch:
        patch.setattr(widths, "_UNSEEN", (0, 0))
        patch.setattr(widths, "_roomy", exact)
        patch.setattr(widths, "_is_few_bits", lambda _: False)
        patch.setattr(bfs, "_QUANTUM", 1)
        # Later searches would begin in these widths, and choose other runs of equal length.
        patch.setattr(RememberedRoom, "keep", lambda *_: None)
        attempt = check._Attempts._attempt

        def first(self):
            made = self.instance
            starts = [one for one in made.evaluator().initial_states() if isinstance(one, tuple)]
            return self._wider(widths.Widths.of(made.ir, made.universe, starts))

        def noted(self, compiled, **options):
            made.append(compiled)
            return attempt(self, compiled, **options)

        patch.setattr(check._Attempts, "_first_code", first)
        patch.setattr(check._Attempts, "_attempt", noted)
        assert answers(search()) == declared
    return len(made) - 1


@pytest.mark.slow
def test_generated_ir(monkeypatch):
    total = 0
    for seed in range(by_depth(15, 400)):
        subject = Instance.from_ir(random_spec(seed))
        options = {"max_depth": 5, "deadlock": seed % 3 == 0, "witness_traces": True, "once": True}
        total += widenings(partial(explore, subject, **options), monkeypatch)
    assert total > 3


@pytest.mark.slow
def test_generated_python(monkeypatch):
    total = 0
    for seed, source in product(
        range(by_depth(2, 80)), [unbounded_source, dict_source, list_source]
    ):
        try:
            subject = instance_of(source(random.Random(seed).randrange))
        except SpecErrors:
            continue
        total += widenings(partial(explore, subject, max_depth=4, once=True), monkeypatch)
    assert total > 0


@pytest.mark.slow
def test_claims_of_progress(monkeypatch):
    made = (progress_instance(seed, claims=6) for seed in range(by_depth(2, 40)))
    assert sum(widenings(partial(explore, one, once=True), monkeypatch) for one in made)


@pytest.mark.slow
@pytest.mark.parametrize("name", fast_instances("two-phase-commit/rms-3"))
def test_built_in_instances(name, monkeypatch):
    widenings(checker(name), monkeypatch)


@dataclass(frozen=True)
class Note:
    number: int


class Notes(Spec):
    sent: set[Note] = set()

    @action
    def send(self) -> None:
        self.sent.add(Note(0))


class Compared(Notes):
    """A difference has less room than the constant that it is compared with."""

    @invariant
    def other(self) -> bool:
        return self.sent - {Note(0)} != {Note(0), Note(1)}


class Extended(Notes):
    """A local begins as a difference, and outgrows its room."""

    @invariant
    def two(self) -> bool:
        rest = self.sent - {Note(0)}
        rest.add(Note(0))
        rest.add(Note(1))
        return len(rest) == 2


@pytest.mark.parametrize("spec", [Compared, Extended])
def test_the_capacity_of_a_computed_collection_limits_no_other_value(spec, monkeypatch):
    widenings(partial(explore, instantiate(spec), once=True), monkeypatch)


class Elected(Notes):
    """Only where the first node leads is a number looked for that has no room."""

    nodes: Nodes
    leads: Map[Node, bool] = each(False)
    beat: bool = False

    @action
    def elect(self, node: Node) -> None:
        require(not any(self.leads[one] for one in self.nodes))
        self.leads[node] = True

    @action
    def heartbeat(self) -> None:
        require(any(self.leads[one] for one in self.nodes))
        require(any(not self.leads[one] or Note(1) in self.sent for one in self.nodes))
        self.beat = not self.beat


class Hopeless(Elected):
    fair = weak_fairness("elect", "heartbeat")

    @eventually
    def never(self) -> bool:
        return False


@pytest.mark.slow
@pytest.mark.parametrize("spec", [Elected, Hopeless])
def test_a_renamed_state_may_need_more_room_than_its_representative(spec, monkeypatch):
    widenings(
        partial(explore, instantiate(spec, {"nodes": 2}), symmetry=True, once=True), monkeypatch
    )


class Roles(Spec):
    """The representative fails before the step that needs room, and the real state after it."""

    nodes: Nodes
    role: Map[Node, int] = each(0)
    log: list[bool] = []
    done: bool = False

    @start
    def begin(self, one: Node, other: Node) -> None:
        require(one != other)
        self.role[one] = 1
        self.role[other] = 2

    @action
    def play(self, node: Node) -> None:
        assert self.role[node] != 1
        if self.role[node] == 2:
            self.log = [True, True, True, True]
        else:
            self.done = True

    @invariant
    def undone(self) -> bool:
        return not self.done


def test_a_counterexample_passes_over_steps_that_have_no_room(monkeypatch):
    widenings(
        partial(explore, instantiate(Roles, {"nodes": 3}), symmetry=True, once=True), monkeypatch
    )
