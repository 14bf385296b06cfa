"""Writes expressions and statements of the IR, and knows what holds at the place of writing.

Equal applications are one object, so the identity of an expression is the key of facts about it.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any, Generic, NamedTuple, TypeVar

from quorate.language.base.kinds import SourceSpan, TrapKind
from quorate.language.ir import nodes, types
from quorate.language.ir.nodes import Apply, Const, Expr, Local, Op, Stmt
from quorate.language.ir.types import BOOL, Type

T = TypeVar("T")

YES = Const(BOOL, True)
NO = Const(BOOL, False)

_MOST_NODES = 60_000  # that are visited or written for one action or claim
_CHEAP = 12  # operations that are repeated rather than kept in a local
_PATHS = {Op.FIELD, Op.NARROW, Op.GET, Op.AT}
_COSTLY = {Op.CHECK, Op.CONTAINS, Op.SUBSET}
_SCALARS = types.BoolType, types.IntType, types.EnumType, types.NodeType


class Undefined(Exception):
    """The expression at hand never has a value, so code that gets here traps."""


class Unreachable(Exception):
    """A guard is always false, or a set from which an element is drawn is always empty."""


class NotTranslatable(Exception):
    """A construct that is left to the evaluator. The argument is the reason."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.spans: list[SourceSpan] = []
        """The terms around the construct, the innermost first."""


class TooLarge(NotTranslatable):
    """The code of one action or claim would take too long to write or to compile."""

    def __init__(self) -> None:
        super().__init__("this is too large once all its definitions are written out")


@dataclass(eq=False)
class Block:
    """Statements, and the facts that hold after them."""

    parent: Block | None = None
    statements: list[Stmt] = field(default_factory=list)
    facts: dict[Hashable, Any] = field(default_factory=dict)
    is_of_step: bool = False
    """True if it stays as it is, and becomes no loop or expression. Its branches may choose."""


class Arm(NamedTuple, Generic[T]):
    """One way through a branch."""

    condition: Expr
    block: Block
    result: T


_Variants = dict[int, frozenset[str]]
"""The variants that some expressions can be."""


class Builder:
    """Writes one action or claim."""

    def __init__(self) -> None:
        self.block = Block()
        self._nodes: dict[Hashable, Expr] = {}
        self._costs: dict[int, int] = {}
        self._definitions: dict[str, Expr] = {}
        self._locals = 0
        self.size = 0
        """The nodes that have been visited or written."""

    # Expressions

    def constant(self, kind: Type, value: bool | int | str | None) -> Expr:
        """A literal."""
        if kind is BOOL:
            return YES if value else NO
        return self._nodes.setdefault((id(kind), value), Const(kind, value))

    def variable(self, kind: Type, name: str, *, after: bool = False) -> Expr:
        """A state variable."""
        return self._nodes.setdefault((name, after), nodes.Var(kind, name, after))

    def parameter(self, kind: Type, name: str) -> Expr:
        """A parameter of the action or claim."""
        return self._nodes.setdefault(name, Local(kind, name))

    def local(self, kind: Type) -> Local:
        """A new local."""
        self._locals += 1
        local = self._nodes[self._locals] = Local(kind, f"t{self._locals}")
        return local

    def apply(self, kind: Type, op: Op, *args: Expr, name: str = "") -> Expr:
        """An application."""
        self.count_node()
        key = op, name, id(kind), *map(id, args)
        expr = self._nodes.get(key)
        if expr is None:
            expr = self._nodes[key] = Apply(kind, op, args, name)
            if op in _PATHS:  # A local would be a copy, and the value may be large.
                self._costs[id(expr)] = max(map(self._cost, args))
            elif kind is not BOOL and op is Op.IF:  # As a key, it would be in every such path.
                pass
            elif isinstance(kind, _SCALARS) and op not in _COSTLY:
                self._costs[id(expr)] = 1 + sum(map(self._cost, args))
        return expr

    def count_node(self) -> None:
        """Raise TooLarge once the code is too large."""
        self.size += 1
        if self.size > _MOST_NODES:
            raise TooLarge

    def _cost(self, expr: Expr) -> int:
        if isinstance(expr, Const | Local | nodes.Var):
            return 0
        return self._costs.get(id(expr), _CHEAP + 1)

    def coerced(self, expr: Expr, kind: Type) -> Expr:
        """An expression in another type. It traps if the value does not fit."""
        return expr if expr.type is kind else self.apply(kind, Op.COERCE, expr)

    def negation(self, test: Expr) -> Expr:
        """The opposite of a condition."""
        match test:
            case Const():
                return NO if test is YES else YES
            case Apply(op=Op.NOT):
                return test.args[0]
            case Apply(op=Op.OR):  # The explorer filters sets by conjuncts.
                return self.junction(Op.AND, map(self.negation, test.args))
        return self.apply(BOOL, Op.NOT, test)

    def junction(self, op: Op, tests: Iterable[Expr]) -> Expr:
        """AND or OR of conditions that are written already."""
        neutral = YES if op is Op.AND else NO
        parts: list[Expr] = []
        for test in tests:
            if isinstance(test, Const) and test is not neutral:
                if all(self._cost(part) <= _CHEAP for part in parts):  # Others may trap.
                    return test
                return self.apply(BOOL, op, *parts, test)
            if test is not neutral:
                parts += test.args if isinstance(test, Apply) and test.op is op else (test,)
        if len(parts) > 1:
            return self.apply(BOOL, op, *parts)
        return parts[0] if parts else neutral

    def choice(self, kind: Type, test: Expr, then: Expr, orelse: Expr) -> Expr:
        """IF of expressions that are written already."""
        if isinstance(test, Const):
            return then if test is YES else orelse
        if then is orelse and self._cost(test) <= _CHEAP:
            return then
        if orelse is NO:
            return self.junction(Op.AND, (test, then))
        if then is YES:
            return self.junction(Op.OR, (test, orelse))
        if then is NO or orelse is YES:
            return self.choice(kind, self.negation(test), orelse, then)
        return self.apply(kind, Op.IF, test, then, orelse)

    # Statements

    def emit(self, statement: Stmt) -> None:
        """Add a statement to the current block."""
        self.block.statements.append(statement)

    def assign(self, local: Local, value: Expr) -> None:
        """Set a local."""
        self.emit(nodes.Bind(local.name, local.type, value))

    def kept(self, expr: Expr) -> Expr:
        """An expression that is cheap to repeat: this one, or a local with its value."""
        if self._cost(expr) <= _CHEAP:
            return expr
        local: Local | None = self.fact(("local", id(expr)))
        if local is None:
            local = self.block.facts["local", id(expr)] = self.local(expr.type)
            self._definitions[local.name] = expr
            self.assign(local, expr)
        return local

    def check(self, test: Expr) -> None:
        """Trap unless a condition holds. Raises Undefined if it never does."""
        test = self.decided(test)
        if test is NO:
            raise Undefined
        if test is not YES:
            self.kept(self.checked(test))
            self.assume(test)

    def checked(self, test: Expr) -> Expr:
        """An expression that is true, or else traps."""
        return self.apply(BOOL, Op.CHECK, test, name=TrapKind.LIMIT.value)

    def report_effect(self) -> None:
        """Have the evaluator do what the spec does here beyond computing."""
        self.kept(Apply(BOOL, Op.CHECK, (YES,), TrapKind.LIMIT.value, nodes.EFFECT))

    def require(self, test: Expr) -> None:
        """Go on only if a condition holds. Raises Unreachable if it never does."""
        test = self.decided(test)
        if test is NO:
            raise Unreachable
        if test is not YES:
            self.emit(nodes.Require(test))
            self.assume(test)

    def choose(self, source: Expr) -> Local:
        """Go on once for each element of a collection."""
        assert isinstance(source.type, types.SetType | types.SeqType)
        local = self.local(source.type.element)
        self.emit(nodes.Choose(nodes.Binder(local.name, local.type, source)))
        return local

    # Facts

    def fact(self, key: Hashable) -> Any:
        """A fact of the current block or of one around it; None if there is none."""
        block: Block | None = self.block
        while block is not None:
            if key in block.facts:
                return block.facts[key]
            block = block.parent
        return None

    def once(self, key: Hashable, write: Callable[[], T]) -> T:
        """The result of some code, which is written unless it has surely run before."""
        result: T | None = self.fact(key)
        if result is None:
            result = write()
            self.block.facts[key] = result
        return result

    def decided(self, test: Expr) -> Expr:
        """A condition, or its value if that is known here."""
        if isinstance(test, Apply) and test.op is Op.NOT:
            return self.negation(self.decided(test.args[0]))
        return self.fact(id(test)) or test

    def assume(self, test: Expr) -> None:
        """Note that a condition holds from here on."""
        self._note(test, YES)
        for union, names in self._variants(test, holds=True).items():
            known = self.fact(("variants", union))
            self.block.facts["variants", union] = names if known is None else known & names

    def _note(self, test: Expr, value: Expr) -> None:
        if isinstance(test, Apply | Local | nodes.Var):
            self.block.facts[id(test)] = value
        if isinstance(test, Apply) and test.op is Op.NOT:
            self._note(test.args[0], self.negation(value))
        elif isinstance(test, Apply) and test.op is (Op.AND if value is YES else Op.OR):
            for part in test.args:
                self._note(part, value)

    def _variants(self, test: Expr, *, holds: bool) -> _Variants:
        match test:
            case Local(name=name) if name in self._definitions:
                return self._variants(self._definitions[name], holds=holds)
            case nodes.Do():
                return self._variants(test.result, holds=holds)
            case Apply(op=Op.NOT):
                return self._variants(test.args[0], holds=not holds)
            case Apply(op=Op.IS, args=(union,)):
                assert isinstance(union.type, types.UnionType)
                names = (variant.name for variant in union.type.variants)
                return {id(union): frozenset(n for n in names if (n == test.name) == holds)}
            case Apply(op=Op.AND | Op.OR):
                found, *rest = (self._variants(part, holds=holds) for part in test.args)
                for other in rest:
                    if (test.op is Op.AND) == holds:
                        found |= {key: some & found.get(key, some) for key, some in other.items()}
                    else:
                        found = {key: found[key] | other[key] for key in found if key in other}
                return found
        return {}

    def can_be(self, union: Expr, variant: str) -> bool:
        """False if the conditions so far rule out a variant."""
        names = self.fact(("variants", id(union)))
        return names is None or variant in names

    # Blocks

    def nested(self, write: Callable[[], T], assuming: Expr = YES) -> tuple[Block, T | None]:
        """Write code into a block of its own. The result is None if the end is never reached."""
        outer = self.block
        block = self.block = Block(outer)
        try:
            self.assume(assuming)
            return block, write()
        except Undefined:
            self.emit(nodes.Require(self.checked(NO)))
            self.emit(nodes.Require(NO))
        except Unreachable:
            self.emit(nodes.Require(NO))
        finally:
            self.block = outer
        return block, None

    def fork(self, test: Expr, then: Callable[[], None], orelse: Callable[[], None]) -> None:
        """Write two arms of statements."""
        test = self.decided(test)
        if isinstance(test, Const):
            (then if test is YES else orelse)()
            return
        is_of_step = self.block.is_of_step

        def arm(write: Callable[[], None]) -> None:
            self.block.is_of_step = is_of_step
            write()

        first, _ = self.nested(lambda: arm(then), test)
        second, _ = self.nested(lambda: arm(orelse), self.negation(test))
        self.emit(nodes.If(test, tuple(first.statements), tuple(second.statements)))

    def include(self, block: Block) -> None:
        """Run a block here, unless it has surely run before."""
        if self.fact(block) is None:
            self.block.statements += block.statements
            self.block.facts |= block.facts
            self.block.facts[block] = True

    def arms(self, cases: Iterable[tuple[Expr, Callable[[], T]]]) -> list[Arm[T]]:
        """Write cases of which exactly one applies, and a check against those without a value.

        If only one is left, it is written here and its block is empty.
        """
        possible = [(test, write) for test, write in cases if self.decided(test) is not NO]
        if len(possible) == 1:
            return [Arm(YES, Block(), possible[0][1]())]
        arms = []
        for test, write in possible:
            block, result = self.nested(write, test)
            if result is not None:
                arms.append(Arm(test, block, result))
        if len(arms) < len(possible) or not arms:
            self.check(self.junction(Op.OR, (arm.condition for arm in arms)))
        if len(arms) == 1:
            self.include(arms[0].block)
            return [Arm(YES, Block(), arms[0].result)]
        return arms

    def chained(self, kind: Type, arms: Sequence[Arm[Expr]]) -> Expr:
        """The expression that takes the arm whose condition holds."""
        cases = [(arm.condition, after(arm.block.statements, arm.result)) for arm in arms]
        if len(cases) > 2 and any(value is NO for _, value in cases):
            return self.junction(Op.OR, (self.junction(Op.AND, case) for case in cases))
        result = cases.pop()[1]
        for test, value in reversed(cases):
            result = self.choice(kind, test, value, result)
        return result

    def select(
        self, kind: Type, test: Expr, then: Callable[[], Expr], orelse: Callable[[], Expr]
    ) -> Expr:
        """IF, whose arms may need statements."""
        return self.chained(kind, self.arms(((test, then), (self.negation(test), orelse))))

    def both(self, test: Expr, then: Callable[[], Expr]) -> Expr:
        """A condition, and another that is evaluated only if the first holds."""
        return self.select(BOOL, test, then, lambda: NO)

    def every(self, items: Sequence[T], test: Callable[[T], Expr]) -> Expr:
        """The conjunction of some tests, from left to right."""
        if len(items) <= 1:
            return test(items[0]) if items else YES
        return self.both(test(items[0]), lambda: self.every(items[1:], test))

    def some(self, items: Sequence[T], test: Callable[[T], Expr]) -> Expr:
        """The disjunction of some tests, from left to right."""
        if len(items) <= 1:
            return test(items[0]) if items else NO
        return self.select(BOOL, test(items[0]), lambda: YES, lambda: self.some(items[1:], test))

    def enclosed(self, write: Callable[[], Expr]) -> Expr:
        """An expression that has its statements within it."""
        block, result = self.nested(write)
        if result is None:
            raise Undefined
        return after(block.statements, result)


def after(statements: Sequence[Stmt], result: Expr) -> Expr:
    """An expression that runs some statements first."""
    if statements and isinstance(result, Local):
        last = statements[-1]
        if isinstance(last, nodes.Bind) and last.name == result.name:
            return after(statements[:-1], last.value)
    return nodes.Do(result.type, tuple(statements), result) if statements else result
