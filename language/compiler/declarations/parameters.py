"""The types of the parameters of actions, which must not have too many values to try."""

from __future__ import annotations

import ast
import copy
import inspect
from collections.abc import Callable, Container, Iterator

from ...base.diagnostics import Code
from ...declare.declarations import require
from ...ir import types
from ...ir.analysis.guarded_parameters import drawn_from, to_try
from ...ir.capacity import is_open, parts
from ...ir.nodes import Action, Apply, Op, Parameter, Require, Stmt
from ...schema.annotations import sparse_literal_ints
from ...syntax.imports import global_named
from ...syntax.scopes import without_docstring
from ...syntax.templates import parsed_at
from ...syntax.wrappers import is_wrapper
from ..core import symbols
from ..core.builder import Builder
from ..core.construct import ends
from ..core.context import SkipStatement
from ..core.typing_rules import join

MOST_TRIED = 2**20
"""Values of an action's parameters that engines run through in each state, at most."""

_BARE: dict[str, Callable[[types.Type], bool]] = {
    "tuple": types.is_tuple,
    "frozenset": lambda kind: isinstance(kind, types.SetType),
    "dict": lambda kind: (
        isinstance(kind, types.DictType) or getattr(kind, "spelled", "") == "TypedDict"
    ),
}


def _listed(body: Builder, written: ast.expr | None) -> tuple[int, ...]:
    if written is None:
        return ()
    return sparse_literal_ints(body.file.annotations.get(written) or body._evaluated(written))


def literal_guards(body: Builder) -> Iterator[Stmt]:
    """A guard for each parameter of an action whose `Literal` has gaps."""
    for argument in body.node.args.args[1:]:
        if values := _listed(body, argument.annotation):
            test = parsed_at(f"{argument.arg} in {values}", argument)
            yield Require(body.condition(test), body.span(argument))


def _require_wrapped_type(body: Builder, argument: ast.arg) -> None:
    """Refuse a wrapper whose annotation would replace that of the step that it wraps."""
    if argument.annotation is None or not is_wrapper(body.function):
        return
    inner = inspect.unwrap(body.function)
    given = ast.walk(body.sources.function(inner)[0].args)
    wanted = next(one for one in given if getattr(one, "arg", "") == argument.arg)
    if (written := getattr(wanted, "annotation", None)) is None:
        return
    names = (one for one in ast.walk(written) if isinstance(one, ast.Name))
    alike = all(global_named(inner, one) == global_named(body.function, one) for one in names)
    if not alike or ast.unparse(written) != ast.unparse(argument.annotation):
        message = f"this is not the type that {argument.arg} has in {inner.__name__}"
        advice = f"write `{ast.unparse(wanted)}`, and exclude values with `require`"
        body.fail(Code.TYPE, message, argument, advice)


def parameter_type(body: Builder, argument: ast.arg, *, gaps: bool) -> types.Type:
    """The type in a parameter's annotation. If that is missing or bare, a guard may give it."""
    written = argument.annotation
    _require_wrapped_type(body, argument)
    if gaps and (values := _listed(body, written)):
        return types.IntType(min(values), max(values))
    bare = getattr(written, "id", "")
    if written is None or bare in _BARE:
        for test in _guards(body):
            found = _guarded(body, argument.arg, test)
            if found is not None and (written is None or _BARE[bare](found)):
                return found
    if written is None:
        name = argument.arg
        advice = f"annotate it, as in `{name}: Node`, or begin with `require({name} in ...)`"
        body.fail(Code.TYPE, f"the parameter {name!r} has no type", argument, advice)
    kind = body.annotation(written, unbounded=False)
    _require_all_shapes(body, written)
    checked = any(symbols.special_method(body, one, "__post_init__") for one in parts(kind))
    drawn = (ast.unparse(one).startswith(f"{argument.arg} in ") for one in _guards(body))
    if checked and not any(drawn):
        message = "this parameter would take values that `__post_init__` does not allow"
        body.fail(Code.TYPE, message, argument, f"begin with `require({argument.arg} in ...)`")
    return kind


def _guards(body: Builder) -> Iterator[ast.expr]:
    """The conjuncts of the guards with which a step begins."""
    for node in without_docstring(body.node) if body.guards else ():
        match node:
            case ast.Expr(ast.Call(args=[test, *_]) as call) if body.is_call_of(call, require):
                both = isinstance(test, ast.BoolOp) and isinstance(test.op, ast.And)
                yield from getattr(test, "values", []) if both else [test]
            case _:
                return


def _guarded(body: Builder, name: str, test: ast.expr) -> types.Type | None:
    """The type of the values that `name in ...` or `0 <= name < ...` admits."""
    later = {one.arg for one in body.node.args.args} - body.names.keys()
    match test:
        case ast.Compare(ast.Constant(int()), [ast.Lt() | ast.LtE(), _], [ast.Name(found), _]):
            return types.INT if found == name else None
        case ast.Compare(ast.Name(found), [ast.In()], [source]) if found == name:
            if any(getattr(one, "id", "") in later for one in ast.walk(source)):
                return None
            match body.peek(source).type:
                case (
                    types.SetType(kind)
                    | types.SeqType(kind)
                    | types.BagType(kind)
                    | types.DictType(key=kind)
                ):
                    return types.INT if isinstance(kind, types.IntType) and is_open(kind) else kind
                case types.RecordType("tuple", ((_, first), *rest)):
                    common: types.Type | None = first
                    for _, item in rest:
                        common = common and join(common, item)
                    return common
    return None


def _require_all_shapes(body: Builder, annotation: ast.expr) -> None:
    """Refuse a union of tuples that lacks some of the spec's. Its type would not leave them out."""
    if not body.shape.resolver.tagged:
        return
    resolver = copy.copy(body.shape.resolver.within(body.owner))
    every = frozenset[types.Type]().union(*resolver.tagged)
    resolver.tagged = []
    resolver.resolve(body.written(annotation))
    if any(one != every and types.BOOL not in one for one in resolver.tagged):
        advice = "annotate it as `tuple`, and test its tag: `require(m[0] in (...))`"
        message = "a parameter cannot select among the shapes of tuples"
        body.fail(Code.TYPE, message, annotation, advice)


def tested(body: Builder) -> set[str]:
    """The names in the guards with which a step begins."""
    body.guards = True
    parts = (part for test in _guards(body) for part in ast.walk(test))
    return {part.id for part in parts if isinstance(part, ast.Name)}


def require_few_values(body: Builder, action: Action, excused: Container[str] = ()) -> None:
    """Note an error unless types and guards leave few enough values of the parameters."""
    count = to_try(action)
    is_endless = False
    for depth, parameter in enumerate(action.parameters):
        if not is_open(parameter.type):
            continue
        match drawn_from(action, depth):
            case None:
                argument = body.node.args.args[depth + 1]
                message = f"{argument.arg!r} has no bounds, and no guard gives its values"
                is_endless = True
                if argument.arg not in excused:
                    advice = _advice(body, parameter)
                    body.sink.error(Code.SIZE, message, body.span(argument), advice)
            case Apply(op=Op.RANGE, args=(first, last)):
                count *= max(1, ends(last)[0] - ends(first)[1])
    if is_endless:
        raise SkipStatement
    if count > MOST_TRIED:
        advice = "use narrower types, or begin with `require(x in self....)` or `x == ...`"
        body.fail(Code.SIZE, f"{count:,} values of the parameters", body.node, advice)


def _advice(body: Builder, parameter: Parameter) -> str:
    name = parameter.name
    order = f"list the other parameters that the guard reads before {name!r}"
    if parameter.type == types.INT:
        return (
            f"begin with `require(0 <= {name} <= 3)` or `require({name} in self....)`, "
            f"or write `{name}: Annotated[int, between(0, 3)]`; {order}"
        )
    holders = (
        one.name
        for one in body.shape.variables.values()
        if isinstance(one.type, types.SetType | types.SeqType | types.BagType)
        and types.is_subtype(parameter.type, one.type.element)
    )
    return f"begin with `require({name} in self.{next(holders, '...')})`; {order}"
