"""The manual's table of flaws has every flaw, with what the manifests say of it.

Nothing is replayed here: `test_corpus.py` replays everything, and holds the manifests' outcomes and
`parting.txt` against what comes of it. The table is made from those two.
"""

from __future__ import annotations

import dataclasses
import functools
import re
import shutil
from collections.abc import Iterable, Iterator
from pathlib import Path

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.api.catalog.flaws import corpus_file, source_of
from quorate.api.catalog.manifest import InstanceEntry, Manifest, load
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import from_manifest, manifests
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running.check import run
from quorate.api.running.engines import CheckLimits
from quorate.cli.manual import flaws
from quorate.cli.manual.flaws import clean_instances, flawed_instances, recorded, render
from quorate.support.results import Status
from quorate.tests.corpus.flaw_replays import replayed
from quorate.tools import corpus
from quorate.traces.itf.document import read_document
from quorate.traces.trace import Outcome

MANIFESTS = list(manifests().values())
MODELS = [from_manifest(manifest) for manifest in MANIFESTS]


@pytest.fixture(autouse=True, scope="module")
def traces_read_once() -> Iterator[None]:
    """Each table reads the whole corpus."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(flaws, "read_document", functools.cache(read_document))
        yield


def table(described: Iterable[Manifest]) -> str:
    """Render the table for these manifests."""
    return render(described, recorded)


@functools.cache
def as_it_is() -> str:
    """Render the table for the built-in manifests."""
    return table(MANIFESTS)


def test_every_flaw_has_a_row() -> None:
    rows = [line for line in as_it_is().splitlines() if "`quorate check " in line]
    flawed = list(flawed_instances(MODELS))
    clean = list(clean_instances(MODELS))
    assert len(flawed) > 60
    assert len(rows) == len(flawed) + len(clean)
    for model, entry in (*flawed, *clean):
        command = f"`quorate check {model.name} --instance {entry.name}`"
        (row,) = (row for row in rows if command in row)
        assert all(f"`{flaw}`" in row for flaw in entry.flaws)


LAST = {"P": 23, "R": 48, "Z": 11, "E": 6, "K": 6, "G": 6, "S": 10, "H": 3, "M": 6, "N": 4}


@pytest.mark.parametrize(("letter", "last"), LAST.items())
def test_every_numbered_flaw_is_found_or_named_with_a_reason(letter: str, last: int) -> None:
    """A protocol's flaws have its letter and the numbers from 01 to `last`."""
    known = {one for _, entry, found in every_flaw() if entry.expected != "holds" for one in found}
    missing = {o.name.split()[0] for m in MANIFESTS for o in m.out_of_reach}
    assert not known & missing
    assert {f"{letter}{n:02}" for n in range(1, last + 1)} <= known | missing
    rows = as_it_is().splitlines()
    for name in missing:
        assert sum(row.startswith(f"| {name} ") for row in rows) == 1


def every_flaw() -> Iterator[tuple[Model, InstanceEntry, list[str]]]:
    """Each instance, with the numbers that begin its flaws' descriptions."""
    for model in MODELS:
        for entry in model.instances:
            yield model, entry, [model.flaws[flaw].split(":")[0] for flaw in entry.flaws]


def test_every_flaw_is_shown_on_code_or_is_about_none() -> None:
    bare = re.findall(r"\.itf\.json\).* \| - \| - \| `quorate check (.*)`", as_it_is())
    assert not bare, "name an `implementation` or a lift, or give a reason under [no_code]"


def test_a_divergence_before_the_first_step_is_in_the_initial_state() -> None:
    (row,) = (row for row in as_it_is().splitlines() if "--instance K04-lease-not-shorter`" in row)
    assert "| initial state: state mismatch |" in row


def test_every_flaw_has_a_source() -> None:
    models = [from_manifest(one) for one in manifests().values()]
    nameless = {
        f"{model.name}: {flaw}"
        for model in models
        for flaw in model.flaws
        if not source_of(model, flaw, models)
    }
    assert not nameless, "name their sources in the table [flaws] of the manifest"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("length = 12", "length = 13"),
        ('violates = "agreement"', 'violates = "same_prefix"'),
        ("Paxos Made Simple 3: a new leader fills gaps", "Another paper: it fills gaps"),
        ('replay = "reproduced"', 'replay = "not_reproduced"'),
        ('flaws = ["multi_gap_never_filled"]', 'flaws = ["multi_gap_skip"]'),
        ('control = "a gap stops progress', 'control = "it stops progress'),
        ('source = "Sutra', 'source = "P. Sutra'),
        ('expected = "violated"\nviolates = "can_execute"\nlength = 12\n', ""),
    ],
)
def test_a_change_to_a_manifest_changes_the_table(tmp_path: Path, old: str, new: str) -> None:
    manifest = manifests()["multi-paxos"]
    text = manifest.path.read_text(encoding="utf-8")
    assert old in text
    path = tmp_path / "manifest.toml"
    path.write_text(text.replace(old, new, 1), encoding="utf-8")
    changed = dataclasses.replace(load(path), path=manifest.path)
    assert table([changed]) != table([manifest])


@pytest.mark.slow
def test_the_states_that_a_recording_notes_are_in_the_table(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    model = next(m for m in MODELS if m.name == "two-phase-commit-system")
    entry = model.instance("C02-abort-after-yes")
    only = [(model, entry, corpus_file(model, entry))]
    monkeypatch.setattr(corpus, "expected_traces", lambda: iter(only))
    monkeypatch.setattr(flaws, "CORPUS", tmp_path)
    assert corpus.record(tmp_path) is Status.HOLDS
    parting = only[0][2].with_name("parting.txt")
    shutil.copy(CORPUS / parting, tmp_path / parting)
    header = read_document(tmp_path / only[0][2]).required_header()
    limits = CheckLimits()
    report = run(
        model,
        resolve_settings(model, instance=entry.name),
        limits=limits,
        trace_dir=tmp_path,
        quiet=True,
    )
    assert entry.length is not None
    assert header.explored is not None
    assert header.explored == report.result.distinct_states
    assert header.explored > 10
    assert model.manifest is not None
    manifest = dataclasses.replace(model.manifest, instances=(entry,))
    assert f"| {entry.length - 1} | {header.explored} | reproduced |" in table([manifest])


@pytest.mark.slow
def test_a_replay_says_what_the_table_is_tested_against() -> None:
    """One of each kind: another state, a refusal, a property that holds."""
    kinds = {"P17-multi-gap-skip", "C08-missing-vote", "P13-learners-disagree"}
    found: set[tuple[str, Outcome]] = set()
    for model, entry in flawed_instances(MODELS):
        if entry.implementation and entry.name in kinds - {one for one, _ in found}:
            result = replayed(entry, corpus_file(model, entry))
            assert result == recorded(entry, corpus_file(model, entry))
            found.add((entry.name, result.correct))
    assert {outcome for _, outcome in found} == {
        Outcome.STATE_MISMATCH,
        Outcome.STEP_REFUSED,
        Outcome.NOT_REPRODUCED,
    }
