"""Learns what mixed values hold beyond strings, ints and nodes. See NOTE(mixed).

A fact is a path such as `tuple frozenset int`: some mixed value is a tuple with a set of ints in
it. Each new fact starts the translation again. All unions of a spec share the facts, so equal
collections are always of one variant. Words in angle brackets say more: `<2>` is a length, and
`<at0>` leads to the first item.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ..collections.frozen import FrozenSeq, FrozenSet
from ..declare.members import AnnotationError
from ..declare.strings import class_named
from ..ir import types
from ..ir.capacity import UNLIMITED, UnionPayloads
from ..ir.unions import DICTS, SEQUENCES, SETS, content, family
from ..values.boxes import box_class
from ..values.frozen_dicts import CLASSES
from ..values.tuples import Row
from . import dict_annotations
from .tables import TypeTables

Path = tuple[str, ...]

ANY = "<any>"
"""Begins the facts about the further variants of `Any`."""
_KEY = "<key>"
_LIST = "<list>"
_TUPLE = "<tuple>"
_DEEPEST = 10
_FAMILIES = SETS, SEQUENCES, DICTS


def learn(resolver: TypeTables, *paths: Path) -> None:
    """Note some facts. Raises OutOfCapacity if one is new."""
    if any(len(path) > _DEEPEST for path in paths):
        raise AnnotationError("these tuples nest too deeply", ADVICE)
    new = frozenset(paths) - all_facts(resolver)
    if resolver.capacities is UNLIMITED:  # Nothing is translated, so nothing starts again.
        resolver.payloads |= new
    elif new:
        resolver.capacities.learn(UnionPayloads(new))


def all_facts(resolver: TypeTables) -> set[Path]:
    """The facts so far."""
    learnt = (key.subject for key in resolver.capacities.sizes if isinstance(key, UnionPayloads))
    return resolver.payloads.union(*learnt)


def known(resolver: TypeTables, path: Path) -> set[str]:
    """The words that follow a path in some fact."""
    at = len(path)
    return {one[at] for one in all_facts(resolver) if one[at:] and one[:at] == path}


def word(resolver: TypeTables, kind: types.Type) -> str:
    """The name of a type in a path."""
    if isinstance(kind, types.NodeType):
        return next(cls.__name__ for cls, sort in resolver.sorts.items() if sort == kind.sort)
    plain = "int" if isinstance(kind, types.IntType) else "bool" if kind == types.BOOL else ""
    return plain or family(kind) or getattr(kind, "name", type(kind).__name__)


def _paths(resolver: TypeTables, kind: types.Type) -> Iterator[Path]:
    match kind:
        case types.OptionType(inner):
            yield ("None",)
            if inner != types.BOOL:  # That is a bare None.
                yield from _paths(resolver, inner)
        case types.UnionType(variants):  # With its collections, `(m[1],)` would nest without end.
            yield from ((word(resolver, one),) for one in map(content, variants) if not family(one))
        case _:
            inside = list(_inside(resolver, kind)) or [()]
            yield from ((word(resolver, kind), *path) for path in inside)


def _inside(resolver: TypeTables, kind: types.Type) -> Iterator[Path]:
    if isinstance(kind, types.SeqType):
        yield (_TUPLE if kind.spelled == "tuple" else _LIST,)
    match kind:
        case types.DictType() if kind.capacity != 0:
            yield from ((_KEY, *path) for path in _paths(resolver, kind.key))
            yield from _paths(resolver, kind.value)
        case types.SeqType(element, capacity) | types.SetType(element, capacity) if capacity != 0:
            yield from _paths(resolver, element)
        case types.RecordType("tuple", fields):
            yield (f"<{len(fields)}>",)
            for at, (_, item) in enumerate(fields):
                for path in _paths(resolver, item):
                    yield from (path, (f"<at{at}>", *path))


def admit(resolver: TypeTables, path: Path, kind: types.Type) -> None:
    """Have the variant at a path hold the collections of a type."""
    learn(resolver, *((*path, *inner) for inner in _inside(resolver, kind)))


def path_of(box: types.RecordType) -> Path:
    """The path of the variant of a collection."""
    return tuple(one if one in _FAMILIES else f"<{one}>" for one in box.name.split("_")[-2::-1])


def variant(resolver: TypeTables, path: Path) -> types.RecordType:
    """The variant for the collections at a path."""
    kind = _type(resolver, path)
    name = "".join(f"{one.strip('<>')}_" for one in path[::-1])
    plain: type = (
        FrozenSet if isinstance(kind, types.SetType) else Row if types.is_tuple(kind) else FrozenSeq
    )
    plain = CLASSES[kind.name] if isinstance(kind, types.DictType) else plain
    resolver.records[name] = box_class(name, plain)
    return types.RecordType(name, (("real", kind),), "plain")


def member(resolver: TypeTables, path: Path) -> types.Type:
    """The type at a path, as a part of a union."""
    return (variant if path[-1] in _FAMILIES else _type)(resolver, path)


def _type(resolver: TypeTables, path: Path) -> types.Type:
    if path[-1] == SETS:
        return replace(resolver.set_of(_item(resolver, path)), spelled="frozenset")
    if path[-1] == DICTS:
        key = _item(resolver, (*path, _KEY))
        return dict_annotations.unbounded_dict(resolver, key, _item(resolver, path))
    if path[-1] == SEQUENCES:
        facts = known(resolver, path)
        words = {one for one in facts if one in (_LIST, _TUPLE) or one[1:-1].isdigit()}
        if len(words) == 1 and (length := min(words)[1:-1]).isdigit():
            return types.tuple_of(
                _item(resolver, (*path, f"<at{at}>")) for at in range(int(length))
            )
        if _LIST in words and len(words) > 1:
            advice = "write `tuple(...)` for each list in a tuple of several shapes"
            raise AnnotationError("mixed values cannot be both lists and tuples", advice)
        spelled = "list" if _LIST in words else "tuple"
        return replace(resolver.list_of(_item(resolver, path)), spelled=spelled)
    plain: list[type] = [int, bool, str, *resolver.sorts]
    classes = {cls.__name__: cls for cls in plain}
    if (cls := classes.get(path[-1]) or class_named(resolver.spec, path[-1])) is None:
        message = f"a mixed value cannot hold a {path[-1]}"
        raise AnnotationError(message, ADVICE)
    return resolver.resolve(cls)


def _item(resolver: TypeTables, path: Path) -> types.Type:
    words = {one for one in known(resolver, path) if not one.startswith("<")}
    paths = [(*path, one) for one in sorted(words - {"None"})]
    if len(paths) < 2:
        kind: types.Type | None = _type(resolver, paths[0]) if paths else types.INT
    else:
        kind = resolver.mixed([member(resolver, one) for one in paths])
    if kind is None:
        message = f"{' and '.join(sorted(words))} cannot be in one union"
        raise AnnotationError(message, ADVICE)
    return types.OptionType(kind) if "None" in words else kind


ADVICE = (
    "a union cannot hold mutable records, nor classes with equal values, such as ints and bools; "
    "write a dataclass for each form"
)
