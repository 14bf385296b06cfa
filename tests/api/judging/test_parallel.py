"""Judging many instances: what becomes of each, and that none takes the others along."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import pytest

from quorate.api.catalog.manifest import load
from quorate.api.judging import parallel
from quorate.api.judging.parallel import CiLimits, judge_all
from quorate.api.judging.specs import SpecCheckJob, cases_of
from quorate.reports.judged import CiVerdict, JobResult
from quorate.support.processes import ProcessPool
from quorate.tests.cli.specs import ADAPTER, LOCK, MANIFEST, write


def cases(folder: Path, spec: str = LOCK, manifest: str = MANIFEST) -> list[SpecCheckJob]:
    """The instances of a manifest of one's own, beside its spec."""
    write(folder, "lock.py", spec)
    return cases_of([load(write(folder, "manifest.toml", manifest))])


def judged(
    given: Sequence[SpecCheckJob],
    folder: Path,
    budget: CiLimits | None = None,
    *,
    workers: int = 1,
    cache: bool = False,
) -> dict[str, JobResult]:
    """The results by instance."""
    traces = folder / "traces"
    found = list(judge_all(given, budget=budget, workers=workers, trace_dir=traces, cache=cache))
    assert len(found) == len(given)
    return {one.instance: one for one in found}


@pytest.mark.slow
def test_instances_are_judged_against_their_manifest(tmp_path: Path) -> None:
    found = judged(cases(tmp_path), tmp_path, workers=2)
    three = found["three"]
    stolen = found["stolen"]
    assert (three.ci_verdict, three.document["distinct_states"]) == (CiVerdict.EXPECTED, 4)
    assert (stolen.ci_verdict, stolen.document["verdict"]) == (CiVerdict.EXPECTED, "violated")
    assert stolen.traces["exclusive"].is_file()
    (claim,) = stolen.claims
    lines = (tmp_path / "lock.py").read_text().splitlines()
    assert lines[claim.line - 1].strip() == "def exclusive(self) -> bool:"
    assert lines[stolen.actions["take"].line - 1].strip().startswith("def take(")
    assert f"{tmp_path}/lock.py:Lock" in stolen.document["command"]


def test_slow_instances_are_judged_when_asked_for(tmp_path: Path) -> None:
    (fast,) = cases(tmp_path, manifest=MANIFEST.replace("length = 3", "fast = false"))
    assert fast.entry.name == "three"
    assert len(cases_of([fast.manifest], slow=True)) == 2


@pytest.mark.slow
def test_another_verdict_than_expected_is_a_surprise(tmp_path: Path) -> None:
    wrong = MANIFEST.replace("length = 3", "length = 4").replace("distinct = 4", "distinct = 5")
    found = judged(cases(tmp_path, manifest=wrong), tmp_path)
    assert {one.ci_verdict for one in found.values()} == {CiVerdict.SURPRISING}
    assert found["stolen"].surprises == ("exclusive: expected 3 steps (length = 4), got 2",)


@pytest.mark.slow
def test_an_unexpected_counterexample_runs_through_the_code(tmp_path: Path) -> None:
    write(tmp_path, "server.py", ADAPTER)
    code = '\n[[implementations]]\nname = "real"\nadapter = "server:Adapter"\n'
    wrong = MANIFEST.replace("length = 3", "length = 4") + code
    stolen = judged(cases(tmp_path, manifest=wrong), tmp_path)["stolen"]
    lines = ADAPTER.splitlines()
    steps = [[lines[place.line - 1].strip() for place in step] for step in stolen.code["exclusive"]]
    assert steps == [["def take(self, client):"]] * 2


DIES = "import os, sys\nprint('no more', file=sys.stderr, flush=True)\nos._exit(3)\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "manifest", "problem"),
    [
        (DIES, MANIFEST, "the process that judged it ended (exit status 3): no more"),
        ("import os\nos.kill(os.getpid(), 9)\n", MANIFEST, "ended (signal SIGKILL)"),
        ("def x(:\n", MANIFEST, "lock.py:1:"),
        (LOCK.replace("sum(1 for", "hash(1 for"), MANIFEST, "hash"),
        (LOCK, MANIFEST.replace("lock:Lock", "lock:Block"), "unknown spec"),
        (LOCK, MANIFEST.replace("title", 'asked_for = ["x"]\ntitle'), "unknown claim 'x' of"),
    ],
)
def test_what_cannot_be_judged_says_why(
    tmp_path: Path, spec: str, manifest: str, problem: str
) -> None:
    one, *_ = judged(cases(tmp_path, spec, manifest), tmp_path).values()
    assert one.ci_verdict is CiVerdict.FAILED
    assert problem in one.problem


@pytest.mark.slow
def test_what_the_budget_does_not_suffice_for_is_inconclusive(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    one = judged(cases(tmp_path), tmp_path, CiLimits(max_states=1))["three"]
    assert (one.ci_verdict, one.surprises) == (CiVerdict.INCONCLUSIVE, ())
    assert one.document["reason"] == "the limit of 1 state was reached"

    sleeps = cases(tmp_path / "sleeps", "import time\ntime.sleep(60)\n")
    found = judged(sleeps, tmp_path, CiLimits(total=0.1))
    assert {one.ci_verdict for one in found.values()} == {CiVerdict.INCONCLUSIVE}
    assert "0.1 seconds of the whole run" in found["stolen"].document["reason"]

    monkeypatch.setattr(parallel, "_PATIENCE", 0.0)
    (one,) = judged(sleeps[:1], tmp_path, CiLimits(seconds=0.05)).values()
    assert one.document["reason"] == "no answer within 0.05 seconds"


def test_a_process_has_the_time_of_all_its_cases(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Several counterexamples are tried in one process, each within the limit."""

    monkeypatch.setattr(parallel, "_PATIENCE", 0.0)
    (one, _) = cases(tmp_path)
    folders = {one.manifest.path: tmp_path}
    run = parallel._JobScheduler(CiLimits(seconds=0.25), 2, folders, ProcessPool(2))
    assert [run._pool.time_limit(run._parcel((one,) * n)) for n in (1, 12)] == [0.5, 6.0]


@pytest.mark.slow
def test_ci_starts_workers_for_the_usable_cores_and_not_the_hosts(quorate, monkeypatch) -> None:
    asked = []

    def counted(cases, *, workers, **options):
        asked.append(workers)
        return judge_all(cases, workers=1, **options)

    monkeypatch.setattr("os.cpu_count", lambda: 64)
    monkeypatch.setattr("os.sched_getaffinity", lambda _: {0}, raising=False)
    monkeypatch.setattr("quorate.api.judging.project.judge_all", counted)
    cases(Path.cwd())
    write(Path.cwd(), "pyproject.toml", '[tool.quorate]\nmanifests = ["manifest.toml"]\n')
    ran = quorate("ci")
    assert set(asked) == {1}, ran.err
