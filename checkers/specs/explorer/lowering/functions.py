"""The functions of a compiled spec: expand, initial, predicates, steps, constraint, abstract."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial, reduce
from itertools import takewhile
from typing import cast

from quorate.language.ir.analysis.definedness import KnownFacts, defined
from quorate.language.ir.analysis.guarded_parameters import (
    DrawnParameter,
    drawn_from,
    element_of,
    guards,
    membership,
    required_source,
    source_collection,
)
from quorate.language.ir.bounds import bounds, bounds_of
from quorate.language.ir.capacity import MOST_STEPPED, is_open
from quorate.language.ir.nodes import (
    Action,
    ActionSteps,
    Apply,
    Atom,
    Const,
    Expr,
    If,
    Local,
    Op,
    Parameter,
    Property,
    PropertyKind,
    Refinement,
    Require,
    SourceSpan,
    SpecIR,
    Stmt,
    TrapKind,
)
from quorate.language.ir.types import (
    BOOL,
    INT,
    IntType,
    RecordType,
    SeqType,
    SetType,
    UnionType,
    cardinality,
)
from quorate.language.ir.walk import has_choice, locals_read, state_read, state_written
from quorate.language.symmetry.order_dependence import SpecUnit
from quorate.language.values.labels import Trap

from ..kernels.graph.fields import LOGGED
from ..states.layout import DENSE_LIMIT, BitLayout, LayoutError, StateLayout, layout_of
from . import collections, fair_steps, marks, shapes
from .access import LlvmValue, write
from .claims import (
    ATOM_PARAMETERS,
    OF_SIMPLE_CLAIMS,
    OF_STATES,
    OF_STEPS,
    AtomBits,
    FairActionRole,
    FairnessLogEmitter,
    batches,
    conditions,
    roles,
    simple_claims_as_formulas,
    write_bit,
    write_bits,
)
from .context import LoweringContext, TrapTable, adapted, state_places
from .equivariance import (
    NOTHING_COMPARED,
    STOPPED,
    ActionCounters,
    ComparedUnits,
    EquivarianceEmitter,
)
from .expressions import (
    condition,
    each_of_type,
    lower,
    lower_as,
    narrowed,
    word_of,
)
from .fusion import fused
from .llvm_builder import LlvmFunction, LlvmModule, Pointer, Word, signed
from .masks import SetFilterMaskBuilder
from .order import same_words
from .restriction import variants
from .safety import cannot_trap
from .statements import LlvmStateSlots, StatementEmitter, conditionals, write_guard
from .symmetry import SymmetryEmitter

AT_ONCE = 1024
"""An action with at most so many successors asks for room once, not for each of them."""

MOST_TRIED = 2**20
"""Bindings that are tried where a guard says which ones matter, but may have no value."""

_ACTION = (
    "ptr noalias readonly %state, ptr noalias %out, i64 %limit, ptr noalias %trap, i64 %start, "
    "i64 %keep, ptr noalias %taken"
)
_SOME = (
    "ptr noalias %state, ptr noalias %after, i64 %known, i64 %stale, i64 %wanted, ptr noalias %trap"
)
EXPAND_PARAMETERS = (
    "ptr noalias %state, ptr noalias %out, i64 %limit, ptr noalias %coverage, ptr noalias %trap"
)


@dataclass
class SpecFunctionEmitter:
    """Writes the functions of one spec into a module."""

    spec: SpecIR
    layout: StateLayout
    module: LlvmModule
    traps: TrapTable
    abstract: bool = False
    """True for the abstract spec of a refinement, where a trap skips only its own step."""
    marked: bool = False
    """True if the counters of `expand` end with marks (`marks.py`)."""
    lenient: bool = False
    """True if a trap skips only its own step, unless more room might have avoided it."""
    compared: ComparedUnits = NOTHING_COMPARED
    """The units that are compared on all renamings of a state (`equivariance.py`)."""
    tables: SetFilterMaskBuilder = field(init=False)
    bounds: tuple[str, ...] = field(init=False)
    ifs: list[tuple[str, If]] = field(init=False)
    roles: list[FairActionRole] = field(init=False)

    def __post_init__(self) -> None:
        self.spec = fused(self.spec)
        self.bounds = bounds(self.spec)
        self.ifs = conditionals(self.spec)
        self.tables = SetFilterMaskBuilder(self.spec)
        self.roles = roles(self.spec)
        self._fair_steps = [at for at, role in enumerate(self.roles) if not role.is_transition]
        self._sorts = tuple(sort for sort in self.spec.sorts if not sort.ordered)
        self._comparing = EquivarianceEmitter(
            self.module, self.traps, self.layout.words, self._sorts, self.compared
        )

    def write_all(self, subsets: Sequence[tuple[str, ...]]) -> None:
        """Every function of the ABI but those that a spec has no use for."""
        for number, action in enumerate(self.spec.actions):
            with _placing_errors(action.span):
                self._action(number, action)
        for number in self._fair_steps:
            self._fair_step(number)
        everything = list(range(len(self.spec.actions)))
        self._expand("expand", everything)
        names = [action.name for action in self.spec.actions]
        for number, subset in enumerate(subsets):
            chosen = [i for i in everything if names[i] in subset]
            self._expand(f"expand_by_{number}", chosen)
        for number, name in enumerate(names):
            if any(name in item.by for item in self.spec.properties):
                self._expand(f"expand_only_{number}", [number])
        for number, batch in enumerate(batches(self.spec)):
            self._conditions(f"conditions_{number}", conditions(batch))
        if (bits := AtomBits(self.spec)).claims:
            self._atoms(bits, OF_STATES)
            self._atoms(bits, OF_STEPS)
        self._initial()
        states = [*state_properties(self.spec), *excuses(self.spec)]
        self._predicates("predicates", states, of_steps=False)
        self._predicates("steps", step_properties(self.spec), of_steps=True)
        if self.spec.constraint is not None:
            parameters = "ptr noalias %state, ptr noalias %trap"
            unit = SpecUnit("constraint")
            self._predicate("constraint", parameters, self.spec.constraint, unit, internal=False)
        for number, refinement in enumerate(self.spec.refinements):
            self._abstract(number, refinement)
        if any(sort.size > 1 for sort in self._sorts):
            SymmetryEmitter(self.layout, self.module, self._sorts).write_all()
            if (bits := AtomBits(simple_claims_as_formulas(self.spec))).claims:
                self._atoms(bits, OF_SIMPLE_CLAIMS)

    def _context(self, fn: LlvmFunction, on_trap: str) -> LoweringContext:
        cx = LoweringContext(fn, self.traps, fn.slot(), on_trap, self.tables)
        cx.goes_on = self.abstract or self.lenient
        cx.on_too_narrow = on_trap
        cx.on_overflow = on_trap if self.lenient else ""
        return cx

    # Successors

    def _action(self, number: int, action: Action) -> None:
        fn = self.module.function(f"action.{number}", _ACTION, "i64")
        unit = SpecUnit("action", action.name)
        if unit in self.compared.units:
            plain = self.module.function(f"{fn.name}.plain", _ACTION, "i64")
            first = len(self.spec.actions) - number
            left_out = range(first, first + len(self.bounds))
            counters = ActionCounters(left_out.stop + 2 * len(self.ifs), left_out)
            self._comparing.action(fn, plain.name, counters, unit)
            fn = plain
        self._steps_of(fn, number, action)

    def _steps_of(self, fn: LlvmFunction, number: int, action: Action) -> None:
        on_trap = fn.block()
        cx = self._context(fn, on_trap)
        cx.variables = state_places(self.layout, "%state", fn)
        working = LlvmStateSlots.of(fn, self.layout, state_written(action.body))
        successors = _SuccessorEmitter(fn, self.layout.words, "%start", keep=fn.masked("%keep", 1))
        successors.reserve(most_successors(action))
        end = fn.block()
        early, late, body = _split(action)
        # Behind the counters of the actions.
        first = len(self.spec.actions) - number
        cx.left_out = {
            beyond: fn.offset("%taken", fn.serial(first + self.bounds.index(beyond)))
            for beyond in dict.fromkeys(bounds_of(action.body))
        }
        if ifs := [at for at, (name, _) in enumerate(self.ifs) if name == action.name]:
            cx.first_arm = fn.offset("%taken", fn.serial(first + len(self.bounds) + 2 * ifs[0]))
            cx.arms = {id(self.ifs[at][1]): 2 * (at - ifs[0]) for at in ifs}
        behind = first + len(self.bounds) + 2 * len(self.ifs)

        def at_binding(after: str) -> None:
            cx.step_ends_at(after)
            if self.roles:
                place = fn.offset("%taken", fn.serial(behind))
                own = [
                    at
                    for at, role in enumerate(self.roles)
                    if role.is_transition and role.action is action
                ]
                log = FairnessLogEmitter(cx, self.roles, own, place, successors.full)
                successors.log = log
                cx.on_cut = lambda beyond: log(-1 - self.bounds.index(beyond), 1)
            for one in late:
                write_guard(cx, one, after)
            if self.marked:
                at = behind + marks.WORDS * marks.starts(self.spec)[number]
                successors.mark = marks.mark_of(fn, fn.offset("%taken", at), action, cx.locals)
            emit = partial(successors.emit, working, "%state")
            StatementEmitter(cx, working, body, "%state").write(after, emit)

        _ParameterLoopEmitter(cx, action.parameters, early, at_binding, action).write(0, end)
        fn.at(end)
        successors.cover("%taken")
        fn.give(successors.count())
        successors.write_full()
        fn.at(on_trap)
        successors.cover("%taken")
        fn.store("%trap", fn.load(cx.trap_slot))
        fn.give(fn.sub(-2, successors.count()))

    def _fair_step(self, number: int) -> None:
        """`fair.<role>`: see `fair_steps.py`."""
        action = self.roles[number].action
        fn = self.module.function(f"fair.{number}", fair_steps.PARAMETERS, "i64")
        on_trap = fn.block()
        end = fn.block()
        cx = self._context(fn, on_trap)
        cx.variables = state_places(self.layout, "%state", fn)
        working = LlvmStateSlots.of(fn, self.layout, state_written(action.body))
        matches = fair_steps.TransitionMatcher(fn, working, self.layout.words)
        early, late, body = _split(action)

        def at_binding(after: str) -> None:
            cx.step_ends_at(after)
            log = FairnessLogEmitter(cx, self.roles, [number], "%log", matches.full)
            StatementEmitter(cx, working, (*late, *body), "%state").write(
                after, partial(matches.emit, log)
            )

        _ParameterLoopEmitter(cx, action.parameters, early, at_binding, action).write(0, end)
        fn.at(on_trap)
        fn.store("%trap", fn.load(cx.trap_slot))
        fn.jump(end)
        fn.at(end)
        matches.finish()

    def _expand(self, name: str, actions: Sequence[int]) -> None:
        fn = self.module.function(name, EXPAND_PARAMETERS, "i64", internal=False)
        keep = fn.op("xor", fn.right("%limit", 62), 1)
        if self.roles:
            logged = fn.compare("ne", fn.masked("%limit", LOGGED), 0)
            keep = fn.either(keep, fn.left(fn.word(logged), 1))
        limit = fn.masked("%limit", LOGGED - 1)
        count: Word = 0
        for number in actions:
            counter = fn.offset("%coverage", number)
            arguments = f"ptr %state, ptr %out, i64 {limit}, ptr %trap, i64 {count}, i64 {keep}"
            count = fn.call(f"action.{number}", f"{arguments}, ptr {counter}")

            def stopped(result: Word = count) -> None:
                full = fn.compare("eq", result, STOPPED)
                fn.when(full, lambda: fn.give(STOPPED))
                fn.give(fn.sub(-2, result))

            fn.when(fn.compare("slt", count, 0), stopped)
        if self._fair_steps:
            counters = max(1, len(self.spec.actions) + len(self.bounds) + 2 * len(self.ifs))
            log = fn.offset("%coverage", counters)
            fn.when(logged, partial(fair_steps.log_all, fn, self._fair_steps, count, limit, log))
        fn.give(count)

    def _initial(self) -> None:
        parameters = "ptr noalias %out, i64 %limit, ptr noalias %trap"
        fn = self.module.function("initial", parameters, "i64", internal=False)
        on_trap = fn.block()
        end = fn.block()
        cx = self._context(fn, on_trap)
        working = LlvmStateSlots.of(fn, self.layout, {one.name for one in self.spec.variables})
        for slot, words in working.slots.values():
            fn.clear(slot, words)
        places = working.places({})
        successors = _SuccessorEmitter(fn, self.layout.words, 0)
        for variable in self.spec.variables:
            place = places[variable.name]
            write(fn, place, lower_as(cx, variable.initial, place.layout))
        cx.variables = places
        emit = partial(successors.emit, working, None)
        StatementEmitter(cx, working, self.spec.start).write(end, emit)
        fn.at(end)
        fn.give(successors.count())
        successors.write_full()
        fn.at(on_trap)
        fn.store("%trap", fn.load(cx.trap_slot))
        fn.give(successors.count())

    # Predicates

    def _predicates(self, name: str, properties: Sequence[Property], *, of_steps: bool) -> None:
        """`some_<name>`, which evaluates only what it has to, and `<name>`, which evaluates all."""
        states = ["%state", "%after"] if of_steps else ["%state"]
        parameters = ", ".join(f"ptr noalias {one}" for one in (*states, "%trap"))
        arguments = ", ".join(f"ptr {one}" for one in (*states, "%trap"))
        fn = self.module.function(f"some_{name}", _SOME, "i64", internal=False)
        reads = [state_read(item.predicate) for item in properties]
        changes = {one: self._change(fn, one) for one in sorted(frozenset().union(*reads))}
        result = fn.variable("%known")
        for number, item in enumerate(properties):
            unit = SpecUnit("property", item.name)
            with _placing_errors(item.span):
                self._predicate(f"{name}.{number}", parameters, item.predicate, unit)

            def evaluate(number: int = number, item: Property = item) -> None:
                bit = fn.call(f"{name}.{number}", arguments)
                if item.kind is PropertyKind.SOMETIMES_STEP:
                    bit = fn.sub(1, bit)  # the search notes what is false of a step
                others = fn.without(fn.load(result), fn.left(1, number))
                fn.store(result, fn.either(others, fn.left(bit, number)))

            due = reduce(fn.either, ["%stale", *(changes[one] for one in sorted(reads[number]))])
            is_due = fn.compare("ne", due, 0)
            if cannot_trap(item.predicate):  # otherwise its lack of a value is a finding
                is_wanted = fn.compare("ne", fn.masked(fn.right("%wanted", number), 1), 0)
                is_due = fn.both(is_due, is_wanted)
            fn.when(is_due, evaluate)
        fn.give(fn.load(result))
        fn = self.module.function(name, parameters, "i64", internal=False)
        every = f"ptr %state, ptr {states[-1]}, i64 0, i64 1, i64 -1, ptr %trap"
        fn.give(fn.call(f"some_{name}", every))

    def _change(self, fn: LlvmFunction, variable: str) -> Word:
        """Not zero if a variable differs between `%state` and `%after`."""
        part = self.layout.parts[variable]

        def difference(word: Word) -> Word:
            return fn.op("xor", *(fn.load(fn.offset(one, word)) for one in ("%state", "%after")))

        if part.layout.small:
            return fn.masked(difference(part.word), signed(part.bits))
        total = fn.variable(0)

        def include(word: Word, _after: str) -> None:
            fn.store(total, fn.either(fn.load(total), difference(word)))

        fn.count(part.word, part.word + part.layout.words, include)
        return fn.load(total)

    def _conditions(self, name: str, flips: dict[Expr | None, int]) -> None:
        parameters = "ptr noalias %state, ptr noalias %trap"
        fn = self.module.function(name, parameters, "i64", internal=False)
        marks: Word = flips[None]
        for number, (expr, flipped) in enumerate(flips.items()):
            if expr is not None:
                self._predicate(f"{name}.{number}", parameters, expr)
                true = fn.call(f"{name}.{number}", "ptr %state, ptr %trap")
                marks = fn.op("xor", marks, fn.mul(true, flipped))
        if self._fair_steps:
            fair_steps.try_all(fn, self._fair_steps, constrained=self.spec.constraint is not None)
        fn.give(marks)

    def _atoms(self, bits: AtomBits, kind: int) -> None:
        """Add the atoms of states, or of steps, to `%letter`. The first trap is kept."""
        name = f"atoms_{kind}"
        of_steps = kind == OF_STEPS
        whole = self.module.function(name, ATOM_PARAMETERS, "i64", internal=False)
        if kind == OF_SIMPLE_CLAIMS and self.spec.constraint is not None:
            inside = whole.call("constraint", f"ptr %state, ptr {whole.variable(0)}")
            whole.when(whole.compare("eq", inside, 0), lambda: whole.give(0))  # No claim reads it.
        for number, (atom, first) in enumerate(bits.first.items()):
            if atom.of_steps is not of_steps:
                continue
            fn = self.module.function(f"{name}.{number}", ATOM_PARAMETERS, "i64")
            with self._evaluating(fn, of_steps=of_steps) as cx, _placing_errors(atom.span):
                if atom.steps is None:
                    write_bits(cx, atom, first)
                else:
                    write_bit(cx, first, self._has_step(cx, atom, atom.steps))
                fn.give(0)
            whole.call(fn.name, "ptr %state, ptr %after, ptr %letter, ptr %trap")
        whole.give(0)

    def _has_step(self, cx: LoweringContext, atom: Atom, steps: ActionSteps) -> Word:
        """1 if an atom of actions is true."""
        fn = cx.fn
        found = fn.variable(0)
        successor = fn.slot(self.layout.words)
        before = cx.variables

        def write_steps(action: Action) -> None:
            working = LlvmStateSlots.of(fn, self.layout, state_written(action.body))
            early, late, body = _split(action)
            kinds = {parameter.name: parameter.type for parameter in action.parameters}
            has_arguments = [
                Require(Apply(BOOL, Op.EQ, (Local(kinds[name], name), value)))
                for name, value in steps.arguments
            ]
            rest = (*has_arguments, *late, *body)

            def compare(following: str) -> None:
                working.give(fn, "%state", successor)
                other = "%after" if atom.of_steps else "%state"
                same = fn.word(same_words(fn, other, successor, self.layout.words))
                counts = same if atom.of_steps else fn.sub(1, same)
                fn.store(found, fn.either(fn.load(found), counts))
                fn.jump(following)

            def at_binding(after: str) -> None:
                StatementEmitter(cx, working, rest, "%state").write(after, compare)

            end = fn.block()
            cx.variables = before
            cx.locals = {}  # Another action may have a local of the same name, with another type.
            _ParameterLoopEmitter(cx, action.parameters, early, at_binding, action).write(0, end)
            fn.at(end)

        if not atom.of_steps:  # A step that ends at a bound is enabled.
            cx.left_out = dict.fromkeys(self.bounds, found)
        for action in self.spec.actions:
            if action.name in steps.actions:
                write_steps(action)
        has_step = fn.word(fn.compare("ne", fn.load(found), 0))
        return has_step if atom.predicate == Const(BOOL, True) else fn.sub(1, has_step)

    def _predicate(
        self,
        name: str,
        parameters: str,
        expr: Expr,
        unit: SpecUnit | None = None,
        *,
        internal: bool = True,
    ) -> None:
        """A function that gives 1 or 0; the first trap is kept."""
        fn = self.module.function(name, parameters, "i64", internal=internal)
        if unit is not None and unit in self.compared.units:
            plain = self.module.function(f"{name}.plain", parameters, "i64")
            states = ["%state", "%after"] if "%after" in parameters else ["%state"]
            self._comparing.predicate(fn, plain.name, states, unit)
            fn = plain
        with self._evaluating(fn, of_steps="%after" in parameters) as cx:
            fn.give(fn.word(condition(cx, expr)))

    @contextmanager
    def _evaluating(self, fn: LlvmFunction, *, of_steps: bool) -> Iterator[LoweringContext]:
        """The context of a function that reads a state or two, and gives 0 at a trap."""
        on_trap = fn.block()
        cx = self._context(fn, on_trap)
        cx.variables = state_places(self.layout, "%state", fn)
        if of_steps:
            cx.after = state_places(self.layout, "%after", fn)
        yield cx
        fn.at(on_trap)
        first = fn.compare("eq", fn.load("%trap"), 0)
        fn.when(first, lambda: fn.store("%trap", fn.load(cx.trap_slot)))
        fn.give(0)

    def _abstract(self, number: int, refinement: Refinement) -> None:
        parameters = "ptr noalias %state, ptr noalias %out, ptr noalias %trap"
        fn = self.module.function(f"abstract_{number}", parameters, "void", internal=False)
        on_trap = fn.block()
        cx = self._context(fn, on_trap)
        cx.variables = state_places(self.layout, "%state", fn)
        target = StateLayout.of_spec(refinement.abstract)
        fn.clear("%out", target.words)
        places = state_places(target, "%out", fn)
        for variable, expr in zip(refinement.abstract.variables, refinement.mapping, strict=True):
            place = places[variable.name]
            write(fn, place, lower_as(cx, expr, place.layout))
        fn.give()
        fn.at(on_trap)
        fn.store("%trap", fn.load(cx.trap_slot))
        fn.give()


@contextmanager
def _placing_errors(span: SourceSpan | None) -> Iterator[None]:
    """Give a LayoutError a place, if its expression has none."""
    try:
        yield
    except LayoutError as error:
        raise LayoutError(str(error), error.span or span) from None


def state_properties(spec: SpecIR) -> list[Property]:
    """The properties of states, in order: their bits in `predicates`."""
    return [item for item in spec.properties if not (item.kind.of_steps or item.kind.of_runs)]


def excuses(spec: SpecIR) -> list[Property]:
    """The negated `when` conditions of always-possible properties, as extra predicates."""
    return [
        Property(item.name, item.kind, Apply(BOOL, Op.NOT, (item.when,)))
        for item in state_properties(spec)
        if item.when is not None
    ]


def step_properties(spec: SpecIR) -> list[Property]:
    """The properties of steps, in order: their bits in `steps`."""
    return [item for item in spec.properties if item.kind.of_steps]


class _SuccessorEmitter:
    """Writes states to the buffer `%out`, and counts them (and, apart, the steps)."""

    def __init__(self, fn: LlvmFunction, words: int, start: Word, keep: Word = 1) -> None:
        self._fn = fn
        self._words = words
        self._keep = keep
        self.mark: Pointer | None = None
        self._count = fn.variable(start)
        self._steps = fn.variable(0)
        self.full = fn.block()
        self.log: FairnessLogEmitter | None = None
        self._reserved = False

    def count(self) -> Word:
        """The number of states in the buffer."""
        return self._fn.load(self._count)

    def cover(self, counter: Pointer) -> None:
        """Add the steps taken to a counter."""
        fn = self._fn
        fn.store(counter, fn.add(fn.load(counter), fn.load(self._steps)))

    def reserve(self, most: int | None) -> None:
        """Make sure of room for that many states, so that `emit` need not."""
        if most is None or most > AT_ONCE:
            return
        fn = self._fn
        fn.go_on_if(fn.compare("sle", fn.add(self.count(), most), "%limit"), self.full)
        self._reserved = True

    def emit(self, working: LlvmStateSlots, state: str | None, following: str) -> None:
        """Write the working state, then go to the block `following`."""
        fn = self._fn
        count = self.count()
        if not self._reserved:
            fn.go_on_if(fn.compare("slt", count, "%limit"), self.full)
        target = fn.offset("%out", fn.mul(count, self._words))
        working.give(fn, state, target)
        new = 1 if state is None else fn.either(working.moved(fn, state), self._keep)
        if self.log is not None:
            self.log(count, new)
        if self.mark and state:
            new = fn.without(new, marks.note_step(fn, self.mark, state, target, self._words))
        fn.store(self._count, fn.add(count, new))
        fn.store(self._steps, fn.add(fn.load(self._steps), 1))
        fn.jump(following)

    def write_full(self) -> None:
        """The block for a full buffer."""
        self._fn.at(self.full)
        self._fn.give(STOPPED)


def most_successors(action: Action) -> int | None:
    """An upper bound on an action's successors, or None if it makes choices."""
    if has_choice(action.body):
        return None
    return math.prod(cardinality(parameter.type) for parameter in action.parameters)


def _split(action: Action) -> tuple[list[Require], list[Require], tuple[Stmt, ...]]:
    """The guards that an action begins with, those of them from the first bound on, and the rest.

    What a bound leaves out is counted once for each binding: it is no guard of an outer loop.
    """
    stmts = list(cast(Iterable[Require], takewhile(lambda s: isinstance(s, Require), action.body)))
    first = next((n for n, one in enumerate(stmts) if one.beyond), len(stmts))
    early = stmts[:first]
    late = stmts[first:]
    rest = action.body[len(stmts) :]
    if any(cardinality(parameter.type) > DENSE_LIMIT for parameter in action.parameters):
        # One by one, since one of them may say which values are to be tried.
        early = [Require(condition) for condition in guards(early)]
    return early, late, rest


_Bind = Callable[[LlvmValue], None]
"""Writes the code for one value of a parameter."""


@dataclass
class _ParameterLoopEmitter:
    """Loops over the parameters of an action, with each guard as far outside as it can be.

    A guard that may trap is evaluated only after the earlier ones hold; other guards may be
    reordered. A guard that supplies the next parameter's values becomes its loop, unless an earlier
    guard may trap for other values. `known` has the facts from the guards passed so far.
    """

    cx: LoweringContext
    parameters: tuple[Parameter, ...]
    guards: list[Require]
    body: Callable[[str], None]
    action: Action
    known: KnownFacts = field(default_factory=KnownFacts)

    def write(self, depth: int, following: str) -> None:
        """The loops from `depth` on; ends with a jump to `following`."""
        fn = self.cx.fn
        self.cx.step_ends_at(following)
        unbound = {parameter.name for parameter in self.parameters[depth:]}
        for guard in self._ready(unbound):
            write_guard(self.cx, guard, following)
            self.known = self.known.after(guard.condition, True)
        if depth == len(self.parameters):
            self.body(following)
            return
        parameter = self.parameters[depth]

        def bound(value: LlvmValue) -> None:
            after = fn.block()
            self.cx.locals[parameter.name] = value
            self.write(depth + 1, after)
            fn.at(after)

        endless = is_open(parameter.type)
        source: Expr | None
        if isinstance(parameter, DrawnParameter):
            source = parameter.source
        elif endless and required_source(self.action, depth) is None:
            source = drawn_from(self.action, depth)
        else:
            source = self._source(parameter, unbound)
        if source is None and endless:
            raise LayoutError(f"no guard gives the values of {parameter.name}", self.action.span)
        if source is None:
            each_of_type(self.cx, parameter.type, bound)
        elif isinstance(source, Apply) and source.op is Op.RANGE and source.type == SetType(INT):
            self._numbers(parameter, source, bound)
        else:
            self._members(parameter, source, unbound, bound)
        fn.jump(following)

    def _numbers(self, parameter: Parameter, source: Apply, bound: _Bind) -> None:
        """Run through a range, or trap if it is huge: nothing interrupts the steps of one state."""
        cx = self.cx
        fn = self.cx.fn
        first, last = (word_of(cx, end) for end in source.args)
        many = fn.compare("ult", MOST_STEPPED, fn.sub(last, first))
        trap = Trap(TrapKind.BOUND, parameter.name, f"{parameter.name} has too many values to try")
        fn.when(fn.both(fn.compare("slt", first, last), many), cx.refuse_with(trap))
        fn.count(first, last, lambda number, _: bound(LlvmValue(layout_of(INT), number)))

    def _ready(self, unbound: set[str]) -> list[Require]:
        """Take out the guards that can be evaluated when only these parameters are not bound."""
        ready: list[Require] = []
        left: list[Require] = []
        for guard in self.guards:
            early = not left or all(cannot_trap(one.condition) for one in (guard, *left))
            if early and not locals_read(guard) & unbound:
                ready.append(guard)
            else:
                left.append(guard)
        self.guards = left
        return ready

    def _source(self, parameter: Parameter, unbound: set[str]) -> Expr | None:
        """The collection that a guard wants the parameter to be in."""
        large = cardinality(parameter.type) > DENSE_LIMIT
        known = self.known
        for position, guard in enumerate(self.guards if large else self.guards[:1]):
            source = membership(guard.condition, parameter)
            if source is None and large and (position == 0 or cannot_trap(guard.condition)):
                source = source_collection(guard.condition, parameter)
            if source is not None and not locals_read(source) & unbound:
                if position == 0:
                    self.guards.pop(0)
                    return source
                # Else a guard before this one may be what keeps the source from being looked at.
                if defined(source, known) or self._too_many():
                    return source
            if not defined(guard.condition, known):
                break
            known = known.after(guard.condition, True)
        return None

    def _too_many(self) -> bool:
        """True if there are too many bindings to enumerate in each state."""
        return math.prod(cardinality(one.type) for one in self.parameters) > MOST_TRIED

    def _members(self, parameter: Parameter, source: Expr, unbound: set[str], bound: _Bind) -> None:
        cx = self.cx
        fn = self.cx.fn
        kind = parameter.type
        elements = lower(cx, source)
        if isinstance(source.type, SeqType):
            # In canonical order and without repetitions: as a set.
            target = layout_of(SetType(source.type.element, source.type.capacity))
            elements = collections.relaid(fn, elements, target, cx.overflow("parameter"))
        if isinstance(elements.layout, BitLayout):
            elements = self._admitted(parameter, elements, unbound)

        def member(element: LlvmValue, _after: str) -> None:
            if element.layout.kind == kind:
                bound(adapted(cx, element, layout_of(kind)))
                return
            if isinstance(kind, IntType):  # a number that was compared with the parameter
                above = fn.compare("sle", kind.low, element.raw)
                within = fn.both(above, fn.compare("sle", element.raw, kind.high))
                fn.when(within, lambda: bound(adapted(cx, element, layout_of(kind))))
                return
            assert isinstance(kind, RecordType)
            name = kind.name
            is_one = shapes.has_variant(fn, element, name)
            fn.when(is_one, lambda: bound(shapes.variant(fn, element, name)))

        collections.iterate(fn, elements, member)

    def _admitted(self, parameter: Parameter, elements: LlvmValue, unbound: set[str]) -> LlvmValue:
        """Those of a dense set that the parameter can be, by its type and by guards."""
        kind = parameter.type
        if isinstance(kind, RecordType) and isinstance(element_of(elements.layout.kind), UnionType):
            target = layout_of(SetType(kind))
            if not isinstance(target, BitLayout):
                return elements
            elements = variants(self.cx.fn, elements, kind.name, target)
        all_guards = self.guards
        ready = self._ready(unbound - {parameter.name})
        conditions = [guard.condition for guard in ready]
        elements, left = narrowed(self.cx, elements, parameter.name, kind, conditions)
        met = ready[: len(ready) - len(left)]
        self.guards = [guard for guard in all_guards if guard not in met]
        return elements
