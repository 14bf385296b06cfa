"""A search that begins in the least widths says what the search in the declared types says."""

import random
from functools import partial
from itertools import product

import pytest

from quorate.checkers.specs.explorer import check, explore
from quorate.checkers.specs.explorer.bfs import search as bfs
from quorate.checkers.specs.explorer.narrowing import widths
from quorate.checkers.specs.explorer.width_choice import initial_widths
from quorate.language import Instance, SpecErrors
from quorate.language.ir.types import IntType
from quorate.tests.checkers.specs.explorer.store.small import checker, fast_instances
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.generated.dicts import dict_source
from quorate.tests.generated.ir.progress import progress_instance
from quorate.tests.generated.ir.specs import random_spec
from quorate.tests.generated.lists import list_source
from quorate.tests.generated.sources import instance_of
from quorate.tests.generated.unbounded import unbounded_source


def answers(result):
    """All of a result but the choice among runs of equal length."""
    lengths = sorted(len(one.trace.states) for one in result.violations if one.trace)
    counts = result.distinct_states, result.generated_states, result.levels, result.coverage
    advice = result.left_out, result.witnesses, result.proposed_bounds, result.omissions
    return result.verdict, result.properties, lengths, counts, advice


def exact(kind, _, span):
    """Room for nothing but what was seen."""
    if not isinstance(kind, IntType):
        return 0, max(1, span[1])
    return max(kind.low, span[0]), max(kind.low, span[1])


def widenings(search, monkeypatch):
    """Compare a search with its narrow twin. Returns how often that has widened."""
    declared, made = answers(search()), []
    with monkeypatch.context() as patch:
        patch.setattr(widths, "_UNSEEN", (0, 0))
        patch.setattr(widths, "_roomy", exact)
        patch.setattr(widths, "_is_few_bits", lambda _: False)
        patch.setattr(bfs, "_QUANTUM", 1)
        attempt = check._Attempts._attempt

        def first(self):
            return self._wider(initial_widths(self._instance))

        def noted(self, compiled, **options):
            made.append(compiled)
            return attempt(self, compiled, **options)

        patch.setattr(check._Attempts, "_first_code", first)
        patch.setattr(check._Attempts, "_attempt", noted)
        assert answers(search()) == declared
    return len(made) - 1


def test_generated_ir(monkeypatch):
    total = 0
    for seed in range(by_depth(15, 400)):
        subject = Instance.from_ir(random_spec(seed))
        options = {"max_depth": 5, "deadlock": seed % 3 == 0, "witness_traces": True, "once": True}
        total += widenings(partial(explore, subject, **options), monkeypatch)
    assert total > 3


def test_generated_python(monkeypatch):
    total = 0
    for seed, source in product(
        range(by_depth(3, 80)), [unbounded_source, dict_source, list_source]
    ):
        try:
            subject = instance_of(source(random.Random(seed).randrange))
        except SpecErrors:
            continue
        total += widenings(partial(explore, subject, max_depth=4, once=True), monkeypatch)
    assert total > 0


def test_claims_of_progress(monkeypatch):
    made = (progress_instance(seed, claims=6) for seed in range(by_depth(2, 40)))
    assert sum(widenings(partial(explore, one, once=True), monkeypatch) for one in made)


@pytest.mark.parametrize("name", ["two-phase-commit/rms-3", *when_deep(*fast_instances(1))])
def test_built_in_instances(name, monkeypatch):
    widenings(checker(name), monkeypatch)
