"""Loops that depend on the order of their elements only if these differ in some way.

`for n in nodes: if leads(n): leader = n` finds the one leader, whatever the order, as long as there
is one. A `CommuteCondition` says what has to be so of the elements; an engine can watch it in every
state.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from ..nodes import Apply, Assign, Bind, Expr, For, If, Key, Local, Op, Stmt, Var
from ..walk import bare, conjuncts, locals_bound, locals_read, state_read, state_written
from .definedness import KnownFacts, defined


@dataclass(frozen=True)
class CommuteCondition:
    """Any two elements of which all `tests` are true, and that agree in `same`, agree in `alike`.

    `binds` come before: they set the locals that the expressions read.
    """

    binds: tuple[Bind, ...]
    tests: tuple[Expr, ...]
    same: tuple[Expr, ...]
    alike: tuple[Expr, ...]

    def parts(self) -> tuple[Expr, ...]:
        """All its expressions."""
        return (*self.tests, *self.same, *self.alike)


def commute_condition(
    loop: For, carried: frozenset[str], known: KnownFacts
) -> CommuteCondition | None:
    """A condition under which a loop's iterations commute, or None if none is found.

    The loop has to have the form `for x in ...: if condition: ...`, perhaps with locals set before,
    and perhaps without the condition. `carried`: the locals that are read after a round.
    """
    *first, last = loop.body
    if loop.binder.condition is not None:
        return None
    bound = locals_bound(loop.body)
    changed = _LoopCarriedState(
        state_written(loop.body), bound & carried, bound | {loop.binder.name}
    )
    inner = known.behind(loop.body).within(loop.binder)
    binds: list[Bind] = []
    for stmt in first:
        if not isinstance(stmt, Bind) or stmt.name in carried or changed.read_by(stmt.value):
            return None
        if not defined(stmt.value, inner):
            return None
        inner = inner.bound(stmt.name, stmt.value)
        binds.append(stmt)
    condition: tuple[Expr, ...] = ()
    body: tuple[Stmt, ...] = (last,)
    if isinstance(last, If):
        if last.orelse or not defined(last.condition, inner):
            return None
        condition = conjuncts(last.condition)
        body = last.then
    tests = tuple(test for test in condition if not changed.read_by(test))
    held = tuple(test for test in condition if changed.read_by(test))
    # All rounds but one do nothing, if there is only one such element.
    alone = CommuteCondition(tuple(binds), tests, (), (Local(loop.binder.type, loop.binder.name),))
    claim = _of_store(body, held, alone, changed) or (alone if tests else None)
    return claim if claim is not None and _all_defined(claim, inner) else None


def _all_defined(claim: CommuteCondition, known: KnownFacts) -> bool:
    """True if the claim can be evaluated in every state that reaches the loop."""
    for test in claim.tests:
        if not defined(test, known):
            return False
        known = known.after(test, True)
    return all(defined(value, known) for value in (*claim.same, *claim.alike))


@dataclass(frozen=True)
class _LoopCarriedState:
    """The variables and locals (`names`) that one iteration changes for the next.

    `bound` has all locals that an iteration sets.
    """

    variables: frozenset[str]
    names: frozenset[str]
    bound: frozenset[str]

    def read_by(self, *exprs: Expr) -> bool:
        """True if any of the expressions reads a changed variable or local."""
        return bool(self.variables & state_read(exprs) or self.names & locals_read(exprs))


def _of_store(
    body: tuple[Stmt, ...],
    held: tuple[Expr, ...],
    alone: CommuteCondition,
    changed: _LoopCarriedState,
) -> CommuteCondition | None:
    """The claim for a round that only stores a value: those for one place have to be alike.

    `held` are the tests that read what is stored there.
    """
    keys: tuple[Expr, ...] = ()
    place: Expr
    match body:
        case (Bind(name, kind, value),):
            place = Local(kind, name)
        case (Assign(path, value),) if all(isinstance(step, Key) for step in path.steps):
            keys = tuple(step.key for step in path.steps if isinstance(step, Key))
            place = Var(path.type, path.var)
        case _:
            return None
    if changed.read_by(value, *keys) or (held and keys):
        return None
    value = bare(value)
    if not held:
        return replace(alone, same=keys, alike=(value,))
    names = changed.bound - changed.names
    key = None if len(held) > 1 else _compared(held[0], place, value, names)
    # Without a comparison the first value stays, or is replaced by others: they have to be one.
    return replace(alone, same=() if key is None else (key,), alike=(value,))


def _compared(test: Expr, place: Expr, value: Expr, names: frozenset[str]) -> Expr | None:
    """`best is None or key(best) < key(value)`: the key of the value.

    It has to be the key of that alone: `names` are the locals that differ from round to round.
    """
    match test:
        case Apply(op=Op.OR, args=(Apply(op=Op.IS_NONE, args=(empty,)), more)) if empty == place:
            test = more
    if not (isinstance(test, Apply) and test.op in (Op.LT, Op.LE)):
        return None
    left, right = test.args
    for old, new in ((left, right), (right, left)):
        if names.isdisjoint(locals_read(old)) and _with(old, place, value) == new and old != new:
            return new
    return None


def _with(expr: Expr, place: Expr, value: Expr) -> Expr:
    """An expression about a place, said of a value."""
    if expr == place or expr == Apply(value.type, Op.NARROW, (place,)):
        return value
    if isinstance(expr, Apply):
        return replace(expr, args=tuple(_with(arg, place, value) for arg in expr.args))
    return expr
