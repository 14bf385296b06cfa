"""Hidden variables and trusted symmetry, against a plain search."""

import contextlib
import functools
from dataclasses import replace
from itertools import pairwise
from math import comb

import pytest

from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import check, explore, width_choice
from quorate.checkers.specs.explorer.distributed import actors
from quorate.language.instance import Instance
from quorate.language.ir.text.printer import print_ir
from quorate.language.ir.verifier import verify
from quorate.language.values.labels import Trap
from quorate.support.ray import connection
from quorate.tests.checkers.specs.explorer.store.small import squeeze
from quorate.tests.checkers.specs.explorer.store.test_parts import Hosts
from quorate.tests.depth import by_depth
from quorate.tests.generated.ir.specs import random_spec
from quorate.tests.language.ir.parser import parse_ir

COUNTERS = """
(spec counters
  (sort n 3)
  (variable last (node n) (const 0 (node n)))
  (variable count (map (node n) (int 0 5)) (each :(map (node n) (int 0 5)) 0))
  (variable clock (int 0 1000000) 0)
  (hidden last clock)
  (trusts_symmetry)
  (action tick internal ()
    (choose (p (domain :(set (node n)))))
    (assign (place self.count (key p)) (mod (add (get self.count p) 1) 6))
    (assign self.last p)
    (assign self.clock (coerce :(int 0 1000000) (add self.clock 1))))
  (property in_step always
    (eq self.clock (fold.sum ((p (domain :(set (node n))))) (get self.count p))))
  (property early always (lt self.clock 15)))
"""
FAVOURITE = """
(spec favourite
  (sort n 2)
  (variable held (set (node n)) (set :(set (node n))))
  (trusts_symmetry)
  (action take internal () (add! self.held (const {} (node n))))
  (property alone always (lt (size self.held) 2)))
"""


@functools.cache
def instance(text):
    ir = parse_ir(text)
    assert not verify(ir)
    assert parse_ir(print_ir(ir)) == ir
    return Instance.from_ir(ir)


def plain_levels(subject, depth):
    """The sizes of the first levels, up to a trap, if the first state stands for its view."""
    evaluator = subject.evaluator()
    shown = [variable.name not in subject.ir.hidden for variable in subject.ir.variables]
    seen = set()
    sizes = []
    found = evaluator.initial_states()
    while len(sizes) < depth and not any(isinstance(state, Trap) for state in found):
        level = []
        for state in found:
            view = tuple(value for value, counts in zip(state, shown, strict=True) if counts)
            if view not in seen:
                seen.add(view)
                level.append(state)
        if not level:
            break
        sizes.append(len(level))
        found = [step.target for state in level for step in evaluator.successors(state)]
    return tuple(sizes)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(4, 100)))
def test_the_first_state_stands_for_its_view(seed):
    ir = random_spec(seed)
    hidden = tuple(variable.name for variable in ir.variables[seed % 2 :: 2])
    subject = Instance.from_ir(
        replace(ir, hidden=hidden, properties=(), refinements=(), constraint=None)
    )
    expected = plain_levels(subject, 4)
    assert explore(subject, max_depth=4, workers=1).search.levels[: len(expected)] == expected


@pytest.mark.slow
@pytest.mark.parametrize("symmetry", [False, True])
@pytest.mark.parametrize("store", ["table", "disk", "checkpoint", "parts", "narrow"])
def test_every_store_keeps_the_hidden_values(store, symmetry, monkeypatch, tmp_path):
    subject = instance(COUNTERS)
    search = functools.partial(explore, subject, symmetry=symmetry, workers=2)
    if store == "disk":
        squeeze(monkeypatch, most=16)
    elif store == "checkpoint":
        search(checkpoint=tmp_path, max_depth=8)
        search = functools.partial(search, resume=tmp_path)
    elif store == "parts":
        monkeypatch.setattr(connection, "connect", lambda _: contextlib.nullcontext())
        monkeypatch.setattr(actors, "RayShardHosts", Hosts)
        search = functools.partial(search, cluster="local", actors=3)
    elif store == "narrow":
        monkeypatch.setattr(check, "_pilot_states", lambda _: 12)
        monkeypatch.setattr(check, "_WORTH", 1)
        monkeypatch.setattr(width_choice, "_ROUNDS", 0)
        search = functools.partial(search, once=True)
    result = search()
    assert result.distinct_states == (comb(8, 3) if symmetry else 6**3)
    (violation,) = result.violations
    assert (violation.property, len(violation.trace)) == ("early", 16)
    for before, after in pairwise(violation.trace.states):
        assert after in [step.target for step in subject.evaluator().successors(before)]


def test_a_counterexample_that_is_no_real_run_ends_the_trust():
    results = [explore(instance(FAVOURITE.format(node)), symmetry=True) for node in (0, 1)]
    assert [result.verdict for result in results] == [Verdict.HOLDS] * 2
    assert sum("no real run" in str(result.unreduced) for result in results) == 1


def test_progress_is_judged_without_view_and_trust():
    text = """
    (spec late
      (sort n 2)
      (variable held (set (node n)) (set :(set (node n))))
      (variable ready bool #false)
      (hidden ready)
      (trusts_symmetry)
      (action prepare internal () (assign self.ready #true))
      (action take internal ((p (node n))) (require self.ready) (add! self.held p))
      (weak_fairness moves () prepare take)
      (property ends eventually (assuming moves) (eq (size self.held) 2)))
    """
    result = explore(instance(text), symmetry=True)
    assert (result.verdict, result.distinct_states) == (Verdict.HOLDS, 5)
    assert result.unreduced
