"""The grammar of a module. The evaluator judges its atoms, and the translator encodes them."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.ir.nodes import Property, PropertyKind, SpecIR
from quorate.language.tlaplus.compiled.instance import CompiledModule
from quorate.language.tlaplus.core.values import Function, State, Value
from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.translation.translating import predicate_translator
from quorate.language.values.universe import Universe
from quorate.support.errors import UsageError

from ...system import SmtPredicate
from ...unrolling import TransitionUnrolling
from ..atoms import AtomGrammar, AtomTemplate, Filling, NoValue, Positions, refilled
from ..existentials import with_existentials
from .quoting import QuotedAtoms
from .ranges import ModuleRanges
from .scope import ModuleScope, OpenTerm
from .structure import StructuralAtoms

MOST_ATOMS = 600
"""Atoms with a text of their own. Those of the first tiers, with the fewest holes, are kept."""
_MOST_NUMBERS = 12


class ModuleGrammar(AtomGrammar):
    """The atoms for the types that a translation has now. `states` are some reachable ones."""

    def __init__(
        self, compiled: CompiledModule, scope: ModuleScope, states: Sequence[State]
    ) -> None:
        self.scope = scope
        self.translation = compiled.translation
        ranges = ModuleRanges(scope)
        numbers = {*_numbers_in(frozenset(compiled.hints.states)), *scope.numbers}
        structure = StructuralAtoms(ranges, self.translation.shapes, _ends(sorted(numbers)))
        quoted = QuotedAtoms(ranges, states).atoms()
        atoms = _distinct([*structure.atoms(), *quoted])
        if len(atoms) > MOST_ATOMS:
            atoms = sorted(atoms, key=lambda atom: (atom.tier, len(atom.holes)))[:MOST_ATOMS]
        self._terms = {
            atom: term for atom in atoms if (term := scope.resolved(atom.text, len(atom.holes)))
        }
        families = ranges.families()
        patterns = with_existentials(
            list(self._terms), {it: own[0] for it, own in families.items()}
        )
        quorums = {
            it: _least(family, ranges.values[name]) for it, (name, family) in families.items()
        }
        super().__init__(compiled, ranges.values, patterns, quorums)
        inputs = compiled.inputs
        self._translated = predicate_translator(
            inputs.specification, scope.evaluator, compiled.hints, self.translation.shapes
        )
        self._functions: dict[int, Callable[..., bool]] = {}

    def _term(self, number: int) -> OpenTerm:
        return self._terms[self.patterns[number]]

    def variables_read(self, number: int) -> tuple[int, ...]:
        """See `AtomGrammar`."""
        if self.patterns[number].exists is not None:
            return ()
        return tuple(sorted(self.scope.uses.of(self._term(number).term).variables))

    def truths(self, number: int) -> Callable[[State], list[bool]]:
        """See `AtomGrammar`."""
        if number not in self._functions:
            self._functions[number] = self.scope.evaluator.predicate(*self._term(number))
        function = self._functions[number]
        fillings = self.fillings(self.patterns[number].holes)

        def truths(state: State) -> list[bool]:
            try:
                return [function(state, None, *filling) for filling in fillings]
            except EvaluationError:
                raise NoValue from None

        return truths

    def encoded(self, number: int, filling: Filling, formulas: TransitionUnrolling) -> SmtPredicate:
        """See `AtomGrammar`."""
        term, names = self._term(number)
        try:
            expr = self._translated(term, dict(zip(names, filling, strict=True)))
            # The atom may build records of a kind that the spec has no class for.
            claim = Property("", PropertyKind.ALWAYS, expr)
            added = Universe.of(SpecIR("", (), (), (), properties=(claim,))).records
            encoder = formulas.system.types
            records = {**added, **encoder.universe.records}
            encoder.universe = replace(encoder.universe, records=records)
            return formulas.predicate(expr)
        except (SpecErrors, UsageError):
            raise NoValue from None

    def state_of(self, state: State) -> State:
        """See `AtomGrammar`."""
        return self.translation.decoded(state)


def _distinct(atoms: Iterable[AtomTemplate]) -> list[AtomTemplate]:
    """The atoms that differ in more than spaces and the order of holes, each in its lowest tier."""
    found: dict[tuple[str, tuple[str, ...]], AtomTemplate] = {}
    for atom in atoms:
        order = list(dict.fromkeys(map(int, re.findall(r"\{(\d+)\}", atom.text.replace("{{", "")))))
        numbers = [f"{{{order.index(n)}}}" if n in order else "" for n in range(len(atom.holes))]
        key = "".join(refilled(atom.text, numbers).split()), tuple(atom.holes[n] for n in order)
        known = found.setdefault(key, atom)
        if atom.tier < known.tier:
            found[key] = replace(known, tier=atom.tier)
    return list(found.values())


def _least(family: frozenset[Value], members: Sequence[Value]) -> list[Positions]:
    """The sets of a family that have no other within them. All members of a larger one say more."""
    least = (one for one in family if not any(other < one for other in family))
    return sorted(tuple(sorted(map(members.index, one))) for one in least)


def _numbers_in(value: Value) -> Iterator[int]:
    if type(value) is int:
        yield value
    elif type(value) in (frozenset, tuple, Function):
        for part in value.values() if type(value) is Function else value:
            yield from _numbers_in(part)


def _ends(numbers: Sequence[int]) -> set[int]:
    """The least and the largest of some numbers in order."""
    half = _MOST_NUMBERS // 2
    return {*numbers[:half], *numbers[-half:]}
