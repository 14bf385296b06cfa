"""Every engine agrees with CPython on small, tricky generated specs of any size.

An engine that cannot translate a spec must refuse it with a line or a reason. Set
`QUORATE_SPECS=1000` to change the number of specs.
"""

from __future__ import annotations

import os
import random
from itertools import islice

import pytest

from quorate.checkers.result import CheckResult, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.symbolic.bmc import search
from quorate.checkers.specs.symbolic.induction import prove
from quorate.language import Instance, SpecErrors
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.language.ir.nodes import Property
from quorate.language.retries import with_capacity
from quorate.support.errors import UsageError
from quorate.tests.depth import by_depth, quick_cases
from quorate.tests.generated.dicts import dict_source
from quorate.tests.generated.lists import list_source
from quorate.tests.generated.sources import instance_of
from quorate.tests.generated.unbounded import unbounded_source
from quorate.tests.generated.unguarded import unguarded_source
from quorate.tests.generated.wild import WithLibrary, wild_source
from quorate.tests.reference_search import Found, reference_search

SEEDS = range(int(os.environ.get("QUORATE_SPECS", by_depth(12, 60))))
MOST = 300
DEPTH = 4
ACCEPTED: dict[int, bool] = {}
"""By seed, so that a process does not translate a spec again to count it."""


def wild_instance(seed: int) -> Instance:
    """An instance of one to five nodes. Raises SpecErrors where it is refused."""
    choice = random.Random(seed)
    if seed % 12 == 2:
        return instance_of(list_source(choice.randrange), 2, size=1)
    if seed % 12 == 8:
        return instance_of(dict_source(choice.randrange), 1 + choice.randrange(2), size=1)
    if seed % 12 == 9:
        return instance_of(unguarded_source(choice.randrange), 2, size=1 + choice.randrange(2))
    if seed % 12 == 11:
        source = wild_source(choice.randrange, 40, WithLibrary)
        return instance_of(source, 1 + choice.randrange(3), size=1)
    source = (unbounded_source if seed % 12 == 5 else wild_source)(choice.randrange)
    return instance_of(source, 1 + choice.randrange(5), size=1 + choice.randrange(2))


def lasting(instance: Instance) -> Property:
    """The invariant that is broken last, or never."""
    found = reference_search(instance.evaluator(), instance.ir.properties, MOST)
    never = found.depth + 2
    return max(instance.ir.properties, key=lambda item: found.violated.get(item.name, never))


def shortest(found: Found) -> int | None:
    """The length of the shortest run that ends badly."""
    lengths = [*found.violated.values(), *([found.trap_length] if found.trap_length else [])]
    return min(lengths, default=None)


def assert_agrees(result: CheckResult, found: Found) -> None:
    """A verdict says no more than the search did, and finds what it did as soon."""
    length = shortest(found)
    if result.verdict is Verdict.HOLDS:
        assert length is None
    elif result.verdict is not Verdict.INCONCLUSIVE:
        assert length is not None or not found.complete
        runs = [len(v.trace) for v in result.violations if v.trace is not None]
        # The trace of a step that has no next state ends before it.
        assert length is None or not runs or min(runs) in (length, length - 1)


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_engines_say_what_python_does(seed: int) -> None:
    try:
        instance = wild_instance(seed)
    except SpecErrors as errors:
        lines = [error.span for error in errors.diagnostics]
        assert None not in lines
        return
    ACCEPTED[seed] = True
    try:
        item = with_capacity(instance, lambda: lasting(instance))
        found = with_capacity(
            instance, lambda: reference_search(instance.reference(), [item], MOST)
        )
    except CapacityLimitReached:
        return
    if instance.provisional:
        instance = wild_instance(seed)  # the engines find the room themselves
    named = [item.name]
    if found.complete and not found.generated:
        return  # no initial state: nothing is claimed
    explored = explore(instance, properties=named, max_states=3 * MOST, once=True)
    assert_agrees(explored, found)
    if found.complete:
        assert (explored.verdict is Verdict.HOLDS) is (shortest(found) is None)
        assert explored.verdict is not Verdict.HOLDS or explored.distinct_states == found.distinct
    try:
        bounded = search(instance, properties=named, max_depth=DEPTH, time_limit=60)
        assert_agrees(bounded, found)
        if "depth" in bounded.reason:
            assert (shortest(found) or DEPTH + 1) > DEPTH
        proved = prove(instance, properties=named, time_limit=60)
    except UsageError:
        return  # too large for formulas
    if proved.verdict is not Verdict.INCONCLUSIVE:
        assert (proved.verdict is Verdict.HOLDS) is (shortest(found) is None) or not found.complete


def is_accepted(seed: int) -> bool:
    try:
        return ACCEPTED.get(seed) or bool(wild_instance(seed))
    except SpecErrors:
        return False


@quick_cases("unbounded")
@pytest.mark.parametrize(
    "first", [0, 2, 5, 8, 11], ids=["wild", "lists", "unbounded", "dicts", "library"]
)
def test_most_specs_of_each_family_are_accepted(first: int) -> None:
    """A refused spec passes the test above."""
    accepted = filter(is_accepted, range(first, 60, 12))
    assert len(list(islice(accepted, 3))) == 3
