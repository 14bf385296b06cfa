"""Code made quickly, and fast code taken over in the middle of a search: all comes to the same."""

from __future__ import annotations

import dataclasses
import importlib
import os
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest import mock

import pytest

from quorate.checkers.result import CheckResult, Verdict
from quorate.checkers.specs.explorer import SearchProgress, explore, jit_tiers
from quorate.checkers.specs.explorer.compiled import CompiledCheck
from quorate.checkers.specs.explorer.jit import background, kernel_code, prebuilt
from quorate.checkers.specs.explorer.jit.background import SubprocessCall, builds_finished_last
from quorate.checkers.specs.explorer.jit.codegen import FAST, QUICK
from quorate.checkers.specs.explorer.jit.functions import SpecEntryPoints
from quorate.checkers.specs.explorer.jit.native import compile_instance, compile_quickly
from quorate.checkers.specs.explorer.jit_tiers import JitTierUpgrade
from quorate.language.instance import Instance
from quorate.tests.checkers.specs.explorer.bfs.test_search import instance
from quorate.tests.depth import sample, when_deep
from quorate.tests.generated.ir.specs import random_spec
from quorate.tests.two_phase_commit_ir import two_phase_commit

# The package has functions of these names, too.
attempt_module = importlib.import_module("quorate.checkers.specs.explorer.attempt")
native_module = importlib.import_module("quorate.checkers.specs.explorer.jit.native")
search_module = importlib.import_module("quorate.checkers.specs.explorer.bfs.search")


def facts(result: CheckResult) -> CheckResult:
    """A result without what depends on the clock and the machine."""
    resources = dataclasses.replace(result.resources, engine_bytes=0)
    return dataclasses.replace(result, seconds=0.0, peak_memory_bytes=0, resources=resources)


def kernels_of(level: int) -> dict[str, kernel_code._LoadedKernels]:
    """Kernels made now, at a level."""
    return {
        width: kernel_code._new(
            width, level, kernel_code._object_code(level, kernel_code._bitcode(width))
        )
        for width in ("narrow", "wide")
    }


KERNELS = [kernels_of(QUICK), kernels_of(FAST)]


class Switch(JitTierUpgrade):
    """Fast code at the call of a given number, made by then."""

    at = 0
    calls = 0
    folder = Path()

    def __call__(self) -> SpecEntryPoints | None:
        type(self).calls += 1
        # Kernels made quickly and fast ones take turns, whatever the spec's code is.
        kernel_code._ready.update(KERNELS[self.calls % 2])
        if self.calls != self.at:
            return None
        for spec in self._todo:
            assert spec.level == QUICK
            made = compile_instance(
                spec.spec,
                universe=spec.codec.universe,
                subsets=spec.subsets,
                cache_dir=self.folder,
            )
            assert made.level == FAST
            self._made[id(spec)] = made
        self._todo = []
        return self._functions()


def explored(spec: Instance, at: int, folder: Path, **options: Any) -> tuple[CheckResult, int]:
    """Search in small steps, switching code at one call. Returns the result and the call count.

    Each spec is compiled once and cached in the folder.
    """

    class SwitchThen(Switch):
        pass

    SwitchThen.at = at
    SwitchThen.folder = folder / "fast"
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("QUORATE_CACHE", str(folder / "quick"))  # where no fast code is
        patch.setattr(attempt_module, "JitTierUpgrade", SwitchThen)
        patch.setattr(search_module, "_SLICE", 0.0)  # smaller and smaller parts of a level
        patch.setattr(search_module, "_QUANTUM", 8)
        return facts(explore(spec, **options)), SwitchThen.calls


@pytest.mark.slow
@pytest.mark.parametrize("workers", [1, 2])
@pytest.mark.parametrize(
    ("spec", "options"),
    [
        (instance(4), {"properties": ["consistent", "all_commit", "never_reversed", "can_end"]}),
        *when_deep(
            (instance(6, wide=True), {"properties": ["consistent", "can_end"], "symmetry": True}),
            (instance(4), {"deadlock": True, "witness_traces": True}),
        ),
    ],
)
def test_a_switch_at_any_time_changes_nothing(
    spec: Instance, options: dict[str, Any], workers: int, tmp_path: Path
) -> None:
    wanted, calls = explored(spec, 0, tmp_path, workers=workers, **options)
    assert calls > wanted.depth + 3, "some calls are in the middle of a level"
    # Several workers do not always stop alike, so the number of calls is not compared.
    for at in (1, 2, calls // 4, calls // 2, calls - 5):
        assert explored(spec, at, tmp_path, workers=workers, **options)[0] == wanted


@pytest.mark.slow
@pytest.mark.parametrize("start", sample(range(0, 60, 15), 1))
def test_generated_specs(start: int, tmp_path: Path) -> None:
    switched = 0
    for seed in range(start, start + 15):
        spec = Instance.from_ir(random_spec(seed))
        folder = tmp_path / str(seed)
        wanted, calls = explored(spec, 0, folder, max_states=300)
        if wanted.verdict is Verdict.INCONCLUSIVE:
            continue  # too many states
        for at in {1, (calls + 1) // 2, calls}:
            assert explored(spec, at, folder) == (wanted, calls)
            switched += 1
    assert switched > 10


# Making it


def compiled() -> CompiledCheck:
    made = CompiledCheck.of(Instance.from_ir(two_phase_commit(3)), None, symmetry=True)
    assert made.native.level == QUICK
    return made


def taken_over(upgrade: JitTierUpgrade) -> SpecEntryPoints:
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline:
        functions = upgrade()
        if functions is not None:
            return functions
        time.sleep(0.01)
    raise TimeoutError


@pytest.fixture
def impatient(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path))
    monkeypatch.setattr(jit_tiers, "PATIENCE", 0.0)
    monkeypatch.setattr(jit_tiers, "LONGER", 1e9)
    kernel_code._ready.update(KERNELS[1])


@pytest.mark.slow
@pytest.mark.usefixtures("impatient")
def test_fast_code_is_made_apart_and_kept(monkeypatch: pytest.MonkeyPatch) -> None:
    before = compiled()
    monkeypatch.delattr(native_module, "object_code")  # not in this process
    upgrade = JitTierUpgrade(before)
    functions = taken_over(upgrade)
    quick = before.functions()
    assert functions.expand != quick.expand
    assert functions.canonical != quick.canonical
    assert functions.expand_only.keys() == quick.expand_only.keys()
    assert upgrade() is None, "nothing is left to do"
    upgrade.close()
    again = compile_quickly(before.native.spec, subsets=before.native.subsets)
    assert (again.level, again.from_cache) == (FAST, True)
    assert again.traps == before.native.traps


def test_what_is_needed_once_is_not_kept(tmp_path: Path) -> None:
    spec = two_phase_commit(2)
    assert not compile_quickly(spec, cache_dir=tmp_path, once=True).from_cache
    assert list(tmp_path.iterdir()) == []
    compile_quickly(spec, cache_dir=tmp_path)
    assert len(list(tmp_path.iterdir())) == 1


@pytest.mark.slow
@pytest.mark.usefixtures("impatient")
def test_a_search_that_is_done_once_has_no_fast_code_made() -> None:
    spec = Instance.from_ir(two_phase_commit(3))
    once = explore(spec, once=True)
    assert CompiledCheck.of(spec, None, symmetry=False).native.level == QUICK
    assert facts(once) == facts(explore(spec))


@pytest.mark.usefixtures("impatient")
def test_where_no_process_can_be_started_fast_code_is_made_here(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    before = compiled()
    monkeypatch.setattr(sys, "executable", "")
    assert taken_over(JitTierUpgrade(before)).expand != before.functions().expand


@pytest.mark.slow
@pytest.mark.usefixtures("impatient")
def test_where_the_process_fails_fast_code_is_made_here(monkeypatch: pytest.MonkeyPatch) -> None:
    before = compiled()
    monkeypatch.setattr(
        native_module, "start_object_code", lambda _: SubprocessCall("no:such", b"")
    )
    assert taken_over(JitTierUpgrade(before)).expand != before.functions().expand


@pytest.mark.slow
@pytest.mark.usefixtures("impatient")
def test_what_a_search_began_and_did_not_need_serves_the_next() -> None:
    spec = Instance.from_ir(two_phase_commit(3))
    assert compiled().native.level == QUICK
    assert explore(spec).verdict is Verdict.VIOLATED
    assert CompiledCheck.of(spec, None, symmetry=True).native.level == FAST


@pytest.mark.usefixtures("impatient")
def test_an_answer_does_not_wait_long_for_code_that_it_does_not_need(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    started: list[SubprocessCall] = []

    def slow(text: str) -> SubprocessCall:
        started.append(
            SubprocessCall("quorate.tests.checkers.specs.explorer.test_jit_tiers:asleep", b"")
        )
        return started[0]

    monkeypatch.setattr(native_module, "start_object_code", slow)
    monkeypatch.setattr(jit_tiers, "LONGER", 1.0)
    assert explore(instance(3), properties=["consistent"]).distinct_states == 288
    assert len(started) == 1
    assert started[0]._process is None, "given up"


@pytest.mark.usefixtures("impatient")
def test_an_interrupt_ends_the_other_process(monkeypatch: pytest.MonkeyPatch) -> None:
    started: list[SubprocessCall] = []

    def slow(text: str) -> SubprocessCall:
        started.append(
            SubprocessCall("quorate.tests.checkers.specs.explorer.test_jit_tiers:asleep", b"")
        )
        return started[0]

    def interrupt(figures: SearchProgress) -> None:
        if started:
            raise KeyboardInterrupt

    monkeypatch.setattr(native_module, "start_object_code", slow)
    monkeypatch.setattr(search_module, "_SLICE", 0.0)
    monkeypatch.setattr(search_module, "_EVERY", 0.0)
    began = time.monotonic()
    result = explore(instance(8), properties=["consistent"], progress=interrupt)
    assert (result.verdict, result.reason) == (Verdict.INCONCLUSIVE, "interrupted")
    assert len(started) == 1
    assert started[0].done()
    assert time.monotonic() - began < ASLEEP  # or it was waited for


ASLEEP = 900


def asleep(given: bytes) -> bytes:
    time.sleep(ASLEEP)
    return given


@pytest.mark.slow
def test_another_process_finds_what_was_kept(tmp_path: Path) -> None:
    code = """
from quorate.checkers.specs.explorer.jit.native import compile_quickly
from quorate.tests.two_phase_commit_ir import two_phase_commit
print(compile_quickly(two_phase_commit(3)).from_cache)
"""
    environment = {**os.environ, "QUORATE_CACHE": str(tmp_path)}
    command = [sys.executable, "-c", code]
    said = [subprocess.check_output(command, env=environment, text=True) for _ in range(2)]
    assert said == ["False\n", "True\n"]


@pytest.mark.slow
@pytest.mark.usefixtures("impatient")
def test_fast_kernels_that_a_search_has_begun_are_finished(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(jit_tiers, "LONGER", 0.0)
    monkeypatch.setattr(prebuilt, "fits_this_machine", lambda: False)
    kernel_code._ready.update(KERNELS[0])
    quick = kernel_code.load_kernels(wide=False)
    upgrade = JitTierUpgrade(compiled())
    upgrade()
    assert kernel_code.load_kernels(wide=False) is quick
    upgrade.settle()
    assert kernel_code.load_kernels(wide=False) is not quick
    kernel_code._ready.clear()
    kernel_code.load_kernels(wide=False)
    assert kernel_code._ready["narrow"].level == FAST, "the cache has them"


class SlowBuild:
    """Fast code that is never done unless it is waited for."""

    def __init__(self, events: list[str]) -> None:
        self.events = events
        events.append("begun")

    def done(self) -> bool:
        return False

    def finish(self) -> None:
        self.events.append("finished")

    def give_up(self) -> None:
        if "finished" not in self.events:
            self.events.append("given up")


@pytest.fixture
def searching(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[..., list[str]]:
    """Plays a search of some seconds on one spec, and returns what becomes of its fast code."""
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path))
    monkeypatch.setattr(jit_tiers, "LONGER", 0.0)
    kernel_code._ready.update(KERNELS[1])
    code = compiled()

    def search(seconds: float) -> list[str]:
        events: list[str] = []
        clock = SimpleNamespace(perf_counter=float, process_time=iter((0, seconds)).__next__)
        monkeypatch.setattr(jit_tiers, "time", clock)
        monkeypatch.setattr(jit_tiers.BackgroundSpecBuild, "start", lambda _: SlowBuild(events))
        upgrade = JitTierUpgrade(code)
        assert (upgrade(), upgrade()) == (None, None)
        upgrade.settle()
        upgrade.close()
        return events

    return search


def test_fast_code_is_not_given_up_twice(searching: Callable[..., list[str]]) -> None:
    assert searching(1.5) == ["begun", "given up"]
    assert searching(1.5) == ["begun", "finished"]


def test_short_searches_add_up_and_brief_ones_do_not(searching: Callable[..., list[str]]) -> None:
    assert not any(searching(0.1) for _ in range(20))
    assert [searching(0.4) for _ in range(3)] == [[], [], ["begun", "finished"]]


def test_a_command_waits_for_code_after_its_result(searching: Callable[..., list[str]]) -> None:
    searching(0.9)
    with builds_finished_last():
        events = searching(0.9)
        assert events == ["begun"]
    assert events == ["begun", "finished"]
    with suppress(KeyboardInterrupt), builds_finished_last():
        events = searching(0.9)
        raise KeyboardInterrupt
    assert events == ["begun", "given up"]


@pytest.mark.slow
@pytest.mark.parametrize(("cores", "expected"), [(1, []), (2, ["begun", "given up"])])
def test_a_command_tries_a_spare_core_early_and_does_not_wait_for_it(
    searching: Callable[..., list[str]],
    monkeypatch: pytest.MonkeyPatch,
    cores: int,
    expected: list[str],
) -> None:
    monkeypatch.setattr(background, "usable_cores", lambda: cores)
    for _ in range(2):
        with builds_finished_last():
            events = searching(0.3)
        assert events == expected


@pytest.mark.usefixtures("impatient")
def test_a_search_takes_over_kernels_that_were_begun_ahead(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(background, "usable_cores", lambda: 2)
    monkeypatch.setattr(prebuilt, "fits_this_machine", lambda: False)
    code = kernel_code._object_code(QUICK, kernel_code._bitcode("wide"))
    start = mock.Mock(return_value=mock.Mock(answer=lambda: code))
    monkeypatch.setattr(kernel_code, "SubprocessCall", start)
    monkeypatch.setattr(kernel_code, "_ready", {})
    with builds_finished_last():
        kernel_code.build_ahead()
        kernel_code.BackgroundKernelBuild.start(wide=True)
        assert not kernel_code.BackgroundKernelBuild.wanted(wide=True)
    with builds_finished_last():
        kernel_code.build_ahead()
    assert start.call_count == 1


def test_patience_does_not_run_out_while_others_have_the_processor(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path))
    monkeypatch.delattr(native_module, "start_object_code")
    now = 0.0
    clock = SimpleNamespace(perf_counter=lambda: now, process_time=lambda: 0.0)
    monkeypatch.setattr(jit_tiers, "time", clock)
    upgrade = JitTierUpgrade(compiled())
    assert upgrade() is None
    now = 3600.0
    assert upgrade() is None


def test_patience_is_for_short_searches(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path))
    monkeypatch.setattr(jit_tiers, "PATIENCE", 3600.0)
    monkeypatch.delattr(native_module, "start_object_code")
    for _ in range(2):
        assert explore(instance(3), properties=["consistent"]).distinct_states == 288
