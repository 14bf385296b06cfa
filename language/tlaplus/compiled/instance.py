"""The translation of a module as an instance that can grow."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import islice
from pathlib import Path

from quorate.support.omissions import Omission, OmissionKind

from ...base.diagnostics import Code, Diagnostic, SpecErrors
from ...base.kinds import PropertyKind, SourceSpan
from ...evaluation.evaluator import IREvaluator
from ...instance import Instance
from ...ir.capacity import Key, OutOfCapacity
from ...translated import ProofTerms, TranslatedInstance, Unforeseen
from ...values.labels import Label, Trap
from ..core.specification import Claim, Specification
from ..core.values import State
from ..semantics import ModuleSemantics
from ..translation.hints import Hints
from ..translation.inference.shapes import bits
from ..translation.translating import Translation, translate
from .samples import ExtremeStates, RandomRuns, parsed_state, state_text

MOST_TRANSLATIONS = 16
"""Translations for one search, after which the evaluator takes over."""
MOST_SLACK = 4
MOST_DEPTH = 64
RUN_SECONDS = 3.0
"""Processor time for random runs. Their count ends them first, so that a seed repeats a search."""
AFTER_PILOT = 0.3
"""The same where the clock has chosen the first states anyway."""

_MOST_BITS = 100_000  # of a state in a simulation, whose values may nest ever more deeply
_MOST_SUCCESSORS = 50_000  # that random runs list for a solver

_DEPTH = "depth"
_SLACK = "slack"
_SWITCHES = {
    "roomy": "is_roomy",
    "generous": "is_generous",
    "for a solver": "is_for_solver",
    "lazy": "is_lazy",
    "slow start": "has_slow_start",
}
_WARNING = "warning "


@dataclass(frozen=True)
class TranslationInputs:
    """All that the translations for one search share. `keep` takes one, with its hints as data."""

    original: Instance
    semantics: ModuleSemantics
    specification: Specification
    keep: Callable[[CompiledModule, bytes | None], None]

    @cached_property
    def runs(self) -> RandomRuns:
        """The source of further states."""
        return RandomRuns(self.specification, self.semantics.evaluator)

    def first_instance(
        self, states: Collection[State] | None, earlier: bytes | None
    ) -> CompiledModule:
        """The translation for a pilot's states, and the hints from before an edit."""
        if states is None:
            return self.translated(Hints(is_roomy=True, has_slow_start=True))
        extremes = ExtremeStates(states)
        if states and earlier and (same := self._as_before(earlier, extremes.states)):
            return same
        if states:
            self.runs.walk(extremes.states, extremes, AFTER_PILOT)
        else:
            self.runs.walk(self.runs.starts(), extremes, RUN_SECONDS)
        if earlier is not None:
            with suppress(SpecErrors):  # They may be of no use any more.
                hints = hints_of(json.loads(earlier))
                return self.translated(_with_states(hints, extremes.states))
        # A pilot has seen only the beginning of a long search.
        return self.translated(_with_states(Hints(is_roomy=bool(states)), extremes.states))

    def for_solvers(self) -> CompiledModule:
        """The translation after random runs, unless those would have to list a wide choice."""
        hints = Hints(is_for_solver=True)
        with suppress(SpecErrors):  # It may need hints.
            bare = self.translated(hints)
            if bare.has_wide_choice:
                return bare
        extremes = ExtremeStates()
        self.runs.walk(self.runs.starts(), extremes, RUN_SECONDS, _MOST_SUCCESSORS)
        return self.translated(_with_states(hints, extremes.states))

    def for_runs(self, states: Collection[State], last: CompiledModule | None) -> CompiledModule:
        """See `Translator`."""
        extremes = ExtremeStates(states).states
        hints = _with_states(last.hints if last else Hints(is_roomy=True), extremes)
        has_same_warnings = self.semantics.evaluator.warnings <= hints.warnings
        if last and has_same_warnings and all(map(last.admits, extremes)):
            hints = _one_wider(hints)
        compiled = self.translated(hints)
        if sum(map(bits, compiled.translation.shapes)) > _MOST_BITS:
            message = "the inferred types make a state too large"
            raise SpecErrors([Diagnostic(Code.SIZE, message, None)])
        return compiled

    def _as_before(self, earlier: bytes, states: Iterable[State]) -> CompiledModule | None:
        """The translation for earlier hints alone, if some states fit it.

        New hints could change the types, and with them the machine code of every action.
        """
        hints = hints_of(json.loads(earlier))
        if not hints.states:
            return None
        try:
            instance = self.translated(hints)
        except SpecErrors:
            return None
        return instance if all(map(instance.translation.admits, states)) else None

    def translated(self, hints: Hints) -> CompiledModule:
        """The instance for some hints. Raises SpecErrors."""
        evaluator = self.semantics.evaluator
        hints = replace(hints, warnings=hints.warnings | evaluator.warnings)
        try:
            translation = translate(self.specification, evaluator, hints)
        except SpecErrors:
            if not hints.is_roomy:
                raise
            return self.translated(replace(hints, is_roomy=False))  # Tables need few numbers.
        evaluator.warnings &= hints.warnings  # Tables have arguments that no run may have.
        return replace(self.instance_of(translation, hints), translations=1)

    def instance_of(self, translation: Translation, hints: Hints) -> CompiledModule:
        """The instance of a translation. Its code no longer finds the warnings of its hints."""
        self.semantics.evaluator.warnings.update(hints.warnings)
        return CompiledModule(
            spec=None,
            name=self.original.name,
            parameters=self.original.parameters,
            flaws=(),
            ir=translation.ir,
            universe=translation.universe,
            machine=self.semantics.machine,
            translation=translation,
            hints=hints,
            inputs=self,
        )


@dataclass(frozen=True, kw_only=True)
class CompiledModule(TranslatedInstance):
    """See `TranslatedInstance`. `translations` counts those that this command has made."""

    translation: Translation = field(compare=False, repr=False)
    hints: Hints = field(compare=False, repr=False)
    inputs: TranslationInputs = field(compare=False, repr=False)
    translations: int = 0

    def decoded(self, state: State) -> State:
        """See `TranslatedInstance`."""
        return self.translation.decoded(state)

    def encoded(self, states: Iterable[State]) -> list[State]:
        """See `TranslatedInstance`."""
        # Any values will do for the added variables. Steps read only the case, which a run sets.
        (filler,) = IREvaluator(replace(self.ir, start=()), self.universe).initial_states()
        assert not isinstance(filler, Trap)
        return [own + filler[len(own) :] for own in map(self.translation.encoded, states)]

    def is_surely_initial(self, state: State, numbers: Collection[int] = ()) -> bool:
        """See `TranslatedInstance`."""
        return self.inputs.semantics.step_finder.is_initial(state, numbers)

    def admits(self, state: State) -> bool:
        """See `TranslatedInstance`."""
        return self.translation.admits(state)

    def step_between(
        self, state: State, after: State, action: str = "", numbers: Collection[int] = ()
    ) -> Label | None:
        """See `TranslatedInstance`."""
        return self.inputs.semantics.step_finder.between(state, after, action, numbers)

    def unsought_warnings(self) -> list[Omission]:
        """See `TranslatedInstance`."""
        left = self.translation.unwatched - self.inputs.semantics.evaluator.warnings
        places = dict.fromkeys(f"{Path(file).name}:{line}" for file, line, _ in sorted(left))
        text = f"TLC's warnings about EXCEPT and UNCHANGED at {', '.join(places)}"
        return [OmissionKind.OUT_OF_SCOPE.of(text)] if places else []

    def proof_terms(self) -> ProofTerms:
        """See `TranslatedInstance`."""
        from .proofs import ModuleProofTerms  # A search needs none of its imports.

        evaluator = self.inputs.semantics.evaluator
        return ModuleProofTerms(self.inputs.specification, evaluator, self.translation, self.hints)

    def widened(self, states: Collection[State] = ()) -> CompiledModule:
        """See `TranslatedInstance`."""
        outside = [state for state in states if not self.admits(state)]
        hints = replace(self.hints, states=(*self.hints.states, *outside), is_generous=True)
        if states and not outside:  # The trap is in a recursion or in an intermediate value.
            hints = _one_wider(hints)
        return self.inputs.translated(hints)

    def widen(self, states: Collection[State]) -> None:
        """See `TranslatedInstance`."""
        self._become(self.widened(states), 0)

    def at_start(self) -> Instance:
        """See `TranslatedInstance`."""
        whole = self.inputs.specification
        claims = (
            Claim(claim.name, claim.source, PropertyKind.ALWAYS, claim.initially, claim.span)
            for claim in whole.claims
            if claim.initially is not None
        )
        start = Specification(whole.module, whole.init, (), tuple(claims), inputs=whole.inputs)
        return Instance.from_ir(translate(start, self.inputs.semantics.evaluator, self.hints).ir)

    def remember(self, *, has_ended: bool) -> None:
        """See `TranslatedInstance`."""
        if self.translations:
            lasting = replace(self.hints, warnings=frozenset(), has_slow_start=False)
            sizes = replace(self, hints=lasting).capacities
            self.inputs.keep(self, json.dumps(sizes).encode() if has_ended else None)

    @property
    def has_slow_start(self) -> bool:
        """See `TranslatedInstance`."""
        return self.hints.has_slow_start

    @property
    def capacities(self) -> Mapping[Key, int]:
        """The hints, in the form in which a checkpoint stores them."""
        sizes: dict[Key, int] = dict.fromkeys(map(state_text, self.hints.states), 1)
        sizes |= {_WARNING + json.dumps(warning): 1 for warning in sorted(self.hints.warnings)}
        sizes |= {key: 1 for key, name in _SWITCHES.items() if getattr(self.hints, name)}
        return sizes | {_DEPTH: self.hints.depth, _SLACK: self.hints.slack}

    def take_capacities(self, sizes: Mapping[Key, int]) -> None:
        """See `Instance`."""
        if sizes != self.capacities:
            self._become(self.inputs.translated(hints_of(sizes)), 1)

    def grow(self, short: OutOfCapacity) -> None:
        """Translate until the IR's evaluator gets past the trap. Raises SpecErrors."""
        assert isinstance(short, Unforeseen)
        runs = self.inputs.runs
        extremes = ExtremeStates()
        is_blind = self.hints.is_for_solver and self.has_wide_choice
        if not is_blind:
            runs.walk(short.states or runs.starts(None), extremes, RUN_SECONDS)
        candidates = _ever_wider(_with_states(self.hints, extremes.states))
        if is_blind:  # Nothing can list the steps, so the solver finds out if that is enough.
            candidates = iter([_one_wider(self.hints)])
        untried = (hints for hints in candidates if hints != self.hints)
        for count, hints in enumerate(islice(untried, MOST_TRANSLATIONS - self.translations), 1):
            grown = self.inputs.translated(hints)
            if is_blind or grown._gets_past(short):
                self._become(grown, count)
                return
        message = "a value or a recursion here keeps outgrowing the inferred bounds"
        if is_blind:
            message += ", or the evaluation fails for some value of a choice too wide to list"
        raise SpecErrors([Diagnostic(Code.SUBSET, message, self._span_of(short))])

    def _span_of(self, short: Unforeseen) -> SourceSpan | None:
        specification = self.inputs.specification
        spans = {action.name: action.span for action in specification.actions}
        spans |= {claim.name: claim.span for claim in specification.claims}
        spans |= {fairness.name: fairness.span for fairness in specification.fairness}
        unnamed = specification.constraint if short.states else specification.init
        return spans.get(short.subject, unnamed.span if unnamed else None)

    def _gets_past(self, short: Unforeseen) -> bool:
        if not all(map(self.translation.admits, short.states)):
            return False
        try:
            short.repeat(self.evaluator(), *self.encoded(short.states))
        except Unforeseen:
            return False
        return True

    def _become(self, other: CompiledModule, translations: int) -> None:
        """Take over a translation. Records keep their classes, which stored states may have."""
        universe = replace(
            other.universe, records={**other.universe.records, **self.universe.records}
        )
        other = replace(other, universe=universe, translations=self.translations + translations)
        vars(self).update(vars(other), on_growth=self.on_growth)
        for listener in self.on_growth:
            listener()


def _with_states(hints: Hints, states: Iterable[State]) -> Hints:
    """Hints for further states. They are sorted, so that stored ones give the same IR."""
    extremes = ExtremeStates((*hints.states, *sorted(states, key=state_text)))
    return replace(hints, states=tuple(sorted(extremes.states, key=state_text)))


def _ever_wider(hints: Hints) -> Iterator[Hints]:
    """Some hints, and more generous ones. Depth comes first, since it costs no memory."""
    yield hints
    slack = hints.slack
    depth = hints.depth
    while depth < MOST_DEPTH:
        depth = max(2, 2 * depth)
        yield replace(hints, depth=depth, slack=slack)
        slack = min(slack + 1, MOST_SLACK)
    yield replace(hints, is_lazy=True)


def _one_wider(hints: Hints) -> Hints:
    """The next more generous hints. The first only unfold recursion further."""
    slack = min(MOST_SLACK, hints.slack + 1) if hints.depth else hints.slack
    return replace(hints, depth=min(MOST_DEPTH, max(2, 2 * hints.depth)), slack=slack)


def hints_of(sizes: Mapping[Key, int]) -> Hints:
    """The hints that `CompiledModule.capacities` stand for."""
    texts = sorted(map(str, sizes.keys() - {_DEPTH, _SLACK, *_SWITCHES}))
    warnings = [text.removeprefix(_WARNING) for text in texts if text.startswith(_WARNING)]
    return Hints(
        tuple(parsed_state(text) for text in texts if not text.startswith(_WARNING)),
        warnings=frozenset(map(tuple, map(json.loads, warnings))),
        depth=sizes.get(_DEPTH, 0),
        slack=sizes.get(_SLACK, 0),
        **{name: key in sizes for key, name in _SWITCHES.items()},
    )
