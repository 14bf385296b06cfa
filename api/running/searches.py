"""`--seeds`: independent random searches, and their results as one."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Collection, Mapping
from contextlib import closing
from dataclasses import dataclass, replace
from functools import partial

from quorate.checkers.result import (
    INTERRUPTED,
    WITNESSES_REACHED,
    CheckResult,
    PropertyVerdict,
    RandomSearchCoverage,
    Verdict,
)
from quorate.checkers.specs.stateful.coverage import never_taken, poor_sample
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted
from quorate.support.processes import ProcessDied, ProcessPool

_SLOWER = 20
"""Times the worker's seconds that this machine gets to find a violation again."""


@dataclass(frozen=True)
class MultiSeedSearch:
    """One search for each seed. The lowest seed that decides the question gives the result."""

    seeds: range
    apart: Callable[[int], CheckResult]
    """Searches in a worker. It must be picklable."""
    here: Callable[[int, float], CheckResult]
    """Searches in this process, within so many seconds."""
    wanted: Collection[str] | None
    """The properties that were asked for; None if reaching all of them would not decide."""

    def run(self, pool: ProcessPool, progress: Callable[[str], None]) -> CheckResult:
        """Raises UsageError, SpecErrors."""
        began = time.perf_counter()
        results: dict[int, CheckResult] = {}
        work = partial(_without_traces, self.apart)
        try:
            with closing(replace(pool, ordered=True).run(work, self.seeds)) as run:
                for finished in run:
                    last = finished.result()
                    results[finished.task] = last
                    if last.verdict is not Verdict.INCONCLUSIVE or last.has_no_start():
                        break
                    progress(f"{len(results)} of {counted(len(self.seeds), 'seed')}")
                else:
                    return self._merged(results, time.perf_counter() - began)
        except ProcessDied as error:
            seed = self.seeds[len(results)]
            raise UsageError(f"the search with seed {seed} exited unexpectedly ({error})") from None
        except KeyboardInterrupt:
            if not results:
                raise
            merged = self._merged(results, time.perf_counter() - began)
            return replace(merged, reason=INTERRUPTED, stopped_by=INTERRUPTED)
        if last.verdict in (Verdict.HOLDS, Verdict.INCONCLUSIVE):
            return last
        progress(f"seed {finished.task} finds a violation: repeating its search")
        return self._repeated(finished.task, last)

    def _repeated(self, seed: int, theirs: CheckResult) -> CheckResult:
        """Find a violation again: its trace needs this process's classes and capacities."""
        result = self.here(seed, _SLOWER * max(theirs.seconds, 1))
        if not result.violations and not result.interrupted:
            raise UsageError(
                f"seed {seed} finds a violation, but not when it is run again: the spec or the "
                "code depends on time, randomness or the machine"
            )
        if len(self.seeds) == 1:
            return result
        note = f"seeds above {seed}, which is the first that finds a violation"
        return result.omitting(OmissionKind.SAMPLE.of(note))

    def _merged(self, results: Mapping[int, CheckResult], seconds: float) -> CheckResult:
        """Add up inconclusive results."""
        every = list(results.values())
        first = every[0]
        seed = self.seeds[0]
        if len(every) == 1:
            return first
        witnesses: dict[str, int] = {}
        coverage: Counter[str] = Counter()
        reasons: dict[object, str] = {}  # one of each kind
        for number, result in results.items():
            for name, length in result.claims.witnesses.items():
                witnesses[name] = min(length, witnesses.get(name, length))
            coverage.update(result.search.coverage)
            kind = (result.stopped_by, result.claims.undecided)
            reasons.setdefault(kind, f"seed {number}: {result.reason}")
        samples = [result.random_runs for result in every]
        reach = _reach([sample.reach for sample in samples if sample.reach])
        steps = reach.steps if reach else sum(result.random_runs.events or 0 for result in every)
        nothing = f"nothing found in {counted(steps, 'step')} of seeds {seed} to {max(results)}"
        holds = bool(self.wanted) and witnesses.keys() >= set(self.wanted or ())
        judged = counted(steps, "step was judged", "steps were judged")
        notes = dict.fromkeys(note for result in every for note in result.omissions)
        return replace(
            first,
            verdict=Verdict.HOLDS if holds else Verdict.INCONCLUSIVE,
            reason="" if holds else "; ".join((nothing, *reasons.values())),
            stopped_by="" if holds else first.stopped_by,
            depth=max(result.depth for result in every),
            seconds=seconds,
            peak_memory_bytes=max(result.peak_memory_bytes for result in every),
            properties={**first.properties, **dict.fromkeys(witnesses, PropertyVerdict.REACHED)},
            omissions=tuple(note for note in notes if note.subject not in witnesses),
            covered=WITNESSES_REACHED if holds else judged,
            assumptions=tuple(f"{line} (seed {seed})" for line in first.assumptions),
            search=replace(first.search, coverage=dict(coverage)),
            claims=replace(first.claims, witnesses=witnesses),
            random_runs=replace(
                first.random_runs,
                events=None if reach else steps,
                reach=reach,
                long_walks=_reach([sample.long_walks for sample in samples if sample.long_walks]),
            ),
            compilation=replace(
                first.compilation,
                at_capacity=any(result.compilation.at_capacity for result in every),
            ),
        )


def _without_traces(search: Callable[[int], CheckResult], seed: int) -> CheckResult:
    return replace(search(seed), violations=())


def _reach(every: list[RandomSearchCoverage]) -> RandomSearchCoverage | None:
    """The coverage of all searches. Abstract states are those of the search that saw most."""
    if not every:
        return None
    missed = tuple(
        branch for branch in every[0].missed if all(branch in other.missed for other in every)
    )
    widest = max(every, key=lambda coverage: coverage.states)
    return replace(
        widest,
        runs=sum(coverage.runs for coverage in every),
        steps=sum(coverage.steps for coverage in every),
        missed=missed,
        warnings=(*poor_sample(widest), *never_taken(missed, widest.branches)),
    )
