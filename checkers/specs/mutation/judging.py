"""Detects spec mutants by a property, a missing witness, a changed count or a bound."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property, partial
from typing import NamedTuple

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.inspection import SourceChange
from quorate.language.instance import Instance
from quorate.language.ir.analysis.guarded_parameters import to_try
from quorate.support.errors import UsageError
from quorate.support.limits import NO_DEADLINE, Deadline, Limit, LimitReached
from quorate.support.plurals import counted
from quorate.support.processes import ForkPool

from ...errors import InternalDisagreement, SpecProblem
from ...result import CheckResult, Verdict
from ..explorer import explore_compiled
from ..explorer.queries.variants import ReachableStates
from .sites import MutationSite, place_of
from .specs import SpecMutation, mutations

MORE = 8
"""The search of a mutant ends at this many times the original states."""
SECONDS = 60.0
"""The time limit for exploring one mutant."""
DEADLINE = 2 * SECONDS
"""The limit with compiling and the confirmation of traces, which do not watch the clock."""
WIDE = 100_000
"""With more bindings of an action, the reference takes very long to confirm a trace."""

NOTHING = "changes nothing that can be reached in these bounds"


@dataclass(frozen=True)
class MutationBaseline:
    """An instance that the correct spec passes, with its expected results.

    `properties` hold and `witnesses` are reached. Counts come from the manifest; None if it has
    none. `states` is the actual number, given `symmetry`. `deadlock` requires deadlock freedom.
    """

    name: str
    instance: Instance
    properties: tuple[str, ...]
    witnesses: tuple[str, ...]
    states: int
    distinct: int | None = None
    generated: int | None = None
    depth: int | None = None
    symmetry: bool = False
    deadlock: bool = False

    @cached_property
    def reachable(self) -> ReachableStates:
        """The states in which other versions of the actions are tried."""
        return ReachableStates.of(self.instance, self.symmetry)


@dataclass(frozen=True)
class MutantVerdict:
    """A mutant, its site, and the checks and instance that detect it, if any.

    `hint` describes the effect of a surviving mutant, which `is_undecided` if a search for it did
    not end. One that only the user's tests detect is noticed `by_tests`. A mutant of a module
    is a `change` of its text, which also changes the `claims` that use the changed definition.
    It `is_invalid` if its check fails although no claim of the original does, and `hint` says why.
    """

    mistake: str
    place: MutationSite
    noticed: tuple[str, ...]
    instance: str = ""
    hint: str = ""
    is_undecided: bool = False
    by_tests: bool = False
    change: SourceChange | None = None
    claims: tuple[str, ...] = ()
    is_invalid: bool = False

    @property
    def outcome(self) -> str:
        """One of "noticed", "invalid", "undecided", "without effect" and "survives".

        - noticed: a claim fails, a count differs from the manifest's, or the changed class has an
          error.
        - invalid: the changed module breaks an `ASSUME`, has no initial state or cannot be
          evaluated, as with `Head(queue)` without its guard. It does not count in the score.
        - undecided: its search took too long or too many states, or has left a claim undecided.
        - without effect: it has the same steps. It is harmless, or matters only in a larger
          instance.
        - survives: it has other steps or initial states, and passes all checks.
        """
        if self.noticed:
            return "noticed"
        if self.is_invalid:
            return "invalid"
        if self.is_undecided:
            return "undecided"
        return "without effect" if self.hint == NOTHING else "survives"


class MutantDetection(NamedTuple):
    """The checks that detect a mutant in one instance, or else a hint at what it changes."""

    noticed: tuple[str, ...] = ()
    hint: str = ""
    is_undecided: bool = False
    is_invalid: bool = False


def judge_mutants(
    instances: Sequence[MutationBaseline],
    *,
    elsewhere: frozenset[str] = frozenset(),
    progress: Callable[[str], None] | None = None,
    deadline: Deadline = NO_DEADLINE,
) -> Iterator[MutantVerdict]:
    """Check every mutant of a spec on one instance after another, until it is detected.

    Small instances come first, since they detect most mutants. Files in `elsewhere` are not
    mutated. At the `deadline` it raises LimitReached.
    """
    order = sorted(instances, key=lambda one: one.states)
    found = dict.fromkeys(one for expected in order for one in mutations(expected.instance.ir))
    todo = [one for one in found if one.span.file not in elsewhere]
    for number, mistake in enumerate(todo, 1):
        if progress is not None:
            progress(f"mistake {number} of {len(todo)}: line {mistake.span.line}")
        judged = _judged(mistake, order, deadline)
        if deadline.is_over:
            raise LimitReached
        if judged is not None:
            yield judged


def _judged(
    mistake: SpecMutation, order: Sequence[MutationBaseline], deadline: Deadline
) -> MutantVerdict | None:
    """Check one mutant; None if it does not change the spec."""
    hint = ""
    is_undecided = False
    place = place_of(mistake.span)
    for expected in order:
        wrong = mistake.made_in(expected.instance.ir)
        if wrong is None:
            continue
        hint = hint or NOTHING
        with suppress(SpecErrors):  # it may lack the guard that a parameter is drawn from
            if expected.reachable.alike(wrong):
                continue
        trial = MutantDetection()
        if any(to_try(action) > WIDE for action in wrong.actions):
            only_counts = replace(expected, properties=(), witnesses=(), deadlock=False)
            trial = _in_time(only_counts, mistake, deadline)
        if not trial.noticed:
            trial = _in_time(expected, mistake, deadline)
        if trial.noticed:
            return MutantVerdict(mistake.kind, place, trial.noticed, expected.name)
        hint = f"{trial.hint} in {expected.name}" if hint == NOTHING else hint
        is_undecided |= trial.is_undecided
    return MutantVerdict(mistake.kind, place, (), "", hint, is_undecided) if hint else None


def _in_time(
    expected: MutationBaseline, mistake: SpecMutation, deadline: Deadline
) -> MutantDetection:
    """Run `_noticed` in a process that is ended at the deadline."""
    pool = ForkPool(time_limit=lambda _: DEADLINE, deadline=deadline)
    (trial,) = pool.run(partial(_noticed, expected), [mistake])
    try:
        return trial.result()
    except Limit.TIME.reached():
        return MutantDetection((), f"too much to search: no verdict after {DEADLINE:.0f} s", True)


def _noticed(expected: MutationBaseline, mistake: SpecMutation) -> MutantDetection:
    try:
        seen = explore_compiled(
            expected.instance.edited(lambda ir: mistake.made_in(ir) or ir),
            workers=1,
            properties=(*expected.properties, *expected.witnesses),
            symmetry=expected.symmetry,
            deadlock=expected.deadlock,
            max_states=MORE * expected.states,
            time_limit=SECONDS,
            once=True,
        ).ended()
    except (SpecErrors, SpecProblem, UsageError) as error:
        return MutantDetection((f"refused: {str(error).splitlines()[0]}",))
    except InternalDisagreement:
        if not expected.symmetry:
            raise
        # A step may leave a bound before its guard fails, or after, as the nodes are numbered: the
        # wrong spec is not symmetric, and the reference takes another step than the search.
        return MutantDetection(("symmetry",))
    if seen.verdict is Verdict.ERROR:
        return MutantDetection(("bounds",))
    return detection(expected, seen)


def detection(expected: MutationBaseline, seen: CheckResult) -> MutantDetection:
    """The claims and counts that notice a mutant whose search has had no error."""
    missing = tuple(f"witness {v.property}" for v in seen.violations if v.kind == "sometimes")
    broken = dict.fromkeys(v.property for v in seen.violations if v.kind != "sometimes")
    if broken:
        return MutantDetection(tuple(broken))
    empty = (f"{name} (empty)" for name, fair in seen.claims.fair_runs.items() if not fair)
    noticed = *missing, *empty, *_counts(expected, seen)
    return MutantDetection(noticed, _changed(expected, seen), seen.verdict is Verdict.INCONCLUSIVE)


def _counts(expected: MutationBaseline, seen: CheckResult) -> Iterator[str]:
    """Yield the expected counts that have changed."""
    found = {
        "count of distinct states": (expected.distinct, seen.distinct_states or 0),
        "count of generated states": (expected.generated, seen.generated_states or 0),
        "depth": (expected.depth, seen.depth),
    }
    ended = seen.verdict is not Verdict.INCONCLUSIVE or seen.is_open_for(expected.properties)
    for what, (known, now) in found.items():
        if known is not None and (known != now if ended else known < now):
            yield what


def _changed(expected: MutationBaseline, seen: CheckResult) -> str:
    if seen.is_open_for(expected.properties):
        return f"undecided: {seen.reason}"
    if seen.verdict is Verdict.INCONCLUSIVE:
        return f"too much to search: {seen.reason}"
    if seen.distinct_states != expected.states:
        return f"{counted(seen.distinct_states or 0, 'state')}, not {expected.states:,}"
    return "other steps, and as many states"
