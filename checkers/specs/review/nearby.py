"""Checks the claims just beyond each instance: in a larger one, and with one more fault."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from quorate.support.limits import Cause, Reason, Stop
from quorate.traces.trace import Setting

from .claims import ClaimStrengthReview
from .inputs import Parameters, ReviewedInstance, ReviewedModel
from .result import FindingKind, NearbyAnswer, NearbyCheck, ReviewFinding
from .reviewer import InstanceReviewer, NearbyVerdicts
from .session import NO_TIME, ReviewScheduler

_FIRST_SEARCH = 30_000
"""States of the first search of each instance. Most violations are that near."""
_FIXED = Reason("it is a constant; make it a parameter of the spec", Cause.CHOSEN)
_NOT_GROWING = Reason("only the constants under `grow` in the manifest are raised", Cause.CHOSEN)


@dataclass
class _Trial:
    """An instance with `changes`. `faults` are the steps that they are meant to switch on."""

    case: ReviewedInstance
    changes: Parameters
    kind: FindingKind
    open: list[str]
    faults: frozenset[str] = frozenset()
    holding: list[str] = field(default_factory=list)
    violated: dict[str, str] = field(default_factory=dict)
    reason: str = NO_TIME
    needs_more: bool = True

    @property
    def change(self) -> str:
        return " ".join(f"{name}={str(value).lower()}" for name, value in self.changes.items())


@dataclass
class NearbyInstanceChecker:
    """The checks around all instances. `claims` has the instances, the smallest first."""

    session: ReviewScheduler
    claims: Sequence[ClaimStrengthReview]
    most_states: int
    _trials: dict[str, list[_Trial]] = field(default_factory=dict)  # by instance
    _asked: set[tuple[object, str]] = field(default_factory=set)  # parameters, and a claim
    _is_second_round: bool = False

    def weight(self) -> float:
        """Its share of the time: little for long searches, which most instances do not end."""
        return 0.5 if self._is_second_round else 2.0

    def run(self) -> Iterator[None]:
        """Give each instance a short search, then a long one. Yields between steps."""
        for case in self.session.subject.cases:
            self._asked |= {(frozenset(case.parameters.items()), name) for name in case.claims}
        for one in self.claims:
            yield from one.check()
            self._trials[one.case.name] = trials = list(self._around(one))
            for trial in trials:
                yield from self._search(trial, min(_FIRST_SEARCH, self.most_states))
        self._is_second_round = True
        for trial in self._every if self.most_states > _FIRST_SEARCH else ():
            yield from self._search(trial, self.most_states)

    @property
    def _every(self) -> list[_Trial]:
        return [one for some in self._trials.values() for one in some]

    def _around(self, one: ClaimStrengthReview) -> Iterator[_Trial]:
        subject = self.session.subject
        case = one.case
        wanted = [(FindingKind.LARGER, some, frozenset[str]()) for some in _larger(subject, case)]
        wanted[:0] = ((FindingKind.FAULT, *each) for each in _faults(subject, case, one.base.taken))
        for kind, changes, faults in wanted:
            key = frozenset({**case.parameters, **changes}.items())
            claims = [name for name in one.base.holding if (key, name) not in self._asked]
            self._asked |= {(key, name) for name in claims}
            excuses = {name: excuse(subject, case, changes, name) for name in claims}
            for why in dict.fromkeys(excuses.values()):
                some = [name for name in claims if excuses[name] == why]
                trial = _Trial(case, changes, kind, some, faults)
                yield replace(trial, reason=why, needs_more=False) if why else trial

    def _search(self, trial: _Trial, states: int) -> Iterator[None]:
        """Search again after each violation, which ends a check before the other claims."""
        # A claim that one change violates says nothing new with several.
        others = self._trials[trial.case.name] if len(trial.changes) > 1 else ()
        broken = {name for one in others if one.kind is trial.kind for name in one.violated}
        trial.open = [name for name in trial.open if name not in broken]
        while trial.open and trial.needs_more:
            asked = trial.changes, trial.open, trial.faults, self.session.effort(states)
            found = self.session.ask(InstanceReviewer.check_nearby, trial.case, *asked)
            found = found or NearbyVerdicts(reason=Stop("the check has reached a limit"))
            trial.holding += found.holding
            for name, remark in found.violated.items():  # it may be an assertion
                if not excuse(self.session.subject, trial.case, trial.changes, name):
                    trial.violated[name] = remark
            left = [name for name in trial.open if name not in {*found.violated, *found.holding}]
            is_stuck = left == trial.open or not found.violated
            trial.open = left
            trial.reason = found.reason
            trial.needs_more = found.cut_short or not is_stuck
            yield
            if is_stuck:
                return

    def violated_in_larger(self) -> set[str]:
        """The claims that a larger size is known to violate by now."""
        larger = (trial for trial in self._every if trial.kind is FindingKind.LARGER)
        return {name for trial in larger for name in trial.violated}

    def findings(self) -> Iterator[ReviewFinding]:
        """A finding for each claim and change, with the command for the smallest instance."""
        subject = self.session.subject
        alike = dict[tuple[str, str], list[_Trial]]()
        for trial in self._every:
            for name in trial.violated:
                alike.setdefault((name, trial.change), []).append(trial)
        for (name, change), (first, *others) in alike.items():
            text = f"is violated with {change}{first.violated[name]}"
            names = tuple(one.case.name for one in (first, *others))
            file, line = subject.places.get(name, ("", 0))
            command = first.case.command(first.changes, name)
            yield ReviewFinding(first.kind, name, text, names, file, line, change, command)

    def checks(self) -> Iterator[NearbyCheck]:
        """The answer for each changed instance, and for each instance that was not reached."""
        for one in self.claims:
            name = one.case.name
            if name not in self._trials:
                yield NearbyCheck(name, "", NearbyAnswer.NOT_CHECKED, one.case.claims, NO_TIME)
            for bound in self.session.subject.fixed_bounds:
                change = f"a higher bound than `{bound}`"
                yield NearbyCheck(name, change, NearbyAnswer.NOT_CHECKED, one.case.claims, _FIXED)
            if one.case.fixed_sizes:
                change = f"larger values of {', '.join(one.case.fixed_sizes)}"
                yield NearbyCheck(
                    name, change, NearbyAnswer.NOT_CHECKED, one.case.claims, _NOT_GROWING
                )
            for trial in self._trials.get(name, ()):
                about = name, trial.change
                if trial.violated:
                    yield NearbyCheck(*about, NearbyAnswer.VIOLATED, tuple(trial.violated))
                if trial.open:
                    yield NearbyCheck(
                        *about, NearbyAnswer.NOT_CHECKED, (*trial.open,), trial.reason
                    )
                if trial.holding:
                    yield NearbyCheck(*about, NearbyAnswer.HOLDS, tuple(trial.holding))


def _larger(subject: ReviewedModel, case: ReviewedInstance) -> Iterator[Parameters]:
    """Each size raised alone, and then all together, as far as the spec allows it."""

    def allowed(*options: Parameters) -> Parameters:
        return next((one for one in options if subject.allows({**case.parameters, **one})), {})

    alone: dict[str, Setting] = {}
    for name, value in case.sizes.items():
        # An assumption may ask for an odd number.
        if changes := allowed({name: value + 1}, {name: value + 2}):
            alone |= changes
            yield changes
    every = {name: value + 1 for name, value in case.sizes.items()}
    if len(together := allowed(every | alone, every, alone)) > 1:
        yield together


def _faults(
    subject: ReviewedModel, case: ReviewedInstance, taken: Mapping[str, int]
) -> Iterator[tuple[Parameters, frozenset[str]]]:
    """The values that no instance has and that may allow a fault, with the steps of that fault."""
    settings = (*subject.settings, *(one.parameters for one in subject.cases))
    for option in (one for one in subject.options if one.name not in case.sizes):
        idle = frozenset(name for name in option.fault_steps if not taken.get(name))
        value = case.parameters[option.name]
        if option.is_fault:
            idle = frozenset()
            others = [] if value else option.neighbours(value)[-1:]
        else:
            others = option.neighbours(value) if idle else []
        for other in others:
            is_new = all(one.get(option.name) != other for one in settings)
            if is_new and subject.allows({**case.parameters, option.name: other}):
                yield {option.name: other}, idle


def excuse(subject: ReviewedModel, case: ReviewedInstance, changes: Parameters, claim: str) -> str:
    """The reason not to check a claim: a known limit, or a violation with no more than this."""
    for name in changes:
        if why := subject.limits.get((name, claim)):
            return Reason(f"a known limit: {why}", Cause.CHOSEN)
    parameters = {**case.parameters, **changes}
    ordered = {*case.sizes, *(one.name for one in subject.options if one.is_fault)}

    def includes(name: str, value: Setting) -> bool:
        own = parameters.get(name, value)
        return int(own) >= int(value) if name in ordered else own == value

    expected = subject.known_violations.get(claim, ())
    is_known = any(all(includes(*setting) for setting in one.items()) for one in expected)
    why = f"an instance of the manifest expects {claim} to fail there"
    return Reason(why, Cause.CHOSEN) if is_known else ""
