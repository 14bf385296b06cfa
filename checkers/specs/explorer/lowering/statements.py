"""Lowers statements in continuation style: the code after a choice is the body of its loop.

`run(cx, body, next, then)` writes the statements, then what `then` writes; every path ends with a
jump to the block `next` (or to the `next` of a choice inside, and from there, when the choices are
used up, to `next`). A guard that fails jumps there as well.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Collection
from dataclasses import dataclass
from functools import partial

from quorate.language.ir import nodes
from quorate.language.ir.types import BagType, MapType, RecordType, SetType, UnionType
from quorate.language.ir.walk import (
    has_choice,
    locals_bound,
    locals_read,
    state_written,
    statements_of,
)

from ..states.layout import BitLayout, LayoutError, StateLayout, layout_of
from . import collections, sequences
from .access import LlvmValue, MemoryLocation, clear, item_place, length_of, put, read, write
from .context import LoweringContext, adapted, local_slot, most_elements, set_local
from .expressions import (
    bind,
    branches,
    each_element,
    for_each,
    jump_if,
    lower,
    lower_as,
    narrowed,
    snapshot,
    word_of,
)
from .llvm_builder import LlvmFunction, Pointer, Word
from .order import ordinal
from .rewriting import conjuncts

Then = Callable[[str], None]
"""Writes what follows, and ends with a jump to the given block."""

UNROLL_LIMIT = 8
"""Rounds of a `for` with a `choose` inside, at most: its body is written out for each round, and
again for each way in which earlier rounds may have ended.
"""


_COMPARED = 8  # words of wide variables that are worth comparing after each step


@dataclass
class LlvmStateSlots:
    """The state as an action changes it: slots for the words and wide variables that it changes."""

    layout: StateLayout
    slots: dict[int, tuple[Pointer, int]]
    """Each with its size in words, by the first word that it stands for."""

    @classmethod
    def of(cls, fn: LlvmFunction, layout: StateLayout, changed: Collection[str]) -> LlvmStateSlots:
        """Slots for these variables, not initialised."""
        sizes = {part.word: part.layout.size for n, part in layout.parts.items() if n in changed}
        return cls(layout, {word: (fn.slot(size), size) for word, size in sizes.items()})

    def places(self, given: dict[str, MemoryLocation]) -> dict[str, MemoryLocation]:
        """The places of all variables: of unchanged ones the given."""
        found = dict(given)
        for name, part in self.layout.parts.items():
            if part.word in self.slots:
                slot, _ = self.slots[part.word]
                found[name] = MemoryLocation(part.layout, slot, part.shift)
        return found

    def take(self, fn: LlvmFunction, state: Pointer) -> None:
        """Begin with a state."""
        for word, (slot, size) in self.slots.items():
            fn.copy(slot, fn.offset(state, word), size)

    def give(self, fn: LlvmFunction, state: Pointer | None, target: Pointer) -> None:
        """Write the state as it is now; the words not changed come from `state`."""
        for word, (slot, size) in self.slots.items():
            fn.copy(fn.offset(target, word), slot, size)
        for start, stop in self._gaps():
            if state is None:
                fn.clear(fn.offset(target, start), stop - start)
            else:
                fn.copy(fn.offset(target, start), fn.offset(state, start), stop - start)

    def _gaps(self) -> list[tuple[int, int]]:
        """The ranges of words that have no slot."""
        starts = sorted([0, *(word + size for word, (_, size) in self.slots.items())])
        stops = [*sorted(self.slots), self.layout.words]
        return [(start, stop) for start, stop in zip(starts, stops, strict=True) if start < stop]

    def moved(self, fn: LlvmFunction, state: Pointer) -> Word:
        """1 where the working state differs from `state`, else 0; 1 if that takes long to see."""
        if sum(size for _, size in self.slots.values() if size > 1) > _COMPARED:
            return 1
        difference: Word = 0
        for word, (slot, size) in self.slots.items():
            for at in range(size):
                now = fn.load(fn.offset(slot, at))
                before = fn.load(fn.offset(state, word + at))
                difference = fn.either(difference, fn.op("xor", now, before))
        return fn.word(fn.compare("ne", difference, 0))


def conditionals(spec: nodes.SpecIR) -> list[tuple[str, nodes.If]]:
    """The `If`s whose two arms `expand` counts, each with the name of its action."""
    every = ((one.name, stmt) for one in spec.actions for stmt in statements_of(one.body))
    return [(name, stmt) for name, stmt in every if isinstance(stmt, nodes.If)]


def _set_again(body: tuple[nodes.Stmt, ...]) -> frozenset[str]:
    """The locals that may be set more than once on one way through a body."""
    names: Counter[str] = Counter()
    for stmt in statements_of(body):
        match stmt:
            case nodes.Bind(name) | nodes.Choose(nodes.Binder(name)):
                names[name] += 1
            case nodes.For(_, inner):
                names.update(locals_bound(inner))
    return frozenset(name for name, times in names.items() if times > 1)


def _note_later_locals(
    body: tuple[nodes.Stmt, ...], later: frozenset[str], found: dict[int, frozenset[str]]
) -> frozenset[str]:
    """Note the locals that may be set after each choice, by the `id` of its binder.

    Takes those that are set after a body, and gives those that are set from its start on.
    """
    for stmt in reversed(body):
        match stmt:
            case nodes.Bind(name):
                later |= {name}
            case nodes.Choose(binder):
                found[id(binder)] |= later
                later |= {binder.name}
            case nodes.If(_, then, orelse):
                first, second = (_note_later_locals(arm, later, found) for arm in (then, orelse))
                later = first | second
            case nodes.For(_, inner):
                later = _note_later_locals(inner, later | locals_bound(inner), found)
    return later


def write_guard(cx: LoweringContext, stmt: nodes.Require, following: str) -> None:
    """Go on where the condition holds, else to `following`; what a bound leaves out is counted."""
    fn = cx.fn
    enabled = fn.block()
    counter = cx.left_out.get(stmt.beyond)
    if counter is None:
        jump_if(cx, stmt.condition, enabled, following)
    else:
        beyond = fn.block()
        jump_if(cx, stmt.condition, enabled, beyond)
        fn.at(beyond)
        fn.store(counter, fn.add(fn.load(counter), 1))
        cx.on_cut(stmt.beyond)
        fn.jump(following)
    fn.at(enabled)


class StatementEmitter:
    """Writes the statements of one body, which may change the state, guard and choose.

    Most ways through a body end at a guard. So the variables are read from `state` until one of
    them changes, and only then copied to the working state. Without `state`, they are there.
    """

    def __init__(
        self,
        cx: LoweringContext,
        working: LlvmStateSlots,
        body: tuple[nodes.Stmt, ...],
        state: Pointer | None = None,
    ) -> None:
        self.cx = cx
        self.working = working
        self._body = body
        self._state = state
        self._copied = working.places(cx.variables) if state else cx.variables
        self._changing = _set_again(body)
        self._set_after: dict[int, frozenset[str]] = defaultdict(frozenset)
        _note_later_locals(body, frozenset(), self._set_after)

    def write(self, following: str, then: Then) -> None:
        """The whole body, then `then`; see the module."""
        given = self.cx.variables

        def at_end(after: str) -> None:
            self._copy_state()
            then(after)

        self.run(self._body, following, at_end)
        self.cx.variables = given

    def _copy_state(self) -> None:
        if self._state and self.cx.variables is not self._copied:
            self.working.take(self.cx.fn, self._state)
            self.cx.variables = self._copied

    def run(self, body: tuple[nodes.Stmt, ...], following: str, then: Then) -> None:
        """The statements, then `then`; see the module."""
        for position, stmt in enumerate(body):
            if not self.cx.fn.reachable:
                return
            rest = body[position + 1 :]
            self.cx.step_ends_at(following)
            if isinstance(stmt, nodes.Choose):
                self._choose(stmt.binder, rest, following, then)
                return
            if has_choice((stmt,)):
                self._with_choices(stmt, following, partial(self.run, rest, then=then))
                return
            self._simple(stmt, following)
        then(following)

    def _simple(self, stmt: nodes.Stmt, following: str) -> None:
        """A statement without choices inside."""
        if not isinstance(stmt, nodes.If) and state_written((stmt,)):
            self._copy_state()
        match stmt:
            case nodes.Require():
                write_guard(self.cx, stmt, following)
            case nodes.Assign():
                self._assign(stmt)
                self.cx.note_change(of_state=[stmt.place.var])
            case nodes.Mutate():
                self._mutate(stmt)
                self.cx.note_change(of_state=[stmt.place.var])
            case nodes.Bind():
                bind(self.cx, stmt)
            case nodes.If(test):
                arm = partial(self._arm, stmt, self.cx.variables, following)
                branches(self.cx, test, partial(arm, 0), partial(arm, 1))
            case nodes.For(_, inner):
                for_each(self.cx, stmt, lambda: self._all(inner, following))

    def _arm(
        self, stmt: nodes.If, variables: dict[str, MemoryLocation], following: str, number: int
    ) -> None:
        self.cx.variables = variables
        self._count(stmt, number)
        self._all(stmt.orelse if number else stmt.then, following)
        if state_written((stmt,)):
            self._copy_state()

    def _count(self, stmt: nodes.If, arm: int) -> None:
        fn = self.cx.fn
        if (first := self.cx.arms.get(id(stmt))) is not None:
            counter = fn.offset(self.cx.first_arm, first + arm)
            fn.store(counter, fn.add(fn.load(counter), 1))

    def _all(self, body: tuple[nodes.Stmt, ...], following: str) -> None:
        for stmt in body:
            if self.cx.fn.reachable:
                self._simple(stmt, following)

    # Choices

    def _choose(
        self, binder: nodes.Binder, rest: tuple[nodes.Stmt, ...], following: str, then: Then
    ) -> None:
        cx = self.cx
        fn = self.cx.fn
        source = binder.source
        lazy = isinstance(source, nodes.Apply) and source.op in (nodes.Op.DOMAIN, nodes.Op.RANGE)
        elements = source if lazy else self._candidates(binder, rest)
        restore = self._saved(self._changing & self._set_after[id(binder)])
        target = local_slot(cx, binder.name, binder.type, lambda: most_elements(source))

        def chosen(value: LlvmValue) -> None:
            restore()
            set_local(cx, nodes.Local(binder.type, binder.name), target, value)
            after = fn.block()
            if binder.condition is not None:
                write_guard(cx, nodes.Require(binder.condition), after)
            self.run(rest, after, then)
            fn.at(after)

        each_element(cx, elements, chosen)
        fn.jump(following)

    def _candidates(self, binder: nodes.Binder, rest: tuple[nodes.Stmt, ...]) -> LlvmValue:
        """The elements to choose from, without those that a table shows to fail the next guards."""
        cx = self.cx
        conditions = conjuncts(binder.condition)
        for stmt in rest:
            if not isinstance(stmt, nodes.Require) or stmt.beyond:
                break
            conditions += conjuncts(stmt.condition)
        elements = lower(cx, binder.source)
        if isinstance(binder.type, RecordType | UnionType):
            elements = narrowed(cx, elements, binder.name, binder.type, conditions)[0]
        may_change = cx.variables is self._copied or self._changing & locals_read(binder.source)
        return snapshot(cx, elements) if may_change else elements

    def _saved(self, names: Collection[str]) -> Callable[[], None]:
        """Remember the state and some locals; what is given writes the code that restores them."""
        fn = self.cx.fn
        slots = list(self.working.slots.values()) if self.cx.variables is self._copied else []
        for name, place in self.cx.locals.items():
            if isinstance(place, MemoryLocation) and name in names:
                slots.append((place.pointer, place.layout.size))
        copies = [(slot, fn.slot(words), words) for slot, words in slots]
        for slot, copy, words in copies:
            fn.copy(copy, slot, words)

        def restore() -> None:
            for slot, copy, words in copies:
                fn.copy(slot, copy, words)

        return restore

    def _with_choices(self, stmt: nodes.Stmt, following: str, then: Then) -> None:
        match stmt:
            case nodes.If():
                self._fork(stmt, following, then)
            case nodes.For(binder, inner):
                self._copy_state()
                self._rounds(binder, inner, following, then)

    def _fork(self, stmt: nodes.If, following: str, then: Then) -> None:
        """Two arms with choices inside."""
        fn = self.cx.fn
        variables = self.cx.variables
        first = fn.block()
        second = fn.block()
        jump_if(self.cx, stmt.condition, first, second)
        for number, (block, arm) in enumerate(((first, stmt.then), (second, stmt.orelse))):
            fn.at(block)
            self.cx.variables = variables
            self._count(stmt, number)
            self.run(arm, following, partial(self._go_on, then))

    def _go_on(self, then: Then, following: str) -> None:
        """Write `then` behind one of several arms, each of which gets a copy of its own.

        Written only once, it would be entered from several loops: such control flow LLVM
        optimises badly, or not at all. Names are bound anew in each copy.
        """
        outside = dict(self.cx.locals)
        if self.cx.fn.reachable:
            then(following)
        self.cx.locals = outside

    def _rounds(
        self, binder: nodes.Binder, inner: tuple[nodes.Stmt, ...], following: str, then: Then
    ) -> None:
        """A loop with choices inside: its rounds one after the other, each written out."""
        cx = self.cx
        fn = self.cx.fn
        most = most_elements(binder.source)
        if most > UNROLL_LIMIT:
            message = f"a choice in a loop of up to {most} rounds is too large to explore"
            raise LayoutError(message, binder.source.span)
        layout = layout_of(binder.type)
        items = [fn.slot(layout.size) for _ in range(most)]
        table = fn.slot(max(1, most) * layout.size)
        count = fn.variable(0)

        def collect(value: LlvmValue) -> None:
            at = fn.load(count)
            target = fn.offset(table, fn.mul(at, layout.size))
            write(fn, MemoryLocation(layout, target, alone=layout.small), value)
            fn.store(count, fn.add(at, 1))

        each_element(cx, binder.source, collect)

        def round_at(index: int, after: str) -> None:
            cx.locals.pop(binder.name, None)
            if index == most:
                then(after)
                return
            join = partial(self._go_on, partial(round_at, index + 1))
            there = fn.block()
            ended = fn.block()
            fn.branch(fn.compare("slt", index, fn.load(count)), there, ended)
            fn.at(there)
            source = fn.offset(table, index * layout.size)
            fn.copy(items[index], source, layout.size)
            value = read(fn, MemoryLocation(layout, items[index], alone=layout.small))
            cx.locals[binder.name] = value
            cx.step_ends_at(after)
            if binder.condition is None:
                self.run(inner, after, join)
            else:
                admitted = fn.block()
                passed = fn.block()
                jump_if(cx, binder.condition, admitted, passed)
                fn.at(admitted)
                self.run(inner, after, join)
                fn.at(passed)
                join(after)
            fn.at(ended)
            cx.locals.pop(binder.name, None)
            self._go_on(then, after)

        round_at(0, following)

    # Changes

    def _place(self, stmt: nodes.Assign | nodes.Mutate) -> MemoryLocation:
        cx = self.cx
        fn = self.cx.fn
        place = cx.variables[stmt.place.var]
        for step in stmt.place.steps:
            if isinstance(step, nodes.Key):
                kind = place.layout.kind
                assert isinstance(kind, MapType)
                index = ordinal(fn, lower_as(cx, step.key, layout_of(kind.key)))
            else:
                wanted = word_of(cx, step.index)
                length = length_of(fn, read(fn, place))
                refuse = cx.refuse(nodes.TrapKind.INDEX, stmt)
                index = sequences.position(fn, length, wanted, refuse)
            place = item_place(fn, place, index)
        return place

    def _assign(self, stmt: nodes.Assign) -> None:
        value = lower(self.cx, stmt.value)
        place = self._place(stmt)
        write(self.cx.fn, place, adapted(self.cx, value, place.layout))

    def _mutate(self, stmt: nodes.Mutate) -> None:
        cx = self.cx
        fn = cx.fn
        place = self._place(stmt)
        args = [lower(cx, arg) for arg in stmt.args]
        is_bag = isinstance(place.layout.kind, BagType)
        full = cx.refuse(nodes.TrapKind.BOUND, stmt)
        missing = cx.refuse(nodes.TrapKind.MISSING, stmt)

        def element() -> LlvmValue:
            return adapted(cx, args[0], collections.element_layout(place.layout))

        match stmt.change:
            case nodes.Change.CLEAR:
                clear(fn, place)
            case nodes.Change.ADD if is_bag:
                collections.add_copies(fn, place, element(), 1, full)
            case nodes.Change.ADD:
                collections.insert(fn, place, element(), full)
            case nodes.Change.UNITE:
                self._unite(place, args[0], full)
            case nodes.Change.APPEND:
                sequences.append(fn, place, element(), full)
            case nodes.Change.POP_FIRST:
                sequences.pop_first(fn, place, missing)
            case nodes.Change.POP_LAST:
                sequences.pop_last(fn, place, missing)
            case _:
                remove = collections.remove_copy if is_bag else collections.remove
                there = remove(fn, place, element())
                if stmt.change is nodes.Change.REMOVE:
                    fn.when(fn.negated(there), missing)

    def _unite(self, place: MemoryLocation, value: LlvmValue, full: collections.Refuse) -> None:
        fn = self.cx.fn
        layout = place.layout
        if isinstance(layout, BitLayout) and isinstance(value.layout, BitLayout) and layout.small:
            put(fn, place, fn.either(read(fn, place).raw, value.raw))
            capacity = layout.kind.capacity if isinstance(layout.kind, SetType) else None
            if capacity is not None and capacity < layout.count:
                size = collections.size(fn, read(fn, place))
                fn.when(fn.compare("slt", capacity, size), full)
            return
        own = snapshot(self.cx, value)
        collections.iterate(fn, own, lambda e, _: collections.insert(fn, place, e, full))
