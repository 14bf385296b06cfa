"""Judges mutants that are changes of a spec's text, by the plain engine in several processes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from typing import NamedTuple, TypeVar

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.inspection import ChangedParts, MutantName, SourceEditor, SourceMutation
from quorate.language.instance import Instance
from quorate.language.machine import Machine, MachineState
from quorate.language.semantics import WITNESSES
from quorate.language.values.labels import Trap
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached
from quorate.support.omissions import OmissionKind
from quorate.support.processes import ForkPool, ProcessDied

from ...result import CheckResult, Verdict, Violation
from ..cpython.search import CPythonStateSearch, PythonSearchLimits
from ..excluded_runs import within_specification, without_excluded_runs
from ..second_opinion.plain_search import search_under_cpython
from . import judging
from .judging import NOTHING, MutantDetection, MutantVerdict, MutationBaseline, detection
from .past_errors import machine_of, violated_claims

LEAST_STATES = 10_000
"""A mutant of a small instance is searched at least so far."""
QUICK_STATES = 1_000
"""Under a time limit, all mutants are first searched so far, since most fail early."""

_LEAST_DEPTH = 100

_Task = TypeVar("_Task")
_Answer = TypeVar("_Answer")


class EditedInstance(NamedTuple):
    """An instance with the states and the result of its own search."""

    expected: MutationBaseline
    editor: SourceEditor[Instance]
    states: Sequence[MachineState]
    result: CheckResult


@dataclass(frozen=True)
class EmptyClaim:
    """A claim that notices no mutant. `undecided` counts those whose search did not end."""

    name: str
    undecided: int = 0


def searched(
    instance: Instance,
    names: Sequence[str] | None,
    limits: PythonSearchLimits,
    *,
    deadlock: bool,
    symmetry: bool,
) -> tuple[CheckResult, Sequence[MachineState]]:
    """The result that a check gives, and the states of its search."""
    searches: dict[CPythonStateSearch, None] = {}
    result = search_under_cpython(
        instance,
        properties=names,
        limits=limits,
        deadlock=deadlock,
        symmetry=symmetry,
        watch=searches.setdefault,
    ).ended()
    result = within_specification(result, instance, limits.seconds)
    result = without_excluded_runs(result, instance, limits.seconds)
    # One without symmetry may follow the first, for the claims of progress.
    return result, list(searches)[-1].states if searches else ()


class EditJudge:
    """Checks every mutant on one instance after another, until it is noticed.

    After an interrupt or at the deadline, `verdicts` has those that are known.
    """

    def __init__(
        self,
        instances: Iterable[EditedInstance],
        *,
        workers: int,
        deadline: Deadline,
        progress: Callable[[str], None],
    ) -> None:
        self._instances = sorted(instances, key=lambda one: one.expected.states)
        self._progress = progress
        self._pool = ForkPool(
            workers,
            time_limit=lambda _: judging.DEADLINE * len(self._instances),
            deadline=deadline,
        )
        found = (mutation for one in self._instances for mutation in one.editor.mutations())
        self._mutations = list(dict.fromkeys(found))
        self._judged: dict[SourceMutation, MutantVerdict | None] = {}
        self.empty_claims: list[EmptyClaim] = []

    @property
    def verdicts(self) -> list[MutantVerdict]:
        """The verdicts, in the order of the text."""
        return list(filter(None, map(self._judged.get, self._mutations)))

    @property
    def unjudged(self) -> int:
        """The number of mutants without a verdict."""
        return len(self._mutations) - len(self._judged)

    def run(self) -> None:
        """Judge the mutants, and then look for one that each claim notices."""
        is_large = self._instances[-1].expected.states > QUICK_STATES
        if is_large and self._pool.deadline.seconds is not None:
            self._judge_all(QUICK_STATES)
        self._judge_all(None)
        if self.verdicts:
            self._find_empty_claims()

    def _answers(
        self, work: Callable[[_Task], _Answer], tasks: Iterable[_Task]
    ) -> Iterator[tuple[_Task, _Answer | str]]:
        """Yield each task that ends before the deadline, with its answer or why it has none."""
        with closing(self._pool.run(work, tasks)) as run:
            for ended in run:
                if not isinstance(ended.error, LimitReached | ProcessDied | MemoryError):
                    yield ended.task, ended.result()
                elif not self._pool.deadline.is_over:
                    yield ended.task, f"too much to search: {ended.error or 'no memory is left'}"

    def _judge_all(self, states: int | None) -> None:
        """With a number of `states`, a mutant that needs more is left for later."""
        waiting = [mutation for mutation in self._mutations if mutation not in self._judged]
        for mutation, answer in self._answers(lambda one: self._verdict(one, states), waiting):
            if isinstance(answer, str):
                answer = replace(_survivor(mutation), hint=answer, is_undecided=True)
            if states is None or answer is None or not answer.is_undecided:
                self._judged[mutation] = answer
            self._progress(f"mistake {len(self._judged)} of {len(self._mutations)}")

    def _verdict(self, mutation: SourceMutation, states: int | None) -> MutantVerdict | None:
        """Check one mutant; None if it does not change the spec."""
        trials: dict[str, MutantDetection] = {}
        claims: dict[str, None] = {}
        for one in self._instances:
            name = one.expected.name
            try:
                mutant = one.editor.mutant(mutation.change)
            except (SpecErrors, UsageError) as error:
                trials[name] = _invalid(_refusal(error))
                continue
            parts = one.editor.changed_parts(mutant)
            if not (parts.start or parts.actions):
                continue
            claims |= dict.fromkeys(it for it in parts.claims if it in one.expected.properties)
            trials[name] = _trial(one, mutant, parts, states)
            if trials[name].noticed:
                break
        if not trials:
            return None
        name = max(trials, key=lambda name: _weight(trials[name]))
        trial = trials[name]
        verdict = replace(_survivor(mutation), claims=tuple(claims))
        if trial.noticed:
            return replace(verdict, noticed=trial.noticed, instance=name)
        hint = NOTHING if trial.hint == NOTHING else f"{trial.hint} in {name}"
        return replace(
            verdict, hint=hint, is_undecided=trial.is_undecided, is_invalid=trial.is_invalid
        )

    def _find_empty_claims(self) -> None:
        """Search on for the claims that have noticed nothing, since another may have come first."""
        idle = dict.fromkeys(name for one in self._instances for name in _claims_of(one))
        for verdict in self.verdicts:
            for name in verdict.noticed:
                idle.pop(name, None)
        probes: list[SourceMutation | MutantName] = [*self._other_mistakes()]
        probes += (mutation for mutation in self._mutations if self._may_hide_violation(mutation))
        kept: Counter[str] = Counter()
        tasks = ((probe, tuple(idle)) for probe in probes if idle)
        for (probe, _), answer in self._answers(lambda task: self._probed(*task), tasks):
            if not isinstance(answer, str):
                violated, holding = answer
                kept.update(holding)
                self._credit(probe, violated)
                for name in violated:
                    idle.pop(name, None)
            if not idle:
                break
            self._progress(f"looking for a mistake that violates {', '.join(idle)}")
        self.empty_claims = [EmptyClaim(name, len(probes) - kept[name]) for name in idle]

    def _other_mistakes(self) -> list[MutantName]:
        """The kinds that only a review makes, such as a wrong type, which a claim may be for."""
        variants = filter(None, (one.expected.instance.variants() for one in self._instances))
        found = dict.fromkeys(mistake for each in variants for mistake in each.mistakes())
        kinds = {mutation.kind for mutation in self._mutations}
        return [mistake for mistake in found if mistake.kind not in kinds]

    def _may_hide_violation(self, mutation: SourceMutation) -> bool:
        if mutation not in self._judged:
            return True
        verdict = self._judged[mutation]
        if verdict is None:
            return False
        return bool(verdict.noticed or verdict.is_invalid or verdict.is_undecided or verdict.claims)

    def _credit(self, probe: SourceMutation | MutantName, violated: Iterable[str]) -> None:
        if isinstance(probe, SourceMutation):
            verdict = self._judged.get(probe)
            if verdict and verdict.noticed:
                noticed = tuple(dict.fromkeys([*verdict.noticed, *violated]))
                self._judged[probe] = replace(verdict, noticed=noticed)

    def _probed(
        self, probe: SourceMutation | MutantName, claims: Sequence[str]
    ) -> tuple[list[str], list[str]]:
        """The claims that a mistake violates, and those that hold in every instance with it."""
        violated: set[str] = set()
        undecided: set[str] = set()
        for one in self._instances:
            names = [name for name in _claims_of(one) if name in claims and name not in violated]
            if names and (mutant := _probe_in(one, probe)) is not None:
                found, holding = violated_claims(
                    _without_assertions(mutant),
                    names,
                    _limits(one, None),
                    symmetry=one.expected.symmetry,
                )
                violated |= found
                undecided |= set(names) - holding
        held = [name for name in claims if name not in undecided]
        return [name for name in claims if name in violated], held


def _survivor(mutation: SourceMutation) -> MutantVerdict:
    return MutantVerdict(mutation.kind, mutation.site, (), change=mutation.change)


def _invalid(reason: str) -> MutantDetection:
    return MutantDetection(hint=reason, is_invalid=True)


def _refusal(error: SpecErrors | UsageError) -> str:
    """The reason why a mutant is not searched, such as a false assumption."""
    if isinstance(error, UsageError):
        return str(error).splitlines()[0]
    return error.diagnostics[0].message


def _weight(trial: MutantDetection) -> tuple[bool, ...]:
    """The rank of a trial among those of the same mutant in other instances."""
    return bool(trial.noticed), trial.is_invalid, trial.is_undecided, trial.hint != NOTHING


def _claims_of(one: EditedInstance) -> list[str]:
    rules = machine_of(one.expected.instance).rules.claims
    decided = (name for name in one.expected.properties if name not in one.result.claims.undecided)
    names = (name for name in decided if name in rules)
    return [name for name in names if rules[name].kind not in WITNESSES]


def _probe_in(one: EditedInstance, probe: SourceMutation | MutantName) -> Instance | None:
    """An instance with a mistake in its behaviour, and with the claims of the original."""
    if isinstance(probe, MutantName):
        variants = one.expected.instance.variants()
        return None if variants is None else variants.mutant(probe)
    try:
        return one.editor.with_original_claims(one.editor.mutant(probe.change))
    except (SpecErrors, UsageError):
        return None


def _without_assertions(mutant: Instance) -> Instance:
    """An assertion that fails would hide the state in which a claim does."""
    variants = mutant.variants()
    if variants is None or not machine_of(mutant).has_assertions():
        return mutant
    return variants.without_assertions()


def _limits(one: EditedInstance, states: int | None) -> PythonSearchLimits:
    return PythonSearchLimits(
        states=states or max(judging.MORE * one.expected.states, LEAST_STATES),
        depth=max(judging.MORE * one.result.depth, _LEAST_DEPTH),
        seconds=judging.SECONDS,
    )


def _trial(
    one: EditedInstance, mutant: Instance, parts: ChangedParts, states: int | None
) -> MutantDetection:
    expected = one.expected
    is_alike = _is_alike(one, machine_of(mutant), parts)
    if is_alike and not (parts.claims or parts.others or expected.generated):
        return MutantDetection(hint=NOTHING)
    names = *expected.properties, *expected.witnesses

    def check(instance: Instance) -> CheckResult:
        own = one.editor.claim_names(instance, names)
        limits = _limits(one, states)
        return searched(
            instance, own, limits, deadlock=expected.deadlock, symmetry=expected.symmetry
        )[0]

    seen = check(mutant)
    if seen.has_no_start():
        return _invalid("there is no initial state")
    if not seen.violations:
        trial = _without_violation(one, seen)
        has_same_states = seen.distinct_states == expected.states
        if is_alike and has_same_states and not (trial.noticed or trial.is_undecided):
            return MutantDetection(hint=NOTHING)
        return trial
    failures = _failures(seen)
    evidence = tuple(failure for failure in failures if failure.property not in parts.claims)
    if parts.claims and not evidence:
        evidence = _failures(check(one.editor.with_original_claims(mutant)))
    if evidence:
        return MutantDetection(detection(expected, replace(seen, violations=evidence)).noticed)
    if failures:
        return _invalid(f"only the changed {failures[0].property} fails")
    return _invalid("an expression cannot be evaluated")


def _failures(seen: CheckResult) -> tuple[Violation, ...]:
    """The violations that are no errors of evaluation."""
    return tuple(violation for violation in seen.violations if violation.kind != "bounds")


def _without_violation(one: EditedInstance, seen: CheckResult) -> MutantDetection:
    """The counts that notice a mutant, or else a hint at why it passes."""
    undecided = set(seen.claims.undecided)
    if undecided and not seen.stopped_by and undecided <= set(one.result.claims.undecided):
        claims = replace(seen.claims, undecided=())
        seen = replace(seen, verdict=Verdict.HOLDS, claims=claims)  # The original is no better.
    # A claim without a fair run is undecided, which is not the same as violated.
    trial = detection(one.expected, replace(seen, claims=replace(seen.claims, fair_runs={})))
    if _is_constrained(seen) and not (_is_constrained(one.result) or trial.is_undecided):
        return trial._replace(hint=f"{trial.hint} (more lie outside the constraint)")
    return trial


def _is_constrained(result: CheckResult) -> bool:
    return any(omission.kind is OmissionKind.CONSTRAINT for omission in result.omissions)


def _is_alike(one: EditedInstance, mutant: Machine, parts: ChangedParts) -> bool:
    """True if a mutant has the same initial states, and the same steps in all reachable states."""
    original = machine_of(one.expected.instance)
    with original.entered(), mutant.entered():
        if parts.start and _starts(original) != _starts(mutant):
            return False
        old = _successors(original, parts.actions)
        new = _successors(mutant, parts.actions)
        return not parts.actions or all(old(state) == new(state) for state in one.states)


def _starts(machine: Machine) -> set[MachineState | None]:
    return {None if isinstance(state, Trap) else state for state in machine.initial_states()}


def _successors(
    machine: Machine, actions: Collection[str]
) -> Callable[[MachineState], set[MachineState | None]]:
    rules = [rule for name, rule in machine.rules.actions.items() if name in actions]

    def successors(state: MachineState) -> set[MachineState | None]:
        targets = (step.target for step in machine.steps(state, rules))
        return {None if isinstance(target, Trap) else target for target in targets}

    return successors
