"""Generates the tables of third-party defects in `integrations/README.md`.

`python -m quorate.tools.robustness` records the manifests' `[[runs]]` and tabulates their
`[[defects]]`. It installs nothing: `quorate bisect` finds the versions, and `pytest --deep`
verifies them.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

from quorate.api.catalog.built_in import CORPUS
from quorate.api.catalog.manifest import DefectEntry, Manifest
from quorate.api.catalog.registry import from_manifest, manifests
from quorate.api.judging.scripted_runs import follow
from quorate.cli.terminal.status import outcome, quit_with
from quorate.support.files import write_whole
from quorate.support.installation import ROOT
from quorate.support.plurals import counted
from quorate.support.results import Status
from quorate.traces import itf
from quorate.traces.itf.document import read_document

DOCUMENT = ROOT / "integrations" / "README.md"
RUNS = CORPUS.parent / "runs"

_PLACE = re.compile(r"(<!-- defects: (?P<model>[\w-]+) -->\n).*?(<!-- end -->)", re.DOTALL)
_COLUMNS = ("defect", "report", "since", "fixed in", "how it was found", "one command to see it")


def trace_file(manifest: Manifest, defect: DefectEntry) -> Path:
    """The trace that shows a defect."""
    written_down = {run.name for run in manifest.runs}
    folder = RUNS if defect.name in written_down else CORPUS
    return folder / manifest.name / f"{defect.name}.itf.json"


def record(document: Path, runs: Path) -> Status:
    """Write the traces of all runs below a folder, and the tables of the document."""
    described = manifests()
    for manifest in described.values():
        for entry in manifest.runs:
            trace, instance = follow(from_manifest(manifest), entry)
            place = runs / manifest.name / f"{entry.name}.itf.json"
            itf.write(trace, place, instance.ir, instance.universe)
    write_whole(document, render(document.read_text(encoding="utf-8"), described))
    return Status.HOLDS


def render(text: str, described: Mapping[str, Manifest]) -> str:
    """A document with its tables as the manifests have them."""
    return _PLACE.sub(lambda found: found[1] + _table(described[found["model"]]) + found[3], text)


def _table(manifest: Manifest) -> str:
    rows = [_COLUMNS, ("---",) * len(_COLUMNS), *(_row(manifest, one) for one in manifest.defects)]
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def _row(manifest: Manifest, defect: DefectEntry) -> tuple[str, ...]:
    trace = trace_file(manifest, defect)
    place = trace.relative_to(CORPUS.parent.parent)
    return (
        defect.about,
        defect.report or "none known",
        defect.since,
        defect.fixed or "not fixed",
        _found(manifest, defect, trace),
        f"`quorate replay {place} --against {defect.implementation}@{defect.shown}`",
    )


def _found(manifest: Manifest, defect: DefectEntry, trace: Path) -> str:
    for run in manifest.runs:
        if run.name == defect.name:
            return f"a scripted run: `{run.violates}` after {counted(len(run.steps), 'step')}"
    entry = manifest.instance(defect.name)
    states = read_document(trace).required_header().explored or 0
    return (
        f"`quorate check {manifest.name} --instance {entry.name}`: `{entry.violates}` after "
        f"{counted((entry.length or 1) - 1, 'step')}, {counted(states, 'state')}"
    )


if __name__ == "__main__":
    quit_with(outcome(lambda: record(DOCUMENT, RUNS)))
