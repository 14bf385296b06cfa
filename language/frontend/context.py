"""The front end's state while it translates a function body."""

from __future__ import annotations

import ast
import builtins
import contextlib
import dataclasses
import inspect
import re
from collections.abc import Callable, Iterator
from functools import lru_cache
from types import CodeType
from typing import TYPE_CHECKING, Any, NoReturn

from ..base.diagnostics import Code, Diagnostics
from ..declare.records import has_identity, own_method
from ..ir.nodes import Expr, Local, Span
from ..ir.types import ANY_INT, RecordType, Type
from ..schema.annotations import AnnotationError, evaluated
from ..schema.shape import Shape
from . import imports
from .source import SourceError, SourceFile, Sources, WrapperError
from .typing_rules import join

if TYPE_CHECKING:
    from .class_flow import ClassFlow, Origin
    from .loops import Loop
    from .references import Picked
    from .turns import Turn


class Restart(Exception):
    """A local has got its type, or a function was rewritten, so the unit is translated again."""


class Skip(Exception):
    """The statement at hand has an error (already noted): go on with the next one."""


class TooLarge(Exception):
    """The helpers of a unit take too many copies: nothing more of it is translated."""


_TYPES = "a value keeps one type: convert it, or correct the annotation that it comes from"


@dataclasses.dataclass(frozen=True)
class SpecObject:
    """A name that stands for the spec itself: `self`, or the later state of a step property.

    In an assumption it stands for the parameters, and has no `state`.
    """

    after: bool
    state: bool = True


@dataclasses.dataclass(frozen=True)
class Constant:
    """A Python object known when the spec is loaded: a class, a function, a module, a number."""

    value: Any


@dataclasses.dataclass(frozen=True)
class Lost:
    """A name that a loop or a `case` bound: under CPython it keeps its last value, here none."""

    line: int


@dataclasses.dataclass(frozen=True)
class Walked:
    """The dict of a loop. `values`: the loop reads them too. `live`: it runs over no copy."""

    whole: Expr
    text: str
    values: bool
    live: bool


Meaning = Expr | SpecObject | Constant | Lost


LoopKey = tuple[Span | None, str]
"""The place of a loop and the name of its element."""


class Unit:
    """State shared by a body and all that is inlined into it: locals with their types.

    Local names are unique within a unit. A local has one type, which holds all that is stored to
    it: a unit is built again until that is so (and `grown` is empty). Where a value grows
    with each store, that has no end, and the types are found by following the values instead.
    """

    def __init__(self, ruled_out: frozenset[ast.stmt]) -> None:
        self._ruled_out = ruled_out
        self.types: dict[str, Type] = {}
        self.hints: dict[str, Type] = {}  # what the author says of locals; Python does not check it
        self.followed: dict[str, Type] = {}  # all that was stored, by a round that followed it
        self.flow: dict[str, Type] | None = None  # in that round: what locals hold at this point
        self.place: Span | None = None  # of the function, for errors without a node
        self.optional: dict[tuple[Span, ...], Type] = {}  # see `optionals.py`
        self.filled: dict[object, Type] = {}  # see `blanks.py`
        self.revised: dict[ast.FunctionDef, ast.FunctionDef] = {}  # see `revisions.py`
        self.is_claim = False  # the unit is a property that ends the search where it is False
        self.is_step = self.too_large = False
        self.lost: set[Span | None] | None = None  # refused places; None unless addresses are used
        self.routes: list[Expr] = []  # see `addresses.py`
        self.demanding: dict[tuple[ast.FunctionDef, bool], ast.FunctionDef] = {}  # `demands.py`
        self.begin()

    def begin(self) -> None:
        """Start a round."""
        self.grown: list[str] = []  # a local for each store that widened its type
        self.endless = False  # a type will grow in every round
        self.flow = None if self.flow is None else {}
        self.names: dict[str, int] = {}
        self.stems: dict[str, str] = {}  # of each local, the name or text that the author knows
        self.bound: set[str] = set()  # locals that were stored to, on any way
        self.blank: dict[str, tuple[Span, ...]] = {}  # locals that were only given None
        self.late: dict[str, ast.Name] = {}  # locals that may have no value, each with a read
        self.late_reads = 0
        self.assertions = 0
        self.inlined = 0  # copies of helpers
        self.unrolled = 0  # of recursive helpers
        self.claiming: dict[ast.AST, Expr] = {}  # expressions with assertions in their helpers
        self.defined: set[str] = set()
        self.aliases: dict[str, frozenset[str]] = {}
        self.stale: dict[str, Span | None] = {}
        self.walked: dict[Span | None, list[Walked]] = {}  # by the place of the loop
        self.links: list[Expr] = []  # from here to `outside`, see `aliases.py`
        self.linked: dict[str, set[str]] = {}  # the links that read each root
        self.marks: dict[int, tuple[Expr, frozenset[str]]] = {}
        self.writing: tuple[str, ...] = ()  # the position that the statement at hand changes
        self.changes: list[tuple[tuple[str, ...], tuple[Span, ...]]] = []  # all, with their sites
        self.gains: frozenset[str] | None = None  # the facts of what that statement puts in
        self.copies: dict[tuple[tuple[Span, ...], frozenset[str], int], str] = {}  # `sharing.py`
        self.homes: dict[str, dict[str, int]] = {}  # of tokens, with `len(changes)` at the store
        self.boxes_mutable: Span | None = None  # puts a list, set or dict into a mixed value
        self.hashes_tagged: Span | None = None  # hashes a whole tuple that may hold a collection
        self.identified: dict[str, Span] = {}  # see `lasting.py`
        self.constant_objects: set[str] = set()  # the plain classes of constants that it reads
        self.turns: list[Turn] = []
        self.outside = 0  # the number of names that were taken before the innermost `Do`
        self.unfilled: dict[str, list[object]] = {}  # locals that were only given `[]` or `set()`
        self.orders: dict[int, tuple[Span, type, frozenset[str]]] = {}  # see `ordering.py`
        self.loose_loops: dict[LoopKey, tuple[ast.expr, Span]] = {}  # their sources
        self.filled_loosely: dict[LoopKey, frozenset[str]] = {}  # lists, by loop
        self.picks: dict[LoopKey, str] = {}  # with the local of the check; see `ties.py`
        self.drained: dict[LoopKey, Span] = {}  # the `while` of each pick that is a `pop`
        self.keyed: dict[tuple[str, ast.expr], Body] = {}  # see `key_orders.py`
        self.has_views = False  # of dicts
        self.origins: dict[int, tuple[Expr, Origin]] = {}  # see `class_flow.py`
        self.conversions: set[tuple[frozenset[str], frozenset[str]]] = set()  # see `sharing.py`
        self.uses: list[Callable[[ClassFlow], None]] = []  # see `class_uses.py`
        self.loose_binders: set[str] = set()  # see `early_stops.py`
        self.ahead: set[str] = set()  # the locals with generators that may be read only in part
        self.nesting: set[str] = set()  # the locals with loose sets inside
        self.loosened = False  # there is a loose list
        self.translated: dict[ast.expr, Expr] = {}  # the latest value of each node
        self.dead = 0  # within how many branches that these parameters rule out
        # The first statements of those that were translated, for their errors, here or before.
        self.ruled_out = set(self._ruled_out)
        self.passes = 0  # through the bodies of loops, while values are followed

    def follow(self) -> None:
        """Have the next round follow what locals hold, store by store and round by round."""
        self.flow = {}

    def settle(self) -> None:
        """Have the next rounds use the types that were found by following."""
        self.flow = None
        self.types |= self.followed

    def is_blank(self, value: Expr) -> bool:
        """True for a local that can only be None."""
        return isinstance(value, Local) and value.name in self.blank

    def type_of(self, local: str, bound: Type) -> Type:
        """The type of a local at this point, or `bound` if nothing is stored to it."""
        return (self.types if self.flow is None else self.flow).get(local, bound)

    def hint(self, local: str, kind: Type) -> None:
        """Note what the author says of a local."""
        self.hints[local] = kind
        self.types.setdefault(local, kind)

    def store(self, local: str, kind: Type) -> Type | None:
        """Note that a value of a type is stored to a local: the type it has there, None if none."""
        self.bound.add(local)
        known = self.types.get(local)
        if self.flow is not None:
            known = self.hints.get(local)
            known = None if known == ANY_INT else known
        elif local in self.followed:
            return self.followed[local]
        found = kind if known is None else join(known, kind)
        if found is None:
            return None
        if self.flow is None:
            if known is not None and found is not known and found != known:
                self.grown.append(local)
            self.types[local] = found
            return found
        widest = join(self.followed.get(local, found), found)
        if widest is None:
            return None
        self.flow[local], self.followed[local] = found, widest
        return found

    def set_once(self, local: str, kind: Type) -> None:
        """Note the type of a local that nothing else is stored to."""
        self.types[local] = kind
        if self.flow is not None:
            self.flow[local] = kind

    @contextlib.contextmanager
    def unreached(self, dead: bool) -> Iterator[None]:
        """Within it, if `dead`, code is never reached: its values need not fit anywhere."""
        self.dead += dead
        try:
            yield
        finally:
            self.dead -= dead

    def fresh(self, name: str) -> str:
        """A local name that is not taken in this unit."""
        count = self.names.get(name, 0) + 1
        found = name if count == 1 else f"{name}_{count}"
        while found in self.names:  # the author may have a name like that, too
            count += 1
            found = f"{name}_{count}"
        self.names[name] = count
        self.names.setdefault(found, 1)
        self.stems[found] = name
        return found


@dataclasses.dataclass
class Body:
    """A function being translated: where its source is, what its names mean, what is allowed."""

    shape: Shape
    sources: Sources
    sink: Diagnostics
    unit: Unit
    function: Callable[..., Any]
    owner: type | None
    file: SourceFile
    node: ast.FunctionDef
    names: dict[str, Meaning] = dataclasses.field(default_factory=dict)
    effects: bool = False  # may change state
    guards: bool = False  # may require and choose
    calls: tuple[Callable[..., Any], ...] = ()  # the functions being inlined, outermost first
    narrowed: dict[str, Type] = dataclasses.field(default_factory=dict)
    tested: bool = False  # the caller uses only the truth of the result
    # Locals that `sequencing` has introduced, with the expressions that they stand for.
    interim: dict[str, ast.expr] = dataclasses.field(default_factory=dict)
    stale_at_return: dict[str, Span | None] = dataclasses.field(default_factory=dict)
    # For each iterator that is returned as a list: it may fail. None if the caller takes none.
    iterators: list[bool] | None = None
    site: tuple[Span, ...] = ()  # the calls that lead here
    loop: Loop | None = None  # the innermost loop with jumps
    picked: dict[ast.stmt, tuple[Picked, int]] = dataclasses.field(default_factory=dict)  # by loop
    released: list[tuple[str, Meaning]] = dataclasses.field(default_factory=list)  # `retyping.py`
    # The loops that `worklists.py` has let run in any order, by line, with the locals they grow.
    closures: dict[int, set[str]] = dataclasses.field(default_factory=dict)
    # For the same loops, the expressions that only some orders evaluate.
    skippable: dict[int, list[ast.expr]] = dataclasses.field(default_factory=dict)
    errors: int = 0  # statements that were given up
    failed: set[str] = dataclasses.field(default_factory=set)  # what those store to, or narrow

    def span(self, node: ast.AST) -> Span:
        """The place of a node."""
        return self.file.spans.get(node) or self.file.span(node)

    def fail(self, code: Code, message: str, node: ast.AST, advice: str = "") -> NoReturn:
        """Note an error and give up on the statement. Follow-up errors are dropped."""
        advice = advice or (_TYPES if code is Code.TYPE else "")
        named = (ast.unparse(part) for part in ast.walk(node) if isinstance(part, ast.expr))
        follows = code in (Code.NAME, Code.NONE, Code.TYPE, Code.CALL) and self.sink.all()
        if not (follows and not self.failed.isdisjoint(named)):
            self.sink.error(code, self.in_source(message), self.span(node), self.in_source(advice))
        raise Skip

    def in_source(self, text: str) -> str:
        """Replace the locals that the front end has introduced by the author's expressions."""
        for name, node in reversed(self.interim.items()):
            if name.startswith(("value", getattr(node, "id", "value"))):
                operand = ast.unparse(ast.Subscript(node, ast.Constant(0))).removesuffix("[0]")
                text = operand.join(re.split(rf"(?<![.\w]){name}\b", text))
        text = re.sub(r"_in_\d+_\d+\b", "", text)
        return re.sub(r"\b_given[_\d]+\b", "item", text)

    def shown(self, local: str) -> str:
        """The author's word for a local of the IR."""
        return self.unit.stems.get(local, local)

    def quoted(self, node: ast.expr) -> str:
        """The author's text of an expression, for the label of a trap."""
        text = self.in_source(ast.unparse(node)).replace('"', "'").replace("\\", "")
        return f"`{text}`"

    def global_value(self, name: str) -> Constant | None:
        """Look a name up in the closure, the module and the builtins."""
        enclosed = name in self.function.__code__.co_freevars
        closure = inspect.getclosurevars(self.function).nonlocals if enclosed else {}
        for scope in (
            imports.names_of(self.function),
            closure,
            getattr(self.function, "__globals__", {}),
        ):
            if name in scope:
                return Constant(scope[name])
        if hasattr(builtins, name):
            return Constant(getattr(builtins, name))
        return None

    def annotation(self, node: ast.expr, *, unbounded: bool = True) -> Type:
        """The type an annotation in the source means."""
        key = node, self.owner, unbounded
        if key not in self.shape.resolver.annotated:
            self.shape.resolver.annotated[key] = self._resolved(node, unbounded)
        return self.shape.resolver.annotated[key]

    def hint(self, node: ast.expr) -> Type | None:
        """The type of a local or of a helper's value; None for `Iterable[int]`, `Any` or `list`."""
        if known := self.shape.resolver.annotated.get((node, self.owner, True)):
            return known
        if self.shape.resolver.within(self.owner).is_vague(self.written(node)):
            return None
        return self.annotation(node)

    def record(self, cls: type, node: ast.AST) -> RecordType:
        """The type of the instances of a record class."""
        resolver = self.shape.resolver
        count = len(resolver.records)
        try:
            kind = resolver.record(cls)
        except AnnotationError as error:
            self.fail(Code.TYPE, error.message, node, error.advice)
        new = list(resolver.records.values())[count:] if hasattr(self, "node") else []
        if any(has_identity(one) or own_method(one, "__call__") for one in new):
            self.sources.effects.clear()  # Effects and exceptions were sought without its methods.
            raise Restart
        return kind

    def _resolved(self, node: ast.expr, unbounded: bool) -> Type:
        value = self.written(node)
        try:
            resolver = self.shape.resolver.within(self.owner)
            return resolver.resolve(value, unbounded=unbounded)
        except AnnotationError as error:
            self.fail(Code.TYPE, error.message, node, error.advice)

    def written(self, node: ast.expr) -> Any:
        """The Python object that an annotation evaluates to."""
        if node not in self.file.annotations:
            self.file.annotations[node] = self._evaluated(node)
        return self.file.annotations[node]

    def _evaluated(self, node: ast.expr) -> Any:
        scope = getattr(self.function, "__globals__", {}) | imports.names_of(self.function)
        try:
            value = eval(_compiled(node, self.file.path), scope)
            return evaluated(value, scope, {})
        except Exception as error:  # noqa: BLE001 - whatever the annotation raises
            advice = "declare specs, and the types they use, at the top of a module"
            message = f"this annotation cannot be evaluated: {error}"
            self.fail(Code.NAME, message, node, advice)


@lru_cache(maxsize=8192)
def _compiled(node: ast.expr, path: str) -> CodeType:
    return compile(ast.Expression(node), path, "eval")


def open_body(
    shape: Shape,
    sources: Sources,
    sink: Diagnostics,
    unit: Unit,
    function: Callable[..., Any],
    owner: type | None,
    caller: tuple[Body, ast.AST] | None = None,
    *,
    generator: bool = False,
) -> Body:
    """A body for a function; Skip, with the error noted, where its source cannot be had."""
    try:
        node, file = sources.function(function)
    except WrapperError as error:
        if all(one.span != error.span for one in sink.all()):  # It may wrap several functions.
            sink.error(Code.SUBSET, str(error), error.span, error.advice)
        raise Skip from None
    except SourceError as error:
        own = sources.attribute(owner, function.__name__) if owner else None
        span = caller[0].span(caller[1]) if caller else own
        if inspect.iscoroutinefunction(function):
            sink.error(Code.SUBSET, "async is outside the language", span)
        else:
            sink.error(Code.SOURCE, str(error), span, "write the function in a file of its own")
        raise Skip from None
    body = Body(shape, sources, sink, unit, function, owner, file, unit.revised.get(node, node))
    if "maxlen" in shape.resolver.features:
        from .sliding import require_direct

        require_direct(body)
    if function.__code__.co_flags & inspect.CO_GENERATOR and not generator:
        found = next(n for n in ast.walk(node) if isinstance(n, ast.Yield | ast.YieldFrom))
        method = "append" if isinstance(found, ast.Yield) else "extend"
        value = ast.unparse(found.value) if found.value else "None"
        advice = f"begin with `found = []`, write `found.{method}({value})`, and `return found`"
        message = "yield belongs in a helper without effects, whose elements the caller takes"
        body.fail(Code.SUBSET, message, found, advice)
    return body
