"""The spec of PySyncObj and the version that is installed, in both directions."""

from __future__ import annotations

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import build
from quorate.checkers.code.conformance import conform
from quorate.checkers.specs.explorer import explore
from quorate.harness import check_adapter
from quorate.harness.replay import follow
from quorate.tests.depth import sample, when_deep
from quorate.traces import Setting

# The library leaves a file open for the garbage collector when it reads a journal.
pytestmark = [
    pytest.mark.slow,
    pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning"),
]

MODEL = registry.find("pysyncobj")
ADAPTER = MODEL.adapter("pysyncobj")

SMALL: dict[str, Setting] = {"servers": 2, "max_crashes": 0, "max_messages": 2}
LARGE: dict[str, Setting] = {"servers": 3, "max_term": 3, "max_log": 5, "max_messages": 10}


@pytest.mark.parametrize(
    ("more", "edges"),
    [
        ({"max_term": 1, "max_log": 1, "max_crashes": 1}, 332),
        *when_deep(
            ({"max_term": 1, "max_log": 2, "snapshots": True}, 436),
            ({"max_term": 2, "max_log": 1, "connections_break": True}, 840),
        ),
    ],
)
def test_the_library_takes_every_step_of_the_spec(more: dict[str, Setting], edges: int) -> None:
    parameters = {**SMALL, **more}
    instance = build(MODEL, parameters, ())
    found = conform(instance, ADAPTER)
    assert not found.divergences
    assert (found.transitions.driven, found.transitions.edges) == (edges, edges)


def parting(more: dict[str, Setting], flaws: tuple[str, ...] = ()) -> str:
    """The first divergence in some random runs; empty if the library follows them all."""
    parameters = {**LARGE, **more}
    instance = build(MODEL, parameters, flaws)
    found = check_adapter(
        ADAPTER, instance.evaluator(), ir=instance.ir, parameters=parameters, walks=8, steps=40
    )
    return "" if found is None else found[1].reason


@pytest.mark.parametrize(
    "more",
    [
        {"max_crashes": 1, "connections_break": True},
        *when_deep({"max_crashes": 0, "batch": 2}, {"max_crashes": 1, "snapshots": True}),
    ],
)
def test_the_library_follows_random_runs(more: dict[str, Setting]) -> None:
    assert parting(more) == ""


@pytest.mark.parametrize(
    ("flaw", "variable"),
    [("term_not_persisted", "current_term"), ("match_not_monotonic", "next_node_idx")],
)
def test_it_does_not_follow_a_spec_with_the_flaw_of_an_earlier_version(
    flaw: str, variable: str
) -> None:
    assert variable in parting({"max_crashes": 2}, (flaw,))


@pytest.mark.usefixtures("package_index")
@pytest.mark.parametrize(
    ("flaw", "claim", "more"),
    sample(
        [
            ("commit_not_monotonic", "CommitMonotonic", {"servers": 3}),
            (
                "commit_any_term",
                "CommitsByOwnTerm",
                {"max_term": 3, "max_log": 4, "batch": 2, "connections_break": True},
            ),
        ],
        1,
    ),
)
def test_0_3_12_fixes_each_mistake_in_the_commit_index(flaw, claim, more) -> None:
    """It leaves the corpus traces of these earlier, at its fix of `match_not_monotonic`."""
    instance = build(MODEL, {**SMALL, "max_messages": 4, **more}, (flaw,))
    trace = explore(instance, properties=[claim]).violations[0].trace
    result = follow(trace, MODEL.adapter("pysyncobj@0.3.12"), ir=instance.ir)
    assert result.step == len(trace.labels)
    assert [one.field.partition("[")[0] for one in result.differences] == ["commit_index"]
