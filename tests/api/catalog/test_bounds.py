"""`--flaw` by itself: within the bounds of an instance that shows it."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.api.catalog.bounds import FlawBounds
from quorate.api.catalog.model import Model
from quorate.api.catalog.settings import CheckSettings, resolve_settings, with_defaults
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import MANIFEST, write
from quorate.tests.depth import shallow_cases, when_deep

MODELS = {name: registry.from_manifest(one) for name, one in registry.manifests().items()}
NOT_ALONE = {
    "candidate_forgets_vote",
    *("prevote_reply_low_term_dropped", "low_prevote_ignored"),
    *("snapshot_ignores_commit_check", "prev0_always_matches"),
}
"""Flaws that break nothing by themselves, as instances of the manifests say."""
TOGETHER = {"pysyncobj"}
"""The flaws of a library, which has all of them."""


def settled(model: Model, *flaws: str, **options: object) -> CheckSettings:
    return resolve_settings(model, flaws=flaws, shown=True, **options)  # type: ignore[arg-type]


@pytest.mark.slow
@pytest.mark.parametrize("name", MODELS)
def test_every_flaw_is_looked_for_where_it_shows(name: str) -> None:
    model = MODELS[name]
    left = set()
    for flaw in model.flaws:
        found = settled(model, flaw)
        bounds = found.bounds
        if bounds is None or bounds.entry.violates is None or bounds.entry.flaws != (flaw,):
            left.add(flaw)
            continue
        owner = MODELS[bounds.model] if bounds.model else model
        shown = resolve_settings(owner, instance=bounds.entry.name)
        its = with_defaults(owner, shown.parameters)
        assert its.items() <= with_defaults(model, found.parameters).items()
        assert (found.flaws, bool(found.symmetry)) == (shown.flaws, bool(shown.symmetry))
        assert (bounds.entry.violates == "deadlock") is found.deadlock
        assert found.deadlock or bounds.entry.violates in (found.properties or ())
        others = {n: p.default for n, p in model.parameters.items() if n not in owner.parameters}
        assert None not in others.values()
    exempt = name in TOGETHER or model.manifest.own_bounds
    assert left <= (set(model.flaws) if exempt else NOT_ALONE)


def states(out: str) -> str:
    """The state count that a search printed."""
    return out.splitlines()[2].partition(", depth")[0]


@pytest.mark.slow
@shallow_cases("two-phase-*")
@pytest.mark.parametrize(
    ("model", "flaw", "said", "found"),
    [
        ("two-phase-commit", "missing_vote", "C08-missing-vote", "AC3"),
        (
            "raft-votes",
            "commit_not_monotonic",
            "R20-commit-not-monotonic of raft",
            "CommitMonotonic",
        ),
        *when_deep(
            ("distributed-lock", "keeps_lock", "keeps-lock", "MutualExclusion"),
            ("raft-prevote", "majority_half", "R09-majority-half of raft", "ElectionSafety"),
        ),
    ],
)
def test_a_flaw_is_shown(quorate: Quorate, model: str, flaw: str, said: str, found: str) -> None:
    ran = quorate("check", model, "--flaw", flaw, "-v")
    second, first = ran.out.splitlines()[:2]
    assert (ran.status, second.partition(" after ")[0]) == (1, f"violated: {found}")
    assert first.endswith(f"+{flaw}  (parameters from instance {said})")
    again = next(line for line in ran.out.splitlines() if line.startswith("check again: quorate "))
    repeated = quorate(*again.split()[3:], "-v")
    assert (repeated.status, repeated.out.splitlines()[0]) == (1, second)
    assert states(repeated.out) == states(ran.out)


TWO = """
[[instances]]
name = "slow"
parameters = { clients = 5 }
flaws = ["steal"]
expected = "violated"
violates = "exclusive"
fast = false

[[instances]]
name = "quiet"
parameters = { clients = 4, limit = 2 }
flaws = ["steal"]
properties = ["held"]
expected = "violated"
violates = "held"
symmetry = true
"""


def test_what_is_given_beside_it_goes_before(lock: str, tmp_path: Path) -> None:
    write(
        tmp_path, "manifest.toml", MANIFEST.replace("clients = 2", "clients = 2, limit = 1") + TWO
    )
    model = registry.find(lock)
    alone = settled(model, "steal")
    assert alone.bounds == FlawBounds(model.instance("stolen"))
    assert (alone.entry, alone.properties, alone.symmetry) == (None, ("exclusive",), None)
    assert alone.parameters == {"clients": 2, "limit": 1, "mode": "GREEDY"}
    wider = settled(model, "steal", set_=["clients=3"])
    assert wider.parameters == {"clients": 3, "limit": 1, "mode": "GREEDY"}
    other = settled(model, "steal", properties=["held"])  # another instance breaks it
    assert (other.parameters, other.properties) == ({"clients": 4, "limit": 2}, ("held",))
    assert other.symmetry is True
    assert settled(model, "steal", symmetry=False, properties=["held"]).symmetry is False
    named = settled(model, "steal", instance="three")
    assert (named.bounds, named.parameters) == (None, {"clients": 3})
    # Other commands are about a run or a file that is there already.
    assert resolve_settings(model, flaws=["steal"]).parameters == {"clients": 3}


def test_several_flaws(tmp_path: Path) -> None:
    snapshots = MODELS["raft-snapshots"]
    both = settled(snapshots, "snapshot_ignores_commit_check", "snapshot_drops_suffix")
    assert str(both.bounds) == "R42-snapshot-drops-suffix"
    assert both.properties == ("CommittedOnMajority",)
    one_of_them = settled(MODELS["two-phase-commit"], "missing_vote", "abort_after_yes")
    assert one_of_them.bounds is not None
    assert len(one_of_them.bounds.entry.flaws) == 1
    together = settled(MODELS["pysyncobj"], "vote_not_persisted")
    assert together.bounds is not None
    assert set(together.bounds.entry.flaws) > {"vote_not_persisted"}
