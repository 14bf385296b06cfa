"""Compiled support for claims about the state graph: batches of cases, atoms, and the log of steps.

`kernels/graph/fields.py` has the formats.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from quorate.language.ir.atoms import count_of_bindings
from quorate.language.ir.nodes import (
    Action,
    Apply,
    Atom,
    AtomCase,
    Binder,
    Expr,
    Fairness,
    Op,
    Parameter,
    Property,
    PropertyKind,
    SpecIR,
)
from quorate.language.ir.types import SetType
from quorate.language.ltl import formulas as ltl
from quorate.language.ltl.formulas import Formula, Operator
from quorate.language.ltl.progress import progress_formula
from quorate.language.progress import ClaimWithArguments, cases
from quorate.language.symmetry.order_dependence import needs_graph, symmetric_sorts
from quorate.language.symmetry.patterns import Pattern, nodes_in
from quorate.language.values.universe import Universe

from ..kernels.graph import fields as f
from ..states.layout import layout_of
from .access import LlvmValue, words_of
from .context import LoweringContext, adapted
from .expressions import condition, over
from .llvm_builder import Pointer, Word

ATOM_PARAMETERS = "ptr noalias %state, ptr noalias %after, ptr noalias %letter, ptr noalias %trap"
"""Of the functions `atoms_<i>`."""

OF_STATES, OF_STEPS, OF_SIMPLE_CLAIMS = range(3)
"""The numbers of those functions. The last has the atoms of `simple_claims_as_formulas`."""

Batch = list[tuple[Property, ClaimWithArguments]]


def batches(spec: SpecIR) -> list[Batch]:
    """The cases that are judged together: always-possible properties, then claims of progress."""
    possible = [one for one in spec.properties if one.kind is PropertyKind.ALWAYS_POSSIBLE]
    found = []
    progress = [one for one in spec.properties if one.kind.of_runs and not one.formulas]
    for claims in (possible, progress):
        if not claims:
            continue
        universe = Universe.of(spec)
        every = [(one, case) for one in claims for case in cases(one, universe)]
        found += [every[start : start + f.BATCH] for start in range(0, len(every), f.BATCH)]
    return found


def keeps_view(spec: SpecIR) -> bool:
    """True if no claim needs the hidden variables. Only the product with an automaton has views."""
    return not any(needs_graph(claim) and not claim.formulas for claim in spec.properties)


def conditions(batch: Batch) -> dict[Expr | None, int]:
    """The distinct conditions of a batch, each with the marks that it flips. None is true."""
    found: dict[Expr | None, int] = {None: (1 << len(batch)) - 1 << f.UNMET}
    for bit, (claim, case) in enumerate(batch):
        parts = {f.UNMET: case.predicate, f.ASKED: case.when, f.SETTLED: claim.once}
        for shift, part in parts.items():
            found[part] = found.get(part, 0) | 1 << shift + bit
    return found


class FairActionRole(NamedTuple):
    """An action with a fairness that covers it, if any. `key` tells its obligations apart."""

    action: Action
    fairness: Fairness | None
    key: tuple[Parameter, ...]

    @property
    def is_transition(self) -> bool:
        """False for the `step` of a fairness."""
        return self.fairness is None or self.fairness.step is None

    @property
    def names_nodes(self) -> bool:
        """True if its obligations differ in interchangeable nodes."""
        return self.fairness is not None and names_nodes(self.key, self.fairness.patterns)


def names_nodes(parameters: Sequence[Parameter], patterns: tuple[Pattern, ...]) -> bool:
    """True if the values of some parameters name interchangeable nodes, or stand for some."""
    return any(symmetric_sorts(one.type) for one in parameters) or bool(nodes_in(patterns))


def roles(spec: SpecIR) -> list[FairActionRole]:
    """The roles of all actions and fair steps; none if the spec has no claim of progress."""
    claims = [one for one in spec.properties if one.kind.of_runs]
    used = [one for one in spec.fairness if any(one.name in claim.fairness for claim in claims)]
    found: list[FairActionRole] = []
    for action in spec.actions if claims else ():
        named = {one.name: one for one in action.parameters}
        found += [
            FairActionRole(
                action, one, tuple(named[n] for n in (named if one.per is None else one.per))
            )
            for one in used
            if action.name in one.actions
        ] or [FairActionRole(action, None, ())]
    for fairness in used:
        if fairness.step is not None:
            found.append(FairActionRole(fairness.step, fairness, fairness.step.parameters))
    return found


def key_words(every: list[FairActionRole]) -> int:
    """The words of the longest key."""
    return max((sum(layout_of(p.type).size for p in one.key) for one in every), default=0)


@dataclass
class FairnessLogEmitter:
    """Writes the log entries of the `own` roles, where bit 1 of `%keep` asks for them."""

    cx: LoweringContext
    every: list[FairActionRole]
    own: list[int]
    log: Pointer
    full: str

    def __post_init__(self) -> None:
        """Note the arguments now: the body may bind their names again."""
        self._arguments = dict(self.cx.locals)

    def __call__(self, place: Word, counts: Word) -> None:
        """Log a step if `counts` is 1."""
        fn = self.cx.fn
        fn.when(fn.compare("slt", 1, "%keep"), lambda: self._write(place, counts))

    def _write(self, place: Word, counts: Word) -> None:
        fn = self.cx.fn
        size = f.ENTRY_KEY + key_words(self.every)
        own = [(number, self.every[number]) for number in self.own]
        fill, limit = (fn.load(fn.offset(self.log, at)) for at in (f.LOG_FILL, f.LOG_LIMIT))
        fn.go_on_if(fn.compare("sle", fn.add(fill, size * len(own)), limit), self.full)
        for position, (number, role) in enumerate(own):
            words = [place, number, *(word for one in role.key for word in self._words(one))]
            entry = fn.offset(self.log, fn.add(fill, f.LOG_ENTRIES + size * position))
            for at in range(size):
                fn.store(fn.offset(entry, at), words[at] if at < len(words) else 0)
        fn.store(fn.offset(self.log, f.LOG_FILL), fn.add(fill, fn.mul(counts, size * len(own))))

    def _words(self, parameter: Parameter) -> Iterator[Word]:
        given = self._arguments[parameter.name]
        assert isinstance(given, LlvmValue)
        return words_of(self.cx.fn, adapted(self.cx, given, layout_of(parameter.type)))


def simple_claims_as_formulas(spec: SpecIR) -> SpecIR:
    """The spec with only its simple claims of progress, which get atoms and formulas."""

    def with_formulas(claim: Property) -> Property:
        conditions = [claim.predicate, claim.when] if claim.when else [claim.predicate]
        atoms = (Atom(one, claim.parameters, patterns=claim.patterns) for one in conditions)
        formulas = (
            progress_formula(claim.kind, AtomCase(0, case), claim.when and AtomCase(1, case))
            for case in range(count_of_bindings(claim.parameters))
        )
        return replace(claim, atoms=tuple(atoms), formulas=tuple(formulas))

    simple = (claim for claim in spec.properties if claim.kind.of_runs and not claim.formulas)
    return replace(spec, properties=tuple(map(with_formulas, simple)), assumed=())


class AtomBits:
    """The bits of a spec's atoms in a letter. Claims share those of equal atoms."""

    def __init__(self, spec: SpecIR) -> None:
        self.claims = [claim for claim in spec.properties if claim.formulas]
        self._assumed = spec.assumed if self.claims else ()
        self.first: dict[Atom, int] = {}
        """The bit of each atom's first binding."""
        self.count = 0
        for claim in (*self.claims, *self._assumed):
            for atom in (*claim.atoms, *([Atom(claim.once)] if claim.once else ())):
                if self.first.setdefault(atom, self.count) == self.count:
                    self.count += count_of_bindings(atom.parameters)

    def formulas(self, claim: Property) -> list[Formula]:
        """The formulas of a claim, with the numbers of bits as atoms."""
        firsts = [self.first[atom] for atom in claim.atoms]

        def bit_of(atom: AtomCase) -> int:
            return firsts[atom.number] + atom.case

        return [ltl.with_atoms(formula, bit_of) for formula in claim.formulas]

    def assumed(self, claim: Property) -> Formula:
        """Likewise all that a claim assumes beside its fairness."""
        parts = [formula for conjunct in self._assumed for formula in self.formulas(conjunct)]
        if claim.once is not None:
            settled = Formula(Operator.PREDICATE, atom=self.first[Atom(claim.once)])
            parts.append(ltl.eventually(ltl.always(settled)))
        return ltl.all_of(parts)


def write_bit(cx: LoweringContext, bit: Word, truth: Word) -> None:
    """Add a bit to `%letter` if `truth` is 1."""
    fn = cx.fn
    word = fn.offset("%letter", fn.right(bit, 6))
    fn.store(word, fn.either(fn.load(word), fn.left(truth, fn.masked(bit, 63))))


def write_bits(cx: LoweringContext, atom: Atom, first: int) -> None:
    """Add the bit of each binding for which an atom is true to `%letter`."""
    fn = cx.fn
    position = fn.variable(first)

    def evaluate() -> None:
        truth = fn.word(condition(cx, atom.predicate))
        bit = fn.load(position)
        write_bit(cx, bit, truth)
        fn.store(position, fn.add(bit, 1))

    binders = (
        Binder(one.name, one.type, Apply(SetType(one.type), Op.DOMAIN)) for one in atom.parameters
    )
    over(cx, tuple(binders), evaluate)
