"""Makes the decoder of a variable from its declared type or, without one, its initial value."""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum
from typing import Any

from ...collections.collections import Bag, Map
from ...collections.frozen import FrozenSeq, FrozenSet
from ...cpython.declared_types import (
    ANYTHING,
    DeclaredCollection,
    DeclaredEnum,
    DeclaredInt,
    DeclaredMap,
    DeclaredRecord,
    DeclaredStr,
    DeclaredType,
    DeclaredUnion,
)
from ...cpython.hints import AnnotationReader
from ...cpython.object_structure import attributes_of, is_written_in_python
from ...inference.hints import UninferredType
from ...spellings.table import tagged
from ...values.core import FrozenMap, Node, Value
from ...values.reported import UNKNOWN, has_unknown
from ...values.tuples import Row, has_fields, is_row
from .containers import (
    ORDERED,
    UNORDERED,
    BagDecoder,
    MapDecoder,
    RecordDecoder,
    SequenceDecoder,
    SetDecoder,
    UnionDecoder,
    pairs_of,
)
from .live import LiveSeq
from .scalars import (
    Decoder,
    IntDecoder,
    MemberDecoder,
    NodeDecoder,
    PayloadDecoder,
    TextDecoder,
    VariableContext,
)


class DecoderFactory:
    """Makes the decoders of one variable."""

    def __init__(self, context: VariableContext, hints: AnnotationReader) -> None:
        self.context = context
        self.hints = hints

    def of(self, declared: DeclaredType, initial: Any = None) -> Decoder:
        """The decoder of a place that holds the object `initial` at first."""
        context = self.context
        if declared is ANYTHING and initial is not None:
            return self._like(initial)
        match declared:
            case DeclaredInt():
                return IntDecoder(context, declared)
            case DeclaredStr():
                return TextDecoder(context, declared.named())
            case DeclaredEnum(members=[Node(), *_] as nodes):
                hosts = context.style.hosts.values()
                if hosts and not any(node in nodes for own in hosts for node in own):
                    return PayloadDecoder(context, nodes)
                return NodeDecoder(context, nodes)
            case DeclaredEnum(members):
                return MemberDecoder(context, members)
            case DeclaredUnion(variants):
                others = [self.of(v) for v in variants if getattr(v, "members", ()) != (None,)]
                return UnionDecoder(context, others, is_optional=len(others) < len(variants))
            case DeclaredRecord() if declared.cls is not UninferredType:
                return RecordDecoder(context, declared.cls, lambda: self._fields(declared, initial))
            case DeclaredCollection():
                return self._of_collection(declared, initial)
            case DeclaredMap():
                return self._of_map(declared, initial)
        return _UntypedDecoder(self)

    def _like(self, initial: Any) -> Decoder:
        """Without an annotation, a place that starts with a number or a string may hold any."""
        if isinstance(initial, Enum | Node):
            inner = self.of(self.hints.read(type(initial)))
            return UnionDecoder(self.context, [inner], is_optional=True)
        declared = self.hints.read(type(initial))
        if declared is ANYTHING or isinstance(initial, int | str):
            return _UntypedDecoder(self)
        return self.of(declared, initial)

    def _fields(self, declared: DeclaredRecord, initial: Any) -> dict[Any, Decoder]:
        own = attributes_of(initial) if is_written_in_python(initial) else {}
        names = declared.fields if has_fields(initial) else {**declared.fields, **own}
        return {name: self.of(declared.inner(name), own.get(name)) for name in names}

    def _of_collection(self, declared: DeclaredCollection, initial: Any) -> Decoder:
        element = self.of(declared.element, _typical(initial or ()))
        if declared.cls is Bag:
            return BagDecoder(self.context, declared, element)
        if declared.cls in UNORDERED:
            return SetDecoder(self.context, declared, element)
        return SequenceDecoder(self.context, declared, element)

    def _of_map(self, declared: DeclaredMap, initial: Any) -> Decoder:
        initial = initial if isinstance(initial, Mapping | Map) else None
        key = _typical(initial or ())
        if declared.key is ANYTHING and key is not None:
            declared = DeclaredMap(declared.cls, self.hints.read(type(key)), declared.value)
        value = self.of(declared.value, _typical(initial.values() if initial else ()))
        return MapDecoder(self.context, declared, self.of(declared.key), value, initial)


def _typical(objects: Any) -> Any:
    """The first of some objects, if all are of one class."""
    return next(iter(objects)) if len(set(map(type, objects))) == 1 else None


class _UntypedDecoder(Decoder):
    """Takes a report as it is, except that the name of a node is that node."""

    expected = "plain data"
    is_own_object = False

    def __init__(self, factory: DecoderFactory) -> None:
        super().__init__(factory.context)
        self._factory = factory
        self._nodes = {node.name: node for node in factory.hints.nodes}
        self._ints = factory.of(DeclaredInt())
        self._texts = factory.of(factory.hints.read(str))
        self._records: dict[str, Decoder] = {}

    def _decode(self, report: Any) -> Value:
        value = self._plain(report)
        return UNKNOWN if self.context.may_have_unknown and has_unknown(value) else value

    def _plain(self, report: Any) -> Value:
        match report:
            case None | bool() | float() | Node() | Enum():
                return report
            case int() | {"#bigint": _}:
                return self._ints.decode(report)
            case str():
                return self._nodes.get(report) or self._texts.decode(report)
            case _ if isinstance(report, UNORDERED) or _has_list(report, "#set"):
                items = tuple(map(self.decode, tagged(report, "#set")))
                return UNKNOWN if has_unknown(items) else FrozenSet(items)
            case _ if type(report) in (tuple, Row) or _has_list(report, "#tup"):
                return Row(*map(self.decode, tagged(report, "#tup")))
            case _ if has_fields(report) or is_row(report):
                return self._record(type(report)).decode(report)
        if isinstance(report, ORDERED):
            return FrozenSeq(map(self.decode, report))
        if (pairs := pairs_of(report)) is None:
            raise self.wrong(report)
        return FrozenMap({self.decode(key): self.decode(item) for key, item in pairs})

    def _record(self, cls: type) -> Decoder:
        if cls.__name__ not in self._records:
            self._records[cls.__name__] = self._factory.of(self._factory.hints.record(cls))
        return self._records[cls.__name__]

    def _live(self, value: Value, *, private: bool) -> Any:
        match value:
            case FrozenSeq():
                # JSON cannot tell a list from a tuple, and this is equal to both.
                return LiveSeq(self.live(item, private=private) for item in value)
            case FrozenSet():
                return set(value)
            case FrozenMap():
                return {key: self.live(item, private=private) for key, item in value.items()}
        record = self._records.get(type(value).__name__)
        return record.live(value, private=private) if record else value


def _has_list(report: Any, tag: str) -> bool:
    return type(report) is dict and type(tagged(report, tag)) is list
