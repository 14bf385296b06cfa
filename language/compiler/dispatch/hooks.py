"""The points at which the core calls an extension. See `base/hooks.py`."""

from __future__ import annotations

import ast
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import asdict, astuple
from enum import Enum
from typing import Any, NoReturn, TypeVar

from ...base.hooks import hook
from ...ir.analysis.commutativity import LoopOrderAnalysis
from ...ir.nodes import Assign, Binder, Expr, Fold, For, Local, Op, SourceSpan, Stmt, Var
from ...ir.types import RecordType, Type, UnionType
from ...ir.unions import family, is_mixed, variant_for
from ...ir.walk import parts_of
from ...schema.shape import SpecSchema
from ...schema.tables import SpecFeature
from ...syntax import imports
from ...syntax.forms import HEAP_FUNCTIONS, appends_to_source
from ...syntax.nodes import CallInTry, Comprehending
from ..analysis import loop_elements
from ..core import context, symbols
from ..core.alias_facts import Facts
from ..core.builder import Builder, Closure, InlineTarget
from ..core.typing_rules import has_default, typed_dict, without_none
from . import blocks

N = TypeVar("N")


def _with_addresses(body: Builder) -> bool:
    return body.unit.lost is not None


def _has_special_methods(body: Builder) -> bool:
    return SpecFeature.SPECIAL in body.shape.resolver.features


def _has_chains(body: Builder) -> bool:
    return SpecFeature.CHAINS in body.shape.resolver.features


def _reads_default_dict(_: Builder, root: object) -> bool:
    return any(has_default(one.type) for one in parts_of(root) if type(one) in (Var, Local))


def _reads_most_common(_: Builder, node: ast.Subscript) -> bool:
    match node.value:
        case ast.Subscript(ast.Call(ast.Attribute(attr="most_common"))):
            return True
    return False


def _may_know_keys(body: Builder, node: ast.Call | ast.BinOp) -> bool:
    """False unless an expression or its first operand may be a dict whose keys the source shows."""
    if isinstance(node, ast.BinOp):
        parts = [node.left]
    else:
        parts = [node, getattr(node.func, "value", node), *node.args[:1]]
    for one in parts:
        if (
            type(getattr(body.names.get(getattr(one, "id", "")), "value", None))
            is context.KeywordArguments
        ):
            return True
        if isinstance(one, ast.Call) and (
            getattr(one.func, "attr", "") == "_asdict" or body.called(one) in (asdict, astuple)
        ):
            return True
    return symbols.has_typed_dicts(body)


def _may_be_record(_: Builder, node: ast.Dict, expected: Type | None) -> bool:
    return bool(typed_dict(expected)) or not all(node.keys) or len(node.keys) > 1


def _calls_heapq(body: Builder, node: ast.Call) -> bool:
    function = imports.global_named(body.function, node.func)
    return any(function is one for one in HEAP_FUNCTIONS)


def _calls_itself(body: Builder, loop: ast.For) -> bool:
    called = (one.func for one in ast.walk(loop) if isinstance(one, ast.Call))
    return any(getattr(one, "attr", getattr(one, "id", "")) == body.node.name for one in called)


@hook("addresses", when=_with_addresses)
def request_addresses(body: Builder, call: ast.Call | None = None) -> None:
    """Give a body the function with its requests, if the unit is translated with addresses."""


@hook("addresses")
def as_requested(body: Builder, node: ast.expr, value: Expr) -> Expr:
    """The value of a node in the form that its user wants."""


@hook("addresses", when=lambda body: body.unit.routes)
def objects_at(body: Builder, value: Expr, node: ast.expr) -> Expr:
    """A value with the objects in place of their addresses."""
    return value


@hook("addresses", when=_with_addresses)
def same_object(body: Builder, left: Expr, right: Expr, node: ast.expr) -> Expr | None:
    """`left is right` for two objects of the state. None if their addresses cannot tell."""
    return None


@hook("addresses", when=_with_addresses)
def kept_as_address(body: Builder, local: str, value: Expr, target: ast.expr) -> Expr:
    """The value for a local. A name that stands for several objects in turn keeps an address."""
    return value


@hook("addresses")
def addressed_statement(
    body: Builder, node: ast.stmt, out: list[Stmt], emit: Callable[[ast.stmt], None]
) -> ast.stmt:
    """The rest of a statement, once its second names and its receiver have been dealt with."""


@hook("addresses", when=_with_addresses)
def branch_on_move(body: Builder, node: ast.stmt, rest: Sequence[ast.stmt]) -> ast.If | None:
    """A statement as a branch on what it does to a name that is changed later, if there is one."""
    return None


@hook("addresses", when=_with_addresses)
def loop_element(body: Builder, node: ast.For, source: Expr) -> loop_elements.LoopElement | None:
    """The element of a loop that begins by naming it by its key or index."""
    return None


@hook("library.bounded_deques")
def require_direct_deques(body: Builder) -> None:
    """Refuse the uses that would carry `maxlen` to another object, or lose it."""


@hook(
    "library.bounded_deques",
    when=lambda _, record: any(getattr(one, "slides", False) for _, one in record.fields),
)
def require_default_deques(body: Builder, record: RecordType, given: dict[str, ast.expr]) -> None:
    """Refuse a new record with another deque in such a field."""


@hook("library.bounded_deques")
def deque_limit(body: Builder, queue: ast.expr) -> int:
    """The `maxlen` of a variable or field, or 0."""


@hook("library.bounded_deques")
def bounded_append(body: Builder, node: ast.stmt) -> list[ast.stmt] | None:
    """The statements that an append to such a variable stands for; None for any other."""


@hook("library.caches")
def cached_attribute(body: Builder, node: ast.Attribute) -> Expr:
    """Inline a `cached_property`. It cannot read the state, and its value cannot be changed."""


@hook("library.caches")
def refuse_cached_state(body: Builder, node: ast.Attribute) -> None:
    """Refuse a read of a variable if it is inside a `cached_property`."""


@hook("library.caches")
def cached_call(body: Builder, function: Any, node: ast.Call) -> Expr:
    """Inline the function inside a cache."""


@hook("closures")
def call_lambda(body: Builder, closure: Closure, node: ast.Call) -> Expr:
    """The value of a call."""


@hook("comprehension_effects")
def collecting_loop(body: Builder, written: Comprehending) -> tuple[list[ast.stmt], ast.expr]:
    """Statements that collect the elements, and an expression for the collection."""


@hook("comprehension_effects")
def discarding_loop(body: Builder, written: ast.ListComp) -> ast.stmt:
    """The loop of a comprehension that is run only for the call in it."""


@hook("comprehension_effects")
def searching_loop(
    body: Builder, written: ast.GeneratorExp, stop: bool
) -> tuple[list[ast.stmt], ast.expr]:
    """Like `collected` for `any`, which stops at True, and for `all`, which stops at False."""


@hook("constructors")
def run_constructor(
    body: Builder, kind: RecordType, method: Any, given: Mapping[str, Expr], node: ast.Call
) -> Expr:
    """The record after a call of a method, before which only the `given` fields have values."""


@hook("library.counters")
def compare_counters(body: Builder, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`==`, `<=` or `<`. An absent key counts as 0."""


@hook("library.counters")
def augment_counter(body: Builder, node: ast.AugAssign) -> list[Stmt]:
    """An operator with `=`, in place."""


@hook("library.counters")
def sum_of_counters(body: Builder, start: Expr, source: ast.expr, node: ast.expr) -> Expr:
    """`sum(source, start)`. Each step drops negative counts, so the order matters."""


@hook("library.counters", when=_reads_most_common)
def top_count(body: Builder, node: ast.Subscript) -> Expr | None:
    """`c.most_common(1)[0][1]`, to which a tie makes no difference. None for anything else."""
    return None


@hook("library.default_dicts", when=_reads_default_dict)
def insert_defaults(body: Builder, root: N) -> N:
    """A translated unit with the insertions that its reads make."""
    return root


@hook("exceptions")
def call_in_try(body: Builder, node: CallInTry) -> list[Stmt]:
    """Inline a helper whose exceptions are caught."""


@hook("exceptions")
def unused_result(body: Builder, kind: Type) -> Expr:
    """A value for a result that is never read."""


@hook(
    "floats",
    when=lambda body, node: any(symbols.is_real(body, x) for x in (node.left, *node.comparators)),
)
def compare_floats(body: Builder, node: ast.Compare) -> Expr | None:
    """A comparison with a float; None for any other, and for those that `quotients.py` makes."""
    return None


@hook("floats", when=lambda body, _, value: symbols.is_real(body, value))
def name_float(body: Builder, target: ast.Name, value: ast.expr) -> list[Stmt] | None:
    """`rate = bad / total`. None unless the value is a float, and the name has no other."""
    return None


@hook(
    "floats",
    when=lambda function: (
        getattr(function, "__module__", "") in ("math", "math.integer", "statistics")
    ),
)
def has_partial_domain(function: object) -> bool:
    """True for those of these functions that may raise a ValueError."""
    return False


@hook(
    "floats",
    when=lambda body, _, left, right: any(symbols.is_quotient(body, x) for x in (left, right)),
)
def compared_operands(
    body: Builder, op: ast.cmpop, left: ast.expr, right: ast.expr
) -> tuple[Expr, Expr]:
    """The operands of `<` and its relatives. `votes > n / 2` becomes `votes > n // 2`."""
    return body.expression(left), body.expression(right)


@hook("floats", when=lambda body, node: any(symbols.is_real(body, one) for one in node.args))
def truncated(body: Builder, node: ast.Call) -> Expr | None:
    """`int(x)` of a float."""
    return None


@hook("floats")
def revise_infinity(body: Builder, met: ast.expr) -> NoReturn:
    """Rewrite the function in which an infinity was met, or refuse it."""


@hook("floats")
def sum_of_floats(
    body: Builder, binders: tuple[Binder, ...], value: Expr, node: ast.GeneratorExp
) -> Expr:
    """`sum` of values that may be infinite."""


@hook("generators")
def list_generator(body: Builder, target: InlineTarget, node: ast.Call) -> Expr:
    """A call of a generator whose elements are all taken."""


@hook("generators")
def take_iterator(
    body: Builder, target: InlineTarget, node: ast.Call, made: Expr, *, may_fail: bool
) -> Expr:
    """The list for a helper's iterator. Refuses a caller that could tell them apart."""


@hook("generators")
def search_generator(body: Builder, node: ast.Call, target: InlineTarget, *, stop: bool) -> Expr:
    """`any` over a generator, which stops at True, or `all`."""


@hook("generators")
def in_generator(body: Builder, node: ast.Compare) -> Expr:
    """`x in generator()`, which stops at the first match."""


@hook("library.heaps", when=_calls_heapq)
def heap_method(body: Builder, node: ast.Call) -> ast.Call | None:
    """A call of `heapq` as one of a method that is marked with `heap`; None for other calls."""
    return None


@hook("library.heaps")
def changed_heap(
    block: blocks.PureBlock, old: Expr, name: str, node: ast.Call
) -> tuple[Expr, Expr | None]:
    """The new list, and the element that was popped."""


@hook("insertion_order")
def has_key_order(body: Builder, name: str, node: ast.expr, root: object) -> bool:
    """True if the order of a dict that a unit runs over can be known."""


@hook("insertion_order")
def rekeying(
    shape: SpecSchema, name: str, units: Sequence[object], listings: set[context.OrderedKeys]
) -> Assign | None:
    """A store that may add a key to a variable, or remove one."""


@hook("insertion_order")
def ordered_keys(body: Builder, whole: Expr, node: ast.expr) -> Expr | None:
    """The keys of a dict in order. None if that is unknown, or comes from a set."""


@hook("introspection", when=lambda body, node: symbols.subject_of(body, node.value))
def class_name(body: Builder, node: ast.Attribute) -> Expr | None:
    """`type(x).__name__`; None for the name of anything else."""
    return None


@hook("introspection", when=lambda body, node: symbols.subject_of(body, node.slice))
def entry_for_class(body: Builder, node: ast.Subscript) -> Expr | None:
    """`TABLE[type(x)]`, or the same of a display of constants; None for other subscripts."""
    return None


@hook("introspection")
def same_class(body: Builder, left: ast.expr, right: ast.expr, node: ast.expr) -> Expr:
    """The test that two expressions give one class."""


@hook("introspection")
def by_class(body: Builder, node: ast.expr, use: Callable[[type], Expr]) -> Expr:
    """Apply `use` to the class that `type(x)` gives."""


@hook("iterators")
def name_iterator(body: Builder, source: ast.expr) -> None:
    """Turn an iterator into a list and an index, if only `next` and `in` read it. Else returns."""


@hook(
    "iterators",
    when=lambda body, node: symbols.endless_function(body, node.iter) or appends_to_source(node),
)
def as_while(body: Builder, node: ast.For, emit: Callable[[ast.stmt], None]) -> ast.stmt | None:
    """A loop over an endless iterator, or over a list that it appends to, as a `while`."""
    return None


@hook("iterators")
def fold_pairs(body: Builder, fold: Fold, node: ast.GeneratorExp, at: int) -> Expr | None:
    """`any`, `all` or `sum` whose `for` at an index takes the pairs of a set; else None."""


@hook("iterators", when=lambda body, node: body.called(node) is zip)
def unzipped(body: Builder, node: ast.expr) -> Expr | None:
    """The right side of `a, b = zip(*pairs)`, whose columns need no common type; else None."""
    return None


@hook("linked_records", when=_has_chains)
def outermost_level(body: Builder, value: Expr, node: ast.expr) -> Expr:
    """A chain in its outermost type. Any other value is returned as it is."""
    return value


@hook("linked_records", when=_has_chains)
def at_level(body: Builder, value: Expr, target: Type, node: ast.expr) -> Expr:
    """A chain at the level of a target. Any other value is returned as it is."""
    return value


@hook("messages")
def printed(body: Builder, node: ast.Call) -> list[Stmt]:
    """Translate `print(...)` or `log.info(...)`, of which a check only computes the values."""


@hook("messages")
def evaluate_message(body: Builder, call: ast.Call) -> list[Stmt]:
    """Statements that fail where the arguments of a call do."""


@hook("messages")
def evaluate_reason(body: Builder, call: ast.Call) -> list[Stmt]:
    """Statements that fail where the reason of a `require` does."""


@hook("mixed_values")
def mixed_type(
    body: Builder, kinds: Sequence[Type], node: ast.AST, *, items: bool = False
) -> Type | None:
    """A type for the values of some types that have no `join`; None if they cannot mix."""


@hook("mixed_values")
def prepare_mixed(body: Builder, value: Expr, target: Type, node: ast.expr) -> Expr:
    """A value that is about to be converted, in a spec with mixed values."""


@hook("mixed_values")
def enter_mixed(body: Builder, value: Expr, target: UnionType, node: ast.expr) -> Expr:
    """A value in the form that a union keeps it in."""


@hook("mixed_values", when=lambda _, value, like: family(like) and variant_for(value.type, like))
def mixed_part(body: Builder, value: Expr, like: Type) -> Expr:
    """A mixed value as its collection of the family of a type, if it has one."""
    return value


@hook("mixed_values", when=lambda _, value: is_mixed(value.type))
def mixed_collection(body: Builder, value: Expr, node: ast.expr, method: str = "__iter__") -> Expr:
    """A mixed value as the collection that has a method. Any other value stays as it is."""
    return value


@hook("mixed_values", when=lambda _, value: is_mixed(value.type))
def refuse_mixed(body: Builder, value: Expr, node: ast.expr) -> None:
    """Refuse a mixed value as a collection, if no store so far has put one into it."""


@hook("mixed_values", when=lambda _, kind: is_mixed(without_none(kind)))
def require_exact(body: Builder, kind: Type, node: ast.AST) -> None:
    """Refuse a use that tells True from 1, or a member from its value, if a union cannot."""


@hook("mixed_values")
def refuse_mixed_change(body: Builder, node: ast.AugAssign) -> None:
    """Refuse `+=` and its kind if they take a mixed value as a collection that can change."""


@hook("mixed_values")
def by_mixed_variant(
    body: Builder, value: Expr, able: list[RecordType], use: Callable[[Expr], Expr], node: ast.expr
) -> Expr:
    """Apply `use` to the content of a mixed value. Variants that are not `able` trap."""


@hook("mixed_values")
def printable_variants(body: Builder, kind: UnionType, node: ast.AST) -> list[RecordType]:
    """The variants that can be formatted. An int cannot if it may stand for a bool."""


@hook("mixed_values")
def compare_mixed(body: Builder, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`<` or `<=` of two values of one union. Both must be of one plain type, or numbers."""


@hook("library.operator_functions", when=lambda _, node: isinstance(node.func, ast.Subscript))
def operator_from_table(body: Builder, node: ast.Call) -> Expr | None:
    """`OPS[sign](a, b)`, for a constant dict of operators; None for any other call."""
    return None


@hook("order_trials")
def try_orders(body: Builder, root: N, doubts: context.OrderRiskLoops) -> N:
    """A unit with the checks."""


@hook("patterns")
def base_class_pattern(
    body: Builder, node: ast.MatchClass, subject: Expr, source: ast.expr
) -> context.PatternMatch:
    """A pattern of a class with subclasses."""


@hook("recursion")
def enter_recursion(body: Builder, child: Builder, node: ast.Call) -> None:
    """Count a recursive call, and cut it off if it is beyond the limit."""


@hook("recursion")
def declared_result(body: Builder) -> Type:
    """The type of a call that reaches no `return`, such as one beyond the limit."""


@hook("recursion", when=_calls_itself)
def visits_in_any_order(body: Builder, loop: ast.For, source: Expr) -> bool:
    """True for the loop of `def visit(n): seen.add(n); for m in edges[n]: visit(m)`."""
    return False


@hook("special_methods", when=_has_special_methods)
def call_special(
    body: Builder, base: Expr, name: str, node: ast.expr, *args: Expr | ast.expr
) -> Expr | None:
    """The result of a special method; None if the value has none."""
    return None


@hook("special_methods")
def call_object(body: Builder, node: ast.Call) -> Expr | None:
    """The result of `__call__` of a record; None for any other call."""


@hook("special_methods", when=_has_special_methods)
def special_operator(
    body: Builder, operator: ast.operator, left: Expr, right: Expr, node: ast.expr
) -> Expr | None:
    """An operator that one of the operands defines."""
    return None


@hook("special_methods", when=_has_special_methods)
def special_comparison(
    body: Builder, operator: ast.cmpop, left: Expr, right: Expr, node: ast.expr
) -> Expr | None:
    """`<`, `<=`, `>` or `>=` of two records of a class that defines it."""
    return None


@hook("special_methods", when=_has_special_methods)
def special_length(body: Builder, value: Expr, node: ast.expr) -> Expr | None:
    """The result of `__len__`, which must not be negative."""
    return None


@hook("special_methods", when=_has_special_methods)
def sort_key(body: Builder, value: Expr, op: Op, node: ast.expr) -> Expr:
    """The fields that order a record with `__lt__` or `compare=False`; else the value itself."""
    return value


@hook("special_methods", when=_has_special_methods)
def has_computed_order(body: Builder, kind: Type) -> bool:
    """True for a record that its own methods order by more than its fields."""
    return False


@hook("special_methods")
def computed_key(body: Builder, value: Expr, node: ast.expr) -> Expr | None:
    """The int, or tuple of ints, that `__lt__` computes of a record; None if it does otherwise."""


@hook("special_methods", when=_has_special_methods)
def require_equality(body: Builder, kind: Type, node: ast.expr) -> None:
    """Refuse to compare values with a record in them whose `==` is not that of its fields."""


@hook("special_methods")
def require_equal_ties(body: Builder, kind: Type, node: ast.expr) -> None:
    """Refuse keys that can tie and yet differ. `nlargest` and `nsmallest` are not stable then."""


@hook("special_methods", when=_has_special_methods)
def special_statement(body: Builder, node: ast.stmt) -> ast.stmt:
    """`x[k] = v`, `del x[k]` or `x += y` as the call of the method that a record has for it."""
    return node


@hook("strings")
def apply_to_scalars(
    body: Builder, node: ast.expr, function: Callable[..., Any], *values: Expr
) -> Expr:
    """A function of scalars and tuples of scalars."""


@hook("strings")
def call_on_scalars(
    body: Builder, function: Callable[..., Any], node: ast.Call, *first: Expr
) -> Expr:
    """A call of a function of strings; `first` is the receiver of a method."""


@hook("strings")
def string_subscript(body: Builder, text: Expr, node: ast.Subscript) -> Expr:
    """A character or a slice."""


@hook("tabulation")
def tabulated(
    body: Builder,
    node: ast.expr,
    function: Callable[..., Any],
    *values: Expr,
    most: int = ...,
    advice: str = ...,
) -> Expr:
    """The result of a pure function of Python on scalars."""


@hook("tabulation")
def constant_at(block: blocks.PureBlock, index: Expr, values: list[Any], kind: Type) -> Expr:
    """The constant at an index that is known to be valid."""


@hook("unrolling")
def unrolled(body: Builder, loop: For, flags: Collection[str], node: ast.While) -> tuple[Stmt, ...]:
    """The rounds of a loop over `range(n)`, which ends by setting one of the flags."""


@hook("worklists", when=lambda body, node: symbols.whiles(body, node))
def computes_closure(body: Builder, node: ast.Call | ast.For) -> bool:
    """True for the `pop`, or an inner loop, of a closure computation."""
    return False


@hook("worklists")
def any_element(block: blocks.PureBlock, source: Expr, loop: SourceSpan) -> Local:
    """An element of a collection. The `while` at a place will be tried with each."""


@hook("constant_tables")
def constant_table(body: Builder, value: Any, node: ast.expr, expected: Type | None = None) -> Expr:
    """A constant as an expression."""


@hook("constant_tables")
def type_of_constants(body: Builder, values: Sequence[Any], node: ast.expr) -> Type:
    """The least type of some constants."""


@hook("slicing")
def sliced(body: Builder, items: Expr, cut: ast.Slice, node: ast.expr) -> Expr:
    """`items[a:b:c]`."""


@hook("slicing")
def spliced(
    block: blocks.PureBlock, items: Expr, cut: ast.expr, value: ast.expr | None
) -> tuple[Expr, Facts]:
    """A sequence after `items[cut] = value` or `del items[cut]`, and the facts of what is new."""


@hook("library.enum_values")
def member_by_value(body: Builder, members: type[Enum], node: ast.Call) -> Expr:
    """`Color(value)`. A value of no member is a trap."""


@hook("library.enum_values")
def compare_members(body: Builder, op: Op, left: Expr, right: Expr, node: ast.expr) -> Expr:
    """`a < b` or `a <= b` of members, as Python compares them."""


@hook("library.enum_values")
def member_attribute(body: Builder, member: Expr, node: ast.Attribute) -> Expr:
    """`x.name`, `x.value`, or an attribute that `__init__` gives each member."""


@hook("long_loops")
def extrapolate(
    unit: context.CompileUnit,
    loop: ast.For,
    names: Mapping[str, context.Meaning],
    before: dict[str, Type],
    left: int,
) -> Callable[[dict[str, Type]], bool]:
    """Extend the ranges of locals by the rounds that are left. The result tests each later pass."""


@hook("library.dict_iteration")
def dict_loop(
    body: Builder, node: ast.For, whole: Expr, source: ast.expr, view: str, live: bool
) -> ast.For:
    """A loop over a view of a dict, or a copy of one unless `live`, as a loop over its keys."""


@hook("library.dict_iteration")
def check_dict_loops(body: Builder, root: object) -> None:
    """Refuse the loops of a unit that change their dict, other than at the key of the round."""


@hook("loop_ties")
def judge_ties(
    body: Builder, loop: For, rounds: LoopOrderAnalysis, verdicts: context.LoopOrderVerdicts
) -> None:
    """Judge a loop over a set whose rounds may not commute, or may hide each other's failures."""


@hook("library.typed_dicts", when=_may_know_keys)
def as_display(body: Builder, node: ast.Call | ast.BinOp) -> ast.expr | None:
    """`x.copy()`, `dict(x, k=v)`, `x | {...}`, `asdict(x)` or `astuple(x)`, of a known dict."""
    return None


@hook(
    "library.typed_dicts",
    when=lambda body, node: type(node) is ast.Expr and symbols.has_typed_dicts(body),
)
def as_stores(body: Builder, node: ast.stmt) -> ast.stmt:
    """`x.update(a=1, b=2)` of a TypedDict as `x["a"], x["b"] = 1, 2`."""
    return node


@hook("library.typed_dicts", when=_may_be_record)
def with_known_keys(body: Builder, node: ast.Dict, expected: Type | None) -> Expr | ast.Dict:
    """A display as a record, if it is a TypedDict; else with its known `**x` written out."""
    return node


@hook("library.typed_dicts")
def inferred_typed_dict(body: Builder, entries: Mapping[Any, Type]) -> RecordType | None:
    """A TypedDict for a dict whose keys are names, if its values have no common type."""


@hook("library.typed_dicts")
def copied_entries(body: Builder, value: Expr, target: Type, node: ast.expr) -> Expr:
    """A TypedDict, copied into a plain dict or another TypedDict with these keys."""


@hook("library.typed_dicts", when=lambda _, node: node.keywords and not node.keywords[-1].arg)
def spread_keywords(body: Builder, node: ast.Call) -> ast.Call:
    """A call with a keyword for each of the `**fields` at its end."""
    return node


@hook("library.typed_dicts")
def gathered_keywords(
    body: Builder, given: dict[str, ast.expr], out: list[Stmt]
) -> context.LoadTimeConstant:
    """Evaluate the arguments for `**fields`."""


@hook("library.typed_dicts")
def record_of_dict(body: Builder, cls: type, kind: RecordType, node: ast.Call) -> Expr:
    """`Record(..., **d)`."""
