"""An instance, compiled for one check: with the chosen properties alone, and what they need."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from quorate.language.base.diagnostics import Code, Diagnostic, SpecErrors
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Property, PropertyKind, Refinement, SpecIR
from quorate.language.ir.walk import state_read
from quorate.language.values.core import State
from quorate.language.values.domains import is_value
from quorate.support.errors import UsageError

from .bfs.search import SearchHit
from .calls import canonical_form
from .jit.functions import RefinementEntryPoints, SpecEntryPoints
from .jit.native import NativeSpec, compile_quickly
from .lowering.claims import keeps_view
from .lowering.equivariance import NOTHING_COMPARED
from .narrowing.widths import DECLARED, Widths
from .states.layout import LayoutError
from .symmetry_reduction import Doubted, SymmetryReduction, SymmetryRules
from .threads.workers import Words


class TooNarrow(Exception):
    """A value has not fitted its narrow type: at a `hit` of the search, or at a place unknown."""

    def __init__(self, hit: SearchHit | None = None) -> None:
        super().__init__()
        self.hit = hit


@dataclass(frozen=True)
class CompiledCheck:
    """A compiled check. `abstract` keeps the code of abstract specs alive, in the order of
    `refinements`; `symmetric` says that states are brought into canonical form. `reduction` is
    there where symmetry was asked for. The code and its states have the `widths`.
    """

    instance: Instance
    properties: tuple[Property, ...]
    refinements: tuple[Refinement, ...]
    native: NativeSpec
    abstract: tuple[NativeSpec, ...]
    symmetric: bool
    reduction: SymmetryReduction | None = None
    widths: Widths = DECLARED

    @classmethod
    def of(
        cls,
        instance: Instance,
        names: Sequence[str] | None,
        symmetry: bool,
        *,
        once: bool = False,
        marked: bool = False,
        lenient: bool = False,
        doubted: Sequence[Doubted] = (),
        any_order: bool = False,
        rules: SymmetryRules = SymmetryRules.LISTS,
        widths: Widths = DECLARED,
    ) -> CompiledCheck:
        """Compile for the named properties, or all. Raises UsageError, SpecErrors.

        Code that is needed `once` is not kept. `doubted` and `any_order`: see `SymmetryReduction`.
        Partial order reduction needs `marked` code. `lenient` code skips steps that trap.
        """
        try:
            ir = restricted_to(instance.ir, names)
            if not keeps_view(ir):
                ir = replace(ir, hidden=())
            reduction = None
            if symmetry:
                reduction = SymmetryReduction.of(ir, doubted, any_order=any_order, rules=rules)
                ir = reduction.ir
            properties = ir.properties
            refinements = ir.refinements
            sites: tuple[str, ...] = ()
            if widths != DECLARED:
                from .narrowing.retyping import narrowed  # small checks do not pay for it

                ir, sites = narrowed(ir, widths)
            possible = PropertyKind.ALWAYS_POSSIBLE
            subsets = tuple(dict.fromkeys(p.by for p in ir.properties if p.kind is possible))
            universe = instance.universe
            native = compile_quickly(
                ir,
                universe=universe,
                subsets=subsets,
                once=once,
                marked=marked,
                lenient=lenient,
                sites=sites,
                compared=reduction.compared if reduction else NOTHING_COMPARED,
            )
            abstract = tuple(compile_quickly(r.abstract, abstract=True) for r in ir.refinements)
        except LayoutError as error:
            advice = "give it tighter bounds: between(...), at_most(...)"
            raise SpecErrors([Diagnostic(Code.SIZE, str(error), error.span, advice)]) from None
        symmetric = reduction is not None and "canonical" in native.addresses
        return cls(
            instance, properties, refinements, native, abstract, symmetric, reduction, widths
        )

    def functions(self) -> SpecEntryPoints:
        """The entry points and sizes that the search needs."""
        native = self.native
        addresses = native.addresses
        return SpecEntryPoints(
            words=native.words,
            hidden_words=native.codec.layout.hidden_words,
            actions=len(native.spec.actions),
            counters=native.counters,
            first_branch=len(native.spec.actions) + len(native.bounds),
            expand=addresses["expand"],
            initial=addresses["initial"],
            predicates=addresses["some_predicates"] if native.predicate_names else 0,
            predicate_count=len(native.predicate_names),
            steps=addresses["some_steps"] if native.step_names else 0,
            step_count=len(native.step_names),
            step_reads=self._step_reads(),
            constraint=addresses.get("constraint", 0),
            canonical=addresses["canonical"] if self.symmetric else 0,
            renaming=addresses["renaming"] if self.symmetric else 0,
            expand_only=native.numbered("expand_only"),
            conditions=native.numbered("conditions"),
            atoms=native.numbered("atoms"),
            refinements=tuple(
                RefinementEntryPoints(
                    native.abstract[refinement.name],
                    spec.addresses["expand"],
                    spec.addresses["initial"],
                    spec.words,
                    spec.counters,
                )
                for refinement, spec in zip(self.refinements, self.abstract, strict=True)
            ),
        )

    def _step_reads(self) -> tuple[int, int]:
        spec = self.native.spec
        parts = self.native.codec.layout.parts
        checks = [item.predicate for item in spec.properties if item.kind.of_steps]
        checks += [expr for item in spec.refinements for expr in item.mapping]
        read = [parts[name] for name in state_read(tuple(checks))]
        if len({part.word for part in read}) != 1 or not all(part.layout.small for part in read):
            return 0, 0
        return read[0].word, sum(part.bits for part in read)

    def predicate(self, number: int) -> Property:
        """The property of a predicate's number."""
        return self._named(self.native.predicate_names[number])

    def step(self, number: int) -> Property:
        """The step property of a number."""
        return self._named(self.native.step_names[number])

    def _named(self, name: str) -> Property:
        return next(item for item in self.properties if item.name == name)

    def mask(self, kind: PropertyKind) -> int:
        """The predicates of a kind, or the step properties, as a mask of their numbers."""
        names = self.native.step_names if kind.of_steps else self.native.predicate_names
        return sum(1 << i for i, name in enumerate(names) if self._named(name).kind is kind)

    def unpack(self, words: Words) -> State:
        """The state of packed words."""
        return self.native.unpack(words)

    def has_room_for(self, state: State) -> bool:
        """True if a state fits the widths. That of a step which the search never took may not."""
        values = zip(state, self.native.spec.variables, strict=True)
        universe = self.instance.universe
        return not self.native.sites or all(is_value(one, v.type, universe) for one, v in values)

    def form(self, state: State) -> Words:
        """Pack a state as the search stores it: in canonical form under symmetry."""
        return self.canonical(tuple(self.native.pack(state)))

    def canonical(self, words: Words) -> Words:
        """The representative of a packed state in the search."""
        return canonical_form(self.native.addresses["canonical"] if self.symmetric else 0, words)


def names_of(properties: Sequence[Property], refinements: Sequence[Refinement]) -> list[str]:
    """The names of properties and refinements, in order."""
    return [item.name for item in properties] + [item.name for item in refinements]


def restricted_to(ir: SpecIR, names: Sequence[str] | None) -> SpecIR:
    """The spec with the named properties and refinements only. Raises UsageError."""
    if names is None:
        return ir
    known = names_of(ir.properties, ir.refinements)
    for name in names:
        if name not in known:
            there = ", ".join(known) or "none"
            raise UsageError(f"{ir.name} has no claim {name!r} (claims: {there})")
    return replace(
        ir,
        properties=tuple(item for item in ir.properties if item.name in names),
        refinements=tuple(item for item in ir.refinements if item.name in names),
    )
