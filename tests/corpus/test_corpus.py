"""Every counterexample the suite knows, replayed: on the spec, on the code with the flaw, without.

`parting.txt` beside a model's traces says where the correct implementation leaves each, and which
fields then differ. Review a changed line before recording it with `--update`.
"""

from __future__ import annotations

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.api.running.replay import CORRECT, LoadedTrace, load, run
from quorate.harness.replay import ReplayResult
from quorate.tests.depth import by_depth, quick_cases, sample
from quorate.tools.corpus import expected_traces
from quorate.traces.trace import Outcome

EXPECTED = {str(name): entry for _, entry, name in expected_traces()}
ON_CODE = {name: entry for name, entry in EXPECTED.items() if entry.implementation is not None}
ONE_OF_EACH = {name.partition("/")[0]: name for name in [*EXPECTED, *reversed(ON_CODE)]}
"""A trace for each model: its first that is replayed on code, if it has any."""
CLASSICS = [
    "paxos-system/P01-forget-promise.itf.json",
    "raft/R01-vote-not-persisted.itf.json",
    "two-phase-commit-system/C03-heuristic-commit.itf.json",
    "three-phase-commit-system/uncertain-means-commit.itf.json",
]


def test_the_corpus_is_what_the_manifests_expect() -> None:
    """`python -m quorate.tools.corpus` records it."""
    kept = {str(path.relative_to(CORPUS)) for path in CORPUS.rglob("*.itf.json")}
    assert kept == set(EXPECTED)
    assert len(kept) > 10


def parting(loaded: LoadedTrace, name: str) -> str:
    """Describe where the correct implementation leaves a trace."""
    return described(run(loaded, f"{ON_CODE[name].implementation}{CORRECT}"), name)


def described(result: ReplayResult, name: str) -> str:
    fields = ", ".join(sorted({difference.field for difference in result.differences}))
    step = "" if result.label is None else f" {result.step} {result.label.action}"
    return f"{name}: {result.outcome.value}{step}" + (f": {fields}" if fields else "")


def recorded(model: str) -> list[str]:
    return (CORPUS / model / "parting.txt").read_text(encoding="utf-8").splitlines()


# One test for all replays of a trace: to translate its spec takes longer than to replay it.
@quick_cases(*CLASSICS, "restored-node/*")
@pytest.mark.parametrize("name", by_depth(sample(ONE_OF_EACH.values(), 5) + CLASSICS, [*EXPECTED]))
def test_a_trace_is_a_counterexample_of_its_spec_and_what_the_manifest_says_on_the_code(
    name: str, request: pytest.FixtureRequest
) -> None:
    loaded = load(CORPUS / name)
    entry = EXPECTED[name]
    assert loaded.trace.meta.property == entry.violates
    assert loaded.trace.meta.flaws == entry.flaws
    assert len(loaded.trace) == entry.length
    assert entry.loop in (None, loaded.trace.loop)
    result = run(loaded, entry.implementation)
    if name not in ON_CODE:
        assert result.outcome is Outcome.REPRODUCED, result.lines()
        return
    assert result.on == "implementation", result.lines()  # its turn comes after the spec's
    assert result.outcome.value == entry.replay
    assert result.as_expected == (entry.replay == "reproduced")  # A library has no switches.
    line = parting(loaded, name) if entry.flaws else described(result, name)
    # What a correct protocol cannot do is reproduced on correct code; a flaw never is.
    assert (": reproduced" in line) == (not entry.flaws), line
    if not request.config.getoption("--update"):
        assert line in recorded(loaded.model.name)


@pytest.mark.slow
@pytest.mark.parametrize("model", sorted({name.partition("/")[0] for name in ON_CODE}))
def test_each_trace_that_is_replayed_on_code_has_its_line(model, request) -> None:
    names = sorted(name for name in ON_CODE if name.startswith(f"{model}/"))
    if request.config.getoption("--update"):
        lines = [parting(load(CORPUS / name), name) for name in names]
        (CORPUS / model / "parting.txt").write_text("\n".join(lines) + "\n", encoding="utf-8")
    assert [line.partition(":")[0] for line in recorded(model)] == names
