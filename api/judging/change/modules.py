"""Reviews the change of a TLA+ module. It goes by instances, since each has its own claims."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from typing import NamedTuple

from quorate.checkers.errors import SpecProblem
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.kinds import ASSERTIONS, SourceSpan
from quorate.language.tlaplus.core.specification import Specification
from quorate.language.tlaplus.core.structure import attached, detached, digest_of, parts_of
from quorate.language.tlaplus.core.symmetry import Symmetry
from quorate.language.tlaplus.core.terms import Builtin, Call, Definition, Term
from quorate.language.tlaplus.modules.finding import printable_text_of
from quorate.language.tlaplus.syntax.errors import deep_stack
from quorate.reports.contents import OldClaimResult, PromiseChange, ReportChange
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached

from ...catalog.configuration import CiConfiguration
from ...catalog.manifest import DEADLOCK, Manifest
from ...catalog.modules import ModuleModel, module_model
from ...running.check import run
from .differences import OutlineComparison
from .outline import DesignOutline, InstanceOutline, instance_outline
from .promises import beside_claims
from .trials import results_of, trial_limits, trial_settings, undecided


class _Formula(NamedTuple):
    """A part of a module: what it means, and how it is written."""

    digest: str
    text: str


@dataclass(frozen=True)
class _Reading:
    """The module in one instance. `formulas` go by topic and name, and the bytes are terms."""

    formulas: dict[tuple[str, str], _Formula]
    claims: dict[str, bytes]
    constraints: bytes
    constants: dict[str, str]
    assertions: frozenset[str]
    progress: frozenset[str]

    def digests(self, topic: str) -> set[str]:
        return {formula.digest for key, formula in self.formulas.items() if key[0] == topic}


@dataclass
class ModuleOutline(DesignOutline):
    """The outline of a module, with its reading in each instance."""

    readings: dict[str, _Reading] = field(default_factory=dict)


def module_outline(manifest: Manifest) -> ModuleOutline:
    """Read a module in all its instances. Raises UsageError, SpecErrors."""
    outline = ModuleOutline(manifest)
    for entry in manifest.instances:
        model = _model(manifest, entry.name)
        outline.instances[entry.name] = instance_outline(model, entry)
        outline.readings[entry.name] = _reading(model.specification)
    return outline


def review_module(
    old: DesignOutline, manifest: Manifest, configuration: CiConfiguration, deadline: Deadline
) -> tuple[list[ReportChange], list[PromiseChange]]:
    """The changes since an earlier outline. Raises UsageError, SpecErrors."""
    if not isinstance(old, ModuleOutline) or manifest.module is None:
        raise UsageError("the spec is in another language now")
    review = _ModuleReview(old, module_outline(manifest), configuration, deadline)
    return list(dict.fromkeys(review.changes())), list(review.promises())


def _model(manifest: Manifest, instance: str | None) -> ModuleModel:
    assert manifest.module is not None
    return module_model(manifest.module, "", manifest).for_instance(instance)


@deep_stack()
def _reading(specification: Specification) -> _Reading:
    module = specification.module
    lines = cache(lambda file: printable_text_of(Path(file)).split("\n"))
    constants = tuple(module.constants.values())

    def formula(name: str, meaning: object, span: SourceSpan, *named: Definition) -> _Formula:
        if name in module.definitions:
            span = module.definitions[name].body.span
        is_written = Path(span.file) in module.files
        text = "\n".join(lines(span.file)[span.line - 1 : span.end_line]) if is_written else name
        return _Formula(digest_of(meaning, (*constants, *named)), text)

    formulas = {}
    for action in specification.actions:
        formulas["Step", action.name] = formula(action.name, action.body, action.span)
    if (init := specification.init) is not None:
        formulas["Step", "the initial predicate"] = formula("", init, _written(init))
    for claim in specification.claims:
        meaning = replace(claim, name="", source="")
        formulas["Claim", claim.name] = formula(claim.source, meaning, claim.span)
    for part in specification.unchecked:
        if part.of_search is not None:
            formulas["Claim", part.source] = formula(part.source, part.of_search, part.span)
    # The fairness of an action stays the same assumption when the action is edited.
    steps = [step for name, step in module.definitions.items() if ("Step", name) in formulas]
    for fairness in specification.fairness:
        formulas["Fairness", fairness.name] = formula(
            "", replace(fairness, name=""), fairness.span, *steps
        )
    for assumed in specification.assumed:
        formulas["Fairness", assumed.name] = formula("", assumed.formula, assumed.span, *steps)
    view = module.view if specification.view else None
    for bound in filter(
        None, (*module.constraints, *module.action_constraints, view, module.symmetry)
    ):
        formulas["Bound", bound.name] = formula(bound.name, bound, bound.span)
    parts = parts_of(tuple(action.body for action in specification.actions))
    asserted = (part for part in parts if isinstance(part, Builtin) and part.name == "Assert")
    return _Reading(
        formulas=formulas,
        claims={claim.name: detached(claim) for claim in specification.claims},
        constraints=detached((specification.constraint, specification.action_constraint)),
        constants={constant.name: digest_of(constant) for constant in constants}
        | {read.name: read.digest for read in specification.inputs},
        assertions=frozenset(digest_of(call.arguments[0], constants) for call in asserted),
        progress=frozenset(claim.name for claim in specification.claims if claim.kind.of_runs),
    )


def _written(term: Term) -> SourceSpan:
    return term.definition.body.span if isinstance(term, Call) else term.span


@dataclass
class _ModuleReview:
    """Two revisions of a module, and the limits for checking the old claims on today's steps."""

    old: ModuleOutline
    new: ModuleOutline
    configuration: CiConfiguration
    deadline: Deadline

    def changes(self) -> Iterator[ReportChange]:
        yield from OutlineComparison(self.old, self.new).changes()
        for instance, before in self.old.readings.items():
            today = self.new.readings.get(instance, before)
            for key in today.formulas | before.formulas:
                old = before.formulas.get(key)
                new = today.formulas.get(key)
                if old is None or new is None or old.digest != new.digest:
                    texts = [side.text if side else None for side in (old, new)]
                    yield ReportChange(self.new.manifest.name, *key, texts[0], texts[1], "")

    def promises(self) -> Iterator[PromiseChange]:
        model = self.new.manifest.name
        for name, instance in self.old.instances.items():
            if not instance.entry.is_promise:
                continue
            claims = list(instance.claims)
            if self.old.readings[name].assertions:
                claims.append(ASSERTIONS)
            for claim in claims:
                if all(self._difference(claim, name, other) for other in self.new.instances):
                    result = self._rechecked(claim, instance)
                    result = replace(result, where=f"the earlier instance {name}")
                    happened = self._difference(claim, name, name)
                    yield PromiseChange(model, "promise", claim, happened, old=result)
        yield from beside_claims(self.old, self.new)

    def _difference(self, claim: str, earlier: str, present: str) -> str:
        """The reason why an instance of today does not keep an old promise, if there is one."""
        if present not in self.new.instances:
            return f"has lost its instance {earlier}"
        old = self.old.instances[earlier]
        new = self.new.instances[present]
        before = self.old.readings[earlier]
        today = self.new.readings[present]
        checked = {_digest(today, name) for name in new.claims}
        if before.assertions <= today.assertions:
            checked.add(ASSERTIONS)
        has_same_values = before.constants.items() <= today.constants.items()
        is_fair_alike = today.digests("Fairness") <= before.digests("Fairness")
        reasons = {
            f"is now expected to fail in {present}": new.entry.violates == claim,
            f"is no longer checked in {present}": not new.entry.is_promise
            or (_digest(before, claim) not in checked and claim not in (*new.claims, ASSERTIONS)),
            "is now checked with other constants": not has_same_values
            or old.parameters != new.parameters,
            "was changed": _digest(before, claim) not in checked,
            "is now checked within other bounds": not today.digests("Bound")
            <= before.digests("Bound"),
            "assumes other fairness now": claim in before.progress and not is_fair_alike,
            f"is now checked in {present} only with --slow": old.entry.fast and not new.entry.fast,
        }
        return next((reason for reason, applies in reasons.items() if applies), "")

    def _rechecked(self, claim: str, instance: InstanceOutline) -> OldClaimResult:
        if not (instance.entry.fast or self.configuration.slow):
            return undecided("it needs --slow")
        if self.deadline.is_over:
            return undecided("`total_time` is used up")
        try:
            return self._searched(claim, instance)
        except (UsageError, SpecErrors, SpecProblem, LimitReached) as error:
            return undecided(error)

    def _searched(self, claim: str, old: InstanceOutline) -> OldClaimResult:
        """Check an old claim on today's steps, with the old constants and constraints."""
        name = old.entry.name
        alike = [key for key, new in self.new.instances.items() if new.entry.cfg == old.entry.cfg]
        successor = name if name in self.new.instances else next(iter(alike), None)
        if successor is None:
            return undecided("no instance has its configuration now")
        model = _model(self.new.manifest, successor)
        parameters = {**model.given, **old.parameters}
        instance = model.runnable(parameters, ())
        specification = _with_old(claim, self.old.readings[name], instance.specification)
        claims = (kept.name for kept in specification.claims)
        instance = instance.with_specification(specification)
        with tempfile.TemporaryDirectory(prefix="quorate-since-") as folder:
            report = run(
                model,
                trial_settings(parameters, claims, deadlock=claim == DEADLOCK, symmetry=None),
                limits=trial_limits(self.configuration, self.deadline),
                trace_dir=Path(folder),
                quiet=True,
                instance=instance,
            )
        return results_of(report, [claim])[claim]


def _digest(reading: _Reading, claim: str) -> str:
    """The meaning of a claim. One without a formula, such as `deadlock`, is known by its name."""
    formula = reading.formulas.get(("Claim", claim))
    return formula.digest if formula else claim


def _with_old(claim: str, before: _Reading, specification: Specification) -> Specification:
    """Today's steps with an old claim and the old constraints. Raises UsageError."""
    today = _reading(specification)
    for name, digest in before.constants.items():
        if today.constants.get(name) != digest:
            raise UsageError(f"the constant {name} has another value now")
    if claim in before.progress and not today.digests("Fairness") <= before.digests("Fairness"):
        raise UsageError("the fairness has changed")
    if claim == ASSERTIONS and not before.assertions <= today.assertions:
        raise UsageError("an Assert was changed or removed")
    if claim not in (*before.claims, DEADLOCK, ASSERTIONS):
        raise UsageError("its temporal form cannot be decided")
    variables = specification.module.variables
    try:
        constraint, action_constraint = attached(before.constraints, variables)
        claims = [attached(before.claims[claim], variables)] if claim in before.claims else []
    except KeyError as missing:
        raise UsageError(f"the design has no variable {missing.args[0]} now") from None
    has_old_bounds = today.digests("Bound") <= before.digests("Bound")
    return replace(
        specification,
        claims=tuple(claims),
        unchecked=(),
        constraint=constraint,
        action_constraint=action_constraint,
        view=specification.view if has_old_bounds else None,
        symmetry=Symmetry(),
    )
