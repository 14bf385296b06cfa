"""Collects and merges omissions, and puts them into words and JSON."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import replace

from ..limits import Cause, Limit, cause_of, kind_of
from ..outputs.streams import own_stderr
from .classes import OmissionClass, Shown
from .interfaces import Interface
from .kinds import OmissionKind
from .omission import Omission

_CAUSES_OF_FAILURES = OmissionKind.UNASSUMED_FORMULA, OmissionKind.WRITTEN_OUTSIDE_RUNS
_collectors: list[list[Omission]] = []


@contextmanager
def collected() -> Iterator[list[Omission]]:
    """Collect what is passed to `omit` inside the block."""
    _collectors.append([])
    try:
        yield _collectors[-1]
    finally:
        _collectors.pop()


def omit(omission: Omission) -> None:
    """Report an omission from a callback that cannot return one; on stderr if nobody collects."""
    if _collectors:
        _collectors[-1].append(omission)
    else:
        own_stderr().write(f"note: {omission}\n")


def as_limits(omissions: Iterable[Omission]) -> tuple[Omission, ...]:
    """The omissions beside a verdict that they cannot turn, such as a confirmed counterexample."""
    return tuple(
        one if _outlasts_failure(one) else replace(one, is_doubt=False) for one in omissions
    )


def _outlasts_failure(omission: Omission) -> bool:
    """True for a further bug, and for a doubt that may be the cause of the failure."""
    return omission.class_ is OmissionClass.BUG or omission.kind in _CAUSES_OF_FAILURES


def stopped(reason: str) -> Omission:
    """The omission for the reason of an inconclusive result, which need not be a limit."""
    cause = cause_of(reason)
    remedy = "" if cause is Cause.OUT_OF_TIME else "change that, and run it again"
    return replace(OmissionKind.STOPPED.of(reason, cause=cause), own_remedy=remedy)


def has_interrupt(omissions: Iterable[Omission]) -> bool:
    """True if one of them stands for the work that an interrupt has cut off."""
    return any(kind_of(omission.subjects[0]) is Limit.INTERRUPT for omission in omissions)


def within(scope: str, omissions: Iterable[Omission]) -> tuple[Omission, ...]:
    """The omissions of one run, as part of a result of several."""
    return tuple(
        replace(one, scope=", ".join(filter(None, (scope, one.scope)))) for one in omissions
    )


def worded_for(interface: Interface, omissions: Iterable[Omission]) -> tuple[Omission, ...]:
    """The omissions with the remedies that fit an interface."""
    return tuple(replace(omission, interface=interface) for omission in omissions)


def merged(omissions: Iterable[Omission]) -> list[Omission]:
    """Make one omission of those whose subjects form a list, at its first place in the project.

    The list names each thing once.
    """
    groups: dict[tuple[Omission, Cause], list[Omission]] = {}
    for one in dict.fromkeys(omissions):
        is_listed = one.variant.template != "{}" and not one.detail
        key = replace(one, subject="", place=None) if is_listed else one
        groups.setdefault((key, one.cause), []).append(one)
    found = []
    for some in groups.values():
        own = (one for one in some if one.place and not os.path.isabs(one.place.file))
        things = (thing for omission in some for thing in omission.subjects)
        parts = tuple(dict.fromkeys(things))
        steps = tuple(sorted({step for omission in some for step in omission.steps}))
        first = next(own, some[0])
        found.append(replace(first, subject=", ".join(parts), parts=parts, steps=steps))
    return found


def limits_among(omissions: Iterable[Omission]) -> list[Omission]:
    """The limits, merged for display."""
    return merged(one for one in omissions if not one.is_doubt)


def sentences(omissions: Iterable[Omission]) -> tuple[str, ...]:
    """The omissions in words."""
    return tuple(map(str, merged(omissions)))


def gravest_first(omissions: Iterable[Omission]) -> list[Omission]:
    """Sort omissions by their classes, and the accepted ones last."""
    classes = list(OmissionClass)
    return sorted(omissions, key=lambda one: (bool(one.accepted), classes.index(one.class_)))


def doubt_text(doubt: Omission) -> str:
    """A doubt with its remedy or its reason, for a form of output that has a field for places."""
    if doubt.accepted:
        return f"accepted doubt: {doubt}; reason: {doubt.accepted}"
    return f"doubt: {doubt}; {doubt.remedy}"


def doubt_lines(omissions: Iterable[Omission], *, advice: bool = True) -> list[str]:
    """A line for each doubt, for any form of output; with `advice`, its place and its remedy."""
    lines = []
    for doubt in merged(omission for omission in gravest_first(omissions) if omission.is_doubt):
        line = f"accepted doubt: {doubt}" if doubt.accepted else f"doubt: {doubt}"
        if advice and doubt.accepted:
            line = doubt_text(doubt)
        elif advice:
            place = f" ({doubt.place.file}:{doubt.place.line})" if doubt.place else ""
            line += f"{place}; {doubt.remedy}"
        lines.append(line)
    return lines


def notices(omissions: Iterable[Omission], *, has_failed: bool) -> list[str]:
    """A line for each of the few limits that are shown without `-v`."""
    wanted = {Shown.ALWAYS} if has_failed else {Shown.ALWAYS, Shown.UNLESS_FAILED}
    limits = (limit for limit in limits_among(omissions) if limit.variant.shown in wanted)
    return [f"not checked: {_with_remedy(limit)}" for limit in limits]


def limits_by_cause(
    omissions: Iterable[Omission], *, advice: bool = False
) -> Iterator[tuple[str, Cause, str]]:
    """Yield each scope and cause with a text that lists what was not checked.

    A guess stands alone with its remedy, and with `advice` so does everything else.
    """
    scopes: dict[str, list[Omission]] = {}
    for limit in limits_among(omissions):
        scopes.setdefault(limit.scope, []).append(replace(limit, scope=""))
    for scope, limits in scopes.items():
        for cause in Cause:
            alike = [limit for limit in limits if limit.cause is cause]
            if advice or cause is Cause.GUESSED:
                yield from ((scope, cause, _with_remedy(limit)) for limit in alike)
            elif alike:
                texts = dict.fromkeys(map(str, alike))
                yield scope, cause, "; ".join(texts)


def _with_remedy(limit: Omission) -> str:
    return str(limit) if limit.remedy in str(limit) else f"{limit}; {limit.remedy}"


def limit_lines(omissions: Iterable[Omission]) -> list[str]:
    """The things that were not checked, in lines that need no heading."""
    return [
        ": ".join(filter(None, (f"not checked [{cause}]", scope, text)))
        for scope, cause, text in limits_by_cause(omissions)
    ]


def omission_keys(omissions: Iterable[Omission]) -> dict[str, list[dict[str, object]]]:
    """The keys `doubts` and `limits`, which the JSON object of every command has.

    `kind`, `class` and `cause` are stable names for scripts, whereas the wording of `text` and
    `remedy` may change. A doubt stands under `limits`, with the class `information`, where it
    cannot change the verdict, as beside a confirmed counterexample. Only an accepted doubt has the
    key `accepted`.
    """
    keys: dict[str, list[dict[str, object]]] = {"doubts": [], "limits": []}
    for one in dict.fromkeys(omissions):
        keys["doubts" if one.is_doubt else "limits"].append(
            {
                "kind": one.kind.name.lower(),
                "class": one.class_.value,
                "cause": one.cause.value,
                "subject": one.subject,
                "place": one.place and {"file": one.place.file, "line": one.place.line},
                "scope": one.scope or None,
                "text": str(one),
                "remedy": one.remedy,
                **({"accepted": one.accepted} if one.accepted else {}),
            }
        )
    return keys
