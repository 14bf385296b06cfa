"""The `Reducer` of a module."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache, cached_property, partial
from itertools import chain, permutations, product
from math import factorial, inf

from quorate.support.limits import LimitReached, interrupting_after

from ...instance import Instance
from ...reduction import SoundReduction
from ..compiled.samples import ExtremeStates, RandomRuns
from ..core.parts import EACH, OUTLINE, WHOLE, Paths, below, projected
from ..core.printing import shown
from ..core.specification import Claim, Specification
from ..core.terms import Builtin, Call, Literal, Record, Term
from ..core.uses import Level, UseTable
from ..core.values import State, Value, nested_values, pairs_of
from ..evaluation.evaluator import Evaluator
from ..formulas.rewriting import applied
from ..formulas.tlc import draws_in
from ..library.index import PROJECTED
from ..syntax.errors import deep_stack
from .influence import Influence
from .interchangeable import Guarding, constants_in, interchangeable, obstacles_in

_LARGEST_CONSTANT = 500  # elements; a larger set is judged by the terms that it is made of
_SECONDS = 0.5  # for a constant, after which it is judged by its terms too
_MOST_PERMUTATIONS = 5040
_SAMPLE = 4000  # successors


@dataclass(eq=False)
class ModuleReducer:
    """See `Reducer`. A declared `VIEW` stays as it is, and a declared `SYMMETRY` is extended."""

    _whole: Specification
    _evaluator: Evaluator
    _instance_of: Callable[[Specification], Instance]
    _symmetry: bool

    def __post_init__(self) -> None:
        self._uses = UseTable()
        self._value_of = cache(self._constant)
        self._actions = [action.body for action in self._whole.actions]
        self._influence = Influence(self._actions, self._uses)

    @deep_stack()
    def __call__(self, names: Collection[str]) -> list[SoundReduction]:
        """See `Reducer`."""
        whole = self._whole
        claims = [claim for claim in whole.claims if claim.name in names]
        # These formulas see the search itself, and a reduction would be another search.
        sees_search = whole.evaluator_need or whole.module.level or draws_in(whole.module)
        is_judged_later = whole.assumed or any(part.of_search for part in whole.unchecked)
        if sees_search or is_judged_later or not whole.init or any(c.kind.of_runs for c in claims):
            return [SoundReduction(partial(self._instance_of, whole))]
        parts = [part for claim in claims for part in (claim.predicate, claim.initially)]
        parts += [whole.constraint, whole.action_constraint, whole.view]
        predicates = [part for part in parts if part is not None]
        view, left_out = (whole.view, ()) if whole.view else self._view(predicates)
        sets = self._symmetric_sets(predicates)
        singles = [[members] for members in sets] if len(sets) > 1 else []
        choices = [sets, *singles, []] if sets else [sets]
        order = whole.module.order
        roots = [whole.init, *self._actions, *predicates] if self._symmetry else []
        return [
            SoundReduction(
                partial(self._applied, claims, view, choice),
                left_out,
                tuple(tuple(shown(member, order) for member in members) for members in choice),
                tuple(dict.fromkeys(obstacles_in(roots, self._value_of))),
            )
            for choice in choices
        ]

    def _constant(self, term: Term) -> Value | None:
        match term:
            case Literal(value):
                return value
            case Call(arguments=()) | Record(is_set=True) | Builtin("->" | "SUBSET" | r"\X"):
                return None  # Its parts say as much, and cost less.
        uses = self._uses.of(term)
        if uses.level is not Level.CONSTANT or uses.names or uses.effects:
            return None
        with suppress(LimitReached), interrupting_after(_SECONDS):  # No search may need it.
            return self._evaluator.constant_or_none(term, _LARGEST_CONSTANT)
        return None

    @cached_property
    def _sample(self) -> list[State]:
        """Some states, which show if a variable has parts that nothing reads."""
        runs = RandomRuns(self._whole, self._evaluator)
        extremes = ExtremeStates()
        runs.walk(runs.starts(), extremes, inf, _SAMPLE)
        return extremes.states

    def _view(self, predicates: Sequence[Term]) -> tuple[Term | None, tuple[str, ...]]:
        """A view with all that can influence some predicates, and the names of what it lacks."""
        needed = self._influence.needed(predicates)
        parts: list[Term] = []
        left_out: list[str] = []
        for variable in self._whole.module.variables:
            paths = needed.get(variable.index)
            if paths is None:
                left_out.append(variable.name)
                continue
            states = [] if paths & {WHOLE, (EACH,)} else self._sample
            unread = {name for state in states for name in _unread(state[variable.index], paths)}
            left_out += sorted(variable.name + name for name in unread)
            projection = applied(PROJECTED, Literal(paths, variable.span), variable)
            parts.append(projection if unread else variable)
        if not left_out:
            return None, ()
        return Builtin("tuple", tuple(parts), self._whole.module.variables[0].span), tuple(left_out)

    def _symmetric_sets(self, predicates: Sequence[Term]) -> list[list[Value]]:
        """The sets that no constant tells apart, the largest first, as far as there is room."""
        whole = self._whole
        assert whole.init is not None
        of_steps = constants_in([whole.init, *self._actions], self._value_of)
        of_claims = constants_in(predicates, self._value_of)
        if not self._symmetry or of_steps is None or of_claims is None:
            return []
        declared = {value for renaming in whole.symmetry for value in renaming}
        candidates = set(nested_values(of_steps)) - declared
        classes = interchangeable(whole.module.order.sorted(candidates), of_steps | of_claims)
        room = _MOST_PERMUTATIONS // (len(whole.symmetry) + 1)
        sets = []
        for members in sorted(classes, key=len, reverse=True):
            size = max(n for n in range(min(len(members), 8) + 1) if factorial(n) <= max(room, 1))
            room //= factorial(size)
            sets += [members[:size]] if size > 1 else []
        return sets

    @deep_stack()
    def _applied(
        self, claims: Sequence[Claim], view: Term | None, sets: Sequence[Sequence[Value]]
    ) -> Instance:
        whole = self._whole
        members = list(chain.from_iterable(sets))
        if not members:
            return self._instance_of(replace(whole, view=view))
        guarding = Guarding(members, self._value_of).term

        def guarded(term: Term | None) -> Term | None:
            return term and guarding(term)

        own = {
            claim: replace(
                claim, predicate=guarding(claim.predicate), initially=guarded(claim.initially)
            )
            for claim in claims
        }
        images = (chain(*rows) for rows in product(*map(permutations, sets)))
        found = [dict(zip(members, image, strict=True)) for image in images]
        mixed = ({**theirs, **ours} for theirs in whole.symmetry for ours in found)
        reduced = replace(
            whole,
            init=guarded(whole.init),
            actions=tuple(replace(action, body=guarding(action.body)) for action in whole.actions),
            claims=tuple(own.get(claim, claim) for claim in whole.claims),
            constraint=guarded(whole.constraint),
            action_constraint=guarded(whole.action_constraint),
            view=guarded(view),
            symmetry=(*found[1:], *mixed),
        )
        return self._instance_of(reduced)


def _unread(value: Value, paths: Paths) -> Iterator[str]:
    """The parts of a value that no path reads, such as `[*].time`."""
    if not paths:
        yield ""
    elif projected(paths, value) != value:
        is_set = type(value) is frozenset
        for key, part in ((EACH, part) for part in value) if is_set else pairs_of(value):
            is_named = not below(paths, EACH) and type(key) in (str, int) and paths != {(OUTLINE,)}
            step = (f".{key}" if type(key) is str else f"[{key}]") if is_named else "[*]"
            yield from (step + rest for rest in _unread(part, below(paths, key)))
