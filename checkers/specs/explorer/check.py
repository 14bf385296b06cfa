"""One check: attempts with other widths, capacities or symmetry, until one has a result."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from functools import partial

from quorate.language.base.diagnostics import Code, SpecErrors
from quorate.language.instance import Instance
from quorate.language.ir.bounds import bounds
from quorate.language.ir.capacity import CapacityLimitReached, OutOfCapacity, is_open
from quorate.language.retries import is_under_way
from quorate.support.limits import Deadline

from ...result import CheckResult
from ..capacity import retries_with_capacity
from .attempt import ExplorationAttempt, ExplorerOptions, goals_of
from .compiled import CompiledCheck, restricted_to
from .judging.summary import ENGINE
from .narrowing.scans import has_same_shapes, is_recodable, loses_room, recoder
from .narrowing.widths import DECLARED, Widths, has_slack
from .states.layout import LayoutError, StateLayout
from .symmetry_reduction import Doubted, SymmetryRules, SymmetryUnsound

DEEPEST = 1_000_000
"""The default depth limit if a variable has no bounds: a lone counter would fill the memory."""
PILOT = 1 << 22
"""Words of states that are searched in the declared types: about the time of a compilation."""
_WORDS_A_STATE = 8  # that take as long as the fixed work on a state
_WORTH = 0.75  # of the words of a state, at most, for narrow code to be made
# The types of a translation come from its states, so narrower ones seldom last.
_WORTH_IF_INFERRED = 0.5
_SIZE_A_PILOT = 50_000  # characters of a translation's LLVM IR, for each pilot that it waits
_MOST_PILOTS = 8


@retries_with_capacity(ENGINE)
def check(
    instance: Instance,
    *,
    properties: Sequence[str] | None,
    symmetry: bool,
    options: ExplorerOptions,
    time_limit: float | None,
) -> CheckResult:
    """Compile and run a check, in what is left of the time limit. See `explore`."""
    options = replace(options, limits=replace(options.limits, seconds=time_limit))
    if options.limits.max_depth is None and any(is_open(v.type) for v in instance.ir.variables):
        options = replace(options, limits=replace(options.limits, max_depth=DEEPEST))
    with closing(_Attempts(instance, properties, symmetry, options)) as attempts:
        return attempts.result()


@dataclass(eq=False)
class _Attempts:
    """The attempts of a check. Each goes on from the closed levels of the last, where it can."""

    instance: Instance
    properties: Sequence[str] | None
    symmetry: bool
    options: ExplorerOptions

    def __post_init__(self) -> None:
        self._choice = self.options.partial_order
        self._spent = 0.0  # seconds of the choice
        if self._choice is not None and self._choice.is_open:
            chosen = restricted_to(self.instance.ir, self.properties)
            self._choice.begin(chosen, self.options.deadlock, self.options.checkpoint)
        self._rules = self._symmetry_rules()
        self._doubted: list[Doubted] = []
        self._last: ExplorationAttempt | None = None
        self._fresh_code: CompiledCheck | None = None
        self._may_narrow = False

    @property
    def _marked(self) -> bool:
        return self._choice is not None and self._choice.needs_marks

    def _symmetry_rules(self) -> SymmetryRules:
        """The rules of a saved search, or else all that are sound for this one."""
        options = self.options
        if options.checkpoint is not None:
            from .checkpoint_identity import saved_symmetry_rules

            if (saved := saved_symmetry_rules(options.checkpoint)) is not None:
                return saved
        if self._choice and self._choice.is_sound:  # Skipped states would not be compared.
            return SymmetryRules.LISTS
        if options.deadlock and bounds(self.instance.ir):  # Nor would the steps beyond a bound.
            return SymmetryRules.COMPARED_PREDICATES
        return SymmetryRules.COMPARED_ACTIONS

    def close(self) -> None:
        """End the last search."""
        if self._last is not None:
            self._last.search.close()

    def result(self) -> CheckResult:
        """Make attempts until one has a result. Raises OutOfCapacity."""
        compiled = self._first_code()
        goes_on = False
        while True:
            try:
                outcome = self._attempt(compiled, goes_on=goes_on).run()
            except SymmetryUnsound as doubt:
                self._doubted.append(doubt.doubted)
                compiled = self._first_code()
                goes_on = False
                continue
            except OutOfCapacity as short:
                compiled = self._grown(compiled, short)
                goes_on = True
                continue
            if isinstance(outcome, CheckResult):
                break
            # Narrow code begins anew: a value on its way may not fit even in the first levels.
            goes_on = self._fresh_code is None
            compiled = self._fresh_code or self._following(outcome)
            self._fresh_code = None
        if self.options.remembered and compiled.native.sites and not outcome.cut_short:
            self.options.remembered.keep(self.instance, compiled.widths)
        return outcome

    def _code(self, widths: Widths, *, marked: bool = False) -> CompiledCheck:
        return CompiledCheck.of(
            self.instance,
            self.properties,
            self.symmetry,
            once=self.options.once,
            marked=marked or self._marked,
            doubted=self._doubted,
            rules=self._rules,
            widths=widths,
        )

    def _wider(self, widths: Widths) -> CompiledCheck:
        """Code in some widths, or in the declared types if that cannot be made."""
        if widths != DECLARED:
            with suppress(SpecErrors):
                return self._code(widths)
        return self._code(DECLARED)

    def _following(self, widths: Widths) -> CompiledCheck:
        """Code in some widths, or in wider ones if the states of the last attempt need that.

        A set with few possible elements holds more of them than its widths say.
        """
        from .width_choice import widths_for_stored

        assert self._last is not None
        last = self._last
        compiled = self._wider(widths)
        layouts = last.compiled.native.codec.layout, compiled.native.codec.layout
        if not _can_go_on(last, compiled) or not loses_room(*layouts):
            return compiled
        enough = widths_for_stored(last.compiled, last.search, widths)
        return compiled if enough == widths else self._wider(enough)

    def _first_code(self) -> CompiledCheck:
        """Code for the declared types, or narrow code if these are too large for any layout."""
        widths = self.options.widths
        tried = self._tried_code()
        self._may_narrow = not self._marked and widths == DECLARED and has_slack(self.instance.ir)
        if tried is not None:
            return tried
        try:
            return self._wider(widths)
        except SpecErrors as errors:
            if not self._may_narrow or errors.diagnostics[0].code is not Code.SIZE:
                raise
            self._may_narrow = False
            try:
                return self._code(Widths.least(self.instance.ir))
            except SpecErrors:
                raise errors from None

    def _tried_code(self) -> CompiledCheck | None:
        """Make an open choice of partial order reduction, and give its code if that can stay."""
        if self._choice is None or not self._choice.is_open:
            return None
        # A search with a checkpoint is large, and must be resumed on the same code.
        is_saved = self.options.checkpoint is not None
        compiled = self._code(DECLARED)
        goals = goals_of(compiled, self.options.deadlock)
        deadline = Deadline(self.options.limits.seconds or None)
        self._choice.decide(compiled, goals, deadline, is_large=is_saved)
        self._spent = deadline.elapsed
        return None if is_saved and not self._marked else compiled

    def _reduces(self, attempt: ExplorationAttempt) -> bool:
        """Make a postponed choice of partial order reduction. True if the search begins anew."""
        assert self._choice is not None
        with suppress(SpecErrors):  # The declared types may be too large for any layout.
            compiled = self._code(DECLARED, marked=True)
            search = attempt.search
            self._choice.decide(compiled, search.goals, search.deadline, is_large=True)
            if self._marked:
                self._fresh_code = compiled
                self._may_narrow = False
        return self._marked

    def _attempt(self, compiled: CompiledCheck, *, goes_on: bool) -> ExplorationAttempt:
        options = self.options
        last = self._last
        if options.checkpoint is not None:
            from .checkpoint_identity import fits

            chosen_by = {"symmetry": self.symmetry, "deadlock": options.deadlock}
            chosen_by["partial order reduction"] = self._choice is not None
            unskipped = self._choice.declined_for if self._choice else ""
            if not fits(
                options.checkpoint, compiled, chosen_by, len(self._doubted), self._rules, unskipped
            ):
                options = replace(options, checkpoint=None)
        before = last if last and goes_on and _can_go_on(last, compiled) else None
        if before is None:
            self.close()
        spent = last.search.deadline.elapsed if last else self._spent
        attempt = ExplorationAttempt(compiled, options, spent)
        if before is not None:
            layouts = before.compiled.native.codec.layout, compiled.native.codec.layout
            recode = recoder(*layouts, before.search.figures.distinct)
            attempt.search.go_on_from(before.search, recode)
        if self._may_narrow:
            attempt.search.ask_at(
                _states_before_narrowing(compiled), partial(self._narrows, attempt)
            )
        if self._choice and (due := self._choice.due_at(options.limits.max_states)):
            attempt.search.ask_at(due, partial(self._reduces, attempt))
        self._last = attempt
        return attempt

    def _narrows(self, attempt: ExplorationAttempt) -> bool:
        """Compile the spec in the widths that a search has needed so far, if that pays."""
        from .narrowing.retyping import narrowed
        from .width_choice import first_widths

        self._may_narrow = False
        wide = attempt.compiled
        widths = first_widths(wide, attempt.search, _pilot_states(wide))
        with suppress(SpecErrors, LayoutError):
            layout = StateLayout.of_spec(narrowed(wide.native.spec, widths).ir)
            worth = _WORTH_IF_INFERRED if self.instance.is_translation else _WORTH
            if layout.words <= worth * wide.native.words:
                self._fresh_code = self._code(widths)
        return self._fresh_code is not None

    def _grown(self, compiled: CompiledCheck, short: OutOfCapacity) -> CompiledCheck:
        """Code with more capacity. Raises `short` if the whole check is better begun anew."""
        assert self._last is not None
        search = self._last.search
        is_small = self._may_narrow or search.figures.distinct < _pilot_states(compiled)
        is_small = is_small and not compiled.native.sites and not self.options.checkpoint
        is_marked = compiled.native.source.marked
        is_foreign = self._doubted or is_marked or is_under_way(self.instance, besides=1)
        if is_small or is_foreign or search.deadline.is_over:
            self._last.growth.begins_anew(short)
            raise short
        from .width_choice import widths_after_growth

        search.space.end_threads()  # The new types of a translation get a new second opinion.
        try:
            before = self.instance.ir
            self.instance.grow(short)
            if self.instance.is_translation and not has_same_shapes(before, self.instance.ir):
                self._last.growth.begins_anew(short)
                return self._first_code()  # The stored states mean nothing to the new IR.
            grown = self._following(widths_after_growth(compiled, search.findings))
        except (CapacityLimitReached, SpecErrors):
            raise short from None
        if not _can_go_on(self._last, grown):
            self._last.growth.begins_anew(short)
        return grown


def _pilot_states(compiled: CompiledCheck) -> int:
    """The states from which a search takes its widths."""
    return PILOT // (compiled.native.words + _WORDS_A_STATE)


def _states_before_narrowing(compiled: CompiledCheck) -> int:
    pilots = compiled.native.size // _SIZE_A_PILOT if compiled.instance.is_translation else 1
    return _pilot_states(compiled) * min(max(1, pilots), _MOST_PILOTS)


def _can_go_on(last: ExplorationAttempt, compiled: CompiledCheck) -> bool:
    """True if the states and counts of an attempt mean the same to other code."""
    both = last.compiled.native, compiled.native
    old, new = ((one.bounds, one.branches, one.spec.sorts) for one in both)
    is_alike = old == new and is_recodable(*(one.codec.layout for one in both))
    return is_alike and last.search.closed is not None
