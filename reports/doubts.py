"""The limits and doubts of a whole project, from those of its instances and implementations."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from quorate.support.omissions import Omission, OmissionKind, gravest_first, merged
from quorate.support.omissions.acceptances import AcceptedDoubt, advice_to_accept, entries_for
from quorate.support.plurals import counted

from .judged import JobResult
from .repository import shown
from .summaries import CheckSummary

_NAMED = 3  # instances in a scope


def with_doubts_closed(judged: Sequence[JobResult]) -> list[JobResult]:
    """Turn the doubt about an action into a limit where another instance without flaws takes it."""
    taken = {
        (one.model, action)
        for one in judged
        for action, times in one.result.search.coverage.items()
        if times and not one.check.inputs.flaws
    }

    def closed(one: JobResult) -> JobResult:
        omissions = tuple(
            replace(each, is_doubt=False)
            if each.kind is OmissionKind.UNTAKEN_ACTION and (one.model, each.subject) in taken
            else each
            for each in one.check.omissions
        )
        return replace(one, evidence=replace(one.check, omissions=omissions))

    return [closed(one) if isinstance(one.evidence, CheckSummary) else one for one in judged]


def omissions_of(judged: Iterable[JobResult]) -> tuple[Omission, ...]:
    """List each omission once for a spec or an implementation, with that as its scope."""
    found: dict[tuple[str, str, Omission], dict[str, None]] = {}
    further: list[Omission] = []  # These have their scopes.
    for one in judged:
        if one.is_further_work:
            further += one.omissions
            continue
        for omission in one.omissions:
            found.setdefault((one.model, one.implementation, omission), {})[one.instance] = None
    scoped = (
        replace(omission, scope=f"{code} against {model}" if code else _scope(model, [*instances]))
        for (model, code, omission), instances in found.items()
    )
    return (*scoped, *further)


def _scope(model: str, instances: list[str]) -> str:
    if len(instances) > _NAMED:
        return f"{model} in {counted(len(instances), 'instance')}"
    return "/".join(filter(None, (model, ", ".join(instances))))


def placed_doubts(judged: Sequence[JobResult]) -> Iterator[Omission]:
    """The doubts for code hosts, which need a line: their own, or else that of the manifest."""
    for owner in dict.fromkeys((one.model, one.implementation) for one in judged):
        own = [one for one in judged if (one.model, one.implementation) == owner]
        for doubt in merged(one for one in gravest_first(omissions_of(own)) if one.is_doubt):
            yield replace(doubt, place=shown([*filter(None, (doubt.place, own[0].described))]))


def missing_acceptances(judged: Iterable[JobResult]) -> list[AcceptedDoubt]:
    """The narrowest entries that would let the results of one model pass. They lack reasons."""
    instances: dict[AcceptedDoubt, list[str]] = {}
    for job in judged:
        for entry in entries_for(job.stopping_doubts, job.implementation):
            instances.setdefault(entry, []).append(job.instance)
    return [
        replace(entry, instances=tuple(dict.fromkeys(names)))
        if all(names) and not entry.implementation
        else entry
        for entry, names in instances.items()
    ]


def advice_for(judged: Sequence[JobResult]) -> str:
    """The entries that would let some results of one model pass, and the file for them."""
    manifest = manifest_of(judged[0]) if judged[0].has_own_manifest else ""
    return advice_to_accept(missing_acceptances(judged), manifest)


def unneeded_lines(judged: Iterable[JobResult]) -> list[str]:
    """A sentence for each acceptance that no doubt needs."""
    lines = []
    for job in judged:
        for entry in job.unneeded:
            about = f" for {', '.join(entry.subjects)}" if entry.subjects else ""
            code = f" in {entry.implementation}" if entry.implementation else ""
            lines.append(
                f"{job.model}: the acceptance of {entry.kind}{about}{code} is no longer needed; "
                f"remove it from {manifest_of(job)}"
            )
    return lines


def manifest_of(job: JobResult) -> str:
    """The file of a result's manifest, for a message."""
    return job.described.file if job.described else "the manifest"
