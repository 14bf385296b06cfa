"""Defects of libraries: the document, the traces behind it, and the versions that it names."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.api.catalog.manifest import DefectEntry, Manifest, ManifestError, load
from quorate.api.catalog.registry import from_manifest, manifests
from quorate.api.judging.scripted_runs import follow
from quorate.api.running.replay import load as load_trace
from quorate.api.running.replay import run
from quorate.cli.manual.flaws import RELEASES
from quorate.tests.depth import by_depth, quick_cases, sample
from quorate.tools import robustness
from quorate.tools.robustness import DOCUMENT, RUNS, render, trace_file
from quorate.traces.trace import Outcome, TraceError

# The library leaves files open for the garbage collector, which runs after the last test.
pytestmark = pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")

MANIFESTS = manifests()
DEFECTS = [(m, defect) for m in MANIFESTS.values() for defect in m.defects]
NAMES = [defect.name for _, defect in DEFECTS]
AGAIN = "run `python -m quorate.tools.robustness`"


def test_the_document_has_the_tables_that_the_manifests_make() -> None:
    text = DOCUMENT.read_text(encoding="utf-8")
    assert render(text, MANIFESTS) == text, AGAIN
    for _, defect in DEFECTS:
        assert defect.about in text


@pytest.mark.slow
def test_the_runs_that_are_written_down_are_recorded() -> None:
    kept = {path.relative_to(RUNS) for path in RUNS.rglob("*.itf.json")}
    assert kept == {Path(m.name) / f"{r.name}.itf.json" for m in MANIFESTS.values() for r in m.runs}
    for manifest in MANIFESTS.values():
        for entry in manifest.runs:
            loaded = load_trace(RUNS / manifest.name / f"{entry.name}.itf.json")
            assert run(loaded, None).outcome is Outcome.REPRODUCED


@pytest.mark.slow
def test_a_step_that_is_not_possible_is_named() -> None:
    manifest = MANIFESTS["pysyncobj"]
    entry = manifest.runs[0]
    wrong = type(entry)(entry.name, entry.parameters, ("replicate(server1)",), entry.violates)
    with pytest.raises(TraceError, match=r"replicate\(server1\) is not possible; possible: time"):
        follow(from_manifest(manifest), wrong)


@quick_cases("two-leaders-in-a-term", "snapshot-commits-what-is-there")
@pytest.mark.parametrize(("manifest", "defect"), DEFECTS, ids=NAMES)
def test_the_installed_version_has_what_is_not_fixed_and_nothing_else(
    manifest: Manifest, defect: DefectEntry
) -> None:
    result = run(load_trace(trace_file(manifest, defect)), defect.implementation)
    assert result.on == "implementation", result.lines()
    assert (result.outcome is Outcome.REPRODUCED) == (not defect.fixed), result.lines()


# To install a release takes seconds. The last defect is in the fewest that other tests do not need.
@pytest.mark.slow
@pytest.mark.parametrize(
    ("manifest", "defect"), sample(DEFECTS[::-1], 1), ids=sample(NAMES[::-1], 1)
)
def test_a_defect_is_in_the_versions_that_the_document_names(
    manifest: Manifest, defect: DefectEntry, package_index: Callable[[str], tuple[str, ...]]
) -> None:
    loaded = load_trace(trace_file(manifest, defect))
    known = package_index(from_manifest(manifest).packages[defect.implementation])
    since = known.index(defect.since)
    fixed = known.index(defect.fixed) if defect.fixed else len(known)
    assert since <= known.index(defect.shown) < fixed
    for index in {since, known.index(defect.shown), fixed - 1, fixed} - {len(known)}:
        result = run(loaded, f"{defect.implementation}@{known[index]}")
        there = result.outcome is Outcome.REPRODUCED
        assert there == (index < fixed), (known[index], result.lines())


LIBRARIES = [name for name, manifest in MANIFESTS.items() if manifest.defects]


def around_fixes(library: str) -> Iterator[tuple[Path, str, bool]]:
    """For each fixed defect: its trace with a release that has it, and with the first without."""
    for defect in MANIFESTS[library].defects:
        for version in (defect.shown, defect.fixed) if defect.fixed else ():
            trace = trace_file(MANIFESTS[library], defect)
            yield trace, f"{defect.implementation}@{version}", version == defect.shown


@pytest.mark.parametrize("library", LIBRARIES)
def test_the_recorded_releases_are_those_of_the_manifest(library: str) -> None:
    lines = (CORPUS / library / RELEASES).read_text(encoding="utf-8").splitlines()
    found = [(one[0], one[1], one[2] == "reproduced") for one in map(str.split, lines)]
    assert found == [(trace.name, *rest) for trace, *rest in around_fixes(library)]


def replayed(trace: Path, release: str) -> str:
    """The line that records what a release does with a trace."""
    result = run(load_trace(trace), release)
    assert result.on == "implementation", result.lines()
    where = str(result.step), result.label.action if result.label else "-"
    fields = sorted({one.field for one in result.differences})
    return " ".join([trace.name, release, result.outcome.value, *where, *fields])


@pytest.mark.usefixtures("package_index")
@pytest.mark.parametrize("library", LIBRARIES)
def test_the_releases_do_what_is_recorded(library: str, request: pytest.FixtureRequest) -> None:
    replays = list(around_fixes(library))
    file = CORPUS / library / RELEASES
    if request.config.getoption("--update"):
        lines = [replayed(trace, release) for trace, release, _ in replays]
        file.write_text("\n".join(lines) + "\n", encoding="utf-8")
    recorded = file.read_text(encoding="utf-8").splitlines()
    cases = list(zip(replays, recorded, strict=True))
    for (trace, release, _), line in by_depth(cases[1:2], cases):
        assert replayed(trace, release) == line


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ('[[defects]]\nname = "c', '[[defects]]\nname = "x', "unknown instance or run 'xommit"),
        (
            'implementation = "pysyncobj"',
            'implementation = "raft"',
            "unknown implementation 'raft'",
        ),
        ('shown = "0.3.11"\n', "", "'shown' is missing"),
    ],
)
def test_a_defect_that_is_not_described_is_refused(
    tmp_path: Path, old: str, new: str, message: str
) -> None:
    text = MANIFESTS["pysyncobj"].path.read_text(encoding="utf-8")
    path = tmp_path / "manifest.toml"
    path.write_text(text.replace(old, new, 1), encoding="utf-8")
    with pytest.raises(ManifestError, match=message):
        load(path)


@pytest.mark.slow
def test_recording_writes_the_same_again(tmp_path: Path) -> None:
    document = tmp_path / "page.md"
    document.write_text("<!-- defects: pysyncobj -->\nold\n<!-- end -->\n", encoding="utf-8")
    robustness.record(document, tmp_path)
    assert "#166" in document.read_text(encoding="utf-8")
    for path in RUNS.rglob("*.itf.json"):
        assert (tmp_path / path.relative_to(RUNS)).read_bytes() == path.read_bytes(), AGAIN
