"""Code that is compiled in units does the same as a whole module, and an edit renews little."""

from __future__ import annotations

import sys
from dataclasses import replace
from itertools import islice

import pytest

from quorate.checkers.specs.explorer import explore, jit_tiers
from quorate.checkers.specs.explorer.bfs.search import initial_states
from quorate.checkers.specs.explorer.calls import CountingExpander
from quorate.checkers.specs.explorer.compiled import CompiledCheck
from quorate.checkers.specs.explorer.jit import units
from quorate.checkers.specs.explorer.jit.codegen import FAST, MEDIUM, QUICK, object_code
from quorate.checkers.specs.explorer.jit.native import BackgroundMediumBuild, compile_quickly
from quorate.checkers.specs.explorer.threads.workers import packed
from quorate.language.instance import Instance
from quorate.tests.checkers.specs.explorer.test_jit_tiers import facts, taken_over
from quorate.tests.depth import sample
from quorate.tests.generated.ir.specs import random_spec
from quorate.tests.two_phase_commit_ir import two_phase_commit


@pytest.fixture(autouse=True)
def built(tmp_path, monkeypatch):
    """Gives each function a unit, and lists the units that this process compiles."""
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path))
    monkeypatch.setattr(units, "LARGE_MODULE", 1)
    monkeypatch.setattr(units, "_LARGE_FUNCTION", 0)
    monkeypatch.setattr(units, "_SMALL_EDIT", 0)
    texts = []

    def compile_unit(text, level):
        texts.append(text)
        return object_code(text, level)

    monkeypatch.setattr(units, "object_code", compile_unit)
    return texts


def expansions(native):
    """The counters, the number of the trap and the successors of the first states."""
    expander = CountingExpander(native)
    states = list(initial_states(native.addresses["initial"], native.words)[0])
    for state in islice(states, 200):
        yield list(expander.counts(packed([state]))), expander.trap, expander.successors()
        states += sorted(set(expander.successors()) - set(states))


def assert_like_a_whole_module(spec):
    expected = list(expansions(compile_quickly(spec, once=True)))
    assert list(expansions(compile_quickly(spec))) == expected
    instance = Instance.from_ir(spec)
    options = {"max_depth": 6, "workers": 1}
    in_units = explore(instance, **options)
    whole = explore(instance, once=True, **options)
    for name in "verdict", "distinct_states", "generated_states", "violations":
        assert getattr(in_units, name) == getattr(whole, name)
    assert in_units.search.coverage == whole.search.coverage


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(range(100), 2))
@pytest.mark.parametrize("small_edit", [0, sys.maxsize], ids=["quick", "medium"])
def test_actions_that_only_move_are_not_compiled_again(seed, small_edit, built, monkeypatch):
    monkeypatch.setattr(units, "_SMALL_EDIT", small_edit)
    spec = random_spec(seed)
    assert_like_a_whole_module(spec)
    assert any("%taken" in text for text in built)
    built.clear()
    assert_like_a_whole_module(replace(spec, actions=spec.actions[::-1]))
    assert actions_in(built) == 0


def actions_in(texts):
    lines = (line for text in texts for line in text.splitlines())
    return sum(line.startswith("define") and "%taken" in line for line in lines)


@pytest.mark.slow
def test_only_the_edited_action_is_compiled_again(built):
    spec = two_phase_commit(3)
    compile_quickly(spec)
    assert actions_in(built) == len(spec.actions)
    built.clear()
    first, *others = spec.actions
    edited = replace(spec, actions=(replace(first, body=first.body[1:]), *others))
    compile_quickly(edited)
    assert actions_in(built) == 1
    assert_like_a_whole_module(edited)


@pytest.mark.slow
def test_a_damaged_unit_is_compiled_again(built, tmp_path):
    compile_quickly(two_phase_commit(2))
    count = len(built)
    for path in tmp_path.iterdir():
        path.write_bytes(path.read_bytes()[:-9])
    compile_quickly(two_phase_commit(2))
    assert len(built) == 2 * count


@pytest.mark.slow
def test_a_large_spec_gets_medium_code_and_then_fast_code(built, monkeypatch):
    monkeypatch.setattr(units, "usable_cores", lambda: 3)
    instance = Instance.from_ir(two_phase_commit(2))
    expected = facts(explore(instance))
    quick = CompiledCheck.of(instance, None, symmetry=True)
    assert quick.native.level == QUICK
    built.clear()
    with monkeypatch.context() as patch:
        patch.setattr(jit_tiers, "PATIENCE", 0.0)
        upgrade = jit_tiers.JitTierUpgrade(quick)
        upgrade()
    for level in MEDIUM, FAST:
        with monkeypatch.context() as patch:
            patch.setattr(jit_tiers, "PATIENCE", 0.0)
            assert taken_over(upgrade).expand != quick.functions().expand
        assert CompiledCheck.of(instance, None, symmetry=True).native.level == level
        assert facts(explore(instance)) == expected
    upgrade.close()
    assert not built


def test_medium_code_is_made_here_if_no_process_can_be_started(monkeypatch):
    monkeypatch.setattr(sys, "executable", "")
    assert BackgroundMediumBuild(compile_quickly(two_phase_commit(2))).finish().level == MEDIUM
