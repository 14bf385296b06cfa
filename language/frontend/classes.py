"""Tracks the Python classes of collections, and refuses the uses that a class does not allow.

The IR has one type for lists, tuples and deques, and one for sets, frozensets and keys. A value's
tags name the classes that it is known to have on some path. `Set`, `Seq` and `Map` have none.
"""

from __future__ import annotations

import ast
from collections import Counter, deque
from collections.abc import Iterable
from itertools import pairwise

from ..collections import Seq, Set
from ..declarations import empty
from ..diagnostics import Code
from ..hashing import ADVICE, freezes, unhashable_part
from ..ir.nodes import Apply, Do, Expr, Local, Op, Var
from ..ir.types import DictType, OptionType, RecordType, SeqType, SetType, Type, is_tuple
from .context import Body, Unit
from .typing_rules import fits

Tags = frozenset[str]

TRACKED = SeqType, SetType, RecordType, OptionType

_KEY = "~:"  # the prefix of a local's entry in `Unit.aliases`
_HOLDS = "~holds"  # an element or a field has no hash
_FOLLOWS = "~follows"  # it is a view of a dict, or has one inside
_EACH = "~each"  # the prefix of the tags of a list's elements
_VALUE = "~value"  # the same for the values of a dict
_NONE: Tags = frozenset()
_SEQUENCES = frozenset({"~list", "~tuple", "~deque", "~dict_values"})
_SETS = frozenset({"~set", "~frozenset"})
_UNHASHABLE = frozenset({"~list", "~deque", "~set", "~dict", "~mutable", _HOLDS, _FOLLOWS})


def _declared(kind: Type) -> Tags:
    kind = kind.inner if isinstance(kind, OptionType) else kind
    if isinstance(kind, DictType):
        return frozenset({"~dict", *(_VALUE + tag for tag in _declared(kind.value))})
    spelled = "tuple" if is_tuple(kind) else getattr(kind, "spelled", "")
    tags = {f"~{spelled}"} if spelled else set()
    if spelled == "NamedTuple":
        tags.add("~tuple")
    inner = kind.element if isinstance(kind, SeqType) and spelled else kind
    if not isinstance(kind, SetType) and unhashable_part(inner):
        tags.add(_HOLDS)
    return frozenset(tags)


def _known(unit: Unit, value: Expr) -> Tags | None:
    if found := unit.classes.get(id(value)):
        return found[1]
    match value:
        case Local():
            return unit.aliases.get(_KEY + value.name)
        case Do():
            return _known(unit, value.result)
        case Apply(op=Op.COERCE | Op.NARROW):
            return _known(unit, value.args[0])
        case Apply(op=Op.AT):
            return _elements(unit, value.args[0]) or None
    return None


def _elements(unit: Unit, items: Expr) -> Tags:
    return _under(_EACH, _known(unit, items) or _NONE)


def _under(prefix: str, tags: Tags) -> Tags:
    return frozenset(tag.removeprefix(prefix) for tag in tags if tag.startswith(prefix))


def note_element(unit: Unit, local: str, items: Expr) -> None:
    """Record the tags of a local that runs over a collection."""
    if tags := _elements(unit, items):
        unit.aliases[_KEY + local] = tags


def carried(unit: Unit, old: Expr, new: Expr) -> Expr:
    """Give a value's tags to another form of it."""
    if new is not old and (tags := _known(unit, old)) is not None:
        unit.classes[id(new)] = new, tags
    return new


def of(body: Body, value: Expr) -> Tags:
    """The tags of a value."""
    if (known := _known(body.unit, value)) is not None:
        return known
    if isinstance(value, Apply) and value.op is Op.FIELD and freezes(value.args[0].type):
        return _NONE
    return _declared(value.type)


def note_local(unit: Unit, local: str, value: Expr) -> None:
    """Record the tags of a local that is set to a value."""
    if known := _known(unit, value):
        unit.aliases[_KEY + local] = known
    elif known is not None and getattr(value.type, "spelled", None):
        unit.aliases[_KEY + local] = _NONE
    else:
        unit.aliases.pop(_KEY + local, None)


def note_append(body: Body, node: ast.stmt) -> None:
    """Record the tags of the element that a translated statement adds to a local list."""
    match node:
        case ast.Expr(
            ast.Call(ast.Attribute(ast.Name(name), "append" | "appendleft" | "insert"), [*_, item])
        ):
            key = _KEY + getattr(body.names.get(name), "name", "")
            if body.unit.aliases.get(key):
                body.unit.aliases[key] |= _list(body, [item]) - {"~list"}


def _at(body: Body, node: ast.expr | None) -> Tags:
    """The tags of an operand that has been translated."""
    if found := body.unit.classes.get(node):
        return found[1]
    if isinstance(node, ast.GeneratorExp | ast.ListComp):
        return _holding(body, [node.elt])
    if isinstance(node, ast.Starred):
        return _at(body, node.value) & {_HOLDS}
    return _holding(body, getattr(node, "elts", ()))


def _holding(body: Body, items: Iterable[ast.expr]) -> Tags:
    inner = _NONE.union(*(_at(body, one) for one in items))
    return inner & {_FOLLOWS} | {_HOLDS} if inner & _UNHASHABLE else _NONE


def _list(body: Body, items: list[ast.expr]) -> Tags:
    plain = (one for one in items if not isinstance(one, ast.Starred))
    each = {_EACH + tag for one in plain for tag in _at(body, one)}
    return _holding(body, items) | each | {"~list"}


def _dict(body: Body, values: list[ast.expr]) -> Tags:
    each = {_VALUE + tag for one in values for tag in _at(body, one)}
    return _holding(body, values) - {_HOLDS} | each | {"~dict"}


def _constant(body: Body, node: ast.expr) -> Tags | None:
    from .tables import named

    found = type(named(body, node))
    return frozenset({f"~{found.__name__}"}) if found in (list, tuple, deque, set) else None


def note(body: Body, node: ast.expr, first: Expr, value: Expr) -> None:
    """Check an expression, and record its tags. `first` is the value before it was marked."""
    tags = _made(body, node, first)
    entry = value, of(body, first) if tags is None else tags
    body.unit.classes[node] = body.unit.classes[id(value)] = entry


def _made(body: Body, node: ast.expr, value: Expr) -> Tags | None:
    match node:
        case ast.Name() | ast.Attribute():
            return None if isinstance(value, Local | Var) else _constant(body, node)
        case ast.Call():
            return _called(body, node, value)
        case ast.List(items):
            return _list(body, items)
        case ast.Tuple(items):
            return _holding(body, items) | {"~tuple"}
        case ast.ListComp(item):
            return _list(body, [item])
        case ast.Set(items):
            require_hash(body, *items)
            return frozenset({"~set"})
        case ast.SetComp(item):
            if (item.lineno, item.col_offset) != (node.lineno, node.col_offset):  # no template
                require_hash(body, item)
            return frozenset({"~set"})
        case ast.Dict(keys, items):
            require_hash(body, *filter(None, keys))
            return _dict(body, [one for key, one in zip(keys, items, strict=True) if key])
        case ast.DictComp(key, item):
            require_hash(body, key)
            return _dict(body, [item])
        case ast.IfExp(_, then, orelse):
            return _at(body, then) | _at(body, orelse)
        case ast.BoolOp(_, items):
            return _NONE.union(*(_at(body, one) for one in items))
        case ast.Subscript(whole, ast.Slice()):
            return _at(body, whole) & _SEQUENCES
        case ast.Subscript(whole):
            return _under(_VALUE, _at(body, whole)) or None
        case ast.BinOp(left, sign, right) if not isinstance(value.type, DictType):
            a, b = _at(body, left), _at(body, right)
            if not (isinstance(sign, ast.Mult) or (a and b)):
                return _NONE
            return a & _SETS if isinstance(value.type, SetType) else (a | b) - {"~NamedTuple"}
    return None


def _called(body: Body, node: ast.Call, value: Expr) -> Tags | None:
    from .expressions import meaning

    function = getattr(meaning(body, node.func), "value", None)
    inner = _at(body, node.args[0]) & {_HOLDS} if node.args else _NONE
    if function in (Seq, Set, empty):
        return _NONE
    if function in (set, frozenset, Counter) and inner:
        body.fail(Code.TYPE, "these elements have no hash in Python", node.args[0], ADVICE)
    if function in (list, sorted, tuple, deque, set, frozenset):
        return inner | {"~list" if function is sorted else f"~{getattr(function, '__name__', '')}"}
    if isinstance(function, type) and type(value.type) is RecordType:
        if freezes(value.type):
            return _NONE
        return of(body, value) | _holding(body, [*node.args, *(k.value for k in node.keywords)])
    match node.func:
        case ast.Attribute(whole, "keys" | "values" | "items") if "~dict" in _at(body, whole):
            holds = node.func.attr != "keys" and _under(_VALUE, _at(body, whole)) & _UNHASHABLE
            return frozenset({f"~dict_{node.func.attr}", _FOLLOWS, *([_HOLDS] if holds else [])})
        case ast.Attribute(whole, "copy") if function is None and not node.args:
            return _at(body, whole)
        case ast.Attribute(whole, "split" | "rsplit" | "splitlines"):
            return _known(body.unit, value) or frozenset({"~list"})
    return None


def require_hash(body: Body, *items: ast.expr) -> None:
    """Refuse translated elements of a built-in set, or keys of a dict, that have no hash."""
    for item in items:
        if _at(body, item) & _UNHASHABLE:
            message = "this has no hash in Python, because it or a part of it can change"
            body.fail(Code.TYPE, message, item, ADVICE)


def require_element(body: Body, whole: Expr, item: ast.expr) -> None:
    """The same for an element that is looked up in a set, where a set counts as a frozenset."""
    if of(body, whole) & _SETS and "~set" not in _at(body, item):
        require_hash(body, item)


def require_alike(body: Body, left: Expr, right: Expr, verb: str, node: ast.expr) -> None:
    """Refuse an operator between sequences of two classes."""
    for one in sorted(of(body, left) & _SEQUENCES):
        for other in sorted(of(body, right) & _SEQUENCES):
            if one != other or one == "~dict_values":
                message = f"Python does not {verb} the items of a {one[1:]} and a {other[1:]}"
                advice = "give both one class, with `list(...)` or `tuple(...)`"
                body.fail(Code.TYPE, message, node, advice)


def check_comparison(body: Body, node: ast.Compare) -> None:
    """Check the translated operands of a comparison."""
    seen = body.unit.classes
    for sign, (left, right) in zip(node.ops, pairwise([node.left, *node.comparators]), strict=True):
        if left in seen and right in seen:
            if isinstance(sign, ast.In | ast.NotIn):
                require_element(body, seen[right][0], left)
                _require_one_class(body, _inside(seen[right][0].type), node)
                continue
            require_alike(body, seen[left][0], seen[right][0], "compare", node)
            for value, tags in (seen[left], seen[right]):
                doubtful = _inside(value.type) if tags & _SEQUENCES else _sequences(value.type)
                _require_one_class(body, doubtful, node)
        elif left in seen and isinstance(right, ast.List | ast.Tuple):
            _require_one_class(body, _sequences(seen[left][0].type), node)


def check_search(body: Body, node: ast.AST) -> None:
    """Check a translated call that compares its argument with the elements of a list."""
    match node:
        case ast.Call(ast.Attribute(whole, "count" | "index" | "remove"), [item, *_]):
            for part, doubtful in ((whole, _inside), (item, _sequences)):
                if found := body.unit.classes.get(part):
                    _require_one_class(body, doubtful(found[0].type), node)


def _inside(kind: Type) -> list[SeqType]:
    """The sequences in a value whose class is not tracked. Those in sets and keys are tuples."""
    match kind:
        case OptionType(inner):
            return _inside(inner)
        case SeqType(element):
            return _sequences(element)
        case DictType():
            return _sequences(kind.value)
        case RecordType(fields=fields) if is_tuple(kind):
            return [one for _, field in fields for one in _sequences(field)]
    return []


def _sequences(kind: Type) -> list[SeqType]:
    kind = kind.inner if isinstance(kind, OptionType) else kind
    return [kind, *_inside(kind)] if isinstance(kind, SeqType) else _inside(kind)


def _require_one_class(body: Body, doubtful: list[SeqType], node: ast.AST) -> None:
    """Refuse to compare sequences of unknown class, if the unit has such ones of two classes."""
    for kind in doubtful:
        found: set[str] = set()
        for value, tags in _origins(body, node):
            nested = ((one, _declared(one)) for one in _inside(value.type))
            for other, names in ((value.type, tags), *nested):
                if names & _SEQUENCES and _may_equal(kind, other):
                    found |= names & _SEQUENCES - {"~dict_values"}
        if len(found) > 1:
            first, second, *_ = sorted(found)
            message = f"this may compare a {first[1:]} with a {second[1:]}, which are never equal"
            advice = "use one class for both, or compare `list(a) == list(b)` for each item"
            body.fail(Code.TYPE, message, node, advice)


def _origins(body: Body, node: ast.AST) -> Iterable[tuple[Expr, Tags]]:
    """The values that an operation may involve: any of the unit, unless it has only literals."""
    seen = body.unit.classes
    parts = [one for one in ast.walk(node) if one in seen]
    literal = all(
        isinstance(one, ast.List | ast.Tuple)
        or (isinstance(one, ast.Name) and one.id not in body.names and _constant(body, one))
        for one in parts
    )
    return [seen[one] for one in parts] if literal else seen.values()


def _may_equal(kind: SeqType, other: Type) -> bool:
    items = [other.element] if isinstance(other, SeqType) else []
    items += [field for _, field in getattr(other, "fields", ())]
    return all(fits(one, kind.element) or fits(kind.element, one) for one in items)


def require_indexed(body: Body, value: Expr, node: ast.expr) -> None:
    """Refuse an index into a set, a dict or a view."""
    if isinstance(value.type, SetType | DictType) or "~dict_values" in of(body, value):
        advice = f"write `sorted({ast.unparse(node)})`"
        body.fail(Code.TYPE, "this has no elements by position", node, advice)


def require_no_view(body: Body, value: Expr, node: ast.AST) -> None:
    """Refuse to store a view of a dict."""
    if _FOLLOWS in (_known(body.unit, value) or _NONE):
        message = "a view follows later changes of its dict, so it cannot be stored"
        body.fail(Code.ALIAS, message, node, "take a copy: `set(d.keys())` or `sorted(d.values())`")


def require_unnamed(body: Body, value: Expr, node: ast.expr) -> None:
    """Refuse to format as a plain tuple what may be a NamedTuple."""
    if is_tuple(value.type) and "~NamedTuple" in of(body, value):
        body.fail(Code.SUBSET, "a NamedTuple cannot be part of a string", node, "name its fields")
