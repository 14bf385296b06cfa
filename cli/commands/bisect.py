"""`quorate bisect`: finds the versions of a package that reproduce a trace."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Annotated, Any

from ...api.catalog.locations import located
from ...api.catalog.packages import versions
from ...api.running.replay import LoadedTrace, load, run
from ...checkers.result import INTERRUPTED
from ...harness.judgement import has_mistake
from ...harness.replay import SPEC
from ...support.errors import UsageError
from ...support.omissions import INTERRUPTION, Omission, OmissionKind, as_limits
from ...support.plurals import counted
from ...support.results import CommandResult, Status, VerdictEnum
from ...support.suggestions import unknown
from ...traces.formatting import step_text
from ...traces.trace import Outcome
from ..terminal.observer import say
from ..terminal.options import JsonOption, TracedOption, path_argument, text_option
from ..terminal.outputs import JsonOutput
from ..terminal.progress import ProgressDisplay
from ..terminal.screen import publish
from ..terminal.status import guarded

_UNDECIDED = (Outcome.ADAPTER_ERROR, Outcome.INCONCLUSIVE, Outcome.RAISED)


class BisectVerdict(VerdictEnum):
    """The answer to the question whether some version reproduces the trace."""

    REPRODUCED = "reproduced", Status.HOLDS
    NOT_REPRODUCED = "not_reproduced", Status.VIOLATED
    INCONCLUSIVE = "inconclusive", Status.INCONCLUSIVE


@dataclass(frozen=True)
class BisectStepResult:
    """The result for one version. `bad` is True if it has the trace's mistake, None if unknown."""

    bad: bool | None
    outcome: Outcome
    reason: str
    omissions: tuple[Omission, ...] = ()


@dataclass
class VersionBisection:
    """A binary search over versions, oldest first, that remembers each result."""

    versions: tuple[str, ...]
    attempt: Callable[[str], BisectStepResult]
    tried: dict[int, BisectStepResult] = field(default_factory=dict)

    def bad(self, index: int) -> bool:
        """Return True if the version reproduces the trace."""
        if index not in self.tried:
            self.tried[index] = self.attempt(self.versions[index])
        return self.tried[index].bad is True

    def any_bad(self, low: int, high: int) -> int | None:
        """A bad version from `low` to `high`: the newest, or else one found by halving."""
        return next((index for index in _halving(low, high) if self.bad(index)), None)

    def border(self, low: int, high: int) -> int:
        """Find the first version after `low` that behaves like `high`; `low` itself does not."""
        wanted = self.bad(high)
        while high - low > 1:
            middle = (low + high) // 2
            low, high = (low, middle) if self.bad(middle) is wanted else (middle, high)
        return high

    def first_bad(self, low: int, bad: int) -> int:
        """Find the start of the range of bad versions that contains `bad`."""
        return low if self.bad(low) else self.border(low, bad)

    def first_good(self, bad: int, high: int) -> int | None:
        """Find the first good version after `bad`, if any."""
        if self.bad(high):
            return None
        for index in range(self.border(bad, high), high + 1):
            if not self.bad(index) and self.tried[index].bad is False:
                return index
        return None

    @property
    def monotonic(self) -> bool:
        """True if the bad versions tried so far form one contiguous range."""
        told = [self.tried[index].bad for index in sorted(self.tried)]
        known = [one for one in told if one is not None]
        return sum(b and not a for a, b in itertools.pairwise([False, *known])) <= 1

    def omissions(self) -> Iterator[Omission]:
        """The limits and doubts. A version without a result matters unless good ones enclose it."""
        known = [
            (index, one.bad) for index, one in sorted(self.tried.items()) if one.bad is not None
        ]
        for index, one in sorted(self.tried.items()):
            yield from as_limits(one.omissions) if one.bad else one.omissions
            if one.bad is None:
                near = [bad for at, bad in known if at < index][-1:]
                near += [bad for at, bad in known if at > index][:1]
                matters = any(near) or not any(bad for _, bad in known)
                yield replace(
                    OmissionKind.UNJUDGED_VERSION.of(self.versions[index]), is_doubt=matters
                )
        if not self.monotonic:
            yield OmissionKind.ALTERNATING_VERSIONS.of(detail="other ranges may be affected too")
        if skipped := len(self.versions) - len(self.tried):
            yield OmissionKind.UNTRIED_VERSION.of(counted(skipped, "version"))


def _halving(low: int, high: int) -> Iterator[int]:
    """Yield `high`, then the rest of the range in bisection order."""
    yield high
    waiting = [(low, high)]
    while waiting:
        first, behind = waiting.pop(0)
        if first < behind:
            middle = (first + behind) // 2
            yield middle
            waiting += [(middle + 1, behind), (first, middle)]


def _on_interrupt(trace: Path, package: str, json: str | None = None, **_: Any) -> None:
    interrupted(trace, package, json)


@guarded(interrupted=_on_interrupt, doing="trying versions")
def command(
    trace: Annotated[Path, path_argument("TRACE", "A trace that shows the bug.")],
    package: Annotated[str, text_option("NAME", "The implementation's name in the package index.")],
    good: Annotated[str | None, text_option("VERSION", "A version without the bug.")] = None,
    bad: Annotated[str | None, text_option("VERSION", "A version with the bug.")] = None,
    model: TracedOption = None,
    json: JsonOption = None,
) -> CommandResult[VersionBisection]:
    """Find the versions of a package that introduced and fixed the bug in a trace."""
    return bisect(trace, package=package, good=good, bad=bad, json=json, model=model)


def bisect(
    path: Path,
    *,
    package: str,
    good: str | None,
    bad: str | None,
    json: str | None,
    model: str | None = None,
) -> CommandResult[VersionBisection]:
    """Name the first version in which a trace is reproduced, and the first in which it is not.

    `good` and `bad` are versions known to be so. With both, only what is between them is searched.
    Raises UsageError.
    """
    output = JsonOutput(json)
    loaded = load(path, model)
    implementation = _implementation(loaded, package)
    known = versions(package)

    progress = ProgressDisplay(quiet=output.on_stdout)

    def attempt(version: str) -> BisectStepResult:
        progress.say(f"trying {package} {version}")
        return _attempt(loaded, f"{implementation}@{version}")

    search = VersionBisection(known, attempt)
    try:
        with progress:
            first_bad, first_good, high = _borders(search, package, good, bad)
    except KeyboardInterrupt:
        say("interrupted: inconclusive")
        return interrupted(path, package, json, search)
    is_decided = any(one.bad is False for one in search.tried.values())
    word = BisectVerdict.NOT_REPRODUCED if is_decided else BisectVerdict.INCONCLUSIVE
    told = "none that was tried"
    if first_bad is not None:
        word = BisectVerdict.REPRODUCED
        told = f"{first_bad}; first good: {first_good or f'none up to {high}'}"
    covered = counted(len(search.tried), "version")
    return publish(
        CommandResult(word.status, "first bad", told, search, covered, (*search.omissions(),)),
        output,
        lambda one: [f"{path} on {package}", *_versions(one)],
        lambda one: _document(path, package, one, word, first_bad, first_good),
        whole=True,  # it took long
    )


def interrupted(
    path: Path, package: str, json: str | None, search: VersionBisection | None = None
) -> CommandResult[VersionBisection]:
    """Write the JSON object of an interrupted search, which may not have begun."""
    search = search or VersionBisection(
        (), lambda version: BisectStepResult(None, Outcome.INCONCLUSIVE, "")
    )
    word, omissions = BisectVerdict.INCONCLUSIVE, (*search.omissions(), INTERRUPTION)
    JsonOutput(json).write(_document(path, package, search, word, reason=INTERRUPTED), omissions)
    return CommandResult(word.status, word.value, INTERRUPTED, search, omissions=omissions)


def _borders(
    search: VersionBisection, package: str, good: str | None, bad: str | None
) -> tuple[str | None, str | None, str]:
    """The first bad version, the first good one after it, and the last that was searched."""
    low, high = _range(search, package, good, bad)
    witness = search.any_bad(low, high) if bad is None else search.versions.index(bad)
    first_bad = first_good = None
    if witness is not None:
        first_bad = search.first_bad(low, witness)
        first_good = search.first_good(witness, high)
    first, after = (
        None if one is None else search.versions[one] for one in (first_bad, first_good)
    )
    return first, after, search.versions[high]


def _document(
    path: Path,
    package: str,
    search: VersionBisection,
    verdict: BisectVerdict,
    first_bad: str | None = None,
    first_good: str | None = None,
    reason: str | None = None,
) -> dict[str, Any]:
    """Build the JSON object. `reason` explains an unfinished search."""
    tried = {search.versions[i]: search.tried[i].outcome.value for i in sorted(search.tried)}
    return {
        "trace": str(path),
        "package": package,
        "first_bad": first_bad,
        "first_good": first_good,
        "monotonic": search.monotonic,
        "versions": tried,
        "verdict": verdict.value,
        "reason": reason,
        "status": int(verdict.status),
    }


def _range(
    search: VersionBisection, package: str, good: str | None, bad: str | None
) -> tuple[int, int]:
    """Return the index range to search, after verifying `--good` and `--bad`."""
    given = []
    for version, wanted in ((good, False), (bad, True)):
        if version is None:
            continue
        if version not in search.versions:
            raise unknown(f"version of {package}", version, search.versions)
        given.append(search.versions.index(version))
        if search.bad(given[-1]) is not wanted:
            told = search.tried[given[-1]].outcome.words
            raise UsageError(f"{package} {version} is not {'bad' if wanted else 'good'}: {told}")
    return (min(given), max(given)) if len(given) == 2 else (0, len(search.versions) - 1)


def _implementation(loaded: LoadedTrace, package: str) -> str:
    """The implementation of the trace's model that is a package of this name."""
    names = {called: name for name, called in loaded.model.packages.items()}
    if package not in names:
        raise unknown(f"package that implements {loaded.model.name}", package, names)
    return names[package]


def _attempt(loaded: LoadedTrace, against: str) -> BisectStepResult:
    """Replay on one version. The result is unknown if it cannot be installed or driven."""
    try:
        result = run(loaded, against, as_it_is=True)
    except UsageError as error:
        return BisectStepResult(None, Outcome.ADAPTER_ERROR, f": {str(error).splitlines()[0]}")
    if result.on == SPEC:
        raise UsageError(f"{loaded.path}: not a run of its spec: {result.reason}")
    finding = result.finding if loaded.trace.meta.property else None
    if finding is not None and not finding.is_decisive:
        where = "" if result.outcome is Outcome.REPRODUCED else f" at step {result.step}"
        return BisectStepResult(None, result.outcome, f"{where}, not cleared: {finding.detail}")
    if finding is not None and has_mistake(result) and result.outcome is not Outcome.REPRODUCED:
        return BisectStepResult(True, result.outcome, f", but bad: {finding.detail}")
    if result.outcome in _UNDECIDED:
        return BisectStepResult(None, result.outcome, f": {result.reason}")
    place = f" at step {result.step}" + (f", {step_text(result.label)}" if result.label else "")
    omissions = located(loaded.model, result.omissions)
    return BisectStepResult(result.outcome is Outcome.REPRODUCED, result.outcome, place, omissions)


def _versions(search: VersionBisection) -> Iterator[str]:
    for index, one in sorted(search.tried.items()):
        yield f"  {search.versions[index]:8} {one.outcome.words}{one.reason}"
