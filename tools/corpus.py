"""Records the corpus: the expected counterexamples, which the tests replay.

`python -m quorate.tools.corpus [MODEL...]` writes `traces/corpus/MODEL/INSTANCE.itf.json` for
every instance that is expected to be violated, slow ones included, and removes obsolete traces.
"""

from __future__ import annotations

import dataclasses
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path

from quorate.api.catalog.built_in import CORPUS
from quorate.api.catalog.expectations import unmet_expectations
from quorate.api.catalog.manifest import InstanceEntry
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import from_manifest, manifests
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running.check import run
from quorate.api.running.engines import CheckLimits
from quorate.cli.terminal.status import outcome, quit_with, tell
from quorate.support.errors import UsageError
from quorate.support.plurals import counted
from quorate.support.results import Status
from quorate.traces import itf
from quorate.traces.trace import Outcome, Trace


def expected_traces() -> Iterator[tuple[Model, InstanceEntry, Path]]:
    """The instances whose counterexamples are kept, with the file of each."""
    for manifest in manifests().values():
        model = from_manifest(manifest)
        for entry in manifest.instances:
            if entry.expected != "holds":
                yield model, entry, Path(manifest.name) / f"{entry.name}.itf.json"


def record(folder: Path, models: Sequence[str] = ()) -> Status:
    """Record the counterexamples of some or all models. Return VIOLATED if one is unexpected."""
    status = Status.HOLDS
    wanted = set()
    chosen = set(models or manifests())
    if unknown := chosen - set(manifests()):
        raise UsageError(f"no model {min(unknown)!r}; there are {', '.join(sorted(manifests()))}")
    for model, entry, name in expected_traces():
        if model.name not in chosen:
            continue
        wanted.add(folder / name)
        settings = resolve_settings(model, instance=entry.name)
        scratch = folder / ".recording"
        report = run(model, settings, limits=CheckLimits(), trace_dir=scratch, quiet=True)
        problems = unmet_expectations(entry, report.result)
        found = [v.trace for v in report.result.violations if v.property == entry.violates]
        for path in report.saved.values():
            path.unlink(missing_ok=True)
        scratch.rmdir()
        if problems or not found or found[0] is None:
            status = Status.VIOLATED
            tell(f"{name}: not recorded: {'; '.join(problems) or 'no counterexample'}")
            continue
        kept = _kept(found[0], entry, report.result.distinct_states)
        itf.write(kept, folder / name, report.instance.ir, report.instance.universe)
        tell(f"{name}: {entry.violates} in {counted(len(found[0]), 'state')}")
    for path in sorted(folder.rglob("*.itf.json")):
        if path not in wanted and path.parent.name in chosen:
            path.unlink()
            tell(f"{path.relative_to(folder)}: removed, no instance expects it")
    return status


def _kept(trace: Trace, entry: InstanceEntry, explored: int | None) -> Trace:
    """Add the number of explored states and the expected replay outcome to a trace."""
    outcome = trace.meta.outcome if entry.replay is None else Outcome(entry.replay)
    meta = dataclasses.replace(trace.meta, outcome=outcome, explored=explored)
    return dataclasses.replace(trace, meta=meta)


if __name__ == "__main__":
    quit_with(outcome(lambda: record(CORPUS, sys.argv[1:])))
