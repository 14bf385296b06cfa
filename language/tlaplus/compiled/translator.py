"""The `Translator` of a module. A small model only asks it what compiling would cost."""

from __future__ import annotations

import hashlib
import pickle
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.support.cache import cache_directory, read_sealed, write_sealed

from ...base.diagnostics import Code, SpecErrors
from ...base.kinds import PropertyKind
from ..core.specification import Claim, Specification
from ..core.symmetry import Symmetry
from ..core.terms import Call, Definition, Term, reached
from ..core.values import State
from ..semantics import ModuleSemantics
from ..syntax.errors import deep_stack, error

if TYPE_CHECKING:
    from ...instance import Instance
    from ...ir.capacity import Key
    from ...translated import TranslatedInstance
    from .instance import CompiledModule, TranslationInputs

_FIXED_SECONDS = 1.0  # for imports, kernels and the second opinion
_SECONDS_A_TERM = 0.0002
_MOST_SECONDS = 20.0


@dataclass(eq=False)
class ModuleTranslator:
    """See `Translator`. A damaged entry of the cache counts as missing."""

    instance: Instance
    semantics: ModuleSemantics
    specification: Specification
    remembers: bool = field(kw_only=True)
    _last: CompiledModule | None = field(default=None, init=False)

    @deep_stack()
    def expected_seconds(self) -> float:
        """See `Translator`."""
        specification = self.specification
        terms = [action.body for action in specification.actions]
        terms += [claim.predicate for claim in specification.claims]
        terms += [fairness.step for fairness in specification.fairness]
        return min(_MOST_SECONDS, _FIXED_SECONDS + _SECONDS_A_TERM * _inlined_size(terms, {}))

    def was_compiled(self) -> bool:
        """See `Translator`."""
        return self._hints is not None

    def remembered(self) -> TranslatedInstance | None:
        """See `Translator`."""
        if self._hints is None:  # A model that was never compiled does not pay for the digest.
            return None
        kept = read_sealed(_path(self._exact_key))
        if kept is None:
            return None
        translation, hints = pickle.loads(kept)
        names = {claim.name for claim in translation.ir.properties}
        claims = [claim for claim in self.specification.claims if claim.name in names]
        inputs = self._inputs(_with_claims(self.specification, claims))
        return inputs.instance_of(translation, hints)

    def translated(self, states: Collection[State] | None) -> TranslatedInstance:
        """See `Translator`."""
        return self._at_most(lambda inputs: inputs.first_instance(states, self._hints))

    def for_solvers(self) -> TranslatedInstance:
        """See `Translator`."""
        return self._at_most(lambda inputs: inputs.for_solvers())

    def for_runs(self, states: Collection[State]) -> TranslatedInstance:
        """See `Translator`."""
        self._last = self._at_most(lambda inputs: inputs.for_runs(states, self._last))
        return self._last

    def restored(self, capacities: Mapping[Key, int]) -> TranslatedInstance:
        """See `Translator`."""
        from .instance import hints_of

        return self._at_most(lambda inputs: inputs.translated(hints_of(capacities)))

    def _at_most(self, translate: Callable[[TranslationInputs], CompiledModule]) -> CompiledModule:
        """A translation, without the temporal formulas if they are in the way."""
        whole = self.specification
        try:
            return translate(self._inputs(whole))
        except SpecErrors:
            others = [claim for claim in whole.claims if not claim.formulas]
            if len(others) == len(whole.claims):
                raise
        return translate(self._inputs(_with_claims(whole, others)))

    def _inputs(self, specification: Specification) -> TranslationInputs:
        from .instance import TranslationInputs

        if need := specification.evaluator_need:
            raise error(Code.SUBSET, need.reason, need.span)
        for fairness in specification.fairness:
            if fairness.enabling:
                message = "the fairness is about variables that an instance replaces"
                raise error(Code.SUBSET, message, fairness.span)
        return TranslationInputs(self.instance, self.semantics, specification, self._keep)

    def _keep(self, compiled: CompiledModule, hints: bytes | None) -> None:
        if not self.remembers:
            return
        with suppress(RecursionError):  # A very deep IR is translated again next time.
            kept = pickle.dumps((compiled.translation, compiled.hints))
            write_sealed(_path(self._exact_key), kept)
        write_sealed(_path(self._key), hints or self._hints or b"{}")

    @cached_property
    def _hints(self) -> bytes | None:
        return read_sealed(_path(self._key)) if self.remembers else None

    @cached_property
    def _key(self) -> str:
        """All that names the search, and that an edit of a formula leaves as it is."""
        specification = self.specification
        files = [str(file.resolve()) for file in specification.module.files]
        variables = [variable.name for variable in specification.module.variables]
        reductions = specification.view is not None, bool(specification.symmetry)
        return repr((files, variables, self.instance.parameters, reductions))

    @cached_property
    def _exact_key(self) -> str:
        from .digests import translation_key

        return translation_key(self.specification)


def _path(key: str) -> Path:
    return cache_directory() / f"{hashlib.sha256(key.encode()).hexdigest()[:40]}.ir"


def restricted(
    specification: Specification,
    names: Collection[str] | None,
    *,
    view: bool,
    fairness: bool,
    symmetry: bool,
    automata: bool = False,
) -> Specification:
    """The parts that a search needs. Others cannot keep the module from being compiled.

    Progress is left out if the search cannot judge its fairness. One with `automata` needs
    them for the simple forms only under a view.
    """
    claims = [claim for claim in specification.claims if names is None or claim.name in names]
    if not (view and specification.view):
        claims = [_without_automaton(claim) for claim in claims]
    if not automata:
        claims = [claim for claim in claims if not claim.formulas]
    if specification.fairness and not fairness:
        claims = [claim for claim in claims if not claim.kind.of_runs]
    return _with_claims(
        replace(
            specification,
            symmetry=specification.symmetry if symmetry else Symmetry(),
            view=specification.view if view else None,
        ),
        claims,
    )


def _without_automaton(claim: Claim) -> Claim:
    return claim if claim.kind is PropertyKind.TEMPORAL else replace(claim, formulas=())


def _with_claims(specification: Specification, claims: Sequence[Claim]) -> Specification:
    needs_fairness = any(claim.kind.of_runs for claim in claims)
    return replace(
        specification,
        claims=tuple(claims),
        fairness=specification.fairness if needs_fairness else (),
        assumed=specification.assumed if any(claim.formulas for claim in claims) else (),
    )


def _inlined_size(terms: Iterable[Term], sizes: dict[Definition, int]) -> int:
    """The number of terms if each call were replaced by its definition."""
    size = 0
    for term in reached(terms, enters=lambda _: False):
        size += 1
        if isinstance(term, Call):
            definition = term.definition
            if definition not in sizes:
                sizes[definition] = 0  # for a recursive call
                sizes[definition] = _inlined_size([definition.body], sizes)
            size += sizes[definition]
    return size
