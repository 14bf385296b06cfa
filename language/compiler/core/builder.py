"""The interface through which handlers translate the parts of their construct."""

from __future__ import annotations

import abc
import ast
import builtins
import contextlib
import dataclasses
import inspect
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import count
from types import CodeType
from typing import Any, ClassVar, NoReturn

from quorate.support.annotations import type_parameters

from ...base.diagnostics import Code, DefinitionAdvice, DiagnosticSink
from ...declare.computed import ComputedDefault
from ...declare.members import AnnotationError, evaluated
from ...declare.records import has_identity, own_method
from ...ir.capacity import parts
from ...ir.nodes import Binder, Expr, Local, Op, SourceSpan, Stmt
from ...ir.types import RecordType, Type
from ...schema.shape import SpecSchema
from ...syntax import imports
from ...syntax.scopes import assigned_names
from ...syntax.source import SourceCache, SourceFile
from ...syntax.templates import BUILTIN, located
from ...values.tuples import is_record_class
from . import context
from .typing_rules import is_address, is_table

_TYPES = "a value keeps one type: convert it, or correct the annotation that it comes from"


@dataclasses.dataclass
class Builder(abc.ABC):
    """A function being translated: where its source is, what its names mean, what is allowed.

    Its abstract methods are all that one handler can ask of another. `build/visitor.py` connects
    them.
    """

    in_function: ClassVar[bool] = True  # False for a declaration, which has no `node`

    shape: SpecSchema
    sources: SourceCache
    sink: DiagnosticSink
    unit: context.CompileUnit
    function: Callable[..., Any]
    owner: type | None
    file: SourceFile
    node: ast.FunctionDef
    names: dict[str, context.Meaning] = dataclasses.field(default_factory=dict)
    effects: bool = False  # may change state
    guards: bool = False  # may require and choose
    calls: tuple[Callable[..., Any], ...] = ()  # the functions being inlined, outermost first
    narrowed: dict[str, Type] = dataclasses.field(default_factory=dict)
    tested: bool = False  # the caller uses only the truth of the result
    # Locals that `sequencing` has introduced, with the expressions that they stand for.
    interim: dict[str, ast.expr] = dataclasses.field(default_factory=dict)
    unlinked_at_return: set[str] = dataclasses.field(default_factory=set)
    stale_at_return: dict[str, SourceSpan | None] = dataclasses.field(default_factory=dict)
    # For each iterator that is returned as a list: it may fail. None if the caller takes none.
    iterators: list[bool] | None = None
    site: tuple[SourceSpan, ...] = ()  # the calls that lead here
    loop: context.LoopContext | None = None  # the innermost loop with jumps
    # Of analyses, for this function.
    states: context.AnalysisStates = dataclasses.field(default_factory=context.AnalysisStates)
    errors: int = 0  # statements that were given up
    failed: set[str] = dataclasses.field(default_factory=set)  # what those store to, or narrow

    def span(self, node: ast.AST) -> SourceSpan:
        """The place of a node."""
        return self.file.spans.get(node) or self.file.span(node)

    def fail(self, code: Code, message: str, node: ast.AST, advice: str = "") -> NoReturn:
        """Note an error and give up on the statement. Follow-up errors are dropped."""
        advice = advice or (_TYPES if code is Code.TYPE else "")
        named = (ast.unparse(part) for part in ast.walk(node) if isinstance(part, ast.expr))
        follows = code in (Code.NAME, Code.NONE, Code.TYPE, Code.CALL) and self.sink.all()
        if not (follows and not self.failed.isdisjoint(named)):
            if not isinstance(advice, DefinitionAdvice):  # which names no local
                advice = self.in_source(advice)
            self.sink.error(code, self.in_source(message), self.span(node), advice)
        if self.unit.lost is not None and self.in_function and self._is_made_up(node):
            self.unit.obscure.add(self.span(node))
        raise context.SkipStatement

    @contextlib.contextmanager
    def resolving(self, node: ast.AST) -> Iterator[None]:
        """Within it, a type that is none of the language's is an error at a node."""
        try:
            yield
        except AnnotationError as error:
            self.fail(Code.TYPE, error.message, node, error.advice)

    def _is_made_up(self, node: ast.AST) -> bool:
        """True for syntax with an address in it, or a name that is none of the author's."""
        known = {*self.interim, *_names_in(self.function.__code__)}
        within = [one for one in ast.walk(node) if isinstance(one, ast.expr)]
        values = (self.unit.translated[one] for one in within if one in self.unit.translated)
        names = (one.id for one in within if isinstance(one, ast.Name))
        addressed = any(is_address(kind) for one in values for kind in parts(one.type))
        return addressed or any(name in self.names and name not in known for name in names)

    def in_source(self, text: str) -> str:
        """Replace the locals that the compiler has introduced by the author's expressions."""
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

    def global_value(self, name: str) -> context.LoadTimeConstant | None:
        """Look a name up in the closure, the module and the builtins."""
        free = self.function.__code__.co_freevars
        cells = self.function.__closure__ or ()
        closure = {name: cells[free.index(name)].cell_contents} if name in free else {}
        module = getattr(self.function, "__globals__", {})
        for scope in (imports.names_of(self.function), closure, module):
            if name in scope:
                return context.LoadTimeConstant(scope[name])
        if hasattr(builtins, name):
            return context.LoadTimeConstant(getattr(builtins, name))
        return None

    def annotation(self, node: ast.expr, *, unbounded: bool = True) -> Type:
        """The type an annotation in the source means."""
        key = node, self.owner, unbounded
        if key not in self.shape.resolver.annotated:
            value = self.written(node)
            resolver = self.shape.resolver.within(self.owner)
            with self.resolving(node):
                self.shape.resolver.annotated[key] = resolver.resolve(value, unbounded=unbounded)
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
        with self.resolving(node):
            kind = resolver.record(cls)
        new = list(resolver.records.values())[count:] if self.in_function else []
        if any(has_identity(one) or own_method(one, "__call__") for one in new):
            self.sources.effects.clear()  # Effects and exceptions were sought without its methods.
            raise context.Retranslate
        return kind

    def written(self, node: ast.expr) -> Any:
        """The Python object that an annotation evaluates to."""
        if node not in self.file.annotations:
            self.file.annotations[node] = self._evaluated(node)
        return self.file.annotations[node]

    def _evaluated(self, node: ast.expr) -> Any:
        scope = getattr(self.function, "__globals__", {}) | imports.names_of(self.function)
        scope |= type_parameters(self.function, self.owner)
        try:
            value = eval(_compiled(node, self.file.path), scope)
            return evaluated(value, scope, {})
        except Exception as error:  # noqa: BLE001 - whatever the annotation raises
            advice = "declare specs, and the types they use, at the top of a module"
            message = f"this annotation cannot be evaluated: {error}"
            self.fail(Code.NAME, message, node, advice)

    def meaning(self, node: ast.expr) -> context.Meaning | None:
        """Resolve a name or dotted name. Returns None for any other expression."""
        if isinstance(node, ast.Name):
            if builtin := BUILTIN.get(node):
                return context.LoadTimeConstant(builtin)
            if node.id in self.names or node.id in assigned_names(self.node):
                return self.names.get(node.id)  # As in Python, a name stored to is never a global.
            return self.global_value(node.id)
        if isinstance(node, ast.Attribute):
            base = self.meaning(node.value)
            if isinstance(base, context.LoadTimeConstant) and hasattr(base.value, node.attr):
                found = self.member(base.value, node)
                if found is None and is_record_class(type(base.value)):
                    return None  # It gets its type from the field.
                if not (callable(found) and is_table(base.value)):
                    return context.LoadTimeConstant(found)
        return None

    def member(self, owner: object, node: ast.Attribute) -> object:
        """An attribute of a constant. A class has the written value, whatever the instance sets."""
        spec = self.shape.spec
        name = node.attr
        if isinstance(owner, type) and owner in spec.__mro__:
            given = inspect.getattr_static(spec, name, None)
            if name in self.shape.parameters or isinstance(given, ComputedDefault):
                message = f"{name} depends on the instance, so it cannot be read through a class"
                self.fail(Code.NAME, message, node, f"write `self.{name}`")
        return getattr(owner, name)

    def is_call_of(self, node: ast.expr, function: object) -> bool:
        """True if an expression calls the given function of the language."""
        return isinstance(node, ast.Call) and self.called(node) is function

    def peek(self, node: ast.expr) -> Expr:
        """Translate an expression without using up names."""
        names = dict(self.unit.names)
        found = self.expression(node)
        self.unit.names = names
        return found

    def new_name(self, node: ast.expr, stem: str = "value") -> ast.Name:
        """A new local for the value of an expression."""
        taken = {*self.names, *_names_in(self.function.__code__)}
        names = (f"{stem}{number}" for number in count(1))
        name = next(n for n in names if n not in taken)
        self.interim[name] = node
        self.names[name] = context.OutOfScopeName(node.lineno)  # taken, but without a value yet
        return located(ast.Name(name, ast.Load()), node)

    def called(self, node: ast.expr) -> Any:
        """The Python object that an expression calls; None if that is no constant, or no call."""
        found = self.meaning(node.func) if isinstance(node, ast.Call) else None
        return found.value if isinstance(found, context.LoadTimeConstant) else None

    # --- Requests to the handlers ---

    @abc.abstractmethod
    def expression(self, node: ast.expr, expected: Type | None = None, label: str = "") -> Expr:
        """Translate an expression; with `expected`, to exactly that type, as where it is stored."""

    @abc.abstractmethod
    def translate(self, node: ast.expr, expected: Type | None) -> Expr:
        """Translate an expression; `expected` is a hint for displays and None, not a demand."""

    @abc.abstractmethod
    def constant(self, value: Any, node: ast.expr, expected: Type | None = None) -> Expr:
        """A Python object as a literal."""

    @abc.abstractmethod
    def expression_hinted(self, node: ast.expr, expected: Type | None) -> Expr:
        """With the expected type as a hint only. None becomes an option of anything."""

    @abc.abstractmethod
    def expression_stored(self, node: ast.expr, expected: Type, label: str = "") -> Expr:
        """To exactly the expected type; but None is an option of anything, to be refused later."""

    @abc.abstractmethod
    def int_expression(self, node: ast.expr) -> Expr:
        """Translate an expression that must be an int."""

    @abc.abstractmethod
    def end_expression(self, node: ast.expr) -> Expr:
        """Translate an int in whose place None has a meaning, such as the end of a slice."""

    @abc.abstractmethod
    def condition(self, node: ast.expr) -> Expr:
        """Translate an expression of which only the truth value is used."""

    @abc.abstractmethod
    def truth_of(self, value: Expr, node: ast.expr) -> Expr:
        """`bool(value)`."""

    @abc.abstractmethod
    def coerce(self, expr: Expr, target: Type, node: ast.expr, label: str = "") -> Expr:
        """The expression as a value of `target`; ints that may not fit are checked at run time."""

    @abc.abstractmethod
    def stored_as(self, expr: Expr, kind: Type, node: ast.expr, label: str) -> Expr:
        """The value of a node in a type that it is checked against, part by part."""

    @abc.abstractmethod
    def settled(self, expr: Expr, hint: Type, node: ast.expr) -> Expr:
        """The value in the type that the author names, with room for all that it can be."""

    @abc.abstractmethod
    def unify(self, left: Expr, right: Expr, node: ast.expr) -> tuple[Expr, Expr]:
        """Both as values of the least common type."""

    @abc.abstractmethod
    def common_type(self, items: list[Expr], node: ast.expr) -> Type:
        """The least type that holds all the items."""

    @abc.abstractmethod
    def require_int(self, expr: Expr, node: ast.expr) -> Expr:
        """The expression, if it is an int; a bool counts as 0 or 1."""

    @abc.abstractmethod
    def plain_value(self, value: Any, kind: Type, node: ast.expr) -> Expr:
        """A value of type `kind` as an expression, if it fits."""

    @abc.abstractmethod
    def binary(self, operator: ast.operator, left: Expr, right: Expr, node: ast.expr) -> Expr:
        """A binary operator on translated operands."""

    @abc.abstractmethod
    def ordered(self, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
        """`left < right` or `left <= right`, of whatever has an order."""

    @abc.abstractmethod
    def contains(
        self, collection: Expr, element: Type, value: Expr, left: ast.expr, node: ast.expr
    ) -> Expr:
        """`value in collection`; an int outside the element range is simply not in it."""

    @abc.abstractmethod
    def field_of(self, base: Expr, node: ast.Attribute) -> Expr:
        """A field of a record, or one that every variant of a union has."""

    @abc.abstractmethod
    def is_lazy(self, node: ast.expr) -> bool:
        """True for a generator, or a call that returns an iterator."""

    @abc.abstractmethod
    def stream(self, node: ast.expr, hint: Type | None = None) -> context.LazyIterable:
        """The elements of any iterable. A list comprehension is for one who takes them all."""

    @abc.abstractmethod
    def listed(self, node: ast.expr, expected: Type | None = None) -> Expr:
        """The elements of any iterable as a sequence, whose order may be an accident."""

    @abc.abstractmethod
    def source_of(self, node: ast.expr) -> Expr:
        """Translate the source of a loop: a collection, the keys of a map, or a range."""

    @abc.abstractmethod
    def binders_of(
        self, generators: list[ast.comprehension]
    ) -> contextlib.AbstractContextManager[tuple[Binder, ...]]:
        """Binders for the `for ... in ... if ...` parts; the names are bound within the context."""

    @abc.abstractmethod
    def inline_value(self, target: InlineTarget, node: ast.Call, *, tested: bool = False) -> Expr:
        """A call of a helper that has a value and no effects."""

    @abc.abstractmethod
    def block(self, nodes: Sequence[ast.stmt], result: Result) -> tuple[list[Stmt], bool]:
        """Translate statements in a row; True where every way through ends in a jump."""

    @abc.abstractmethod
    def statement(self, node: ast.stmt) -> list[Stmt]:
        """Translate one statement that does not jump."""

    @abc.abstractmethod
    def assign_local(self, target: ast.Name, value: Expr, annotated: Type | None) -> Stmt:
        """Store a value to a name, which gets a local if it has none."""

    @abc.abstractmethod
    def store_local(self, name: str, value: Expr, node: ast.expr) -> Stmt:
        """Bind a local; its type grows to hold the value."""

    @abc.abstractmethod
    def bind_local(self, name: str, expr: Expr, out: list[Stmt], node: ast.AST) -> Local:
        """Bind a fresh local to a value."""

    @abc.abstractmethod
    def pattern(self, node: ast.pattern, subject: Expr, source: ast.expr) -> context.PatternMatch:
        """Translate a pattern against a subject."""


def _names_in(code: CodeType) -> tuple[str, ...]:
    return *code.co_names, *code.co_varnames, *code.co_cellvars, *code.co_freevars


@lru_cache(maxsize=8192)
def _compiled(node: ast.expr, path: str) -> CodeType:
    return compile(ast.Expression(node), path, "eval")


@dataclasses.dataclass(frozen=True)
class InlineTarget:
    """A function to inline; for a method, the class that defines it and what it is called on."""

    function: Callable[..., Any]
    owner: type | None
    spec: context.SpecReference | None
    bound: bool = dataclasses.field(default=False, kw_only=True)  # a method of a record
    prepare: Callable[[Builder], None] | None = dataclasses.field(default=None, compare=False)


@dataclass(eq=False)
class Closure:
    """A lambda or a method of the spec, and the body in which it is written."""

    node: ast.Lambda | ast.Attribute
    owner: Builder
    running: bool = False


Result = str | None
"""The local that receives a helper's return value; None in a procedure or an action."""


class Intrinsic(abc.ABC):
    """A function that only the compiler has, for the syntax that it writes itself."""

    @abc.abstractmethod
    def call(self, body: Builder, node: ast.Call) -> Expr:
        """Translate a call."""
