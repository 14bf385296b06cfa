"""The work of a review, in small steps, for a process that is ended if a step takes too long.

Translations and compiled code are kept from step to step. Arguments and answers are plain values.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property, partial

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.evaluation.traps import is_limit
from quorate.language.inspection import MutantName, Site, SpecVariants, premise_name
from quorate.language.instance import Instance
from quorate.language.ir import nodes
from quorate.language.ir.capacity import Key, OutOfCapacity
from quorate.language.ir.walk import find, parts_of, rewritten
from quorate.language.outline import SpecOutline, class_machine_of, inspector_of
from quorate.language.progress import assumed_fairness
from quorate.language.retries import with_capacity
from quorate.support.errors import UsageError
from quorate.support.limits import Limit, LimitReached, reworded
from quorate.support.omissions import OmissionKind

from ...errors import SpecProblem
from ...result import MAY_LIE_BEYOND, CheckResult, PropertyVerdict, Verdict, Violation
from ..cpython.search import PythonSearchLimits
from ..explorer import explore_compiled
from ..explorer.compiled import CompiledCheck
from ..explorer.queries.variants import ReachableStates
from ..mutation.extremes import ExtremeMutation, extreme_mutations
from ..mutation.past_errors import violated_claims
from ..mutation.schema import MutantSchema
from ..mutation.specs import SpecMutation, mutations, mutations_at
from ..second_opinion.aliasing import may_differ, store_that_ran
from ..second_opinion.plain_search import search_under_cpython
from .coverage import CoverageProbes
from .inputs import DEADLOCK, TOGETHER, Parameters, ReviewedInstance, ReviewedModel
from .plain_searches import reachable_states
from .premises import premise_of
from .violations import (
    CheckBudget,
    KillReport,
    LivenessBugFinder,
    SafetyBugFinder,
    ViolationFinder,
    safety_claims,
)

_PROOF = 3.0  # seconds for one question to the solver
_UNPACKED = 5_000  # states; one takes up to a millisecond
_PAST_ERRORS = ", although a check first meets a value outside its declared type"


Version = MutantName | str
"""A wrong version of the spec: a mutant, or a flaw by its name."""


@dataclass(frozen=True)
class UnmutatedSpecCheck:
    """The check of an instance as it is.

    `holding` are the claims that hold, and `idle` says of a claim why it demands nothing. `failed`
    names what is violated, and `reason` says why a claim is none of these. The mutants in `cheap`
    need no compiling. A class that is not `compiled` has none, and only then `is_mutable` is False.
    `taken` and `places` are by action.
    `fair_faults` has for a claim that holds the faults whose fairness it assumes, if there are any.
    """

    holding: tuple[str, ...] = ()
    idle: Mapping[str, str] = field(default_factory=dict)
    failed: Mapping[str, str] = field(default_factory=dict)
    reason: str = ""
    complete: bool = False
    states: int = 0
    taken: Mapping[str, int] = field(default_factory=dict)
    places: Mapping[str, nodes.SourceSpan | None] = field(default_factory=dict)
    mutants: tuple[MutantName, ...] = ()
    cheap: frozenset[MutantName] = frozenset()
    compiled: bool = True
    symmetric: bool = False
    capacities: Mapping[Key, int] = field(default_factory=dict)
    fair_faults: Mapping[str, Mapping[str, nodes.Kind]] = field(default_factory=dict)
    is_mutable: bool = True

    @property
    def has_no_step(self) -> bool:
        """True if the whole search has found no step that changes a state."""
        is_blocked = bool(self.taken) and not any(self.taken.values())
        return self.complete and (is_blocked or (self.states == 1 and not self.symmetric))


@dataclass(frozen=True)
class NearbyVerdicts:
    """The check of an instance with other parameters. `violated` may have a remark on a claim.

    `reason` says why a claim neither holds nor is violated. If the search was `cut_short` at its
    limit of states, a longer one may tell.
    """

    holding: tuple[str, ...] = ()
    violated: Mapping[str, str] = field(default_factory=dict)
    reason: str = ""
    cut_short: bool = False


@dataclass(frozen=True)
class FlawEffect:
    """The check of an instance with a flaw, which `is_harmless` if everything is seen to hold."""

    is_harmless: bool
    bounds_felt: tuple[str, ...] = ()


class InstanceReviewer:
    """The steps of the review of one instance."""

    def __init__(self, subject: ReviewedModel, case: ReviewedInstance) -> None:
        self._subject = subject
        self._case = case
        self.base = UnmutatedSpecCheck()  # to be set for a process that has not run the check
        self._flawed: dict[Version, Instance | None] = {}
        self._hunters: dict[type[ViolationFinder], ViolationFinder | None] = {}  # of the schema
        self._counts: tuple[object, ...] = ()

    @cached_property
    def _instance(self) -> Instance:
        instance = self._subject.build(self._case.parameters, self._case.flaws)
        instance.take_capacities({**instance.capacities, **self.base.capacities})
        return instance

    @cached_property
    def _variants(self) -> SpecVariants[Instance] | None:
        return self._instance.variants()

    @cached_property
    def _mistakes(self) -> dict[MutantName, SpecMutation]:
        """The mistakes outside the bounds and the environment, which define the instance."""
        ir = self._instance.ir
        bounds = tuple(one for one in find((ir.start, ir.actions), nodes.Require) if one.beyond)
        fixed = {one for node in parts_of(bounds) for one in mutations_at(node)}
        found = [one for one in mutations(ir) if one.span.file not in self._subject.environment]
        return {MutantName(one.kind, one.span): one for one in found if one not in fixed}

    @cached_property
    def _extremes(self) -> dict[MutantName, ExtremeMutation]:
        """The mistakes in calls of `max` and `min`. Each needs a translation of its own."""
        found = extreme_mutations(self._instance.ir)
        own = (one for one in found if one.span.file not in self._subject.environment)
        return {MutantName(one.kind, one.span): one for one in own}

    @cached_property
    def _schema(self) -> MutantSchema:
        return MutantSchema.of(self._instance.ir, self._mistakes.values())

    @cached_property
    def _woven(self) -> Instance:
        return self._instance.edited(lambda _: self._schema.ir)

    def _finder(self, kind: type[ViolationFinder]) -> ViolationFinder | None:
        if kind not in self._hunters:
            self._hunters[kind] = None
            with suppress(SpecErrors):
                claims = self._by_finder(self._case.claims)[kind]
                self._hunters[kind] = self._made(kind, self._woven, claims)
        return self._hunters[kind]

    def _made(
        self, kind: type[ViolationFinder], instance: Instance, claims: Sequence[str]
    ) -> ViolationFinder:
        return kind(instance, claims, symmetry=self._case.symmetry, any_order=self.base.symmetric)

    def _by_finder(self, claims: Sequence[str]) -> dict[type[ViolationFinder], list[str]]:
        safety = safety_claims(self._instance.ir)
        found = dict[type[ViolationFinder], list[str]]()
        for name in claims:
            kind = SafetyBugFinder if name in safety else LivenessBugFinder
            found.setdefault(kind, []).append(name)
        return found

    def _claim(self, name: str) -> nodes.Property | None:
        return next((one for one in self._instance.ir.properties if one.name == name), None)

    # The instance itself

    def baseline(self, effort: CheckBudget) -> UnmutatedSpecCheck:
        """Check the claims and look for their premises. Raises UsageError, SpecErrors."""
        instance = self._instance
        claims = self._case.claims
        variants = self._variants
        probed = variants.with_premises(claims) if variants else instance
        if instance.compiled:
            probed = instance.edited(lambda ir: _with_premises(ir, claims))
        known = {claim.name for claim in probed.ir.properties}
        premises = {name: premise_name(name) for name in claims if premise_name(name) in known}
        names = [*claims, *premises.values()]
        result = self._checked(probed, names, effort)
        if variant := self._subject.unwound(instance, result):
            self._instance = variant
            return self.baseline(effort)
        instance.take_capacities(probed.capacities)
        holding = [name for name in claims if result.properties.get(name) is PropertyVerdict.HOLDS]
        empty = {one.subject for one in result.omissions if one.kind is OmissionKind.EMPTY_CLAIM}
        idle = {
            name: "its premise is never true"
            for name in holding
            if name in empty or (name in premises and premises[name] not in result.claims.witnesses)
        }
        unfair = (name for name, fair in result.claims.fair_runs.items() if not fair)
        idle |= dict.fromkeys(unfair, "no run satisfies its assumptions")
        found = [one for one in result.violations if one.kind != "sometimes"]
        failed = {one.property: one.message for one in found if not _is_at_limit(one)}
        ir = instance.ir
        is_mutable = instance.compiled or variants is not None
        mutants, cheap = self._mutants()
        made_up = variants.made_up_actions() if variants else frozenset()
        is_partial = result.cut_short or result.compilation.at_capacity
        self.base = UnmutatedSpecCheck(
            holding=tuple(holding),
            idle=idle,
            failed=failed,
            reason=result.reason or "the check has stopped at a violation",
            complete=is_mutable and not (is_partial or found),
            states=result.distinct_states or 0,
            taken={
                name: steps for name, steps in result.search.coverage.items() if name not in made_up
            },
            places={one.name: one.span for one in ir.actions},
            mutants=mutants,
            cheap=cheap,
            is_mutable=is_mutable,
            compiled=instance.compiled,
            symmetric=self._case.symmetry and not result.unreduced,
            capacities=dict(instance.capacities),
            fair_faults=_fair_faults(instance, [name for name in holding if name not in idle]),
        )
        return self.base

    def _mutants(self) -> tuple[tuple[MutantName, ...], frozenset[MutantName]]:
        """All mutants, and those that need no compiling."""
        if self._variants:
            every = tuple(self._variants.mistakes())
            return every, frozenset(every)
        cheap = (
            name for name, mistake in self._mistakes.items() if mistake in self._schema.numbers
        )
        return (*self._mistakes, *self._extremes), frozenset(cheap)

    def _checked(
        self, instance: Instance, names: Sequence[str], effort: CheckBudget
    ) -> CheckResult:
        properties = [name for name in names if name != DEADLOCK]
        deadlock = DEADLOCK in names
        if instance.is_translatable and (search := self._subject.translating):
            return search(
                instance, properties, effort, deadlock=deadlock, symmetry=self._case.symmetry
            )
        if not instance.compiled:
            limits = PythonSearchLimits(effort.states, seconds=effort.seconds)
            return search_under_cpython(
                instance, properties=properties, limits=limits, deadlock=deadlock
            )
        return explore_compiled(
            instance,
            properties=properties,
            deadlock=deadlock,
            symmetry=self._case.symmetry,
            workers=effort.workers,
            max_states=effort.states,
            time_limit=effort.seconds,
            once=True,
        )

    def follows_from_types(self, name: str) -> bool | None:
        """See `proofs.follows_from_types`."""
        from .proofs import follows_from_types  # many reviews need no Z3

        claim = self._claim(name)
        return claim is not None and follows_from_types(self._instance, claim, _PROOF)

    def coverage(self, known: frozenset[Site]) -> tuple[set[Site], set[Site]]:
        """The sites of the model's own code, and those beyond `known` that are seen here."""
        if inspector := inspector_of(self._instance.ir):
            return inspector.coverage(
                reachable_states(self._instance, symmetry=self._case.symmetry)
            )
        others = self._subject.environment | self._subject.inherited
        probes = CoverageProbes(self._instance)
        sites = {site for site in probes.names if site[0].file not in others}
        return sites, set() if sites <= known else probes.seen(symmetry=self._case.symmetry)

    # Wrong versions

    def changes(self, flaw: str) -> bool:
        """True if a flaw can be switched on, and then makes a difference to the code."""
        return self._version(flaw) is not None

    def with_flaw(self, flaw: str, effort: CheckBudget) -> FlawEffect | None:
        """Check the claims and witnesses with a flaw. None if there is no answer."""
        case = self._case
        names = *case.claims, *case.witnesses
        try:
            _, result = self.decided(
                case.parameters,
                lambda flawed: self._checked(flawed, names, effort),
                further_flaws=flaw.split(TOGETHER),
            )
        except (UsageError, SpecErrors):  # Nothing is known of a flaw that cannot be switched on.
            return FlawEffect(is_harmless=False)
        if result.verdict is Verdict.HOLDS:
            return FlawEffect(is_harmless=True, bounds_felt=tuple(result.bounds_felt()))
        return None if all(map(_is_at_limit, result.violations)) else FlawEffect(is_harmless=False)

    def find_violations(
        self, version: Version, claims: Sequence[str], effort: CheckBudget
    ) -> KillReport:
        """Search a version for violations of claims."""
        killed = KillReport()
        for kind, some in self._by_finder(claims).items():
            try:
                killed |= self._find(kind, version, some, effort)
            except LimitReached:
                pass
            except (SpecErrors, SpecProblem):  # a version that is refused violates nothing
                killed |= KillReport(kept=frozenset(some))
        return killed

    def _find(
        self,
        kind: type[ViolationFinder],
        version: Version,
        claims: Sequence[str],
        effort: CheckBudget,
    ) -> KillReport:
        if self._variants and isinstance(version, MutantName):
            mutant = self._flawed.get(version) or self._variants.mutant(version)
            self._flawed[version] = mutant
            limits = PythonSearchLimits(effort.states, seconds=effort.seconds)
            violated, kept = violated_claims(mutant, claims, limits, symmetry=self._case.symmetry)
            return KillReport(violated, kept)
        mistake = self._mistakes.get(version) if isinstance(version, MutantName) else None
        number = mistake and self._schema.numbers.get(mistake)
        if number and (finder := self._finder(kind)):
            with suppress(OutOfCapacity):  # then it gets room of its own
                return finder.find_violations(claims, effort, number)
        wrong = self._version(version)
        if wrong is None:
            return KillReport(kept=frozenset(claims))
        if not wrong.compiled:
            return self._find_under_python(wrong, claims, effort)
        return with_capacity(
            wrong,
            lambda: self._made(kind, wrong, claims).find_violations(claims, effort),
            effort.seconds,
        )

    def _find_under_python(
        self, wrong: Instance, claims: Sequence[str], effort: CheckBudget
    ) -> KillReport:
        verdicts = self._checked(wrong, claims, effort).properties
        violated, kept = (
            frozenset(name for name in claims if verdicts.get(name) is verdict)
            for verdict in (PropertyVerdict.VIOLATED, PropertyVerdict.HOLDS)
        )
        hidden = [name for name in claims if name not in violated | kept]
        found = KillReport(violated, kept)
        if violated and hidden:
            found |= self._find_under_python(wrong, hidden, effort)
        return found

    def keeping(self, name: str) -> list[MutantName] | None:
        """The mutants of the schema that keep a claim by induction, which saves their search.

        None if the spec itself does not, or the solver has no answer.
        """
        from .proofs import breaking

        claim = self._claim(name)
        numbers = self._schema.numbers
        found = None if claim is None else breaking(self._woven, claim, _PROOF)
        if found is None:
            return None
        return [MutantName(one.kind, one.span) for one in numbers if numbers[one] not in found]

    def prove(self, version: Version, claims: Sequence[str]) -> KillReport:
        """Find the claims that one version keeps by induction, however many states it has."""
        from .proofs import breaking

        if (wrong := self._version(version)) is None or not wrong.compiled:
            return KillReport()
        asked = (one for one in wrong.ir.properties if one.name in claims)
        kept = (one.name for one in asked if breaking(wrong, one, _PROOF) == set())
        return KillReport(kept=frozenset(kept))

    def _version(self, version: Version) -> Instance | None:
        """None if there is no such version, or it is the spec itself."""
        instance = self._instance
        if isinstance(version, MutantName) and version in self._extremes:
            if version not in self._flawed:
                self._flawed[version] = self._extremes[version].made_in(instance)
        elif isinstance(version, MutantName):
            mistake = self._mistakes[version]
            wrong = instance.edited(lambda ir: mistake.made_in(ir) or ir)
            return None if wrong.ir is instance.ir else wrong
        elif version not in self._flawed:
            flaws = dict.fromkeys((*self._case.flaws, *version.split(TOGETHER)))
            flawed = self._built(self._case.parameters, tuple(flaws))
            same = flawed is None or (flawed.compiled and _plain(flawed.ir) == _plain(instance.ir))
            self._flawed[version] = None if same else flawed
        return self._flawed[version]

    def _built(self, parameters: Parameters, flaws: tuple[str, ...]) -> Instance | None:
        """None for parameters that the spec rules out."""
        try:
            built = self._subject.build(parameters, flaws)
        except (UsageError, SpecErrors):
            return None
        built.grow_like(self._instance)
        return built

    # Other assumptions

    def needed_faults(
        self, claim: str, faults: tuple[str, ...], effort: CheckBudget
    ) -> tuple[str, ...] | None:
        """The faults without whose fairness a claim fails; none if it holds. None for no answer."""

        def verdict(*unfair: str) -> PropertyVerdict:
            own = self._instance
            if not own.compiled:
                own = self._subject.build(self._case.parameters, self._case.flaws)
            return self._checked(_without_fairness(own, unfair), [claim], effort).properties[claim]

        if (answer := verdict(*faults)) is not PropertyVerdict.VIOLATED:
            return () if answer is PropertyVerdict.HOLDS else None
        alone = (one for one in faults if faults[1:] and verdict(one) is PropertyVerdict.VIOLATED)
        return tuple(alone) or faults

    # Other parameters

    def check_nearby(
        self,
        changes: Parameters,
        claims: Sequence[str],
        faults: frozenset[str],
        effort: CheckBudget,
    ) -> NearbyVerdicts:
        """Check claims with other parameters. With `faults`, a violation needs one of the steps."""
        search = partial(self._checked, names=claims, effort=effort)
        try:
            other, result = self.decided({**self._case.parameters, **changes}, search)
        except (UsageError, SpecErrors, SpecProblem) as error:
            return NearbyVerdicts(reason=f"it is refused: {str(error).splitlines()[0]}")
        doubtful = [one for one in result.violations if one.trace and one.trace.meta.may_lie_beyond]
        failed = [one for one in result.violations if one.kind != "bounds" and one not in doubtful]
        if faults and failed and not any(map(result.search.coverage.get, faults)):
            return NearbyVerdicts(reason="a claim fails there without a fault")
        violated = dict.fromkeys((one.property for one in failed), "")
        if result.verdict is Verdict.ERROR and not (failed or faults):
            violated = dict.fromkeys(self._past_errors(other, result, effort), _PAST_ERRORS)
        holding = (name for name in claims if result.properties.get(name) is PropertyVerdict.HOLDS)
        notes = (f"{one.property} is out of reach, but {MAY_LIE_BEYOND}" for one in doubtful)
        reason = result.reason or next(notes, "the check has stopped at a violation")
        reason = reworded(result.stopped_by, reason)
        cut_short = result.cut_short and (result.distinct_states or 0) >= effort.states
        return NearbyVerdicts(tuple(holding), violated, reason, cut_short)

    def decided(
        self,
        parameters: Parameters,
        search: Callable[[Instance], CheckResult],
        *,
        compiles: bool = True,
        further_flaws: Sequence[str] = (),
    ) -> tuple[Instance, CheckResult]:
        """Check other parameters. CPython decides if a store may share an object only with them."""
        build = self._subject.build
        if not compiles and self._subject.under_python:
            build = self._subject.under_python
        flaws = tuple(dict.fromkeys((*self._case.flaws, *further_flaws)))
        other = build(parameters, flaws)
        other = other.watched() if other.compiled and may_differ(other) else other
        result = search(other).ended()
        is_doubtful = other.compiled and (other.difference or store_that_ran(other, result))
        if is_doubtful and self._subject.under_python:
            other = self._subject.under_python(parameters, flaws)
            result = search(other).ended()
        if variant := self._subject.unwound(other, result):
            other = variant
            result = search(variant).ended()
        return other, result

    def _past_errors(self, other: Instance, result: CheckResult, effort: CheckBudget) -> list[str]:
        """The claims that fail on runs which stay inside the declared types."""
        valueless = {one.property for one in result.violations}
        claims = sorted(safety_claims(other.ir) & result.properties.keys() - valueless)
        if not (claims and other.compiled):
            return []

        def search() -> KillReport:
            finder = SafetyBugFinder(other, claims, symmetry=self._case.symmetry, any_order=False)
            return finder.find_violations(claims, effort)

        with suppress(LimitReached, SpecErrors):
            return sorted(with_capacity(other, search, effort.seconds).violated)
        return []

    def differs(self, parameters: Parameters, effort: CheckBudget) -> bool | Limit:
        """True if other parameters change a claim, a state or a count of steps.

        It is `Limit.METHOD` if the counts are equal, and there is no IR to compare the claims.
        Raises LimitReached if there is no answer within the limits.
        """
        ours = self._instance
        theirs = self._built(parameters, self._case.flaws)
        if theirs is not None and self._variants:
            self._counts = self._counts or self._counted(ours, effort)
            if self._counts == self._counted(theirs, effort):
                return Limit.METHOD
            return True
        if theirs is None or theirs.ir == ours.ir:
            return False
        if not theirs.compiled:
            raise LimitReached(theirs.not_compiled, Limit.METHOD)
        if _claims(ours.ir) != _claims(theirs.ir):
            return True
        self._counts = self._counts or self._counted(ours, effort)
        if self._counts != self._counted(theirs, effort):
            return True
        # Equal representatives are proof enough, but others may stand for the same states.
        return not any(
            _same_states(ours, theirs, symmetry=symmetry)
            for symmetry in dict.fromkeys((self._case.symmetry, False))
        )

    def _counted(self, instance: Instance, effort: CheckBudget) -> tuple[object, ...]:
        result = self._checked(instance, (), effort)
        if result.cut_short and (result.distinct_states or 0) < effort.states:
            raise LimitReached(result.reason, Limit.METHOD)
        return result.search.levels, result.search.coverage, result.verdict


def _same_states(ours: Instance, theirs: Instance, *, symmetry: bool) -> bool:
    def states(instance: Instance) -> set[object]:
        rows = ReachableStates.of(instance, symmetry).states.tolist()
        if ours.ir.variables == theirs.ir.variables:
            return set(map(tuple, rows))
        if len(rows) > _UNPACKED:
            raise LimitReached("there are too many states to compare", Limit.STATES)
        code = CompiledCheck.of(instance, (), symmetry)
        return {repr(code.unpack(row)) for row in rows}

    return states(ours) == states(theirs)


def _fair_faults(instance: Instance, claims: Sequence[str]) -> dict[str, dict[str, nodes.Kind]]:
    ir = instance.ir
    variants = instance.variants()
    faults = {one.name: one.kind for one in ir.actions if one.kind.is_fault}
    found = {}
    for claim in (one for one in ir.properties if one.name in claims):
        fair = {name for one in assumed_fairness(ir, claim) for name in one.actions}
        if variants and claim.fairness:
            fair |= variants.fair_actions()
        found[claim.name] = {name: kind for name, kind in faults.items() if name in fair}
    return {name: some for name, some in found.items() if some}


def _without_fairness(instance: Instance, steps: Sequence[str]) -> Instance:
    """An instance in which no fairness names some steps. One that is not compiled is changed."""

    def rest(actions: Sequence[str]) -> tuple[str, ...]:
        return tuple(name for name in actions if name not in steps)

    if variants := instance.variants():
        return variants.with_unfair(steps)
    if isinstance(instance.ir, SpecOutline):
        rules = class_machine_of(instance.ir).rules.fairness
        rules |= {name: replace(one, actions=rest(one.actions)) for name, one in rules.items()}
    fairness = tuple(replace(one, actions=rest(one.actions)) for one in instance.ir.fairness)
    return instance.edited(lambda ir: replace(ir, fairness=fairness))


def _with_premises(ir: nodes.SpecIR, claims: Sequence[str]) -> nodes.SpecIR:
    premises = (premise_of(one) for one in ir.properties if one.name in claims)
    return replace(ir, properties=(*ir.properties, *filter(None, premises)))


def _plain(ir: nodes.SpecIR) -> nodes.SpecIR:
    """A spec without the marks of inlining that an override leaves when its flaw is off."""

    def unwrapped(helper: nodes.Do) -> nodes.Expr:
        match helper:
            case nodes.Do(_, (nodes.Bind(name, _, value),), nodes.Local(_, result)) if (
                name == result
            ):
                return value
        return helper

    return replace(rewritten(ir, nodes.Do, unwrapped), name="")


def _claims(ir: nodes.SpecIR) -> list[object]:
    """The claims of a spec without their types, which change with its bounds."""
    mappings = tuple(one.mapping for one in ir.refinements)
    shown = ("op", "fold", "name", "kind", "fairness")
    parts = [
        (
            *(getattr(node, key, None) for key in shown),
            node.value if type(node) is nodes.Const else None,
        )
        for node in parts_of((ir.properties, mappings))
    ]
    return [parts, ir.fairness]


def _is_at_limit(violation: Violation) -> bool:
    """True for a step that the engines give up on, and that need not fail."""
    ending = violation.trace.meta.trap if violation.trace else None
    return ending is not None and is_limit(ending.trap)
