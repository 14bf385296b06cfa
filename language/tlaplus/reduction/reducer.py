"""The `Reducer` of a module."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache, cached_property, partial
from itertools import islice
from math import factorial, inf

from quorate.support.limits import LimitReached, interrupting_after

from ...instance import Instance
from ...reduction import SoundReduction
from ..compiled.samples import ExtremeStates, RandomRuns
from ..core.parts import EACH, OUTLINE, WHOLE, Paths, below, projected
from ..core.printing import shown
from ..core.specification import Specification
from ..core.symmetry import Symmetry
from ..core.terms import Builtin, Call, Literal, Record, Term
from ..core.uses import Level, UseTable
from ..core.values import State, Value, nested_values, pairs_of
from ..evaluation.evaluator import Evaluator
from ..formulas.rewriting import applied
from ..formulas.tlc import draws_in
from ..library.index import PROJECTED
from ..syntax.errors import deep_stack
from .declared import keeping
from .influence import Influence
from .interchangeable import Guarding, constants_in, interchangeable, obstacles_in
from .judged import JudgedParts

_LARGEST_CONSTANT = 500  # elements; a larger set is judged by the terms that it is made of
_SECONDS = 0.5  # for a constant, after which it is judged by its terms too
_MOST_PERMUTATIONS = factorial(9)  # Compiled code tries all for a state whose nodes look alike.
_SAMPLE = 4000  # successors


@dataclass(eq=False)
class ModuleReducer:
    """See `Reducer`. A declared `VIEW` stays as it is, and a declared `SYMMETRY` is tested.

    If it `_derives`, it also looks for a view, and for further symmetric sets. These are model
    values or strings that no constant tells apart, up to the 362,880 permutations of nine values
    in all. It derives nothing for a module that draws at random, has a `POSTCONDITION`, or depends
    on the search through `TLCGet` or `TLCSet`.
    """

    _whole: Specification
    _evaluator: Evaluator
    _instance_of: Callable[[Specification], Instance]
    _symmetry: bool
    _derives: bool = True

    def __post_init__(self) -> None:
        self._uses = UseTable()
        self._value_of = cache(self._constant)
        self._actions = [action.body for action in self._whole.actions]

    @deep_stack()
    def __call__(self, names: Collection[str]) -> list[SoundReduction]:
        """See `Reducer`."""
        whole = self._whole
        judged = JudgedParts(whole, [claim for claim in whole.claims if claim.name in names])
        declared, declined = self._declared(judged)
        # These formulas see the search itself, and a reduction would be another search.
        sees_search = whole.evaluator_need or whole.module.level or draws_in(whole.module)
        is_judged_later = whole.assumed or any(part.of_search for part in whole.unchecked)
        left_out: tuple[str, ...] = ()
        sets: list[list[Value]] = []
        obstacles: tuple[str, ...] = ()
        if self._derives and whole.init and not (sees_search or is_judged_later):
            if not (whole.view or judged.is_about_runs):
                view, left_out = self._view(judged.terms())
                judged = replace(judged, whole=replace(whole, view=view)) if view else judged
            written = replace(judged, whole=whole)
            sets = [] if declared.listed else self._symmetric_sets(written, declared.size)
            roots = [whole.init, *self._actions, *written.terms()] if self._symmetry else []
            obstacles = tuple(dict.fromkeys(obstacles_in(roots, self._value_of)))
        singles = [[members] for members in sets] if len(sets) > 1 else []
        choices = [(choice, declared) for choice in ([sets, *singles, []] if sets else [sets])]
        if declared and self._guarding(judged, declared)[1]:
            choices.append(([], Symmetry()))
        order = whole.module.order
        return [
            SoundReduction(
                partial(self._applied, judged, choice, group),
                left_out,
                tuple(tuple(shown(member, order) for member in members) for members in choice),
                obstacles,
                declined=declined,
                renames=bool(choice or group or not (whole.symmetry and self._symmetry)),
            )
            for choice, group in choices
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
    def _influence(self) -> Influence:
        return Influence(self._actions, self._uses)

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

    def _constants(self, judged: JudgedParts) -> set[Value] | None:
        """All that may tell values apart in a step or a claim; None if anything may."""
        found = constants_in([*self._actions, *judged.terms()], self._value_of)
        return None if found is None else found | judged.domains()

    def _declared(self, judged: JudgedParts) -> tuple[Symmetry, tuple[str, ...]]:
        """The part of the declared symmetry that no constant breaks, and why that is not all."""
        whole = self._whole
        if not (self._symmetry and whole.symmetry):
            return Symmetry(), ()
        constants = self._constants(judged)
        if constants is None:
            roots = [*self._actions, *judged.terms()]
            return Symmetry(), tuple(islice(obstacles_in(roots, self._value_of), 1))
        kept = keeping(constants, whole.symmetry)
        if kept == whole.symmetry:
            return kept, ()
        sets = " and ".join(shown(frozenset(members), whole.module.order) for members in kept.sets)
        rest = f"; only {sets} are permuted" if kept else ""
        return kept, (f"constants of the spec or of a claim tell its values apart{rest}",)

    def _symmetric_sets(self, judged: JudgedParts, declared: int) -> list[list[Value]]:
        """The sets that no constant tells apart, the largest first, as far as there is room."""
        whole = self._whole
        assert whole.init is not None
        of_steps = constants_in([whole.init, *self._actions], self._value_of)
        of_claims = self._constants(judged)
        if not self._symmetry or of_steps is None or of_claims is None:
            return []
        candidates = set(nested_values(of_steps)) - set(whole.symmetry.members)
        classes = interchangeable(whole.module.order.sorted(candidates), of_steps | of_claims)
        room = _MOST_PERMUTATIONS // declared
        sets = []
        for members in sorted(classes, key=len, reverse=True):
            size = max(n for n in range(min(len(members), 9) + 1) if factorial(n) <= max(room, 1))
            room //= factorial(size)
            sets += [members[:size]] if size > 1 else []
        return sets

    def _guarding(self, judged: JudgedParts, symmetry: Symmetry) -> tuple[Specification, bool]:
        """The specification with guards for a symmetry, and if it needs any.

        The start gets none: where a run begins does not decide if two states are alike.
        """
        guarding = Guarding(symmetry.members, self._value_of)
        guarded = judged.changed(guarding.term)
        return (guarded, True) if guarding.has_guards else (judged.whole, False)

    @deep_stack()
    def _applied(
        self, judged: JudgedParts, sets: Sequence[Sequence[Value]], declared: Symmetry
    ) -> Instance:
        symmetry = replace(declared, sets=(*declared.sets, *map(tuple, sets)))
        if not symmetry:
            return self._instance_of(replace(judged.whole, symmetry=symmetry))
        guarded, _ = self._guarding(judged, symmetry)
        return self._instance_of(replace(guarded, symmetry=symmetry, is_symmetry_tested=True))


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
