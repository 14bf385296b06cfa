"""Calls that have a value: builtins, records, helpers."""

from __future__ import annotations

import ast
import dataclasses
import math
import types
import typing
from collections.abc import Callable
from enum import Enum
from typing import Any, NoReturn

from ..base.diagnostics import Code
from ..declare import declarations
from ..declare.plain_classes import admitted
from ..declare.records import default_of, own_method, positional
from ..ir import dicts
from ..ir.nodes import UNTESTED, Apply, Expr, Fold, Op
from ..ir.types import (
    BOOL,
    BagType,
    DictType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    is_string,
    is_tuple,
)
from ..ir.unions import INFINITY, content, family
from ..runtime.collections import Seq, Set
from ..values.tuples import field_names
from . import (
    aliases,
    arithmetic,
    cached,
    collection_methods,
    construct,
    constructors,
    dict_making,
    dict_reads,
    eager,
    entries,
    enumerations,
    fields,
    flags,
    formulas,
    functions,
    generators,
    infinity,
    introspection,
    lambdas,
    library,
    lowering,
    members,
    mixed,
    nested,
    ordering,
    passing,
    ranges,
    refusals,
    sliding,
    special,
    streams,
    text_operations,
    texts,
    tuples,
    untested,
)
from .comprehensions import as_set, fold_bool, fold_int, set_comprehension, source_of
from .context import Body, Constant, SpecObject
from .effects import is_helper, uncached
from .expressions import (
    coerce,
    constant,
    expression,
    expression_hinted,
    expression_stored,
    int_expression,
    is_none,
    meaning,
    require_int,
    require_known,
    translate,
    unify,
)
from .inlining import Target, inline_value, method_of
from .narrowing import classes_of
from .operators import _needs_hint, ordered
from .syntax import edited
from .truths import bool_call
from .typing_rules import BLANK_LIST, BLANK_SET, describe, join

Builtin = Callable[[Body, ast.Call, Type | None], Expr]


def call(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    """Translate a call used as a value."""
    node = passing.spread(body, node)
    if called := special.called(body, node):
        return called
    target = method_of(body, node.func)
    if target is not None:
        return inline_value(body, target, node)
    if shown := entries.as_display(body, node):
        return translate(body, shown, expected)
    found = meaning(body, node.func)
    if isinstance(found, Constant):
        return _call_constant(body, found.value, node, expected)
    if isinstance(picked := node.func, ast.IfExp):
        then, orelse = (edited(node, func=one) for one in (picked.body, picked.orelse))
        return expression_hinted(body, edited(picked, body=then, orelse=orelse), None)
    if introspection.subject_of(body, node.func):
        return introspection.by_class(
            body, node.func, lambda cls: _call_constant(body, cls, node, None)
        )
    if isinstance(node.func, ast.Attribute):
        return _collection_method(body, node.func, node)
    if looked_up := library.from_table(body, node):
        return looked_up
    require_known(body, node.func)
    advice = "call a helper by its name, or a record that has `__call__`"
    body.fail(Code.CALL, f"{ast.unparse(node.func)} cannot be called", node, advice)


def _call_constant(body: Body, value: Any, node: ast.Call, expected: Type | None) -> Expr:
    searching = value is any or value is all
    if searching and (made := generators.searched(body, node, stop=value is any)) is not None:
        return made
    if isinstance(value, lambdas.Closure):
        return lambdas.call(body, value, node)
    if (made := dict_making.called(body, value, node, expected)) is not None:
        return made
    if (made := functions.call(body, value, node, expected)) is not None:
        return made
    if (made := library.call(body, value, node) or formulas.call(body, value, node)) is not None:
        return made
    builtin = _builtin(value)
    if builtin is not None:
        _refuse_keywords(body, value, node)
        made = builtin(body, node, expected)
        return ordering.counted(body.unit, made) if value is range else made
    if (
        (value is hasattr or value is getattr)
        and node.args
        and not isinstance(meaning(body, node.args[0]), SpecObject)
    ):
        return introspection.attribute(body, value, node)
    if value is float and infinity.sign_of(body, node) > 0:
        return constant(body, math.inf, node)
    if value in (math.isinf, math.isfinite):
        infinity.admit(body)
        form = f"X {'>=' if value is math.isinf else '<'} float('inf')"
        return expression(body, dict_reads.written(form, node, X=arguments(body, node, 1)[0]))
    if value is type and len(node.args) == 1:
        member = expression(body, node.args[0])
        if isinstance(member.type, EnumType) and not is_string(member.type):
            every = enumerations.listed(body, members.class_of(body, member.type), node)
            return eager.after(body, [member], every)
    refusals.refuse_call(body, value, node)
    if value in text_operations.FUNCTIONS or getattr(value, "__objclass__", None) is str:
        return text_operations.call(body, value, node)
    if isinstance(value, types.BuiltinMethodType) and type(value.__self__) is str:
        text = texts.literal(value.__self__, body.span(node))
        return text_operations.method(body, text, value.__name__, node)
    if value is typing.cast:
        made = expression(body, arguments(body, node, 2)[1])
        if not aliases.holds_live(made.type):
            return made
    if isinstance(value, typing.NewType):
        return expression_hinted(body, arguments(body, node, 1)[0], expected)
    if isinstance(value, types.MethodType) and isinstance(node.func, ast.Attribute):
        if not isinstance(value.__self__, type):
            return _collection_method(body, node.func, node)
        return inline_value(body, Target(value.__func__, None, None), members.with_receiver(node))
    if isinstance(value, type) and issubclass(value, Enum):
        return enumerations.by_value(body, value, node)
    if value is type and introspection.subject_of(body, node):
        return introspection.by_class(body, node, lambda cls: constant(body, cls, node))
    if isinstance(value, constructors.Assembler):
        return value.call(body, node)
    if admitted(value):
        return _record(body, value, node)
    if is_helper(value):
        return inline_value(body, Target(value, None, None), node)
    if is_helper(uncached(value)):
        return cached.call(body, uncached(value), node)
    name = getattr(value, "__name__", ast.unparse(node.func))
    advice = "write it as a helper of your own; docs/reference/python.md lists the built-ins"
    body.fail(Code.SUBSET, f"{name}() is outside the language", node, advice)


def _refuse_keywords(body: Body, function: Any, node: ast.Call) -> None:
    """Refuse keywords that the translation of a builtin would ignore, such as `key=`."""
    for keyword in () if function is dataclasses.replace else node.keywords:
        if keyword.arg != "default" or function not in (min, max):
            message = f"`{ast.unparse(keyword)}` in {function.__name__}() is outside the language"
            body.fail(Code.SUBSET, message, keyword)


def _builtin(value: Any) -> Builtin | None:
    for function, builtin in _BUILTINS:
        if value is function:
            return builtin
    return None


def _collection_method(body: Body, function: ast.Attribute, node: ast.Call) -> Expr:
    read = untested.iterable if function.attr in dict_reads.VIEWS else untested.operand
    base = read(body, function.value)
    if (inner := nested.collection(body, base, function.value, function.attr)) is not base:
        function = edited(function, value=lowering.named(body, inner, function.value))
        base, node = inner, edited(node, func=function)
    if hasattr(str, function.attr):
        base = mixed.taken(base, mixed.TEXT)
    if fields.typed_dict(base.type) and function.attr == "get":
        return fields.optional_entry(body, base, node)
    if isinstance(base.type, DictType | MapType):
        return dict_reads.method(body, base, node)
    if is_string(base.type):
        return text_operations.method(body, base, function.attr, node)
    if isinstance(base.type, IntType) and function.attr in ("bit_count", "bit_length"):
        return text_operations.call(body, getattr(int, function.attr), node, base)
    kinds = base.type.variants if isinstance(base.type, UnionType) else (base.type,)
    if function.attr == "_replace" and all(map(tuples.is_positional, kinds)):
        return _replace(body, members.with_receiver(node), None, named=True)
    if (found := members.use(body, base, function, node)) is not None:
        return found
    if (found := collection_methods.value(body, base, function.attr, node)) is not None:
        return found
    if isinstance(base.type, BagType) and function.attr == "count":
        (argument,) = arguments(body, node, 1)
        value = expression(body, argument, base.type.element)
        kind = IntType(0, base.type.copies)
        return Apply(kind, Op.COUNT, (base, value), span=body.span(node))
    advice = "changes such as add, remove, append are statements of their own"
    message = f"{describe(base.type)} has no method {function.attr!r} with a value"
    body.fail(Code.CALL, message, node, advice)


def arguments(body: Body, node: ast.Call, count: int) -> list[ast.expr]:
    """The positional arguments, exactly so many."""
    if len(node.args) != count or node.keywords:
        name = ast.unparse(node.func)
        body.fail(Code.CALL, f"{name}() takes {count} argument(s) here", node)
    return node.args


def _record(body: Body, cls: type, node: ast.Call) -> Expr:
    kind = body.record(cls, node)
    if missing := sorted(getattr(cls, "__abstractmethods__", ())) * (not issubclass(cls, tuple)):
        message = f"{cls.__name__} is abstract, so Python makes no instance of it"
        body.fail(Code.CALL, message, node, f"define `{missing[0]}` in {cls.__name__}")
    exact = kind.spelled == "NamedTuple" and not (
        node.keywords or getattr(cls, "_field_defaults", None)
    )
    node = tuples.unstarred(body, node, len(kind.fields) if exact else None)
    if init := own_method(cls, "__init__"):
        return constructors.run(body, kind, init, {}, node)
    if node.keywords and node.keywords[-1].arg is None:
        return _record_of_dict(body, cls, kind, node)
    given = _by_name(body, cls, node)
    sliding.require_defaults(body, kind, given)
    defaults = {name: default_of(cls, name) for name, _ in kind.fields if name not in given}
    args = {}
    for name, field in kind.fields:
        label = f"{kind.name}.{name}"
        if name in given:
            value = expression_stored(body, given[name], field, label)
            if isinstance(value.type, OptionType) and isinstance(given[name], ast.Constant):
                value = expression(body, given[name], field)
            args[name] = coerce(body, value, field, given[name], label)
        elif defaults[name] is not dataclasses.MISSING:
            changeable = kind.spelled == "mutable" and isinstance(defaults[name], list | set | dict)
            if changeable and default_of(cls, name) is defaults[name]:
                advice = "have its `default_factory` make a copy"
                body.fail(Code.ALIAS, f"every {label} would be the same object", node, advice)
            args[name] = _plain(body, defaults[name], field, node)
        elif _is_argument(cls, name) or not own_method(cls, "__post_init__"):
            body.fail(Code.CALL, f"{kind.name} needs a value for {name!r}", node)
    return _finished(body, kind, args, node)


def _record_of_dict(body: Body, cls: type, kind: RecordType, node: ast.Call) -> Expr:
    """`Record(..., **d)`. It traps for a key too many or too few, where Python raises."""
    *named, last = node.keywords
    block, taken = lowering.Block(body, node), _by_name(body, cls, edited(node, keywords=named))
    whole = block.let(untested.operand(body, last.value))
    plain = isinstance(whole.type, DictType) and is_string(whole.type.key)
    if not plain or aliases.holds_live(dicts.type_of(whole).value):
        _refuse_spread(body, cls, last)
    source = lowering.named(body, whole, last.value)
    names = [one for one in field_names(cls) if one not in taken and _is_argument(cls, one)]
    others = dict_reads.written(f"all(_key in {tuple(names)!r} for _key in D)", last, D=source)
    _require_keys(block, expression(body, others), f"{cls.__name__} gets a key too many")
    for name in names:
        present = expression(body, dict_reads.written(f"{name!r} in D", last, D=source))
        value = expression(body, dict_reads.written(f"dict(D)[{name!r}]", last, D=source))
        if (default := default_of(cls, name)) is dataclasses.MISSING:
            _require_keys(block, present, f"{cls.__name__} gets no value for {name}")
        else:
            field = dict(kind.fields)[name]
            if aliases.holds_live(field):
                _refuse_spread(body, cls, last)
            value = block.either(present, value, _plain(body, default, field, node))
        named.append(ast.keyword(name, lowering.named(body, block.let(value), last.value)))
    return block.done(_record(body, cls, edited(node, keywords=named)))


def _require_keys(block: lowering.Block, test: Expr, message: str) -> None:
    """Trap like the reference does for a `TypeError`, unless a test holds."""
    found = block.either(test, construct.truth(True), construct.none(OptionType(BOOL)))
    if isinstance(found.type, OptionType):
        block.local(Apply(BOOL, Op.NARROW, (found,), label=UNTESTED + message, span=block.span))


def _refuse_spread(body: Body, cls: type, keyword: ast.keyword) -> NoReturn:
    first, text = (*field_names(cls), "field")[0], ast.unparse(keyword.value)
    message = "`**` must come last, with a dict from strings to values that cannot change"
    advice = f'name the fields: `{cls.__name__}({first}={text}["{first}"], ...)`'
    body.fail(Code.CALL, message, keyword, advice)


def _is_argument(cls: type, field: str) -> bool:
    return not dataclasses.is_dataclass(cls) or cls.__dataclass_fields__[field].init


def _finished(body: Body, kind: RecordType, args: dict[str, Expr], node: ast.Call) -> Expr:
    if kind.spelled != "NamedTuple" and (after := special.method(body, kind, "__post_init__")):
        return constructors.run(body, kind, after, args, edited(node, args=[], keywords=[]))
    return Apply(kind, Op.RECORD, tuple(args.values()), span=body.span(node))


def _plain(body: Body, value: Any, kind: Type, node: ast.expr) -> Expr:
    from .initial import plain_value

    return plain_value(body, value, kind, node)


def _by_name(body: Body, cls: type, node: ast.Call) -> dict[str, ast.expr]:
    names, what = positional(cls), cls.__name__
    if len(node.args) > len(names) or any(isinstance(a, ast.Starred) for a in node.args):
        body.fail(Code.CALL, f"{what} takes {len(names)} value(s): {', '.join(names)}", node)
    given = dict(zip(names, node.args, strict=False))
    for keyword in node.keywords:
        if keyword.arg is None:
            _refuse_spread(body, cls, keyword)
        if (
            keyword.arg not in field_names(cls)
            or keyword.arg in given
            or not _is_argument(cls, keyword.arg)
        ):
            body.fail(Code.CALL, f"{what} has no further field {keyword.arg!r}", node)
        given[keyword.arg] = keyword.value
    return given


def _replace(body: Body, node: ast.Call, expected: Type | None, named: bool = False) -> Expr:
    if len(node.args) != 1:
        body.fail(Code.CALL, "replace(record, field=value, ...)", node)
    base = untested.operand(body, node.args[0])
    if isinstance(base.type, UnionType):
        names = [keyword.arg or "" for keyword in node.keywords]
        able = [one for one in base.type.variants if all(map(one.field, names))]
        # What `_replace` raises depends on the version of Python, and a handler may catch it.
        able = able if able and not named else list(base.type.variants)
        return untested.by_variant(
            body,
            base,
            able,
            lambda one: _replaced(body, one, node, named),
            node.args[0],
            ", ".join(names),
        )
    return _replaced(body, base, node, named)


def _replaced(body: Body, base: Expr, node: ast.Call, named: bool) -> Expr:
    if not isinstance(base.type, RecordType):
        body.fail(Code.TYPE, f"a record is needed, this is {describe(base.type)}", node.args[0])
    if tuples.is_positional(base.type) and not named:
        advice = f"write `{ast.unparse(node.args[0])}._replace(...)`"
        body.fail(Code.CALL, "replace() is for dataclasses", node, advice)
    cls = members.class_of(body, base.type)
    if own_method(cls, "__init__") or not all(_is_argument(cls, n) for n, _ in base.type.fields):
        message = f"the arguments of {cls.__name__} are not its fields"
        body.fail(Code.CALL, message, node, "call the class")
    given = {k.arg: k.value for k in node.keywords}
    span = body.span(node)
    args = []
    for name, field in base.type.fields:
        if name in given:
            new = given.pop(name)
            value = (
                expression_hinted(body, new, field)
                if is_none(new) or _needs_hint(new)
                else expression(body, new)
            )
            args.append(coerce(body, value, field, node, f"{base.type.name}.{name}"))
        else:
            args.append(Apply(field, Op.FIELD, (base,), name=name, span=span))
    if given:
        body.fail(Code.CALL, f"{base.type.name} has no field {next(iter(given))!r}", node)
    made = _finished(body, base.type, dict(zip(dict(base.type.fields), args, strict=True)), node)
    return eager.after(body, [base], made) if len(node.keywords) == len(args) else made


def _len(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    (argument,) = arguments(body, node, 1)
    return _length(body, untested.operand(body, argument), node)


def _length(body: Body, collection: Expr, node: ast.Call) -> Expr:
    (argument,) = node.args
    if own := special.length(body, collection, node):
        return own
    variants = getattr(collection.type, "variants", ())
    if any(family(content(one)) for one in variants):
        able = [one for one in variants if family(content(one)) or is_string(content(one))]
        return nested.by_variant(body, collection, able, lambda one: _length(body, one, node), node)
    collection = mixed.taken(collection, mixed.TEXT)
    if tuples.is_positional(collection.type):
        return eager.after(body, [collection], construct.integer(len(tuples.parts(collection))))
    if is_string(collection.type) or flags.is_flag(body, collection):
        return text_operations.applied(body, node, len, collection)
    if isinstance(collection.type, DictType):
        return dicts.size(collection, body.span(node))
    if isinstance(collection.type, MapType):
        collection = construct.domain(collection.type.key)
    if not isinstance(collection.type, SetType | SeqType | BagType):
        body.fail(
            Code.TYPE,
            f"{describe(collection.type)} has no length",
            argument,
            "`len` takes a collection or a string",
        )
    size = construct.size(collection, body.span(node))
    return construct.opaque(size) if body.shape.unfolded else size


def _generator(body: Body, node: ast.Call) -> ast.GeneratorExp:
    """The generator argument; a collection stands for its elements."""
    if len(node.args) != 1:
        name = ast.unparse(node.func)
        body.fail(Code.CALL, f"write {name}(... for x in ...)", node)
    (argument,) = node.args
    if isinstance(argument, ast.GeneratorExp):
        return argument
    name = "element"
    part = ast.comprehension(ast.Name(name, ast.Store()), argument, [], 0)
    whole = ast.GeneratorExp(ast.Name(name, ast.Load()), [part])
    for made in (whole, whole.elt, part.target):
        ast.copy_location(made, argument)
    return whole


def _any(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    return fold_bool(body, Fold.ANY, _generator(body, node))


def _all(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    return fold_bool(body, Fold.ALL, _generator(body, node))


def _sum(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    return fold_int(body, Fold.SUM, _generator(body, node), None)


def _extreme(fold: Fold, op: Op) -> Builtin:
    def build(body: Body, node: ast.Call, expected: Type | None) -> Expr:
        if len(node.args) > 1 and node.keywords:
            name = ast.unparse(node.func)
            body.fail(Code.CALL, f"{name}() of several values takes no keyword", node)
        if len(node.args) > 1:
            result = untested.operand(body, node.args[0])
            endless = INFINITY.name in body.shape.resolver.records and any(
                mixed.may_be_infinite(expression(body, one)) for one in node.args
            )
            if endless or isinstance(result.type, EnumType | NodeType):
                return _extreme_member(body, op, result, node)
            result = _plain_int(body, result, node.args[0])
            for argument in node.args[1:]:
                args = [result, _plain_int(body, untested.operand(body, argument), argument)]
                result = construct.arithmetic(op, args, body.span(node))
            return result
        defaults = [k.value for k in node.keywords if k.arg == "default"]
        generator = _generator(body, node)
        return fold_int(body, fold, generator, defaults[0] if defaults else None)

    return build


def _plain_int(body: Body, value: Expr, node: ast.expr) -> Expr:
    """An operand of `min` or `max`, which return a bool as it is."""
    if value.type == BOOL:
        advice = f"write `int({ast.unparse(node)})`"
        body.fail(Code.TYPE, "the result would be either bool or int", node, advice)
    return require_int(body, value, node)


def _extreme_member(body: Body, op: Op, first: Expr, node: ast.Call) -> Expr:
    """min(a, b), max(a, b) of members or nodes that have an order; of equal ones the first."""
    result = first
    for argument in node.args[1:]:
        other = untested.operand(body, argument)
        pair = (other, result) if op is Op.MIN else (result, other)
        test = ordered(body, Op.LT, *pair, node)
        result = construct.conditional(test, *unify(body, other, result, node), body.span(node))
    return result


def _isinstance(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    subject_node, classes = arguments(body, node, 2)
    subject = expression(body, subject_node)
    span = body.span(node)
    guard: list[Expr] = []
    if isinstance(subject.type, OptionType):
        guard = [construct.negation(Apply(BOOL, Op.IS_NONE, (subject,), span=span))]
        subject = Apply(subject.type.inner, Op.NARROW, (subject,), span=span)
    if (decided := introspection.is_instance(body, subject.type, classes)) is not None:
        test = construct.junction(Op.AND, [*guard, construct.truth(decided, span)], span)
        return eager.after(body, guard or [subject], test)
    named = classes_of(body, classes)
    subject = mixed.testable(body, subject, named, subject_node)
    if isinstance(subject.type, RecordType) and not is_tuple(subject.type):
        known = construct.truth(subject.type in named, span)
        return eager.after(
            body, [] if guard else [subject], construct.junction(Op.AND, [*guard, known], span)
        )
    if not isinstance(subject.type, UnionType):
        body.fail(
            Code.TYPE,
            f"{describe(subject.type)} is not a record",
            subject_node,
            "leave the test out: the declared type decides it",
        )
    tests = [
        Apply(BOOL, Op.IS, (subject,), name=variant.name, span=span)
        for variant in named
        if subject.type.tag(variant.name) is not None
    ]
    either = construct.junction(Op.OR, tests, span)
    return construct.junction(Op.AND, [*guard, either], span)


def _range(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    if len(node.args) not in (1, 2):
        body.fail(Code.SUBSET, "range(last) or range(first, last)", node)
    values = [int_expression(body, argument) for argument in node.args]
    first, last = values if len(values) == 2 else (construct.integer(0), values[0])
    return ranges.span_of(body, first, last, node)


def _set(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    function = getattr(meaning(body, node.func), "value", None)
    if not node.args:
        made = _empty(body, node, expected if isinstance(expected, SetType) else BLANK_SET)
    elif isinstance(argument := arguments(body, node, 1)[0], ast.GeneratorExp):
        made = set_comprehension(body, argument, expected)
    else:
        made = as_set(body, argument)
    facts = frozenset([aliases.FROZEN] if function is frozenset else [])
    made = aliases.marked(body, made, node, facts)
    return ordering.marked(body.unit, made, loose=function is not Set)


def _sequence(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    if not node.args:
        return _empty(body, node, expected if isinstance(expected, SeqType) else BLANK_LIST)
    made = streams.listed(body, arguments(body, node, 1)[0])
    facts = frozenset({aliases.UNKNOWN, ordering.CONVERTED})  # It freezes elements.
    return aliases.marked(body, made, node, facts)


def _nothing(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    return aliases.marked(body, _empty(body, node, expected), node, frozenset({aliases.FROZEN}))


def _empty(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    span = body.span(node)
    match expected:
        case SetType():
            return Apply(expected, Op.SET, span=span)
        case SeqType(element, _):
            return Apply(SeqType(element, 0), Op.SEQ, span=span)
        case DictType():
            return dicts.empty(expected, span)
        case BagType():
            return Apply(expected, Op.BAG, span=span)
    advice = "store it in a variable, or compare len(...) with 0"
    body.fail(Code.TYPE, "empty of what?", node, advice)


def _each(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    (argument,) = arguments(body, node, 1)
    if isinstance(expected, DictType):
        value = expression_hinted(body, argument, expected.value)
        return dict_making.each(body, value, expected, node)
    if not isinstance(expected, MapType):
        body.fail(Code.TYPE, "each(...) is the value of a map", node)
    value = expression_hinted(body, argument, expected.value)
    return Apply(MapType(expected.key, value.type), Op.EACH, (value,), span=body.span(node))


def _is_quorum(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    subset, nodes = (source_of(body, argument) for argument in arguments(body, node, 2))
    if join(subset.type, nodes.type) is None:
        message = f"{describe(subset.type)} is not part of {describe(nodes.type)}"
        body.fail(Code.TYPE, message, node)
    if "mixed" in body.shape.resolver.features:
        subset, nodes = unify(body, subset, nodes, node)
    return Apply(BOOL, Op.QUORUM, (subset, nodes), span=body.span(node))


def _statement_only(body: Body, node: ast.Call, expected: Type | None) -> Expr:
    name = ast.unparse(node.func)
    form = "x = choose(...)" if name.endswith("choose") else f"{name}(...)"
    advice = f"write `{form}` as a line of its own"
    body.fail(Code.EFFECT, f"{name}() cannot be part of an expression", node, advice)


_BUILTINS: list[tuple[Any, Builtin]] = [
    (bool, bool_call),
    *arithmetic.BUILTINS,
    (len, _len),
    (any, _any),
    (all, _all),
    (sum, _sum),
    (min, _extreme(Fold.MIN, Op.MIN)),
    (max, _extreme(Fold.MAX, Op.MAX)),
    (isinstance, _isinstance),
    (range, _range),
    (set, _set),
    (frozenset, _set),
    (Set, _set),
    (Seq, _sequence),
    (dataclasses.replace, _replace),
    (declarations.empty, _nothing),
    (declarations.each, _each),
    (declarations.is_quorum, _is_quorum),
    (declarations.require, _statement_only),
    (declarations.within, _statement_only),
    (declarations.choose, _statement_only),
]
