"""Pairs the models of two revisions, and reviews each pair in a process of its own."""

from __future__ import annotations

import tempfile
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.declare.claims import BadReferenceError
from quorate.reports.changes import Facts, in_order
from quorate.reports.contents import ChangeReview, PromiseChange, ReportChange
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.processes import ProcessDied, apart
from quorate.support.system import usable_cores

from ...catalog.configuration import CiConfiguration
from ...catalog.manifest import Manifest
from ...catalog.registry import from_manifest
from ...observer import progress_meter
from .differences import OutlineComparison
from .outline import DesignOutline, outline_of
from .promises import PromiseReview
from .transplanting import Transplanter
from .trials import ClaimTrials, undecided

_Pair = tuple[DesignOutline, Manifest]
_Found = tuple[list[ReportChange], list[PromiseChange]]


@dataclass
class EarlierProject:
    """The designs at a revision, their `facts` if they were judged, and the unusable manifests."""

    outlines: list[DesignOutline] = field(default_factory=list)
    facts: Facts = field(default_factory=dict)
    unreadable: dict[str, str] = field(default_factory=dict)


def outlines_of(
    manifests: Sequence[Manifest], configuration: CiConfiguration
) -> list[DesignOutline]:
    """The outline of each model."""
    found = dict(apart(_outline, manifests, _workers(configuration)))
    return [
        DesignOutline(manifest, problem=str(made))
        if isinstance(made := found[at], ProcessDied)
        else made
        for at, manifest in enumerate(manifests)
    ]


def _workers(configuration: CiConfiguration) -> int:
    return configuration.workers or usable_cores()


def _outline(manifest: Manifest) -> DesignOutline:
    try:
        if manifest.module is not None:
            from .modules import module_outline

            return module_outline(manifest)
        return outline_of(from_manifest(manifest))[0]
    except (UsageError, SpecErrors, BadReferenceError) as error:
        return DesignOutline(manifest, problem=str(error))


def review_change(
    since: str,
    earlier: EarlierProject,
    manifests: Sequence[Manifest],
    configuration: CiConfiguration,
    began: float,
) -> ChangeReview:
    """Compare the `earlier` outlines with today's models. `total_time` counts from `began`."""
    pairs = list(_paired(earlier.outlines, manifests))
    promises = [_uncompared(path, error) for path, error in earlier.unreadable.items()]
    added = [new for new in manifests if all(new is not manifest for _, manifest in pairs)]
    changes = [
        ReportChange(new.name, "Model", new.name, None, new.title, new.name) for new in added
    ]
    gone = [old for old in earlier.outlines if all(old is not outline for outline, _ in pairs)]
    for old in (outline.manifest for outline in gone):
        changes.append(ReportChange(old.name, "Model", old.name, old.title or old.name, None, ""))
        happened = "is no longer checked, nor are its claims"
        promises.append(PromiseChange(old.name, "model", old.name, happened))
    deadline = Deadline(configuration.total_time or None, spent=time.perf_counter() - began)
    work = partial(_reviewed, configuration=configuration, deadline=deadline)
    with progress_meter() as progress:
        progress.say("checking the earlier claims")
        found = dict(apart(work, pairs, _workers(configuration)))
    for number, (_, manifest) in enumerate(pairs):
        made = found[number]
        if isinstance(made, ProcessDied | str):
            promises.append(_uncompared(manifest.name, made))
        else:
            changes += made[0]
            promises += made[1]
    promises.sort(key=lambda promise: (not promise.fails, not promise.is_undecided))
    return ChangeReview(since, in_order(changes), tuple(promises))


def _paired(earlier: Sequence[DesignOutline], manifests: Sequence[Manifest]) -> Iterator[_Pair]:
    """Pair models by name. One that was renamed is known by its manifest's path, or by its spec."""
    old = list(earlier)
    new = list(manifests)
    for key in ("name", "path", "spec"):
        for manifest in list(new):
            wanted = getattr(manifest, key)
            same = (outline for outline in old if getattr(outline.manifest, key) == wanted)
            if outline := next(same, None):
                old.remove(outline)
                new.remove(manifest)
                yield outline, manifest


def _uncompared(name: str, reason: object) -> PromiseChange:
    return PromiseChange(name, "model", name, "may have changed", old=undecided(reason))


def _reviewed(pair: _Pair, configuration: CiConfiguration, deadline: Deadline) -> _Found | str:
    """The changes of a model, or the reason why it cannot be compared."""
    old, manifest = pair
    if old.problem:
        return old.problem
    try:
        if manifest.module or old.manifest.module:
            from .modules import review_module

            return review_module(old, manifest, configuration, deadline)
        model = from_manifest(manifest)
        new, reader = outline_of(model)
    except (UsageError, SpecErrors, BadReferenceError) as error:
        return str(error)
    comparison = OutlineComparison(old, new)
    with tempfile.TemporaryDirectory(prefix="quorate-since-") as name:
        transplanter = Transplanter(old, reader, Path(name))
        trials = ClaimTrials(
            model, list(new.constraints), transplanter, configuration, deadline, Path(name)
        )
        promises = PromiseReview(comparison, trials, slow=configuration.slow).changes()
        once = {(promise.name, promise.happened): promise for promise in promises}
    return comparison.changes(), list(once.values())
