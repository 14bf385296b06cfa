"""Generates the tables of third-party defects in `docs/robustness.md`.

`python -m quorate.cli.robustness` records the manifests' `[[runs]]` and tabulates their
`[[defects]]`. It installs nothing: `quorate bisect` finds the versions, and `pytest -m slow`
verifies them.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path

from ..checkers.confirmation import Confirmation
from ..checkers.errors import InternalDisagreement, UsageError
from ..checkers.processes import apart
from ..language.base.diagnostics import SpecErrors
from ..language.base.files import write_whole
from ..language.base.plurals import counted
from ..language.instance import Instance
from ..language.ir.capacity import LimitError
from ..language.retries import growing
from ..language.values.labels import Trap
from ..traces import itf
from ..traces.document import read_document
from ..traces.show import step_text
from ..traces.trace import Trace, TraceError
from .corpus import CORPUS
from .instances import build
from .manifest import DefectEntry, Manifest, RunEntry
from .registry import Model, from_manifest, manifests
from .status import Status, outcome, quit_with
from .suggest import unknown

DOCUMENT = Path(__file__).resolve().parent.parent / "docs" / "robustness.md"
RUNS = CORPUS.parent / "runs"

_PLACE = re.compile(r"(<!-- defects: (?P<model>[\w-]+) -->\n).*?(<!-- end -->)", re.DOTALL)
_COLUMNS = ("defect", "report", "since", "fixed in", "how it was found", "one command to see it")


def trace_file(manifest: Manifest, defect: DefectEntry) -> Path:
    """The trace that shows a defect."""
    written_down = {run.name for run in manifest.runs}
    folder = RUNS if defect.name in written_down else CORPUS
    return folder / manifest.name / f"{defect.name}.itf.json"


def follow(model: Model, entry: RunEntry) -> tuple[Trace, Instance]:
    """Execute a scripted run; return its trace and instance.

    Raises TraceError where a step is not possible, InternalDisagreement where nothing is violated.
    """
    return _scripted(build(model, entry.parameters, entry.flaws), model, entry)


@growing
def _scripted(instance: Instance, model: Model, entry: RunEntry) -> tuple[Trace, Instance]:
    known = {one.name: one for one in instance.ir.properties}
    if (item := known.get(entry.violates)) is None:
        raise TraceError(f"{entry.name}: violates: {unknown('property', entry.violates, known)}")
    if item.kind.of_runs:
        raise TraceError(f"{entry.name}: only a lasso violates {item.name}; use [[instances]]")
    confirmation = Confirmation(instance, "by hand", (item,))
    run = confirmation.follow([lambda _: True])
    for text in entry.steps:
        steps = {step_text(one.label): one for one in confirmation.steps(run.last)}
        found = steps.get(text)
        if found is None or isinstance(found.target, Trap):
            possible = ", ".join(sorted(steps))
            raise TraceError(f"{entry.name}: {text} is not possible; possible: {possible}")
        run = run.then(found.label, found.target)
    trace = confirmation.state(run, item, holds=False)
    meta = replace(trace.meta, model=model.name, instance=entry.name)
    return replace(trace, meta=meta), instance


def wrong_runs(described: Iterable[Manifest]) -> Iterator[tuple[Path, str]]:
    """Follow the scripted runs of manifests; yield the file and the fault of each that is wrong."""
    runs = [(manifest, entry) for manifest in described for entry in manifest.runs]
    for at, fault in apart(lambda run: _fault(*run), runs, 1):
        if fault:
            yield runs[at][0].path, f"[[runs]] {fault}"


def _fault(manifest: Manifest, entry: RunEntry) -> str:
    try:
        follow(from_manifest(manifest), entry)
    except TraceError as error:
        return str(error)
    except InternalDisagreement:
        return f"{entry.name}: its last state does not violate {entry.violates}"
    except (UsageError, SpecErrors, LimitError) as error:
        return f"{entry.name}: {error}"
    return ""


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
            return f"by hand: `{run.violates}` after {counted(len(run.steps), 'step')}"
    entry = manifest.instance(defect.name)
    states = read_document(trace).required_header().explored or 0
    return (
        f"`quorate check {manifest.name} --instance {entry.name}`: `{entry.violates}` after "
        f"{counted((entry.length or 1) - 1, 'step')}, {counted(states, 'state')}"
    )


if __name__ == "__main__":
    quit_with(outcome(lambda: record(DOCUMENT, RUNS)))
